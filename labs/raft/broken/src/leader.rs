//! A leader (§5.3, §5.4.2).

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Entry, LogIndex, ServerId, Started,
};
use labrt::time::{Duration, Instant};
use tracing::debug;

use crate::rules::{Message, Rules};
use crate::state::{Request, Role, State, Step};

/// The most entries in a message.
const MAX_ENTRIES: usize = 1_000;

/// A leader's view of a follower.
#[derive(Clone, Debug)]
pub(crate) struct Follower {
    pub(crate) id: ServerId,
    /// The next entry to send.
    pub(crate) next: LogIndex,
    /// The last entry that it is known to hold.
    pub(crate) matched: LogIndex,
    /// The last entry that is on its way; none when a message without entries was sent since.
    pub(crate) awaited: Option<LogIndex>,
    /// When something was last sent.
    pub(crate) sent: Option<Instant>,
    /// When it last answered.
    pub(crate) heard: Instant,
    /// How many calls wait for its answer.
    pub(crate) calls: u32,
}

impl Follower {
    /// One to which nothing was sent.
    pub(crate) fn new(id: ServerId, next: LogIndex, matched: LogIndex, now: Instant) -> Self {
        Self { id, next, matched, awaited: None, sent: None, heard: now, calls: 0 }
    }

    /// It holds the leader's log up to `index`.
    pub(crate) fn holds(&mut self, index: LogIndex) {
        self.matched = self.matched.max(index);
        self.next = self.next.max(self.matched + 1);
        self.awaited = self.awaited.filter(|last| *last > self.matched);
    }

    /// It lacks the entry at `prev`, or has another one, and asks for those from `hint` on.
    pub(crate) fn lacks(&mut self, prev: LogIndex, hint: LogIndex) {
        if prev > self.matched {
            self.go_back_to(hint.min(prev).max(self.matched + 1));
        }
    }

    /// Sends from `next` on, if that is further back.
    pub(crate) fn go_back_to(&mut self, next: LogIndex) {
        if next < self.next {
            (self.next, self.awaited) = (next, None);
        }
    }

    fn is_silent(&self, now: Instant, silence: Duration) -> bool {
        now.saturating_duration_since(self.heard) > silence
    }

    /// When it is sent something, by a leader whose log ends at `last`.
    fn due(&self, last: LogIndex, rules: &Rules) -> Instant {
        let Some(sent) = self.sent else { return self.heard };
        // Entries leave at once, if none are on their way.
        let has_news = self.next <= last && self.awaited.is_none();
        if has_news && rules.sends_at_once && !self.is_silent(sent, rules.silence) {
            return sent;
        }
        sent + rules.heartbeat
    }
}

impl State {
    /// Takes over after an election was won.
    pub(crate) fn lead(&mut self) {
        debug!(server = self.me, term = self.saved.term, "leads");
        let (now, last) = (Instant::now(), self.saved.log.last_index());
        for follower in &mut self.followers {
            let calls = follower.calls;
            *follower = Follower { calls, ..(self.rules.first_view)(follower, last, now) };
        }
        self.role = Role::Leader;
        self.has_led = true;
        (self.rules.takes_over)(self);
    }

    /// Takes a client's command, as leader.
    pub(crate) fn start(&mut self, command: Command) -> Option<Started> {
        if self.killed || !self.is_leader() {
            return None;
        }
        let term = self.saved.term;
        let prev = (self.rules.appends_behind)(&self.saved.log, self.commit_index);
        self.saved.replace_behind(prev, [Entry { term, command }]);
        if self.rules.counts_replicas_at_once {
            self.advance_commit();
        }
        Some(Started { index: prev + 1, term })
    }

    /// When a follower is sent something next; `None` while too many calls wait.
    pub(crate) fn next_append(&self) -> Option<Instant> {
        let (last, rules) = (self.saved.log.last_index(), self.rules);
        let callable = self.followers.iter().filter(|follower| follower.calls < rules.max_calls);
        callable.map(|follower| follower.due(last, rules)).min()
    }

    /// A message to each follower that lacks entries or waits for a heartbeat.
    pub(crate) fn due_appends(&mut self, now: Instant) -> Vec<(ServerId, Request)> {
        let (last, rules) = (self.saved.log.last_index(), self.rules);
        let mut requests = Vec::new();
        for at in 0..self.followers.len() {
            let follower = &self.followers[at];
            if follower.calls >= rules.max_calls || follower.due(last, rules) > now {
                continue;
            }
            let args = self.append_to(follower, now);
            let count = args.entries.len() as LogIndex;
            let follower = &mut self.followers[at];
            follower.sent = Some(now);
            if count > 0 || rules.repeats_entries {
                follower.awaited = (count > 0).then_some(args.prev_log_index + count);
            }
            requests.push((follower.id, Request::Append(args)));
        }
        requests
    }

    /// The next message to a follower: a heartbeat is one without entries.
    fn append_to(&self, follower: &Follower, now: Instant) -> AppendEntriesArgs {
        let repeats = follower.awaited.is_some();
        let only_beats =
            follower.is_silent(now, self.rules.silence) || repeats && !self.rules.repeats_entries;
        let limit = if only_beats { 0 } else { MAX_ENTRIES };
        let (log, prev) = (&self.saved.log, follower.next.saturating_sub(1));
        let args = AppendEntriesArgs {
            term: self.saved.term,
            leader_id: self.me,
            prev_log_index: prev,
            prev_log_term: log.term_at(prev).unwrap_or_default(),
            entries: log.behind(prev).iter().take(limit).cloned().collect(),
            leader_commit: self.commit_index,
        };
        (self.rules.outgoing_append)(self, follower, args)
    }

    /// Handles the answer of `from` to `args`, however late it comes.
    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        if self.killed {
            return;
        }
        self.step = Step::Answer;
        self.observe(Message::AppendReply, reply.term);
        if !(self.rules.is_current)(self, Message::AppendReply, args.term) {
            return;
        }
        let last = self.saved.log.last_index();
        let (rules, follower) = (self.rules, self.follower(from));
        follower.heard = Instant::now();
        if reply.success {
            (rules.accepted)(follower, args, reply, last);
        } else {
            (rules.refused)(follower, args, reply);
        }
        self.advance_commit();
    }

    /// Commits what enough servers hold, as leader.
    pub(crate) fn advance_commit(&mut self) {
        let own = self.saved.log.last_index();
        let others = self.followers.iter().map(|follower| follower.matched);
        let mut held: Vec<LogIndex> = others.chain([own]).collect();
        held.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
        let index = held[(self.rules.quorum)(self.servers()) - 1];
        let term = self.saved.log.term_at(index).unwrap_or_default();
        if (self.rules.commits_by_replicas)(term, self.saved.term) {
            self.commit_up_to(index);
        }
    }
}
