//! Everything that the lock protects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use contracts::raft::{LogIndex, ServerId, Term};
use labrt::sync::Condvar;
use labrt::time::{Duration, Instant};
use rand::RngExt;
use tracing::debug;

use crate::peer::Peer;
use crate::stable::Stable;
use crate::timing::{ELECTION_TIMEOUT, MAX_CALLS};
use crate::writer::Stored;

/// A server's role (Figure 4).
#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    /// Asks the others for their votes, or whether they would give them.
    Asks(Question),
    /// Has this view of the other servers.
    Leads(BTreeMap<ServerId, Peer>),
}

/// The question that the others are asked.
#[derive(Debug)]
pub(crate) struct Question {
    /// The term that it is about: the current one, or, where one asks first, the next.
    pub(crate) term: Term,
    /// Whether they are only asked what they would do.
    pub(crate) first: bool,
    /// The servers that have said yes, this one included.
    pub(crate) yes: BTreeSet<ServerId>,
    pub(crate) unanswered: BTreeSet<ServerId>,
    /// When those who have not answered are asked.
    pub(crate) again_at: Instant,
}

/// Conditions that the threads of a server wait for.
#[derive(Debug)]
pub(crate) struct Signals {
    /// There is something to store.
    pub(crate) changed: Condvar,
    /// Something was stored.
    pub(crate) stored: Condvar,
    /// A deadline came nearer.
    pub(crate) timer: Condvar,
    /// More is committed.
    pub(crate) commit: Condvar,
    /// There may be something to send to each server.
    pub(crate) send: Vec<Condvar>,
}

/// The state of a server.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) me: ServerId,
    pub(crate) stable: Stable,
    pub(crate) stored: Stored,
    /// The part of the log that was there when the last write began, and has not been cut since.
    pub(crate) uncut: LogIndex,
    pub(crate) role: Role,
    pub(crate) commit: LogIndex,
    /// Whether it asks before it stands.
    pub(crate) asks_first: bool,
    /// When it stands for election, unless it leads.
    pub(crate) election_at: Instant,
    /// When it last heard of the current leader.
    pub(crate) leader_at: Option<Instant>,
    /// How many calls to each server wait for an answer.
    calls: Vec<usize>,
    pub(crate) killed: bool,
    pub(crate) signals: Arc<Signals>,
}

impl State {
    /// A follower with what was stored.
    pub(crate) fn new(
        me: ServerId,
        servers: usize,
        stable: Stable,
        asks_first: bool,
        signals: Arc<Signals>,
    ) -> Self {
        let stored = Stored { version: 0, term: stable.term(), last: stable.last_index() };
        Self {
            me,
            stored,
            uncut: stable.last_index(),
            stable,
            role: Role::Follower,
            commit: 0,
            asks_first,
            election_at: Instant::now() + election_timeout(),
            leader_at: None,
            calls: vec![0; servers],
            killed: false,
            signals,
        }
    }

    pub(crate) fn term(&self) -> Term {
        self.stable.term()
    }

    pub(crate) fn leads(&self) -> bool {
        matches!(self.role, Role::Leads(_))
    }

    /// The numbers of the other servers.
    pub(crate) fn others(&self) -> impl Iterator<Item = ServerId> + use<> {
        let me = self.me;
        (0..self.calls.len()).filter(move |id| *id != me)
    }

    pub(crate) fn majority(&self) -> usize {
        self.calls.len() / 2 + 1
    }

    /// First rule for all servers in Figure 2 (§5.1).
    pub(crate) fn observe_term(&mut self, term: Term) {
        if term > self.term() {
            self.stable.enter(term);
            self.signals.changed.notify_all();
            self.leader_at = None;
            self.follow();
        }
    }

    /// Becomes a follower. A leader's timer stood still, so it starts anew.
    pub(crate) fn follow(&mut self) {
        if self.leads() {
            debug!(server = self.me, term = self.term(), "no longer leads");
            self.restart_timer();
        }
        self.role = Role::Follower;
    }

    pub(crate) fn restart_timer(&mut self) {
        self.election_at = Instant::now() + election_timeout();
        self.signals.timer.notify_all();
    }

    /// Deletes what follows `last`.
    pub(crate) fn truncate(&mut self, last: LogIndex) {
        self.stable.truncate(last);
        self.uncut = self.uncut.min(last);
        self.stored.last = self.stored.last.min(last);
    }

    pub(crate) fn commit_up_to(&mut self, index: LogIndex) {
        if index > self.commit {
            self.commit = index;
            self.signals.commit.notify_all();
        }
    }

    /// Whether one more call to `peer` may begin: a server that never answers must not collect
    /// threads.
    pub(crate) fn may_call(&self, peer: ServerId) -> bool {
        self.calls[peer] < MAX_CALLS
    }

    pub(crate) fn call_begins(&mut self, peer: ServerId) {
        self.calls[peer] += 1;
    }

    /// A call to `peer` is over, answered or not.
    pub(crate) fn call_ends(&mut self, peer: ServerId) {
        self.calls[peer] -= 1;
        self.signals.send[peer].notify_all();
    }
}

/// Drawn afresh each time, so that servers rarely stand together (§5.2).
fn election_timeout() -> Duration {
    labrt::rand::rng().random_range(ELECTION_TIMEOUT)
}
