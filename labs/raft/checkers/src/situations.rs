//! Collects the *situations* that occur in a run, so that an exploration can search for new ones.
//!
//! A situation is a sequence of three consecutive events at one server, without concrete terms or
//! indices. For example, a server votes, restarts, and then receives a vote request from a
//! candidate with a longer log. A run that reaches a new situation has tested new behaviour, even
//! if its faults are similar to those of earlier runs.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use scenario::Trigger;

use crate::traffic::{PendingRequest, Position, Reply, Request};
use crate::{LogIndex, ServerId, Term};

/// The kind of an event at a server, without concrete terms or indices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EventKind {
    /// The server starts from its persisted state.
    Starts,
    /// The server sends its first AppendEntries as the leader of a new term.
    BecomesLeader,
    /// The server requests votes in a new term.
    RequestsVotes,
    /// The server receives a vote. `stale` is true if the vote is for an older term.
    ReceivesVote { stale: bool },
    /// The server receives a follower's reply to entries or a snapshot. `stale` is true if the
    /// request was from an older term. `late` is true if the reply may be out of order. That is the
    /// case if the reply acknowledges a lower index than an earlier reply, or is a refusal after an
    /// acknowledgement.
    ReceivesAppendReply { stale: bool, accepted: bool, late: bool },
    /// The server answers a RequestVote. `term` and `log` compare the candidate's term and log with
    /// the server's own term and log.
    HandlesVoteRequest { term: Ordering, log: Ordering, granted: bool },
    /// The server answers an AppendEntries. `term` compares the request's term with the server's
    /// term. `prev_index` compares the request's previous index with the end of the server's log.
    HandlesAppend { term: Ordering, prev_index: Ordering, has_entries: bool, accepted: bool },
}

impl EventKind {
    /// Returns the trigger that this event fires, if a scenario can wait for this kind of event.
    fn trigger(self) -> Option<Trigger> {
        match self {
            Self::RequestsVotes => Some(Trigger::Stands),
            Self::BecomesLeader => Some(Trigger::Wins),
            Self::HandlesVoteRequest { granted: true, .. } => Some(Trigger::Votes),
            Self::HandlesVoteRequest { granted: false, .. }
            | Self::HandlesAppend { accepted: false, .. } => Some(Trigger::Refuses),
            Self::HandlesAppend { has_entries: true, .. } => Some(Trigger::Follows),
            _ => None,
        }
    }
}

/// Number of distinct values that [`EventKind::code`] can return.
const EVENT_CODE_COUNT: u32 = 67;

impl EventKind {
    /// Returns a unique number for this event, which is less than [`EVENT_CODE_COUNT`].
    fn code(self) -> u32 {
        let order = |order: Ordering| (order as i8 + 1) as u32;
        match self {
            Self::Starts => 0,
            Self::BecomesLeader => 1,
            Self::RequestsVotes => 2,
            Self::ReceivesVote { stale } => 3 + u32::from(stale),
            Self::ReceivesAppendReply { stale, accepted, late } => {
                5 + u32::from(stale) * 4 + u32::from(accepted) * 2 + u32::from(late)
            }
            Self::HandlesVoteRequest { term, log, granted } => {
                13 + (order(term) * 3 + order(log)) * 2 + u32::from(granted)
            }
            Self::HandlesAppend { term, prev_index, has_entries, accepted } => {
                31 + (order(term) * 3 + order(prev_index)) * 4
                    + u32::from(has_entries) * 2
                    + u32::from(accepted)
            }
        }
    }
}

/// The state of a server, as inferred from its messages.
#[derive(Clone, Debug, Default)]
struct ServerState {
    term: Term,
    /// The latest term in which the server was leader.
    leader_term: Term,
    /// The end of the server's log.
    log_end: Position,
    /// The highest index that each follower has acknowledged to this server, indexed by the
    /// follower's ID.
    acked_indices: Vec<LogIndex>,
    /// The last two distinct events at the server. Each value is the event's code plus 1, and 0
    /// means no event.
    last_events: [u32; 2],
    /// Whether the server has rejected an AppendEntries of its leader, and has accepted no entries
    /// since then.
    needs_repair: bool,
}

impl ServerState {
    /// Records how this server's `reply` to `request` helps the leader to repair the server's log.
    /// The server may refuse entries, accept entries after a refusal, or install a snapshot.
    /// Returns the matching `Trigger`, or `None` for any other reply.
    fn record_repair_step(&mut self, request: &Request<'_>, reply: &Reply) -> Option<Trigger> {
        let Reply::Append(reply) = reply else { return None };
        match request {
            Request::Install(install) if reply.term <= install.term => {
                self.needs_repair = false;
                Some(Trigger::InstallsSnapshot)
            }
            Request::Append(append) if !reply.success && reply.term <= append.term => {
                self.needs_repair = true;
                Some(Trigger::RefusesEntries)
            }
            Request::Append(append) if reply.success && !append.entries.is_empty() => {
                std::mem::take(&mut self.needs_repair).then_some(Trigger::AcknowledgesRepair)
            }
            _ => None,
        }
    }
}

/// The situations that have occurred in one cluster. A situation is a sequence of three consecutive
/// events at one server.
#[derive(Debug)]
pub struct Situations {
    servers: Vec<ServerState>,
    situation_ids: BTreeSet<u32>,
}

impl Situations {
    /// Creates an empty set of situations for a cluster of `servers` servers that has not started
    /// yet.
    pub fn new(servers: usize) -> Self {
        let state = ServerState { acked_indices: vec![0; servers], ..ServerState::default() };
        Self { servers: vec![state; servers], situation_ids: BTreeSet::new() }
    }

    /// Returns the IDs of all situations so far, in ascending order. An ID has no other meaning
    /// than to identify a situation.
    pub fn seen(&self) -> Vec<u32> {
        self.situation_ids.iter().copied().collect()
    }

    /// Records that an incarnation of `server` starts.
    pub fn starts(&mut self, server: ServerId) {
        self.record_event(server, EventKind::Starts);
    }

    /// Records that `from` sends `request`. Returns the scenario trigger that this event fires, if
    /// any.
    pub fn sent(&mut self, from: ServerId, request: &Request<'_>) -> Option<Trigger> {
        let state = &mut self.servers[from];
        match request {
            Request::Vote(args) if args.term > state.term => {
                state.term = args.term;
                state.log_end = Position { index: args.last_log_index, term: args.last_log_term };
                self.record_event(from, EventKind::RequestsVotes)
            }
            Request::Append(append) => {
                state.term = state.term.max(append.term);
                state.log_end = state.log_end.max(append.last());
                if append.term <= state.leader_term {
                    return None;
                }
                state.leader_term = append.term;
                state.acked_indices.fill(0);
                self.record_event(from, EventKind::BecomesLeader)
            }
            _ => None,
        }
    }

    /// Records that `to` receives the `reply` of the server `from` to `request`.
    pub fn returned(
        &mut self,
        to: ServerId,
        from: ServerId,
        request: &PendingRequest,
        reply: &Reply,
    ) {
        match (request, reply) {
            (&PendingRequest::Vote(term), Reply::Vote(reply)) if reply.vote_granted => {
                let stale = term < self.servers[to].term;
                self.record_event(to, EventKind::ReceivesVote { stale });
            }
            (
                &(PendingRequest::Append(term, last) | PendingRequest::Install(term, last)),
                Reply::Append(reply),
            ) => self.record_append_reply(to, from, term, reply.success.then_some(last.index)),
            _ => {}
        }
    }

    /// Records that `to`, the leader of `term`, receives a reply from `follower`. `last` is the
    /// acknowledged index, or `None` if the follower refused the request.
    fn record_append_reply(
        &mut self,
        to: ServerId,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        let state = &mut self.servers[to];
        let acked_index = &mut state.acked_indices[follower];
        let late = last.is_none_or(|last| last < *acked_index) && *acked_index > 0;
        *acked_index = last.unwrap_or_default().max(*acked_index);
        let stale = term < state.term;
        self.record_event(
            to,
            EventKind::ReceivesAppendReply { stale, accepted: last.is_some(), late },
        );
    }

    /// Records that `server` has answered `request`. Returns the scenario trigger that this event
    /// fires, if any.
    pub fn handled(
        &mut self,
        server: ServerId,
        request: &Request<'_>,
        reply: &Reply,
    ) -> Option<Trigger> {
        let state = &mut self.servers[server];
        let repair_step = state.record_repair_step(request, reply);
        let event = match (request, reply) {
            (Request::Vote(args), Reply::Vote(reply)) => {
                let log = (args.last_log_term, args.last_log_index);
                let event = EventKind::HandlesVoteRequest {
                    term: args.term.cmp(&state.term),
                    log: log.cmp(&(state.log_end.term, state.log_end.index)),
                    granted: reply.vote_granted,
                };
                state.term = state.term.max(reply.term);
                event
            }
            (Request::Append(append), Reply::Append(reply)) => {
                let event = EventKind::HandlesAppend {
                    term: append.term.cmp(&state.term),
                    prev_index: append.prev.index.cmp(&state.log_end.index),
                    has_entries: !append.entries.is_empty(),
                    accepted: reply.success,
                };
                state.term = state.term.max(reply.term);
                if reply.success && !append.entries.is_empty() {
                    state.log_end = append.last();
                }
                event
            }
            _ => return repair_step,
        };
        let trigger = self.record_event(server, event);
        repair_step.or(trigger)
    }

    fn record_event(&mut self, server: ServerId, event: EventKind) -> Option<Trigger> {
        let [second_last, last] = self.servers[server].last_events;
        let current = event.code() + 1;
        // Skip an event that repeats one of the last two events, because heartbeats and their
        // replies alternate endlessly. A start is skipped only if it directly follows another
        // start.
        if current == last || (current == second_last && event != EventKind::Starts) {
            return event.trigger();
        }
        self.servers[server].last_events = [last, current];
        self.situation_ids.insert(
            (second_last * (EVENT_CODE_COUNT + 1) + last) * (EVENT_CODE_COUNT + 1) + current,
        );
        event.trigger()
    }
}
