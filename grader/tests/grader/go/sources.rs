//! Tests that the way in which a lab's Go code is written changes neither its tests nor its checks.

use std::os::unix::fs::symlink;

use needs::needs;
use serde_json::Value;
use testkit::exit::{BUILD_FAILED, TESTS_FAILED};

use super::{dir_with_go_course, edit_raft_file, first_failure, grader, run_and_read_report};
use crate::read;

/// Each function fails, and `go test` runs each of them.
const UNUSUAL_TESTS: &str = r#"package odd

import ("fmt"; check "testing")

func TestComma(
	t *check.T,
) { t.Fail() }

func TestMain(t *check.T) { t.Fail() }

func Test_parentheses(t *check.T) () { t.Fail() }

func Example() {
	fmt.Println(1)
	/* Output: 2 */
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_executes_the_same_tests_as_go_test() {
    let dir = dir_with_go_course();
    dir.write("lab/odd/odd_test.go", UNUSUAL_TESTS);
    let later_test = "//go:build go1.999\n\npackage odd\n\nfunc TestLater(t *T) {}\n";
    dir.write("lab/odd/later_test.go", later_test);
    let report = run_and_read_report(&dir, "-S lab/odd --seed 1", TESTS_FAILED);
    let tests = report["suites"][0]["tests"].as_array().expect("a list");
    let failed = tests.iter().filter(|test| test["failures"][0]["kind"] == "check");
    let failed: Vec<&Value> = failed.map(|test| &test["id"]).collect();
    assert_eq!(failed, ["go/comma", "go/main", "go/parentheses", "go/example"]);
    assert_eq!(tests.len(), failed.len());

    symlink(dir.path("lab/raft/test_test.go"), dir.path("lab/odd/link_test.go")).expect("linked");
    let refused = grader(&dir, "run -S lab/odd").assert().code(BUILD_FAILED);
    assert!(String::from_utf8_lossy(&refused.get_output().stderr).contains("link_test.go"));
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn checkers_follow_a_raft_with_embedded_structs_and_other_names() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "log.go", &[["saved.Term", "saved.Log[len(saved.Log)-1].Term"]]);
    for file in ["election.go", "log.go", "raft.go", "replication.go", "snapshot.go"] {
        let path = dir.path("lab/raft").join(file);
        let text =
            read(&path).replace("(rf *Raft)", "(rf *node)").replace("RequestVote", "Canvass");
        std::fs::remove_file(path).expect("removed");
        dir.write(&format!("lab/raft/latest{file}"), &text);
    }
    let wrappers = "type ID = int\ntype shell struct { name string; *node }\n\
                    type Raft struct { name string; shell }\ntype node struct {";
    edit_raft_file(
        &dir,
        "latestraft.go",
        &[
            ["type Raft struct {", wrappers],
            ["me int, persister", "me ID, persister"],
            ["&Raft{", "&node{"],
            ["\treturn rf\n", "\treturn &Raft{shell: shell{node: rf}}\n"],
        ],
    );
    let report = run_and_read_report(&dir, "--test PersistTerm --seed 1", TESTS_FAILED);
    assert_eq!(first_failure(&report)["property"], "stale terms are refused");

    edit_raft_file(&dir, "latestlog.go", &[["saved.Log[len(saved.Log)-1].Term", "saved.Term"]]);
    let explored = grader(&dir, "explore --runs 10 --seed 1").assert().success();
    let stdout = String::from_utf8_lossy(&explored.get_output().stdout).into_owned();
    assert!(!stdout.contains("not checked") && !stdout.contains("not observed"), "{stdout}");
}
