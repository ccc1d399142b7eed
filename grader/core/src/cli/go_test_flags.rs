//! Handles the single-dash options of `go test`, which Go users may pass to `grader` out of habit.

use std::ffi::OsString;

use anyhow::{Result, bail};

/// Options of `go test` that `grader` also has, but with two dashes.
const SUPPORTED_FLAGS: [&str; 5] = ["count", "failfast", "race", "run", "vlevel"];

/// Options of `go test` that `grader` does not have, each with a hint on what to use instead.
const UNSUPPORTED_FLAGS: [(&str, &str); 10] = [
    ("bench", "Remove the option, because `grader` does not run Go benchmarks"),
    ("json", "Use `--json FILE` to write the report as JSON"),
    ("list", "Run `grader list` to list the tests"),
    ("p", JOBS_HINT),
    ("parallel", JOBS_HINT),
    ("short", TEST_FLAGS_HINT),
    ("shuffle", "Remove the option. Each test runs in its own process, so order does not matter"),
    ("skip", "Use `--test REGEX` to select the tests that you want to run"),
    ("test.v", TEST_FLAGS_HINT),
    ("timeout", "Use --session-time to limit the total time, or --time-limit to limit each run"),
];

const JOBS_HINT: &str = "Use `--jobs N` to set how many tests run in parallel";
const TEST_FLAGS_HINT: &str =
    "To pass `-test.short` or `-test.v` to the tests, add it to `flags` under [go] in grader.toml";

/// Converts a `go test` option such as `-count` to its `grader` form, `--count`. Returns any other
/// argument unchanged.
///
/// # Errors
/// Fails with a hint if `word` is one of the `UNSUPPORTED_FLAGS`.
pub(super) fn translate(word: OsString) -> Result<OsString> {
    let Some(option) = word.to_str().and_then(|word| word.strip_prefix('-')) else {
        return Ok(word);
    };
    let (name, _) = option.split_once('=').unwrap_or((option, ""));
    if SUPPORTED_FLAGS.contains(&name) {
        return Ok(format!("--{option}").into());
    }
    match UNSUPPORTED_FLAGS.iter().find(|(flag, _)| *flag == name) {
        Some((_, hint)) => bail!("`-{name}` is an option of `go test`, not of `grader`. {hint}"),
        None => Ok(word),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_test_flags_are_translated_or_rejected_with_a_suggestion() {
        let translated = |word: &str| translate(word.into());
        for (word, expected) in [
            ("-count=5", "--count=5"),
            ("-failfast", "--failfast"),
            ("--count", "--count"),
            ("-v", "-v"),
            ("-runs", "-runs"),
            ("run", "run"),
        ] {
            assert_eq!(translated(word).expect(word), expected);
        }
        let message = "`-timeout` is an option of `go test`, not of `grader`. Use --session-time \
                       to limit the total time, or --time-limit to limit each run";
        assert_eq!(translated("-timeout=30s").expect_err("another").to_string(), message);
    }
}
