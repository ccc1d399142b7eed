//! Chooses how many cases a test with generated inputs runs: a small sample, or the full set.

/// Returns whether `LAB_FULL=1` is set, which requests the full set of test cases. The release
/// checks set that variable.
pub fn is_full() -> bool {
    std::env::var_os("LAB_FULL").is_some_and(|value| value == "1")
}

/// Returns `full` if `LAB_FULL=1` is set, and otherwise the smaller `sample`.
pub fn sample_or_full<T>(sample: T, full: T) -> T {
    if is_full() { full } else { sample }
}
