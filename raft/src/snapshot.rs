//! Implements log compaction (§7).
//!
//! Each server takes snapshots independently. If a follower needs an entry that the leader has
//! discarded, the leader sends its latest snapshot instead (Figure 13).

use contracts::raft::{
    INSTALL_SNAPSHOT, InstallSnapshotArgs, InstallSnapshotReply, ServerId, Snapshot,
};
use labrt::time::Instant;
use tracing::debug;

use crate::server::Server;
use crate::state::State;

/// Snapshot methods that run while the server's lock is held.
impl State {
    /// Stores the state machine's `snapshot`, and discards the log entries that it includes.
    pub(crate) fn take_snapshot(&mut self, snapshot: Snapshot) {
        // Ignore an outdated snapshot. The leader may have sent a newer snapshot in the meantime.
        if self.killed || snapshot.index <= self.stable.snapshot().index {
            return;
        }
        let index = snapshot.index;
        let Some(term) = self.log().term_at(index) else {
            panic!("a snapshot has the index {index}, but this server has not applied that index");
        };
        self.stable.compact(snapshot, term);
    }

    /// Handles an incoming InstallSnapshot request and returns the reply.
    pub(crate) fn install_snapshot(&mut self, args: InstallSnapshotArgs) -> InstallSnapshotReply {
        // Reject a request from an earlier term (Figure 13, receiver rule 1).
        if self.killed || args.term < self.current_term() {
            return InstallSnapshotReply { term: self.current_term() };
        }
        self.become_follower(args.term);
        self.restart_timer();

        // Ignore a snapshot that includes only entries that are already committed here. Installing
        // a late or duplicate snapshot could roll the state machine back.
        let index = args.last_included_index;
        if index > self.commit_index {
            debug!(server = self.me, index, "installing a snapshot");
            // Store the snapshot and discard the log entries that it replaces (Figure 13, rules 5
            // to 7). The applier thread then resets the state machine (rule 8).
            self.stable.compact(Snapshot { index, data: args.data }, args.last_included_term);
            self.commit_up_to(index);
        }
        InstallSnapshotReply { term: self.current_term() }
    }

    /// Builds an InstallSnapshot request for `peer`, and records it as sent. Returns `None` if
    /// `peer` needs no snapshot or is unresponsive, or if this server is not the leader.
    pub(crate) fn next_snapshot(
        &mut self,
        peer: ServerId,
        now: Instant,
    ) -> Option<InstallSnapshotArgs> {
        let (last_included_index, last_included_term) = self.log().base();
        let progress = self.progress_mut(peer)?;
        if progress.next_index > last_included_index || progress.is_silent(now) {
            return None;
        }
        progress.record_send((last_included_index + 1 - progress.next_index) as usize, now);
        self.calls.begin(peer);
        Some(InstallSnapshotArgs {
            term: self.current_term(),
            leader_id: self.me,
            last_included_index,
            last_included_term,
            data: self.stable.snapshot().data.clone(),
        })
    }

    /// Handles `reply`, which server `from` sent in response to the InstallSnapshot request `args`.
    /// The follower's progress is updated only if this server is still the leader of the request's
    /// term.
    fn handle_snapshot_reply(
        &mut self,
        from: ServerId,
        args: &InstallSnapshotArgs,
        reply: &InstallSnapshotReply,
    ) {
        if self.killed {
            return;
        }
        self.observe_term(reply.term);
        let is_current = args.term == self.current_term();
        if let Some(progress) = self.progress_mut(from).filter(|_| is_current) {
            progress.record_reply(Instant::now());
            progress.record_match(args.last_included_index);
            self.signals.replicate[from].notify_all();
        }
    }
}

/// Methods that send snapshots. The caller must not hold the server's lock.
impl Server {
    pub(crate) fn send_snapshot(&self, peer: ServerId, args: &InstallSnapshotArgs) {
        let reply = self.peers[peer].call(INSTALL_SNAPSHOT, args);
        let mut state = self.lock();
        state.end_call(peer);
        if let Ok(reply) = reply {
            state.handle_snapshot_reply(peer, args, &reply);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{entry, follower};

    #[test]
    fn install_snapshot_keeps_later_entries_only_if_the_log_matches() {
        // Each row has the snapshot's last index, its last term, and the expected terms in the log.
        // The log starts with the terms 1, 1, 2, 2.
        let table: [(_, _, &[u64]); 4] = [(2, 1, &[2, 2]), (3, 3, &[]), (4, 2, &[]), (9, 3, &[])];
        for (index, term, expected) in table {
            let mut state = follower();
            for term in [1, 1, 2, 2] {
                state.stable.append(entry(term));
            }
            state.install_snapshot(InstallSnapshotArgs {
                term: 3,
                leader_id: 1,
                last_included_index: index,
                last_included_term: term,
                data: [7].into(),
            });
            let terms: Vec<_> = state.log().entries().iter().map(|entry| entry.term).collect();
            assert_eq!((state.log().base(), &terms[..]), ((index, term), expected));
            assert!(state.stable.image_follows_log());
        }
    }
}
