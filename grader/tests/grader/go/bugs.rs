//! The faulty Rafts of `fixtures/go-bugs`, which have the form of `labs/raft/bugs`.
//!
//! Each change replaces an expression without side effects by another one. So one build can hold
//! all bugs, and choose among them while it runs.

use std::collections::BTreeMap;
use std::fmt::Write;

use needs::needs;
use serde::Deserialize;
use serde_json::Value;

use super::{TESTS_FAILED, dir, reported};
use crate::{TestDir, files, fixture, read};

/// A faulty Raft, as its `bug.toml` describes it.
#[derive(Deserialize)]
pub(super) struct Bug {
    /// The name of its folder.
    #[serde(skip)]
    pub(super) name: String,
    /// The course's tests that provoke it.
    pub(super) tests: Vec<String>,
    /// The property that it violates first; none if its runs prove no violation.
    property: Option<String>,
    /// The property of the departure from Figure 2 that they show then.
    departure: Option<String>,
    /// Whether those tests pass all the same, so that only a checker sees it.
    #[serde(default)]
    pub(super) warns: bool,
}

#[derive(Deserialize)]
struct Changes {
    change: Vec<Change>,
}

#[derive(Deserialize)]
struct Change {
    file: String,
    old: String,
    new: String,
}

impl Bug {
    /// The id of the test that [`plant_all`] adds: the first of `tests`, with this bug.
    pub(super) fn planted_test(&self) -> String {
        format!("go/{}", self.name.replace('-', "_"))
    }

    /// That test in a `report`.
    fn test_in<'a>(&self, report: &'a Value) -> &'a Value {
        let tests = report["suites"][0]["tests"].as_array().expect("tests");
        tests.iter().find(|test| test["id"] == self.planted_test()).expect(&self.name)
    }

    /// Whether that test has violated the bug's property, if it has one.
    fn is_named_in(&self, report: &Value) -> bool {
        let properties = self.test_in(report)["properties"].as_array().expect("properties");
        let mut violated = properties.iter().filter(|of| of["violated"] != 0);
        self.property.as_deref().is_none_or(|name| violated.any(|of| of["property"] == name))
    }

    /// The Go function of that test.
    fn function(&self) -> String {
        let (suite, test) = self.tests[0].split_once('/').expect("an id");
        let words: String =
            test.split('-').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
        let (name, suite) = (&self.name, suite.to_uppercase());
        let function = name.replace('-', "_");
        format!("func Test_{function}(t *testing.T) {{ bug = {name:?}; Test{words}{suite}(t) }}")
    }
}

const ALL_BUGS: &str = "--suite go --count 4 --seed 1";

const PICK: &str = "package raft

var bug string

func pick[T any](name string, faulty, correct T) T {
    if bug == name { return faulty }
    return correct
}
";

/// Builds all bugs into the Raft in `lab`, and adds the suite `go` with a test for each. In the
/// course's own suites the Raft stays correct.
pub(super) fn plant_all(dir: &TestDir) -> Vec<Bug> {
    let mut names = files(&fixture("go-bugs"));
    names.sort();
    let mut tests = "package raft\n\nimport \"testing\"\n\n".to_owned();
    // By file and expression, what replaces it.
    let mut picks = BTreeMap::<String, BTreeMap<String, String>>::new();
    let mut bugs = Vec::new();
    for name in names {
        let text = |file: &str| read(&fixture("go-bugs").join(&name).join(file));
        let Changes { change: changes } = toml::from_str(&text("changes.toml")).expect("valid");
        for Change { file, old, new } in changes {
            let pick = picks.entry(file).or_default().entry(old.clone()).or_insert(old);
            *pick = format!("pick({name:?}, {new}, {pick})");
        }
        let bug = Bug { name: name.clone(), ..toml::from_str(&text("bug.toml")).expect("valid") };
        writeln!(tests, "{}", bug.function()).expect("a text");
        bugs.push(bug);
    }
    for (file, picks) in picks {
        let file = format!("lab/{file}");
        dir.write(&file, &replace_each_once(&read(&dir.path(&file)), &picks));
    }
    dir.write("lab/raft/pick.go", PICK);
    dir.write("lab/raft/bugs_test.go", &tests);
    bugs
}

/// `text` with each key replaced by its value, from the end on, so that no value is searched.
fn replace_each_once(text: &str, pieces: &BTreeMap<String, String>) -> String {
    let mut places = BTreeMap::new();
    for (old, new) in pieces {
        let found: Vec<usize> = text.match_indices(old).map(|(start, _)| start).collect();
        assert_eq!(found.len(), 1, "`{old}` must occur once");
        places.insert(found[0], (old.len(), new));
    }
    let mut text = text.to_owned();
    for (start, (length, new)) in places.into_iter().rev() {
        text.replace_range(start..start + length, new);
    }
    text
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_checkers_name_the_property_that_each_bug_violates() {
    let dir = dir();
    let bugs = plant_all(&dir);
    let report = reported(&dir, ALL_BUGS, TESTS_FAILED);
    for bug in bugs {
        let test = bug.test_in(&report);
        assert_eq!(test["verdict"] == "pass", bug.warns, "{test:#}");
        let is_warned = |name| test["warnings"].to_string().contains(&format!("Figure 2 ({name})"));
        assert!(bug.departure.as_ref().is_none_or(is_warned), "{test:#}");
        assert!(bug.is_named_in(&report), "{test:#}");
    }
}

/// A bug can spoil the facts by which a field would be read. That field is then left unread.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn they_name_most_whatever_the_fields_are_called() {
    let dir = dir();
    let bugs = plant_all(&dir);
    let names = ["LeaderCommit", "PrevLogIndex", "PrevLogTerm", "LastLogIndex", "VoteGranted"];
    for file in files(&dir.path("lab/raft")) {
        let file = format!("lab/raft/{file}");
        let renames = names.iter().zip(["Alpha", "Beta", "Gamma", "Delta", "Epsilon"]);
        let text = renames.fold(read(&dir.path(&file)), |text, (old, new)| text.replace(old, new));
        dir.write(&file, &text);
    }
    let correct = reported(&dir, "--test 4b/fail-agree --count 2 --seed 1", 0).to_string();
    assert!(!correct.contains("behaves like") && !correct.contains("safety violated"), "{correct}");
    let report = reported(&dir, ALL_BUGS, TESTS_FAILED);
    let unnamed = bugs.iter().filter(|bug| !bug.is_named_in(&report));
    let unnamed: Vec<_> = unnamed.map(|bug| &bug.name).collect();
    assert!(3 * unnamed.len() <= bugs.len(), "{unnamed:?}");
}
