//! Servers and clients as objects that a node can host. Solutions need nothing of this.

use std::sync::Arc;

use labapi::{Contract, Env, Object, Submission};
use labrpc::Service;
use labrpc::describe::Filter;
use labrt::channel;
use labrt::sync::Mutex;
use raft_api::{Config, Raft, ServerId, Snapshots, Term};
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

/// A node's role and its arguments.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Init {
    /// The server of this number, and its [`ServerConfig::snapshot_every`].
    Server(ServerId, Option<u64>),
    /// The client of this number.
    Client(ClientId),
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
    submission.implement::<Kv, Node<S, C>>(|init, Env { peers, storage, .. }| {
        Arc::new(match init {
            Init::Client(id) => {
                Node::Client(Mutex::new(C::make(ClientConfig { id, servers: peers })))
            }
            Init::Server(me, snapshot_every) => {
                let (apply, updates) = channel::bounded(0);
                let config =
                    Config { peers: peers.clone(), me, persister: storage, apply: apply.into() };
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

impl<S: KvServer, C: KvClient> Object<Kv> for Node<S, C> {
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
