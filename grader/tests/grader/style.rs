//! End-to-end tests of the suite `style`, which reads a submission's source files without running
//! the submission.

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};

/// Creates a test folder with a submission that would fail every run. `extra_code` is appended to
/// its `lib.rs`.
fn dir_with_submission(extra_code: &str) -> TestDir {
    let dir = dir_with_toolkit();
    let documented = lib_source("exits").replace("pub fn", "/// What it implements.\npub fn");
    let text = format!("//! A submission.\n\n{documented}{extra_code}");
    write_submission(&dir.path("mine"), "mine", &text);
    dir
}

/// Runs the suite `style`, and asserts that the exit code is `code`. Returns the ID and verdict of
/// each test, and all findings.
fn run_style_suite(dir: &TestDir, code: i32) -> (Vec<(String, String)>, Vec<String>) {
    let words = "run -S mine --suite style --count 20 --json report.json";
    grader(dir, words).assert().code(code);
    let report = crate::read_json(&dir.path("report.json"));
    let tests = report["suites"][0]["tests"].as_array().expect("tests");
    let text = |value: &serde_json::Value| value.as_str().expect("a text").to_owned();
    let verdicts = tests.iter().map(|test| (text(&test["id"]), text(&test["verdict"])));
    let details = tests.iter().flat_map(|test| test["failures"].as_array().expect("failures"));
    let details = details.flat_map(|failure| failure["details"].as_array().expect("details"));
    (verdicts.collect(), details.map(text).collect())
}

#[test]
fn style_suite_passes_clean_code_even_if_the_code_fails_at_runtime() {
    let (verdicts, findings) = run_style_suite(&dir_with_submission(""), 0);
    assert_eq!(verdicts.len(), 6);
    assert!(verdicts.iter().all(|(_, verdict)| verdict == "pass"), "{verdicts:?} {findings:?}");
}

#[test]
fn style_suite_reports_each_problem_with_file_and_line() {
    let more =
        "\n// TODO: more\n// let x = f(1);\npub fn f(x: u32) -> u32 {\n  return x;\n}\nfn g() {}\n";
    let dir = dir_with_submission(more);
    let (verdicts, findings) = run_style_suite(&dir, 100);
    assert!(verdicts.iter().all(|(_, verdict)| verdict == "fail"), "{verdicts:?} {findings:?}");
    for start in [
        "src/lib.rs:8: TODO: more",
        "src/lib.rs:9: commented-out code: `let x = f(1);`",
        "src/lib.rs:10: missing documentation for a function",
        "src/lib.rs:11: unneeded `return` statement",
        "src/lib.rs:13: function `g` is never used",
    ] {
        assert!(
            findings.iter().any(|finding| finding.starts_with(start)),
            "{start}: {findings:#?}"
        );
    }
    // The suite `style` runs only if it is selected explicitly.
    grader(&dir, "run -S mine --json all.json").assert().code(100);
    let all = std::fs::read_to_string(dir.path("all.json")).expect("a report");
    assert!(!all.contains("style/"), "{all}");
}
