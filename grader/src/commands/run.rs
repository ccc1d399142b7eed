//! `grader run`.

use std::path::{Path, PathBuf};
use std::time::Instant;

use protocol::Isolation;
use reports::model::TestReport;
use reports::part::{self, Head, Part};
use reports::terminal::summary::Layout;
use reports::units::{clocks, count, plural};
use reports::{Report, Shard, TestVerdict, Writer};
use runner::fork_server::ForkServers;
use runner::shares::Shares;

use super::next_step;
use crate::build::backends::Tools;
use crate::build::{self, Harness, Needs};
use crate::cli::values::Seed;
use crate::cli::{NoTests, RunArgs};
use crate::exit::{self, Fault, NO_TESTS, Result, Stop};
use crate::files::{absolute, current_folder};
use crate::grading::Grading;
use crate::intake;
use crate::machine;
use crate::outputs::Outputs;
use crate::plan::{Base, Plan};
use crate::proof::autograder;
use crate::session::deadline::{self, Deadline};
use crate::session::logs::Logs;
use crate::session::part::PartFile;
use crate::session::progress::ProgressReporter;
use crate::session::queue::Order;
use crate::session::second_opinion::{Budget, RealClock};
use crate::session::{Session, probe, timelines};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Detail, ProgressMode, Screen};

/// Rows of the [`heading`] in a narrow window, and of the gap below it.
const HEADING_ROWS: usize = 3;

/// Builds, runs, reports. If no test can be run, the reason goes to the outputs.
pub(crate) fn run(mut args: RunArgs, mut base: Base) -> Result<u8> {
    let start = runner::stall::now();
    let outputs = Outputs::open(std::mem::take(&mut args.outputs), &base.settings)?;
    let no_tests = args.tests.no_tests.or(base.settings.no_tests).unwrap_or_default();
    let mut notes = Vec::new();
    let source =
        machine::check().and_then(|()| intake::noted_source(&args.submission, &base, &mut notes));
    let plan = source.and_then(|source| Plan::new(args, source, &base, outputs.gives_points()));
    let plan = plan.and_then(|plan| {
        let is_for_points = outputs.gives_points() || plan.marking.is_set || plan.part.is_some();
        if !is_for_points && base.is_in(&plan.source) {
            base.add_own_tests(&plan.source)?;
        } else {
            base.hint_at_own_tests(&plan.source, &plan.tests.selection);
        }
        Ok(Plan { notes, ..plan })
    });
    let base = &base;
    if outputs.gives_points() && plan.as_ref().is_ok_and(|plan| plan.part.is_some()) {
        // No platform has started this, so none waits for a result.
        let why = "points are given for all runs: give them with `grader merge`";
        return Err(Stop::usage(why));
    }
    outputs.write_begin();
    let graded = plan.and_then(|plan| Call { plan: &plan, base, outputs: &outputs }.grade(start));
    graded.or_else(|stop| {
        let stop = if outputs.gives_points() { for_students(stop) } else { stop };
        if !outputs.are_final() {
            outputs.write_failure(&stop)?;
        }
        excused(stop, no_tests)
    })
}

/// Returns `stop` without the course's sources, since students may read a platform's log.
fn for_students(stop: Stop) -> Stop {
    if stop.fault != Fault::Course || stop.details.is_empty() {
        return stop;
    }
    let remedy = "the course's staff see the details without --gradescope and --classroom50";
    let message = format!("{}; the submission is not at fault, and {remedy}", stop.message);
    Stop { message, details: String::new(), ..stop }
}

/// One call of `grader run`.
struct Call<'a> {
    plan: &'a Plan,
    base: &'a Base,
    outputs: &'a Outputs,
}

impl Call<'_> {
    /// Grades, in a session that began at `start`. An error says why no test was run, or what did
    /// not reach its reader.
    fn grade(&self, start: Instant) -> Result<u8> {
        let Self { plan, base, outputs } = *self;
        base.hint_at_course();
        base.hint_at_settings(&plan.source);
        self.check_before_build()?;
        let logs = Logs::prepare(plan.logs.as_deref().map(absolute), || match &plan.part {
            Some(part) => part.with_extension("logs"),
            None => fresh_log_folder(base),
        })?;
        let interrupt = Interrupt::listen()?;

        // The runs of a shard are given points when they are merged.
        let is_graded = outputs.gives_points() || plan.part.is_some();
        let mut harness = self.build(is_graded, &interrupt)?;
        if plan.tests.world.is_trusted {
            harness.program.fork_servers = ForkServers::for_own_code();
        }
        let is_for_points = is_graded || plan.marking.is_set;
        if is_for_points || plan.tests.world.is_strict() {
            harness = harness.checking_determinism();
        }
        let mut grading = Grading::new(&plan.tests, &plan.source, &harness, base)?;
        if outputs.gives_points() {
            grading.order = Order::TestByTest;
        }
        grading.is_for_points = is_for_points;
        plan.marking.check(&harness.catalogue)?;
        plan.tests.selection.warn_of_split_name(&harness.catalogue);
        if let Some(package) = plan.source.package().filter(|_| grading.reads()) {
            grading.style = Some(build::look(package, base, &interrupt)?);
        }
        if plan.no_run {
            return Ok(exit::PASSED);
        }
        let about = grading.about(&logs, base);
        let part = match &plan.part {
            None => None,
            Some(path) => match begin_part(path, &grading, &about)? {
                None => return Ok(exit::PASSED),
                part => part,
            },
        };
        let write = |report: &Report| {
            outputs.write_interim(&self.marked(report.clone()), &plan.marking);
        };
        grading.interim = Some(&write);
        grading.part = part.as_ref();
        grading.progress = self.progress();
        let deadline =
            plan.session_time.map(|time| Deadline::new(time, start + harness.toolkit_time));
        grading.deadline = if is_graded { deadline.map(Deadline::for_points) } else { deadline };
        let report = self.report(grading, about, logs, &interrupt);
        let is_out_of_time = report.interrupted && deadline.is_some_and(Deadline::is_over);
        let has_points = report.score.as_ref().is_some_and(|marks| marks.score.points > 0.0);
        let is_doubtful = (is_out_of_time && !has_points) || build::trial::has_deaths(&report);
        if is_graded && is_doubtful && interrupt.signal().is_none() {
            // A deadline has cancelled the token of `interrupt`.
            Tools::new(base, &Interrupt::listen()?).trial(&plan.source, "")?;
        }
        self.deliver(&report, part, &harness, &interrupt)?;
        Ok(interrupt.signal().map_or_else(|| self.code(&report), exit::interrupted))
    }

    /// Whether the screen must not name some tests.
    fn hides_tests(&self) -> bool {
        self.outputs.has_public_log() && !self.base.hidden.is_empty()
    }

    /// How progress is shown. It names tests and their failures.
    fn progress(&self) -> ProgressMode {
        if self.hides_tests() { ProgressMode::None } else { self.base.progress }
    }

    /// Builds the submission and its judge.
    fn build(&self, is_graded: bool, interrupt: &Interrupt) -> Result<Harness> {
        let Self { plan: Plan { source, tests, marking, .. }, base, .. } = *self;
        let needs =
            Needs { suites: &|all| tests.selection.ids(all), isolation: tests.world.isolation };
        if is_graded {
            return build::harness_for_points(source, needs, base, interrupt)
                .map_err(|stop| autograder::blame(stop, source, base, interrupt));
        }
        build::check_names(source, base, interrupt, |all| tests.selection.check(all))?;
        // The points that there are must not depend on what happens to be built.
        if marking.is_set {
            return build::harness_for(source, needs, base, interrupt);
        }
        let build = |needs| {
            build::harness_with(source, needs, &tests.selection, base, interrupt, |all| {
                tests.selection.is_within(all)
                    && tests.world.limits.check(all).and(marking.check(all)).is_ok()
            })
        };
        let first = build(needs)?;
        let is_put_off =
            (needs.isolation, first.isolation) == (Isolation::Auto, Some(Isolation::Full));
        if !is_put_off || self.plan.no_run || self.plan.session_time.is_some() {
            return Ok(first);
        }
        let session = Grading::new(tests, source, &first, base)?.session();
        let Some(saving) = probe::saving(&session, interrupt.cancel()) else { return Ok(first) };
        if !build::suites_pay_after(saving, base, interrupt)? {
            return Ok(first);
        }
        if base.detail != Detail::Failures {
            terminal::tell(
                "each test passes its first simulated run\nnote: you make enough runs that one \
                 build of the suites saves time; --isolation full skips it\n",
            );
        }
        let joined = build(Needs { isolation: Isolation::None, ..needs })?;
        Ok(Harness { isolation: Some(Isolation::Auto), ..joined })
    }

    /// Finds out before anything is built whether points can be given, and the part be written.
    fn check_before_build(&self) -> Result<()> {
        if self.outputs.gives_points() {
            self.plan.marking.check_count(self.plan.tests.count)?;
            self.plan.tests.check_whole()?;
        }
        if self.outputs.gives_points() || self.plan.part.is_some() {
            machine::check_jobs(self.plan.tests.jobs.simulated())?;
        }
        if let Some(part) = &self.plan.part {
            // What stands there stays until it is replaced.
            Writer::open(part).map_err(exit::write_failed)?;
        }
        Ok(())
    }

    /// The report with points, where they are wanted.
    fn marked(&self, mut report: Report) -> Report {
        if self.outputs.gives_points() || self.plan.marking.is_set {
            self.outputs.mark(&mut report, &self.plan.marking);
        }
        report
    }

    /// Makes the runs, keeps timelines of some that failed, and returns the report.
    fn report(
        &self,
        grading: Grading<'_>,
        about: reports::Session,
        logs: Logs,
        interrupt: &Interrupt,
    ) -> Report {
        let session = grading.session();
        if self.base.detail != Detail::Failures && !self.hides_tests() {
            let screen = self.outputs.screen();
            let heading = heading(&session, &grading, &about);
            // Whether the screen takes anything is seen at the end, when the results are safe.
            let _ = screen.print(&screen.wrapped(&heading));
        }
        let shares = Shares::new(session.jobs.shares());
        let mut reporter = ProgressReporter::new(self.progress());
        let (cancel, deadline) = (interrupt.cancel(), grading.deadline);
        let folder = logs.folder().to_owned();
        let (holder, aftermath) = (shares.join(), interrupt.cancel_aftermath());
        let mut report = grading.report(&session, about, logs, &holder, cancel, &mut reporter);
        let time = self.plan.session_time.unwrap_or(crate::workers::SUBMISSION_TIME);
        let budget =
            if self.outputs.gives_points() { Budget::for_platform } else { Budget::for_review };
        let budget = self.plan.confirms.then(|| budget(time));
        let real_clock =
            RealClock { session: &session, holder: &holder, cancel: aftermath, budget };
        deadline::keep(deadline, aftermath, || {
            real_clock.settle(&mut report, self.base.settings.go.disputes, &mut reporter);
        });
        let mut report = self.marked(report);
        let loses = report.score.as_ref().is_some_and(|it| it.score.points < it.score.of);
        // On a platform nobody can be asked, so the student is told which files counted.
        if loses {
            let untested = intake::strays::note_on_untested(&self.plan.source);
            for note in self.plan.notes.iter().chain(&untested) {
                report.add_note(note, reports::remarks::Subject::Files);
            }
        }
        let mut activity = Activity::new("recording some runs for the report".to_owned());
        activity.waits("each is made once more");
        deadline::keep(deadline, aftermath, || {
            timelines::keep(&mut report, &session, &folder, aftermath);
        });
        report
    }

    /// Shows the report and writes it wherever it is wanted.
    fn deliver(
        &self,
        report: &Report,
        part: Option<PartFile>,
        harness: &Harness,
        interrupt: &Interrupt,
    ) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let is_over = interrupt.signal().is_none();
        let suites = &harness.catalogue.suites;
        let in_go = plan
            .source
            .go()
            .and_then(|lab| next_step::in_go(report, &harness.catalogue, &lab.folder));
        let next = in_go.or_else(|| {
            terminal::is_watched().then(|| next_step::after(report, plan.tests.count, suites))
        });
        let next = next.filter(|_| is_over && base.detail != Detail::Failures);
        let next = Screen::Stderr.wrapped(&next.unwrap_or_default());
        let written = outputs.write(report, &plan.marking);
        // A session without a run says nothing of any test, and would hide the one before.
        let is_kept =
            part.is_none() && plan.is_kept && report.totals.runs > 0 && keep(report, base);
        let shown = self.show(&outputs.for_screen(report, &plan.marking), is_kept, &next);
        if let (Some(part), Some(path)) = (part, &plan.part) {
            // A part without an end tells `grader merge` that its runs are incomplete.
            if is_over {
                part.end(report)?;
            }
            let (shard, path) = (plan.tests.shard, path.display());
            terminal::tell(&format!("the runs of shard {shard} are in {path}\n"));
        }
        written.and(shown)?;
        // Only the full report lists them, and they decide the exit code.
        let absent = report.totals.absent;
        if base.detail == Detail::Failures && plan.tests.selection.is_named() && absent > 0 {
            terminal::warn(&format!("named, but not in this package: {}", plural(absent, "test")));
        }
        terminal::tell(&next);
        Ok(())
    }

    /// Prints the report so that the text `next` has room below it.
    fn show(&self, report: &Report, is_kept: bool, next: &str) -> Result<()> {
        let Self { plan, base, outputs } = *self;
        let screen = outputs.screen();
        // A log may be read on another machine, which has neither this folder nor this history.
        let folder = current_folder().ok().filter(|_| screen.is_terminal());
        let is_found_from = |folder: &Path| {
            let latest =
                base.history().ok().and_then(|store| store.of_folder(folder).into_iter().next());
            latest
                .is_some_and(|entry| entry.path == report.submission.path.as_ref().map(Into::into))
        };
        let mut layout = Layout::default();
        layout.fail_fast = plan.tests.fail_fast;
        layout.folder = folder.as_deref();
        layout.is_latest = is_kept
            && report.totals.failed_runs > 0
            && base.has_usual_history()
            && layout.folder.is_some_and(is_found_from);
        let gap = if base.detail == Detail::Failures { "" } else { "\n" };
        let above = if layout.fail_fast && !gap.is_empty() { HEADING_ROWS } else { 0 };
        let text = screen.render_in(report, base.detail, layout, above + next.lines().count());
        screen.print(&format!("{gap}{text}"))
    }

    /// The exit code of a session that nobody has stopped.
    fn code(&self, report: &Report) -> u8 {
        match self.plan.part {
            // Whoever merges it judges it, with all other runs.
            Some(_) if report.interrupted => exit::UNDETERMINED,
            Some(_) => exit::PASSED,
            None => code(report, self.plan.tests.selection.is_named()),
        }
    }
}

/// Begins the file with the runs of a shard. Returns none, and says so, if the file has all runs
/// already: it may be from an earlier try.
fn begin_part(
    path: &Path,
    grading: &Grading<'_>,
    about: &reports::Session,
) -> Result<Option<PartFile>> {
    let shard = grading.plan.shard;
    let plan = grading.all_shards();
    let is_there = path.metadata().is_ok_and(|file| file.len() > 0);
    let opened = Part::open(path);
    if let (true, Err(error)) = (is_there, &opened) {
        return Err(Stop::usage(format!("{error}; delete it, or name another file with --part")));
    }
    if let Ok((part, before)) = opened {
        let is_same = |before| before == plan && part.session.seed == about.seed;
        if part.shard != shard || !part.plan(&before).is_ok_and(is_same) {
            let path = path.display();
            return Err(Stop::usage(format!(
                "{path} has other runs than these; delete it, or name another file with --part"
            )));
        }
        if part.is_whole() {
            let path = path.display();
            terminal::tell(&format!(
                "the runs of shard {shard} are in {path} already; delete it to make them again\n"
            ));
            return Ok(None);
        }
    }
    let head = Head { schema: part::SCHEMA.to_owned(), shard, session: about.clone() };
    PartFile::begin(path, &head, &plan).map(Some)
}

/// Keeps the session for later. Returns whether that worked; an error is only a warning.
pub(super) fn keep(report: &Report, base: &Base) -> bool {
    let kept = base.history().map_err(|stop| stop.message).and_then(|store| {
        let place = store.folder().display().to_string();
        store.keep(report).map_err(|error| format!("{place}: {error}"))
    });
    if let Err(why) = &kept {
        terminal::warn(&format!("the session is not kept in the history: {why}"));
    }
    kept.is_ok()
}

/// Does what `action` says when no test matches. Any other error stays an error.
fn excused(stop: Stop, action: NoTests) -> Result<u8> {
    match action {
        NoTests::Pass if stop.code == NO_TESTS => Ok(exit::PASSED),
        NoTests::Warn if stop.code == NO_TESTS => {
            terminal::warn(&stop.message);
            Ok(exit::PASSED)
        }
        _ => Err(stop),
    }
}

/// The line that says what is about to be run. It names the seed, so that it is known whatever
/// happens.
fn heading(session: &Session, grading: &Grading<'_>, about: &reports::Session) -> String {
    let suites = grading.suites.iter().filter(|suite| suite.implemented);
    let tests: usize = suites.map(|suite| suite.tests.len()).sum();
    let clock = clocks(session.tests.iter().map(|test| test.clock), about.clock);
    let isolation = about.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
    let isolation = isolation.map(|it| format!(", isolation {it}")).unwrap_or_default();
    let shard = match session.shard {
        Shard::ALL => String::new(),
        shard => format!(", of which {} in shard {shard}", count(session.all_planned())),
    };
    format!(
        "{}: {}, {} each{shard}, {} at a time, {clock} clock{isolation}, seed {}\n",
        grading.harness.catalogue.submission,
        plural(tests as u64, "test"),
        plural(session.count, "run"),
        session.at_a_time(),
        Seed(session.seed),
    )
}

/// The exit code that a report deserves.
pub(super) fn code(report: &Report, is_named: bool) -> u8 {
    let totals = &report.totals;
    let too_slow = report.iterations.iter().any(|all| all.over > 0);
    let standing = |verdict| report.tests().any(|it| it.verdict == verdict && !it.is_passed());
    let is_disputed = report.tests().any(TestReport::is_disputed);
    if standing(TestVerdict::Fail)
        || too_slow
        || (is_named && totals.not_implemented + totals.absent > 0)
    {
        exit::TESTS_FAILED
    } else if standing(TestVerdict::Flaky) {
        exit::FLAKY
    } else if totals.undetermined > 0 || is_disputed || report.interrupted {
        exit::UNDETERMINED
    } else {
        exit::PASSED
    }
}

/// A folder of this session's own, in the toolkit's target folder; where there is none, in the
/// system's folder for temporary files.
fn fresh_log_folder(base: &Base) -> PathBuf {
    let folder = base.toolkit().map_or_else(|_| std::env::temp_dir(), |toolkit| toolkit.target());
    let now = jiff::Zoned::now().strftime("%Y-%m-%d-%H%M%S").to_string();
    folder.join("grader").join("logs").join(format!("{now}-{}", std::process::id()))
}
