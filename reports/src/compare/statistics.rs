//! Statistical significance tests for comparing two samples.

use statrs::distribution::{ContinuousCDF, Discrete, Hypergeometric, Normal};

/// Returns the p-value of Fisher's exact test (two-sided) for two samples, each given as
/// `(failed, runs)`. This is the probability of counts at least as unlikely as these if both
/// samples have the same failure rate.
///
/// `fishers_exact` in statrs 0.19 overflows with many runs. For 200 and 100 failures in 1000 runs
/// each, it returns 0.48 instead of 4e-10. This function therefore computes the probabilities from
/// their logarithms. For huge samples, it uses the normal approximation.
pub(super) fn fisher((failed_a, runs_a): (u64, u64), (failed_b, runs_b): (u64, u64)) -> f64 {
    /// Relative tolerance for comparing probabilities, because sums of logarithms are not exact.
    const TOLERANCE: f64 = 1e-7;
    /// With more runs, the exact test is too slow, and its logarithms are too inexact.
    const MAX_EXACT_RUNS: u64 = 10_000_000;
    if runs_a.max(runs_b) > MAX_EXACT_RUNS {
        let [failed_a, runs_a, failed_b, runs_b] =
            [failed_a, runs_a, failed_b, runs_b].map(|count| count as f64);
        let rate = (failed_a + failed_b) / (runs_a + runs_b);
        let deviation = (rate * (1.0 - rate) * (1.0 / runs_a + 1.0 / runs_b)).sqrt();
        let distance = (failed_a / runs_a - failed_b / runs_b).abs() / deviation;
        return if distance.is_nan() { 1.0 } else { 2.0 * Normal::standard().sf(distance) };
    }
    let failed = failed_a + failed_b;
    let failures = Hypergeometric::new(runs_a + runs_b, runs_a, failed).expect("parts of all runs");
    let probability = |failed_a| failures.ln_pmf(failed_a).exp();
    let observed = probability(failed_a) * (1.0 + TOLERANCE);
    let possible = failed.saturating_sub(runs_b)..=failed.min(runs_a);
    possible.map(probability).filter(|p| *p <= observed).sum::<f64>().min(1.0)
}

/// Returns the p-value of the Mann-Whitney test (two-sided). This is the probability that two
/// samples from the same distribution differ at least as much as `a` and `b`. Uses the normal
/// approximation, with corrections for ties and continuity.
///
/// `mannwhitneyu` in statrs 0.19 compares every pair of values, which makes it many times slower
/// for 1000 runs. It also needs the feature `std`, which adds ten crates to `Cargo.lock`.
pub(super) fn mann_whitney(a: &[f64], b: &[f64]) -> f64 {
    let (count_a, count_b) = (a.len() as f64, b.len() as f64);
    let mut pooled: Vec<(f64, bool)> =
        a.iter().map(|x| (*x, true)).chain(b.iter().map(|x| (*x, false))).collect();
    pooled.sort_by(|(x, _), (y, _)| x.total_cmp(y));
    let (mut rank_sum, mut ties) = (0.0, 0.0);
    let mut ranked_count = 0;
    for group in pooled.chunk_by(|(x, _), (y, _)| x.total_cmp(y).is_eq()) {
        let group_size = group.len() as f64;
        let rank = ranked_count as f64 + f64::midpoint(group_size, 1.0);
        rank_sum += rank * group.iter().filter(|(_, is_a)| *is_a).count() as f64;
        ties += group_size * group_size * group_size - group_size;
        ranked_count += group.len();
    }
    let u = rank_sum - count_a * (count_a + 1.0) / 2.0;
    let n = count_a + count_b;
    let variance = count_a * count_b / 12.0 * (n + 1.0 - ties / (n * (n - 1.0)));
    if variance <= 0.0 {
        return 1.0;
    }
    let distance = ((u - count_a * count_b / 2.0).abs() - 0.5).max(0.0);
    let normal = Normal::standard();
    (2.0 * normal.sf(distance / variance.sqrt())).min(1.0)
}

/// Applies Holm's correction for multiple tests, and returns for each p-value whether its null
/// hypothesis is rejected. The probability of any false rejection is at most `alpha` (Holm,
/// Scandinavian Journal of Statistics 6, 1979).
pub(super) fn holm(p_values: &[f64], alpha: f64) -> Vec<bool> {
    let mut order: Vec<usize> = (0..p_values.len()).collect();
    order.sort_by(|&a, &b| p_values[a].total_cmp(&p_values[b]));
    let mut rejected = vec![false; p_values.len()];
    for (rank, &i) in order.iter().enumerate() {
        if p_values[i] > alpha / (p_values.len() - rank) as f64 {
            break;
        }
        rejected[i] = true;
    }
    rejected
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn is_close(a: f64, b: f64) -> bool {
        (a - b).abs() < 1e-6
    }

    #[test]
    fn fisher_test_matches_known_p_values() {
        // Fisher's classic "lady tasting tea" example, with the two-sided p-value.
        assert!(is_close(fisher((1, 4), (3, 4)), 0.485_714_286));
        assert!(is_close(fisher((0, 50), (0, 50)), 1.0));
        assert!(is_close(fisher((0, 10), (10, 10)), 2.0 / 184_756.0));
        assert!(is_close(fisher((0, 50), (1, 50)), 1.0));
        assert!(is_close(fisher((8, 10), (1, 10)), 0.005_477_494));
    }

    #[test]
    fn fisher_test_handles_empty_and_large_samples() {
        assert!(is_close(fisher((0, 0), (0, 0)), 1.0));
        assert!(is_close(fisher((0, 0), (3, 5)), 1.0));
        assert!(is_close(fisher((200, 1000), (100, 1000)) * 1e10, 4.146_230_6));
    }

    #[test]
    fn fisher_test_handles_the_largest_possible_numbers_of_runs() {
        const MAX: u64 = u64::MAX;
        for same_rate in [(0, MAX), (3, MAX), (MAX / 2, MAX), (MAX, MAX)] {
            assert!(is_close(fisher(same_rate, same_rate), 1.0), "{same_rate:?}");
        }
        assert!(fisher((0, MAX), (3, MAX)) > 0.05);
        for other_rate in [(1, 10), (1_000_000, MAX), (MAX / 2, MAX), (MAX, MAX)] {
            assert!(is_close(fisher((0, MAX), other_rate), 0.0), "{other_rate:?}");
        }
    }

    #[test]
    fn mann_whitney_test_detects_only_clearly_different_samples() {
        assert!(is_close(mann_whitney(&[3.0; 20], &[3.0; 20]), 1.0));
        assert!(mann_whitney(&[3.0; 20], &[4.0; 20]) < 1e-6);
        let a: Vec<f64> = (0..20).map(f64::from).collect();
        let b: Vec<f64> = (0..20).map(|x| f64::from(x) + 0.5).collect();
        assert!(mann_whitney(&a, &b) > 0.5);
    }

    #[test]
    fn holm_correction_is_stricter_with_more_comparisons() {
        assert_eq!(holm(&[0.01, 0.04, 0.03], 0.05), [true, false, false]);
        assert_eq!(holm(&[0.01, 0.02], 0.05), [true, true]);
        assert_eq!(holm(&[], 0.05), [true; 0]);
    }

    proptest! {
        #[test]
        fn fisher_p_value_is_a_probability_independent_of_argument_order(
            (failed_a, runs_a) in (0_u64..60, 1_u64..60),
            (failed_b, runs_b) in (0_u64..60, 1_u64..60),
        ) {
            let (a, b) = ((failed_a.min(runs_a), runs_a), (failed_b.min(runs_b), runs_b));
            let p = fisher(a, b);
            prop_assert!((0.0..=1.0).contains(&p) && is_close(p, fisher(b, a)));
            // The p-value is positive, because it includes the probability of the observed counts.
            prop_assert!(p > 0.0);
        }
    }
}
