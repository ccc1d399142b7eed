//! Keeps the machine's load from failing a run on the real clock.
//!
//! The runner measures the time that a run [loses](protocol::lost_time) to the load. That time does
//! not count toward the test's time limit. A delay can also cause other failures, for example if a
//! server's own timer expires. The judge marks such a failure with [`Cause::Timing`], and the
//! runner reports the run as undetermined if it has lost time.

use std::time::Duration;

use labkit::Context;
use protocol::lost_time::MIN_DISTURBANCE;
use protocol::{Cause, Clock, FailureKind, Request};

/// Lets the test read how long the machine's load has delayed the run, so that this delay does not
/// count toward the time limit. The runner measures the delay.
pub(crate) fn use_measurements(request: &Request) {
    if let (Clock::Real, Some(schedule)) = (request.clock, &request.schedule) {
        labrt::load::use_measurements(schedule);
    }
}

/// Returns [`Cause::Timing`] if a delay on a busy machine may have caused the failure. `kind` is
/// the kind of the failure, and `test_time` is the wall-clock time for which the test ran.
pub(crate) fn timing_cause(
    clock: Clock,
    kind: FailureKind,
    test_time: Duration,
    context: Option<&Context>,
) -> Option<Cause> {
    let may_be_delay = clock == Clock::Real
        && test_time >= MIN_DISTURBANCE
        && kind.is_symptom()
        && context.is_none_or(Context::depends_on_timing);
    may_be_delay.then_some(Cause::Timing)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_real_clock_check_failures_are_attributed_to_timing() {
        let second = Duration::from_secs(1);
        let cause = |clock, kind, test_time| timing_cause(clock, kind, test_time, None);
        assert_eq!(cause(Clock::Real, FailureKind::Check, second), Some(Cause::Timing));
        assert_eq!(cause(Clock::Sim, FailureKind::Check, second), None);
        assert_eq!(cause(Clock::Real, FailureKind::Check, Duration::from_millis(1)), None);
        assert_eq!(cause(Clock::Real, FailureKind::Safety, second), None);
        assert_eq!(cause(Clock::Real, FailureKind::Panic, second), None);
    }
}
