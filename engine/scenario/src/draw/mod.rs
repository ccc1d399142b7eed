//! Generates random scenarios from a seed, using swarm testing.
//!
//! A run with all kinds of faults at once finds few bugs, because one fault hides the effect of
//! another. The generator therefore first chooses the kinds of faults, their frequency and the
//! workload, and only then the events (Groce et al., "Swarm Testing", ISSTA 2012).
//!
//! A generated network has up to 50 ms of latency and may lose 1 to 30 % of the messages. The
//! *safety phase* is the first part of a scenario, and ends when all faults are repaired. This
//! phase is usually short, because most bugs appear early. If a lab allows optional faults, about
//! half of the scenarios have some. If a Raft supports snapshots, 50 to 75 % of the scenarios take
//! a snapshot every 1 to 12 commands.
//!
//! | module | generates |
//! | --- | --- |
//! | `mix` | the kinds and frequency of faults, and the network conditions |
//! | `workload` | the commands, and the faults that belong to a workload |
//! | `faults` | the faults that every lab gets, and their repairs |
//! | `optional` | the faults that a lab must opt in to |
//! | `absence` | scenarios in which one server falls behind |
//! | `repair` | scenarios that disturb the repair of a follower's log |
//! | `stalls` | scenarios in which threads stall at one source line |
//! | `storage` | event sequences that test a server's persisted state |
//! | `targeted` | scenarios that follow up on a sign of a bug |
//! | `extended` | additional scenarios for a Raft that our suites do not test |
//! | `service` | scenarios with clients |
//! | `leader_change` | scenarios with clients around a change of leader |
//! | `takeover` | scenarios with clients in which a repaired server becomes the leader |
//! | `tailor` | a variant of a scenario for a lab's roles and excluded faults |

mod absence;
mod extended;
mod faults;
mod leader_change;
mod mix;
mod optional;
mod repair;
mod service;
mod stalls;
mod storage;
mod tailor;
mod takeover;
mod targeted;
mod workload;

use std::iter;

use rand::distr::uniform::{SampleRange, SampleUniform};
use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

pub use self::optional::OptionalFault;
pub use self::tailor::CommonFault;
use crate::event::{Action, Event, Messages, Millis, Victim};
use crate::stall::Stall;
use crate::{MAX_EVENTS, Network, Scenario};

/// Options that control the random generation of scenarios.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The cluster sizes to choose from. Sizes below three are chosen less often. The list must not
    /// be empty.
    pub servers: Vec<usize>,
    /// The length of the safety phase, after which all faults are repaired. If `None`, the length
    /// is chosen at random.
    pub until: Option<Millis>,
    /// Whether state machines may take snapshots.
    pub snapshots: bool,
    /// The numbers of clients to choose from. The list is empty for a lab without clients.
    pub clients: Vec<usize>,
    /// The optional faults that generated scenarios may contain.
    pub faults: Vec<OptionalFault>,
    /// The kinds of faults that are excluded from generated scenarios.
    pub without: Vec<CommonFault>,
    /// The names of the lab's own roles and groups. Some faults target these roles.
    pub roles: Vec<&'static str>,
    /// The kind of contract that the generated scenarios are for. See [`Scenario::contract`].
    pub contract: Option<String>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            servers: vec![1, 2, 3, 5, 7],
            until: None,
            snapshots: false,
            clients: Vec::new(),
            faults: Vec::new(),
            without: Vec::new(),
            roles: Vec::new(),
            contract: None,
        }
    }
}

impl Options {
    /// Returns whether the scenarios are for a Raft lab, so that they can wait for Raft's events.
    fn is_for_raft(&self) -> bool {
        self.clients.is_empty() && self.contract.as_deref().is_none_or(|kind| kind == "raft")
    }
}

#[cfg(test)]
impl Options {
    /// Returns one of three option sets for tests, depending on `index`. The sets are the default,
    /// all faults, and all faults with clients.
    pub(crate) fn test_variant(index: u64) -> Self {
        let all_faults =
            Self { faults: OptionalFault::ALL.into(), snapshots: true, ..Self::default() };
        match index % 3 {
            0 => Self::default(),
            1 => all_faults,
            _ => Self { clients: vec![1, 3, 30], contract: Some("kv".into()), ..all_faults },
        }
    }
}

/// Returns the relative probability of choosing a cluster with this number of servers.
///
/// Clusters with fewer than three servers are rare. They cannot make progress if any server is
/// down, so they reveal only a few bugs, and they reveal these bugs quickly.
const fn cluster_size_weight(servers: usize) -> usize {
    if servers < 3 { 1 } else { 6 }
}

/// Minimum and maximum length of the safety phase (the time until all faults are repaired), in
/// milliseconds. The length is drawn log-uniformly. Short phases are preferred, because a longer
/// run costs more time and most bugs appear in the first seconds.
const SAFETY_PHASE_RANGE_MS: (u32, u32) = (400, 5_000);

/// Percentage of scenarios that focus on one server that falls behind. These scenarios are short
/// and have few messages, so they take a much smaller share of the total time.
const ABSENCE_PERCENT: u32 = 60;

/// Percentage of a Raft lab's scenarios that inject a fault while a leader repairs a follower's
/// log. `ABSENCE_PERCENT` applies to the remaining scenarios.
const REPAIR_PERCENT: u32 = 25;

/// Percentage of a service lab's scenarios in which a server falls behind, catches up through a
/// snapshot, and then becomes the leader.
const TAKEOVER_PERCENT: u32 = 6;

impl Scenario {
    /// Generates a random scenario from `seed`.
    ///
    /// # Panics
    /// Panics if `options.servers` is empty.
    pub fn draw(seed: u64, options: &Options) -> Self {
        tailor::adapt_to_lab(Self::draw_untailored(seed, options), ScenarioRng::new(!seed), options)
    }

    fn draw_untailored(seed: u64, options: &Options) -> Self {
        let mut scenario = Self::draw_without_stalls(seed, options);
        if !options.faults.contains(&OptionalFault::Stall) {
            return scenario;
        }
        let mut rng = ScenarioRng::new(seed.rotate_left(48));
        if stalls::is_possible(&scenario, options) && rng.chance(stalls::ELECTIONS_PERCENT) {
            return stalls::generate(rng, Stall::default(), options);
        }
        if rng.chance(stalls::ADDED_PERCENT) {
            stalls::add_to(&mut scenario, &mut rng);
        }
        scenario
    }

    fn draw_without_stalls(seed: u64, options: &Options) -> Self {
        let mut rng = ScenarioRng::new(seed);
        let servers = rng.cluster_size(&options.servers);
        // A scenario about a lagging server determines its own length, so it cannot be used with a
        // fixed `until`. It also finds few bugs without optional faults.
        let may_be_absence = servers > 2 && options.until.is_none() && !options.faults.is_empty();
        let mut repair_rng = ScenarioRng::new(seed.rotate_left(16));
        if may_be_absence && takeover::is_possible(options) && repair_rng.chance(TAKEOVER_PERCENT) {
            return takeover::generate(repair_rng, servers, options);
        }
        if !options.clients.is_empty() {
            return service::generate(rng, servers, options);
        }
        if may_be_absence && repair::is_possible(options) && repair_rng.chance(REPAIR_PERCENT) {
            return repair::generate(repair_rng, servers, options);
        }
        if may_be_absence && rng.chance(ABSENCE_PERCENT) {
            return absence::generate(rng, servers, options);
        }
        let until = options.until.unwrap_or_else(|| {
            Millis(rng.log_uniform(SAFETY_PHASE_RANGE_MS.0, SAFETY_PHASE_RANGE_MS.1))
        });
        let mix = mix::FaultMix::draw(&mut rng, servers);
        let mut network = mix::random_network(&mut rng);
        let apply_ms = mix::random_apply_ms(&mut rng);
        let mut timeline = Timeline { rng, servers, clients: 0, until, events: Vec::new() };
        workload::add_workload(&mut timeline, mix.workload);
        faults::add_faults(&mut timeline, &mix);
        // Choose snapshots and optional faults last, so that the rest of the scenario is the same
        // with and without them.
        let has_snapshots = options.snapshots && timeline.rng.chance(50);
        let snapshots = if has_snapshots { timeline.rng.log_uniform(1, 12) } else { 0 };
        if timeline.rng.chance(50) {
            optional::add_faults(&mut timeline, &mut network, &options.faults);
        }
        Self { apply_ms, ..timeline.into_scenario(network, snapshots, options) }
    }
}

/// The seeded random number generator from which a scenario is generated.
pub(crate) struct ScenarioRng(Xoshiro256PlusPlus);

impl ScenarioRng {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    pub(crate) fn in_range<T: SampleUniform>(&mut self, range: impl SampleRange<T>) -> T {
        self.0.random_range(range)
    }

    /// Returns `true` with the given probability in percent.
    pub(crate) fn chance(&mut self, percent: u32) -> bool {
        self.in_range(0..100) < percent
    }

    pub(crate) fn choose<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.in_range(0..choices.len())]
    }

    /// Chooses one of the cluster `sizes`, weighted by [`cluster_size_weight`].
    fn cluster_size(&mut self, sizes: &[usize]) -> usize {
        let weighted_sizes = sizes
            .iter()
            .flat_map(|servers| iter::repeat_n(*servers, cluster_size_weight(*servers)));
        self.choose(&weighted_sizes.collect::<Vec<_>>())
    }

    /// Returns a log-uniformly distributed number from `min` to `max`. For example, a number from
    /// 10 to 20 is as likely as a number from 1000 to 2000.
    pub(crate) fn log_uniform(&mut self, min: u32, max: u32) -> u32 {
        let (ln_min, ln_max) = (f64::from(min).ln(), f64::from(max).ln());
        self.in_range(ln_min..=ln_max).exp().round() as u32
    }
}

/// A builder that collects the events of a scenario while they are generated.
struct Timeline {
    rng: ScenarioRng,
    servers: usize,
    clients: usize,
    until: Millis,
    events: Vec<Event>,
}

impl Timeline {
    /// Schedules `action` at `ms` milliseconds after the start. The action is dropped if that time
    /// is after the safety phase.
    fn schedule(&mut self, ms: u32, action: Action) {
        if ms <= self.until.0 {
            self.events.push(Event { at: Millis(ms), action });
        }
    }

    /// Returns random times from `first_ms` to the end of the safety phase. The gaps between the
    /// times are uniformly distributed up to twice `gap_ms`.
    fn random_times(&mut self, first_ms: u32, gap_ms: u32) -> Vec<u32> {
        let mut times = Vec::new();
        let mut time = first_ms + self.rng.in_range(0..=gap_ms);
        while time <= self.until.0 {
            times.push(time);
            time += self.rng.in_range(1..=(2 * gap_ms).max(2));
        }
        times
    }

    fn random_server(&mut self) -> usize {
        self.rng.in_range(0..self.servers)
    }

    /// Schedules an event at `ms` that captures the replies sent to the current leader in the next
    /// `during_ms` milliseconds. These replies are held back until the hold is released.
    fn hold_replies_to_leader(&mut self, ms: u32, during_ms: u32) {
        let (to, during) = (Some(Victim::Leader), Some(Millis(during_ms)));
        self.schedule(
            ms,
            Action::Hold(Messages { are_replies: true, to, during, ..Messages::default() }),
        );
    }

    /// Schedules a restart of all servers, or of all followers, shortly after `ms`. Returns the
    /// time of the restart.
    fn restart_soon(&mut self, ms: u32) -> u32 {
        let victim = self.rng.choose(&[Victim::All, Victim::Others]);
        let restart_ms = ms + self.rng.log_uniform(10, 400);
        self.schedule(restart_ms, Action::Restart(victim));
        restart_ms
    }

    fn into_scenario(self, network: Network, snapshots: u32, options: &Options) -> Scenario {
        Scenario {
            contract: options.contract.clone(),
            servers: self.servers,
            clients: self.clients,
            value_bytes: 0,
            network,
            apply_ms: 0,
            snapshots,
            until: self.until,
            events: self.into_events(),
        }
    }

    fn into_events(self) -> Vec<Event> {
        let mut events = self.events;
        events.sort_by_key(|event| event.at);
        events.truncate(MAX_EVENTS);
        events
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn default_scenarios() -> impl Iterator<Item = Scenario> {
        (0..300).map(|seed| Scenario::draw(seed, &Options::default()))
    }

    #[test]
    fn each_seed_generates_a_distinct_reproducible_scenario() {
        let options = Options::default();
        assert_eq!(Scenario::draw(7, &options), Scenario::draw(7, &options));
        let texts: BTreeSet<String> =
            default_scenarios().map(|scenario| scenario.to_string()).collect();
        assert_eq!(texts.len(), 300);
    }

    #[test]
    fn generated_scenarios_round_trip_through_text() {
        for scenario in (0..600).map(|seed| Scenario::draw(seed, &Options::test_variant(seed))) {
            assert_eq!(Scenario::from_history(&scenario.to_history()).as_ref(), Some(&scenario));
            assert_eq!(scenario.to_string().parse(), Ok(scenario));
        }
    }

    #[test]
    fn generator_respects_the_server_count_and_duration_options() {
        let options =
            Options { servers: vec![5], until: Some(Millis(10_000)), ..Options::default() };
        for seed in 0..100 {
            let scenario = Scenario::draw(seed, &options);
            assert_eq!((scenario.servers, scenario.until), (5, Millis(10_000)));
        }
    }

    #[test]
    fn generator_only_occasionally_picks_one_or_two_servers() {
        let count_with_size =
            |size: usize| default_scenarios().filter(|scenario| scenario.servers == size).count();
        let sizes = [1, 2, 3, 5, 7].map(count_with_size);
        assert_eq!(sizes.iter().sum::<usize>(), 300);
        assert!(sizes[..2].iter().all(|runs| (5..30).contains(runs)), "{sizes:?}");
        assert!(sizes[2..].iter().all(|runs| *runs > 60), "{sizes:?}");
    }

    /// Swarm testing requires that each kind of fault occurs in some scenarios and is absent from
    /// others.
    #[test]
    fn each_fault_kind_appears_in_some_but_not_all_scenarios() {
        let verbs = ["submit", "crash", "restart", "start", "disconnect", "connect", "partition"];
        for verb in verbs.into_iter().chain([
            "cut",
            "heal",
            "crash leader",
            "restart voter",
            "loss",
            "hangs",
        ]) {
            let count =
                default_scenarios().filter(|s| s.to_string().contains(&format!(" {verb}"))).count();
            let all_have_it = verb == "submit";
            assert!(count > 20 && (all_have_it || count < 280), "{verb}: {count} of 300");
        }
    }

    #[test]
    fn optional_fault_is_generated_only_when_enabled() {
        let words = [" hold ", " duplicate ", " with replies", " pause ", " clock ", " stall"];
        for clients in [vec![], vec![3]] {
            for (&fault, expected_word) in OptionalFault::ALL.iter().zip(words) {
                let (faults, clients) = (vec![fault], clients.clone());
                let options = Options { clients, faults, ..Options::default() };
                let all_text: String =
                    (0..100).map(|seed| Scenario::draw(seed, &options).to_string()).collect();
                assert_eq!(
                    words.map(|word| all_text.contains(word)),
                    words.map(|word| word == expected_word)
                );
            }
        }
    }

    #[test]
    fn generated_scenarios_have_a_moderate_number_of_events() {
        let mut counts: Vec<usize> =
            default_scenarios().map(|scenario| scenario.events.len()).collect();
        counts.sort_unstable();
        assert!(counts[150] >= 10, "the median is {}", counts[150]);
        assert!(counts[299] < MAX_EVENTS / 2, "the most are {}", counts[299]);
    }
}
