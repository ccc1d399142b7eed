//! Resolves the flags of `grader explore` and the settings file into an `ExplorePlan`.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use grader_go::scenarios::{SERVERS, SUPPORTED_FAULTS as GO_FAULTS};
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
use crate::plan::{self, BaseConfig};

/// Default duration of an exploration.
const DEFAULT_EXPLORE_TIME: Duration = Duration::from_mins(1);
/// Default time limit for shrinking one violation.
pub(super) const DEFAULT_SHRINK_TIME: Duration = Duration::from_secs(20);

/// The key of the `--faults` value in `Terms`. `Terms` contains the settings that must be the same
/// in all shards.
pub(super) const FAULTS_KEY: &str = "--faults";

/// The limits for shrinking one violation.
#[derive(Clone, Copy, Debug)]
pub struct ShrinkBudget {
    /// Maximum time to spend on shrinking.
    pub(crate) max_time: Duration,
    /// Maximum number of runs for shrinking. `None` means that only the time limit applies.
    pub(crate) max_runs: Option<u64>,
}

/// The settings that determine which runs an exploration executes, and how many.
#[derive(Clone, Debug)]
pub struct SearchConfig {
    /// The lab to explore.
    pub lab: &'static Lab,
    /// Maximum number of runs, across all shards. `None` means that there is no limit on runs.
    pub max_runs: Option<u64>,
    /// Maximum duration of the exploration. `None` means that there is no time limit.
    pub max_time: Option<Duration>,
    /// Base seed, from which the seed of each run is derived.
    pub seed: u64,
    /// Constraints on the randomly generated scenarios.
    pub options: Options,
    /// Function that generates a random scenario from a seed.
    pub generate_scenario: fn(u64, &Options) -> Scenario,
    /// A fixed scenario for all runs. `None` means that each run generates its own scenario.
    pub scenario: Option<Arc<Scenario>>,
    /// A fixed scheduling policy for all runs. `None` means that each run picks a random policy.
    pub policy: Option<Policy>,
    /// Whether the exploration continues after the first violation.
    pub keep_going: bool,
    /// The shard that selects which runs this process executes.
    pub shard: Shard,
}

impl Default for SearchConfig {
    fn default() -> Self {
        Self::for_lab(Labs::default_to_explore())
    }
}

impl SearchConfig {
    /// Returns a search without time or run limits, configured by the `lab.toml` of `lab`.
    pub fn for_lab(lab: &'static Lab) -> Self {
        let options = Options {
            servers: lab.explore_servers.clone(),
            clients: lab.explore_clients.clone(),
            faults: lab.explore_faults.clone(),
            without: lab.explore_without.clone(),
            roles: lab.explore_roles.clone(),
            contract: (lab != Labs::default_to_explore()).then(|| lab.contracts[0].clone()),
            ..Options::default()
        };
        Self {
            lab,
            max_runs: None,
            max_time: None,
            seed: 0,
            generate_scenario: Scenario::draw,
            options,
            scenario: None,
            policy: None,
            keep_going: false,
            shard: Shard::default(),
        }
    }

    /// Returns a search without time or run limits for a Raft written in Go. The policy is fixed,
    /// because the Go runtime does not support scheduling policies.
    pub(crate) fn for_go_raft() -> Self {
        let raft = Self::for_lab(Labs::raft());
        let options =
            Options { servers: SERVERS.into(), faults: GO_FAULTS.into(), ..Options::default() };
        Self {
            options,
            generate_scenario: Scenario::draw_widely,
            policy: Some(Policy::default()),
            ..raft
        }
    }

    /// Returns the maximum number of runs for this shard, or `None` if there is no limit on runs.
    pub fn max_shard_runs(&self) -> Option<u64> {
        self.max_runs.map(|runs| self.shard.runs(0, runs))
    }
}

/// The resolved options of `grader explore`.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent choices")]
pub struct ExplorePlan {
    /// The submission from which the test program is built.
    pub source: Source,
    /// Whether each server runs in a separate process.
    pub isolation: Isolation,
    /// Whether the submission is the user's own Rust package (see `isolation::is_own_code`). Always
    /// `false` if the exploration is a shard or merges shards.
    pub is_own_code: bool,
    /// The settings that determine which runs are executed.
    pub search: SearchConfig,
    /// The test whose failing scenario is explored (`--test`). `None` means that scenarios are
    /// generated randomly.
    pub test: Option<String>,
    /// Number of runs to execute in parallel.
    pub jobs: Jobs,
    /// The limits for shrinking each violation. `None` disables shrinking.
    pub shrink: Option<ShrinkBudget>,
    /// Whether this exploration is one shard, whose findings are merged with other shards later.
    pub is_shard: bool,
    /// Files with the findings of other shards, as given by `--merge`.
    pub(crate) merge_files: Vec<PathBuf>,
    /// Whether the base seed was specified instead of being generated randomly.
    pub(crate) has_seed: bool,
    /// Whether the lab was specified on the command line.
    pub has_lab: bool,
    /// Whether `--faults` was specified.
    pub has_faults: bool,
    /// Whether to stop after building, without executing any run (`--no-run`).
    pub no_run: bool,
    /// Path of the JSON report. `-` means standard output.
    pub json: Option<PathBuf>,
}

/// Returns the lab whose random scenarios are run by `test`. This is the lab with the same name as
/// the test's suite, or Raft if there is no such lab. Fails if `test` does not run random
/// scenarios.
fn lab_for_test(test: &str) -> Result<&'static Lab> {
    let Some((suite, scenario::DRAWN_TEST)) = test.split_once('/') else {
        return Err(Stop::usage(format!(
            "cannot explore the test `{}`, because it does not run random scenarios. Pass a test \
             such as `kv/{}` with `--test`",
            test.escape_debug(),
            scenario::DRAWN_TEST
        )));
    };
    Ok(Labs::find_explorable(suite).unwrap_or_else(|_| Labs::raft()))
}

/// Rejects the flags that are not supported for a lab in Go. `--faults all` is accepted, and means
/// all faults that are supported in Go.
fn validate_go_flags(args: &ExploreArgs) -> Result<()> {
    let explicit = args.faults.iter().filter(|faults| faults.0 != OptionalFault::ALL);
    let unsupported =
        explicit.flat_map(|faults| &faults.0).find(|fault| !GO_FAULTS.contains(fault));
    let rejected_flag = (unsupported.map(|fault| format!("--faults {fault}")))
        .or(args.policy.map(|_| "--policy".to_owned()))
        .or(args.test.as_ref().map(|_| "--test".to_owned()))
        .or(args.lab.clone().filter(|lab| lab != RAFT));
    rejected_flag.map_or(Ok(()), |words| {
        Err(Stop::usage(format!(
            "`grader explore` does not support `{words}` for a lab in Go. Run the command again \
             without `{words}`"
        )))
    })
}

impl ExplorePlan {
    /// Resolves the flags into a plan. From the settings file, only the submission, `isolation`,
    /// `jobs` and `seed` are used, since the other settings concern tests. `find_source` locates
    /// the submission, and is called after the lab and the shard have been validated.
    pub fn new(
        args: ExploreArgs,
        base: &BaseConfig,
        find_source: impl FnOnce(&SubmissionArgs) -> Result<Source>,
    ) -> Result<Self> {
        let settings = &base.settings;
        let max_runs = args.runs.map(Count::get);
        let max_time =
            args.time.map(|span| span.0).or(max_runs.is_none().then_some(DEFAULT_EXPLORE_TIME));
        let lab = match &args.test {
            Some(test) => lab_for_test(test)?,
            None => {
                args.lab.as_deref().map_or(Ok(Labs::default_to_explore()), Labs::find_explorable)?
            }
        };
        let seed = args.batch.seed.or(settings.seed);
        let shard = args.shard.validated_shard(seed)?;
        let source = find_source(&args.submission)?;
        let is_in_go = source.go_package().is_some();
        if is_in_go {
            validate_go_flags(&args)?;
        }
        let SearchConfig { lab, mut options, generate_scenario, policy, .. } =
            if is_in_go { SearchConfig::for_go_raft() } else { SearchConfig::for_lab(lab) };
        if let Some(faults) = &args.faults {
            options.faults.clone_from(&faults.0);
            options.faults.retain(|fault| !is_in_go || GO_FAULTS.contains(fault));
        }
        if !args.servers.is_empty() {
            options.servers = args.servers;
        }
        let search = SearchConfig {
            lab,
            max_runs,
            max_time,
            seed: plan::base_seed(seed)?,
            generate_scenario,
            options,
            scenario: None,
            policy: args.policy.or(policy),
            keep_going: args.keep_going,
            shard: shard.unwrap_or_default(),
        };
        let default_json =
            |shard: Shard| format!("found-{}-of-{}.json", shard.number(), shard.total()).into();
        let is_shared = shard.is_some() || !args.merge.is_empty();
        let is_own_code = isolation::is_own_code(&source, &args.submission, settings) && !is_shared;
        let requested = args.isolation.isolation.or(settings.isolation).unwrap_or_default();
        let isolation = isolation::resolve(requested, is_own_code);
        isolation::validate(isolation, &source)?;
        Ok(Self {
            source,
            isolation,
            is_own_code,
            search,
            test: args.test,
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            shrink: (!args.no_shrink).then(|| ShrinkBudget {
                max_time: args.shrink_for.map_or(DEFAULT_SHRINK_TIME, |span| span.0),
                max_runs: args.shrink_runs.map(Count::get),
            }),
            is_shard: shard.is_some(),
            merge_files: args.merge,
            has_seed: seed.is_some(),
            has_lab: args.lab.is_some(),
            has_faults: args.faults.is_some(),
            no_run: args.no_run,
            json: args.json.or_else(|| shard.map(default_json)),
        })
    }

    /// Returns all settings that determine the runs, keyed by name. Shards can only be merged if
    /// these settings match.
    pub fn terms(&self, harness: &Harness) -> Terms {
        let SearchConfig { max_runs, max_time, seed, options, policy, keep_going, .. } =
            &self.search;
        let servers: Vec<String> = options.servers.iter().map(ToString::to_string).collect();
        let time = max_time.map(grader_base::duration::format);
        let faults: BTreeSet<String> = options.faults.iter().map(ToString::to_string).collect();
        let mut terms = terms::from([
            ("the grader's version", env!("CARGO_PKG_VERSION").to_owned()),
            ("--seed", Seed(*seed).to_string()),
            ("--runs", max_runs.map_or_else(String::new, |runs| runs.to_string())),
            ("--for", time.unwrap_or_default()),
            ("--servers", servers.join(",")),
            (FAULTS_KEY, Vec::from_iter(faults).join(",")),
            ("the lab's contract", options.contract.clone().unwrap_or_default()),
            ("--policy", policy.map_or_else(String::new, |policy| policy.to_string())),
            ("--keep-going", keep_going.to_string()),
        ]);
        terms.extend(crate::build::run_inputs(harness, &self.source));
        terms
    }
}
