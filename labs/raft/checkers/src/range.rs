//! Rejects terms and indices that are too large for any run to reach. They are rejected on input,
//! so that no arithmetic in the checkers overflows.

use raft_trace::Property::{self, LogMatching, TermsNeverGoBack};

use crate::traffic::{Position, Request};
use crate::violation::{SafetyResult, Violation};
use crate::{CourseRule, LogIndex, ServerId, Term};

/// The maximum valid term or index. Larger values are negative numbers of a signed type that were
/// cast to `u64`.
const MAX_TERM_OR_INDEX: u64 = i64::MAX.cast_unsigned();

const UNDERFLOW_HINT: &str =
    "which is impossibly large. Check whether a term or an index went below zero";

/// Checks that a `term` from `server` is within the valid range.
pub(crate) fn check_term(server: ServerId, term: Term) -> SafetyResult {
    if term <= MAX_TERM_OR_INDEX {
        return Ok(());
    }
    Err(out_of_range(TermsNeverGoBack, server, "term", term))
}

/// Checks that an `index` from `server` is within the valid range.
pub(crate) fn check_index(server: ServerId, index: LogIndex) -> SafetyResult {
    if index <= MAX_TERM_OR_INDEX {
        return Ok(());
    }
    Err(out_of_range(LogMatching, server, "log index", index))
}

#[cold]
#[inline(never)]
fn out_of_range(property: Property, server: ServerId, noun: &str, number: u64) -> Violation {
    let message = format!("server {server} used {noun} {number}, {UNDERFLOW_HINT}");
    Violation::new(property, message).servers([server]).of_rule(CourseRule::Numbering)
}

/// Checks that the term and the log position in a `request` from `server` are within the valid
/// range.
#[inline]
pub(crate) fn check_request(server: ServerId, request: &Request<'_>) -> SafetyResult {
    let (request_term, position) = match request {
        Request::Vote(vote) => {
            (vote.term, Position { index: vote.last_log_index, term: vote.last_log_term })
        }
        Request::Append(append) => (append.term, append.prev),
        Request::Install(install) => (install.term, install.last),
        Request::PreVote | Request::Other(_) => return Ok(()),
    };
    check_term(server, request_term.max(position.term))?;
    check_index(server, position.index)
}
