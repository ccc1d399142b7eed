//! Defines `Service`, a named group of RPC handlers that take and return encoded messages.

use std::fmt;
use std::sync::Arc;

use serde::{Serialize, de::DeserializeOwned};

use crate::describe::{self, Filter};
use crate::error::{MessageKind, RpcError};
use crate::{Name, codec};

/// The result of an RPC, which is either the encoded reply or an error.
pub type Answer = Result<Vec<u8>, RpcError>;

/// A function that handles an RPC. It takes the sender's ID, the encoded arguments, and an optional
/// `Filter`. The filter decides whether a JSON description is attached to the reply.
pub(crate) type Handler = Arc<dyn Fn(Option<usize>, &[u8], Option<Filter>) -> Answer + Send + Sync>;

/// An RPC handler together with its full name, which has the form `Service.Method`.
#[derive(Clone)]
pub(crate) struct Method {
    pub(crate) name: Name,
    pub(crate) handler: Handler,
}

/// A named group of RPC methods. Clients call each method as `Service.Method`.
///
/// ```
/// use labrpc::{Network, Server, Service};
///
/// let counter = Service::new("Counter")
///     .method("Double", |number: i64| 2 * number)
///     .method("Name", |(): ()| "counter".to_owned());
/// let server = Server::new().service(counter);
/// assert_eq!(server.methods().collect::<Vec<_>>(), ["Counter.Double", "Counter.Name"]);
/// ```
#[derive(Clone)]
pub struct Service {
    name: Name,
    pub(crate) methods: Vec<Method>,
}

impl Service {
    /// Creates a service without methods.
    pub fn new(name: impl Into<Name>) -> Self {
        Self { name: name.into(), methods: Vec::new() }
    }

    /// Adds the method `name`, replacing any existing method with that name.
    ///
    /// Each call runs `handle` on a new `labrt` thread, which is labelled with the server's name. A
    /// handler may therefore block, and several calls of one method can run at the same time.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// #[derive(serde::Serialize, serde::Deserialize)]
    /// struct VoteArgs {
    ///     term: u64,
    ///     candidate: usize,
    /// }
    ///
    /// let votes = labrt::sync::Mutex::new(std::collections::BTreeMap::new());
    /// let raft = Service::new("Raft").method("RequestVote", move |args: VoteArgs| {
    ///     *votes.lock().entry(args.term).or_insert(args.candidate) == args.candidate
    /// });
    /// # let network = Network::new();
    /// # let end = network.make_end("0 to 1");
    /// # network.add_server("1", Server::new().service(raft));
    /// # network.connect("0 to 1", "1");
    /// # network.enable("0 to 1", true);
    /// let ask = |candidate| end.call("Raft.RequestVote", &VoteArgs { term: 1, candidate });
    /// assert_eq!([ask(0), ask(2)], [Ok(true), Ok(false)]);
    /// ```
    #[must_use]
    pub fn method<A, R>(self, name: &str, handle: impl Fn(A) -> R + Send + Sync + 'static) -> Self
    where
        A: DeserializeOwned,
        R: Serialize,
    {
        self.add_typed_method(name, move |_, args| Ok(handle(args)))
    }

    /// Adds a method like [`method`](Self::method), but also passes the sender's ID to the handler.
    /// The sender is a server or a client. A server's ID is its index in the cluster's `peers`.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// let views = Service::new("Views")
    ///     .method_with_sender("Ping", |sender, view: u64| format!("{sender} knows view {view}"));
    /// # let network = Network::new();
    /// # let end_of_2 = network.make_end("2 to 0").sent_by(2);
    /// # network.add_server("0", Server::new().service(views));
    /// # network.connect("2 to 0", "0");
    /// # network.enable("2 to 0", true);
    /// assert_eq!(end_of_2.call("Views.Ping", &5_u64), Ok("2 knows view 5".to_owned()));
    /// ```
    #[must_use]
    pub fn method_with_sender<A: DeserializeOwned, R: Serialize>(
        self,
        name: &str,
        handle: impl Fn(usize, A) -> R + Send + Sync + 'static,
    ) -> Self {
        let no_sender_message = format!(
            "the RPC handler `{name}` needs the sender's ID, but the caller's `ClientEnd` has no \
             ID. Set the ID with `ClientEnd::sent_by`"
        );
        self.add_typed_method(name, move |sender, args| {
            Ok(handle(sender.ok_or_else(|| RpcError::NoMethod(no_sender_message.clone()))?, args))
        })
    }

    fn add_typed_method<A: DeserializeOwned, R: Serialize>(
        self,
        name: &str,
        handle: impl Fn(Option<usize>, A) -> Result<R, RpcError> + Send + Sync + 'static,
    ) -> Self {
        let name: Name = format!("{}.{name}", self.name).into();
        let full_name = name.clone();
        let handler = Arc::new(move |sender, request: &[u8], filter| {
            let args = codec::decode(request).map_err(|error| {
                RpcError::not_decodable::<A>(&full_name, MessageKind::Arguments, error)
            })?;
            describe::encode(&handle(sender, args)?, &full_name, filter).map_err(|error| {
                RpcError::not_encodable::<R>(&full_name, MessageKind::Reply, error)
            })
        });
        self.add_method(Method { name, handler })
    }
}

impl Service {
    /// Adds the method `name` with a handler that takes the encoded arguments and returns the
    /// encoded reply. Use it to forward messages without decoding them. In all other respects, it
    /// behaves like [`method`](Self::method).
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// # let network = Network::new();
    /// # let end = network.make_end("0 to 1");
    /// # let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
    /// # network.add_server("1", Server::new().service(raft));
    /// # network.connect("0 to 1", "1");
    /// # network.enable("0 to 1", true);
    /// # let client = network.make_end("client");
    /// # network.connect("client", "proxy");
    /// # network.enable("client", true);
    /// // A proxy forwards calls to the server that `end` is connected to.
    /// let pass_on = move |request: &[u8]| end.exchange("Raft.Term", request.to_vec());
    /// let proxy = Service::new("Proxy").relayed("Term", pass_on);
    /// network.add_server("proxy", Server::new().service(proxy));
    /// assert_eq!(client.call("Proxy.Term", &()), Ok(3_u64));
    /// ```
    #[must_use]
    pub fn relayed(
        self,
        name: &str,
        handle: impl Fn(&[u8]) -> Answer + Send + Sync + 'static,
    ) -> Self {
        self.relayed_with_sender(name, move |_, request| handle(request))
    }

    /// Adds a method like [`relayed`](Self::relayed), but also passes the sender's ID to the
    /// handler. The ID is `None` if the sender is unknown, for example because its client end does
    /// not belong to a test cluster.
    #[must_use]
    pub fn relayed_with_sender(
        self,
        name: &str,
        handle: impl Fn(Option<usize>, &[u8]) -> Answer + Send + Sync + 'static,
    ) -> Self {
        let name: Name = format!("{}.{name}", self.name).into();
        self.add_method(Method {
            name,
            handler: Arc::new(move |sender, request, _| handle(sender, request)),
        })
    }

    fn add_method(mut self, method: Method) -> Self {
        self.methods.retain(|old| old.name != method.name);
        self.methods.push(method);
        self
    }
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.methods.iter().map(|method| &method.name)).finish()
    }
}
