//! A course proves itself before it grades: its reference passes the tests that students get, under
//! the same limits, and its untouched starter builds and earns less.
//!
//! ```text
//! tests ─► excused? ─► references, starters ─► known already? ─► graded ─► kept
//! ```
//!
//! Our own labs, tests and limits are proven by our tests, so a course that changes none of them
//! has nothing to run here.
//!
//! | module | what |
//! | --- | --- |
//! | [`autograder`] | the proof when an autograder is made, and the part that it can repeat |
//! | `controls` | finds the course's references and starters |
//! | `verdict` | judges their reports, and says what is wrong |
//! | `culprit` | finds the course's file that a test comes from |
//! | `record` | what is kept of a proof |

pub mod autograder;
mod controls;
mod culprit;
mod record;
mod verdict;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use protocol::{Catalogue, SuiteInfo, SuiteKind, TestInfo};
use reports::remarks::listed;
use reports::score::Scheme;
use runner::shares::{Load, Shares};

use crate::build::{self, Harness, Needs};
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs};
use crate::machine;
use crate::plan::TestPlan;
use crate::plan::select::Selection;
use crate::session::queue::Order;
use crate::settings::{FILE, Settings};
use crate::suggest::hint;
use crate::terminal::{self, Activity};
use crate::workers::environment::{Environment, GradeOptions};
use crate::workers::{self, Message, Turn, WorkerPool};
use controls::{Control, Role};
use record::{Record, Runs};

/// The conditions under which submissions are going to be graded.
pub struct Proof<'a> {
    /// How submissions are built and run.
    pub environment: &'a Environment<'a>,
    /// All suites that there are.
    pub catalogue: &'a Catalogue,
    /// Which of their tests are run, how often and under which limits.
    pub tests: &'a TestPlan,
    /// How points are given.
    pub scheme: &'a Scheme,
    /// Wall time for the tests of one submission.
    pub time: Duration,
}

impl Proof<'_> {
    /// Makes the proof, unless it was made before under the same conditions.
    ///
    /// # Errors
    /// With [`AUDIT_FAILED`](crate::exit::AUDIT_FAILED) and the course's file when the proof fails.
    /// Other errors are the machine's or those of the settings.
    pub fn check(&self) -> Result<()> {
        let suites = self.suites()?;
        let stage = tempfile::tempdir().map_err(|error| machine::fault("cannot prove", error))?;
        let controls = controls::find(self.environment, &suites, stage.path())?;
        if let Some(warning) = self.without_reference(&suites, &controls) {
            terminal::warn(&warning);
        }
        if controls.is_empty() {
            return Ok(());
        }
        let record = Record::open(self, &suites, &controls)?;
        let prove = |runs| self.run_all(&controls, &suites, runs, &record, stage.path());
        // A reference that fails now and then must not get through by a second try.
        record.failures().into_iter().try_for_each(prove)?;
        let TestPlan { seed, count, .. } = *self.tests;
        if record.is_proven(count) { Ok(()) } else { prove(Runs { seed, count }) }
    }

    fn settings(&self) -> &Settings {
        &self.environment.base.settings
    }

    /// The name of the settings file, for messages.
    fn settings_file(&self) -> String {
        let file = self.settings().file.as_ref();
        file.map_or_else(|| FILE.to_owned(), |file| culprit::shown(&file.path))
    }

    /// The selected suites, without the tests that are excused. The suite that reads sources is
    /// left out, since a course cannot change it.
    fn suites(&self) -> Result<Vec<SuiteInfo>> {
        let excused = &self.settings().proof.excused;
        let all = &self.catalogue.suites;
        let tests = all.iter().flat_map(|suite| &suite.tests).map(|test| test.id.as_str());
        let known: Vec<&str> = all.iter().map(|suite| suite.id.as_str()).chain(tests).collect();
        if let Some(name) = excused.iter().find(|name| !known.contains(&name.as_str())) {
            return Err(Stop::usage(format!(
                "{}: `excused` has `{}`, which is no suite and no test{}",
                self.settings_file(),
                name.escape_debug(),
                hint(name, known.iter().copied())
            )));
        }
        let mut suites = self.tests.selection.apply(self.catalogue)?;
        for suite in &mut suites {
            suite.tests.retain(|test| !excused.contains(&test.id) && !excused.contains(&suite.id));
        }
        suites.retain(|suite| suite.kind != SuiteKind::Reads && !suite.tests.is_empty());
        Ok(suites)
    }

    /// The warning about those of `suites` that the course has written or changed, and for which
    /// it has no reference.
    fn without_reference(&self, suites: &[SuiteInfo], controls: &[Control]) -> Option<String> {
        let references = || controls.iter().filter(|control| control.role == Role::Reference);
        let is_open = |suite: &&SuiteInfo| {
            suite.kind == SuiteKind::Runs
                && !references().any(|reference| reference.is_for(suite))
                && self.is_the_courses(suite)
        };
        let ids: Vec<&str> = suites.iter().filter(is_open).map(|suite| &*suite.id).collect();
        Some(format!(
            "the course has no reference for {}, so a mistake in its tests or limits would cost \
             students points; name a solution's folder with `reference` below [proof] in {}",
            listed(&ids)?,
            self.settings_file()
        ))
    }

    /// Whether the course has written `suite`, may have added to it, or has changed its limits.
    fn is_the_courses(&self, suite: &SuiteInfo) -> bool {
        let folders = self.settings().build.labs.iter();
        let mut crates = folders
            .filter(|folder| !folder.join(lab::FILE).is_file())
            .flat_map(|folder| lab::course::crates(folder).unwrap_or_default());
        self.environment.builder.folder().is_some()
            || Labs::all().each().any(|lab| lab.folder.is_some() && lab.has(suite))
            || crates.any(|own| !own.is_api)
            || suite.tests.iter().any(|test| self.is_changed(suite, &test.id))
            || self.tests.world.limits.in_force(suite.clone()).together != suite.together
    }

    /// Whether the settings or the flags define the test with this full id, or set a limit for it.
    fn is_changed(&self, suite: &SuiteInfo, test: &str) -> bool {
        let changes = &self.settings().build.changes;
        changes.contains_key(&suite.id)
            || changes.contains_key(test)
            || self.tests.world.limits.overrides(test) != protocol::Limits::default()
    }

    /// Grades all `controls` side by side, and keeps the result in `record`. Their logs go below
    /// `stage`.
    fn run_all(
        &self,
        controls: &[Control],
        suites: &[SuiteInfo],
        runs: Runs,
        record: &Record,
        stage: &Path,
    ) -> Result<()> {
        let mut activity = Activity::new("proving the course".to_owned());
        activity.at("grading its own solutions");
        let interrupt = self.environment.interrupt;
        let shares = &Shares::new(self.tests.jobs.shares());
        let (time, at_once) = (self.time, workers::at_once(self.tests.jobs));
        let workers = WorkerPool { interrupt, shares, time, at_once, deadline: None };
        let numbered: Vec<_> = controls.iter().enumerate().collect();
        let run = |(number, control): &(usize, &Control), turn: Turn<'_>| {
            self.run(control, suites, runs, &stage.join(format!("logs-{number}")), turn)
        };
        let mut outcomes = Vec::new();
        workers.each(&numbered, run, |message| {
            if let Message::Finished((number, _), outcome) = message {
                outcomes.push((*number, *outcome));
            }
        });
        drop(activity);
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        outcomes.sort_by_key(|(number, _)| *number);
        let passed: Result<Vec<_>> = outcomes.into_iter().map(|(_, outcome)| outcome).collect();
        if passed.as_ref().is_err_and(verdict::is_failure) {
            record.keep_failure(runs);
        }
        // A lack of time is not kept, since a lower count is its remedy.
        let finished =
            |(passed, control): (Option<_>, _)| passed.ok_or_else(|| self.out_of_time(control));
        let passed = passed?.into_iter().zip(controls).map(finished).collect::<Result<Vec<_>>>()?;
        self.judge_coverage(controls, suites, &passed.into_iter().flatten().collect())?;
        record.keep_success(runs);
        terminal::tell(&verdict::success(controls));
        Ok(())
    }

    /// Grades and judges one `control` on its part of `suites`. Returns the ids of the suites that
    /// it has passed as a reference, or `None` if it ran out of time before any run failed.
    fn run(
        &self,
        control: &Control,
        suites: &[SuiteInfo],
        runs: Runs,
        logs: &Path,
        turn: Turn<'_>,
    ) -> Result<Option<BTreeSet<String>>> {
        let core = turn.holder.take_untimed(Load::Core);
        let harness =
            self.build(control, suites).map_err(|stop| verdict::unbuilt(control, stop))?;
        drop(core);
        let is_implemented = |suite: &&SuiteInfo| {
            harness.catalogue.suites.iter().any(|own| own.id == suite.id && own.implemented)
        };
        let meant: Vec<_> = suites.iter().filter(|suite| control.is_for(suite)).collect();
        let own: Vec<_> = meant.iter().copied().filter(is_implemented).collect();
        let is_starter = control.role == Role::Starter;
        if is_starter {
            verdict::judge_calls(control, &harness.catalogue)?;
        }
        let tests = own.iter().flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
        let tests = tests.filter(|(suite, test)| !is_starter || self.gives_points(suite, test));
        let tests: BTreeSet<String> = tests.map(|(_, test)| test.id.clone()).collect();
        if tests.is_empty() || (is_starter && own.len() < meant.len()) {
            return Ok(Some(BTreeSet::new()));
        }
        let selection = Selection {
            suites: own.iter().map(|suite| suite.id.clone()).collect(),
            only: Some(tests),
            ..Selection::default()
        };
        let Runs { seed, count } = runs;
        // One failure of the starter is all that is asked.
        let plan = TestPlan { selection, seed, count, fail_fast: is_starter, ..self.tests.clone() };
        let order = if is_starter { Order::InTurns } else { Order::TestByTest };
        let options = GradeOptions { order, is_for_points: true, ..GradeOptions::default() };
        let (source, logs) = (&control.source, logs.to_owned());
        let mut report = self.environment.run(source, &harness, &plan, options, logs, turn)?;
        self.scheme.mark(&mut report);
        if is_starter {
            verdict::judge_starter(control, &report).map(|()| Some(BTreeSet::new()))
        } else if verdict::is_unfinished(&report) {
            Ok(None)
        } else {
            self.judge_reference(control, &report)?;
            Ok(Some(plan.selection.suites.into_iter().collect()))
        }
    }

    /// Whether `test` of `suite` is worth anything.
    fn gives_points(&self, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let is_weighed = test.points > 0 && self.scheme.suites.get(&suite.id) != Some(&0.0);
        self.scheme.tests.get(&test.id).map_or(is_weighed, |points| *points > 0.0)
    }

    /// Builds `control` as a submission is built. The toolkit's own solutions, which a course may
    /// name, have a build of their own.
    fn build(&self, control: &Control, suites: &[SuiteInfo]) -> Result<Harness> {
        let Environment { base, interrupt, .. } = self.environment;
        let ids = |_: &Catalogue| suites.iter().map(|suite| suite.id.clone()).collect();
        let needs = Needs { suites: &ids, isolation: self.tests.world.isolation };
        let source = &control.source;
        let mut harness = match source.package() {
            Some(package) if build::is_reference(package, base)? => {
                build::harness_for(source, needs, base, interrupt)?
            }
            _ => self.environment.build(source, needs)?,
        };
        harness.unbuilt.pop().map_or(Ok(harness), Err)
    }
}
