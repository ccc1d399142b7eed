//! Log compaction (§7): each server takes its own snapshots, and a leader sends its latest to a
//! follower whose next entry it has discarded (Figure 13).

use contracts::raft::{
    INSTALL_SNAPSHOT, InstallSnapshotArgs, InstallSnapshotReply, ServerId, Snapshot,
};
use labrt::time::Instant;
use tracing::debug;

use crate::server::Server;
use crate::state::State;

/// Requires the lock.
impl State {
    /// Discards the entries that the state machine's `snapshot` includes.
    pub(crate) fn take_snapshot(&mut self, snapshot: Snapshot) {
        // A later one may have come from the leader meanwhile.
        if self.killed || snapshot.index <= self.stable.snapshot().index {
            return;
        }
        let term = self.log().term_at(snapshot.index).expect("what was applied is in the log");
        self.stable.compact(snapshot, term);
    }

    /// Handles an incoming InstallSnapshot.
    pub(crate) fn install_snapshot(&mut self, args: InstallSnapshotArgs) -> InstallSnapshotReply {
        // Receiver's rule 1.
        if self.killed || args.term < self.current_term() {
            return InstallSnapshotReply { term: self.current_term() };
        }
        self.become_follower(args.term);
        self.restart_timer();

        // A late or repeated snapshot brings nothing, and would take the state machine back.
        let index = args.last_included_index;
        if index > self.commit_index {
            debug!(server = self.me, index, "installs a snapshot");
            // Rules 5 to 7; the applier does rule 8.
            self.stable.compact(Snapshot { index, data: args.data }, args.last_included_term);
            self.commit_up_to(index);
        }
        InstallSnapshotReply { term: self.current_term() }
    }

    /// The snapshot for `peer`, if it needs one and answers.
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
        progress.sent((last_included_index + 1 - progress.next_index) as usize, now);
        self.calls.begin(peer);
        Some(InstallSnapshotArgs {
            term: self.current_term(),
            leader_id: self.me,
            last_included_index,
            last_included_term,
            data: self.stable.snapshot().data.clone(),
        })
    }

    /// Handles the reply of server `from` to `args`, if this server still leads that term.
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
            progress.heard(Instant::now());
            progress.matched(args.last_included_index);
            self.signals.replicate[from].notify_all();
        }
    }
}

/// Excludes the lock.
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
    fn entries_after_a_snapshot_stay_only_if_its_last_entry_matches() {
        // The snapshot's last index and term, and the log afterwards; before it is 1 1 2 2.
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
            let terms: Vec<_> = state.log().entries().iter().map(|it| it.term).collect();
            assert_eq!((state.log().base(), &terms[..]), ((index, term), expected));
            assert!(state.stable.image_follows_log());
        }
    }
}
