//! Derives connectivity events for the trace. A course's network enables and disables individual
//! endpoints, whereas a trace shows connected servers and cut links.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use protocol::trace::TraceEvent;

/// Tracks the running servers and clients, and the state of the network endpoints between them.
/// Each server or client is identified by its number in the trace, which is called its lane.
#[derive(Debug, Default)]
pub(crate) struct Links<'a> {
    /// The network endpoints of each running server or client, keyed by lane. Each endpoint is a
    /// pair of the target's lane and the endpoint's name. A server or client without endpoints is
    /// always considered connected.
    running: BTreeMap<usize, Vec<(usize, &'a str)>>,
    /// Whether each network endpoint is enabled. Contains only the endpoints that the course's
    /// tester has enabled or disabled.
    enabled: HashMap<&'a str, bool>,
    /// The lanes of the servers and clients that the trace currently shows as connected.
    connected: BTreeSet<usize>,
    cut_pairs: BTreeSet<(usize, usize)>,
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

    pub(crate) fn is_running(&self, lane: usize) -> bool {
        self.running.contains_key(&lane)
    }

    pub(crate) fn set_enabled(&mut self, end: &'a str, is_on: bool) {
        self.enabled.insert(end, is_on);
    }

    /// Returns whether calls can pass through the endpoint `end`. All endpoints are enabled until
    /// the course's tester first enables or disables any endpoint. After that, endpoints are
    /// disabled by default.
    pub(crate) fn is_enabled(&self, end: &str) -> bool {
        self.enabled.get(end).copied().unwrap_or(self.enabled.is_empty())
    }

    /// Returns the trace events for the connectivity changes since the last call. Each tuple has
    /// the event and the `object` and `data` fields of its trace line.
    pub(crate) fn take_changes(&mut self) -> Vec<(TraceEvent, usize, usize)> {
        let has_link = |ends: &[(usize, &str)]| {
            ends.is_empty() || ends.iter().any(|(_, end)| self.is_enabled(end))
        };
        let running = self.running.iter();
        let connected: BTreeSet<_> =
            running.filter(|entry| has_link(entry.1)).map(|entry| *entry.0).collect();
        let mut cut = BTreeSet::new();
        for from in &connected {
            let is_cut = |(to, end): &&(usize, &str)| {
                to != from && connected.contains(to) && !self.is_enabled(end)
            };
            cut.extend(self.running[from].iter().filter(is_cut).map(|(to, _)| (*from, *to)));
        }
        let mut events = Vec::new();
        if !self.cut_pairs.is_subset(&cut) {
            self.cut_pairs.clear();
            events.push((TraceEvent::Mend, 0, 0));
        }
        events.extend(
            self.connected.difference(&connected).map(|lane| (TraceEvent::Disconnect, *lane, 0)),
        );
        events.extend(
            connected.difference(&self.connected).map(|lane| (TraceEvent::Connect, *lane, 0)),
        );
        events.extend(
            cut.difference(&self.cut_pairs).map(|(from, to)| (TraceEvent::Cut, *from, *to)),
        );
        (self.connected, self.cut_pairs) = (connected, cut);
        events
    }
}
