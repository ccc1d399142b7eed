//! One run that ended.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKind, Record, Verdict, harmless};

/// One run that ended, as the grader judged it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunOutcome {
    /// Full id of the test: `part2/consensus-no-failure`.
    pub test: String,
    /// Number of the run within its test, from 0; each is taken in once.
    pub iteration: u64,
    /// Seed of the run.
    pub seed: u64,
    /// Reason why the run did not pass; `None` when it passed.
    pub failure: Option<Failure>,
    /// Whether it has no result because the machine may have disturbed it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_disturbed: bool,
    /// The run's own record, where an acceptable one came.
    pub record: Option<Record>,
    /// Wall seconds from the start of its process to its end.
    pub wall_s: f64,
    /// CPU seconds of its process as the grader saw them; `None` leaves it to the record.
    pub cpu_s: Option<f64>,
    /// Log of the run, where one was kept.
    pub log: Option<PathBuf>,
    /// The last lines that it printed, its log among them, where it failed.
    pub output: Vec<String>,
    /// The command that repeats it.
    pub replay: String,
}

impl RunOutcome {
    /// Reads a run that was written as JSON, by whomever: each text is made one harmless line. It
    /// stands here because this crate is optimized: a report may have millions of runs.
    ///
    /// # Errors
    /// When it is no JSON, or not that of a run.
    pub fn from_json(json: &[u8]) -> Result<Self, serde_json::Error> {
        let run: Self = serde_json::from_slice(json)?;
        let (test, replay) = (harmless::line(&run.test), harmless::line(&run.replay));
        Ok(Self { test, replay, ..run.harmless() })
    }

    /// The same run, of which each text is one harmless line, but for the command that repeats it.
    #[must_use]
    pub fn harmless(self) -> Self {
        Self {
            failure: self.failure.map(Failure::harmless),
            record: self.record.map(Record::harmless),
            output: self.output.iter().map(|line| harmless::line(line)).collect(),
            ..self
        }
    }

    /// Why the run did not pass. Only a record that says "pass" is a pass, whatever else is
    /// claimed.
    pub fn verdict(&self) -> Option<Failure> {
        if let Some(failure) = &self.failure {
            return Some(failure.clone());
        }
        match &self.record {
            Some(Record { verdict: Verdict::Pass, failure: None, .. }) => None,
            Some(Record { failure: Some(failure), .. }) => Some(failure.clone()),
            Some(_) => Some(no_record("the run failed and did not say why")),
            None => Some(no_record("the run ended without a result")),
        }
    }
}

fn no_record(message: &str) -> Failure {
    Failure::new(FailureKind::NoRecord, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_read_is_harmless() {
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
        let read = RunOutcome::from_json(&json).expect("a run");
        let message = read.failure.expect("a failure").message;
        for said in [&read.test, &read.replay, &read.output[0], &message] {
            assert!(!said.contains(['\u{1b}', '\n']), "{said:?}");
        }
    }
}
