//! Who reaches whom. A course's network switches single ends, while a trace speaks of servers that
//! are connected and of links that are cut.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use protocol::trace::TraceEvent;

/// The lanes that run, and the ends between them.
#[derive(Debug, Default)]
pub(crate) struct Links<'a> {
    /// For each lane that runs, the names of its ends by the lanes that they lead to. One without
    /// ends is always connected.
    running: BTreeMap<usize, Vec<(usize, &'a str)>>,
    /// The ends that were switched, each with whether it is on.
    enabled: HashMap<&'a str, bool>,
    /// What the trace has said so far.
    connected: BTreeSet<usize>,
    cut: BTreeSet<(usize, usize)>,
}

impl<'a> Links<'a> {
    pub(crate) fn start(&mut self, lane: usize, ends: Vec<(usize, &'a str)>) {
        self.running.insert(lane, ends);
        self.connected.remove(&lane);
    }

    pub(crate) fn crash(&mut self, lane: usize) {
        self.running.remove(&lane);
        self.connected.remove(&lane);
    }

    pub(crate) fn runs(&self, lane: usize) -> bool {
        self.running.contains_key(&lane)
    }

    pub(crate) fn enable(&mut self, end: &'a str, is_on: bool) {
        self.enabled.insert(end, is_on);
    }

    /// Whether calls get through `end`. A new end is off, unless the network has no such switch.
    pub(crate) fn is_enabled(&self, end: &str) -> bool {
        self.enabled.get(end).copied().unwrap_or(self.enabled.is_empty())
    }

    /// The events that tell what has changed since the last call, each with its object and data.
    pub(crate) fn changes(&mut self) -> Vec<(TraceEvent, usize, usize)> {
        let has_link = |ends: &[(usize, &str)]| {
            ends.is_empty() || ends.iter().any(|(_, end)| self.is_enabled(end))
        };
        let running = self.running.iter();
        let connected: BTreeSet<_> = running.filter(|it| has_link(it.1)).map(|it| *it.0).collect();
        let mut cut = BTreeSet::new();
        for from in &connected {
            let is_cut = |(to, end): &&(usize, &str)| {
                to != from && connected.contains(to) && !self.is_enabled(end)
            };
            cut.extend(self.running[from].iter().filter(is_cut).map(|(to, _)| (*from, *to)));
        }
        let mut events = Vec::new();
        if !self.cut.is_subset(&cut) {
            self.cut.clear();
            events.push((TraceEvent::Mend, 0, 0));
        }
        events.extend(
            self.connected.difference(&connected).map(|it| (TraceEvent::Disconnect, *it, 0)),
        );
        events
            .extend(connected.difference(&self.connected).map(|it| (TraceEvent::Connect, *it, 0)));
        events.extend(cut.difference(&self.cut).map(|(from, to)| (TraceEvent::Cut, *from, *to)));
        (self.connected, self.cut) = (connected, cut);
        events
    }
}
