//! Passes environment variables such as `VERBOSE=1` from the shell to a Go lab during a replay. No
//! other command passes them, so they cannot change a grade.

use std::collections::BTreeSet;
use std::env;

use crate::terminal;

/// The words that are allowed as the value of a forwarded environment variable. Small numbers are
/// allowed too. Any other value may be a secret, and the replayed code may be untrusted.
const ALLOWED_WORDS: [&str; 15] = [
    "true", "false", "on", "off", "yes", "no", "y", "n", "all", "trace", "debug", "info", "warn",
    "warning", "error",
];
const MAX_DIGITS: usize = 3;

/// Environment variables that the judge itself sets for a test. It sets `LANG` and `TZ` only in
/// seeded runs.
const FIXED_VARIABLES: [&str; 9] =
    ["HOME", "LANG", "LOGNAME", "PATH", "PWD", "SHELL", "TMPDIR", "TZ", "USER"];

/// Returns `NAME=VALUE` for each environment variable in `read_variables` that is set to an
/// allowed value. Warns that these variables may change the run. Also warns about each variable
/// whose value is not allowed.
pub(super) fn forwarded_variables(read_variables: &[String]) -> Vec<String> {
    let names: BTreeSet<&str> = read_variables.iter().map(String::as_str).collect();
    let mut forwarded = Vec::new();
    for name in names.into_iter().filter(|name| !FIXED_VARIABLES.contains(name)) {
        let is_valid_name =
            name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
        match env::var(name) {
            Ok(value) if !is_valid_name || value.is_empty() => {}
            Ok(value) if is_allowed_value(&value) => forwarded.push(format!("{name}={value}")),
            Ok(_) => terminal::warn(&format!(
                "the environment variable `{name}` is not passed to your code, because its value \
                 might be a secret. Set the variable to a number below 1000, or to a word such as \
                 `true` or `debug`"
            )),
            Err(_) => {}
        }
    }
    if !forwarded.is_empty() {
        terminal::warn(&format!(
            "this replay passes `{}` to your code, but a graded run does not. The replay may \
             therefore behave differently, because even printing takes simulated time",
            forwarded.join(" ")
        ));
    }
    forwarded
}

fn is_allowed_value(value: &str) -> bool {
    let is_number = value.len() <= MAX_DIGITS && value.bytes().all(|byte| byte.is_ascii_digit());
    is_number || ALLOWED_WORDS.iter().any(|word| word.eq_ignore_ascii_case(value))
}
