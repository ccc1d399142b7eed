//! Servers that are the objects of a contract, with their messages and events in the trace.

use std::fmt;
use std::panic::Location;
use std::sync::{Arc, Weak};

use labapi::{Contract, Env, Events, Instance, encode};
use labrpc::tap::{HandleTap, SendTap};
use labrpc::{Answer, Carrier, ClientEnd, RpcError, Server, describe};
use labrt::sync::Slot;
use labrt::time::Duration;
use labrt::trace;
use protocol::trace::{Request, Text, TraceEvent};

use super::{Birth, Change, Cluster, Life, Observer, Sent, ServerId, Servers, Shared};
use crate::bookkeeping::Lock;
use crate::{Context, Result};

/// The servers of a cluster, as objects of the contract `C`.
pub struct Objects<C: Contract> {
    init: Box<dyn Fn(ServerId) -> C::Init + Send + Sync>,
    check: Box<dyn Fn(ServerId, C::Event) -> Result + Send + Sync>,
    /// Where the suite has handed over `check`.
    made_at: &'static Location<'static>,
    words: Words,
    observer: Option<Box<dyn Observer<C::Event>>>,
    /// Requests of clients while somebody records them.
    recorded: Arc<Lock<Option<Recording>>>,
}

struct Recording {
    first_client: ServerId,
    requests: Vec<Sent>,
}

/// Writes the RPCs of another lab, on which this one builds, in that lab's form of a trace. Each
/// function returns none for other RPCs.
#[derive(Clone, Copy, Debug)]
pub struct Words {
    /// Takes the method and the request.
    pub request: fn(&str, &[u8]) -> Option<String>,
    /// Takes the method, the request and the reply.
    pub reply: fn(&str, &[u8], &[u8]) -> Option<String>,
}

impl<C: Contract> Objects<C> {
    /// Each life is made from what `init` gives for its server or client. `check` sees every event
    /// of a living one, must not wait, and ends the run by an error.
    #[track_caller]
    pub fn new(
        init: impl Fn(ServerId) -> C::Init + Send + Sync + 'static,
        check: impl Fn(ServerId, C::Event) -> Result + Send + Sync + 'static,
    ) -> Self {
        let words = Words { request: |_, _| None, reply: |_, _, _| None };
        let made_at = Location::caller();
        Self {
            init: Box::new(init),
            check: Box::new(check),
            made_at,
            words,
            observer: None,
            recorded: Arc::default(),
        }
    }

    /// The same, with some RPCs in other words than the contract's.
    #[must_use]
    pub fn with_words(self, words: Words) -> Self {
        Self { words, ..self }
    }

    /// Lets `observer` watch the servers, in place of an earlier one.
    #[must_use]
    pub fn observed_by(self, observer: impl Observer<C::Event> + 'static) -> Self {
        Self { observer: Some(Box::new(observer)), ..self }
    }

    fn remarks<T>(&self, from: Life, to: ServerId, next: Option<T>) -> Arc<Remarks<T>> {
        let (words, recorded) = (self.words, Arc::clone(&self.recorded));
        Arc::new(Remarks { from, to, describe: C::describe, words, recorded, next })
    }
}

impl<C: Contract> Cluster<Objects<C>> {
    /// Starts and connects `size` servers; see [`Objects::new`].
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

    /// Returns the requests that clients send while `work` runs.
    pub fn record_requests(&self, work: impl FnOnce() -> Result) -> Result<Vec<Sent>> {
        let recorded = &self.lab().recorded;
        *recorded.lock() = Some(Recording { first_client: self.size(), requests: Vec::new() });
        work()?;
        Ok(recorded.lock().take().map_or_else(Vec::new, |recording| recording.requests))
    }

    /// Calls `server`. None when it does not run, crashes meanwhile, or exceeds `timeout`.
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

    fn start(cluster: &Cluster<Self>, birth: Birth) -> Result<(Instance<C>, Server)> {
        let Birth { life, peers, storage } = birth;
        let observed = cluster.lab().observer.as_ref().and_then(|it| it.starts(life));
        let shared = Arc::downgrade(&cluster.0);
        let events = Events::new(move |event: C::Event| {
            // Beside the test, the threads of a crashed life go on.
            let Some(cluster) = shared.upgrade().map(Cluster).filter(|it| it.is_alive(life)) else {
                return;
            };
            if cluster.lab().observer.as_ref().is_some_and(|it| it.takes(life, &event)) {
                return;
            }
            let hash = trace::payload_hash(&encode(&event));
            tell(life.server, hash, format_args!("{event:?}"));
            let Self { check, made_at, .. } = cluster.lab();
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
        let instance = ctx.submission().start::<C>(&cluster.name(life.server), &init, env);
        let instance = instance.ok_or_else(|| ctx.failure(format!("no `{}` is there", C::KIND)))?;
        let server = instance.services().into_iter().fold(Server::new(), Server::service);
        let tap = cluster.lab().remarks(life, life.server, observed);
        Ok((instance, server.describing(C::DESCRIBED).tapped(tap)))
    }

    fn stop(_: &Cluster<Self>, _: Life, instance: Instance<C>) {
        if let Some(call) = C::last_call() {
            instance.tell(&call);
        }
    }

    fn tap(&self, from: Life, to: ServerId, end: ClientEnd) -> ClientEnd {
        let observed = self.observer.as_ref().and_then(|it| it.link(from, to));
        end.tapped(self.remarks(from, to, observed))
    }

    fn separate_saves(instance: &Instance<C>, count: u32) {
        instance.separate_saves(count);
    }

    fn changed(&self, change: Change) {
        if let Some(observer) = &self.observer {
            observer.changed(change);
        }
        if let Change::Saved(life, bytes) = change {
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
    life: Life,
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

/// Writes messages into the full trace, in their lab's words. Remarks change no hash.
struct Remarks<T> {
    from: Life,
    to: ServerId,
    describe: fn(&str, &str) -> String,
    words: Words,
    recorded: Arc<Lock<Option<Recording>>>,
    /// The observer's tap. It sees a message after the remark is written, since it may end the run.
    next: Option<T>,
}

impl<T> Remarks<T> {
    fn described(&self, method: &str, message: &[u8]) -> String {
        let json = describe::split(message).1.unwrap_or_default();
        let words = (self.describe)(method, &String::from_utf8_lossy(json));
        Text(&format!("{} {words}", method.rsplit('.').next().unwrap_or(method))).to_string()
    }
}

impl SendTap for Remarks<Arc<dyn SendTap>> {
    fn sent(&self, call: u32, method: &str, request: &[u8]) {
        let Self { from, to, .. } = *self;
        if let Some(it) = self.recorded.lock().as_mut().filter(|it| from.server >= it.first_client)
        {
            it.requests.push(Sent { from, to, method: method.into(), request: request.into() });
        }
        if trace::is_full() {
            let message = (self.words.request)(method, request);
            let message = message.unwrap_or_else(|| self.described(method, request));
            let (from, request) = (from.server as u32, Request { to, message });
            trace::remark(TraceEvent::Request, from, call.into(), format_args!("{request}"));
        }
        self.next.iter().for_each(|next| next.sent(call, method, request));
    }

    fn returned(&self, call: u32, answer: std::result::Result<&[u8], &RpcError>) {
        self.next.iter().for_each(|next| next.returned(call, answer));
    }

    fn copied(&self, call: u32, method: &str, request: &[u8]) {
        self.next.iter().for_each(|next| next.copied(call, method, request));
    }
}

impl HandleTap for Remarks<Arc<dyn HandleTap>> {
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let handle = || self.answered(call, method, request, handle());
        match &self.next {
            Some(next) => next.around(call, method, request, &handle),
            None => handle(),
        }
    }
}

impl<T> Remarks<T> {
    /// Writes `answer` down, and returns it.
    fn answered(&self, call: u32, method: &str, request: &[u8], answer: Answer) -> Answer {
        if trace::is_full() {
            let reply = match &answer {
                Ok(reply) => (self.words.reply)(method, request, reply)
                    .unwrap_or_else(|| self.described(method, reply)),
                Err(error) => Text(&error.to_string()).to_string(),
            };
            trace::remark(TraceEvent::Answer, self.to as u32, call.into(), format_args!("{reply}"));
        }
        answer
    }
}
