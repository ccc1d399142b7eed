//! Implements the `Raft` trait by sending events to the event loop.

use std::sync::Arc;

use contracts::raft::{
    AppendEntriesReply, Command, Config, Raft, RequestVoteReply, SERVICE, Started, Term,
};
use labrpc::Service;
use labrt::channel::{Sender, bounded, unbounded};
use labrt::thread;

use crate::applier;
use crate::calls::RpcClient;
use crate::event::Event;
use crate::node::Node;
use crate::stable::PersistentState;

/// A Raft server. This type is a handle to the thread that runs the event loop.
#[derive(Debug)]
pub(crate) struct Server {
    inbox: Sender<Event>,
}

impl Server {
    /// Sends an event to the event loop and waits for the response. Returns `None` if the loop has
    /// exited.
    ///
    /// The loop never blocks on another thread, so the response arrives without delay.
    fn send_and_wait<T>(&self, make_event: impl FnOnce(Sender<T>) -> Event) -> Option<T> {
        let (reply_sender, reply_receiver) = bounded(1);
        self.inbox.send(make_event(reply_sender)).ok()?;
        reply_receiver.recv().ok()
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let (inbox, events) = unbounded();
        let batches = applier::spawn_applier(apply, inbox.clone());
        let calls = RpcClient::new(peers, inbox.clone());
        let node = Node::new(me, PersistentState::load(persister), calls, batches);
        thread::Builder::new().name("loop").spawn(move || node.run(&events));
        Arc::new(Self { inbox })
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.send_and_wait(|sender| Event::Start(command, sender)).flatten()
    }

    fn state(&self) -> (Term, bool) {
        self.send_and_wait(Event::GetState).unwrap_or_default()
    }

    fn kill(&self) {
        // Ignore the error, which only means that the server has already been killed.
        let _ = self.inbox.send(Event::Kill);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        /// The term in the replies of a killed server. Peers ignore a reply with this term.
        const KILLED_TERM: Term = 0;
        let voter = Arc::clone(&self);
        let request_vote = move |args| {
            let reply = voter.send_and_wait(|sender| Event::RequestVote(args, sender));
            reply.unwrap_or(RequestVoteReply { term: KILLED_TERM, vote_granted: false })
        };
        let append_entries = move |args| {
            let reply = self.send_and_wait(|sender| Event::AppendEntries(args, sender));
            reply.unwrap_or(AppendEntriesReply { term: KILLED_TERM, success: false, next_index: 0 })
        };
        vec![
            Service::new(SERVICE)
                .method("RequestVote", request_vote)
                .method("AppendEntries", append_entries),
        ]
    }
}
