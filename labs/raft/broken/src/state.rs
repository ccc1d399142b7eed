//! Defines the state of a server, and decides when the server has requests to send.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, ApplyMsg, LogIndex, RequestVoteArgs, RequestVoteReply,
    ServerId, Term,
};
use labrt::time::{Duration, Instant};

use crate::leader::Follower;
use crate::persistence::Saved;
use crate::rules::{MessageKind, Rules, TimerEvent};

/// The server state that the lock protects. Its methods never block or send messages. Instead,
/// [`due_requests`](Self::due_requests) returns the requests to send.
pub(crate) struct State {
    pub(crate) rules: &'static Rules,
    pub(crate) me: ServerId,
    pub(crate) persistent: Saved,
    pub(crate) role: Role,
    /// The replication state of every other server, in order of ID. The indices are meaningful only
    /// while this server is the leader.
    pub(crate) followers: Vec<Follower>,
    pub(crate) commit_index: LogIndex,
    pub(crate) last_applied: LogIndex,
    /// Time at which the server starts an election, unless it is the leader.
    pub(crate) election_deadline: Instant,
    /// The first election timeout that this server chose.
    pub(crate) first_timeout: Option<Duration>,
    pub(crate) has_led: bool,
    pub(crate) killed: bool,
    /// The kind of work that the server has done since the lock was acquired.
    pub(crate) step: StepKind,
    /// Whether the commit index has changed since the lock was acquired.
    pub(crate) commit_changed: bool,
    /// Time at which the sender thread will wake up. `None` if the thread is awake, or sleeps
    /// without a timeout.
    pub(crate) sender_wake_time: Option<Instant>,
}

/// The role of a server (Figure 4).
#[derive(Clone, Debug)]
pub(crate) enum Role {
    Follower,
    Candidate {
        /// IDs of the servers that voted for this candidate. An ID appears once for each vote that
        /// was counted.
        votes: Vec<ServerId>,
        unanswered: Vec<ServerId>,
        /// Time at which the candidate next sends RequestVote to the servers in `unanswered`.
        next_request: Instant,
    },
    Leader,
}

/// The kind of work that a server does while it holds its lock. Some bugs use the kind to decide
/// whether to save state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StepKind {
    /// The server did not handle a request or a reply from another server.
    Local,
    /// The server answered a RequestVote request.
    Vote { granted: bool },
    /// The server answered an AppendEntries request.
    Append { has_entries: bool, success: bool },
    /// The server handled a reply to one of its own requests.
    Reply,
}

/// A request to another server.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    Vote(RequestVoteArgs),
    Append(AppendEntriesArgs),
}

/// Another server's reply to a `Request`.
#[derive(Clone, Debug)]
pub(crate) enum Reply {
    Vote(RequestVoteReply),
    Append(AppendEntriesReply),
}

impl State {
    /// Creates the state of a follower that starts with the given persistent state.
    pub(crate) fn new(
        rules: &'static Rules,
        me: ServerId,
        others: impl Iterator<Item = ServerId>,
        persistent: Saved,
    ) -> Self {
        let (now, next) = (Instant::now(), persistent.log.last_index() + 1);
        let mut state = Self {
            rules,
            me,
            persistent,
            role: Role::Follower,
            followers: others.map(|id| Follower::new(id, next, 0, now)).collect(),
            commit_index: 0,
            last_applied: 0,
            election_deadline: now,
            first_timeout: None,
            has_led: false,
            killed: false,
            step: StepKind::Local,
            commit_changed: false,
            sender_wake_time: None,
        };
        state.restart_timer();
        state
    }

    /// Returns the number of servers in the cluster, including this server.
    pub(crate) fn cluster_size(&self) -> usize {
        self.followers.len() + 1
    }

    pub(crate) fn peer_ids(&self) -> impl Iterator<Item = ServerId> {
        self.followers.iter().map(|follower| follower.id)
    }

    /// Returns the replication state of server `id`. Panics if `id` is not another server of the
    /// cluster.
    pub(crate) fn follower_mut(&mut self, id: ServerId) -> &mut Follower {
        let mut followers = self.followers.iter_mut();
        followers.find(|follower| follower.id == id).expect("another server of the cluster")
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader)
    }

    /// Returns the requests that are due now, each with its recipient. First starts an election if
    /// the election timer has expired.
    pub(crate) fn due_requests(&mut self) -> Vec<(ServerId, Request)> {
        (self.rules.before_tick)(self);
        if !self.is_leader() && Instant::now() >= self.election_deadline {
            if (self.rules.should_start_election)(self) {
                self.start_election();
            } else {
                self.restart_timer();
            }
        }
        let now = Instant::now();
        let requests = match &self.role {
            Role::Follower => Vec::new(),
            Role::Candidate { .. } => self.due_vote_requests(now),
            Role::Leader => self.due_appends(now),
        };
        for (peer, _) in &requests {
            self.follower_mut(*peer).pending_calls += 1;
        }
        requests
    }

    /// Handles the result of a finished call to `peer`. `reply` is `None` if the call got no reply.
    pub(crate) fn end_call(&mut self, peer: ServerId, request: &Request, reply: Option<Reply>) {
        self.follower_mut(peer).pending_calls -= 1;
        match (request, reply) {
            (Request::Vote(args), Some(Reply::Vote(reply))) => {
                self.handle_vote_reply(peer, args, &reply);
            }
            (Request::Append(args), Some(Reply::Append(reply))) => {
                self.handle_append_reply(peer, args, &reply);
            }
            _ => {}
        }
    }

    /// Returns when the next request or election timeout is due, if no message arrives before then.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        match &self.role {
            Role::Leader => self.next_append_time(),
            Role::Follower => Some(self.election_deadline),
            Role::Candidate { .. } => Some(
                self.next_vote_request_time()
                    .map_or(self.election_deadline, |next| next.min(self.election_deadline)),
            ),
        }
    }

    /// Enters `term` as a follower, if the term of `message` is higher than the current term
    /// (§5.1).
    pub(crate) fn observe_term(&mut self, message: MessageKind, term: Term) {
        if term > self.persistent.term && (self.rules.adopts_higher_term)(self, message) {
            let vote = (self.rules.vote_in_new_term)(self.persistent.voted_for);
            self.persistent.enter_term(term, vote);
            self.become_follower();
        }
    }

    /// Makes this server a follower. A former leader also restarts its election timer, because the
    /// timer does not run while a server is leader.
    pub(crate) fn become_follower(&mut self) {
        if self.is_leader() {
            self.restart_timer();
        }
        self.role = Role::Follower;
    }

    /// Restarts the election timer if the rules require a restart for `event`.
    pub(crate) fn on_timer_event(&mut self, event: TimerEvent) {
        if (self.rules.restarts_timer)(event) {
            self.restart_timer();
        }
    }

    pub(crate) fn restart_timer(&mut self) {
        let timeout = (self.rules.election_timeout)(self.first_timeout);
        self.first_timeout.get_or_insert(timeout);
        self.election_deadline = Instant::now() + timeout;
    }

    pub(crate) fn commit_up_to(&mut self, index: LogIndex) {
        let old_index = self.commit_index;
        self.commit_index = (self.rules.next_commit_index)(old_index, index);
        self.commit_changed |= self.commit_index != old_index;
    }

    /// Returns the committed entries that have not been applied yet, and marks them as applied.
    pub(crate) fn take_committed(&mut self) -> Vec<ApplyMsg> {
        let indices = self.last_applied + 1..=self.commit_index;
        let messages: Vec<ApplyMsg> = indices
            .zip(self.persistent.log.entries_after(self.last_applied))
            .map(|(index, entry)| ApplyMsg { index, command: entry.command.clone() })
            .collect();
        self.last_applied += messages.len() as LogIndex;
        self.persistent.applied = self.last_applied;
        messages
    }
}
