//! Defines `ClientEnd`, the client's side of a connection to a server.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use labrt::waits::BlockingCall;
use serde::{Serialize, de::DeserializeOwned};

use crate::carrier::Carrier;
use crate::describe::{self, Filter};
use crate::error::{MessageKind, RpcError};
use crate::intercept::Interceptor;
use crate::network::NetworkState;
use crate::routing::EndId;
use crate::tap::SendTap;
use crate::{Answer, Name, codec};

/// The client's end of a connection to one server. RPCs are sent through it.
///
/// Clones refer to the same end, and many threads may make calls through it at the same time.
///
/// ```
/// use labrpc::{Network, Service};
/// use labrt::time::Duration;
/// use labrt::world::{Config, run};
///
/// // A candidate calls four peers in parallel, and continues as soon as it has two votes.
/// let outcome = run(Config::sim(1), || {
///     let mesh = Network::new().mesh(5);
///     for peer in 1..5 {
///         mesh.start(peer, Service::new("Raft").method("RequestVote", |_term: u64| true));
///     }
///     mesh.disconnect(1);
///     let (replies, received) = labrt::channel::unbounded();
///     for end in mesh.ends(0).into_iter().skip(1) {
///         let replies = replies.clone();
///         labrt::thread::spawn(move || replies.send(end.call("Raft.RequestVote", &7_u64)));
///     }
///     received.iter().filter(|reply| *reply == Ok(true)).take(2).count()
/// });
/// assert!(outcome.stats.time < Duration::from_secs(1), "one peer is cut off");
/// assert_eq!(outcome.returned(), Ok(2));
/// ```
#[derive(Clone)]
pub struct ClientEnd {
    name: Name,
    transport: Transport,
    description_filter: Option<Filter>,
}

/// The mechanism that delivers the calls of a `ClientEnd`.
#[derive(Clone)]
enum Transport {
    /// Calls go over a `Network` in this process.
    Local(NetworkEnd),
    /// Calls leave this process through a `Carrier`.
    Remote(Arc<dyn Carrier>),
}

/// A client end that belongs to a `Network` in this process.
#[derive(Clone)]
pub(crate) struct NetworkEnd {
    pub(crate) network: Arc<NetworkState>,
    pub(crate) id: EndId,
    pub(crate) name: Name,
    pub(crate) sender: Option<usize>,
    /// Methods whose one-way messages are always treated as requests, and never as answers to
    /// another message.
    pub(crate) request_methods: &'static [&'static str],
    pub(crate) tap: Option<Arc<dyn SendTap>>,
    pub(crate) interceptor: Option<Arc<dyn Interceptor>>,
}

impl ClientEnd {
    /// Creates a client end that sends its calls through `carrier`.
    pub fn over(name: impl Into<Name>, carrier: Arc<dyn Carrier>) -> Self {
        Self { name: name.into(), transport: Transport::Remote(carrier), description_filter: None }
    }

    /// Creates a client end that sends its calls over a `Network` in this process.
    pub(crate) fn from_network_end(end: NetworkEnd) -> Self {
        Self {
            name: Arc::clone(&end.name),
            transport: Transport::Local(end),
            description_filter: None,
        }
    }

    /// Calls `method` with `args`, and waits for the reply. The method name has the form
    /// `"Service.Method"`.
    ///
    /// There is no timeout. The call lasts as long as the handler runs, unless the network loses a
    /// message or disconnects the call. A call to an unreachable server fails after up to 7 s.
    ///
    /// Messages carry no type information, so `A` and `R` must be the handler's argument and return
    /// types. For example, if you send an `i32` and the handler takes a `u32`, the handler receives
    /// a different number. Note that a literal such as `2` is an `i32` by default.
    ///
    /// # Errors
    ///
    /// - [`RpcError::Failed`] if no reply arrived. The handler may or may not have run.
    /// - [`RpcError::NoMethod`] if the server has no such method.
    /// - [`RpcError::Codec`] if the arguments or the reply cannot be encoded, or cannot be decoded
    ///   as the type that the receiver expects.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// use labrt::world::{Config, run};
    ///
    /// // A client retries until it gets a reply.
    /// let outcome = run(Config::sim(1), || {
    /// #     let network = Network::new();
    /// #     let end = network.make_end("0 to 1");
    /// #     let raft = Service::new("Raft").method("Start", |command: String| command.len());
    /// #     network.add_server("1", Server::new().service(raft));
    /// #     network.connect("0 to 1", "1");
    /// #     network.enable("0 to 1", true);
    ///     network.reliable(false);
    ///     for _ in 0..100 {
    ///         while end.call::<_, usize>("Raft.Start", &"put").is_err() {}
    ///     }
    ///     network.rpc_count("1")
    /// });
    /// assert!(outcome.returned().unwrap() > 100, "some commands were handled twice");
    /// ```
    #[track_caller]
    pub fn call<A, R>(&self, method: &str, args: &A) -> Result<R, RpcError>
    where
        A: Serialize + ?Sized,
        R: DeserializeOwned,
    {
        let request = describe::encode(args, method, self.description_filter)
            .map_err(|error| RpcError::not_encodable::<A>(method, MessageKind::Arguments, error))?;
        let location = Some(Location::caller());
        let reply = BlockingCall { awaits: "the reply to an RPC", at: location }
            .during(|| self.exchange(method, request));
        let decode = |reply: Vec<u8>| {
            codec::decode(&reply)
                .map_err(|error| RpcError::not_decodable::<R>(method, MessageKind::Reply, error))
        };
        reply.and_then(decode).inspect_err(|error| error.keep_as_clue(location))
    }

    /// Sends an already encoded `request`, and waits for the encoded reply. This variant of
    /// [`call`](Self::call) is for code that forwards messages without decoding them.
    ///
    /// # Errors
    /// Returns the same errors as [`call`](Self::call).
    pub fn exchange(&self, method: &str, request: Vec<u8>) -> Answer {
        match &self.transport {
            Transport::Local(end) => end.exchange(method, request),
            Transport::Remote(carrier) => carrier.carry(method, request),
        }
    }

    /// Sends `args` to `method` as a one-way message. This function returns immediately, so the
    /// caller does not need a separate thread. The handler's return value is discarded.
    ///
    /// The message may be lost, delayed or reordered, and the sender is not notified. If the
    /// receiver has no such method, or expects a different type, the run reports a warning.
    ///
    /// The network normally applies the same faults to a one-way message as to a request. There is
    /// one exception. If the receiver sends a one-way message back within 25 ms of the arrival, the
    /// first such message counts as the *answer*. The network applies the same faults to an answer
    /// as to a reply.
    ///
    /// # Panics
    /// Panics if `args` cannot be encoded.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// # let network = Network::new();
    /// # let end = network.make_end("0 to 1");
    /// let (rumours, heard) = labrt::channel::unbounded();
    /// let gossip = Service::new("Gossip").method("Tell", move |n: u64| rumours.send(n).is_ok());
    /// # network.add_server("1", Server::new().service(gossip));
    /// # network.connect("0 to 1", "1");
    /// # network.enable("0 to 1", true);
    /// end.send("Gossip.Tell", &7_u64);
    /// assert_eq!(heard.recv(), Ok(7));
    /// ```
    #[track_caller]
    pub fn send<A: Serialize + ?Sized>(&self, method: &str, args: &A) {
        match describe::encode(args, method, self.description_filter) {
            Ok(request) => self.post(method, request),
            Err(error) => {
                panic!("{}", RpcError::not_encodable::<A>(method, MessageKind::Arguments, error))
            }
        }
    }

    /// Sends an already encoded `request` to `method` as a one-way message. See
    /// [`send`](Self::send).
    pub fn post(&self, method: &str, request: Vec<u8>) {
        match &self.transport {
            Transport::Local(end) => end.post(method, request),
            Transport::Remote(carrier) => {
                if let Some(request) = carrier.post(method, request) {
                    let (carrier, method) = (Arc::clone(carrier), method.to_owned());
                    labrt::thread::spawn(move || drop(carrier.carry(&method, request)));
                }
            }
        }
    }

    /// Declares that [one-way messages](Self::send) to `methods` are never answers to another
    /// message. The network then always applies the faults of a request to these messages.
    #[must_use]
    pub fn with_requests(mut self, methods: &'static [&'static str]) -> Self {
        if let Transport::Local(end) = &mut self.transport {
            end.request_methods = methods;
        }
        self
    }

    /// Sets the ID of the server or client that sends through this handle and its clones.
    /// [Handlers](crate::Service::method_with_sender) can read this ID.
    ///
    /// A test cluster sets the ID. Once the ID is set, later calls to this method have no effect.
    #[must_use]
    pub fn sent_by(mut self, sender: usize) -> Self {
        if let Transport::Local(end) = &mut self.transport {
            end.sender.get_or_insert(sender);
        }
        self
    }

    /// Attaches `tap`, which observes the calls made through this handle and its clones. Has no
    /// effect on an end that sends through a `Carrier`.
    #[must_use]
    pub fn tapped(self, tap: Arc<dyn SendTap>) -> Self {
        let transport = match self.transport {
            Transport::Local(end) => Transport::Local(NetworkEnd { tap: Some(tap), ..end }),
            remote @ Transport::Remote(_) => remote,
        };
        Self { transport, ..self }
    }

    /// Attaches `interceptor`, which decides whether the messages of this handle and its clones are
    /// delivered. Has no effect on an end that sends through a `Carrier`.
    #[must_use]
    pub fn intercepted(mut self, interceptor: Arc<dyn Interceptor>) -> Self {
        if let Transport::Local(end) = &mut self.transport {
            end.interceptor = Some(interceptor);
        }
        self
    }

    /// Makes this end attach a JSON [description](describe) to the requests that `filter` selects.
    #[must_use]
    pub fn describing(self, filter: Filter) -> Self {
        Self { description_filter: Some(filter), ..self }
    }

    /// Returns the name of this client end.
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Debug for ClientEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClientEnd").field(&self.name).finish()
    }
}
