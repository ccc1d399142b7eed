//! Tells a mistake of a course's suite from a failure of the submission.
//!
//! Only the judge's own stacks and records count, never what a node says. A test that waits in vain
//! for an answer, an event or a channel is not blamed: a silent server looks the same.

use std::time::Duration;

use labkit::Context;
use labrt::world::{End, VerdictKind};
use protocol::{Failure, FailureKind};

use crate::once::Answer;
use crate::outcome;

/// The failure of a world that has come to this `end` at `time`; none when the test has passed.
pub(crate) fn failure(
    end: End<Answer>,
    time: Duration,
    context: Option<&Context>,
) -> Option<Failure> {
    use FailureKind::{Check, Deadlock, Liveness, TimeLimit};

    let Some(context) = context else { return outcome::failure(end) };
    if let Some(mistake) = found_in_suite(&end, context) {
        return Some(mistake);
    }
    // Where nothing can run, the clock stops, and each wait that is under way lasts for ever.
    let time = match &end {
        End::Verdict(it) if it.kind == VerdictKind::Deadlock && it.location.is_none() => {
            Duration::MAX
        }
        _ => time,
    };
    let failure = outcome::failure(end)?;
    let may_be_late = matches!(failure.kind, Check | Liveness | TimeLimit | Deadlock);
    may_be_late.then(|| context.conduct().stall(time)).flatten().or(Some(failure))
}

/// The runtime's verdict as the suite's mistake, if the suite's code was running.
fn found_in_suite(end: &End<Answer>, context: &Context) -> Option<Failure> {
    let End::Verdict(verdict) = end else { return None };
    let place = verdict.place_in_suite()?;
    // A server that emits events for ever can be caught inside the checker.
    let is_loop = matches!(verdict.kind, VerdictKind::EndlessLoop | VerdictKind::BusyWait);
    if is_loop && context.conduct().is_flooded() {
        return None;
    }
    let details = verdict.details.clone();
    Some(Failure { details, ..Failure::of_suite(&verdict.message, Some(place)) })
}
