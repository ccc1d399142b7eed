//! Chooses Raft's messages by their content, for a test that holds them back. A message that cannot
//! be read is never chosen.

use labkit::cluster::Messages;
use raft_api::{APPEND_ENTRIES, LogIndex, REQUEST_VOTE};

use crate::traffic::{Append, Reply, Request, encoded};

/// Requests for real votes, as opposed to pre-votes.
pub(crate) fn ballots() -> Messages {
    by_content(Messages::requests(), REQUEST_VOTE, |request, _| matches!(request, Request::Vote(_)))
}

/// Replies that grant a real vote.
pub(crate) fn votes() -> Messages {
    by_content(
        Messages::replies(),
        REQUEST_VOTE,
        |_, reply| matches!(reply, Reply::Vote(vote) if vote.vote_granted),
    )
}

/// The AppendEntries requests that `is_chosen` accepts.
pub(crate) fn appends(is_chosen: impl Fn(&Append) -> bool + Send + Sync + 'static) -> Messages {
    by_content(
        Messages::requests(),
        APPEND_ENTRIES,
        move |request, _| matches!(request, Request::Append(append) if is_chosen(append)),
    )
}

/// AppendEntries requests that are no mere heartbeats.
pub(crate) fn entries() -> Messages {
    appends(|append| !append.entries.is_empty())
}

/// Replies that acknowledge a log up to `index` or further.
pub(crate) fn acknowledgements(index: LogIndex) -> Messages {
    by_content(Messages::replies(), APPEND_ENTRIES, move |request, reply| {
        matches!(request, Request::Append(append) if append.last().index >= index)
            && matches!(reply, Reply::Append(reply) if reply.success)
    })
}

fn by_content(
    messages: Messages,
    method: &'static str,
    is_chosen: impl Fn(&Request<'_>, &Reply) -> bool + Send + Sync + 'static,
) -> Messages {
    messages.method(method).matching(move |request, reply| {
        let (request, _) = Request::read(method, encoded(request));
        let (reply, _) = Reply::read(&(&request).into(), reply.map(encoded));
        is_chosen(&request, &reply)
    })
}
