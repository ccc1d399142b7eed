//! Builds one submission and runs its tests.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anstream::adapter::strip_str;
use class_import_export::answers::confirmation;
use grader_core::plan::submission::Source;
use protocol::harmless;
use reports::Report;
use reports::class::{Row, Status, Topic};
use reports::counts::SuiteCounts;
use reports::units::rounded;

use crate::examiner::Examiner;
use crate::exit::{Defect, Result, SETUP, Stop, WRITE_FAILED};
use crate::journal::JournalEntry;
use crate::plan::ClassPlan;
use crate::progress::ActiveSubmissions;
use crate::results::{self, DETAILS_FILE, JSON_REPORT, LOGS_FOLDER};
use crate::session::deadline::is_starved;
use crate::session::event::Reporter;
use crate::session::queue::RunOrder;
use crate::signals::Interrupt;
use crate::workers::TaskContext;
use crate::workers::environment::GradeOptions;
use crate::{questions, stored_keys};

/// A submission that is waiting to be built and tested.
pub(crate) struct Job {
    /// ID of the first summary row that needs the result of this job.
    pub(crate) row_id: String,
    /// ID of the student whose row needs the result of this job.
    pub(crate) student_id: String,
    pub(crate) account: String,
    pub(crate) digest: String,
    /// The package to test, or the error from reading it.
    pub(crate) source: Result<Source>,
}

/// Builds and tests the submissions of a class.
pub(crate) struct SubmissionGrader<'a> {
    pub(crate) plan: &'a ClassPlan,
    /// Absolute path of the grades folder.
    pub(crate) out_folder: &'a std::path::Path,
    pub(crate) examiner: &'a dyn Examiner,
    pub(crate) interrupt: &'a Interrupt,
    /// The time limit for the tests of one submission.
    pub(crate) time_limit: Duration,
    /// The progress of the submissions that are currently being graded.
    pub(crate) progress: ActiveSubmissions,
}

impl SubmissionGrader<'_> {
    /// Builds and tests `job` within the time limit that `turn` specifies. Writes the reports to
    /// the folder in which the job's test result is stored (see [`results`]).
    ///
    /// # Errors
    /// Fails on a problem that the submission did not cause. For example, the reports cannot be
    /// written, the machine or the toolkit is broken, or the command was interrupted.
    pub(crate) fn grade(&self, job: &Job, turn: TaskContext<'_>) -> Result<JournalEntry> {
        let start = Instant::now();
        let source = job.source.as_ref().map_err(Stop::clone)?;
        let result_folder = results::storage_folder(self.out_folder, &job.account, &job.digest);
        let _ = fs::remove_dir_all(&result_folder);
        let mut entry = JournalEntry::new(&job.account, &job.digest, Row::new(&job.row_id));
        entry.row.path = source.path().to_string_lossy().into_owned();
        let (file, content) =
            match self.build_and_test(&job.row_id, source, result_folder.join(LOGS_FOLDER), turn) {
                Ok(report) => {
                    entry.cause = self.overall_remark(&report);
                    entry.questions = questions::from_report(&job.student_id, &job.digest, &report);
                    entry.dispute_key = stored_keys::dispute(&report);
                    entry.counts = SuiteCounts::from_report(&report);
                    entry.row = entry.row.with_verdicts(&report);
                    entry.row.status =
                        if report.interrupted { Status::OutOfTime } else { Status::Graded };
                    entry.exceeded_limit_s =
                        report.interrupted.then_some(self.time_limit.as_secs());
                    (JSON_REPORT, reports::json::render(&report))
                }
                Err(stop) => {
                    entry.row.status = match stop.defect() {
                        Some(Defect::NoPackage) => Status::NoSubmission,
                        Some(Defect::DoesNotBuild) => Status::DoesNotBuild,
                        Some(Defect::DoesNotList | Defect::NoTests) => Status::NoTests,
                        None => return Err(stop),
                    };
                    let facts = [&*job.student_id, &job.digest, stored_keys::DOES_NOT_START];
                    let to_question = |text: String| {
                        confirmation(
                            Topic::Undetermined,
                            &facts,
                            &text,
                            "keep-score",
                            "keep the submission's current score",
                        )
                    };
                    entry.questions.extend(self.examiner.failure_question(source).map(to_question));
                    entry.row.notes =
                        stop.on_files.iter().map(|note| harmless::line(note)).collect();
                    entry.cause = Some(stop.message);
                    (DETAILS_FILE, strip_str(&stop.details).to_string())
                }
            };
        fs::create_dir_all(&result_folder)
            .and_then(|()| fs::write(result_folder.join(file), content))
            .map_err(|error| {
                Stop::new(
                    WRITE_FAILED,
                    format!(
                        "cannot write the test results to `{}`: {error}",
                        result_folder.display()
                    ),
                )
            })?;
        entry.row.wall_s = rounded(start.elapsed().as_secs_f64(), 3);
        Ok(entry)
    }

    /// Builds the submission and runs its tests.
    fn build_and_test(
        &self,
        row: &str,
        source: &Source,
        logs: PathBuf,
        turn: TaskContext<'_>,
    ) -> Result<Report> {
        let (order, with_timelines) = (RunOrder::TestByTest, self.plan.html);
        let mut tracker = self.progress.track(row);
        let reporter = Some(&mut tracker as &mut dyn Reporter);
        let confirmation_budget = Some(self.time_limit);
        let options = GradeOptions {
            order,
            save_timelines: with_timelines,
            real_clock_budget: confirmation_budget,
            reporter,
            points_rule: Some(self.plan.scoring.scheme.flaky),
            ..GradeOptions::default()
        };
        let report = self.examiner.grade(source, &self.plan.tests, options, logs, turn)?;
        if report.interrupted && is_starved(self.time_limit, turn.cancel) {
            let message = "the submission's tests were suspended or waiting for a CPU most of the \
                           time. Run the command again when the machine is less busy";
            return Err(Stop::new(SETUP, message));
        }
        // After an interrupt, discard the report if some tests failed with the simulated clock, and
        // no run with the real clock confirmed the failure. The interrupt may have stopped the
        // real-clock runs too early.
        let interrupt = self.interrupt;
        let was_cut_short = interrupt.signal().is_some() && report.disputes().is_some();
        if was_cut_short { Err(interrupt.stop()) } else { Ok(report) }
    }

    /// Returns a remark about the whole `report`, such as a timeout, or tests that were abandoned
    /// because their runs hung. A cancellation after the last run is not mentioned, because it
    /// affected no test.
    fn overall_remark(&self, report: &Report) -> Option<String> {
        if report.interrupted {
            let time = grader_base::duration::format(self.time_limit);
            return Some(format!(
                "the tests did not finish within the time limit of {time} (`--submission-time`)"
            ));
        }
        let remarks: Vec<String> = report
            .disputes()
            .into_iter()
            .chain(report.disturbed())
            .chain(report.given_up())
            .chain(report.overruns())
            .chain(report.unobserved())
            .collect();
        (!remarks.is_empty()).then(|| remarks.join("; "))
    }
}
