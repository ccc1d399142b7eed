//! Implements the `Raft` trait on top of `Shell` and `Core`.

use std::sync::Arc;

use contracts::raft::{
    AppendEntriesReply, Command, Config, Raft, RequestVoteReply, SERVICE, Started, Term,
};
use labrpc::Service;
use rand::RngExt;

use crate::core::Core;
use crate::durable::DurableState;
use crate::message::{Answer, Event};
use crate::shell::Shell;

/// A Raft server. It converts each method call to an `Event`, and converts the resulting `Answer`
/// to the method's return value.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) shell: Arc<Shell>,
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let others = (0..peers.len()).filter(|id| *id != me).collect();
        let durable = DurableState::decode(&persister.load());
        let core = Core::new(me, others, durable, labrt::rand::rng().random());
        let (shell, batches) = Shell::new(core, persister, peers);
        shell.spawn_threads(batches, apply);
        Arc::new(Self { shell })
    }

    fn start(&self, command: Command) -> Option<Started> {
        match self.shell.handle_event(Event::Start(command)) {
            Some(Answer::Started(started)) => started,
            _ => None,
        }
    }

    fn state(&self) -> (Term, bool) {
        let state =
            self.shell.with_core(|raft_core| (raft_core.durable.term(), raft_core.is_leader()));
        state.unwrap_or_default()
    }

    fn kill(&self) {
        self.shell.kill();
    }

    /// Returns the RPC handlers. A killed server replies with term 0, so its peers ignore the
    /// reply.
    fn services(self: Arc<Self>) -> Vec<Service> {
        let voter = Arc::clone(&self.shell);
        let request_vote = move |args| match voter.handle_event(Event::RequestVote(args)) {
            Some(Answer::Vote(reply)) => reply,
            _ => RequestVoteReply { term: 0, vote_granted: false },
        };
        let append_entries = move |args| match self.shell.handle_event(Event::AppendEntries(args)) {
            Some(Answer::Append(reply)) => reply,
            _ => AppendEntriesReply { term: 0, success: false, next_index: 0 },
        };
        vec![
            Service::new(SERVICE)
                .method("RequestVote", request_vote)
                .method("AppendEntries", append_entries),
        ]
    }
}
