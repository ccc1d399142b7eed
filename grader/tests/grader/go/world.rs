//! A test finds what `go test` shows it, and the first line of its failure says what is wrong.

use std::collections::BTreeMap;

use needs::needs;
use serde_json::Value;
use testkit::exit::CLASS_UNFINISHED;

use super::written::write;
use super::{BUILD_FAILED, TESTS_FAILED, USAGE, dir, grader, reported};
use crate::class::summary;
use crate::{TestDir, read, read_json};

const MODULE: (&str, &str) = ("go.mod", "module lab\n\ngo 1.22\n");

/// All of this passes under `go test`, except for what has `Wrong` in its name.
const TESTS: &str = r#"package world
import ("fmt"; "io"; "log"; "os"; "path/filepath"; "runtime"; "strings"; "testing"; "time")
func TestWrongExit(t *testing.T) {
    log.SetOutput(io.Discard)
    log.Fatalf("wrong value, wanted:\n%v\ngot\n%v\n", strings.Repeat("a", 50), "b")
}
func Example_wrong() {
    fmt.Println(2)
    // Output: 1
}
func FuzzWrong(f *testing.F) {
    f.Add(1)
    f.Fuzz(func(t *testing.T, n int) { if n == 13 { t.Fatal("unlucky") } })
}
func FuzzRight(f *testing.F) { f.Add(1); f.Fuzz(func(*testing.T, int) {}) }
func Example_right() {
    fmt.Println("b\na")
    // Unordered output:
    // a
    // b
}
func Example_notRun() { panic(1) }
func TestLogin(t *testing.T) {
    if os.Getenv("USER") == "" || !strings.HasSuffix(os.Args[0], ".test") { t.Fatal(os.Args) }
    for _, folder := range []string{"$HOME", "$PWD/testdata"} {
        if err := os.WriteFile(os.ExpandEnv(folder+"/a"), nil, 0o600); err != nil { t.Fatal(err) }
    }
}
func TestCaller(t *testing.T) {
    _, here, _, _ := runtime.Caller(0)
    t.Chdir("/")
    top := filepath.Dir(filepath.Dir(here))
    if _, err := os.Stat(filepath.Join(top, "data", "nodes")); err != nil { t.Fatal(err) }
}
func TestDeadline(t *testing.T) {
    end, ok := t.Deadline()
    if left := time.Until(end); !ok || left <= 0 || left > 2*time.Minute { t.Fatal(end) }
}
func TestSubtest(t *testing.T) { t.Run("a", func(t *testing.T) { t.Parallel() }) }
"#;

const FILES: [(&str, &str); 5] = [
    MODULE,
    ("data/nodes", "3"),
    ("world/world_test.go", TESTS),
    ("world/testdata/fuzz/FuzzWrong/found", "go test fuzz v1\nint(13)\n"),
    (
        "world/slow_test.go",
        "//go:build slow\n\npackage world\nimport \"testing\"\n\
         func TestMain(m *testing.M) {}\nfunc TestSlow(t *testing.T) {}\n",
    ),
];

/// The tests of a report by their ids.
fn tests(report: &Value) -> BTreeMap<&str, &Value> {
    let suites = report["suites"].as_array().expect("suites");
    let tests = suites.iter().flat_map(|suite| suite["tests"].as_array().expect("tests"));
    tests.map(|test| (test["id"].as_str().expect("an id"), test)).collect()
}

/// Standard error and output of `grader WORDS`, which must end with `code`.
fn said(dir: &TestDir, words: &str, code: i32) -> String {
    let done = grader(dir, words).assert().code(code);
    let output = done.get_output();
    String::from_utf8_lossy(&[&*output.stderr, &*output.stdout].concat()).into_owned()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn every_clock_shows_the_world_of_go_test() {
    let dir = dir();
    write(&dir, "mine", &FILES);
    let expected = [
        "go/caller",
        "go/deadline",
        "go/example_right",
        r#"go/example_wrong check world_test.go:7 the example printed "2", expected "1""#,
        "go/fuzz-right",
        "go/fuzz-wrong check world_test.go:13 subtest found unlucky",
        "go/login",
        "go/subtest",
        &format!(
            "go/wrong-exit check world_test.go:5 wrong value, wanted: {}… got b",
            "a".repeat(40)
        ),
    ];
    for (settings, clock) in [("", "sim"), ("", "real"), ("clock = 'synctest'", "sim")] {
        dir.write("grader.toml", &format!("[go]\n{settings}\n"));
        let report = reported(&dir, &format!("-S mine/world --clock {clock}"), TESTS_FAILED);
        let line = |(id, test): (&str, &Value)| {
            let failure =
                ["kind", "location", "step", "message"].map(|it| &test["failures"][0][it]);
            let words = [id].into_iter().chain(failure.into_iter().filter_map(Value::as_str));
            words.collect::<Vec<_>>().join(" ")
        };
        let found: Vec<String> = tests(&report).into_iter().map(line).collect();
        assert_eq!(found, expected, "{settings} {clock}");
        assert!(report["notes"].to_string().contains("world/slow_test.go"), "{report:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn old_timers_go_to_the_real_clock_and_their_time_is_not_simulated() {
    let dir = dir();
    let test = "package timers\nimport (\"testing\"; \"time\")\nfunc TestStale(t *testing.T) {\n\
                timer := time.NewTimer(0); time.Sleep(time.Millisecond)\n\
                if !timer.Stop() { <-timer.C }\n}\n";
    write(&dir, "mine", &[MODULE, ("timers/timers_test.go", test)]);
    dir.write("grader.toml", "[go]\nclock = 'synctest'\n");
    let run = || {
        let said = said(&dir, "run -S mine/timers --json report.json", 0);
        (said, read_json(&dir.path("report.json")))
    };
    // Since Go 1.27, every module has the new timers.
    if super::install::go_env("GOVERSION").as_str() < "go1.27" {
        let (said, report) = run();
        assert!(said.contains("pass  go/stale 1 of 1 (on the real clock)"), "{said}");
        assert!(report.to_string().contains("go.mod before 1.23"), "{said}");
        let test = tests(&report)["go/stale"];
        assert_eq!((&test["real_clock_runs"], &test["virtual_s"]), (&1.into(), &Value::Null));
        assert_eq!(report["totals"]["virtual_s"], 0.0);
        dir.write("mine/go.mod", "module lab\n\ngo 1.23\n");
    }
    let (said, report) = run();
    assert!(!said.contains("real clock"), "{said}");
    assert_eq!(report["totals"]["virtual_s"], 0.001);
}

/// A hand-out of two labs.
const HANDED_OUT: [(&str, &str); 7] = [
    MODULE,
    ("echo/echo.go", "package echo\n\nfunc Mode() int { return 0 } // Your code here.\n"),
    ("echo/util.go", "package echo\n"),
    ("echo/disk.go", "// We will use the original of this file.\npackage echo\n"),
    (
        "echo/echo_test.go",
        "package echo\nimport \"testing\"\n\
         func TestOn1A(t *testing.T) { Mode() }\nfunc TestOff1B(t *testing.T) { Mode() }\n",
    ),
    ("vote/vote.go", "package vote\n\nfunc Votes() {} // TODO\n"),
    ("vote/vote_test.go", "package vote\nimport \"testing\"\nfunc TestA(*testing.T) { Votes() }\n"),
];

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_build_error_is_one_failure_of_its_lab() {
    let dir = dir();
    write(&dir, "mine", &HANDED_OUT);
    dir.write("mine/echo/util.go", "package echo\n\nvar x = unknown\n");
    let words = "run -S mine --count 3 --html page.html --markdown page.md";
    let terminal = said(&dir, words, TESTS_FAILED);
    // One is the line of progress.
    assert_eq!(terminal.matches("does not build").count(), 2, "{terminal}");
    assert!(terminal.contains("\n3 runs in "), "{terminal}");
    let page = read(&dir.path("page.html"));
    let page = page.split_once("<main").and_then(|(_, it)| it.split_once("</main>")).expect("main");
    for text in [&terminal, page.0, &read(&dir.path("page.md"))] {
        assert_eq!(text.matches("util.go:3:9: undefined: unknown").count(), 1, "{text}");
        assert!(text.contains("its 2 tests fail without a run"), "{text}");
        assert!(!text.contains("replay") && !text.contains("check failed"), "{text}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_course_is_told_what_to_do_about_its_hand_out() {
    let dir = dir();
    write(&dir, "course", &HANDED_OUT);
    write(&dir, "class/ann", &HANDED_OUT);
    let refusal = said(&dir, "class class --tests course", USAGE);
    let files = "These ask for code: echo/echo.go, vote/vote.go. Students may also change \
                 echo/util.go\n";
    assert!(refusal.contains(files), "{refusal}");

    for file in ["echo/echo.go", "vote/vote.go"] {
        std::fs::remove_file(dir.path("course").join(file)).expect("removed");
    }
    dir.write("class/ann/echo/util.go", "package echo\n\nconst Debug = true\n");
    said(&dir, "class class --tests course --count 1", 0);
    let note = "|the course's files are used in place of changed ones: echo/util.go\n";
    assert!(summary(&dir).contains(note), "{}", summary(&dir));

    // It matters most where the submission no longer builds.
    dir.write("class/ann/echo/echo.go", "package echo\n\nfunc Mode() bool { return Debug }\n");
    for suites in ["echo", "echo,vote"] {
        dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
        std::fs::remove_dir_all(dir.path("class-grades")).expect("removed");
        said(&dir, &format!("class class {suites}"), CLASS_UNFINISHED);
        assert!(summary(&dir).contains(&note[1..]), "{}", summary(&dir));
    }

    let starter = "package echo\nimport \"syscall\"\nfunc Mode() int { return syscall.SHUT_WR }\n";
    dir.write("class/ann/echo/echo.go", starter);
    let words = "run -S class/ann/echo --tests course";
    let refusal = said(&dir, words, BUILD_FAILED);
    assert!(refusal.contains("`allow-unsafe = true` below [build]"), "{refusal}");
    dir.write("grader.toml", "[build]\nallow-unsafe = true\n");
    said(&dir, words, 0);
}
