//! Chooses the cases that a test with generated inputs runs: their seed, and whether they are a
//! small sample or the full set.

/// The variable that replaces the random seed of `grader` and of the labs' suites.
pub const SEED_VAR: &str = "LAB_TEST_SEED";

/// Returns the seed of this test program. The seed is 1, unless [`SEED_VAR`] specifies another.
///
/// An invalid seed ends the program. The first call comes before `main`, where a panic would abort.
pub fn seed() -> u64 {
    let Ok(text) = std::env::var(SEED_VAR) else { return 1 };
    text.parse().unwrap_or_else(|_| {
        eprintln!("error: `{SEED_VAR}` is {text:?}. Set it to a number such as 7, or unset it");
        std::process::exit(2)
    })
}

/// Returns whether `LAB_FULL=1` is set, which requests the full set of test cases. The release
/// checks set that variable.
pub fn is_full() -> bool {
    std::env::var_os("LAB_FULL").is_some_and(|value| value == "1")
}

/// Returns `full` if `LAB_FULL=1` is set, and otherwise the smaller `sample`.
pub fn sample_or_full<T>(sample: T, full: T) -> T {
    if is_full() { full } else { sample }
}
