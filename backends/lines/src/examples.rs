//! Example lines of the contracts that a test uses.
//!
//! A suite names a contract only by its kind. Its types show when a test starts an object, so the
//! test is run on stand-ins that note them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use labapi::json::Codec;
use labapi::{Process, Submission};
use labrt::time::Duration;
use labrt::{thread, world};
use protocol::node::{Call, Value as Returned};
use protocol::{Failure, FailureKind};
use serde_json::json;

use crate::object::expect_event_loop;

/// The contracts that a test has started, by their kinds.
#[derive(Clone, Default)]
pub struct Contracts(Arc<Mutex<BTreeMap<String, Codec>>>);

impl Contracts {
    /// Returns a submission of stand-ins, which adds their contracts to these.
    pub fn submission(self) -> Submission {
        let launcher = move |launch, codec: Codec, _| -> Arc<dyn Process> {
            expect_event_loop(&launch);
            self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(launch.kind, codec);
            let mut answers = codec.answer.examples().into_iter().flatten();
            Arc::new(StandIn(answers.find_map(|answer| (codec.read_answer)(answer).ok())))
        };
        Submission::new("stand-ins").bridged(|_| true, Arc::new(launcher))
    }

    /// Returns the example lines of each kind, each after its speaker.
    ///
    /// # Errors
    /// When JSON cannot express one of a contract's types.
    pub fn lines(&self) -> Result<BTreeMap<String, Vec<String>>, Box<Failure>> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let all = all.iter().map(|(kind, codec)| Ok((kind.clone(), lines(kind, codec)?)));
        let all: serde_json::Result<_> = all.collect();
        all.map_err(|why| Failure::new(FailureKind::Crash, why.to_string()).into())
    }
}

fn lines(kind: &str, codec: &Codec) -> serde_json::Result<Vec<String>> {
    let init = format!(r#"grader   {{"type":"init", …, "kind":{}, "init""#, json!(kind));
    // A process is killed instead.
    let last_call = (codec.last_call)().map(|call| codec.call.to_json(&call)).transpose()?;
    let mut lines = Vec::new();
    for (start, of, except) in [
        (&*init, codec.init, None),
        (r#"grader   {"type":"call", "id":0, "call""#, codec.call, last_call),
        (r#"program  {"type":"reply", "id":0, "result""#, codec.answer, None),
        (r#"program  {"type":"emit", "event""#, codec.event, None),
    ] {
        let values = of.examples()?.into_iter().filter(|value| Some(value) != except.as_ref());
        lines.extend(values.map(|value| format!("{start}:{value}}}")));
    }
    Ok(lines)
}

/// An object that gives this answer to each call, so that the test may go on to start others.
struct StandIn(Option<Vec<u8>>);

impl Process for StandIn {
    fn call(&self, _: Call, _: Option<Duration>) -> Option<Returned> {
        // A test that asks until it is satisfied must come to its time limit.
        thread::sleep(Duration::from_millis(10));
        Some(self.0.clone().map_or(Returned::Done, |answer| Returned::Answer(answer.into())))
    }

    fn tell(&self, _: Call) {}

    fn broke(&self, _: &str) -> ! {
        world::end(())
    }
}
