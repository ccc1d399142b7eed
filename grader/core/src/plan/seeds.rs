//! Derives the seed of each run from the base seed of the session.

use xxhash_rust::xxh3::xxh3_64;

/// Returns the seed for run number `run` (counted from 0) of the test with the full ID `test`.
///
/// The result is the XXH3-64 hash (with hash seed 0) of these values, in order: `base_seed` (8
/// bytes, little-endian), `run` (8 bytes, little-endian) and `test` (UTF-8).
///
/// This formula must never change, so that a base seed produces the same runs in every version. The
/// result does not depend on the number of runs or on which other tests are selected.
pub fn run_seed(base_seed: u64, test: &str, run: u64) -> u64 {
    let mut bytes = Vec::with_capacity(16 + test.len());
    bytes.extend(base_seed.to_le_bytes());
    bytes.extend(run.to_le_bytes());
    bytes.extend(test.as_bytes());
    xxh3_64(&bytes)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn run_seed_matches_fixed_reference_values() {
        // The expected values come from the reference implementation of XXH3.
        let seeds = [
            run_seed(0, "", 0),
            run_seed(42, "part2/consensus-no-failure", 0),
            run_seed(u64::MAX, "labrpc/basic", 1_000_000_000),
        ];
        assert_eq!(seeds, [0xd0a6_6a65_c752_8968, 0x7b40_ca51_2686_e342, 0x8cbe_bbc8_747f_9d04]);
    }

    #[test]
    fn run_seed_depends_on_base_seed_test_id_and_run_number() {
        let seeds = (0..10).flat_map(|base| {
            (0..10).flat_map(move |run| ["a/b", "a/c"].map(|test| run_seed(base, test, run)))
        });
        assert_eq!(seeds.collect::<BTreeSet<_>>().len(), 200);
    }
}
