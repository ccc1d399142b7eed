//! Checks on a server that say what was expected and what was seen.

use labkit::Failure;
use raft_api::{Entry, LogIndex, RaftInternals, Role, ServerId, State, Term};

use super::words::{Words, success_or_refusal, terms};
pub(super) use labkit::expect::{check, that};

/// Checks that `seen` is as `expected`.
pub(super) fn equal<T: PartialEq + Words>(what: &str, seen: T, expected: T) -> Result<(), Failure> {
    check(seen == expected, || {
        format!("{what}: expected {}, saw {}", expected.words(), seen.words())
    })
}

/// Checks whether an AppendEntries succeeded.
pub(super) fn success(seen: bool, expected: bool) -> Result<(), Failure> {
    check(seen == expected, || {
        let (expected, seen) = (success_or_refusal(expected), success_or_refusal(seen));
        format!("reply: expected {expected}, saw {seen}")
    })
}

/// Checks role and term.
pub(super) fn role(server: &dyn RaftInternals, role: Role, term: Term) -> Result<(), Failure> {
    let state = server.state();
    let (seen, expected) = ((state.role, state.current_term), (role, term));
    equal("role and term", seen, expected)
}

/// Checks the whole log, commands included.
pub(super) fn log(server: &dyn RaftInternals, expected: &[Entry]) -> Result<(), Failure> {
    let seen = server.state().log;
    if seen == expected {
        return Ok(());
    }
    let (seen_terms, expected_terms) = (terms(&seen), terms(expected));
    Err(Failure::check(if seen_terms == expected_terms {
        format!("log: the terms are right, {seen_terms}, but other commands were stored")
    } else {
        format!("log: expected {expected_terms}, saw {seen_terms}")
    }))
}

/// Checks what the server, as a leader, knows of server `id`.
pub(super) fn indices(
    server: &dyn RaftInternals,
    id: ServerId,
    next: LogIndex,
    matched: LogIndex,
) -> Result<(), Failure> {
    let state = server.state();
    let seen = follower(&state, id)?;
    equal(&format!("match index of server {id}"), seen.1, matched)?;
    equal(&format!("next index of server {id}"), seen.0, next)
}

/// Next and match index of server `id`.
pub(super) fn follower(state: &State, id: ServerId) -> Result<(LogIndex, LogIndex), Failure> {
    let found = state.followers.iter().find(|f| f.id == id);
    let found = found.map(|f| (f.next_index, f.match_index));
    found.ok_or_else(|| Failure::check(format!("the state has no entry for server {id}")))
}
