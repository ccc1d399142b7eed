//! A lab's types, and what an object is given.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use labrpc::describe::Filter;
pub use labrpc::tap::decode;
use labrpc::{ClientEnd, Service};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Persister;

/// A value that travels between a test and an object.
pub trait Message: Serialize + DeserializeOwned + fmt::Debug + Send + 'static {}

impl<T: Serialize + DeserializeOwned + fmt::Debug + Send + 'static> Message for T {}

/// Encodes `message` as the network does; [`decode`] reads it.
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(message).expect("a contract's types can be encoded")
}

/// The types that a lab's tests and a solution exchange.
pub trait Contract: Sized + 'static {
    /// A name that no other contract has.
    const KIND: &'static str;
    /// Picks the RPCs that carry a description of themselves, for logs and checkers.
    const DESCRIBED: Filter = |_, _| true;
    /// Whether a node gets its turn only when no thread of the test can run. Then the calls of all
    /// those threads overlap, and no time passes meanwhile.
    const GATHERS_CALLS: bool = false;

    /// The arguments that an object is made from.
    type Init: Message;
    /// A test's request to the object.
    type Call: Message;
    /// The object's answer to a call.
    type Answer: Message;
    /// An event that the object reports unasked.
    type Event: Message;

    /// The name of the thread that makes `call`; none for a call that never waits and needs none.
    fn thread(call: &Self::Call) -> Option<Cow<'static, str>> {
        let _ = call;
        Some("call".into())
    }

    /// The call that a life gets after it has crashed, so that its threads end where they share the
    /// test's process. Nothing that it does then is seen.
    fn last_call() -> Option<Self::Call> {
        None
    }

    /// How the arguments or the reply of an RPC between objects read in a log. `json` is the
    /// message, whatever its type.
    fn describe(method: &str, json: &str) -> String {
        let _ = method;
        if json == "null" { "()".to_owned() } else { json.replace('"', "") }
    }
}

/// A solution of the contract `C`. Many threads call it at once.
pub trait Object<C: Contract>: Send + Sync + 'static {
    /// Answers a call of the test. It may wait.
    fn call(&self, call: C::Call) -> C::Answer;

    /// The RPC services that its peers can call.
    fn services(self: Arc<Self>) -> Vec<Service> {
        Vec::new()
    }

    /// The optional parts of the contract that it implements.
    fn features(&self) -> Vec<String> {
        Vec::new()
    }

    /// Called once when it is ready. Threads that are started here do not count as the object's.
    fn ready(self: Arc<Self>) {}
}

/// All that an object has of the world.
#[derive(Debug)]
pub struct Env<E> {
    /// One client end to each server of the cluster, by its number.
    pub peers: Vec<ClientEnd>,
    /// Stable storage: empty on the first start, else what was saved before the last crash.
    pub storage: Persister,
    /// The way to tell the test something.
    pub events: Events<E>,
}

impl<E> Default for Env<E> {
    fn default() -> Self {
        Self { peers: Vec::new(), storage: Persister::new(), events: Events::new(|_| {}) }
    }
}

/// Where an object's events go.
pub struct Events<E>(Arc<dyn Fn(E) + Send + Sync>);

impl<E> Events<E> {
    /// Hands each event to `listener`.
    pub fn new(listener: impl Fn(E) + Send + Sync + 'static) -> Self {
        Self(Arc::new(listener))
    }

    /// Tells the test that `event` has happened.
    pub fn emit(&self, event: E) {
        (self.0)(event);
    }
}

impl<E> Clone for Events<E> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<E> fmt::Debug for Events<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Events").finish_non_exhaustive()
    }
}
