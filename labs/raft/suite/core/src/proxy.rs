//! Implements the Raft traits for a server that runs in a separate node process, by forwarding each
//! call to that process.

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

use crate::limits::MAX_CALL_TIME;
use crate::safety::Inspector;

/// Creates a Raft server from `submission`, either in this process or in a node process. Returns
/// `None` if the submission has no Raft.
pub(crate) fn create_server(submission: &Submission, config: Config) -> Option<RaftInstance> {
    if let Some(make) = submission.get::<Make>(Server::KIND) {
        return Some(make(config));
    }
    let Config { peers, me, persister, apply } = config;
    // Ignore send errors, because the receiver of the apply channel may have been dropped.
    let events = Events::new(move |message| _ = apply.send(message));
    let env = Env { peers, storage: persister, events };
    let server = submission.start_as::<Server>(0, &ServerName(me).to_string(), &me, env)?;
    // Use a borrowed handle for inspection, so that it does not keep the node process alive.
    let internals = server.has_feature(OPEN).then(|| Arc::new(Proxy::new(server.borrowed())) as _);
    let server = Arc::new(Proxy::new(server));
    Some(RaftInstance { raft: server.clone(), internals, process: Some(server) })
}

/// Creates a Raft server from `submission`, with a state machine that takes snapshots. Returns
/// `None` if the submission does not support snapshots.
pub(crate) fn create_compacting_server(
    submission: &Submission,
    init: (ServerId, Compaction),
    env: Env<Event>,
) -> Option<(RaftInstance, Inspector)> {
    let server =
        submission.start_as::<Compacting>(0, &ServerName(init.0).to_string(), &init, env)?;
    let borrowed = server.borrowed();
    let inspector = move || match borrowed.call(&Call::Inspect) {
        Answer::Inspected(state) => state,
        other => borrowed.unexpected(&other),
    };
    let server = Arc::new(Proxy::new(server));
    let instance = RaftInstance { raft: server.clone(), internals: None, process: Some(server) };
    Some((instance, Box::new(inspector)))
}

/// Builds a Raft server from `submission` with the given initial `state`, either in this process or
/// in a node process. Returns `None` if the submission does not support this.
pub fn build_with_state(submission: &Submission, state: State) -> Option<Box<dyn RaftInternals>> {
    if let Some(build) = submission.get::<Build>(Internals::KIND) {
        return Some(build(state));
    }
    let name = ServerName(state.me).to_string();
    Some(Box::new(Proxy::new(submission.start_as::<Internals>(
        0,
        &name,
        &state,
        Env::default(),
    )?)))
}

/// Forwards the methods of the Raft traits to a server in a node process.
struct Proxy<C> {
    server: Instance<C>,
    /// The newest log that the server has reported, with its version number. The log is cached so
    /// that the server only has to send the entries that have changed.
    cached_log: Lock<(u64, Arc<[Entry]>)>,
}

impl<C> Proxy<C> {
    fn new(server: Instance<C>) -> Self {
        Self { server, cached_log: Lock::default() }
    }
}

/// Sends `$call` to the server, and evaluates `$result` if the response matches `$answer`. Any
/// other response ends the run.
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
        unreachable!(
            "`make` must not be called on a proxy, because the server's own process creates the \
             Raft instance"
        )
    }

    fn start(&self, command: Command) -> Option<Started> {
        call!(self, Call::Start(command), Answer::Started(started) => started)
    }

    fn state(&self) -> (Term, bool) {
        call!(self, Call::Leads, Answer::Leads(term, is_leader) => (term, is_leader))
    }

    fn kill(&self) {
        // Ignore a timeout, because the test reports a slow `kill` call separately, and the process
        // exits in any case.
        match self.server.call_timeout(&Call::Kill, MAX_CALL_TIME.time() + Duration::from_secs(1)) {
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

    fn slow_down(&self, delay: Duration) -> bool {
        matches!(self.server.call(&Call::Pace(delay)), Answer::Done)
    }
}

impl<C: Contract<Call = Call, Answer = Answer>> RaftInternals for Proxy<C> {
    fn build(_state: State) -> Self {
        unreachable!(
            "`build` must not be called on a proxy, because the server's own process builds the \
             Raft instance"
        )
    }

    fn state(&self) -> State {
        let (cached_version, log) = self.cached_log.lock().clone();
        let (version, kept, state) = match self.server.call(&Call::State(cached_version)) {
            Answer::State { version, kept, state } => (version, kept, state),
            other => self.server.unexpected(&other),
        };
        let Some(unchanged) = log.get(..kept) else {
            let sent = log.len();
            self.server.contract_violated(&format!(
                "the server reported that its first {kept} log entries are unchanged, but it had \
                 reported only {sent} entries before"
            ));
        };
        let log = [unchanged, &state.log].concat();
        let mut cache = self.cached_log.lock();
        if version > cache.0 {
            *cache = (version, log.as_slice().into());
        }
        State { log, ..state }
    }

    fn election_timer(&self) -> Duration {
        call!(self, Call::Timer, Answer::Timer(remaining) => remaining)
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
