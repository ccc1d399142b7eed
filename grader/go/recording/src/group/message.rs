//! Parses the RPC requests of a Raft cluster.
//!
//! A valid `AppendEntries` request that refers to an existing entry confirms how the Raft numbers
//! its log entries. After such a request, an impossible term or index is reported as a mistake of
//! the sender, and the checks continue.

use std::borrow::Cow;

use raft_checkers::{Encoded, FieldError, Request, ServerId, Unread, opaque};

use super::Group;
use crate::budget::MemoryCharge;
use crate::dialect::has_plausible_numbers;
use crate::values::format_value;

/// An RPC request, parsed for the Raft checkers.
pub(super) struct Message {
    /// The standard name of the RPC method. If the method is not a standard Raft RPC, this is the
    /// name that the submission gave the method.
    pub(super) method: Box<str>,
    pub(super) original_name: Box<str>,
    /// The parsed request, or `None` if the request is not a standard Raft RPC or could not be
    /// parsed as one.
    pub(super) parsed: Option<Request<'static>>,
    pub(super) unread: Unread,
    /// A description of an impossible term or index in the request. It is set only after a valid
    /// `AppendEntries` request has confirmed how the Raft numbers its log entries.
    pub(super) invalid_value: Option<String>,
    _charge: MemoryCharge,
}

impl Message {
    pub(super) fn request(&self) -> Cow<'_, Request<'_>> {
        self.parsed.as_ref().map_or(Cow::Owned(Request::Other(&self.method)), Cow::Borrowed)
    }
}

impl Group {
    /// Parses a request of `sender`. The parsed request contains the ID of the sender, unless the
    /// sender forwards the request for another server.
    pub(super) fn parse_message(&self, method: &str, json: &[u8], sender: ServerId) -> Message {
        let message = self.parse_as_request_of(method, json, sender);
        if !self.needs_id_check(sender, &message.request()) {
            return message;
        }
        let author = self.dialect.stated_author(method, json).filter(|id| *id != sender);
        author
            .map(|author| self.parse_as_request_of(method, json, author))
            .filter(|forwarded| self.checkers.is_forwarded(sender, &forwarded.request()))
            .unwrap_or(message)
    }

    /// Returns whether the ID in a `request` of `sender` must be read. Reading the ID parses the
    /// message again, so this is skipped if the sender is known to lead the request's term.
    pub(super) fn needs_id_check(&self, sender: ServerId, request: &Request<'_>) -> bool {
        request.term().is_some_and(|term| term != self.servers[sender].max_claim.term)
    }

    fn parse_as_request_of(&self, original_name: &str, json: &[u8], sender: ServerId) -> Message {
        let (request, unread) = self.dialect.parse_request(original_name, json, sender);
        let is_wrong = self.is_numbering_known && matches!(unread, Unread::Unreadable(_));
        let (request, unread, invalid_value) = match is_wrong
            .then(|| self.parse_with_invalid_value(original_name, json, sender))
            .flatten()
        {
            Some((request, unread, invalid_value)) => (request, unread, Some(invalid_value)),
            None => (request, unread, None),
        };
        let method = request.method();
        let parsed = match request {
            Request::Vote(vote) => Some(Request::Vote(vote)),
            Request::Append(append) => Some(Request::Append(append)),
            Request::Install(install) => Some(Request::Install(install)),
            Request::PreVote => Some(Request::PreVote),
            Request::Other(_) => None,
        };
        let entry_bytes = match &parsed {
            Some(Request::Append(append)) => size_of_val(&*append.entries),
            _ => 0,
        };
        let charge = self.budget.charge(original_name.len() + method.len() + entry_bytes);
        Message {
            method: method.into(),
            original_name: original_name.into(),
            parsed,
            unread,
            invalid_value,
            _charge: charge,
        }
    }

    /// Parses a request that the normal parser rejected because of an impossible value, such as an
    /// entry of term 0. Also returns a description of that value.
    ///
    /// If the request gives a committed entry an impossible term, this function corrects the term.
    /// If an impossible value remains, the result is `Request::Other`.
    ///
    /// Returns `None` if the request is unreadable for another reason.
    fn parse_with_invalid_value<'a>(
        &self,
        original_name: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> Option<(Request<'a>, Unread, String)> {
        let (mut request, unread) =
            self.dialect.parse_request_unchecked(original_name, json, sender);
        let position = match &mut request {
            Request::Vote(vote) => Some((vote.last_log_index, &mut vote.last_log_term)),
            Request::Append(append) => Some((append.prev.index, &mut append.prev.term)),
            Request::Install(install) => Some((install.last.index, &mut install.last.term)),
            Request::PreVote | Request::Other(_) => None,
        };
        let invalid_value = match (position, &unread) {
            (Some((index, term)), _) if (index == 0) != (*term == 0) => {
                *term = self.checkers.committed_term_at(index).unwrap_or(0);
                // Quote the message, because the parser may have shifted or clamped its numbers.
                format!(
                    "specifies a term that is impossible for its log index: {}",
                    format_value(json)
                )
            }
            (Some(_), _) => {
                "contains a term or an entry that is impossible in a Raft log, such as an entry \
                 with term 0"
                    .to_owned()
            }
            (None, Unread::Unreadable(error @ FieldError::OutOfRange(_))) => error.to_string(),
            (None, _) => return None,
        };
        if has_plausible_numbers(&request) && !matches!(request, Request::Other(_)) {
            return Some((request, unread, invalid_value));
        }
        Some((
            Request::Other(request.method()),
            opaque(Encoded { bytes: json, json: None }),
            invalid_value,
        ))
    }
}
