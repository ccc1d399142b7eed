//! The size of tests that try many generated cases.

/// Whether `LAB_FULL=1` asks for the full campaigns, as the release checks do.
pub fn is_full() -> bool {
    std::env::var_os("LAB_FULL").is_some_and(|value| value == "1")
}

/// Returns `full` if the full campaigns are asked for, and otherwise the smaller `sample`.
pub fn size<T>(sample: T, full: T) -> T {
    if is_full() { full } else { sample }
}
