//! The two demands on a lab: a right solution passes, a wrong one fails, and the seed fixes both.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{TESTS_FAILED, dir_after, failure, grader, reported};
use crate::read;

/// Asserts that all `tests` of `lab` pass on the simulated clock, twice with the same trace hash.
pub(super) fn passes_alike_twice(lab: &str, tests: usize) {
    let dir = dir_after(&format!("list -S lab/{lab}"));
    let hashes = |part: &str| -> BTreeMap<String, String> {
        let words = format!("run -S lab/{lab} --seed 1 --shard 1/1 --part {part}");
        grader(&dir, &words).assert().success();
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
    assert_eq!(first.len(), tests, "{first:#?}");
    assert_eq!(first, hashes("second.jsonl"));
}

/// A student's mistake, the test that catches it, and the failure's headline.
pub(super) struct Mistake {
    /// A file of the lab, words in it, and their replacement.
    pub(super) changes: &'static [[&'static str; 3]],
    /// A part of the test's id, and further words for `grader run`.
    pub(super) test: &'static str,
    pub(super) kind: &'static str,
    /// The beginning of the message.
    pub(super) message: &'static str,
    pub(super) location: &'static str,
}

impl Mistake {
    /// Asserts that the test of `lab` fails as expected, and that the failure replays.
    pub(super) fn is_caught_in(&self, lab: &str) {
        let dir = dir_after(&format!("list -S lab/{lab}"));
        for [file, words, instead] in self.changes {
            let file = format!("lab/{lab}/{file}");
            let text = read(&dir.path(&file));
            assert!(text.contains(words), "{file} has no {words}");
            dir.write(&file, &text.replacen(words, instead, 1));
        }
        let words = format!("-S lab/{lab} --test {} --seed 1", self.test);
        let failure = failure(&reported(&dir, &words, TESTS_FAILED));
        let [kind, message, location] =
            ["kind", "message", "location"].map(|key| failure[key].as_str().unwrap_or_default());
        assert_eq!((kind, location), (self.kind, self.location), "{failure:#}");
        assert!(message.starts_with(self.message), "{failure:#}");
        let replayed = grader(&dir, &format!("replay -S lab/{lab} report.json")).assert().success();
        let said = String::from_utf8_lossy(&replayed.get_output().stdout).into_owned();
        assert!(said.trim_end().ends_with("with the same trace hash"), "{said}");
    }
}
