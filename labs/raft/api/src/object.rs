//! A server as an object that a node can host. Solutions need nothing of this.

#![allow(clippy::disallowed_types, reason = "a host's own locks are no points of choice")]

use std::borrow::Cow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use labapi::{Contract, Env, Events, Object, Submission};
use labrpc::Service;
use labrpc::describe::Filter;
use labrt::channel::{self, Receiver};
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::{
    AppendEntriesArgs, AppendEntriesReply, ApplyMsg, Command, Compacted, Config, Entry,
    RaftInstance, RaftInternals, RequestVoteArgs, RequestVoteReply, ServerId, Started, State, Term,
    needs_description,
};

/// Makes a server.
pub type Make = Arc<dyn Fn(Config) -> RaftInstance + Send + Sync>;
/// Builds a server in a given state, without peers or threads.
pub type Build = Arc<dyn Fn(State) -> Box<dyn RaftInternals> + Send + Sync>;

/// The feature of a [`Server`] that answers the calls which look inside.
pub const OPEN: &str = "open";

/// The contract of one life of one server.
#[derive(Debug)]
pub struct Server;

impl Contract for Server {
    const KIND: &'static str = "raft";
    const IS_ENCODING_TESTED: bool = true;
    const DESCRIBED: Filter = needs_description;
    type Init = ServerId;
    type Call = Call;
    type Answer = Answer;
    type Event = ApplyMsg;

    fn thread(call: &Call) -> Option<Cow<'static, str>> {
        Some(Cow::Borrowed(match call {
            Call::Start(_) => "start",
            Call::Leads => "state",
            Call::Kill => "kill",
            Call::Pace(_) => return None,
            _ => "internals",
        }))
    }
}

/// The contract of a server in a given state, which only answers the calls that look inside.
#[derive(Debug)]
pub struct Internals;

impl Contract for Internals {
    const KIND: &'static str = "raft-internals";
    const IS_ENCODING_TESTED: bool = true;
    type Init = State;
    type Call = Call;
    type Answer = Answer;
    type Event = ();

    fn thread(_call: &Call) -> Option<Cow<'static, str>> {
        None
    }
}

/// A method of [`Raft`](crate::Raft) or [`RaftInternals`], with its arguments.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the traits say what each does")]
pub enum Call {
    Start(Command),
    Leads,
    Kill,
    /// The whole state, for a caller that has this version of the log.
    State(u64),
    Timer,
    RequestVote(RequestVoteArgs),
    AppendEntries(AppendEntriesArgs),
    StartElection,
    VoteReply(ServerId, RequestVoteArgs, RequestVoteReply),
    AppendReply(ServerId, AppendEntriesArgs, AppendEntriesReply),
    Commit,
    /// From now on the state machine takes so long for a command before it reads the next.
    Pace(Duration),
    Inspect,
}

/// The result of a call.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the traits say what each is")]
pub enum Answer {
    Done,
    Started(Option<Started>),
    Leads(Term, bool),
    /// The state, without the first `kept` entries of its log: the caller has those.
    State {
        version: u64,
        kept: usize,
        state: State,
    },
    Timer(Duration),
    Vote(RequestVoteReply),
    Append(AppendEntriesReply),
    Ballot(RequestVoteArgs),
    Inspected(Option<Compacted>),
    /// The server does not take that call.
    Declined,
}

/// Adds a Raft to `submission`. A suite in the same process calls `make` directly, which is faster.
pub fn implement(submission: Submission, make: Make) -> Submission {
    let submission = submission.provide(Server::KIND, Arc::clone(&make));
    submission.implement::<Server, _>(move |me, Env { peers, storage, events }| {
        let (apply, applied) = channel::bounded(0);
        let instance = make(Config { peers, me, persister: storage, apply });
        let inside = instance.internals.clone().map(Inside::new);
        Arc::new(Running { instance, inside, applied, events, pace_ns: AtomicU64::new(0) })
    })
}

/// Adds Raft's internals to `submission`.
pub fn implement_internals(submission: Submission, build: Build) -> Submission {
    let submission = submission.provide(Internals::KIND, Arc::clone(&build));
    submission.implement::<Internals, _>(move |state, _| Arc::new(Inside::new(build(state).into())))
}

struct Running {
    instance: RaftInstance,
    inside: Option<Inside>,
    applied: Receiver<ApplyMsg>,
    events: Events<ApplyMsg>,
    pace_ns: AtomicU64,
}

impl Object<Server> for Running {
    fn call(&self, call: Call) -> Answer {
        let raft = &self.instance.raft;
        match call {
            Call::Start(command) => return Answer::Started(raft.start(command)),
            Call::Leads => {
                let (term, leads) = raft.state();
                return Answer::Leads(term, leads);
            }
            Call::Kill => raft.kill(),
            Call::Pace(pace) => self.pace_ns.store(pace.as_nanos() as u64, Ordering::Relaxed),
            call => return self.inside.as_ref().map_or(Answer::Declined, |it| it.call(call)),
        }
        Answer::Done
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        Arc::clone(&self.instance.raft).services()
    }

    fn features(&self) -> Vec<String> {
        self.inside.iter().map(|_| OPEN.to_owned()).collect()
    }

    fn ready(self: Arc<Self>) {
        Builder::new().name("state machine").spawn(move || {
            while let Ok(message) = self.applied.recv() {
                self.events.emit(message);
                let pace_ns = self.pace_ns.load(Ordering::Relaxed);
                if pace_ns > 0 {
                    thread::sleep(Duration::from_nanos(pace_ns));
                }
            }
        });
    }
}

struct Inside {
    server: Arc<dyn RaftInternals>,
    told: Mutex<ToldLog>,
}

impl Inside {
    fn new(server: Arc<dyn RaftInternals>) -> Self {
        Self { server, told: Mutex::default() }
    }
}

impl Object<Internals> for Inside {
    fn call(&self, call: Call) -> Answer {
        let server = &self.server;
        match call {
            Call::State(known) => {
                let state = server.state();
                return self.told.lock().unwrap_or_else(PoisonError::into_inner).tell(state, known);
            }
            Call::Timer => return Answer::Timer(server.election_timer()),
            Call::RequestVote(args) => return Answer::Vote(server.request_vote(args)),
            Call::AppendEntries(args) => return Answer::Append(server.append_entries(args)),
            Call::StartElection => return Answer::Ballot(server.start_election()),
            Call::VoteReply(from, args, reply) => server.handle_vote_reply(from, args, reply),
            Call::AppendReply(from, args, reply) => server.handle_append_reply(from, args, reply),
            Call::Commit => server.update_commit_index(),
            Call::Start(_) | Call::Leads | Call::Kill | Call::Pace(_) | Call::Inspect => {
                return Answer::Declined;
            }
        }
        Answer::Done
    }
}

/// The log as it was last told. Checkers ask after every message, so only what differs is sent.
#[derive(Default)]
struct ToldLog {
    version: u64,
    /// Each entry with the version since which it stands there; these never fall.
    entries: Vec<(u64, Entry)>,
}

impl ToldLog {
    fn tell(&mut self, mut state: State, known: u64) -> Answer {
        let pairs = self.entries.iter().zip(&state.log);
        let same = pairs.take_while(|((_, told), entry)| told == *entry).count();
        self.entries.truncate(same);
        self.version += u64::from(same < state.log.len());
        self.entries.extend(state.log[same..].iter().map(|entry| (self.version, entry.clone())));
        let kept = self.entries.partition_point(|(since, _)| *since <= known);
        state.log.drain(..kept);
        Answer::State { version: self.version, kept, state }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_types_of_the_contracts_survive_their_encoding() {
        assert_eq!(labapi::faulty_type::<Server>(), None);
        assert_eq!(labapi::faulty_type::<Internals>(), None);
    }
}
