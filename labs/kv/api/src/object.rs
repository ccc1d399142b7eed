//! Servers and clients as objects that a node can host. Solutions need nothing of this.

use std::sync::Arc;

use labapi::{Contract, Env, Object, Submission};
use labrpc::Service;
use labrpc::describe::Filter;
use labrt::channel;
use labrt::sync::Mutex;
use raft_api::{Config, Raft, ServerId, Snapshots, Term, Update, Updates};
use serde::{Deserialize, Serialize};

use crate::{ClientConfig, ClientId, KvClient, KvServer, ServerConfig};

/// The contract of one life of a server or a client.
#[derive(Debug)]
pub struct Kv;

impl Contract for Kv {
    const KIND: &'static str = "kv";
    const DESCRIBED: Filter = |method, message| {
        !method.starts_with("Raft.") || raft_api::needs_description(method, message)
    };
    type Init = Init;
    type Call = Call;
    type Answer = Answer;
    type Event = ();

    fn last_call() -> Option<Call> {
        Some(Call::Kill)
    }
}

/// [`Kv`] for a test that runs Raft's checkers: an [`Init::ReportingServer`] has events.
#[derive(Debug)]
pub struct ReportingKv;

impl Contract for ReportingKv {
    const KIND: &'static str = Kv::KIND;
    const DESCRIBED: Filter = Kv::DESCRIBED;
    type Init = Init;
    type Call = Call;
    type Answer = Answer;
    type Event = Update;

    fn last_call() -> Option<Call> {
        Kv::last_call()
    }
}

/// A node's role and its arguments.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Init {
    /// The server of this number, and its [`ServerConfig::snapshot_every`].
    Server(ServerId, Option<u64>),
    /// The client of this number.
    Client(ClientId),
    /// A [`Server`](Self::Server) that reports each update of its Raft, for [`ReportingKv`].
    ReportingServer(ServerId, Option<u64>),
}

/// A test's request to a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Call {
    /// A client reads this key.
    Get(String),
    /// A client replaces the value of a key.
    Put(String, String),
    /// A client adds to the value of a key.
    Append(String, String),
    /// A server says its term, and whether it leads it.
    Leads,
    /// The life is over.
    Kill,
}

/// A node's answer to a call.
#[derive(Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The value that was read; empty for the other calls.
    Value(String),
    /// The answer to [`Call::Leads`].
    Leads(Term, bool),
}

/// Adds a service to `submission`.
pub fn implement<S: KvServer, C: KvClient>(submission: Submission) -> Submission {
    submission.implement::<ReportingKv, Node<S, C>>(|init, Env { peers, storage, events }| {
        Arc::new(match init {
            Init::Client(id) => {
                Node::Client(Mutex::new(C::make(ClientConfig { id, servers: peers })))
            }
            Init::Server(me, snapshot_every) | Init::ReportingServer(me, snapshot_every) => {
                let (apply, updates) = channel::bounded(0);
                let mut apply = Updates::from(apply);
                if matches!(init, Init::ReportingServer(..)) {
                    apply = apply.reporting(move |update| events.emit(update));
                }
                let config = Config { peers: peers.clone(), me, persister: storage, apply };
                let raft = S::Raft::make_with_snapshots(config);
                let config =
                    ServerConfig { raft: Arc::clone(&raft), updates, me, peers, snapshot_every };
                Node::Server(raft, S::make(config))
            }
        })
    })
}

enum Node<S: KvServer, C> {
    Server(Arc<S::Raft>, Arc<S>),
    Client(Mutex<C>),
}

impl<S: KvServer, C: KvClient> Object<ReportingKv> for Node<S, C> {
    fn call(&self, call: Call) -> Answer {
        match (self, call) {
            (Self::Client(client), Call::Get(key)) => {
                return Answer::Value(client.lock().get(&key));
            }
            (Self::Client(client), Call::Put(key, value)) => client.lock().put(&key, &value),
            (Self::Client(client), Call::Append(key, value)) => client.lock().append(&key, &value),
            (Self::Server(raft, _), Call::Leads) => {
                let (term, leads) = raft.state();
                return Answer::Leads(term, leads);
            }
            (Self::Server(raft, _), Call::Kill) => raft.kill(),
            _ => {}
        }
        Answer::Value(String::new())
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let Self::Server(raft, server) = &*self else { return Vec::new() };
        Arc::clone(raft).services().into_iter().chain(Arc::clone(server).services()).collect()
    }
}
