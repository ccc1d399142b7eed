//! Stores the recent safety-related events of a run, so that a failure can list the events that led
//! to a violation.

use std::collections::VecDeque;
use std::fmt;

use crate::{LogIndex, ServerId, Term};
use raft_trace::Property::{ElectionRestriction, ElectionSafety, LeaderCompleteness};
use std::time::Duration;

use super::violation::Violation;
use crate::traffic::Position;

/// Maximum number of events in each of the two event queues. Older events are dropped.
const MAX_STORED_EVENTS: usize = 400;
/// Maximum number of events that are listed for a violation.
const MAX_LISTED_EVENTS: usize = 14;

/// The kind of an event at a server, with its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EventKind {
    Starts {
        incarnation: u32,
    },
    Crashes,
    RequestsVotes {
        term: Term,
        last: Position,
    },
    Votes {
        term: Term,
        candidate: ServerId,
    },
    BecomesLeader {
        term: Term,
    },
    /// The server sends entries, a heartbeat or a snapshot. This is recorded only if another server
    /// leads `term`.
    SendsAppend {
        term: Term,
    },
    AcceptsCommand {
        term: Term,
        index: LogIndex,
    },
    Acknowledges {
        term: Term,
        leader: ServerId,
        last: Position,
    },
    /// The server may have stored the entries up to `last`, because a request with these entries
    /// has arrived. The server has not acknowledged them.
    ReceivesEntries {
        term: Term,
        leader: ServerId,
        last: Position,
    },
    /// The leader of `term` has the entry `last` in its own log, and so counts towards the
    /// majority.
    LeaderHasEntry {
        term: Term,
        last: Position,
    },
    RefusesAppend {
        term: Term,
        leader: ServerId,
        prev: Position,
    },
    /// The server receives an InstallSnapshot request, or the first chunk of a snapshot.
    ReceivesSnapshot {
        term: Term,
        leader: ServerId,
        last: Position,
    },
    AnnouncesCommit {
        term: Term,
        commit: LogIndex,
    },
    Applies {
        index: LogIndex,
    },
    /// The server gives its state machine a snapshot that ends at `index`.
    RestoresSnapshot {
        index: LogIndex,
    },
}

/// An event at a server, with its time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Event {
    pub(crate) time: Duration,
    pub(crate) server: ServerId,
    pub(crate) kind: EventKind,
}

/// The most recent safety-related events of a run.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// The current time of the run. New events get this timestamp.
    pub(crate) now: Duration,
    /// Starts, crashes and election events. They have a separate queue because they are rare and
    /// stay relevant for a long time.
    election_events: VecDeque<Event>,
    /// Events about log entries. They are much more frequent than election events.
    entry_events: VecDeque<Event>,
}

impl History {
    pub(crate) fn add(&mut self, server: ServerId, kind: EventKind) {
        let event = Event { time: self.now, server, kind };
        let queue = if kind.is_about_entries() {
            &mut self.entry_events
        } else {
            &mut self.election_events
        };
        if queue.len() == MAX_STORED_EVENTS {
            queue.pop_front();
        }
        queue.push_back(event);
    }

    /// Formats the events that led to `violation`, oldest first, with one line for each event.
    ///
    /// The events in `majority` are always included. They show why an entry could be committed.
    pub(crate) fn events_leading_to(
        &self,
        violation: &Violation,
        majority: &[Event],
    ) -> Vec<String> {
        let all_events = self.election_events.iter().chain(&self.entry_events);
        let is_relevant = |event: &&Event| {
            event.is_relevant_to(violation)
                && !majority.iter().any(|majority_event| majority_event.is_duplicate_of(event))
        };
        let mut events: Vec<&Event> = all_events.filter(is_relevant).collect();
        // The sort is stable, so events with the same time keep their order within each queue.
        events.sort_by_key(|event| event.time);
        let skipped = events.len().saturating_sub(MAX_LISTED_EVENTS.saturating_sub(majority.len()));
        let mut listed_events: Vec<&Event> =
            majority.iter().chain(events.split_off(skipped)).collect();
        listed_events.sort_by_key(|event| event.time);
        listed_events.iter().map(ToString::to_string).collect()
    }
}

impl Event {
    /// Returns whether both events have the same server and kind. The time is ignored, because on
    /// the real clock one event may be recorded twice with slightly different times.
    fn is_duplicate_of(&self, other: &Self) -> bool {
        self.server == other.server && self.kind == other.kind
    }

    fn is_relevant_to(&self, violation: &Violation) -> bool {
        let matches_server =
            violation.servers.is_empty() || violation.servers.contains(&self.server);
        let matches_term = |term| violation.terms.is_empty() || violation.terms.contains(&term);
        match self.kind {
            EventKind::Starts { .. } | EventKind::Crashes => matches_server,
            EventKind::BecomesLeader { term } => matches_server || violation.terms.contains(&term),
            EventKind::RequestsVotes { term, .. } | EventKind::SendsAppend { term } => {
                matches_server && matches_term(term)
            }
            EventKind::Votes { term, candidate } => {
                let matches_candidate = violation.servers.contains(&candidate);
                let is_about_votes = violation.index.is_none()
                    || matches!(violation.property, ElectionRestriction | LeaderCompleteness);
                (matches_server || matches_candidate) && matches_term(term) && is_about_votes
            }
            EventKind::AcceptsCommand { term, .. } if violation.property == ElectionSafety => {
                matches_server && violation.terms.contains(&term)
            }
            EventKind::AcceptsCommand { index, .. } => violation.index == Some(index),
            EventKind::Applies { index } | EventKind::RestoresSnapshot { index } => {
                violation.index == Some(index)
                    || (matches_server && violation.applied_before == Some(index))
            }
            EventKind::Acknowledges { last, .. } => {
                matches_server && violation.index == Some(last.index)
            }
            EventKind::LeaderHasEntry { .. } | EventKind::ReceivesEntries { .. } => false,
            EventKind::ReceivesSnapshot { term, .. } => {
                matches_server && (violation.index.is_some() || violation.terms.contains(&term))
            }
            EventKind::RefusesAppend { term, .. } => {
                matches_server && violation.terms.contains(&term)
            }
            EventKind::AnnouncesCommit { term, commit } => {
                violation.index.is_some_and(|index| index <= commit)
                    && (matches_server || matches_term(term))
            }
        }
    }
}

impl EventKind {
    fn is_about_entries(self) -> bool {
        matches!(
            self,
            Self::AcceptsCommand { .. }
                | Self::Acknowledges { .. }
                | Self::ReceivesEntries { .. }
                | Self::LeaderHasEntry { .. }
                | Self::RefusesAppend { .. }
                | Self::ReceivesSnapshot { .. }
                | Self::AnnouncesCommit { .. }
                | Self::Applies { .. }
                | Self::RestoresSnapshot { .. }
        )
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let server = self.server;
        write!(f, "{:10.6} s  server {server} ", self.time.as_secs_f64())?;
        match self.kind {
            EventKind::Starts { incarnation: 1 } => write!(f, "starts"),
            EventKind::Starts { incarnation } => write!(f, "restarts (start number {incarnation})"),
            EventKind::Crashes => write!(f, "crashes"),
            EventKind::RequestsVotes { term, last } => {
                write!(f, "requests votes in term {term}, with a log that {}", last.as_end())
            }
            EventKind::Votes { term, candidate } if candidate == server => {
                write!(f, "votes for itself in term {term}")
            }
            EventKind::Votes { term, candidate } => {
                write!(f, "votes for server {candidate} in term {term}")
            }
            EventKind::BecomesLeader { term } => write!(f, "becomes the leader of term {term}"),
            EventKind::SendsAppend { term } => {
                write!(f, "sends a request as the leader of term {term}")
            }
            EventKind::AcceptsCommand { term, index } => {
                write!(f, "accepts a command at index {index} as the leader of term {term}")
            }
            EventKind::Acknowledges { term, leader, last } => {
                write!(
                    f,
                    "acknowledges the entries up to {last} to server {leader}, the leader of term \
                     {term}"
                )
            }
            EventKind::ReceivesEntries { term, leader, last } => {
                write!(
                    f,
                    "has received the entries up to {last} from server {leader}, the leader of \
                     term {term}"
                )
            }
            EventKind::LeaderHasEntry { term, last } => {
                write!(
                    f,
                    "is the leader of term {term} and stores {last}, so it counts towards the \
                     majority"
                )
            }
            EventKind::RefusesAppend { term, leader, prev } => {
                write!(
                    f,
                    "rejects an AppendEntries (prevLogIndex {}, prevLogTerm {}) from server \
                     {leader}, the leader of term {term}",
                    prev.index, prev.term
                )
            }
            EventKind::ReceivesSnapshot { term, leader, last } => {
                write!(
                    f,
                    "receives a snapshot up to {last} from server {leader}, the leader of term \
                     {term}"
                )
            }
            EventKind::AnnouncesCommit { term, commit } => {
                write!(
                    f,
                    "announces that index {commit} is committed, as the leader of term {term}"
                )
            }
            EventKind::Applies { index } => write!(f, "applies index {index}"),
            EventKind::RestoresSnapshot { index } => {
                write!(f, "restores a snapshot up to index {index}")
            }
        }
    }
}
