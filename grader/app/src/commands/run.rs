//! Implements `grader run`, which builds one submission, runs its tests and reports the results.

mod harness;
pub(super) mod publish;
pub(super) mod shard_file;
mod time_limit;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Instant;

use reports::remarks::Subject;
use reports::{Report, TestVerdict, Writer};
use runner::Workers;
use runner::shares::Shares;

use self::publish::format_heading;
use self::time_limit::Timing;
use crate::build;
use crate::cli::{self, CommandPaths, NoTests, RunArgs};
use crate::exit::{self, Fault, NO_TESTS, Result, Stop};
use crate::files::absolute;
use crate::grading::Grading;
use crate::intake;
use crate::machine;
use crate::outputs::Outputs;
use crate::plan::{BaseConfig, RunPlan};
use crate::progress::{PassedOutput, ProgressReporter};
use crate::session::deadline::{self, Deadline};
use crate::session::logs::LogFolder;
use crate::session::metadata;
use crate::session::queue::RunOrder;
use crate::session::second_opinion::{RealClockBudget, RealClockRunner};
use crate::session::timelines;
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Detail, ProgressMode};

/// Builds the submission, runs its tests, writes the reports, and returns the exit code. If no test
/// can be run, the reason is written to the output files.
pub(crate) fn run_tests(
    mut args: RunArgs,
    paths: &CommandPaths,
    mut base: BaseConfig,
) -> Result<u8> {
    let start = runner::stall::now();
    cli::warn_of_cargo_variables();
    cli::warn_of_misspelled_variables();
    let outputs = Outputs::open(std::mem::take(&mut args.outputs), &base)?;
    outputs.write_placeholder();
    base.has_remote_readers = outputs.is_public();
    let given_path = args.submission.submission.clone().or(base.settings.submission.clone());
    let no_tests = args.tests.no_tests.or(base.settings.no_tests).unwrap_or_default();
    let only_builds = args.tests.no_run;
    let mut notes = Vec::new();
    let source = machine::check()
        .and_then(|()| intake::resolve_source_with_notes(&args.submission, &base, &mut notes));
    let plan = source.and_then(|source| RunPlan::new(args, source, &base, outputs.gives_points()));
    let plan = plan.and_then(|plan| {
        let is_for_points =
            RunCommand { plan: &plan, base: &base, outputs: &outputs }.is_for_points();
        if !is_for_points && base.is_started_inside(&plan.source) {
            base.add_own_tests(&plan.source)?;
        } else {
            base.hint_at_own_tests(&plan.source, &plan.tests.selection);
        }
        Ok(RunPlan { notes, ..plan })
    });
    let base = &base;
    let result =
        plan.and_then(|plan| RunCommand { plan: &plan, base, outputs: &outputs }.grade(start));
    result.or_else(|stop| {
        let stop = if outputs.gives_points() { hide_course_details(stop) } else { stop };
        if !outputs.has_final_report() {
            let session = metadata::without_runs(&given_path.unwrap_or_else(|| ".".into()));
            outputs.write_failure(&stop, &session)?;
            if !only_builds {
                shard_file::write_failure(paths, &stop, session)?;
            }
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

        logs.evidence.keeps_timelines = true;
        logs.evidence.keeps_files = !self.is_graded();
        logs.hidden_tests = base.tests_to_hide();
        let mut harness = self.build_harness(interrupt)?;
        if plan.tests.environment.is_trusted {
            harness.program.workers = Some(Workers::default());
        }
        let is_for_points = self.is_for_points();
        if is_for_points || plan.tests.environment.is_strict() {
            harness = harness.checking_determinism();
        }
        let mut grading = Grading::new(&plan.tests, &plan.source, &harness, base)?;
        if outputs.gives_points() {
            grading.order = RunOrder::TestByTest;
        }
        grading.duration = plan.duration;
        grading.memory = plan.memory.as_ref();
        grading.points_rule = is_for_points.then_some(plan.scoring.scheme.flaky);
        plan.scoring.check(&harness.catalogue)?;
        if let Some(time) = plan.session_time {
            plan.tests.check_time_limit(&harness.catalogue, time, "session-time")?;
        }
        plan.tests.selection.warn_of_likely_mistakes(&harness.catalogue);
        if let Some(package) = plan.source.package().filter(|_| grading.has_source_checks()) {
            grading.style = Some(build::check_style(package, base, interrupt)?);
        }
        if plan.no_run {
            return Ok(exit::PASSED);
        }
        let session_info = grading.session_info(&logs, base);
        let part = match &plan.part_file {
            None => None,
            Some(path) => match shard_file::create(path, &grading, &session_info, base)? {
                None => return Ok(exit::PASSED),
                part => part,
            },
        };
        let write_interim = |report: &Report| {
            outputs.write_interim(&self.with_points(report.clone()), &plan.scoring);
        };
        grading.interim = outputs.wants_interim().then_some(&write_interim);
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

    /// Returns whether the runs are used for a grade. A shard counts as graded, because its runs
    /// get points when the shards are merged.
    fn is_graded(&self) -> bool {
        self.outputs.gives_points() || self.plan.part_file.is_some()
    }

    /// Returns whether the runs get points, either for a grade or because the settings define
    /// points.
    fn is_for_points(&self) -> bool {
        self.is_graded() || self.plan.scoring.has_point_settings
    }

    /// Returns the progress mode. Progress is turned off if there are tests to hide, because it
    /// shows the names of tests and their failures.
    fn progress_mode(&self) -> ProgressMode {
        if self.base.hides_tests() { ProgressMode::None } else { self.base.progress }
    }

    /// Decides what happens to the output of runs that pass. A user who runs their own code once
    /// may be waiting for a `println!`, and therefore gets a note.
    fn passed_output(&self) -> PassedOutput {
        let RunPlan { shows_output, tests, duration, .. } = self.plan;
        let is_single_round = tests.count == 1 && duration.is_none();
        let is_quiet = self.progress_mode() == ProgressMode::None;
        if *shows_output {
            PassedOutput::Shown(BTreeSet::new())
        } else if tests.environment.is_trusted && is_single_round && !is_quiet {
            PassedOutput::Mentioned
        } else {
            PassedOutput::Ignored
        }
    }

    /// Performs the checks of the settings, the plan and the machine that are possible before the
    /// slow build.
    fn check_before_build(&self) -> Result<()> {
        self.base.settings.check_file_near(self.plan.source.path(), self.outputs.gives_points())?;
        if self.outputs.gives_points() {
            if self.plan.duration.is_some() {
                return Err(Stop::usage(
                    "cannot award points with `--for`, because the number of runs would depend on \
                     the speed of this machine. Use `--count` instead",
                ));
            }
            self.plan.scoring.check_run_count(self.plan.tests.count)?;
            self.plan.tests.reject_fail_fast()?;
        }
        if self.is_graded() {
            machine::check_jobs(self.plan.tests.jobs.max_parallel_simulated())?;
        }
        if let Some(part) = &self.plan.part_file {
            if self.outputs.gives_points() {
                return Err(Stop::usage(
                    "a single shard cannot award points, because points depend on the runs of all \
                     shards. Pass options such as `--gradescope` to `grader merge` instead",
                ));
            }
            if self.base.hides_tests() {
                return Err(Stop::usage(
                    "the result file of a shard would reveal the hidden tests to everybody who can \
                     read this CI job. If only the course staff can read it, add `--show-hidden`",
                ));
            }
            // Opening the file only checks that it is writable. Its existing content is not
            // changed.
            Writer::open(part).map_err(exit::write_failed)?;
        }
        Ok(())
    }

    /// Returns `report`, with points computed if an output format or the settings require them.
    /// There are no points if `--failfast` has left runs out, because these runs would cost points.
    fn with_points(&self, mut report: Report) -> Report {
        report.uses_submitted_tests = self.plan.uses_submitted_tests;
        let has_stopped =
            self.plan.tests.fail_fast && report.tests().any(|test| test.missing_runs() > 0);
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
        if self.base.detail != Detail::Failures && !self.base.hides_tests() {
            let screen = self.outputs.screen();
            let heading = format_heading(&session, &grading, &session_info);
            // Ignore a print error here. A broken output stream is reported at the end, after the
            // results have been saved.
            let _ = screen.print(&screen.wrapped(&heading));
        }
        let shares = Shares::new(session.jobs.total_shares());
        let mut reporter = ProgressReporter::new(self.progress_mode());
        reporter.passed_output = self.passed_output();
        let (cancel, deadline) = (interrupt.cancel(), grading.deadline);
        let (folder, hidden_tests) = (logs.folder().to_owned(), logs.hidden_tests.clone());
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
        self.plan.memory.iter().for_each(|memory| memory.record(&session, &report));
        let mut report = self.with_points(report);
        let has_lost_points =
            report.score.as_ref().is_some_and(|marks| marks.score.points < marks.score.of);
        let is_ci_report = self.outputs.is_public() && !self.outputs.gives_points();
        // Add notes that tell the student which files were graded. A student who has lost points on
        // a grading platform cannot ask anybody, and the reader of a CI report sees no terminal.
        if has_lost_points || is_ci_report {
            let untested = has_lost_points
                .then(|| intake::tested_files::note_on_untested(&self.plan.source))
                .flatten();
            for note in self.plan.notes.iter().chain(&untested) {
                report.add_note(note, Subject::Files);
            }
        }
        let mut activity = Activity::new("recording timelines for the report".to_owned());
        activity.waits("repeating some test runs");
        deadline::run_with_deadline(deadline, followup_cancel, || {
            timelines::save_timelines(
                &mut report,
                &session,
                &folder,
                &hidden_tests,
                followup_cancel,
            );
        });
        Ok(report)
    }

    /// Returns the exit code for a session that was not interrupted by a signal.
    fn exit_code(&self, report: &Report) -> u8 {
        match self.plan.part_file {
            // A shard's exit code ignores test failures, because `grader merge` decides the verdict
            // from all runs.
            Some(_) if report.interrupted => exit::UNDETERMINED,
            Some(_) => exit::PASSED,
            None => report_exit_code(report, &self.outputs.visible(report, &self.plan.scoring)),
        }
    }
}

/// Applies the `--no-tests` setting `action` to the error that no test was selected. Any other
/// error is returned unchanged.
fn apply_no_tests_action(stop: Stop, action: NoTests) -> Result<u8> {
    // A submission that implements nothing has the same exit code, but must not pass.
    let is_empty_selection = stop.code == NO_TESTS && stop.defect().is_none();
    match action {
        NoTests::Pass if is_empty_selection => Ok(exit::PASSED),
        NoTests::Warn if is_empty_selection => {
            terminal::warn(&stop.message);
            Ok(exit::PASSED)
        }
        _ => Err(stop),
    }
}

/// Returns the exit code for the verdict of `report`. `shown` is the version of the report that the
/// user sees, which may lack the hidden tests.
pub(super) fn report_exit_code(report: &Report, shown: &Report) -> u8 {
    match report.verdict() {
        // The code must not reveal that a hidden test is flaky.
        TestVerdict::Flaky if shown.verdict() == TestVerdict::Fail => exit::TESTS_FAILED,
        TestVerdict::Pass => exit::PASSED,
        TestVerdict::Fail | TestVerdict::NotImplemented => exit::TESTS_FAILED,
        TestVerdict::Flaky => exit::FLAKY,
        TestVerdict::Undetermined => exit::UNDETERMINED,
    }
}

/// Returns a unique path for the log folder of this session. The path is in the build cache,
/// or in the system's temporary folder if the toolkit is unavailable.
pub(super) fn fresh_log_folder(base: &BaseConfig) -> PathBuf {
    let folder = base
        .toolkit()
        .map_or_else(|_| std::env::temp_dir().join("grader"), |toolkit| toolkit.cache_root());
    // Use UTC, because finding the local time zone reads hundreds of directory entries.
    let now = jiff::Timestamp::now().strftime("%Y-%m-%d-%H%M%S").to_string();
    let folder = folder.join("logs").join(format!("{now}-{}", std::process::id()));
    grader_base::cache::hold_until_exit(&folder);
    folder
}
