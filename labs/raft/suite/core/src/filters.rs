//! Filters that select Raft messages by their content, so that a test can hold those messages back.
//! A filter never selects a message that cannot be decoded.

use labkit::cluster::Messages;
use raft_api::{APPEND_ENTRIES, LogIndex, REQUEST_VOTE};

use crate::traffic::{Append, Reply, Request, as_encoded};

/// Selects RequestVote requests for real votes. Pre-vote requests are not selected.
pub fn vote_requests() -> Messages {
    filter_by_content(Messages::requests(), REQUEST_VOTE, |request, _| {
        matches!(request, Request::Vote(_))
    })
}

/// Selects RequestVote replies that grant a real vote, as opposed to a pre-vote.
pub fn granted_votes() -> Messages {
    filter_by_content(
        Messages::replies(),
        REQUEST_VOTE,
        |_, reply| matches!(reply, Reply::Vote(vote) if vote.vote_granted),
    )
}

/// Selects the AppendEntries requests for which `predicate` returns `true`.
pub fn append_requests(predicate: impl Fn(&Append) -> bool + Send + Sync + 'static) -> Messages {
    filter_by_content(
        Messages::requests(),
        APPEND_ENTRIES,
        move |request, _| matches!(request, Request::Append(append) if predicate(append)),
    )
}

/// Selects AppendEntries requests that contain at least one entry. Heartbeats are not selected.
pub fn nonempty_appends() -> Messages {
    append_requests(|append| !append.entries.is_empty())
}

/// Selects successful AppendEntries replies that acknowledge the log at least up to `index`.
pub fn acknowledgements(index: LogIndex) -> Messages {
    filter_by_content(Messages::replies(), APPEND_ENTRIES, move |request, reply| {
        matches!(request, Request::Append(append) if append.last().index >= index)
            && matches!(reply, Reply::Append(reply) if reply.success)
    })
}

fn filter_by_content(
    messages: Messages,
    method: &'static str,
    predicate: impl Fn(&Request<'_>, &Reply) -> bool + Send + Sync + 'static,
) -> Messages {
    messages.method(method).matching(move |request, reply| {
        let (request, _) = Request::read(method, as_encoded(request));
        let (reply, _) = Reply::read(&(&request).into(), reply.map(as_encoded));
        predicate(&request, &reply)
    })
}
