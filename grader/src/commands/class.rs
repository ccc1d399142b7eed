//! `grader class`.

use std::collections::BTreeSet;
use std::env;
use std::fmt::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use go_labs::CourseTests;
use jiff::Timestamp;
use protocol::Catalogue;
use reports::class;
use reports::counts::SuiteCounts;
use reports::terminal::Options;
use reports::units::plural;
use reports::{Aggregate, Shard};
use runner::shares::Shares;

use crate::build::prebuilt::{BuildFor, Prebuilt};
use crate::build::rust::RustBuilder;
use crate::build::servers;
use crate::class::Entry;
use crate::class::Roster;
use crate::class::choice::Choice;
use crate::class::export;
use crate::class::folders::ReportFolders;
use crate::class::grade::{Job, SubmissionGrader};
use crate::class::grades::Grades;
use crate::class::journal::{self, Journal, Terms};
use crate::class::merge::{self, OtherResults};
use crate::class::overview;
use crate::class::places::Places;
use crate::class::plan::ClassPlan;
use crate::class::progress::{self, UnderWay};
use crate::class::recheck;
use crate::class::rescore;
use crate::class::review::Review;
use crate::class::state::{self, GradingState};
use crate::class::summary;
use crate::class::upgrade;
use crate::class::writer::ReportWriter;
use crate::cli::ClassArgs;
use crate::cli::values::Seed;
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop, WRITE_FAILED};
use crate::intake::finder::Lab;
use crate::plan::Base;
use crate::plan::select::labs_of;
use crate::plan::toolkit::Toolkit;
use crate::proof::Proof;
use crate::session::about;
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};
use crate::workers::environment::{Builder, Environment};
use crate::workers::{self, Message, Turn, WorkerPool};
use classroom::adjustment::Rules;
use classroom::commits;
use classroom::entry::mark_reassigned;

/// Grades what is not graded yet, and sums up.
pub(crate) fn class(args: ClassArgs, mut base: Base) -> Result<u8> {
    let go = &mut base.settings.go;
    go.tests = args.go.tests.clone().or_else(|| go.tests.take());
    go.race = args.go.race.unwrap_or(go.race);
    base.settings.starter = args.starter.starter.clone().or(base.settings.starter.take());
    let start = Instant::now();
    let no_run = args.tests.no_run;
    let mut plan = ClassPlan::new(args, &base.settings)?;
    let mut roster = members(&plan)?;
    warn_of_servers(&roster.entries, &base);
    let has_questions = no_run && show_questions(&mut plan, &mut roster)?;
    let folders = ReportFolders::prepare(&plan.out)?;
    let interrupt = Interrupt::listen()?;

    let (lab, toolkit) = (plan.intake.finder.lab.clone(), base.toolkit()?);
    let mut prebuilt = None;
    let builder = builder(&lab, &base, &toolkit, &mut prebuilt, &interrupt)?;
    let catalogue = builder.suites()?;
    plan.marking.check(&catalogue)?;
    if no_run {
        return Choice::new(&plan, &roster.entries)
            .map(|_| if has_questions { CLASS_UNFINISHED } else { PASSED });
    }
    let of = points(&plan, &catalogue)?;
    let (mut journal, others) = open_journals(&mut plan, &builder, &mut roster, &folders)
        .inspect_err(|_| folders.withdraw())?;
    let of = upgrade::full_score(&journal, &plan.marking.scheme).unwrap_or(of);
    let places = places(&plan, &roster, &toolkit);
    for others in &others {
        others.keep_gone(&roster.entries, &plan, &folders, &mut journal)?;
    }
    let rules = settle(&mut plan, &mut roster.entries, &journal)?;
    rules.check(&roster.entries, &*journal, of)?.iter().for_each(|warning| terminal::warn(warning));
    let review = Review::new(&roster.entries, &rules, &plan.intake.answers);
    let (writer, rescored) = update_earlier_grades(
        &plan,
        (&folders, &places, &review),
        (of, rules),
        &roster.entries,
        &mut journal,
        others,
    )?;
    let entries = &roster.entries;
    let choice = Choice::new(&plan, entries)?;
    choice.reopen(&mut journal)?;
    let environment = Environment { base: &base, builder, interrupt: &interrupt };
    let chosen = choice.among(&entries.iter().collect::<Vec<_>>());
    for entry in chosen.iter().filter(|_| journal.other_grader().is_none()).collect::<Vec<_>>() {
        if journal.get(&entry.id).is_some_and(|done| review.is_undetermined(done)) {
            journal.reopen(&entry.id)?;
        }
    }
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
    let grader =
        SubmissionGrader { plan: &plan, environment, writer, under_way: UnderWay::default() };
    let trouble = grade_all(&grader, &waiting, start, &mut journal);
    merge::share_with_partners(entries, &grader.writer, &mut journal)?;

    let mut summary = summary::of(&plan, &roster, &journal, &review);
    write_summary(&plan, &mut summary, &folders)?;
    let left = choice.among(&ungraded(&plan, entries, &journal));
    // A shard leaves the questions to the call that merges, so that no scheduler repeats it.
    let is_held = |it: &&Entry| !review.open(&it.id, journal.get(&it.id)).is_empty();
    let has_questions = plan.shard == Shard::ALL && chosen.iter().any(is_held);
    let code = if left.is_empty() && !has_questions { PASSED } else { CLASS_UNFINISHED };
    Ok(interrupt.signal().map_or_else(|| trouble.unwrap_or(code), exit::interrupted))
}

/// The folders of this machine that the reports on a submission may name.
fn places(plan: &ClassPlan, roster: &Roster, toolkit: &Toolkit) -> Places {
    let course = plan.intake.finder.lab.course().map(|course| &course.folder);
    let class = [&roster.download.folder, &plan.out].into_iter().chain(course).cloned();
    let ours = [plan.intake.workspace.path(), toolkit.root()].map(Path::to_owned);
    let machine = [Some(toolkit.target()), env::home_dir(), Some(env::temp_dir())];
    Places::new(class.chain(ours).chain(machine.into_iter().flatten()))
}

/// Says so where the machine cannot keep the servers of a submission apart.
fn warn_of_servers(entries: &[Entry], base: &Base) {
    let has_servers = |entry: &Entry| matches!(&entry.package, Ok(it) if it.servers().is_some());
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
    if let Some(course) = lab.course() {
        course.left_out.iter().for_each(|remark| crate::terminal::warn(remark));
        return Ok(Builder::Go(CourseTests { course, builder: base.go(false, interrupt, false)? }));
    }
    let settings = &base.settings.build;
    let built = Prebuilt::build(BuildFor::Submissions(&[]), toolkit, settings, interrupt)?;
    let prebuilt = prebuilt.insert(built);
    Ok(Builder::Rust(RustBuilder::quiet(toolkit, prebuilt, base, settings, interrupt)))
}

/// Chooses commits and raises the questions about times, and stores the answers of this call.
/// Returns the rules for late work and exceptions.
fn settle(plan: &mut ClassPlan, entries: &mut [Entry], grades: &Grades) -> Result<Rules> {
    if plan.list.is_none() {
        for entry in entries.iter_mut() {
            entry.remember(grades);
        }
    }
    let rules = plan.rules(entries, grades, &BTreeSet::new())?;
    commits::choose(entries, &plan.intake, &rules, grades, &format!("{:?}", plan.marking.scheme))?;
    mark_reassigned(entries, grades);
    let answers = &mut plan.intake.answers;
    rules.ask(entries, answers);
    // An answer counts only if its question was asked in this call.
    grades.all().flat_map(|done| &done.questions).for_each(|it| drop(answers.choice(it)));
    answers.keep(&plan.out)?;
    Ok(rules)
}

/// Shows the open questions without building anything, and returns whether there are any.
fn show_questions(plan: &mut ClassPlan, roster: &mut Roster) -> Result<bool> {
    let grades = journal::peek(&plan.out)?;
    roster.keep_ids(&grades);
    let rules = settle(plan, &mut roster.entries, &grades)?;
    let review = Review::new(&roster.entries, &rules, &plan.intake.answers);
    let row = |entry: &Entry| {
        let done = grades.get(&entry.id).filter(|done| done.digest == entry.digest);
        review.hold(entry.blank(0.0), &entry.id, done)
    };
    let class = summary::with_rows(plan, roster, roster.entries.iter().map(row).collect());
    let options = Options { width: Screen::Stdout.width(), color: true };
    let text = class::questions_to_text(&class, options);
    Screen::Stdout.print(&text).map(|()| !text.is_empty())
}

/// Brings what was graded before up to date with the settings and with what `others` have graded.
/// Returns who writes reports from now on, and how many submissions have other points now.
fn update_earlier_grades<'a>(
    plan: &'a ClassPlan,
    (folders, places, review): (&'a ReportFolders, &'a Places, &'a Review<'a>),
    (of, rules): (f64, Rules),
    entries: &[Entry],
    journal: &mut Journal,
    others: Vec<OtherResults>,
) -> Result<(ReportWriter<'a>, u64)> {
    let outdated = state::outdated(entries, journal);
    let writer = |rules| {
        let (marking, html, time_zone) = (&plan.marking, plan.html, plan.time_zone());
        ReportWriter { marking, html, folders, of, rules, review, time_zone, places }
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
    roster.keep_ids(&*journal);
    if !plan.accept_missing {
        state::check_graded(&roster.entries, &journal, &plan.intake.path)?;
    }
    Ok((journal, others))
}

/// Writes and shows what became of the class so far.
fn write_summary(
    plan: &ClassPlan,
    summary: &mut class::Class,
    folders: &ReportFolders,
) -> Result<()> {
    summary::write(summary, folders, plan.html)?;
    let options = Options { width: Screen::Stdout.width(), color: true };
    let out = folders.folder().display();
    Screen::Stdout.print(&format!(
        "\n{}reports, summary.csv and summary.json in {out}\n",
        class::to_text(summary, options)
    ))?;
    export::write(if plan.shard == Shard::ALL { &plan.exports } else { &[] }, summary, folders)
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
        plan.exports.iter().try_for_each(|gradebook| gradebook.export(&class).map(drop))?;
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
            Message::Quiet => {
                let line = grader.under_way.line();
                if !line.is_empty() {
                    shown.heartbeat(|| format!("under way: {line}"));
                    shown.message(line);
                }
            }
            Message::Ended(job, outcome) => {
                if let Some(rest) = (*outcome).as_ref().ok().and_then(|done| grader.rest(job, done))
                {
                    return jobs.push(rest);
                }
                match (*outcome).and_then(|done| journal.add(done.clone()).map(|()| done)) {
                    Ok(done) => {
                        let row =
                            grader.writer.review.hold(done.row.clone(), &job.entry.id, Some(&done));
                        shown.done(&progress::line(&row));
                    }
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
        submission: reports::SubmissionInfo { name: catalogue.submission.clone(), path: None },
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
