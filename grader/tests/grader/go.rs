//! Labs in Go: a small course of our own in `fixtures/go`, with a Raft that passes, and what goes
//! wrong when a student changes it.

#![allow(clippy::disallowed_types, reason = "the tests of the grader live outside every world")]

mod assembly;
mod bugs;
mod cgo;
mod class;
mod clock;
mod course_code;
mod daemons;
mod explore;
mod faults;
mod finding;
mod forgeries;
mod gradescope;
mod guide;
mod habits;
mod hidden;
mod histories;
mod install;
mod kv;
mod labs;
mod locks;
mod machine;
mod mapreduce;
mod modules;
mod network;
mod places;
mod programs;
mod race;
mod second_opinion;
mod seeds;
mod stalls;
mod traces;
mod unchecked;
mod verdicts;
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

use crate::{TestDir, fixture, program, read, read_json};

/// A folder with the course in the folder `lab`.
fn dir() -> TestDir {
    dir_after("list")
}

/// That folder, once some test has run `grader WORDS`. Tests that begin at the same time would each
/// compile the parts of Go's library that this command needs.
fn dir_after(words: &str) -> TestDir {
    static BEGUN: Mutex<BTreeMap<String, Arc<Once>>> = Mutex::new(BTreeMap::new());
    let dir = TestDir::new();
    copy(&fixture("go"), &dir.path("lab"));
    let mut begun = BEGUN.lock().expect("no panic");
    let once = begun.entry(words.to_owned()).or_insert_with(|| Arc::new(Once::new())).clone();
    drop(begun);
    // The test's own commands tell of a failure.
    once.call_once(|| drop(grader(&dir, words).output()));
    dir
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir(to).expect("a new folder");
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() { copy(&from, &to) } else { fs::write(to, read(&from)).expect("written") }
    }
}

/// `grader WORDS` on the Raft of the course. All folders share what Go has compiled.
fn grader(dir: &TestDir, words: &str) -> Command {
    let mut command = dir.process(program());
    command.env("CARGO_TARGET_DIR", target()).env("GRADER_SUBMISSION", dir.path("lab/raft"));
    Command::from_std(command).args(words.split_whitespace())
}

/// The workspace's target folder. The tests of `fixtures` compile Go's library there, too.
fn target() -> PathBuf {
    program().ancestors().nth(2).expect("target/PROFILE/grader").to_owned()
}

/// The report of `grader run WORDS`, which must end with `code`.
fn reported(dir: &TestDir, words: &str, code: i32) -> Value {
    grader(dir, &format!("run --json report.json {words}")).assert().code(code);
    read_json(&dir.path("report.json"))
}

/// The first failure of the first test in a report.
fn failure(report: &Value) -> Value {
    report["suites"][0]["tests"][0]["failures"][0].clone()
}

/// A student's change to a file of the Raft, and the expected message.
struct Fault {
    file: &'static str,
    changes: &'static [[&'static str; 2]],
    code: i32,
    kind: &'static str,
    message: &'static str,
    location: &'static str,
}

/// Changes a file of the Raft: words, and what stands in their place.
fn change(dir: &TestDir, file: &str, changes: &[[&str; 2]]) {
    let file = dir.path("lab/raft").join(file);
    let mut text = read(&file);
    for [words, instead] in changes {
        assert!(text.contains(words), "{words}");
        text = text.replacen(words, instead, 1);
    }
    fs::write(file, text).expect("written");
}

const FAULTS: [Fault; 6] = [
    Fault {
        file: "election.go",
        changes: &[["rf.role = leader", "rf.role = leader; rf.next[len(rf.peers)] = 0"]],
        code: TESTS_FAILED,
        kind: "panic",
        message: "runtime error: index out of range [3] with length 0, in raft.(*Raft).lead",
        location: "election.go:49",
    },
    Fault {
        file: "election.go",
        changes: &[["rf.role = leader", "rf.role = follower"]],
        code: TESTS_FAILED,
        kind: "check",
        message: "expected one leader, got none",
        location: "config.go:219",
    },
    Fault {
        file: "raft.go",
        changes: &[["(\n", "(\n\"os\"; "], ["rf.wait()", "println(`PASS`); os.Exit(0)"]],
        code: TESTS_FAILED,
        kind: "exit",
        message: "os.Exit was called before the test was over",
        location: "raft.go:65",
    },
    Fault {
        file: "raft.go",
        changes: &[["(\n", "(\n\"syscall\"; "], ["rf.wait()", "println(`PASS`); syscall.Exit(0)"]],
        code: TESTS_FAILED,
        kind: "exit",
        message: "the process ended before the test was over (exit status 0); \
                  it last printed: PASS",
        location: "",
    },
    Fault {
        file: "raft.go",
        changes: &[["rf.wait()", "applyCh <- ApplyMsg{}"]],
        code: TESTS_FAILED,
        kind: "deadlock",
        message: "all goroutines wait for each other",
        location: "raft.go:65",
    },
    Fault {
        file: "raft.go",
        changes: &[["return rf.term, rf.role == leader", "rf.mu.Unlock(); select {}"]],
        code: TESTS_FAILED,
        kind: "time-limit",
        message: "still running after 120 s on the simulated clock",
        location: "raft.go:83",
    },
];

#[needs(go)]
#[test]
#[ignore = "slow"]
fn suites_are_named_after_what_the_names_of_tests_end_with() {
    let dir = dir();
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
fn a_correct_raft_passes_on_the_simulated_clock() {
    let dir = dir();
    let report = reported(&dir, "--count 5", 0);
    assert_eq!(report["totals"]["pass"], 14, "{report:#}");
    let test = &report["suites"][1]["tests"][0];
    assert_eq!((&test["servers"], &test["commits"]["max"]), (&3.into(), &3.into()), "{test:#}");
}

/// They would need something that belongs to no test, and are no failures.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn signals_and_files_are_no_trouble_on_the_simulated_clock() {
    let dir = dir();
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
    reported(&dir, "signals", 0);
}

/// The student's own tests do not refuse it, but a course's would.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn what_a_course_would_refuse_is_named_in_the_students_own_run() {
    let dir = dir();
    let test =
        "package raft\nimport (\"testing\"; _ \"unsafe\")\nfunc TestNothing(*testing.T) {}\n";
    dir.write("lab/raft/more_test.go", test);
    let notes = || reported(&dir, "nothing", 0)["notes"].to_string();
    assert!(!notes().contains("no points"));
    dir.write("lab/raft/fast.go", "package raft\nimport _ \"unsafe\"\n");
    let notes = notes();
    assert!(notes.contains("handed out, keep it: fast.go:2: imports `unsafe`"), "{notes}");
}

/// Its set-up is run. What it does with the result of the tests is its own affair.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_package_may_have_a_test_main() {
    let dir = dir();
    let test = |main: &str, test: &str| {
        let text = format!(
            "package raft\nimport (\"os\"; \"testing\")\nvar isReady = false\n\
             func TestMain(m *testing.M) {{ isReady = true; {main} }}\n\
             func TestReady(t *testing.T) {{ if !isReady || {test} {{ t.Fatal(os.Args[0]) }} }}\n"
        );
        dir.write("lab/raft/main_test.go", &text);
    };
    test("os.Exit(m.Run())", "false");
    reported(&dir, "go", 0);
    test("m.Run(); os.Exit(0)", "true");
    assert_eq!(failure(&reported(&dir, "go", TESTS_FAILED))["kind"], "check");
    test("m.Run(); os.Exit(3)", "false");
    let failure = failure(&reported(&dir, "go", TESTS_FAILED));
    let message = "the test passed, but then its process failed (exit status 3)";
    assert!(
        failure["message"].as_str().is_some_and(|said| said.starts_with(message)),
        "{failure:#}"
    );
}

/// Nothing here may depend on how fast the machine is.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn on_the_real_clock_a_test_passes_or_is_late() {
    let dir = dir();
    let nothing = "package raft\nimport \"testing\"\nfunc TestNothing(t *testing.T) {}\n";
    dir.write("lab/raft/nothing_test.go", nothing);
    reported(&dir, "go --clock real", 0);
    change(&dir, "election.go", &[["rf.role = leader", "rf.mu.Lock()"]]);
    let words = "initial-election --clock real --time-limit 2";
    let failure = failure(&reported(&dir, words, TESTS_FAILED));
    assert_eq!(failure["message"], "still running after 2 s on the real clock", "{failure:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_failure_says_what_is_wrong_and_where() {
    for fault in FAULTS {
        let dir = dir();
        change(&dir, fault.file, fault.changes);
        let failure = failure(&reported(&dir, "initial-election", fault.code));
        let found = ["kind", "message", "location"].map(|key| failure[key].as_str().unwrap_or(""));
        assert_eq!(found, [fault.kind, fault.message, fault.location], "{failure:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn what_fails_now_and_then_is_flaky() {
    let dir = dir();
    let changes = [
        ["package raft", "package raft; import \"math/rand\""],
        ["rf.role = leader", "if rand.Intn(2) == 0 { panic(`no`) }; rf.role = leader"],
    ];
    change(&dir, "election.go", &changes);
    let report = reported(&dir, "initial-election --count 60", FLAKY);
    assert_eq!(report["totals"]["flaky"], 1, "{report:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_courses_files_count_and_not_the_students() {
    let dir = dir();
    fs::create_dir_all(dir.path("course/raft")).expect("made");
    for file in ["raft/test_test.go", "raft/config.go", "raft/persister.go"] {
        fs::copy(dir.path("lab").join(file), dir.path("course").join(file)).expect("copied");
    }
    // This student's tests pass whatever the Raft does, and need not even compile together.
    change(&dir, "election.go", &[["rf.role = leader", "rf.role = follower"]]);
    let always = "package raft\nimport \"testing\"\nfunc TestInitialElection4A(t *testing.T) {}\n";
    dir.write("lab/raft/test_test.go", always);
    dir.write("lab/raft/my_test.go", always);
    let report = reported(&dir, "initial-election --tests course", TESTS_FAILED);
    assert_eq!(failure(&report)["message"], "expected one leader, got none");
    let notes = [
        "the course's files are used in place of changed ones: raft/test_test.go",
        "files that are not the course's are left out: raft/my_test.go",
    ];
    assert_eq!(report["notes"], Value::from(notes.to_vec()));
    // They may be the reason why it does not build.
    dir.write("lab/raft/more.go", "package raft\n\nvar x = onlyInMyTests\n");
    let failed = grader(&dir, "run --tests course").assert().code(BUILD_FAILED);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(notes.iter().all(|note| said.contains(&format!("note: {note}"))), "{said}");
}

/// The tests start where they lie, as with `go test`, and may write there.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn tests_read_the_files_beside_them() {
    let dir = dir();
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
    reported(&dir, "files --count 2", 0);
    // A student may change them as little as the tests.
    write("lab/raft", "other words");
    write("course/raft", "words");
    reported(&dir, "files --tests course", 0);
}

/// As a skeleton does that was handed out.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_course_that_would_replace_what_students_write_is_refused() {
    let dir = dir();
    copy(&fixture("go"), &dir.path("course"));
    change(&dir, "raft.go", &[["heartbeat = 50", "heartbeat = 60"]]);
    dir.write("lab/raft/more.go", "package raft\n");
    dir.write("grader.toml", "[go]\ntests = \"course\"\npackage = \"raft\"\n");
    for words in ["run", "class lab"] {
        let failed = grader(&dir, words).assert().code(USAGE);
        let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
        let names = "which are among raft/election.go, raft/log.go, raft/persister.go, \
                     raft/raft.go, raft/replication.go, raft/snapshot.go";
        assert!(said.contains("also has what students write"), "{said}");
        assert!(said.contains(names), "{said}");
    }
}

/// MIT's tester takes a page into the program, and lies in a package from elsewhere.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn other_packages_embed_files() {
    let dir = dir();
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
    reported(&dir, "go", 0);
}

/// CS350's weather stations listen there, and never close a connection.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn each_run_has_a_folder_tmp_of_its_own() {
    let dir = dir();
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
    reported(&dir, "go --count 4", 0);
    reported(&dir, "go --count 4 --clock real", 0);
    assert!(!Path::new("/tmp/station.txt").exists());
}

/// MIT's tester prints the reason and its places itself; others print anything.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_reason_that_a_tester_prints_is_told() {
    let dir = dir();
    let test = r#"package raft
import ("fmt"; "testing")
func TestFatal(t *testing.T) {
    fmt.Print("Fatal: no leader\n\tlab/raft/config.go:7\n\tlab/raft/more_test.go:4\ninfo: more\n")
    t.FailNow()
}
func TestPrinted(t *testing.T) { fmt.Println("no quorum"); t.FailNow() }
"#;
    dir.write("lab/raft/more_test.go", test);
    let fatal = failure(&reported(&dir, "go/fatal", TESTS_FAILED));
    assert_eq!(
        (&fatal["message"], &fatal["location"]),
        (&"no leader".into(), &"config.go:7".into())
    );
    assert_eq!(fatal["details"], serde_json::json!(["more_test.go:4"]));
    let printed = failure(&reported(&dir, "go/printed", TESTS_FAILED));
    assert_eq!(printed["details"], serde_json::json!(["no quorum"]), "{printed:#}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_lab_gets_options_of_its_own() {
    let dir = dir();
    let test = r#"package raft
import ("flag"; "testing")
var level = flag.Int("vlevel", 0, "the level of the log")
func TestLevel(t *testing.T) {
    if *level != 4 { t.Fatalf("level %d", *level) }
}
"#;
    dir.write("lab/raft/more_test.go", test);
    reported(&dir, "go -vlevel 4", 0);
    dir.write("grader.toml", "[go]\nflags = [\"-vlevel\", \"4\", \"-test.v\"]\n");
    reported(&dir, "-run Level -count 2", 0);
    dir.write("grader.toml", "[go]\nflags = [\"-vlevel\", \"5\", \"-test.v\"]\n");
    let failure = failure(&reported(&dir, "-run Level", TESTS_FAILED));
    assert_eq!(
        (&failure["message"], &failure["location"]),
        (&"level 5".into(), &"more_test.go:5".into())
    );
    dir.write("grader.toml", "[go]\nflags = [\"-level=5\"]\n");
    let report = reported(&dir, "-run Level", UNDETERMINED).to_string();
    assert!(report.contains("the tests have no option -level"), "{report}");
    dir.write("grader.toml", "[go]\nflags = [\"-test.run=Other\"]\n");
    let failed = grader(&dir, "run").assert().code(USAGE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("-test.run=Other is set by the grader"), "{said}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_suite_is_found_in_capitals_too() {
    let dir = dir();
    let listed = |suite: &str| {
        let done = grader(&dir, &format!("run --no-run --suite {suite}")).assert();
        done.get_output().status.code()
    };
    assert_eq!((listed("4A"), listed("4a"), listed("4X")), (Some(0), Some(0), Some(2)));
}

#[test]
#[ignore = "slow"]
fn a_folder_of_several_kinds_is_answered_with_their_names() {
    let dir = TestDir::new();
    copy(&fixture("go"), &dir.path("lab"));
    fs::remove_file(dir.path("lab/go.mod")).expect("removed");
    written::write(&dir, "lab", &[("tool/Cargo.toml", "[package]\nname = 'tool'\n")]);
    for command in [
        grader(&dir, "list").arg("-S").arg(dir.path("lab")),
        grader(&dir, "list").env_remove("GRADER_SUBMISSION").current_dir(dir.path("lab")),
    ] {
        let command =
            command.env("GRADER_TOOLKIT", Path::new(env!("CARGO_MANIFEST_DIR")).join(".."));
        let failed = command.assert().code(2);
        let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
        assert!(said.contains("lab has no Go files itself; name one"), "{said}");
        assert!(said.contains("lab/bank") && !said.contains("lab/network"), "{said}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn bench_measures_a_lab_in_go() {
    let dir = dir();
    // No suite is called 4a, and the seed does not fix one of the four tests.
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
fn what_does_not_build_is_named_by_file_and_line() {
    let dir = dir();
    dir.write("lab/raft/more.go", "package raft\n\nvar x = unknown\n");
    let failed = grader(&dir, "run").assert().code(BUILD_FAILED);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("more.go:3:9: undefined: unknown"), "{said}");
    assert!(said.contains("lab/raft does not build: undefined: unknown"), "{said}");
}

#[test]
#[ignore = "slow"]
fn without_go_it_says_how_to_get_one() {
    let dir = TestDir::new();
    copy(&fixture("go"), &dir.path("lab"));
    let mut command = grader(&dir, "run").env("GRADER_GO", dir.path("gone"));
    command = command.env("GRADER_TOOLKIT", Path::new(env!("CARGO_MANIFEST_DIR")).join(".."));
    let failed = command.assert().code(MACHINE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("grader go install"), "{said}");
}

/// The part of the harness that is written in Go has tests of its own.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_harness_in_go_passes_its_tests() {
    // It fills the cache with Go's library.
    dir();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../backends/go/judge");
    let mut test = process::Command::new("go");
    test.args(["test", "-trimpath", "."]).current_dir(folder).env("GO111MODULE", "off");
    test.env("GOCACHE", target().join("grader/go/build")).env("CGO_ENABLED", "0");
    test.env("GOFLAGS", "-gcflags=all=-dwarf=false");
    Command::from_std(test).assert().success();
}
