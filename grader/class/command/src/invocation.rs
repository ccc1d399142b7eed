//! Runs the steps of one `grader class` invocation, from reading the download and the journal to
//! writing the summary and the exports.

use std::fmt::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use class_ledger::grade::Grade;
use class_ledger::policy::UNKNOWN_FULL_SCORE;
use grader_core::plan::select::lab_names;
use jiff::Timestamp;
use protocol::{Catalogue, cut};
use reports::class::{self, Class, Row};
use reports::counts::SuiteCounts;
use reports::terminal::Options;
use reports::units::plural;
use reports::{Aggregate, Shard};
use runner::shares::Shares;

use crate::class::{DecidedClass, LoadedClass, TestInfo};
use crate::cli::values::Seed;
use crate::examiner::Examiner;
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop, WRITE_FAILED};
use crate::export::Exports;
use crate::folders::ReportFolders;
use crate::journal::{self, GradingParams, Journal, RecordedGrades};
use crate::plan::ClassPlan;
use crate::point_changes::EarlierScores;
use crate::publish::{Publisher, is_entry_for_grade};
use crate::redaction::PathRedactor;
use crate::repairs::RepairContext;
use crate::runs::{self, JobRunner};
use crate::selection::RowSelection;
use crate::session::metadata;
use crate::signals::Interrupt;
use crate::terminal::{self, ProgressMode, Screen};
use crate::workers::{self, WorkerPool};
use crate::{checks, former_rows, grace, merge, overview, questions, rulings, summary, withdrawal};

/// Loads the class and prints an overview of the input. Also tries the requested exports, so that
/// an invalid export fails now and not after all tests have run.
///
/// If `may_run` is true, first checks the unpacked submissions for manual edits.
pub fn load_class(plan: ClassPlan, may_run: bool) -> Result<LoadedClass> {
    let class = LoadedClass::load(plan, may_run)?;
    let LoadedClass { plan, roster, leavers, .. } = &class;
    if !plan.exports.is_empty() {
        let row = |member: &class_import_export::member::Member| Row {
            handed_in: member.handed_in.clone(),
            ..Row::new(&member.id)
        };
        let blank_summary =
            summary::with_rows(plan, roster, roster.members.iter().map(row).collect());
        plan.exports.iter().try_for_each(|importer| importer.export(&blank_summary).map(drop))?;
    }
    overview::print(plan, roster, &class.state.term)?;
    overview::warn_about_unused(plan, roster, leavers);
    Ok(class)
}

/// Computes the grades from the results that are already in the journal, without building anything.
fn decide_without_runs(class: LoadedClass) -> Result<(DecidedClass, RecordedGrades)> {
    let mut grades = journal::read_grades(&class.plan.out_folder)?;
    let full_score = known_full_score(&class.plan, &grades).unwrap_or(UNKNOWN_FULL_SCORE);
    let can_run = class.state.ledger.pins.is_empty();
    Ok((class.decide(&mut grades, TestInfo { full_score, suites: &[], can_run })?, grades))
}

/// Prints the open questions for the instructor without building anything. Returns the exit code.
pub fn show_questions(class: LoadedClass) -> Result<u8> {
    let (class, _) = decide_without_runs(class)?;
    RowSelection::new(&class)?;
    let row = |grade: &Grade| {
        let name = class.roster.members[grade.student].name.clone();
        questions::attach_to_row(Row { name, ..Row::new(&grade.row) }, grade.questions.clone())
    };
    let under_review = class.decision.grades.iter().filter(|grade| !grade.questions.is_empty());
    let summary = summary::with_rows(&class.plan, &class.roster, under_review.map(row).collect());
    let options = Options { width: Screen::Stdout.width(), color: true };
    Screen::Stdout.print(&class::questions_to_text(&summary, options))?;
    let has_open_questions = summary.questions().iter().any(|(question, _)| !question.is_remote());
    Ok(if has_open_questions { CLASS_UNFINISHED } else { PASSED })
}

/// Creates an editable copy (a repair) of each submission that `--repair` specifies. Does not run
/// any tests.
pub fn begin_repairs(class: LoadedClass) -> Result<()> {
    let (mut class, grades) = decide_without_runs(class)?;
    let DecidedClass { plan, state, recorder, roster, decision, repairs, .. } = &mut class;
    let repair_context = RepairContext {
        members: &roster.members,
        decision,
        ledger: &state.ledger,
        recorder,
        grades: &grades,
    };
    repairs.begin_named(&plan.repair, &repair_context)
}

/// The context that one invocation of `grader class` needs to grade a loaded class.
pub struct Invocation<'a> {
    pub examiner: &'a dyn Examiner,
    /// The test suites that `examiner` can run.
    pub catalogue: &'a Catalogue,
    pub folders: &'a ReportFolders,
    pub interrupt: &'a Interrupt,
    pub progress: ProgressMode,
    /// Additional folders of the instructor's machine whose paths are removed from the students'
    /// reports. The paths of the download and of the grades folder are always removed.
    pub private_folders: Vec<PathBuf>,
    /// The time at which the command started.
    pub start: Instant,
}

impl Invocation<'_> {
    /// Grades the submissions that have no grade yet, writes the summary, and returns the exit
    /// code.
    pub fn grade(&self, mut class: LoadedClass) -> Result<u8> {
        let Self { examiner, catalogue, folders, interrupt, .. } = *self;
        let full_score = full_score_of_tests(
            &class.plan,
            catalogue,
            &journal::read_grades(&class.plan.out_folder)?,
        )?;
        let mut journal = self.open_journal(&mut class)?;
        let can_run = journal.other_grader().is_none();
        let full_score = known_full_score(&class.plan, &journal.grades)
            .filter(|_| !can_run)
            .unwrap_or(full_score);
        let suites = class.plan.tests.selection.apply(catalogue)?;
        let suites: &Vec<String> = &suites.into_iter().map(|suite| suite.id).collect();
        let mut class =
            class.decide(&mut journal.grades, TestInfo { full_score, suites, can_run })?;
        class.recorder.workspace.take_inventory();
        Screen::Stdout.print(&rulings::describe_all(&class.plan, &class.state.ledger))?;
        let redactor = &self.path_redactor(&class);
        let selection = &RowSelection::new(&class)?;
        if !can_run && !selection.retest_ids.is_empty() {
            return Err(Stop::usage(needs_runs_message(
                selection.retest_ids.iter().map(String::as_str),
                folders,
            )));
        }
        withdrawal::withdraw_results(&mut class, selection, examiner, interrupt, &mut journal)?;
        let earlier_scores = (!can_run).then(|| EarlierScores::from_grades(&journal.grades));
        let rescored = self.update_rows(&class, redactor, &mut journal)?;

        let selected_grades =
            || class.decision.grades.iter().filter(|grade| selection.includes(grade));
        if !can_run {
            warn_of_other_grader(selected_grades(), &journal, folders);
        } else if selected_grades().any(|grade| {
            !runs::needed_runs(&class, grade, selection.explain_ids.contains(&grade.row)).is_empty()
        }) {
            examiner.validate_setup(&class.plan, catalogue)?;
        }
        Screen::Stdout.print(&opening_message(&class, selection, &journal, rescored))?;
        let mut error_code = self.write_rows(&class, redactor, selection, &mut journal);
        if let Some(text) = earlier_scores.and_then(|old| old.warning(&class, &journal.grades)) {
            terminal::warn(&text);
        }
        if can_run {
            let jobs = class.plan.tests.jobs;
            let workers = WorkerPool {
                interrupt,
                shares: &Shares::new(jobs.total_shares()),
                time_limit: class.plan.submission_time,
                max_concurrent: workers::concurrency(jobs),
                deadline: class.plan.deadline.map(|time| self.start + time),
            };
            let runs = JobRunner {
                examiner,
                workers,
                folders,
                redactor,
                progress: self.progress,
                selection,
            };
            error_code = error_code.or(runs.run_all(&mut class, &mut journal)?);
        }
        // Write the rows again, because the new results may raise or remove a question for the
        // instructor that affects the whole class.
        if error_code.is_none() {
            error_code = self.write_rows(&class, redactor, selection, &mut journal);
        }
        class.save()?;
        let mut summary =
            summary::build(&Publisher { class: &class, folders, redactor }, &journal.grades)?;
        let shown_ids = summary.submissions.iter().map(|row| &*row.id);
        let row_ids = shown_ids.chain(class.decision.grades.iter().map(|grade| &*grade.row));
        former_rows::update_folders(folders.folder(), &journal.grades, &row_ids.collect())?;
        let export_has_questions = self.write_summary(&mut class, &mut summary)?;
        let selected_grades =
            || class.decision.grades.iter().filter(|grade| selection.includes(grade));
        let has_ungraded_rows = selected_grades().any(|grade| {
            !journal.grades.get(&grade.row).is_some_and(|entry| is_entry_for_grade(entry, grade))
        });
        if has_ungraded_rows && class.plan.deadline.is_some_and(|time| self.start.elapsed() >= time)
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
            && (export_has_questions || selected_grades().any(|grade| !grade.questions.is_empty()));
        let code = if has_ungraded_rows || has_open_questions { CLASS_UNFINISHED } else { PASSED };
        Ok(interrupt.signal().map_or_else(|| error_code.unwrap_or(code), exit::interrupted))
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
        let mut journal = Journal::open(self.folders.folder(), &mut params, plan.seed_given)?;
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

    /// Updates the rows that earlier invocations wrote. Returns the number of rows that have the
    /// same test result as before, but a different score or different scoring settings.
    fn update_rows(
        &self,
        class: &DecidedClass,
        redactor: &PathRedactor,
        journal: &mut Journal,
    ) -> Result<u64> {
        let publisher = Publisher { class, folders: self.folders, redactor };
        let mut rescored = 0;
        let mut less_late_rows = Vec::new();
        for grade in &class.decision.grades {
            let Some(old_entry) = journal.grades.get(&grade.row).cloned() else { continue };
            let is_written = match grade.points {
                Some(_) => publisher.publish(grade, None, journal)?,
                None => publisher.rescore_outdated(grade, journal)?,
            };
            let Some(new_entry) = journal
                .grades
                .get(&grade.row)
                .filter(|new_entry| is_written && new_entry.is_same_result(&old_entry))
            else {
                continue;
            };
            if new_entry.row.days_late < old_entry.row.days_late
                && new_entry.row.score.points > old_entry.row.score.points
            {
                less_late_rows.push(grade.row.as_str());
            }
            // Compare the hashes of the settings only within one grader version, because another
            // version computes a different hash for the same settings.
            let has_other_settings = journal.other_grader().is_none()
                && old_entry.marked.len() == new_entry.marked.len()
                && old_entry.marked[..16] != new_entry.marked[..16];
            rescored += u64::from(has_other_settings || new_entry.row.score != old_entry.row.score);
        }
        if !less_late_rows.is_empty() {
            terminal::warn(&format!(
                "the late penalty of these students is now lower, because a submission time or a \
                 deadline has changed: {}",
                cut(&less_late_rows.join(", "))
            ));
        }
        Ok(rescored)
    }

    /// Writes each row that has a grade and meets one of these conditions:
    ///
    /// - The row is selected.
    /// - The row was written before.
    /// - The row is the only row of a student who has a submission. This covers the teammates of
    ///   selected students.
    ///
    /// Returns `WRITE_FAILED` if a row could not be written.
    fn write_rows(
        &self,
        class: &DecidedClass,
        redactor: &PathRedactor,
        selection: &RowSelection,
        journal: &mut Journal,
    ) -> Option<u8> {
        let publisher = Publisher { class, folders: self.folders, redactor };
        let mut error_code = None;
        for rows in class.decision.grades.chunk_by(|grade, next| grade.student == next.student) {
            let is_only_submission = matches!(rows, [only] if only.has_package());
            for grade in rows.iter().filter(|grade| grade.points.is_some()) {
                let is_wanted = is_only_submission
                    || selection.includes(grade)
                    || journal.grades.get(&grade.row).is_some();
                if let Some(Err(stop)) = is_wanted.then(|| publisher.publish(grade, None, journal))
                {
                    terminal::warn(&format!(
                        "submission `{}` was not graded: {}",
                        grade.row, stop.message
                    ));
                    error_code = Some(WRITE_FAILED);
                }
            }
        }
        error_code
    }

    /// Writes and prints the summary of the class, and writes the exports. Returns `true` if an
    /// export raised a question about the platform's gradebook that is still unanswered.
    fn write_summary(&self, class: &mut DecidedClass, summary: &mut Class) -> Result<bool> {
        let folders = self.folders;
        let DecidedClass { plan, state, decision, .. } = class;
        let importers = if plan.shard == Shard::ALL { &plan.exports[..] } else { &[] };
        let exports = Exports::generate(importers, summary, folders, &state.facts, &state.answers);
        if let Ok(exports) = &exports {
            exports.put_under_review(summary);
        }
        state.answers.note_shared(decision.shared.clone());
        state.answers.keep(&plan.out_folder)?;
        summary::write(summary, folders, plan.html)?;
        let options = Options { width: Screen::Stdout.width(), color: true };
        let out = folders.folder().display();
        let text = class::to_text(summary, options);
        Screen::Stdout.print(&format!(
            "\n{text}the reports, summary.csv and summary.json are in `{out}`\n"
        ))?;
        if let Some(message) = grace::describe_changes(plan, summary) {
            terminal::warn(&message);
        }
        if let Some(message) = grace::describe_missing_earlier_labs(&state.term, summary) {
            terminal::warn(&message);
        }
        let exports = exports?;
        exports.write(folders, &mut state.facts)?;
        if !plan.explain.is_empty() {
            Screen::Stdout.print("\n")?;
            summary::print_explanations(summary, &plan.explain)?;
        }
        Ok(exports.has_questions())
    }
}

/// Returns the maximum score according to the recorded results, or `None` if `grades` has no rows.
/// The recorded suites may have had different tests than the current suites.
fn known_full_score(plan: &ClassPlan, grades: &RecordedGrades) -> Option<f64> {
    let tested_entry = grades.rows().find(|entry| !entry.counts.is_empty());
    let full_score = tested_entry.map(|entry| plan.scoring.scheme.score(&entry.counts).of);
    full_score.or_else(|| grades.rows().next().map(|entry| entry.row.score.of))
}

/// Warns that no tests are run, because another version of the grader graded this class. Also lists
/// the students among `selected_grades` who would need test runs.
fn warn_of_other_grader<'a>(
    selected_grades: impl Iterator<Item = &'a Grade>,
    journal: &Journal,
    folders: &ReportFolders,
) {
    terminal::warn(&format!(
        "another version of `grader` graded this class ({}). Its test results are kept, and no \
         tests will be run. The points are recomputed with this version's rules, and any change is \
         listed below. To run this version's tests, choose a new folder with `--out`, and add \
         `--take-over {}`",
        journal.other_grader().unwrap_or_default(),
        folders.folder().display()
    ));
    let ungraded = selected_grades.filter(|grade| grade.points.is_none());
    let mut students: Vec<&str> =
        ungraded.filter_map(|grade| grade.row.split('/').next()).collect();
    students.dedup();
    if !students.is_empty() {
        terminal::warn(&needs_runs_message(students.into_iter(), folders));
    }
}

/// Returns a message which says that the rows `ids` need new test runs. The runs are not possible,
/// because the grades folder belongs to another version of the grader. The message includes advice
/// on what to do.
fn needs_runs_message<'a>(ids: impl Iterator<Item = &'a str>, folders: &ReportFolders) -> String {
    format!(
        "these submissions need new test runs: {}. This version of `grader` cannot add runs to \
         `{}`, because another version graded that folder. Grade into a new `--out` folder with \
         `--take-over`. Add `--only` to test just these submissions",
        ids.collect::<Vec<_>>().join(", "),
        folders.folder().display()
    )
}

/// Returns the maximum score of a submission for the selected tests. Fails if the selection is
/// invalid or is worth no points.
fn full_score_of_tests(
    plan: &ClassPlan,
    catalogue: &Catalogue,
    grades: &RecordedGrades,
) -> Result<f64> {
    plan.tests.environment.limits.check(catalogue)?;
    let selection = &plan.tests.selection;
    let suites = selection.apply(catalogue)?;
    let allows_many_labs = selection.is_restricted() || grades.is_version_1;
    if let ([first, _, ..], false) = (&lab_names(&suites)[..], allows_many_labs) {
        return Err(Stop::usage(format!(
            "this command would give points for all labs ({}). Specify only the labs that the \
             students submitted, for example `grader class {} {first}`",
            lab_names(&suites).join(", "),
            plan.download.display()
        )));
    }
    let session = reports::Session {
        tool: metadata::tool_info(),
        seed: plan.tests.seed,
        clock: plan.tests.environment.clock,
        policy: plan.tests.environment.policy,
        submission: reports::SubmissionInfo { name: catalogue.submission.clone(), path: None },
        started: Timestamp::now(),
        logs: None,
        sandbox: None,
        notes: Vec::new(),
        subjects: Vec::new(),
    };
    let empty_report =
        Aggregate::new(suites, plan.tests.count).report(&session, Duration::ZERO, false);
    let full_score = plan.scoring.scheme.score(&SuiteCounts::of(&empty_report)).of;
    if full_score > 0.0 {
        Ok(full_score)
    } else {
        Err(Stop::usage(
            "the selected tests are worth 0 points in total. Select other tests, or give them \
             points under [points] in grader.toml",
        ))
    }
}

/// Returns the text that is printed before grading starts. It contains the number of submissions,
/// the run settings, and the number of rows that were `rescored` without running tests.
fn opening_message(
    class: &DecidedClass,
    selection: &RowSelection,
    journal: &Journal,
    rescored: u64,
) -> String {
    let is_in_class = |grade: &&Grade| {
        let member = &class.roster.members[grade.student];
        member.listed_as.is_some() || !member.upload_paths.is_empty()
    };
    let grades: Vec<&Grade> = class.decision.grades.iter().filter(is_in_class).collect();
    let is_ungraded = |grade: &&Grade| {
        grade.points.is_none() || !(grade.has_package() || journal.grades.get(&grade.row).is_some())
    };
    let ungraded = grades.iter().copied().filter(is_ungraded);
    let is_graded_now = |grade: &&Grade| {
        selection.includes(grade) && (class.policy.takes_runs || grade.points.is_some())
    };
    let deferred_count = ungraded.clone().filter(|grade| !is_graded_now(grade)).count();
    let mut details = match grades.len() - ungraded.count() {
        0 => String::new(),
        graded_count => format!(", {graded_count} already graded"),
    };
    if deferred_count > 0 {
        let _ = write!(details, ", {deferred_count} to be graded by a later command");
    }
    let rescored = match rescored {
        0 => String::new(),
        // Do not mention new settings if another grader version graded the class. The points may
        // have changed because the current version has different scoring rules.
        count if !class.policy.takes_runs => format!(
            "recomputed the points of {}, without running any tests\n",
            plural(count, "submission")
        ),
        count => format!(
            "recomputed the points of {} with the new settings, without running any tests\n",
            plural(count, "submission")
        ),
    };
    let tests = &class.plan.tests;
    let maximum = overview::describe_maximum(&class.policy).unwrap_or_default();
    format!(
        "{maximum}the class has {}{details}; grading uses {} of each test, {} at a time, and \
         seed {}\n{rescored}",
        plural(grades.len() as u64, "submission"),
        plural(tests.count, "run"),
        plural(workers::concurrency(tests.jobs) as u64, "submission"),
        Seed(tests.seed),
    )
}
