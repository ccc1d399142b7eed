//! The findings of an exploration.
//!
//! Units and seeds are as in the [report](crate::model): `_s` is seconds, a seed is a string. The
//! schema is `schema/exploration-1.schema.json` in this crate.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use protocol::{Failure, FailureKind, Policy};
use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Seed, SubmissionInfo, Tool, Warning};
use crate::sandbox::Sandbox;
use crate::shard::Shard;
use crate::units::plural;
use crate::verdict::PropertyVerdict;

/// The value of [`Exploration::schema`]. Within version 1 fields may be added; none is removed,
/// renamed or changes its meaning.
pub const SCHEMA: &str = "lab-exploration/1";

/// Report of an exploration, as `grader explore --json` writes it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Exploration {
    /// [`SCHEMA`].
    pub schema: String,
    /// The tool that wrote the report.
    pub tool: Tool,
    /// The submission that was explored.
    pub submission: SubmissionInfo,
    /// The base seed, from which the seed, the scenario and the policy of each run follow.
    pub seed: Seed,
    /// When the first run started, to the second, UTC.
    pub started: Timestamp,
    /// Conclusion from all runs.
    pub outcome: Conclusion,
    /// Whether a signal ended it.
    pub interrupted: bool,
    /// Sizes of clusters of which each run drew one.
    #[cfg_attr(test, schemars(inner(range(min = 1, max = 9))))]
    pub servers: Vec<usize>,
    /// The suite that can keep its scenarios as tests; none for Raft, where a new one will do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suite: Option<String>,
    /// The policy of all runs; none where each drew its own.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Policy>"))]
    pub policy: Option<Policy>,
    /// Runs that ended.
    pub runs: u64,
    /// Log entries committed, in all runs.
    pub commits: u64,
    /// Wall seconds from the first run to the last, without those of shrinking.
    pub wall_s: f64,
    /// Virtual seconds of all runs.
    pub virtual_s: f64,
    /// Distinct mixes: a cluster's size, the kinds of its network's conditions and of its events, a
    /// policy.
    pub mixes: u64,
    /// The properties that were watched all the time, in the runs about which something can be
    /// said.
    pub properties: Vec<PropertyReport>,
    /// Each distinct violation once, the earliest run first.
    pub violations: Vec<Violation>,
    /// Warnings of the runs: each distinct one once, the most frequent first. They are no
    /// violations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP)))]
    pub warnings: Vec<Warning>,
    /// Runs about which nothing can be said.
    pub undetermined: Undetermined,
    /// How far the runs were confined; none where a report does not say.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub sandbox: Option<Sandbox>,
    /// What it takes to join it with other parts of the same exploration; none where it is whole.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<Part>,
}

/// The part of an exploration that one of several machines made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Part {
    /// The shard whose runs these are.
    pub shard: Shard,
    /// All that the runs follow from, each under its name: the same for all parts.
    pub terms: BTreeMap<String, String>,
    /// Hashes of the distinct mixes, of 53 bits, which any reader of JSON can keep.
    pub mixes: BTreeSet<u64>,
}

/// Conclusion from the runs of an exploration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Conclusion {
    /// At least one run failed.
    Violation,
    /// No run failed, but about some, or all, nothing can be said; or some property was not
    /// observed in any run.
    Undetermined,
    /// No run failed. That is no proof.
    NothingFound,
}

/// One distinct violation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Violation {
    /// Runs that failed in this way.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// Number of the earliest of them, from 0.
    pub run: u64,
    /// Whether that run failed in the same way when it was run once more; none when that was not
    /// tried.
    pub reproduced: Option<bool>,
    /// The earliest run.
    pub found: FailedRun,
    /// The smallest that fails in the same way; none when none smaller was found or looked for.
    pub shrunk: Option<FailedRun>,
    /// Runs made to find it.
    pub tries: u64,
    /// Wall seconds that took.
    pub shrink_s: f64,
}

/// One run that failed, and all that is needed to have it again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FailedRun {
    /// How it failed: kind, message, property, the events that led there.
    #[cfg_attr(test, schemars(with = "crate::schema::Failure"))]
    pub failure: Failure,
    /// The scenario: everything that was done to the cluster, as `--scenario` reads it.
    pub scenario: String,
    /// Events in the scenario: faults and commands.
    pub events: usize,
    /// Servers in the cluster.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub servers: usize,
    /// Virtual seconds of the scenario's safety phase.
    pub until_s: f64,
    /// Seed of the run.
    pub seed: Seed,
    /// Scheduling policy of the run.
    #[cfg_attr(test, schemars(with = "crate::schema::Policy"))]
    pub policy: Policy,
    /// Actions on the cluster, with times and the servers that they hit. Empty where the run left
    /// no record.
    pub history: Vec<String>,
    /// Virtual seconds until it failed; none where the run left no record.
    pub virtual_s: Option<f64>,
    /// The trace hash, 16 hexadecimal digits; none where the run left none.
    pub trace_hash: Option<String>,
    /// The command that repeats it.
    pub replay: String,
}

/// Runs about which nothing can be said: the toolkit itself failed, or they were killed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Undetermined {
    /// How many.
    pub runs: u64,
    /// The first few messages.
    pub messages: Vec<String>,
    /// The command that repeats the first of them.
    pub replay: Option<String>,
}

impl Exploration {
    /// The conclusion that its runs allow.
    pub fn conclusion(&self) -> Conclusion {
        let is_unseen = |property: &PropertyReport| {
            let is_excused = matches!(&*property.reasons, [it] if it.reason == protocol::NOT_SHOWN);
            property.standing == PropertyVerdict::NotObserved && !is_excused
        };
        if !self.violations.is_empty() {
            Conclusion::Violation
        } else if self.undetermined.runs > 0
            || self.runs == 0
            || self.properties.iter().any(is_unseen)
        {
            Conclusion::Undetermined
        } else {
            Conclusion::NothingFound
        }
    }
}

impl Violation {
    /// The case to look at: the smallest.
    pub fn told(&self) -> &FailedRun {
        self.shrunk.as_ref().unwrap_or(&self.found)
    }

    /// The result of shrinking, as a heading for the history: "Shrunk from 61 events to 4, from 7
    /// servers to 3, from 8.2 s to 1.5 s, in 512 attempts:"
    pub fn shrinking(&self) -> String {
        let FailedRun { servers, events, until_s, .. } = &self.found;
        let size = |case: &FailedRun| {
            let events = plural(case.events as u64, "event");
            format!("{events}, {}, {} s", plural(case.servers as u64, "server"), case.until_s)
        };
        match (&self.shrunk, self.reproduced) {
            (Some(small), _) => format!(
                "Shrunk from {events} events to {}, from {servers} servers to {}, from {until_s} s \
                 to {} s, in {}:",
                small.events,
                small.servers,
                small.until_s,
                plural(self.tries, "attempt"),
            ),
            (None, Some(false)) => format!(
                "When run again, it did not fail in the same way: the submission is not \
                 deterministic, so the case could not be shrunk ({}):",
                size(&self.found)
            ),
            (None, Some(true)) => {
                let tries = plural(self.tries, "attempt");
                format!("Nothing smaller was found in {tries} ({}):", size(&self.found))
            }
            (None, None) => format!("As it was found ({}):", size(&self.found)),
        }
    }
}

impl FailedRun {
    /// The violation, in a few words.
    pub fn headline(&self) -> String {
        let Failure { kind, property, .. } = &self.failure;
        match (kind, property) {
            (FailureKind::Safety, Some(property)) => format!("safety violated: {property}"),
            (FailureKind::Liveness, _) => "liveness violated: no progress".to_owned(),
            _ => kind.to_string(),
        }
    }
}

/// The exploration as JSON, ending in a newline.
pub fn json(exploration: &Exploration) -> String {
    serde_json::to_string_pretty(exploration).expect("an exploration is always JSON") + "\n"
}
