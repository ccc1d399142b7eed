//! Scenarios drawn from a seed, swarm style.
//!
//! A run in which everything goes wrong at once finds few bugs: what one fault brings about,
//! another hides. So each scenario first draws *which* kinds of faults there are and how often they
//! come, and which workload; then the events (Groce et al., "Swarm Testing", ISSTA 2012).
//!
//! A drawn network has up to 50 ms of latency and may lose 1 to 30 % of the messages. The fault
//! phase is mostly short, because most bugs show early. About half of the scenarios have optional
//! faults. If a Raft has snapshots, most scenarios take one every 1 to 12 commands.
//!
//! | module | what |
//! | --- | --- |
//! | `mix` | which faults, how often; network conditions |
//! | `workload` | the commands, and what belongs to them |
//! | `faults` | the faults that every lab gets, and their repairs |
//! | `optional` | the faults that a lab asks for |
//! | `absence` | scenarios around one server that falls behind |
//! | `storage` | episodes that test what a server has stored |
//! | `aimed` | scenarios that follow a lead |
//! | `wide` | further scenarios for a Raft that our suites do not test |
//! | `service` | scenarios with clients |
//! | `succession` | scenarios with clients around a change of leader |
//! | `tailor` | a lab's roles, and the faults that it excludes |

mod absence;
mod aimed;
mod faults;
mod mix;
mod optional;
mod service;
mod storage;
mod succession;
mod tailor;
mod wide;
mod workload;

use std::iter;

use rand::distr::uniform::{SampleRange, SampleUniform};
use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

pub use self::optional::OptionalFault;
pub use self::tailor::CommonFault;
use crate::event::{Action, Event, Messages, Millis, Victim};
use crate::{MAX_EVENTS, Scenario};

/// Options for drawn scenarios.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The sizes of clusters of which one is drawn, those below three more seldom; not empty.
    pub servers: Vec<usize>,
    /// The length of the safety phase; drawn when absent.
    pub until: Option<Millis>,
    /// Whether state machines may take snapshots.
    pub snapshots: bool,
    /// The numbers of clients of which one is drawn; empty for a lab without clients.
    pub clients: Vec<usize>,
    /// The optional faults that may be drawn.
    pub faults: Vec<OptionalFault>,
    /// The faults that are never drawn.
    pub without: Vec<CommonFault>,
    /// The lab's own roles and groups, at which some faults are aimed.
    pub roles: Vec<&'static str>,
    /// See [`Scenario::contract`].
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

#[cfg(test)]
impl Options {
    /// By turns: the default, with all faults, and with clients too.
    pub(crate) fn in_turn(turn: u64) -> Self {
        let all = Self { faults: OptionalFault::ALL.into(), snapshots: true, ..Self::default() };
        match turn % 3 {
            0 => Self::default(),
            1 => all,
            _ => Self { clients: vec![1, 3, 30], contract: Some("kv".into()), ..all },
        }
    }
}

/// How often a cluster of so many servers is drawn, against others. One that stands still without
/// any of its servers has few mistakes to show, and those soon.
const fn share(servers: usize) -> usize {
    if servers < 3 { 1 } else { 6 }
}

/// Length of the safety phase, in milliseconds, where it is drawn: each doubling is equally likely.
/// A run costs as much time as it lasts, and most mistakes show in the first seconds of one.
const UNTIL_MS: (u32, u32) = (400, 5_000);

/// The share of scenarios that follow one server which falls behind. They are short and have few
/// messages, so they take far less than this share of the time.
const ABSENCE_PERCENT: u32 = 60;

impl Scenario {
    /// The scenario of this seed.
    ///
    /// # Panics
    /// When `options` has no number of servers to draw.
    pub fn draw(seed: u64, options: &Options) -> Self {
        tailor::tailor(Self::for_any_lab(seed, options), Draw::new(!seed), options)
    }

    fn for_any_lab(seed: u64, options: &Options) -> Self {
        let mut draw = Draw::new(seed);
        let servers = draw.size(&options.servers);
        if !options.clients.is_empty() {
            return service::scenario(draw, servers, options);
        }
        // Such a scenario has a length of its own, and little to show without optional faults.
        let may_be_absence = servers > 2 && options.until.is_none() && !options.faults.is_empty();
        if may_be_absence && draw.percent(ABSENCE_PERCENT) {
            return absence::scenario(draw, servers, options);
        }
        let until = options.until.unwrap_or_else(|| Millis(draw.log(UNTIL_MS.0, UNTIL_MS.1)));
        let mix = mix::Mix::draw(&mut draw, servers);
        let mut network = mix::network(&mut draw);
        let apply_ms = mix::apply_ms(&mut draw);
        let mut timeline = Timeline { draw, servers, clients: 0, until, events: Vec::new() };
        workload::add(&mut timeline, mix.workload);
        faults::add(&mut timeline, &mix);
        // Drawn last, so that all else is the same with and without them.
        let has_snapshots = options.snapshots && timeline.draw.percent(50);
        let snapshots = if has_snapshots { timeline.draw.log(1, 12) } else { 0 };
        if timeline.draw.percent(50) {
            optional::add(&mut timeline, &mut network, &options.faults);
        }
        Self {
            contract: options.contract.clone(),
            servers,
            clients: 0,
            value_bytes: 0,
            network,
            apply_ms,
            snapshots,
            until,
            events: timeline.events(),
        }
    }
}

/// A scenario's own stream of draws.
pub(crate) struct Draw(Xoshiro256PlusPlus);

impl Draw {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    pub(crate) fn within<T: SampleUniform>(&mut self, range: impl SampleRange<T>) -> T {
        self.0.random_range(range)
    }

    /// Whether something of this many percent happens.
    pub(crate) fn percent(&mut self, percent: u32) -> bool {
        self.within(0..100) < percent
    }

    pub(crate) fn one_of<T: Copy>(&mut self, these: &[T]) -> T {
        these[self.within(0..these.len())]
    }

    /// One of these sizes of a cluster, by its [`share`].
    fn size(&mut self, sizes: &[usize]) -> usize {
        let shares = sizes.iter().flat_map(|servers| iter::repeat_n(*servers, share(*servers)));
        self.one_of(&shares.collect::<Vec<_>>())
    }

    /// Each doubling is equally likely: 10 to 20 as much as 1000 to 2000.
    pub(crate) fn log(&mut self, least: u32, most: u32) -> u32 {
        let (least, most) = (f64::from(least).ln(), f64::from(most).ln());
        self.within(least..=most).exp().round() as u32
    }
}

/// The events so far.
struct Timeline {
    draw: Draw,
    servers: usize,
    clients: usize,
    until: Millis,
    events: Vec<Event>,
}

impl Timeline {
    /// An event this many milliseconds after the start; none after the safety phase.
    fn at(&mut self, ms: u32, action: Action) {
        if ms <= self.until.0 {
            self.events.push(Event { at: Millis(ms), action });
        }
    }

    /// Times from `first_ms` on, uniformly up to twice `gap_ms` apart, until the safety phase is
    /// over.
    fn times(&mut self, first_ms: u32, gap_ms: u32) -> Vec<u32> {
        let mut times = Vec::new();
        let mut time = first_ms + self.draw.within(0..=gap_ms);
        while time <= self.until.0 {
            times.push(time);
            time += self.draw.within(1..=(2 * gap_ms).max(2));
        }
        times
    }

    fn server(&mut self) -> usize {
        self.draw.within(0..self.servers)
    }

    /// Holds the replies that the leader of this moment would get in the next `during_ms`.
    fn hold_replies_to_leader(&mut self, ms: u32, during_ms: u32) {
        let (to, during) = (Some(Victim::Leader), Some(Millis(during_ms)));
        self.at(
            ms,
            Action::Hold(Messages { are_replies: true, to, during, ..Messages::default() }),
        );
    }

    /// Restarts all servers, or all followers, soon after `ms`. Returns when.
    fn restart_soon(&mut self, ms: u32) -> u32 {
        let victim = self.draw.one_of(&[Victim::All, Victim::Others]);
        let soon = ms + self.draw.log(10, 400);
        self.at(soon, Action::Restart(victim));
        soon
    }

    fn events(self) -> Vec<Event> {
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

    fn drawn() -> impl Iterator<Item = Scenario> {
        (0..300).map(|seed| Scenario::draw(seed, &Options::default()))
    }

    #[test]
    fn a_seed_is_one_scenario() {
        let options = Options::default();
        assert_eq!(Scenario::draw(7, &options), Scenario::draw(7, &options));
        let texts: BTreeSet<String> = drawn().map(|scenario| scenario.to_string()).collect();
        assert_eq!(texts.len(), 300);
    }

    #[test]
    fn every_scenario_is_one_that_can_be_read() {
        for scenario in (0..600).map(|seed| Scenario::draw(seed, &Options::in_turn(seed))) {
            assert_eq!(Scenario::from_history(&scenario.to_history()).as_ref(), Some(&scenario));
            assert_eq!(scenario.to_string().parse(), Ok(scenario));
        }
    }

    #[test]
    fn options_are_kept() {
        let options =
            Options { servers: vec![5], until: Some(Millis(10_000)), ..Options::default() };
        for seed in 0..100 {
            let scenario = Scenario::draw(seed, &options);
            assert_eq!((scenario.servers, scenario.until), (5, Millis(10_000)));
        }
    }

    #[test]
    fn small_clusters_are_there_and_take_little_time_from_the_others() {
        let of = |size: usize| drawn().filter(|scenario| scenario.servers == size).count();
        let sizes = [1, 2, 3, 5, 7].map(of);
        assert_eq!(sizes.iter().sum::<usize>(), 300);
        assert!(sizes[..2].iter().all(|runs| (5..30).contains(runs)), "{sizes:?}");
        assert!(sizes[2..].iter().all(|runs| *runs > 60), "{sizes:?}");
    }

    /// Swarm testing rests on it: every kind is there, and every kind is missing.
    #[test]
    fn kinds_are_sometimes_there_and_sometimes_not() {
        let verbs = ["submit", "crash", "restart", "start", "disconnect", "connect", "partition"];
        for verb in verbs.into_iter().chain([
            "cut",
            "heal",
            "crash leader",
            "restart voter",
            "loss",
            "hangs",
        ]) {
            let with = drawn().filter(|s| s.to_string().contains(&format!(" {verb}"))).count();
            let all_have_it = verb == "submit";
            assert!(with > 20 && (all_have_it || with < 280), "{verb}: {with} of 300");
        }
    }

    #[test]
    fn an_optional_fault_is_drawn_only_for_a_lab_that_asks_for_it() {
        let words = [" hold ", " duplicate ", " with replies", " pause ", " clock "];
        for clients in [vec![], vec![3]] {
            for (asked, own) in OptionalFault::ALL.into_iter().zip(words) {
                let (faults, clients) = (vec![asked], clients.clone());
                let options = Options { clients, faults, ..Options::default() };
                let all: String =
                    (0..100).map(|it| Scenario::draw(it, &options).to_string()).collect();
                assert_eq!(words.map(|word| all.contains(word)), words.map(|word| word == own));
            }
        }
    }

    #[test]
    fn scenarios_have_something_to_shrink_and_fit_into_a_command_line() {
        let mut counts: Vec<usize> = drawn().map(|scenario| scenario.events.len()).collect();
        counts.sort_unstable();
        assert!(counts[150] >= 10, "the median is {}", counts[150]);
        assert!(counts[299] < MAX_EVENTS / 2, "the most are {}", counts[299]);
    }
}
