//! Implements a server's persistent log, which stores the events of each transaction.

use std::collections::BTreeMap;

use labapi::{Env, decode, encode};
use two_phase_commit_api::{Decision, Event, Txn};

pub struct Log(BTreeMap<Txn, Vec<Event>>);

impl Log {
    /// Loads the log from storage and emits all its events again, as the lab's API requires after a
    /// restart.
    pub fn recover(env: &Env<Event>) -> Self {
        let log = Self(decode(&env.storage.load()).unwrap_or_default());
        log.0.values().flatten().for_each(|&event| env.events.emit(event));
        log
    }

    /// Appends `event` to the log, persists the log, and then emits the event. Persisting first
    /// ensures that a crash cannot undo an emitted event.
    pub fn write(&mut self, env: &Env<Event>, event: Event) {
        let (Event::Prepared(txn) | Event::Decided(txn, _)) = event;
        self.0.entry(txn).or_default().push(event);
        env.storage.save(encode(&self.0));
        env.events.emit(event);
    }

    pub fn contains(&self, txn: Txn) -> bool {
        self.0.contains_key(&txn)
    }

    pub fn decision(&self, txn: Txn) -> Option<Decision> {
        match self.0.get(&txn)?.last()? {
            Event::Prepared(_) => None,
            Event::Decided(_, decision) => Some(*decision),
        }
    }

    /// Returns the transactions that are prepared but not yet decided.
    pub fn in_doubt(&self) -> Vec<Txn> {
        self.0.keys().copied().filter(|&txn| self.decision(txn).is_none()).collect()
    }
}
