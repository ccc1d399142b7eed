//! One submission, from its folder to its row.

use std::path::PathBuf;
use std::time::Instant;

use anstream::adapter::strip_str;
use protocol::harmless;
use reports::Report;
use reports::class::{Question, Status, Topic};
use reports::counts::SuiteCounts;
use reports::units::rounded;

use super::Entry;
use super::examiner::Examiner;
use super::journal::Done;
use super::plan::ClassPlan;
use super::progress::UnderWay;
use super::review;
use super::writer::ReportWriter;
use crate::exit::{Defect, Result, SETUP, Stop};
use crate::session::deadline::is_starved;
use crate::session::event::Reporter;
use crate::session::queue::Order;
use crate::signals::Interrupt;
use crate::workers::Turn;
use crate::workers::environment::GradeOptions;
use classroom::intake::repository::short;
use classroom::review::doubt;
use grader_core::plan::submission::Source;

/// All that is needed to grade the submissions of a class.
pub(crate) struct SubmissionGrader<'a> {
    /// The plan for the class.
    pub plan: &'a ClassPlan,
    /// How submissions are built and run.
    pub examiner: &'a dyn Examiner,
    /// When to stop.
    pub interrupt: &'a Interrupt,
    /// How their reports are written.
    pub writer: ReportWriter<'a>,
    /// How far those are that are being graded.
    pub(crate) under_way: UnderWay,
}

/// A piece of work with a time limit of its own.
pub(crate) struct Job<'a> {
    pub entry: &'a Entry,
    /// The best result so far, and the place of the later commit that is to be tried.
    pub(crate) best: Option<(Done, usize)>,
}

impl SubmissionGrader<'_> {
    /// Grades the next commit of `job`, or its only submission, and returns the best result so far.
    ///
    /// # Errors
    /// When something failed that says nothing about the submission: its reports cannot be written,
    /// the machine or the toolkit is broken, or the command was interrupted.
    pub(crate) fn grade(&self, job: &Job<'_>, turn: Turn<'_>) -> Result<Done> {
        let Some((best, next)) = &job.best else { return self.grade_one(job.entry, turn) };
        let later = &job.entry.later[*next];
        // A commit whose grade is in doubt might have been the best.
        let mut questions = best.questions.clone();
        let better = self.writer.folders.keeping(&later.id, || {
            let done = self.grade_one(later, turn)?;
            questions.extend(done.questions.iter().cloned());
            Ok((self.after_penalty(&done) > self.after_penalty(best)).then_some(done))
        })?;
        let mut done = better.unwrap_or_else(|| best.clone());
        (done.digest, done.chosen_by) = (best.digest.clone(), best.chosen_by.clone());
        done.questions = questions;
        if done.row.handed_in != later.handed_in {
            let commit = later.handed_in.commit.as_deref().map_or("", short);
            let days = self.writer.rules.adjustment(&later.id, &later.handed_in).days_late;
            let late = if days > Some(0) { "late" } else { "other" };
            done.row.handed_in.notes.push(format!("the {late} commit {commit} gives no more"));
        }
        self.writer.print_again(&mut done)?;
        Ok(done)
    }

    /// The job that is left after `job` gave `done`: the next commit that could give more.
    pub(crate) fn rest<'a>(&self, job: &Job<'a>, done: &Done) -> Option<Job<'a>> {
        let next = job.best.as_ref().map_or(0, |(_, tried)| tried + 1);
        let later = job.entry.later.get(next)?;
        let off = self.writer.rules.adjustment(&later.id, &later.handed_in).off;
        let may_give_more = self.writer.of * (1.0 - off) > self.after_penalty(done);
        may_give_more.then(|| Job { entry: job.entry, best: Some((done.clone(), next)) })
    }

    fn after_penalty(&self, done: &Done) -> f64 {
        let row = &done.row;
        let off = self.writer.rules.adjustment(&row.id, &row.handed_in).off;
        row.earned.unwrap_or(row.score.points) * (1.0 - off)
    }

    /// Grades the submission and writes its reports. `turn` ends its runs when it is out of time.
    fn grade_one(&self, entry: &Entry, turn: Turn<'_>) -> Result<Done> {
        let start = Instant::now();
        let mut done = Done {
            digest: entry.digest.clone(),
            chosen_by: self.writer.choice_key(entry),
            counts: Vec::new(),
            cause: None,
            questions: Vec::new(),
            tried: Vec::new(),
            is_exception: false,
            is_verified: true,
            time_zone: None,
            marked: String::new(),
            row: entry.blank(self.writer.of),
        };
        self.writer.folders.clear(&entry.id)?;
        let found = self.run(entry, self.writer.folders.logs(&entry.id), turn)?;
        let details = match &found {
            Ok(report) => {
                done.cause = self.cause(report);
                done.questions = review::of_runs(entry, report);
                done.counts = SuiteCounts::of(report);
                done.row = done.row.with_verdicts(report);
                done.row.status =
                    if report.interrupted { Status::OutOfTime } else { Status::Graded };
                ""
            }
            Err(failed) => {
                done.row.status = failed.status;
                done.questions.extend(self.doubt_about_build(entry));
                done.cause = Some(failed.why.clone());
                done.row.notes = failed.on_files.iter().map(|it| harmless::line(it)).collect();
                &failed.details
            }
        };
        self.writer.score(&mut done);
        match &found {
            Ok(report) => self.writer.write_reports(&done, report)?,
            Err(_) => self.writer.write_failure(&done, &strip_str(details).to_string())?,
        }
        done.row.wall_s = rounded(start.elapsed().as_secs_f64(), 3);
        Ok(done)
    }

    /// The question about `entry`, which has no report, if the machine may be the cause.
    pub(super) fn doubt_about_build(&self, entry: &Entry) -> Option<Question> {
        let text = self.examiner.doubt(entry.package.as_ref().ok()?)?;
        let facts = [&*entry.student, &entry.digest, "does not start"];
        Some(doubt(Topic::Undetermined, &facts, &text, "let the score stand"))
    }

    /// The report on `entry`, or the fault of its own for which there is none.
    pub(super) fn run(
        &self,
        entry: &Entry,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Result<Report, Failed>> {
        Ok(match &entry.package {
            Ok(source) => match self.test(entry, source, logs, turn) {
                Ok(report) => Ok(report),
                Err(stop) => Err(Failed::of(stop)?),
            },
            Err(why) => Err(Failed::new(Status::NoSubmission, why.to_string())),
        })
    }

    /// Builds the submission and runs its tests.
    fn test(
        &self,
        entry: &Entry,
        source: &Source,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Report> {
        let (order, pictures) = (Order::TestByTest, self.plan.html);
        let mut tracker = self.under_way.track(&entry.id);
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

/// Why there is no report on a submission.
pub(super) struct Failed {
    pub(super) status: Status,
    pub(super) why: String,
    pub(super) details: String,
    on_files: Box<[String]>,
}

impl Failed {
    fn new(status: Status, why: String) -> Self {
        Self { status, why, details: String::new(), on_files: Box::default() }
    }

    /// The reason why the grading of a submission stopped, if that is its own fault.
    ///
    /// # Errors
    /// With `stop` itself, where it says nothing of the submission.
    fn of(stop: Stop) -> Result<Self> {
        let status = match stop.defect() {
            Some(Defect::NoPackage) => Status::NoSubmission,
            Some(Defect::DoesNotBuild) => Status::DoesNotBuild,
            Some(Defect::DoesNotList | Defect::NoTests) => Status::NoTests,
            None => return Err(stop),
        };
        Ok(Self { status, why: stop.message, details: stop.details, on_files: stop.on_files })
    }
}
