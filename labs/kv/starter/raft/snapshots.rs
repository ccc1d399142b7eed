//! Log compaction (§7, Figure 13). Write it when the other Raft suites pass. Test: `snapshots`.
//!
//! First change what you have, and see that those suites still pass:
//!
//! 1. Give `State` and `Saved` a `snapshot: Snapshot` and a `snapshot_term: Term`, both zero at
//!    first (`Default`), and in `internals`. They go into the *same* save as term, vote and log.
//! 2. `log` then holds only the entries after `snapshot.index`. Do that arithmetic in one place.
//!    The last log index counts the snapshot, and the term at `snapshot.index` is `snapshot_term`.
//!    Before it there is no term, so the search for a conflicting term's first index stops there.
//! 3. A server that restarts has committed up to `snapshot.index`, and has applied nothing.
//! 4. The applier takes an [`Updates`]. Whenever `last_applied` is below `snapshot.index`, it sends
//!    the snapshot in place of entries. It stays the only thread that sends, without the lock.
//! 5. An AppendEntries may begin before `snapshot.index`. Those entries are committed, so they
//!    match: skip them, and go on with the rest.
//! 6. Where a follower's next index is at most `snapshot.index`, `replicate_to` calls
//!    `INSTALL_SNAPSHOT` in place of `APPEND_ENTRIES`, also for a heartbeat. As with entries, the
//!    follower then leaves `answered`; otherwise the snapshot is sent again without a pause.
//! 7. `services` serves "InstallSnapshot".

use std::sync::Arc;

use contracts::raft::{
    Config, InstallSnapshotArgs, InstallSnapshotReply, ServerId, Snapshot, Snapshots, Updates,
};

use super::{Server, State};

impl Snapshots for Server {
    /// Move the body of `make` here. `make` is then `Self::make_with_snapshots(config.into())`.
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self> {
        todo!("make a server that takes snapshots")
    }

    /// The state machine has applied all up to `snapshot.index`, and `snapshot.data` is its state.
    ///
    /// Ignore a snapshot that is no later than the one you have: the leader's may have come
    /// meanwhile. Otherwise note the term of the entry at that index, discard the log up to it,
    /// keep the snapshot, and save.
    fn snapshot(&self, snapshot: Snapshot) {
        todo!("discard the log up to a snapshot")
    }
}

impl State {
    /// Answers a leader's InstallSnapshot (Figure 13, in one piece).
    ///
    /// 1. Treat the term, the role and the election timer as for an AppendEntries.
    /// 2. A snapshot up to the commit index or less is late or repeated: change nothing more.
    /// 3. If the log has the snapshot's last entry, with that term, keep the entries after it.
    ///    Otherwise discard the whole log.
    /// 4. Keep the snapshot, save, and raise the commit index to it. The caller notifies `changed`,
    ///    and the applier sends the snapshot.
    pub(super) fn install_snapshot(&mut self, args: InstallSnapshotArgs) -> InstallSnapshotReply {
        todo!("answer InstallSnapshot")
    }

    /// Uses the answer of server `from` to `args`, like a success of AppendEntries. A later term is
    /// entered first, and the answer counts only while this server leads the term of `args`. Then
    /// `from` has `answered`, and matches up to `args.last_included_index`, which need not be this
    /// server's latest snapshot any more.
    pub(super) fn handle_snapshot_reply(
        &mut self,
        from: ServerId,
        args: &InstallSnapshotArgs,
        reply: &InstallSnapshotReply,
    ) {
        todo!("use the answer to an InstallSnapshot")
    }
}
