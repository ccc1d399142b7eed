//! Decides whether a run that a deadline has cancelled was probably hanging.

use std::time::Duration;

use protocol::Clock;

use super::pool::FinishedRun;

/// A cancelled run is suspected of hanging if it took at least this many times as long as the
/// longest passed run of its test. It must also have taken at least `MIN_HANG_TIME`.
const HANG_FACTOR: u32 = 5;
const MIN_HANG_TIME: Duration = Duration::from_secs(1);

/// The maximum times of the passed runs of one test. Neither time grows on a busy machine.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct UsualTime {
    cpu: Duration,
    net_wall: Duration,
    has_passed: bool,
}

impl UsualTime {
    /// Records `finished`, unless it failed. A failed run may have hung itself.
    pub(crate) fn record(&mut self, finished: &FinishedRun) {
        if !finished.result.earns_points() {
            return;
        }
        self.has_passed = true;
        self.cpu = self.cpu.max(finished.cpu_time);
        self.net_wall = self.net_wall.max(finished.net_wall);
    }

    /// Returns whether `cancelled` took far longer than the passed runs. The CPU time reveals a
    /// simulated run in an endless loop. The wall time also reveals a run that is blocked.
    pub(crate) fn suggests_hang(self, cancelled: &FinishedRun) -> bool {
        let is_overlong = |time, usual: Duration| {
            self.has_passed && time >= MIN_HANG_TIME.max(usual * HANG_FACTOR)
        };
        (cancelled.result.clock == Clock::Sim && is_overlong(cancelled.cpu_time, self.cpu))
            || is_overlong(cancelled.net_wall, self.net_wall)
    }
}
