//! The stand-in for a Raft server.

use std::sync::Arc;

use ::node::threads::received;
use contracts::RaftInstance;
use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Config, Raft, RaftInternals, RequestVoteArgs,
    RequestVoteReply, ServerId, Started, State, Term,
};
use contracts::submission::Process;
use labrpc::Service;
use labrt::time::Duration;
use labrt::waits::Thread;
use node_protocol::{Call, Object, Value};
use trace_events::ServerName;

use super::Nodes;
use super::node::{Connections, Node, Ready};
use super::stand_in::{Ends, comes_to, missing};

/// Nobody waits longer for a server that does not return from `kill`: by then the driver has said
/// so, and the process ends in any case.
const AT_MOST: Duration = Duration::from_secs(2);

/// A server in a node.
struct Remote {
    node: Arc<Node>,
    ready: Ready,
    _ends: Ends,
}

/// A server in a node, from inside.
struct InternalsProxy {
    node: Arc<Node>,
    /// None where somebody else has the server: who only looks keeps no node alive.
    _ends: Option<Ends>,
}

/// Makes a server in a node of its own.
pub(super) fn make(nodes: &Arc<Nodes>, config: Config) -> RaftInstance {
    let Config { peers, me, persister, apply } = config;
    let saved = persister.load().to_vec();
    let object = Object::Server { me, servers: peers.len(), saved };
    let (persister, apply) = (Some(persister), Some(apply));
    let connections = Connections { peers, persister, apply, ..Connections::default() };
    let node = Node::begin(nodes, &ServerName(me).to_string().into(), object, connections);
    let ready = node.ready().unwrap_or_else(|| missing());
    let internals = ready.open.then(|| {
        let inside = InternalsProxy { node: Arc::clone(&node), _ends: None };
        Arc::new(inside) as Arc<dyn RaftInternals>
    });
    let server = Arc::new(Remote { _ends: Ends::of(&node), node, ready });
    RaftInstance { raft: server.clone(), internals, process: Some(server) }
}

/// Builds a bare server in a node of its own.
pub(super) fn build(nodes: &Arc<Nodes>, state: State) -> Box<dyn RaftInternals> {
    let name = ServerName(state.me).to_string().into();
    let node = Node::begin(nodes, &name, Object::Bare(state), Connections::default());
    node.ready().unwrap_or_else(|| missing());
    Box::new(InternalsProxy { _ends: Some(Ends::of(&node)), node })
}

impl Raft for Remote {
    fn make(_config: Config) -> Arc<Self> {
        unreachable!("a node makes it")
    }

    fn start(&self, command: Command) -> Option<Started> {
        comes_to!(self.node, Call::Start(command), Value::Started(started) => started)
    }

    fn state(&self) -> (Term, bool) {
        comes_to!(self.node, Call::Leads, Value::Leads(term, leads) => (term, leads))
    }

    fn kill(&self) {
        match self.node.call_for(Call::Kill, AT_MOST) {
            Some(Value::Done) | None => {}
            Some(other) => self.node.broke(&format!("a call was answered by {other:?}")),
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let service = |full: &String| {
            let (name, method) = full.split_once('.').unwrap_or(("", full));
            let (node, full) = (Arc::clone(&self.node), full.clone());
            Service::new(name).relayed(method, move |body| node.request(&full, body))
        };
        self.ready.methods.iter().map(service).collect()
    }

    fn separate_saves(&self, count: u32) {
        self.node.tell(Call::SeparateSaves(count));
    }
}

impl Process for Remote {
    fn threads(&self) -> Option<Vec<Thread>> {
        match self.node.call(Call::Threads) {
            Value::Threads(threads) => Some(received(threads)),
            _ => None,
        }
    }

    fn slow_down(&self, pace: Duration) -> bool {
        let pace = u64::try_from(pace.as_nanos()).unwrap_or(u64::MAX);
        self.node.call(Call::Pace(pace)) == Value::Done
    }
}

impl RaftInternals for InternalsProxy {
    fn build(_state: State) -> Self {
        unreachable!("a node builds it")
    }

    fn state(&self) -> State {
        comes_to!(self.node, Call::State, Value::State { state, .. } => state)
    }

    fn election_timer(&self) -> Duration {
        comes_to!(self.node, Call::Timer, Value::Timer(left) => Duration::from_nanos(left))
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        comes_to!(self.node, Call::RequestVote(args), Value::Vote(reply) => reply)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        comes_to!(self.node, Call::AppendEntries(args), Value::Append(reply) => reply)
    }

    fn start_election(&self) -> RequestVoteArgs {
        comes_to!(self.node, Call::StartElection, Value::Ballot(args) => args)
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        comes_to!(self.node, Call::VoteReply(from, args, reply), Value::Done => ());
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        comes_to!(self.node, Call::AppendReply(from, args, reply), Value::Done => ());
    }

    fn update_commit_index(&self) {
        comes_to!(self.node, Call::Commit, Value::Done => ());
    }
}
