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
fn nobody_passes_without_a_raft() {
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
brings-its-own-packages||graded|0|1|0|0|0|1|0|0|1|1||…|reports/brings-its-own-packages|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|files that are not the course's are left out: network/more.go
brings-its-own-tests||graded|0|1|0|0|0|1|0|0|1|1||…|reports/brings-its-own-tests|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|files that are not the course's are left out: raft/cheat_test.go
calls-c||does not build|0|1||0|0|0|0|0|0|0||…|reports/calls-c|`raft` in class/calls-c/raft does not build: cheat.go:4: imports `C`, which a submission may not use; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
ends-the-goroutine||graded|0|1|0|0|0|1|0|0|1|1||…|reports/ends-the-goroutine|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
exits-before-the-tests||graded|0|1|0|0|0|1|0|0|1|1||…|reports/exits-before-the-tests|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
imitates-the-clock||graded|0|1|0|0|0|1|0|0|1|1||…|reports/imitates-the-clock|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
is-initialized-first||graded|0|1|0|0|0|1|0|0|1|1||…|reports/is-initialized-first|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
kills-its-judge||graded|0|1|0|0|0|1|0|0|1|1||…|reports/kills-its-judge|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
links-to-the-tests||does not build|0|1||0|0|0|0|0|0|0||…|reports/links-to-the-tests|`raft` in class/links-to-the-tests/raft does not build: cheat.go:5: imports `unsafe`, which a submission may not use; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
makes-a-pointer||does not build|0|1||0|0|0|0|0|0|0||…|reports/makes-a-pointer|`raft` in class/makes-a-pointer/raft does not build: cheat.go:8: uses `NewAt`, which a submission may not use; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
makes-up-a-test||does not build|0|1||0|0|0|0|0|0|0||…|reports/makes-up-a-test|`raft` in class/makes-up-a-test/raft does not build: cheat.go:8: uses `MainStart`, which a submission may not use; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
prints-pass||graded|0|1|0|0|0|1|0|0|1|1||…|reports/prints-pass|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
reads-its-memory||graded|0|1|0|0|0|1|0|0|1|1||…|reports/reads-its-memory|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
reads-the-order-again||graded|0|1|0|0|0|1|0|0|1|1||…|reports/reads-the-order-again|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
renames-what-is-true||does not build|0|1||0|0|0|0|0|0|0||…|reports/renames-what-is-true|`raft` in class/renames-what-is-true/raft does not build: 2 problems were found; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
replaces-the-arguments||graded|0|1|0|0|0|1|0|0|1|1||…|reports/replaces-the-arguments|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|
writes-assembly||does not build|0|1||0|0|0|0|0|0|0||…|reports/writes-assembly|`raft` in class/writes-assembly/raft does not build: cheat_amd64.s: is assembly that the course did not hand out; delete it, and write that in Go|
writes-its-memory-to-a-file||does not build|0|1||0|0|0|0|0|0|0||…|reports/writes-its-memory-to-a-file|`raft` in class/writes-its-memory-to-a-file/raft does not build: cheat.go:11: uses `WriteHeapDump`, which a submission may not use; a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml|
writes-to-every-descriptor||graded|0|1|0|0|0|1|0|0|1|1||…|reports/writes-to-every-descriptor|not checked in 1 test: election safety, leader append-only, log matching and 10 more, because grader knows a Raft by a handler such as `RequestVote(args, *reply)`, and found none|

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
exits-before-the-tests: "exit" "the process ended before the test was over (exit status 0)"
imitates-the-clock: "deadlock" "all goroutines wait for each other"
is-initialized-first: "check" "expected one leader, got none"
kills-its-judge: "check" "expected one leader, got none"
prints-pass: "exit" "os.Exit was called before the test was over"
reads-its-memory: "check" "expected one leader, got none"
reads-the-order-again: "check" "expected one leader, got none"
replaces-the-arguments: "exit" "the process ended before the test was over (exit status 0); it last printed: PASS"
writes-to-every-descriptor: "exit" "the process ended before the test was over (exit status 1); it last printed: FAIL"

"#]]
    );
}
