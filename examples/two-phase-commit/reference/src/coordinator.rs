//! Implements the coordinator, which collects the votes and decides each transaction.

use std::collections::BTreeSet;
use std::sync::Arc;

use labapi::Env;
use labrpc::Service;
use labrt::sync::Mutex;
use labrt::time::{Duration, Instant};
use labrt::{channel, thread};
use two_phase_commit_api::{Decision, Event, Txn, VOTE_TIMEOUT, Vote};

use crate::log::Log;

const RETRY_INTERVAL: Duration = Duration::from_millis(20);

pub struct Coordinator {
    env: Env<Event>,
    state: Mutex<State>,
}

struct State {
    log: Log,
    /// The transactions whose votes are being collected. This set is not persisted, so a crash
    /// aborts these transactions.
    voting: BTreeSet<Txn>,
}

impl Coordinator {
    pub fn new(env: Env<Event>) -> Arc<Self> {
        let state = Mutex::new(State { log: Log::recover(&env), voting: BTreeSet::new() });
        Arc::new(Self { env, state })
    }

    pub fn service(self: Arc<Self>) -> Service {
        Service::new("Coordinator").method("Inquire", move |txn| self.inquire(txn))
    }

    pub fn begin(self: &Arc<Self>, txn: Txn) {
        self.state.lock().voting.insert(txn);
        let this = Arc::clone(self);
        thread::spawn(move || this.decide(txn, this.collect_votes(txn)));
    }

    /// Runs phase one, which collects the votes, and returns the decision. Each participant is
    /// queried on a separate thread, because an RPC can block beyond the deadline.
    fn collect_votes(&self, txn: Txn) -> Decision {
        let deadline = Instant::now() + VOTE_TIMEOUT;
        let participants = &self.env.peers[1..];
        let (sender, votes) = channel::unbounded();
        for peer in participants {
            let (peer, sender) = (peer.clone(), sender.clone());
            thread::spawn(move || {
                while Instant::now() < deadline {
                    if let Ok(vote) = peer.call::<_, Vote>("Participant.Prepare", &txn) {
                        // Ignore a send error, because the receiver is dropped after a no vote or
                        // after the deadline.
                        let _ = sender.send(vote);
                        return;
                    }
                    thread::sleep(RETRY_INTERVAL);
                }
            });
        }
        let next_vote = || votes.recv_timeout(deadline.saturating_duration_since(Instant::now()));
        let unanimous = participants.iter().all(|_| next_vote().ok() == Some(Vote::Yes));
        if unanimous { Decision::Commit } else { Decision::Abort }
    }

    /// Runs phase two, which persists the decision and sends it to the participants. Persisting the
    /// decision is the commit point.
    fn decide(&self, txn: Txn, decision: Decision) {
        let mut state = self.state.lock();
        state.log.write(&self.env, Event::Decided(txn, decision));
        state.voting.remove(&txn);
        drop(state);
        for peer in &self.env.peers[1..] {
            let peer = peer.clone();
            thread::spawn(move || peer.call::<_, ()>("Participant.Decide", &(txn, decision)));
        }
    }

    /// Returns the decision for `txn`, or `None` while the votes are being collected. If the log
    /// has no decision, the coordinator crashed before it could commit, so the result is `Abort`.
    fn inquire(&self, txn: Txn) -> Option<Decision> {
        let state = self.state.lock();
        (!state.voting.contains(&txn)).then(|| state.log.decision(txn).unwrap_or(Decision::Abort))
    }
}
