//! Checks a course's setup before any student is graded. This check is called the *proof*. The
//! course's reference solution must pass the students' tests under the same limits. The unmodified
//! starter must build and must not earn full points.
//!
//! ```text
//! select tests ─► find references and starters ─► grade, unless cached ─► cache result
//! ```
//!
//! Tests that are listed in the `excused` setting are skipped. Nothing is run for a course that has
//! no lab of its own and specifies no reference or starter. The toolkit's test suite already covers
//! the toolkit's own labs, tests and limits.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`autograder`] | runs the proof for an autograder, and checks that starters build |
//! | `controls` | finds the course's references and starters |
//! | `verdict` | checks their reports, and writes the error messages |
//! | `test_origin` | finds the course's file that defines a test |
//! | `record` | caches the result of a proof |

pub mod autograder;
mod controls;
mod record;
mod test_origin;
mod verdict;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use protocol::{Catalogue, SuiteInfo, SuiteKind, TestInfo};
use reports::remarks::listed;
use reports::score::{Flaky, Scheme};
use runner::shares::{Load, Shares};

use crate::build::{self, Harness, Needs};
use crate::exit::{Result, Stop};
use crate::grading_time::{SuiteTimes, measured_time};
use crate::lab::{self, Labs};
use crate::machine;
use crate::plan::TestPlan;
use crate::plan::select::Selection;
use crate::session::queue::RunOrder;
use crate::settings::{FILE_NAME, Settings};
use crate::suggest::hint;
use crate::terminal::{self, Activity};
use crate::workers::environment::{Environment, GradeOptions};
use crate::workers::{self, Message, TaskContext, WorkerPool};
use controls::{Control, Role};
use record::{ResultCache, RunParams};

/// A check of a course's reference and starter, under the conditions in which submissions will be
/// graded.
pub struct Proof<'a> {
    /// The environment in which submissions are built and run.
    pub environment: &'a Environment<'a>,
    /// The catalogue of all available suites.
    pub catalogue: &'a Catalogue,
    /// The tests to run, with their iteration count and their limits.
    pub tests: &'a TestPlan,
    /// The scoring scheme, which assigns points to the tests.
    pub scheme: &'a Scheme,
    /// Maximum wall-clock time for all tests of one submission.
    pub time_limit: Duration,
}

impl Proof<'_> {
    /// Grades the course's references and starters, unless they have already passed this check
    /// under the same conditions.
    ///
    /// # Errors
    /// If the check fails, the error has the exit code [`AUDIT_FAILED`](crate::exit::AUDIT_FAILED)
    /// and points to the responsible file of the course. Other errors are caused by the machine or
    /// by the settings.
    pub fn check(&self) -> Result<()> {
        self.check_and_measure().map(drop)
    }

    /// Like [`check`](Self::check), but also returns how long the reference solutions needed for
    /// each suite.
    fn check_and_measure(&self) -> Result<SuiteTimes> {
        let suites = self.suites_to_check()?;
        let temp_dir = tempfile::tempdir().map_err(|error| {
            machine::fault("cannot create a temporary folder to check the course's setup", error)
        })?;
        let controls = controls::find(self.environment, &suites, temp_dir.path())?;
        if let Some(warning) = self.missing_reference_warning(&suites, &controls) {
            terminal::warn(&warning);
        }
        if controls.is_empty() {
            return Ok(SuiteTimes::new());
        }
        let record = ResultCache::open(self, &suites, &controls)?;
        let prove = |runs| self.grade_controls(&controls, &suites, runs, &record, temp_dir.path());
        // Repeat the runs that failed earlier, so that a flaky reference cannot pass simply because
        // the command is run again.
        record.failures().into_iter().try_for_each(|runs| prove(runs).map(drop))?;
        let TestPlan { seed, count, .. } = *self.tests;
        record.proven_times(count).map_or_else(|| prove(RunParams { seed, count }), Ok)
    }

    fn settings(&self) -> &Settings {
        &self.environment.base.settings
    }

    /// Returns the path of the settings file, formatted for messages.
    fn settings_file(&self) -> String {
        let file = self.settings().file.as_ref();
        file.map_or_else(|| FILE_NAME.to_owned(), |file| test_origin::display_path(&file.path))
    }

    /// Returns the selected suites, without the tests that are listed in the `excused` setting.
    /// Omits the suite that only reads source code, because a course cannot change that suite.
    fn suites_to_check(&self) -> Result<Vec<SuiteInfo>> {
        let excused = &self.settings().proof.excused;
        let all_suites = &self.catalogue.suites;
        let tests = all_suites.iter().flat_map(|suite| &suite.tests).map(|test| test.id.as_str());
        let known_ids: Vec<&str> =
            all_suites.iter().map(|suite| suite.id.as_str()).chain(tests).collect();
        if let Some(name) = excused.iter().find(|name| !known_ids.contains(&name.as_str())) {
            return Err(Stop::usage(format!(
                "{}: the setting `excused` contains `{}`, but there is no suite or test with that \
                 name{}",
                self.settings_file(),
                name.escape_debug(),
                hint(name, known_ids.iter().copied())
            )));
        }
        let mut suites = self.tests.selection.apply(self.catalogue)?;
        for suite in &mut suites {
            suite.tests.retain(|test| !excused.contains(&test.id) && !excused.contains(&suite.id));
        }
        suites.retain(|suite| suite.kind != SuiteKind::Reads && !suite.tests.is_empty());
        Ok(suites)
    }

    /// Returns a warning that lists those `suites` that have no reference solution, although the
    /// course wrote or changed them. Returns `None` if there are no such suites.
    fn missing_reference_warning(
        &self,
        suites: &[SuiteInfo],
        controls: &[Control],
    ) -> Option<String> {
        let references = || controls.iter().filter(|control| control.role == Role::Reference);
        let lacks_reference = |suite: &&SuiteInfo| {
            suite.kind == SuiteKind::Runs
                && !references().any(|reference| reference.is_graded_by(suite))
                && self.is_customized(suite)
        };
        let ids: Vec<&str> =
            suites.iter().filter(lacks_reference).map(|suite| &*suite.id).collect();
        Some(format!(
            "the course has no reference solution for these suites: {}. A mistake in their tests \
             or limits would go unnoticed and cost students points. Set `reference` under \
             `[proof]` in `{}` to the folder of a correct solution",
            listed(&ids)?,
            self.settings_file()
        ))
    }

    /// Returns whether the course wrote `suite`, may have added tests to it, or changed its limits.
    fn is_customized(&self, suite: &SuiteInfo) -> bool {
        let folders = self.settings().build.labs.iter();
        let mut crates = folders
            .filter(|folder| !folder.join(lab::LAB_FILE).is_file())
            .flat_map(|folder| lab::course::read_crates(folder).unwrap_or_default());
        self.environment.builder.folder().is_some()
            || Labs::all().iter().any(|lab| lab.folder.is_some() && lab.has_suite(suite))
            || crates.any(|lab_crate| !lab_crate.is_api)
            || suite.tests.iter().any(|test| self.is_test_customized(suite, &test.id))
            || self.tests.environment.limits.apply_to_suite(suite.clone()).together
                != suite.together
    }

    /// Returns whether the settings or the flags define `test` or override one of its limits.
    /// `test` is the full test ID.
    fn is_test_customized(&self, suite: &SuiteInfo, test: &str) -> bool {
        let changes = &self.settings().build.changes;
        changes.contains_key(&suite.id)
            || changes.contains_key(test)
            || self.tests.environment.limits.overrides(test) != protocol::Limits::default()
    }

    /// Grades all `controls` (references and starters) concurrently, and stores the result in
    /// `record`. The logs are written to subfolders of `temp_dir`. Returns the references' times.
    fn grade_controls(
        &self,
        controls: &[Control],
        suites: &[SuiteInfo],
        runs: RunParams,
        record: &ResultCache,
        temp_dir: &Path,
    ) -> Result<SuiteTimes> {
        let mut activity = Activity::new("checking the course's setup".to_owned());
        activity.at("grading the reference solution and starter code");
        let interrupt = self.environment.interrupt;
        let shares = &Shares::new(self.tests.jobs.total_shares());
        let (time, at_once) = (self.time_limit, workers::concurrency(self.tests.jobs));
        let workers = WorkerPool {
            interrupt,
            shares,
            time_limit: time,
            max_concurrent: at_once,
            deadline: None,
        };
        let numbered: Vec<_> = controls.iter().enumerate().collect();
        let run = |(number, control): &(usize, &Control), task: TaskContext<'_>| {
            self.grade_control(
                control,
                suites,
                runs,
                &temp_dir.join(format!("logs-{number}")),
                task,
            )
        };
        let mut outcomes = Vec::new();
        workers.run_each(&numbered, run, |message| {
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
            record.record_failure(runs);
        }
        // Do not record a timeout as a failure. The instructor fixes a timeout by lowering the
        // iteration count, but a recorded failure would be repeated with the old count.
        let finished =
            |(passed, control): (Option<_>, _)| passed.ok_or_else(|| self.timeout_error(control));
        let passed = passed?.into_iter().zip(controls).map(finished).collect::<Result<Vec<_>>>()?;
        let times: SuiteTimes = passed.into_iter().flatten().collect();
        self.check_coverage(controls, suites, &times.keys().cloned().collect())?;
        record.record_success(runs, &times);
        terminal::tell(&verdict::success_message(controls));
        Ok(times)
    }

    /// Grades one reference solution or starter with the `suites` that apply to it, and checks the
    /// result.
    ///
    /// For a reference solution, returns the running time of each suite that passed. For a starter,
    /// returns an empty map. Returns `None` if a reference solution ran out of time before any run
    /// failed.
    fn grade_control(
        &self,
        control: &Control,
        suites: &[SuiteInfo],
        runs: RunParams,
        logs: &Path,
        task: TaskContext<'_>,
    ) -> Result<Option<SuiteTimes>> {
        let core = task.holder.take_untimed(Load::Core);
        let harness =
            self.build(control, suites).map_err(|stop| verdict::build_error(control, stop))?;
        drop(core);
        let is_implemented = |suite: &&SuiteInfo| {
            harness.catalogue.suites.iter().any(|built| built.id == suite.id && built.implemented)
        };
        let applicable: Vec<_> =
            suites.iter().filter(|suite| control.is_graded_by(suite)).collect();
        let implemented: Vec<_> = applicable.iter().copied().filter(is_implemented).collect();
        let is_starter = control.role == Role::Starter;
        if is_starter {
            verdict::check_starter_implements_lab(control, &harness.catalogue)?;
        }
        let tests =
            implemented.iter().flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
        let tests = tests.filter(|(suite, test)| !is_starter || self.gives_points(suite, test));
        let tests: BTreeSet<String> = tests.map(|(_, test)| test.id.clone()).collect();
        if tests.is_empty() || (is_starter && implemented.len() < applicable.len()) {
            return Ok(Some(SuiteTimes::new()));
        }
        let selection = Selection {
            suites: implemented.iter().map(|suite| suite.id.clone()).collect(),
            only_ids: Some(tests),
            ..Selection::default()
        };
        let RunParams { seed, count } = runs;
        // Stop grading a starter at its first failure, which is enough to show that it does not
        // earn full points.
        let plan = TestPlan { selection, seed, count, fail_fast: is_starter, ..self.tests.clone() };
        let order = if is_starter { RunOrder::RoundRobin } else { RunOrder::TestByTest };
        let options = GradeOptions {
            order,
            points_rule: Some(Flaky::AllOrNothing),
            ..GradeOptions::default()
        };
        let (source, logs) = (&control.source, logs.to_owned());
        let mut report = self.environment.run(source, &harness, &plan, options, logs, task)?;
        self.scheme.mark(&mut report);
        if is_starter {
            verdict::check_starter_fails(control, &report).map(|()| Some(SuiteTimes::new()))
        } else if verdict::is_unfinished(&report) {
            Ok(None)
        } else {
            self.check_reference(control, &report)?;
            let time = |suite: &&SuiteInfo| (suite.id.clone(), measured_time(&report, suite));
            Ok(Some(implemented.iter().map(time).collect()))
        }
    }

    /// Returns whether `test` of `suite` is worth more than 0 points.
    fn gives_points(&self, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let is_weighed = test.points > 0 && self.scheme.suites.get(&suite.id) != Some(&0.0);
        self.scheme.tests.get(&test.id).map_or(is_weighed, |points| *points > 0.0)
    }

    /// Builds `control` (a reference solution or a starter) in the same way as a submission. The
    /// toolkit's own reference solutions are an exception. They do not use the `Builder` that all
    /// submissions share.
    fn build(&self, control: &Control, suites: &[SuiteInfo]) -> Result<Harness> {
        let Environment { base, interrupt, .. } = self.environment;
        let ids = |_: &Catalogue| suites.iter().map(|suite| suite.id.clone()).collect();
        let needs = Needs { suites: &ids, isolation: self.tests.environment.isolation };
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
