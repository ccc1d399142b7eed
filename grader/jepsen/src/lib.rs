//! Parses the histories that Jepsen writes, and checks them for linearizability.
//!
//! Only the `grader` command depends on this crate, so that suites need not compile the parsers.
//! The module `linearizability::jepsen` checks the parsed events.
//!
//! | module | purpose |
//! | --- | --- |
//! | `formats` | extracts the events from EDN, JSON or a log |
//! | `edn` | parses EDN values |

mod edn;
mod formats;

pub use linearizability::jepsen::{Checked, Malformed, Registers, Shown};
pub use linearizability::{CheckResult, Limit};

/// Parses a key/value history with get, put and append operations, and checks it in at most `steps`
/// search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_kv(text: &str, steps: u64) -> Result<Checked, Malformed> {
    formats::read(text)?.check_kv(steps)
}

/// Parses a register history with read, write and compare-and-set operations, and checks it in at
/// most `steps` search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_register(
    text: &str,
    registers: Registers<'_>,
    steps: u64,
) -> Result<Checked, Malformed> {
    formats::read(text)?.check_register(registers, steps)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    const PIECES: &str = r#"\{|\}|\[|\]|#|"|\\|é| |\n|nil|1|N|:process 1|:type :ok"#;

    proptest! {
        #[test]
        fn history_parse_errors_always_have_a_valid_line_number(
            text in &*format!("({PIECES}|:invoke|:f :get|INFO jepsen.util - ){{0,20}}"),
        ) {
            if let Err(malformed) = super::check_kv(&text, 1000) {
                prop_assert!((1..=text.lines().count() as u64).contains(&malformed.line));
            }
        }
    }
}
