//! Computes the verdicts of tests and of properties from the results of runs.

use std::fmt;

use protocol::FailureKind;
use serde::{Deserialize, Serialize};

/// The overall result of a test, computed from all its runs.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum TestVerdict {
    /// At least one run finished, and every finished run passed.
    Pass,
    /// Some runs passed and some failed.
    Flaky,
    /// At least one run failed, and no run passed. An exploration gets this verdict even if some of
    /// its runs passed.
    Fail,
    /// The submission does not provide the tested contract (trait), or every run reached code that
    /// is not implemented.
    NotImplemented,
    /// No run was executed, or the verdict may depend on a run that produced no result or passed
    /// only in a second attempt. This verdict never counts as a pass.
    #[default]
    Undetermined,
}

/// The number of runs of a test, by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Number of runs that passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// Number of runs that failed because they reached unimplemented code. These runs are included
    /// in `failed`.
    pub not_implemented: u64,
    /// Number of runs that neither passed nor failed, for example because of an error in the
    /// toolkit. These runs are not included in `runs`.
    pub errors: u64,
}

impl Counts {
    /// Counts one run. `failure` is the kind of the run's failure, or `None` if the run passed.
    pub(crate) fn add(&mut self, failure: Option<FailureKind>) {
        if failure.is_some_and(FailureKind::says_nothing) {
            self.errors += 1;
            return;
        }
        self.runs += 1;
        self.failed += u64::from(failure.is_some());
        self.not_implemented += u64::from(failure == Some(FailureKind::NotImplemented));
    }
}

impl TestVerdict {
    /// Computes the verdict of a test from its run counts.
    pub fn from_counts(counts: Counts) -> Self {
        match counts {
            Counts { runs: 0, .. } => Self::Undetermined,
            Counts { runs, failed, not_implemented, .. }
                if failed == runs && not_implemented == runs =>
            {
                Self::NotImplemented
            }
            Counts { runs, failed, .. } if failed == runs => Self::Fail,
            Counts { failed: 1.., .. } => Self::Flaky,
            Counts { errors: 1.., .. } => Self::Undetermined,
            _ => Self::Pass,
        }
    }

    /// Returns the verdict of a test in which `replaced_runs` runs passed only in a second attempt.
    /// Either the submission or the simulation spoiled the first attempts, so the test has not
    /// passed.
    pub(crate) fn with_replaced_runs(self, replaced_runs: u64) -> Self {
        if self == Self::Pass && replaced_runs > 0 { Self::Undetermined } else { self }
    }
}

/// The label that is shown as the verdict of a test for which no run finished.
pub(crate) const NOT_RUN: &str = "not run";

impl TestVerdict {
    /// Returns the label of the verdict for display, such as "not implemented".
    pub(crate) const fn words(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Flaky => "flaky",
            Self::Fail => "fail",
            Self::NotImplemented => "not implemented",
            Self::Undetermined => "undetermined",
        }
    }
}

impl fmt::Display for TestVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.words())
    }
}

/// The result of checking a property (an invariant) over all runs of a test. A property is "not
/// observed" in a run if nothing was seen that could have violated it. Such a run never counts as a
/// run in which the property held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum PropertyVerdict {
    /// The property was observed in every run and was never violated.
    Held,
    /// The property was observed in only some runs and was never violated.
    HeldInPart,
    /// The property was not observed in any run.
    NotObserved,
    /// The property was violated in at least one run.
    Violated,
}

impl PropertyVerdict {
    /// Computes the verdict from the numbers of runs in which the property held, was not observed
    /// and was violated.
    pub(crate) fn from_counts(held: u64, not_observed: u64, violated: u64) -> Self {
        match (held, not_observed, violated) {
            (_, _, 1..) => Self::Violated,
            (1.., 0, 0) => Self::Held,
            (1.., 1.., 0) => Self::HeldInPart,
            (0, _, 0) => Self::NotObserved,
        }
    }
}

impl fmt::Display for PropertyVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Held => "held",
            Self::HeldInPart => "held in part",
            Self::NotObserved => "not observed",
            Self::Violated => "violated",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(runs: u64, failed: u64, errors: u64) -> TestVerdict {
        TestVerdict::from_counts(Counts { runs, failed, errors, not_implemented: 0 })
    }

    #[test]
    fn number_of_failed_runs_decides_between_pass_flaky_and_fail() {
        assert_eq!(verdict(50, 0, 0), TestVerdict::Pass);
        assert_eq!(verdict(50, 1, 0), TestVerdict::Flaky);
        assert_eq!(verdict(50, 49, 0), TestVerdict::Flaky);
        assert_eq!(verdict(50, 50, 0), TestVerdict::Fail);
        assert_eq!(verdict(1, 1, 0), TestVerdict::Fail);
    }

    #[test]
    fn verdict_is_undetermined_with_zero_runs_or_with_grader_errors() {
        assert_eq!(verdict(0, 0, 0), TestVerdict::Undetermined);
        assert_eq!(verdict(0, 0, 3), TestVerdict::Undetermined);
        assert_eq!(verdict(49, 0, 1), TestVerdict::Undetermined);
    }

    #[test]
    fn failed_runs_decide_the_verdict_despite_grader_errors() {
        assert_eq!(verdict(49, 2, 1), TestVerdict::Flaky);
        assert_eq!(verdict(49, 49, 1), TestVerdict::Fail);
    }

    #[test]
    fn test_is_marked_unimplemented_only_if_every_run_reports_missing_code() {
        let counts =
            |runs, not_implemented| Counts { runs, failed: runs, not_implemented, errors: 0 };
        assert_eq!(TestVerdict::from_counts(counts(3, 3)), TestVerdict::NotImplemented);
        assert_eq!(TestVerdict::from_counts(counts(3, 2)), TestVerdict::Fail);
    }

    #[test]
    fn property_holds_only_if_observed_in_every_run() {
        assert_eq!(PropertyVerdict::from_counts(50, 0, 0), PropertyVerdict::Held);
        assert_eq!(PropertyVerdict::from_counts(49, 1, 0), PropertyVerdict::HeldInPart);
        assert_eq!(PropertyVerdict::from_counts(0, 50, 0), PropertyVerdict::NotObserved);
        assert_eq!(PropertyVerdict::from_counts(0, 0, 0), PropertyVerdict::NotObserved);
        assert_eq!(PropertyVerdict::from_counts(48, 1, 1), PropertyVerdict::Violated);
    }
}
