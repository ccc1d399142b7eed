//! A client's end of a connection.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use labrt::waits::Call;
use serde::{Serialize, de::DeserializeOwned};

use crate::carrier::Carrier;
use crate::describe::{self, Filter};
use crate::error::{Message, RpcError};
use crate::intercept::Interceptor;
use crate::network::Shared;
use crate::routing::EndId;
use crate::tap::SendTap;
use crate::{Answer, Name, codec};

/// Where calls start: one end of a connection to one server. Clones are the same end, and many
/// threads may call through it at once.
///
/// ```
/// # use labrpc::{Network, Server, Service};
/// use labrt::time::Duration;
/// use labrt::world::{Config, run};
///
/// // A candidate asks four peers at once, and goes on as soon as two of them vote for it.
/// let outcome = run(Config::sim(1), || {
/// #     let network = Network::new();
/// #     let ends = [1, 2, 3, 4].map(|peer| {
/// #         let raft = Service::new("Raft").method("RequestVote", |_term: u64| true);
/// #         network.add_server(peer.to_string(), Server::new().service(raft));
/// #         let end = network.make_end(format!("0 to {peer}"));
/// #         network.connect(end.name(), peer.to_string());
/// #         network.enable(end.name(), peer != 1);
/// #         end
/// #     });
///     let (replies, received) = labrt::channel::unbounded();
///     for end in ends {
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
    way: Transport,
    describes: Option<Filter>,
}

/// Where its calls go.
#[derive(Clone)]
enum Transport {
    /// Over a network in this process.
    Here(NetworkEnd),
    /// Out of it.
    Elsewhere(Arc<dyn Carrier>),
}

/// An end of a network in this process.
#[derive(Clone)]
pub(crate) struct NetworkEnd {
    pub(crate) network: Arc<Shared>,
    pub(crate) id: EndId,
    pub(crate) name: Name,
    pub(crate) sender: Option<usize>,
    /// The methods whose one-way messages are never answers.
    pub(crate) requests: &'static [&'static str],
    pub(crate) tap: Option<Arc<dyn SendTap>>,
    pub(crate) interceptor: Option<Arc<dyn Interceptor>>,
}

impl ClientEnd {
    /// An end whose calls `carrier` carries.
    pub fn over(name: impl Into<Name>, carrier: Arc<dyn Carrier>) -> Self {
        Self { name: name.into(), way: Transport::Elsewhere(carrier), describes: None }
    }

    /// An end of a network in this process.
    pub(crate) fn here(end: NetworkEnd) -> Self {
        Self { name: Arc::clone(&end.name), way: Transport::Here(end), describes: None }
    }

    /// Calls `method`, as `"Service.Method"`, with `args`, and waits for its reply.
    ///
    /// There is no time limit: the call lasts as long as the handler runs, unless the network loses
    /// it or cuts it off. A call that reaches nobody fails, too, after up to 7 s.
    ///
    /// Messages do not say of which types they are, so `A` and `R` must be what the handler takes
    /// and returns: a `u32` that is sent as an `i32` arrives as another number. (A literal `2` is
    /// an `i32` unless told otherwise.)
    ///
    /// # Errors
    ///
    /// [`RpcError::Failed`] when no reply came: the handler may have run or not.
    /// [`RpcError::NoMethod`] when the server has no such method. [`RpcError::Codec`] when
    /// arguments or reply do not encode, or do not decode as the type that the other side wants.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// use labrt::world::{Config, run};
    ///
    /// // A client tries again until it gets a reply.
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
        let request = describe::encode(args, method, self.describes)
            .map_err(|why| RpcError::not_encodable::<A>(method, Message::Arguments, &why))?;
        let at = Some(Location::caller());
        let reply =
            Call { awaits: "the reply to an RPC", at }.during(|| self.exchange(method, request));
        let decode = |reply: Vec<u8>| {
            codec::decode(&reply)
                .map_err(|why| RpcError::not_decodable::<R>(method, Message::Reply, &why))
        };
        reply.and_then(decode).inspect_err(|error| error.keep_as_clue(at))
    }

    /// As [`call`](Self::call), for whoever passes messages on without reading them: `request` and
    /// the reply are encoded.
    ///
    /// # Errors
    /// As [`call`](Self::call).
    pub fn exchange(&self, method: &str, request: Vec<u8>) -> Answer {
        match &self.way {
            Transport::Here(end) => end.exchange(method, request),
            Transport::Elsewhere(carrier) => carrier.carry(method, request),
        }
    }

    /// Sends `args` to `method` one way, and returns at once, so it needs no thread of its own.
    /// What the handler returns is dropped.
    ///
    /// The message may be lost, late or overtaken, and the sender is not told. If the receiver has
    /// no such method, or takes another type, the run gets a warning.
    ///
    /// It meets the faults of a request. But the first message back within 25 ms of its arrival
    /// counts as its *answer*, and meets those of a reply.
    ///
    /// # Panics
    /// When `args` cannot be encoded.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// # let network = Network::new();
    /// # let end = network.make_end("0 to 1");
    /// let (rumours, heard) = labrt::channel::unbounded();
    /// let gossip = Service::new("Gossip").method("Tell", move |it: u64| rumours.send(it).is_ok());
    /// # network.add_server("1", Server::new().service(gossip));
    /// # network.connect("0 to 1", "1");
    /// # network.enable("0 to 1", true);
    /// end.send("Gossip.Tell", &7_u64);
    /// assert_eq!(heard.recv(), Ok(7));
    /// ```
    #[track_caller]
    pub fn send<A: Serialize + ?Sized>(&self, method: &str, args: &A) {
        match describe::encode(args, method, self.describes) {
            Ok(request) => self.post(method, request),
            Err(why) => {
                panic!("{}", RpcError::not_encodable::<A>(method, Message::Arguments, &why))
            }
        }
    }

    /// Sends an encoded `request` to `method` one way; see [`send`](Self::send).
    pub fn post(&self, method: &str, request: Vec<u8>) {
        match &self.way {
            Transport::Here(end) => end.post(method, request),
            Transport::Elsewhere(carrier) => {
                if let Some(request) = carrier.post(method, request) {
                    let (carrier, method) = (Arc::clone(carrier), method.to_owned());
                    labrt::thread::spawn(move || drop(carrier.carry(&method, request)));
                }
            }
        }
    }

    /// Says that messages of `methods` never answer another. They then meet the faults of a
    /// request, whenever they are [sent one way](Self::send).
    #[must_use]
    pub fn with_requests(mut self, methods: &'static [&'static str]) -> Self {
        if let Transport::Here(end) = &mut self.way {
            end.requests = methods;
        }
        self
    }

    /// Lets [handlers](crate::Service::method_with_sender) know that the messages of this handle
    /// and its clones come from the server or client number `sender`. A cluster sets it, and later
    /// calls change nothing.
    #[must_use]
    pub fn sent_by(mut self, sender: usize) -> Self {
        if let Transport::Here(end) = &mut self.way {
            end.sender.get_or_insert(sender);
        }
        self
    }

    /// The same end with a tap: it sees what is called through this handle and its clones. An end
    /// that leads out of this process has none.
    #[must_use]
    pub fn tapped(self, tap: Arc<dyn SendTap>) -> Self {
        let way = match self.way {
            Transport::Here(end) => Transport::Here(NetworkEnd { tap: Some(tap), ..end }),
            elsewhere @ Transport::Elsewhere(_) => elsewhere,
        };
        Self { way, ..self }
    }

    /// Lets `interceptor` decide about the messages of this handle and its clones. An end that
    /// leads out of this process has none.
    #[must_use]
    pub fn intercepted(mut self, interceptor: Arc<dyn Interceptor>) -> Self {
        if let Transport::Here(end) = &mut self.way {
            end.interceptor = Some(interceptor);
        }
        self
    }

    /// The same end, which attaches a [description](describe) to the requests that `filter` picks.
    #[must_use]
    pub fn describing(self, filter: Filter) -> Self {
        Self { describes: Some(filter), ..self }
    }

    /// The end's name.
    pub fn name(&self) -> &str {
        &self.name
    }
}

impl fmt::Debug for ClientEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ClientEnd").field(&self.name).finish()
    }
}
