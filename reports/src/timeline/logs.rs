//! Reconstructs the servers' Raft logs (§5.3) from their messages and from the test's observations.
//!
//! A vote request reveals the candidate's last entry. An append request reveals the leader's
//! entries and commit index, and the reply reveals which entries the follower accepted. A server's
//! storage is not visible. After a restart, the server is therefore assumed to have its previous
//! log until its messages show otherwise.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::to_micros;
use crate::trace::Trace;
use crate::trace::model::{
    Answer, Event, EventKind, LogIndex, Message, Position, Reply, Request, Server, Term, TestAction,
};

/// Maximum number of log entries that are processed for one run. Without a limit, a submission
/// could claim a log that does not fit in memory.
const MAX_PROCESSED_ENTRIES: usize = 4 << 20;

/// The changes to the servers' Raft logs in chronological order, stored in columns. Each vector
/// except `terms` has one entry per change. A change specifies how many entries are retained, which
/// entries are appended, and the server's progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logs {
    /// For each change, the microseconds since the previous change. The first value is relative to
    /// the start of the timeline.
    pub(crate) after_us: Vec<u64>,
    /// For each change, the ID of the server whose log changed.
    pub server: Vec<Server>,
    /// For each change, the number of entries at the start of the log that are retained.
    pub keeps: Vec<usize>,
    /// For each change, the number of entries that are appended after the retained entries. Their
    /// terms are the next values in `terms`.
    pub adds: Vec<usize>,
    /// For each change, the highest log index that the server has revealed since it last started.
    /// Any entries after this index are known only from before the restart. The server is assumed
    /// to still have these entries.
    pub shown: Vec<LogIndex>,
    /// For each change, the server's commit index, or 0 if nothing is committed yet.
    pub commit: Vec<LogIndex>,
    /// For each change, the index of the last entry that the server applied, or 0 if it has applied
    /// no entry.
    pub applied: Vec<LogIndex>,
    /// The terms of all appended entries, in order. An unknown term is stored as 0.
    pub terms: Vec<Term>,
}

impl Logs {
    /// Reconstructs the log changes of a run, starting at the event with index `first_event`, which
    /// happens at `start_us`. Returns `None` if there are too many entries, or if entries are
    /// replicated in messages that could not be parsed.
    pub(super) fn from_trace(trace: &Trace, first_event: usize, start_us: u64) -> Option<Self> {
        if has_unparsed_replication(trace) {
            return None;
        }
        let mut tracker = LogTracker {
            entry_budget: MAX_PROCESSED_ENTRIES,
            groups: (0..trace.servers).map(|server| trace.group(server)).collect(),
            ..LogTracker::default()
        };
        let mut logs = Self::default();
        let mut previous_us = start_us;
        for (index, event) in trace.events.iter().enumerate() {
            let affected_server = tracker.process_event(event);
            if tracker.entry_budget == 0 {
                return None;
            }
            let at_us = to_micros(event.at_ns).max(previous_us);
            let changed = match index.cmp(&first_event) {
                Ordering::Less => continue,
                Ordering::Equal => tracker.logs.keys().copied().collect(),
                Ordering::Greater => Vec::from_iter(affected_server),
            };
            for server in changed {
                let log = tracker.logs.entry(server).or_default();
                if log.has_changed() {
                    logs.push(at_us - previous_us, server, log);
                    previous_us = at_us;
                }
            }
        }
        Some(logs)
    }

    /// Appends a change with everything that changed in `log` since its last recorded state.
    fn push(&mut self, after_us: u64, server: Server, log: &mut ServerLog) {
        self.after_us.push(after_us);
        self.server.push(server);
        self.keeps.push(log.unchanged_len);
        self.adds.push(log.terms.len() - log.unchanged_len);
        self.terms.extend(&log.terms[log.unchanged_len..]);
        self.shown.push(log.progress.revealed);
        self.commit.push(log.progress.commit);
        self.applied.push(log.progress.applied);
        log.mark_recorded();
    }

    /// Validates columns that were read from a file. Returns an error message, or `None` if the
    /// columns are consistent.
    pub(super) fn validation_error(&self) -> Option<String> {
        let changes = self.server.len();
        let lengths = [
            self.after_us.len(),
            self.keeps.len(),
            self.adds.len(),
            self.shown.len(),
            self.commit.len(),
            self.applied.len(),
        ];
        let has_equal_lengths = lengths.iter().all(|length| *length == changes);
        let added = self.adds.iter().fold(0_usize, |sum, adds| sum.saturating_add(*adds));
        let is_consistent = has_equal_lengths && added == self.terms.len();
        (!is_consistent)
            .then(|| "the arrays that store the Raft logs have inconsistent lengths".to_owned())
    }
}

/// Returns `true` if log entries seem to be replicated in messages that could not be parsed. This
/// is the case if the trace has such messages, and servers apply entries that no parsed message
/// carried.
fn has_unparsed_replication(trace: &Trace) -> bool {
    let (mut max_applied, mut max_carried, mut has_unparsed) = (0, 0, false);
    for event in &trace.events {
        match &event.what {
            EventKind::Applied { index, .. } => max_applied = max_applied.max(*index),
            EventKind::Request(Request { message, .. }) => match message {
                Message::Append { last, .. } | Message::Snapshot { last, .. } => {
                    max_carried = max_carried.max(last.index);
                }
                Message::Other { .. } => has_unparsed = true,
                Message::Vote { .. } => {}
            },
            _ => {}
        }
    }
    has_unparsed && max_applied > max_carried
}

/// The reconstructed Raft log of one server.
#[derive(Default)]
struct ServerLog {
    /// The term of each log entry, starting at index 1. An unknown term is stored as 0.
    terms: Vec<Term>,
    progress: Progress,
    /// Number of entries at the start of the log that are unchanged since the last recorded change.
    unchanged_len: usize,
    /// The log's length and the server's progress at the last recorded change.
    last_recorded: (usize, Progress),
}

/// A server's progress: the highest log index that its messages have revealed, its commit index and
/// its last applied index.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Progress {
    revealed: LogIndex,
    commit: LogIndex,
    applied: LogIndex,
}

impl ServerLog {
    /// Records that the log has an entry with the given index and term. A conflicting entry at that
    /// index is removed, together with all later entries.
    fn set_entry(&mut self, Position { index, term }: Position) {
        let Some(offset) = index.checked_sub(1).map(|offset| offset as usize) else { return };
        match self.terms.get_mut(offset) {
            Some(stored_term) if *stored_term == term || term == 0 => {}
            Some(stored_term) if *stored_term == 0 => {
                *stored_term = term;
                self.unchanged_len = self.unchanged_len.min(offset);
            }
            _ => {
                self.truncate(index - 1);
                self.terms.resize(offset, 0);
                self.terms.push(term);
            }
        }
        self.progress.revealed = self.progress.revealed.max(index);
    }

    /// Replaces the log with entries that have the given terms.
    fn replace_entries(&mut self, terms: &[Term]) {
        let common_len =
            self.terms.iter().zip(terms).take_while(|(stored, term)| stored == term).count();
        self.truncate(common_len as LogIndex);
        self.terms.extend(&terms[common_len..]);
    }

    /// Removes all entries after `index`.
    fn truncate(&mut self, index: LogIndex) {
        self.terms.truncate(index as usize);
        self.unchanged_len = self.unchanged_len.min(self.terms.len());
        self.progress.revealed = self.progress.revealed.min(index);
    }

    /// Returns the terms of the `count` entries that follow the index `from`. An unknown term is
    /// returned as 0.
    fn terms_after(&self, from: LogIndex, count: u64) -> Vec<Term> {
        let known_terms = self.terms.iter().skip(from as usize).copied();
        known_terms.chain(std::iter::repeat(0)).take(count as usize).collect()
    }

    fn advance_commit(&mut self, index: LogIndex) {
        self.progress.commit = self.progress.commit.max(index);
    }

    fn has_changed(&self) -> bool {
        self.unchanged_len < self.terms.len()
            || self.last_recorded != (self.terms.len(), self.progress)
    }

    fn mark_recorded(&mut self) {
        self.unchanged_len = self.terms.len();
        self.last_recorded = (self.unchanged_len, self.progress);
    }
}

/// Tracks the Raft logs of all servers while the events of a run are processed.
#[derive(Default)]
struct LogTracker {
    logs: BTreeMap<Server, ServerLog>,
    /// The terms of the entries in each unanswered request, keyed by the RPC's ID.
    terms_in_flight: BTreeMap<u32, Vec<Term>>,
    /// The replica group of each server, indexed by server ID.
    groups: Vec<usize>,
    /// The remaining part of `MAX_PROCESSED_ENTRIES`: the number of log entries that may still be
    /// processed.
    entry_budget: usize,
}

impl LogTracker {
    /// Updates the tracked logs with `event`. Returns the server whose log may have changed, or
    /// `None` if the event affects no log.
    fn process_event(&mut self, event: &Event) -> Option<Server> {
        if let EventKind::Action(TestAction::Start(server)) = event.what {
            self.logs.entry(server).or_default().progress = Progress::default();
            return Some(server);
        }
        let server = event.server?;
        match &event.what {
            EventKind::Accepted { index, term, .. } => {
                self.reserve_log(server, *index)?
                    .set_entry(Position { index: *index, term: *term });
            }
            EventKind::Applied { index, .. } => {
                let log = self.reserve_log(server, 0)?;
                log.progress.applied = log.progress.applied.max(*index);
                log.advance_commit(*index);
            }
            EventKind::Request(request) => self.process_request(server, request)?,
            EventKind::Answer(answer) => self.process_reply(server, answer)?,
            _ => return None,
        }
        Some(server)
    }

    /// Returns the log of `server`. Subtracts from `entry_budget` the number of entries that the
    /// log needs to reach `index`. Returns `None` if the budget is exhausted.
    fn reserve_log(&mut self, server: Server, index: LogIndex) -> Option<&mut ServerLog> {
        let log = self.logs.entry(server).or_default();
        let new_entries = (index as usize).saturating_sub(log.terms.len());
        self.entry_budget = self.entry_budget.saturating_sub(new_entries);
        (self.entry_budget > 0).then_some(log)
    }

    /// Records that `server` has an entry at `position`, and returns the server's log. If earlier
    /// entries are missing, they are copied from another log that has this entry. By the Log
    /// Matching Property (§5.3), both logs are identical up to that entry.
    fn log_with_entry(&mut self, server: Server, position: Position) -> Option<&mut ServerLog> {
        let prefix_len = (position.index as usize).saturating_sub(1);
        let is_short = self.reserve_log(server, position.index)?.terms.len() < prefix_len;
        let has_entry = |log: &&ServerLog| log.terms.get(prefix_len) == Some(&position.term);
        let peers =
            self.logs.iter().filter(|(peer, _)| self.groups.get(**peer) == self.groups.get(server));
        let matching_log = peers.map(|(_, log)| log).find(|log| is_short && has_entry(log));
        let prefix = matching_log.map(|log| log.terms[..prefix_len].to_vec());
        let log = self.logs.get_mut(&server)?;
        if let Some(prefix) = prefix {
            log.replace_entries(&prefix);
        }
        log.set_entry(position);
        Some(log)
    }

    fn process_request(&mut self, server: Server, request: &Request) -> Option<()> {
        match request.message {
            Message::Vote { last, .. } => self.log_with_entry(server, last)?.truncate(last.index),
            Message::Append { prev, entries, last, commit, .. } => {
                self.entry_budget = self.entry_budget.saturating_sub(entries as usize);
                self.log_with_entry(server, prev)?;
                let log = self.log_with_entry(server, last)?;
                log.advance_commit(commit);
                let terms = log.terms_after(prev.index, entries);
                self.terms_in_flight.insert(request.call, terms);
            }
            Message::Snapshot { last, .. } => {
                self.entry_budget = self.entry_budget.saturating_sub(last.index as usize);
                let terms = self.log_with_entry(server, last)?.terms_after(0, last.index);
                self.terms_in_flight.insert(request.call, terms);
            }
            Message::Other { .. } => return None,
        }
        Some(())
    }

    fn process_reply(&mut self, server: Server, answer: &Answer) -> Option<()> {
        let terms = self.terms_in_flight.remove(&answer.call)?;
        let (request_term, prev, last, commit) = match answer.message {
            Some(Message::Append { term, prev, last, commit, .. }) => (term, prev, last, commit),
            // Treat a snapshot like an append of all the entries that it covers, because the
            // timeline still draws these entries.
            Some(Message::Snapshot { term, last, chunk: None }) => {
                (term, Position::default(), last, last.index)
            }
            _ => return None,
        };
        let log = self.reserve_log(server, prev.index.max(last.index))?;
        match answer.reply {
            Reply::Append { success: true, .. } => {
                log.set_entry(prev);
                for (index, term) in (prev.index + 1..).zip(terms) {
                    log.set_entry(Position { index, term });
                }
                log.advance_commit(commit.min(last.index));
            }
            // The follower rejected the request although both servers are in the same term. This
            // shows that the follower lacks the entry `prev`, even if it had that entry earlier.
            Reply::Append { term, .. } if term == request_term => {
                let offset = prev.index.checked_sub(1)?;
                if log.terms.get(offset as usize) == Some(&prev.term) {
                    log.truncate(offset);
                }
            }
            _ => return None,
        }
        Some(())
    }
}
