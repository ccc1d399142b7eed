//! Compares a wrong answer with what the servers did, and chooses the hint.
//!
//! The clients' answers alone often cannot tell a lost write from a stale read. The logs can, since
//! they show whether the server that answered the read had applied the write.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use protocol::hint::{Hint, Part};

use super::check::{Finding, Symptom};
use super::history::{Method, Operation};
use super::logs::{Entry, Logs, Restore};
use super::requests::Requests;
use super::suspects::{
    CHANGED_REQUEST, DATA_IN_SHARD, DATA_IN_SNAPSHOT, DUPLICATE_TABLE, DUPLICATE_WAKE_UP,
    EARLY_REPLY, ENTRIES_AFTER_SNAPSHOT, ERR_MAYBE, GIVING_UP, IGNORED_ERROR, ORDER_OF_CALLS,
    READ_WITHOUT_LOG, REPEATED_REPLY, REPLY_MATCHING, REUSED_NUMBER, SAVED_REPLY,
    SHARD_NEVER_READY, SHARED_IDENTITY, SKIPPED_WRITE, Suspect, TABLE_IN_SHARD, TABLE_IN_SNAPSHOT,
    VALUE_SOURCE, VERSION_CHECK, WAKE_UP,
};
use super::versioned;
use super::wording::Names;
use crate::values::normalize_name;

/// A wrong answer, with what the recording shows about its cause.
pub(super) struct Cause {
    pub(super) finding: Finding,
    /// Observations about the requests and the servers, one per line.
    pub(super) facts: Vec<String>,
    pub(super) hint: Hint,
}

pub(super) fn find_cause(
    finding: Finding,
    operations: &[Operation<'_>],
    logs: &Logs<'_>,
    requests: &Requests<'_>,
    names: &Names<'_>,
) -> Cause {
    let read = &operations[finding.wrong_operation];
    let mut search = CauseSearch {
        finding,
        facts: Vec::new(),
        other_part: None,
        read,
        operations,
        logs,
        requests,
        names,
    };
    let symptom = search.finding.symptom;
    let (part, advice) = match symptom {
        Symptom::RepeatedWrite(write) => search.examine_repeated(write),
        Symptom::LostWrite(write) | Symptom::StaleRead(write) => search.examine_missing(write),
        Symptom::RejectedPutApplied(put) => {
            if search.note_retries(&operations[put]) {
                ERR_MAYBE
            } else {
                VERSION_CHECK
            }
        }
        Symptom::OwnAppendReturned => {
            search.note_retries(read);
            REPEATED_REPLY
        }
        Symptom::NeverApplied => search.examine_early_reply(search.finding.wrong_operation, &[]),
        Symptom::NeverReturned => search.examine_stuck(),
        Symptom::Abandoned => search.examine_abandoned(),
        Symptom::UnwrittenValue | Symptom::Unclear if search.note_replaced_read() => REPLY_MATCHING,
        Symptom::UnwrittenValue => search.examine_unwritten(),
        Symptom::Unclear if search.note_resent_rejection() => ERR_MAYBE,
        Symptom::Unclear => search.examine_unclear(),
    };
    let hint = if let Some(call) = search.note_ignored_error() {
        if call == search.finding.wrong_operation {
            // A read that failed does not show that a write was lost.
            search.finding.symptom = symptom;
        }
        IGNORED_ERROR.0.advise(IGNORED_ERROR.1).or_at([part])
    } else {
        part.advise(advice)
    };
    Cause { finding: search.finding, facts: search.facts, hint: hint.or_at(search.other_part) }
}

/// The state of the search for the cause of a wrong answer. Each `examine_*` method adds its
/// observations to `facts`, and returns a hint about which code the student should inspect.
struct CauseSearch<'s, 'a> {
    finding: Finding,
    facts: Vec<String>,
    /// A less likely part of the solution that also fits the evidence.
    other_part: Option<Part>,
    /// The operation whose answer is wrong.
    read: &'s Operation<'a>,
    operations: &'s [Operation<'a>],
    logs: &'s Logs<'s>,
    requests: &'s Requests<'s>,
    names: &'s Names<'s>,
}

impl<'s> CauseSearch<'s, '_> {
    fn entries_of(&self, write: usize) -> Option<Vec<Entry<'s>>> {
        self.logs.entries_of(&self.operations[write], self.operations)
    }

    /// Returns the events during which the client may have sent requests for `write`.
    fn events_of(write: &Operation<'_>) -> Range<usize> {
        write.start_event..write.outcome.as_ref().map_or(usize::MAX, |outcome| outcome.end_event)
    }

    /// Like [`events_of`](Self::events_of). But if the end of `write` is unknown, the range ends
    /// when the read with the wrong answer returns.
    fn events_until_read(&self, write: &Operation<'_>) -> Range<usize> {
        let Range { start, end } = Self::events_of(write);
        let is_open = write.outcome.is_none() && self.read.outcome.is_some();
        start..if is_open { self.read.last_event().max(start) } else { end }
    }

    /// Returns whether the client sent `write` more than once. If so, adds a line about the retries
    /// to `facts`.
    fn note_retries(&mut self, write: &Operation<'_>) -> bool {
        let events = self.events_until_read(write);
        let (sent, lost) = self.requests.count_attempts(write.client_node, write.key, events);
        let lost = match lost {
            0 => String::new(),
            1 => ", and 1 reply did not arrive".to_owned(),
            _ => format!(", and {lost} replies did not arrive"),
        };
        if sent > 1 {
            let client = write.client;
            let noun = write.noun();
            self.facts.push(format!("client {client} sent the {noun} {sent} times{lost}"));
        }
        sent > 1
    }

    /// Returns the wrong read or the missing write, if that call returned after a reply that seems
    /// to report an error. Also adds a line about that reply to `facts`.
    ///
    /// Students define their own error codes. A code seems to be an error if it is rare at the end
    /// of a call, and has never answered a read of a key that did not exist.
    fn note_ignored_error(&mut self) -> Option<usize> {
        let status = |operation: &Operation<'_>| {
            let Operation { client_node, key, .. } = *operation;
            operation.outcome.as_ref().filter(|_| !operation.is_versioned())?;
            self.requests.last_status(client_node, key, Self::events_of(operation))
        };
        let (mut counts, mut written_keys, mut results) =
            (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
        for operation in self.operations {
            if operation.method != Method::Get {
                written_keys.insert(operation.key);
            }
            let Some(status) = status(operation) else { continue };
            if !written_keys.contains(operation.key) {
                results.insert(status.clone());
            }
            *counts.entry((operation.method == Method::Get, status)).or_insert(0_usize) += 1;
        }
        let mut calls = [self.finding.wrong_operation].into_iter().chain(self.finding.write());
        let (call, fact) = calls.find_map(|call| {
            let operation = &self.operations[call];
            let (is_read, own) = (operation.method == Method::Get, status(operation)?);
            let similar = counts.iter().filter(|((reads, _), _)| *reads == is_read);
            let ((_, usual), _) = similar.max_by_key(|(_, count)| **count)?;
            let is_result = results.contains(&own)
                || ["nokey", "dup"].iter().any(|word| normalize_name(&own).contains(word));
            (own != *usual && !is_result).then(|| {
                let fact = format!(
                    "client {}'s {} returned after a reply with {own}, but most calls ended with \
                     {usual}",
                    operation.client,
                    operation.noun()
                );
                (call, fact)
            })
        })?;
        self.facts.insert(0, fact);
        Some(call)
    }

    /// Returns whether a resent put that returned `ErrVersion` can explain the wrong answer. If so,
    /// adds that put to the listed operations, and a line about its retries to `facts`.
    fn note_resent_rejection(&mut self) -> bool {
        let (operations, wrong) = (self.operations, self.read);
        let is_version_taken = |put: &Operation<'_>| {
            operations.iter().any(|other| {
                other.has_code("OK")
                    && (other.key, other.expected_version) == (put.key, put.expected_version)
            })
        };
        let resent = operations.iter().position(|put| {
            put.has_code("ErrVersion")
                && versioned::may_explain(put, wrong)
                && !is_version_taken(put)
                && self.note_retries(put)
        });
        self.finding.witnesses.extend(resent);
        resent.is_some()
    }

    /// Looks at the server that gave the wrong answer, and returns its last restart or snapshot
    /// installation before that answer. Only events that satisfy `is_relevant` are considered. Also
    /// adds a line about the returned event to `facts`.
    fn note_restore(&mut self, is_relevant: impl Fn(&Restore) -> bool) -> Option<Restore> {
        let restore = *self.logs.restores.iter().rfind(|restore| {
            Some(restore.server) == self.read.server
                && restore.event < self.read.last_event()
                && is_relevant(restore)
        })?;
        self.facts.push(self.names.restore(&restore));
        Some(restore)
    }

    /// Returns whether the wrong answer belongs to a `Get` whose log entry was replaced by another
    /// command. If so, adds a line about this to `facts`.
    fn note_replaced_read(&mut self) -> bool {
        let entries = self.logs.replaced_entries(self.read, self.operations);
        let Some(entry) = entries.first().filter(|_| self.read.method == Method::Get) else {
            return false;
        };
        // If the server accepted several commands for this key, any of them may be the read. Leave
        // out the log index in that case.
        let index =
            if entries.len() == 1 { format!(" at index {}", entry.index) } else { String::new() };
        self.facts.push(format!(
            "{} added the read to its log{index}, but another command was committed in its place",
            self.names.server(entry.server)
        ));
        true
    }

    /// Examines a `write` that reported success but had no effect. Checks whether another write
    /// had the same IDs, so that the server mistook `write` for a duplicate.
    fn examine_skipped(&mut self, write: &Operation<'_>) -> Suspect {
        let identity = |operation: &Operation<'_>| {
            self.requests.identity(operation.client_node, operation.key, Self::events_of(operation))
        };
        let Some(own_identity) = identity(write) else { return SKIPPED_WRITE };
        let twin = self.operations.iter().find(|other| {
            other.start_event != write.start_event
                && other.method != Method::Get
                && !write.precedes(other)
                && identity(other).as_ref() == Some(&own_identity)
        });
        let Some(twin) = twin else { return SKIPPED_WRITE };
        if twin.client == write.client {
            let fact =
                format!("client {} sent two different writes with {own_identity}", twin.client);
            self.facts.insert(0, fact);
            // The server may detect duplicates by other means than these fields.
            self.other_part = Some(Part::ApplyingWrites);
            return REUSED_NUMBER;
        }
        let fact = format!(
            "clients {} and {} both sent a write with {own_identity}",
            twin.client, write.client
        );
        self.facts.insert(0, fact);
        SHARED_IDENTITY
    }

    fn examine_repeated(&mut self, write: usize) -> Suspect {
        let operation = &self.operations[write];
        self.note_retries(operation);
        let entries = self.entries_of(write).unwrap_or_default();
        if !entries.is_empty() {
            self.facts.push(self.names.entries(operation, &entries));
        }
        let events = self.events_until_read(operation);
        let (client, key) = (operation.client_node, operation.key);
        let changed = self.requests.changed_field(client, key, events.clone());
        if let Some((name, [first, last])) = changed.filter(|_| operation.outcome.is_some()) {
            let fact = format!("{name} was {first} in the first attempt, but {last} in the last");
            if !self.requests.may_have_stable_id(client, key, events) {
                self.facts.insert(0, fact);
                return CHANGED_REQUEST;
            }
            // The recording does not show whether the server uses the changed field.
            self.other_part = Some(Part::Retrying);
            self.facts.push(fact);
        }
        let (first, last) = match entries[..] {
            [] => return DUPLICATE_TABLE,
            [only] => {
                self.note_restore(|restore| restore.event > only.event);
                return ENTRIES_AFTER_SNAPSHOT;
            }
            [first, .., last] => (first, last),
        };
        if entries.iter().any(|entry| entry.server.cluster != first.server.cluster) {
            return TABLE_IN_SHARD;
        }
        // Look for a snapshot that covers the write's first log entry, but not its last entry. A
        // server that restores this snapshot can detect the duplicate only from data in the
        // snapshot. If it fails to do so, it can pass its wrong state on to the other servers.
        let is_between = |restore: &&Restore| {
            restore.server.cluster == first.server.cluster
                && (first.index..last.index).contains(&restore.index)
                && restore.event < self.read.last_event()
        };
        let restores = self.logs.restores.iter().filter(is_between);
        let read_lane = self.read.server.map(|server| server.lane);
        match restores.min_by_key(|restore| Some(restore.server.lane) != read_lane) {
            Some(restore) => {
                self.facts.push(self.names.restore(restore));
                TABLE_IN_SNAPSHOT
            }
            None => DUPLICATE_TABLE,
        }
    }

    /// Examines an answer that has no known symptom. In a sharded store, a faulty move of a shard
    /// can cause any such answer.
    fn examine_unclear(&mut self) -> Suspect {
        if self.logs.has_several_clusters() {
            self.other_part = Some(Part::MovingShards);
        }
        if self.read.is_versioned() { VERSION_CHECK } else { ORDER_OF_CALLS }
    }

    fn examine_abandoned(&mut self) -> Suspect {
        let put = self.read;
        let attempts = self.requests.attempts(put.client_node, put.key, Self::events_of(put));
        if !self.note_retries(put) {
            self.facts.push(format!("client {} sent the put only once", put.client));
        }
        if !attempts.iter().any(|call| self.requests.is_handled(*call)) {
            self.facts.push("no server received the put".to_owned());
        }
        GIVING_UP
    }

    /// Examines a write that Raft has committed and passed to the service, but whose call never
    /// returned to the client.
    fn examine_stuck(&mut self) -> Suspect {
        let write = self.read;
        self.note_retries(write);
        let entries = self.entries_of(self.finding.wrong_operation).unwrap_or_default();
        self.facts.push(self.names.entries(write, &entries));
        let events = Self::events_of(write);
        let replies = self.requests.last_replies(write.client_node, write.key, events).join(", ");
        self.facts.push(match &*replies {
            "" => "the client got no reply to its last requests".to_owned(),
            _ => format!("the last replies were {replies}"),
        });
        let replies = replies.to_lowercase();
        match entries.len() {
            _ if replies.contains("group") || replies.contains("shard") => SHARD_NEVER_READY,
            0 | 1 => WAKE_UP,
            _ => DUPLICATE_WAKE_UP,
        }
    }

    fn examine_missing(&mut self, write: usize) -> Suspect {
        let operation = &self.operations[write];
        let entries = self.entries_of(write);
        let last_entry = entries.as_ref().and_then(|entries| entries.last().copied());
        if let Some(put) = last_entry.and_then(|entry| self.put_repeated_after(&entry)) {
            self.finding.symptom = Symptom::RepeatedWrite(put);
            self.finding.witnesses.push(write);
            return self.examine_repeated(put);
        }
        if let Some(entries) = &entries
            && operation.precedes(self.read)
            && entries.first().is_none_or(|entry| entry.event > operation.last_event())
        {
            return self.examine_early_reply(write, entries);
        }
        if self.note_replaced_read() {
            self.finding.symptom = Symptom::StaleRead(write);
            return REPLY_MATCHING;
        }
        self.facts.extend(entries.map(|entries| self.names.entries(operation, &entries)));
        if let Some(fact) = self.find_shard_move(operation) {
            self.facts.push(fact);
            self.conclude_lost(write);
            return DATA_IN_SHARD;
        }
        let is_stale = matches!(self.finding.symptom, Symptom::StaleRead(_));
        let Some(server) = self.read.server.filter(|server| server.cluster.is_some()) else {
            return if is_stale { SAVED_REPLY } else { self.examine_skipped(operation) };
        };
        let Some(entry) = last_entry else {
            return if is_stale { READ_WITHOUT_LOG } else { self.examine_skipped(operation) };
        };
        let progress = self.logs.progress(server, self.read.last_event());
        let restore = self.note_restore(|restore| restore.event > entry.event);
        if is_stale && progress < entry.index {
            let server = self.names.server(server);
            self.facts.push(format!(
                "{server} had applied the log only up to index {progress} when it answered the read"
            ));
            let entries = self.logs.possible_entries_of_read(self.read, self.operations);
            if entries.is_empty() {
                return READ_WITHOUT_LOG;
            }
            // The entries may belong to other clients.
            self.other_part = Some(Part::AnsweringReads);
            return REPLY_MATCHING;
        }
        if self.finding.later_read.is_some() {
            return SAVED_REPLY;
        }
        self.conclude_lost(write);
        if restore.is_some_and(|restore| restore.index > 0) {
            DATA_IN_SNAPSHOT
        } else {
            self.examine_skipped(operation)
        }
    }

    /// Reports the missing `write` as lost, unless a later read shows the write.
    fn conclude_lost(&mut self, write: usize) {
        if self.finding.later_read.is_none() && self.finding.symptom != Symptom::NeverApplied {
            self.finding.symptom = Symptom::LostWrite(write);
        }
    }

    /// Checks whether a duplicate of an earlier put has overwritten the missing write, whose log
    /// entry is `missing`. The candidate is the put that wrote the beginning of the wrong answer.
    /// Returns that put if it was applied both before and after `missing`.
    fn put_repeated_after(&self, missing: &Entry<'_>) -> Option<usize> {
        let put = self.finding.visible_put.filter(|_| self.finding.later_read.is_none())?;
        let entries = self.entries_of(put)?;
        let is_between =
            |entry: &Entry<'_>| (missing.event..self.read.last_event()).contains(&entry.event);
        (entries.first()?.event < missing.event && entries.iter().any(is_between)).then_some(put)
    }

    /// Examines a `write` that had returned before any server applied one of its `entries`.
    fn examine_early_reply(&mut self, write: usize, entries: &[Entry<'_>]) -> Suspect {
        let operation = &self.operations[write];
        let noun = operation.noun();
        if let Some(entry) = entries.first() {
            let index = entry.index;
            let time = self.names.time(entry.event);
            self.facts.push(format!(
                "the {noun} returned before it was first applied, at index {index} ({time})"
            ));
            return EARLY_REPLY;
        }
        self.conclude_lost(write);
        let Some(accepted) = self.logs.acceptance_of(operation) else {
            self.facts.push(format!(
                "no server applied the {noun}, and the answering server did not pass it to Raft"
            ));
            return self.examine_skipped(operation);
        };
        let server = self.names.server(accepted.server);
        let index = accepted.index;
        let added = format!("{server} added the {noun} to its log at index {index}");
        let is_replaced = self.logs.is_replaced(&accepted);
        self.facts.push(if is_replaced {
            format!("{added}, but another command was committed at that index")
        } else {
            format!("{added}, but no server applied that entry")
        });
        let has_waited = self.logs.progress(accepted.server, operation.last_event()) >= index;
        if is_replaced && has_waited { REPLY_MATCHING } else { EARLY_REPLY }
    }

    /// Checks whether the key's shard has moved since `write`. If another replica group answered a
    /// later call for the key, returns a line that says so.
    fn find_shard_move(&self, write: &Operation<'_>) -> Option<String> {
        let old_group = write.server?.cluster?;
        let later = self.operations.iter().filter(|other| {
            other.key == write.key
                && other.last_event() > write.start_event
                && other.last_event() <= self.read.last_event()
        });
        let mut groups = later.filter_map(|other| other.server?.cluster);
        let other_group = groups.rfind(|group| *group != old_group)?;
        Some(format!(
            "{} answered the {}, and {} answered a later call for this key",
            self.names.cluster(old_group),
            write.noun(),
            self.names.cluster(other_group)
        ))
    }

    fn examine_unwritten(&mut self) -> Suspect {
        let value = self.read.read_value().filter(|value| !value.is_empty());
        let source = self.operations.iter().rposition(|other| {
            other.key != self.read.key
                && !self.read.precedes(other)
                && value.is_some_and(|value| {
                    other.read_value() == Some(value)
                        || other.method == Method::Put && other.written == *value
                })
        });
        let Some(source) = source.map(|source| &self.operations[source]) else {
            return VALUE_SOURCE;
        };
        self.facts.push(format!("the key {:?} has had this value", source.key));
        let has_raft = self.read.server.is_some_and(|server| server.cluster.is_some());
        if has_raft && !self.logs.possible_entries_of_read(self.read, self.operations).is_empty() {
            REPLY_MATCHING
        } else {
            SAVED_REPLY
        }
    }
}
