//! Defines the replaceable rules of the protocol. [`Rules`] has one field per rule, and
//! [`PAPER_RULES`] contains the correct values. The other modules look up each decision in these
//! rules.
//!
//! In this crate, *stored* means that an entry is in the log, and *saved* means that state survives
//! a crash.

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
use crate::persistence::Saved;
use crate::server::Server;
use crate::state::{Request, Role, State};

/// The protocol rules that a server follows. A bug replaces some of these fields.
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own")]
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    // The following rules control elections (§5.1, §5.2, §5.4.1).
    /// Chooses an election timeout. The argument is the first timeout that this server chose, or
    /// `None` on the first call.
    pub(crate) election_timeout: fn(Option<Duration>) -> Duration,
    /// Returns whether an event restarts the election timer.
    pub(crate) restarts_timer: fn(TimerEvent) -> bool,
    /// Returns whether a server starts an election when its election timer expires.
    pub(crate) should_start_election: fn(&State) -> bool,
    /// Returns the term of a new election, given the server's current term.
    pub(crate) next_term: fn(Term) -> Term,
    /// Returns the votes that a candidate has at the start of an election.
    pub(crate) initial_votes: fn(&State) -> Vec<ServerId>,
    /// Time after which a candidate resends RequestVote to the servers that have not answered.
    pub(crate) vote_retry_interval: Duration,
    /// Modifies a RequestVote request before it is sent.
    pub(crate) outgoing_vote_request: fn(RequestVoteArgs) -> RequestVoteArgs,
    /// Returns whether a candidate counts a RequestVote reply as a vote.
    pub(crate) counts_as_vote: fn(&RequestVoteReply) -> bool,
    /// Returns whether the votes of the given servers win an election in a cluster of the given
    /// size.
    pub(crate) wins_election: fn(&[ServerId], usize) -> bool,
    /// Whether a candidate counts its votes as soon as the election starts, before any reply
    /// arrives.
    pub(crate) counts_votes_at_once: bool,
    /// Returns whether a server may vote for a candidate, given the server's existing vote in this
    /// term.
    pub(crate) may_vote_for: fn(ServerId, Option<ServerId>) -> bool,
    /// Returns whether a candidate's log is up to date enough for a vote. The arguments are the
    /// last positions of the candidate's log and of the voter's log.
    pub(crate) is_up_to_date: fn(Position, Position) -> bool,

    // The following rules control how a server handles the term of a message (§5.1).
    /// Returns whether a server adopts the term of a message when that term is higher than the
    /// server's term.
    pub(crate) adopts_higher_term: fn(&State, MessageKind) -> bool,
    /// Returns a server's vote after it enters a higher term, given its previous vote.
    pub(crate) vote_in_new_term: fn(Option<ServerId>) -> Option<ServerId>,
    /// Returns whether a server processes a request with the given term, or the reply to such a
    /// request. `false` means that the message is stale.
    pub(crate) is_current: fn(&State, MessageKind, Term) -> bool,

    // The following rules control how a follower handles AppendEntries (§5.3).
    /// Turns a server into a follower when it receives AppendEntries from the leader of its current
    /// term.
    pub(crate) step_down_for_leader: fn(&mut State, &AppendEntriesArgs),
    /// Returns whether a server accepts the sender of an AppendEntries as the leader of its current
    /// term.
    pub(crate) accepts_leader: fn(&State, &AppendEntriesArgs) -> bool,
    /// Returns whether the log contains the entry that precedes the entries of an AppendEntries
    /// request.
    pub(crate) is_consistent: fn(&Log, &AppendEntriesArgs) -> bool,
    /// Returns the next index that a follower suggests when it refuses a request. The arguments are
    /// the follower's log and the request's `prev_log_index` and `prev_log_term`.
    pub(crate) conflict_hint: fn(&Log, LogIndex, Term) -> LogIndex,
    /// Merges the entries of an AppendEntries request into the log, after the given index.
    pub(crate) merge_entries: fn(&mut Saved, LogIndex, Vec<Entry>),
    /// Returns the index up to which a follower commits. The arguments are the leader's commit
    /// index, the last index of the request, and the last index of the follower's log.
    pub(crate) follower_commit_index: fn(LogIndex, LogIndex, LogIndex) -> LogIndex,

    // The following rules control how a leader replicates and commits entries (§5.3, §5.4.2).
    /// Time between two heartbeats.
    pub(crate) heartbeat_interval: Duration,
    /// Whether a leader sends new entries immediately, instead of with the next heartbeat.
    pub(crate) sends_at_once: bool,
    /// Time without a reply after which a leader sends a follower only heartbeats, and no entries.
    pub(crate) silence_timeout: Duration,
    /// Maximum number of unanswered calls from a leader to one follower.
    pub(crate) max_calls: u32,
    /// Returns a new leader's initial replication state for a follower. The arguments are the
    /// previous state, the last index of the leader's log, and the current time.
    pub(crate) initial_follower_state: fn(&Follower, LogIndex, Instant) -> Follower,
    /// Hook that runs when a server becomes leader. The correct rule does nothing.
    pub(crate) on_elected: fn(&mut State),
    /// Returns the index after which a leader inserts a new command, given its log and its commit
    /// index.
    pub(crate) append_after_index: fn(&Log, LogIndex) -> LogIndex,
    /// Modifies an AppendEntries request before it is sent.
    pub(crate) outgoing_append: fn(&State, &Follower, AppendEntriesArgs) -> AppendEntriesArgs,
    /// Whether a leader resends unacknowledged entries with each heartbeat.
    pub(crate) resends_entries: bool,
    /// Updates a leader's state for a follower after a successful AppendEntries. The last argument
    /// is the last index of the leader's log.
    pub(crate) on_append_accepted:
        fn(&mut Follower, &AppendEntriesArgs, &AppendEntriesReply, LogIndex),
    /// Updates a leader's state for a follower that has refused an AppendEntries.
    pub(crate) on_append_refused: fn(&mut Follower, &AppendEntriesArgs, &AppendEntriesReply),
    /// Returns how many servers, including the leader, must store an entry before it is committed.
    /// The argument is the cluster size.
    pub(crate) quorum: fn(usize) -> usize,
    /// Returns whether a leader may commit an entry by counting replicas. The arguments are the
    /// entry's term and the leader's term.
    pub(crate) commits_by_replicas: fn(Term, Term) -> bool,
    /// Whether a leader tries to advance its commit index as soon as it appends a command, before
    /// any reply arrives.
    pub(crate) counts_replicas_at_once: bool,
    /// Returns the new commit index, given the old commit index and an index that is known to be
    /// committed.
    pub(crate) next_commit_index: fn(LogIndex, LogIndex) -> LogIndex,

    // The following rules control how state is persisted (Figure 2, "Persistent state").
    /// Returns when the changes of the current step are persisted.
    pub(crate) save_timing: fn(&State) -> SaveTiming,
    /// Writes the persistent state, and replaces the previously saved state. The correct rule uses
    /// a single write.
    pub(crate) write_state: fn(&Persister, &Saved),
    /// Modifies the state that a server has loaded after a restart. The correct rule does nothing.
    pub(crate) after_loading: fn(&mut State),

    // The following rules implement the methods of the `Raft` trait and the server's threads.
    /// Hook that runs at the end of `Raft::make`, after the server's threads have been spawned.
    pub(crate) on_created: fn(&Arc<Server>),
    /// The implementation of `Raft::start`.
    pub(crate) start: fn(&Server, Command) -> Option<Started>,
    /// The implementation of `Raft::state`.
    pub(crate) state: fn(&Server) -> (Term, bool),
    /// The implementation of `Raft::kill`.
    pub(crate) kill: fn(&Server),
    /// Sends a request to a peer, and handles the reply.
    pub(crate) send: fn(&Arc<Server>, ServerId, Request),
    /// Runs in the sender thread after each batch of requests. The correct rule sleeps until the
    /// next request or election timeout is due.
    pub(crate) pause: fn(&Server),
    /// The body of the applier thread, which sends committed entries to the state machine.
    pub(crate) apply: fn(&Server, &Sender<ApplyMsg>),

    // The following hooks are mainly for the servers in `collusion`, which share memory or files.
    // The correct rules do nothing in these hooks.
    /// Hook that runs before a server checks which requests are due.
    pub(crate) before_tick: fn(&mut State),
    /// Hook that runs at the end of each step, while the server's lock is still held.
    pub(crate) after_step: fn(&State),
}

/// The kind of a message between servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageKind {
    /// A RequestVote request, with the last position of the candidate's log.
    RequestVote(Position),
    VoteReply,
    AppendEntries,
    AppendReply,
}

/// Events that may restart the election timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimerEvent {
    /// The server starts an election.
    ElectionStarted,
    /// The server receives AppendEntries from the current leader.
    LeaderAppend { has_entries: bool },
    /// The server receives AppendEntries from the leader of an earlier term.
    StaleAppend,
    /// The server receives RequestVote from a candidate.
    VoteRequest { granted: bool },
    /// The server receives a reply to its RequestVote.
    VoteReply,
}

/// When a change to the persistent state is written to the `Persister`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SaveTiming {
    /// The change is saved immediately, before any other server or client can see it.
    Now,
    /// The change stays marked as unsaved. It is saved together with the next step whose timing is
    /// `Now`.
    Later,
    /// The state is marked as unchanged without being saved. The change is persisted only if a
    /// later change causes a save.
    Never,
}

/// Maximum number of unanswered calls to one server.
pub(crate) const MAX_CALLS: u32 = 100;

/// The correct rules, as the Raft paper specifies them.
pub(crate) const PAPER_RULES: Rules = Rules {
    election_timeout: |_| Duration::from_millis(labrt::rand::rng().random_range(350..=700)),
    restarts_timer: |event| {
        use TimerEvent::{ElectionStarted, LeaderAppend, VoteRequest};
        matches!(event, ElectionStarted | LeaderAppend { .. } | VoteRequest { granted: true })
    },
    should_start_election: |_| true,
    next_term: |term| term + 1,
    initial_votes: |state| vec![state.me],
    vote_retry_interval: Duration::from_millis(100),
    outgoing_vote_request: |ballot| ballot,
    counts_as_vote: |reply| reply.vote_granted,
    wins_election: |votes, servers| count_distinct(votes) > servers / 2,
    counts_votes_at_once: true,
    may_vote_for: |candidate, voted_for| voted_for.is_none_or(|earlier| earlier == candidate),
    is_up_to_date: |candidate, voter| candidate >= voter,

    adopts_higher_term: |_, _| true,
    vote_in_new_term: |_| None,
    is_current: |state, message, term| match message {
        MessageKind::RequestVote(_) | MessageKind::AppendEntries => term >= state.persistent.term,
        MessageKind::VoteReply => {
            term == state.persistent.term && matches!(state.role, Role::Candidate { .. })
        }
        MessageKind::AppendReply => term == state.persistent.term && state.is_leader(),
    },

    step_down_for_leader: |state, _| state.become_follower(),
    accepts_leader: |_, _| true,
    is_consistent: |log, args| log.term_at(args.prev_log_index) == Some(args.prev_log_term),
    conflict_hint: |log, prev, _| log.conflict_hint(prev),
    merge_entries: |saved, prev, entries| {
        let matching = saved.log.count_matching(prev, &entries);
        if matching < entries.len() as LogIndex {
            saved.replace_after(prev + matching, entries.into_iter().skip(matching as usize));
        }
    },
    follower_commit_index: |leader_commit, last_new, _| leader_commit.min(last_new),

    heartbeat_interval: Duration::from_millis(100),
    sends_at_once: true,
    silence_timeout: Duration::from_secs(1),
    max_calls: MAX_CALLS,
    initial_follower_state: |follower, last, now| Follower::new(follower.id, last + 1, 0, now),
    on_elected: |_| {},
    append_after_index: |log, _| log.last_index(),
    outgoing_append: |_, _, args| args,
    resends_entries: true,
    on_append_accepted: |follower, args, _, _| follower.record_match(last_index_of(args)),
    on_append_refused: |follower, args, reply| {
        follower.record_mismatch(args.prev_log_index, reply.next_index);
    },
    quorum: |servers| servers / 2 + 1,
    commits_by_replicas: |entry_term, current_term| entry_term == current_term,
    counts_replicas_at_once: true,
    next_commit_index: LogIndex::max,

    save_timing: |_| SaveTiming::Now,
    write_state: |persister, saved| saved.write(persister),
    after_loading: |_| {},

    on_created: |_| {},
    start: |server, command| server.with_state(|state| state.start(command)),
    state: |server| {
        server.with_state(|state| (state.persistent.term, state.is_leader() && !state.killed))
    },
    kill: |server| server.with_state(|state| state.killed = true),
    send: |server, peer, request| {
        server.spawn("request", move |server| server.call_and_handle(peer, &request));
    },
    pause: Server::sleep_until_due,
    apply: |server, apply| {
        while let Some(messages) = server.await_committed() {
            for message in messages {
                if apply.send(message).is_err() {
                    return;
                }
            }
        }
    },

    before_tick: |_| {},
    after_step: |_| {},
};

/// Returns the number of distinct IDs in `servers`.
pub(crate) fn count_distinct(servers: &[ServerId]) -> usize {
    let mut servers = servers.to_vec();
    servers.sort_unstable();
    servers.dedup();
    servers.len()
}

/// Returns the index of the last entry in an AppendEntries request, or `prev_log_index` if the
/// request has no entries.
pub(crate) fn last_index_of(args: &AppendEntriesArgs) -> LogIndex {
    args.prev_log_index + args.entries.len() as LogIndex
}
