//! The protocol state of a server, and `Core::step`, which handles every event.

use std::collections::{BTreeMap, BTreeSet};

use contracts::raft::{ApplyMsg, LogIndex, ServerId};
use labrt::time::Duration;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::durable::DurableState;
use crate::message::{Action, Answer, Event, Request, RpcExchange};
use crate::progress::Progress;
use crate::timing::{ELECTION_TIMEOUT, MAX_APPLY_BATCH, MAX_OUTSTANDING_CALLS};

/// The role of a server (Figure 4), with the state that is specific to the role.
#[derive(Debug)]
pub(crate) enum Role {
    Follower,
    Candidate { votes: BTreeSet<ServerId> },
    Leader { followers: BTreeMap<ServerId, Progress> },
}

/// The protocol state of one Raft server. All times are measured from the start of the server.
#[derive(Debug)]
pub(crate) struct Core {
    pub(crate) me: ServerId,
    pub(crate) others: Vec<ServerId>,
    pub(crate) durable: DurableState,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    pub(crate) last_applied: LogIndex,
    /// Last index of the batch that is being applied. `None` if the state machine has received all
    /// batches.
    applying_up_to: Option<LogIndex>,
    /// Time at which a follower or candidate starts the next election.
    pub(crate) next_election_at: Duration,
    /// Time of the event that is being handled.
    pub(crate) now: Duration,
    /// Number of unanswered requests to each peer.
    outstanding_calls: BTreeMap<ServerId, usize>,
    actions: Vec<Action>,
    rng: StdRng,
}

impl Core {
    /// Creates the state of a follower at time zero.
    pub(crate) fn new(
        me: ServerId,
        others: Vec<ServerId>,
        durable: DurableState,
        seed: u64,
    ) -> Self {
        let mut core = Self {
            me,
            outstanding_calls: others.iter().map(|id| (*id, 0)).collect(),
            others,
            durable,
            role: Role::Follower,
            commit_index: 0,
            last_applied: 0,
            applying_up_to: None,
            next_election_at: Duration::ZERO,
            now: Duration::ZERO,
            actions: Vec::new(),
            rng: StdRng::seed_from_u64(seed),
        };
        core.restart_timer();
        core
    }

    /// Handles `event`, which happens at time `now`. Returns the actions that the caller must
    /// execute.
    pub(crate) fn step(&mut self, event: Event, now: Duration) -> Vec<Action> {
        self.now = now;
        match event {
            Event::Tick if !self.is_leader() && now >= self.next_election_at => {
                self.start_election()
            }
            Event::Tick => {}
            Event::Start(command) => {
                let started = self.start(command);
                self.answer(Answer::Started(started));
            }
            Event::RequestVote(args) => {
                let reply = self.request_vote(&args);
                self.answer(Answer::Vote(reply));
            }
            Event::AppendEntries(args) => {
                let reply = self.append_entries(&args);
                self.answer(Answer::Append(reply));
            }
            Event::Answered { from, exchange } => self.handle_call_result(from, exchange),
            Event::Applied(index) => {
                self.last_applied = index;
                self.applying_up_to = self.applying_up_to.filter(|last| *last > index);
            }
        }
        self.send_due_appends();
        self.apply_next_batch();
        self.take_actions()
    }

    /// Returns the time at which the core needs the next `Event::Tick`, or `None` if no timer is
    /// running.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        match &self.role {
            Role::Leader { followers } => {
                let callable = followers.iter().filter(|(id, _)| self.may_call(**id));
                callable.map(|(_, follower)| follower.due_at(self.durable.last_index())).min()
            }
            _ => Some(self.next_election_at),
        }
    }

    fn handle_call_result(&mut self, from: ServerId, exchange: RpcExchange) {
        self.outstanding_calls.entry(from).and_modify(|count| *count -= 1);
        match exchange {
            RpcExchange::Vote(args, Some(reply)) => self.handle_vote_reply(from, &args, &reply),
            RpcExchange::Vote(_, None) => {}
            RpcExchange::Append(args, Some(reply)) => self.handle_append_reply(from, &args, &reply),
            RpcExchange::Append(args, None) => self.handle_no_append_reply(from, &args),
        }
    }

    /// Queues the next batch of committed entries for the state machine. Does nothing until the
    /// state machine has received the previous batch.
    fn apply_next_batch(&mut self) {
        if self.applying_up_to.is_some() || self.last_applied == self.commit_index {
            return;
        }
        let first = self.last_applied + 1;
        let pending_count = (self.commit_index - self.last_applied) as usize;
        let entries =
            self.durable.entries_from(first).iter().take(pending_count.min(MAX_APPLY_BATCH));
        let messages: Vec<_> = (first..)
            .zip(entries)
            .map(|(index, entry)| ApplyMsg { index, command: entry.command.clone() })
            .collect();
        self.applying_up_to = messages.last().map(|message| message.index);
        self.actions.push(Action::Apply(messages));
    }

    fn answer(&mut self, answer: Answer) {
        self.actions.push(Action::Answer(answer));
    }

    /// Removes and returns the queued actions. If the persistent state has changed, the first
    /// action saves it.
    pub(crate) fn take_actions(&mut self) -> Vec<Action> {
        let save = self.durable.encode_if_changed().map(Action::Save);
        save.into_iter().chain(self.actions.drain(..)).collect()
    }

    /// Returns whether another request may be sent to `peer`. The limit prevents requests from
    /// piling up for a server that never replies.
    pub(crate) fn may_call(&self, peer: ServerId) -> bool {
        self.outstanding_calls[&peer] < MAX_OUTSTANDING_CALLS
    }

    pub(crate) fn send(&mut self, peer: ServerId, request: Request) {
        self.outstanding_calls.entry(peer).and_modify(|count| *count += 1);
        self.actions.push(Action::Send(peer, request));
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    pub(crate) fn majority(&self) -> usize {
        self.others.len().div_ceil(2) + 1
    }

    /// Restarts the election timer with a new random timeout (§5.2).
    pub(crate) fn restart_timer(&mut self) {
        self.next_election_at = self.now + self.rng.random_range(ELECTION_TIMEOUT);
    }
}
