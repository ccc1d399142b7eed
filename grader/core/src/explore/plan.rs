//! The flags of `grader explore`, resolved.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use go_labs::scenarios::{FAULTS as GO_FAULTS, SERVERS};
use protocol::{Isolation, Policy};
use reports::Shard;
use reports::terms::{self, Terms};
use scenario::{OptionalFault, Options, Scenario};

use crate::build::Harness;
use crate::cli::values::{Count, Seed};
use crate::cli::{ExploreArgs, SubmissionArgs};
use crate::exit::{Result, Stop};
use crate::lab::{Lab, Labs, RAFT};
use crate::plan::isolation;
use crate::plan::jobs::Jobs;
use crate::plan::submission::Source;
use crate::plan::{self, Base};

/// Length of an exploration, unless the flags say otherwise.
const TIME: Duration = Duration::from_mins(1);
/// Time for making a violation smaller, unless the flags say otherwise.
pub(super) const SHRINK: Duration = Duration::from_secs(20);

/// The name of the optional faults among the terms.
pub(super) const FAULTS: &str = "--faults";

/// How much is done to make a violation smaller.
#[derive(Clone, Copy, Debug)]
pub struct Effort {
    /// Longest time.
    pub time: Duration,
    /// Most runs; none for as many as there is time for.
    pub runs: Option<u64>,
}

/// Which runs are made, and how many.
#[derive(Clone, Debug)]
pub struct Search {
    /// The lab that is explored.
    pub lab: &'static Lab,
    /// Most runs; none for as many as there is time for.
    pub runs: Option<u64>,
    /// Longest time; none for as long as the runs take.
    pub time: Option<Duration>,
    /// Base seed.
    pub seed: u64,
    /// Limits for the scenarios that are drawn.
    pub options: Options,
    /// Draws the scenario of a seed.
    pub draw: fn(u64, &Options) -> Scenario,
    /// The scenario of all runs; none where each draws its own.
    pub scenario: Option<Arc<Scenario>>,
    /// The policy of all runs; none where each draws its own.
    pub policy: Option<Policy>,
    /// Whether to go on after a violation.
    pub keep_going: bool,
    /// Whether a warning is enough to end it.
    pub ends_at_warnings: bool,
    /// The part of the runs that is made here.
    pub shard: Shard,
}

impl Default for Search {
    fn default() -> Self {
        Self::of(Labs::explored())
    }
}

impl Search {
    /// A search without end, as the `lab.toml` of `lab` describes it.
    pub fn of(lab: &'static Lab) -> Self {
        let options = Options {
            servers: lab.explore_servers.clone(),
            clients: lab.explore_clients.clone(),
            faults: lab.explore_faults.clone(),
            without: lab.explore_without.clone(),
            roles: lab.explore_roles.clone(),
            contract: (lab != Labs::explored()).then(|| lab.contracts[0].clone()),
            ..Options::default()
        };
        let (runs, time, policy, shard) = (None, None, None, Shard::default());
        Self {
            lab,
            runs,
            time,
            seed: 0,
            draw: Scenario::draw,
            options,
            scenario: None,
            policy,
            keep_going: false,
            ends_at_warnings: false,
            shard,
        }
    }

    /// A search without end in a Raft in Go, whose runtime has no policies.
    pub(crate) fn in_go() -> Self {
        let raft = Self::of(Labs::all().each().next().expect("Raft"));
        let options =
            Options { servers: SERVERS.into(), faults: GO_FAULTS.into(), ..Options::default() };
        Self { options, draw: Scenario::draw_widely, policy: Some(Policy::default()), ..raft }
    }

    /// Most runs that are made here; none for as many as there is time for.
    pub fn own_runs(&self) -> Option<u64> {
        self.runs.map(|runs| self.shard.runs(0, runs))
    }
}

/// The plan of an exploration: what is explored, and how much of it.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent choices")]
pub struct ExplorePlan {
    /// Source of the program that makes the runs.
    pub source: Source,
    /// Whether servers have processes of their own.
    pub isolation: Isolation,
    /// Whether the code is the caller's own, and the result is for nobody else.
    pub is_own: bool,
    /// Which runs are made.
    pub search: Search,
    /// The test whose failing scenario is searched; none where scenarios are drawn.
    pub test: Option<String>,
    /// Runs at a time.
    pub jobs: Jobs,
    /// How much is done to make each violation smaller; none for nothing.
    pub shrink: Option<Effort>,
    /// Whether the findings are to be joined with those of other machines.
    pub is_part: bool,
    /// The findings of shards that are joined.
    pub merge: Vec<PathBuf>,
    /// Whether the base seed was given, and not drawn.
    pub has_seed: bool,
    /// Whether the lab was named.
    pub has_lab: bool,
    /// Whether the optional faults were named.
    pub has_faults: bool,
    /// Whether everything is built, and nothing run.
    pub no_run: bool,
    /// Path of the JSON report; `-` for standard output.
    pub json: Option<PathBuf>,
}

/// The lab whose scenarios `test` plays: the one with the name of its suite, or else Raft.
fn lab_of(test: &str) -> Result<&'static Lab> {
    let Some((suite, scenario::DRAWN_TEST)) = test.split_once('/') else {
        return Err(Stop::usage(format!(
            "`{}` plays no drawn scenarios; name a test such as kv/{}",
            test.escape_debug(),
            scenario::DRAWN_TEST
        )));
    };
    Labs::to_explore(suite).or_else(|_| Labs::to_explore(RAFT))
}

/// Refuses the flags that a lab in Go cannot follow. There, `--faults all` means all that it can.
fn check_for_go(args: &ExploreArgs) -> Result<()> {
    let named = args.faults.iter().filter(|faults| faults.0 != OptionalFault::ALL);
    let lacking = named.flat_map(|faults| &faults.0).find(|fault| !GO_FAULTS.contains(fault));
    let refused = (lacking.map(|fault| format!("--faults {fault}")))
        .or(args.policy.map(|_| "--policy".to_owned()))
        .or(args.test.as_ref().map(|_| "--test".to_owned()))
        .or(args.lab.clone().filter(|lab| lab != RAFT));
    refused.map_or(Ok(()), |words| {
        Err(Stop::usage(format!("a lab in Go cannot be explored with `{words}`; leave it out")))
    })
}

impl ExplorePlan {
    /// Resolves the flags. Of the settings file only what says nothing of tests counts: the
    /// submission, `isolation`, `jobs` and `seed`. `find` looks for the submission, once the other
    /// flags are known to be right.
    pub fn new(
        args: ExploreArgs,
        base: &Base,
        find: impl FnOnce(&SubmissionArgs) -> Result<Source>,
    ) -> Result<Self> {
        let settings = &base.settings;
        let runs = args.runs.map(Count::get);
        let time = args.time.map(|span| span.0).or(runs.is_none().then_some(TIME));
        let lab = match &args.test {
            Some(test) => lab_of(test)?,
            None => args.lab.as_deref().map_or(Ok(Labs::explored()), Labs::to_explore)?,
        };
        let seed = args.batch.seed.or(settings.seed);
        let shard = args.shard.with_seed(seed)?;
        let source = find(&args.submission)?;
        let is_in_go = source.go().is_some();
        if is_in_go {
            check_for_go(&args)?;
        }
        let Search { lab, mut options, draw, policy, .. } =
            if is_in_go { Search::in_go() } else { Search::of(lab) };
        if let Some(faults) = &args.faults {
            options.faults.clone_from(&faults.0);
            options.faults.retain(|fault| !is_in_go || GO_FAULTS.contains(fault));
        }
        if !args.servers.is_empty() {
            options.servers = args.servers;
        }
        let search = Search {
            lab,
            runs,
            time,
            seed: plan::base_seed(seed)?,
            draw,
            options,
            scenario: None,
            policy: args.policy.or(policy),
            keep_going: args.keep_going,
            ends_at_warnings: false,
            shard: shard.unwrap_or_default(),
        };
        let part = |shard: Shard| format!("found-{}-of-{}.json", shard.number(), shard.of()).into();
        let is_shared = shard.is_some() || !args.merge.is_empty();
        let is_own = isolation::is_own(&source, &args.submission, settings) && !is_shared;
        let asked = args.isolation.isolation.or(settings.isolation).unwrap_or_default();
        let isolation = isolation::resolve(asked, is_own);
        isolation::check(isolation, &source)?;
        Ok(Self {
            source,
            isolation,
            is_own,
            search,
            test: args.test,
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            shrink: (!args.no_shrink).then(|| Effort {
                time: args.shrink_for.map_or(SHRINK, |span| span.0),
                runs: args.shrink_runs.map(Count::get),
            }),
            is_part: shard.is_some(),
            merge: args.merge,
            has_seed: seed.is_some(),
            has_lab: args.lab.is_some(),
            has_faults: args.faults.is_some(),
            no_run: args.no_run,
            json: args.json.or_else(|| shard.map(part)),
        })
    }

    /// All that the runs follow from, each under its name.
    pub fn terms(&self, harness: &Harness) -> Terms {
        let Search { runs, time, seed, options, policy, keep_going, .. } = &self.search;
        let servers: Vec<String> = options.servers.iter().map(ToString::to_string).collect();
        let time = time.map(|time| humantime::format_duration(time).to_string());
        let faults: BTreeSet<String> = options.faults.iter().map(ToString::to_string).collect();
        let mut terms = terms::from([
            ("the grader's version", env!("CARGO_PKG_VERSION").to_owned()),
            ("--seed", Seed(*seed).to_string()),
            ("--runs", runs.map_or_else(String::new, |runs| runs.to_string())),
            ("--for", time.unwrap_or_default()),
            ("--servers", servers.join(",")),
            (FAULTS, Vec::from_iter(faults).join(",")),
            ("the lab's contract", options.contract.clone().unwrap_or_default()),
            ("--policy", policy.map_or_else(String::new, |policy| policy.to_string())),
            ("--keep-going", keep_going.to_string()),
        ]);
        terms.extend(crate::build::made_with(harness, &self.source));
        terms
    }
}
