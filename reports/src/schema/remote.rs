//! Defines JSON schemas for types of the `protocol` crate, by using copies of these types. If
//! `protocol` derived the schemas behind a feature, the tests would compile that crate and all its
//! dependents a second time.
//!
//! The copies use `serde(remote)`, so a copy fails to compile if the original type gains a field or
//! a variant.

#![allow(dead_code, reason = "only the schemas of the copies are used")]

use std::any::type_name;
use std::borrow::Cow;
use std::marker::PhantomData;

use protocol::hint::Hint;
use protocol::limits::{self, Field};
use protocol::{FailureKey, FailureKind};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A JSON schema that lists the variant names of `T`, which must be an enum without fields.
pub(crate) struct Names<T>(PhantomData<T>);

impl<T: DeserializeOwned> JsonSchema for Names<T> {
    fn schema_name() -> Cow<'static, str> {
        type_name::<T>().rsplit("::").next().unwrap().into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // Extract the variant names from serde's error message, which looks like "unknown variant
        // `?`, expected `sim` or `real`".
        let error = serde_json::from_value::<T>("?".into()).err().unwrap().to_string();
        let names: Vec<_> = error.split('`').skip(3).step_by(2).collect();
        json_schema!({ "enum": names })
    }
}

/// What a warning is about.
#[derive(Serialize, JsonSchema)]
#[serde(remote = "protocol::WarningKind", rename_all = "kebab-case")]
pub(crate) enum WarningKind {
    /// A Raft server departed from the rule in Figure 2 of the paper that has this name.
    Departure(String),
    /// The run violated the property with this name, but the course does not fail such a run.
    Violation(String),
    /// A thread busy-waits or blocks other threads. The value is the responsible source location.
    Location(String),
    /// No thread reached the source line at which the scenario wanted to stall threads.
    UnreachedStall,
    /// The machine, the clock or the toolkit has limited the run. The value names the affected
    /// feature. Such a warning never fails a run.
    Environment(String),
}

/// The scheduling policy, which decides which thread runs next on the simulated clock.
#[derive(Serialize, JsonSchema)]
#[serde(remote = "protocol::Policy", rename_all = "lowercase", tag = "name")]
pub(crate) enum Policy {
    /// Runs threads in the order in which they become ready.
    Fifo,
    /// Picks the next thread uniformly at random, and inserts delays.
    Random {
        /// Mean number of scheduling points between two delays. 0 disables delays.
        delay_one_in: u32,
    },
    /// Schedules threads with the PCT (probabilistic concurrency testing) algorithm.
    Pct {
        /// Number of thread priority changes in a run.
        depth: u32,
        /// Number of scheduling steps over which the priority changes are spread.
        length: u64,
    },
}

/// The JSON schema of [`protocol::Limits`], derived from the table of limits.
pub(crate) struct Limits;

impl JsonSchema for Limits {
    fn schema_name() -> Cow<'static, str> {
        "Limits".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut properties = serde_json::Map::new();
        for limit in limits::ALL {
            let mut property = match limit.field {
                Field::Seconds(_) => generator.subschema_for::<Option<f64>>(),
                Field::Count(_) => generator.subschema_for::<Option<u64>>(),
            };
            property.insert("description".to_owned(), limit.field_doc.into());
            properties.insert(limit.field_name.to_owned(), property.into());
        }
        json_schema!({
            "description": "The resource limits for one run.",
            "type": "object",
            "properties": properties,
        })
    }
}

/// The failure of one run of an exploration.
#[derive(Deserialize, JsonSchema)]
#[serde(remote = "protocol::Failure")]
pub(crate) struct Failure {
    /// The kind of failure, as in a test report. `liveness` means that the cluster did not make
    /// progress in time after all faults were healed.
    #[schemars(with = "Names<FailureKind>")]
    kind: FailureKind,
    /// A one-line message that states what was expected and what was observed.
    message: String,
    /// The property that was violated.
    #[serde(skip_serializing_if = "Option::is_none")]
    property: Option<Box<str>>,
    /// The phase in which the run failed: the safety phase, or the phase after all faults were
    /// healed.
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<String>,
    /// The source location of the failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    /// The events that led to the failure.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    details: Vec<String>,
    /// The code that probably causes the failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StoredHint")]
    hint: Option<Box<Hint>>,
    /// The hint with which the first of the `details` ends, if that line is a diagnosis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "StoredHint")]
    detail_hint: Option<Box<Hint>>,
    /// Identifies the check that created the failure. The number is comparable only between runs
    /// with the same version of `grader` and of the tests.
    #[serde(default, skip_serializing_if = "FailureKey::is_missing")]
    #[schemars(with = "u32")]
    key: FailureKey,
}

/// The parts of a solution that may cause a failure, with one sentence for each part.
#[derive(JsonSchema)]
#[schemars(rename = "Hint")]
pub(crate) struct StoredHint {
    /// The whole hint, as the end of a sentence that begins with "Look at".
    text: String,
    /// The names of up to three parts, such as `election-timer`, with the most likely part first.
    /// The list is empty if a course or a release before 2.0 wrote the hint.
    parts: Vec<String>,
    /// One sentence for each of the `parts`, which completes "Look at". A hint without parts has
    /// one sentence.
    sentences: Vec<String>,
}
