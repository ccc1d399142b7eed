//! Builds and runs one work.

use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use anstream::adapter::strip_str;
use grader_core::plan::submission::Source;
use grader_intake::answers::doubt;
use protocol::harmless;
use reports::Report;
use reports::class::{Row, Status, Topic};
use reports::counts::SuiteCounts;
use reports::units::rounded;

use crate::examiner::Examiner;
use crate::exit::{Defect, Result, SETUP, Stop, WRITE_FAILED};
use crate::journal::Done;
use crate::plan::ClassPlan;
use crate::progress::UnderWay;
use crate::questions;
use crate::results::{self, JSON, LOGS, TEXT};
use crate::session::deadline::is_starved;
use crate::session::event::Reporter;
use crate::session::queue::Order;
use crate::signals::Interrupt;
use crate::workers::Turn;
use crate::workers::environment::GradeOptions;

/// A work that is to be run.
pub(crate) struct Job {
    /// The first row that needs its result, and that row's student.
    pub(crate) row: String,
    pub(crate) student: String,
    pub(crate) account: String,
    pub(crate) digest: String,
    /// Its package, or why that cannot be read.
    pub(crate) source: Result<Source>,
}

/// All that is needed to run the work of a class.
pub(crate) struct WorkGrader<'a> {
    pub(crate) plan: &'a ClassPlan,
    /// The folder of the class's reports, as an absolute path.
    pub(crate) out: &'a std::path::Path,
    pub(crate) examiner: &'a dyn Examiner,
    pub(crate) interrupt: &'a Interrupt,
    /// How far the works are that are being run.
    pub(crate) under_way: UnderWay,
}

impl WorkGrader<'_> {
    /// Runs `job` until `turn` is out of time, and puts the reports on their [shelf](results).
    ///
    /// # Errors
    /// When something failed that says nothing about the work: its reports cannot be written, the
    /// machine or the toolkit is broken, or the command was interrupted.
    pub(crate) fn grade(&self, job: &Job, turn: Turn<'_>) -> Result<Done> {
        let start = Instant::now();
        let source = job.source.as_ref().map_err(Stop::clone)?;
        let shelf = results::shelf(self.out, &job.account, &job.digest);
        let _ = fs::remove_dir_all(&shelf);
        let mut done = Done::new(&job.account, &job.digest, Row::new(&job.row));
        done.row.path = source.path().to_string_lossy().into_owned();
        let (file, content) = match self.test(&job.row, source, shelf.join(LOGS), turn) {
            Ok(report) => {
                done.cause = self.cause(&report);
                done.questions = questions::of_runs(&job.student, &job.digest, &report);
                done.counts = SuiteCounts::of(&report);
                done.row = done.row.with_verdicts(&report);
                done.row.status =
                    if report.interrupted { Status::OutOfTime } else { Status::Graded };
                (JSON, reports::json::render(&report))
            }
            Err(stop) => {
                done.row.status = match stop.defect() {
                    Some(Defect::NoPackage) => Status::NoSubmission,
                    Some(Defect::DoesNotBuild) => Status::DoesNotBuild,
                    Some(Defect::DoesNotList | Defect::NoTests) => Status::NoTests,
                    None => return Err(stop),
                };
                let facts = [&*job.student, &job.digest, "does not start"];
                let ask =
                    |text: String| doubt(Topic::Undetermined, &facts, &text, "let the score stand");
                done.questions.extend(self.examiner.doubt(source).map(ask));
                done.row.notes = stop.on_files.iter().map(|note| harmless::line(note)).collect();
                done.cause = Some(stop.message);
                (TEXT, format!("\n\n{}", strip_str(&stop.details)))
            }
        };
        fs::create_dir_all(&shelf).and_then(|()| fs::write(shelf.join(file), content)).map_err(
            |error| {
                Stop::new(WRITE_FAILED, format!("cannot write to {}: {error}", shelf.display()))
            },
        )?;
        done.row.wall_s = rounded(start.elapsed().as_secs_f64(), 3);
        Ok(done)
    }

    /// Builds the submission and runs its tests.
    fn test(&self, row: &str, source: &Source, logs: PathBuf, turn: Turn<'_>) -> Result<Report> {
        let (order, pictures) = (Order::TestByTest, self.plan.html);
        let mut tracker = self.under_way.track(row);
        let reporter = Some(&mut tracker as &mut dyn Reporter);
        let confirms = Some(self.plan.submission_time);
        let options = GradeOptions {
            order,
            pictures,
            confirms,
            reporter,
            is_for_points: true,
            ..GradeOptions::default()
        };
        let report = self.examiner.grade(source, &self.plan.tests, options, logs, turn)?;
        if report.interrupted && is_starved(self.plan.submission_time, turn.cancel) {
            let why = "its runs were stopped or had no processor for most of their time: run the \
                       command again when the machine is less busy";
            return Err(Stop::new(SETUP, why));
        }
        // An interrupt may have cut short the runs on the real clock.
        let interrupt = self.interrupt;
        let is_cut = interrupt.signal().is_some() && report.disputes().is_some();
        if is_cut { Err(interrupt.stop()) } else { Ok(report) }
    }

    /// A remark on the report as a whole, if there is one. A cancellation after the last run cost
    /// no test anything.
    fn cause(&self, report: &Report) -> Option<String> {
        if report.interrupted {
            let time = humantime::format_duration(self.plan.submission_time);
            return Some(format!("its tests had not finished after {time}"));
        }
        let all: Vec<String> = report
            .disputes()
            .into_iter()
            .chain(report.disturbed())
            .chain(report.given_up())
            .chain(report.overruns())
            .chain(report.unobserved())
            .collect();
        (!all.is_empty()).then(|| all.join("; "))
    }
}
