//! Resolves the options of `grader run` into its plan.

use std::path::PathBuf;
use std::time::Duration;

use reports::Shard;

use super::memory::MemoryPlan;
use super::scoring::ScoringRules;
use super::select::Coverage;
use super::submission::Source;
use super::{BaseConfig, TestPlan, failed, isolation, rust_log_level, stored_seeds, test_source};
use crate::cli::values::{Count, Seed};
use crate::cli::{RunArgs, shard_file};
use crate::exit::Result;
use crate::terminal::Detail;

/// The resolved options of `grader run`.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct RunPlan {
    /// The submission from which the test program is built.
    pub source: Source,
    /// The tests to run, and the options for running them.
    pub tests: TestPlan,
    /// The rules for awarding points.
    pub scoring: ScoringRules,
    /// The file to which a shard writes its results. `None` if the session is not sharded.
    pub part_file: Option<PathBuf>,
    /// Folder for the logs of failed runs, if the user specified one.
    pub logs: Option<PathBuf>,
    /// Wall-clock time limit for the session, or `None` for no limit. The build of the toolkit is
    /// counted only if the result goes to a grading platform.
    pub session_time: Option<Duration>,
    /// Whether the session is saved in the history.
    pub saves_history: bool,
    /// The time for which the tests are repeated (`--for`).
    pub duration: Option<Duration>,
    /// The memory for failed tests, or `None` if the session does not use it.
    pub memory: Option<MemoryPlan>,
    /// Whether the output of runs that pass is shown.
    pub shows_output: bool,
    /// Whether to stop after building, without running any test (`--no-run`).
    pub no_run: bool,
    /// Whether frequent failures of a Go lab are confirmed by running the test again on the real
    /// clock.
    pub confirms_failures: bool,
    /// Whether a lab in Go is judged by tests that its author has chosen.
    pub uses_submitted_tests: bool,
    /// Notes on how the submission was assembled from the uploaded files.
    pub notes: Vec<String>,
}

impl RunPlan {
    /// Resolves the flags of `grader run` and the settings into a plan.
    pub fn new(
        mut args: RunArgs,
        source: Source,
        base: &BaseConfig,
        gives_points: bool,
    ) -> Result<Self> {
        let settings = &base.settings;
        let is_own_code = isolation::is_own_code(&source, &args.submission, settings);
        let saves_history = !args.no_history.unwrap_or(settings.history.off);
        let no_run = args.tests.no_run;
        let shard = args.shard.validated_shard(args.tests.batch.seed.or(settings.seed))?;
        let is_graded = gives_points || shard.is_some();
        let memory = MemoryPlan::new(&args, &source, base).filter(|_| saves_history && !is_graded);
        args.tests.names = args.names;
        if !is_graded {
            args.tests.world.vlevel = args.tests.world.vlevel.or_else(|| rust_log_level(&source));
        }
        let shows_output = base.detail == Detail::All || args.tests.world.vlevel > Some(0);
        if let Some(Seed(seed)) = args.tests.batch.seed.filter(|_| !is_graded && !protocol::is_ci())
        {
            stored_seeds::check_base_seed(seed, &source, base)?;
        }
        if args.duration.is_some() {
            args.tests.count = Some(Count::ONE);
        }
        let mut tests = if args.rerun_failed {
            failed::plan_rerun(args.tests, &source, base, memory.as_ref())?
        } else {
            TestPlan::new(args.tests, settings)?
        };
        tests.shard = shard.unwrap_or(Shard::ALL);
        let scoring = ScoringRules::new(settings)?;
        tests.selection.unmentioned = base.tests_to_hide();
        tests.selection.is_other_language = source.package().is_none();
        tests.selection.coverage = if gives_points {
            Coverage::ForPoints
        } else if protocol::is_ci() || shard.is_some() || scoring.has_point_settings {
            Coverage::StartedLabs
        } else {
            Coverage::MainContracts
        };
        let is_for_points = is_graded || scoring.has_point_settings;
        let uses_submitted_tests = test_source::uses_submitted_tests(
            &source,
            &args.submission,
            &tests.selection,
            base,
            is_for_points,
        )?;
        if is_own_code && !is_for_points {
            tests.environment.mark_trusted();
        }
        isolation::validate(tests.environment.isolation, &source)?;
        Ok(Self {
            memory: if is_for_points { memory.map(MemoryPlan::only_recording) } else { memory },
            duration: args.duration.map(|time| time.0),
            shows_output: shows_output && !is_graded && !base.hides_tests(),
            source,
            scoring,
            tests,
            part_file: shard.map(|shard| shard_file(shard, args.part.as_ref())),
            logs: args.logs.or_else(|| settings.logs.clone()),
            session_time: args.session_time.or(settings.session_time).map(|time| time.0),
            saves_history,
            no_run,
            uses_submitted_tests,
            notes: Vec::new(),
            confirms_failures: args.confirm || gives_points,
        })
    }
}
