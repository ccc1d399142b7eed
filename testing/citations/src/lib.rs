//! Checks that the messages, acknowledgements and commits that a failure report cites are in the
//! trace of the run.
//!
//! The check reads the text that a student sees, and shares no state with the safety checkers. If
//! a report gets a new kind of event line, add a pattern to `claims`. Otherwise the check fails.

mod claims;
mod evidence;
pub mod hints;

use std::sync::LazyLock;

use protocol::{Failure, FailureKind};
use regex_lite::Regex;
use reports::Trace;
use reports::model::FailureGroup;

use crate::evidence::Evidence;

/// Matches a line in a report's list of events, such as `0.406924 s  server 2 starts`.
static EVENT_LINE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^\s*(\d+)\.(\d{6}) s  (server \d+ .*)$").expect("a valid regex"));

/// Returns whether `failure` is a violation or lists events. Other failures need no check.
pub fn needs_check(failure: &Failure) -> bool {
    failure.kind == FailureKind::Safety
        || failure.details.iter().any(|line| EVENT_LINE.is_match(line))
}

/// The result of comparing failure reports with traces.
#[derive(Debug, Default)]
pub struct Verification {
    /// Number of citations that were found in a trace.
    pub confirmed: usize,
    /// One description for each false citation, and for each violation without a "look at" hint.
    pub problems: Vec<String>,
}

impl Verification {
    /// Compares `failure` with the `trace` of its run. `name` identifies the run in `problems`.
    pub fn check(&mut self, name: &str, failure: &Failure, trace: &Trace) {
        let has_hint = reports::hint::for_failure(failure).is_some();
        if failure.kind == FailureKind::Safety && !has_hint {
            self.problems.push(format!("{name}: no hint for `{}`", failure.message));
        }
        if trace.is_cut {
            self.problems.push(format!("{name}: the trace is too long to check"));
            return;
        }
        self.check_text(name, &failure.full_message(), Evidence::until(trace, u64::MAX));
        for line in failure.details.iter().filter_map(|line| EVENT_LINE.captures(line)) {
            let micros: u64 = [&line[1], &line[2]].concat().parse().expect("digits");
            // The report rounds the time to microseconds. A crash during a save enters the trace
            // a few scheduler steps after the save.
            let tolerance_micros = if line[3].ends_with("crashes") { 1000 } else { 1 };
            let evidence = Evidence::until(trace, (micros + tolerance_micros) * 1000);
            if self.check_text(name, &line[3], evidence) == 0 {
                self.problems.push(format!("{name}: no pattern matches `{}`", &line[0]));
            }
        }
    }

    /// Like [`check`](Self::check), for a failure in a JSON report.
    pub fn check_group(&mut self, name: &str, group: &FailureGroup, trace: &Trace) {
        self.check(name, &group.as_failure(), trace);
    }

    /// Checks all citations in `text`, and returns their number.
    fn check_text(&mut self, name: &str, text: &str, evidence: Evidence<'_>) -> usize {
        let results = claims::verify(text, evidence);
        for (citation, is_true) in &results {
            if *is_true {
                self.confirmed += 1;
            } else {
                self.problems.push(format!("{name}: the trace does not show `{citation}`"));
            }
        }
        results.len()
    }

    /// Panics if there is a problem, or if fewer than `min_confirmed` citations were checked.
    #[track_caller]
    pub fn assert_true(&self, min_confirmed: usize) {
        assert!(self.problems.is_empty(), "{}", self.problems.join("\n"));
        assert!(self.confirmed >= min_confirmed, "only {} citations were found", self.confirmed);
    }
}
