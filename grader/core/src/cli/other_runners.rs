//! Handles the options and variables of `go test` and `cargo test`, which users pass to `grader`
//! out of habit.

use std::ffi::OsString;

use anyhow::{Result, bail};

use crate::terminal;

/// Options of `go test` that `grader` also has, but with two dashes.
const SUPPORTED_FLAGS: [&str; 6] = ["count", "failfast", "race", "run", "skip", "vlevel"];

/// Options of `go test` that `grader` does not have, each with a hint on what to use instead.
const UNSUPPORTED_FLAGS: [(&str, &str); 8] = [
    ("bench", "Run `grader bench` to measure the speed of this machine"),
    ("json", "Use `--json FILE` to write the report as JSON"),
    ("list", "Run `grader list` to list the tests"),
    ("p", JOBS_HINT),
    ("parallel", JOBS_HINT),
    ("short", "To pass `-test.short` to the tests, add it to `flags` under [go] in grader.toml"),
    ("shuffle", "Remove the option. Each test runs in its own process, so order does not matter"),
    ("timeout", "Use --session-time to limit the total time, or --time-limit to limit each run"),
];

const JOBS_HINT: &str = "Use `--jobs N` to set how many tests run in parallel";

/// Options of `cargo test` that `grader` does not have, each with a hint on what to use instead.
const CARGO_FLAGS: [(&str, &str); 4] = [
    ("--exact", "To select exactly one test, add `::` to its ID, as in `part4/unreliable::`"),
    ("--no-capture", OUTPUT_HINT),
    ("--nocapture", OUTPUT_HINT),
    ("--show-output", OUTPUT_HINT),
];

const OUTPUT_HINT: &str = "Use `-v` to see what your code prints";

/// Prints a warning for each variable that chooses the runs of `cargo test`, but not of `grader`.
pub fn warn_of_cargo_variables() {
    for (variable, option) in [("LAB_COUNT", "--count"), ("LAB_SEED", "--seed")] {
        if std::env::var_os(variable).is_some() {
            terminal::warn(&format!(
                "`{variable}` is ignored, because it applies only to `cargo test`. Use `{option}`"
            ));
        }
    }
}

/// Converts the options of `go test` in a command line, such as `-count`, to their `grader` form.
///
/// # Errors
/// Fails with a hint if a word is one of the `UNSUPPORTED_FLAGS` or `CARGO_FLAGS`.
pub(super) fn translate(words: impl IntoIterator<Item = OsString>) -> Result<Vec<OsString>> {
    let mut words: Vec<OsString> = words.into_iter().collect();
    // Go's logging library has its own option `-v LEVEL`. Its users write `-test.v` for the `-v` of
    // `go test`.
    let is_level = |word: &OsString| word.to_str().is_some_and(|word| word.parse::<u8>().is_ok());
    if words.iter().any(|word| word == "-test.v")
        && let Some(index) =
            words.array_windows().position(|[flag, value]| flag == "-v" && is_level(value))
    {
        words[index] = "--vlevel".into();
    }
    words.into_iter().map(translate_word).collect()
}

fn translate_word(word: OsString) -> Result<OsString> {
    if let Some((flag, hint)) = CARGO_FLAGS.iter().find(|(flag, _)| word == *flag) {
        bail!("`{flag}` is an option of `cargo test`, not of `grader`. {hint}");
    }
    let Some(option) = word.to_str().and_then(|word| word.strip_prefix('-')) else {
        return Ok(word);
    };
    if option == "test.v" {
        return Ok("--verbose".into());
    }
    let option = option.trim_prefix("test.");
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
        let translated = |line: &str| translate(line.split(' ').map(Into::into));
        for (line, expected) in [
            ("-count=5 -failfast -test.run A", "--count=5 --failfast --run A"),
            ("-test.v -v 13", "--verbose --vlevel 13"),
            ("--count -v 4 -runs run", "--count -v 4 -runs run"),
        ] {
            assert_eq!(translated(line).expect(line), expected.split(' ').collect::<Vec<_>>());
        }
        let message = "`-timeout` is an option of `go test`, not of `grader`. Use --session-time \
                       to limit the total time, or --time-limit to limit each run";
        assert_eq!(translated("-timeout=30s").expect_err("another").to_string(), message);
        assert!(translated("-- --nocapture").expect_err("cargo's").to_string().contains("`-v`"));
    }
}
