//! The state of a server, and when it has something to send.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, ApplyMsg, LogIndex, RequestVoteArgs, RequestVoteReply,
    ServerId, Term,
};
use labrt::time::{Duration, Instant};

use crate::leader::Follower;
use crate::rules::{Heard, Message, Rules};
use crate::saved::Saved;

/// Everything that the lock protects. It neither waits nor sends; [`due`](Self::due) says what to
/// send.
pub(crate) struct State {
    pub(crate) rules: &'static Rules,
    pub(crate) me: ServerId,
    pub(crate) saved: Saved,
    pub(crate) role: Role,
    /// The other servers, in order. What a server knows of them counts while it leads.
    pub(crate) followers: Vec<Follower>,
    pub(crate) commit_index: LogIndex,
    pub(crate) last_applied: LogIndex,
    /// When it stands for election, unless it leads.
    pub(crate) election: Instant,
    /// The time-out that was drawn first.
    pub(crate) first_timeout: Option<Duration>,
    pub(crate) has_led: bool,
    pub(crate) killed: bool,
    /// What it has done since the lock was taken.
    pub(crate) step: Step,
    /// Whether the commit index has moved since the lock was taken.
    pub(crate) commits: bool,
    /// Until when the thread that sends is asleep.
    pub(crate) sleeps_until: Option<Instant>,
}

/// The role of a server (Figure 4).
#[derive(Clone, Debug)]
pub(crate) enum Role {
    Follower,
    Candidate {
        /// Who voted for it, once for each vote.
        votes: Vec<ServerId>,
        unanswered: Vec<ServerId>,
        /// When it asks those that have not answered.
        asks: Instant,
    },
    Leader,
}

/// A step of a server, as far as it matters for what is saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// It did nothing that others have asked for.
    Own,
    /// It answered a candidate.
    Vote { granted: bool },
    /// It answered a leader.
    Append { entries: bool, success: bool },
    /// It heard an answer.
    Answer,
}

/// A request to another server.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    Vote(RequestVoteArgs),
    Append(AppendEntriesArgs),
}

/// The answer to one.
#[derive(Clone, Debug)]
pub(crate) enum Answer {
    Vote(RequestVoteReply),
    Append(AppendEntriesReply),
}

impl State {
    /// A follower with what was `saved`.
    pub(crate) fn new(
        rules: &'static Rules,
        me: ServerId,
        others: impl Iterator<Item = ServerId>,
        saved: Saved,
    ) -> Self {
        let (now, next) = (Instant::now(), saved.log.last_index() + 1);
        let mut state = Self {
            rules,
            me,
            saved,
            role: Role::Follower,
            followers: others.map(|id| Follower::new(id, next, 0, now)).collect(),
            commit_index: 0,
            last_applied: 0,
            election: now,
            first_timeout: None,
            has_led: false,
            killed: false,
            step: Step::Own,
            commits: false,
            sleeps_until: None,
        };
        state.restart_timer();
        state
    }

    /// How many servers the cluster has.
    pub(crate) fn servers(&self) -> usize {
        self.followers.len() + 1
    }

    pub(crate) fn others(&self) -> impl Iterator<Item = ServerId> {
        self.followers.iter().map(|follower| follower.id)
    }

    /// The view of another server.
    pub(crate) fn follower(&mut self, id: ServerId) -> &mut Follower {
        let mut followers = self.followers.iter_mut();
        followers.find(|follower| follower.id == id).expect("another server of the cluster")
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader)
    }

    /// What to send now, and to whom.
    pub(crate) fn due(&mut self) -> Vec<(ServerId, Request)> {
        (self.rules.looks_around)(self);
        if !self.is_leader() && Instant::now() >= self.election {
            if (self.rules.stands)(self) {
                self.stand();
            } else {
                self.restart_timer();
            }
        }
        let now = Instant::now();
        let requests = match &self.role {
            Role::Follower => Vec::new(),
            Role::Candidate { .. } => self.due_ballots(now),
            Role::Leader => self.due_appends(now),
        };
        for (peer, _) in &requests {
            self.follower(*peer).calls += 1;
        }
        requests
    }

    /// A call is over; `None` when it was not answered.
    pub(crate) fn end_call(&mut self, peer: ServerId, request: &Request, answer: Option<Answer>) {
        self.follower(peer).calls -= 1;
        match (request, answer) {
            (Request::Vote(args), Some(Answer::Vote(reply))) => {
                self.handle_vote_reply(peer, args, &reply);
            }
            (Request::Append(args), Some(Answer::Append(reply))) => {
                self.handle_append_reply(peer, args, &reply);
            }
            _ => {}
        }
    }

    /// When something is due next, if nothing happens.
    pub(crate) fn next_due(&self) -> Option<Instant> {
        match &self.role {
            Role::Leader => self.next_append(),
            Role::Follower => Some(self.election),
            Role::Candidate { .. } => {
                Some(self.next_ballots().map_or(self.election, |next| next.min(self.election)))
            }
        }
    }

    /// Looks at the term of a message, and enters it if it is later (§5.1).
    pub(crate) fn observe(&mut self, message: Message, term: Term) {
        if term > self.saved.term && (self.rules.enters_term)(self, message) {
            let vote = (self.rules.vote_in_new_term)(self.saved.voted_for);
            self.saved.enter_term(term, vote);
            self.follow();
        }
    }

    /// Becomes a follower. A leader had no timer, and needs one now.
    pub(crate) fn follow(&mut self) {
        if self.is_leader() {
            self.restart_timer();
        }
        self.role = Role::Follower;
    }

    /// Restarts the election timer if this is a reason to.
    pub(crate) fn heard(&mut self, what: Heard) {
        if (self.rules.restarts_timer)(what) {
            self.restart_timer();
        }
    }

    pub(crate) fn restart_timer(&mut self) {
        let timeout = (self.rules.timeout)(self.first_timeout);
        self.first_timeout.get_or_insert(timeout);
        self.election = Instant::now() + timeout;
    }

    pub(crate) fn commit_up_to(&mut self, index: LogIndex) {
        let before = self.commit_index;
        self.commit_index = (self.rules.commit_index)(before, index);
        self.commits |= self.commit_index != before;
    }

    /// The committed entries that were not applied, which they are from now on.
    pub(crate) fn take_committed(&mut self) -> Vec<ApplyMsg> {
        let indices = self.last_applied + 1..=self.commit_index;
        let messages: Vec<ApplyMsg> = indices
            .zip(self.saved.log.behind(self.last_applied))
            .map(|(index, entry)| ApplyMsg { index, command: entry.command.clone() })
            .collect();
        self.last_applied += messages.len() as LogIndex;
        self.saved.applied = self.last_applied;
        messages
    }
}
