//! Generates example JSON lines for the contracts that a test uses. A contract is the interface
//! that a submission implements for a lab.
//!
//! A suite knows only the name of a contract, which is called its kind. The contract's types become
//! available only when a test starts an object that implements the contract. This module therefore
//! runs the test against stub objects, which record the types.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use labapi::json::Codec;
use labapi::{Process, Submission};
use labrt::time::Duration;
use labrt::{thread, world};
use protocol::node::{NodeCall, Value as Returned};
use protocol::{Failure, FailureKind};
use serde_json::json;

use crate::object::require_event_loop_support;

/// The JSON codec of each contract (lab interface) that a test has used, keyed by the contract's
/// name.
#[derive(Clone, Default)]
pub struct Contracts(Arc<Mutex<BTreeMap<String, Codec>>>);

impl Contracts {
    /// Returns a submission of stub objects. Each stub that a test starts records its contract in
    /// this collection.
    pub fn submission(self) -> Submission {
        let launcher = move |launch, codec: Codec, _| -> Arc<dyn Process> {
            require_event_loop_support(&launch);
            self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(launch.kind, codec);
            let mut answers = codec.answer.examples().into_iter().flatten();
            Arc::new(StubObject(answers.find_map(|answer| (codec.read_answer)(answer).ok())))
        };
        Submission::new("stand-ins").bridged(|_| true, Arc::new(launcher))
    }

    /// Returns the example lines for each contract kind. Each line starts with its sender, which is
    /// `grader` or `program`.
    ///
    /// # Errors
    /// Returns an error if one of a contract's types cannot be represented in JSON.
    pub fn lines(&self) -> Result<BTreeMap<String, Vec<String>>, Box<Failure>> {
        let codecs = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let entries =
            codecs.iter().map(|(kind, codec)| Ok((kind.clone(), example_lines(kind, codec)?)));
        let result: serde_json::Result<_> = entries.collect();
        result.map_err(|error| Failure::new(FailureKind::Crash, error.to_string()).into())
    }
}

fn example_lines(kind: &str, codec: &Codec) -> serde_json::Result<Vec<String>> {
    let init = format!(r#"grader   {{"type":"init", …, "kind":{}, "init""#, json!(kind));
    // Leave out the call that shuts the object down (`last_call`). The harness kills the process
    // instead of sending this call.
    let last_call = (codec.last_call)().map(|call| codec.call.to_json(&call)).transpose()?;
    let mut lines = Vec::new();
    for (prefix, json_type, excluded) in [
        (&*init, codec.init, None),
        (r#"grader   {"type":"call", "id":0, "call""#, codec.call, last_call),
        (r#"program  {"type":"reply", "id":0, "result""#, codec.answer, None),
        (r#"program  {"type":"emit", "event""#, codec.event, None),
    ] {
        let values =
            json_type.examples()?.into_iter().filter(|value| Some(value) != excluded.as_ref());
        lines.extend(values.map(|value| format!("{prefix}:{value}}}")));
    }
    Ok(lines)
}

/// A stub object that returns the same encoded answer to every call, so that the test can continue
/// and start other objects.
struct StubObject(Option<Vec<u8>>);

impl Process for StubObject {
    fn call(&self, _: NodeCall, _: Option<Duration>) -> Option<Returned> {
        // Let simulated time pass, so that a test that retries calls in a loop reaches its time
        // limit.
        thread::sleep(Duration::from_millis(10));
        Some(self.0.clone().map_or(Returned::Done, |answer| Returned::Answer(answer.into())))
    }

    fn tell(&self, _: NodeCall) {}

    fn broke(&self, _: &str) -> ! {
        world::end(())
    }
}
