//! Tests which failure a report leads with if a run has both a violation and a failed test.

use needs::needs;
use testkit::exit::{FLAKY, TESTS_FAILED};

use super::{dir_with_go_course, edit_raft_file, first_failure, grader, run_and_read_report};
use crate::student::assert_contains_all;

/// A test in which the Raft violates a property. The test then fails in some runs, by chance.
const UNLUCKY_TEST: &str = r#"package raft
import ("math/rand"; "testing")
func TestUnlucky(t *testing.T) {
    TestPersistTerm4C(t)
    if rand.Intn(4) == 0 { t.Fatal("the coin shows tails") }
}
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn violation_also_found_in_passing_runs_is_not_the_main_failure() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "log.go", &[["saved.Term", "saved.Log[len(saved.Log)-1].Term"]]);
    dir.write("lab/raft/unlucky_test.go", UNLUCKY_TEST);
    let args = "--test go/unlucky --count 16 --seed 1";
    dir.write("grader.toml", "[go]\nviolations = 'warn'");
    let failure = first_failure(&run_and_read_report(&dir, args, FLAKY));
    assert_eq!(failure["message"], "the coin shows tails");
    assert_contains_all(
        &failure["details"][0].to_string(),
        &["safety violated (stale terms are refused)", "Most passing runs have that violation"],
    );

    let analysis = grader(&dir, "replay report.json --why --for 2s").assert().success();
    let stdout = String::from_utf8_lossy(&analysis.get_output().stdout);
    assert_contains_all(&stdout, &["failed: the coin shows tails"]);

    // By default, the failure that costs points is listed next to the violation.
    dir.write("grader.toml", "");
    let report = run_and_read_report(&dir, args, TESTS_FAILED);
    let test = &report["suites"][0]["tests"][0];
    assert_eq!(test["failures"][0]["runs"], test["unsafe_runs"]);
    assert_eq!(test["failures"][1]["message"], "the coin shows tails");

    // If violations cost points, the violation is the failure.
    dir.write("grader.toml", "[go]\nviolations = 'fail'");
    let args = "--test go/unlucky --count 4 --seed 1";
    let failure = first_failure(&run_and_read_report(&dir, args, TESTS_FAILED));
    assert_eq!(failure["property"], "stale terms are refused");
}
