//! Checks atomicity at every event, and knows which decisions are still due.

use std::collections::{BTreeMap, BTreeSet};

use labkit::Result;
use labkit::cluster::ServerId;
use labkit::expect::violation;
use two_phase_commit_api::{COORDINATOR, Decision, Event, Txn, Vote};

/// The events seen for one transaction.
#[derive(Default)]
struct History {
    /// The participants that the test has told to vote yes.
    willing: BTreeSet<ServerId>,
    prepared: BTreeSet<ServerId>,
    decided: BTreeMap<ServerId, Decision>,
    /// Whether the coordinator has begun it in its present life.
    begun: bool,
    /// The latest event of each server in its present life.
    latest: BTreeMap<ServerId, Event>,
}

/// The histories of all transactions of a run.
pub struct Checker {
    servers: usize,
    txns: BTreeMap<Txn, History>,
}

impl Checker {
    pub fn new(servers: usize) -> Self {
        Self { servers, txns: BTreeMap::new() }
    }

    /// Adds a transaction with the votes of servers 1, 2 and so on.
    pub fn add(&mut self, votes: &[Vote], begun: bool) -> Txn {
        let txn = self.txns.len() as Txn + 1;
        let willing = (1..self.servers).filter(|server| votes[server - 1] == Vote::Yes).collect();
        self.txns.insert(txn, History { willing, begun, ..History::default() });
        txn
    }

    /// A new life of `server` has to show that it still knows what it has saved.
    pub fn started(&mut self, server: ServerId) {
        for history in self.txns.values_mut() {
            history.latest.remove(&server);
            history.begun &= server != COORDINATOR;
        }
    }

    /// Records an event, and fails if it breaks atomicity.
    pub fn observe(&mut self, server: ServerId, event: Event) -> Result {
        let (Event::Prepared(txn) | Event::Decided(txn, _)) = event;
        let violated = |property: &str, why: String| {
            Err(violation(property, format!("server {server} emits {event:?}, but {why}")))
        };
        let Some(history) = self.txns.get_mut(&txn) else {
            return violated("validity", "there is no such transaction".into());
        };
        let remembers = history.latest.insert(server, event).is_some();
        let Event::Decided(_, decision) = event else {
            if !history.willing.contains(&server) {
                return violated("validity", "it was not told to vote yes".into());
            }
            history.prepared.insert(server);
            return Ok(());
        };
        if let Some(earlier) = history.decided.get(&server).filter(|it| **it != decision) {
            return violated("stability", format!("it has decided {earlier:?} before"));
        }
        if let Some((other, theirs)) = history.decided.iter().find(|(_, it)| **it != decision) {
            return violated("agreement", format!("server {other} has decided {theirs:?}"));
        }
        let unprepared = (1..self.servers).find(|other| !history.prepared.contains(other));
        if let (Decision::Commit, Some(other)) = (decision, unprepared) {
            return violated("validity", format!("server {other} has not prepared"));
        }
        if decision == Decision::Commit && server != COORDINATOR && !remembers {
            return violated("durability", "it has not emitted Prepared since it restarted".into());
        }
        history.decided.insert(server, decision);
        Ok(())
    }

    pub fn decision(&self, txn: Txn) -> Option<Decision> {
        self.txns[&txn].decided.values().next().copied()
    }

    /// A server that owes a decision. One that never prepared need not hear of an abort.
    pub fn undecided(&self) -> Option<(ServerId, Txn)> {
        self.txns.iter().find_map(|(&txn, history)| {
            let owes = |server: &ServerId| {
                history.prepared.contains(server)
                    || history.decided.contains_key(server)
                    || self.decision(txn) == Some(Decision::Commit)
                    || (*server == COORDINATOR && history.begun)
            };
            let knows = |it: &ServerId| matches!(history.latest.get(it), Some(Event::Decided(..)));
            (0..self.servers).find(|it| owes(it) && !knows(it)).map(|server| (server, txn))
        })
    }
}
