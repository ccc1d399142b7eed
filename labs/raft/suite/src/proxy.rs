//! A server in a node, behind the traits of a Raft.

use std::sync::Arc;

use labapi::{Contract, Env, Events, Instance, Submission};
use labkit::bookkeeping::Lock;
use labrpc::Service;
use labrt::time::Duration;
use labrt::waits::Thread;
use protocol::trace::ServerName;
use raft_api::compacting::{Compacting, Compaction, Event};
use raft_api::object::{Answer, Build, Call, Internals, Make, OPEN, Server};
use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Command, Config, Entry, Process, Raft, RaftInstance,
    RaftInternals, RequestVoteArgs, RequestVoteReply, ServerId, Started, State, Term,
};

use crate::limits::AT_ONCE;
use crate::safety::Inspector;

/// Makes a server of `submission`, wherever that lives.
pub(crate) fn make(submission: &Submission, config: Config) -> Option<RaftInstance> {
    if let Some(make) = submission.get::<Make>(Server::KIND) {
        return Some(make(config));
    }
    let Config { peers, me, persister, apply } = config;
    // Who reads them may have lost interest.
    let events = Events::new(move |message| _ = apply.send(message));
    let env = Env { peers, storage: persister, events };
    let server = submission.start::<Server>(&ServerName(me).to_string(), &me, env)?;
    // Who only looks keeps no node alive.
    let internals = server.has_feature(OPEN).then(|| Arc::new(Proxy::new(server.borrowed())) as _);
    let server = Arc::new(Proxy::new(server));
    Some(RaftInstance { raft: server.clone(), internals, process: Some(server) })
}

/// Makes a server of `submission` with a state machine that takes snapshots.
pub(crate) fn make_compacting(
    submission: &Submission,
    init: (ServerId, Compaction),
    env: Env<Event>,
) -> Option<(RaftInstance, Inspector)> {
    let server = submission.start::<Compacting>(&ServerName(init.0).to_string(), &init, env)?;
    let borrowed = server.borrowed();
    let inspector = move || match borrowed.call(&Call::Inspect) {
        Answer::Inspected(state) => state,
        other => borrowed.unexpected(&other),
    };
    let server = Arc::new(Proxy::new(server));
    let instance = RaftInstance { raft: server.clone(), internals: None, process: Some(server) };
    Some((instance, Box::new(inspector)))
}

/// Builds a server of `submission` in this state, wherever that lives.
pub(crate) fn build(submission: &Submission, state: State) -> Option<Box<dyn RaftInternals>> {
    if let Some(build) = submission.get::<Build>(Internals::KIND) {
        return Some(build(state));
    }
    let name = ServerName(state.me).to_string();
    Some(Box::new(Proxy::new(submission.start::<Internals>(&name, &state, Env::default())?)))
}

struct Proxy<C> {
    server: Instance<C>,
    /// The latest version of the log that the server has told.
    log: Lock<(u64, Arc<[Entry]>)>,
}

impl<C> Proxy<C> {
    fn new(server: Instance<C>) -> Self {
        Self { server, log: Lock::default() }
    }
}

/// Result of a call, if its answer is of the kind that belongs to the call; any other ends the run.
macro_rules! call {
    ($proxy:expr, $call:expr, $answer:pat => $result:expr) => {
        match $proxy.server.call(&$call) {
            $answer => $result,
            other => $proxy.server.unexpected(&other),
        }
    };
}

impl<C: Contract<Call = Call, Answer = Answer>> Raft for Proxy<C> {
    fn make(_config: Config) -> Arc<Self> {
        unreachable!("a node makes it")
    }

    fn start(&self, command: Command) -> Option<Started> {
        call!(self, Call::Start(command), Answer::Started(started) => started)
    }

    fn state(&self) -> (Term, bool) {
        call!(self, Call::Leads, Answer::Leads(term, leads) => (term, leads))
    }

    fn kill(&self) {
        // By then the driver has said that it is late, and the process ends in any case.
        match self.server.call_timeout(&Call::Kill, AT_ONCE.time() + Duration::from_secs(1)) {
            Some(Answer::Done) | None => {}
            Some(other) => self.server.unexpected(&other),
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.server.services()
    }

    fn separate_saves(&self, count: u32) {
        self.server.separate_saves(count);
    }
}

impl<C: Contract<Call = Call, Answer = Answer>> Process for Proxy<C> {
    fn threads(&self) -> Option<Vec<Thread>> {
        self.server.threads()
    }

    fn slow_down(&self, pace: Duration) -> bool {
        matches!(self.server.call(&Call::Pace(pace)), Answer::Done)
    }
}

impl<C: Contract<Call = Call, Answer = Answer>> RaftInternals for Proxy<C> {
    fn build(_state: State) -> Self {
        unreachable!("a node builds it")
    }

    fn state(&self) -> State {
        let (known, log) = self.log.lock().clone();
        let (version, kept, state) = match self.server.call(&Call::State(known)) {
            Answer::State { version, kept, state } => (version, kept, state),
            other => self.server.unexpected(&other),
        };
        let Some(kept) = log.get(..kept) else {
            let sent = log.len();
            self.server.contract_violated(&format!(
                "it refers to {kept} log entries, but has sent only {sent}"
            ));
        };
        let log = [kept, &state.log].concat();
        let mut latest = self.log.lock();
        if version > latest.0 {
            *latest = (version, log.as_slice().into());
        }
        State { log, ..state }
    }

    fn election_timer(&self) -> Duration {
        call!(self, Call::Timer, Answer::Timer(left) => left)
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        call!(self, Call::RequestVote(args), Answer::Vote(reply) => reply)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        call!(self, Call::AppendEntries(args), Answer::Append(reply) => reply)
    }

    fn start_election(&self) -> RequestVoteArgs {
        call!(self, Call::StartElection, Answer::Ballot(args) => args)
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        call!(self, Call::VoteReply(from, args, reply), Answer::Done => ());
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        call!(self, Call::AppendReply(from, args, reply), Answer::Done => ());
    }

    fn update_commit_index(&self) {
        call!(self, Call::Commit, Answer::Done => ());
    }
}
