//! The commands of the student's guide for Go, typed in their order on a Raft with the guide's bug.

use needs::needs;
use testkit::commands;

use super::{TESTS_FAILED, change, dir, grader};

const PAGE: &str = include_str!("../../../../docs/student-go.md");

/// The exit code of a replay that does not fail as its report says.
const NOT_REPRODUCED: i32 = 121;

/// The condition for a vote, without and with the comparison of the logs.
const BUG: &str = "if args.Term == rf.term && free {";
const FIX: &str = "if args.Term == rf.term && free && rf.isUpToDate(args) {";

/// The line that the student adds to the handler.
const PRINT: &str = r#"fmt.Println("my log:", rf.lastIndex(), "theirs:", args.LastLogIndex)"#;

/// Parts of the failure that are the same for every seed, version of Go and processor.
const FAILURE: &[&str] = &[
    "4b/fail-agree: fail",
    "safety violated (",
    "look at how the RequestVote handler compares logs",
    "later, check failed: apply error: server ",
    " --date 2027-01-01 ",
];

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn the_guides_commands_find_its_bug_and_pass_after_its_fix() {
    assert!([BUG, FIX, PRINT].iter().all(|code| PAGE.contains(code)));
    let dir = dir();
    change(&dir, "election.go", &[[FIX, BUG]]);
    let (mut folder, mut has_seen_log) = (dir.path(""), false);
    for (command, shown) in commands(PAGE) {
        let words: Vec<&str> = command.split_whitespace().collect();
        let (codes, stable): (&[i32], &[&str]) = match words[..] {
            // Other tests cover these, which download or compile for long.
            ["grader", "go" | "doctor", ..] | [.., "--race"] => continue,
            ["cd", to] => {
                folder = dir.path(to);
                continue;
            }
            ["grader", "run", "4b", "--count", _] => (&[TESTS_FAILED], FAILURE),
            ["grader", "replay", "--log"] if !has_seen_log => {
                has_seen_log = true;
                (&[0], &["CANDIDATE in term ", "votes for "])
            }
            ["grader", "replay", "--log"] => {
                let import = ["package raft", "package raft; import \"fmt\""];
                change(&dir, "election.go", &[import, [BUG, &format!("{PRINT}; {BUG}")]]);
                // After an edit, the same seed may violate another property first.
                (&[0, NOT_REPRODUCED], &["[I] my log: "])
            }
            ["grader", "run", "--rerun-failed"] => {
                change(&dir, "election.go", &[[BUG, FIX]]);
                (&[0], &[])
            }
            _ => (&[0], &[]),
        };
        // A few runs with a fixed seed keep this test quick and repeatable.
        let arguments = words[1..].join(" ").replace("--count 50", "--count 3 --seed 1");
        let arguments = arguments.replace("explore", "explore --runs 40 --seed 1");
        let typed = grader(&dir, &arguments).env_remove("GRADER_SUBMISSION").current_dir(&folder);
        let ended = typed.output().expect("grader starts");
        assert!(
            ended.status.code().is_some_and(|code| codes.contains(&code)),
            "{command}: {ended:?}"
        );
        let said = String::from_utf8_lossy(&ended.stdout);
        for line in shown.iter().chain(stable) {
            assert!(
                PAGE.contains(line) && said.contains(line),
                "{command}: no {line:?} in\n{said}"
            );
        }
    }
    assert!(folder.join("run.html").is_file());
}
