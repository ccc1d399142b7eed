//! The report of an audit, which runs the suites on solutions that are known to be faulty and on
//! solutions that are known to be correct.
//!
//! Units and seeds follow the conventions of the [report](crate::model). The suffix `_s` means
//! seconds, rates are fractions, and a seed is a string. The schema is `schema/audit-1.schema.json`
//! in this crate.
//!
//! | module | purpose |
//! | --- | --- |
//! | `detection` | how reliably and how quickly a set of tests catches a bug |
//! | `bug` | a faulty solution, and whether it was caught as expected |
//! | `explored` | the results of searching for the bugs by exploration |
//! | `variant` | a correct solution, and whether it passed the tests |
//! | `worth` | the bugs that each test catches |

mod bug;
mod detection;
mod explored;
mod variant;
mod worth;

use protocol::{Clock, harmless};
use serde::{Deserialize, Serialize};

use crate::model::{Seed, Tool};
use crate::units::plural;

pub use bug::{Bug, BugDescription, BugStatus, SuiteDetection, TestDetection};
pub use detection::{Detection, MIN_CATCH_PROBABILITY};
pub use explored::Explored;
pub use variant::{Alarm, LeftOut, Variant, VariantDescription, VariantStatus};
pub use worth::{TestCatches, catches_per_test};

/// The value of [`Audit::schema`]. Within version 1, fields may be added, but existing fields keep
/// their name and meaning and are never removed.
pub const SCHEMA: &str = "lab-audit/1";

/// The results of running the suites on faulty and on correct solutions. `grader audit --json`
/// writes this report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Audit {
    /// Name and version of the JSON schema. The value is [`SCHEMA`].
    pub schema: String,
    /// Name and version of the program that wrote the audit.
    pub tool: Tool,
    /// Identifier of the toolkit that was used, derived from its version and content. Empty in old
    /// audits, which did not record the toolkit.
    #[serde(default)]
    pub toolkit: String,
    /// The base seed that was used for all audited solutions.
    pub seed: Seed,
    /// The clock (simulated or real) that the runs used. Individual suites may override it.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// Maximum number of iterations of each suite.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub count: u64,
    /// Whether the audit was started with `--exhaustive`, which requests all iterations. Otherwise,
    /// the iterations for a bug stop as soon as the bug is certain to count as caught.
    pub exhaustive: bool,
    /// Maximum number of iterations of the suites that only run on the real clock.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_count: u64,
    /// Number of iterations of each suite against each correct solution. On the real clock,
    /// `real_count` limits this number.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub variants_count: u64,
    /// Whether some solutions have no result, because a signal stopped the audit or an error
    /// occurred.
    pub interrupted: bool,
    /// Wall-clock duration of the whole audit in seconds, including the builds.
    pub wall_s: f64,
    /// Results for the faulty solutions, ordered by lab and then by name.
    pub bugs: Vec<Bug>,
    /// Results for the correct solutions, ordered by lab and then by name.
    pub variants: Vec<Variant>,
    /// Every test that was run against a faulty solution, with the bugs that the test catches.
    pub tests: Vec<TestCatches>,
}

impl Audit {
    /// Returns the names of the audited labs, without duplicates.
    pub(crate) fn labs(&self) -> Vec<&str> {
        let bugs = self.bugs.iter().map(|bug| &*bug.about.lab);
        unique_names(bugs.chain(self.variants.iter().map(|variant| &*variant.about.lab)))
    }

    /// Returns the bugs that the suites did not catch as expected.
    pub fn missed_bugs(&self) -> impl Iterator<Item = &Bug> {
        self.bugs.iter().filter(|bug| bug.status.fails_audit())
    }

    /// Summarizes how well exploration (the search with random scenarios) found the bugs. Returns
    /// `None` if exploration was run on fewer than two bugs.
    pub(crate) fn exploration_summary(&self) -> Option<String> {
        explored::summary(&self.bugs)
    }

    /// Returns the correct solutions that did not pass the audit.
    pub fn false_alarms(&self) -> impl Iterator<Item = &Variant> {
        self.variants.iter().filter(|variant| variant.status != VariantStatus::LeftAlone)
    }

    /// Parses an audit from JSON. The input is untrusted, so its strings are sanitized.
    ///
    /// # Errors
    /// Returns an error if `text` is not a valid audit.
    pub fn from_json(text: &[u8]) -> Result<Self, serde_json::Error> {
        harmless::from_json(text, &[])
    }

    /// Serializes the audit as JSON with a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("an audit is always JSON") + "\n"
    }
}

/// Returns the IDs of the suites that were run against `bugs`, in the order in which they were run.
pub(crate) fn suites_run_against<'a>(bugs: impl Iterator<Item = &'a Bug>) -> Vec<&'a str> {
    unique_names(bugs.flat_map(|bug| &bug.by_suite).map(|result| &*result.suite))
}

/// Returns a note if some statistics of `bugs` are based on fewer than `planned` iterations.
/// Otherwise returns `None`.
pub(crate) fn few_iterations_note<'a>(
    bugs: impl Iterator<Item = &'a Bug>,
    planned: u64,
) -> Option<String> {
    let detections = bugs.flat_map(|bug| &bug.by_suite).filter_map(|result| result.detection);
    let fewest = detections.map(|detection| detection.iterations).min()?;
    (fewest < planned).then(|| {
        let iterations = plural(fewest, "iteration");
        format!(
            "Some of these numbers are based on only {iterations}. The audit stops early if a bug \
             is clearly caught, or if a test keeps hanging. Suites on the real clock also run \
             fewer iterations."
        )
    })
}

fn unique_names<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut unique = Vec::new();
    for name in names {
        if !unique.contains(&name) {
            unique.push(name);
        }
    }
    unique
}
