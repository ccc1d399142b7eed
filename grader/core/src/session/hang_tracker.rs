//! Decides when to stop running tests that will not pass.
//!
//! Most failures take milliseconds, and the rate at which a test fails is worth knowing. One that
//! hangs takes seconds, each time, and what it says does not change. So a test of which several
//! runs hung, and none passed, is given up; and so are all tests of a contract of which many runs
//! hung and none passed. A submission that hangs in one lab has its points in the others.
//!
//! Each shard counts only its own runs, so it gives up on a test by itself.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use protocol::FailureKind;
use runner::RunResult;

use super::queue::Turn;

/// Number of hung runs after which a test is given up, if none passed. Of a test that hangs in a
/// third of its runs, one in 27 would be.
const HOPELESS: usize = 3;

/// Number of hung runs after which all tests of a contract are given up, if none passed.
const ALL_HOPELESS: usize = 8;

/// Results of the runs of a session that decide which tests are given up.
#[derive(Debug)]
pub(crate) struct HangTracker {
    tests: Vec<HangCounts>,
    /// The contract of each test, as its place in `contracts`.
    contract: Vec<usize>,
    contracts: Vec<HangCounts>,
}

/// The results of the runs of a test, or of all tests of a contract.
#[derive(Debug, Default)]
struct HangCounts {
    /// Runs that hung.
    hung: AtomicUsize,
    /// Whether one passed.
    passed: AtomicBool,
}

impl HangCounts {
    fn is_hopeless(&self, hung: usize) -> bool {
        self.hung.load(Ordering::Relaxed) >= hung && !self.passed.load(Ordering::Relaxed)
    }
}

/// Wall seconds after which a run that needs the real clock hung. Most say so at once.
const LONG_S: f64 = 10.0;

/// Whether a run that fails so ended only because it was ended: it would have gone on taking time,
/// memory or disk.
pub(super) fn hangs(kind: FailureKind) -> bool {
    use FailureKind::{BlockedOutside, Disk, EndlessLoop, Killed, Memory};
    matches!(kind, EndlessLoop | BlockedOutside | Killed | Memory | Disk)
}

fn hung(result: &RunResult) -> bool {
    result.failure().is_some_and(|failure| match failure.kind {
        FailureKind::NeedsRealClock => result.wall_s > LONG_S,
        kind => hangs(kind),
    })
}

impl HangTracker {
    /// With these tests, each given by the contract that it is about.
    pub(crate) fn new<'a>(tests: impl Iterator<Item = Option<&'a str>>) -> Self {
        let mut known = Vec::new();
        let place = |contract| {
            known.iter().position(|other| *other == contract).unwrap_or_else(|| {
                known.push(contract);
                known.len() - 1
            })
        };
        let contract: Vec<usize> = tests.map(place).collect();
        let all = |number| std::iter::repeat_with(HangCounts::default).take(number).collect();
        Self { tests: all(contract.len()), contracts: all(known.len()), contract }
    }

    /// Takes notice of a run of the test with this index.
    pub(crate) fn notice(&self, test: usize, result: &RunResult) {
        for known in [&self.tests[test], &self.contracts[self.contract[test]]] {
            if result.passed() {
                known.passed.store(true, Ordering::Relaxed);
            } else if hung(result) {
                known.hung.fetch_add(1, Ordering::Relaxed);
            }
        }
    }

    /// Whether no further run of the test is worth its time.
    pub(crate) fn gave_up(&self, test: usize) -> bool {
        self.tests[test].is_hopeless(HOPELESS)
            || self.contracts[self.contract[test]].is_hopeless(ALL_HOPELESS)
    }

    /// When the test has its next run. One that hung goes last: if time runs out, that costs nobody
    /// the points of other tests.
    pub(crate) fn turn(&self, test: usize) -> Turn {
        match self.tests[test].is_hopeless(1) {
            _ if self.gave_up(test) => Turn::Never,
            true => Turn::Last,
            false => Turn::Now,
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::{Clock, Failure};
    use runner::{Ending, Log};

    use super::*;

    fn result(ending: Ending) -> RunResult {
        RunResult {
            pages: Vec::new(),
            clock: Clock::Sim,
            ending,
            cause: None,
            record: None,
            exit: String::new(),
            wall_s: 0.0,
            log: Log::default(),
        }
    }

    fn failed(kind: FailureKind) -> RunResult {
        result(Ending::Failed(Failure::new(kind, "x")))
    }

    fn hang(hang_tracker: &HangTracker, test: usize, times: usize) {
        (0..times).for_each(|_| hang_tracker.notice(test, &failed(FailureKind::Killed)));
    }

    #[test]
    fn a_test_that_hangs_is_given_up_unless_it_passed() {
        let hang_tracker = HangTracker::new([None; 3].into_iter());
        hang(&hang_tracker, 0, HOPELESS);
        (0..HOPELESS).for_each(|_| hang_tracker.notice(1, &failed(FailureKind::Check)));
        hang_tracker.notice(2, &result(Ending::Passed));
        hang(&hang_tracker, 2, HOPELESS);
        assert_eq!([0, 1, 2].map(|test| hang_tracker.gave_up(test)), [true, false, false]);
        assert_eq!(
            [0, 1, 2].map(|test| hang_tracker.turn(test)),
            [Turn::Never, Turn::Now, Turn::Now]
        );
    }

    #[test]
    fn who_needs_the_real_clock_hangs_only_where_it_takes_long() {
        let hang_tracker = HangTracker::new([None; 2].into_iter());
        let quick = failed(FailureKind::NeedsRealClock);
        let long = RunResult { wall_s: 16.0, ..quick.clone() };
        (0..HOPELESS).for_each(|_| hang_tracker.notice(0, &quick));
        (0..HOPELESS).for_each(|_| hang_tracker.notice(1, &long));
        assert_eq!([0, 1].map(|test| hang_tracker.gave_up(test)), [false, true]);
    }

    #[test]
    fn a_test_that_hung_once_has_another_chance() {
        let hang_tracker = HangTracker::new([None].into_iter());
        hang(&hang_tracker, 0, HOPELESS - 1);
        assert_eq!(hang_tracker.turn(0), Turn::Last);
        hang_tracker.notice(0, &result(Ending::Passed));
        assert_eq!(hang_tracker.turn(0), Turn::Now);
    }

    #[test]
    fn who_only_hangs_in_one_lab_is_tested_in_the_others() {
        let labs = [[Some("raft"); 9], [Some("bank"); 9]];
        let hang_tracker = HangTracker::new(labs.into_iter().flatten());
        (0..ALL_HOPELESS).for_each(|test| hang(&hang_tracker, test, 1));
        assert_eq!([8, 9].map(|test| hang_tracker.gave_up(test)), [true, false]);
        hang_tracker.notice(8, &result(Ending::Passed));
        assert!(!hang_tracker.gave_up(8));
    }
}
