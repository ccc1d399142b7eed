//! Distinguishes a bug in a course's suite from a failure of the submission.
//!
//! The decision uses only the judge's own stacks and records, never data from a node. The suite is
//! not blamed if a test waits forever for a response, an event or a channel, because an
//! unresponsive server has the same effect.

use std::time::Duration;

use labkit::Context;
use labrt::world::{End, VerdictKind};
use protocol::{Failure, FailureKind};

use crate::outcome;
use crate::work::WorkResult;

/// Returns the failure of a run that finished with `end` at `time`, or `None` if the test passed.
/// If the suite caused the failure, the result blames the suite.
pub(crate) fn attribute_failure(
    end: End<WorkResult>,
    time: Duration,
    context: Option<&Context>,
) -> Option<Failure> {
    use FailureKind::{Check, Deadlock, Liveness, TimeLimit};

    let Some(context) = context else { return outcome::failure_from_end(end) };
    if let Some(mistake) = failure_in_suite(&end, context) {
        return Some(mistake);
    }
    // If no thread can run, the simulated clock stops, but every current wait would last forever.
    // So pass the maximum time as the end of the run when checking whether the suite blocked the
    // run.
    let time = match &end {
        End::Verdict(verdict) if verdict.has_stopped_clock => Duration::MAX,
        _ => time,
    };
    let failure = outcome::failure_from_end(end)?;
    let may_be_stall = matches!(failure.kind, Check | Liveness | TimeLimit | Deadlock);
    may_be_stall.then(|| context.conduct().stall(time)).flatten().or(Some(failure))
}

/// Returns a failure that blames the suite, if the runtime stopped the run while the suite's code
/// was executing.
fn failure_in_suite(end: &End<WorkResult>, context: &Context) -> Option<Failure> {
    let End::Verdict(verdict) = end else { return None };
    let location = verdict.place_in_suite()?;
    // If a server emits events in an endless loop, the runtime may detect the loop while the
    // suite's checker is executing. The suite is not at fault in that case.
    let is_loop = matches!(verdict.kind, VerdictKind::EndlessLoop | VerdictKind::BusyWait);
    if is_loop && context.conduct().is_flooded() {
        return None;
    }
    let details = verdict.details.clone();
    Some(Failure { details, ..Failure::of_suite(&verdict.message, Some(location)) })
}
