//! Measures how reliably and how quickly a set of tests catches a bug.
//!
//! An iteration is one run of each test in the set. It catches the bug if any of these runs fails.
//! Only iterations in which every test ran are used. A test that was abandoned because it hangs
//! leaves few such iterations, and the confidence interval is then wide.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::interval::Rate;
use crate::model::TestReport;
use crate::units::rounded;
use crate::verdict::TestVerdict;

/// The minimum probability with which the runs must catch a bug for the bug to count as caught.
pub const MIN_CATCH_PROBABILITY: f64 = 0.99;

/// Statistics on how reliably and how quickly a set of tests catches a bug. An iteration is one run
/// of each test in the set.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Detection {
    /// Number of complete iterations, in which every test ran.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub iterations: u64,
    /// Number of complete iterations in which at least one test failed.
    pub caught: u64,
    /// Fraction of the iterations in which at least one test failed, with its 95 % confidence
    /// interval.
    pub rate: Rate,
    /// Number of iterations that are needed to catch the bug with a probability of 99 %. `None` if
    /// no iteration caught the bug.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs_99: Option<u64>,
    /// Mean wall-clock time of an iteration in seconds, if its runs are executed sequentially.
    pub iteration_s: f64,
    /// Expected wall-clock time in seconds until the bug is caught. `None` if no iteration caught
    /// the bug.
    pub found_in_s: Option<f64>,
}

/// The accumulated results of the runs of one iteration.
#[derive(Clone, Copy, Default)]
struct IterationTotals {
    run_count: usize,
    failed: bool,
    wall_s: f64,
}

impl Detection {
    /// Computes the detection statistics from the runs of `tests`. Tests that the submission does
    /// not implement are ignored. Returns `None` if no iteration is complete.
    pub fn from_tests<'a>(tests: impl IntoIterator<Item = &'a TestReport>) -> Option<Self> {
        let tests: Vec<_> =
            tests.into_iter().filter(|test| test.verdict != TestVerdict::NotImplemented).collect();
        let mut iterations: BTreeMap<u64, IterationTotals> = BTreeMap::new();
        for run in tests.iter().flat_map(|test| &test.sampled_runs) {
            let totals = iterations.entry(run.iteration).or_default();
            totals.run_count += 1;
            totals.failed |= !run.passed;
            totals.wall_s += run.wall_s;
        }
        let complete: Vec<_> =
            iterations.into_values().filter(|totals| totals.run_count == tests.len()).collect();
        let count = complete.len() as u64;
        let caught = complete.iter().filter(|totals| totals.failed).count() as u64;
        let rate = Rate::from_counts(caught, count)?;
        let iteration_s = complete.iter().map(|totals| totals.wall_s).sum::<f64>() / count as f64;
        let fraction = caught as f64 / count as f64;
        Some(Self {
            iterations: count,
            caught,
            rate,
            runs_99: runs_needed(MIN_CATCH_PROBABILITY, fraction),
            iteration_s: rounded(iteration_s, 6),
            found_in_s: (caught > 0).then(|| rounded(iteration_s / fraction, 6)),
        })
    }

    /// Returns whether `count` iterations catch the bug with a probability of at least 99 %,
    /// assuming the measured failure rate.
    pub(crate) fn is_sure_in(&self, count: u64) -> bool {
        self.runs_99.is_some_and(|runs| runs <= count)
    }

    /// Returns whether `count` iterations catch the bug with a probability of at least 99 %, even
    /// at the lower bound of the failure rate's confidence interval. Further iterations are then
    /// unlikely to change the conclusion.
    pub(crate) fn is_settled_in(&self, count: u64) -> bool {
        runs_needed(MIN_CATCH_PROBABILITY, self.rate.low).is_some_and(|runs| runs <= count)
    }
}

/// Returns the minimum number of independent runs that catch a bug at least once with probability
/// `confidence`. Each run catches the bug with probability `rate`. Returns `None` if `rate` is 0.
fn runs_needed(confidence: f64, rate: f64) -> Option<u64> {
    if rate <= 0.0 {
        return None;
    }
    if rate >= confidence {
        return Some(1);
    }
    Some(((1.0 - confidence).ln() / (-rate).ln_1p()).ceil() as u64)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn rarer_failures_need_more_runs_to_be_detected() {
        assert_eq!(runs_needed(MIN_CATCH_PROBABILITY, 0.0), None);
        assert_eq!(runs_needed(MIN_CATCH_PROBABILITY, 1.0), Some(1));
        assert_eq!(runs_needed(MIN_CATCH_PROBABILITY, 0.5), Some(7));
        assert_eq!(runs_needed(MIN_CATCH_PROBABILITY, 0.1), Some(44));
        assert_eq!(runs_needed(MIN_CATCH_PROBABILITY, 0.01), Some(459));
    }

    fn detection(caught: u64, iterations: u64) -> Detection {
        let fraction = caught as f64 / iterations as f64;
        Detection {
            iterations,
            caught,
            rate: Rate::from_counts(caught, iterations).expect("some"),
            runs_99: runs_needed(MIN_CATCH_PROBABILITY, fraction),
            iteration_s: 1.0,
            found_in_s: None,
        }
    }

    #[test]
    fn frequent_failures_confirm_bug_detection_in_few_iterations() {
        assert!(detection(2, 2).is_settled_in(50));
        assert!(detection(3, 4).is_settled_in(50));
        // The measured rate is high enough, but two iterations are too few to confirm it.
        assert!(detection(1, 2).is_sure_in(50) && !detection(1, 2).is_settled_in(50));
        assert!(!detection(0, 50).is_settled_in(50));
        // Catching the bug within three iterations needs a high rate, which three observed
        // iterations cannot confirm.
        assert!(!detection(3, 3).is_settled_in(3));
    }

    proptest! {
        #[test]
        fn bug_detection_is_confirmed_only_if_the_failure_rate_is_high_enough(
            (caught, iterations) in (1_u64..200).prop_flat_map(|all| (0..=all, Just(all))),
            count in 1_u64..200,
        ) {
            let detection = detection(caught, iterations);
            prop_assert!(!detection.is_settled_in(count) || detection.is_sure_in(count));
        }

        #[test]
        fn runs_needed_returns_the_minimum_for_99_percent_detection(rate in 1e-6_f64..0.989) {
            let runs = runs_needed(MIN_CATCH_PROBABILITY, rate).expect("some");
            let missed = |runs: u64| ((-rate).ln_1p() * runs as f64).exp();
            prop_assert!(missed(runs) <= 0.01 * (1.0 + 1e-9));
            prop_assert!(missed(runs - 1) > 0.01 * (1.0 - 1e-9));
        }
    }
}
