//! The rules of the protocol. [`Rules`] lists them, [`PAPER`] has the correct ones, and the other
//! modules ask for them. *Stored* is what is in the log; *saved* is what survives a crash.

use std::sync::Arc;

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, ApplyMsg, Command, Entry, LogIndex, Persister,
    RequestVoteArgs, RequestVoteReply, ServerId, Started, Term,
};
use labrt::channel::Sender;
use labrt::time::{Duration, Instant};
use rand::RngExt;

use crate::leader::Follower;
use crate::log::{Log, Position};
use crate::saved::Saved;
use crate::server::Server;
use crate::state::{Request, Role, State};

/// The rules that a server follows.
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own")]
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    // Elections (§5.1, §5.2, §5.4.1).
    /// Draws the election timeout, given the first one that this server drew.
    pub(crate) timeout: fn(Option<Duration>) -> Duration,
    /// What restarts the election timer.
    pub(crate) restarts_timer: fn(Heard) -> bool,
    /// Whether a server stands for election when its timer has run out.
    pub(crate) stands: fn(&State) -> bool,
    /// The term in which a server stands, given its own.
    pub(crate) next_term: fn(Term) -> Term,
    /// The votes with which an election begins.
    pub(crate) first_votes: fn(&State) -> Vec<ServerId>,
    /// How long until a candidate asks those again that have not answered.
    pub(crate) ask_again: Duration,
    /// Changes a ballot before it is sent.
    pub(crate) ballot: fn(RequestVoteArgs) -> RequestVoteArgs,
    /// Whether an answer is a vote.
    pub(crate) is_vote: fn(&RequestVoteReply) -> bool,
    /// Whether the votes of these servers elect a leader of so many.
    pub(crate) elects: fn(&[ServerId], usize) -> bool,
    /// Whether a candidate counts its votes before the first answer.
    pub(crate) counts_votes_at_once: bool,
    /// Whether a server may vote for a candidate, given its vote so far in this term.
    pub(crate) may_vote_for: fn(ServerId, Option<ServerId>) -> bool,
    /// Whether a candidate whose log ends at the first position may lead a server whose log ends at
    /// the second.
    pub(crate) is_up_to_date: fn(Position, Position) -> bool,

    // Terms (§5.1).
    /// Whether a server enters the later term that a message names.
    pub(crate) enters_term: fn(&State, Message) -> bool,
    /// The vote with which a server enters a later term, given its vote so far.
    pub(crate) vote_in_new_term: fn(Option<ServerId>) -> Option<ServerId>,
    /// Whether a request of this term, or the answer to one, still counts.
    pub(crate) is_current: fn(&State, Message, Term) -> bool,

    // Followers (§5.3).
    /// Makes a follower of a server that hears from the leader of its term.
    pub(crate) gives_way: fn(&mut State, &AppendEntriesArgs),
    /// Whether a server listens to the leader of its term.
    pub(crate) follows: fn(&State, &AppendEntriesArgs) -> bool,
    /// Whether a log has the entry that comes before the new ones.
    pub(crate) is_consistent: fn(&Log, &AppendEntriesArgs) -> bool,
    /// The next index that a refusal suggests, given the index and the term that were refused.
    pub(crate) hint: fn(&Log, LogIndex, Term) -> LogIndex,
    /// Stores the entries that follow an index.
    pub(crate) merge: fn(&mut Saved, LogIndex, Vec<Entry>),
    /// How far a follower commits, given the leader's commit index, the index of the last entry in
    /// the message, and that of the last entry in its own log.
    pub(crate) follows_commit: fn(LogIndex, LogIndex, LogIndex) -> LogIndex,

    // Leaders (§5.3, §5.4.2).
    /// Time between two heartbeats.
    pub(crate) heartbeat: Duration,
    /// Whether new entries leave at once, and not with the next heartbeat.
    pub(crate) sends_at_once: bool,
    /// A follower that has answered nothing for this long is sent no entries.
    pub(crate) silence: Duration,
    /// Calls to one server at a time.
    pub(crate) max_calls: u32,
    /// What a new leader believes of a follower, given what it believed before and the end of its
    /// own log.
    pub(crate) first_view: fn(&Follower, LogIndex, Instant) -> Follower,
    /// What a new leader does first: nothing.
    pub(crate) takes_over: fn(&mut State),
    /// The index after which a leader puts a new command, given the commit index.
    pub(crate) appends_behind: fn(&Log, LogIndex) -> LogIndex,
    /// Changes an AppendEntries before it is sent.
    pub(crate) outgoing_append: fn(&State, &Follower, AppendEntriesArgs) -> AppendEntriesArgs,
    /// Whether a heartbeat brings the entries again that nobody has acknowledged.
    pub(crate) repeats_entries: bool,
    /// What a leader learns from a success, given the end of its log.
    pub(crate) accepted: fn(&mut Follower, &AppendEntriesArgs, &AppendEntriesReply, LogIndex),
    /// What it learns from a refusal.
    pub(crate) refused: fn(&mut Follower, &AppendEntriesArgs, &AppendEntriesReply),
    /// How many of so many servers must hold an entry, the leader among them.
    pub(crate) quorum: fn(usize) -> usize,
    /// Whether a leader of the second term may commit an entry of the first by counting replicas.
    pub(crate) commits_by_replicas: fn(Term, Term) -> bool,
    /// Whether a leader looks what is committed before the first answer.
    pub(crate) counts_replicas_at_once: bool,
    /// The new commit index, given the old one and what is known to be committed.
    pub(crate) commit_index: fn(LogIndex, LogIndex) -> LogIndex,

    // What is saved (Figure 2, "Persistent state").
    /// When a change is saved.
    pub(crate) saves: fn(&State) -> Saving,
    /// Writes a state over the one that is saved: in one save.
    pub(crate) writes: fn(&Persister, &Saved),
    /// Changes the state that a server has loaded after a restart: not at all.
    pub(crate) after_loading: fn(&mut State),

    // The contract and the threads.
    /// What happens when a server has been made.
    pub(crate) made: fn(&Arc<Server>),
    /// `start`.
    pub(crate) start: fn(&Server, Command) -> Option<Started>,
    /// `state`.
    pub(crate) state: fn(&Server) -> (Term, bool),
    /// `kill`.
    pub(crate) kill: fn(&Server),
    /// Sends a request and handles the answer.
    pub(crate) send: fn(&Arc<Server>, ServerId, Request),
    /// What the sending thread does after each round: it sleeps until something is due.
    pub(crate) pause: fn(&Server),
    /// The thread that hands over what is committed.
    pub(crate) apply: fn(&Server, &Sender<ApplyMsg>),

    // For the servers in `collusion`, which share more than messages. The others do nothing here.
    /// Called before a server looks what is due.
    pub(crate) looks_around: fn(&mut State),
    /// Called after each step.
    pub(crate) shares: fn(&State),
}

/// The messages between servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    /// Of a candidate whose log ends there.
    RequestVote(Position),
    VoteReply,
    AppendEntries,
    AppendReply,
}

/// Events that may restart the election timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Heard {
    /// The server stands for election.
    Election,
    /// The current leader has sent something.
    Leader { entries: bool },
    /// A leader of an earlier term has.
    OldLeader,
    /// A candidate has asked for a vote.
    Candidate { granted: bool },
    /// A voter has answered.
    Answer,
}

/// When a change is saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Saving {
    /// Before anybody hears of it.
    Now,
    /// With the next step that saves.
    Later,
    /// Not by itself: it is forgotten that there was a change.
    Never,
}

/// The most calls to one server that wait for an answer.
pub(crate) const MAX_CALLS: u32 = 100;

/// The paper's rules.
pub(crate) const PAPER: Rules = Rules {
    timeout: |_| Duration::from_millis(labrt::rand::rng().random_range(350..=700)),
    restarts_timer: |heard| {
        use Heard::{Candidate, Election, Leader};
        matches!(heard, Election | Leader { .. } | Candidate { granted: true })
    },
    stands: |_| true,
    next_term: |term| term + 1,
    first_votes: |state| vec![state.me],
    ask_again: Duration::from_millis(100),
    ballot: |ballot| ballot,
    is_vote: |reply| reply.vote_granted,
    elects: |votes, servers| distinct(votes) > servers / 2,
    counts_votes_at_once: true,
    may_vote_for: |candidate, voted_for| voted_for.is_none_or(|earlier| earlier == candidate),
    is_up_to_date: |candidate, own| candidate >= own,

    enters_term: |_, _| true,
    vote_in_new_term: |_| None,
    is_current: |state, message, term| match message {
        Message::RequestVote(_) | Message::AppendEntries => term >= state.saved.term,
        Message::VoteReply => {
            term == state.saved.term && matches!(state.role, Role::Candidate { .. })
        }
        Message::AppendReply => term == state.saved.term && state.is_leader(),
    },

    gives_way: |state, _| state.follow(),
    follows: |_, _| true,
    is_consistent: |log, args| log.term_at(args.prev_log_index) == Some(args.prev_log_term),
    hint: |log, prev, _| log.hint(prev),
    merge: |saved, prev, entries| {
        let stored = saved.log.stored(prev, &entries);
        if stored < entries.len() as LogIndex {
            saved.replace_behind(prev + stored, entries.into_iter().skip(stored as usize));
        }
    },
    follows_commit: |leader_commit, last_new, _| leader_commit.min(last_new),

    heartbeat: Duration::from_millis(100),
    sends_at_once: true,
    silence: Duration::from_secs(1),
    max_calls: MAX_CALLS,
    first_view: |follower, last, now| Follower::new(follower.id, last + 1, 0, now),
    takes_over: |_| {},
    appends_behind: |log, _| log.last_index(),
    outgoing_append: |_, _, args| args,
    repeats_entries: true,
    accepted: |follower, args, _, _| follower.holds(end_of(args)),
    refused: |follower, args, reply| follower.lacks(args.prev_log_index, reply.next_index),
    quorum: |servers| servers / 2 + 1,
    commits_by_replicas: |entry, now| entry == now,
    counts_replicas_at_once: true,
    commit_index: LogIndex::max,

    saves: |_| Saving::Now,
    writes: |persister, saved| saved.write(persister),
    after_loading: |_| {},

    made: |_| {},
    start: |server, command| server.enter(|state| state.start(command)),
    state: |server| server.enter(|s| (s.saved.term, s.is_leader() && !s.killed)),
    kill: |server| server.enter(|state| state.killed = true),
    send: |server, peer, request| {
        server.spawn("request", move |server| server.exchange(peer, &request));
    },
    pause: Server::pause,
    apply: |server, apply| {
        while let Some(messages) = server.await_committed() {
            for message in messages {
                if apply.send(message).is_err() {
                    return;
                }
            }
        }
    },

    looks_around: |_| {},
    shares: |_| {},
};

/// How many servers these are.
pub(crate) fn distinct(servers: &[ServerId]) -> usize {
    let mut servers = servers.to_vec();
    servers.sort_unstable();
    servers.dedup();
    servers.len()
}

/// The last index that a message is about.
pub(crate) fn end_of(args: &AppendEntriesArgs) -> LogIndex {
    args.prev_log_index + args.entries.len() as LogIndex
}
