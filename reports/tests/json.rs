//! Tests the schema and the layout of the JSON report, and parsing it back.

use std::fs;
use std::path::{Path, PathBuf};

use crate::fixtures::{
    build_report, failed_run, flaky_report, internal_error_run, killed_run, panic_failure,
    part2_suite, passed_run, passing_report, safety_violation, sandbox, style_report,
    suite_with_time_limit, unsafe_and_slow_report, with_property,
};
use crate::schemas::{self, schema_errors};
use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::{Clock, Policy};
use reports::part::Part;
use reports::{Report, RunOutcome, Seed, json};
use serde_json::{Value, json};

fn report_schema() -> jsonschema::Validator {
    schemas::load_schema(include_str!("../schema/report-1.schema.json"))
}

fn to_json_value(report: &Report) -> Value {
    serde_json::from_str(&json::render(report)).unwrap()
}

fn write_temp_file(name: &str, contents: &str) -> (tempfile::TempDir, PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    fs::write(&path, contents).unwrap();
    (folder, path)
}

/// Reads `contents` as a report file, and returns the error message with the temporary folder's
/// path removed.
fn read_error(contents: &str) -> String {
    let (folder, path) = write_temp_file("report.json", contents);
    let message = Report::read(&path).unwrap_err().to_string();
    message.replace(&format!("{}/", folder.path().display()), "")
}

#[test]
fn json_report_matches_the_snapshot() {
    let runs = [
        passed_run(0, 0),
        failed_run(0, 1, panic_failure()),
        killed_run(0, 2),
        internal_error_run(0, 3),
    ];
    assert_snapshot!(json::render(&build_report(vec![part2_suite(2)], 4, runs, true)));
}

#[test]
fn json_report_matches_the_schema() {
    let schema = report_schema();
    let mut real = passing_report();
    (real.clock, real.policy) = (Clock::Real, None);
    let mut fifo = passing_report();
    fifo.policy = Some(Policy::Fifo);
    let mut pct = flaky_report();
    pct.policy = Some(Policy::Pct { depth: 3, length: 100_000 });
    let mut reference = flaky_report();
    (reference.submission.path, reference.logs) = (None, None);
    let mut empty = part2_suite(3);
    empty.implemented = false;
    let empty = build_report(vec![empty], 50, [], true);
    let mut confined = passing_report();
    confined.sandbox = Some(sandbox("require", [None; 3]));
    let all = [
        flaky_report(),
        passing_report(),
        unsafe_and_slow_report(),
        style_report(),
        real,
        fifo,
        pct,
        reference,
        empty,
        confined,
    ];
    for report in all {
        assert_eq!(schema_errors(&schema, &to_json_value(&report)), [""; 0]);
    }
}

#[test]
fn report_schema_rejects_unknown_fields_and_missing_required_fields() {
    // These fields are optional, because the first release did not write them and its reports must
    // stay valid.
    let optional_fields =
        ["not_run", "absent", "warned_seed", "passed_run", "other_run", "output", "key"];
    let schema = report_schema();
    let mut in_part = flaky_report();
    in_part.sandbox = Some(sandbox("auto", [Some("this kernel has no landlock"), None, None]));
    let (flaky, watched) = (to_json_value(&in_part), to_json_value(&unsafe_and_slow_report()));
    let mut objects = 0;
    let places = [&flaky, &watched]
        .map(|json| json_pointers(json).into_iter().map(move |pointer| (json, pointer)));
    for (json, pointer) in places.into_iter().flatten() {
        let Value::Object(fields) = json.pointer(&pointer).unwrap() else {
            continue;
        };
        objects += 1;
        let mut more = json.clone();
        more.pointer_mut(&pointer).unwrap()["surprise"] = json!(1);
        assert!(!schema.is_valid(&more), "{pointer} takes an unknown field");
        for field in fields.keys().filter(|_| !pointer.ends_with("/limits")) {
            let mut less = json.clone();
            less.pointer_mut(&pointer).unwrap().as_object_mut().unwrap().remove(field);
            let is_optional = optional_fields.contains(&field.as_str());
            assert_eq!(schema.is_valid(&less), is_optional, "{pointer} without {field}");
        }
    }
    assert!(objects > 20, "only {objects} objects were looked at");
}

/// Returns the JSON pointers of all values in `json`, including the root. Only the first three
/// elements of each array are visited.
fn json_pointers(json: &Value) -> Vec<String> {
    let mut pointers = vec![String::new()];
    let children: Vec<(String, &Value)> = match json {
        Value::Object(fields) => fields.iter().map(|(name, field)| (name.clone(), field)).collect(),
        Value::Array(items) => {
            items.iter().take(3).enumerate().map(|(i, item)| (i.to_string(), item)).collect()
        }
        _ => Vec::new(),
    };
    for (name, child) in children {
        pointers.extend(json_pointers(child).into_iter().map(|rest| format!("/{name}{rest}")));
    }
    pointers
}

#[test]
fn json_report_preserves_all_64_bits_of_a_seed() {
    let mut report = passing_report();
    report.seed = Seed(u64::MAX);
    assert_eq!(to_json_value(&report)["seed"], "18446744073709551615");
    let (_folder, path) = write_temp_file("r.json", &json::render(&report));
    assert_eq!(Report::read(&path).unwrap().seed, Seed(u64::MAX));
}

#[test]
fn report_reader_ignores_unknown_fields_from_a_newer_release() {
    let mut json = to_json_value(&flaky_report());
    json["novelty"] = json!({ "a": 1 });
    json["suites"][0]["tests"][0]["novelty"] = json!(2);
    let (_folder, path) = write_temp_file("r.json", &json.to_string());
    assert_eq!(Report::read(&path).unwrap(), flaky_report());
}

#[test]
fn report_reader_accepts_an_old_report_without_newer_fields() {
    let mut json = to_json_value(&flaky_report());
    json.as_object_mut().unwrap().remove("iterations");
    json["suites"][0].as_object_mut().unwrap().remove("reads");
    let tests = json["suites"][0]["tests"].as_array_mut().unwrap();
    for test in tests.iter_mut().filter_map(Value::as_object_mut) {
        test.remove("properties");
        for failure in test["failures"].as_array_mut().unwrap() {
            failure.as_object_mut().unwrap().remove("property");
        }
    }
    let (_folder, path) = write_temp_file("r.json", &json.to_string());
    assert_eq!(Report::read(&path).unwrap(), flaky_report());
}

#[test]
fn json_report_has_no_run_statistics_for_style_checks() {
    let report = to_json_value(&style_report());
    let style = &report["suites"][1];
    assert_eq!((&style["reads"], &style["slow"]), (&json!(true), &json!(false)));
    assert_eq!(style["iteration_s"], Value::Null);
    for test in style["tests"].as_array().unwrap() {
        assert_eq!(test["planned"], 1);
        for none in ["failure_rate", "virtual_s", "wall_s", "cpu_s", "rpcs", "bytes", "commits"] {
            assert_eq!(test[none], Value::Null, "{none}");
        }
        assert_eq!(test["sampled_runs"], json!([]));
        assert!(
            test["failures"].as_array().unwrap().iter().all(|found| found["seeds"] == json!([]))
        );
    }
    let verdicts = style["tests"].as_array().unwrap().iter().map(|test| &test["verdict"]);
    assert_eq!(verdicts.collect::<Vec<_>>(), ["pass", "fail", "undetermined"]);
    let (_folder, path) = write_temp_file("r.json", &report.to_string());
    assert_eq!(Report::read(&path).unwrap(), style_report());
}

#[test]
fn report_reader_rejects_a_property_result_that_contradicts_the_counts() {
    let mut json = to_json_value(&unsafe_and_slow_report());
    json["suites"][0]["tests"][0]["properties"][7]["standing"] = json!("held");
    assert_snapshot!(
        read_error(&json.to_string()),
        @"`report.json` is not a valid report: in test `part2/consensus-no-failure`, the property \
          \"commits only its own term\" has the result `held`, which does not match its run counts \
          (0 held, 50 not observed, 0 violated)"
    );
}

#[test]
fn report_reader_explains_why_a_file_is_invalid() {
    let text = json::render(&passing_report());
    assert_eq!(
        read_error(&text[..text.len() / 2]).split(" (").next().unwrap(),
        "`report.json` is not a valid report: the file is not valid JSON"
    );
    assert_snapshot!(
        read_error(""),
        @"`report.json` is not a valid report: the file is not valid JSON (EOF while parsing a \
          value at line 1 column 0)"
    );
    assert_snapshot!(
        read_error("[1, 2]"),
        @"`report.json` is not a valid report: the file does not contain the field \
          `\"schema\": \"lab-report/1\"`"
    );
    assert_snapshot!(
        read_error(r#"{"schema": "sarif/2"}"#),
        @"`report.json` is not a valid report: the file has the schema \"sarif/2\", but this \
          grader expects \"lab-report/1\""
    );
    assert_snapshot!(
        read_error(r#"{"schema": "lab-exploration/1"}"#),
        @"`report.json` is not a valid report: the file contains the results of `grader explore`. \
          To reproduce a failure, run one of the replay commands in the file"
    );
    assert_snapshot!(
        read_error(r#"{"schema": "lab-report/2"}"#),
        @"the report `report.json` has the schema `lab-report/2`, but this grader can only read \
          schemas up to `lab-report/1`. Use a newer version of the grader"
    );
    assert_snapshot!(
        read_error(r#"{"schema": "lab-report/1"}"#),
        @"`report.json` is not a valid report: missing field `tool`"
    );
    let negative = text.replace(r#""seed": "7""#, r#""seed": "-7""#);
    assert_snapshot!(
        read_error(&negative),
        @r#"`report.json` is not a valid report: the seed "-7" is not an integer from 0 to 2^64-1"#
    );
}

#[test]
fn report_reader_rejects_inconsistent_counts_and_indexes() {
    let broken = |pointer: &str, figure: Value| {
        let mut json = to_json_value(&flaky_report());
        *json.pointer_mut(pointer).unwrap() = figure;
        read_error(&json.to_string())
    };
    assert_snapshot!(
        broken("/suites/0/tests/2/failed", json!(51)),
        @"`report.json` is not a valid report: test `part2/reconcile-long-logs` has 51 failed \
          runs, but only 50 runs in total"
    );
    assert_snapshot!(
        broken("/suites/0/tests/2/sampled_runs/12/failure", json!(2)),
        @"`report.json` is not a valid report: a run of test `part2/reconcile-long-logs` refers to \
          the failure at index 2, but the test has only 2 failures"
    );
}

#[test]
fn error_for_a_missing_report_file_includes_the_path() {
    let message = Report::read("no/such.json".as_ref()).unwrap_err().to_string();
    assert!(message.starts_with("the report `no/such.json` cannot be read: "), "{message}");
}

#[test]
fn report_reader_rejects_a_device_file() {
    let device = Path::new("/dev/zero");
    let message = Report::read(device).unwrap_err().to_string();
    assert_eq!(message, "the report `/dev/zero` is not a regular file");
    let message = Part::open(device).unwrap_err().to_string();
    assert_eq!(message, "`/dev/zero` is not a regular file");
}

/// Generates an arbitrary run of one of the first two tests, including invalid measurements that a
/// faulty harness might send.
fn arbitrary_run() -> impl Strategy<Value = RunOutcome> {
    let figures = (any::<f64>(), 0.0..1e4_f64, any::<u64>(), any::<u64>());
    let text = "\\PC{0,40}";
    (0..2_usize, 0..100_000_u64, 0..7_u8, figures, text).prop_map(
        |(test, iteration, shape, (virtual_s, seconds, rpcs, bytes), text)| {
            let mut run = match shape {
                0 => passed_run(test, iteration),
                1 => failed_run(test, iteration, panic_failure()),
                2 => killed_run(test, iteration),
                3 => internal_error_run(test, iteration),
                4 => failed_run(test, iteration, safety_violation(&text, iteration)),
                5 => with_property(
                    passed_run(test, iteration),
                    &text,
                    rpcs,
                    (rpcs % 2 == 0).then_some(&text),
                ),
                _ => RunOutcome { record: None, ..passed_run(test, iteration) },
            };
            if let Some(failure) = &mut run.failure {
                failure.message.clone_from(&text);
                failure.location = (iteration % 2 == 0).then_some(text);
            }
            if let Some(record) = &mut run.record {
                (record.virtual_s, record.cpu_s) = (virtual_s, seconds);
                (record.rpcs, record.bytes) = (rpcs, bytes);
            }
            run
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(32, 64)))]

    #[test]
    fn any_report_round_trips_through_json_and_matches_the_schema(
        runs in prop::collection::vec(arbitrary_run(), 0..80),
        interrupted: bool,
    ) {
        let report = build_report(vec![suite_with_time_limit(2, 9.0)], 80, runs, interrupted);
        prop_assert_eq!(schema_errors(&report_schema(), &to_json_value(&report)), [""; 0]);
        let (_folder, path) = write_temp_file("r.json", &json::render(&report));
        prop_assert_eq!(Report::read(&path).unwrap(), report);
    }
}
