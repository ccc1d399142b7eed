//! The methods that clients and peers call on a server.

use std::sync::Arc;

use contracts::raft::{Command, Config, Raft, SERVICE, Started, Term};
use labrpc::Service;
use labrt::channel::{self, Sender};
use labrt::sync::Mutex;
use labrt::thread;

use crate::applier::run_applier;
use crate::event::Event;
use crate::node::Node;
use crate::peers::Peers;
use crate::wire::{EncodedMessage, METHOD_NAME, decode_message, encode_message};

/// A Raft server. This type is a handle to the thread that runs the event loop.
#[derive(Debug)]
pub struct Server {
    inbox: Sender<Event>,
    /// The current term, and whether this server is the leader.
    status: Arc<Mutex<(Term, bool)>>,
}

impl Server {
    /// Sends an event to the event loop and waits for the response. Returns `None` if the server
    /// has been killed.
    fn send_and_wait<T>(&self, make_event: impl FnOnce(Sender<T>) -> Event) -> Option<T> {
        let (reply_sender, reply_receiver) = channel::bounded(1);
        self.inbox.send(make_event(reply_sender)).ok()?;
        reply_receiver.recv().ok()
    }

    /// Handles an encoded message from another server, and returns the encoded responses.
    fn step(&self, packet: &[u8]) -> Vec<EncodedMessage> {
        let message = decode_message(packet);
        let responses =
            self.send_and_wait(|sender| Event::PeerRequest(message, sender)).unwrap_or_default();
        responses.iter().map(encode_message).collect()
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let server_count = peers.len();
        let (inbox, events) = channel::unbounded();
        let (committed, to_apply) = channel::unbounded();
        let peers = Peers::new(peers, inbox.clone());
        let node = Node::new(me, server_count, persister, peers, committed);
        let status = node.status();
        thread::Builder::new().name("event loop").spawn(move || node.run(events));
        thread::Builder::new().name("applier").spawn(move || run_applier(to_apply, apply));
        Arc::new(Self { inbox, status })
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.send_and_wait(|sender| Event::Proposal(command, sender)).flatten()
    }

    fn state(&self) -> (Term, bool) {
        *self.status.lock()
    }

    fn kill(&self) {
        // Ignore the error, which only means that the event loop has already exited.
        let _ = self.inbox.send(Event::Killed);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![
            Service::new(SERVICE)
                .method(METHOD_NAME, move |packet: EncodedMessage| self.step(&packet)),
        ]
    }
}
