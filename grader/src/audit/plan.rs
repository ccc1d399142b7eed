//! The flags of `grader audit`, resolved.

use std::path::PathBuf;
use std::time::Duration;

use protocol::Clock;
use regex_lite::Regex;
use reports::Shard;

use crate::cli::values::Count;
use crate::cli::{AuditArgs, WorldArgs};
use crate::exit::Result;
use crate::lab::Labs;
use crate::plan::jobs::Jobs;
use crate::plan::select::Selection;
use crate::plan::world::World;
use crate::plan::{self, TestPlan};
use crate::settings::Settings;

/// Iterations of each suite, unless something else is said.
const COUNT: u64 = 50;
/// The same against correct variants.
const VARIANTS_COUNT: u64 = 20;
/// The same of suites that run on the real clock only, of which an iteration takes many seconds.
const REAL_COUNT: u64 = 3;

/// The plan of an audit: what is audited, and how.
#[derive(Debug)]
pub(crate) struct AuditPlan {
    /// The labs whose solutions are looked at.
    pub(crate) labs: Labs,
    /// Pattern that `LAB/NAME` of an entry must match.
    pub(crate) only: Option<Regex>,
    /// Iterations of each suite.
    pub(crate) count: u64,
    /// Whether all of them are made, also of a bug that is known to be caught.
    pub(crate) exhaustive: bool,
    /// Most iterations of suites that run on the real clock only.
    pub(crate) real_count: u64,
    /// Iterations of each suite against correct variants.
    pub(crate) variants_count: u64,
    /// For how long each faulty Raft is explored at most; none for not at all.
    pub(crate) explore: Option<Duration>,
    /// The world of its runs.
    pub(crate) world: World,
    /// Runs at a time.
    pub(crate) jobs: Jobs,
    /// Base seed.
    pub(crate) seed: u64,
    /// Whether the base seed was given, and not drawn.
    pub(crate) has_seed: bool,
    /// The part of the entries that is audited here.
    pub(crate) shard: Shard,
    /// Whether the findings are to be joined with those of other machines.
    pub(crate) is_part: bool,
    /// An audit that says what entries cost.
    pub(crate) costs: Option<PathBuf>,
    /// Audits whose findings are taken over.
    pub(crate) merge: Vec<PathBuf>,
    /// Where the JSON report goes; `-` for standard output.
    pub(crate) json: Option<PathBuf>,
    /// Where the page goes; `-` for standard output.
    pub(crate) html: Option<PathBuf>,
}

impl AuditPlan {
    /// Resolves the flags. Of the settings file only `jobs` and `seed` count: entries are
    /// audited with the suites as they are.
    pub(crate) fn new(args: AuditArgs, settings: &Settings) -> Result<Self> {
        let count = args.count.map_or(COUNT, Count::get);
        let seed = args.batch.seed.or(settings.seed);
        let shard = args.shard.with_seed(seed)?;
        let part = |shard: Shard| format!("audit-{}-of-{}.json", shard.number(), shard.of()).into();
        let typed = WorldArgs { isolation: args.isolation, ..WorldArgs::default() };
        let mut world = World::new(&typed, &Settings::default());
        // The corpus is ours.
        if shard.is_none() && args.merge.is_empty() {
            world.trust();
        }
        Ok(Self {
            world,
            labs: match args.lab {
                Some(name) => Labs::named(&name)?,
                None => Labs::of_course().unwrap_or_else(Labs::built_in),
            },
            only: args.only,
            count,
            exhaustive: args.exhaustive,
            real_count: args.real_count.map_or(REAL_COUNT, Count::get),
            variants_count: args.variants_count.map_or(VARIANTS_COUNT.min(count), Count::get),
            explore: args.explore.map(|span| span.0),
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            seed: plan::base_seed(seed)?,
            has_seed: seed.is_some(),
            is_part: shard.is_some(),
            shard: shard.unwrap_or(Shard::ALL),
            costs: args.costs,
            merge: args.merge,
            json: args.json.or_else(|| shard.map(part)),
            html: args.html,
        })
    }

    /// Whether the entry `LAB/NAME` is looked at, its lab being one that is.
    pub(crate) fn is_meant(&self, name: &str) -> bool {
        self.only.as_ref().is_none_or(|only| only.is_match(name))
    }

    /// The suites with these ids, so many times.
    pub(crate) fn tests(&self, suites: Vec<String>, count: u64) -> TestPlan {
        TestPlan {
            selection: Selection { suites, ..Selection::default() },
            count,
            explore: None,
            fail_fast: false,
            jobs: self.jobs,
            seed: self.seed,
            shard: Shard::ALL,
            world: self.world.clone(),
        }
    }

    /// `count`, or less where the suites of `lab` run on `clock` and that is the real one.
    pub(crate) fn affordable(&self, count: u64, clock: Clock) -> u64 {
        match clock {
            Clock::Sim => count,
            Clock::Real => count.min(self.real_count),
        }
    }
}
