//! Tests that a Go test sees the same environment under `grader` as under `go test`. Also checks
//! that the first line of a failure describes the problem.

use std::collections::BTreeMap;

use needs::needs;
use serde_json::Value;
use testkit::exit::CLASS_UNFINISHED;

use super::written::write_files;
use super::{BUILD_FAILED, TESTS_FAILED, USAGE, dir_with_go_course, grader, run_and_read_report};
use crate::class::normalized_summary;
use crate::{TestDir, read, read_json};

const GO_MOD: (&str, &str) = ("go.mod", "module lab\n\ngo 1.22\n");

/// Go tests, examples and fuzz targets. All of them pass under `go test`, unless their name
/// contains `Wrong` or `wrong`.
const TESTS_SOURCE: &str = r#"package world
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

const LAB_FILES: [(&str, &str); 5] = [
    GO_MOD,
    ("data/nodes", "3"),
    ("world/world_test.go", TESTS_SOURCE),
    ("world/testdata/fuzz/FuzzWrong/found", "go test fuzz v1\nint(13)\n"),
    (
        "world/slow_test.go",
        "//go:build slow\n\npackage world\nimport \"testing\"\n\
         func TestMain(m *testing.M) {}\nfunc TestSlow(t *testing.T) {}\n",
    ),
];

/// Returns all tests in `report`, keyed by test ID.
fn tests_by_id(report: &Value) -> BTreeMap<&str, &Value> {
    let suites = report["suites"].as_array().expect("suites");
    let tests = suites.iter().flat_map(|suite| suite["tests"].as_array().expect("tests"));
    tests.map(|test| (test["id"].as_str().expect("an id"), test)).collect()
}

/// Runs `grader` with `args`, asserts that the exit code is `code`, and returns stderr followed by
/// stdout.
fn run_for_output(dir: &TestDir, args: &str, code: i32) -> String {
    let finished = grader(dir, args).assert().code(code);
    let output = finished.get_output();
    String::from_utf8_lossy(&[&*output.stderr, &*output.stdout].concat()).into_owned()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn grader_behaves_like_go_test_on_simulated_and_real_clocks() {
    let dir = dir_with_go_course();
    write_files(&dir, "mine", &LAB_FILES);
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
        let report =
            run_and_read_report(&dir, &format!("-S mine/world --clock {clock}"), TESTS_FAILED);
        let line = |(id, test): (&str, &Value)| {
            let failure =
                ["kind", "location", "step", "message"].map(|key| &test["failures"][0][key]);
            let words = [id].into_iter().chain(failure.into_iter().filter_map(Value::as_str));
            words.collect::<Vec<_>>().join(" ")
        };
        let found: Vec<String> = tests_by_id(&report).into_iter().map(line).collect();
        assert_eq!(found, expected, "{settings} {clock}");
        assert!(report["notes"].to_string().contains("world/slow_test.go"), "{report:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn synctest_falls_back_to_the_real_clock_for_old_go_timers() {
    let dir = dir_with_go_course();
    let test = "package timers\nimport (\"testing\"; \"time\")\nfunc TestStale(t *testing.T) {\n\
                timer := time.NewTimer(0); time.Sleep(time.Millisecond)\n\
                if !timer.Stop() { <-timer.C }\n}\n";
    write_files(&dir, "mine", &[GO_MOD, ("timers/timers_test.go", test)]);
    dir.write("grader.toml", "[go]\nclock = 'synctest'\n");
    let run = || {
        let output = run_for_output(&dir, "run -S mine/timers --json report.json", 0);
        (output, read_json(&dir.path("report.json")))
    };
    // Only Go versions before 1.27 have the old timers. Since Go 1.27, every module uses the new
    // timers.
    if super::install::go_env("GOVERSION").as_str() < "go1.27" {
        let (output, report) = run();
        assert!(output.contains("pass  go/stale  1 run  on the real clock"), "{output}");
        assert!(
            report.to_string().contains("only if go.mod specifies Go 1.23 or later"),
            "{output}"
        );
        let test = tests_by_id(&report)["go/stale"];
        assert_eq!((&test["real_clock_runs"], &test["virtual_s"]), (&1.into(), &Value::Null));
        assert_eq!(report["totals"]["virtual_s"], 0.0);
        dir.write("mine/go.mod", "module lab\n\ngo 1.23\n");
    }
    let (output, report) = run();
    assert!(!output.contains("real clock"), "{output}");
    assert_eq!(report["totals"]["virtual_s"], 0.001);
}

/// The starter files that a course hands out for the two labs `echo` and `vote`.
const STARTER_FILES: [(&str, &str); 7] = [
    GO_MOD,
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
fn build_error_is_reported_once_for_all_tests_of_a_lab() {
    let dir = dir_with_go_course();
    write_files(&dir, "mine", &STARTER_FILES);
    dir.write("mine/echo/util.go", "package echo\n\nvar x = unknown\n");
    let words = "run -S mine --count 3 --html page.html --markdown page.md";
    let terminal = run_for_output(&dir, words, TESTS_FAILED);
    assert_eq!(terminal.matches("does not build").count(), 1, "{terminal}");
    assert!(terminal.contains("\n3 runs in "), "{terminal}");
    let page = read(&dir.path("page.html"));
    let page =
        page.split_once("<main").and_then(|(_, rest)| rest.split_once("</main>")).expect("main");
    for text in [&terminal, page.0, &read(&dir.path("page.md"))] {
        assert_eq!(text.matches("util.go:3:9: undefined: unknown").count(), 1, "{text}");
        assert!(text.contains("all 2 tests of this lab count as failed"), "{text}");
        assert!(!text.contains("replay") && !text.contains("check failed"), "{text}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn errors_explain_how_to_fix_problems_with_the_course_starter_files() {
    let dir = dir_with_go_course();
    write_files(&dir, "course", &STARTER_FILES);
    write_files(&dir, "class/ann", &STARTER_FILES);
    let refusal = run_for_output(&dir, "class class --tests course", USAGE);
    let files = "These files ask students to add code: echo/echo.go, vote/vote.go. Students may \
                 also change these files: echo/util.go\n";
    assert!(refusal.contains(files), "{refusal}");

    for file in ["echo/echo.go", "vote/vote.go"] {
        std::fs::remove_file(dir.path("course").join(file)).expect("removed");
    }
    dir.write("class/ann/echo/util.go", "package echo\n\nconst Debug = true\n");
    run_for_output(&dir, "class class --tests course --count 1", 0);
    let note = "|changes to these files were ignored, because the grader uses the course's \
                versions: echo/util.go\n";
    assert!(normalized_summary(&dir).contains(note), "{}", normalized_summary(&dir));

    // The note about replaced files must also appear if the submission does not build, because the
    // student needs it most then.
    dir.write("class/ann/echo/echo.go", "package echo\n\nfunc Mode() bool { return Debug }\n");
    for suites in ["echo", "echo,vote"] {
        dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
        std::fs::remove_dir_all(dir.path("class-grades")).expect("removed");
        run_for_output(&dir, &format!("class class {suites}"), CLASS_UNFINISHED);
        assert!(normalized_summary(&dir).contains(&note[1..]), "{}", normalized_summary(&dir));
    }

    let starter = "package echo\nimport \"syscall\"\nfunc Mode() int { return syscall.SHUT_WR }\n";
    dir.write("class/ann/echo/echo.go", starter);
    let words = "run -S class/ann/echo --tests course";
    let refusal = run_for_output(&dir, words, BUILD_FAILED);
    assert!(refusal.contains("`allow-unsafe = true` under [build]"), "{refusal}");
    dir.write("grader.toml", "[build]\nallow-unsafe = true\n");
    run_for_output(&dir, words, 0);
}
