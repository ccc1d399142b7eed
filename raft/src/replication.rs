//! Implements log replication on the leader, which sends AppendEntries and handles the replies
//! (§5.3).
//!
//! Each follower has a *replicator* thread, which decides when to send. The replicator spawns a new
//! thread for each message, and that thread waits for the reply. This lets heartbeats continue
//! while a call to an unreachable server blocks for seconds.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, InstallSnapshotArgs, LogIndex, ServerId,
};
use labrt::time::{Duration, Instant};
use tracing::trace;

use crate::progress::Progress;
use crate::role::Role;
use crate::server::Server;
use crate::state::State;
use crate::timing::MAX_ENTRIES;

/// A request that a leader sends to a follower.
enum Message {
    Append(AppendEntriesArgs),
    Snapshot(InstallSnapshotArgs),
}

/// Replication methods that run while the server's lock is held.
impl State {
    fn progress(&self, peer: ServerId) -> Option<&Progress> {
        match &self.role {
            Role::Leader { followers } => followers.iter().find(|f| f.id == peer),
            _ => None,
        }
    }

    pub(crate) fn progress_mut(&mut self, peer: ServerId) -> Option<&mut Progress> {
        match &mut self.role {
            Role::Leader { followers } => followers.iter_mut().find(|f| f.id == peer),
            _ => None,
        }
    }

    /// Returns the time until the next message to `peer` is due. Returns `None` if this server is
    /// not the leader, or if too many calls to `peer` are outstanding.
    fn time_until_append(&self, peer: ServerId, now: Instant) -> Option<Duration> {
        if !self.calls.may_begin(peer) {
            return None;
        }
        let until_due = self.progress(peer)?.time_until_due(self.log().last_index(), now);
        Some(until_due)
    }

    fn next_message(&mut self, peer: ServerId, now: Instant) -> Message {
        match self.next_snapshot(peer, now) {
            Some(args) => Message::Snapshot(args),
            None => Message::Append(self.next_append(peer, now)),
        }
    }

    /// Builds the next AppendEntries request for `peer`, and records it as sent. A heartbeat is
    /// built in the same way, and may have no entries.
    fn next_append(&mut self, peer: ServerId, now: Instant) -> AppendEntriesArgs {
        let progress = self.progress(peer).expect("only a leader sends AppendEntries");
        // An unresponsive follower gets heartbeats instead of a snapshot, so its next index may
        // point into the compacted part of the log. Start no earlier than the snapshot's index.
        let prev = (progress.next_index - 1).max(self.stable.snapshot().index);
        let limit = if progress.is_silent(now) { 0 } else { MAX_ENTRIES };
        let entries = self.log().entries_from(prev + 1, limit).to_vec();
        let count = entries.len();
        trace!(server = self.me, peer, prev, count, "append");
        if let Some(progress) = self.progress_mut(peer) {
            progress.record_send(count, now);
        }
        self.calls.begin(peer);
        AppendEntriesArgs {
            term: self.current_term(),
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term: self.log().term_at(prev).expect("prevLogIndex is in the log"),
            entries,
            leader_commit: self.commit_index,
        }
    }

    /// Handles `reply`, which server `from` sent in response to the AppendEntries request `args`.
    ///
    /// Even a very late reply is used, if this server is still the leader of the request's term.
    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        if self.killed {
            return;
        }
        self.observe_term(reply.term);
        if args.term != self.current_term() || reply.term != self.current_term() {
            return;
        }
        let (now, last_index) = (Instant::now(), self.log().last_index());
        let Some(progress) = self.progress_mut(from) else {
            return;
        };
        progress.record_reply(now);
        let prev = args.prev_log_index;
        if reply.success {
            progress.record_match(prev + args.entries.len() as LogIndex);
        } else {
            progress.record_rejection(prev, reply.next_index);
        }
        if progress.time_until_due(last_index, now).is_zero() {
            self.signals.replicate[from].notify_all();
        }
        self.update_commit_index();
    }

    /// Records the start of a call to each of `peers`, except for peers that already have too many
    /// outstanding calls. Returns the peers to call.
    pub(crate) fn begin_calls(&mut self, mut peers: Vec<ServerId>) -> Vec<ServerId> {
        peers.retain(|peer| self.calls.may_begin(*peer));
        for peer in &peers {
            self.calls.begin(*peer);
        }
        peers
    }

    /// Records that a call to `peer` has finished, with or without a reply. Wakes the peer's
    /// replicator thread if the limit on outstanding calls had been reached.
    pub(crate) fn end_call(&mut self, peer: ServerId) {
        if self.calls.end(peer) {
            self.signals.replicate[peer].notify_all();
        }
    }
}

/// Methods of the replication threads. The caller must not hold the server's lock.
impl Server {
    /// Runs the replicator thread for `peer`, which spawns a sending thread whenever a message is
    /// due.
    pub(crate) fn replicate_to(self: &Arc<Self>, peer: ServerId) {
        while let Some(message) = self.await_message(peer) {
            self.spawn("append", move |server| match message {
                Message::Append(args) => server.send_append(peer, &args),
                Message::Snapshot(args) => server.send_snapshot(peer, &args),
            });
        }
    }

    /// Waits until a message to `peer` is due, and returns the message. Returns `None` if the
    /// server has been killed.
    fn await_message(&self, peer: ServerId) -> Option<Message> {
        let mut state = self.lock();
        while !state.killed {
            let now = Instant::now();
            state = match state.time_until_append(peer, now) {
                Some(Duration::ZERO) => return Some(state.next_message(peer, now)),
                Some(remaining) => state.wait_timeout(&self.signals.replicate[peer], remaining),
                None => state.wait(&self.signals.replicate[peer]),
            };
        }
        None
    }

    fn send_append(&self, peer: ServerId, args: &AppendEntriesArgs) {
        let reply = self.peers[peer].call(APPEND_ENTRIES, args);
        let mut state = self.lock();
        state.end_call(peer);
        if let Ok(reply) = reply {
            state.handle_append_reply(peer, args, &reply);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{follower, leader};
    use crate::timing::{HEARTBEAT, MAX_OUTSTANDING, SILENCE};

    fn reply(success: bool, next_index: LogIndex) -> AppendEntriesReply {
        AppendEntriesReply { term: 1, success, next_index }
    }

    #[test]
    fn only_a_leader_schedules_append_entries() {
        assert_eq!(follower().time_until_append(1, Instant::now()), None);
        assert_eq!(leader(0).time_until_append(1, Instant::now()), Some(Duration::ZERO));
    }

    #[test]
    fn append_entries_contains_the_missing_entries_and_the_commit_index() {
        // Read the clock before creating the leader, so that no follower counts as unresponsive at
        // `now`.
        let now = Instant::now();
        let mut state = leader(3);
        let first = state.next_append(1, now);
        assert_eq!((first.prev_log_index, first.entries.len(), first.leader_commit), (0, 3, 0));
        assert_eq!(state.time_until_append(1, now), Some(HEARTBEAT));
        state.handle_append_reply(1, &first, &reply(true, 4));
        assert_eq!(state.commit_index, 3);
        let next = state.next_append(1, now + HEARTBEAT);
        assert_eq!((next.prev_log_index, next.entries.len(), next.leader_commit), (3, 0, 3));
    }

    #[test]
    fn leader_retries_from_the_conflict_hint_after_a_rejection() {
        let (mut state, now) = (leader(0), Instant::now());
        for _ in 0..3 {
            state.stable.append(crate::fixtures::entry(1));
        }
        let Some(progress) = state.progress_mut(2) else { unreachable!() };
        *progress = Progress::new(2, 4, 0, now);
        let first = state.next_append(2, now);
        assert_eq!(first.prev_log_index, 3);
        state.handle_append_reply(2, &first, &reply(false, 2));
        assert_eq!(state.time_until_append(2, now), Some(Duration::ZERO));
        assert_eq!(state.next_append(2, now).prev_log_index, 1);
    }

    #[test]
    fn leader_sends_entries_in_batches_to_a_lagging_follower() {
        // Read the clock before creating the leader, so that no follower counts as unresponsive at
        // `now`.
        let now = Instant::now();
        let mut state = leader(2_500);
        let mut sizes = Vec::new();
        while state.progress(1).is_some_and(|p| p.match_index < 2_500) {
            assert_eq!(state.time_until_append(1, now), Some(Duration::ZERO));
            let args = state.next_append(1, now);
            sizes.push(args.entries.len());
            state.handle_append_reply(1, &args, &reply(true, 0));
        }
        assert_eq!(sizes, [1_000, 1_000, 500]);
    }

    #[test]
    fn leader_sends_no_entries_to_an_unresponsive_follower() {
        let mut state = leader(3);
        let after_silence = Instant::now() + SILENCE + HEARTBEAT;
        assert_eq!(state.next_append(1, after_silence).entries, []);
    }

    #[test]
    fn leader_limits_outstanding_requests_to_an_unresponsive_follower() {
        // Read the clock before creating the leader, so that no follower counts as unresponsive at
        // `now`.
        let now = Instant::now();
        let mut state = leader(3);
        let last_request = (0..MAX_OUTSTANDING).map(|_| state.next_append(1, now)).last();
        assert_eq!(state.time_until_append(1, now + HEARTBEAT), None);
        state.end_call(1);
        state.handle_append_reply(1, &last_request.unwrap(), &reply(true, 4));
        assert_eq!(state.time_until_append(1, now + HEARTBEAT), Some(Duration::ZERO));
    }
}
