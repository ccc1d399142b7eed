//! Defines the result of one finished run.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKind, Record, Verdict, harmless};

/// The result of one finished run, as determined by the grader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunOutcome {
    /// Full ID of the test, such as `part2/consensus-no-failure`.
    pub test: String,
    /// Zero-based index of the run within its test. Each index is counted only once.
    pub iteration: u64,
    /// Seed of the run.
    pub seed: u64,
    /// The reason why the run did not pass, or `None` if it passed.
    pub failure: Option<Failure>,
    /// Whether the run has no result because a problem with the machine may have affected it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_disturbed: bool,
    /// The record from the harness, or `None` if no valid record was received.
    pub record: Option<Record>,
    /// Wall-clock time from the start to the exit of the run's process, in seconds.
    pub wall_s: f64,
    /// CPU time of the run's process as measured by the grader, in seconds. If `None`, the value in
    /// the record applies.
    pub cpu_s: Option<f64>,
    /// Path of the run's log file, if the log was saved.
    pub log: Option<PathBuf>,
    /// The last lines of output of a failed run, including its log messages.
    pub output: Vec<String>,
    /// The command line that replays this run.
    pub replay: String,
}

impl RunOutcome {
    /// Parses a `RunOutcome` from untrusted JSON. Sanitizes the test ID, the replay command, and
    /// the fields that [`harmless`](Self::harmless) sanitizes.
    ///
    /// This function is in this crate because the crate is compiled with optimizations, and a
    /// report may contain millions of runs.
    ///
    /// # Errors
    /// Fails if the input is not valid JSON, or does not describe a run.
    pub fn from_json(json: &[u8]) -> Result<Self, serde_json::Error> {
        let run: Self = serde_json::from_slice(json)?;
        let (test, replay) = (harmless::line(&run.test), harmless::line(&run.replay));
        Ok(Self { test, replay, ..run.harmless() })
    }

    /// Sanitizes the failure, the record and the output lines of this run. The test ID and the
    /// replay command are left unchanged.
    #[must_use]
    pub fn harmless(self) -> Self {
        Self {
            failure: self.failure.map(Failure::harmless),
            record: self.record.map(Record::harmless),
            output: self.output.iter().map(|line| harmless::line(line)).collect(),
            ..self
        }
    }

    /// Returns the reason why the run did not pass, or `None` if it passed. A run passes only if it
    /// has a record with a passing verdict and no failure is reported.
    pub fn verdict(&self) -> Option<Failure> {
        if let Some(failure) = &self.failure {
            return Some(failure.clone());
        }
        match &self.record {
            Some(Record { verdict: Verdict::Pass, failure: None, .. }) => None,
            Some(Record { failure: Some(failure), .. }) => Some(failure.clone()),
            Some(_) => Some(no_record("the run failed, but did not report a reason")),
            None => Some(no_record("the run ended without a result")),
        }
    }
}

#[track_caller]
fn no_record(message: &str) -> Failure {
    Failure::new(FailureKind::NoRecord, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn run_outcome_is_sanitized_when_parsed_from_json() {
        let text = || "a\u{1b}[2J\n::error::b".to_owned();
        let run = RunOutcome {
            test: text(),
            iteration: 0,
            seed: 1,
            failure: Some(Failure::new(FailureKind::Check, text())),
            is_disturbed: false,
            record: None,
            wall_s: 0.0,
            cpu_s: None,
            log: None,
            output: vec![text()],
            replay: text(),
        };
        let json = serde_json::to_vec(&run).expect("JSON");
        let parsed = RunOutcome::from_json(&json).expect("a run");
        let message = parsed.failure.expect("a failure").message;
        for field in [&parsed.test, &parsed.replay, &parsed.output[0], &message] {
            assert!(!field.contains(['\u{1b}', '\n']), "{field:?}");
        }
    }
}
