//! The state of a server that its lock protects.

use std::collections::BTreeSet;

use contracts::raft::{
    AppendEntriesArgs, Command, Entry, LogIndex, Persister, RequestVoteArgs, ServerId, Started,
    Term,
};
use labrt::time::{Duration, Instant};
use rand::RngExt;
use serde::{Deserialize, Serialize};

/// Maximum interval at which candidates and leaders send requests to their peers.
const BROADCAST_INTERVAL: Duration = Duration::from_millis(100);

/// The state that survives a crash (Figure 2). The first entry of the log is a sentinel at index 0.
#[derive(Debug, Serialize, Deserialize)]
struct PersistentState {
    term: Term,
    voted_for: Option<ServerId>,
    log: Vec<Entry>,
}

#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    /// A candidate, with the servers that granted their vote and the servers that refused it.
    Candidate {
        votes: BTreeSet<ServerId>,
        refusals: BTreeSet<ServerId>,
    },
    /// A leader, with the replication state of each server, indexed by server ID. The slot for the
    /// leader itself is unused.
    Leader {
        followers: Vec<Follower>,
    },
}

/// The leader's replication state for one follower.
#[derive(Clone, Debug)]
pub(crate) struct Follower {
    /// Index of the next entry to send. The leader assumes that sent entries are stored, until the
    /// follower rejects a request.
    pub(crate) next_index: LogIndex,
    /// Highest log index that is known to be replicated on the follower.
    pub(crate) match_index: LogIndex,
}

/// An RPC request from one server to another.
#[derive(Debug)]
pub(crate) enum Message {
    RequestVote(RequestVoteArgs),
    AppendEntries(AppendEntriesArgs),
}

#[derive(Debug)]
pub(crate) struct State {
    me: ServerId,
    server_count: usize,
    storage: Persister,
    stable: PersistentState,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    /// Time at which this server starts an election, unless a leader contacts it first.
    election_deadline: Instant,
    /// Time at which a candidate or leader next sends requests to its peers.
    next_broadcast_at: Instant,
    pub(crate) killed: bool,
}

impl State {
    /// Creates a follower, and restores its persistent state from `storage`.
    pub(crate) fn new(me: ServerId, server_count: usize, storage: Persister) -> Self {
        let saved = storage.load();
        let stable = if saved.is_empty() {
            let sentinel = Entry { term: 0, command: Command::Int(0) };
            PersistentState { term: 0, voted_for: None, log: vec![sentinel] }
        } else {
            postcard::from_bytes(&saved).expect("the storage holds what this server saved")
        };
        let now = Instant::now();
        Self {
            me,
            server_count,
            storage,
            stable,
            role: Role::Follower,
            commit_index: 0,
            election_deadline: now + random_election_timeout(),
            next_broadcast_at: now,
            killed: false,
        }
    }

    pub(crate) fn term(&self) -> Term {
        self.stable.term
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    /// Returns the number of servers in the cluster.
    pub(crate) fn server_count(&self) -> usize {
        self.server_count
    }

    pub(crate) fn is_majority(&self, count: usize) -> bool {
        2 * count > self.server_count
    }

    pub(crate) fn last_index(&self) -> LogIndex {
        self.stable.log.len() as LogIndex - 1
    }

    /// Returns the term of the entry at `index`, or `None` if `index` is past the end of the log.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.stable.log.get(index as usize).map(|entry| entry.term)
    }

    /// Returns the commands after index `from`, up to and including index `to`.
    pub(crate) fn commands_between(&self, from: LogIndex, to: LogIndex) -> Vec<Command> {
        let entries = &self.stable.log[from as usize + 1..=to as usize];
        entries.iter().map(|entry| entry.command.clone()).collect()
    }

    fn save(&self) {
        self.storage.save(postcard::to_vec(&self.stable).expect("the state can be encoded"));
    }

    /// Advances to the later term `term` as a follower, and persists the change (§5.1).
    pub(crate) fn enter_term(&mut self, term: Term) {
        if self.is_leader() {
            self.restart_timer();
        }
        self.role = Role::Follower;
        (self.stable.term, self.stable.voted_for) = (term, None);
        self.save();
    }

    /// Votes for `candidate`, unless this server has already voted in this term. Returns whether
    /// `candidate` has this server's vote.
    pub(crate) fn vote_for(&mut self, candidate: ServerId) -> bool {
        if self.stable.voted_for.is_none() {
            self.stable.voted_for = Some(candidate);
            self.save();
        }
        self.stable.voted_for == Some(candidate)
    }

    /// Replaces all entries after index `last` with `entries`, and persists the log.
    pub(crate) fn replace_after(&mut self, last: LogIndex, entries: &[Entry]) {
        self.stable.log.truncate(last as usize + 1);
        self.stable.log.extend_from_slice(entries);
        self.save();
    }

    pub(crate) fn restart_timer(&mut self) {
        self.election_deadline = Instant::now() + random_election_timeout();
    }

    /// Makes the next tick send requests to the peers, without waiting for `BROADCAST_INTERVAL`.
    pub(crate) fn broadcast_on_next_tick(&mut self) {
        self.next_broadcast_at = Instant::now();
    }

    /// Starts an election if the timeout has expired. Returns the requests that are due at `now`,
    /// each with the ID of its recipient.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<(ServerId, Message)> {
        if self.killed {
            return Vec::new();
        }
        if !self.is_leader() && now >= self.election_deadline {
            self.start_election();
        }
        if now < self.next_broadcast_at {
            return Vec::new();
        }
        self.next_broadcast_at = now + BROADCAST_INTERVAL;
        let me = self.me;
        let others = (0..self.server_count).filter(|id| *id != me);
        others.filter_map(|id| Some((id, self.next_message(id)?))).collect()
    }

    fn start_election(&mut self) {
        self.enter_term(self.term() + 1);
        self.vote_for(self.me);
        self.role = Role::Candidate { votes: [self.me].into(), refusals: BTreeSet::new() };
        self.restart_timer();
        self.broadcast_on_next_tick();
        self.lead_if_elected();
    }

    /// Builds the next request for `peer`. Returns `None` if this server is a follower, or if
    /// `peer` has already replied to this server's vote request.
    fn next_message(&mut self, peer: ServerId) -> Option<Message> {
        let last = self.last_index();
        match &mut self.role {
            Role::Follower => None,
            Role::Candidate { votes, refusals } => {
                let has_replied = votes.contains(&peer) || refusals.contains(&peer);
                (!has_replied).then(|| Message::RequestVote(self.vote_request()))
            }
            Role::Leader { followers } => {
                let prev = followers[peer].next_index - 1;
                followers[peer].next_index = last + 1;
                Some(Message::AppendEntries(AppendEntriesArgs {
                    term: self.stable.term,
                    leader_id: self.me,
                    prev_log_index: prev,
                    prev_log_term: self.stable.log[prev as usize].term,
                    entries: self.stable.log[prev as usize + 1..].to_vec(),
                    leader_commit: self.commit_index,
                }))
            }
        }
    }

    fn vote_request(&self) -> RequestVoteArgs {
        let last_log_index = self.last_index();
        let last_log_term = self.stable.log[last_log_index as usize].term;
        RequestVoteArgs { term: self.term(), candidate_id: self.me, last_log_index, last_log_term }
    }

    /// Appends a client's command to the log. Returns `None` if this server is not the leader or
    /// has been killed.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if self.killed || !self.is_leader() {
            return None;
        }
        let term = self.term();
        self.replace_after(self.last_index(), &[Entry { term, command }]);
        self.broadcast_on_next_tick();
        self.advance_commit_index();
        Some(Started { index: self.last_index(), term })
    }
}

/// Returns a new random election timeout. The range is many times wider than a network round trip
/// (§9.3).
fn random_election_timeout() -> Duration {
    let range = Duration::from_millis(350)..=Duration::from_millis(700);
    labrt::rand::rng().random_range(range)
}
