//! The state that the lock protects.

use std::collections::BTreeSet;

use contracts::raft::{
    AppendEntriesArgs, Command, Entry, LogIndex, Persister, RequestVoteArgs, ServerId, Started,
    Term,
};
use labrt::time::{Duration, Instant};
use rand::RngExt;
use serde::{Deserialize, Serialize};

/// Candidates and leaders send to everybody at least this often.
const ROUND: Duration = Duration::from_millis(100);

/// State that survives a crash (Figure 2). The first entry of the log is the sentinel at index 0.
#[derive(Debug, Serialize, Deserialize)]
struct Stable {
    term: Term,
    voted_for: Option<ServerId>,
    log: Vec<Entry>,
}

#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    /// The servers that granted it and those that refused.
    Candidate {
        votes: BTreeSet<ServerId>,
        refusals: BTreeSet<ServerId>,
    },
    /// The last entry that each server holds; a leader's own place is unused.
    Leader {
        followers: Vec<Follower>,
    },
}

/// A leader's belief about a follower.
#[derive(Clone, Debug)]
pub(crate) struct Follower {
    /// The next entry to send. Whatever was sent counts as stored until a message is refused.
    pub(crate) next: LogIndex,
    /// The last entry that is known to be stored.
    pub(crate) matched: LogIndex,
}

/// A message from one server to another.
#[derive(Debug)]
pub(crate) enum Message {
    Ballot(RequestVoteArgs),
    Append(AppendEntriesArgs),
}

#[derive(Debug)]
pub(crate) struct State {
    me: ServerId,
    servers: usize,
    storage: Persister,
    stable: Stable,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    /// When a server that hears of no leader stands for election.
    deadline: Instant,
    /// When a candidate or a leader sends to everybody again.
    next_round: Instant,
    pub(crate) killed: bool,
}

impl State {
    /// A follower with what `storage` holds.
    pub(crate) fn new(me: ServerId, servers: usize, storage: Persister) -> Self {
        let saved = storage.load();
        let stable = if saved.is_empty() {
            let sentinel = Entry { term: 0, command: Command::Int(0) };
            Stable { term: 0, voted_for: None, log: vec![sentinel] }
        } else {
            postcard::from_bytes(&saved).expect("the storage holds what this server saved")
        };
        let now = Instant::now();
        Self {
            me,
            servers,
            storage,
            stable,
            role: Role::Follower,
            commit_index: 0,
            deadline: now + election_timeout(),
            next_round: now,
            killed: false,
        }
    }

    pub(crate) fn term(&self) -> Term {
        self.stable.term
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    /// How many servers the cluster has.
    pub(crate) fn servers(&self) -> usize {
        self.servers
    }

    pub(crate) fn is_majority(&self, count: usize) -> bool {
        2 * count > self.servers
    }

    pub(crate) fn last_index(&self) -> LogIndex {
        self.stable.log.len() as LogIndex - 1
    }

    /// The term of the entry at `index`; `None` past the end.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.stable.log.get(index as usize).map(|entry| entry.term)
    }

    /// The commands after index `from`, up to and with index `to`.
    pub(crate) fn commands(&self, from: LogIndex, to: LogIndex) -> Vec<Command> {
        let entries = &self.stable.log[from as usize + 1..=to as usize];
        entries.iter().map(|entry| entry.command.clone()).collect()
    }

    fn save(&self) {
        self.storage.save(postcard::to_stdvec(&self.stable).expect("the state can be encoded"));
    }

    /// Enters a later term as a follower (§5.1).
    pub(crate) fn enter(&mut self, term: Term) {
        if self.is_leader() {
            self.restart_timer();
        }
        self.role = Role::Follower;
        (self.stable.term, self.stable.voted_for) = (term, None);
        self.save();
    }

    /// Gives this server's vote, if no other candidate has it. Returns whether `candidate` has it
    /// now.
    pub(crate) fn vote_for(&mut self, candidate: ServerId) -> bool {
        if self.stable.voted_for.is_none() {
            self.stable.voted_for = Some(candidate);
            self.save();
        }
        self.stable.voted_for == Some(candidate)
    }

    /// Puts `entries` in the place of all that follows `last`.
    pub(crate) fn replace_after(&mut self, last: LogIndex, entries: &[Entry]) {
        self.stable.log.truncate(last as usize + 1);
        self.stable.log.extend_from_slice(entries);
        self.save();
    }

    pub(crate) fn restart_timer(&mut self) {
        self.deadline = Instant::now() + election_timeout();
    }

    /// The next tick sends to everybody.
    pub(crate) fn send_soon(&mut self) {
        self.next_round = Instant::now();
    }

    /// The messages to send at this tick, and to whom.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<(ServerId, Message)> {
        if self.killed {
            return Vec::new();
        }
        if !self.is_leader() && now >= self.deadline {
            self.stand_for_election();
        }
        if now < self.next_round {
            return Vec::new();
        }
        self.next_round = now + ROUND;
        let me = self.me;
        let others = (0..self.servers).filter(|id| *id != me);
        others.filter_map(|id| Some((id, self.message(id)?))).collect()
    }

    fn stand_for_election(&mut self) {
        self.enter(self.term() + 1);
        self.vote_for(self.me);
        self.role = Role::Candidate { votes: [self.me].into(), refusals: BTreeSet::new() };
        self.restart_timer();
        self.send_soon();
        self.count_votes();
    }

    /// The message of this server to `peer`, by its role.
    fn message(&mut self, peer: ServerId) -> Option<Message> {
        let last = self.last_index();
        match &mut self.role {
            Role::Follower => None,
            Role::Candidate { votes, refusals } => {
                let answered = votes.contains(&peer) || refusals.contains(&peer);
                (!answered).then(|| Message::Ballot(self.ballot()))
            }
            Role::Leader { followers } => {
                let prev = followers[peer].next - 1;
                followers[peer].next = last + 1;
                Some(Message::Append(AppendEntriesArgs {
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

    fn ballot(&self) -> RequestVoteArgs {
        let last_log_index = self.last_index();
        let last_log_term = self.stable.log[last_log_index as usize].term;
        RequestVoteArgs { term: self.term(), candidate_id: self.me, last_log_index, last_log_term }
    }

    /// A client's command; `None` when this server does not lead.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if self.killed || !self.is_leader() {
            return None;
        }
        let term = self.term();
        self.replace_after(self.last_index(), &[Entry { term, command }]);
        self.send_soon();
        self.commit_what_a_majority_stores();
        Some(Started { index: self.last_index(), term })
    }
}

/// Drawn afresh each time, from a range many times as wide as a round trip (§9.3).
fn election_timeout() -> Duration {
    let range = Duration::from_millis(350)..=Duration::from_millis(700);
    labrt::rand::rng().random_range(range)
}
