//! Chooses the next run: one drawn afresh, or one made from runs that led somewhere new.
//!
//! Each run says into which [situations](protocol::Record::situations) its servers got. Half of the
//! runs go on from one that got into a rare situation, with a few changes, as fuzzers of programs
//! do with inputs that reach rare branches. The others are drawn, so that a search never gets
//! stuck.
//!
//! Once a run has shown a [lead](Lead), a quarter of the runs are aimed at it, in place of some
//! that go on from rare situations. A safe Raft can show leads, too, so they never get more.
//!
//! Runs are made in rounds. What a round found is used from the round after the next one on: by
//! then it is complete, however many runs there are at a time, so the same seed makes the same
//! search.
//!
//! A shard learns from its own runs only. So it makes the same search on any machine, whatever the
//! others find.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use protocol::{Lead, Record};
use runner::RunResult;

use super::drawn::{DrawnRun, policy_of};
use super::plan::Search;
use crate::plan::seeds;

/// Runs in a round.
const ROUND: u64 = 16;
/// Number of situations drawn. The rarest of them gives the run from which another goes on.
const DRAWN: u64 = 6;
/// One of so many runs is aimed at a lead.
const AIMED_ONE_IN: u64 = 4;
/// Time between two checks whether all is over, while a worker waits for a round.
const LOOK: Duration = Duration::from_millis(50);

/// Chooses the next run, and learns from those that ended.
#[derive(Debug)]
pub(super) struct Guide<'a> {
    search: &'a Search,
    state: Mutex<State>,
    ended: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// Runs that were begun.
    begun: u64,
    /// Rounds whose findings are in use.
    learned: u64,
    situations: BTreeMap<u32, Situation>,
    /// The keys of `situations`, sorted, so that drawing one does not walk the map.
    keys: Vec<u32>,
    /// The latest run that has shown each lead.
    leads: BTreeMap<Lead, Arc<DrawnRun>>,
    /// The runs that have ended in rounds that are not in use yet, by how many began before them.
    ended: BTreeMap<u64, Ended>,
}

/// The parts of a run that others learn from.
#[derive(Debug)]
struct Ended {
    drawn: Arc<DrawnRun>,
    rpcs: u64,
    situations: Vec<u32>,
    leads: BTreeSet<Lead>,
}

/// A situation, and the runs that got into it.
#[derive(Debug)]
struct Situation {
    /// Runs that got into it.
    runs: u64,
    /// Of those runs, the one with the fewest messages, which takes the least time.
    drawn: Arc<DrawnRun>,
    /// Number of messages in that run.
    rpcs: u64,
}

impl<'a> Guide<'a> {
    pub(super) fn new(search: &'a Search) -> Self {
        Self { search, state: Mutex::default(), ended: Condvar::new() }
    }

    /// The next run and its number; none where there are enough. Where the round before the last is
    /// not complete, it waits for that until `gives_up`.
    pub(super) fn next(&self, gives_up: impl Fn() -> bool) -> Option<(u64, DrawnRun)> {
        let mut state = self.lock();
        loop {
            if self.search.own_runs().is_some_and(|runs| state.begun >= runs) {
                return None;
            }
            if state.is_ready() {
                break;
            }
            if gives_up() {
                return None;
            }
            let waited = self.ended.wait_timeout(state, LOOK);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
        let turn = state.begun;
        state.begun += 1;
        Some((self.search.shard.nth(0, turn), state.drawn(turn, self.search)))
    }

    /// Learns from a run.
    pub(super) fn learn(&self, run: u64, drawn: &DrawnRun, result: &RunResult) {
        let told = |record: &Record| (record.rpcs, record.situations.clone(), record.leads.clone());
        let (rpcs, situations, leads) = result.record.as_ref().map(told).unwrap_or_default();
        self.take_in(run, Ended { drawn: Arc::new(drawn.clone()), rpcs, situations, leads });
    }

    fn take_in(&self, run: u64, ended: Ended) {
        let turn = run / self.search.shard.of();
        self.lock().ended.insert(turn, ended);
        self.ended.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Whether the next run can be made; takes over what is to be known for it.
    fn is_ready(&mut self) -> bool {
        let needed = (self.begun / ROUND).saturating_sub(1);
        while self.learned < needed {
            let round = self.learned * ROUND..(self.learned + 1) * ROUND;
            if self.ended.range(round.clone()).count() < ROUND as usize {
                return false;
            }
            for run in round {
                if let Some(ended) = self.ended.remove(&run) {
                    self.take(&ended);
                }
            }
            #[expect(clippy::stable_sort_primitive, reason = "merges new keys in linear time")]
            self.keys.sort();
            self.learned += 1;
        }
        true
    }

    fn take(&mut self, ended: &Ended) {
        let Ended { drawn, rpcs, situations, leads } = ended;
        self.leads.extend(leads.iter().map(|lead| (*lead, Arc::clone(drawn))));
        for situation in situations {
            let known = self.situations.entry(*situation).or_insert_with(|| {
                self.keys.push(*situation);
                Situation { runs: 0, drawn: drawn.clone(), rpcs: *rpcs }
            });
            known.runs += 1;
            if *rpcs < known.rpcs {
                (known.drawn, known.rpcs) = (drawn.clone(), *rpcs);
            }
        }
    }

    /// The run that begins after `turn` others.
    fn drawn(&self, turn: u64, search: &Search) -> DrawnRun {
        let run = search.shard.nth(0, turn);
        let fresh = DrawnRun::draw(search, run);
        if let Some(scenario) = &search.scenario {
            return DrawnRun { scenario: Arc::clone(scenario), ..fresh };
        }
        if let Some(aimed) = self.aimed(turn, &fresh, search) {
            return aimed;
        }
        let rare = |what| self.rare(seeds::of_run(fresh.seed, what, 0));
        let Some((from, other)) = rare("from").zip(rare("other")).filter(|_| turn % 2 == 1) else {
            return fresh;
        };
        let scenario = from.scenario.changed(fresh.seed, &other.scenario);
        let policy = search.policy.unwrap_or_else(|| {
            if fresh.seed.is_multiple_of(2) { from.policy } else { policy_of(fresh.seed) }
        });
        DrawnRun { policy, ..fresh.with(scenario) }
    }

    /// A run that is aimed at a lead, if there is one and this turn is for it.
    fn aimed(&self, turn: u64, fresh: &DrawnRun, search: &Search) -> Option<DrawnRun> {
        let place = (turn / AIMED_ONE_IN).checked_rem(self.leads.len() as u64)?;
        let (lead, from) =
            self.leads.iter().nth(place as usize).filter(|_| turn % AIMED_ONE_IN == 1)?;
        let scenario = from.scenario.aimed_at(*lead, fresh.seed, &search.options);
        // Only the same schedule shows the lead again, and only other ones elect other leaders.
        let repeats_it = scenario.network == from.scenario.network
            && scenario.events.first() == from.scenario.events.first();
        Some(if repeats_it { from.with(scenario) } else { fresh.with(scenario) })
    }

    /// A run that got into a rare situation; none before anything is known.
    fn rare(&self, seed: u64) -> Option<&DrawnRun> {
        let all = self.situations.len() as u64;
        let draw = |number| {
            let place = seeds::of_run(seed, "rare", number) % all;
            self.situations.get(&self.keys[place as usize])
        };
        let drawn = (0..DRAWN).filter(|_| all > 0).filter_map(draw);
        drawn.min_by_key(|situation| situation.runs).map(|situation| &*situation.drawn)
    }
}

#[cfg(test)]
mod tests {
    use reports::Shard;
    use xxhash_rust::xxh3::xxh3_64;

    use super::*;

    /// The scenarios of a shard's search in which so many runs are under way at a time and the
    /// latest, or the earliest, ends first.
    fn scenarios(shard: &str, at_once: usize, latest_first: bool) -> Vec<String> {
        let shard: Shard = shard.parse().expect("a shard");
        let runs = Some(8 * ROUND * shard.of());
        let search = Search { runs, seed: 7, shard, ..Search::default() };
        let guide = Guide::new(&search);
        let (mut under_way, mut scenarios) = (Vec::new(), Vec::new());
        loop {
            let next = (under_way.len() < at_once).then(|| guide.next(|| true));
            if let Some((run, drawn)) = next.flatten() {
                scenarios.push(format!("{run} {} {}", drawn.scenario, drawn.policy));
                under_way.push((run, drawn));
                continue;
            }
            let place = if latest_first { under_way.len().saturating_sub(1) } else { 0 };
            if under_way.is_empty() {
                return scenarios;
            }
            let (run, drawn) = under_way.remove(place);
            let hash = xxh3_64(drawn.scenario.to_string().as_bytes()) as u32;
            let situations = vec![hash % 5, hash % 100, hash];
            let drawn = Arc::new(drawn);
            let leads =
                hash.is_multiple_of(20).then_some(Lead::ForgottenEntry).into_iter().collect();
            guide.take_in(run, Ended { drawn, rpcs: u64::from(hash % 1000), situations, leads });
        }
    }

    #[test]
    fn what_comes_next_does_not_depend_on_who_ends_first() {
        for shard in ["1/1", "2/4"] {
            let one_by_one = scenarios(shard, 1, false);
            assert_eq!(one_by_one.len(), 8 * ROUND as usize);
            assert_eq!(one_by_one, scenarios(shard, 7, true));
            assert_eq!(one_by_one, scenarios(shard, 40, false));
        }
    }
}
