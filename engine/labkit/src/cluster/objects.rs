//! Uses the submission's objects as the servers of a cluster, and writes their messages and events
//! to the trace.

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

use super::message_log::{MessageFormatter, MessageLogger, Recording};
use super::{
    Cluster, ClusterEvent, ClusterInner, Incarnation, Observer, Sent, ServerId, Servers,
    StartContext,
};
use crate::bookkeeping::Lock;
use crate::{Context, Result};

/// Creates the servers of a cluster from the submission's implementation of the contract `C`, and
/// checks the events that they emit.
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
    /// The event checkers. An event goes to the last checker whose range contains the emitting
    /// server.
    checkers: Vec<Checker<C::Event>>,
    formatter: MessageFormatter,
    observers: Vec<Box<dyn Observer<C::Event>>>,
    /// The client requests captured so far. `None` unless `Cluster::record_requests` is recording.
    recording: Arc<Lock<Option<Recording>>>,
}

struct Checker<E> {
    servers: Range<ServerId>,
    check: Box<dyn Fn(ServerId, E) -> Result + Send + Sync>,
    /// The source location at which the suite registered this checker.
    registered_at: &'static Location<'static>,
}

impl<C: Contract> Objects<C> {
    /// Creates an `Objects` from two callbacks. `init` returns the contract's `Init` value each
    /// time a server or client starts.
    ///
    /// `check` is the checker. It receives each event, with the ID of the server or client that
    /// emitted it. If `check` returns an error, the run fails immediately. `check` must not block,
    /// so store its state in a [`Lock`].
    #[track_caller]
    pub fn new(
        init: impl Fn(ServerId) -> C::Init + Send + Sync + 'static,
        check: impl Fn(ServerId, C::Event) -> Result + Send + Sync + 'static,
    ) -> Self {
        let formatter = MessageFormatter { request: |_, _| None, reply: |_, _, _| None };
        let (checkers, observers, recording) = Default::default();
        Self { init: Box::new(init), checkers, formatter, observers, recording }
            .checked_by(0..ServerId::MAX, check)
    }

    /// Sends the events of `servers` to `check` instead of any earlier checker. This lets each
    /// group of a [`Topology`](super::Topology) have its own checker.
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
            registered_at: Location::caller(),
        });
        self
    }

    /// Sets the `formatter` that converts RPCs to text for the trace. RPCs that the formatter does
    /// not recognize keep their default description.
    #[must_use]
    pub fn with_formatter(self, formatter: MessageFormatter) -> Self {
        Self { formatter, ..self }
    }

    /// Adds an `observer` that watches the servers. Earlier observers stay active.
    #[must_use]
    pub fn observed_by(mut self, observer: impl Observer<C::Event> + 'static) -> Self {
        self.observers.push(Box::new(observer));
        self
    }

    fn logger<T>(&self, from: Incarnation, to: ServerId, next: Vec<T>) -> Arc<MessageLogger<T>> {
        let (formatter, recording) = (self.formatter, Arc::clone(&self.recording));
        Arc::new(MessageLogger {
            from,
            to,
            describe: C::describe,
            formatter,
            recording,
            observer_taps: next,
        })
    }
}

impl<C: Contract> Cluster<Objects<C>> {
    /// Starts and connects `size` servers. See [`Objects::new`] for `init` and `check`.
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

    /// Runs `work`, and returns the requests that the cluster's clients sent during that time. See
    /// [`Sent`] for an example.
    pub fn record_requests(&self, work: impl FnOnce() -> Result) -> Result<Vec<Sent>> {
        let recording = &self.lab().recording;
        *recording.lock() = Some(Recording { first_client: self.size(), requests: Vec::new() });
        let result = work();
        let requests = recording.lock().take().map(|recording| recording.requests);
        result.map(|()| requests.unwrap_or_default())
    }

    /// Invokes `call` directly on `server`, without using the network, and returns the answer.
    /// Returns `None` if the server is down, crashes during the call, or takes longer than
    /// `timeout`. In that case, the call may still take effect.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.call(0, &put("x", "1"), SECOND).ok_or_else(|| ctx.overdue("the put hangs"))?;
    /// # Ok(()) });
    /// ```
    pub fn call(&self, server: ServerId, call: &C::Call, timeout: Duration) -> Option<C::Answer> {
        let (instance, incarnation) = self.instance(server)?;
        // Use a borrowed handle, so that a blocked caller does not keep the process of a crashed
        // server alive.
        let borrowed = instance.borrowed();
        drop(instance);
        trace_text(server, 0, format_args!("called: {call:?}"));
        let answer = borrowed.call_timeout(call, timeout).filter(|_| self.is_alive(incarnation))?;
        if size_of::<C::Answer>() > 0 {
            trace_text(
                server,
                trace::payload_hash(&encode(&answer)),
                format_args!("returns {answer:?}"),
            );
        }
        Some(answer)
    }
}

/// Adds `text` to the trace. The log shows the text in the column of `server`.
fn trace_text(server: ServerId, hash: u64, text: fmt::Arguments<'_>) {
    trace::emit(TraceEvent::Told, server as u32, hash, text);
}

impl<C: Contract> Servers for Objects<C> {
    type Instance = Instance<C>;

    fn start(cluster: &Cluster<Self>, start: StartContext) -> Result<(Instance<C>, Server)> {
        let StartContext { life, peers, storage } = start;
        let taps =
            cluster.lab().observers.iter().filter_map(|observer| observer.starts(life)).collect();
        cluster.lab().observers.iter().for_each(|observer| observer.restores(life, &storage));
        let shared = Arc::downgrade(&cluster.0);
        let events = Events::new(move |event: C::Event| {
            // Ignore events from a crashed incarnation. Its threads keep running if the submission
            // runs in the test's process.
            let Some(cluster) =
                shared.upgrade().map(Cluster).filter(|cluster| cluster.is_alive(life))
            else {
                return;
            };
            if cluster.lab().observers.iter().any(|observer| observer.takes(life, &event)) {
                return;
            }
            let hash = trace::payload_hash(&encode(&event));
            trace_text(life.server, hash, format_args!("{event:?}"));
            let checker =
                cluster.lab().checkers.iter().rfind(|entry| entry.servers.contains(&life.server));
            let Checker { check, registered_at, .. } =
                checker.expect("the first checker should cover all servers");
            let result = cluster.ctx().conduct().check(registered_at, || check(life.server, event));
            if let Err(failure) = result {
                cluster.ctx().fail(failure);
            }
        });
        let (ctx, init) = (cluster.ctx(), (cluster.lab().init)(life.server));
        let wrap_end = |end: ClientEnd| {
            let (name, cluster) = (end.name().to_owned(), Arc::downgrade(&cluster.0));
            ClientEnd::over(name, Arc::new(CrashAwareEnd { end, cluster, incarnation: life }))
        };
        let peers = peers.into_iter().map(wrap_end).collect();
        let env = Env { peers, storage, events };
        let instance =
            ctx.submission().start_as::<C>(life.server, &cluster.name(life.server), &init, env);
        let instance = instance.ok_or_else(|| {
            ctx.failure(format!("the submission does not implement the lab `{}`", C::KIND))
        })?;
        let server = Server::from(instance.services());
        let tap = cluster.lab().logger(life, life.server, taps);
        Ok((instance, server.describing(C::DESCRIBED).tapped(tap)))
    }

    fn stop(_: &Cluster<Self>, _: Incarnation, instance: Instance<C>) {
        if let Some(call) = C::last_call() {
            instance.tell(&call);
        }
    }

    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd {
        let taps = self.observers.iter().filter_map(|observer| observer.link(from, to)).collect();
        end.tapped(self.logger(from, to, taps))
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

/// A wrapper around the `ClientEnd` of one incarnation. After that incarnation has crashed, the
/// wrapper blocks each calling thread forever.
///
/// If the submission runs in the test's process, the threads of a crashed incarnation keep running.
/// Blocking these threads prevents their retries from counting against any limit.
struct CrashAwareEnd<S: Servers> {
    end: ClientEnd,
    cluster: Weak<ClusterInner<S>>,
    incarnation: Incarnation,
}

impl<S: Servers> CrashAwareEnd<S> {
    fn end_if_alive(&self) -> &ClientEnd {
        if !self.cluster.upgrade().is_some_and(|inner| Cluster(inner).is_alive(self.incarnation)) {
            labrt::machine::crash_current_thread();
            Slot::<()>::new().wait();
        }
        &self.end
    }
}

impl<S: Servers> Carrier for CrashAwareEnd<S> {
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
        self.end_if_alive().exchange(method, request)
    }

    fn post(&self, method: &str, request: Vec<u8>) -> Option<Vec<u8>> {
        self.end_if_alive().post(method, request);
        None
    }
}
