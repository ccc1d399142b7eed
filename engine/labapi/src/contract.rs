//! A lab's types, and what an object is given.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use labrpc::describe::Filter;
/// Reads what [`encode`] has written.
pub use labrpc::tap::decode;
use labrpc::{ClientEnd, Service};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Persister;

/// A value that travels between a test and an object. Every type with `Serialize`, `Deserialize`
/// and `Debug` is one.
///
/// ```
/// #[derive(Debug, serde::Serialize, serde::Deserialize)]
/// enum Op {
///     Get(String),
///     Put(String, String),
/// }
///
/// fn can_travel<T: labapi::Message>() {}
/// can_travel::<Op>();
/// ```
pub trait Message: Serialize + DeserializeOwned + fmt::Debug + Send + 'static {}

impl<T: Serialize + DeserializeOwned + fmt::Debug + Send + 'static> Message for T {}

/// Returns `message` as bytes, for example to save them. [`decode`] reads them back.
///
/// The format is postcard's, which stores no field names. So serde's `untagged`, `flatten` and
/// `skip_serializing_if` do not work with it.
///
/// ```
/// use labapi::{decode, encode};
///
/// let bytes = encode(&(3_u64, "three"));
/// assert_eq!(decode(&bytes), Some((3_u64, "three".to_owned())));
/// assert_eq!(decode::<u64>(&[]), None); // as on a first start, with empty storage
/// ```
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(message).expect("a contract's types can be encoded")
}

/// The types that a lab's tests and a solution exchange. A lab's `api` crate implements it on an
/// empty struct.
///
/// The contract says nothing of the RPCs between servers: each solution chooses its own.
///
/// ```
/// use labapi::Contract;
/// use serde::{Deserialize, Serialize};
///
/// /// A server of a replicated log.
/// pub struct Log;
///
/// impl Contract for Log {
///     const KIND: &'static str = "log";
///     type Init = usize; // the server's own number
///     type Call = Append;
///     type Answer = bool; // whether the server is the leader
///     type Event = Committed;
/// }
///
/// #[derive(Debug, Serialize, Deserialize)]
/// pub struct Append(pub String);
///
/// #[derive(Debug, Serialize, Deserialize)]
/// pub struct Committed(pub u64, pub String);
/// ```
pub trait Contract: Sized + 'static {
    /// The contract's name, which no other contract may have. `lab.toml` lists it in `contracts`,
    /// and a suite names it in `needs`.
    const KIND: &'static str;
    /// Picks the messages of RPCs that also travel as JSON, for logs and checkers. The function
    /// gets the full name of the method and the name of the message's Rust type. By default it
    /// picks all.
    const DESCRIBED: Filter = |_, _| true;
    /// Whether an object in a process of its own gets its turn only when no thread of the test can
    /// run. Then the calls of all those threads overlap, and no time passes meanwhile. Set it for a
    /// lab that tests locking. The default is `false`.
    const GATHERS_CALLS: bool = false;
    /// Whether a test of the toolkit checks the encoding of its types, so that no run has to.
    #[doc(hidden)]
    const IS_ENCODING_TESTED: bool = false;

    /// What an object is made from at each start, such as its number or its role.
    type Init: Message;
    /// What a test asks of the object: the argument of [`Object::call`].
    type Call: Message;
    /// What the object returns for a call.
    type Answer: Message;
    /// What the object tells the test unasked, through [`Events::emit`].
    type Event: Message;

    /// Returns the name of the thread that runs `call`, for logs. `None` runs the call without a
    /// thread of its own, which is faster, but such a call must never wait. By default each call
    /// has a thread named `call`.
    fn thread(call: &Self::Call) -> Option<Cow<'static, str>> {
        let _ = call;
        Some("call".into())
    }

    /// Returns the call that tells a crashed object to end its threads, like Raft's `kill`. With
    /// `None`, the default, it gets no such call.
    ///
    /// It matters only where objects share the test's process, since threads cannot be ended from
    /// outside there. Nothing that a crashed object saves, sends or emits counts.
    fn last_call() -> Option<Self::Call> {
        None
    }

    /// Returns the text that logs show for the arguments or the reply of an RPC between objects.
    ///
    /// `method` is the RPC's full name, such as `Store.Put`. `json` is the message as JSON. The
    /// default is that JSON without its quotation marks.
    fn describe(method: &str, json: &str) -> String {
        let _ = method;
        if json == "null" { "()".to_owned() } else { json.replace('"', "") }
    }
}

/// A solution of the contract `C`: one server, from its start until it crashes. Many threads call
/// it at once.
///
/// ```
/// # use std::sync::Arc;
/// # use labapi::doctest::Counter;
/// use labapi::{Env, Object, Submission};
/// use labrpc::Service;
/// use labrt::sync::Mutex;
///
/// struct Server {
///     sum: Mutex<u64>,
///     env: Env<u64>,
/// }
///
/// impl Object<Counter> for Server {
///     // The test calls this.
///     fn call(&self, amount: u64) -> u64 {
///         for peer in &self.env.peers {
///             let _ = peer.call::<_, ()>("Counter.Add", &amount);
///         }
///         *self.sum.lock()
///     }
///
///     // The peers call these.
///     fn services(self: Arc<Self>) -> Vec<Service> {
///         let add = move |amount: u64| *self.sum.lock() += amount;
///         vec![Service::new("Counter").method("Add", add)]
///     }
/// }
///
/// let new = |first, env| Arc::new(Server { sum: Mutex::new(first), env });
/// assert!(Submission::new("mine").implement::<Counter, _>(new).has("counter"));
/// ```
pub trait Object<C: Contract>: Send + Sync + 'static {
    /// Answers `call` of the test. It may wait, unless [`Contract::thread`] gives the call no
    /// thread.
    fn call(&self, call: C::Call) -> C::Answer;

    /// Returns the RPC services that its peers can call; none by default.
    fn services(self: Arc<Self>) -> Vec<Service> {
        Vec::new()
    }

    /// Returns the names of the optional parts of the contract that it implements; none by default.
    /// A test asks with [`Instance::has_feature`](crate::Instance::has_feature).
    fn features(&self) -> Vec<String> {
        Vec::new()
    }

    /// Is called once, after the object was made. Threads that are started here do not count among
    /// [the object's threads](crate::Instance::threads), so it suits helper threads of a lab's API.
    fn ready(self: Arc<Self>) {}
}

/// What an object is given at its start: its peers, its storage, and the way to emit events of type
/// `E`.
///
/// `Env::default()` has no peers and empty storage, and drops all events.
///
/// ```
/// use labapi::{Env, decode, encode};
///
/// /// Counts a server's starts, and tells the test.
/// fn start(env: &Env<u32>) -> u32 {
///     let starts = decode::<u32>(&env.storage.load()).unwrap_or(0) + 1;
///     env.storage.save(encode(&starts));
///     env.events.emit(starts);
///     starts
/// }
///
/// let env = Env::default();
/// assert_eq!([start(&env), start(&env)], [1, 2]);
/// ```
#[derive(Debug)]
pub struct Env<E> {
    /// One client end for each server of the cluster, indexed by the server's number. A server's
    /// own end is among them.
    pub peers: Vec<ClientEnd>,
    /// Stable storage: empty on the first start, else what was saved before the last crash.
    pub storage: Persister,
    /// Where the object emits its events.
    pub events: Events<E>,
}

impl<E> Default for Env<E> {
    fn default() -> Self {
        Self { peers: Vec::new(), storage: Persister::new(), events: Events::new(|_| {}) }
    }
}

/// The sender of an object's events, which are of type `E`. Clones send to the same test.
///
/// ```
/// use labapi::Events;
/// use labrt::channel;
///
/// let (sender, receiver) = channel::unbounded();
/// let events = Events::new(move |event| sender.send(event).unwrap());
/// events.emit("elected");
/// assert_eq!(receiver.recv(), Ok("elected"));
/// ```
pub struct Events<E>(Arc<dyn Fn(E) + Send + Sync>);

impl<E> Events<E> {
    /// Returns a sender that calls `listener` with each event, on the thread that emits it.
    pub fn new(listener: impl Fn(E) + Send + Sync + 'static) -> Self {
        Self(Arc::new(listener))
    }

    /// Tells the test that `event` has happened. The test's checker gets an object's events in the
    /// order in which they were emitted.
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
