//! The logs of the servers (§5.3), as far as their messages and the test show them.
//!
//! A candidate says how its log ends, a leader what it holds and has committed, a follower what it
//! accepts. A server's storage is its own, so after a restart it is taken to have what it had
//! before, until it shows something else.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::micros;
use crate::trace::Trace;
use crate::trace::model::{
    Answer, Driven, Event, EventKind, LogIndex, Message, Position, Reply, Request, Server, Term,
};

/// Entries that are looked at, over a whole run. A submission could otherwise claim a log that fits
/// in no memory.
const ROOM: usize = 4 << 20;

/// How the logs change, in order. Each column but `terms` has one number a change. A change says
/// which entries stay, which come after them, and how far the server has got.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logs {
    /// Microseconds since the change before; since the timeline's start for the first.
    pub after_us: Vec<u64>,
    /// The server.
    pub server: Vec<Server>,
    /// How many entries stay, from the first.
    pub keeps: Vec<usize>,
    /// How many entries come after them: that many of `terms`, which are taken in order.
    pub adds: Vec<usize>,
    /// The last entry that the server has shown since it started; what comes after it is from
    /// before.
    pub shown: Vec<LogIndex>,
    /// The commit index; 0 before the first.
    pub commit: Vec<LogIndex>,
    /// The last entry that was applied; 0 before the first.
    pub applied: Vec<LogIndex>,
    /// Terms of entries; 0 where it is not known.
    pub terms: Vec<Term>,
}

impl Logs {
    /// How they change in a run from `start_us` on, which is when the event `first` happens; none
    /// when there are too many entries, or when they travel unread.
    pub(super) fn of(trace: &Trace, first: usize, start_us: u64) -> Option<Self> {
        if entries_travel_unread(trace) {
            return None;
        }
        let mut reader = Reader {
            room: ROOM,
            groups: (0..trace.servers).map(|it| trace.group(it)).collect(),
            ..Reader::default()
        };
        let mut logs = Self::default();
        let mut before_us = start_us;
        for (place, event) in trace.events.iter().enumerate() {
            let told = reader.take(event);
            if reader.room == 0 {
                return None;
            }
            let at_us = micros(event.at_ns).max(before_us);
            let changed = match place.cmp(&first) {
                Ordering::Less => continue,
                Ordering::Equal => reader.logs.keys().copied().collect(),
                Ordering::Greater => Vec::from_iter(told),
            };
            for server in changed {
                let log = reader.logs.entry(server).or_default();
                if log.has_changed() {
                    logs.push(at_us - before_us, server, log);
                    before_us = at_us;
                }
            }
        }
        Some(logs)
    }

    /// Writes down how a log has changed.
    fn push(&mut self, after_us: u64, server: Server, log: &mut Log) {
        self.after_us.push(after_us);
        self.server.push(server);
        self.keeps.push(log.kept);
        self.adds.push(log.terms.len() - log.kept);
        self.terms.extend(&log.terms[log.kept..]);
        self.shown.push(log.now.shown);
        self.commit.push(log.now.commit);
        self.applied.push(log.now.applied);
        log.written();
    }

    /// The flaw in columns that were read from a file; none when they fit together.
    pub(super) fn flaw(&self) -> Option<String> {
        let changes = self.server.len();
        let lengths = [
            self.after_us.len(),
            self.keeps.len(),
            self.adds.len(),
            self.shown.len(),
            self.commit.len(),
            self.applied.len(),
        ];
        let is_even = lengths.iter().all(|length| *length == changes);
        let added = self.adds.iter().fold(0_usize, |sum, adds| sum.saturating_add(*adds));
        let is_whole = is_even && added == self.terms.len();
        (!is_whole).then(|| "the columns of its logs do not fit together".to_owned())
    }
}

/// Whether servers apply entries that no message was read to carry, beside messages that were not
/// read.
fn entries_travel_unread(trace: &Trace) -> bool {
    let (mut applied, mut carried, mut has_unread) = (0, 0, false);
    for event in &trace.events {
        match &event.what {
            EventKind::Applied { index, .. } => applied = applied.max(*index),
            EventKind::Request(Request { message, .. }) => match message {
                Message::Append { last, .. } | Message::Snapshot { last, .. } => {
                    carried = carried.max(last.index);
                }
                Message::Other { .. } => has_unread = true,
                Message::Vote { .. } => {}
            },
            _ => {}
        }
    }
    has_unread && applied > carried
}

/// The log of one server.
#[derive(Default)]
struct Log {
    /// Terms of the entries, from index 1; 0 where it is not known.
    terms: Vec<Term>,
    now: Progress,
    /// Entries, from the first, that are as they were written down.
    kept: usize,
    /// The length and the progress that were written down.
    last: (usize, Progress),
}

/// How far a server has got.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Progress {
    shown: LogIndex,
    commit: LogIndex,
    applied: LogIndex,
}

impl Log {
    /// This entry stands there. If it was another one, that is gone, and so is all after it.
    fn has(&mut self, Position { index, term }: Position) {
        let Some(place) = index.checked_sub(1).map(|place| place as usize) else { return };
        match self.terms.get_mut(place) {
            Some(known) if *known == term || term == 0 => {}
            Some(unknown) if *unknown == 0 => {
                *unknown = term;
                self.kept = self.kept.min(place);
            }
            _ => {
                self.end(index - 1);
                self.terms.resize(place, 0);
                self.terms.push(term);
            }
        }
        self.now.shown = self.now.shown.max(index);
    }

    /// The log consists of entries of these terms.
    fn begins_with(&mut self, terms: &[Term]) {
        let same = self.terms.iter().zip(terms).take_while(|(own, term)| own == term).count();
        self.end(same as LogIndex);
        self.terms.extend(&terms[same..]);
    }

    /// There is nothing after `index`.
    fn end(&mut self, index: LogIndex) {
        self.terms.truncate(index as usize);
        self.kept = self.kept.min(self.terms.len());
        self.now.shown = self.now.shown.min(index);
    }

    /// The terms of some entries, from the one after `from`; 0 where it is not known.
    fn terms(&self, from: LogIndex, count: u64) -> Vec<Term> {
        let known = self.terms.iter().skip(from as usize).copied();
        known.chain(std::iter::repeat(0)).take(count as usize).collect()
    }

    fn commit(&mut self, index: LogIndex) {
        self.now.commit = self.now.commit.max(index);
    }

    fn has_changed(&self) -> bool {
        self.kept < self.terms.len() || self.last != (self.terms.len(), self.now)
    }

    fn written(&mut self) {
        self.kept = self.terms.len();
        self.last = (self.kept, self.now);
    }
}

/// The logs, as far as the run is told.
#[derive(Default)]
struct Reader {
    logs: BTreeMap<Server, Log>,
    /// Terms of the entries that are on their way, by the number of the call.
    sent: BTreeMap<u32, Vec<Term>>,
    /// The group of each server.
    groups: Vec<usize>,
    /// Entries that may still be looked at.
    room: usize,
}

impl Reader {
    /// Takes in an event. The server whose log it may have changed; none where it is about no log.
    fn take(&mut self, event: &Event) -> Option<Server> {
        if let EventKind::Driven(Driven::Start(server)) = event.what {
            self.logs.entry(server).or_default().now = Progress::default();
            return Some(server);
        }
        let server = event.server?;
        match &event.what {
            EventKind::Accepted { index, term, .. } => {
                self.log(server, *index)?.has(Position { index: *index, term: *term });
            }
            EventKind::Applied { index, .. } => {
                let log = self.log(server, 0)?;
                log.now.applied = log.now.applied.max(*index);
                log.commit(*index);
            }
            EventKind::Request(request) => self.asks(server, request)?,
            EventKind::Answer(answer) => self.answers(server, answer)?,
            _ => return None,
        }
        Some(server)
    }

    /// The log of a server, with room for entries up to `index`; none when there is none left.
    fn log(&mut self, server: Server, index: LogIndex) -> Option<&mut Log> {
        let log = self.logs.entry(server).or_default();
        let new = (index as usize).saturating_sub(log.terms.len());
        self.room = self.room.saturating_sub(new);
        (self.room > 0).then_some(log)
    }

    /// The log of a server that says that it has an entry in `place`. If it has not shown all
    /// before that, it is taken to begin like another log with this entry: both are the same up to
    /// there (§5.3).
    fn log_with(&mut self, server: Server, place: Position) -> Option<&mut Log> {
        let before = (place.index as usize).saturating_sub(1);
        let is_short = self.log(server, place.index)?.terms.len() < before;
        let has_it = |log: &&Log| log.terms.get(before) == Some(&place.term);
        let peers =
            self.logs.iter().filter(|(it, _)| self.groups.get(**it) == self.groups.get(server));
        let other = peers.map(|(_, log)| log).find(|log| is_short && has_it(log));
        let begin = other.map(|log| log.terms[..before].to_vec());
        let log = self.logs.get_mut(&server)?;
        if let Some(begin) = begin {
            log.begins_with(&begin);
        }
        log.has(place);
        Some(log)
    }

    fn asks(&mut self, server: Server, request: &Request) -> Option<()> {
        match request.message {
            Message::Vote { last, .. } => self.log_with(server, last)?.end(last.index),
            Message::Append { prev, entries, last, commit, .. } => {
                self.room = self.room.saturating_sub(entries as usize);
                self.log_with(server, prev)?;
                let log = self.log_with(server, last)?;
                log.commit(commit);
                let terms = log.terms(prev.index, entries);
                self.sent.insert(request.call, terms);
            }
            Message::Snapshot { last, .. } => {
                self.room = self.room.saturating_sub(last.index as usize);
                let terms = self.log_with(server, last)?.terms(0, last.index);
                self.sent.insert(request.call, terms);
            }
            Message::Other { .. } => return None,
        }
        Some(())
    }

    fn answers(&mut self, server: Server, answer: &Answer) -> Option<()> {
        let terms = self.sent.remove(&answer.call)?;
        let (asked, prev, last, commit) = match answer.message {
            Some(Message::Append { term, prev, last, commit, .. }) => (term, prev, last, commit),
            // The picture keeps the entries that a snapshot stands for.
            Some(Message::Snapshot { term, last, chunk: None }) => {
                (term, Position::default(), last, last.index)
            }
            _ => return None,
        };
        let log = self.log(server, prev.index.max(last.index))?;
        match answer.reply {
            Reply::Append { success: true, .. } => {
                log.has(prev);
                for (index, term) in (prev.index + 1..).zip(terms) {
                    log.has(Position { index, term });
                }
                log.commit(commit.min(last.index));
            }
            // It has no such entry, whatever it had before.
            Reply::Append { term, .. } if term == asked => {
                let place = prev.index.checked_sub(1)?;
                if log.terms.get(place as usize) == Some(&prev.term) {
                    log.end(place);
                }
            }
            _ => return None,
        }
        Some(())
    }
}
