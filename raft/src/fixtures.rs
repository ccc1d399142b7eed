//! Builds server states for unit tests. Each state belongs to server 0 of a three-server cluster.

use contracts::raft::{Command, Entry, LogIndex, Persister, ServerId, Term};

use crate::role::Role;
use crate::server::Server;
use crate::state::State;

/// Returns the state of a follower that starts for the first time.
pub(crate) fn follower() -> State {
    Server::initial_state(0, 3, Persister::new())
}

/// Returns the state of a leader in term 1, whose log has `count` entries from that term. The
/// leader won the election with its own vote and the vote of server 1.
pub(crate) fn leader(count: LogIndex) -> State {
    let mut state = follower();
    state.become_candidate();
    add_vote(&mut state, 1);
    state.become_leader();
    for _ in 0..count {
        state.stable.append(entry(1));
    }
    state
}

/// Adds the vote of server `from` to a candidate's votes, without checking for a majority.
pub(crate) fn add_vote(state: &mut State, from: ServerId) {
    let Role::Candidate { votes, .. } = &mut state.role else {
        panic!("the server is not a candidate")
    };
    votes.insert(from);
}

/// Returns a log entry with the given term and a fixed command.
pub(crate) fn entry(term: Term) -> Entry {
    Entry { term, command: Command::Int(7) }
}
