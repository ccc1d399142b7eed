//! Finds the InstallSnapshot request that may have caused a failure.
//!
//! A bug in InstallSnapshot becomes visible only later, in a refusal, in a vote request, or in a
//! follower that never catches up. The latest InstallSnapshot to each server is therefore stored
//! until the server accepts an AppendEntries, which shows that the transfer has worked.

use std::fmt;
use std::time::Duration;

use protocol::hint::{Explanation, Hint, Part};
use raft_trace::Property::{
    AcknowledgedEntriesStay, CommitRule, ElectionRestriction, LeaderAppendOnly, LogMatching,
    MatchIndex, NoGaps, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety, TermsNeverGoBack,
};

use crate::history::EventKind;
use crate::traffic::{Append, AppendEntriesReply, Install};
use crate::{Checkers, LogIndex, ServerId, Term, Violation};

/// Number of snapshot attempts or refused requests after which a follower is considered stuck.
const STUCK_ATTEMPTS: u32 = 5;
/// The time after which a leader should have resent a snapshot that got no reply.
const RESEND_DEADLINE: Duration = Duration::from_secs(1);
pub(crate) const DISCARD_CONFLICTING_LOG: &str =
    "the InstallSnapshot handler, which must discard a conflicting log";

/// A summary of the snapshots that a server has received since it last accepted an AppendEntries.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SnapshotTransfer {
    to: ServerId,
    /// The latest InstallSnapshot request that the server has received.
    install: Install,
    /// The number of the server's incarnation that received the latest InstallSnapshot request.
    incarnation: u32,
    /// Number of times that the server has received a whole snapshot or the first chunk of a
    /// snapshot.
    attempts: u32,
    /// Number of AppendEntries requests that the server has refused since it received the first
    /// snapshot.
    refusals: u32,
    /// The previous log index in the latest AppendEntries request that the server refused.
    refused_prev_index: LogIndex,
}

/// Formats the transfer as "server 0 sent server 2 an InstallSnapshot up to index 20 of term 1".
impl fmt::Display for SnapshotTransfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (to, Install { leader, last, chunk, .. }) = (self.to, self.install);
        let chunks = if chunk.is_some() { " (in chunks)" } else { "" };
        write!(f, "server {leader} sent server {to} an InstallSnapshot{chunks} up to {last}")
    }
}

impl Checkers {
    /// Records that a leader sends the snapshot request `install` to the follower `to`.
    pub(crate) fn record_sent_snapshot(&mut self, to: ServerId, install: Install) {
        if let Some(leader) = self.leaders.get_mut(&install.term) {
            leader.sent_to[to].last_snapshot = Some((install.last, self.history.now));
        }
    }

    /// Describes a snapshot that the latest leader has sent to the follower `to` and then
    /// abandoned. This means that the leader got no reply, and has not resent the snapshot for a
    /// long time. Returns `None` unless the follower also keeps refusing the leader's requests.
    fn explain_abandoned_snapshot(&self, to: ServerId) -> Option<Explanation> {
        let (_, leader) = self.leaders.last_key_value()?;
        let (last, sent_at) = leader.sent_to[to].last_snapshot?;
        let waited = self.history.now.saturating_sub(sent_at);
        let has_arrived = leader.acked_logs[to].end.index >= last.index
            || self.servers[to].transfer.is_some_and(|transfer| transfer.install.last == last);
        let is_answered = has_arrived && leader.received_acks[to] >= last.index;
        let is_stuck = leader.sent_to[to].refusal_count >= STUCK_ATTEMPTS;
        (!is_answered && waited > RESEND_DEADLINE && is_stuck).then(|| {
            Explanation::new(
                format!(
                    "server {} sent server {to} an InstallSnapshot up to {last}, but received no \
                     reply. The leader has not resent the snapshot for {:.1} s (§7)",
                    leader.server,
                    waited.as_secs_f64()
                ),
                Part::SendingSnapshots,
            )
        })
    }

    /// Records that `server` has received the snapshot request `install`.
    pub(crate) fn record_received_snapshot(&mut self, server: ServerId, install: Install) {
        let Install { term, leader, last, chunk, .. } = install;
        let is_first_chunk = chunk.is_none_or(|chunk| chunk.offset == 0);
        if is_first_chunk {
            self.history.add(server, EventKind::ReceivesSnapshot { term, leader, last });
        }
        let state = &mut self.servers[server];
        state.received_snapshot = Some(last.index);
        if term < state.terms.highest {
            return;
        }
        let earlier = state.transfer.filter(|earlier| earlier.install.term == term);
        let (attempts, refusals, prev_index) = earlier.map_or((0, 0, 0), |previous| {
            (previous.attempts, previous.refusals, previous.refused_prev_index)
        });
        let (attempts, incarnation) = (attempts + u32::from(is_first_chunk), state.incarnation);
        state.transfer = Some(SnapshotTransfer {
            to: server,
            install,
            incarnation,
            attempts,
            refusals,
            refused_prev_index: prev_index,
        });
    }

    /// Updates the pending snapshot transfer of `server` after its `reply` to an AppendEntries
    /// request. A success ends the transfer, and a refusal is counted. The reply has already passed
    /// the safety checks.
    pub(crate) fn update_transfer(
        &mut self,
        server: ServerId,
        append: &Append,
        reply: &AppendEntriesReply,
    ) {
        match &mut self.servers[server].transfer {
            transfer if reply.success => *transfer = None,
            Some(transfer) if reply.term == append.term => {
                transfer.refusals += 1;
                transfer.refused_prev_index = append.prev.index;
            }
            _ => {}
        }
    }

    /// Returns the parts that handle snapshots, if a received snapshot may have caused `violation`.
    pub(crate) fn snapshot_suspects(&self, violation: &Violation) -> &'static [Part] {
        let first_server = violation.servers.first().and_then(|server| self.servers.get(*server));
        let may_have_cut_log = violation.property == AcknowledgedEntriesStay
            && first_server.is_some_and(|state| state.held_log.snapshot_index.is_some());
        match violation.property {
            _ if !may_have_cut_log && self.suspect_transfer(violation).is_none() => &[],
            CommitRule | MatchIndex => &[Part::SendingSnapshots],
            StateMachineSafety => &[Part::InstallingSnapshots, Part::SendingSnapshots],
            _ => &[Part::InstallingSnapshots],
        }
    }

    /// Returns the latest InstallSnapshot that one of the servers has received, if that request may
    /// have caused `violation`.
    fn suspect_transfer(&self, violation: &Violation) -> Option<&SnapshotTransfer> {
        let can_be_cause = |transfer: &&SnapshotTransfer| {
            let Install { term, leader, last, .. } = transfer.install;
            let is_involved = |server| violation.servers.contains(&server);
            match violation.property {
                AcknowledgedEntriesStay | ElectionRestriction => {
                    violation.servers.first() == Some(&transfer.to)
                }
                LeaderAppendOnly | LogMatching | MatchIndex => is_involved(transfer.to),
                StateMachineSafety | NoGaps => {
                    is_involved(transfer.to) && violation.index == Some(last.index)
                }
                // The server may have taken the snapshot's last term for its current term, and may
                // then have started an election.
                OneVoteATerm | StaleTermsAreRefused | TermsNeverGoBack => {
                    let is_near =
                        |low: &Term| (last.term..=last.term + 1).contains(low) && *low < term;
                    violation.servers.first() == Some(&transfer.to)
                        && violation.terms.iter().any(is_near)
                }
                CommitRule => is_involved(leader) && violation.index > Some(last.index),
                _ => false,
            }
        };
        let mut transfers = self.servers.iter().filter_map(|state| state.transfer.as_ref());
        transfers.find(can_be_cause)
    }

    /// Returns whether the receiver of `transfer` has restarted since the transfer.
    fn has_restarted_after(&self, transfer: &SnapshotTransfer) -> bool {
        self.servers[transfer.to].incarnation > transfer.incarnation
    }

    /// Describes the InstallSnapshot request that may have caused `violation`, if any.
    pub(crate) fn describe_suspect_snapshot(&self, violation: &Violation) -> Option<String> {
        let transfer = self.suspect_transfer(violation)?;
        let restart =
            if self.has_restarted_after(transfer) { " and the receiver restarted" } else { "" };
        Some(format!("{transfer}{restart}"))
    }

    /// Explains what went wrong with an InstallSnapshot, if one of `servers` has made no progress
    /// since the latest leader sent it a snapshot.
    pub fn stuck_after_snapshot(&self, servers: &[ServerId]) -> Option<Explanation> {
        if let Some(reason) =
            servers.iter().find_map(|server| self.explain_abandoned_snapshot(*server))
        {
            return Some(reason);
        }
        let (&term, _) = self.leaders.last_key_value()?;
        let is_stuck = |transfer: &SnapshotTransfer| {
            transfer.attempts.max(transfer.refusals) >= STUCK_ATTEMPTS
        };
        let mut transfers = servers.iter().filter_map(|server| self.servers[*server].transfer);
        let transfer =
            transfers.find(|transfer| transfer.install.term == term && is_stuck(transfer))?;
        Some(self.explain_stuck_transfer(&transfer)?.prefixed(format!("{transfer}. ")))
    }

    /// Explains why a follower makes no progress after the latest leader's `transfer`. Returns
    /// `None` if the snapshot is not the cause.
    fn explain_stuck_transfer(&self, transfer: &SnapshotTransfer) -> Option<Explanation> {
        let SnapshotTransfer { to, install, attempts, refusals, refused_prev_index, .. } =
            *transfer;
        let (_, leader) = self.leaders.last_key_value()?;
        // `acked_logs` alone is no proof, because it also counts entries that have only arrived.
        let stored_index = leader.sent_to[to].stored_index.max(install.last.index);
        let was_acknowledged =
            refused_prev_index <= leader.acked_logs[to].end.index.min(stored_index);
        let has_lost_snapshot = refusals >= STUCK_ATTEMPTS
            && was_acknowledged
            && refused_prev_index >= install.last.index
            && self.has_restarted_after(transfer);
        let explanation = if has_lost_snapshot {
            Explanation::new(
                format!(
                    "Server {to} acknowledged the snapshot and restarted. Since then, it rejects \
                     the entries after index {refused_prev_index}"
                ),
                Hint::at([Part::Saving, Part::InstallingSnapshots]).advise(
                    Part::InstallingSnapshots,
                    "the InstallSnapshot handler, which must persist before it replies",
                ),
            )
        } else if refusals >= STUCK_ATTEMPTS && refused_prev_index > install.last.index {
            if was_acknowledged {
                Explanation::new(
                    format!(
                        "Server {to} then lost the entry at index {refused_prev_index}, which it \
                         had acknowledged. If a follower's log contains the snapshot's last entry, \
                         the follower must keep the later entries (Figure 13, rule 6)"
                    ),
                    Part::InstallingSnapshots,
                )
            } else {
                Explanation::new(
                    format!(
                        "Server {} then sent the entries after index {refused_prev_index}, \
                         although the snapshot ends before that index. Server {to} rejected \
                         {refusals} AppendEntries requests (§7)",
                        install.leader
                    ),
                    Part::SendingSnapshots,
                )
            }
        } else if install.chunk.is_some() {
            Explanation::new(
                format!(
                    "In {attempts} attempts, server {to} never installed a complete snapshot from \
                     these chunks (Figure 13)"
                ),
                Hint::at([Part::InstallingSnapshots, Part::SendingSnapshots]),
            )
        } else if refusals >= STUCK_ATTEMPTS && refused_prev_index < self.servers[to].snapshot_index
        {
            // This is not a snapshot bug, because the server correctly ignores a snapshot that is
            // older than its own snapshot.
            return None;
        } else if refusals >= STUCK_ATTEMPTS && refused_prev_index == install.last.index {
            Explanation::new(
                format!(
                    "Server {to} replied, but still rejects the \
                     entries after the snapshot"
                ),
                Part::InstallingSnapshots.advise(DISCARD_CONFLICTING_LOG),
            )
        } else if attempts >= STUCK_ATTEMPTS {
            Explanation::new(
                format!(
                    "The leader sent a snapshot {attempts} times, but never continued with the \
                     entries after the snapshot (§7)"
                ),
                Part::SendingSnapshots,
            )
        } else {
            return None;
        };
        Some(explanation)
    }
}
