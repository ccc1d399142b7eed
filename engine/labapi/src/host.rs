//! Runs an object (an instance of a submission's code, such as one server) of any contract. Each
//! object has one `Host`, whether the object runs in a separate process (a *node*) or in the test's
//! process.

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
use protocol::node::{NodeCall, Value};
use protocol::{Failure, FailureKind};

use crate::{Contract, Env, Events, Object, Persister, Process, decode, encode, encoding, logged};

/// The parameters for creating an object. Values of the contract's types are stored as serialized
/// bytes.
pub struct Launch {
    /// The object's human-readable name, such as `server 2`.
    pub name: Arc<str>,
    /// The name of the object's contract. See [`Contract::KIND`].
    pub kind: String,
    /// Whether the object is scheduled only when all threads of the test are blocked. This applies
    /// to an object in a separate process. See [`Contract::GATHERS_CALLS`].
    pub gathers_calls: bool,
    /// The serialized [`Contract::Init`] value from which the object is created.
    pub init: Vec<u8>,
    /// The RPC endpoints of the cluster's servers. See [`Env::peers`].
    pub peers: Vec<ClientEnd>,
    /// The object's stable storage. See [`Env::storage`].
    pub storage: Persister,
    /// Callback that receives each serialized event. It returns `false` if the bytes do not decode
    /// as the contract's event type.
    pub events: Listener,
}

/// Callback that receives an object's serialized events. See [`Launch::events`].
pub type Listener = Arc<dyn Fn(Vec<u8>) -> bool + Send + Sync>;

/// A function that creates objects of one contract.
pub(crate) type Factory = Arc<dyn Fn(Launch) -> Arc<dyn ErasedObject> + Send + Sync>;

/// A decoded call that is ready to run. It consists of an optional thread name and a closure that
/// performs the call and returns the serialized answer.
type PreparedCall = (Option<Cow<'static, str>>, Box<dyn FnOnce() -> Vec<u8> + Send>);

/// A type-erased [`Object`], which receives calls and returns answers as serialized bytes.
pub(crate) trait ErasedObject: Send + Sync {
    fn prepare(&self, call: &[u8]) -> PreparedCall;
    fn services(&self) -> (Vec<Service>, Filter);
    fn features(&self) -> Vec<String>;
    fn ready(&self);
}

impl<C: Contract> ErasedObject for Arc<dyn Object<C>> {
    fn prepare(&self, call: &[u8]) -> PreparedCall {
        let (object, call) = (Arc::clone(self), decode(call).expect(SAME_CONTRACT));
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

const SAME_CONTRACT: &str = "the test and the solution should use the same types for the lab's API";

/// Wraps `make` in a type-erased factory, which decodes the `Init` value and encodes the object's
/// events.
pub(crate) fn factory<C: Contract>(
    make: impl Fn(C::Init, Env<C::Event>) -> Arc<dyn Object<C>> + Send + Sync + 'static,
) -> Factory {
    Arc::new(move |Launch { name, init, peers, storage, events, .. }| {
        let peers = peers.into_iter().map(|peer| peer.describing(C::DESCRIBED)).collect();
        let events = Events::new(move |event| {
            if !events(encode(&event)) {
                report_violation(&name, &encoding::decode_error_message::<C::Event>("an event"));
            }
        });
        Arc::new(make(decode(&init).expect(SAME_CONTRACT), Env { peers, storage, events }))
    })
}

/// A running object, together with the group of threads that the object has spawned.
#[derive(Clone)]
pub struct Host {
    name: Arc<str>,
    object: Arc<dyn ErasedObject>,
    group: Group,
}

impl Host {
    /// Creates an object on a new thread, and waits until the object exists. The new thread records
    /// `caller` as the ID of the thread that requested the work (see [`Builder::works_for`]).
    pub(crate) fn new(factory: Factory, launch: Launch, caller: u32) -> Self {
        let (name, group, slot) = (Arc::clone(&launch.name), Group::new(), Slot::new());
        let slot_writer = slot.clone();
        let builder = Builder::new().server(Arc::clone(&name)).name("make").group(&group);
        builder.works_for(caller).spawn(move || slot_writer.set(factory(launch)));
        Self { name, object: slot.wait(), group }
    }

    /// Returns an RPC server that handles the requests from the object's peers.
    pub fn server(&self) -> Server {
        let (services, json_filter) = self.object.services();
        Server::from(services).describing(json_filter)
    }

    /// Notifies the object that it has been created, by calling [`Object::ready`].
    pub fn ready(&self) {
        thread::with_server(Arc::clone(&self.name), || self.object.ready());
    }

    /// Returns a builder for a thread that belongs to the object's thread group.
    pub fn thread(&self, name: &str) -> Builder {
        Builder::new().server(Arc::clone(&self.name)).name(name).group(&self.group)
    }

    /// Performs `call` on behalf of the thread `caller`, and passes the result to the callback
    /// `on_done`. The call either finishes immediately or runs on a new thread.
    pub fn take<T: Send + 'static>(
        &self,
        call: NodeCall,
        caller: u32,
        on_done: impl FnOnce(Value) -> T + Send + 'static,
    ) -> CallStatus<T> {
        let value = match call {
            NodeCall::Object(call) => match self.object.prepare(&call) {
                (None, work) => Value::Answer(work().into()),
                (Some(name), work) => {
                    let work = move || on_done(Value::Answer(work().into()));
                    return CallStatus::Running(self.thread(&name).works_for(caller).spawn(work));
                }
            },
            NodeCall::Threads => Value::Threads(without_our_places(self.group.threads())),
            NodeCall::PauseAt(point) => {
                self.group.pause_at(point);
                Value::Done
            }
            NodeCall::PausedAt => Value::Place(self.group.paused().map(Location::to_string)),
            NodeCall::Resume => {
                self.group.resume();
                Value::Done
            }
            NodeCall::LoggedLines => Value::Count(logged::line_count()),
            // There is nothing to do here, because consecutive saves are merged only if the object
            // runs in a separate process.
            NodeCall::SeparateSaves(_) => Value::Done,
        };
        CallStatus::Done(on_done(value))
    }
}

/// The status of a call that was passed to a `Host`.
pub enum CallStatus<T> {
    /// The call has already finished with this result.
    Done(T),
    /// The call is running on the thread with this join handle.
    Running(JoinHandle<T>),
}

/// Lets a test call an object that runs in the test's own process.
impl Process for Host {
    fn call(&self, call: NodeCall, timeout: Option<Duration>) -> Option<Value> {
        // Return the value through the join handle instead of a `Slot`, because setting a slot
        // would add a scheduling point to the object's thread.
        let running = match self.take(call, thread::ordinal(), |value| value) {
            CallStatus::Done(value) => return Some(value),
            CallStatus::Running(running) => running,
        };
        // `join` fails only if the call panicked, and such a panic has already ended the run.
        let Some(timeout) = timeout else { return running.join().ok() };
        let value = Slot::new();
        let slot_writer = value.clone();
        Builder::new().name("caller").spawn(move || slot_writer.set(running.join().ok()));
        value.wait_timeout(timeout).flatten()
    }

    fn tell(&self, call: NodeCall) {
        self.take(call, thread::ordinal(), drop);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.object.services().0
    }

    fn features(&self) -> Vec<String> {
        self.object.features()
    }

    fn broke(&self, reason: &str) -> ! {
        report_violation(&self.name, reason)
    }
}

/// Ends the run with a failure, because the object `name` has violated its contract.
fn report_violation(name: &str, reason: &str) -> ! {
    // End the run explicitly, because a panic on the test's thread would be reported as a bug in
    // the test suite.
    let message = format!("{name} violated the lab's API: {reason}");
    labrt::world::end(Failure::new(FailureKind::Crash, message))
}

/// Removes from `threads` the source locations that are in the toolkit's hosting code. Those
/// locations do not help the author of a submission.
pub fn without_our_places(mut threads: Vec<Thread>) -> Vec<Thread> {
    for thread in &mut threads {
        thread.at.take_if(|location| is_ours(location));
    }
    threads
}

/// Returns whether the source `location` is in the toolkit code that hosts a submission: `labapi`,
/// `node`, or the API crate of a lab.
pub fn is_ours(location: &str) -> bool {
    let toolkit = file!().strip_suffix("engine/labapi/src/host.rs");
    let parts = toolkit.and_then(|root| location.strip_prefix(root)).unwrap_or_default().split('/');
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
    fn only_toolkit_source_locations_are_removed_from_thread_lists() {
        let thread_at = |location: &str| Thread { at: Some(location.into()), ..Thread::default() };
        let stripped = without_our_places(vec![
            thread_at("src/lib.rs:8:9"),
            thread_at(concat!(file!(), ":1:2")),
        ]);
        assert_eq!(stripped, [thread_at("src/lib.rs:8:9"), Thread { at: None, ..thread_at("") }]);
    }
}
