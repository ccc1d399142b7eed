//! The situations that a run gets into, for those who look for new ones.
//!
//! A *situation* is three things that happen to one server in a row, told without numbers: it
//! votes, it restarts, and a candidate with a longer log asks for its vote. A run that gets into
//! one where no other did has done something new, however familiar its faults are.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use scenario::Trigger;

use crate::traffic::{PendingRequest, Position, Reply, Request};
use crate::{LogIndex, ServerId, Term};

/// An event at a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EventKind {
    /// It comes back with what it had stored.
    Starts,
    /// It sends messages as the leader of a term in which it did not before.
    Leads,
    /// It asks for votes.
    Stands,
    /// A vote comes to it, perhaps one of an older term.
    Elected { stale: bool },
    /// A follower acknowledges or refuses entries, perhaps in an older term or out of order.
    Answered { stale: bool, accepted: bool, late: bool },
    /// A candidate, whose term and log compare with its own like this, got its vote or did not.
    Asked { term: Ordering, log: Ordering, granted: bool },
    /// A leader, whose message compares with its term and begins before, at or behind the end of
    /// its log, was believed or refused.
    Told { term: Ordering, begins: Ordering, entries: bool, accepted: bool },
}

impl EventKind {
    /// The trigger that it is, if it is one for which a scenario may wait.
    fn trigger(self) -> Option<Trigger> {
        match self {
            Self::Stands => Some(Trigger::Stands),
            Self::Leads => Some(Trigger::Wins),
            Self::Asked { granted: true, .. } => Some(Trigger::Votes),
            Self::Asked { granted: false, .. } | Self::Told { accepted: false, .. } => {
                Some(Trigger::Refuses)
            }
            Self::Told { entries: true, .. } => Some(Trigger::Follows),
            _ => None,
        }
    }
}

/// Numbers that [`EventKind::number`] gives.
const NUMBERS: u32 = 67;

impl EventKind {
    /// Each has a number of its own, below [`NUMBERS`].
    fn number(self) -> u32 {
        let order = |order: Ordering| (order as i8 + 1) as u32;
        match self {
            Self::Starts => 0,
            Self::Leads => 1,
            Self::Stands => 2,
            Self::Elected { stale } => 3 + u32::from(stale),
            Self::Answered { stale, accepted, late } => {
                5 + u32::from(stale) * 4 + u32::from(accepted) * 2 + u32::from(late)
            }
            Self::Asked { term, log, granted } => {
                13 + (order(term) * 3 + order(log)) * 2 + u32::from(granted)
            }
            Self::Told { term, begins, entries, accepted } => {
                31 + (order(term) * 3 + order(begins)) * 4
                    + u32::from(entries) * 2
                    + u32::from(accepted)
            }
        }
    }
}

/// The known state of a server.
#[derive(Clone, Debug, Default)]
struct ServerState {
    term: Term,
    /// The term that it leads, or has led last.
    leads: Term,
    /// The end of its log.
    end: Position,
    /// The last index that each follower has acknowledged to it, by follower.
    acknowledged: Vec<LogIndex>,
    /// The last two things that happened to it and differ.
    last: [u32; 2],
}

/// The situations of one cluster so far.
#[derive(Debug)]
pub struct Situations {
    servers: Vec<ServerState>,
    seen: BTreeSet<u32>,
}

impl Situations {
    /// Follows a cluster of this many servers that has not started yet.
    pub fn new(servers: usize) -> Self {
        let known = ServerState { acknowledged: vec![0; servers], ..ServerState::default() };
        Self { servers: vec![known; servers], seen: BTreeSet::new() }
    }

    /// All of them, in order of their numbers, which mean nothing else.
    pub fn seen(&self) -> Vec<u32> {
        self.seen.iter().copied().collect()
    }

    /// A life of `server` begins.
    pub fn starts(&mut self, server: ServerId) {
        self.happens(server, EventKind::Starts);
    }

    /// A request leaves. Returns the trigger that this is, if any.
    pub fn sent(&mut self, from: ServerId, request: &Request<'_>) -> Option<Trigger> {
        let known = &mut self.servers[from];
        match request {
            Request::Vote(args) if args.term > known.term => {
                known.term = args.term;
                known.end = Position { index: args.last_log_index, term: args.last_log_term };
                self.happens(from, EventKind::Stands)
            }
            Request::Append(append) => {
                known.term = known.term.max(append.term);
                known.end = known.end.max(append.last());
                if append.term <= known.leads {
                    return None;
                }
                known.leads = append.term;
                known.acknowledged.fill(0);
                self.happens(from, EventKind::Leads)
            }
            _ => None,
        }
    }

    /// The `reply` of the server `from` comes to the server that `asked` for it.
    pub fn returned(
        &mut self,
        to: ServerId,
        from: ServerId,
        asked: &PendingRequest,
        reply: &Reply,
    ) {
        match (asked, reply) {
            (&PendingRequest::Vote(term), Reply::Vote(reply)) if reply.vote_granted => {
                let stale = term < self.servers[to].term;
                self.happens(to, EventKind::Elected { stale });
            }
            (
                &(PendingRequest::Append(term, last) | PendingRequest::Install(term, last)),
                Reply::Append(reply),
            ) => self.append_answer_comes(to, from, term, reply.success.then_some(last.index)),
            _ => {}
        }
    }

    /// `follower` answers the leader of `term`: it holds the log up to `last`, or refuses.
    fn append_answer_comes(
        &mut self,
        to: ServerId,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        let known = &mut self.servers[to];
        let before = &mut known.acknowledged[follower];
        let late = last.is_none_or(|last| last < *before) && *before > 0;
        *before = last.unwrap_or_default().max(*before);
        let stale = term < known.term;
        self.happens(to, EventKind::Answered { stale, accepted: last.is_some(), late });
    }

    /// A handler has ended. Returns the trigger that this is, if any.
    pub fn handled(
        &mut self,
        at: ServerId,
        request: &Request<'_>,
        reply: &Reply,
    ) -> Option<Trigger> {
        let known = &mut self.servers[at];
        let what = match (request, reply) {
            (Request::Vote(args), Reply::Vote(reply)) => {
                let log = (args.last_log_term, args.last_log_index);
                let what = EventKind::Asked {
                    term: args.term.cmp(&known.term),
                    log: log.cmp(&(known.end.term, known.end.index)),
                    granted: reply.vote_granted,
                };
                known.term = known.term.max(reply.term);
                what
            }
            (Request::Append(append), Reply::Append(reply)) => {
                let what = EventKind::Told {
                    term: append.term.cmp(&known.term),
                    begins: append.prev.index.cmp(&known.end.index),
                    entries: !append.entries.is_empty(),
                    accepted: reply.success,
                };
                known.term = known.term.max(reply.term);
                if reply.success && !append.entries.is_empty() {
                    known.end = append.last();
                }
                what
            }
            _ => return None,
        };
        self.happens(at, what)
    }

    fn happens(&mut self, server: ServerId, what: EventKind) -> Option<Trigger> {
        let [before, last] = self.servers[server].last;
        let now = what.number() + 1;
        // Heartbeats and their answers follow each other for ever.
        if now == last || (now == before && what != EventKind::Starts) {
            return what.trigger();
        }
        self.servers[server].last = [last, now];
        self.seen.insert((before * (NUMBERS + 1) + last) * (NUMBERS + 1) + now);
        what.trigger()
    }
}
