//! Timestamps of a run, and the rule that decides whether one timestamp is certainly before
//! another.

use labkit::Limit;
use labrt::time::Duration;
use labrt::world;

/// Time by which a report may be late on the real clock. The default value comes from the course.
pub(super) const TOLERANCE: Limit = Limit::new(
    "tolerance-s",
    0.08,
    "maximum seconds by which a report may be late on the real clock",
);

/// A timestamp on the real or the simulated clock.
///
/// On the simulated clock, runnable threads run in an arbitrary order, and each step takes a little
/// time. The effects of an event are certain to be complete only after all threads have blocked and
/// the clock has jumped forward. A `Moment` therefore also stores the total time for which all
/// threads were blocked. One moment is *certainly before* another if all threads were blocked at
/// some time between the two.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Moment {
    /// Time since the start of the run.
    pub(super) elapsed: Duration,
    /// The part of `elapsed` during which all threads were blocked. On the real clock, this equals
    /// `elapsed`.
    pub(super) idle: Duration,
}

impl Moment {
    /// Returns the current timestamp. This call is not a scheduling point.
    pub(super) fn now() -> Self {
        let elapsed = world::elapsed();
        Self { elapsed, idle: elapsed.saturating_sub(world::stepping()) }
    }

    /// Returns whether all work that was triggered at `self` had either finished or blocked by the
    /// time `other`. Returns `false` if the two moments are at most `slack` apart.
    pub(super) fn is_certainly_before(self, other: Self, slack: Duration) -> bool {
        self.idle + slack < other.idle
    }

    /// Returns the time for which all threads were blocked between `earlier` and this moment.
    pub(super) fn idle_since(self, earlier: Self) -> Duration {
        self.idle.saturating_sub(earlier.idle)
    }
}

/// Formats a duration for a message, in seconds with three decimals. Durations below 10 ms are
/// formatted in milliseconds.
pub(super) fn format_duration(time: Duration) -> String {
    let seconds = time.as_secs_f64();
    if seconds < 0.01 { format!("{:.1} ms", seconds * 1e3) } else { format!("{seconds:.3} s") }
}
