//! A part of a session's runs, for one of several machines.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// One of several parts of a session's runs: `2/8` is the second of eight.
///
/// Together they make each run once. Runs of a test are dealt out in turn, and each test begins
/// with another shard, so that all have about the same work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(try_from = "String", into = "String")]
#[cfg_attr(test, schemars(extend("pattern" = "^[0-9]+/[0-9]+$")))]
pub struct Shard {
    /// From 1.
    number: u64,
    of: u64,
}

impl Shard {
    /// The only one, with all runs.
    pub const ALL: Self = Self { number: 1, of: 1 };

    /// Most shards of a session.
    pub const MOST: u64 = 10_000;

    /// The number of the shard, from 1.
    pub fn number(self) -> u64 {
        self.number
    }

    /// How many there are, itself included.
    pub fn of(self) -> u64 {
        self.of
    }

    /// All shards of its session, in order.
    pub fn siblings(self) -> impl Iterator<Item = Self> {
        (1..=self.of).map(move |number| Self { number, of: self.of })
    }

    /// The run of the test at `place` in the plan that it makes after `turn` others, all from 0.
    pub fn nth(self, place: usize, turn: u64) -> u64 {
        self.first(place).saturating_add(turn.saturating_mul(self.of))
    }

    /// Whether it has run `iteration` of the test at `place` in the plan, both from 0.
    pub fn has(self, place: usize, iteration: u64) -> bool {
        iteration % self.of == self.first(place)
    }

    /// How many of the first `count` runs of the test at `place` in the plan it has.
    pub fn runs(self, place: usize, count: u64) -> u64 {
        count.saturating_sub(self.first(place)).div_ceil(self.of)
    }

    /// Which of several pieces of work it has, by what each of them costs: the dearest come first,
    /// and each goes to the shard that has least. One whose cost is unknown costs the mean.
    pub fn share(self, costs: &[Option<f64>]) -> Vec<bool> {
        let known = || costs.iter().flatten().filter(|cost| cost.is_finite() && **cost > 0.0);
        let mean = known().sum::<f64>() / known().count().max(1) as f64;
        let mean = if mean > 0.0 { mean } else { 1.0 };
        let cost = |place: usize| costs[place].unwrap_or(mean);
        let mut order: Vec<usize> = (0..costs.len()).collect();
        order.sort_by(|&one, &other| cost(other).total_cmp(&cost(one)));
        let mut loads = vec![0.0_f64; self.of as usize];
        let mut own = vec![false; costs.len()];
        for place in order {
            let least = (0..loads.len()).min_by(|&one, &other| loads[one].total_cmp(&loads[other]));
            let least = least.expect("there is one shard at least");
            loads[least] += cost(place);
            own[place] = least as u64 + 1 == self.number;
        }
        own
    }

    /// The shard's first run of the test at `place`.
    fn first(self, place: usize) -> u64 {
        (self.number - 1 + place as u64) % self.of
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

/// A text that is no shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("expected a shard such as 2/8, the second of eight; {} at most", Shard::MOST)]
pub struct NoShard;

impl FromStr for Shard {
    type Err = NoShard;

    fn from_str(text: &str) -> Result<Self, NoShard> {
        let (number, of) = text.split_once('/').ok_or(NoShard)?;
        let number: u64 = number.parse().map_err(|_| NoShard)?;
        let of: u64 = of.parse().map_err(|_| NoShard)?;
        let is_one = (1..=of).contains(&number) && of <= Self::MOST;
        if is_one { Ok(Self { number, of }) } else { Err(NoShard) }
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
    fn is_written_as_it_is_read() {
        for good in ["1/1", "2/8", "10000/10000"] {
            assert_eq!(good.parse::<Shard>().expect("a shard").to_string(), good);
        }
        for bad in ["", "2", "0/8", "9/8", "1/10001", "-1/8", "2/8/9", "a/b"] {
            assert_eq!(bad.parse::<Shard>(), Err(NoShard), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn each_piece_is_in_one_shard_and_all_have_about_the_same(
            of in 1..20_u64,
            costs in proptest::collection::vec(proptest::option::of(1..1000_u32), 0..100),
        ) {
            let costs = costs.into_iter().map(|cost| cost.map(f64::from));
            let costs: Vec<Option<f64>> = costs.collect();
            let shares: Vec<Vec<bool>> =
                Shard { number: 1, of }.siblings().map(|shard| shard.share(&costs)).collect();
            for place in 0..costs.len() {
                prop_assert_eq!(shares.iter().filter(|share| share[place]).count(), 1);
            }
            if costs.iter().all(Option::is_some) {
                let load = |share: &Vec<bool>| {
                    let own = costs.iter().zip(share).filter(|(_, own)| **own);
                    own.filter_map(|(cost, _)| *cost).sum::<f64>()
                };
                let loads: Vec<f64> = shares.iter().map(load).collect();
                let most = loads.iter().copied().fold(0.0, f64::max);
                let least = loads.iter().copied().fold(f64::INFINITY, f64::min);
                let dearest = costs.iter().flatten().copied().fold(0.0, f64::max);
                prop_assert!(most - least <= dearest, "{:?}", loads);
            }
        }

        #[test]
        fn each_run_is_in_one_shard(of in 1..20_u64, place in 0..30_usize, count in 0..60_u64) {
            let shards: Vec<Shard> = Shard { number: 1, of }.siblings().collect();
            for iteration in 0..count {
                let owners = shards.iter().filter(|shard| shard.has(place, iteration)).count();
                prop_assert_eq!(owners, 1);
            }
            for shard in shards {
                let own = (0..count).filter(|iteration| shard.has(place, *iteration));
                let own: Vec<u64> = own.collect();
                let runs = shard.runs(place, count);
                prop_assert!(runs <= count.div_ceil(of));
                let turns: Vec<u64> = (0..runs).map(|turn| shard.nth(place, turn)).collect();
                prop_assert_eq!(turns, own);
            }
        }
    }
}
