//! Implements the leader: heartbeats, replication and commitment.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, InstallSnapshotArgs, LogIndex, ServerId,
    Started, Term,
};
use labrt::time::{Duration, Instant};

use crate::bug::Bug;
use crate::liberty::Liberty::{
    AddsBlanks, AddsHiddenBlanks, CommitsWhatAllHold, ForgetsItsFollowers, RefusesCommands,
    SendsBareHeartbeats, SplitsRequests, StepsDown, StepsDownAlone,
};
use crate::liberty::random_up_to;
use crate::log::{BLANK_COMMAND, HIDDEN_COMMAND};
use crate::state::{MIN_ELECTION_TIMEOUT, Request, Role, State};

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(110);

/// The replication progress that the leader tracks for one server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FollowerProgress {
    /// Index of the next entry to send. It increases when entries are sent, and decreases when the
    /// follower rejects them.
    pub(crate) next_index: LogIndex,
    pub(crate) match_index: LogIndex,
    last_reply: Instant,
}

impl State {
    pub(crate) fn become_leader(&mut self) {
        let next = self.saved_mut().log.last_index() + 1;
        let mut followers =
            vec![
                FollowerProgress { next_index: next, match_index: 0, last_reply: Instant::now() };
                self.server_count
            ];
        if self.design.has_bug(Bug::KeepsMatchIndices) {
            for (follower, former) in followers.iter_mut().zip(&self.former_followers) {
                follower.match_index = former.match_index;
            }
        }
        self.role = Role::Leader(followers);
        self.add_blanks(1);
        self.on_heartbeat_timeout();
    }

    /// Appends a visible and a hidden blank entry, each with probability 1/`one_in` and only if its
    /// `Liberty` is enabled.
    fn add_blanks(&mut self, one_in: u32) {
        for (liberty, command) in [(AddsBlanks, BLANK_COMMAND), (AddsHiddenBlanks, HIDDEN_COMMAND)]
        {
            if self.design.should_take(liberty, one_in) {
                self.append(command.into());
            }
        }
    }

    fn append(&mut self, command: Command) {
        let saved = self.saved_mut_unless(Bug::StartsUnsavedEntries);
        saved.log.entries.push(Entry { term: saved.term, command });
    }

    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if self.is_killed || !self.is_leader() || self.design.should_take(RefusesCommands, 30) {
            return None;
        }
        self.add_blanks(30);
        self.append(command);
        self.peer_ids().for_each(|peer| self.replicate(peer));
        self.advance_commit_index();
        let log = &self.saved.log;
        Some(Started { index: log.client_index(log.last_index()), term: self.saved.term })
    }

    /// Sends heartbeats to all followers, unless an enabled `Liberty` makes the leader step down.
    pub(crate) fn on_heartbeat_timeout(&mut self) {
        let Role::Leader(followers) = &self.role else { return };
        let responsive = self
            .peer_ids()
            .filter(|id| followers[*id].last_reply.elapsed() < 2 * MIN_ELECTION_TIMEOUT);
        let is_alone = responsive.count() + 1 < self.majority();
        if is_alone && self.design.has_liberty(StepsDownAlone)
            || self.design.should_take(StepsDown, 100)
        {
            return self.become_follower();
        }
        self.deadline = Instant::now() + HEARTBEAT_INTERVAL;
        for peer in self.peer_ids() {
            if self.design.should_take(SendsBareHeartbeats, 3) {
                let bare = AppendEntriesArgs { leader_commit: 0, ..self.append_args(0, 0, &[]) };
                self.outbox.push((peer, Request::Append(bare)));
            }
            self.replicate(peer);
        }
        self.advance_commit_index();
    }

    fn append_args(
        &self,
        prev: LogIndex,
        prev_log_term: Term,
        entries: &[Entry],
    ) -> AppendEntriesArgs {
        AppendEntriesArgs {
            term: self.saved.term,
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term,
            entries: entries.to_vec(),
            leader_commit: self.saved.commit,
        }
    }

    /// Queues the next request for `peer`: its next entries, an empty heartbeat, or the snapshot.
    fn replicate(&mut self, peer: ServerId) {
        let Role::Leader(followers) = &mut self.role else { return };
        let (follower, log) = (&mut followers[peer], &self.saved.log);
        if self.design.should_take(ForgetsItsFollowers, 10) {
            follower.match_index = follower.match_index.saturating_sub(random_up_to(3));
            follower.next_index = follower.next_index.saturating_sub(random_up_to(3)).max(1);
        }
        let prev = follower.next_index - 1;
        let request = if let Some(prev_term) = log.term_at(prev) {
            let mut entries = log.entries_after(prev);
            if self.design.should_take(SplitsRequests, 2) {
                entries = &entries[..entries.len().min(1 + random_up_to(2) as usize)];
            }
            follower.next_index += entries.len() as LogIndex;
            Request::Append(self.append_args(prev, prev_term, entries))
        } else {
            follower.next_index = log.base + 1;
            Request::Install(InstallSnapshotArgs {
                term: self.saved.term,
                leader_id: self.me,
                last_included_index: log.base,
                last_included_term: log.base_term,
                data: postcard::to_vec(&log.snapshot).expect("it can be encoded").into(),
            })
        };
        self.outbox.push((peer, request));
    }

    /// Handles the reply of `peer` to an AppendEntries request that was sent in `term`. After a
    /// success, only the reply's `next_index` determines which entries the follower stores.
    pub(crate) fn on_append_reply(
        &mut self,
        peer: ServerId,
        term: Term,
        reply: &AppendEntriesReply,
    ) {
        self.observe_term(reply.term);
        let last = self.saved.log.last_index();
        let Role::Leader(followers) = &mut self.role else { return };
        let is_current =
            term == self.saved.term || self.design.has_bug(Bug::CountsStaleAcknowledgements);
        if !is_current || reply.term != term || reply.next_index == 0 {
            return;
        }
        let follower = &mut followers[peer];
        follower.last_reply = Instant::now();
        if reply.success {
            let match_index = if self.design.has_bug(Bug::MatchesItsWholeLog) {
                last
            } else {
                reply.next_index - 1
            };
            follower.match_index = follower.match_index.max(match_index);
            follower.next_index = follower.next_index.max(reply.next_index.min(last + 1));
        } else {
            follower.next_index = reply.next_index.min(last + 1);
        }
        if follower.next_index <= last {
            self.replicate(peer);
        }
        self.advance_commit_index();
    }

    fn advance_commit_index(&mut self) {
        let Role::Leader(followers) = &self.role else { return };
        let others = self.peer_ids().map(|id| followers[id].match_index);
        let mut match_indices: Vec<LogIndex> =
            others.chain([self.saved.log.last_index()]).collect();
        match_indices.sort_unstable();
        let index = match_indices[self.server_count - self.majority_unless(Bug::CommitsWithHalf)];
        let is_current_term = self.saved.log.term_at(index) == Some(self.saved.term);
        if is_current_term || self.design.has_bug(Bug::CommitsOlderTerms) {
            self.commit(index);
        } else if self.design.has_liberty(CommitsWhatAllHold) {
            self.commit(match_indices[0]);
        }
    }
}
