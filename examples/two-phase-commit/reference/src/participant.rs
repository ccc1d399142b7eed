//! Implements a participant, which votes on transactions. After voting yes, the participant waits
//! for the coordinator's decision.

use std::collections::BTreeMap;
use std::sync::Arc;

use labapi::Env;
use labrpc::Service;
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use two_phase_commit_api::{COORDINATOR, Decision, Event, Txn, Vote};

use crate::log::Log;

const INQUIRY_INTERVAL: Duration = Duration::from_millis(200);

pub struct Participant {
    env: Env<Event>,
    state: Mutex<State>,
}

struct State {
    log: Log,
    /// The votes that the coordinator has not requested yet. They are not persisted, so after a
    /// crash the participant votes no on these transactions.
    votes: BTreeMap<Txn, Vote>,
}

impl Participant {
    pub fn new(env: Env<Event>) -> Arc<Self> {
        let log = Log::recover(&env);
        let in_doubt = log.in_doubt();
        let state = Mutex::new(State { log, votes: BTreeMap::new() });
        let this = Arc::new(Self { env, state });
        in_doubt.into_iter().for_each(|txn| this.await_decision(txn));
        this
    }

    pub fn service(self: Arc<Self>) -> Service {
        let this = Arc::clone(&self);
        Service::new("Participant")
            .method("Prepare", move |txn| this.prepare(txn))
            .method("Decide", move |(txn, decision)| self.decide(txn, decision))
    }

    pub fn execute(&self, txn: Txn, vote: Vote) {
        self.state.lock().votes.insert(txn, vote);
    }

    /// Handles a `Prepare` request and returns the vote. The vote is derived from the log, because
    /// the request may be a duplicate or may arrive after the decision.
    fn prepare(self: &Arc<Self>, txn: Txn) -> Vote {
        let mut state = self.state.lock();
        if !state.log.contains(txn) {
            if state.votes.remove(&txn) == Some(Vote::Yes) {
                state.log.write(&self.env, Event::Prepared(txn));
                self.await_decision(txn);
            } else {
                state.log.write(&self.env, Event::Decided(txn, Decision::Abort));
            }
        }
        if state.log.decision(txn) == Some(Decision::Abort) { Vote::No } else { Vote::Yes }
    }

    fn decide(&self, txn: Txn, decision: Decision) {
        let mut state = self.state.lock();
        state.votes.remove(&txn);
        if state.log.decision(txn).is_none() {
            state.log.write(&self.env, Event::Decided(txn, decision));
        }
    }

    /// Spawns a thread that polls the coordinator until the decision for `txn` is known. The thread
    /// never gives up, because an unreachable coordinator may have decided either to commit or to
    /// abort.
    fn await_decision(self: &Arc<Self>, txn: Txn) {
        let this = Arc::clone(self);
        thread::spawn(move || {
            let coordinator = &this.env.peers[COORDINATOR];
            loop {
                thread::sleep(INQUIRY_INTERVAL);
                if this.state.lock().log.decision(txn).is_some() {
                    return;
                }
                if let Ok(Some(decision)) = coordinator.call("Coordinator.Inquire", &txn) {
                    return this.decide(txn, decision);
                }
            }
        });
    }
}
