//! Implements `grader run`, which builds one submission, runs its tests and reports the results.

mod other_labs;
mod time_limit;

use std::path::{Path, PathBuf};
use std::time::Instant;

use protocol::Isolation;
use reports::model::TestReport;
use reports::part::{self, Head, Part};
use reports::remarks::Subject;
use reports::terminal::summary::Layout;
use reports::units::{clocks, count, plural};
use reports::{Report, Shard, TestVerdict, Writer};
use runner::fork_server::ForkServers;
use runner::shares::Shares;

use self::time_limit::Timing;
use super::next_step;
use crate::build::backends::BuildContext;
use crate::build::{self, Harness, Needs};
use crate::cli::values::Seed;
use crate::cli::{NoTests, RunArgs};
use crate::exit::{self, Fault, NO_TESTS, Result, Stop};
use crate::files::{absolute, current_folder};
use crate::grading::Grading;
use crate::intake;
use crate::machine;
use crate::outputs::Outputs;
use crate::plan::{BaseConfig, RunPlan};
use crate::proof::autograder;
use crate::session::deadline::{self, Deadline};
use crate::session::logs::LogFolder;
use crate::session::part::PartFile;
use crate::session::progress::ProgressReporter;
use crate::session::queue::RunOrder;
use crate::session::second_opinion::{RealClockBudget, RealClockRunner};
use crate::session::{Session, probe, timelines};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Detail, ProgressMode, Screen};

/// Number of terminal rows that the text of [`format_heading`] takes in a narrow window, including
/// the blank line below it.
const HEADING_ROWS: usize = 3;

/// Builds the submission, runs its tests, writes the reports, and returns the exit code. If no test
/// can be run, the reason is written to the output files.
pub(crate) fn run_tests(mut args: RunArgs, mut base: BaseConfig) -> Result<u8> {
    let start = runner::stall::now();
    let outputs = Outputs::open(std::mem::take(&mut args.outputs), &base.settings)?;
    base.has_remote_readers = outputs.has_public_log();
    let no_tests = args.tests.no_tests.or(base.settings.no_tests).unwrap_or_default();
    let mut notes = Vec::new();
    let source = machine::check()
        .and_then(|()| intake::resolve_source_with_notes(&args.submission, &base, &mut notes));
    let plan = source.and_then(|source| RunPlan::new(args, source, &base, outputs.gives_points()));
    let plan = plan.and_then(|plan| {
        let is_for_points =
            outputs.gives_points() || plan.scoring.has_point_settings || plan.part_file.is_some();
        if !is_for_points && base.is_started_inside(&plan.source) {
            base.add_own_tests(&plan.source)?;
        } else {
            base.hint_at_own_tests(&plan.source, &plan.tests.selection);
        }
        Ok(RunPlan { notes, ..plan })
    });
    let base = &base;
    if outputs.gives_points() && plan.as_ref().is_ok_and(|plan| plan.part_file.is_some()) {
        // Return without writing the error to the output files. A grading platform never runs a
        // shard, so no platform is waiting for a result.
        let message = "a single shard cannot award points, because points depend on the runs of \
                       all shards. Pass options such as `--gradescope` to `grader merge` instead";
        return Err(Stop::usage(message));
    }
    outputs.write_placeholder();
    let result =
        plan.and_then(|plan| RunCommand { plan: &plan, base, outputs: &outputs }.grade(start));
    result.or_else(|stop| {
        let stop = if outputs.gives_points() { hide_course_details(stop) } else { stop };
        if !outputs.has_final_report() {
            outputs.write_failure(&stop)?;
        }
        apply_no_tests_action(stop, no_tests)
    })
}

/// Removes the details from an error that the course caused. The details may quote the course's
/// sources, and students may be able to read a grading platform's log.
fn hide_course_details(stop: Stop) -> Stop {
    if stop.fault != Fault::Course || stop.details.is_empty() {
        return stop;
    }
    let message = format!(
        "{}. The submission did not cause this error. To see the details, the course staff can \
         repeat the command without `--gradescope` and `--classroom50`",
        stop.message
    );
    Stop { message, details: String::new(), ..stop }
}

/// The plan, configuration and outputs of one invocation of `grader run`.
struct RunCommand<'a> {
    plan: &'a RunPlan,
    base: &'a BaseConfig,
    outputs: &'a Outputs,
}

impl RunCommand<'_> {
    /// Builds and grades the submission, and returns the exit code. `start` is the start time of
    /// the session.
    ///
    /// Returns an error if, for example, no test could be run, the machine turns out to be faulty,
    /// or a report could not be written.
    fn grade(&self, start: Instant) -> Result<u8> {
        let Self { plan, base, .. } = *self;
        base.hint_at_course();
        base.warn_about_unused_settings(&plan.source);
        self.check_before_build()?;
        self.run_within_deadline(start, &Interrupt::listen()?)
    }

    /// Builds the submission, runs its tests, publishes the report, and returns the exit code.
    fn build_and_run(&self, timing: Timing<'_>, interrupt: &Interrupt) -> Result<u8> {
        let Self { plan, base, outputs } = *self;
        let mut logs =
            LogFolder::prepare(plan.logs.as_deref().map(absolute), || match &plan.part_file {
                Some(part) => part.with_extension("logs"),
                None => fresh_log_folder(base),
            })?;

        // A shard counts as a graded run, because its runs get points when the shards are merged.
        let is_graded = outputs.gives_points() || plan.part_file.is_some();
        logs.evidence.keeps_timelines = true;
        logs.evidence.keeps_files = !is_graded && !self.hides_tests();
        let mut harness = self.build_harness(is_graded, interrupt)?;
        if plan.tests.environment.is_trusted {
            harness.program.fork_servers = ForkServers::for_own_code();
        }
        let is_for_points = is_graded || plan.scoring.has_point_settings;
        if is_for_points || plan.tests.environment.is_strict() {
            harness = harness.checking_determinism();
        }
        let mut grading = Grading::new(&plan.tests, &plan.source, &harness, base)?;
        if outputs.gives_points() {
            grading.order = RunOrder::TestByTest;
        }
        grading.points_rule = is_for_points.then_some(plan.scoring.scheme.flaky);
        plan.scoring.check(&harness.catalogue)?;
        if let Some(time) = plan.session_time {
            plan.tests.check_time_limit(&harness.catalogue, time, "session-time")?;
        }
        plan.tests.selection.warn_of_split_name(&harness.catalogue);
        if let Some(package) = plan.source.package().filter(|_| grading.has_source_checks()) {
            grading.style = Some(build::check_style(package, base, interrupt)?);
        }
        if plan.no_run {
            return Ok(exit::PASSED);
        }
        let session_info = grading.session_info(&logs, base);
        let part = match &plan.part_file {
            None => None,
            Some(path) => match create_shard_file(path, &grading, &session_info)? {
                None => return Ok(exit::PASSED),
                part => part,
            },
        };
        let write_interim = |report: &Report| {
            outputs.write_interim(&self.with_points(report.clone()), &plan.scoring);
        };
        grading.interim = Some(&write_interim);
        grading.part = part.as_ref();
        grading.progress = self.progress_mode();
        grading.delay_meter = timing.meter;
        let start = timing.start;
        grading.deadline = self.platform_deadline(start).or_else(|| {
            plan.session_time.map(|time| Deadline::new(time, start + harness.toolkit_time))
        });
        let report = self.run_session(grading, session_info, logs, interrupt)?;
        self.publish_report(&report, part, &harness, interrupt)?;
        Ok(interrupt.external_signal().map_or_else(|| self.exit_code(&report), exit::interrupted))
    }

    /// Returns whether test names must be left out of the terminal output. This is the case if the
    /// course has hidden tests and students can read the CI log.
    fn hides_tests(&self) -> bool {
        self.outputs.has_public_log() && !self.base.hidden_tests.is_empty()
    }

    /// Returns the progress mode. Progress is turned off if there are tests to hide, because it
    /// shows the names of tests and their failures.
    fn progress_mode(&self) -> ProgressMode {
        if self.hides_tests() { ProgressMode::None } else { self.base.progress }
    }

    /// Builds the submission and its judge.
    fn build_harness(&self, is_graded: bool, interrupt: &Interrupt) -> Result<Harness> {
        let Self { plan: RunPlan { source, tests, scoring, .. }, base, .. } = *self;
        let needs = Needs {
            suites: &|catalogue| tests.selection.suite_ids(catalogue),
            isolation: tests.environment.isolation,
        };
        if is_graded {
            return build::build_for_points(&BuildContext::new(base, interrupt), source, needs)
                .map_err(|stop| autograder::attribute_build_error(stop, source, base, interrupt));
        }
        build::check_names(source, base, interrupt, |catalogue| tests.selection.check(catalogue))?;
        // If the course configures points, build all suites. The total points must not depend on
        // which suites happen to be built already.
        if scoring.has_point_settings {
            return build::harness_for(source, needs, base, interrupt);
        }
        let build = |needs| {
            build::minimal_harness(source, needs, &tests.selection, base, interrupt, |catalogue| {
                tests.selection.is_covered_by(catalogue)
                    && tests
                        .environment
                        .limits
                        .check(catalogue)
                        .and(scoring.check(catalogue))
                        .is_ok()
            })
        };
        let first_harness = build(needs)?;
        let is_suite_build_deferred =
            (needs.isolation, first_harness.isolation) == (Isolation::Auto, Some(Isolation::Full));
        if !is_suite_build_deferred || self.plan.no_run || self.plan.session_time.is_some() {
            return Ok(first_harness);
        }
        let session = Grading::new(tests, source, &first_harness, base)?.session();
        let Some(saving) = probe::estimate_saving(&session, interrupt.cancel()) else {
            return Ok(first_harness);
        };
        if !build::should_build_suites(saving, base, interrupt)? {
            return Ok(first_harness);
        }
        if base.detail != Detail::Failures {
            terminal::tell(
                "each test passed its first simulated run\nnote: compiling the test suites once, \
                 so that the many remaining runs are faster. To skip this build, pass `--isolation \
                 full`\n",
            );
        }
        let joined = build(Needs { isolation: Isolation::None, ..needs })?;
        Ok(Harness { isolation: Some(Isolation::Auto), ..joined })
    }

    /// Performs the checks that are possible before the slow build. For a graded run, checks the
    /// plan and the machine's limits. For a shard, also checks that the result file is writable.
    fn check_before_build(&self) -> Result<()> {
        if self.outputs.gives_points() {
            self.plan.scoring.check_run_count(self.plan.tests.count)?;
            self.plan.tests.reject_fail_fast()?;
        }
        if self.outputs.gives_points() || self.plan.part_file.is_some() {
            machine::check_jobs(self.plan.tests.jobs.max_parallel_simulated())?;
        }
        if let Some(part) = &self.plan.part_file {
            // Opening the file only checks that it is writable. Its existing content is not
            // changed.
            Writer::open(part).map_err(exit::write_failed)?;
        }
        Ok(())
    }

    /// Returns `report`, with points computed if an output format or the settings require them.
    /// There are no points if `--failfast` has left runs out, because these runs would cost points.
    fn with_points(&self, mut report: Report) -> Report {
        let has_stopped =
            self.plan.tests.fail_fast && report.tests().any(|test| test.not_made() > 0);
        if has_stopped && self.plan.scoring.has_point_settings {
            let note = "no points are shown, because points need all runs. To see the points, run \
                        without `--failfast`";
            report.add_note(note, Subject::Session);
        } else if self.outputs.gives_points() || self.plan.scoring.has_point_settings {
            self.outputs.apply_score(&mut report, &self.plan.scoring);
        }
        report
    }

    /// Runs the tests, records timelines for some of the failed runs, and returns the report.
    fn run_session(
        &self,
        grading: Grading<'_>,
        session_info: reports::Session,
        logs: LogFolder,
        interrupt: &Interrupt,
    ) -> Result<Report> {
        let session = grading.session();
        if self.base.detail != Detail::Failures && !self.hides_tests() {
            let screen = self.outputs.screen();
            let heading = format_heading(&session, &grading, &session_info);
            // Ignore a print error here. A broken output stream is reported at the end, after the
            // results have been saved.
            let _ = screen.print(&screen.wrapped(&heading));
        }
        let shares = Shares::new(session.jobs.total_shares());
        let mut reporter = ProgressReporter::new(self.progress_mode());
        let (cancel, deadline) = (interrupt.cancel(), grading.deadline);
        let folder = logs.folder().to_owned();
        let (holder, followup_cancel) = (shares.join(), interrupt.cancel_aftermath());
        let mut report =
            grading.run_and_report(&session, session_info, logs, &holder, cancel, &mut reporter);
        self.check_machine(&mut report, interrupt)?;
        let time = self.plan.session_time.unwrap_or(crate::workers::DEFAULT_SUBMISSION_TIME);
        let budget = if self.outputs.gives_points() {
            RealClockBudget::for_platform
        } else {
            RealClockBudget::for_review
        };
        let budget = self.plan.confirms_failures.then(|| budget(time));
        let real_clock =
            RealClockRunner { session: &session, holder: &holder, cancel: followup_cancel, budget };
        deadline::run_with_deadline(deadline, followup_cancel, || {
            real_clock.resolve_disputes(&mut report, self.base.settings.go.disputes, &mut reporter);
        });
        let mut report = self.with_points(report);
        let has_lost_points =
            report.score.as_ref().is_some_and(|marks| marks.score.points < marks.score.of);
        // If points were lost, add notes that tell the student which files were graded. On a
        // grading platform, the student cannot ask anybody about this.
        if has_lost_points {
            let untested = intake::tested_files::note_on_untested(&self.plan.source);
            for note in self.plan.notes.iter().chain(&untested) {
                report.add_note(note, Subject::Files);
            }
        }
        let mut activity = Activity::new("recording timelines for the report".to_owned());
        activity.waits("repeating some test runs");
        deadline::run_with_deadline(deadline, followup_cancel, || {
            timelines::save_timelines(&mut report, &session, &folder, followup_cancel);
        });
        Ok(report)
    }

    /// Writes the report to the output files and the history, and prints it with a suggested next
    /// step. For a shard, finishes the shard's result file instead of writing to the history.
    fn publish_report(
        &self,
        report: &Report,
        part: Option<PartFile>,
        harness: &Harness,
        interrupt: &Interrupt,
    ) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let is_complete = interrupt.external_signal().is_none();
        let suites = &harness.catalogue.suites;
        let go_advice = plan.source.go_package().and_then(|lab| {
            next_step::suggest_go_exploration(report, &harness.catalogue, &lab.folder)
        });
        let advice = go_advice.or_else(|| {
            terminal::is_watched().then(|| next_step::suggest(report, plan.tests.count, suites))
        });
        let advice = advice.filter(|_| is_complete && base.detail != Detail::Failures);
        let advice = Screen::Stderr.wrapped(&advice.unwrap_or_default());
        let write_result = outputs.write(report, &plan.scoring);
        // Do not store a session without runs in the history. It has no test results, and would
        // hide the previous session.
        let is_saved = part.is_none()
            && plan.saves_history
            && report.totals.runs > 0
            && save_to_history(report, base);
        let mut shown = outputs.for_screen(report, &plan.scoring);
        if !plan.tests.selection.has_explicit_names() && report.score.is_none() {
            other_labs::omit(&mut shown, &harness.catalogue);
        }
        let print_result = self.print_report(&shown, is_saved, &advice);
        if let (Some(part), Some(path)) = (part, &plan.part_file) {
            // After an interrupt, leave out the end marker, so that `grader merge` sees that the
            // shard is incomplete.
            if is_complete {
                part.finish(report)?;
            }
            let (shard, path) = (plan.tests.shard, path.display());
            terminal::tell(&format!("saved the results of shard {shard} in `{path}`\n"));
        }
        write_result.and(print_result)?;
        // Warn about requested tests that the package lacks. They affect the exit code, but the
        // short report does not list them.
        let absent = report.totals.absent;
        if base.detail == Detail::Failures
            && plan.tests.selection.has_explicit_names()
            && absent > 0
        {
            terminal::warn(&format!(
                "the submission does not implement the API for {} that you selected",
                plural(absent, "test")
            ));
        }
        terminal::tell(&advice);
        Ok(())
    }

    /// Prints the report, and leaves enough terminal rows below it for the text `advice`.
    /// `is_saved` is true if the session was stored in the history.
    fn print_report(&self, report: &Report, is_saved: bool, advice: &str) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let screen = outputs.screen();
        // The commands in the report can be shorter if they rely on the current folder and the
        // session history. Shorten them only on a terminal, because a log file may be read on
        // another machine, without that folder and history.
        let folder = current_folder().ok().filter(|_| screen.is_terminal());
        let is_latest_in = |folder: &Path| {
            let latest = base
                .history()
                .ok()
                .and_then(|store| store.package_entries_or_all(folder).into_iter().next());
            latest
                .is_some_and(|entry| entry.path == report.submission.path.as_ref().map(Into::into))
        };
        let mut layout = Layout::default();
        layout.fail_fast = plan.tests.fail_fast;
        layout.folder = folder.as_deref();
        layout.is_latest = is_saved
            && report.totals.failed_runs > 0
            && base.uses_default_history()
            && layout.folder.is_some_and(is_latest_in);
        let gap = if base.detail == Detail::Failures { "" } else { "\n" };
        let heading_rows = if layout.fail_fast && !gap.is_empty() { HEADING_ROWS } else { 0 };
        let text =
            screen.render_in(report, base.detail, layout, heading_rows + advice.lines().count());
        screen.print(&format!("{gap}{text}"))
    }

    /// Returns the exit code for a session that was not interrupted by a signal.
    fn exit_code(&self, report: &Report) -> u8 {
        match self.plan.part_file {
            // A shard's exit code ignores test failures, because `grader merge` decides the verdict
            // from all runs.
            Some(_) if report.interrupted => exit::UNDETERMINED,
            Some(_) => exit::PASSED,
            None => report_exit_code(report, self.plan.tests.selection.has_explicit_names()),
        }
    }
}

/// Creates the result file of a shard at `path`. If the file already contains all runs of the
/// shard, for example from an earlier attempt, prints a note and returns `None`.
fn create_shard_file(
    path: &Path,
    grading: &Grading<'_>,
    session_info: &reports::Session,
) -> Result<Option<PartFile>> {
    let shard = grading.plan.shard;
    let plan = grading.plan_for_all_shards();
    let has_content = path.metadata().is_ok_and(|file| file.len() > 0);
    let existing_part = Part::open(path);
    if let (true, Err(error)) = (has_content, &existing_part) {
        return Err(Stop::usage(format!(
            "{error}. Delete that file, or choose another file for this shard's results with \
             `--part`"
        )));
    }
    if let Ok((part, stored_plan)) = existing_part {
        let is_same = |stored_plan| stored_plan == plan && part.session.seed == session_info.seed;
        if part.shard != shard || !part.plan(&stored_plan).is_ok_and(is_same) {
            let path = path.display();
            return Err(Stop::usage(format!(
                "`{path}` already contains the results of another shard or of a different command. \
                 Delete the file, or choose another file with `--part`"
            )));
        }
        if part.is_whole() {
            let path = path.display();
            terminal::tell(&format!(
                "`{path}` already contains all results of shard {shard}. To run the shard again, \
                 delete that file\n"
            ));
            return Ok(None);
        }
    }
    let head = Head { schema: part::SCHEMA.to_owned(), shard, session: session_info.clone() };
    PartFile::create(path, &head, &plan).map(Some)
}

/// Stores the session's report in the history, and returns whether this succeeded. A failure only
/// prints a warning.
pub(super) fn save_to_history(report: &Report, base: &BaseConfig) -> bool {
    let result = base.history().map_err(|stop| stop.message).and_then(|store| {
        let folder = store.folder().display().to_string();
        store.save(report).map_err(|error| format!("{folder}: {error}"))
    });
    if let Err(reason) = &result {
        terminal::warn(&format!(
            "cannot save these results in the history (`grader history`): {reason}"
        ));
    }
    result.is_ok()
}

/// Applies the `--no-tests` setting `action` to the error that no test was selected. Any other
/// error is returned unchanged.
fn apply_no_tests_action(stop: Stop, action: NoTests) -> Result<u8> {
    match action {
        NoTests::Pass if stop.code == NO_TESTS => Ok(exit::PASSED),
        NoTests::Warn if stop.code == NO_TESTS => {
            terminal::warn(&stop.message);
            Ok(exit::PASSED)
        }
        _ => Err(stop),
    }
}

/// Returns the line that is printed before the tests start. The line includes the seed, so that the
/// user knows the seed even if the session does not finish.
fn format_heading(
    session: &Session,
    grading: &Grading<'_>,
    session_info: &reports::Session,
) -> String {
    let suites = grading.suites.iter().filter(|suite| suite.implemented);
    let tests: usize = suites.map(|suite| suite.tests.len()).sum();
    let clock = clocks(session.tests.iter().map(|test| test.clock), session_info.clock);
    let isolation = session_info.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
    let isolation = isolation.map(|mode| format!(", isolation {mode}")).unwrap_or_default();
    let shard = match session.shard {
        Shard::ALL => String::new(),
        shard => {
            format!(", {} of these runs in shard {shard}", count(session.total_planned_runs()))
        }
    };
    format!(
        "{submission}: {tests}, {runs} each{shard}, {jobs} at a time, {clock} clock{isolation}, \
         seed {seed}\n",
        submission = grading.harness.catalogue.submission,
        tests = plural(tests as u64, "test"),
        runs = plural(session.count, "run"),
        jobs = session.max_concurrent_runs(),
        seed = Seed(session.seed),
    )
}

/// Returns the exit code for `report`. `is_named` means that the user selected suites or tests by
/// name, so a missing or unimplemented test is a failure.
pub(super) fn report_exit_code(report: &Report, is_named: bool) -> u8 {
    let totals = &report.totals;
    let is_too_slow = report.iterations.iter().any(|iterations| iterations.over > 0);
    let has_verdict =
        |verdict| report.tests().any(|test| test.verdict == verdict && !test.is_passed());
    let is_disputed = report.tests().any(TestReport::is_disputed);
    if has_verdict(TestVerdict::Fail)
        || is_too_slow
        || (is_named && totals.not_implemented + totals.absent > 0)
    {
        exit::TESTS_FAILED
    } else if has_verdict(TestVerdict::Flaky) {
        exit::FLAKY
    } else if totals.undetermined > 0 || is_disputed || report.interrupted {
        exit::UNDETERMINED
    } else {
        exit::PASSED
    }
}

/// Returns a unique path for the log folder of this session. The path is in the toolkit's target
/// folder, or in the system's temporary folder if the toolkit is unavailable.
pub(super) fn fresh_log_folder(base: &BaseConfig) -> PathBuf {
    let folder =
        base.toolkit().map_or_else(|_| std::env::temp_dir(), |toolkit| toolkit.target_dir());
    let now = jiff::Zoned::now().strftime("%Y-%m-%d-%H%M%S").to_string();
    let folder = folder.join("grader").join("logs").join(format!("{now}-{}", std::process::id()));
    backend::cache::hold_until_exit(&folder);
    folder
}
