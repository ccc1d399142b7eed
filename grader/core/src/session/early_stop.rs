//! Splits the iterations of a session into stages, so that the session can stop early.
//!
//! If a bug appears in both of the first two iterations, running 50 iterations is unnecessary. A
//! caller that only needs a yes-or-no answer can decide after each stage whether to continue. A
//! stage ends only when all of its runs have finished, so the number of runs does not depend on the
//! machine's speed.

use std::ops::Range;

use reports::Report;

/// Number of iterations in the first stage. Each later stage doubles the total.
const FIRST_STAGE_ITERATIONS: u64 = 2;

/// A callback that gets the report on the runs so far, and returns `true` if the session can stop.
pub type StopCondition<'a> = &'a (dyn Fn(&Report) -> bool + Sync);

/// Splits `count` iterations into stages. Returns a single stage if `can_stop_early` is `false`.
pub(crate) fn stages(count: u64, can_stop_early: bool) -> impl Iterator<Item = Range<u64>> {
    let mut next = 0_u64;
    std::iter::from_fn(move || {
        let start = next;
        let stage_end = if can_stop_early {
            start.saturating_mul(2).max(FIRST_STAGE_ITERATIONS)
        } else {
            count
        };
        next = stage_end.min(count);
        (start < next).then_some(start..next)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_stage_doubles_the_total_number_of_iterations() {
        assert!(stages(50, true).eq([0..2, 2..4, 4..8, 8..16, 16..32, 32..50]));
    }

    #[test]
    fn stages_never_exceed_the_requested_number_of_iterations() {
        assert!(stages(1, true).eq(std::iter::once(0..1)));
        assert_eq!(stages(0, true).count(), 0);
        assert_eq!(stages(u64::MAX, true).last().map(|last| last.end), Some(u64::MAX));
    }

    #[test]
    fn all_iterations_run_in_one_stage_if_early_stop_is_disabled() {
        assert!(stages(50, false).eq(std::iter::once(0..50)));
    }
}
