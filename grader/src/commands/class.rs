//! `grader class`.

use std::collections::BTreeSet;
use std::env;
use std::fmt::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use protocol::Catalogue;
use reports::class;
use reports::counts::SuiteCounts;
use reports::terminal::Options;
use reports::units::plural;
use reports::{Aggregate, Shard};
use runner::shares::Shares;

use crate::build::go::GoBuilder;
use crate::build::prebuilt::{BuildFor, Prebuilt};
use crate::build::rust::RustBuilder;
use crate::build::servers;
use crate::class::choice::Choice;
use crate::class::commits;
use crate::class::entry::Entry;
use crate::class::folders::ReportFolders;
use crate::class::grade::{Job, SubmissionGrader};
use crate::class::journal::{Journal, Terms};
use crate::class::merge::{self, OtherResults};
use crate::class::overview;
use crate::class::places::Places;
use crate::class::plan::ClassPlan;
use crate::class::progress;
use crate::class::recheck;
use crate::class::rescore;
use crate::class::roster::Roster;
use crate::class::state::{self, GradingState};
use crate::class::summary;
use crate::class::upgrade;
use crate::class::writer::ReportWriter;
use crate::cli::values::Seed;
use crate::cli::{ClassArgs, Gradebook};
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop, WRITE_FAILED};
use crate::intake::finder::Lab;
use crate::plan::Base;
use crate::plan::select::labs_of;
use crate::plan::submission::Source;
use crate::plan::toolkit::Toolkit;
use crate::proof::Proof;
use crate::session::about;
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::workers::environment::{Builder, Environment};
use crate::workers::{self, Message, Turn, WorkerPool};

/// Grades what is not graded yet, and sums up.
pub(crate) fn class(args: ClassArgs, mut base: Base) -> Result<u8> {
    base.settings.go.overrule(&args.go);
    base.settings.starter = args.starter.starter.clone().or(base.settings.starter.take());
    let start = Instant::now();
    let no_run = args.tests.no_run;
    let mut plan = ClassPlan::new(args, &base.settings)?;
    let mut roster = members(&plan)?;
    warn_of_servers(&roster.entries, &base);
    let folders = ReportFolders::prepare(&plan.out)?;
    let interrupt = Interrupt::listen()?;

    let (lab, toolkit) = (plan.intake.finder.lab.clone(), base.toolkit()?);
    let mut prebuilt = None;
    let builder = builder(&lab, &base, &toolkit, &mut prebuilt, &interrupt)?;
    let catalogue = builder.suites()?;
    plan.marking.check(&catalogue)?;
    if no_run {
        return Choice::new(&plan, &roster.entries).map(|_| PASSED);
    }
    let of = points(&plan, &catalogue)?;
    let (mut journal, others) = open_journals(&mut plan, &builder, &mut roster, &folders)
        .inspect_err(|_| folders.withdraw())?;
    let of = upgrade::full_score(&journal, &plan.marking.scheme).unwrap_or(of);
    let places = places(&plan, &roster, &toolkit);
    let (writer, rescored) = update_earlier_grades(
        &plan,
        (&folders, &places),
        of,
        &mut roster.entries,
        &mut journal,
        others,
    )?;
    let entries = &roster.entries;
    let choice = Choice::new(&plan, entries)?;
    choice.reopen(&mut journal)?;
    let environment = Environment { base: &base, builder, interrupt: &interrupt };
    let chosen = choice.among(&entries.iter().collect::<Vec<_>>());
    recheck::all(&chosen, &plan, &environment, &mut journal)?;
    merge::share_with_partners(entries, &writer, &mut journal)?;

    let open = ungraded(&plan, entries, &journal);
    let waiting = upgrade::gradable(&journal, choice.among(&open));
    if waiting.iter().any(|entry| entry.package.is_ok()) {
        let (tests, scheme, time) = (&plan.tests, &plan.marking.scheme, plan.submission_time);
        Proof { environment: &environment, catalogue: &catalogue, tests, scheme, time }.check()?;
    }
    let numbers = Numbers { entries: entries.len(), open: open.len(), waiting: waiting.len() };
    Screen::Stdout.print(&heading(&plan, &numbers, rescored))?;
    let grader = SubmissionGrader { plan: &plan, environment, writer };
    let trouble = grade_all(&grader, &waiting, start, &mut journal);
    merge::share_with_partners(entries, &grader.writer, &mut journal)?;

    write_summary(&plan, &roster, &journal, &folders)?;
    let left = choice.among(&ungraded(&plan, entries, &journal));
    let code = if left.is_empty() { PASSED } else { CLASS_UNFINISHED };
    Ok(interrupt.signal().map_or_else(|| trouble.unwrap_or(code), exit::interrupted))
}

/// The folders of this machine that the reports on a submission may name.
fn places(plan: &ClassPlan, roster: &Roster, toolkit: &Toolkit) -> Places {
    let course =
        if let Lab::Go(course) = &plan.intake.finder.lab { Some(&course.folder) } else { None };
    let class = [&roster.download.folder, &plan.out].into_iter().chain(course).cloned();
    let ours = [plan.intake.workspace.path(), toolkit.root()].map(Path::to_owned);
    let machine = [Some(toolkit.target()), env::home_dir(), Some(env::temp_dir())];
    Places::new(class.chain(ours).chain(machine.into_iter().flatten()))
}

/// Says so where the machine cannot keep the servers of a submission apart.
fn warn_of_servers(entries: &[Entry], base: &Base) {
    let has_servers = |entry: &Entry| matches!(entry.package, Ok(Source::Command(_)));
    if entries.iter().any(has_servers)
        && let Some(why) = servers::not_apart(&base.sandbox)
    {
        terminal::warn(&why);
    }
}

/// Builds what submissions are linked to, which stays in `prebuilt`.
fn builder<'a>(
    lab: &'a Lab,
    base: &'a Base,
    toolkit: &'a Toolkit,
    prebuilt: &'a mut Option<Prebuilt>,
    interrupt: &'a Interrupt,
) -> Result<Builder<'a>> {
    if let Lab::Go(course) = lab {
        course.remark().iter().for_each(|remark| crate::terminal::warn(remark));
        return Ok(Builder::Go(GoBuilder::new(base, false, interrupt, false)?, course));
    }
    let settings = &base.settings.build;
    let built = Prebuilt::build(BuildFor::Submissions(&[]), toolkit, settings, interrupt)?;
    let prebuilt = prebuilt.insert(built);
    Ok(Builder::Rust(RustBuilder::quiet(toolkit, prebuilt, base, settings, interrupt)))
}

/// Brings what was graded before up to date with the settings and with what `others` have graded.
/// Returns who writes reports from now on, and how many submissions have other points now.
fn update_earlier_grades<'a>(
    plan: &'a ClassPlan,
    (folders, places): (&'a ReportFolders, &'a Places),
    of: f64,
    entries: &mut [Entry],
    journal: &mut Journal,
    others: Vec<OtherResults>,
) -> Result<(ReportWriter<'a>, u64)> {
    for others in &others {
        others.keep_gone(entries, plan, folders, journal)?;
    }
    if plan.list.is_none() {
        for entry in entries.iter_mut() {
            entry.remember(journal);
        }
    }
    let rules = plan.rules(entries, journal, &BTreeSet::new())?;
    commits::choose(entries, plan, &rules, journal)?;
    rules.check(entries, journal, of)?;
    let outdated = state::outdated(entries, journal);
    let writer = |rules| {
        let (marking, html, time_zone) = (&plan.marking, plan.html, plan.time_zone());
        ReportWriter { marking, html, folders, of, rules, time_zone, places }
    };
    let (writer, of_earlier) = (writer(rules), writer(plan.rules(entries, journal, &outdated)?));
    let rescored = rescore::all(&writer, &of_earlier, &outdated, entries, journal)?;
    for others in others {
        others.take_over(entries, &writer, journal)?;
    }
    Ok((writer, rescored))
}

/// The journal of the class, whose seed counts from now on, and what other machines have graded. It
/// is begun, or belongs to an earlier session on the same terms.
fn open_journals(
    plan: &mut ClassPlan,
    builder: &Builder<'_>,
    roster: &mut Roster,
    folders: &ReportFolders,
) -> Result<(Journal, Vec<OtherResults>)> {
    let mut terms = Terms::new(plan.tests.seed, plan.terms(builder)?);
    let mut others = Vec::new();
    for folder in &plan.merge {
        others.push(OtherResults::read(folder, &mut terms, plan.seed_given)?);
        plan.seed_given = true;
    }
    let journal = Journal::open(folders.folder(), &mut terms, plan.seed_given)?;
    plan.tests.seed = terms.seed;
    roster.keep_ids(&journal);
    if !plan.accept_missing {
        state::check_graded(&roster.entries, &journal, &plan.intake.path)?;
    }
    Ok((journal, others))
}

/// Writes and shows what became of the class so far.
fn write_summary(
    plan: &ClassPlan,
    roster: &Roster,
    journal: &Journal,
    folders: &ReportFolders,
) -> Result<()> {
    let summary = summary::of(plan, roster, journal);
    summary::write(&summary, folders, plan.html)?;
    let options = Options { width: Screen::Stdout.width(), color: true };
    let out = folders.folder().display();
    Screen::Stdout.print(&format!(
        "\n{}reports, summary.csv and summary.json in {out}\n",
        class::to_text(&summary, options)
    ))?;
    // An export that is there stays true, whoever calls.
    let is_wanted = |it: &Gradebook| {
        let is_there = folders.folder().join(it.file()).is_file() && it.check(&summary).is_ok();
        is_there || (plan.exports.contains(it) && plan.shard == Shard::ALL)
    };
    Gradebook::ALL.into_iter().filter(is_wanted).try_for_each(|it| it.write(&summary, folders))
}

/// Reads the class, says how, and refuses what would fail only after all the runs.
fn members(plan: &ClassPlan) -> Result<Roster> {
    let roster = Roster::read(&plan.intake, plan.list.as_ref())?;
    if !plan.accept_missing {
        state::check_roster(&roster, plan.list.as_ref(), &plan.intake.path)?;
    }
    if !plan.exports.is_empty() {
        let rows = roster.entries.iter().map(|entry| entry.blank(0.0)).collect();
        let class = summary::with_rows(plan, &roster, rows);
        plan.exports.iter().try_for_each(|gradebook| gradebook.check(&class))?;
    }
    overview::print(plan, &roster)?;
    overview::warn(plan, &roster);
    Ok(roster)
}

/// The submissions that are still to be graded.
fn ungraded<'a>(plan: &ClassPlan, entries: &'a [Entry], journal: &Journal) -> Vec<&'a Entry> {
    let is_open = |entry: &&Entry| GradingState::of(entry, journal, plan.accept_missing).is_open();
    entries.iter().filter(is_open).collect()
}

/// Grades `waiting`, in a session that began at `start`. Returns the exit code of the first
/// problem, if there was one.
fn grade_all(
    grader: &SubmissionGrader<'_>,
    waiting: &[&Entry],
    start: Instant,
    journal: &mut Journal,
) -> Option<u8> {
    let shares = &Shares::new(grader.plan.tests.jobs.shares());
    let deadline = grader.plan.deadline.map(|time| start + time);
    let mode = grader.environment.base.progress;
    let mut works = BTreeSet::new();
    // One of a group is graded for all.
    let leaders = waiting.iter().filter(|entry| entry.work().is_none_or(|work| works.insert(work)));
    let mut jobs: Vec<Job<'_>> = leaders.map(|entry| Job { entry, best: None }).collect();
    let shown =
        terminal::Progress::new(mode, Some(jobs.len() as u64), &terminal::counter("graded"));
    let interrupt = grader.environment.interrupt;
    let time = grader.plan.submission_time;
    let workers = WorkerPool { interrupt, shares, time, at_once: workers::at_once(), deadline };
    let grade = |job: &Job<'_>, turn: Turn<'_>| grader.grade(job, turn);
    let mut trouble = None;
    while !jobs.is_empty() {
        let round = std::mem::take(&mut jobs);
        workers.each(&round, grade, |message| match message {
            Message::Begun(job) if job.best.is_none() => shown.message(job.entry.id.clone()),
            Message::Begun(_) => {}
            Message::Ended(job, outcome) => {
                if let Some(rest) = (*outcome).as_ref().ok().and_then(|done| grader.rest(job, done))
                {
                    return jobs.push(rest);
                }
                match (*outcome).and_then(|done| journal.add(done.clone()).map(|()| done)) {
                    Ok(done) => shown.done(&progress::line(&done.row)),
                    Err(_) if interrupt.signal().is_some() => {}
                    Err(stop) => {
                        shown.line(&format!("not graded: {}: {}", job.entry.id, stop.message));
                        let code =
                            if stop.code == WRITE_FAILED { WRITE_FAILED } else { CLASS_UNFINISHED };
                        trouble.get_or_insert(code);
                    }
                }
            }
        });
    }
    trouble
}

/// Points that there are for a submission.
fn points(plan: &ClassPlan, catalogue: &Catalogue) -> Result<f64> {
    plan.tests.world.limits.check(catalogue)?;
    let selection = &plan.tests.selection;
    let suites = selection.apply(catalogue)?;
    let is_meant = selection.is_limited() || upgrade::is_version_1(&plan.out);
    if let ([first, _, ..], false) = (&labs_of(&suites)[..], is_meant) {
        return Err(Stop::usage(format!(
            "points would be given for all labs: {}; name those that were handed in, as in `grader \
             class {} {first}`",
            labs_of(&suites).join(", "),
            plan.intake.path.display()
        )));
    }
    let about = reports::Session {
        tool: about::tool(),
        seed: plan.tests.seed,
        clock: plan.tests.world.clock,
        policy: plan.tests.world.policy,
        submission: reports::Submission { name: catalogue.submission.clone(), path: None },
        started: Timestamp::now(),
        logs: None,
        sandbox: None,
        notes: Vec::new(),
    };
    let nothing = Aggregate::new(suites, plan.tests.count).report(&about, Duration::ZERO, false);
    let of = plan.marking.scheme.score(&SuiteCounts::of(&nothing)).of;
    if of > 0.0 { Ok(of) } else { Err(Stop::usage("the selected tests are worth no points")) }
}

/// Numbers of submissions.
struct Numbers {
    /// All submissions.
    entries: usize,
    /// Submissions that are not graded yet.
    open: usize,
    /// Of those, the submissions that are graded now.
    waiting: usize,
}

/// The lines that say what is about to be done, and what was done without a run.
fn heading(plan: &ClassPlan, numbers: &Numbers, rescored: u64) -> String {
    let Numbers { entries, open, waiting } = *numbers;
    let mut done = match entries - open {
        0 => String::new(),
        done => format!(", {done} of them graded before"),
    };
    if waiting < open {
        let _ = write!(done, ", {} left for later", open - waiting);
    }
    let rescored = match rescored {
        0 => String::new(),
        some => format!(
            "{} scored again with the new settings, without running anything\n",
            plural(some, "submission")
        ),
    };
    let (count, seed) = (plan.tests.count, Seed(plan.tests.seed));
    let at_once = workers::at_once();
    format!(
        "{}{done}; {} of each test, {} at a time, seed {seed}\n{rescored}",
        plural(entries as u64, "submission"),
        plural(count, "run"),
        plural(at_once as u64, "submission"),
    )
}
