//! Implements the randomized election timer (§5.2).

use labrt::time::{Duration, Instant};
use rand::RngExt;

use crate::timing::ELECTION_TIMEOUT;

/// The deadline for starting an election. Each restart chooses a new random timeout, so that
/// servers rarely time out at the same moment (§5.2).
#[derive(Debug)]
pub(crate) struct ElectionTimer {
    deadline: Instant,
}

impl ElectionTimer {
    /// Starts a timer with a random timeout.
    pub(crate) fn start() -> Self {
        Self { deadline: random_deadline() }
    }

    /// Restarts the timer with a new random timeout. Returns `true` if the new deadline is earlier
    /// than the old deadline. In that case, the caller must wake the thread that waits for the
    /// timer.
    pub(crate) fn restart(&mut self) -> bool {
        let old_deadline = self.deadline;
        self.deadline = random_deadline();
        self.deadline < old_deadline
    }

    /// Returns the time until the deadline, or zero if the timer has expired.
    pub(crate) fn remaining(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// Returns the current time plus a random election timeout, using the random number generator of
/// `labrt`.
fn random_deadline() -> Instant {
    Instant::now() + labrt::rand::rng().random_range(ELECTION_TIMEOUT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn election_timer_picks_a_new_random_timeout_on_each_restart() {
        let mut timer = ElectionTimer::start();
        let timeouts: std::collections::BTreeSet<Duration> = (0..50)
            .map(|_| {
                let now = Instant::now();
                timer.restart();
                let timeout = timer.deadline - now;
                assert!(timeout >= *ELECTION_TIMEOUT.start());
                assert!(timer.remaining() <= *ELECTION_TIMEOUT.end());
                timeout
            })
            .collect();
        assert!(timeouts.len() > 40, "50 draws gave {} values", timeouts.len());
    }

    #[test]
    fn timer_restart_returns_whether_the_deadline_moved_earlier() {
        let mut timer = ElectionTimer::start();
        for _ in 0..50 {
            let old_deadline = timer.deadline;
            assert_eq!(timer.restart(), timer.deadline < old_deadline);
        }
    }
}
