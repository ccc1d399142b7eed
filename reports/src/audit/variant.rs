//! The audit result for an alternative correct solution (a variant), including whether it passed
//! all tests.

use serde::{Deserialize, Serialize};

use crate::model::FailureGroup;
use crate::model::Report;
use crate::verdict::TestVerdict;

/// The metadata of an alternative correct solution (a variant), which is known before the audit
/// runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct VariantDescription {
    /// Name of the lab that the variant belongs to, such as `raft`.
    pub lab: String,
    /// Name of the variant, which is also the name of its folder.
    pub name: String,
    /// One-line description of the variant.
    pub title: String,
    /// Description of how the variant differs from the reference solution.
    pub differs: String,
    /// The suites and tests that do not apply to the variant.
    pub skipped: Vec<LeftOut>,
    /// An optional free-form note about the variant.
    pub note: Option<String>,
}

/// A suite or a test that is skipped because it does not apply to a variant (an alternative correct
/// solution).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LeftOut {
    /// The ID of the skipped suite, or the full ID of the skipped test.
    pub what: String,
    /// The reason why the suite or test is skipped.
    pub why: String,
}

/// The audit status of a variant (an alternative correct solution), which records whether it passed
/// all tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum VariantStatus {
    /// The correct solution passed all runs, as expected.
    LeftAlone,
    /// A run failed although the solution is correct, which means that the suite is wrong.
    FalseAlarm,
    /// There is no result, for example because the variant does not build, or because some planned
    /// runs produced no verdict.
    Broken,
}

/// A false alarm, which is a test that failed on a correct solution.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Alarm {
    /// Full ID of the test.
    pub test: String,
    /// Number of runs of the test.
    pub(crate) runs: u64,
    /// Number of the test's runs that failed.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub(crate) failed: u64,
    /// One-line message of the test's first listed failure.
    pub message: String,
    /// Seed of the earliest run that had the test's first listed failure.
    pub(crate) seed: Option<crate::Seed>,
}

/// An alternative correct solution, with the results of running the suites against it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Variant {
    /// The metadata of the variant, which is known before the audit runs.
    #[serde(flatten)]
    pub about: VariantDescription,
    /// Whether the variant passed all tests.
    pub status: VariantStatus,
    /// The reason why the variant could not be audited. `None` if there was no problem.
    pub reason: Option<String>,
    /// Total number of runs of the tests that apply to the variant.
    pub runs: u64,
    /// Number of runs that neither passed nor failed, for example because of an error in the
    /// toolkit.
    pub errors: u64,
    /// The tests that failed on this correct solution.
    pub alarms: Vec<Alarm>,
    /// Wall-clock time in seconds that auditing the variant took, including the build.
    pub wall_s: f64,
}

impl Variant {
    /// Creates the result for a variant that could not be audited for the given `reason`.
    pub fn broken(about: VariantDescription, reason: String) -> Self {
        let status = VariantStatus::Broken;
        let reason = Some(reason);
        Self { about, status, reason, runs: 0, errors: 0, alarms: Vec::new(), wall_s: 0.0 }
    }

    /// Creates the result for a variant from the `report` of its test runs.
    pub fn judged(about: VariantDescription, report: &Report) -> Self {
        let mut variant = Self::broken(about, "no test of this variant's lab was run".to_owned());
        let is_applicable = |test: &&crate::model::TestReport| {
            let suite = test.id.split('/').next().unwrap_or_default();
            let skipped = &variant.about.skipped;
            !skipped.iter().any(|entry| entry.what == test.id || entry.what == suite)
                && test.verdict != TestVerdict::NotImplemented
        };
        let tests: Vec<_> = report.tests().filter(is_applicable).collect();
        variant.runs = tests.iter().map(|test| test.runs).sum();
        variant.errors = tests.iter().map(|test| test.errors).sum();
        variant.alarms = tests
            .iter()
            .filter(|test| test.failed > 0)
            .map(|test| {
                let failure = test.failures.first();
                Alarm {
                    test: test.id.clone(),
                    runs: test.runs,
                    failed: test.failed,
                    message: failure.map_or_default(FailureGroup::full_message),
                    seed: failure.and_then(|failure| failure.seeds.first().copied()),
                }
            })
            .collect();
        let unfinished = tests.iter().find(|test| test.runs < test.planned);
        (variant.status, variant.reason) = match (variant.alarms.is_empty(), unfinished) {
            (false, _) => (VariantStatus::FalseAlarm, None),
            (true, Some(test)) => {
                let reason = format!(
                    "only {} of the {} planned runs of test `{}` gave a verdict",
                    test.runs, test.planned, test.id
                );
                (VariantStatus::Broken, Some(reason))
            }
            (true, None) if variant.runs > 0 => (VariantStatus::LeftAlone, None),
            (true, None) => (VariantStatus::Broken, variant.reason),
        };
        variant
    }
}
