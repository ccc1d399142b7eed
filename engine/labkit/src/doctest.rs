//! A toy lab, which the examples in the docs share.
//!
//! Each server has a copy of a key/value table. A put writes to all servers in the order of their
//! numbers, and retries each until it answers. A server saves what is written to it and then emits
//! [`Stored`]. A get reads the own copy, so the store is not linearizable under faults.
//!
//! The functions are generic or `#[inline]`, so only the examples compile them.

use std::collections::BTreeMap;
use std::sync::Arc;

use labapi::{Contract, Env, Object, Submission, decode, encode};
use labrpc::Service;
use labrt::sync::Mutex;
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::cluster::Objects;
use crate::{Cluster, Context, Failure, Result, simulate};

/// A time-out that is enough for a call on a reliable network.
pub const SECOND: Duration = Duration::from_secs(1);

/// The contract. A get answers with the value, and a put with the empty text.
#[derive(Debug)]
pub struct Store;

impl Contract for Store {
    const KIND: &'static str = "store";
    type Init = ();
    type Call = Op;
    type Answer = String;
    type Event = Stored;
}

/// A call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Reads a key.
    Get(String),
    /// Sets a key to a value.
    Put(String, String),
}

/// A server has saved this key and value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stored(pub String, pub String);

/// Returns the call that reads `key`.
#[inline]
pub fn get(key: &str) -> Op {
    Op::Get(key.into())
}

/// Returns the call that sets `key` to `value`.
#[inline]
pub fn put(key: &str, value: &str) -> Op {
    Op::Put(key.into(), value.into())
}

struct Server {
    env: Env<Stored>,
    table: Mutex<BTreeMap<String, String>>,
}

impl Object<Store> for Server {
    #[inline]
    fn call(&self, op: Op) -> String {
        match op {
            Op::Get(key) => self.table.lock().get(&key).cloned().unwrap_or_default(),
            Op::Put(key, value) => {
                for peer in &self.env.peers {
                    while peer.call::<_, ()>("Store.Write", &(&key, &value)).is_err() {}
                }
                String::new()
            }
        }
    }

    #[inline]
    fn services(self: Arc<Self>) -> Vec<Service> {
        let write = move |(key, value): (String, String)| {
            let mut table = self.table.lock();
            table.insert(key.clone(), value.clone());
            self.env.storage.save(encode(&*table));
            self.env.events.emit(Stored(key, value));
        };
        vec![Service::new("Store").method("Write", write)]
    }
}

/// Returns the solution of [`Store`].
#[inline]
pub fn submission() -> Submission {
    Submission::new("toy").implement(|(), env: Env<Stored>| {
        let table = Mutex::new(decode(&env.storage.load()).unwrap_or_default());
        Arc::new(Server { env, table })
    })
}

/// Starts and connects `size` servers, with a checker that accepts every event.
#[inline]
pub fn cluster(ctx: &Context, size: usize) -> Result<Cluster<Objects<Store>>> {
    Cluster::of(ctx, size, |_| (), |_, _| Ok(()))
}

/// Runs `test` against the solution, and panics if it fails.
#[track_caller]
pub fn run(test: impl FnOnce(&Context) -> Result + Send + 'static) {
    if let Err(failure) = simulate(1, submission, test) {
        panic!("{failure}");
    }
}

/// Runs `test` against the solution, and returns its failure. It panics if the test passes.
#[track_caller]
pub fn failure(test: impl FnOnce(&Context) -> Result + Send + 'static) -> Failure {
    simulate(1, submission, test).expect_err("the test should fail")
}
