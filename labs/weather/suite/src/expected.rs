//! Computes which average temperatures are acceptable in a report.

use std::fmt;

/// Tolerance for floating-point error in an average. Averages are quotients of integers, so two
/// different averages differ by more than this value.
const TOLERANCE: f64 = 1e-6;

/// The temperatures of one batch. The average must include the `required` temperatures. It may
/// include the `optional` temperatures, such as those that arrived at the very end of the batch.
#[derive(Clone, Debug, Default)]
pub(super) struct ExpectedAverage {
    pub(super) required: Vec<f64>,
    pub(super) optional: Vec<f64>,
}

impl ExpectedAverage {
    /// Returns whether `value` is the average of all required temperatures and some subset of the
    /// optional temperatures. All temperatures must be whole numbers.
    pub(super) fn accepts(&self, value: f64) -> bool {
        let sum: f64 = self.required.iter().sum();
        self.subset_sums().iter().enumerate().any(|(subset_size, sums)| {
            let count = self.required.len() + subset_size;
            if count == 0 {
                return value.is_nan();
            }
            let optional_sum = value * count as f64 - sum;
            let is_whole = (optional_sum - optional_sum.round()).abs() < TOLERANCE * count as f64;
            is_whole
                && optional_sum > -0.5
                && sums.get(optional_sum.round() as usize) == Some(&true)
        })
    }

    /// Returns the subset sums of the optional temperatures. `result[n][sum]` is true if some `n`
    /// optional temperatures add up to `sum`.
    fn subset_sums(&self) -> Vec<Vec<bool>> {
        let max_sum: f64 = self.optional.iter().sum();
        let mut sums = vec![vec![false; max_sum as usize + 1]; self.optional.len() + 1];
        sums[0][0] = true;
        for value in &self.optional {
            let value = *value as usize;
            for subset_size in (1..sums.len()).rev() {
                for sum in value..sums[subset_size].len() {
                    sums[subset_size][sum] |= sums[subset_size - 1][sum - value];
                }
            }
        }
        sums
    }
}

impl fmt::Display for ExpectedAverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.required.len();
        let plural = |count| if count == 1 { "answer" } else { "answers" };
        let average = self.required.iter().sum::<f64>() / count as f64;
        match count {
            0 if !self.optional.is_empty() => {
                let optional = self.optional.len();
                return write!(
                    f,
                    "the average of any subset of the answers that may count for this batch \
                     ({optional} in total), or NaN if no answer is counted"
                );
            }
            0 => write!(f, "NaN, because no station answered in time")?,
            _ => write!(
                f,
                "{average:.3}, the average of the {count} {} that arrived in time",
                plural(count)
            )?,
        }
        match self.optional.len() {
            0 => Ok(()),
            extra => write!(
                f,
                ", or an average that also includes some of the answers at the very end of the \
                 batch ({extra} in total)"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expected(required: &[f64], optional: &[f64]) -> ExpectedAverage {
        ExpectedAverage { required: required.to_vec(), optional: optional.to_vec() }
    }

    #[test]
    fn expected_average_uses_exactly_the_answers_that_arrived_in_time() {
        let three_required = expected(&[10.0, 20.0, 31.0], &[]);
        assert!(three_required.accepts(61.0 / 3.0));
        assert!(!three_required.accepts(61.0 / 4.0));
        assert!(!three_required.accepts(f64::NAN));
        assert_eq!(
            three_required.to_string(),
            "20.333, the average of the 3 answers that arrived in time"
        );
    }

    #[test]
    fn expected_average_is_nan_without_answers() {
        let no_answers = expected(&[], &[]);
        assert!(no_answers.accepts(f64::NAN));
        assert!(!no_answers.accepts(0.0));
        assert_eq!(no_answers.to_string(), "NaN, because no station answered in time");
    }

    #[test]
    fn expected_average_may_include_answers_that_arrived_near_the_deadline() {
        let two_optional = expected(&[10.0], &[20.0, 60.0]);
        for value in [10.0, 15.0, 35.0, 30.0] {
            assert!(two_optional.accepts(value), "{value}");
        }
        for value in [20.0, 9.0, 40.0, f64::NAN] {
            assert!(!two_optional.accepts(value), "{value}");
        }
        let only_optional = expected(&[], &[7.0]);
        assert!(
            only_optional.accepts(7.0)
                && only_optional.accepts(f64::NAN)
                && !only_optional.accepts(6.0)
        );
    }
}
