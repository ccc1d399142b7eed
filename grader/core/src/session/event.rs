//! Defines the stream of events that a session emits. The terminal display only consumes these
//! events.

use reports::units::plural;
use reports::{RunEffect, RunOutcome};
use runner::Log;

use super::Session;
use super::queue::Job;

/// An event that a session reports while it runs.
pub enum Event<'a> {
    /// The session is about to start its first run.
    Started(&'a Session),
    /// A run has started.
    RunStarted {
        /// The test and iteration of the run that started.
        job: Job,
        /// Seed of the run.
        seed: u64,
    },
    /// A run has finished.
    RunFinished {
        /// The test and iteration of the run that finished.
        job: Job,
        /// Outcome of the run.
        outcome: &'a RunOutcome,
        /// What changed in the results when this run was added, for example whether its failure is
        /// new.
        effect: RunEffect,
        /// The output of the run.
        log: &'a Log,
    },
    /// The session has finished and will start no more runs.
    Ended,
    /// After the session, tests that failed often in simulation are being rerun on the real clock.
    Confirming {
        /// Number of tests that are being rerun on the real clock.
        tests: u64,
        /// Number of the current real-clock run of each test, counted from 1.
        run: u64,
        /// Maximum number of real-clock runs of each test.
        max_runs: u64,
    },
}

impl Event<'_> {
    /// Returns the progress message for an [`Event::Confirming`], or `None` for any other event.
    pub fn confirming_message(&self) -> Option<String> {
        let Self::Confirming { tests, run, max_runs } = self else { return None };
        Some(format!(
            "rerunning {} on the real clock (run {run} of at most {max_runs})",
            plural(*tests, "test")
        ))
    }
}

/// Receives the events of a session.
pub trait Reporter {
    /// Handles one event of the session.
    fn on_event(&mut self, event: &Event<'_>);
}
