//! The report of an exploration, which runs a submission on randomly generated scenarios.
//!
//! Units and seeds follow the conventions of the [report](crate::model). The suffix `_s` means
//! seconds, and a seed is a string. The schema is `schema/exploration-1.schema.json` in this crate.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use protocol::{Failure, FailureKind, NotObserved, Policy};
use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Seed, SubmissionInfo, Tool, Warning};
use crate::sandbox::Sandbox;
use crate::shard::Shard;
use crate::units::plural;
use crate::verdict::PropertyVerdict;

/// The value of [`Exploration::schema`]. Within version 1, fields may be added, but existing fields
/// keep their name and meaning and are never removed.
pub const SCHEMA: &str = "lab-exploration/1";

/// The results of running a submission on randomly generated scenarios. `grader explore --json`
/// writes this report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Exploration {
    /// Name and version of the JSON schema. The value is [`SCHEMA`].
    pub schema: String,
    /// Name and version of the program that wrote the report.
    pub tool: Tool,
    /// The submission that the exploration tested.
    pub submission: SubmissionInfo,
    /// The base seed, from which the seed, the scenario and the scheduling policy of each run are
    /// derived.
    pub seed: Seed,
    /// Start time of the first run, in UTC with a precision of one second.
    #[cfg_attr(test, schemars(with = "crate::schema::DateTime"))]
    pub started: Timestamp,
    /// The overall result of all runs.
    pub outcome: Conclusion,
    /// Whether a signal stopped the exploration.
    pub interrupted: bool,
    /// The possible cluster sizes. Each run picks one size at random.
    #[cfg_attr(test, schemars(inner(range(min = 1, max = 9))))]
    pub servers: Vec<usize>,
    /// The suite to which the scenarios of this exploration can be added as regression tests.
    /// `None` for the Raft lab, because its scenarios can be added to a new suite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suite: Option<String>,
    /// The scheduling policy of all runs. `None` if each run picked a policy at random.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Policy>"))]
    pub policy: Option<Policy>,
    /// Number of finished runs.
    pub runs: u64,
    /// Total number of log entries that were committed in all runs.
    pub commits: u64,
    /// Wall-clock time in seconds from the first run to the last run, excluding the time spent on
    /// shrinking failed scenarios.
    pub wall_s: f64,
    /// Total simulated time of all runs, in seconds.
    pub virtual_s: f64,
    /// Number of distinct run configurations. A configuration consists of the cluster size, the
    /// kinds of network conditions, the kinds of events and the scheduling policy.
    pub mixes: u64,
    /// Results for the properties that were checked throughout each run. Undetermined runs are
    /// excluded.
    pub properties: Vec<PropertyReport>,
    /// The distinct violations, ordered by the first run in which each occurred.
    pub violations: Vec<Violation>,
    /// The distinct warnings of the runs, most frequent first. Warnings do not count as violations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP)))]
    pub warnings: Vec<Warning>,
    /// The runs that produced no verdict.
    pub undetermined: Undetermined,
    /// The sandbox protections that applied to the runs. `None` if the report does not record them.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub sandbox: Option<Sandbox>,
    /// The data that is needed to merge this report with the other shards of the same exploration.
    /// `None` if the report covers the whole exploration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<Part>,
}

/// Metadata of one shard of an exploration that is split across several machines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Part {
    /// The shard that this report covers.
    pub shard: Shard,
    /// The inputs that determine the runs, by name. They must be equal in all shards.
    pub terms: BTreeMap<String, String>,
    /// Hashes of the distinct run configurations. Each hash has 53 bits, so that any JSON parser
    /// can represent it exactly.
    pub mixes: BTreeSet<u64>,
}

/// The overall result of an exploration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Conclusion {
    /// At least one run failed.
    Violation,
    /// No run failed, but the result is inconclusive. Either no run finished, a run produced no
    /// verdict, or a property was not observed in any run.
    Undetermined,
    /// No run failed. This does not prove that the submission is correct.
    NothingFound,
}

/// A distinct failure that an exploration found in one or more runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Violation {
    /// Number of runs that failed with this violation.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// Zero-based index of the earliest run with this violation.
    pub run: u64,
    /// Whether the earliest failed run failed in the same way when it was repeated. `None` if the
    /// run was not repeated.
    pub reproduced: Option<bool>,
    /// The earliest run with this violation, before shrinking.
    pub found: FailedRun,
    /// The run with the smallest scenario that fails in the same way. `None` if shrinking was not
    /// tried or found no smaller scenario.
    pub shrunk: Option<FailedRun>,
    /// Number of runs that were executed while shrinking the scenario.
    pub tries: u64,
    /// Wall-clock time in seconds that was spent on shrinking the scenario.
    pub shrink_s: f64,
}

/// A failed run, with all the data that is needed to reproduce it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FailedRun {
    /// The failure of the run, including its kind, message, violated property and the preceding
    /// events.
    #[cfg_attr(test, schemars(with = "crate::schema::Failure"))]
    pub failure: Failure,
    /// The scenario, which lists all actions on the cluster, in the format that `--scenario`
    /// accepts.
    pub scenario: String,
    /// Number of events (faults and commands) in the scenario.
    pub events: usize,
    /// Number of servers in the cluster.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub servers: usize,
    /// Duration of the scenario's safety phase, in simulated seconds.
    pub until_s: f64,
    /// Seed of the run.
    pub seed: Seed,
    /// Scheduling policy of the run.
    #[cfg_attr(test, schemars(with = "crate::schema::Policy"))]
    pub policy: Policy,
    /// The actions that were applied to the cluster, with their times and the affected servers.
    /// Empty if the run wrote no result record.
    pub history: Vec<String>,
    /// Simulated time in seconds until the run failed. `None` if the run wrote no result record.
    pub virtual_s: Option<f64>,
    /// The run's trace hash in hexadecimal digits. `None` if the run produced no hash.
    pub trace_hash: Option<String>,
    /// The shell command that repeats the run.
    pub replay: String,
}

/// The runs that produced no verdict, for example because the toolkit itself failed or the run was
/// killed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Undetermined {
    /// Number of runs that produced no verdict.
    pub runs: u64,
    /// The error messages of the first few undetermined runs.
    pub messages: Vec<String>,
    /// The shell command that repeats the first undetermined run.
    pub replay: Option<String>,
}

impl Exploration {
    /// Computes the overall result from the violations, the undetermined runs and the unobserved
    /// properties.
    pub fn conclusion(&self) -> Conclusion {
        let is_unobserved = |property: &PropertyReport| {
            let is_excused =
                matches!(&*property.reasons, [only] if only.reason == NotObserved::NotShown);
            let was_checked =
                property.reasons.iter().any(|entry| entry.reason == NotObserved::Departure);
            property.standing == PropertyVerdict::NotObserved && !is_excused && !was_checked
        };
        if !self.violations.is_empty() {
            Conclusion::Violation
        } else if self.undetermined.runs > 0
            || self.runs == 0
            || self.properties.iter().any(is_unobserved)
        {
            Conclusion::Undetermined
        } else {
            Conclusion::NothingFound
        }
    }
}

impl Violation {
    /// Returns the run to show to the user, which is the shrunk run if one exists and otherwise the
    /// original run.
    pub fn smallest_run(&self) -> &FailedRun {
        self.shrunk.as_ref().unwrap_or(&self.found)
    }

    /// Describes the result of shrinking, for use as the heading of the run's history.
    ///
    /// Example: "Shrunk the failing scenario from 61 events to 4, from 7 servers to 3, and from
    /// 8.2 s to 1.5 s, in 512 attempts:"
    pub fn describe_shrinking(&self) -> String {
        let FailedRun { servers, events, until_s, .. } = &self.found;
        let size = |case: &FailedRun| {
            let events = plural(case.events as u64, "event");
            format!("{events}, {}, {} s", plural(case.servers as u64, "server"), case.until_s)
        };
        match (&self.shrunk, self.reproduced) {
            (Some(shrunk), _) => format!(
                "Shrunk the failing scenario from {events} events to {}, from {servers} servers to \
                 {}, and from {until_s} s to {} s, in {}:",
                shrunk.events,
                shrunk.servers,
                shrunk.until_s,
                plural(self.tries, "attempt"),
            ),
            (None, Some(false)) => format!(
                "The failure did not repeat in a second run, so the submission is not \
                 deterministic and the scenario could not be shrunk. The original scenario ({}):",
                size(&self.found)
            ),
            (None, Some(true)) => {
                let tries = plural(self.tries, "attempt");
                format!(
                    "No smaller failing scenario was found in {tries}. The original scenario ({}):",
                    size(&self.found)
                )
            }
            (None, None) => format!("The failing scenario ({}):", size(&self.found)),
        }
    }
}

impl FailedRun {
    /// Returns a short title for the failure, such as "liveness violated: no progress".
    pub(crate) fn headline(&self) -> String {
        let Failure { kind, property, .. } = &self.failure;
        match (kind, property) {
            (FailureKind::Safety, Some(property)) => format!("safety violated: {property}"),
            (FailureKind::Liveness, _) => "liveness violated: no progress".to_owned(),
            _ => kind.to_string(),
        }
    }
}

/// Serializes the exploration report as JSON with a trailing newline.
pub fn json(exploration: &Exploration) -> String {
    serde_json::to_string_pretty(exploration).expect("an exploration is always JSON") + "\n"
}
