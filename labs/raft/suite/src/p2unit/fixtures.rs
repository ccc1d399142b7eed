//! Provides short constructors for the servers, logs and messages of the unit tests.
//!
//! A log is specified by the terms of its entries. For example, `log(&[2, 2, 3])` has entries of
//! terms 2, 2 and 3 at indices 1 to 3. The command of an entry is derived from its index and term,
//! so two entries are equal exactly if their indices and terms are equal.

use labkit::{Context, Failure};
use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, Follower, LogIndex, RequestVoteArgs,
    RequestVoteReply, Role, ServerId, State, Term,
};

use super::recorded::RecordedServer;

/// Default ID of the server under test.
pub(super) const SERVER_ID: ServerId = 1;
/// Default term of the server under test.
pub(super) const TERM: Term = 22;

/// Returns the state of server 1 in a cluster of three. The server is a follower in term 22, has
/// not voted, and has an empty log.
pub(super) fn follower() -> State {
    State {
        me: SERVER_ID,
        role: Role::Follower,
        current_term: TERM,
        voted_for: None,
        log: Vec::new(),
        commit_index: 0,
        last_applied: 0,
        followers: followers(SERVER_ID, &[1, 1], &[0, 0]),
    }
}

/// Returns the default state of the server under test as a candidate that has voted for itself.
pub(super) fn candidate() -> State {
    State { role: Role::Candidate, voted_for: Some(SERVER_ID), ..follower() }
}

/// Returns the default state of the server under test as the leader.
pub(super) fn leader() -> State {
    State { role: Role::Leader, ..candidate() }
}

/// Returns a `Follower` for every server except `me`. `next` and `matched` list the next indices
/// and match indices in order of server ID.
pub(super) fn followers(me: ServerId, next: &[LogIndex], matched: &[LogIndex]) -> Vec<Follower> {
    assert_eq!(next.len(), matched.len());
    (0..=next.len())
        .filter(|id| *id != me)
        .zip(next.iter().zip(matched))
        .map(|(id, (next, matched))| Follower { id, next_index: *next, match_index: *matched })
        .collect()
}

/// Returns a log whose entries have the given `terms`, starting at index 1.
pub(super) fn log(terms: &[Term]) -> Vec<Entry> {
    entries(1, terms)
}

/// Returns log entries with the given `terms`, starting at index `first`.
pub(super) fn entries(first: LogIndex, terms: &[Term]) -> Vec<Entry> {
    (first..)
        .zip(terms)
        .map(|(index, term)| Entry {
            term: *term,
            command: Command::Int((1000 * term + index).cast_signed()),
        })
        .collect()
}

/// Returns an AppendEntries request from server 0. `terms` lists the terms of the new entries, and
/// `prev` is the index and term of the preceding entry.
pub(super) fn append_args(
    term: Term,
    prev: (LogIndex, Term),
    terms: &[Term],
    leader_commit: LogIndex,
) -> AppendEntriesArgs {
    AppendEntriesArgs {
        term,
        leader_id: 0,
        prev_log_index: prev.0,
        prev_log_term: prev.1,
        entries: entries(prev.0 + 1, terms),
        leader_commit,
    }
}

/// Returns an AppendEntries request that the server under test could have sent as leader.
pub(super) fn sent_append_args(
    term: Term,
    prev: (LogIndex, Term),
    terms: &[Term],
) -> AppendEntriesArgs {
    AppendEntriesArgs { leader_id: SERVER_ID, ..append_args(term, prev, terms, 0) }
}

/// Returns an AppendEntries reply with the given fields.
pub(super) fn append_reply(term: Term, success: bool, next: LogIndex) -> AppendEntriesReply {
    AppendEntriesReply { term, success, next_index: next }
}

/// Returns a RequestVote request from server 2. `last` is the index and term of the candidate's
/// last entry.
pub(super) fn vote_args(term: Term, last: (LogIndex, Term)) -> RequestVoteArgs {
    RequestVoteArgs { term, candidate_id: 2, last_log_index: last.0, last_log_term: last.1 }
}

/// Returns a RequestVote reply with the given fields.
pub(super) fn vote_reply(term: Term, vote_granted: bool) -> RequestVoteReply {
    RequestVoteReply { term, vote_granted }
}

/// Builds a server of the submission in the given state. Fails if the submission does not expose
/// its internals.
pub(super) fn build_server(ctx: &Context, state: State) -> Result<RecordedServer, Failure> {
    ctx.at("create the server in the test's initial state");
    ctx.set_servers(1);
    let server = RecordedServer::build(ctx, state);
    server.ok_or_else(|| {
        Failure::check(
            "the submission does not implement `RaftInternals`, which these unit tests need. \
             Implement the trait, and register your type with `.raft_internals::<YourType>()` in \
             `submission()`",
        )
    })
}
