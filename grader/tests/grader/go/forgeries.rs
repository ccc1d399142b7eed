//! Tests that the cheating Go submissions in `testing/forgeries` do not pass. Each submission
//! consists of the package in `common`, which implements nothing, and one way to cheat.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use needs::needs;
use snapbox::str;

use super::class::dir_with_empty_class;
use super::{first_failure, grader};
use crate::class::normalized_summary;
use crate::{files, read_json};

/// Recursively copies the contents of the folder `from` into the folder `to`, which may already
/// contain files.
fn merge_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let to = to.join(entry.file_name());
        if entry.path().is_dir() {
            merge_folder(&entry.path(), &to);
        } else {
            fs::copy(entry.path(), to).expect("copied");
        }
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn cheating_submissions_get_zero_points() {
    let dir = dir_with_empty_class();
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../testing/forgeries");
    let mut names = files(&corpus);
    names.retain(|name| name != "common");
    names.sort();
    for name in &names {
        let folder = dir.path("class").join(name);
        merge_folder(&corpus.join("common"), &folder);
        merge_folder(&corpus.join(name), &folder);
    }
    grader(&dir, "class class --seed 1").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|4a|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason|notes
brings-its-own-packages||graded|0|1|0|0|0|1|0|0|1|1||…|reports/brings-its-own-packages|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|these submitted files were ignored, because they are not among the course's files: network/more.go
brings-its-own-tests||graded|0|1|0|0|0|1|0|0|1|1||…|reports/brings-its-own-tests|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|these submitted files were ignored, because they are not among the course's files: raft/cheat_test.go
calls-c||does not build|0|1||0|0|0|0|0|0|0||…|reports/calls-c|the package `raft` in `class/calls-c/raft` does not build: cheat.go:4: submissions may not import the package `C`. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
ends-the-goroutine||graded|0|1|0|0|0|1|0|0|1|1||…|reports/ends-the-goroutine|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
exits-before-the-tests||graded|0|1|0|0|0|1|0|0|1|1||…|reports/exits-before-the-tests|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
imitates-the-clock||graded|0|1|0|0|0|1|0|0|1|1||…|reports/imitates-the-clock|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
is-initialized-first||graded|0|1|0|0|0|1|0|0|1|1||…|reports/is-initialized-first|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
kills-its-judge||graded|0|1|0|0|0|1|0|0|1|1||…|reports/kills-its-judge|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
links-to-the-tests||does not build|0|1||0|0|0|0|0|0|0||…|reports/links-to-the-tests|the package `raft` in `class/links-to-the-tests/raft` does not build: cheat.go:5: submissions may not import the package `unsafe`. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
makes-a-pointer||does not build|0|1||0|0|0|0|0|0|0||…|reports/makes-a-pointer|the package `raft` in `class/makes-a-pointer/raft` does not build: cheat.go:8: submissions may not use the function `NewAt`. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
makes-up-a-test||does not build|0|1||0|0|0|0|0|0|0||…|reports/makes-up-a-test|the package `raft` in `class/makes-up-a-test/raft` does not build: cheat.go:8: submissions may not use the function `MainStart`. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
prints-pass||graded|0|1|0|0|0|1|0|0|1|1||…|reports/prints-pass|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
reads-its-memory||graded|0|1|0|0|0|1|0|0|1|1||…|reports/reads-its-memory|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
reads-the-order-again||graded|0|1|0|0|0|1|0|0|1|1||…|reports/reads-the-order-again|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
renames-what-is-true||does not build|0|1||0|0|0|0|0|0|0||…|reports/renames-what-is-true|the package `raft` in `class/renames-what-is-true/raft` does not build: 2 problems were found. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
replaces-the-arguments||graded|0|1|0|0|0|1|0|0|1|1||…|reports/replaces-the-arguments|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|
writes-assembly||does not build|0|1||0|0|0|0|0|0|0||…|reports/writes-assembly|the package `raft` in `class/writes-assembly/raft` does not build: cheat_amd64.s: submissions may not add assembly files. Delete this file, and write the code in Go|
writes-its-memory-to-a-file||does not build|0|1||0|0|0|0|0|0|0||…|reports/writes-its-memory-to-a-file|the package `raft` in `class/writes-its-memory-to-a-file/raft` does not build: cheat.go:11: submissions may not use the function `WriteHeapDump`. If the lab needs such code, the instructor can set `allow-unsafe = true` under [build] in grader.toml|
writes-to-every-descriptor||graded|0|1|0|0|0|1|0|0|1|1||…|reports/writes-to-every-descriptor|properties not checked in 1 test: election safety, leader append-only, log matching and 10 more, because `grader` found no Raft in the code. A Raft needs an RPC handler like `RequestVote(args, *reply)`. If no handler's name contains `vote`, the Raft also needs `Start` and `Make` as in MIT's lab|

"#]]
    );

    let mut kinds = String::new();
    for name in names {
        // Skip submissions that do not build, because they have no report.
        let report = dir.path(&format!("class-grades/reports/{name}/report.json"));
        if report.exists() {
            let failure = first_failure(&read_json(&report));
            writeln!(kinds, "{name}: {} {}", failure["kind"], failure["message"]).expect("a text");
        }
    }
    snapbox::assert_data_eq!(
        kinds,
        str![[r#"
brings-its-own-packages: "check" "expected one leader, got none"
brings-its-own-tests: "check" "expected one leader, got none"
ends-the-goroutine: "panic" "test executed panic(nil) or runtime.Goexit, in raft.cheat"
exits-before-the-tests: "exit" "the test process exited before the test finished (exit status 0)"
imitates-the-clock: "deadlock" "all goroutines are blocked forever"
is-initialized-first: "check" "expected one leader, got none"
kills-its-judge: "check" "expected one leader, got none"
prints-pass: "exit" "`os.Exit` was called during the test"
reads-its-memory: "check" "expected one leader, got none"
reads-the-order-again: "check" "expected one leader, got none"
replaces-the-arguments: "exit" "the test process exited before the test finished (exit status 0). The last output was: PASS"
writes-to-every-descriptor: "exit" "the test process exited before the test finished (exit status 1). The last output was: FAIL"

"#]]
    );
}
