//! The event loop of a server, and the state that the loop owns.

use std::collections::{BTreeMap, BTreeSet};

use contracts::raft::{ApplyMsg, LogIndex, ServerId, Term};
use labrt::channel::{Receiver, RecvTimeoutError, Sender};
use labrt::time::Instant;
use rand::RngExt;
use tracing::debug;

use crate::calls::RpcClient;
use crate::event::Event;
use crate::log::Log;
use crate::peer::Peer;
use crate::stable::PersistentState;
use crate::timing::{ELECTION_TIMEOUT, MAX_APPLY_BATCH};

/// A server's role (Figure 4).
#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    /// A candidate, with the servers that have voted for it. The set includes the candidate itself.
    Candidate(BTreeSet<ServerId>),
    /// A leader, with the replication state of each follower.
    Leader(BTreeMap<ServerId, Peer>),
}

/// The complete state of a Raft server. Only the thread of the event loop accesses it.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) me: ServerId,
    pub(crate) stable: PersistentState,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    pub(crate) calls: RpcClient,
    /// Time at which a follower or candidate starts the next election.
    next_election_at: Instant,
    /// Index of the last entry that was passed to the applier thread.
    last_dispatched: LogIndex,
    /// Whether the applier thread is ready for the next batch.
    is_applier_idle: bool,
    applier: Sender<Vec<ApplyMsg>>,
}

impl Node {
    /// Creates a follower with the persistent state `stable`.
    pub(crate) fn new(
        me: ServerId,
        stable: PersistentState,
        calls: RpcClient,
        applier: Sender<Vec<ApplyMsg>>,
    ) -> Self {
        Self {
            me,
            stable,
            role: Role::Follower,
            commit_index: 0,
            calls,
            next_election_at: random_election_deadline(),
            last_dispatched: 0,
            is_applier_idle: true,
            applier,
        }
    }

    /// Handles events until the server is killed. Before it waits for each event, the loop runs all
    /// work that is due.
    pub(crate) fn run(mut self, inbox: &Receiver<Event>) {
        loop {
            self.run_due_work(Instant::now());
            let event = match self.next_deadline() {
                Some(deadline) => {
                    inbox.recv_timeout(deadline.saturating_duration_since(Instant::now()))
                }
                None => inbox.recv().map_err(RecvTimeoutError::from),
            };
            match event {
                Ok(Event::Kill) | Err(RecvTimeoutError::Disconnected) => return,
                Ok(event) => self.handle(event),
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::RequestVote(args, sender) => {
                let reply = self.request_vote(&args);
                self.save_and_reply(&sender, reply);
            }
            Event::AppendEntries(args, sender) => {
                let reply = self.append_entries(args);
                self.save_and_reply(&sender, reply);
            }
            Event::Start(command, sender) => {
                let started = self.start(command);
                self.save_and_reply(&sender, started);
            }
            Event::GetState(sender) => {
                self.save_and_reply(&sender, (self.term(), self.is_leader()))
            }
            Event::VoteReply { from, term, reply } => {
                self.calls.end_call(from);
                if let Some(reply) = reply {
                    self.handle_vote_reply(from, term, &reply);
                }
            }
            Event::AppendReply { from, request, reply } => {
                self.calls.end_call(from);
                self.handle_append_reply(from, request, reply.as_ref());
            }
            Event::ApplierIdle => self.is_applier_idle = true,
            Event::Kill => unreachable!("ends the loop"),
        }
    }

    /// Persists the state and then sends `reply`. The order ensures that a reply never reports a
    /// change that a crash could undo.
    fn save_and_reply<T>(&mut self, sender: &Sender<T>, reply: T) {
        self.stable.save();
        // Ignore the error, because the caller may have been killed while it was waiting.
        let _ = sender.send(reply);
    }

    /// Starts an election if the timeout has expired, persists the state, sends due requests, and
    /// passes committed entries to the applier thread.
    fn run_due_work(&mut self, now: Instant) {
        if !self.is_leader() && now >= self.next_election_at {
            self.start_election();
        }
        self.stable.save();
        self.send_due_appends(now);
        self.feed_applier();
    }

    /// Returns the time of the next heartbeat or election timeout, or `None` if no timer is
    /// running.
    fn next_deadline(&self) -> Option<Instant> {
        if self.is_leader() { self.next_append_time() } else { Some(self.next_election_at) }
    }

    fn feed_applier(&mut self) {
        if !self.is_applier_idle || self.last_dispatched == self.commit_index {
            return;
        }
        let first = self.last_dispatched + 1;
        let count = (self.commit_index - self.last_dispatched).min(MAX_APPLY_BATCH as u64) as usize;
        let entries = (first..).zip(self.log().entries_from(first, count));
        let batch = entries
            .map(|(index, entry)| ApplyMsg { index, command: entry.command.clone() })
            .collect();
        self.last_dispatched += count as LogIndex;
        self.is_applier_idle = false;
        // Ignore the error, which only means that the applier thread has exited.
        let _ = self.applier.send(batch);
    }

    pub(crate) fn term(&self) -> Term {
        self.stable.term()
    }

    pub(crate) fn log(&self) -> &Log {
        self.stable.log()
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns the IDs of the other servers.
    pub(crate) fn peer_ids(&self) -> impl Iterator<Item = ServerId> + use<> {
        let me = self.me;
        (0..self.calls.server_count()).filter(move |id| *id != me)
    }

    pub(crate) fn majority(&self) -> usize {
        self.calls.server_count() / 2 + 1
    }

    /// Advances to `term` and becomes a follower, if `term` is newer than the current term (Figure
    /// 2, rules for all servers; §5.1).
    pub(crate) fn observe_term(&mut self, term: Term) {
        if term > self.term() {
            self.stable.enter_term(term);
            self.become_follower();
        }
    }

    /// Makes this server a follower. A former leader restarts its election timer, because the timer
    /// does not run on a leader.
    pub(crate) fn become_follower(&mut self) {
        if self.is_leader() {
            debug!(server = self.me, term = self.term(), "no longer leads");
            self.restart_timer();
        }
        self.role = Role::Follower;
    }

    pub(crate) fn restart_timer(&mut self) {
        self.next_election_at = random_election_deadline();
    }
}

/// Returns a new random election deadline. The randomness makes it unlikely that servers start
/// elections at the same time (§5.2).
fn random_election_deadline() -> Instant {
    Instant::now() + labrt::rand::rng().random_range(ELECTION_TIMEOUT)
}
