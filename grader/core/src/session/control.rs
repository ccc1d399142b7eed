//! Checks the machine's resources right after a failure that the machine may have caused.
//!
//! The run's processes have exited by then, so their actions and output cannot affect the check.
//!
//! The machine must still be able to open a file and to start [`BASELINE_THREADS`] threads. If the
//! kernel refused to create a process or a thread for the run, the machine must be able to start
//! [`GRANTED_THREADS`] threads.

use protocol::FailureKey;
use protocol::{Cause, Clock};
use runner::{Ending, RunResult};

use crate::machine;

/// Number of threads that the sandbox allows for a run with several processes. If a run could not
/// create a thread although the machine can start this many, the run has exhausted its own quota.
const GRANTED_THREADS: usize = runner::PROCESSES as usize;

/// Number of threads that any run may need.
const BASELINE_THREADS: usize = 16;

/// Returns `result`, with its cause set to [`Cause::Machine`] if the run failed and the machine
/// lacks the resources for such a run.
///
/// `starts_programs` means that the test spawns programs and cannot see why they fail. The machine
/// is then checked even if the run used the simulated clock and its failure has no known cause.
pub(super) fn check_machine(mut result: RunResult, starts_programs: bool) -> RunResult {
    let Ending::Failed(failure) = &mut result.ending else { return result };
    let threads = match result.cause {
        _ if failure.kind.says_nothing() => return result,
        Some(Cause::Refused) => GRANTED_THREADS,
        None if result.clock == Clock::Sim && !starts_programs => return result,
        _ => BASELINE_THREADS,
    };
    if let Err(stop) = machine::check_room(threads) {
        failure.details.insert(0, format!("then: {}", failure.full_message()));
        (failure.message, failure.key) = (stop.message, FailureKey::from_caller());
        (failure.hint, failure.detail_hint) = (None, None);
        result.cause = Some(Cause::Machine);
    }
    result
}
