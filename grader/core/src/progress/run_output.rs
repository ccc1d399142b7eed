//! Shows what the submission has printed and logged in a run that passed.

use std::collections::BTreeSet;
use std::fmt::Write;

use protocol::harmless;
use reports::RunOutcome;
use reports::units::plural;
use runner::Log;

/// Maximum number of lines that are shown for one test.
const MAX_LINES: usize = 200;

/// Specifies what happens to the output of runs that pass.
#[derive(Debug, Default)]
pub enum PassedOutput {
    /// The output is ignored.
    #[default]
    Ignored,
    /// One note tells the user how to see the output.
    Mentioned,
    /// The output of one run of each test is shown. The set has the IDs of the finished tests.
    Shown(BTreeSet<String>),
}

impl PassedOutput {
    /// Returns the text to print for a run that has passed with the output `log`.
    pub(super) fn text(&mut self, outcome: &RunOutcome, log: &Log) -> Option<String> {
        match self {
            _ if log.is_empty() => None,
            Self::Ignored => None,
            Self::Mentioned => {
                *self = Self::Ignored;
                Some("note: to see what your code prints in a test that passes, add `-v`".into())
            }
            Self::Shown(tests) => tests.insert(outcome.test.clone()).then(|| format(outcome, log)),
        }
    }
}

fn format(RunOutcome { test, seed, .. }: &RunOutcome, log: &Log) -> String {
    let output = harmless::lines(&String::from_utf8_lossy(&log.to_bytes()));
    let mut lines = output.lines();
    let mut text = format!("output of {test}, seed {seed}:");
    for line in lines.by_ref().take(MAX_LINES) {
        let _ = write!(text, "\n  {line}");
    }
    let omitted = lines.count() as u64;
    if omitted > 0 {
        let omitted = plural(omitted, "more line");
        let command = format!("grader replay {test} --seed {seed} --log");
        let _ = write!(text, "\n  … {omitted}. To see the whole run, use `{command}`");
    }
    text
}
