//! The types that store one distinct failure of a test in a report.

use protocol::hint::{Explanation, Hint};
use protocol::{Failure, FailureKey, FailureKind};
use serde::{Deserialize, Serialize};

use super::Seed;

/// A group of runs that failed in the same way.
///
/// Two failures are the same if they have the same kind, property, source location and `key`, and
/// their hints name the same parts. A panic is identified by its location alone. Only the kind and
/// the property count for a liveness failure, and for a failure that specifies a property. The
/// detailed fields describe the first run of the group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FailureGroup {
    /// The kind of failure. `safety` means that a property that must hold at all times was
    /// violated. `liveness` means that something that must eventually happen did not happen in
    /// time. Three kinds are counted as errors instead of failed runs: `internal` (the toolkit
    /// failed), `needs-real-clock` (the run cannot be judged on the simulated clock) and
    /// `undetermined` (for example, a checker exceeded its step limit, the suite has a mistake, or
    /// a problem with the machine disturbed the run).
    #[cfg_attr(test, schemars(with = "crate::schema::Names<FailureKind>"))]
    pub kind: FailureKind,
    /// The violated property, if the failure concerns a property that is checked continuously.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub property: Option<Box<str>>,
    /// A one-line, human-readable message that states what was expected and what was observed.
    pub message: String,
    /// The source location of the failure, for example `src/raft.rs:120:9`.
    pub location: Option<String>,
    /// The test step during which the failure occurred.
    pub step: Option<String>,
    /// Additional lines of text that explain the failure.
    #[cfg_attr(test, schemars(length(max = 200)))]
    pub details: Vec<String>,
    /// The warnings of the first run with this failure that may name the failure's cause, such as a
    /// departure from Figure 2 of the Raft paper. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The code that probably causes the failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "crate::schema::StoredHint"))]
    pub hint: Option<Box<Hint>>,
    /// The hint with which the first of the `details` ends, if that line is a diagnosis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "crate::schema::StoredHint"))]
    pub detail_hint: Option<Box<Hint>>,
    /// Identifies the check that created the failure. The number is comparable only between runs
    /// with the same version of `grader` and of the tests.
    #[serde(default, skip_serializing_if = "FailureKey::is_missing")]
    #[cfg_attr(test, schemars(with = "u32"))]
    pub key: FailureKey,
    /// Number of runs that had this failure.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// Seeds of the first runs with this failure, in iteration order, up to ten. Empty for a source
    /// code check.
    #[cfg_attr(test, schemars(length(max = crate::groups::SEED_CAP)))]
    pub seeds: Vec<Seed>,
    /// The command that replays the first run with this failure. If the lab does not build, the
    /// command is empty and `step` is "building the lab".
    pub replay: String,
    /// Options for `grader replay --log` that show only the operations behind the first run with
    /// this failure, such as `--key x --from 1.2 --to 1.5`. The field is omitted if no such part
    /// of the log is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_filter: Option<String>,
    /// The last few lines of output, including log messages, from the first run with this failure.
    /// Long lines are truncated.
    #[serde(default)]
    pub output: Vec<String>,
    /// Path of the log file of the first run with this failure, if the log was stored.
    pub log: Option<String>,
    /// Hash of the events of the first run with this failure. A replay must produce the same hash.
    /// Hashes of different lengths come from different hash functions, and cannot be compared.
    /// `None` if the run has no hash.
    pub trace_hash: Option<String>,
    /// Path of the timeline file, which is used to draw the first run with this failure. `None` if
    /// no timeline was stored.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub timeline: Option<String>,
    /// A second run with this failure, to compare with the first run. `None` if no such run was
    /// stored.
    #[serde(default)]
    pub other_run: Option<ComparedRun>,
    /// Path of a folder with the files that the first run with this failure has left, such as the
    /// files of a MapReduce job. Absent if no files were kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
}

impl FailureGroup {
    /// Returns the kind of failure as text, for example `safety violated (election safety)`.
    pub fn title(&self) -> String {
        self.kind.title(self.property.as_deref())
    }

    /// Returns the kind and the message of the failure, without the hint.
    pub(crate) fn headline(&self) -> String {
        self.as_failure().headline_without_hint()
    }

    /// Returns the replay options that print the most useful log of this failure.
    pub(crate) fn log_options(&self) -> String {
        self.log_filter.as_ref().map_or_else(|| "--log".into(), |filter| format!("--log {filter}"))
    }

    /// Returns the facts and the hint of the failure.
    pub(crate) fn explanation(&self) -> Explanation {
        let hint = crate::hint::for_failure(&self.as_failure());
        Explanation { facts: self.message.clone(), hint }
    }

    /// Returns the message, followed by the hint as a sentence.
    pub fn full_message(&self) -> String {
        self.as_failure().full_message()
    }

    /// Converts the group back to the `Failure` that its first run reported.
    pub fn as_failure(&self) -> Failure {
        let Self {
            kind, message, property, step, location, details, hint, detail_hint, key, ..
        } = self.clone();
        Failure { kind, message, property, step, location, details, hint, detail_hint, key }
    }
}

/// A run whose timeline the HTML report can show next to a failed run of the same test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ComparedRun {
    /// Seed of the run.
    pub seed: Seed,
    /// Path of the run's timeline file, or `None` if the file is not available.
    pub timeline: Option<String>,
}
