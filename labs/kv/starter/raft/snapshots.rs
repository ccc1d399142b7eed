//! Log compaction (§7, Figure 13). Implement this module after the other Raft suites pass. Test:
//! `snapshots`.
//!
//! The comments describe one design that passes all tests, but you may use another design.
//!
//! First make these changes to your existing code, and check that the other suites still pass:
//!
//! 1. Add the fields `snapshot: Snapshot` and `snapshot_term: Term` to `State` and `Saved`.
//!    Initialize both with `Default`, also in `internals`. Write them in the *same* save as the
//!    term, the vote and the log.
//! 2. Store only the entries after `snapshot.index` in `log`, and convert the indices in one place.
//!    The last log index includes the entries in the snapshot. The term at `snapshot.index` is
//!    `snapshot_term`. Earlier terms are unknown, so the search for the first index of a
//!    conflicting term must stop at the snapshot.
//! 3. After a restart, the commit index is `snapshot.index`, and no entries have been applied.
//! 4. Make `apply_committed` take an [`Updates`]. Whenever `last_applied` is less than
//!    `snapshot.index`, send the snapshot instead of entries. As before, only this thread sends to
//!    the state machine, and it does not hold the lock while sending.
//! 5. An AppendEntries request may start before `snapshot.index`. The entries up to that index are
//!    committed, so they match. Skip them, and handle the remaining entries.
//! 6. If a follower's next index is at most `snapshot.index`, make `replicate_to` call
//!    `INSTALL_SNAPSHOT` instead of `APPEND_ENTRIES`, even for a heartbeat. Then remove the
//!    follower from `answered`, as you do after sending entries. Otherwise, the leader would resend
//!    the snapshot continuously.
//! 7. Add an "InstallSnapshot" handler to `services`.

use std::sync::Arc;

use contracts::raft::{
    Config, InstallSnapshotArgs, InstallSnapshotReply, ServerId, Snapshot, Snapshots, Updates,
};

use super::{Server, State};

impl Snapshots for Server {
    /// Creates a server that supports snapshots. Move the body of `make` here, and implement `make`
    /// as `Self::make_with_snapshots(config.into())`.
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self> {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = (State::install_snapshot, State::handle_snapshot_reply);
        todo!("create a server that supports snapshots")
    }

    /// Handles a snapshot from the state machine. `snapshot.data` is the state after applying all
    /// entries up to `snapshot.index`.
    ///
    /// Ignore the snapshot if it is not newer than the current snapshot, because the leader may
    /// have sent a newer snapshot in the meantime. Otherwise, record the term of the entry at
    /// `snapshot.index`, discard the log up to that entry, store the snapshot, and save the state.
    fn snapshot(&self, snapshot: Snapshot) {
        todo!("store a snapshot, and discard the log entries that it includes")
    }
}

impl State {
    /// Handles a leader's InstallSnapshot request (Figure 13, without chunks).
    ///
    /// 1. Handle the term, the role and the election timer in the same way as for AppendEntries.
    /// 2. If the snapshot's last index is at most the commit index, the request is late or a
    ///    duplicate. Make no further changes in that case.
    /// 3. If the log contains the snapshot's last entry, with the same term, keep the entries after
    ///    it. Otherwise, discard the whole log.
    /// 4. Store the snapshot, save the state, and raise the commit index to the snapshot's last
    ///    index. The caller notifies `changed`, and `apply_committed` then sends the snapshot to
    ///    the state machine.
    pub(super) fn install_snapshot(&mut self, args: InstallSnapshotArgs) -> InstallSnapshotReply {
        todo!("answer InstallSnapshot")
    }

    /// Handles `reply`, which server `from` sent in response to the InstallSnapshot request `args`.
    /// Treat it like a successful reply to AppendEntries.
    ///
    /// If the reply has a later term, enter that term first. Use the reply only if this server is
    /// still the leader of the term in `args`. Then add `from` to `answered`, and record that its
    /// log matches up to `args.last_included_index`. This server may have taken a newer snapshot
    /// since it sent the request.
    pub(super) fn handle_snapshot_reply(
        &mut self,
        from: ServerId,
        args: &InstallSnapshotArgs,
        reply: &InstallSnapshotReply,
    ) {
        todo!("handle a reply to InstallSnapshot")
    }
}
