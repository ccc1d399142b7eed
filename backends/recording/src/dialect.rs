//! How the Rafts of a run, which no contract binds, are read.
//!
//! A message whose numbers fit no log is never a violation.

use std::borrow::Cow;
use std::collections::HashMap;

use raft_checkers::{
    APPEND_ENTRIES, Encoded, Fields, INSTALL_SNAPSHOT, Part, PendingRequest, Position, Reading,
    Reply, Request, ServerId, Term, Unread, opaque,
};

use crate::inference::by_names;
use crate::methods::proposed_kind;
use crate::nesting::flat;
use crate::record::Record;
use crate::values::{bare, read};

/// No log of a lab gets so long, and the checkers' sums stay far from overflowing.
const MOST_NUMBER: u64 = 1 << 40;

/// The meaning of a Raft's methods and fields.
#[derive(Clone, Debug, Default)]
pub struct Dialect {
    /// Whether its terms are raised by one before they are read.
    pub(crate) is_first_term_zero: bool,
    /// The methods of the sample, without their service; none for one of the Raft's own.
    pub(crate) methods: HashMap<String, Option<Method>>,
    /// The offset that is added to the indices of other methods.
    pub(crate) offset: i128,
    pub(crate) start: Start,
    /// Whether the indices that clients are told leave out entries of the Raft's own.
    pub(crate) renumbers: bool,
    /// The place of the term among the results of `GetState`; none if they are not read.
    pub(crate) state_term: Option<usize>,
}

/// How a method is read.
#[derive(Clone, Debug)]
pub(crate) struct Method {
    /// The contract's name for it.
    pub(crate) kind: &'static str,
    pub(crate) request: Reading,
    pub(crate) reply: Reading,
    /// How the requests of an AppendEntries are read that carry a snapshot in place of entries.
    pub(crate) snapshot: Option<Reading>,
    /// Whether its requests give a term even to an empty log. That says nothing of any entry.
    pub(crate) has_term_of_nothing: bool,
}

impl Method {
    /// Whether an AppendEntries follows the index -1, in a log whose first entry has index 1.
    fn names_before_sentinel(&self, json: &[u8]) -> bool {
        let path = self.request.paths.get(&Part::PrevIndex).and_then(Option::as_deref);
        let prev = path.and_then(|path| Fields::parse(json)?.get(path)?.number());
        prev == Some(-1) && self.request.offset == 0
    }
}

/// The method that gives a Raft a command, and returns an index, a term and whether it leads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Start {
    pub(crate) method: String,
    pub(crate) is_term_first: bool,
}

impl Default for Start {
    fn default() -> Self {
        Self { method: "Start".to_owned(), is_term_first: false }
    }
}

impl Dialect {
    /// How `method` is read, of which `json` is a request; none for one of the Raft's own.
    fn method(&self, method: &str, json: &[u8]) -> Option<Cow<'_, Method>> {
        if let Some(known) = self.methods.get(bare(method)) {
            return known.as_ref().map(Cow::Borrowed);
        }
        // There is only one vote and one AppendEntries.
        let is_new = |kind: &&str| self.methods.values().flatten().all(|other| other.kind != *kind);
        // A name does not say which of two kinds of index it means.
        let kind = proposed_kind(method).filter(|kind| is_new(kind) && !self.renumbers)?;
        Some(Cow::Owned(by_names(kind, &Fields::parse(json)?, self.offset)))
    }

    /// Reads a request of `sender`. Its method becomes the contract's, unless it is the Raft's own.
    pub(crate) fn request<'a>(
        &self,
        method: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> (Request<'a>, Unread) {
        let (request, unread) = self.unchecked_request(method, json, sender);
        if fits_a_log(&request) {
            return (request, unread);
        }
        let why = "names a term or an entry that no log can have, such as an entry of term 0: a \
                   mistake, or a numbering of its own";
        (Request::Other(request.method()), Unread::Unreadable(why.to_owned()))
    }

    /// Like [`request`](Self::request), but its numbers need not fit a log.
    pub(crate) fn unchecked_request<'a>(
        &self,
        method: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> (Request<'a>, Unread) {
        let Some(known) = self.method(method, json) else {
            return (Request::Other(method), opaque(Encoded { bytes: json, json: None }));
        };
        let read = |kind, reading| Request::read_as(kind, &flat(json, reading), reading, sender);
        let (mut request, unread) = match (read(known.kind, &known.request), &known.snapshot) {
            ((_, Unread::Unreadable(_)), Some(snapshot)) => read(INSTALL_SNAPSHOT, snapshot),
            (read, _) => read,
        };
        match &mut request {
            _ if !known.has_term_of_nothing => {}
            Request::Vote(vote) if vote.last_log_index == 0 => vote.last_log_term = 0,
            Request::Append(append) if append.prev.index == 0 => append.prev.term = 0,
            _ => {}
        }
        // Some leaders go back so far that they send the sentinel before their first entry.
        if let Request::Append(append) = &mut request
            && append.prev.index == 0
            && append.entries.first().is_some_and(|first| first.term == 0)
            && known.names_before_sentinel(json)
        {
            append.entries.remove(0);
        }
        match &request {
            // Some first heartbeats are not filled in. Everybody refuses them.
            Request::Append(append) if append.term == 0 && append.entries.is_empty() => {
                (Request::Other(known.kind), Unread::Nothing)
            }
            // Some heartbeats name an entry without its term. They bring no entries and no votes.
            Request::Append(append)
                if append.entries.is_empty() && append.prev.index > 0 && append.prev.term == 0 =>
            {
                (Request::Other(known.kind), Unread::Fields)
            }
            _ => (request, unread),
        }
    }

    /// Reads the reply to a request of `method`.
    pub(crate) fn reply(
        &self,
        method: &str,
        asked: &PendingRequest,
        json: &[u8],
    ) -> (Reply, Unread) {
        match self.methods.get(bare(method)) {
            Some(Some(known)) => Reply::read_as(asked, &flat(json, &known.reply), &known.reply),
            _ => Reply::read_as(asked, json, &Reading::default()),
        }
    }

    /// The term in which the sender of a request leads, even if the rest of it cannot be read.
    pub(crate) fn leaders_term(&self, method: &str, json: &[u8]) -> Option<Term> {
        let known = self.method(method, json).filter(|known| known.kind == APPEND_ENTRIES)?;
        let path = known.request.paths.get(&Part::Term)?.as_ref()?;
        Fields::parse(json)?.get(path)?.number()?.try_into().ok().filter(|term| *term > 0)
    }

    /// The place that a call of `Start` ends with, if its server leads.
    pub(crate) fn accepted(&self, end: &Record<'_>) -> Option<Position> {
        let result =
            |is_second: bool| read(end.field(is_second.into())).filter(|number| *number > 0);
        let (index, term) = (result(self.start.is_term_first)?, result(!self.start.is_term_first)?);
        (end.field(2) == b"true").then_some(Position { index, term })
    }

    /// The term that a call of `GetState` ends with, and whether its server leads.
    pub(crate) fn state(&self, end: &Record<'_>) -> Option<(Term, bool)> {
        let term = read(end.field(self.state_term?))?;
        let mut flags = end.fields().filter_map(read::<bool>);
        Some((term, flags.next() == Some(true) && flags.next().is_none()))
    }
}

/// Whether a log can have the terms and the entries that `request` names.
pub(crate) fn fits_a_log(request: &Request<'_>) -> bool {
    let fits =
        |place: Position| (place.index == 0) == (place.term == 0) && place.index < MOST_NUMBER;
    let (term, fit) = match request {
        Request::Vote(vote) => {
            (vote.term, fits(Position { index: vote.last_log_index, term: vote.last_log_term }))
        }
        Request::Append(append) => {
            let mut terms = append.entries.iter().map(|entry| entry.term);
            (append.term, fits(append.prev) && terms.all(|term| (1..MOST_NUMBER).contains(&term)))
        }
        Request::Install(install) => (install.term, fits(install.last)),
        Request::PreVote | Request::Other(_) => (1, true),
    };
    // A term that has gone below zero is no dialect, and the checkers blame its sender.
    fit && ((1..MOST_NUMBER).contains(&term) || term.cast_signed() < 0)
}
