//! The leader's side of log replication (§5.3, §5.4.2).

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, LogIndex, ServerId, Started,
};
use tracing::debug;

use crate::core::{Core, Role};
use crate::message::Request;
use crate::progress::Progress;

impl Core {
    /// Makes this server the leader of its current term.
    pub(crate) fn become_leader(&mut self) {
        debug!(server = self.me, term = self.durable.term(), "leads");
        let next = self.durable.last_index() + 1;
        let create = |id: &ServerId| (*id, Progress::create(next, 0, self.now));
        self.role = Role::Leader { followers: self.others.iter().map(create).collect() };
    }

    /// Appends a client's command to the log. Returns `None` if this server is not the leader.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if !self.is_leader() {
            return None;
        }
        let term = self.durable.term();
        self.durable.append(Entry { term, command });
        self.advance_commit();
        Some(Started { index: self.durable.last_index(), term })
    }

    /// Queues an AppendEntries request for each follower whose next request is due.
    pub(crate) fn send_due_appends(&mut self) {
        let (now, last) = (self.now, self.durable.last_index());
        let Role::Leader { followers } = &self.role else { return };
        let is_due = |id: &ServerId| followers[id].due_at(last) <= now && self.may_call(*id);
        let due_peers: Vec<ServerId> = followers.keys().copied().filter(is_due).collect();
        for id in due_peers {
            if let Some(args) = self.next_append(id) {
                self.send(id, Request::Append(args));
            }
        }
    }

    /// Builds the next AppendEntries request for `peer`, and records it as sent. A heartbeat is a
    /// request without entries. Returns `None` if this server is not the leader.
    fn next_append(&mut self, peer: ServerId) -> Option<AppendEntriesArgs> {
        let Role::Leader { followers } = &mut self.role else { return None };
        let progress = followers.get_mut(&peer)?;
        let prev = progress.next - 1;
        let available = self.durable.entries_from(progress.next);
        let count = progress.record_send(available.len(), self.now);
        Some(AppendEntriesArgs {
            term: self.durable.term(),
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term: self.durable.term_at(prev)?,
            entries: available[..count].to_vec(),
            leader_commit: self.commit_index,
        })
    }

    /// Handles the reply to an AppendEntries request. Even a late reply is used, if this server is
    /// still the leader of the request's term.
    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        self.observe_term(reply.term);
        if reply.term != args.term {
            return;
        }
        let Some(progress) = self.current_progress(args, from) else { return };
        if reply.success {
            progress.record_match(args.prev_log_index + args.entries.len() as LogIndex);
        } else {
            progress.record_rejection(args.prev_log_index, reply.next_index);
        }
        self.advance_commit();
    }

    /// Handles an AppendEntries call that failed without a reply.
    pub(crate) fn handle_no_append_reply(&mut self, from: ServerId, args: &AppendEntriesArgs) {
        if let Some(progress) = self.current_progress(args, from) {
            progress.record_no_reply(args.prev_log_index + args.entries.len() as LogIndex);
        }
    }

    /// Returns the replication progress of `peer`, or `None` if this server is no longer the leader
    /// of the term in which it sent `args`.
    fn current_progress(
        &mut self,
        args: &AppendEntriesArgs,
        peer: ServerId,
    ) -> Option<&mut Progress> {
        match &mut self.role {
            Role::Leader { followers } if args.term == self.durable.term() => {
                followers.get_mut(&peer)
            }
            _ => None,
        }
    }

    /// Advances the commit index to the highest entry that a majority has stored, if that entry is
    /// from the current term.
    pub(crate) fn advance_commit(&mut self) {
        let Role::Leader { followers } = &self.role else { return };
        let mut match_indices: Vec<LogIndex> =
            followers.values().map(|follower| follower.matched).collect();
        match_indices.push(self.durable.last_index());
        match_indices.sort_unstable_by(|a, b| b.cmp(a));
        let index = match_indices[self.majority() - 1];
        if self.durable.term_at(index) == Some(self.durable.term()) {
            self.commit_index = self.commit_index.max(index);
        }
    }
}
