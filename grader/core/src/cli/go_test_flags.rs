//! Options of `go test`, which people type out of habit, with one dash.

use std::ffi::OsString;

use anyhow::{Result, bail};

/// Those that are the same here, but for a second dash.
const SAME: [&str; 5] = ["count", "failfast", "race", "run", "vlevel"];

/// What there is here for others.
const OTHERS: [(&str, &str); 10] = [
    ("bench", "`grader` runs tests only"),
    ("json", "here, --json FILE writes the report"),
    ("list", "here, `grader list` lists the tests"),
    ("p", JOBS),
    ("parallel", JOBS),
    ("short", OF_TESTS),
    ("shuffle", "here, each test runs in a process of its own, so their order does not matter"),
    ("skip", "here, --test takes a regular expression for the tests to run"),
    ("test.v", OF_TESTS),
    ("timeout", "here, --session-time limits all runs together, and --time-limit each run"),
];

const JOBS: &str = "here, --jobs NUMBER says how many tests run at once";
const OF_TESTS: &str = "a lab's tests get it from `flags` under [go] in grader.toml";

/// Adds the second dash to what is the same here.
///
/// # Errors
/// In words, for an option that is another here.
pub(super) fn understand(word: OsString) -> Result<OsString> {
    let Some(option) = word.to_str().and_then(|word| word.strip_prefix('-')) else {
        return Ok(word);
    };
    let (name, _) = option.split_once('=').unwrap_or((option, ""));
    if SAME.contains(&name) {
        return Ok(format!("--{option}").into());
    }
    match OTHERS.iter().find(|(other, _)| *other == name) {
        Some((_, instead)) => bail!("-{name} is an option of `go test`; {instead}"),
        None => Ok(word),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_of_go_test_is_known_or_its_like_is_named() {
        let understood = |word: &str| understand(word.into());
        for (word, same) in [
            ("-count=5", "--count=5"),
            ("-failfast", "--failfast"),
            ("--count", "--count"),
            ("-v", "-v"),
            ("-runs", "-runs"),
            ("run", "run"),
        ] {
            assert_eq!(understood(word).expect(word), same);
        }
        let why = "-timeout is an option of `go test`; here, --session-time limits all runs \
                   together, and --time-limit each run";
        assert_eq!(understood("-timeout=30s").expect_err("another").to_string(), why);
    }
}
