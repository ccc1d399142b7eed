//! The leader's side of log replication (§5.3, §5.4.2).

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, LogIndex, ServerId, Started,
};
use labrt::time::Instant;
use tracing::debug;

use crate::event::SentAppend;
use crate::node::{Node, Role};
use crate::peer::Peer;

impl Node {
    /// Makes this server the leader after it has won an election.
    pub(crate) fn become_leader(&mut self) {
        debug!(server = self.me, term = self.term(), "leads");
        let (last, now) = (self.log().last_index(), Instant::now());
        self.role = Role::Leader(self.peer_ids().map(|id| (id, Peer::new(last, now))).collect());
    }

    /// Appends a client's command to the log. Returns `None` if this server is not the leader.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if !self.is_leader() {
            return None;
        }
        let term = self.term();
        self.stable.append(Entry { term, command });
        self.advance_commit();
        Some(Started { index: self.log().last_index(), term })
    }

    /// Sends all AppendEntries requests that are due at `now`.
    pub(crate) fn send_due_appends(&mut self, now: Instant) {
        let Role::Leader(peers) = &mut self.role else { return };
        let log = self.stable.log();
        for (id, peer) in peers {
            peer.check_for_stall(now);
            while self.calls.may_call(*id)
                && peer.due_at(log.last_index()).is_none_or(|due_time| now >= due_time)
            {
                let first = peer.next_index();
                let entries = log.entries_from(first, peer.max_entries_to_send()).to_vec();
                peer.record_send(entries.len() as LogIndex, now);
                let args = AppendEntriesArgs {
                    term: self.stable.term(),
                    leader_id: self.me,
                    prev_log_index: first - 1,
                    prev_log_term: log.term_at(first - 1).expect("next is at most last + 1"),
                    entries,
                    leader_commit: self.commit_index,
                };
                self.calls.append_entries(*id, args);
            }
        }
    }

    /// Returns the earliest time at which a request to a follower is due. Requests that are due
    /// immediately are not considered, because `send_due_appends` has already sent them.
    pub(crate) fn next_append_time(&self) -> Option<Instant> {
        let Role::Leader(peers) = &self.role else { return None };
        let last = self.log().last_index();
        let callable = peers.iter().filter(|(id, _)| self.calls.may_call(**id));
        callable.filter_map(|(_, peer)| peer.due_at(last)).min()
    }

    /// Handles the result of an AppendEntries call to server `from`. `reply` is `None` if the call
    /// failed.
    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        request: SentAppend,
        reply: Option<&AppendEntriesReply>,
    ) {
        if let Some(reply) = reply {
            self.observe_term(reply.term);
        }
        // Ignore the result of a request from an earlier term, because the follower may have lost
        // those entries since then.
        if request.term != self.term() {
            return;
        }
        let Role::Leader(peers) = &mut self.role else { return };
        let Some(peer) = peers.get_mut(&from) else { return };
        match reply.filter(|reply| reply.term == request.term) {
            None => peer.record_no_reply(request),
            Some(AppendEntriesReply { success: true, .. }) => {
                peer.record_match(request, Instant::now())
            }
            Some(AppendEntriesReply { next_index, .. }) => {
                peer.record_rejection(request, *next_index)
            }
        }
        self.advance_commit();
    }

    /// Advances the commit index to the highest entry that a majority has stored, if that entry is
    /// from the current term (§5.4.2).
    fn advance_commit(&mut self) {
        let Role::Leader(peers) = &self.role else { return };
        let mut match_indices: Vec<LogIndex> = peers.values().map(Peer::match_index).collect();
        match_indices.push(self.log().last_index());
        match_indices.sort_unstable();
        let index = match_indices[match_indices.len() - self.majority()];
        if self.log().term_at(index) == Some(self.term()) {
            self.commit_index = self.commit_index.max(index);
        }
    }
}
