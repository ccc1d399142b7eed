//! Reads the requests of a group. Once its numbering is known, a value that no log can have is a
//! departure of its sender, and the checks go on.

use std::borrow::Cow;

use raft_checkers::{Encoded, Request, ServerId, Unread, opaque};

use super::Group;
use crate::budget::Charge;
use crate::dialect::fits_a_log;

/// A request as the checkers read it.
pub(super) struct Message {
    /// The contract's name for its method, if it has one, and the Raft's.
    pub(super) method: Box<str>,
    pub(super) own_name: Box<str>,
    /// None for one of the Raft's own.
    pub(super) known: Option<Request<'static>>,
    pub(super) unread: Unread,
    /// The value in it that no log can have, in words.
    pub(super) wrong: Option<String>,
    _charge: Charge,
}

impl Message {
    pub(super) fn request(&self) -> Cow<'_, Request<'_>> {
        self.known.as_ref().map_or(Cow::Owned(Request::Other(&self.method)), Cow::Borrowed)
    }
}

impl Group {
    pub(super) fn read(&self, own_name: &str, json: &[u8], sender: ServerId) -> Message {
        let (request, unread) = self.dialect.request(own_name, json, sender);
        let is_wrong = self.is_numbering_known && matches!(unread, Unread::Unreadable(_));
        let (request, unread, wrong) =
            match is_wrong.then(|| self.with_wrong_value(own_name, json, sender)).flatten() {
                Some((request, unread, wrong)) => (request, unread, Some(wrong)),
                None => (request, unread, None),
            };
        let method = request.method();
        let known = match request {
            Request::Vote(vote) => Some(Request::Vote(vote)),
            Request::Append(append) => Some(Request::Append(append)),
            Request::Install(install) => Some(Request::Install(install)),
            Request::PreVote => Some(Request::PreVote),
            Request::Other(_) => None,
        };
        let entries = match &known {
            Some(Request::Append(append)) => size_of_val(&*append.entries),
            _ => 0,
        };
        let charge = self.budget.charge(own_name.len() + method.len() + entries);
        Message {
            method: method.into(),
            own_name: own_name.into(),
            known,
            unread,
            wrong,
            _charge: charge,
        }
    }

    /// Reads a request that was unreadable because of a wrong value, and names that value. The term
    /// of a committed entry is known and put right. Any other such request is opaque.
    fn with_wrong_value<'a>(
        &self,
        own_name: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> Option<(Request<'a>, Unread, String)> {
        let (mut request, unread) = self.dialect.unchecked_request(own_name, json, sender);
        let place = match &mut request {
            Request::Vote(vote) => Some((vote.last_log_index, &mut vote.last_log_term)),
            Request::Append(append) => Some((append.prev.index, &mut append.prev.term)),
            Request::Install(install) => Some((install.last.index, &mut install.last.term)),
            Request::PreVote | Request::Other(_) => None,
        };
        let wrong = match (place, &unread) {
            (Some((index, term)), _) if (index == 0) != (*term == 0) => {
                let named =
                    std::mem::replace(term, self.checkers.committed_term_at(index).unwrap_or(0));
                format!("gives index {index} the term {named}, which no log can have")
            }
            (Some(_), _) => {
                "has a term or an entry that no log can have, such as one of term 0".to_owned()
            }
            (None, Unread::Unreadable(why)) if why.ends_with("outside its range") => why.clone(),
            (None, _) => return None,
        };
        if fits_a_log(&request) && !matches!(request, Request::Other(_)) {
            return Some((request, unread, wrong));
        }
        Some((Request::Other(request.method()), opaque(Encoded { bytes: json, json: None }), wrong))
    }
}
