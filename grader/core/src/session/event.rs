//! The events of a session, as one stream. The terminal only consumes it.

use protocol::Figures;
use reports::units::plural;
use reports::{Noted, RunOutcome, TestVerdict};

use super::Session;
use super::queue::Job;

/// Something that happened.
pub enum Event<'a> {
    /// The session is about to start its first run.
    Started(&'a Session),
    /// A run began.
    RunStarted {
        /// The run.
        job: Job,
        /// Seed of the run.
        seed: u64,
    },
    /// A run ended.
    RunFinished {
        /// The run.
        job: Job,
        /// Outcome of the run.
        outcome: &'a RunOutcome,
        /// Consequences for its test.
        noted: Noted,
    },
    /// The last run of a test ended.
    TestDecided {
        /// Index of the test.
        test: usize,
        /// Verdict on its runs.
        verdict: TestVerdict,
        /// Runs of the test.
        runs: u64,
        /// Runs of the test that failed.
        failed: u64,
        /// Figures of its runs, the median of each; none where no run left a record.
        figures: Option<Figures>,
    },
    /// No further run will come.
    Ended,
    /// Afterwards, tests that failed often are tried on the real clock.
    Confirming {
        /// Tests that are tried now.
        tests: u64,
        /// Number of this run of each, from 1, and the most that are made.
        run: u64,
        of: u64,
    },
}

impl Event<'_> {
    /// The words for an [`Event::Confirming`].
    pub fn confirming(&self) -> Option<String> {
        let Self::Confirming { tests, run, of } = self else { return None };
        Some(format!(
            "trying {} on the real clock, run {run} of at most {of}",
            plural(*tests, "test")
        ))
    }
}

/// A receiver of the events.
pub trait Reporter {
    /// Takes notice of `event`.
    fn see(&mut self, event: &Event<'_>);
}
