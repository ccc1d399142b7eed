//! Runs the work that a decision needs, until it needs no more.

use std::collections::BTreeSet;

use grader_ledger::grade::{Grade, Need};
use grader_ledger::hand_in::{Assumptions, HandInId};
use reports::units::plural;
use runner::parallel;

use crate::choice::Choice;
use crate::class::{DecidedClass, record_result};
use crate::examiner::Examiner;
use crate::exit::{CLASS_UNFINISHED, Result, WRITE_FAILED};
use crate::folders::ReportFolders;
use crate::grade::{Job, WorkGrader};
use crate::journal::{Done, Journal};
use crate::places::Places;
use crate::progress::{self, UnderWay};
use crate::publish::Publisher;
use crate::terminal::{self, Progress, ProgressMode};
use crate::workers::{Message, WorkerPool};

/// All that is needed to run work and to write its rows.
pub(crate) struct Runs<'a> {
    pub(crate) examiner: &'a dyn Examiner,
    pub(crate) workers: WorkerPool<'a>,
    pub(crate) folders: &'a ReportFolders,
    pub(crate) places: &'a Places,
    pub(crate) progress: ProgressMode,
    pub(crate) choice: &'a Choice,
}

/// The runs that `grade` needs; if it `is_explained`, also those of all its other hand-ins.
pub(crate) fn wanted(class: &DecidedClass, grade: &Grade, is_explained: bool) -> Vec<Need> {
    let mut needs = grade.needs.clone();
    let ledger = &class.books.ledger;
    let student = &class.policy.students[grade.student];
    for (name, account) in ledger.accounts_of(student).filter(|_| is_explained) {
        for (key, hand_in) in &account.hand_ins {
            let work = hand_in.work();
            if work.is_solution()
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

impl Runs<'_> {
    /// Runs all that the chosen rows need. Returns the exit code of the first problem, if any.
    pub(crate) fn run_all(
        &self,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Result<Option<u8>> {
        let mut tried = BTreeSet::new();
        let mut trouble = None;
        while self.workers.interrupt.signal().is_none() {
            let mut are_own = true;
            let mut jobs = self.jobs(class, &mut tried, are_own);
            if jobs.is_empty() {
                are_own = false;
                jobs = self.jobs(class, &mut tried, are_own);
            }
            if jobs.is_empty() {
                break;
            }
            let counter = terminal::counter(if are_own { "graded" } else { "tried" });
            let shown = Progress::new(self.progress, Some(jobs.len() as u64), &counter);
            if !are_own {
                let many = plural(jobs.len() as u64, "other version");
                shown.line(&format!("grading {many} of students' work, to compare their points"));
            }
            let problem = self.run(&jobs, &shown, class, journal);
            trouble = trouble.or(problem);
            class.decide_again()?;
        }
        Ok(trouble)
    }

    /// The runs that were not `tried` yet: those that rows need for their `own` grades, or else
    /// those that say whether a question matters.
    fn jobs(
        &self,
        class: &DecidedClass,
        tried: &mut BTreeSet<(String, String)>,
        own: bool,
    ) -> Vec<Job> {
        let mut needs = Vec::new();
        for grade in class
            .decision
            .grades
            .iter()
            .filter(|grade| self.choice.has(grade) && grade.points.is_none() == own)
        {
            let wanted = wanted(class, grade, self.choice.explained.contains(&grade.row));
            for need in wanted.into_iter().take(if own { 1 } else { usize::MAX }) {
                let Need::Run { hand_in, assumptions, digest } = need else { continue };
                let team = class.policy.students[grade.student].accounts.iter().min();
                if tried.insert((team.cloned().unwrap_or_default(), digest.clone())) {
                    needs.push((grade, hand_in, assumptions, digest));
                }
            }
        }
        let DecidedClass { recorder, books, roster, .. } = class;
        parallel::map(&needs, |(grade, hand_in, assumptions, digest)| Job {
            row: grade.row.clone(),
            student: roster.members[grade.student].id.clone(),
            account: hand_in.account.clone(),
            digest: digest.clone(),
            source: recorder.package(&books.ledger, hand_in, assumptions, digest),
        })
    }

    /// Runs `jobs`. Returns the exit code of the first problem, if there was one.
    fn run(
        &self,
        jobs: &[Job],
        shown: &Progress,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Option<u8> {
        let interrupt = self.workers.interrupt;
        let plan = class.plan.clone();
        let out = self.folders.folder();
        let grader = WorkGrader {
            plan: &plan,
            out,
            examiner: self.examiner,
            interrupt,
            under_way: UnderWay::default(),
        };
        let mut trouble = None;
        self.workers.each(
            jobs,
            |job, turn| grader.grade(job, turn),
            |message| match message {
                Message::Started(job) => shown.message(job.row.clone()),
                Message::Quiet => {
                    let line = grader.under_way.line();
                    if !line.is_empty() {
                        shown.heartbeat(|| format!("under way: {line}"));
                        shown.message(line);
                    }
                }
                Message::Finished(job, outcome) => {
                    match (*outcome).and_then(|done| self.record(job, done, class, journal)) {
                        Ok(line) => shown.done(&line),
                        Err(_) if interrupt.signal().is_some() => {}
                        Err(stop) => {
                            shown.problem(&format!("not graded: {}: {}", job.row, stop.message));
                            trouble.get_or_insert(if stop.code == WRITE_FAILED {
                                WRITE_FAILED
                            } else {
                                CLASS_UNFINISHED
                            });
                        }
                    }
                }
            },
        );
        trouble
    }

    /// Records `done`, the result of `job`, and writes the rows that have their grades by it.
    /// Returns the line that is shown for it.
    fn record(
        &self,
        job: &Job,
        done: Done,
        class: &mut DecidedClass,
        journal: &mut Journal,
    ) -> Result<String> {
        record_result(&mut class.books.ledger, &done);
        let recorded = self.write(job, done, class, journal);
        if recorded.is_err() && journal.grades.result(&job.account, &job.digest).is_none() {
            class.books.ledger.account_mut(&job.account).results.remove(&job.digest);
        }
        recorded
    }

    fn write(
        &self,
        job: &Job,
        done: Done,
        class: &DecidedClass,
        journal: &mut Journal,
    ) -> Result<String> {
        let DecidedClass { books, policy, decision, .. } = class;
        let team = policy.students.places_of(&job.account).iter();
        let grades: Vec<Grade> =
            team.flat_map(|student| decision.preview(&books.ledger, policy, *student)).collect();
        let counts = |grade: &&Grade| {
            grade.points.is_some()
                && grade.package().is_some_and(|counted| counted.work.digest == job.digest)
        };
        let publisher = Publisher { class, folders: self.folders, places: self.places };
        let mut line = None;
        for grade in grades.iter().filter(counts) {
            publisher.publish(grade, Some(&done).filter(|_| line.is_none()), journal)?;
            let Some(written) = journal.grades.get(&grade.row) else { continue };
            let open = grade.questions.iter().filter(|question| !question.is_tentative).cloned();
            line.get_or_insert_with(|| {
                progress::line(&written.row.clone().with_questions(open.collect()))
            });
        }
        if let Some(line) = line {
            return Ok(line);
        }
        let points = policy.scheme.score(&done.counts).rounded().points;
        journal.add(Done { is_other: true, ..done })?;
        Ok(format!("{}, one of its versions: {points} of {} points", job.row, policy.full_score))
    }
}
