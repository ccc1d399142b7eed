//! Checks on a server that say what was expected and what was seen.

use labkit::Failure;
use raft_api::{
    AppendEntriesReply, Entry, LogIndex, RaftInternals, RequestVoteReply, Role, ServerId, Term,
};

use super::recorded::RecordedServer;
use super::rules::Subject;
use super::words::{Words, success_or_refusal, terms};

/// Checks that `seen` is as `expected`. `what` names it in the message.
pub(super) fn equal<T: PartialEq + Words>(
    server: &RecordedServer,
    subject: Subject,
    what: &str,
    seen: T,
    expected: T,
) -> Result<(), Failure> {
    server.check(seen == expected, subject, || {
        format!("{what}: expected {}, saw {}", expected.words(), seen.words())
    })
}

/// Checks whether an AppendEntries succeeded.
pub(super) fn success(server: &RecordedServer, seen: bool, expected: bool) -> Result<(), Failure> {
    server.check(seen == expected, Subject::Success, || {
        let (expected, seen) = (success_or_refusal(expected), success_or_refusal(seen));
        format!("reply: expected {expected}, saw {seen}")
    })
}

/// Checks the term of a reply.
pub(super) fn reply_term(server: &RecordedServer, seen: Term, term: Term) -> Result<(), Failure> {
    equal(server, Subject::Term, "term of the reply", seen, term)
}

/// Checks a reply to AppendEntries field by field, since each has its own rule.
pub(super) fn append_reply(
    server: &RecordedServer,
    seen: &AppendEntriesReply,
    expected: &AppendEntriesReply,
) -> Result<(), Failure> {
    reply_term(server, seen.term, expected.term)?;
    success(server, seen.success, expected.success)?;
    let (subject, what) = if seen.success {
        (Subject::NextIndexOfSuccess, "next_index of a success")
    } else {
        (Subject::NextIndexOfRefusal, "next_index of a refusal")
    };
    equal(server, subject, what, seen.next_index, expected.next_index)
}

/// Checks a reply to RequestVote.
pub(super) fn vote_reply(
    server: &RecordedServer,
    seen: RequestVoteReply,
    expected: RequestVoteReply,
) -> Result<(), Failure> {
    reply_term(server, seen.term, expected.term)?;
    equal(server, Subject::Vote, "reply", seen, expected)
}

/// Checks role and term.
pub(super) fn role(server: &RecordedServer, role: Role, term: Term) -> Result<(), Failure> {
    let state = server.state();
    let subject = if state.current_term == term { Subject::Role } else { Subject::Term };
    equal(server, subject, "role and term", (state.role, state.current_term), (role, term))
}

/// Checks who has the server's vote.
pub(super) fn vote(server: &RecordedServer, expected: Option<ServerId>) -> Result<(), Failure> {
    equal(server, Subject::Vote, "vote", server.state().voted_for, expected)
}

/// Checks the commit index.
pub(super) fn commit_index(server: &RecordedServer, expected: LogIndex) -> Result<(), Failure> {
    equal(server, Subject::CommitIndex, "commit index", server.state().commit_index, expected)
}

/// Checks the whole log, commands included.
pub(super) fn log(server: &RecordedServer, expected: &[Entry]) -> Result<(), Failure> {
    let seen = server.state().log;
    server.check(seen == expected, Subject::Log, || {
        let (seen, expected) = (terms(&seen), terms(expected));
        if seen == expected {
            format!("log: the terms are right, {seen}, but other commands were stored")
        } else {
            format!("log: expected {expected}, saw {seen}")
        }
    })
}

/// Checks what the server, as a leader, knows of server `id`.
pub(super) fn indices(
    server: &RecordedServer,
    id: ServerId,
    next: LogIndex,
    matched: LogIndex,
) -> Result<(), Failure> {
    let seen = next_index(server, id, matched)?;
    equal(server, Subject::Indices, &format!("next index of server {id}"), seen, next)
}

/// Checks that the match index of server `id` is `matched`, and that its next index is above that.
pub(super) fn next_above(
    server: &RecordedServer,
    id: ServerId,
    matched: LogIndex,
) -> Result<(), Failure> {
    let seen = next_index(server, id, matched)?;
    server.check(seen > matched, Subject::Indices, || {
        format!("expected a next index past the match index {matched}, saw {seen}")
    })
}

/// Checks that the match index of server `id` is `matched`, and returns its next index.
fn next_index(
    server: &RecordedServer,
    id: ServerId,
    matched: LogIndex,
) -> Result<LogIndex, Failure> {
    let seen = server.state().followers.into_iter().find(|follower| follower.id == id);
    let seen =
        seen.ok_or_else(|| Failure::check(format!("the state has no entry for server {id}")))?;
    let what = format!("match index of server {id}");
    equal(server, Subject::Indices, &what, seen.match_index, matched)?;
    Ok(seen.next_index)
}
