//! Checks atomicity after every event, and tracks which servers still have to emit a decision.

use std::collections::{BTreeMap, BTreeSet};

use labkit::Result;
use labkit::cluster::ServerId;
use labkit::expect::violation;
use two_phase_commit_api::{COORDINATOR, Decision, Event, Txn, Vote};

/// The events that the checker has observed for one transaction.
#[derive(Default)]
struct History {
    /// The participants that the test has told to vote yes.
    yes_voters: BTreeSet<ServerId>,
    prepared: BTreeSet<ServerId>,
    decided: BTreeMap<ServerId, Decision>,
    /// Whether the coordinator has started this transaction since the coordinator's last restart.
    has_begun: bool,
    /// The latest event that each server has emitted for this transaction since that server's last
    /// restart.
    latest_events: BTreeMap<ServerId, Event>,
}

/// A checker that records the history of every transaction in a run.
pub struct Checker {
    servers: usize,
    txns: BTreeMap<Txn, History>,
}

impl Checker {
    pub fn new(servers: usize) -> Self {
        Self { servers, txns: BTreeMap::new() }
    }

    /// Adds a transaction and returns its ID. `votes` contains the votes of servers 1, 2 and so on.
    pub fn add(&mut self, votes: &[Vote], has_begun: bool) -> Txn {
        let txn = self.txns.len() as Txn + 1;
        let yes_voters =
            (1..self.servers).filter(|server| votes[server - 1] == Vote::Yes).collect();
        self.txns.insert(txn, History { yes_voters, has_begun, ..History::default() });
        txn
    }

    /// Records that `server` has started or restarted. The checker forgets the server's latest
    /// events. The server must emit these events again, to show that it has persisted them.
    pub fn record_start(&mut self, server: ServerId) {
        for history in self.txns.values_mut() {
            history.latest_events.remove(&server);
            history.has_begun &= server != COORDINATOR;
        }
    }

    /// Records an event of `server`. Returns an error if the event violates a property of atomic
    /// commit, such as agreement or validity.
    pub fn observe(&mut self, server: ServerId, event: Event) -> Result {
        let (Event::Prepared(txn) | Event::Decided(txn, _)) = event;
        let violated = |property: &str, reason: String| {
            Err(violation(property, format!("server {server} emitted `{event:?}`, but {reason}")))
        };
        let Some(history) = self.txns.get_mut(&txn) else {
            return violated("validity", "that transaction does not exist".into());
        };
        let has_earlier_event = history.latest_events.insert(server, event).is_some();
        let Event::Decided(_, decision) = event else {
            if !history.yes_voters.contains(&server) {
                return violated(
                    "validity",
                    "the test did not tell this server to vote yes".into(),
                );
            }
            history.prepared.insert(server);
            return Ok(());
        };
        if let Some(earlier) =
            history.decided.get(&server).filter(|previous| **previous != decision)
        {
            return violated(
                "stability",
                format!("this server had already decided `{earlier:?}` for the same transaction"),
            );
        }
        if let Some((other, other_decision)) =
            history.decided.iter().find(|(_, value)| **value != decision)
        {
            return violated(
                "agreement",
                format!("server {other} decided `{other_decision:?}` for the same transaction"),
            );
        }
        let unprepared = (1..self.servers).find(|other| !history.prepared.contains(other));
        if let (Decision::Commit, Some(other)) = (decision, unprepared) {
            return violated(
                "validity",
                format!("server {other} has not emitted `Prepared` for this transaction"),
            );
        }
        if decision == Decision::Commit && server != COORDINATOR && !has_earlier_event {
            return violated(
                "durability",
                "this server has not emitted `Prepared` for the transaction since its restart"
                    .into(),
            );
        }
        history.decided.insert(server, decision);
        Ok(())
    }

    pub fn decision(&self, txn: Txn) -> Option<Decision> {
        self.txns[&txn].decided.values().next().copied()
    }

    /// Returns a server that still has to emit a decision, together with the transaction. A
    /// participant that never prepared does not have to learn about an abort.
    pub fn undecided(&self) -> Option<(ServerId, Txn)> {
        self.txns.iter().find_map(|(&txn, history)| {
            let must_decide = |server: &ServerId| {
                history.prepared.contains(server)
                    || history.decided.contains_key(server)
                    || self.decision(txn) == Some(Decision::Commit)
                    || (*server == COORDINATOR && history.has_begun)
            };
            let has_decided =
                |id: &ServerId| matches!(history.latest_events.get(id), Some(Event::Decided(..)));
            (0..self.servers)
                .find(|id| must_decide(id) && !has_decided(id))
                .map(|server| (server, txn))
        })
    }
}
