//! Defines the result of a run.

use std::time::Duration;

use protocol::mark::Mark;
use protocol::{Cause, Clock, Failure, Record, Warning};

use crate::{Evidence, Log};

/// The outcome of a run.
#[derive(Clone, Debug, PartialEq)]
pub enum Ending {
    /// The run passed, and wrote a valid record of the pass.
    Passed,
    /// The run failed for the given reason.
    Failed(Failure),
    /// The run was cancelled before it finished. This outcome does not count for or against the
    /// submission.
    Cancelled,
}

/// The time that a run has used. It is known even if the run was killed or cancelled.
#[derive(Clone, Copy, Debug, Default)]
pub struct UsedTime {
    /// The CPU time of all processes of the run.
    pub cpu: Duration,
    /// The wall time, without the time in which the run was suspended or waited for a CPU.
    pub net_wall: Duration,
}

/// The result of one run of a test.
#[derive(Clone, Debug)]
pub struct RunResult {
    /// The clock that the run used, either simulated or real.
    pub clock: Clock,
    /// Whether the run passed, failed or was cancelled.
    pub ending: Ending,
    /// The cause that ended a failed run, such as a limit or a crash. `None` if there is no such
    /// cause, for example if the run passed, or if the test or the submission chose to end the run.
    pub cause: Option<Cause>,
    /// The result record that the run's process wrote, if that record can be trusted. Without a
    /// record, the run has no statistics.
    pub record: Option<Record>,
    /// A description of the process's exit status, such as `status 0` or `signal 11 (SIGSEGV)`.
    pub exit: String,
    /// Wall-clock duration of the run in seconds, including its setup and cleanup.
    pub wall_s: f64,
    /// The CPU time and the net wall time of the run.
    pub used: UsedTime,
    /// The log output of the run, which is read from the standard error of the run's process.
    pub log: Log,
    /// The HTML pages that the course's own tester wrote about a failure.
    pub pages: Vec<Vec<u8>>,
    /// The trace and the files of a failed run that started processes on the real clock.
    pub evidence: Option<Box<Evidence>>,
}

impl RunResult {
    /// Creates the result of a run whose process was never started.
    pub fn without_process(clock: Clock, ending: Ending) -> Self {
        Self {
            clock,
            ending,
            cause: None,
            record: None,
            exit: "never started".into(),
            wall_s: 0.0,
            used: UsedTime::default(),
            log: Log::default(),
            pages: Vec::new(),
            evidence: None,
        }
    }

    /// Returns whether the run passed.
    pub fn passed(&self) -> bool {
        self.ending == Ending::Passed
    }

    /// Turns a pass into a failure if the run has a warning about the submission.
    pub(crate) fn deny_warnings(&mut self) {
        // The warning of a second attempt is about the simulation. Such a run is no pass anyway.
        let record = self.record.iter().filter(|record| !record.is_replacement);
        let mut warnings = record.flat_map(|record| &record.warnings);
        if self.passed()
            && let Some(failure) = warnings.find_map(Warning::to_failure)
        {
            self.ending = Ending::Failed(failure);
        }
    }

    /// Returns whether the run is scored as passed. See [`Record::keeps_points`].
    pub fn earns_points(&self) -> bool {
        self.passed() || self.record.as_ref().is_some_and(|record| record.keeps_points)
    }

    /// Returns a fingerprint of the run's trace and failure. A replay uses it to check that it has
    /// reproduced this run.
    pub fn mark(&self) -> Mark {
        Mark::of(self.record.as_ref().map(|record| &*record.trace_hash), self.failure())
    }

    /// Returns the failure that ended the run, if the test continued after a safety violation and
    /// then failed. In that case, the run's reported failure is the violation.
    pub fn final_failure(&self) -> Option<&Failure> {
        self.record.as_ref()?.final_failure.as_deref()
    }

    /// Makes the [final failure](Self::final_failure) the reported failure, if the run has one.
    pub fn report_final_failure(&mut self) {
        if let Some(record) = &mut self.record
            && let Some(failure) = record.final_failure.take()
        {
            record.failure = Some((*failure).clone());
            self.ending = Ending::Failed(*failure);
        }
    }

    /// Returns the run's failure, or `None` if the run passed or was cancelled.
    pub fn failure(&self) -> Option<&Failure> {
        match &self.ending {
            Ending::Failed(failure) => Some(failure),
            Ending::Passed | Ending::Cancelled => None,
        }
    }
}
