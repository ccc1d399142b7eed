//! The state of one Raft server, as tests that look inside write it down and read it.

use serde::{Deserialize, Serialize};

use crate::{Entry, LogIndex, ServerId, Term};

/// A server's role (§5.1, Figure 4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// Answers to leaders and candidates.
    Follower,
    /// Runs for leader.
    Candidate,
    /// Handles all client requests.
    Leader,
}

/// A leader's knowledge of one *other* server (Figure 2, "Volatile state on leaders").
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Follower {
    /// The other server's number.
    pub id: ServerId,
    /// Index of the next entry to send to it; at least 1.
    pub next_index: LogIndex,
    /// Index of the highest entry known to be replicated on it; 0 when none is.
    pub match_index: LogIndex,
}

/// The whole state of a server (Figure 2, "State").
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// The server's own number.
    pub me: ServerId,
    /// The server's role.
    pub role: Role,
    /// Latest term it has seen.
    pub current_term: Term,
    /// The candidate that received its vote in the current term.
    pub voted_for: Option<ServerId>,
    /// The entries of the log; the one at position `i` of this list has log index `i + 1`.
    pub log: Vec<Entry>,
    /// Index of the highest entry known to be committed.
    pub commit_index: LogIndex,
    /// Index of the highest entry that was handed to the state machine.
    pub last_applied: LogIndex,
    /// One item for each other server, in order of their numbers, whatever the role: the cluster's
    /// size is its length + 1. The indices mean something on a leader only.
    pub followers: Vec<Follower>,
}

/// A leader's answer to a client that starts a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Started {
    /// The index at which the command will stand if it is ever committed; the first is 1.
    pub index: LogIndex,
    /// The leader's current term.
    pub term: Term,
}
