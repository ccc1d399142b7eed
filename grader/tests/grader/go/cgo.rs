//! Tests Go labs with a dependency that needs cgo. The report must name the dependency, and the
//! student must not lose points because of it.

use needs::needs;

use super::written::write_files;
use super::{
    BUILD_FAILED, TESTS_FAILED, UNDETERMINED, dir_with_go_course, first_failure, grader,
    run_and_read_report,
};

const COURSE_FILES: [(&str, &str); 5] = [
    ("go.mod", "module lab\ngo 1.22\nrequire a.org/db v1.0.0\nreplace a.org/db => ./db\n"),
    ("db/go.mod", "module a.org/db\ngo 1.22\n"),
    ("db/c.go", "package db\nimport \"C\"\nfunc Open() string { return \"\" }\n"),
    ("db/go.go", "//go:build !cgo\n\npackage db\nfunc Open() string { return \"requires cgo\" }\n"),
    (
        "kv/kv_test.go",
        "package kv\nimport \"testing\"\n\
         func TestOpen(t *testing.T) { if Open() != \"\" { t.Fatal(Open()) } }\n\
         func TestOther(t *testing.T) {}\n",
    ),
];

const SOLUTION_FILES: [(&str, &str); 1] =
    [("kv/kv.go", "package kv\nimport \"a.org/db\"\nfunc Open() string { return db.Open() }\n")];

#[needs(go)]
#[test]
#[ignore = "slow"]
fn failed_test_is_undetermined_if_a_dependency_needs_cgo() {
    let dir = dir_with_go_course();
    write_files(&dir, "mine", &[&COURSE_FILES[..], &SOLUTION_FILES].concat());
    let assert_excused = |passes: u64| {
        let report = run_and_read_report(&dir, "-S mine/kv", UNDETERMINED);
        let message = first_failure(&report)["message"].to_string();
        assert!(message.starts_with("\"the package `a.org/db` needs cgo"), "{report:#}");
        assert_eq!(report["totals"]["pass"], passes, "{report:#}");
    };
    // Run `grader` twice, because the second call uses the cached build of the first call.
    assert_excused(1);
    assert_excused(1);

    dir.write("mine/db/go.go", &COURSE_FILES[3].1.replace("requires cgo", "wrong"));
    let report = run_and_read_report(&dir, "-S mine/kv", TESTS_FAILED);
    assert!(
        report["notes"][0].to_string().contains("builds without cgo, so the package"),
        "{report:#}"
    );

    std::fs::remove_file(dir.path("mine/db/go.go")).expect("removed");
    assert_excused(0);
    dir.write("mine/db/go.go", COURSE_FILES[3].1);
    dir.write("mine/kv/more.go", "package kv\nfunc f() { if }\n");
    grader(&dir, "run -S mine/kv").assert().code(BUILD_FAILED);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn student_gets_no_automatic_grade_if_a_dependency_needs_cgo() {
    let dir = dir_with_go_course();
    write_files(&dir, "course", &COURSE_FILES);
    write_files(&dir, "class/ann", &SOLUTION_FILES);
    let on_gradescope = "run -S class/ann --tests course --gradescope results.json";
    grader(&dir, on_gradescope).assert().code(UNDETERMINED);
    assert!(!dir.path("results.json").exists());
    let class = grader(&dir, "class class --tests course --count 1");
    class.assert().code(testkit::exit::CLASS_UNFINISHED);
    let summary = crate::read_json(&dir.path("class-grades/summary.json"));
    let row = &summary["submissions"][0];
    assert!(row["questions"].to_string().contains("needs cgo"), "{row:#}");
}
