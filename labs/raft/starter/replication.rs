//! Log replication: the leader sends entries, the followers store them, and all servers learn which
//! entries are committed (§5.3, §5.4.2).

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, ServerId};

use super::State;

impl State {
    /// Returns `true` if the leader should send entries to `peer` now. This requires that the log
    /// has an entry at the peer's next index, and that the peer is in `answered`.
    ///
    /// Without the second condition, the leader would keep resending entries that are still in
    /// flight. It would also send all missing entries to an unreachable server with every
    /// heartbeat.
    pub(super) fn has_entries_for(&self, peer: ServerId) -> bool {
        todo!("return whether the leader should send entries to a follower")
    }

    /// Builds the leader's next AppendEntries request for `peer` (§5.2, §5.3).
    ///
    /// If [`has_entries_for`](State::has_entries_for) returns `true`, include all entries from the
    /// peer's next index onwards, and remove `peer` from `answered`. Otherwise, include no entries.
    /// The request is then a heartbeat, and its other fields are filled in as usual.
    ///
    /// `prev_log_index` and `prev_log_term` describe the entry directly before the peer's next
    /// index. The follower accepts the request only if its own log contains that entry.
    pub(super) fn message_for(&mut self, peer: ServerId) -> AppendEntriesArgs {
        todo!("build the AppendEntries request for one follower")
    }

    /// Handles a leader's AppendEntries request, which may be a heartbeat (Figure 2, "AppendEntries
    /// RPC").
    ///
    /// 1. If the request has a later term, enter that term first. If it has an earlier term, refuse
    ///    it and change *nothing*, not even the election timer (§5.1).
    /// 2. The sender of a request in the current term is the leader. A candidate becomes a follower
    ///    (§5.2). Restart the election timer.
    /// 3. If the log has no entry with the term `prev_log_term` at `prev_log_index`, refuse the
    ///    request and leave the log unchanged (§5.3). The reply's `next_index` tells the leader
    ///    where to retry. If this log is too short, use the index after its last entry. Otherwise,
    ///    use the *first* index of the conflicting term, so that the leader skips that whole term
    ///    (end of §5.3).
    /// 4. If an existing entry conflicts with an entry in the request (same index, different term),
    ///    delete the existing entry and all later entries. If there is no conflict, delete
    ///    *nothing*. The request may be old, and this server may already have acknowledged the
    ///    later entries.
    /// 5. Append the entries that are missing from the log, and save them before replying.
    /// 6. Raise the commit index to the leader's commit index, but not beyond the last entry that
    ///    *this request* confirms. That entry's index is `prev_log_index` plus the number of
    ///    entries in the request. Never decrease the commit index.
    /// 7. Reply with success. Set the reply's `next_index` to
    ///    `prev_log_index + entries.len() + 1`, even if this log is longer.
    pub(super) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        todo!("answer AppendEntries")
    }

    /// Handles `reply`, which server `from` sent in response to the AppendEntries request `args`
    /// (Figure 2, "Leaders").
    ///
    /// If the reply has a later term, enter that term first
    /// ([`observe_term`](State::observe_term)). The reply may be stale, so use it only if this
    /// server is still the leader of the term in which it sent `args`.
    ///
    /// If you use the reply, add `from` to `answered`, whether the request succeeded or not. Even a
    /// reply to a heartbeat shows that the follower is reachable again, so lost entries can be
    /// resent.
    ///
    /// On success, compute the follower's match index from `args`, because the leader's log may
    /// have grown since the request was *sent*. A late reply must not decrease the match index.
    /// Then set the next index to the match index plus 1.
    ///
    /// On a refusal, set the next index to the reply's `next_index`, but to at least
    /// `match_index + 1`.
    ///
    /// Finally, from part 2 onwards, check for newly committed entries
    /// ([`update_commit_index`](State::update_commit_index)).
    pub(super) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        todo!("handle a reply to AppendEntries")
    }

    /// Advances the leader's commit index (Figure 2, last rule for leaders; §5.4.2).
    ///
    /// An entry is committed if a majority of the servers stores it *and* it is from the current
    /// term. The leader counts as one of these servers. An entry from an earlier term can still be
    /// overwritten, even if a majority stores it (Figure 8).
    pub(super) fn update_commit_index(&mut self) {
        todo!("advance the commit index")
    }
}
