//! Checks the state and the replies of a server. A failed check reports the expected and the actual
//! value.

use labkit::Failure;
use raft_api::{
    AppendEntriesReply, Entry, LogIndex, RaftInternals, RequestVoteReply, Role, ServerId, Term,
};

use super::describe::{Describe, format_terms, success_or_refusal};
use super::recorded::RecordedServer;
use super::rules::CheckedPart;

/// Checks that `actual` equals `expected`. `label` is the name of the value in the failure message.
#[track_caller]
pub(super) fn equal<T: PartialEq + Describe>(
    server: &RecordedServer,
    subject: CheckedPart,
    label: &str,
    actual: T,
    expected: T,
) -> Result<(), Failure> {
    server.check(actual == expected, subject, || {
        format!(
            "expected the {label} to be {}, but it was {}",
            expected.describe(),
            actual.describe()
        )
    })
}

/// Checks the `success` field of an AppendEntries reply.
pub(super) fn success(
    server: &RecordedServer,
    actual: bool,
    expected: bool,
) -> Result<(), Failure> {
    server.check(actual == expected, CheckedPart::Success, || {
        let (expected, seen) = (success_or_refusal(expected), success_or_refusal(actual));
        format!("expected the reply to be {expected}, but it was {seen}")
    })
}

/// Checks the term of a reply.
pub(super) fn reply_term(server: &RecordedServer, actual: Term, term: Term) -> Result<(), Failure> {
    equal(server, CheckedPart::Term, "term of the reply", actual, term)
}

/// Checks an AppendEntries reply field by field, because a different rule applies to each field.
pub(super) fn append_reply(
    server: &RecordedServer,
    actual: &AppendEntriesReply,
    expected: &AppendEntriesReply,
) -> Result<(), Failure> {
    reply_term(server, actual.term, expected.term)?;
    success(server, actual.success, expected.success)?;
    let (subject, label) = if actual.success {
        (CheckedPart::NextIndexOfSuccess, "`next_index` in the successful reply")
    } else {
        (CheckedPart::NextIndexOfRefusal, "`next_index` in the reply that refuses the request")
    };
    equal(server, subject, label, actual.next_index, expected.next_index)
}

/// Checks a reply to RequestVote.
pub(super) fn vote_reply(
    server: &RecordedServer,
    actual: RequestVoteReply,
    expected: RequestVoteReply,
) -> Result<(), Failure> {
    reply_term(server, actual.term, expected.term)?;
    equal(server, CheckedPart::Vote, "reply", actual, expected)
}

/// Checks the server's role and current term.
pub(super) fn role(server: &RecordedServer, role: Role, term: Term) -> Result<(), Failure> {
    let state = server.state();
    let subject = if state.current_term == term { CheckedPart::Role } else { CheckedPart::Term };
    equal(server, subject, "server", (state.role, state.current_term), (role, term))
}

/// Checks which candidate the server has voted for.
pub(super) fn vote(server: &RecordedServer, expected: Option<ServerId>) -> Result<(), Failure> {
    equal(server, CheckedPart::Vote, "server's `voted_for`", server.state().voted_for, expected)
}

/// Checks the commit index.
pub(super) fn commit_index(server: &RecordedServer, expected: LogIndex) -> Result<(), Failure> {
    equal(server, CheckedPart::CommitIndex, "commit index", server.state().commit_index, expected)
}

/// Checks the server's whole log, including the commands.
pub(super) fn log(server: &RecordedServer, expected: &[Entry]) -> Result<(), Failure> {
    let actual = server.state().log;
    server.check(actual == expected, CheckedPart::Log, || {
        let (actual, expected) = (format_terms(&actual), format_terms(expected));
        if actual == expected {
            format!(
                "the log entries have the expected terms {actual}, but contain the wrong commands"
            )
        } else {
            format!(
                "expected the log entries to have the terms {expected}, but they have the terms \
                 {actual}"
            )
        }
    })
}

/// Checks the next index and the match index that the leader `server` stores for the follower `id`.
pub(super) fn indices(
    server: &RecordedServer,
    id: ServerId,
    next: LogIndex,
    matched: LogIndex,
) -> Result<(), Failure> {
    let actual = checked_next_index(server, id, matched)?;
    equal(
        server,
        CheckedPart::Indices,
        &format!("leader's next index for server {id}"),
        actual,
        next,
    )
}

/// Checks that the match index of follower `id` equals `matched`, and that the follower's next
/// index is greater.
pub(super) fn next_index_above_match(
    server: &RecordedServer,
    id: ServerId,
    matched: LogIndex,
) -> Result<(), Failure> {
    let actual = checked_next_index(server, id, matched)?;
    server.check(actual > matched, CheckedPart::Indices, || {
        format!(
            "expected the leader's next index for server {id} to be greater than the match index \
             ({matched}), but it was {actual}"
        )
    })
}

/// Checks that the match index of server `id` is `matched`, and returns its next index.
fn checked_next_index(
    server: &RecordedServer,
    id: ServerId,
    matched: LogIndex,
) -> Result<LogIndex, Failure> {
    let follower = server.state().followers.into_iter().find(|follower| follower.id == id);
    let follower = follower.ok_or_else(|| {
        Failure::check(format!("the leader's state has no entry for server {id} in `followers`"))
    })?;
    let label = format!("leader's match index for server {id}");
    equal(server, CheckedPart::Indices, &label, follower.match_index, matched)?;
    Ok(follower.next_index)
}
