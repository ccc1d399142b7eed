//! Replication: a leader sends its log, followers take it, and both learn what is committed (§5.3,
//! §5.4.2).

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, ServerId};

use super::State;

impl State {
    /// Whether the leader should send entries to `peer` now: the log has entries from the peer's
    /// next index on, and the peer is in `answered`.
    ///
    /// Without the second condition, entries that are still on their way are sent again and again,
    /// and a server that is away is sent all that it misses with every heartbeat.
    pub(super) fn has_entries_for(&self, peer: ServerId) -> bool {
        todo!("say whether a follower should get entries")
    }

    /// The leader's next message to `peer`. If it [has entries](State::has_entries_for) for it,
    /// these are all from its next index on, and `peer` leaves `answered`. Without entries the
    /// message is a heartbeat; nothing else about that is special (§5.2, §5.3).
    ///
    /// `prev_log_index` and `prev_log_term` are those of the entry right before the next index: the
    /// follower takes the entries only if its own log agrees there.
    pub(super) fn message_for(&mut self, peer: ServerId) -> AppendEntriesArgs {
        todo!("make the AppendEntries for one follower")
    }

    /// Answers a leader's AppendEntries, a heartbeat included (Figure 2, "AppendEntries RPC").
    ///
    /// 1. A later term is entered first. A leader of an earlier term is refused, and *nothing*
    ///    changes: not even the timer (§5.1).
    /// 2. Whoever sends in the current term is its leader. A candidate gives up (§5.2), and the
    ///    election timer is restarted.
    /// 3. Without an entry of `prev_log_term` at `prev_log_index` it is refused, and the log stays
    ///    as it is (§5.3). `next_index` of the reply then says where the leader should go on: one
    ///    past the end when this log is too short, else the *first* index of the conflicting term,
    ///    which skips that whole term at once (§5.3, at its end).
    /// 4. If an entry of this log conflicts with one that came (same index, different term), delete
    ///    it and all that follow it. If none conflicts, delete *nothing*: the message may be an old
    ///    one, and what follows may have been acknowledged since.
    /// 5. What is missing is appended, and saved before the answer.
    /// 6. The commit index rises to the leader's, but never past the last entry that *this message*
    ///    vouches for, which is `prev_log_index` plus the number of its entries. It never goes
    ///    back.
    /// 7. It succeeds. `next_index` of the reply is one past that same entry: `prev_log_index` plus
    ///    the number of entries plus 1, even if this log is longer.
    pub(super) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        todo!("answer AppendEntries")
    }

    /// Uses the answer of server `from` to `args` (Figure 2, "Leaders").
    ///
    /// A later term is entered first ([`observe_term`](State::observe_term)). The answer may be
    /// old: it counts only in the term in which `args` was sent, and only if this server still
    /// leads it. If it counts, `from` has `answered`, whatever the answer is: a heartbeat that is
    /// answered shows that a server is there again, and that lost entries can be sent once more.
    ///
    /// On success the follower has what was *sent*: compute its match index from `args`. The log
    /// may have grown since, and a late answer must not take the match index back. The next index
    /// is then one past the match index. On a refusal, go on from the answer's `next_index`, but
    /// keep the next index *above* the match index. Then, from part 2 on, see what is committed now
    /// ([`update_commit_index`](State::update_commit_index)).
    pub(super) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        todo!("use the answer to an AppendEntries")
    }

    /// As a leader, advances the commit index (the last rule for leaders in Figure 2, §5.4.2).
    ///
    /// An index is committed when a majority has it *and* its entry is of the current term. An
    /// entry of an earlier term may be on a majority and still be overwritten (Figure 8). The
    /// leader counts for itself.
    pub(super) fn update_commit_index(&mut self) {
        todo!("advance the commit index")
    }
}
