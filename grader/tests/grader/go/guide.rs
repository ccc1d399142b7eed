//! Runs the commands in the students' part of the guide for Go in order, on a Raft that has the bug
//! from the guide.

use needs::needs;
use testkit::commands;

use super::{TESTS_FAILED, dir_with_go_course, edit_raft_file, grader};

/// The exit code of `grader replay` if the run does not reproduce the failure in the report.
const NOT_REPRODUCED: i32 = 121;

/// The buggy condition for granting a vote, which does not compare the logs. `FIXED_CONDITION` adds
/// the comparison.
const BUGGY_CONDITION: &str = "if args.Term == rf.term && free {";
const FIXED_CONDITION: &str = "if args.Term == rf.term && free && rf.isUpToDate(args) {";

/// The debug print statement that the guide adds to the `RequestVote` handler.
const DEBUG_PRINT: &str = r#"fmt.Println("my log:", rf.lastIndex(), "theirs:", args.LastLogIndex)"#;

/// Parts of the failure output that do not depend on the seed, the Go version or the processor.
const STABLE_FAILURE_OUTPUT: &[&str] = &[
    "4b/fail-agree: fail",
    "safety violated (",
    "the RequestVote handler",
    "later in the same run, check failed: apply error: server ",
];

/// Returns the part of the guide that is for students.
fn student_guide() -> &'static str {
    let page = testkit::manual_page("go.md");
    let (_, rest) = page.split_once("\n## Solve a lab\n").expect("a part for students");
    rest.split_once("\n## ").map_or(rest, |(part, _)| part)
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn commands_in_the_student_guide_produce_the_documented_output() {
    let guide = student_guide();
    assert!(
        [BUGGY_CONDITION, FIXED_CONDITION, DEBUG_PRINT].iter().all(|code| guide.contains(code))
    );
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "election.go", &[[FIXED_CONDITION, BUGGY_CONDITION]]);
    let (mut folder, mut has_seen_log) = (dir.path(""), false);
    for (command, shown) in commands(guide) {
        let words: Vec<&str> = command.split_whitespace().collect();
        let (codes, stable): (&[i32], &[&str]) = match words[..] {
            // Skip the commands that download or compile for a long time. Other tests cover them.
            ["grader", "go" | "doctor", ..] | [.., "--race"] => continue,
            ["cd", to] => {
                folder = dir.path(to);
                continue;
            }
            ["grader", "run", "4b", "--count", _] => (&[TESTS_FAILED], STABLE_FAILURE_OUTPUT),
            ["grader", "replay", "--log"] if !has_seen_log => {
                has_seen_log = true;
                (&[0], &["CANDIDATE in term ", "votes for "])
            }
            ["grader", "replay", "--log"] => {
                let import = ["package raft", "package raft; import \"fmt\""];
                edit_raft_file(
                    &dir,
                    "election.go",
                    &[import, [BUGGY_CONDITION, &format!("{DEBUG_PRINT}; {BUGGY_CONDITION}")]],
                );
                // After an edit, the same seed may violate a different property first.
                (&[0, NOT_REPRODUCED], &["[I] my log: "])
            }
            ["grader", "run", "--rerun-failed"] => {
                edit_raft_file(&dir, "election.go", &[[BUGGY_CONDITION, FIXED_CONDITION]]);
                (&[0], &[])
            }
            _ => (&[0], &[]),
        };
        // Use a few runs with a fixed seed, so that this test is quick and repeatable.
        let arguments = words[1..].join(" ").replace("--count 50", "--count 3 --seed 1");
        let arguments = arguments.replace("explore", "explore --runs 40 --seed 1");
        let typed = grader(&dir, &arguments).env_remove("GRADER_SUBMISSION").current_dir(&folder);
        let ended = typed.output().expect("grader starts");
        assert!(
            ended.status.code().is_some_and(|code| codes.contains(&code)),
            "{command}: {ended:?}"
        );
        let stdout = String::from_utf8_lossy(&ended.stdout);
        for line in shown.iter().chain(stable) {
            assert!(
                guide.contains(line) && stdout.contains(line),
                "{command}: no {line:?} in\n{stdout}"
            );
        }
    }
    assert!(folder.join("run.html").is_file());
}
