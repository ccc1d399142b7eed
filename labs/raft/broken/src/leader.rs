//! Implements the leader's side of log replication and commitment (§5.3, §5.4.2).

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, LogIndex, ServerId, Started,
};
use labrt::time::{Duration, Instant};
use tracing::debug;

use crate::rules::{MessageKind, Rules};
use crate::state::{Request, Role, State, StepKind};

/// Maximum number of entries in one AppendEntries request.
const MAX_ENTRIES: usize = 1_000;

/// The replication state that a leader tracks for one follower.
#[derive(Clone, Debug)]
pub(crate) struct Follower {
    pub(crate) id: ServerId,
    /// Index of the next entry to send to the follower.
    pub(crate) next_index: LogIndex,
    /// Highest log index that is known to be replicated on the follower.
    pub(crate) match_index: LogIndex,
    /// Index of the last entry that was sent to the follower but is not yet acknowledged, if any.
    /// Moving `next_index` back resets this field to `None`. If `Rules::resends_entries` is set, a
    /// request without entries also resets the field.
    pub(crate) last_in_flight: Option<LogIndex>,
    /// Time of the last AppendEntries request to the follower, or `None` if no request was sent
    /// yet.
    pub(crate) last_sent_at: Option<Instant>,
    /// Time of the follower's last reply. Before the first reply, this is the time at which
    /// tracking began.
    pub(crate) last_reply_at: Instant,
    /// Number of RPCs to the follower that are still waiting for a reply.
    pub(crate) pending_calls: u32,
}

impl Follower {
    /// Creates the state for a follower to which no request has been sent yet.
    pub(crate) fn new(
        id: ServerId,
        next_index: LogIndex,
        match_index: LogIndex,
        now: Instant,
    ) -> Self {
        Self {
            id,
            next_index,
            match_index,
            last_in_flight: None,
            last_sent_at: None,
            last_reply_at: now,
            pending_calls: 0,
        }
    }

    /// Records that the follower's log matches the leader's log up to `index`.
    pub(crate) fn record_match(&mut self, index: LogIndex) {
        self.match_index = self.match_index.max(index);
        self.next_index = self.next_index.max(self.match_index + 1);
        self.last_in_flight = self.last_in_flight.filter(|last| *last > self.match_index);
    }

    /// Records that the follower has no matching entry at `prev`, and has asked for the entries
    /// from `hint` on. Ignores the refusal if `prev` is already known to match.
    pub(crate) fn record_mismatch(&mut self, prev: LogIndex, hint: LogIndex) {
        if prev > self.match_index {
            self.rewind_next_index(hint.min(prev).max(self.match_index + 1));
        }
    }

    /// Moves the next index back to `next`. Does nothing unless `next` is lower than the current
    /// value.
    pub(crate) fn rewind_next_index(&mut self, next: LogIndex) {
        if next < self.next_index {
            (self.next_index, self.last_in_flight) = (next, None);
        }
    }

    fn is_silent(&self, now: Instant, silence: Duration) -> bool {
        now.saturating_duration_since(self.last_reply_at) > silence
    }

    /// Returns when the next request to this follower is due. `last` is the last index of the
    /// leader's log.
    fn next_send_time(&self, last: LogIndex, rules: &Rules) -> Instant {
        let Some(last_sent_at) = self.last_sent_at else { return self.last_reply_at };
        // Send new entries immediately, unless earlier entries are still in flight or the follower
        // has stopped replying.
        let has_new_entries = self.next_index <= last && self.last_in_flight.is_none();
        if has_new_entries
            && rules.sends_at_once
            && !self.is_silent(last_sent_at, rules.silence_timeout)
        {
            return last_sent_at;
        }
        last_sent_at + rules.heartbeat_interval
    }
}

impl State {
    /// Makes this server the leader after it has won an election.
    pub(crate) fn become_leader(&mut self) {
        debug!(server = self.me, term = self.persistent.term, "leads");
        let (now, last) = (Instant::now(), self.persistent.log.last_index());
        for follower in &mut self.followers {
            let pending_calls = follower.pending_calls;
            *follower = Follower {
                pending_calls,
                ..(self.rules.initial_follower_state)(follower, last, now)
            };
        }
        self.role = Role::Leader;
        self.has_led = true;
        (self.rules.on_elected)(self);
    }

    /// Appends a client's command to the log. Returns `None` if the server is not the leader or has
    /// been killed.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if self.killed || !self.is_leader() {
            return None;
        }
        let term = self.persistent.term;
        let prev = (self.rules.append_after_index)(&self.persistent.log, self.commit_index);
        self.persistent.replace_after(prev, [Entry { term, command }]);
        if self.rules.counts_replicas_at_once {
            self.advance_commit();
        }
        Some(Started { index: prev + 1, term })
    }

    /// Returns when the next AppendEntries to any follower is due. Returns `None` if no follower
    /// can be called, because too many calls are unanswered.
    pub(crate) fn next_append_time(&self) -> Option<Instant> {
        let (last, rules) = (self.persistent.log.last_index(), self.rules);
        let callable =
            self.followers.iter().filter(|follower| follower.pending_calls < rules.max_calls);
        callable.map(|follower| follower.next_send_time(last, rules)).min()
    }

    /// Returns an AppendEntries request for each follower that is due to receive entries or a
    /// heartbeat.
    pub(crate) fn due_appends(&mut self, now: Instant) -> Vec<(ServerId, Request)> {
        let (last, rules) = (self.persistent.log.last_index(), self.rules);
        let mut requests = Vec::new();
        for i in 0..self.followers.len() {
            let follower = &self.followers[i];
            if follower.pending_calls >= rules.max_calls
                || follower.next_send_time(last, rules) > now
            {
                continue;
            }
            let args = self.append_args_for(follower, now);
            let count = args.entries.len() as LogIndex;
            let follower = &mut self.followers[i];
            follower.last_sent_at = Some(now);
            if count > 0 || rules.resends_entries {
                follower.last_in_flight = (count > 0).then_some(args.prev_log_index + count);
            }
            requests.push((follower.id, Request::Append(args)));
        }
        requests
    }

    /// Builds the next AppendEntries request for `follower`. A heartbeat is a request without
    /// entries.
    fn append_args_for(&self, follower: &Follower, now: Instant) -> AppendEntriesArgs {
        let is_resend = follower.last_in_flight.is_some();
        let is_heartbeat = follower.is_silent(now, self.rules.silence_timeout)
            || is_resend && !self.rules.resends_entries;
        let limit = if is_heartbeat { 0 } else { MAX_ENTRIES };
        let (log, prev) = (&self.persistent.log, follower.next_index.saturating_sub(1));
        let args = AppendEntriesArgs {
            term: self.persistent.term,
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term: log.term_at(prev).unwrap_or_default(),
            entries: log.entries_after(prev).iter().take(limit).cloned().collect(),
            leader_commit: self.commit_index,
        };
        (self.rules.outgoing_append)(self, follower, args)
    }

    /// Handles the reply of the follower `from` to the AppendEntries request `args`. The reply may
    /// arrive arbitrarily late.
    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        if self.killed {
            return;
        }
        self.step = StepKind::Reply;
        self.observe_term(MessageKind::AppendReply, reply.term);
        if !(self.rules.is_current)(self, MessageKind::AppendReply, args.term) {
            return;
        }
        let last = self.persistent.log.last_index();
        let (rules, follower) = (self.rules, self.follower_mut(from));
        follower.last_reply_at = Instant::now();
        if reply.success {
            (rules.on_append_accepted)(follower, args, reply, last);
        } else {
            (rules.on_append_refused)(follower, args, reply);
        }
        self.advance_commit();
    }

    /// Advances the leader's commit index to the last entry that a quorum stores, if the rules
    /// allow the leader to commit that entry.
    pub(crate) fn advance_commit(&mut self) {
        let own_last_index = self.persistent.log.last_index();
        let others = self.followers.iter().map(|follower| follower.match_index);
        let mut match_indices: Vec<LogIndex> = others.chain([own_last_index]).collect();
        match_indices.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
        let index = match_indices[(self.rules.quorum)(self.cluster_size()) - 1];
        let term = self.persistent.log.term_at(index).unwrap_or_default();
        if (self.rules.commits_by_replicas)(term, self.persistent.term) {
            self.commit_up_to(index);
        }
    }
}
