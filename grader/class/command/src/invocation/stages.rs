//! The stages in which a class is graded. The order of the stages affects the grades, so each stage
//! consumes the value that the previous stage returns.

use reports::Shard;
use runner::shares::Shares;

use super::full_score::{full_score_of_tests, known_full_score};
use super::messages::{needs_runs_message, opening_message, warn_of_other_grader};
use super::{Grading, Invocation};
use crate::class::{DecidedClass, LoadedClass, TestInfo};
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop};
use crate::journal::{self, GradingParams, Journal};
use crate::point_changes::EarlierScores;
use crate::publish::is_entry_for_grade;
use crate::redaction::PathRedactor;
use crate::runs::{self, JobRunner};
use crate::selection::RowSelection;
use crate::terminal::{self, Screen};
use crate::workers::{self, WorkerPool};
use crate::{checks, merge, regrade, rulings, withdrawal};

/// The grades are computed from the test results in the journal. No row is written yet.
pub(super) struct Decided<'a>(Grading<'a>);

/// Invalid test results are withdrawn, and the rows of earlier invocations are updated.
pub(super) struct Rescored<'a> {
    grading: Grading<'a>,
    /// The number of rows whose points were recomputed without running tests.
    recomputed_count: u64,
    /// The scores before the update, if another version of the grader graded the class.
    earlier_scores: Option<EarlierScores>,
}

/// The rows that need no test run are written.
pub(super) struct ReadyToTest<'a> {
    grading: Grading<'a>,
    /// The exit code for the first error that did not stop the invocation.
    error_code: Option<u8>,
}

/// The test runs have ended, and their rows are written.
pub(super) struct Tested<'a> {
    grading: Grading<'a>,
    error_code: Option<u8>,
}

/// The state of the class, its summary and its exports are written.
pub(super) struct Summarized<'a> {
    grading: Grading<'a>,
    error_code: Option<u8>,
    is_export_unfinished: bool,
}

impl Invocation<'_> {
    /// Opens the journal, computes the grades, and selects the rows to grade.
    pub(super) fn decide(&self, mut class: LoadedClass) -> Result<Decided<'_>> {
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
        Ok(Decided(Grading { invocation: self, class, journal, redactor, selection }))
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

impl<'a> Decided<'a> {
    /// Withdraws the test results that must be obtained again. Then recomputes the rows that
    /// earlier invocations wrote.
    pub(super) fn rescore(self) -> Result<Rescored<'a>> {
        let Self(mut grading) = self;
        let Invocation { examiner, catalogue, interrupt, .. } = *grading.invocation;
        let Grading { class, journal, selection, .. } = &mut grading;
        let time_limit = class.plan.submission_time(catalogue);
        withdrawal::withdraw_results(class, selection, examiner, interrupt, time_limit, journal)?;
        let earlier_scores =
            (!grading.can_run()).then(|| EarlierScores::from_grades(&grading.journal.grades));
        let recomputed_count = grading.update_rows()?;
        Ok(Rescored { grading, recomputed_count, earlier_scores })
    }
}

impl<'a> Rescored<'a> {
    /// Checks that the missing tests can run, and prints what will be graded. Then writes the rows
    /// whose grades are already known.
    pub(super) fn prepare_tests(self) -> Result<ReadyToTest<'a>> {
        let Self { mut grading, recomputed_count, earlier_scores } = self;
        let Grading { invocation, class, journal, selection, .. } = &grading;
        if !grading.can_run() {
            warn_of_other_grader(grading.selected_grades(), journal);
        } else if grading.selected_grades().any(|grade| {
            !runs::needed_runs(class, grade, selection.explain_ids.contains(&grade.row)).is_empty()
        }) {
            invocation.examiner.validate_setup(&class.plan, invocation.catalogue)?;
        }
        Screen::Stdout.print(&opening_message(class, selection, journal, recomputed_count))?;
        let error_code = grading.write_rows();
        if let Some(text) =
            earlier_scores.and_then(|old| old.warning(&grading.class, &grading.journal.grades))
        {
            terminal::warn(&text);
        }
        Ok(ReadyToTest { grading, error_code })
    }
}

impl<'a> ReadyToTest<'a> {
    /// Tests the selected submissions that have no result, and writes their rows.
    pub(super) fn run_tests(self) -> Result<Tested<'a>> {
        let Self { mut grading, mut error_code } = self;
        if grading.can_run() {
            let Invocation { examiner, catalogue, folders, interrupt, progress, start, .. } =
                *grading.invocation;
            let Grading { class, journal, redactor, selection, .. } = &mut grading;
            let jobs = class.plan.tests.jobs;
            let workers = WorkerPool {
                interrupt,
                shares: &Shares::new(jobs.total_shares()),
                time_limit: class.plan.submission_time(catalogue),
                max_concurrent: workers::concurrency(jobs),
                deadline: class.plan.deadline.map(|time| start + time),
            };
            let runs = JobRunner { examiner, workers, folders, redactor, progress, selection };
            error_code = error_code.or(runs.run_all(class, journal)?);
        }
        // Write the rows again, because the new results may raise or remove a question for the
        // instructor that affects the whole class.
        if error_code.is_none() {
            error_code = grading.write_rows();
        }
        Ok(Tested { grading, error_code })
    }
}

impl<'a> Tested<'a> {
    /// Saves the state of the class. Then writes the summary and the exports.
    pub(super) fn summarize(self) -> Result<Summarized<'a>> {
        let Self { mut grading, error_code } = self;
        grading.class.save()?;
        let mut summary = grading.build_summary()?;
        let is_export_unfinished = grading.write_summary(&mut summary)?;
        Ok(Summarized { grading, error_code, is_export_unfinished })
    }
}

impl Summarized<'_> {
    /// Returns the exit code. Warns if the time was over before every selected row was graded.
    pub(super) fn finish(self) -> u8 {
        let Self { grading, error_code, is_export_unfinished } = self;
        let Grading { invocation, class, journal, .. } = &grading;
        let has_ungraded_rows = grading.selected_grades().any(|grade| {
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
        let has_open_questions = class.plan.shard == Shard::ALL
            && (is_export_unfinished
                || grading.selected_grades().any(|grade| !grade.questions.is_empty()));
        let code = if has_ungraded_rows || has_open_questions { CLASS_UNFINISHED } else { PASSED };
        invocation.interrupt.signal().map_or_else(|| error_code.unwrap_or(code), exit::interrupted)
    }
}
