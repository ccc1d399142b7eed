//! Parses the histories that Jepsen writes, and checks them for linearizability.
//!
//! Only the `grader` command depends on this crate, so that suites need not compile the parsers.
//!
//! | module | purpose |
//! | --- | --- |
//! | `formats` | extracts the events from EDN, JSON or a log |
//! | `edn` | parses EDN values |
//! | `event` | represents the invocations and completions |
//! | `models` | converts events to the calls and answers of a model |
//! | `check` | pairs the events into operations, and checks them |
//! | `results` | the result of a check, and the error for a malformed line |

mod check;
mod edn;
mod event;
mod formats;
mod models;
mod results;

pub use linearizability::{CheckResult, Limit};
use models::KvDecoder;
pub use models::Registers;
pub use results::{Checked, Malformed, Shown};

/// Parses a key/value history with get, put and append operations, and checks it in at most `steps`
/// search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_kv(text: &str, steps: u64) -> Result<Checked, Malformed> {
    formats::read(text)?.check(&KvDecoder, None, steps)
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
    formats::read(text)?.check(&registers, Some(registers.initial_value()), steps)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    const PIECES: &str = r#"\{|\}|\[|\]|#|"|\\|é| |\n|nil|1|N|:process 1|:type :ok"#;

    #[test]
    fn timeline_blames_the_stale_read_and_omits_the_failed_write() {
        let history = "{:process 0, :type :invoke, :f :write, :value 1}
                       {:process 0, :type :ok, :f :write, :value 1}
                       {:process 0, :type :invoke, :f :write, :value 2}
                       {:process 0, :type :fail, :f :write, :value 2}
                       {:process 2, :type :invoke, :f :write, :value 3}
                       {:process 1, :type :invoke, :f :read}
                       {:process 1, :type :ok, :f :read, :value nil}";
        let checked = super::check_register(history, super::Registers::default(), 100).unwrap();
        assert_eq!((checked.operations, checked.unknown), (4, 1));
        let lines: Vec<_> = checked.shown.iter().map(|shown| (shown.from, shown.to)).collect();
        assert_eq!(lines, [(1, Some(2)), (5, None), (6, Some(7))]);
        assert!(checked.shown[2].is_blamed);
    }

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
