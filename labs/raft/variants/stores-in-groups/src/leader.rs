//! Replicates the log (§5.3, §5.4.2), and steps down when nobody answers.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, Entry, LogIndex, ServerId,
    Started, Term,
};
use labrt::time::{Duration, Instant};
use tracing::debug;

use crate::peer::Peer;
use crate::server::Server;
use crate::state::{Role, State};
use crate::timing::QUORUM;

/// Facts about an AppendEntries that a leader needs to understand the answer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sent {
    /// The leader's term.
    pub(crate) term: Term,
    /// The index before the first entry.
    pub(crate) prev: LogIndex,
    /// The index of the last entry; `prev` when there were none.
    pub(crate) last: LogIndex,
}

impl Server {
    /// Sends `peer` what is due, until the server is killed. Each message has a thread, which waits
    /// for the answer; the next one may leave before.
    pub(crate) fn replicate(self: &Arc<Self>, peer: ServerId) {
        let mut state = self.lock();
        while !state.killed {
            let now = Instant::now();
            state = match state.append_at(peer, now) {
                None => self.signals.send[peer].wait(state),
                Some(at) if at > now => self.signals.send[peer].wait_timeout(state, at - now).0,
                Some(_) => {
                    let args = state.next_append(peer, now);
                    drop(state);
                    if let Some(args) = args {
                        self.spawn("append", move |server| server.append(peer, &args));
                    }
                    self.lock()
                }
            };
        }
    }

    fn append(&self, peer: ServerId, args: &AppendEntriesArgs) {
        let (term, prev) = (args.term, args.prev_log_index);
        let sent = Sent { term, prev, last: prev + args.entries.len() as LogIndex };
        let reply = self.peers[peer].call(APPEND_ENTRIES, args).ok();
        let mut state = self.lock();
        state.call_ends(peer);
        if !state.killed {
            state.appended(peer, sent, reply.as_ref());
        }
    }
}

impl State {
    /// An election was won.
    pub(crate) fn lead(&mut self) {
        debug!(server = self.me, term = self.term(), "leads");
        let (last, now) = (self.stable.last_index(), Instant::now());
        self.role = Role::Leads(self.others().map(|id| (id, Peer::new(last, now))).collect());
        self.advance_commit();
        self.send_to_all();
        self.signals.timer.notify_all();
    }

    /// Takes a client's command, and does not wait for the disk.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if !self.leads() {
            return None;
        }
        let term = self.term();
        self.stable.append(Entry { term, command });
        self.signals.changed.notify_all();
        self.send_to_all();
        Some(Started { index: self.stable.last_index(), term })
    }

    fn send_to_all(&self) {
        self.others().for_each(|peer| self.signals.send[peer].notify_all());
    }

    /// When the next message to `peer` is due; none for as long as nothing else happens.
    fn append_at(&mut self, peer: ServerId, now: Instant) -> Option<Instant> {
        if !self.may_call(peer) {
            return None;
        }
        let last = self.stable.last_index();
        let Role::Leads(peers) = &mut self.role else { return None };
        let peer = peers.get_mut(&peer)?;
        peer.notice_stall(now);
        Some(peer.due(last).unwrap_or(now))
    }

    fn next_append(&mut self, id: ServerId, now: Instant) -> Option<AppendEntriesArgs> {
        let Role::Leads(peers) = &mut self.role else { return None };
        let peer = peers.get_mut(&id)?;
        let first = peer.next();
        let entries = self.stable.from(first, peer.room()).to_vec();
        peer.sent(entries.len() as LogIndex, now);
        self.call_begins(id);
        Some(AppendEntriesArgs {
            term: self.stable.term(),
            leader_id: self.me,
            prev_log_index: first - 1,
            prev_log_term: self.stable.term_at(first - 1).expect("next is at most last + 1"),
            entries,
            leader_commit: self.commit,
        })
    }

    /// Handles the answer of `from` to what was `sent`, or that there is none.
    fn appended(&mut self, from: ServerId, sent: Sent, reply: Option<&AppendEntriesReply>) {
        if let Some(reply) = reply {
            self.observe_term(reply.term);
        }
        // Of an earlier term it means nothing: the follower may have lost those entries since.
        if sent.term != self.term() {
            return;
        }
        let now = Instant::now();
        let Role::Leads(peers) = &mut self.role else { return };
        let Some(peer) = peers.get_mut(&from) else { return };
        match reply.filter(|reply| reply.term == sent.term) {
            None => peer.lost(sent),
            Some(AppendEntriesReply { success: true, .. }) => peer.accepted(sent, now),
            Some(AppendEntriesReply { next_index, .. }) => peer.refused(sent, *next_index, now),
        }
        self.advance_commit();
        self.signals.send[from].notify_all();
    }

    /// Commits what a majority has stored, up to an entry of this term (§5.4.2).
    pub(crate) fn advance_commit(&mut self) {
        let Role::Leads(peers) = &self.role else { return };
        let mut stored: Vec<LogIndex> = peers.values().map(Peer::matched).collect();
        stored.push(self.stored.last);
        stored.sort_unstable();
        let index = stored[stored.len() - self.majority()];
        if self.stable.term_at(index) == Some(self.term()) {
            self.commit_up_to(index);
        }
    }

    /// For how long a leader goes on if nobody answers any more; none in a cluster of one.
    pub(crate) fn quorum_for(&self, now: Instant) -> Option<Duration> {
        let Role::Leads(peers) = &self.role else { return None };
        let mut heard: Vec<Instant> = peers.values().map(Peer::heard).collect();
        heard.sort_unstable();
        // With itself they are a majority.
        let others = self.majority() - 1;
        let oldest = heard.len().checked_sub(others).and_then(|at| heard.get(at))?;
        Some((*oldest + QUORUM).saturating_duration_since(now))
    }

    /// Steps down when no majority has answered for too long: another leader may be elected.
    pub(crate) fn check_quorum(&mut self, now: Instant) {
        if self.quorum_for(now).is_some_and(|time| time.is_zero()) {
            debug!(server = self.me, term = self.term(), "steps down: no majority answers");
            self.follow();
        }
    }
}
