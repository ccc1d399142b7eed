//! One submission, from its harness to its report.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use jiff::Timestamp;
use protocol::{Clock, NodeCommand, SuiteInfo, SuiteKind};
use reports::remarks::{Note, Subject};
use reports::{Aggregate, Report, SourceCheck, part};
use runner::shares::{Holder, Load};
use runner::{CancelToken, Program};

use crate::build::exploration::check_explorer;
use crate::build::{Harness, exploration, go, lock_rules};
use crate::exit::{Defect, Result, Stop};
use crate::explore::drawn::ExploreWorkers;
use crate::explore::graded;
use crate::explore::plan::Search;
use crate::explore::progress;
use crate::lab::Labs;
use crate::plan::submission::Source;
use crate::plan::world::World;
use crate::plan::{Base, TestPlan};
use crate::session::about;
use crate::session::collect::Collector;
use crate::session::deadline::{self, Deadline};
use crate::session::early_stop::{self, Enough};
use crate::session::event::{Event, Reporter};
use crate::session::hang_tracker::HangTracker;
use crate::session::interim::{self, Interim};
use crate::session::logs::Logs;
use crate::session::part::PartFile;
use crate::session::queue::Order;
use crate::session::repeat::Repeats;
use crate::session::replay_line::Origin;
use crate::session::unfinished::Unfinished;
use crate::session::{PlannedTest, Session};
use crate::terminal::ProgressMode;

/// A submission, built, and what is to be done with it.
pub struct Grading<'a> {
    /// The tests to run, how often and how.
    pub plan: &'a TestPlan,
    /// Where the program came from.
    pub source: &'a Source,
    /// Program and settings that its runs are made with, for replay lines.
    origin: Origin,
    /// The program.
    pub harness: &'a Harness,
    /// The suites that are meant, with the limits in force.
    pub suites: Vec<SuiteInfo>,
    /// When the session must end; none for never.
    pub deadline: Option<Deadline>,
    /// Takes the report on the runs so far, while the session goes on.
    pub interim: Option<interim::WriteReport<'a>>,
    /// The file for each single run, where this is a shard.
    pub part: Option<&'a PartFile>,
    /// The order of the runs.
    pub order: Order,
    /// When the runs may end before all are made; none for never.
    pub enough: Option<Enough<'a>>,
    /// Whether a run that passes with a warning counts as one that fails.
    pub warnings_fail: bool,
    /// Whether points are at stake, so that a failure counts only when it repeats.
    pub is_for_points: bool,
    /// Findings about the style of the sources, where they are asked for.
    pub style: Option<style::Findings>,
    /// How an exploration is shown while it goes on.
    pub progress: ProgressMode,
}

impl<'a> Grading<'a> {
    /// Selects the tests.
    ///
    /// # Errors
    /// When none matches, or a name that was given is not one of this harness.
    pub fn new(
        plan: &'a TestPlan,
        source: &'a Source,
        harness: &'a Harness,
        base: &Base,
    ) -> Result<Self> {
        plan.world.limits.check(&harness.catalogue)?;
        let suites = plan.selection.apply(&harness.catalogue)?;
        if source.has_contracts() && suites.iter().any(|suite| suite.kind == SuiteKind::Explores) {
            check_explorer(Labs::explored(), &harness.catalogue)?;
        }
        let named = plan.selection.is_named();
        if !named && suites.iter().all(|suite| !suite.implemented) {
            let submission = &harness.catalogue.submission;
            let message =
                format!("`{submission}` implements none of the contracts that are tested");
            return Err(Stop::of_submission(Defect::NoTests, message));
        }
        let suites = suites.into_iter().map(|suite| plan.world.limits.in_force(suite)).collect();
        Ok(Self {
            plan,
            source,
            origin: Origin::new(source, harness, base),
            harness,
            suites,
            deadline: None,
            interim: None,
            part: None,
            order: Order::InTurns,
            enough: None,
            warnings_fail: false,
            is_for_points: false,
            style: None,
            progress: ProgressMode::None,
        })
    }

    /// Whether a suite is meant that reads the submission's sources.
    pub fn reads(&self) -> bool {
        self.does_what_is_done_once()
            && self.suites.iter().any(|suite| suite.kind == SuiteKind::Reads)
    }

    /// The scenarios that are to be explored, if any are.
    fn search(&self) -> Option<Search> {
        let is_meant = |suite: &SuiteInfo| suite.kind == SuiteKind::Explores && suite.implemented;
        let search = || graded::search(self.plan.explore, self.plan.seed, self.source);
        let is_meant = self.does_what_is_done_once() && self.suites.iter().any(is_meant);
        is_meant.then(search)
    }

    /// Whether sources are read and scenarios explored here: of several shards, the first does it.
    fn does_what_is_done_once(&self) -> bool {
        self.plan.shard.number() == 1
    }

    /// The runs of all shards of this one's session.
    pub fn all_shards(&self) -> part::Plan {
        part::Plan {
            suites: self.suites.clone(),
            count: self.plan.count,
            is_named: self.plan.selection.is_named(),
            made_with: crate::build::made_with(self.harness, self.source),
        }
    }

    /// The session: the runs to make.
    pub fn session(&self) -> Session {
        let plan = self.plan;
        let (program, programs) = (self.harness.program(), self.harness.programs());
        let planned = |world: &World| {
            let mut tests = PlannedTest::of_suites(&self.suites, world);
            for test in &mut tests {
                if programs.get(&test.id).unwrap_or(&program).shares_network() {
                    // A run that waits for its shares is not charged for that time.
                    test.load = Load::Alone;
                }
            }
            tests
        };
        let mut tests = planned(&plan.world);
        let on_real_clock = match (self.source.has_contracts(), plan.world.clock) {
            (false, Clock::Sim) => planned(&plan.world.on(Clock::Real)),
            _ => Vec::new(),
        };
        // A Go test may compute for as long as on the real clock, and its judge may start it twice.
        for (test, real) in tests.iter_mut().zip(&on_real_clock) {
            test.allowance.wall = test.allowance.wall.max(real.allowance.wall.saturating_mul(2));
            test.allowance.cpu = test.allowance.cpu.max(real.allowance.cpu);
        }
        let repeats = tests.iter().filter(|_| self.is_for_points).map(|test| {
            let program = programs.get(&test.id).unwrap_or(&program);
            Repeats::new(plan.count, program.starts.is_some())
        });
        let first = program.command.clone().map(|command| Program {
            command: Some(NodeCommand { check_determinism: true, ..command }),
            ..program.clone()
        });
        Session {
            repeats: repeats.collect(),
            first,
            program,
            programs,
            hang_tracker: HangTracker::new(tests.iter().map(|test| test.contract.as_deref())),
            tests,
            on_real_clock,
            order: self.order,
            count: plan.count,
            jobs: plan.jobs,
            fail_fast: plan.fail_fast,
            seed: plan.seed,
            shard: plan.shard,
            policy: plan.world.policy,
            isolation: self.harness.isolation,
            vlevel: plan.world.vlevel,
        }
    }

    /// The part of the report about the session as a whole.
    pub fn about(&self, logs: &Logs, base: &Base) -> reports::Session {
        let world = &self.plan.world;
        let Harness { notes, subjects, .. } = self.harness;
        let note = |text: &String| {
            let plain = Note::new(text, Subject::Session);
            subjects.iter().find(|known| known.text == plain.text).cloned().unwrap_or(plain)
        };
        let mut notes: Vec<Note> = notes.iter().map(note).collect();
        notes.extend(self.suites.iter().filter_map(|suite| self.own_clock(suite)));
        let simulated = self.suites.iter().filter(|suite| suite.clock(world.clock) == Clock::Sim);
        let contracts = simulated.filter_map(|suite| suite.needs.as_deref());
        let warning = lock_rules::warning(self.harness, contracts);
        notes.extend(warning.map(|text| Note::new(&text, Subject::Warning)));
        if let (Clock::Sim, Err(why)) = (world.clock, runner::addresses::fix()) {
            let text = format!("{why}; a run may differ where a hash depends on addresses");
            notes.push(Note::new(&text, Subject::Session));
        }
        if self.plan.selection.explores && go::exploring(&self.harness.catalogue).is_empty() {
            let text = "nothing is explored, since this lab in Go is no Raft in MIT's layout";
            notes.push(Note::new(text, Subject::Session));
        }
        let others = notes.iter().filter(|note| !subjects.contains(note));
        reports::Session {
            tool: about::tool(),
            seed: self.plan.seed,
            clock: world.clock,
            policy: world.policy,
            submission: about::submission(self.source, self.harness, base),
            started: Timestamp::now(),
            logs: Some(logs.folder().to_owned()),
            sandbox: Some(about::confinement(self.harness, world.clock)),
            subjects: subjects.iter().chain(others).cloned().collect(),
            notes: notes.into_iter().map(|note| note.text).collect(),
        }
    }

    /// A note on a suite that runs on another clock than was asked for.
    fn own_clock(&self, suite: &SuiteInfo) -> Option<Note> {
        let wanted = self.plan.world.clock;
        let clock = suite.clock(wanted);
        let text = format!("{} runs on the {} clock only", suite.id, clock.name());
        let subject = Subject::Suites(vec![suite.id.clone()]);
        (clock != wanted && suite.implemented).then(|| Note::new(&text, subject))
    }

    /// Makes the runs, as many at a time as `holder` may have shares for, and returns the report.
    pub fn report(
        self,
        session: &Session,
        mut about: reports::Session,
        logs: Logs,
        holder: &Holder<'_>,
        cancel: &CancelToken,
        reporter: &mut dyn Reporter,
    ) -> Report {
        let search = self.search();
        let checks = self.style.as_ref().map(|style| source_checks(style, &self.origin));
        let interim = self.interim.map(|keep| Interim::new(keep, &about));
        let aggregate = nothing_yet(self.suites, session);
        let tests = session.tests.len();
        let mut collector = Collector::new(aggregate, logs, self.origin, interim, tests);
        collector.warnings_fail = self.warnings_fail;
        collector.part = self.part;
        for check in checks.into_iter().flatten() {
            collector.record_check(check);
        }
        let start = Instant::now();
        let report = |about: &reports::Session, of: &Aggregate, early| {
            of.report(about, start.elapsed(), early)
        };
        let (mut made, mut is_cut) = (0, false);
        collector.tend();
        reporter.see(&Event::Started(session));
        for stage in early_stop::stages(session.count, self.enough.is_some()) {
            made = stage.end;
            deadline::keep(self.deadline, cancel, || {
                session.run_iterations(stage, holder, cancel, &mut collector, reporter);
            });
            let is_enough =
                |enough: Enough<'_>| enough(&report(&about, &collector.aggregate, false));
            if cancel.is_cancelled() || self.enough.is_some_and(is_enough) {
                break;
            }
        }
        reporter.see(&Event::Ended);
        if let Some(search) = search.filter(|_| !cancel.is_cancelled()) {
            let workers = ExploreWorkers::new(self.harness, session.jobs, holder);
            let progress = progress::start(&search, self.progress);
            collector.aggregate.plan(exploration::TEST, search.runs.unwrap_or(0));
            collector.aggregate.set_exploring(exploration::TEST, true);
            deadline::keep(self.deadline, cancel, || {
                graded::explore(&search, &workers, &mut collector, cancel, &progress);
            });
            is_cut = cancel.is_cancelled();
            if !is_cut {
                collector.aggregate.plan(exploration::TEST, 0);
                collector.aggregate.set_exploring(exploration::TEST, false);
            }
        }

        let trouble = collector.logs.trouble().map(|text| Note::new(text, Subject::Runs));
        about.logs = collector.logs.used().map(PathBuf::from);
        let early = is_cut || collector.ended_early(session, made);
        let unfinished = Unfinished { session, collector: &collector, deadline: self.deadline };
        let mut report = report(&about, &collector.aggregate, early);
        for note in trouble.into_iter().chain(unfinished.ended_early().filter(|_| early)) {
            report.add_note(&note.text, note.subject);
        }
        unfinished.mark_given_up(&mut report);
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            let mut all = session.tests.iter().zip(&session.repeats);
            let found = all.find(|(planned, _)| planned.id == test.id);
            test.disturbed_runs = found.map_or(0, |(_, repeats)| repeats.replaced());
        }
        report
    }
}

/// No run yet of the tests of `suites` of which `session` makes any.
fn nothing_yet(mut suites: Vec<SuiteInfo>, session: &Session) -> Aggregate {
    let planned: BTreeMap<&str, u64> = (0..session.tests.len())
        .map(|test| (session.tests[test].id.as_str(), session.planned(test)))
        .collect();
    let is_first = session.shard.number() == 1;
    for suite in &mut suites {
        suite.tests.retain(|test| planned.get(&*test.id).map_or(is_first, |runs| *runs > 0));
    }
    suites.retain(|suite| !suite.tests.is_empty());
    let mut aggregate = Aggregate::new(suites, session.count);
    for (test, runs) in planned.into_iter().filter(|(_, runs)| *runs > 0) {
        aggregate.plan(test, runs);
    }
    aggregate
}

/// The results of the style check, one for each rule.
fn source_checks(findings: &style::Findings, origin: &Origin) -> Vec<SourceCheck> {
    let check = |rule: style::Rule| SourceCheck {
        test: rule.test(),
        failure: style::suite::failure(findings, rule),
        replay: origin.look_again(&rule.test()),
    };
    style::Rule::ALL.map(check).into()
}
