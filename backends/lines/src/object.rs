//! Maps any contract onto the bridge: its values travel as the JSON that serde makes of them.

use std::sync::Arc;

use labapi::host::Launch;
use labapi::json::{Codec, Type};
use labapi::{Process, Submission};
use labrpc::Service;
use labrt::sync::Slot;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::world;
use protocol::node::{Call, Value as Returned};
use protocol::{Failure, FailureKind};
use serde_json::{Value, json};

use crate::bridge::{Bridge, Launcher, Rpcs, Setup};
use crate::message::{self, Action, EventKind, ProtocolError};
use crate::storage::Storage;

/// Solutions choose their own RPCs, so any JSON will do.
pub(super) const RPCS: Rpcs = Rpcs {
    served: &[],
    names_sender: true,
    encode: |_, _, value| message::body(value.to_string()),
    decode: |_, _, body| serde_json::from_slice(body).ok(),
    check: |_, _, _| Ok(()),
};

/// A process as an object of a contract.
struct Object {
    name: Arc<str>,
    bridge: Arc<Bridge>,
    codec: Codec,
}

/// Adds each contract that the launcher's command implements to `submission`.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let kinds = launcher.command.implements.clone();
    submission.bridged(
        move |kind| kinds.iter().any(|it| it == kind),
        Arc::new(move |launch, codec, me| Arc::new(Object::start(&launcher, launch, codec, me))),
    )
}

/// Ends the run if the contract of `launch` cannot be implemented by an event loop.
pub(super) fn expect_event_loop(Launch { kind, gathers_calls, .. }: &Launch) {
    if *gathers_calls {
        let why = format!("`{kind}` tests threads and locks, which an event loop lacks; use Rust");
        world::end(Failure::new(FailureKind::Crash, why));
    }
}

impl Object {
    fn start(launcher: &Launcher, launch: Launch, codec: Codec, me: usize) -> Self {
        expect_event_loop(&launch);
        let Launch { name, kind, init, peers, storage, events, .. } = launch;
        let init = json!({ "kind": kind, "init": of_test(codec.init, &init) });
        let storage = Storage::open(storage, None);
        let setup = Setup { name: name.to_string(), me, init, peers, storage, rpcs: RPCS };
        let report = move |action| {
            let wrong = |why: &str| mismatch(why, "an `emit` whose `event`", codec.event);
            let Action::Emit { event } = action else {
                return Err(wrong("only the lab `raft` has that action"));
            };
            let event = (codec.read_event)(event);
            let event = event.map_err(|why| wrong(&format!("its event is wrong: {why}")))?;
            events(event).then_some(()).ok_or_else(|| wrong("its event does not decode"))
        };
        let bridge = thread::with_server(Arc::clone(&name), || launcher.launch(setup, report));
        Self { name, bridge, codec }
    }

    /// Runs `work` on a thread of the object's machine, where its pauses and its clock apply.
    fn spawn(&self, name: &str, work: impl FnOnce(Arc<Bridge>) + Send + 'static) {
        let bridge = Arc::clone(&self.bridge);
        Builder::new().server(Arc::clone(&self.name)).name(name).spawn(move || work(bridge));
    }

    /// Begins a call, and returns the place of its answer. That stays empty after a crash.
    fn begin(&self, call: &[u8]) -> Slot<Vec<u8>> {
        let (codec, answer) = (self.codec, Slot::new());
        let (lab, place) = (json!({ "call": of_test(codec.call, call) }), answer.clone());
        let read = move |result| {
            (codec.read_answer)(result).map_err(|why| {
                let why = format!("its answer is wrong: {why}");
                mismatch(&why, "a `reply` whose `result`", codec.answer)
            })
        };
        self.spawn("call", move |bridge| {
            bridge.delay();
            if let Some(answer) = bridge.ask(|id| EventKind::Call { id, lab }, read) {
                place.set(answer);
            }
        });
        answer
    }
}

impl Process for Object {
    fn call(&self, call: Call, timeout: Option<Duration>) -> Option<Returned> {
        // A program declines all questions about its threads.
        let Call::Object(call) = call else { return Some(Returned::Done) };
        let answer = self.begin(&call);
        let answer = timeout.map_or_else(|| Some(answer.wait()), |it| answer.wait_timeout(it))?;
        Some(Returned::Answer(answer.into()))
    }

    fn tell(&self, call: Call) {
        let Call::Object(call) = call else { return };
        if (self.codec.last_call)().is_some_and(|last| *last == *call) {
            self.end();
        } else {
            self.begin(&call);
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.bridge.services()
    }

    fn broke(&self, why: &str) -> ! {
        world::end(Failure::check(format!("{} broke its contract: {why}", self.name)))
    }

    fn end(&self) {
        // The caller must not wait for the bridge's lock, which a paused thread may hold.
        self.spawn("kill", |bridge| bridge.kill());
    }
}

/// Returns a value of the test as JSON. If it has none, that is the course's mistake.
fn of_test(of: Type, encoded: &[u8]) -> Value {
    of.to_json(encoded).unwrap_or_else(|why| world::end(Failure::of_suite(&why.to_string(), None)))
}

/// Returns the error for a `field` that is not of the type `of`.
fn mismatch(why: &str, field: &str, of: Type) -> ProtocolError {
    let examples =
        of.examples().unwrap_or_else(|why| world::end(Failure::of_suite(&why.to_string(), None)));
    let examples: Vec<String> = examples.iter().map(Value::to_string).collect();
    ProtocolError::new(why, format!("{field} is like {}", examples.join(" or ")))
}
