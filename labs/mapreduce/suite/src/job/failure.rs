//! Creates the failures of a job. A failure describes the state of the job, and names the cause if
//! the test has observed evidence for one.

use std::fs;

use labkit::Failure;
use labrt::time::Duration;
use protocol::hint::{Explanation, Hint};

use super::TestJob;
use crate::app::App;
use crate::comparison::Comparison;
use crate::diagnosis::{self, Diagnosis, Observations, ProcessError};
use crate::probe::describe_unfinished_calls;
use crate::process::Process;

/// Maximum number of unfinished map or reduce calls that a failure lists.
const MAX_SHOWN_CALLS: usize = 5;
/// Maximum number of file names that are read from the job's folder.
const MAX_FILE_NAMES: usize = 1000;

impl TestJob<'_> {
    /// Returns a failure whose message is `symptom`, followed by the cause if it is known. The
    /// details describe each process and the unfinished calls.
    #[track_caller]
    pub(crate) fn failure(&mut self, symptom: impl Into<String>) -> Failure {
        // Check the output only if the coordinator has reported that the job is done. Until then,
        // missing output is not a mistake.
        let app = self.done_time().and(self.app.clone());
        let comparison = app.and_then(|app| self.compare_output(&app).ok());
        self.output_failure(&symptom.into(), comparison.as_ref())
    }

    /// Like [`failure`](Self::failure), but the caller passes `comparison`, the differences between
    /// the job's final output and the expected output.
    #[track_caller]
    pub(crate) fn output_failure(
        &mut self,
        symptom: &str,
        comparison: Option<&Comparison>,
    ) -> Failure {
        let observed = self.observe();
        let diagnosis = diagnosis::find_cause(&observed, comparison);
        let differences = comparison.map_or_default(Comparison::describe);
        self.build_failure(symptom, diagnosis.unwrap_or_default(), differences)
    }

    /// Returns a failure for an output file that is wrong before the job has ended. The message
    /// ends with the diagnosed cause. If no cause is found, the message ends with `fallback`.
    #[track_caller]
    pub(crate) fn unfinished_file_failure(
        &mut self,
        symptom: &str,
        fallback: Diagnosis,
        app: &App,
    ) -> Failure {
        let observed = self.observe();
        let comparison = self.compare_output(app).ok();
        let diagnosis = comparison
            .and_then(|comparison| diagnosis::find_cause_in_unfinished_job(&observed, &comparison));
        self.build_failure(symptom, diagnosis.unwrap_or(fallback), Vec::new())
    }

    /// Finds the calls for a file or key that no worker has finished processing. Marks the first
    /// few of these calls in the trace as evidence of the failure. Returns whether there is such a
    /// call.
    pub(crate) fn blame_lost_calls(&self) -> bool {
        let lost_calls = diagnosis::lost_calls(&self.journal.calls(), Duration::MAX);
        self.activity.blame(lost_calls.iter().copied().take(MAX_SHOWN_CALLS));
        !lost_calls.is_empty()
    }

    /// Compares the output files that currently exist with the expected output of `app`.
    pub(crate) fn compare_output(&self, app: &App) -> Result<Comparison, Failure> {
        let actual = self.read_output()?;
        Ok(Comparison::new(&actual, &self.expected_output(app)?))
    }

    /// Builds the failure, and makes all paths relative to the test's temporary folder.
    #[track_caller]
    fn build_failure(
        &mut self,
        symptom: &str,
        diagnosis: Diagnosis,
        differences: Vec<String>,
    ) -> Failure {
        let Diagnosis { cause, parts, evidence: mut details, blamed_calls } = diagnosis;
        self.activity.blame(blamed_calls);
        // If the output is wrong, a successful exit needs no mention.
        let shows_all = differences.is_empty();
        let describe = |process: &mut Process| {
            let has_succeeded = process.poll_exit().is_some_and(|exit| exit.status.success());
            (shows_all || !has_succeeded).then(|| process.describe())
        };
        let mut stacks = self.processes().map(|process| process.panic_frames());
        details.splice(..0, stacks.find(|frames| !frames.is_empty()).unwrap_or_default());
        drop(stacks);
        details.extend(differences);
        details.extend(self.processes().filter_map(describe).filter(|text| text != symptom));
        details.extend(describe_unfinished_calls(&self.journal()).take(MAX_SHOWN_CALLS));
        let mut message = if cause.is_empty() {
            Explanation::without_hint(symptom)
        } else {
            Explanation::new(format!("{symptom}. {cause}"), Hint::at(parts))
        };
        let folder = format!("{}/", self.folders.files.display());
        let strip_folder = |text: String| text.replace(&folder, "");
        let details = details.into_iter().map(strip_folder).collect();
        message.facts = strip_folder(message.facts);
        Failure { details, ..self.ctx.failure(message) }
    }

    /// Returns the time at which the coordinator exited successfully, if it did.
    fn done_time(&mut self) -> Option<Duration> {
        let exit = self.coordinator.as_mut()?.poll_exit()?;
        exit.status.success().then_some(exit.at)
    }

    fn observe(&mut self) -> Observations {
        let to_error = |process: &mut Process| {
            let exit = process.poll_exit()?;
            let has_failed = !exit.status.success() && !exit.is_planned_crash;
            has_failed.then(|| ProcessError { at: exit.at, text: process.describe() })
        };
        let errors = self.processes().filter_map(to_error).collect();
        let entries = fs::read_dir(self.output_folder()).into_iter().flatten().flatten();
        let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
        Observations {
            file_names: names.take(MAX_FILE_NAMES).collect(),
            errors,
            done_at: self.done_time(),
            app: self.app.clone(),
            inputs: self.inputs.clone(),
            reduces: self.reduces,
            calls: self.journal.calls(),
            wrong_values: self.journal.wrong_values(),
            process_names: self.activity.process_names(),
        }
    }
}
