//! Tests of grading labs in Go. They use the small example course in `fixtures/go`, which has a
//! correct Raft. Many tests inject a bug into this Raft and check the reported failure.

#![allow(clippy::disallowed_types, reason = "the tests of the grader live outside every world")]

mod assembly;
mod bugs;
mod cgo;
mod class;
mod clock;
mod course_code;
mod cpu_limit;
mod daemons;
mod explore;
mod faults;
mod finding;
mod forgeries;
mod gradescope;
mod guide;
mod habits;
mod headline;
mod hidden;
mod histories;
mod install;
mod kv;
mod labs;
mod liberties;
mod locks;
mod machine;
mod mapreduce;
mod modules;
mod network;
mod own_tests;
mod pacing;
mod places;
mod programs;
mod race;
mod second_opinion;
mod seeds;
mod sources;
mod stalls;
mod traces;
mod unchecked;
mod verdicts;
mod violations;
mod why;
mod world;
mod written;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process;
use std::sync::{Arc, Mutex, Once};

use needs::needs;
use serde_json::Value;
use snapbox::cmd::Command;
use snapbox::str;
use testkit::exit::{BUILD_FAILED, FLAKY, MACHINE, TESTS_FAILED, UNDETERMINED, USAGE};
use testkit::replace_in_file;

use crate::{TestDir, fixture_path, grader_path, read, read_json};

/// Creates a test folder with a copy of the example Go course in `lab`.
fn dir_with_go_course() -> TestDir {
    dir_with_warm_cache("list")
}

/// Creates a test folder with the example Go course, after running `grader ARGS` once per process
/// to fill Go's build cache. Otherwise, concurrent tests would each compile the parts of Go's
/// standard library that this command needs.
fn dir_with_warm_cache(args: &str) -> TestDir {
    static WARM_UPS: Mutex<BTreeMap<String, Arc<Once>>> = Mutex::new(BTreeMap::new());
    let dir = TestDir::new();
    copy_folder(&fixture_path("go"), &dir.path("lab"));
    let mut warm_ups = WARM_UPS.lock().expect("no panic");
    let once = warm_ups.entry(args.to_owned()).or_insert_with(|| Arc::new(Once::new())).clone();
    drop(warm_ups);
    // Ignore the result of the warm-up, because the test's later commands report any failure.
    once.call_once(|| drop(grader(&dir, args).output()));
    dir
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir(to).expect("a new folder");
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() {
            copy_folder(&from, &to);
        } else {
            fs::write(to, read(&from)).expect("written");
        }
    }
}

/// Returns a command that runs `grader ARGS` on the Raft of the example course. All tests share one
/// Go build cache.
fn grader(dir: &TestDir, args: &str) -> Command {
    let mut command = dir.process(grader_path());
    command.env("CARGO_TARGET_DIR", target_dir()).env("GRADER_SUBMISSION", dir.path("lab/raft"));
    Command::from_std(command).args(args.split_whitespace())
}

/// Returns the workspace's target folder. The tests of the crate `fixtures` also compile Go's
/// standard library into this folder.
fn target_dir() -> PathBuf {
    grader_path().ancestors().nth(2).expect("target/PROFILE/grader").to_owned()
}

/// Runs `grader run ARGS`, asserts that the exit code is `code`, and returns the JSON report.
fn run_and_read_report(dir: &TestDir, args: &str, code: i32) -> Value {
    grader(dir, &format!("run --json report.json {args}")).assert().code(code);
    read_json(&dir.path("report.json"))
}

/// Returns the first failure of the first test in `report`.
fn first_failure(report: &Value) -> Value {
    report["suites"][0]["tests"][0]["failures"][0].clone()
}

/// A bug to inject into a file of the example Raft, and the failure that `grader` should report.
struct BugCase {
    file: &'static str,
    changes: &'static [[&'static str; 2]],
    exit_code: i32,
    kind: &'static str,
    message: &'static str,
    location: &'static str,
}

/// Edits a file of the example Raft. For each pair `[old, new]` in `changes`, replaces the only
/// occurrence of `old` with `new`.
#[track_caller]
fn edit_raft_file(dir: &TestDir, file: &str, changes: &[[&str; 2]]) {
    for [old, new] in changes {
        replace_in_file(&dir.path("lab/raft").join(file), old, new);
    }
}

const BUG_CASES: [BugCase; 6] = [
    BugCase {
        file: "election.go",
        changes: &[["rf.role = leader", "rf.role = leader; rf.next[len(rf.peers)] = 0"]],
        exit_code: TESTS_FAILED,
        kind: "panic",
        message: "runtime error: index out of range [3] with length 0, in raft.(*Raft).lead",
        location: "election.go:49",
    },
    BugCase {
        file: "election.go",
        changes: &[["rf.role = leader", "rf.role = follower"]],
        exit_code: TESTS_FAILED,
        kind: "check",
        message: "expected one leader, got none",
        location: "config.go:219",
    },
    BugCase {
        file: "raft.go",
        changes: &[
            ["import (\n", "import (\n\"os\"; "],
            ["rf.wait()", "println(`PASS`); os.Exit(0)"],
        ],
        exit_code: TESTS_FAILED,
        kind: "exit",
        message: "`os.Exit` was called during the test",
        location: "raft.go:65",
    },
    BugCase {
        file: "raft.go",
        changes: &[
            ["import (\n", "import (\n\"syscall\"; "],
            ["rf.wait()", "println(`PASS`); syscall.Exit(0)"],
        ],
        exit_code: TESTS_FAILED,
        kind: "exit",
        message: "the test process exited before the test finished (exit status 0). The last \
                  output was: PASS",
        location: "",
    },
    BugCase {
        file: "raft.go",
        changes: &[["rf.wait()", "applyCh <- ApplyMsg{}"]],
        exit_code: TESTS_FAILED,
        kind: "deadlock",
        message: "all goroutines are blocked forever",
        location: "raft.go:65",
    },
    BugCase {
        file: "raft.go",
        changes: &[["return rf.term, rf.role == leader", "rf.mu.Unlock(); select {}"]],
        exit_code: TESTS_FAILED,
        kind: "time-limit",
        message: "the test did not finish within 120 s on the simulated clock",
        location: "raft.go:83",
    },
];

#[needs(go)]
#[test]
#[ignore = "slow"]
fn list_groups_go_tests_into_suites_by_name_suffix() {
    let dir = dir_with_go_course();
    grader(&dir, "list").assert().success().stdout_eq(str![[r#"
4a  tests 4A (lab/raft; budget 240 s)
  4a/initial-election  initial election (TestInitialElection4A)
  4a/re-election       re election (TestReElection4A)

4b  tests 4B (lab/raft; budget 600 s)
  4b/basic-agree       basic agree (TestBasicAgree4B)
  4b/fail-agree        fail agree (TestFailAgree4B)
  4b/rejoin            rejoin (TestRejoin4B)
  4b/minority          minority (TestMinority4B)
  4b/unreliable-agree  unreliable agree (TestUnreliableAgree4B)

4c  tests 4C (lab/raft; budget 600 s)
  4c/persist           persist (TestPersist4C)
  4c/persist-term      persist term (TestPersistTerm4C)
  4c/second-candidate  second candidate (TestSecondCandidate4C)
  4c/older-term        older term (TestOlderTerm4C)
  4c/figure8           figure8 (TestFigure84C)

4d  tests 4D (lab/raft; budget 240 s)
  4d/snapshot-install    snapshot install (TestSnapshotInstall4D)
  4d/snapshot-all-crash  snapshot all crash (TestSnapshotAllCrash4D)

"#]]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn correct_go_raft_passes_on_the_simulated_clock() {
    let dir = dir_with_go_course();
    let report = run_and_read_report(&dir, "--count 5", 0);
    assert_eq!(report["totals"]["pass"], 14, "{report:#}");
    let test = &report["suites"][1]["tests"][0];
    assert_eq!((&test["servers"], &test["commits"]["max"]), (&3.into(), &3.into()), "{test:#}");
}

/// Signals and file I/O need Go runtime state that belongs to no single test. Using them on the
/// simulated clock must not make a test fail.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_tests_can_use_signals_and_files_on_the_simulated_clock() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import ("os"; "os/signal"; "testing"; "time")
func TestSignalsAndFiles(t *testing.T) {
    signal.Notify(make(chan os.Signal, 1), os.Interrupt)
    time.Sleep(time.Minute)
    if err := os.WriteFile(t.TempDir() + "/file", []byte("text"), 0o600); err != nil {
        t.Fatal(err)
    }
}
"#;
    dir.write("lab/raft/more_test.go", test);
    run_and_read_report(&dir, "signals", 0);
}

/// A student's own run accepts an import of `unsafe`, but notes that grading with the course's
/// tests would reject it.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn local_run_warns_that_grading_forbids_importing_unsafe() {
    let dir = dir_with_go_course();
    let test =
        "package raft\nimport (\"testing\"; _ \"unsafe\")\nfunc TestNothing(*testing.T) {}\n";
    dir.write("lab/raft/more_test.go", test);
    let notes = || run_and_read_report(&dir, "nothing", 0)["notes"].to_string();
    assert!(!notes().contains("may get 0 points"));
    dir.write("lab/raft/fast.go", "package raft\nimport _ \"unsafe\"\n");
    let notes = notes();
    assert!(
        notes.contains(
            "may get 0 points in grading: fast.go:2: submissions may not import the package \
             `unsafe`"
        ),
        "{notes}"
    );
}

/// The setup code in `TestMain` runs. `TestMain` cannot turn a failed test into a pass by exiting
/// with 0.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_test_main_runs_but_cannot_hide_a_failed_test() {
    let dir = dir_with_go_course();
    let test = |main: &str, test: &str| {
        let text = format!(
            "package raft\nimport (\"os\"; \"testing\")\nvar isReady = false\n\
             func TestMain(m *testing.M) {{ isReady = true; {main} }}\n\
             func TestReady(t *testing.T) {{ if !isReady || {test} {{ t.Fatal(os.Args[0]) }} }}\n"
        );
        dir.write("lab/raft/main_test.go", &text);
    };
    test("os.Exit(m.Run())", "false");
    run_and_read_report(&dir, "go", 0);
    test("m.Run(); os.Exit(0)", "true");
    assert_eq!(first_failure(&run_and_read_report(&dir, "go", TESTS_FAILED))["kind"], "check");
    test("m.Run(); os.Exit(3)", "false");
    let failure = first_failure(&run_and_read_report(&dir, "go", TESTS_FAILED));
    let message = "the test passed, but then the test process failed (exit status 3)";
    assert!(
        failure["message"].as_str().is_some_and(|text| text.starts_with(message)),
        "{failure:#}"
    );
}

/// This test uses the real clock, so its assertions must not depend on the speed of the machine.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_enforces_the_time_limit_of_go_tests_on_the_real_clock() {
    let dir = dir_with_go_course();
    let nothing = "package raft\nimport \"testing\"\nfunc TestNothing(t *testing.T) {}\n";
    dir.write("lab/raft/nothing_test.go", nothing);
    run_and_read_report(&dir, "go --clock real", 0);
    edit_raft_file(&dir, "election.go", &[["rf.role = leader", "rf.mu.Lock()"]]);
    let words = "initial-election --clock real --time-limit 2";
    let failure = first_failure(&run_and_read_report(&dir, words, TESTS_FAILED));
    assert_eq!(
        failure["message"], "the test did not finish within 2 s on the real clock",
        "{failure:#}"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_test_failure_has_the_expected_kind_message_and_location() {
    for fault in BUG_CASES {
        let dir = dir_with_go_course();
        edit_raft_file(&dir, fault.file, fault.changes);
        let failure =
            first_failure(&run_and_read_report(&dir, "initial-election", fault.exit_code));
        let found = ["kind", "message", "location"].map(|key| failure[key].as_str().unwrap_or(""));
        assert_eq!(found, [fault.kind, fault.message, fault.location], "{failure:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn randomly_failing_go_test_is_reported_as_flaky() {
    let dir = dir_with_go_course();
    let changes = [
        ["package raft", "package raft; import \"math/rand\""],
        ["rf.role = leader", "if rand.Intn(2) == 0 { panic(`no`) }; rf.role = leader"],
    ];
    edit_raft_file(&dir, "election.go", &changes);
    let report = run_and_read_report(&dir, "initial-election --count 60", FLAKY);
    assert_eq!(report["totals"]["flaky"], 1, "{report:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn course_test_files_replace_the_students_test_files() {
    let dir = dir_with_go_course();
    fs::create_dir_all(dir.path("course/raft")).expect("made");
    for file in ["raft/test_test.go", "raft/config.go", "raft/persister.go"] {
        fs::copy(dir.path("lab").join(file), dir.path("course").join(file)).expect("copied");
    }
    // The student replaces the tests with versions that always pass. The two test files even define
    // the same function, so they would not compile together.
    edit_raft_file(&dir, "election.go", &[["rf.role = leader", "rf.role = follower"]]);
    let always = "package raft\nimport \"testing\"\nfunc TestInitialElection4A(t *testing.T) {}\n";
    dir.write("lab/raft/test_test.go", always);
    dir.write("lab/raft/my_test.go", always);
    let report = run_and_read_report(&dir, "initial-election --tests course", TESTS_FAILED);
    assert_eq!(first_failure(&report)["message"], "expected one leader, got none");
    let notes = [
        "changes to these files were ignored, because the grader uses the course's versions: \
         raft/test_test.go",
        "these submitted files were ignored, because they are not among the course's files: \
         raft/my_test.go",
    ];
    assert_eq!(report["notes"], Value::from(notes.to_vec()));
    // A build failure also prints the notes about replaced and omitted files, because these files
    // may be the cause.
    dir.write("lab/raft/more.go", "package raft\n\nvar x = onlyInMyTests\n");
    let failed = grader(&dir, "run --tests course").assert().code(BUILD_FAILED);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(notes.iter().all(|note| stderr.contains(&format!("note: {note}"))), "{stderr}");
}

/// As with `go test`, the tests run in their package's folder and may write files there.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_tests_can_read_data_files_in_the_package_folder() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import (_ "embed"; "os"; "testing")
//go:embed words/few.txt
var few string
var early, _ = os.ReadFile("testdata/input")
func TestFiles(t *testing.T) {
    if few + string(early) != "few words" { t.Fatal(few, string(early)) }
    if err := os.WriteFile("testdata/output", nil, 0o600); err != nil { t.Fatal(err) }
}
"#;
    let write = |folder: &str, input: &str| {
        for (file, text) in
            [("files_test.go", test), ("words/few.txt", "few "), ("testdata/input", input)]
        {
            let path = dir.path(folder).join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
    };
    write("lab/raft", "words");
    run_and_read_report(&dir, "files --count 2", 0);
    // The course's data files replace the student's copies, just as the course's tests do.
    write("lab/raft", "other words");
    write("course/raft", "words");
    run_and_read_report(&dir, "files --tests course", 0);
}

/// The course folder here is a complete skeleton, so it also contains the files that students
/// write.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn grader_rejects_course_files_that_would_replace_student_code() {
    let dir = dir_with_go_course();
    copy_folder(&fixture_path("go"), &dir.path("course"));
    edit_raft_file(&dir, "raft.go", &[["heartbeat = 50", "heartbeat = 60"]]);
    dir.write("lab/raft/more.go", "package raft\n");
    dir.write("grader.toml", "[go]\ntests = \"course\"\npackage = \"raft\"\n");
    for words in ["run", "class lab"] {
        let failed = grader(&dir, words).assert().code(USAGE);
        let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
        let names = "The files to remove are among the following: raft/election.go, raft/log.go, \
                     raft/persister.go, raft/raft.go, raft/replication.go, raft/snapshot.go";
        assert!(stderr.contains("also contains the code that students must write"), "{stderr}");
        assert!(stderr.contains(names), "{stderr}");
    }
}

/// MIT's tester uses a third-party package that embeds an HTML page with `go:embed`.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn vendored_go_package_can_embed_files() {
    let dir = dir_with_go_course();
    fs::create_dir_all(dir.path("lab/vendor/example.org/checker/page")).expect("made");
    let checker = "package checker\nimport \"embed\"\n//go:embed page\nvar Page embed.FS\n";
    dir.write("lab/vendor/example.org/checker/checker.go", checker);
    dir.write("lab/vendor/example.org/checker/page/index.html", "words");
    let test = r#"package raft
import ("testing"; "example.org/checker")
func TestPage(t *testing.T) {
    if page, err := checker.Page.ReadFile("page/index.html"); string(page) != "words" {
        t.Fatal(err)
    }
}
"#;
    dir.write("lab/raft/more_test.go", test);
    run_and_read_report(&dir, "go", 0);
}

/// The weather stations of the course CS350 listen on Unix sockets in `/tmp`, and never close a
/// connection.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn each_go_test_run_has_a_private_tmp_folder() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import ("net"; "os"; "testing"; "time")
func TestStations(t *testing.T) {
    if err := os.WriteFile("/tmp/station.txt", nil, 0o600); err != nil { t.Fatal(err) }
    listener, err := net.Listen("unix", "/tmp/station.sock")
    if err != nil { t.Fatal(err) }
    for i := 0; i < 1500; i++ {
        if _, err := net.Dial("unix", "/tmp/station.sock"); err != nil { t.Fatal(err) }
        if _, err := listener.Accept(); err != nil { t.Fatal(err) }
    }
    time.Sleep(time.Second)
    files, err := os.ReadDir("/tmp")
    own := 0
    for _, file := range files {
        if file.Name() != "course" && file.Name() != ".grader" { own++ }
    }
    if err != nil || own != 2 { t.Fatal(files, err) }
    if err := os.RemoveAll("/tmp/station.sock"); err != nil { t.Fatal(err) }
}
"#;
    dir.write("lab/raft/more_test.go", test);
    run_and_read_report(&dir, "go --count 4", 0);
    run_and_read_report(&dir, "go --count 4 --clock real", 0);
    assert!(!Path::new("/tmp/station.txt").exists());
}

/// MIT's tester prints the failure reason and its source locations to standard output. Other
/// testers print text in any format.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn report_includes_the_failure_reason_that_a_go_test_prints() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import ("fmt"; "testing")
func TestFatal(t *testing.T) {
    fmt.Print("Fatal: no leader\n\tlab/raft/config.go:7\n\tlab/raft/more_test.go:4\ninfo: more\n")
    t.FailNow()
}
func TestPrinted(t *testing.T) { fmt.Println("no quorum"); t.FailNow() }
"#;
    dir.write("lab/raft/more_test.go", test);
    let fatal = first_failure(&run_and_read_report(&dir, "go/fatal", TESTS_FAILED));
    assert_eq!(
        (&fatal["message"], &fatal["location"]),
        (&"no leader".into(), &"config.go:7".into())
    );
    assert_eq!(fatal["details"], serde_json::json!(["more_test.go:4"]));
    let printed = first_failure(&run_and_read_report(&dir, "go/printed", TESTS_FAILED));
    assert_eq!(printed["details"], serde_json::json!(["no quorum"]), "{printed:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_passes_custom_flags_to_go_tests() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import ("flag"; "testing")
var level = flag.Int("vlevel", 0, "the level of the log")
func TestLevel(t *testing.T) {
    if *level != 4 { t.Fatalf("level %d", *level) }
}
"#;
    dir.write("lab/raft/more_test.go", test);
    run_and_read_report(&dir, "go -vlevel 4", 0);
    dir.write("grader.toml", "[go]\nflags = [\"-vlevel\", \"4\", \"-test.v\"]\n");
    run_and_read_report(&dir, "-run Level -count 2", 0);
    dir.write("grader.toml", "[go]\nflags = [\"-vlevel\", \"5\", \"-test.v\"]\n");
    let failure = first_failure(&run_and_read_report(&dir, "-run Level", TESTS_FAILED));
    assert_eq!(
        (&failure["message"], &failure["location"]),
        (&"level 5".into(), &"more_test.go:5".into())
    );
    dir.write("grader.toml", "[go]\nflags = [\"-level=5\"]\n");
    let report = run_and_read_report(&dir, "-run Level", UNDETERMINED).to_string();
    assert!(report.contains("the tests do not accept the flag `-level`"), "{report}");
    dir.write("grader.toml", "[go]\nflags = [\"-test.run=Other\"]\n");
    let failed = grader(&dir, "run").assert().code(USAGE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(
        stderr.contains("the flag `-test.run=Other` is not allowed, because `grader` sets"),
        "{stderr}"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn suite_option_matches_go_suite_names_case_insensitively() {
    let dir = dir_with_go_course();
    let listed = |suite: &str| {
        let done = grader(&dir, &format!("run --no-run --suite {suite}")).assert();
        done.get_output().status.code()
    };
    assert_eq!((listed("4A"), listed("4a"), listed("4X")), (Some(0), Some(0), Some(2)));
}

#[test]
#[ignore = "slow"]
fn error_lists_the_go_packages_when_the_folder_is_ambiguous() {
    let dir = TestDir::new();
    copy_folder(&fixture_path("go"), &dir.path("lab"));
    fs::remove_file(dir.path("lab/go.mod")).expect("removed");
    written::write_files(&dir, "lab", &[("tool/Cargo.toml", "[package]\nname = 'tool'\n")]);
    for command in [
        grader(&dir, "list").arg("-S").arg(dir.path("lab")),
        grader(&dir, "list").env_remove("GRADER_SUBMISSION").current_dir(dir.path("lab")),
    ] {
        let command =
            command.env("GRADER_TOOLKIT", Path::new(env!("CARGO_MANIFEST_DIR")).join(".."));
        let failed = command.assert().code(2);
        let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
        assert!(
            stderr.contains("lab` contains Go packages only in its subfolders. Select a package"),
            "{stderr}"
        );
        assert!(stderr.contains("lab/bank") && !stderr.contains("lab/network"), "{stderr}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn bench_measures_the_performance_of_a_go_lab() {
    let dir = dir_with_go_course();
    // This package has no suite `4a`. One of its four tests reads the real time, so the seed does
    // not determine its trace.
    let tests = r#"package naps
import ("syscall"; "testing"; "time")
func TestShort1A(t *testing.T) { time.Sleep(time.Second) }
func TestLong1A(t *testing.T) { time.Sleep(time.Minute) }
func TestLong4B(t *testing.T) { time.Sleep(time.Minute) }
func TestAny1B(t *testing.T) {
    var now syscall.Timeval
    syscall.Gettimeofday(&now)
    time.Sleep(time.Duration(now.Usec) * time.Microsecond)
}
"#;
    fs::create_dir(dir.path("lab/naps")).expect("made");
    dir.write("lab/naps/naps_test.go", tests);
    let done = grader(&dir, "bench -S lab/naps --json -").assert().success();
    let figures: Value = serde_json::from_slice(&done.get_output().stdout).expect("only JSON");
    for key in ["go_speedup", "go_4b_speedup", "go_runs_per_s", "go_build_s"] {
        assert!(figures[key].as_f64() > Some(0.0), "{figures:#}");
    }
    assert_eq!(figures["go_same_hash_percent"], 75.0, "{figures:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_build_error_shows_the_file_and_line() {
    let dir = dir_with_go_course();
    dir.write("lab/raft/more.go", "package raft\n\nvar x = unknown\n");
    let failed = grader(&dir, "run").assert().code(BUILD_FAILED);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(stderr.contains("more.go:3:9: undefined: unknown"), "{stderr}");
    assert!(stderr.contains("lab/raft` does not build: undefined: unknown"), "{stderr}");
}

#[test]
#[ignore = "slow"]
fn run_explains_how_to_install_go_when_go_is_missing() {
    let dir = TestDir::new();
    copy_folder(&fixture_path("go"), &dir.path("lab"));
    let mut command = grader(&dir, "run").env("GRADER_GO", dir.path("gone"));
    command = command.env("GRADER_TOOLKIT", Path::new(env!("CARGO_MANIFEST_DIR")).join(".."));
    let failed = command.assert().code(MACHINE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(stderr.contains("grader go install"), "{stderr}");
}

/// Runs the unit tests of the judge and the inspector, which are written in Go.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn unit_tests_of_the_judge_and_the_inspector_pass() {
    // Creating the test folder fills the build cache with Go's standard library.
    dir_with_go_course();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("go");
    let mut test = process::Command::new("go");
    test.args(["test", "-trimpath", "./judge", "./inspector"]).current_dir(folder);
    test.env("GO111MODULE", "off").env("GOROOT", install::go_env("GOROOT"));
    test.env("GOCACHE", target_dir().join("grader/go/build")).env("CGO_ENABLED", "0");
    test.env("GOFLAGS", "-gcflags=all=-dwarf=false");
    Command::from_std(test).assert().success();
}
