//! Computes the failure rate of a test and its confidence interval.
//!
//! The interval is the exact 95 % interval of Clopper and Pearson (Biometrika 26, 1934). "Exact"
//! means that, for any true rate, the interval misses that rate in at most 5 % of the sessions.
//!
//! The interval is normally two-sided, with an error probability of 2.5 % on each side. If no run
//! or every run failed, one bound is certain and the whole 5 % goes to the other bound. For
//! example, 0 failures in 50 runs give "under 5.8 %".

use serde::{Deserialize, Serialize};
use statrs::function::beta::beta_reg;

use crate::units::{percent, percent_number};

/// The significance level, which is the accepted probability that an interval misses the true rate.
const ALPHA: f64 = 0.05;

/// A failure rate with its exact (Clopper-Pearson) 95 % confidence interval. All values are
/// fractions from 0 to 1. The interval is one-sided if no run failed or no run passed, and
/// two-sided otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Rate {
    /// The point estimate, which is the number of failed runs divided by the number of runs.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub point: f64,
    /// Lower bound of the confidence interval. It is 0 if no run failed.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub low: f64,
    /// Upper bound of the confidence interval. It is 1 if no run passed.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub(crate) high: f64,
}

impl Rate {
    /// Computes the rate of `failed` failures in `runs` runs, rounded to six significant digits.
    /// Returns `None` if `runs` is 0.
    ///
    /// # Panics
    ///
    /// Panics if `failed` is greater than `runs`.
    pub(crate) fn from_counts(failed: u64, runs: u64) -> Option<Self> {
        assert!(
            failed <= runs,
            "the number of failed runs ({failed}) exceeds the number of runs ({runs})"
        );
        if runs == 0 {
            return None;
        }
        let (low, high) = clopper_pearson(failed, runs);
        let point = failed as f64 / runs as f64;
        Some(Self {
            point: round_significant(point),
            low: round_significant(low),
            high: round_significant(high),
        })
    }

    /// Formats the rate and its interval briefly, such as `under 5.8 %`, `6 % (1.3–17 %)` or
    /// `100 %`. If all runs failed, the interval is omitted.
    pub(crate) fn brief(self) -> String {
        if self.point <= 0.0 {
            format!("under {}", percent(self.high))
        } else if self.high >= 1.0 {
            percent(self.point)
        } else {
            format!("{} ({})", percent(self.point), self.format_range())
        }
    }

    /// Formats the rate for use in a sentence after the number of failed runs, such as
    /// `6 %, 95 % interval 1.3–17 %`.
    pub(crate) fn words(self) -> String {
        if self.point <= 0.0 {
            format!("failure rate {} with 95 % confidence", self.brief())
        } else {
            format!("{}, 95 % interval {}", percent(self.point), self.format_range())
        }
    }

    fn format_range(self) -> String {
        format!("{}–{}", percent_number(self.low), percent(self.high))
    }
}

fn clopper_pearson(failed: u64, runs: u64) -> (f64, f64) {
    let (k, n) = (failed as f64, runs as f64);
    if failed == 0 {
        // Compute 1 - ALPHA^(1/n) with `exp_m1`, to avoid losing precision when n is large.
        return (0.0, -(ALPHA.ln() / n).exp_m1());
    }
    if failed == runs {
        return ((ALPHA.ln() / n).exp(), 1.0);
    }
    if n > 1e7 && k.min(n - k) > 1e6 {
        return wilson(k, n);
    }
    (beta_quantile(k, n - k + 1.0, ALPHA / 2.0), beta_quantile(k + 1.0, n - k, 1.0 - ALPHA / 2.0))
}

/// Computes the `p` quantile of the beta distribution by bisection.
///
/// Newton's method (`inv_beta_reg`) is not used, because it does not terminate for parameters
/// around ten million.
fn beta_quantile(a: f64, b: f64, p: f64) -> f64 {
    let (mut low, mut high) = (0.0_f64, 1.0_f64);
    loop {
        let middle = f64::midpoint(low, high);
        if middle <= low || middle >= high || high - low < middle * 1e-9 {
            return middle;
        }
        if beta_reg(a, b, middle) < p {
            low = middle;
        } else {
            high = middle;
        }
    }
}

/// Computes the Wilson score interval for `k` failures in `n` runs.
///
/// It is used when `n` is too large for the series expansion of the beta function. At that size,
/// the difference from the exact interval is negligible.
fn wilson(k: f64, n: f64) -> (f64, f64) {
    /// The 97.5 % quantile of the standard normal distribution.
    const Z: f64 = 1.959_963_984_540_054;
    let rate = k / n;
    let middle = (rate + Z * Z / (2.0 * n)) / (1.0 + Z * Z / n);
    let half_width =
        Z / (1.0 + Z * Z / n) * (rate * (1.0 - rate) / n + Z * Z / (4.0 * n * n)).sqrt();
    (middle - half_width, middle + half_width)
}

/// Rounds `fraction` to six significant digits.
fn round_significant(fraction: f64) -> f64 {
    format!("{fraction:.5e}").parse().expect("a formatted number is a number")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn rate(failed: u64, runs: u64) -> (f64, f64, f64) {
        let Rate { point, low, high } = Rate::from_counts(failed, runs).unwrap();
        (point, low, high)
    }

    #[test]
    fn confidence_interval_matches_binom_test_in_r() {
        // The expected values come from `binom.test(failed, runs)$conf.int` in R.
        assert_eq!(rate(1, 10), (0.1, 0.002_528_58, 0.445_016));
        assert_eq!(rate(3, 50), (0.06, 0.012_548_6, 0.165_482));
        assert_eq!(rate(25, 50), (0.5, 0.355_273, 0.644_727));
        assert_eq!(rate(1, 1000), (0.001, 2.531_75e-5, 0.005_558_92));
    }

    #[test]
    fn confidence_interval_is_one_sided_if_all_runs_pass_or_all_fail() {
        // The expected values come from `binom.test(failed, runs, alternative = ...)$conf.int` in
        // R, with the alternative "less" or "greater".
        assert_eq!(rate(0, 50), (0.0, 0.0, 0.058_155_1));
        assert_eq!(rate(50, 50), (1.0, 0.941_845, 1.0));
        assert_eq!(rate(0, 1), (0.0, 0.0, 0.95));
        assert_eq!(rate(0, 1_000_000_000), (0.0, 0.0, 2.995_73e-9));
    }

    #[test]
    fn failure_rate_is_formatted_as_a_percentage_with_an_interval() {
        let rate = |failed, runs| Rate::from_counts(failed, runs).unwrap();
        assert_eq!(rate(0, 50).brief(), "under 5.8 %");
        assert_eq!(rate(3, 50).brief(), "6 % (1.3–17 %)");
        assert_eq!(rate(50, 50).brief(), "100 %");
        assert_eq!(rate(3, 50).words(), "6 %, 95 % interval 1.3–17 %");
        assert_eq!(rate(50, 50).words(), "100 %, 95 % interval 94–100 %");
    }

    #[test]
    fn failure_rate_is_none_for_zero_runs() {
        assert_eq!(Rate::from_counts(0, 0), None);
    }

    #[test]
    fn exact_and_wilson_intervals_agree_for_large_samples() {
        // Compare the exact interval with the Wilson interval at the size where the code switches
        // between the two methods.
        let (k, n) = (1_000_000.0, 10_000_000.0);
        let (low, high) = clopper_pearson(1_000_000, 10_000_000);
        let (wilson_low, wilson_high) = wilson(k, n);
        assert!((low / wilson_low - 1.0).abs() < 1e-5, "{low} {wilson_low}");
        assert!((high / wilson_high - 1.0).abs() < 1e-5, "{high} {wilson_high}");
        let (_, low, high) = rate(500_000_000, 1_000_000_000);
        assert_eq!((low, high), (0.499_969, 0.500_031));
    }

    /// Generates `(failed, runs)` pairs with `runs` from 1 to 1999 and `failed <= runs`.
    fn counts() -> impl Strategy<Value = (u64, u64)> {
        (1_u64..2_000).prop_flat_map(|runs| (0..=runs, Just(runs)))
    }

    proptest! {
        #[test]
        fn confidence_interval_contains_the_measured_rate((failed, runs) in counts()) {
            let (point, low, high) = rate(failed, runs);
            prop_assert!(0.0 <= low && low <= point && point <= high && high <= 1.0);
        }

        #[test]
        fn confidence_interval_rises_with_more_failures((failed, runs) in counts()) {
            prop_assume!(failed < runs);
            let (_, low, high) = rate(failed, runs);
            let (_, more_low, more_high) = rate(failed + 1, runs);
            prop_assert!(low <= more_low && high <= more_high);
        }

        #[test]
        fn confidence_interval_narrows_with_more_runs((failed, runs) in counts()) {
            let (_, low, high) = rate(failed, runs);
            let (_, more_low, more_high) = rate(2 * failed, 2 * runs);
            prop_assert!(low <= more_low && more_high <= high);
        }

        #[test]
        fn confidence_interval_is_mirrored_if_passes_and_failures_are_swapped(
            (failed, runs) in counts(),
        ) {
            let (_, low, high) = rate(failed, runs);
            let (_, mirror_low, mirror_high) = rate(runs - failed, runs);
            prop_assert!((low + mirror_high - 1.0).abs() < 2e-6);
            prop_assert!((high + mirror_low - 1.0).abs() < 2e-6);
        }
    }
}
