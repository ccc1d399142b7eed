//! Tests that the checkers detect the faulty Go Rafts in `fixtures/go-bugs`. These fixtures have
//! the same format as `labs/raft/bugs`.
//!
//! Each bug replaces an expression that has no side effects with another such expression. A single
//! build can therefore contain all bugs and select a bug at run time.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use citations::Verification;
use needs::needs;
use protocol::FailureKind;
use reports::{Report, Trace};
use serde::Deserialize;
use serde_json::Value;
use testkit::find_once;

use super::{TESTS_FAILED, dir_with_go_course, grader, run_and_read_report};
use crate::{TestDir, files, fixture_path, read};

/// A faulty Raft implementation, parsed from its `bug.toml`.
#[derive(Deserialize)]
pub(super) struct Bug {
    /// The name of the bug's folder in `fixtures/go-bugs`.
    #[serde(skip)]
    pub(super) name: String,
    /// The IDs of the course's tests that trigger the bug.
    pub(super) tests: Vec<String>,
    /// The first property that the bug violates, or `None` if its runs prove no violation.
    property: Option<String>,
    /// The property that is named in the expected warning about a departure from Figure 2 of the
    /// Raft paper. Used for bugs whose runs prove no violation.
    departure: Option<String>,
    /// Whether the course's tests pass despite the bug, so that only a checker detects the bug.
    #[serde(default)]
    pub(super) warns: bool,
}

#[derive(Deserialize)]
struct Changes {
    change: Vec<Change>,
}

#[derive(Deserialize)]
pub(super) struct Change {
    pub(super) file: String,
    pub(super) old: String,
    pub(super) new: String,
}

/// Parses the `changes.toml` in `folder`.
pub(super) fn read_changes(folder: &Path) -> Vec<Change> {
    toml::from_str::<Changes>(&read(&folder.join("changes.toml"))).expect("valid").change
}

impl Bug {
    /// Returns the ID of the Go test that [`plant_all`] adds for this bug. That test enables the
    /// bug and calls the first test in `self.tests`.
    pub(super) fn planted_test_id(&self) -> String {
        format!("go/{}", self.name.replace('-', "_"))
    }

    /// Returns the entry in `report` for the Go test that enables this bug.
    fn find_test_result<'a>(&self, report: &'a Value) -> &'a Value {
        let tests = report["suites"][0]["tests"].as_array().expect("tests");
        tests.iter().find(|test| test["id"] == self.planted_test_id()).expect(&self.name)
    }

    /// Returns whether `report` shows that this bug's test violated the expected property. Returns
    /// `true` if the bug has no expected property.
    fn is_detected_in(&self, report: &Value) -> bool {
        let properties =
            self.find_test_result(report)["properties"].as_array().expect("properties");
        let mut violated = properties.iter().filter(|entry| entry["violated"] != 0);
        self.property.as_deref().is_none_or(|name| violated.any(|entry| entry["property"] == name))
    }

    /// Returns the source code of a Go test function that enables this bug and calls the course's
    /// test.
    fn go_test_function(&self) -> String {
        let (suite, test) = self.tests[0].split_once('/').expect("an id");
        let camel_case: String =
            test.split('-').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
        let (name, suite) = (&self.name, suite.to_uppercase());
        let function = name.replace('-', "_");
        format!(
            "func Test_{function}(t *testing.T) {{ bug = {name:?}; Test{camel_case}{suite}(t) }}"
        )
    }
}

const ALL_BUGS_ARGS: &str = "--suite go --count 4 --seed 1";

const PICK_SOURCE: &str = "package raft

var bug string

func pick[T any](name string, faulty, correct T) T {
    if bug == name { return faulty }
    return correct
}
";

/// Inserts all bugs into the Raft in the folder `lab`, and adds a suite `go` with one test per bug.
/// The bugs stay disabled in the course's own suites.
pub(super) fn plant_all(dir: &TestDir) -> Vec<Bug> {
    let mut names = files(&fixture_path("go-bugs"));
    names.sort();
    let mut tests = "package raft\n\nimport \"testing\"\n\n".to_owned();
    // The map goes from a file name and an original expression to the replacement expression.
    let mut picks = BTreeMap::<String, BTreeMap<String, String>>::new();
    let mut bugs = Vec::new();
    for name in names {
        let folder = fixture_path("go-bugs").join(&name);
        for Change { file, old, new } in read_changes(&folder) {
            let pick = picks.entry(file).or_default().entry(old.clone()).or_insert(old);
            *pick = format!("pick({name:?}, {new}, {pick})");
        }
        let description = toml::from_str(&read(&folder.join("bug.toml"))).expect("valid");
        let bug = Bug { name: name.clone(), ..description };
        writeln!(tests, "{}", bug.go_test_function()).expect("a text");
        bugs.push(bug);
    }
    for (file, picks) in picks {
        let file = format!("lab/{file}");
        dir.write(&file, &replace_each_once(&read(&dir.path(&file)), &picks));
    }
    dir.write("lab/raft/pick.go", PICK_SOURCE);
    dir.write("lab/raft/bugs_test.go", &tests);
    bugs
}

/// Replaces each key of `replacements` in `text` with its value. Panics unless each key occurs
/// exactly once. All keys are located first, so inserted text is never searched.
fn replace_each_once(text: &str, replacements: &BTreeMap<String, String>) -> String {
    let mut by_offset = BTreeMap::new();
    for (old, new) in replacements {
        by_offset.insert(find_once(text, old), (old.len(), new));
    }
    let mut text = text.to_owned();
    for (start, (length, new)) in by_offset.into_iter().rev() {
        text.replace_range(start..start + length, new);
    }
    text
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn raft_checkers_report_the_violated_property_for_each_injected_bug() {
    let dir = dir_with_go_course();
    let bugs = plant_all(&dir);
    let report = run_and_read_report(&dir, ALL_BUGS_ARGS, TESTS_FAILED);
    for bug in bugs {
        let test = bug.find_test_result(&report);
        let is_only_unsafe = test["unsafe_runs"] == test["failed"] || test["verdict"] == "pass";
        assert_eq!(is_only_unsafe, bug.warns, "{test:#}");
        assert!(bug.property.is_none() || test["verdict"] != "pass", "{test:#}");
        let is_warned = |name| test["warnings"].to_string().contains(&format!("Figure 2 ({name})"));
        assert!(bug.departure.as_ref().is_none_or(is_warned), "{test:#}");
        assert!(bug.is_detected_in(&report), "{test:#}");
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn events_cited_by_a_safety_violation_exist_in_the_trace() {
    let dir = dir_with_go_course();
    plant_all(&dir);
    dir.write("grader.toml", "[go]\nviolations = 'fail'");
    run_and_read_report(&dir, "--suite go --count 1 --seed 1", TESTS_FAILED);
    let report = Report::read(&dir.path("report.json")).expect("a report");
    let mut verification = Verification::default();
    for test in report.tests() {
        for group in test.failures.iter().filter(|group| group.kind == FailureKind::Safety) {
            let args = format!("--test {} --seed {}", test.id, group.seeds[0]);
            grader(&dir, &format!("replay {args} --trace trace.jsonl")).assert().failure();
            let trace = Trace::read(&dir.path("trace.jsonl")).expect("a trace");
            verification.check_group(&test.id, group, &trace);
        }
    }
    verification.assert_true(50);
}

/// The checkers infer the meaning of a renamed RPC field from the recorded run. A bug can make that
/// inference fail. The field is then ignored, so some bugs may stay undetected.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn raft_checkers_detect_most_bugs_when_rpc_fields_are_renamed() {
    let dir = dir_with_go_course();
    let bugs = plant_all(&dir);
    let names = ["LeaderCommit", "PrevLogIndex", "PrevLogTerm", "LastLogIndex", "VoteGranted"];
    for file in files(&dir.path("lab/raft")) {
        let file = format!("lab/raft/{file}");
        let renames = names.iter().zip(["Alpha", "Beta", "Gamma", "Delta", "Epsilon"]);
        let text = renames.fold(read(&dir.path(&file)), |text, (old, new)| text.replace(old, new));
        dir.write(&file, &text);
    }
    let correct =
        run_and_read_report(&dir, "--test 4b/fail-agree --count 2 --seed 1", 0).to_string();
    assert!(
        !correct.contains("could be identified as") && !correct.contains("safety violated"),
        "{correct}"
    );
    let report = run_and_read_report(&dir, ALL_BUGS_ARGS, TESTS_FAILED);
    let unnamed = bugs.iter().filter(|bug| !bug.is_detected_in(&report));
    let unnamed: Vec<_> = unnamed.map(|bug| &bug.name).collect();
    assert!(3 * unnamed.len() <= bugs.len(), "{unnamed:?}");
}
