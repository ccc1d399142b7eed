//! Provides assertions for Go labs. They check that a correct solution passes, that a faulty
//! solution fails, and that both results are reproducible from the seed.

use std::collections::BTreeMap;

use serde_json::Value;
use testkit::replace_in_file;

use super::{TESTS_FAILED, dir_with_warm_cache, first_failure, grader, run_and_read_report};
use crate::read;

/// Runs `lab` twice on the simulated clock. Asserts that `test_count` tests pass, and that each
/// test has the same trace hash both times.
pub(super) fn assert_passes_reproducibly(lab: &str, test_count: usize) {
    let dir = dir_with_warm_cache(&format!("list -S lab/{lab}"));
    let hashes = |part: &str| -> BTreeMap<String, String> {
        let args = format!("run -S lab/{lab} --tests lab --seed 1 --shard 1/1 --part {part}");
        grader(&dir, &args).assert().success();
        let text = read(&dir.path(part));
        let lines = text.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
        let hash = |line: Value| {
            let record = &line.get("run")?["record"];
            let hash = record["trace_hash"].as_str().unwrap_or_default();
            assert!(record["clock"] == "sim" && !hash.is_empty(), "{line:#}");
            Some((record["test"].to_string(), hash.to_owned()))
        };
        lines.filter_map(hash).collect()
    };
    let first = hashes("first.jsonl");
    assert_eq!(first.len(), test_count, "{first:#?}");
    assert_eq!(first, hashes("second.jsonl"));
}

/// A typical student mistake in a Go lab, with the test that catches the mistake and the expected
/// failure.
pub(super) struct Mistake {
    /// The edits that insert the mistake. Each edit is a file of the lab, the old text and the new
    /// text.
    pub(super) changes: &'static [[&'static str; 3]],
    /// A part of the ID of the test to run, optionally followed by more arguments for `grader run`.
    pub(super) test_args: &'static str,
    pub(super) kind: &'static str,
    /// The expected prefix of the failure message.
    pub(super) message: &'static str,
    pub(super) location: &'static str,
}

impl Mistake {
    /// Inserts the mistake into `lab`. Asserts that the test fails as expected, and that
    /// `grader replay` reproduces the failure.
    pub(super) fn assert_caught_in(&self, lab: &str) {
        let dir = dir_with_warm_cache(&format!("list -S lab/{lab}"));
        for [file, old, new] in self.changes {
            replace_in_file(&dir.path(&format!("lab/{lab}/{file}")), old, new);
        }
        let args = format!("-S lab/{lab} --test {} --seed 1", self.test_args);
        let failure = first_failure(&run_and_read_report(&dir, &args, TESTS_FAILED));
        let [kind, message, location] =
            ["kind", "message", "location"].map(|key| failure[key].as_str().unwrap_or_default());
        assert_eq!((kind, location), (self.kind, self.location), "{failure:#}");
        assert!(message.starts_with(self.message), "{failure:#}");
        let replayed = grader(&dir, &format!("replay -S lab/{lab} report.json")).assert().success();
        let stdout = String::from_utf8_lossy(&replayed.get_output().stdout).into_owned();
        assert!(stdout.trim_end().ends_with("and has the same trace hash"), "{stdout}");
    }
}
