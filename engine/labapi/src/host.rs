//! Runs an object of any contract. A node has one host, and so has each object beside its test.

use std::borrow::Cow;
use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use labrpc::describe::Filter;
use labrpc::{ClientEnd, Server, Service};
use labrt::group::Group;
use labrt::sync::Slot;
use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;
use labrt::waits::Thread;
use protocol::node::{Call, Value};
use protocol::{Failure, FailureKind};

use crate::{Contract, Env, Events, Object, Persister, Process, decode, encode, encoding, logged};

/// An object that is to be made, with its contract's types as bytes.
pub struct Launch {
    /// The object's name for people: `server 2`.
    pub name: Arc<str>,
    /// See [`Contract::KIND`].
    pub kind: String,
    /// See [`Contract::GATHERS_CALLS`].
    pub gathers_calls: bool,
    /// See [`Contract::Init`].
    pub init: Vec<u8>,
    /// See [`Env::peers`].
    pub peers: Vec<ClientEnd>,
    /// See [`Env::storage`].
    pub storage: Persister,
    /// Takes an event, and says whether it is one of the contract's.
    pub events: Listener,
}

/// See [`Launch::events`].
pub type Listener = Arc<dyn Fn(Vec<u8>) -> bool + Send + Sync>;

/// Makes objects of one contract.
pub(crate) type Factory = Arc<dyn Fn(Launch) -> Arc<dyn Erased> + Send + Sync>;

/// A call that is decoded: the name of its thread, and its work.
type Prepared = (Option<Cow<'static, str>>, Box<dyn FnOnce() -> Vec<u8> + Send>);

/// An [`Object`] whose types are bytes.
pub(crate) trait Erased: Send + Sync {
    fn prepare(&self, call: &[u8]) -> Prepared;
    fn services(&self) -> (Vec<Service>, Filter);
    fn features(&self) -> Vec<String>;
    fn ready(&self);
}

impl<C: Contract> Erased for Arc<dyn Object<C>> {
    fn prepare(&self, call: &[u8]) -> Prepared {
        let (object, call) = (Arc::clone(self), decode(call).expect(SAME_TYPES));
        (C::thread(&call), Box::new(move || encode(&object.call(call))))
    }

    fn services(&self) -> (Vec<Service>, Filter) {
        (Object::services(Arc::clone(self)), C::DESCRIBED)
    }

    fn features(&self) -> Vec<String> {
        Object::features(&**self)
    }

    fn ready(&self) {
        Object::ready(Arc::clone(self));
    }
}

const SAME_TYPES: &str = "test and solution have the same contract";

/// The factory that has its objects from `make`.
pub(crate) fn factory<C: Contract>(
    make: impl Fn(C::Init, Env<C::Event>) -> Arc<dyn Object<C>> + Send + Sync + 'static,
) -> Factory {
    Arc::new(move |Launch { name, init, peers, storage, events, .. }| {
        let peers = peers.into_iter().map(|peer| peer.describing(C::DESCRIBED)).collect();
        let events = Events::new(move |event| {
            if !events(encode(&event)) {
                broke(&name, &encoding::refusal::<C::Event>("an event"));
            }
        });
        Arc::new(make(decode(&init).expect(SAME_TYPES), Env { peers, storage, events }))
    })
}

/// An object, and the threads that it has started.
#[derive(Clone)]
pub struct Host {
    name: Arc<str>,
    object: Arc<dyn Erased>,
    group: Group,
}

impl Host {
    /// Makes an object on a thread that [works for](Builder::works_for) `caller`.
    pub(crate) fn new(factory: Factory, launch: Launch, caller: u32) -> Self {
        let (name, group, made) = (Arc::clone(&launch.name), Group::new(), Slot::new());
        let place = made.clone();
        let maker = Builder::new().server(Arc::clone(&name)).name("make").group(&group);
        maker.works_for(caller).spawn(move || place.set(factory(launch)));
        Self { name, object: made.wait(), group }
    }

    /// The server that answers the object's peers.
    pub fn server(&self) -> Server {
        let (services, described) = self.object.services();
        services.into_iter().fold(Server::new(), Server::service).describing(described)
    }

    /// See [`Object::ready`].
    pub fn ready(&self) {
        thread::with_server(Arc::clone(&self.name), || self.object.ready());
    }

    /// A builder for a thread that counts as the object's.
    pub fn thread(&self, name: &str) -> Builder {
        Builder::new().server(Arc::clone(&self.name)).name(name).group(&self.group)
    }

    /// Makes `call` for `caller`, and hands its value to `done`.
    pub fn take<T: Send + 'static>(
        &self,
        call: Call,
        caller: u32,
        done: impl FnOnce(Value) -> T + Send + 'static,
    ) -> Taken<T> {
        let value = match call {
            Call::Object(call) => match self.object.prepare(&call) {
                (None, work) => Value::Answer(work().into()),
                (Some(name), work) => {
                    let work = move || done(Value::Answer(work().into()));
                    return Taken::Running(self.thread(&name).works_for(caller).spawn(work));
                }
            },
            Call::Threads => Value::Threads(without_our_places(self.group.threads())),
            Call::PauseAt(point) => {
                self.group.pause_at(point);
                Value::Done
            }
            Call::PausedAt => Value::Place(self.group.paused().map(Location::to_string)),
            Call::Resume => {
                self.group.resume();
                Value::Done
            }
            Call::LoggedLines => Value::Count(logged::lines()),
            // Only a node merges saves.
            Call::SeparateSaves(_) => Value::Done,
        };
        Taken::Done(done(value))
    }
}

/// A call that a host has taken.
pub enum Taken<T> {
    /// It is over.
    Done(T),
    /// This thread makes it.
    Running(JoinHandle<T>),
}

/// A host beside the test.
impl Process for Host {
    fn call(&self, call: Call, timeout: Option<Duration>) -> Option<Value> {
        // Setting a slot would be one more point of choice of the object's.
        let running = match self.take(call, thread::ordinal(), |value| value) {
            Taken::Done(value) => return Some(value),
            Taken::Running(running) => running,
        };
        // A panic has ended the world.
        let Some(timeout) = timeout else { return running.join().ok() };
        let value = Slot::new();
        let place = value.clone();
        Builder::new().name("caller").spawn(move || place.set(running.join().ok()));
        value.wait_timeout(timeout).flatten()
    }

    fn tell(&self, call: Call) {
        self.take(call, thread::ordinal(), drop);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.object.services().0
    }

    fn features(&self) -> Vec<String> {
        self.object.features()
    }

    fn broke(&self, why: &str) -> ! {
        broke(&self.name, why)
    }
}

/// Ends the run, since the object `name` has broken its contract.
fn broke(name: &str, why: &str) -> ! {
    // A panic on the test's thread would be taken for a mistake of the suite.
    let message = format!("{name} broke its contract: {why}");
    labrt::world::end(Failure::new(FailureKind::Crash, message))
}

/// Removes the places in code that hosts a submission: they tell its author nothing.
pub fn without_our_places(mut threads: Vec<Thread>) -> Vec<Thread> {
    for thread in &mut threads {
        thread.at.take_if(|at| is_ours(at));
    }
    threads
}

/// Whether a place is in code that hosts a submission.
pub fn is_ours(at: &str) -> bool {
    let toolkit = file!().strip_suffix("engine/labapi/src/host.rs");
    let parts = toolkit.and_then(|top| at.strip_prefix(top)).unwrap_or_default().split('/');
    matches!(
        parts.collect::<Vec<_>>()[..],
        ["engine", "labapi" | "node", ..] | ["labs", _, "api", ..]
    )
}

impl fmt::Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Host").field(&self.name).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_places_of_ours_are_removed() {
        let at =
            |at: &str| Thread { name: "t".into(), wait: None, at: Some(at.into()), holds: vec![] };
        let left = without_our_places(vec![at("src/lib.rs:8:9"), at(concat!(file!(), ":1:2"))]);
        assert_eq!(left, [at("src/lib.rs:8:9"), Thread { at: None, ..at("") }]);
    }
}
