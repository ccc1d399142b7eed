//! Tests that the files of earlier releases are converted to today's form when they are read.

use std::fs;

use crate::fixtures::{flaky_report, part2_suite, session};
use protocol::{SuiteInfo, WarningKind};
use reports::merge::Parts;
use reports::part::SCHEMA;
use reports::remarks::Subject;
use reports::{Report, Shard, unbuilt};
use serde_json::{Value, json};
use tempfile::NamedTempFile;

const REPLACED: &str = "the course's files are used in place of changed ones: part2/config.go";

fn write_file(text: String) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(file.path(), text).unwrap();
    file
}

/// Stores a report as the release `version`, lets `change` edit the JSON, and reads the file.
fn read_changed(version: &str, change: impl FnOnce(&mut Value)) -> Report {
    let mut stored = json!(flaky_report());
    stored["tool"]["version"] = json!(version);
    change(&mut stored);
    Report::read(write_file(stored.to_string()).path()).unwrap()
}

#[test]
fn notes_of_an_old_report_get_their_subjects_from_their_texts() {
    let id = "part2/reconcile-long-logs";
    let lock = "races are not looked for at a lock that bypasses the runtime: src/a.rs:1";
    let texts = [&format!("not run: {id}"), "part2 runs on the real clock", lock, REPLACED, "odd"];
    let report = read_changed("1.0.0", |stored| stored["notes"] = json!(texts));
    let subjects: Vec<Subject> = report.notes.into_iter().map(|note| note.subject).collect();
    let (tests, suites) = (Subject::Tests(vec![id.into()]), Subject::Suites(vec!["part2".into()]));
    assert_eq!(subjects, [tests, suites, Subject::Warning, Subject::Files, Subject::Session]);
}

#[test]
fn build_error_of_an_old_report_becomes_notes_about_files() {
    let report = read_changed("1.0.0", |stored| {
        let tests = stored["suites"][0]["tests"].as_array_mut().unwrap();
        let test = tests.iter_mut().find(|test| test["failed"] != 0).unwrap();
        let mut failure = test["failures"][0].clone();
        failure["step"] = json!(unbuilt::STEP);
        failure["message"] = json!("`raft` does not build");
        failure["details"] = json!(["raft.go:1: undefined: x", format!("note: {REPLACED}")]);
        (test["failures"], test["sampled_runs"]) = (json!([failure]), json!([]));
    });
    let texts: Vec<&str> = report.notes.iter().map(|note| &*note.text).collect();
    assert_eq!(texts, ["`raft` does not build", REPLACED]);
    assert!(report.notes.iter().all(|note| note.subject == Subject::Files));
    assert_eq!(json!(report)["notes"], json!([]));
}

#[test]
fn kind_of_a_warning_is_inferred_from_its_text_only_in_an_old_report() {
    let location = WarningKind::Location("src/a.rs:7:9".into());
    for (version, kind) in [("1.5.0", Some(location)), ("2.0.0", None)] {
        let report = read_changed(version, |stored| {
            let warning = json!({"message": "a thread spins at src/a.rs:7:9", "runs": 1});
            stored["suites"][0]["tests"][0]["warnings"] = json!([warning]);
        });
        assert_eq!(report.suites[0].tests[0].warnings[0].kind, kind, "{version}");
    }
}

#[test]
fn merge_of_an_old_part_file_drops_unselected_suites_and_recovers_subjects() {
    let mut head = json!({"schema": SCHEMA, "shard": Shard::ALL, "session": session()});
    head["session"]["notes"] = json!(["part2 runs on the real clock"]);
    let tests = Vec::new();
    let absent = SuiteInfo { id: "bank".into(), implemented: false, tests, ..part2_suite(1) };
    let suites = [part2_suite(1), absent];
    let plan = json!({"suites": suites, "count": 1, "is_named": false, "made_with": {}});
    let file = write_file(format!("{head}\n{plan}\n"));
    let report = Parts::open(file.path(), &[]).unwrap().merge().unwrap().report;
    assert_eq!(Vec::from_iter(report.suites.iter().map(|suite| &suite.id)), ["part2"]);
    assert_eq!(report.notes[0].subject, Subject::Suites(vec!["part2".into()]));
}
