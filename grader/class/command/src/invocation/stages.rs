//! The stages in which a class is graded. [`Invocation::grade`] runs them in order.

use reports::Shard;
use runner::shares::Shares;

use super::full_score::{full_score_of_tests, known_full_score};
use super::messages::{needs_runs_message, opening_message, warn_of_other_grader};
use super::{Grading, Invocation};
use crate::class::{DecidedClass, LoadedClass, TestInfo};
use crate::exit::{Result, Stop};
use crate::journal::{self, GradingParams, Journal};
use crate::publish::is_entry_for_grade;
use crate::redaction::PathRedactor;
use crate::runs::{self, JobRunner};
use crate::selection::RowSelection;
use crate::terminal::{self, Screen};
use crate::workers::{self, WorkerPool};
use crate::{checks, merge, regrade, rulings, withdrawal};

impl Invocation<'_> {
    /// Opens the journal, computes the grades, and selects the rows to grade.
    pub(super) fn decide(&self, mut class: LoadedClass) -> Result<Grading<'_>> {
        let full_score = full_score_of_tests(
            &class.plan,
            self.catalogue,
            &journal::read_grades(&class.plan.out_folder)?,
        )?;
        let mut journal = self.open_journal(&mut class)?;
        let can_run = journal.other_grader().is_none();
        let full_score = known_full_score(&class.plan, &journal.grades)
            .filter(|_| !can_run)
            .unwrap_or(full_score);
        let suites = class.plan.tests.selection.apply(self.catalogue)?;
        let suites: &Vec<String> = &suites.into_iter().map(|suite| suite.id).collect();
        let class = class.decide(&mut journal.grades, TestInfo { full_score, suites, can_run })?;
        class.recorder.workspace.take_inventory();
        Screen::Stdout.print(&rulings::describe_all(&class.plan, &class.state.ledger))?;
        let redactor = self.path_redactor(&class);
        let selection = RowSelection::new(&class)?;
        if !can_run && !selection.retest_ids.is_empty() {
            let ids = selection.retest_ids.iter().map(String::as_str);
            return Err(Stop::usage(needs_runs_message(ids)));
        }
        Ok(Grading { invocation: self, class, journal, redactor, selection })
    }

    /// Opens or creates the journal of the class, and adds the results from the `--merge` folders.
    /// An existing journal must have the same settings as this invocation, and its seed is reused.
    fn open_journal(&self, class: &mut LoadedClass) -> Result<Journal> {
        let LoadedClass { plan, roster, state, .. } = class;
        let mut params =
            GradingParams::new(plan.tests.seed, plan.run_settings(self.examiner.build_settings()?));
        let mut merged_grades = Vec::new();
        for folder in &plan.merge {
            let shard_grades = journal::read_shard_grades(folder, &mut params, plan.seed_given)?;
            if !plan.accept_missing {
                checks::check_graded_are_present(
                    &roster.members,
                    &state.ledger,
                    &shard_grades,
                    folder,
                    plan,
                )?;
            }
            merged_grades.push(shard_grades);
            plan.seed_given = true;
        }
        let out = self.folders.folder();
        if plan.may_regrade && journal::is_outdated(out, &params, plan.seed_given)? {
            if !plan.accept_missing {
                let grades = journal::read_grades(out)?;
                checks::check_graded_are_present(
                    &roster.members,
                    &state.ledger,
                    &grades,
                    out,
                    plan,
                )?;
            }
            regrade::set_results_aside(out, plan.summary.as_ref())?;
        }
        let mut journal = Journal::open(out, &mut params, plan.seed_given)?;
        if journal.grades.rows().next().is_none() {
            state.ledger.pins.clear();
        }
        plan.tests.seed = params.seed;
        for (folder, shard_grades) in plan.merge.iter().zip(merged_grades) {
            merge::import_results(folder, &shard_grades, self.folders, &mut journal)?;
        }
        Ok(journal)
    }

    /// Creates the `PathRedactor` for all local folders whose paths may appear in a submission's
    /// reports.
    fn path_redactor(&self, class: &DecidedClass) -> PathRedactor {
        let course = class.plan.lab.go_course().map(|course| &course.folder);
        let class_folders =
            [&class.recorder.folder, &class.plan.out_folder].into_iter().chain(course);
        PathRedactor::new(
            class_folders.chain(&self.private_folders).cloned().chain([class
                .recorder
                .workspace
                .path()
                .to_owned()]),
        )
    }
}

impl Grading<'_> {
    /// Withdraws the test results that must be obtained again. Then recomputes the rows that
    /// earlier invocations wrote.
    pub(super) fn rescore(&mut self) -> Result<()> {
        let Invocation { examiner, catalogue, interrupt, .. } = *self.invocation;
        let Self { class, journal, selection, .. } = self;
        let time_limit = class.plan.submission_time(catalogue);
        withdrawal::withdraw_results(class, selection, examiner, interrupt, time_limit, journal)?;
        self.update_rows()
    }

    /// Checks that the missing tests can run, and prints what will be graded.
    pub(super) fn prepare_tests(&self) -> Result<()> {
        let Self { invocation, class, journal, selection, .. } = self;
        if !self.can_run() {
            warn_of_other_grader(self.selected_grades(), journal);
        } else if self.selected_grades().any(|grade| {
            !runs::needed_runs(class, grade, selection.explain_ids.contains(&grade.row)).is_empty()
        }) {
            invocation.examiner.validate_setup(&class.plan, invocation.catalogue)?;
        }
        Screen::Stdout.print(&opening_message(class, selection, journal))
    }

    /// Tests the selected submissions that have no result, and writes their rows. Returns the exit
    /// code for the first error that did not stop the invocation.
    pub(super) fn run_tests(&mut self) -> Result<Option<u8>> {
        if !self.can_run() {
            return Ok(None);
        }
        let Invocation { examiner, catalogue, folders, interrupt, progress, start, .. } =
            *self.invocation;
        let Self { class, journal, redactor, selection, .. } = self;
        let jobs = class.plan.tests.jobs;
        let workers = WorkerPool {
            interrupt,
            shares: &Shares::new(jobs.total_shares()),
            time_limit: class.plan.submission_time(catalogue),
            max_concurrent: workers::concurrency(jobs),
            deadline: class.plan.deadline.map(|time| start + time),
        };
        JobRunner { examiner, workers, folders, redactor, progress, selection }
            .run_all(class, journal)
    }

    /// Returns whether a selected row is not graded or has an open question. Warns if the time was
    /// over before every selected row was graded.
    pub(super) fn check_unfinished(&self) -> bool {
        let Self { invocation, class, journal, .. } = self;
        let has_ungraded_rows = self.selected_grades().any(|grade| {
            !journal.grades.get(&grade.row).is_some_and(|entry| is_entry_for_grade(entry, grade))
        });
        if has_ungraded_rows
            && class.plan.deadline.is_some_and(|time| invocation.start.elapsed() >= time)
        {
            terminal::warn(
                "some submissions were not graded, because the time for this command was over. \
                 Run the same command again to continue, or raise `--deadline`",
            );
        }
        // The exit code of a shard ignores unanswered questions for the instructor, so that a job
        // scheduler does not retry the shard. The invocation that merges the shards reports the
        // questions.
        let has_questions = self.selected_grades().any(|grade| !grade.questions.is_empty());
        has_ungraded_rows || (has_questions && class.plan.shard == Shard::ALL)
    }
}
