//! Terms and indices that no run can reach. They are refused where they come in, so that no sum in
//! a checker overflows.

use raft_trace::Property::{LogMatching, TermsNeverGoBack};

use crate::traffic::{Position, Request};
use crate::violation::{SafetyResult, Violation};
use crate::{CourseRule, LogIndex, ServerId, Term};

/// The greatest term or index. Beyond it lie the negative numbers of a signed type.
const MOST: u64 = i64::MAX.cast_unsigned();

const CAUSE: &str = "which no run can reach: has a number gone below zero?";

/// Checks a `term` that `server` shows.
pub(crate) fn term(server: ServerId, term: Term) -> SafetyResult {
    if term <= MOST {
        return Ok(());
    }
    let message = format!("server {server} names term {term}, {CAUSE}");
    Err(Violation::new(TermsNeverGoBack, message).servers([server]).of_rule(CourseRule::Numbering))
}

/// Checks an `index` that `server` shows.
pub(crate) fn index(server: ServerId, index: LogIndex) -> SafetyResult {
    if index <= MOST {
        return Ok(());
    }
    let message = format!("server {server} names index {index}, {CAUSE}");
    Err(Violation::new(LogMatching, message).servers([server]).of_rule(CourseRule::Numbering))
}

/// Checks the term of a `request` of `server`, and the place that it names.
pub(crate) fn request(server: ServerId, request: &Request<'_>) -> SafetyResult {
    let (own, place) = match request {
        Request::Vote(vote) => {
            (vote.term, Position { index: vote.last_log_index, term: vote.last_log_term })
        }
        Request::Append(append) => (append.term, append.prev),
        Request::Install(install) => (install.term, install.last),
        Request::PreVote | Request::Other(_) => return Ok(()),
    };
    term(server, own.max(place.term))?;
    index(server, place.index)
}
