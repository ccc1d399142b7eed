//! Tries the machine right after a failure that it may have caused.
//!
//! The run's processes are gone by then, so nothing that they have done or printed has a part in
//! the result.
//!
//! The machine must still be able to open a file and to start [`USUAL_THREADS`] threads. If the run
//! was refused a process, the machine must be able to start [`GRANTED_THREADS`].

use protocol::{Cause, Clock};
use runner::{Ending, RunResult};

use crate::machine;

/// Threads that the sandbox grants a run with several processes. If the machine has them, a run
/// that was refused one has used up its own.
const GRANTED_THREADS: usize = runner::PROCESSES as usize;

/// Threads that any run may need.
const USUAL_THREADS: usize = 16;

/// Returns `result`, with [`Cause::Machine`] if it failed and the machine has no room for such a
/// run. A test that `starts_programs` does not see why they fail.
pub(super) fn checked(mut result: RunResult, starts_programs: bool) -> RunResult {
    let Ending::Failed(failure) = &mut result.ending else { return result };
    let threads = match result.cause {
        _ if failure.kind.says_nothing() => return result,
        Some(Cause::Refused) => GRANTED_THREADS,
        None if result.clock == Clock::Sim && !starts_programs => return result,
        _ => USUAL_THREADS,
    };
    if let Err(stop) = machine::check_room(threads) {
        let said = std::mem::replace(&mut failure.message, stop.message);
        failure.details.insert(0, format!("then: {said}"));
        result.cause = Some(Cause::Machine);
    }
    result
}
