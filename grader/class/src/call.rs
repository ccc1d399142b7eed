//! One call for a class: from its download and its journal to the summary and the exports.

use std::fmt::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use grader_core::plan::select::labs_of;
use grader_ledger::grade::Grade;
use jiff::Timestamp;
use protocol::{Catalogue, cut};
use reports::class::{self, Class, Row};
use reports::counts::SuiteCounts;
use reports::terminal::Options;
use reports::units::plural;
use reports::{Aggregate, Shard};
use runner::shares::Shares;

use crate::choice::Choice;
use crate::class::{DecidedClass, ReadClass, Tests};
use crate::cli::values::Seed;
use crate::examiner::Examiner;
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result, Stop, WRITE_FAILED};
use crate::export::Exports;
use crate::folders::ReportFolders;
use crate::journal::{self, Grades, Journal, Terms};
use crate::places::Places;
use crate::plan::ClassPlan;
use crate::publish::{Publisher, shows};
use crate::repairs::Rows;
use crate::runs::{self, Runs};
use crate::session::about;
use crate::signals::Interrupt;
use crate::terminal::{self, ProgressMode, Screen};
use crate::workers::{self, WorkerPool};
use crate::{checks, merge, overview, questions, summary, withdrawal};

/// Stands for the full score in a call that builds nothing, until any work has a result.
const UNKNOWN_SCORE: f64 = 1e9;

/// Reads the class, says how, and refuses what would fail only after all the runs. If the call
/// `may_run`, edits of unpacked work are found first.
pub fn read(plan: ClassPlan, may_run: bool) -> Result<ReadClass> {
    let class = ReadClass::read(plan, may_run)?;
    let ReadClass { plan, roster, leavers, .. } = &class;
    if !plan.exports.is_empty() {
        let row = |member: &grader_intake::member::Member| Row {
            handed_in: member.handed_in.clone(),
            ..Row::new(&member.id)
        };
        let blank = summary::with_rows(plan, roster, roster.members.iter().map(row).collect());
        plan.exports.iter().try_for_each(|importer| importer.export(&blank).map(drop))?;
    }
    overview::print(plan, roster)?;
    overview::warn(plan, roster, leavers);
    Ok(class)
}

/// Decides by the results so far, without building anything.
fn decide_without_runs(class: ReadClass) -> Result<(DecidedClass, Grades)> {
    let mut grades = journal::peek(&class.plan.out)?;
    let full_score = known_full_score(&class.plan, &grades).unwrap_or(UNKNOWN_SCORE);
    let can_run = class.books.ledger.pins.is_empty();
    Ok((class.decide(&mut grades, Tests { full_score, can_run })?, grades))
}

/// Shows the open questions without building anything, and returns the exit code.
pub fn show_questions(class: ReadClass) -> Result<u8> {
    let (class, _) = decide_without_runs(class)?;
    Choice::new(&class)?;
    let row = |grade: &Grade| {
        let name = class.roster.members[grade.student].name.clone();
        questions::held(Row { name, ..Row::new(&grade.row) }, grade.questions.clone())
    };
    let held = class.decision.grades.iter().filter(|grade| !grade.questions.is_empty());
    let summary = summary::with_rows(&class.plan, &class.roster, held.map(row).collect());
    let options = Options { width: Screen::Stdout.width(), color: true };
    Screen::Stdout.print(&class::questions_to_text(&summary, options))?;
    let is_open = summary.questions().iter().any(|(question, _)| !question.is_remote());
    Ok(if is_open { CLASS_UNFINISHED } else { PASSED })
}

/// Begins the repairs that `--repair` names, and grades nothing.
pub fn begin_repairs(class: ReadClass) -> Result<()> {
    let (mut class, grades) = decide_without_runs(class)?;
    let DecidedClass { plan, books, recorder, roster, decision, repairs, .. } = &mut class;
    let rows = Rows {
        members: &roster.members,
        decision,
        ledger: &books.ledger,
        recorder,
        grades: &grades,
    };
    repairs.begin_named(&plan.repair, &rows)
}

/// All that a call needs to grade a class that is read.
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
    pub fn grade(&self, mut class: ReadClass) -> Result<u8> {
        let Self { examiner, catalogue, folders, interrupt, .. } = *self;
        let full_score = points(&class.plan, catalogue, &journal::peek(&class.plan.out)?)?;
        let mut journal = self.open_journal(&mut class)?;
        let can_run = journal.other_grader().is_none();
        let full_score = known_full_score(&class.plan, &journal.grades)
            .filter(|_| !can_run)
            .unwrap_or(full_score);
        let mut class = class.decide(&mut journal.grades, Tests { full_score, can_run })?;
        class.recorder.workspace.take_inventory();
        let places = &self.places(&class);
        let choice = &Choice::new(&class)?;
        if !can_run && !choice.again.is_empty() {
            return Err(Stop::usage(needs_runs(choice.again.iter().map(String::as_str), folders)));
        }
        withdrawal::withdraw_results(&mut class, choice, examiner, interrupt, &mut journal)?;
        let rescored = self.update_rows(&class, places, &mut journal)?;

        let chosen = || class.decision.grades.iter().filter(|grade| choice.has(grade));
        if !can_run {
            warn_of_other_grader(chosen(), &journal, folders);
        } else if chosen().any(|grade| {
            !runs::wanted(&class, grade, choice.explained.contains(&grade.row)).is_empty()
        }) {
            examiner.prove(&class.plan, catalogue)?;
        }
        Screen::Stdout.print(&heading(&class, choice, &journal, rescored))?;
        let mut trouble = self.write_rows(&class, places, choice, &mut journal);
        if can_run {
            let jobs = class.plan.tests.jobs;
            let workers = WorkerPool {
                interrupt,
                shares: &Shares::new(jobs.shares()),
                time: class.plan.submission_time,
                at_once: workers::at_once(jobs),
                deadline: class.plan.deadline.map(|time| self.start + time),
            };
            let runs = Runs { examiner, workers, folders, places, progress: self.progress, choice };
            trouble = trouble.or(runs.run_all(&mut class, &mut journal)?);
        }
        // The new results may raise a question about the whole class, or remove one.
        if trouble.is_none() {
            trouble = self.write_rows(&class, places, choice, &mut journal);
        }
        class.keep()?;
        let mut summary =
            summary::new(&Publisher { class: &class, folders, places }, &journal.grades)?;
        let is_export_held = self.write_summary(&mut class, &mut summary)?;
        let chosen = || class.decision.grades.iter().filter(|grade| choice.has(grade));
        let is_left = chosen()
            .any(|grade| !journal.grades.get(&grade.row).is_some_and(|done| shows(done, grade)));
        // A shard leaves the questions to the call that merges, so that no scheduler repeats it.
        let is_open = class.plan.shard == Shard::ALL
            && (is_export_held || chosen().any(|grade| !grade.questions.is_empty()));
        let code = if is_left || is_open { CLASS_UNFINISHED } else { PASSED };
        Ok(interrupt.signal().map_or_else(|| trouble.unwrap_or(code), exit::interrupted))
    }

    /// The journal of the class, with the results of other machines. It is begun, or belongs to an
    /// earlier call on the same terms, whose seed then counts.
    fn open_journal(&self, class: &mut ReadClass) -> Result<Journal> {
        let ReadClass { plan, roster, books, .. } = class;
        let mut terms = Terms::new(plan.tests.seed, plan.terms(self.examiner.terms()?));
        let mut others = Vec::new();
        for folder in &plan.merge {
            let theirs = journal::graded(folder, &mut terms, plan.seed_given)?;
            if !plan.accept_missing {
                checks::graded(&roster.members, &books.ledger, &theirs, folder, plan)?;
            }
            others.push(theirs);
            plan.seed_given = true;
        }
        let mut journal = Journal::open(self.folders.folder(), &mut terms, plan.seed_given)?;
        plan.tests.seed = terms.seed;
        for (folder, theirs) in plan.merge.iter().zip(others) {
            merge::take_results(folder, &theirs, self.folders, &mut journal)?;
        }
        Ok(journal)
    }

    /// The folders of this machine that the reports on a submission may name.
    fn places(&self, class: &DecidedClass) -> Places {
        let course = class.plan.lab.course().map(|course| &course.folder);
        let own = [&class.recorder.folder, &class.plan.out].into_iter().chain(course);
        Places::new(
            own.chain(&self.places).cloned().chain([class.recorder.workspace.path().to_owned()]),
        )
    }

    /// Brings the rows that were written before up to date. Returns how many of them have other
    /// points now for the same work, or other settings.
    fn update_rows(
        &self,
        class: &DecidedClass,
        places: &Places,
        journal: &mut Journal,
    ) -> Result<u64> {
        let publisher = Publisher { class, folders: self.folders, places };
        let mut rescored = 0;
        let mut less_late = Vec::new();
        for grade in &class.decision.grades {
            let Some(before) = journal.grades.get(&grade.row).cloned() else { continue };
            let is_written = match grade.points {
                Some(_) => publisher.publish(grade, None, journal)?,
                None => publisher.rescore_outdated(grade, journal)?,
            };
            let Some(now) = journal
                .grades
                .get(&grade.row)
                .filter(|now| is_written && now.is_same_result(&before))
            else {
                continue;
            };
            if now.row.days_late < before.row.days_late
                && now.row.score.points > before.row.score.points
            {
                less_late.push(grade.row.as_str());
            }
            // Another grader's hash of the settings differs even if the settings do not.
            let has_other_settings = journal.other_grader().is_none()
                && before.marked.len() == now.marked.len()
                && before.marked[..16] != now.marked[..16];
            rescored += u64::from(has_other_settings || now.row.score != before.row.score);
        }
        if !less_late.is_empty() {
            terminal::warn(&format!(
                "a new time or deadline lowers the late penalty of {}",
                cut(&less_late.join(", "))
            ));
        }
        Ok(rescored)
    }

    /// Writes each row that has its grade and was chosen, or was written before, or is a partner's.
    /// Returns the exit code of the first problem, if there was one.
    fn write_rows(
        &self,
        class: &DecidedClass,
        places: &Places,
        choice: &Choice,
        journal: &mut Journal,
    ) -> Option<u8> {
        let publisher = Publisher { class, folders: self.folders, places };
        let mut trouble = None;
        for rows in class.decision.grades.chunk_by(|one, next| one.student == next.student) {
            let is_partners = matches!(rows, [only] if only.has_package());
            for grade in rows.iter().filter(|grade| grade.points.is_some()) {
                let is_wanted =
                    is_partners || choice.has(grade) || journal.grades.get(&grade.row).is_some();
                if let Some(Err(stop)) = is_wanted.then(|| publisher.publish(grade, None, journal))
                {
                    terminal::warn(&format!("not graded: {}: {}", grade.row, stop.message));
                    trouble = Some(WRITE_FAILED);
                }
            }
        }
        trouble
    }

    /// Writes and shows what became of the class so far, and exports it. Returns whether a grade
    /// waits for an answer about what the platform has.
    fn write_summary(&self, class: &mut DecidedClass, summary: &mut Class) -> Result<bool> {
        let folders = self.folders;
        let DecidedClass { plan, books, decision, .. } = class;
        let wanted = if plan.shard == Shard::ALL { &plan.exports[..] } else { &[] };
        let exports = Exports::of(wanted, summary, folders, &books.facts, &books.answers);
        if let Ok(exports) = &exports {
            exports.hold(summary);
        }
        books.answers.note_shared(decision.shared.clone());
        books.answers.keep(&plan.out)?;
        summary::write(summary, folders, plan.html)?;
        let options = Options { width: Screen::Stdout.width(), color: true };
        let out = folders.folder().display();
        let text = class::to_text(summary, options);
        Screen::Stdout
            .print(&format!("\n{text}reports, summary.csv and summary.json in {out}\n"))?;
        let exports = exports?;
        exports.write(folders, &mut books.facts)?;
        if !plan.explain.is_empty() {
            Screen::Stdout.print("\n")?;
            summary::print_explanations(summary, &plan.explain)?;
        }
        Ok(exports.has_questions())
    }
}

/// The points that there are by the results in `grades`, whose suites may have had other tests.
fn known_full_score(plan: &ClassPlan, grades: &Grades) -> Option<f64> {
    let run = grades.all().find(|done| !done.counts.is_empty());
    let scored = run.map(|done| plan.marking.scheme.score(&done.counts).of);
    scored.or_else(|| grades.all().next().map(|done| done.row.score.of))
}

/// Says that a class of another version takes no runs, and which of the `chosen` rows need any.
fn warn_of_other_grader<'a>(
    chosen: impl Iterator<Item = &'a Grade>,
    journal: &Journal,
    folders: &ReportFolders,
) {
    terminal::warn(&format!(
        "this class was graded by another version of the grader ({}); its grades stand and no test \
         is run; to run this version's tests, choose another --out, with --take-over {}",
        journal.other_grader().unwrap_or_default(),
        folders.folder().display()
    ));
    let waiting = chosen.filter(|grade| grade.points.is_none());
    let mut students: Vec<&str> = waiting.filter_map(|grade| grade.row.split('/').next()).collect();
    students.dedup();
    if !students.is_empty() {
        terminal::warn(&needs_runs(students.into_iter(), folders));
    }
}

/// Says that the rows `ids` cannot be run in this class, and what to do.
fn needs_runs<'a>(ids: impl Iterator<Item = &'a str>, folders: &ReportFolders) -> String {
    format!(
        "new runs are needed for {}, but {} has the grades of another version of the grader; use \
         that version, or grade into another --out with --take-over (and --only for just these)",
        ids.collect::<Vec<_>>().join(", "),
        folders.folder().display()
    )
}

/// Points that there are for a submission.
fn points(plan: &ClassPlan, catalogue: &Catalogue, grades: &Grades) -> Result<f64> {
    plan.tests.world.limits.check(catalogue)?;
    let selection = &plan.tests.selection;
    let suites = selection.apply(catalogue)?;
    let is_meant = selection.is_limited() || grades.is_version_1;
    if let ([first, _, ..], false) = (&labs_of(&suites)[..], is_meant) {
        return Err(Stop::usage(format!(
            "points would be given for all labs: {}; name those that were handed in, as in `grader \
             class {} {first}`",
            labs_of(&suites).join(", "),
            plan.download.display()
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

/// The lines that say what is about to be done, and how many rows were `rescored` without a run.
fn heading(class: &DecidedClass, choice: &Choice, journal: &Journal, rescored: u64) -> String {
    let is_in_class = |grade: &&Grade| {
        let member = &class.roster.members[grade.student];
        member.listed_as.is_some() || !member.places.is_empty()
    };
    let grades: Vec<&Grade> = class.decision.grades.iter().filter(is_in_class).collect();
    let is_open = |grade: &&Grade| {
        grade.points.is_none() || !(grade.has_package() || journal.grades.get(&grade.row).is_some())
    };
    let open = grades.iter().copied().filter(is_open);
    let is_graded_now =
        |grade: &&Grade| choice.has(grade) && (class.policy.takes_runs || grade.points.is_some());
    let later = open.clone().filter(|grade| !is_graded_now(grade)).count();
    let mut done = match grades.len() - open.count() {
        0 => String::new(),
        done => format!(", {done} of them graded before"),
    };
    if later > 0 {
        let _ = write!(done, ", {later} left for later");
    }
    let rescored = match rescored {
        0 => String::new(),
        some => format!(
            "{} scored again with the new settings, without running anything\n",
            plural(some, "submission")
        ),
    };
    let tests = &class.plan.tests;
    format!(
        "{}{done}; {} of each test, {} at a time, seed {}\n{rescored}",
        plural(grades.len() as u64, "submission"),
        plural(tests.count, "run"),
        plural(workers::at_once(tests.jobs) as u64, "submission"),
        Seed(tests.seed),
    )
}
