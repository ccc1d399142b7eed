//! One call for a class: from its roster and its journal to the summary and the exports.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use classroom::adjustment::Rules;
use classroom::alternatives::apply_own_times;
use classroom::commits;
use classroom::entry::mark_reassigned;
use jiff::Timestamp;
use protocol::Catalogue;
use reports::class::{self, Class, Topic};
use reports::counts::SuiteCounts;
use reports::terminal::Options;
use reports::units::plural;
use reports::{Aggregate, Shard};
use runner::shares::Shares;

use super::choice::Choice;
use super::examiner::Examiner;
use super::export::{self, Exports};
use super::folders::ReportFolders;
use super::grade::{Job, SubmissionGrader};
use super::grades::Grades;
use super::journal::{self, Journal, Terms};
use super::merge::{self, OtherResults};
use super::places::Places;
use super::plan::ClassPlan;
use super::progress::{self, UnderWay};
use super::review::Review;
use super::state::{self, GradingState};
use super::writer::ReportWriter;
use super::{
    Entry, Roster, alternatives, overview, plausibility, repairs, rescore, summary, take_over,
    upgrade,
};
use crate::cli::values::Seed;
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop, WRITE_FAILED};
use crate::session::about;
use crate::signals::Interrupt;
use crate::terminal::{self, ProgressMode, Screen};
use crate::workers::{self, Message, Turn, WorkerPool};
use grader_core::plan::select::labs_of;

/// All that a call needs besides its plan and its roster.
pub struct Call<'a> {
    pub examiner: &'a dyn Examiner,
    /// The suites that the examiner has.
    pub catalogue: &'a Catalogue,
    pub folders: &'a ReportFolders,
    pub interrupt: &'a Interrupt,
    pub progress: ProgressMode,
    /// The folders of this machine that reports may name, besides those of the class.
    pub places: Vec<PathBuf>,
    /// When the command began.
    pub start: Instant,
}

impl Call<'_> {
    /// Grades what is not graded yet, sums up, and returns the exit code.
    pub fn grade(&self, mut plan: ClassPlan, mut roster: Roster) -> Result<u8> {
        let Self { examiner, catalogue, folders, interrupt, .. } = *self;
        let of = points(&plan, catalogue)?;
        let (mut journal, others) = open_journals(&mut plan, examiner, &mut roster, folders)
            .inspect_err(|_| folders.withdraw())?;
        let of = upgrade::full_score(&journal, &plan.marking.scheme).unwrap_or(of);
        let places = &self.places(&plan, &roster);
        for others in &others {
            others.keep_gone(&roster, &plan, folders, &mut journal)?;
        }
        let rules = &settle(&mut plan, &mut roster.entries, &journal)?;
        plan.intake.workspace.take_inventory();
        let (plan, entries) = (&plan, &roster.entries);
        rules.check(entries, &*journal, of)?.iter().for_each(|warning| terminal::warn(warning));
        let (marking, html, time_zone) = (&plan.marking, plan.html, plan.time_zone());
        let review = &Review::new(plan, entries, rules, &journal);
        let writer = ReportWriter { marking, html, folders, of, rules, review, time_zone, places };
        let rescored = update_earlier_grades(plan, entries, &writer, &mut journal, others)?;

        let choice = Choice::new(plan, entries)?;
        choice.reopen(&mut journal)?;
        let chosen = choice.among(&entries.iter().collect::<Vec<_>>());
        for entry in chosen.iter().filter(|_| journal.other_grader().is_none()).collect::<Vec<_>>()
        {
            if journal.get(&entry.id).is_some_and(|done| review.is_undetermined(done)) {
                journal.reopen(&entry.id)?;
            }
        }
        examiner.recheck(&chosen, plan, &mut journal)?;
        merge::share_with_partners(entries, &writer, &mut journal)?;

        let open = ungraded(plan, entries, &journal);
        let waiting = upgrade::gradable(&journal, choice.among(&open));
        if waiting.iter().any(|entry| entry.package.is_ok())
            || !alternatives::untried(&chosen, review, &journal).is_empty()
        {
            examiner.prove(plan, catalogue)?;
        }
        let numbers = Numbers { entries: entries.len(), open: open.len(), waiting: waiting.len() };
        Screen::Stdout.print(&heading(plan, &numbers, rescored))?;
        let under_way = UnderWay::default();
        let grader = SubmissionGrader { plan, examiner, interrupt, writer, under_way };
        let workers = &WorkerPool {
            interrupt,
            shares: &Shares::new(plan.tests.jobs.shares()),
            time: plan.submission_time,
            at_once: workers::at_once(plan.tests.jobs),
            deadline: plan.deadline.map(|time| self.start + time),
        };
        let mut trouble = grade_all(&grader, &waiting, (workers, self.progress), &mut journal);
        merge::share_with_partners(entries, &grader.writer, &mut journal)?;
        let untried = alternatives::untried(&chosen, review, &journal);
        if !untried.is_empty() && interrupt.signal().is_none() {
            let pool = (workers, self.progress);
            trouble = trouble.or(alternatives::grade_all(untried, &grader, pool, &mut journal)?);
        }

        // The new results may raise a question about the whole class, or remove one.
        let review = &Review::new(plan, entries, rules, &journal);
        rescore::graded(&ReportWriter { review, ..grader.writer }, entries, &mut journal)?;
        let mut summary = summary::of(plan, &roster, &journal, review);
        let is_export_held = write_summary(plan, &mut summary, folders)?;
        let left = choice.among(&ungraded(plan, entries, &journal));
        // A shard leaves the questions to the call that merges, so that no scheduler repeats it.
        let is_held = |entry: &&Entry| !review.open(&entry.id, journal.get(&entry.id)).is_empty();
        let is_open = plan.shard == Shard::ALL && (is_export_held || chosen.iter().any(is_held));
        let code = if left.is_empty() && !is_open { PASSED } else { CLASS_UNFINISHED };
        Ok(interrupt.signal().map_or_else(|| trouble.unwrap_or(code), exit::interrupted))
    }

    /// The folders of this machine that the reports on a submission may name.
    fn places(&self, plan: &ClassPlan, roster: &Roster) -> Places {
        let course = plan.intake.finder.lab.course().map(|course| &course.folder);
        let class = [&roster.download.folder, &plan.out].into_iter().chain(course);
        let unpacked = plan.intake.workspace.path().to_owned();
        Places::new(class.chain(&self.places).cloned().chain([unpacked]))
    }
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
    let answers = &plan.intake.answers;
    export::ask_again(plan);
    apply_own_times(entries, &plan.intake, &rules)?;
    let known = take_over::Rows::new(plan, grades);
    commits::choose(
        entries,
        &plan.intake,
        &rules,
        &known,
        &commits::former_text(&plan.marking.scheme),
    )?;
    plan.facts().ask(entries, &rules, answers);
    mark_reassigned(entries, grades);
    known.ask_about_missing(entries, plan);
    let repaired = repairs::apply(plan, entries, grades)?;
    // A repair of an earlier upload has brought back the list's time of that upload.
    let rules =
        if repaired.is_empty() { rules } else { plan.rules(entries, grades, &BTreeSet::new())? };
    rules.ask(entries, answers);
    for (at, digest) in repaired {
        entries[at].digest = digest;
    }
    upgrade::keep_settled(plan, entries, grades);
    // An answer counts only if its question is asked now. Those that arise after the runs were
    // shown by the last call.
    plausibility::questions(plan, entries, &rules, grades);
    let rows = plan.summary.iter().flat_map(|class| &class.submissions);
    let of_export = rows.flat_map(|row| &row.questions).filter(|one| one.topic == Topic::Gradebook);
    let of_runs = grades.all().flat_map(|done| &done.questions);
    for question in of_runs.chain(of_export) {
        answers.choice(question);
    }
    let shown = plan.summary.iter().flat_map(|class| &class.submissions);
    for answer in plan.intake.answers.drop_lapsed(shown.flat_map(|row| &row.questions)) {
        terminal::warn(&format!(
            "--answer {answer} is not used: another answer or a new upload has removed its question"
        ));
    }
    plan.intake.answers.keep(&plan.out)?;
    plan.facts().note_former_digests(plan.intake.finder.digests.kept());
    plan.facts().keep()?;
    Ok(rules)
}

/// Shows the open questions without building anything, and returns whether there are any.
/// It refuses the same rules for late work as grading does.
pub fn show_questions(plan: &mut ClassPlan, roster: &mut Roster) -> Result<bool> {
    let grades = journal::peek(&plan.out)?;
    roster.keep_ids(&grades);
    let rules = settle(plan, &mut roster.entries, &grades)?;
    // The full score is not known before the build, so no exception counts as above it.
    for warning in rules.check(&roster.entries, &grades, f64::INFINITY)? {
        terminal::warn(&warning);
    }
    let review = Review::new(plan, &roster.entries, &rules, &grades);
    let row = |entry: &Entry| {
        let done = grades.get(&entry.id).filter(|done| done.digest == entry.digest);
        review.hold(entry.blank(0.0), &entry.id, done)
    };
    let class = summary::with_rows(plan, roster, roster.entries.iter().map(row).collect());
    let options = Options { width: Screen::Stdout.width(), color: true };
    let text = class::questions_to_text(&class, options);
    let is_open = class.questions().iter().any(|(question, _)| !question.is_remote());
    Screen::Stdout.print(&text).map(|()| is_open)
}

/// Begins the repairs that `--repair` names, and grades nothing.
pub fn begin_repairs(plan: &mut ClassPlan, roster: &mut Roster) -> Result<()> {
    let grades = journal::peek(&plan.out)?;
    roster.keep_ids(&grades);
    settle(plan, &mut roster.entries, &grades)?;
    repairs::begin(plan, roster, &grades)
}

/// Brings what was graded before up to date with the settings and with what `others` have graded.
/// Returns how many submissions have other points now.
fn update_earlier_grades(
    plan: &ClassPlan,
    entries: &[Entry],
    writer: &ReportWriter<'_>,
    journal: &mut Journal,
    others: Vec<OtherResults>,
) -> Result<u64> {
    for entry in entries.iter().filter(|entry| !entry.former_digests.is_empty()) {
        let Some(mut done) = journal.get(&entry.id).cloned() else { continue };
        if upgrade::renew_digest(&mut done, entry) {
            journal.add(done)?;
        }
    }
    let outdated = state::outdated(entries, journal);
    let (rules, time_zone) = (&plan.rules(entries, journal, &outdated)?, plan.time_zone());
    let of_earlier = ReportWriter { rules, time_zone, ..*writer };
    let rescored = rescore::all(writer, &of_earlier, &outdated, entries, journal)?;
    for others in others {
        others.take_over(entries, writer, journal)?;
    }
    // Other points or penalties may make another commit the best. Where no run can be added, the
    // commit that was chosen stays.
    for entry in entries.iter().filter(|entry| !entry.later.is_empty()) {
        let done = journal.get(&entry.id).filter(|done| done.digest == entry.digest);
        let is_stale = done.is_some_and(|done| done.chosen_by != writer.choice_key(entry));
        if is_stale && journal.other_grader().is_none() {
            journal.reopen(&entry.id)?;
        }
    }
    Ok(rescored)
}

/// The journal of the class, whose seed counts from now on, and what other machines have graded. It
/// is begun, or belongs to an earlier session on the same terms.
fn open_journals(
    plan: &mut ClassPlan,
    examiner: &dyn Examiner,
    roster: &mut Roster,
    folders: &ReportFolders,
) -> Result<(Journal, Vec<OtherResults>)> {
    let mut terms = Terms::new(plan.tests.seed, plan.terms(examiner)?);
    let mut others = Vec::new();
    for folder in &plan.merge {
        others.push(OtherResults::read(folder, &mut terms, plan.seed_given)?);
        plan.seed_given = true;
    }
    let journal = Journal::open(folders.folder(), &mut terms, plan.seed_given)?;
    plan.tests.seed = terms.seed;
    roster.keep_ids(&*journal);
    if !plan.accept_missing {
        state::check_graded(roster, &journal, &plan.intake.path)?;
    }
    Ok((journal, others))
}

/// Writes and shows what became of the class so far, and exports it. Returns whether a grade waits
/// for an answer about what the platform has.
fn write_summary(plan: &ClassPlan, summary: &mut Class, folders: &ReportFolders) -> Result<bool> {
    let wanted = if plan.shard == Shard::ALL { &plan.exports[..] } else { &[] };
    let mut facts = plan.facts();
    let exports = Exports::of(wanted, summary, folders, &facts, &plan.intake.answers);
    if let Ok(exports) = &exports {
        exports.hold(summary);
    }
    summary::write(summary, folders, plan.html)?;
    let options = Options { width: Screen::Stdout.width(), color: true };
    let out = folders.folder().display();
    Screen::Stdout.print(&format!(
        "\n{}reports, summary.csv and summary.json in {out}\n",
        class::to_text(summary, options)
    ))?;
    let exports = exports?;
    exports.write(folders, &mut facts).map(|()| exports.has_questions())
}

/// Reads the class, says how, and refuses what would fail only after all the runs.
pub fn members(plan: &ClassPlan) -> Result<Roster> {
    let mut roster = Roster::read(&plan.intake, plan.list.as_ref())?;
    if !plan.accept_missing {
        state::check_roster(&roster, plan.list.as_ref(), &plan.intake.path)?;
    }
    let left = plan.facts().drop_leavers(&mut roster, plan.summary.as_ref(), &plan.intake.answers);
    if !plan.exports.is_empty() {
        let rows = roster.entries.iter().map(|entry| entry.blank(0.0)).collect();
        let class = summary::with_rows(plan, &roster, rows);
        plan.exports.iter().try_for_each(|gradebook| gradebook.export(&class).map(drop))?;
    }
    overview::print(plan, &roster)?;
    overview::warn(plan, &roster, &left);
    Ok(roster)
}

/// The submissions that are still to be graded.
fn ungraded<'a>(plan: &ClassPlan, entries: &'a [Entry], journal: &Journal) -> Vec<&'a Entry> {
    let is_open = |entry: &&Entry| GradingState::of(entry, journal, plan.accept_missing).is_open();
    entries.iter().filter(is_open).collect()
}

/// Grades `waiting`. Returns the exit code of the first problem, if there was one.
fn grade_all(
    grader: &SubmissionGrader<'_>,
    waiting: &[&Entry],
    (workers, mode): (&WorkerPool<'_>, ProgressMode),
    journal: &mut Journal,
) -> Option<u8> {
    let mut works = BTreeSet::new();
    // One of a group is graded for all.
    let leaders = waiting.iter().filter(|entry| entry.work().is_none_or(|work| works.insert(work)));
    let mut jobs: Vec<Job<'_>> = leaders.map(|entry| Job { entry, best: None }).collect();
    let shown =
        terminal::Progress::new(mode, Some(jobs.len() as u64), &terminal::counter("graded"));
    let grade = |job: &Job<'_>, turn: Turn<'_>| grader.grade(job, turn);
    let mut trouble = None;
    while !jobs.is_empty() {
        let round = std::mem::take(&mut jobs);
        workers.each(&round, grade, |message| match message {
            Message::Started(job) if job.best.is_none() => shown.message(job.entry.id.clone()),
            Message::Started(_) => {}
            Message::Quiet => {
                let line = grader.under_way.line();
                if !line.is_empty() {
                    shown.heartbeat(|| format!("under way: {line}"));
                    shown.message(line);
                }
            }
            Message::Finished(job, outcome) => {
                if let Some(rest) = (*outcome).as_ref().ok().and_then(|done| grader.rest(job, done))
                {
                    return jobs.push(rest);
                }
                let noted = (*outcome).and_then(|mut done| {
                    let before = journal.get(&job.entry.id);
                    done.questions.extend(grader.writer.review.of_late_upload(&done, before));
                    journal.add(done.clone()).map(|()| done)
                });
                match noted {
                    Ok(done) => {
                        let mut open = grader.writer.review.open(&job.entry.id, Some(&done));
                        open.retain(|question| !question.is_tentative);
                        shown.done(&progress::line(&done.row.with_questions(open)));
                    }
                    Err(_) if grader.interrupt.signal().is_some() => {}
                    Err(stop) => {
                        shown.problem(&format!("not graded: {}: {}", job.entry.id, stop.message));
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
        subjects: Vec::new(),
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
    let at_once = workers::at_once(plan.tests.jobs);
    format!(
        "{}{done}; {} of each test, {} at a time, seed {seed}\n{rescored}",
        plural(entries as u64, "submission"),
        plural(count, "run"),
        plural(at_once as u64, "submission"),
    )
}
