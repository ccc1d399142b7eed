//! Defines the text form of a trace hash, and how two trace hashes are compared.
//!
//! Different hash functions give different hashes for the same run. The number of hexadecimal
//! digits tells which function has computed a hash, so a stored hash needs no version field.
//!
//! | digits | computed by |
//! | --- | --- |
//! | 12 | `labrt`, since release 2.0 |
//! | 16 | the judge for Go, and `labrt` before release 2.0 |

/// Number of hexadecimal digits in a trace hash from `labrt`. If the hash function of `labrt`
/// changes, choose a number that no release has used.
pub(crate) const LABRT_DIGITS: usize = 12;

/// Formats a `hash` that `labrt` has computed.
pub fn format(hash: u64) -> String {
    format!("{:0LABRT_DIGITS$x}", hash >> (64 - 4 * LABRT_DIGITS))
}

/// Returns whether two trace hashes belong to the same run. Returns `None` if different hash
/// functions have computed them.
pub fn is_same_run(first: &str, second: &str) -> Option<bool> {
    (first.len() == second.len()).then(|| first == second)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trace_hashes_are_compared_only_if_they_have_the_same_version() {
        let (small, large) = (format(1), format(u64::MAX));
        assert_eq!(is_same_run(&small, &small), Some(true));
        assert_eq!(is_same_run(&small, &large), Some(false));
        assert_eq!(is_same_run("ffffffffffffffff", &large), None);
    }
}
