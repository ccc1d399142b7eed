//! Splits the runs of a session into shards, so that several machines can share the work.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// A subset of a session's runs that one machine executes. For example, `2/8` is the second of
/// eight shards.
///
/// Each run belongs to exactly one shard. The runs of a test are assigned round-robin. Each test
/// starts at a different shard, so that all shards get about the same amount of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(try_from = "String", into = "String")]
#[cfg_attr(test, schemars(extend("pattern" = "^[0-9]+/[0-9]+$")))]
pub struct Shard {
    /// One-based number of this shard.
    number: u64,
    // Total number of shards in the session.
    of: u64,
}

impl Shard {
    /// The shard `1/1`, which contains all runs of a session.
    pub const ALL: Self = Self { number: 1, of: 1 };

    /// Maximum number of shards in a session.
    pub const MAX_TOTAL: u64 = 10_000;

    /// Returns the one-based number of this shard.
    pub fn number(self) -> u64 {
        self.number
    }

    /// Returns the total number of shards in the session.
    pub fn total(self) -> u64 {
        self.of
    }

    /// Returns all shards of the session in order, including this shard.
    pub fn siblings(self) -> impl Iterator<Item = Self> {
        (1..=self.of).map(move |number| Self { number, of: self.of })
    }

    /// Returns the iteration number of this shard's `n`-th run of a test. `test_index` is the
    /// test's position in the plan. All values are zero-based.
    pub fn nth(self, test_index: usize, n: u64) -> u64 {
        self.first_iteration(test_index).saturating_add(n.saturating_mul(self.of))
    }

    /// Returns whether this shard executes run `iteration` of the test at position `test_index` in
    /// the plan. Both values are zero-based.
    pub fn has(self, test_index: usize, iteration: u64) -> bool {
        iteration % self.of == self.first_iteration(test_index)
    }

    /// Returns how many of the first `count` runs of a test belong to this shard. `test_index` is
    /// the test's position in the plan.
    pub fn runs(self, test_index: usize, count: u64) -> u64 {
        count.saturating_sub(self.first_iteration(test_index)).div_ceil(self.of)
    }

    /// Distributes jobs with the given `costs` over all shards, and returns for each job whether it
    /// belongs to this shard.
    ///
    /// Jobs are assigned in order of descending cost, each to the shard with the lowest load. A job
    /// with an unknown cost is assumed to have the mean cost.
    pub fn share(self, costs: &[Option<f64>]) -> Vec<bool> {
        let known_costs = || costs.iter().flatten().filter(|cost| cost.is_finite() && **cost > 0.0);
        let mean = known_costs().sum::<f64>() / known_costs().count().max(1) as f64;
        let mean = if mean > 0.0 { mean } else { 1.0 };
        let cost = |job: usize| costs[job].unwrap_or(mean);
        let mut order: Vec<usize> = (0..costs.len()).collect();
        order.sort_by(|&a, &b| cost(b).total_cmp(&cost(a)));
        let mut loads = vec![0.0_f64; self.of as usize];
        let mut is_assigned = vec![false; costs.len()];
        for job in order {
            let least_loaded = (0..loads.len()).min_by(|&a, &b| loads[a].total_cmp(&loads[b]));
            let least_loaded = least_loaded.expect("there is one shard at least");
            loads[least_loaded] += cost(job);
            is_assigned[job] = least_loaded as u64 + 1 == self.number;
        }
        is_assigned
    }

    /// Returns the first iteration that this shard executes for the test at position `test_index`
    /// in the plan.
    fn first_iteration(self, test_index: usize) -> u64 {
        (self.number - 1 + test_index as u64) % self.of
    }
}

impl Default for Shard {
    fn default() -> Self {
        Self::ALL
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> Self {
        shard.to_string()
    }
}

/// The error for a string that is not a valid shard, such as `9/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error(
    "expected a shard such as `2/8`, which means the second of 8 shards. The maximum number of \
     shards is {}",
    Shard::MAX_TOTAL
)]
pub struct NoShard;

impl FromStr for Shard {
    type Err = NoShard;

    fn from_str(text: &str) -> Result<Self, NoShard> {
        let (number, total) = text.split_once('/').ok_or(NoShard)?;
        let number: u64 = number.parse().map_err(|_| NoShard)?;
        let total: u64 = total.parse().map_err(|_| NoShard)?;
        let is_valid = (1..=total).contains(&number) && total <= Self::MAX_TOTAL;
        if is_valid { Ok(Self { number, of: total }) } else { Err(NoShard) }
    }
}

impl TryFrom<String> for Shard {
    type Error = NoShard;

    fn try_from(text: String) -> Result<Self, NoShard> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn shard_parser_accepts_only_valid_shard_numbers() {
        for good in ["1/1", "2/8", "10000/10000"] {
            assert_eq!(good.parse::<Shard>().expect("a shard").to_string(), good);
        }
        for bad in ["", "2", "0/8", "9/8", "1/10001", "-1/8", "2/8/9", "a/b"] {
            assert_eq!(bad.parse::<Shard>(), Err(NoShard), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn jobs_are_divided_evenly_among_shards_by_cost(
            total in 1..20_u64,
            costs in proptest::collection::vec(proptest::option::of(1..1000_u32), 0..100),
        ) {
            let costs = costs.into_iter().map(|cost| cost.map(f64::from));
            let costs: Vec<Option<f64>> = costs.collect();
            let first_shard = Shard { number: 1, of: total };
            let shares: Vec<Vec<bool>> =
                first_shard.siblings().map(|shard| shard.share(&costs)).collect();
            for job in 0..costs.len() {
                prop_assert_eq!(shares.iter().filter(|share| share[job]).count(), 1);
            }
            if costs.iter().all(Option::is_some) {
                let load = |share: &Vec<bool>| {
                    let assigned = costs.iter().zip(share).filter(|(_, is_assigned)| **is_assigned);
                    assigned.filter_map(|(cost, _)| *cost).sum::<f64>()
                };
                let loads: Vec<f64> = shares.iter().map(load).collect();
                let max_load = loads.iter().copied().fold(0.0, f64::max);
                let min_load = loads.iter().copied().fold(f64::INFINITY, f64::min);
                let max_cost = costs.iter().flatten().copied().fold(0.0, f64::max);
                prop_assert!(max_load - min_load <= max_cost, "{:?}", loads);
            }
        }

        #[test]
        fn each_run_belongs_to_exactly_one_shard(
            total in 1..20_u64,
            place in 0..30_usize,
            count in 0..60_u64,
        ) {
            let shards: Vec<Shard> = Shard { number: 1, of: total }.siblings().collect();
            for iteration in 0..count {
                let owners = shards.iter().filter(|shard| shard.has(place, iteration)).count();
                prop_assert_eq!(owners, 1);
            }
            for shard in shards {
                let iterations = (0..count).filter(|iteration| shard.has(place, *iteration));
                let assigned: Vec<u64> = iterations.collect();
                let runs = shard.runs(place, count);
                prop_assert!(runs <= count.div_ceil(total));
                let turns: Vec<u64> = (0..runs).map(|turn| shard.nth(place, turn)).collect();
                prop_assert_eq!(turns, assigned);
            }
        }
    }
}
