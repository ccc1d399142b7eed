//! Implements any contract with JSON-lines processes. The contract's values are sent in their serde
//! JSON representation.

use std::sync::Arc;

use labapi::host::Launch;
use labapi::json::{Codec, Type};
use labapi::{Process, Submission};
use labrpc::Service;
use labrt::sync::Slot;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::world;
use protocol::node::{NodeCall, Value as Returned};
use protocol::{Failure, FailureKind};
use serde_json::{Value, json};

use crate::bridge::{Bridge, Launcher, ProcessConfig, RpcCodec};
use crate::message::{self, Action, EventKind, ProtocolError};
use crate::storage::Storage;

/// The RPC codec for labs in which solutions define their own RPCs. It accepts any JSON body.
pub(super) const JSON_RPC_CODEC: RpcCodec = RpcCodec {
    default_methods: &[],
    includes_sender: true,
    encode: |_, _, value| message::json_body(value.to_string()),
    decode: |_, _, body| serde_json::from_slice(body).ok(),
    validate: |_, _, _| Ok(()),
};

/// A server process that acts as an object of a lab's contract.
struct ProcessObject {
    name: Arc<str>,
    bridge: Arc<Bridge>,
    codec: Codec,
}

/// Extends `submission` with each contract that the launcher's command implements.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let kinds = launcher.command.implements.clone();
    submission.bridged(
        move |kind| kinds.iter().any(|implemented| implemented == kind),
        Arc::new(move |launch, codec, me| {
            Arc::new(ProcessObject::start(&launcher, launch, codec, me))
        }),
    )
}

/// Ends the run with a failure if the contract of `launch` tests threads and locks, which an event
/// loop cannot implement.
pub(super) fn require_event_loop_support(Launch { kind, gathers_calls, .. }: &Launch) {
    if *gathers_calls {
        let message = format!(
            "the tests of `{kind}` check the use of threads and locks, but a server that runs as \
             an event loop has neither. Implement `{kind}` in Rust"
        );
        world::end(Failure::new(FailureKind::Crash, message));
    }
}

impl ProcessObject {
    fn start(launcher: &Launcher, launch: Launch, codec: Codec, me: usize) -> Self {
        require_event_loop_support(&launch);
        let Launch { name, kind, init, peers, storage, events, .. } = launch;
        let init = json!({ "kind": kind, "init": test_value_to_json(codec.init, &init) });
        let storage = Storage::open(storage, None);
        let config = ProcessConfig {
            name: name.to_string(),
            me,
            init_fields: init,
            peers,
            storage,
            rpc_codec: JSON_RPC_CODEC,
        };
        let on_test_action = move |action| {
            let emit_error = |reason: &str| {
                type_mismatch(reason, "the `event` field of an `emit` action", codec.event)
            };
            let Action::Emit { event } = action else {
                return Err(emit_error(
                    "the program sent an `apply` or `restore` action, but only the lab `raft` uses \
                     these actions",
                ));
            };
            let event = (codec.read_event)(event);
            let event = event.map_err(|error| {
                emit_error(&format!(
                    "the program sent an `emit` action with an invalid `event`: {error}"
                ))
            })?;
            events(event).then_some(()).ok_or_else(|| {
                emit_error("the test could not decode the `event` in the program's `emit` action")
            })
        };
        let bridge =
            thread::with_server(Arc::clone(&name), || launcher.launch(config, on_test_action));
        Self { name, bridge, codec }
    }

    /// Runs `work` on a new thread that belongs to this object's simulated machine, so that the
    /// machine's pauses and clock apply to the thread.
    fn spawn(&self, name: &str, work: impl FnOnce(Arc<Bridge>) + Send + 'static) {
        let bridge = Arc::clone(&self.bridge);
        Builder::new().server(Arc::clone(&self.name)).name(name).spawn(move || work(bridge));
    }

    /// Starts a call, and returns the slot that will receive the answer. The slot stays empty if
    /// the server crashes first.
    fn start_call(&self, call: &[u8]) -> Slot<Vec<u8>> {
        let (codec, answer) = (self.codec, Slot::new());
        let (lab_fields, answer_slot) =
            (json!({ "call": test_value_to_json(codec.call, call) }), answer.clone());
        let parse_result = move |result| {
            (codec.read_answer)(result).map_err(|error| {
                let reason =
                    format!("the program sent a `reply` with an invalid `result`: {error}");
                type_mismatch(&reason, "the `result` field of a `reply` action", codec.answer)
            })
        };
        self.spawn("call", move |bridge| {
            bridge.maybe_delay();
            if let Some(answer) =
                bridge.request(|id| EventKind::Call { id, lab: lab_fields }, parse_result)
            {
                answer_slot.set(answer);
            }
        });
        answer
    }
}

impl Process for ProcessObject {
    fn call(&self, call: NodeCall, timeout: Option<Duration>) -> Option<Returned> {
        // Answer every call other than `NodeCall::Object` with `Done`, because an external program
        // cannot report on its threads.
        let NodeCall::Object(call) = call else { return Some(Returned::Done) };
        let answer = self.start_call(&call);
        let answer =
            timeout.map_or_else(|| Some(answer.wait()), |timeout| answer.wait_timeout(timeout))?;
        Some(Returned::Answer(answer.into()))
    }

    fn tell(&self, call: NodeCall) {
        let NodeCall::Object(call) = call else { return };
        if (self.codec.last_call)().is_some_and(|last| *last == *call) {
            self.end();
        } else {
            self.start_call(&call);
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.bridge.services()
    }

    fn broke(&self, reason: &str) -> ! {
        world::end(Failure::check(format!("{} violated the lab's API: {reason}", self.name)))
    }

    fn end(&self) {
        // Kill the process from a new thread. The caller must not wait for the bridge's lock,
        // because a paused thread may hold it.
        self.spawn("kill", |bridge| bridge.kill());
    }
}

/// Converts an encoded value from the test to JSON. If that is impossible, ends the run with a
/// failure that blames the course's suite.
fn test_value_to_json(json_type: Type, encoded: &[u8]) -> Value {
    json_type
        .to_json(encoded)
        .unwrap_or_else(|error| world::end(Failure::of_suite(&error.to_string(), None)))
}

/// Returns the protocol error for a `field` whose value does not match `json_type`. The error lists
/// examples of valid values.
fn type_mismatch(reason: &str, field: &str, json_type: Type) -> ProtocolError {
    let examples = json_type
        .examples()
        .unwrap_or_else(|error| world::end(Failure::of_suite(&error.to_string(), None)));
    let examples: Vec<String> = examples.iter().map(Value::to_string).collect();
    ProtocolError::new(reason, format!("a value like {} in {field}", examples.join(" or ")))
}
