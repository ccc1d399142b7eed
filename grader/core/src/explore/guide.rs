//! Chooses the next run of an exploration, which is either random or a mutation of an earlier run.
//!
//! Each run reports the [situations](protocol::Record::situations) that its servers reached, which
//! serve as a coverage signal. Half of the runs are mutations of a run that reached a rare
//! situation. Coverage-guided fuzzers do the same with inputs that reach rare branches. The other
//! runs are random, so that the search never gets stuck.
//!
//! A [lead](Lead) is a sign of a possible bug. Once a run has shown a lead, a quarter of the runs
//! target it, replacing some of the mutations. Leads never get a larger share, because a safe Raft
//! can show them too.
//!
//! Runs are grouped into rounds. The results of round `n` are used from round `n + 2` on, which
//! starts only after round `n` is complete. The same seed therefore gives the same search,
//! regardless of how many runs execute in parallel.
//!
//! A shard learns only from its own runs. Its search is therefore the same on every machine,
//! regardless of what other shards find.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use protocol::{Lead, Record};
use runner::RunResult;

use super::plan::SearchConfig;
use super::runs::{RunSpec, policy_for_seed};
use crate::plan::seeds;

/// Number of runs in a round.
const RUNS_PER_ROUND: u64 = 16;
/// Number of coverage points that are sampled to choose a run to mutate. The run that reached the
/// rarest of the sampled points is chosen.
const RARITY_SAMPLE_SIZE: u64 = 6;
/// One in this many runs targets a `Lead`. A lead is a sign of a possible bug that an earlier run
/// has shown.
const TARGETED_ONE_IN: u64 = 4;
/// Interval at which a worker checks for cancellation while it waits for a round to complete.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Chooses the next run of an exploration, based on the coverage of the finished runs.
#[derive(Debug)]
pub(super) struct SearchGuide<'a> {
    search: &'a SearchConfig,
    state: Mutex<GuideState>,
    run_finished: Condvar,
}

#[derive(Debug, Default)]
struct GuideState {
    /// Number of runs that have been started.
    started_runs: u64,
    /// Number of rounds whose results have been added to `situations` and `leads`.
    merged_rounds: u64,
    situations: BTreeMap<u32, SituationStats>,
    /// The keys of `situations` in sorted order, so that a random key can be picked without
    /// iterating over the map.
    situation_keys: Vec<u32>,
    /// For each `Lead` (a sign of a possible bug), the latest run that showed it.
    leads: BTreeMap<Lead, Arc<RunSpec>>,
    /// Results of finished runs whose round has not been merged yet, keyed by the order in which
    /// the runs started.
    pending_results: BTreeMap<u64, RunFeedback>,
}

/// The results of a finished run that guide the choice of later runs.
#[derive(Debug)]
struct RunFeedback {
    spec: Arc<RunSpec>,
    rpcs: u64,
    situations: Vec<u32>,
    leads: BTreeSet<Lead>,
}

/// Statistics about the runs that reached one coverage point (a "situation").
#[derive(Debug)]
struct SituationStats {
    /// Number of runs that reached this coverage point.
    run_count: u64,
    /// The run with the fewest RPCs among those that reached this coverage point. That run is the
    /// fastest to execute.
    cheapest_run: Arc<RunSpec>,
    /// Number of RPCs in `cheapest_run`.
    rpcs: u64,
}

impl<'a> SearchGuide<'a> {
    pub(super) fn new(search: &'a SearchConfig) -> Self {
        Self { search, state: Mutex::default(), run_finished: Condvar::new() }
    }

    /// Returns the number and the inputs of the next run, or `None` if the run limit is reached.
    ///
    /// Blocks until the results that the next run depends on are available. Returns `None` if
    /// `should_stop` returns `true` during that wait.
    pub(super) fn next_run(&self, should_stop: impl Fn() -> bool) -> Option<(u64, RunSpec)> {
        let mut state = self.lock();
        loop {
            if self.search.max_shard_runs().is_some_and(|runs| state.started_runs >= runs) {
                return None;
            }
            if state.merge_needed_rounds() {
                break;
            }
            if should_stop() {
                return None;
            }
            let wait_result = self.run_finished.wait_timeout(state, POLL_INTERVAL);
            state = wait_result.unwrap_or_else(PoisonError::into_inner).0;
        }
        let local_index = state.started_runs;
        state.started_runs += 1;
        Some((self.search.shard.nth(0, local_index), state.generate_run(local_index, self.search)))
    }

    /// Records the coverage of a finished run, so that it can guide later runs.
    pub(super) fn record_result(&self, run: u64, spec: &RunSpec, result: &RunResult) {
        let extract =
            |record: &Record| (record.rpcs, record.situations.clone(), record.leads.clone());
        let (rpcs, situations, leads) = result.record.as_ref().map_or_default(extract);
        // Variations of this run must stall at the same places, although they have other seeds.
        let history = result.record.as_ref().map_or(&[][..], |record| &record.history);
        let spec = Arc::new(spec.with_scenario(spec.scenario.with_stall_places(history)));
        self.add_feedback(run, RunFeedback { spec, rpcs, situations, leads });
    }

    fn add_feedback(&self, run: u64, feedback: RunFeedback) {
        let local_index = run / self.search.shard.total();
        self.lock().pending_results.insert(local_index, feedback);
        self.run_finished.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, GuideState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl GuideState {
    /// Merges the results of all rounds that the next run depends on. Returns `false` if one of
    /// these rounds is not complete yet.
    fn merge_needed_rounds(&mut self) -> bool {
        let needed_rounds = (self.started_runs / RUNS_PER_ROUND).saturating_sub(1);
        while self.merged_rounds < needed_rounds {
            let round =
                self.merged_rounds * RUNS_PER_ROUND..(self.merged_rounds + 1) * RUNS_PER_ROUND;
            if self.pending_results.range(round.clone()).count() < RUNS_PER_ROUND as usize {
                return false;
            }
            for run in round {
                if let Some(feedback) = self.pending_results.remove(&run) {
                    self.merge_feedback(&feedback);
                }
            }
            #[expect(clippy::stable_sort_primitive, reason = "merges new keys in linear time")]
            self.situation_keys.sort();
            self.merged_rounds += 1;
        }
        true
    }

    fn merge_feedback(&mut self, feedback: &RunFeedback) {
        let RunFeedback { spec, rpcs, situations, leads } = feedback;
        self.leads.extend(leads.iter().map(|lead| (*lead, Arc::clone(spec))));
        for situation in situations {
            let stats = self.situations.entry(*situation).or_insert_with(|| {
                self.situation_keys.push(*situation);
                SituationStats { run_count: 0, cheapest_run: spec.clone(), rpcs: *rpcs }
            });
            stats.run_count += 1;
            if *rpcs < stats.rpcs {
                (stats.cheapest_run, stats.rpcs) = (spec.clone(), *rpcs);
            }
        }
    }

    /// Generates the inputs of the run that this shard starts at position `local_index`, counted
    /// from 0.
    fn generate_run(&self, local_index: u64, search: &SearchConfig) -> RunSpec {
        let run = search.shard.nth(0, local_index);
        let random_run = RunSpec::generate(search, run);
        if let Some(scenario) = &search.scenario {
            return RunSpec { scenario: Arc::clone(scenario), ..random_run };
        }
        if let Some(targeted) = self.targeted_run(local_index, &random_run, search) {
            return targeted;
        }
        let pick_rare = |purpose| self.pick_rare_run(seeds::run_seed(random_run.seed, purpose, 0));
        let Some((parent, other)) =
            pick_rare("from").zip(pick_rare("other")).filter(|_| local_index % 2 == 1)
        else {
            return random_run;
        };
        let scenario = parent.scenario.changed(random_run.seed, &other.scenario);
        let policy = search.policy.unwrap_or_else(|| {
            if random_run.seed.is_multiple_of(2) {
                parent.policy
            } else {
                policy_for_seed(random_run.seed)
            }
        });
        RunSpec { policy, ..random_run.with_scenario(scenario) }
    }

    /// Returns a run that targets a `Lead` (a sign of a possible bug). Returns `None` if no lead is
    /// known, or if the run at `local_index` is not reserved for leads.
    fn targeted_run(
        &self,
        local_index: u64,
        random_run: &RunSpec,
        search: &SearchConfig,
    ) -> Option<RunSpec> {
        let lead_index = (local_index / TARGETED_ONE_IN).checked_rem(self.leads.len() as u64)?;
        let (lead, parent) = self
            .leads
            .iter()
            .nth(lead_index as usize)
            .filter(|_| local_index % TARGETED_ONE_IN == 1)?;
        let scenario = parent.scenario.aimed_at(*lead, random_run.seed, &search.options);
        // If the new scenario starts like the original scenario, reuse the original seed and
        // scheduling policy. Only the same thread schedule reproduces the sign of a bug (`lead`).
        // Otherwise use a new schedule, so that other servers become leader.
        let has_same_start = scenario.network == parent.scenario.network
            && scenario.events.first() == parent.scenario.events.first();
        Some(if has_same_start {
            parent.with_scenario(scenario)
        } else {
            random_run.with_scenario(scenario)
        })
    }

    /// Picks a run that reached a rarely seen coverage point. Returns `None` if no coverage has
    /// been recorded yet.
    fn pick_rare_run(&self, seed: u64) -> Option<&RunSpec> {
        let count = self.situations.len() as u64;
        let sample = |number| {
            let index = seeds::run_seed(seed, "rare", number) % count;
            self.situations.get(&self.situation_keys[index as usize])
        };
        let samples = (0..RARITY_SAMPLE_SIZE).filter(|_| count > 0).filter_map(sample);
        samples
            .min_by_key(|situation| situation.run_count)
            .map(|situation| &*situation.cheapest_run)
    }
}

#[cfg(test)]
mod tests {
    use reports::Shard;
    use xxhash_rust::xxh3::xxh3_64;

    use super::*;

    /// Simulates the search of `shard` with `parallel_runs` runs in progress, and returns the
    /// scenarios in the order in which they start. If `latest_first` is set, the newest run always
    /// finishes first, and otherwise the oldest.
    fn simulate_search(shard: &str, parallel_runs: usize, latest_first: bool) -> Vec<String> {
        let shard: Shard = shard.parse().expect("a shard");
        let runs = Some(8 * RUNS_PER_ROUND * shard.total());
        let search = SearchConfig { max_runs: runs, seed: 7, shard, ..SearchConfig::default() };
        let guide = SearchGuide::new(&search);
        let (mut in_progress, mut scenarios) = (Vec::new(), Vec::new());
        loop {
            let next = (in_progress.len() < parallel_runs).then(|| guide.next_run(|| true));
            if let Some((run, spec)) = next.flatten() {
                scenarios.push(format!("{run} {} {}", spec.scenario, spec.policy));
                in_progress.push((run, spec));
                continue;
            }
            let index = if latest_first { in_progress.len().saturating_sub(1) } else { 0 };
            if in_progress.is_empty() {
                return scenarios;
            }
            let (run, spec) = in_progress.remove(index);
            let hash = xxh3_64(spec.scenario.to_string().as_bytes()) as u32;
            let situations = vec![hash % 5, hash % 100, hash];
            let spec = Arc::new(spec);
            let leads =
                hash.is_multiple_of(20).then_some(Lead::ForgottenEntry).into_iter().collect();
            guide.add_feedback(
                run,
                RunFeedback { spec, rpcs: u64::from(hash % 1000), situations, leads },
            );
        }
    }

    #[test]
    fn choice_of_next_run_does_not_depend_on_completion_order() {
        for shard in ["1/1", "2/4"] {
            let one_by_one = simulate_search(shard, 1, false);
            assert_eq!(one_by_one.len(), 8 * RUNS_PER_ROUND as usize);
            assert_eq!(one_by_one, simulate_search(shard, 7, true));
            assert_eq!(one_by_one, simulate_search(shard, 40, false));
        }
    }
}
