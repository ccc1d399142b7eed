//! Flags shared by the commands that execute many runs: parallelism, seed, shard and isolation.

use clap::Args;
use reports::Shard;

use super::values::{Count, Seed};
use crate::exit::{Result, Stop};

/// How many runs at a time, and from which seed.
#[derive(Debug, Default, Args)]
pub struct BatchArgs {
    /// Make this many runs at a time [default: one per core; four times as many in real time, eight
    /// times for mapreduce]
    #[arg(long, short, env = "GRADER_JOBS", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub jobs: Option<Count>,
    /// Base seed, from which the seed of each run is derived: decimal, or hexadecimal with 0x
    /// [default: a new one, printed before the runs start]
    #[arg(long, env = "GRADER_SEED", value_name = "SEED", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub seed: Option<Seed>,
}

/// The part of the work that one of several machines does.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ShardArgs {
    /// Do only a part of the work, for one of several machines: 2/8 is the second of eight parts.
    /// All need the same --seed. To join them, see docs/shards.md of the toolkit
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
            let message = "--shard needs --seed: all shards must start from the same seed";
            return Err(Stop::usage(message));
        }
        Ok(self.shard)
    }
}

/// Whether servers have processes of their own.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct IsolationArgs {
    /// `full`: each server has a process, so a pass cannot be forged. `none`: one process for each
    /// run, several times as fast. `auto`: one process for your own code after each test's first
    /// run; `full` with -S, in CI, for shards and replays, and where points are given [default:
    /// auto]
    #[arg(long, env = "GRADER_ISOLATION", value_name = "auto|full|none", hide_env_values = true)]
    pub isolation: Option<protocol::Isolation>,
}
