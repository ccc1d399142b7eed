//! Services of a server: named methods over encoded messages.

use std::fmt;
use std::sync::Arc;

use serde::{Serialize, de::DeserializeOwned};

use crate::describe::{self, Filter};
use crate::error::{Message, RpcError};
use crate::{Name, codec};

/// An encoded reply, or why there is none.
pub type Answer = Result<Vec<u8>, RpcError>;

/// Function that answers a sender's encoded arguments. The filter is the server's.
pub(crate) type Handler = Arc<dyn Fn(Option<usize>, &[u8], Option<Filter>) -> Answer + Send + Sync>;

/// A method: its full name, `Service.Method`, and its handler.
#[derive(Clone)]
pub(crate) struct Method {
    pub(crate) name: Name,
    pub(crate) handler: Handler,
}

/// A named group of methods, called as `Service.Method`.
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
    /// A service without methods.
    pub fn new(name: impl Into<Name>) -> Self {
        Self { name: name.into(), methods: Vec::new() }
    }

    /// Adds the method `name`; one of the same name is replaced.
    ///
    /// Each call runs `handle` on a lab thread of its own, which carries the server's name, so a
    /// handler may block. Calls of one method can run at the same time.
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
        self.typed(name, move |_, args| Ok(handle(args)))
    }

    /// Like [`method`](Self::method), for a handler that also gets the number of the server or
    /// client that has sent the message. A server's number is its place in the cluster's `peers`.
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
        let unknown = format!("{name} needs its sender; make the end with `ClientEnd::sent_by`");
        self.typed(name, move |sender, args| {
            Ok(handle(sender.ok_or_else(|| RpcError::NoMethod(unknown.clone()))?, args))
        })
    }

    fn typed<A: DeserializeOwned, R: Serialize>(
        self,
        name: &str,
        handle: impl Fn(Option<usize>, A) -> Result<R, RpcError> + Send + Sync + 'static,
    ) -> Self {
        let name: Name = format!("{}.{name}", self.name).into();
        let full_name = name.clone();
        let handler = Arc::new(move |sender, request: &[u8], describes| {
            let args = codec::decode(request).map_err(|why| {
                RpcError::not_decodable::<A>(&full_name, Message::Arguments, &why)
            })?;
            describe::encode(&handle(sender, args)?, &full_name, describes)
                .map_err(|why| RpcError::not_encodable::<R>(&full_name, Message::Reply, &why))
        });
        self.add(Method { name, handler })
    }
}

impl Service {
    /// Adds the method `name` for whoever passes messages on without reading them: `handle` takes
    /// the encoded arguments and gives the encoded reply. Else as [`method`](Self::method).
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
    /// // A proxy passes calls on to the server at `end`.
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

    /// Like [`relayed`](Self::relayed), for a handler that also gets the sender's number; `None`
    /// outside a cluster.
    #[must_use]
    pub fn relayed_with_sender(
        self,
        name: &str,
        handle: impl Fn(Option<usize>, &[u8]) -> Answer + Send + Sync + 'static,
    ) -> Self {
        let name: Name = format!("{}.{name}", self.name).into();
        self.add(Method {
            name,
            handler: Arc::new(move |sender, request, _| handle(sender, request)),
        })
    }

    fn add(mut self, method: Method) -> Self {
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
