//! The state that the server's lock protects (Figure 2, "State"), and the methods that change the
//! server's term and role.

use std::collections::BTreeSet;

use contracts::raft::{Entry, Follower, LogIndex, Persister, Role, ServerId, Term};
use labrt::time::Instant;

/// The state of a Raft server.
///
/// Log indices start at 1. Index 0 is a sentinel before the first entry, and its term is 0. With
/// this sentinel, "the entry before the first entry" needs no special case.
#[allow(dead_code, reason = "your design may not use all of this")]
pub(crate) struct State {
    /// This server's ID.
    pub(super) me: ServerId,
    /// This server's current role: follower, candidate or leader (Figure 4).
    pub(super) role: Role,

    // The next three fields are persistent. Save each change before another server can learn of it.
    /// The latest term that this server has seen. The term never decreases (§5.1).
    pub(super) current_term: Term,
    /// The candidate that this server voted for in the current term, or `None` if it has not voted.
    pub(super) voted_for: Option<ServerId>,
    /// The log entries. `log[i]` is the entry with log index `i + 1`.
    pub(super) log: Vec<Entry>,

    // The next two fields are the volatile state on all servers. They are not saved.
    /// Index of the highest log entry that is known to be committed.
    pub(super) commit_index: LogIndex,
    /// Index of the highest entry that has been sent to the state machine. Never greater than
    /// `commit_index`.
    pub(super) last_applied: LogIndex,

    /// The next index and the match index of each *other* server. The next index is the next entry
    /// to send, and the match index is the highest entry known to be replicated.
    ///
    /// The list is complete in every role, so the cluster size is `followers.len() + 1`. The
    /// indices are only meaningful on a leader.
    pub(super) followers: Vec<Follower>,
    /// The followers that the leader is not waiting for. They have been sent no entries yet, or
    /// have replied since. The leader sends more entries only to these followers. See
    /// [`State::has_entries_for`].
    pub(super) answered: BTreeSet<ServerId>,
    /// The servers that have voted for this candidate in the current term, including the candidate
    /// itself.
    pub(super) votes: BTreeSet<ServerId>,
    /// The time at which the election timer expires.
    pub(super) election_deadline: Instant,
    /// Whether `kill` has been called on this server.
    pub(super) killed: bool,
    /// The stable storage for the term, the vote and the log.
    pub(super) persister: Persister,
}

#[allow(dead_code, reason = "your design may not use all of this")]
impl State {
    /// Returns the number of servers in the cluster, including this server.
    pub(super) fn cluster_size(&self) -> usize {
        self.followers.len() + 1
    }

    /// Returns the index of the last log entry, or 0 if the log is empty.
    pub(super) fn last_log_index(&self) -> LogIndex {
        self.log.len() as LogIndex
    }

    /// Returns the term of the entry at `index`. Returns `Some(0)` for index 0, and `None` if
    /// `index` is past the end of the log.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        todo!("look up the term of an entry")
    }

    /// Enters `term` as a follower if `term` is later than the current term (§5.1; Figure 2, rules
    /// for all servers).
    ///
    /// Call this method first for *every* request and *every* reply. Clear the vote when you enter
    /// a new term. Keep the vote if the term does not change.
    ///
    /// A follower or a candidate must not restart its election timer only because it sees a later
    /// term. If a *leader* steps down, restarting the timer avoids a needless election, because the
    /// timer expired while the server was the leader.
    pub(super) fn observe_term(&mut self, term: Term) {
        todo!("move to a higher term, and become a follower")
    }

    /// Makes this server a candidate after its election timer has expired. The candidate enters a
    /// new term and votes for itself (§5.2). `start_election` calls this method.
    pub(super) fn become_candidate(&mut self) {
        todo!("become a candidate in a new term")
    }

    /// Makes this candidate the leader, after a majority has voted for it (§5.2).
    ///
    /// Set each follower's next index to the index after the last log entry. Assume that no entry
    /// is replicated on any follower yet (Figure 2). Add every follower to `answered`, because this
    /// leader has not sent any entries yet.
    pub(super) fn become_leader(&mut self) {
        todo!("become the leader")
    }

    /// Restarts the election timer with a random timeout from `timing::ELECTION_TIMEOUT` (§5.2).
    ///
    /// Choose a new timeout on every restart. If servers choose their timeout only once, their
    /// votes can split again and again. Use `labrt::rand::rng()` with `rand::RngExt::random_range`,
    /// so that the same seed reproduces the same timeouts.
    pub(super) fn restart_election_timer(&mut self) {
        todo!("restart the election timer with a new random timeout")
    }
}
