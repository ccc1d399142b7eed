//! Resolves the flags of `grader audit` into an `AuditPlan`.

use std::path::PathBuf;
use std::time::Duration;

use protocol::Clock;
use regex_lite::Regex;
use reports::Shard;

use crate::cli::values::Count;
use crate::cli::{AuditArgs, WorldArgs};
use crate::exit::Result;
use crate::lab::Labs;
use crate::plan::environment::RunEnvironment;
use crate::plan::jobs::Jobs;
use crate::plan::select::Selection;
use crate::plan::{self, TestPlan};
use crate::settings::Settings;

/// Default number of iterations of each suite for a faulty solution.
const DEFAULT_COUNT: u64 = 50;
/// Default number of iterations of each suite for a correct variant.
const DEFAULT_VARIANTS_COUNT: u64 = 20;
/// Default maximum number of iterations for suites that run only on the real clock. Each of those
/// iterations takes many seconds.
const DEFAULT_REAL_COUNT: u64 = 3;

/// The resolved options of an audit. They select the entries (faulty solutions and correct
/// variants), and determine how the entries are tested.
#[derive(Debug)]
pub(crate) struct AuditPlan {
    /// The labs whose entries are audited.
    pub(crate) labs: Labs,
    /// A pattern that an entry's full name (`LAB/NAME`) must match for the entry to be audited.
    pub(crate) name_filter: Option<Regex>,
    /// Number of iterations of each suite for a faulty solution.
    pub(crate) count: u64,
    /// Whether all iterations are run, even if a bug is already known to be caught.
    pub(crate) exhaustive: bool,
    /// Maximum number of iterations for suites that run only on the real clock.
    pub(crate) real_count: u64,
    /// Number of iterations of each suite for a correct variant.
    pub(crate) variants_count: u64,
    /// Maximum time for exploring each faulty solution, or `None` to skip exploration.
    pub(crate) explore_time: Option<Duration>,
    /// The configuration of each run, such as its clock, isolation and limits.
    pub(crate) run_environment: RunEnvironment,
    /// Maximum number of concurrent runs.
    pub(crate) jobs: Jobs,
    /// The base seed, from which the seed of each run is derived.
    pub(crate) seed: u64,
    /// Whether the base seed was specified, instead of being generated randomly.
    pub(crate) has_seed: bool,
    /// The shard that selects which entries this machine audits.
    pub(crate) shard: Shard,
    /// Whether this audit is one shard, whose results will be merged with the results of other
    /// machines.
    pub(crate) is_shard: bool,
    /// Path of an earlier audit report, whose timings are used to divide the entries among the
    /// shards.
    pub(crate) costs_file: Option<PathBuf>,
    /// Paths of earlier audit reports whose results are merged into this audit.
    pub(crate) merge_files: Vec<PathBuf>,
    /// The folder in which the generated packages are kept. `None` means a temporary folder.
    pub(crate) packages_folder: Option<PathBuf>,
    /// Path of the JSON report, or `-` for standard output.
    pub(crate) json: Option<PathBuf>,
    /// Path of the HTML report, or `-` for standard output.
    pub(crate) html: Option<PathBuf>,
}

impl AuditPlan {
    /// Creates the plan from the flags. Only `jobs` and `seed` are taken from the settings file,
    /// because an audit tests the suites without the course's overrides.
    pub(crate) fn new(args: AuditArgs, settings: &Settings) -> Result<Self> {
        let count = args.count.map_or(DEFAULT_COUNT, Count::get);
        let seed = args.batch.seed.or(settings.seed);
        let shard = args.shard.validated_shard(seed)?;
        let shard_file =
            |shard: Shard| format!("audit-{}-of-{}.json", shard.number(), shard.total()).into();
        let world_args = WorldArgs { isolation: args.isolation, ..WorldArgs::default() };
        let mut run_environment = RunEnvironment::new(&world_args, &Settings::default());
        // Treat the code as trusted, because the audited solutions contain no student code. This
        // applies only if the audit is neither sharded nor merged.
        if shard.is_none() && args.merge.is_empty() {
            run_environment.mark_trusted();
        }
        Ok(Self {
            run_environment,
            labs: match args.lab {
                Some(name) => Labs::from_name(&name)?,
                None => Labs::course_labs().unwrap_or_else(Labs::built_in),
            },
            name_filter: args.only,
            count,
            exhaustive: args.exhaustive,
            real_count: args.real_count.map_or(DEFAULT_REAL_COUNT, Count::get),
            variants_count: args
                .variants_count
                .map_or(DEFAULT_VARIANTS_COUNT.min(count), Count::get),
            explore_time: args.explore.map(|span| span.0),
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            seed: plan::base_seed(seed)?,
            has_seed: seed.is_some(),
            is_shard: shard.is_some(),
            shard: shard.unwrap_or(Shard::ALL),
            costs_file: args.costs,
            merge_files: args.merge,
            packages_folder: args.packages,
            json: args.json.or_else(|| shard.map(shard_file)),
            html: args.html,
        })
    }

    /// Returns whether the entry `name`, in the form `LAB/NAME`, passes the `--only` filter. The
    /// caller must check separately that the entry's lab is selected.
    pub(crate) fn is_selected(&self, name: &str) -> bool {
        self.name_filter.as_ref().is_none_or(|only| only.is_match(name))
    }

    /// Returns a test plan that runs each suite in `suites` `count` times.
    pub(crate) fn test_plan(&self, suites: Vec<String>, count: u64) -> TestPlan {
        TestPlan {
            selection: Selection { suites, ..Selection::default() },
            count,
            explore: None,
            fail_fast: false,
            jobs: self.jobs,
            seed: self.seed,
            shard: Shard::ALL,
            environment: self.run_environment.clone(),
        }
    }

    /// Returns `count` for the simulated clock. For the real clock, limits `count` to `real_count`.
    pub(crate) fn count_for_clock(&self, count: u64, clock: Clock) -> u64 {
        match clock {
            Clock::Sim => count,
            Clock::Real => count.min(self.real_count),
        }
    }
}
