//! Repeats a failed run with a more detailed recording, to explain its failure.

use std::time::Duration;

use protocol::Request;
use runner::{Allowance, CancelToken, Ending, Program, RunResult, run_once};

/// Tries to explain the failure in `result` by running `request` again with a more detailed
/// recording. The program's observer decides whether a second run can help. The verdict never
/// changes. Returns the CPU time of the second run, or zero if there was none.
pub fn explain_failure(
    program: &Program,
    request: &Request,
    allowance: &Allowance,
    cancel: &CancelToken,
    result: &mut RunResult,
) -> Duration {
    let observer = program.observer.as_ref();
    let Some(request) = observer.and_then(|observer| observer.explaining_request(request, result))
    else {
        return Duration::ZERO;
    };
    let allowance = Allowance { live_log: false, ..allowance.clone() };
    let repetition = run_once(program, &request, &allowance, cancel);
    let cpu_time = repetition.used.cpu;
    adopt_explanation(result, repetition);
    cpu_time
}

/// Replaces the failure in `result` with the more detailed failure in `repetition`, the result of
/// the second run. Does nothing unless both runs have failed in the same way.
fn adopt_explanation(result: &mut RunResult, repetition: RunResult) {
    let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record) else {
        return;
    };
    let (Ending::Failed(explained), Some(repeated)) = (repetition.ending, repetition.record) else {
        return;
    };
    let is_same_failure = (explained.kind, &explained.property, &explained.location)
        == (failure.kind, &failure.property, &failure.location);
    if is_same_failure && repeated.trace_hash == record.trace_hash {
        *failure = explained;
        record.failure = repeated.failure;
        record.final_failure = repeated.final_failure;
        record.log_focus = repeated.log_focus;
    }
}
