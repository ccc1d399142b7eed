//! The part of a server's state that is protected by the server's lock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use contracts::raft::{LogIndex, ServerId, Term};
use labrt::sync::Condvar;
use labrt::time::{Duration, Instant};
use rand::RngExt;
use tracing::debug;

use crate::peer::Peer;
use crate::stable::PersistentState;
use crate::timing::{ELECTION_TIMEOUT, MAX_OUTSTANDING_CALLS};
use crate::writer::DiskState;

/// A server's role (Figure 4).
#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    /// A server that is collecting votes, either in a real election or in a PreVote round.
    Candidate(VoteRound),
    /// A leader, with the replication state of each follower.
    Leader(BTreeMap<ServerId, Peer>),
}

/// The state of one round of RequestVote or PreVote requests.
#[derive(Debug)]
pub(crate) struct VoteRound {
    /// The term for which votes are requested. This is the current term in a real election, and the
    /// next term in a PreVote round.
    pub(crate) term: Term,
    /// Whether this is a PreVote round, in which the peers only report how they would vote.
    pub(crate) is_pre_vote: bool,
    /// The servers that have granted their vote, including this server.
    pub(crate) votes: BTreeSet<ServerId>,
    pub(crate) unanswered: BTreeSet<ServerId>,
    /// Time at which the vote request is next sent to the servers in `unanswered`.
    pub(crate) resend_at: Instant,
}

/// The condition variables that the threads of a server wait on.
#[derive(Debug)]
pub(crate) struct Signals {
    /// Wakes the writer thread when the persistent state has changed.
    pub(crate) state_changed: Condvar,
    /// Notified when a disk write has finished.
    pub(crate) write_finished: Condvar,
    /// Wakes the timer thread when a deadline may have changed.
    pub(crate) timer_wakeup: Condvar,
    /// Wakes the applier thread when the commit index advances.
    pub(crate) commit_advanced: Condvar,
    /// One condition variable per server. It wakes the replicator thread for that server when a
    /// request may be due.
    pub(crate) replicator_wakeups: Vec<Condvar>,
}

/// The mutable state of a Raft server, protected by the server's lock.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) me: ServerId,
    pub(crate) stable: PersistentState,
    pub(crate) on_disk: DiskState,
    /// Last log index that the most recent disk write covers. If the log is truncated during the
    /// write, this index is lowered to match.
    pub(crate) pending_last_index: LogIndex,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    /// Whether this server runs a PreVote round before it starts an election.
    pub(crate) uses_pre_vote: bool,
    /// Time at which a follower or candidate starts the next election or PreVote round.
    pub(crate) next_election_at: Instant,
    /// Time of the last request from the leader of the current term, if there was any.
    pub(crate) leader_seen_at: Option<Instant>,
    /// Number of unanswered calls to each server.
    outstanding_calls: Vec<usize>,
    pub(crate) killed: bool,
    pub(crate) signals: Arc<Signals>,
}

impl State {
    /// Creates a follower with the persistent state `stable`.
    pub(crate) fn new(
        me: ServerId,
        server_count: usize,
        stable: PersistentState,
        uses_pre_vote: bool,
        signals: Arc<Signals>,
    ) -> Self {
        let on_disk =
            DiskState { version: 0, term: stable.term(), persisted_index: stable.last_index() };
        Self {
            me,
            on_disk,
            pending_last_index: stable.last_index(),
            stable,
            role: Role::Follower,
            commit_index: 0,
            uses_pre_vote,
            next_election_at: Instant::now() + random_election_timeout(),
            leader_seen_at: None,
            outstanding_calls: vec![0; server_count],
            killed: false,
            signals,
        }
    }

    pub(crate) fn term(&self) -> Term {
        self.stable.term()
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Returns the IDs of the other servers.
    pub(crate) fn others(&self) -> impl Iterator<Item = ServerId> + use<> {
        let me = self.me;
        (0..self.outstanding_calls.len()).filter(move |id| *id != me)
    }

    pub(crate) fn majority(&self) -> usize {
        self.outstanding_calls.len() / 2 + 1
    }

    /// Advances to `term` and becomes a follower, if `term` is newer than the current term (Figure
    /// 2, rules for all servers; §5.1).
    pub(crate) fn observe_term(&mut self, term: Term) {
        if term > self.term() {
            self.stable.enter_term(term);
            self.signals.state_changed.notify_all();
            self.leader_seen_at = None;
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
        self.next_election_at = Instant::now() + random_election_timeout();
        self.signals.timer_wakeup.notify_all();
    }

    /// Deletes all log entries after `last_index`.
    pub(crate) fn truncate(&mut self, last_index: LogIndex) {
        self.stable.truncate(last_index);
        self.pending_last_index = self.pending_last_index.min(last_index);
        self.on_disk.persisted_index = self.on_disk.persisted_index.min(last_index);
    }

    pub(crate) fn commit_up_to(&mut self, index: LogIndex) {
        if index > self.commit_index {
            self.commit_index = index;
            self.signals.commit_advanced.notify_all();
        }
    }

    /// Returns whether another call to `peer` may start. The limit prevents threads from piling up
    /// for a server that never replies.
    pub(crate) fn may_call(&self, peer: ServerId) -> bool {
        self.outstanding_calls[peer] < MAX_OUTSTANDING_CALLS
    }

    pub(crate) fn begin_call(&mut self, peer: ServerId) {
        self.outstanding_calls[peer] += 1;
    }

    /// Records that a call to `peer` has finished, with or without a reply.
    pub(crate) fn end_call(&mut self, peer: ServerId) {
        self.outstanding_calls[peer] -= 1;
        self.signals.replicator_wakeups[peer].notify_all();
    }
}

/// Returns a new random election timeout. The randomness makes it unlikely that servers start
/// elections at the same time (§5.2).
fn random_election_timeout() -> Duration {
    labrt::rand::rng().random_range(ELECTION_TIMEOUT)
}
