//! The events of a run that matter to the properties, so that a violation can say what led there.

use std::collections::VecDeque;
use std::fmt;

use crate::{LogIndex, ServerId, Term};
use raft_trace::Property::{ElectionRestriction, LeaderCompleteness};
use std::time::Duration;

use super::violation::Violation;
use crate::traffic::Position;

/// Events kept of each sort; the older ones are forgotten.
const KEPT: usize = 400;
/// Most events that a violation tells.
const TOLD: usize = 14;

/// An event at a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EventKind {
    Starts {
        life: u32,
    },
    Crashes,
    Asks {
        term: Term,
        last: Position,
    },
    Votes {
        term: Term,
        candidate: ServerId,
    },
    Leads {
        term: Term,
    },
    Accepts {
        term: Term,
        index: LogIndex,
    },
    Acknowledges {
        term: Term,
        leader: ServerId,
        last: Position,
    },
    /// As leader of `term`: its own copy counts as well.
    Shows {
        term: Term,
        last: Position,
    },
    Refuses {
        term: Term,
        leader: ServerId,
        prev: Position,
    },
    /// An InstallSnapshot, or the first of its chunks, has come.
    GetsSnapshot {
        term: Term,
        leader: ServerId,
        last: Position,
    },
    Claims {
        term: Term,
        commit: LogIndex,
    },
    Applies {
        index: LogIndex,
    },
}

/// When a server did something.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    pub(crate) at: Duration,
    pub(crate) server: ServerId,
    pub(crate) what: EventKind,
}

/// The latest events.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// The time of the run at which events happen now.
    pub(crate) now: Duration,
    /// Lives and elections: rare, and needed for long.
    elections: VecDeque<Moment>,
    /// Events that concern entries: frequent.
    entries: VecDeque<Moment>,
}

impl History {
    pub(crate) fn add(&mut self, server: ServerId, what: EventKind) {
        let moment = Moment { at: self.now, server, what };
        let queue = if what.is_of_entries() { &mut self.entries } else { &mut self.elections };
        if queue.len() == KEPT {
            queue.pop_front();
        }
        queue.push_back(moment);
    }

    /// The events that led to `violation`, the latest last, one line each. Those of `majority`, by
    /// which an entry could be committed, are always among them.
    pub(crate) fn leading_to(&self, violation: &Violation, majority: &[Moment]) -> Vec<String> {
        let all = self.elections.iter().chain(&self.entries);
        let told = |moment: &&Moment| {
            moment.concerns(violation) && !majority.iter().any(|known| known.is_same(moment))
        };
        let mut moments: Vec<&Moment> = all.filter(told).collect();
        // Stable: what happened at one moment stays in its order within each sort.
        moments.sort_by_key(|moment| moment.at);
        let skipped = moments.len().saturating_sub(TOLD.saturating_sub(majority.len()));
        let mut told: Vec<&Moment> = majority.iter().chain(moments.split_off(skipped)).collect();
        told.sort_by_key(|moment| moment.at);
        told.iter().map(ToString::to_string).collect()
    }
}

impl Moment {
    /// Whether both tell the same of the same server; on the real clock they may be seen one after
    /// the other.
    fn is_same(&self, other: &Self) -> bool {
        self.server == other.server && self.what == other.what
    }

    fn concerns(&self, violation: &Violation) -> bool {
        let of_servers = violation.servers.is_empty() || violation.servers.contains(&self.server);
        let of_terms = |term| violation.terms.is_empty() || violation.terms.contains(&term);
        match self.what {
            EventKind::Starts { .. } | EventKind::Crashes => of_servers,
            EventKind::Leads { term } => of_servers || violation.terms.contains(&term),
            EventKind::Asks { term, .. } => of_servers && of_terms(term),
            EventKind::Votes { term, candidate } => {
                let of_candidate = violation.servers.contains(&candidate);
                let is_of_votes = violation.index.is_none()
                    || matches!(violation.property, ElectionRestriction | LeaderCompleteness);
                (of_servers || of_candidate) && of_terms(term) && is_of_votes
            }
            EventKind::Accepts { index, .. } => violation.index == Some(index),
            EventKind::Applies { index } => {
                violation.index == Some(index)
                    || (of_servers && violation.applied_before == Some(index))
            }
            EventKind::Acknowledges { last, .. } => {
                of_servers && violation.index == Some(last.index)
            }
            EventKind::Shows { .. } => false,
            EventKind::GetsSnapshot { .. } => of_servers && violation.index.is_some(),
            EventKind::Refuses { term, .. } => of_servers && violation.terms.contains(&term),
            EventKind::Claims { term, commit } => {
                violation.index.is_some_and(|about| about <= commit)
                    && (of_servers || of_terms(term))
            }
        }
    }
}

impl EventKind {
    fn is_of_entries(self) -> bool {
        matches!(
            self,
            Self::Accepts { .. }
                | Self::Acknowledges { .. }
                | Self::Shows { .. }
                | Self::Refuses { .. }
                | Self::GetsSnapshot { .. }
                | Self::Claims { .. }
                | Self::Applies { .. }
        )
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let server = self.server;
        write!(f, "{:10.6} s  server {server} ", self.at.as_secs_f64())?;
        match self.what {
            EventKind::Starts { life: 1 } => write!(f, "starts"),
            EventKind::Starts { life } => write!(f, "starts again (life {life})"),
            EventKind::Crashes => write!(f, "crashes"),
            EventKind::Asks { term, last } => {
                write!(f, "asks for votes in term {term}, its log {}", last.as_end())
            }
            EventKind::Votes { term, candidate } if candidate == server => {
                write!(f, "votes for itself in term {term}")
            }
            EventKind::Votes { term, candidate } => {
                write!(f, "votes for server {candidate} in term {term}")
            }
            EventKind::Leads { term } => write!(f, "leads term {term}"),
            EventKind::Accepts { term, index } => {
                write!(f, "accepts a command at index {index} as leader of term {term}")
            }
            EventKind::Acknowledges { term, leader, last } => {
                write!(f, "acknowledges {last} to server {leader}, leader of term {term}")
            }
            EventKind::Shows { term, last } => {
                write!(f, "leads term {term} with {last} in its own log, and counts itself")
            }
            EventKind::Refuses { term, leader, prev } => {
                write!(f, "refuses what server {leader}, leader of term {term}, sends after {prev}")
            }
            EventKind::GetsSnapshot { term, leader, last } => {
                write!(
                    f,
                    "gets a snapshot up to {last} from server {leader}, leader of term {term}"
                )
            }
            EventKind::Claims { term, commit } => {
                write!(f, "says as leader of term {term} that index {commit} is committed")
            }
            EventKind::Applies { index } => write!(f, "applies index {index}"),
        }
    }
}
