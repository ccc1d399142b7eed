//! Looks up which commands the Raft servers of a run accepted and applied, and when these servers
//! restored a snapshot.
//!
//! The command of a write is recognized by its key and its value. Nothing is known about a write if
//! the commands do not show these texts.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::history::{Method, Operation};
use super::requests::{Server, clusters_by_node, has_field};
use crate::event_log::{EventKind, EventLog, SnapshotEvent};
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::values::Command;

/// Some labs encode their Raft commands so that keys and values are not visible. To detect this,
/// the logs are searched for at most this many writes.
const MAX_PROBED_WRITES: usize = 5;
/// Limits the check whether a read's log entry was replaced. A server may pass many commands to
/// Raft during one read, and only this many of the latest commands are checked.
const MAX_COMPARED_ENTRIES: usize = 64;

/// An event at which a server accepts or applies a command.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub(super) event: usize,
    pub(super) server: Server,
    pub(super) index: u64,
    command: &'a Command,
}

/// An event at which a server's state is replaced, by a restart or by a leader's snapshot.
#[derive(Clone, Copy)]
pub(super) struct Restore {
    pub(super) event: usize,
    pub(super) server: Server,
    pub(super) is_restart: bool,
    /// The last log index of the restored snapshot, or 0 if the server has no snapshot.
    pub(super) index: u64,
}

/// The events of the Raft servers. Each list is in chronological order.
#[derive(Default)]
pub(super) struct Logs<'a> {
    accepted: Vec<Entry<'a>>,
    applied: Vec<Entry<'a>>,
    /// For each cluster and log index, the first event at which any server applied that index.
    first_applied: Vec<Entry<'a>>,
    pub(super) restores: Vec<Restore>,
}

impl<'a> Logs<'a> {
    pub(super) fn new(event_log: &'a EventLog, groups: &Groups, lanes: &Lanes) -> Self {
        let clusters = clusters_by_node(groups);
        let mut logs = Self::default();
        let (mut applied_indices, mut started_nodes) = (HashSet::new(), HashSet::new());
        // Maps each server that has started to the last log index in its latest snapshot, or to 0.
        let mut snapshots = HashMap::new();
        for (event, logged) in event_log.events.iter().enumerate() {
            let Some((node, lane)) = logged.node.zip(lanes.node_lane(logged.node)) else {
                continue;
            };
            let Some(&cluster) = clusters.get(&node) else { continue };
            let server = Server { lane, node, cluster: Some(cluster) };
            match logged.kind {
                EventKind::CommandAccepted { index, ref command, .. } => {
                    logs.accepted.push(Entry { event, server, index, command });
                }
                EventKind::CommandApplied(index, ref command) => {
                    let entry = Entry { event, server, index, command };
                    logs.applied.push(entry);
                    logs.first_applied
                        .extend(applied_indices.insert((cluster, index)).then_some(entry));
                }
                EventKind::NodeStarted if started_nodes.insert(node) => {
                    match snapshots.get(&(cluster, lane)) {
                        Some(&index) => {
                            logs.restores.push(Restore { event, server, is_restart: true, index });
                        }
                        None => _ = snapshots.insert((cluster, lane), 0),
                    }
                }
                EventKind::Snapshot(SnapshotEvent { index: Some(index), is_restored, .. }) => {
                    snapshots.insert((cluster, lane), index);
                    if is_restored {
                        logs.restores.push(Restore { event, server, is_restart: false, index });
                    }
                }
                _ => {}
            }
        }
        logs
    }

    /// Finds the log entries that contain `write`. For each entry, returns the first event at which
    /// a server applied it. Returns `None` if the entries of `write` cannot be recognized.
    pub(super) fn entries_of(
        &self,
        write: &Operation<'_>,
        operations: &[Operation<'_>],
    ) -> Option<Vec<Entry<'a>>> {
        let entries = matching(&self.first_applied, write, entry_search_range(write, operations)?);
        let other_writes = operations.iter().filter(|other| !other.written.is_empty());
        let are_commands_readable = || {
            let mut probed = other_writes.take(MAX_PROBED_WRITES);
            probed.any(|other| !matching(&self.first_applied, other, 0..usize::MAX).is_empty())
        };
        (!entries.is_empty() || are_commands_readable()).then_some(entries)
    }

    /// Returns the last event at which `write` was passed to Raft. Only the server that answered
    /// `write` is considered.
    pub(super) fn acceptance_of(&self, write: &Operation<'_>) -> Option<Entry<'a>> {
        let accepted = matching(&self.accepted, write, write.start_event..write.last_event());
        accepted.into_iter().rfind(|entry| Some(entry.server) == write.server)
    }

    /// Returns whether the log entry `accepted` was replaced, which means that its cluster has
    /// applied a different command at the same index.
    pub(super) fn is_replaced(&self, accepted: &Entry<'_>) -> bool {
        self.first_applied.iter().any(|entry| {
            (entry.server.cluster, entry.index) == (accepted.server.cluster, accepted.index)
                && entry.command != accepted.command
        })
    }

    /// Finds the log entries for the key of `read` that the answering server created during the
    /// read. Returns these entries if other commands have replaced all of them. Otherwise returns
    /// an empty list.
    pub(super) fn replaced_entries(
        &self,
        read: &Operation<'_>,
        operations: &[Operation<'_>],
    ) -> Vec<Entry<'a>> {
        let mut latest = self.possible_entries_of_read(read, operations);
        latest.retain(|entry| has_field(entry.command.text(), read.key));
        if latest.iter().all(|entry| self.is_replaced(entry)) { latest } else { Vec::new() }
    }

    /// Returns the latest commands that the answering server passed to Raft during `read`, except
    /// for the commands that are recognized as writes.
    pub(super) fn possible_entries_of_read(
        &self,
        read: &Operation<'_>,
        operations: &[Operation<'_>],
    ) -> Vec<Entry<'a>> {
        let is_write = |entry: &Entry<'_>| {
            let text = entry.command.text();
            let is_command_of = |write: &Operation<'_>| {
                write.start_event < entry.event
                    && !write.written.is_empty()
                    && !write.precedes(read)
                    && has_field(text, write.key)
                    && has_field(text, write.written_in_trace)
            };
            has_field(text, "Put")
                || has_field(text, "Append")
                || operations.iter().any(is_command_of)
        };
        let accepted = self.accepted.iter().filter(|entry| {
            Some(entry.server) == read.server
                && (read.start_event..read.last_event()).contains(&entry.event)
        });
        accepted
            .rev()
            .filter(|entry| !is_write(entry))
            .take(MAX_COMPARED_ENTRIES)
            .copied()
            .collect()
    }

    /// Returns whether several Raft clusters have applied commands.
    pub(super) fn has_several_clusters(&self) -> bool {
        self.first_applied.windows(2).any(|pair| pair[0].server.cluster != pair[1].server.cluster)
    }

    /// Returns the highest log index that `server` had applied or restored before `event`.
    pub(super) fn progress(&self, server: Server, event: usize) -> u64 {
        let applied = self.applied.iter().map(|entry| (entry.server, entry.event, entry.index));
        let restored = self.restores.iter().map(|entry| (entry.server, entry.event, entry.index));
        let earlier = applied.chain(restored).filter(|(by, at, _)| *by == server && *at < event);
        earlier.map(|(.., index)| index).max().unwrap_or(0)
    }
}

/// Returns those `entries` whose command contains the key and the value of `write`. Entries outside
/// the range `events` are ignored.
fn matching<'a>(
    entries: &[Entry<'a>],
    write: &Operation<'_>,
    events: Range<usize>,
) -> Vec<Entry<'a>> {
    let is_match = |entry: &&Entry<'_>| {
        events.contains(&entry.event)
            && [write.written_in_trace, write.key]
                .iter()
                .all(|text| has_field(entry.command.text(), text))
    };
    entries.iter().filter(is_match).copied().collect()
}

/// Returns the range of events in which to search for the log entries of `write`. The range ends
/// when another write with the same key and value starts. Returns `None` if the entries cannot be
/// recognized, because such a write overlaps `write`, or because the key or the value is empty.
fn entry_search_range(write: &Operation<'_>, operations: &[Operation<'_>]) -> Option<Range<usize>> {
    let mut end = usize::MAX;
    for twin in operations {
        let is_twin = twin.method != Method::Get
            && (twin.key, &twin.written) == (write.key, &write.written)
            && twin.start_event != write.start_event;
        if is_twin && write.precedes(twin) {
            end = end.min(twin.start_event);
        } else if is_twin && !twin.precedes(write) {
            return None;
        }
    }
    (!write.written.is_empty() && !write.key.is_empty()).then_some(write.start_event..end)
}
