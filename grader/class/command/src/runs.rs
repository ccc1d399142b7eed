//! Tests the submissions whose results are still needed for the grades, and repeats until no result
//! is missing.

use std::collections::BTreeSet;

use class_ledger::grade::{Grade, Need};
use class_ledger::hand_in::{Assumptions, HandInId};
use grader_base::parallel;
use reports::units::plural;

use crate::class::{DecidedClass, record_result};
use crate::examiner::Examiner;
use crate::exit::{CLASS_UNFINISHED, Result, WRITE_FAILED};
use crate::folders::ReportFolders;
use crate::grade::{Job, SubmissionGrader};
use crate::journal::{Journal, JournalEntry};
use crate::progress::{self, ActiveSubmissions};
use crate::publish::Publisher;
use crate::redaction::PathRedactor;
use crate::selection::RowSelection;
use crate::terminal::{self, Progress, ProgressMode};
use crate::workers::{Message, WorkerPool};

/// Tests submissions in parallel, and writes their rows in the table of grades.
pub(crate) struct JobRunner<'a> {
    pub(crate) examiner: &'a dyn Examiner,
    pub(crate) workers: WorkerPool<'a>,
    pub(crate) folders: &'a ReportFolders,
    pub(crate) redactor: &'a PathRedactor,
    pub(crate) progress: ProgressMode,
    pub(crate) selection: &'a RowSelection,
}

/// Returns the test runs that `grade` still needs. If `is_explained` is true (`--explain`), also
/// includes the student's other submitted versions that have no result yet.
pub(crate) fn needed_runs(class: &DecidedClass, grade: &Grade, is_explained: bool) -> Vec<Need> {
    let mut needs = grade.needs.clone();
    let ledger = &class.state.ledger;
    let student = &class.policy.students[grade.student];
    for (name, account) in ledger.accounts_of(student).filter(|_| is_explained) {
        for (key, hand_in) in &account.hand_ins {
            let work = hand_in.work();
            if work.is_solution()
                && !ledger.ignores_downloads_of(hand_in)
                && work.copy.is_some()
                && ledger.result(student, &work.digest).is_none()
            {
                let hand_in = HandInId { account: name.clone(), key: key.clone() };
                needs.push(Need::Run {
                    hand_in,
                    assumptions: Assumptions::new(),
                    digest: work.digest.clone(),
                });
            }
        }
    }
    needs
}

impl JobRunner<'_> {
    /// Runs all tests that the selected rows of the table of grades need. Returns the exit code of
    /// the first error, or `None` if no job failed.
    pub(crate) fn run_all(
        &self,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Result<Option<u8>> {
        let mut tried = BTreeSet::new();
        let mut error_code = None;
        while self.workers.interrupt.signal().is_none() {
            let mut for_grades = true;
            let mut jobs = self.pending_jobs(class, &mut tried, for_grades);
            if jobs.is_empty() {
                for_grades = false;
                jobs = self.pending_jobs(class, &mut tried, for_grades);
            }
            if jobs.is_empty() {
                break;
            }
            let counter = terminal::counter(if for_grades { "graded" } else { "tried" });
            let progress = Progress::new(self.progress, Some(jobs.len() as u64), &counter);
            if !for_grades {
                let versions = plural(jobs.len() as u64, "other version");
                progress.line(&format!(
                    "testing {versions} of the students' submissions, to compare the points of the \
                     versions"
                ));
            }
            let problem = self.run_jobs(&jobs, &progress, class, journal);
            error_code = error_code.or(problem);
            class.decide_again()?;
        }
        Ok(error_code)
    }

    /// Returns the jobs that are not in `tried` yet, and adds them to `tried`.
    ///
    /// If `for_grades` is true, returns the jobs for rows that have no points yet. Otherwise,
    /// returns the jobs that test the students' other submitted versions. Those results are needed
    /// for `--explain`, or to find out whether a question for the instructor affects a grade.
    fn pending_jobs(
        &self,
        class: &DecidedClass,
        tried: &mut BTreeSet<(String, String)>,
        for_grades: bool,
    ) -> Vec<Job> {
        let mut needs = Vec::new();
        for grade in
            class.decision.grades.iter().filter(|grade| {
                self.selection.includes(grade) && grade.points.is_none() == for_grades
            })
        {
            let row_needs =
                needed_runs(class, grade, self.selection.explain_ids.contains(&grade.row));
            for need in row_needs.into_iter().take(if for_grades { 1 } else { usize::MAX }) {
                let Need::Run { hand_in, assumptions, digest } = need else { continue };
                // Avoid testing a team's submission twice. A test result is stored under the
                // account that uploaded the submission, and all students of that account share it.
                // Check every account of this student, because teammates may share only some of
                // their accounts.
                let mut accounts = class.policy.students[grade.student].all_accounts();
                if !accounts.any(|account| tried.contains(&(account.clone(), digest.clone())))
                    && tried.insert((hand_in.account.clone(), digest.clone()))
                {
                    needs.push((grade, hand_in, assumptions, digest));
                }
            }
        }
        let DecidedClass { recorder, state, roster, .. } = class;
        parallel::map(&needs, |(grade, hand_in, assumptions, digest)| Job {
            row_id: grade.row.clone(),
            student_id: roster.members[grade.student].id.clone(),
            account: hand_in.account.clone(),
            digest: digest.clone(),
            source: recorder.load_package(&state.ledger, hand_in, assumptions, digest),
        })
    }

    /// Runs `jobs` in parallel and records their results. Returns the exit code of the first error,
    /// or `None` if no job failed.
    fn run_jobs(
        &self,
        jobs: &[Job],
        progress: &Progress,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Option<u8> {
        let interrupt = self.workers.interrupt;
        let plan = class.plan.clone();
        let out = self.folders.folder();
        let grader = SubmissionGrader {
            plan: &plan,
            out_folder: out,
            examiner: self.examiner,
            interrupt,
            time_limit: self.workers.time_limit,
            progress: ActiveSubmissions::default(),
        };
        let mut error_code = None;
        self.workers.run_each(
            jobs,
            |job, turn| grader.grade(job, turn),
            |message| match message {
                Message::Started(job) => progress.message(job.row_id.clone()),
                Message::Quiet => {
                    let line = grader.progress.status_line();
                    if !line.is_empty() {
                        progress.heartbeat(|| format!("in progress: {line}"));
                        progress.message(line);
                    }
                }
                Message::Finished(job, outcome) => {
                    match (*outcome)
                        .and_then(|entry| self.record_job_result(job, entry, class, journal))
                    {
                        Ok(line) => progress.done(&line),
                        Err(_) if interrupt.signal().is_some() => {}
                        Err(stop) => {
                            progress.problem(&format!(
                                "submission `{}` was not graded: {}",
                                job.row_id, stop.message
                            ));
                            error_code.get_or_insert(if stop.code == WRITE_FAILED {
                                WRITE_FAILED
                            } else {
                                CLASS_UNFINISHED
                            });
                        }
                    }
                }
            },
        );
        error_code
    }

    /// Records `entry`, the result of `job`, and writes the rows whose grades are based on that
    /// result. Returns the progress line to print.
    fn record_job_result(
        &self,
        job: &Job,
        entry: JournalEntry,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Result<String> {
        record_result(&mut class.state.ledger, &entry);
        let write_result = self.write_result_rows(job, entry, class, journal);
        if write_result.is_err() && journal.grades.result(&job.account, &job.digest).is_none() {
            class.state.ledger.account_mut(&job.account).results.remove(&job.digest);
        }
        write_result
    }

    fn write_result_rows(
        &self,
        job: &Job,
        entry: JournalEntry,
        class: &DecidedClass,
        journal: &mut Journal,
    ) -> Result<String> {
        let DecidedClass { state, policy, decision, .. } = class;
        let team = policy.students.indices_for(&job.account).iter();
        let grades: Vec<Grade> =
            team.flat_map(|student| decision.preview(&state.ledger, policy, *student)).collect();
        let uses_result = |grade: &&Grade| {
            grade.points.is_some()
                && grade.package().is_some_and(|counted| counted.work.digest == job.digest)
        };
        let publisher = Publisher { class, folders: self.folders, redactor: self.redactor };
        let mut line = None;
        for grade in grades.iter().filter(uses_result) {
            publisher.publish(grade, line.is_none().then_some(&entry), journal)?;
            let Some(row_entry) = journal.grades.get(&grade.row) else { continue };
            let open_questions =
                grade.questions.iter().filter(|question| !question.is_tentative).cloned();
            line.get_or_insert_with(|| {
                progress::result_line(
                    &row_entry.row.clone().with_questions(open_questions.collect()),
                )
            });
        }
        if let Some(line) = line {
            return Ok(line);
        }
        let points = policy.scheme.score(&entry.counts).rounded().points;
        journal.add(JournalEntry { is_other: true, ..entry })?;
        Ok(format!(
            "{}: one version of the submission gets {points} of {} points",
            job.row_id, policy.full_score
        ))
    }
}
