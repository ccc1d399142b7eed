//! Schemas for the types of `protocol`. If that crate derived them under a feature, the tests would
//! compile it, and all that depends on it, a second time.
//!
//! With `serde(remote)`, a copy stops compiling when its original gains a field or a variant.

#![allow(dead_code, reason = "only the schemas of the copies are used")]

use std::any::type_name;
use std::borrow::Cow;
use std::marker::PhantomData;

use protocol::FailureKind;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The names of the variants of `T`, an enum without data.
pub(crate) struct Names<T>(PhantomData<T>);

impl<T: DeserializeOwned> JsonSchema for Names<T> {
    fn schema_name() -> Cow<'static, str> {
        type_name::<T>().rsplit("::").next().unwrap().into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // Serde lists them in its error: "unknown variant `?`, expected `sim` or `real`".
        let error = serde_json::from_value::<T>("?".into()).err().unwrap().to_string();
        let names: Vec<_> = error.split('`').skip(3).step_by(2).collect();
        json_schema!({ "enum": names })
    }
}

/// The policy for which thread runs next on the simulated clock.
#[derive(Serialize, JsonSchema)]
#[serde(remote = "protocol::Policy", rename_all = "lowercase", tag = "name")]
pub(crate) enum Policy {
    /// In order of becoming ready.
    Fifo,
    /// Uniformly at random, with delays.
    Random {
        /// Mean number of scheduling points between two delays; 0 for no delays.
        delay_one_in: u32,
    },
    /// Probabilistic concurrency testing.
    Pct {
        /// Number of priority changes.
        depth: u32,
        /// Number of steps over which they are spread.
        length: u64,
    },
}

/// The limits of a run.
#[derive(Deserialize, JsonSchema)]
#[serde(remote = "protocol::Limits")]
pub(crate) struct Limits {
    /// Seconds on the clock in use.
    #[serde(skip_serializing_if = "Option::is_none")]
    time_s: Option<f64>,
    /// RPCs sent, in total.
    #[serde(skip_serializing_if = "Option::is_none")]
    rpcs: Option<u64>,
    /// Bytes of requests and delivered replies, encoded.
    #[serde(skip_serializing_if = "Option::is_none")]
    bytes: Option<u64>,
    /// Threads that poll instead of waiting, on the simulated clock.
    #[serde(skip_serializing_if = "Option::is_none")]
    busy: Option<u64>,
}

/// How a run of an exploration failed.
#[derive(Deserialize, JsonSchema)]
#[serde(remote = "protocol::Failure")]
pub(crate) struct Failure {
    /// The kind, as in a report. With `liveness`, there was no progress in time after everything
    /// had healed.
    #[schemars(with = "Names<FailureKind>")]
    kind: FailureKind,
    /// One line: what was expected and what was seen.
    message: String,
    /// The property that was violated.
    #[serde(skip_serializing_if = "Option::is_none")]
    property: Option<Box<str>>,
    /// When it failed: in the safety phase, or after everything had healed.
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<String>,
    /// The place in the sources that it points to.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    /// The events that led there.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    details: Vec<String>,
}
