//! Objects that a node hosts, and the calls that they take.

use serde::{Deserialize, Serialize};

use crate::bank::{self, BankError};
use crate::weather::{Function, Solution, WeatherReport};
use crate::{
    AppendEntriesArgs, AppendEntriesReply, Command, RequestVoteArgs, RequestVoteReply, ServerId,
    Started, State, Term, Thread,
};

/// The object that a node hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Object {
    /// One life of one server of a Raft cluster, which talks to its peers.
    Server {
        /// The server's number.
        me: ServerId,
        /// Size of the cluster, itself included.
        servers: usize,
        /// Data that the life before it had saved when it crashed; empty on the first start.
        #[serde(with = "serde_bytes")]
        saved: Vec<u8>,
    },
    /// One Raft server in a given state, without peers or threads of its own.
    Bare(State),
    /// A bank without accounts.
    Bank,
    /// A weather aggregator, which does not run yet.
    Aggregator {
        /// Which of the submission's two aggregators.
        solution: Solution,
        /// How many stations there are.
        k: usize,
        /// Virtual nanoseconds from one report to the next.
        period: u64,
    },
}

/// A call into the object that a node hosts. Calls that come at the same time overlap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Asks for agreement on a command. Answered by [`Value::Started`].
    Start(Command),
    /// The current term, and whether the server believes to lead it. Answered by [`Value::Leads`].
    Leads,
    /// The server is no longer needed. Answered by [`Value::Done`].
    Kill,
    /// The whole state. Answered by [`Value::State`].
    State,
    /// How long until the election timer runs out. Answered by [`Value::Timer`].
    Timer,
    /// An incoming RequestVote. Answered by [`Value::Vote`].
    RequestVote(RequestVoteArgs),
    /// An incoming AppendEntries. Answered by [`Value::Append`].
    AppendEntries(AppendEntriesArgs),
    /// The election timer has run out. Answered by [`Value::Ballot`].
    StartElection,
    /// A reply to a RequestVote, from this server. Answered by [`Value::Done`].
    VoteReply(ServerId, RequestVoteArgs, RequestVoteReply),
    /// A reply to an AppendEntries, from this server. Answered by [`Value::Done`].
    AppendReply(ServerId, AppendEntriesArgs, AppendEntriesReply),
    /// Look whether more is committed by now. Answered by [`Value::Done`].
    Commit,
    /// From now on the state machine takes so many nanoseconds for a command before it reads the
    /// next. Answered by [`Value::Done`].
    Pace(u64),
    /// The threads that the object has started and that still live. Answered by [`Value::Threads`],
    /// or [`Value::Declined`] where they are not known.
    Threads,
    /// An operation of a bank. Answered by [`Value::Bank`].
    Bank(bank::Call),
    /// The same, paused at its point of choice of this number, counted from 0: a moment at which
    /// another thread may run. Answered like it when it has ended, which is after [`Call::Resume`]
    /// if it comes so far; or by [`Value::Declined`], and then nothing was done.
    BankPaused(bank::Call, u64),
    /// Where an operation is paused. Answered by [`Value::Place`].
    PausedAt,
    /// The operation that is paused goes on. Answered by [`Value::Done`].
    Resume,
    /// Runs the aggregator. Answered by [`Value::Done`] when it has returned.
    Aggregate,
    /// Takes the aggregator's next report, if there is one within so many nanoseconds; the
    /// aggregator waits for somebody who takes it. Answered by [`Value::Report`].
    NextReport(u64),
    /// The aggregator is to return. Answered by [`Value::Done`], without waiting for it.
    Quit,
    /// Where a thread of the aggregator has first taken a lock. Answered by [`Value::Place`], or
    /// [`Value::Declined`] where that is not known.
    LockedAt,
    /// Where the aggregator is to be found. Answered by [`Value::Function`].
    Function,
    /// Each of the next so many saves is reported, even if a later one follows in the same turn.
    /// Answered by [`Value::Done`].
    SeparateSaves(u32),
}

/// The answer to a [`Call`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Value {
    /// Nothing but that it is over.
    Done,
    /// Where the command will stand; none when the server does not lead.
    Started(Option<Started>),
    /// The term, and whether the server leads it.
    Leads(Term, bool),
    /// The whole state, but for the log that of the last such answer of this life.
    State {
        /// How many entries at the beginning of the log are the same as then; 0 is always right.
        kept: u64,
        /// The state, with the other entries only.
        state: State,
    },
    /// Nanoseconds until the election timer runs out; 0 when it has.
    Timer(u64),
    /// The answer to a RequestVote.
    Vote(RequestVoteReply),
    /// The answer to an AppendEntries.
    Append(AppendEntriesReply),
    /// The ballot that a candidate sends to every other server.
    Ballot(RequestVoteArgs),
    /// The living threads, and what each is doing.
    Threads(Vec<Thread>),
    /// The node cannot do that, so nothing is learned. Never a failure.
    Declined,
    /// Outcome of an operation of a bank.
    Bank {
        /// The operation's answer, or why there is none.
        answer: Result<bank::Answer, BankError>,
        /// How many lines the node has logged meanwhile; none where that is not known.
        logged: Option<u64>,
    },
    /// A place in the source, if there is one.
    Place(Option<String>),
    /// An aggregator's report; none when nothing came in time, or nothing will come any more.
    Report(Option<WeatherReport>),
    /// Where a function is to be found.
    Function(Function),
}
