//! Variables such as `VERBOSE=1`, which a replay passes from the shell to a lab in Go. No other
//! command does, so they cannot change a grade.

use std::env;

use crate::plan::submission::Source;
use crate::terminal;

/// The values of a switch, besides small numbers. Any other value may be a secret, and whoever
/// replays a run need not trust its sources.
const WORDS: [&str; 15] = [
    "true", "false", "on", "off", "yes", "no", "y", "n", "all", "trace", "debug", "info", "warn",
    "warning", "error",
];
const MOST_DIGITS: usize = 3;

/// The variables that are set here and that `source` reads, each as `NAME=VALUE`. Warns that they
/// may change the run, and of those that are held back.
pub(super) fn passed_to(source: &Source) -> Vec<String> {
    let Source::Go(package) = source else { return Vec::new() };
    let mut passed = Vec::new();
    for name in go_labs::build::variables::read_by(package) {
        let is_name = name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
        match env::var(&name) {
            Ok(value) if !is_name || value.is_empty() => {}
            Ok(value) if is_switch(&value) => passed.push(format!("{name}={value}")),
            Ok(_) => terminal::warn(&format!(
                "the lab reads {name} but does not get it, since its value may be a secret; use \
                 a number below 1000, or a word such as `true` or `debug`"
            )),
            Err(_) => {}
        }
    }
    if !passed.is_empty() {
        terminal::warn(&format!(
            "this replay gets {}, unlike a graded run; that may change the run, since even \
             printing takes simulated time",
            passed.join(" ")
        ));
    }
    passed
}

fn is_switch(value: &str) -> bool {
    let is_number = value.len() <= MOST_DIGITS && value.bytes().all(|byte| byte.is_ascii_digit());
    is_number || WORDS.iter().any(|word| word.eq_ignore_ascii_case(value))
}
