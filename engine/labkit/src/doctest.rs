//! Implements the toy lab that the doc examples use, a replicated key/value store.
//!
//! Each server has a copy of the table. A put writes to all servers in ID order, and retries each
//! server until it replies. A server persists each write and then emits [`Stored`]. A get reads
//! only the local copy, so the store is not linearizable under faults.
//!
//! The functions are generic or `#[inline]`, so they are only compiled for the examples.

use std::collections::BTreeMap;
use std::sync::Arc;

use labapi::{Contract, Env, Object, Submission, decode, encode};
use labrpc::Service;
use labrt::sync::Mutex;
use labrt::time::Duration;
use serde::{Deserialize, Serialize};

use crate::cluster::Objects;
use crate::{Cluster, Context, Failure, Result, simulate};

/// A timeout that is long enough for a call on a reliable network.
pub const SECOND: Duration = Duration::from_secs(1);

/// The contract of the toy store. A get returns the value, and a put returns an empty string.
#[derive(Debug)]
pub struct Store;

impl Contract for Store {
    const KIND: &'static str = "store";
    type Init = ();
    type Call = Op;
    type Answer = String;
    type Event = Stored;
}

/// An operation on the toy store.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Reads a key.
    Get(String),
    /// Sets a key to a value.
    Put(String, String),
}

/// The event that a server emits after it has persisted a key and its value.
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

/// Returns a submission that implements the [`Store`] contract.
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

/// Runs `test` against the toy store, and panics if the test fails.
#[track_caller]
pub fn run(test: impl FnOnce(&Context) -> Result + Send + 'static) {
    if let Err(failure) = simulate(1, submission, test) {
        panic!("{failure}");
    }
}

/// Runs `test` against the toy store, and returns the test's failure. Panics if the test passes.
#[track_caller]
pub fn failure(test: impl FnOnce(&Context) -> Result + Send + 'static) -> Failure {
    simulate(1, submission, test).expect_err("the test should fail")
}
