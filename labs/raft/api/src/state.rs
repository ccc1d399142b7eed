//! Defines the representation of a Raft server's state that white-box tests set and inspect.

use serde::{Deserialize, Serialize};

use crate::{Entry, LogIndex, ServerId, Term};

/// A server's role (§5.1, Figure 4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// A passive server that responds to requests from leaders and candidates.
    Follower,
    /// A server that is trying to be elected leader.
    Candidate,
    /// The elected server, which handles all client requests.
    Leader,
}

/// The replication state that a leader keeps for one *other* server (Figure 2, "Volatile state on
/// leaders").
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Follower {
    /// The follower's server ID.
    pub id: ServerId,
    /// Index of the next entry to send to the follower. Always at least 1.
    pub next_index: LogIndex,
    /// Index of the highest entry known to be replicated on the follower, or 0 if no entry is known
    /// to be replicated.
    pub match_index: LogIndex,
}

/// The whole state of a server (Figure 2, "State").
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// This server's ID.
    pub me: ServerId,
    /// The server's role.
    pub role: Role,
    /// The latest term that the server has seen.
    pub current_term: Term,
    /// The candidate that the server voted for in the current term, if any.
    pub voted_for: Option<ServerId>,
    /// The log entries. `log[i]` is the entry with log index `i + 1`.
    pub log: Vec<Entry>,
    /// Index of the highest entry known to be committed.
    pub commit_index: LogIndex,
    /// Index of the highest entry that has been sent to the state machine.
    pub last_applied: LogIndex,
    /// The replication state of each other server, ordered by ID. The list is complete in every
    /// role, so the cluster size is `followers.len() + 1`. The next and match indices are only
    /// meaningful on a leader.
    pub followers: Vec<Follower>,
}

/// The log position of a command that a leader has accepted in `Raft::start`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Started {
    /// The log index that the command will have if it is ever committed. The first entry has index
    /// 1.
    pub index: LogIndex,
    /// The leader's current term.
    pub term: Term,
}
