//! A leader.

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
use crate::liberty::up_to;
use crate::log::{BLANK, HIDDEN};
use crate::state::{Request, Role, State, TIMEOUT};

const HEARTBEAT: Duration = Duration::from_millis(110);

/// What a leader knows of a server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Follower {
    /// It moves on when entries leave, and back when they are refused.
    pub(crate) next: LogIndex,
    pub(crate) matched: LogIndex,
    heard: Instant,
}

impl State {
    pub(crate) fn lead(&mut self) {
        let next = self.change().log.last_index() + 1;
        let mut followers =
            vec![Follower { next, matched: 0, heard: Instant::now() }; self.servers];
        if self.may.has_bug(Bug::KeepsMatchIndices) {
            for (follower, former) in followers.iter_mut().zip(&self.former_followers) {
                follower.matched = former.matched;
            }
        }
        self.role = Role::Leader(followers);
        self.add_blanks(1);
        self.beat();
    }

    /// Adds a blank entry of each kind at one of so many `occasions`.
    fn add_blanks(&mut self, occasions: u32) {
        for (liberty, command) in [(AddsBlanks, BLANK), (AddsHiddenBlanks, HIDDEN)] {
            if self.may.takes(liberty, occasions) {
                self.append(command.into());
            }
        }
    }

    fn append(&mut self, command: Command) {
        let saved = self.change_unless(Bug::StartsUnsavedEntries);
        saved.log.entries.push(Entry { term: saved.term, command });
    }

    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if !self.leads() || self.may.takes(RefusesCommands, 30) {
            return None;
        }
        self.add_blanks(30);
        self.append(command);
        self.others().for_each(|peer| self.replicate(peer));
        self.count_replicas();
        let log = &self.saved.log;
        Some(Started { index: log.told(log.last_index()), term: self.saved.term })
    }

    /// A heartbeat is due.
    pub(crate) fn beat(&mut self) {
        let Role::Leader(followers) = &self.role else { return };
        let heard = self.others().filter(|id| followers[*id].heard.elapsed() < 2 * TIMEOUT);
        let is_alone = heard.count() + 1 < self.majority();
        if is_alone && self.may.has(StepsDownAlone) || self.may.takes(StepsDown, 100) {
            return self.follow();
        }
        self.due = Instant::now() + HEARTBEAT;
        for peer in self.others() {
            if self.may.takes(SendsBareHeartbeats, 3) {
                let bare = AppendEntriesArgs { leader_commit: 0, ..self.request(0, 0, &[]) };
                self.outbox.push((peer, Request::Append(bare)));
            }
            self.replicate(peer);
        }
        self.count_replicas();
    }

    fn request(&self, prev: LogIndex, prev_log_term: Term, entries: &[Entry]) -> AppendEntriesArgs {
        AppendEntriesArgs {
            term: self.saved.term,
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term,
            entries: entries.to_vec(),
            leader_commit: self.saved.commit,
        }
    }

    /// Sends `peer` what comes next, which may be nothing.
    fn replicate(&mut self, peer: ServerId) {
        let Role::Leader(followers) = &mut self.role else { return };
        let (follower, log) = (&mut followers[peer], &self.saved.log);
        if self.may.takes(ForgetsItsFollowers, 10) {
            follower.matched = follower.matched.saturating_sub(up_to(3));
            follower.next = follower.next.saturating_sub(up_to(3)).max(1);
        }
        let prev = follower.next - 1;
        let request = if let Some(prev_term) = log.term_at(prev) {
            let mut entries = log.after(prev);
            if self.may.takes(SplitsRequests, 2) {
                entries = &entries[..entries.len().min(1 + up_to(2) as usize)];
            }
            follower.next += entries.len() as LogIndex;
            Request::Append(self.request(prev, prev_term, entries))
        } else {
            follower.next = log.base + 1;
            Request::Install(InstallSnapshotArgs {
                term: self.saved.term,
                leader_id: self.me,
                last_included_index: log.base,
                last_included_term: log.base_term,
                data: postcard::to_stdvec(&log.snapshot).expect("it can be encoded").into(),
            })
        };
        self.outbox.push((peer, request));
    }

    /// `peer` has answered an AppendEntries of `term`. A success says in its `next_index` alone
    /// what the follower holds.
    pub(crate) fn answer_comes(&mut self, peer: ServerId, term: Term, reply: &AppendEntriesReply) {
        self.observe(reply.term);
        let last = self.saved.log.last_index();
        let Role::Leader(followers) = &mut self.role else { return };
        let is_current =
            term == self.saved.term || self.may.has_bug(Bug::CountsStaleAcknowledgements);
        if !is_current || reply.term != term || reply.next_index == 0 {
            return;
        }
        let follower = &mut followers[peer];
        follower.heard = Instant::now();
        if reply.success {
            let held =
                if self.may.has_bug(Bug::MatchesItsWholeLog) { last } else { reply.next_index - 1 };
            follower.matched = follower.matched.max(held);
            follower.next = follower.next.max(reply.next_index.min(last + 1));
        } else {
            follower.next = reply.next_index.min(last + 1);
        }
        if follower.next <= last {
            self.replicate(peer);
        }
        self.count_replicas();
    }

    fn count_replicas(&mut self) {
        let Role::Leader(followers) = &self.role else { return };
        let others = self.others().map(|id| followers[id].matched);
        let mut held: Vec<LogIndex> = others.chain([self.saved.log.last_index()]).collect();
        held.sort_unstable();
        let index = held[self.servers - self.majority_unless(Bug::CommitsWithHalf)];
        let is_own = self.saved.log.term_at(index) == Some(self.saved.term);
        if is_own || self.may.has_bug(Bug::CommitsOlderTerms) {
            self.commit(index);
        } else if self.may.has(CommitsWhatAllHold) {
            self.commit(held[0]);
        }
    }
}
