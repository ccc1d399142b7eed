//! Defines the `Contract` and `Object` traits, and the environment that an object receives when it
//! starts.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use labrpc::describe::Filter;
/// Deserializes bytes that [`encode`] produced.
pub use labrpc::tap::decode;
use labrpc::{ClientEnd, Service};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Persister;

/// A value that can be sent between a test and an object. This trait is implemented for every
/// `'static` type that implements `Serialize`, `Deserialize`, `Debug` and `Send`.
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

/// Serializes `message` to bytes, for example to persist it. Use [`decode`] to deserialize the
/// bytes.
///
/// The format is postcard, which stores no field names. Therefore the serde attributes `untagged`,
/// `flatten` and `skip_serializing_if` do not work.
///
/// ```
/// use labapi::{decode, encode};
///
/// let bytes = encode(&(3_u64, "three"));
/// assert_eq!(decode(&bytes), Some((3_u64, "three".to_owned())));
/// assert_eq!(decode::<u64>(&[]), None); // as on a first start, with empty storage
/// ```
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("a contract's types can be encoded")
}

/// The types that a lab's tests and a solution exchange. A lab's `api` crate implements this trait
/// on an empty struct.
///
/// The contract does not define the RPCs between servers. Each solution defines its own RPCs.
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
    /// The unique name of the contract. `lab.toml` lists this name under `contracts`, and a suite
    /// lists it under `needs`.
    const KIND: &'static str;
    /// Filter that selects the RPC messages that are also sent as JSON, for logs and checkers. The
    /// filter receives the full method name and the name of the message's Rust type. The default
    /// filter selects all messages.
    const DESCRIBED: Filter = |_, _| true;
    /// If `true`, an object in a separate process runs only when all threads of the test are
    /// blocked. The calls from these threads then overlap, and no simulated time is spent waiting
    /// for more calls. Set this flag for a lab that tests locking. The default is `false`.
    const GATHERS_CALLS: bool = false;
    /// Whether one of the toolkit's own tests checks that the contract's types can be serialized
    /// and deserialized. If `true`, runs skip that check.
    #[doc(hidden)]
    const IS_ENCODING_TESTED: bool = false;

    /// The data from which an object is created at each start, such as its server number or its
    /// role.
    type Init: Message;
    /// A request from a test to the object. This type is the argument of [`Object::call`].
    type Call: Message;
    /// The object's response to a call.
    type Answer: Message;
    /// A notification that the object sends to the test through [`Events::emit`], without a
    /// request.
    type Event: Message;

    /// Returns the name of the thread that runs `call`, for use in logs. By default, each call runs
    /// on a new thread named `call`.
    ///
    /// Return `None` to run the call without a new thread. That is faster, but such a call must
    /// never block.
    fn thread(call: &Self::Call) -> Option<Cow<'static, str>> {
        let _ = call;
        Some("call".into())
    }

    /// Returns the call that tells a crashed object to stop its threads, like Raft's `kill`. The
    /// default is `None`, which means that the object receives no such call.
    ///
    /// This call matters only if objects run in the test's process, because their threads cannot be
    /// stopped from outside. Anything that a crashed object saves, sends or emits is ignored.
    fn last_call() -> Option<Self::Call> {
        None
    }

    /// Formats the arguments or the reply of an RPC between objects for the logs.
    ///
    /// `method` is the RPC's full name, such as `Store.Put`. `json` is the message as JSON. By
    /// default, this function returns the JSON without quotation marks.
    fn describe(method: &str, json: &str) -> String {
        let _ = method;
        if json == "null" { "()".to_owned() } else { json.replace('"', "") }
    }

    /// Formats a call for the log of a test without a cluster. `object` is the name of the called
    /// object. The default is the call's `Debug` text, followed by that name.
    ///
    /// Write nothing to leave the call out of the log.
    ///
    /// # Errors
    /// Passes on the errors of the formatter.
    fn format_call(object: &str, call: &Self::Call, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{call:?} on {object}")
    }

    /// Formats an answer for the log of a test without a cluster. The default is the answer's
    /// `Debug` text.
    ///
    /// # Errors
    /// Passes on the errors of the formatter.
    fn format_answer(answer: &Self::Answer, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{answer:?}")
    }
}

/// One server of a solution of the contract `C`, from the server's start until its crash. Many
/// threads call the object concurrently.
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
    /// Handles `call`, a request from the test, and returns the answer. This method may block,
    /// unless [`Contract::thread`] returns `None` for the call.
    fn call(&self, call: C::Call) -> C::Answer;

    /// Returns the RPC services that the object's peers can call. The default is an empty list.
    fn services(self: Arc<Self>) -> Vec<Service> {
        Vec::new()
    }

    /// Returns the names of the optional parts of the contract that this object implements. The
    /// default is an empty list. A test checks for a feature with
    /// [`Instance::has_feature`](crate::Instance::has_feature).
    fn features(&self) -> Vec<String> {
        Vec::new()
    }

    /// Runs once, after the object has been created.
    ///
    /// Threads that this method spawns are not listed among [the object's
    /// threads](crate::Instance::threads). A lab's API can therefore spawn its helper threads here.
    fn ready(self: Arc<Self>) {}
}

/// The environment that an object receives when it starts. It contains the object's peers, its
/// storage, and a sender for events of type `E`.
///
/// `Env::default()` has no peers and an empty storage, and discards all events.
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
    /// One RPC endpoint for each server of the cluster, indexed by server number. The list includes
    /// this server's own endpoint.
    pub peers: Vec<ClientEnd>,
    /// The server's stable storage. It is empty on the first start. After a restart, it contains
    /// the data that was saved before the crash.
    pub storage: Persister,
    /// The sender with which the object emits events to the test.
    pub events: Events<E>,
}

impl<E> Default for Env<E> {
    fn default() -> Self {
        Self { peers: Vec::new(), storage: Persister::new(), events: Events::new(|_| {}) }
    }
}

/// Sends an object's events, which have the type `E`, to the test. All clones send to the same
/// test.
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
    /// Creates a sender that calls `listener` with each event, on the thread that emits the event.
    pub fn new(listener: impl Fn(E) + Send + Sync + 'static) -> Self {
        Self(Arc::new(listener))
    }

    /// Sends `event` to the test. The test's checker receives an object's events in the order in
    /// which they were emitted.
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
