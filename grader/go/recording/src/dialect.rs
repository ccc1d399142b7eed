//! Parses the messages of a Raft implementation in Go. The implementation may define its own
//! message types. Its field names, and the way it numbers terms and indices, are inferred and
//! stored in a `Dialect`.
//!
//! A message with terms or indices that no log can have is treated as unreadable, and not as a
//! violation.

use std::borrow::Cow;
use std::collections::HashMap;

use raft_checkers::{
    APPEND_ENTRIES, Encoded, FieldError, Fields, INSTALL_SNAPSHOT, Part, PendingRequest, Position,
    Reading, Reply, Request, ServerId, Term, Unread, opaque,
};

use crate::inference::infer_from_names;
use crate::methods::kind_from_name;
use crate::nesting::flatten_message;
use crate::record::Record;
use crate::values::{parse_json, strip_service};

/// Exclusive upper bound for a plausible term or log index. No log in a lab gets this long, and the
/// bound keeps the checkers' arithmetic from overflowing.
const MAX_TERM_OR_INDEX: u64 = 1 << 40;

/// The naming and numbering conventions of one Raft implementation, which define the meaning of its
/// methods and fields.
#[derive(Clone, Debug, Default)]
pub struct Dialect {
    /// Whether the Raft counts terms from 0. If so, all terms are increased by one before they are
    /// parsed.
    pub(crate) is_first_term_zero: bool,
    /// The formats of the RPC methods seen at the start of the run, keyed by method name without
    /// the service. The value is `None` for a method that is not a standard Raft RPC.
    pub(crate) methods: HashMap<String, Option<MethodFormat>>,
    /// The offset that is added to log indices in RPC methods that are not in `methods`.
    pub(crate) index_offset: i128,
    pub(crate) start_signature: StartSignature,
    /// Whether the Raft gives clients different indices than it uses in its log. The clients'
    /// indices then skip the entries that the Raft adds itself, such as no-op entries.
    pub(crate) renumbers_entries: bool,
    /// The position of the term among the return values of `GetState`, or `None` if the return
    /// values are ignored.
    pub(crate) state_term_position: Option<usize>,
}

/// Describes how to parse the requests and replies of one RPC method.
#[derive(Clone, Debug)]
pub(crate) struct MethodFormat {
    /// The standard name of the RPC method, such as `APPEND_ENTRIES`.
    pub(crate) kind: &'static str,
    pub(crate) request: Reading,
    pub(crate) reply: Reading,
    /// The format of the `AppendEntries` requests that carry a snapshot instead of entries, if the
    /// Raft sends such requests.
    pub(crate) snapshot: Option<Reading>,
    /// Whether the method's requests give a positive term even for an empty log. Such a term does
    /// not describe any entry, so it is ignored.
    pub(crate) has_empty_log_term: bool,
}

impl MethodFormat {
    /// Returns whether the `AppendEntries` request `json` has -1 as its previous index, although
    /// the Raft's first real entry has index 1.
    fn starts_before_sentinel(&self, json: &[u8]) -> bool {
        let path = self.request.paths.get(&Part::PrevIndex).and_then(Option::as_deref);
        let prev = path.and_then(|path| Fields::parse(json)?.get(path)?.number());
        prev == Some(-1) && self.request.offset == 0
    }
}

/// The name and result order of the Raft's `Start` method, which submits a command. The method
/// returns an index, a term and whether the server is the leader.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StartSignature {
    pub(crate) method: String,
    pub(crate) is_term_first: bool,
}

impl Default for StartSignature {
    fn default() -> Self {
        Self { method: "Start".to_owned(), is_term_first: false }
    }
}

impl Dialect {
    /// Returns the format of an RPC method, or `None` if the method is not known to be a standard
    /// Raft RPC. If the method was not seen during inference, tries to guess the format from the
    /// method's name and the field names in the request `json`.
    fn method_format(&self, method: &str, json: &[u8]) -> Option<Cow<'_, MethodFormat>> {
        if let Some(format) = self.methods.get(strip_service(method)) {
            return format.as_ref().map(Cow::Borrowed);
        }
        // A Raft implementation has only one method for each standard RPC. An unknown method
        // therefore cannot be a standard RPC that a known method already implements.
        let is_new = |kind: &&str| self.methods.values().flatten().all(|other| other.kind != *kind);
        // Do not guess if the Raft uses separate indices for its log and for clients, because a
        // field name does not show which kind of index it contains.
        let kind = kind_from_name(method).filter(|kind| is_new(kind) && !self.renumbers_entries)?;
        Some(Cow::Owned(infer_from_names(kind, &Fields::parse(json)?, self.index_offset)))
    }

    /// Parses a request from `sender`. A standard Raft RPC gets its standard method name, and any
    /// other method keeps its name. A request with impossible terms or indices is returned as
    /// unreadable.
    pub(crate) fn parse_request<'a>(
        &self,
        method: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> (Request<'a>, Unread) {
        let (request, unread) = self.parse_request_unchecked(method, json, sender);
        if has_plausible_numbers(&request) {
            return (request, unread);
        }
        (Request::Other(request.method()), Unread::Unreadable(FieldError::ImpossibleNumbers))
    }

    /// Like [`parse_request`](Self::parse_request), but does not check that the terms and indices
    /// are possible.
    pub(crate) fn parse_request_unchecked<'a>(
        &self,
        method: &'a str,
        json: &[u8],
        sender: ServerId,
    ) -> (Request<'a>, Unread) {
        let Some(format) = self.method_format(method, json) else {
            return (Request::Other(method), opaque(Encoded { bytes: json, json: None }));
        };
        let parse = |kind, reading| {
            Request::read_as(kind, &flatten_message(json, reading), reading, sender)
        };
        let (mut request, unread) = match (parse(format.kind, &format.request), &format.snapshot) {
            ((_, Unread::Unreadable(_)), Some(snapshot)) => parse(INSTALL_SNAPSHOT, snapshot),
            (parsed, _) => parsed,
        };
        match &mut request {
            _ if !format.has_empty_log_term => {}
            Request::Vote(vote) if vote.last_log_index == 0 => vote.last_log_term = 0,
            Request::Append(append) if append.prev.index == 0 => append.prev.term = 0,
            _ => {}
        }
        // Some leaders decrease `nextIndex` so far that they send the sentinel (the dummy entry at
        // index 0) as an entry. Remove the sentinel from the request.
        if let Request::Append(append) = &mut request
            && append.prev.index == 0
            && append.entries.first().is_some_and(|first| first.term == 0)
            && format.starts_before_sentinel(json)
        {
            append.entries.remove(0);
        }
        match &request {
            // Some Raft implementations send a first heartbeat whose fields are not filled in.
            // Every server rejects this heartbeat, so do not treat it as an `AppendEntries`
            // request.
            Request::Append(append) if append.term == 0 && append.entries.is_empty() => {
                (Request::Other(format.kind), Unread::Nothing)
            }
            // Some Raft implementations send heartbeats with a previous index but no previous term.
            // Such a heartbeat carries no entries and no votes, so do not treat it as an
            // `AppendEntries` request.
            Request::Append(append)
                if append.entries.is_empty() && append.prev.index > 0 && append.prev.term == 0 =>
            {
                (Request::Other(format.kind), Unread::Fields)
            }
            _ => (request, unread),
        }
    }

    /// Parses the reply `json` to a `request` of `method`.
    pub(crate) fn parse_reply(
        &self,
        method: &str,
        request: &PendingRequest,
        json: &[u8],
    ) -> (Reply, Unread) {
        match self.methods.get(strip_service(method)) {
            Some(Some(format)) => {
                Reply::read_as(request, &flatten_message(json, &format.reply), &format.reply)
            }
            _ => Reply::read_as(request, json, &Reading::default()),
        }
    }

    /// Returns the leader's term from an `AppendEntries` request, even if the rest of the request
    /// cannot be parsed. Returns `None` for other methods.
    pub(crate) fn leader_term(&self, method: &str, json: &[u8]) -> Option<Term> {
        let format =
            self.method_format(method, json).filter(|format| format.kind == APPEND_ENTRIES)?;
        let path = format.request.paths.get(&Part::Term)?.as_ref()?;
        Fields::parse(json)?.get(path)?.number()?.try_into().ok().filter(|term| *term > 0)
    }

    /// Returns the ID of the candidate or leader that a request specifies, if it has such a field.
    pub(crate) fn stated_author(&self, method: &str, json: &[u8]) -> Option<ServerId> {
        let format = self.method_format(method, json)?;
        let paths = &format.request.paths;
        let path = paths.get(&Part::Leader).or(paths.get(&Part::Candidate))?.as_ref()?;
        Fields::parse(json)?.get(path)?.number()?.try_into().ok()
    }

    /// Returns the index and term that a call of `Start` returned. Returns `None` if the server was
    /// not the leader, or if the results are not positive numbers. `end` is the record of the
    /// call's return.
    pub(crate) fn parse_start_result(&self, end: &Record<'_>) -> Option<Position> {
        let result =
            |is_second: bool| parse_json(end.field(is_second.into())).filter(|number| *number > 0);
        let (index, term) = (
            result(self.start_signature.is_term_first)?,
            result(!self.start_signature.is_term_first)?,
        );
        (end.field(2) == b"true").then_some(Position { index, term })
    }

    /// Returns the term and the leader flag that a call of `GetState` returned. `end` is the record
    /// of the call's return.
    pub(crate) fn parse_state_result(&self, end: &Record<'_>) -> Option<(Term, bool)> {
        let term = parse_json(end.field(self.state_term_position?))?;
        let mut flags = end.fields().filter_map(parse_json::<bool>);
        Some((term, flags.next() == Some(true) && flags.next().is_none()))
    }
}

/// Returns whether the terms and log positions in `request` are possible in a Raft log.
pub(crate) fn has_plausible_numbers(request: &Request<'_>) -> bool {
    let is_valid_position = |position: Position| {
        (position.index == 0) == (position.term == 0) && position.index < MAX_TERM_OR_INDEX
    };
    let (term, are_positions_valid) = match request {
        Request::Vote(vote) => (
            vote.term,
            is_valid_position(Position { index: vote.last_log_index, term: vote.last_log_term }),
        ),
        Request::Append(append) => {
            let mut terms = append.entries.iter().map(|entry| entry.term);
            (
                append.term,
                is_valid_position(append.prev)
                    && terms.all(|term| (1..MAX_TERM_OR_INDEX).contains(&term)),
            )
        }
        Request::Install(install) => (install.term, is_valid_position(install.last)),
        Request::PreVote | Request::Other(_) => (1, true),
    };
    // Accept a term that has wrapped below zero. Such a term is a bug and not a numbering
    // convention, so the checkers should see it and blame the sender.
    are_positions_valid && ((1..MAX_TERM_OR_INDEX).contains(&term) || term.cast_signed() < 0)
}
