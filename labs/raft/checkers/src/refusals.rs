//! Warns about a server that resends one request thousands of times, although it is refused.
//!
//! Such a loop may end by chance, for example at the next election. The run then passes, and only
//! its number of RPCs shows the bug.

use std::collections::BTreeMap;

use protocol::{Warning, WarningKind};

use crate::traffic::{Position, Reply, Request};
use crate::{Checkers, ServerId, Term};

/// Number of refusals of one request that causes a warning. A correct leader may have hundreds of
/// equal requests in flight, one for each command of a burst.
pub(crate) const WARNING_REFUSALS: u32 = 2000;

/// Maximum number of different requests whose refusals are counted at the same time.
const MAX_REQUESTS: usize = 256;

/// Counts how often each request has been refused.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    /// The key contains the sender, the receiver, the RPC method, the term, and the log position
    /// that the request is about.
    counts: BTreeMap<(ServerId, ServerId, &'static str, Term, Position), u32>,
    has_warned: bool,
}

impl Checkers {
    /// Counts `reply` if `receiver` refuses `request` with it.
    pub(crate) fn count_refusal(
        &mut self,
        receiver: ServerId,
        request: &Request<'_>,
        reply: &Reply,
    ) {
        let is_refusal = match reply {
            Reply::Vote(reply) => !reply.vote_granted,
            Reply::Append(reply) => !reply.success,
            _ => false,
        };
        let Refusals { counts, has_warned } = &mut self.refusals;
        let (sender, method, term, position) = match request {
            _ if !is_refusal || *has_warned => return,
            Request::Vote(vote) => {
                (vote.candidate_id, "RequestVote", vote.term, Position::default())
            }
            Request::Append(append) => (append.leader, "AppendEntries", append.term, append.prev),
            Request::Install(install) => {
                (install.leader, "InstallSnapshot", install.term, install.last)
            }
            Request::PreVote | Request::Other(_) => return,
        };
        if counts.len() >= MAX_REQUESTS {
            counts.clear();
        }
        let count = counts.entry((sender, receiver, method, term, position)).or_default();
        *count += 1;
        if *count < WARNING_REFUSALS {
            return;
        }
        *has_warned = true;
        let field = match request {
            Request::Append(_) => format!(", prevLogIndex {}", position.index),
            Request::Install(_) => format!(", lastIncludedIndex {}", position.index),
            _ => String::new(),
        };
        let message = format!(
            "server {receiver} refused the same {method} request from server {sender} (term \
             {term}{field}) at least {WARNING_REFUSALS} times. The sender retries without making \
             progress"
        );
        let kind = WarningKind::Departure("refused requests".to_owned());
        self.departures.warnings.push(Warning::new(kind, message));
    }
}
