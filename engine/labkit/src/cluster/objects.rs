//! Servers that are the objects of a contract, with their messages and events in the trace.

use std::fmt;
use std::ops::Range;
use std::panic::Location;
use std::sync::{Arc, Weak};

use labapi::{Contract, Env, Events, Instance, encode};
use labrpc::{Answer, Carrier, ClientEnd, Server};
use labrt::sync::Slot;
use labrt::time::Duration;
use labrt::trace;
use protocol::trace::TraceEvent;

use super::remarks::{MessageFormatter, Recording, Remarks};
use super::{
    Cluster, ClusterEvent, Incarnation, Observer, Sent, ServerId, Servers, Shared, StartContext,
};
use crate::bookkeeping::Lock;
use crate::{Context, Result};

/// Makes a cluster's servers from the submission's objects of the contract `C`, and checks their
/// events.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// let has_a_key = |server, Stored(key, _)| {
///     labkit::expect::check(!key.is_empty(), || format!("server {server} stores an empty key"))
/// };
/// let objects = Objects::<Store>::new(|_server| (), has_a_key);
/// let cluster = Cluster::new(ctx, 3, || objects)?;
/// assert!(cluster.call(0, &put("x", "1"), SECOND).is_some());
/// # Ok(()) });
/// ```
pub struct Objects<C: Contract> {
    init: Box<dyn Fn(ServerId) -> C::Init + Send + Sync>,
    /// The last one that has a server gets its events.
    checkers: Vec<Checker<C::Event>>,
    formatter: MessageFormatter,
    observers: Vec<Box<dyn Observer<C::Event>>>,
    /// Requests of clients while somebody records them.
    recorded: Arc<Lock<Option<Recording>>>,
}

struct Checker<E> {
    servers: Range<ServerId>,
    check: Box<dyn Fn(ServerId, E) -> Result + Send + Sync>,
    /// Where the suite has handed over `check`.
    made_at: &'static Location<'static>,
}

impl<C: Contract> Objects<C> {
    /// `init` returns the contract's `Init` for a server or client, at each of its starts.
    ///
    /// `check` is the checker. It gets each event with the number of the server or client that
    /// emits it. If it returns an error, the run fails at once. It must not wait, so keep its state
    /// in a [`Lock`].
    #[track_caller]
    pub fn new(
        init: impl Fn(ServerId) -> C::Init + Send + Sync + 'static,
        check: impl Fn(ServerId, C::Event) -> Result + Send + Sync + 'static,
    ) -> Self {
        let formatter = MessageFormatter { request: |_, _| None, reply: |_, _, _| None };
        let (checkers, observers, recorded) = Default::default();
        Self { init: Box::new(init), checkers, formatter, observers, recorded }
            .checked_by(0..ServerId::MAX, check)
    }

    /// Gives the events of `servers` to `check`, in place of an earlier checker. So each group of a
    /// [`Topology`](super::Topology) can have its own.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*, expect};
    /// # let failure = failure(|ctx| {
    /// let topology = Topology::new().group("data", 2).group("witness", 1);
    /// let stores_nothing = |_, _| Err(expect::violation("witness", "it stores data".into()));
    /// let objects = Objects::<Store>::new(|_| (), |_, _| Ok(()))
    ///     .checked_by(topology.members("witness"), stores_nothing);
    /// Cluster::with_topology(ctx, &topology, || objects)?.call(0, &put("x", "1"), SECOND);
    /// # Ok(()) });
    /// assert_eq!(failure.property.as_deref(), Some("witness"));
    /// ```
    #[must_use]
    #[track_caller]
    pub fn checked_by(
        mut self,
        servers: Range<ServerId>,
        check: impl Fn(ServerId, C::Event) -> Result + Send + Sync + 'static,
    ) -> Self {
        self.checkers.push(Checker {
            servers,
            check: Box::new(check),
            made_at: Location::caller(),
        });
        self
    }

    /// Lets `formatter` write the RPCs that it knows into the trace.
    #[must_use]
    pub fn with_formatter(self, formatter: MessageFormatter) -> Self {
        Self { formatter, ..self }
    }

    /// Lets `observer` watch the servers, beside any earlier observers.
    #[must_use]
    pub fn observed_by(mut self, observer: impl Observer<C::Event> + 'static) -> Self {
        self.observers.push(Box::new(observer));
        self
    }

    fn remarks<T>(&self, from: Incarnation, to: ServerId, next: Vec<T>) -> Arc<Remarks<T>> {
        let (formatter, recorded) = (self.formatter, Arc::clone(&self.recorded));
        Arc::new(Remarks { from, to, describe: C::describe, formatter, recorded, next })
    }
}

impl<C: Contract> Cluster<Objects<C>> {
    /// Starts and connects `size` servers. [`Objects::new`] explains `init` and `check`.
    #[track_caller]
    pub fn of(
        ctx: &Context,
        size: usize,
        init: impl Fn(ServerId) -> C::Init + Send + Sync + 'static,
        check: impl Fn(ServerId, C::Event) -> Result + Send + Sync + 'static,
    ) -> Result<Self> {
        let objects = Objects::new(init, check);
        Self::new(ctx, size, || objects)
    }

    /// Runs `work`, and returns the requests that the cluster's clients have sent meanwhile.
    /// [`Sent`] has an example.
    pub fn record_requests(&self, work: impl FnOnce() -> Result) -> Result<Vec<Sent>> {
        let recorded = &self.lab().recorded;
        *recorded.lock() = Some(Recording { first_client: self.size(), requests: Vec::new() });
        work()?;
        Ok(recorded.lock().take().map_or_else(Vec::new, |recording| recording.requests))
    }

    /// Makes `call` on `server` and returns its answer. The call does not go over the network.
    /// Returns `None` if the server is down, crashes meanwhile, or takes longer than `timeout`; the
    /// call may still take effect then.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.call(0, &put("x", "1"), SECOND).ok_or_else(|| ctx.overdue("the put hangs"))?;
    /// # Ok(()) });
    /// ```
    pub fn call(&self, server: ServerId, call: &C::Call, timeout: Duration) -> Option<C::Answer> {
        let (instance, life) = self.instance(server)?;
        // A caller that waits must not keep a crashed node alive.
        let borrowed = instance.borrowed();
        drop(instance);
        tell(server, 0, format_args!("called: {call:?}"));
        let answer = borrowed.call_timeout(call, timeout).filter(|_| self.is_alive(life))?;
        if size_of::<C::Answer>() > 0 {
            tell(server, trace::payload_hash(&encode(&answer)), format_args!("returns {answer:?}"));
        }
        Some(answer)
    }
}

/// Writes into the column of `server`.
fn tell(server: ServerId, hash: u64, text: fmt::Arguments<'_>) {
    trace::emit(TraceEvent::Told, server as u32, hash, text);
}

impl<C: Contract> Servers for Objects<C> {
    type Instance = Instance<C>;

    fn start(cluster: &Cluster<Self>, start: StartContext) -> Result<(Instance<C>, Server)> {
        let StartContext { life, peers, storage } = start;
        let observed = cluster.lab().observers.iter().filter_map(|it| it.starts(life)).collect();
        cluster.lab().observers.iter().for_each(|observer| observer.restores(life, &storage));
        let shared = Arc::downgrade(&cluster.0);
        let events = Events::new(move |event: C::Event| {
            // Beside the test, the threads of a crashed life go on.
            let Some(cluster) = shared.upgrade().map(Cluster).filter(|it| it.is_alive(life)) else {
                return;
            };
            if cluster.lab().observers.iter().any(|it| it.takes(life, &event)) {
                return;
            }
            let hash = trace::payload_hash(&encode(&event));
            tell(life.server, hash, format_args!("{event:?}"));
            let checker =
                cluster.lab().checkers.iter().rfind(|it| it.servers.contains(&life.server));
            let Checker { check, made_at, .. } = checker.expect("the first has all servers");
            let checked = cluster.ctx().conduct().check(made_at, || check(life.server, event));
            if let Err(failure) = checked {
                cluster.ctx().fail(failure);
            }
        });
        let (ctx, init) = (cluster.ctx(), (cluster.lab().init)(life.server));
        let until_crash = |end: ClientEnd| {
            let (name, cluster) = (end.name().to_owned(), Arc::downgrade(&cluster.0));
            ClientEnd::over(name, Arc::new(UntilCrash { end, cluster, life }))
        };
        let peers = peers.into_iter().map(until_crash).collect();
        let env = Env { peers, storage, events };
        let instance =
            ctx.submission().start_as::<C>(life.server, &cluster.name(life.server), &init, env);
        let instance = instance.ok_or_else(|| ctx.failure(format!("no `{}` is there", C::KIND)))?;
        let server = instance.services().into_iter().fold(Server::new(), Server::service);
        let tap = cluster.lab().remarks(life, life.server, observed);
        Ok((instance, server.describing(C::DESCRIBED).tapped(tap)))
    }

    fn stop(_: &Cluster<Self>, _: Incarnation, instance: Instance<C>) {
        if let Some(call) = C::last_call() {
            instance.tell(&call);
        }
    }

    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd {
        let observed = self.observers.iter().filter_map(|it| it.link(from, to)).collect();
        end.tapped(self.remarks(from, to, observed))
    }

    fn separate_saves(instance: &Instance<C>, count: u32) {
        instance.separate_saves(count);
    }

    fn on_event(&self, event: ClusterEvent) {
        for observer in &self.observers {
            observer.on_event(event);
        }
        if let ClusterEvent::Saved(life, bytes) = event {
            let server = life.server as u32;
            trace::remark(TraceEvent::Told, server, 0, format_args!("saves {bytes} bytes"));
        }
    }
}

impl<C: Contract> fmt::Debug for Objects<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Objects").field(&C::KIND).finish()
    }
}

/// A way to a peer. Beside the test, the threads of a crashed life go on; here they stop for good,
/// so that their retries count against no limit.
struct UntilCrash<S: Servers> {
    end: ClientEnd,
    cluster: Weak<Shared<S>>,
    life: Incarnation,
}

impl<S: Servers> UntilCrash<S> {
    fn end(&self) -> &ClientEnd {
        if !self.cluster.upgrade().is_some_and(|it| Cluster(it).is_alive(self.life)) {
            Slot::<()>::new().wait();
        }
        &self.end
    }
}

impl<S: Servers> Carrier for UntilCrash<S> {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        self.end().exchange(method, request)
    }

    fn post(&self, method: &str, request: Vec<u8>) -> Option<Vec<u8>> {
        self.end().post(method, request);
        None
    }
}
