//! Flags shared by the commands that execute many runs: parallelism, seed, shard and isolation.

use clap::Args;
use reports::Shard;

use super::values::{Count, Seed};
use crate::exit::{Result, Stop};

/// The options for the number of parallel runs and the base seed.
#[derive(Debug, Default, Args)]
pub struct BatchArgs {
    /// Number of runs to execute in parallel
    ///
    /// The default is one run per CPU core. On the real clock, the default is four runs per core,
    /// or eight for the mapreduce lab.
    #[arg(long, short, env = "GRADER_JOBS", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub jobs: Option<Count>,
    /// Base seed for all runs [default: random]
    ///
    /// A seed is a number that determines the random choices of a run, such as the order of threads
    /// and which messages are lost. Each run gets its own seed, which is computed from the base
    /// seed. `grader` prints the base seed before the runs start. Pass that number here to repeat
    /// the same runs. To repeat a single run, use `grader replay`. Write the seed in decimal, or in
    /// hexadecimal with the prefix `0x`.
    #[arg(long, env = "GRADER_SEED", value_name = "SEED", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub seed: Option<Seed>,
}

/// The option that selects a shard, which is one machine's share of the work.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ShardArgs {
    /// Split the work into N shards, and run only shard K
    ///
    /// A shard is one machine's share of the work. For example, `2/8` is the second of eight
    /// shards. All shards need the same --seed. Afterwards, combine the results with `grader merge`
    /// (for `grader run`) or with --merge (for `class`, `explore` and `audit`). See shards.md in
    /// the manual.
    #[arg(long, env = "GRADER_SHARD", value_name = "K/N", hide_env_values = true)]
    shard: Option<Shard>,
}

impl ShardArgs {
    /// Returns the shard that `--shard` selects, if any. `seed` is the value of `--seed`.
    ///
    /// # Errors
    /// Fails if there is a shard but no seed, because each machine would generate a different seed.
    pub fn validated_shard(self, seed: Option<Seed>) -> Result<Option<Shard>> {
        if self.shard.is_some() && seed.is_none() {
            let message = "--shard needs --seed, because all shards must use the same seed. Add \
                           the same seed to each shard's command, such as `--seed 7`";
            return Err(Stop::usage(message));
        }
        Ok(self.shard)
    }
}

/// The option that gives each server a separate process.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct IsolationArgs {
    /// Whether each server runs in its own process [default: auto]
    ///
    /// `full` starts a separate process for each server, so that a submission cannot fake a pass.
    ///
    /// `none` runs the test and all servers in one process, which is several times faster.
    ///
    /// `auto` means `full` with -S, in CI, on the real clock, for shards, and if points are
    /// awarded. When you test your own code in the current folder, `auto` usually means `none`. If
    /// that code has a static variable, the first run of each test uses `full`.
    #[arg(long, env = "GRADER_ISOLATION", value_name = "auto|full|none", hide_env_values = true)]
    pub isolation: Option<protocol::Isolation>,
}
