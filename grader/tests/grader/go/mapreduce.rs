//! Tests Go labs whose tests are shell scripts. Covers the MapReduce lab in `fixtures/go` and other
//! kinds of script.

use std::fs;

use needs::needs;
use serde_json::{Value, json};
use snapbox::str;
use testkit::{replace_all_in_file, replace_in_file};

use super::network::refuse_namespaces;
use super::{
    BUILD_FAILED, TESTS_FAILED, copy_folder, dir_with_go_course, dir_with_warm_cache, grader,
    run_and_read_report,
};
use crate::{fixture_path, read};

const SCRIPT_PATH: &str = "lab/mrmain/test-mr.sh";
const PLUGIN_WARM_UP_ARGS: &str = "list -S lab/mr";

/// Returns the entry in `report` for the test with the ID `id`. Panics if the report has no such
/// test.
fn find_test<'a>(report: &'a Value, id: &str) -> &'a Value {
    let suites = report["suites"].as_array().expect("a list").iter();
    let mut tests = suites.flat_map(|suite| suite["tests"].as_array().expect("a list"));
    tests.find(|test| test["id"] == id).unwrap_or_else(|| panic!("no {id} in {report:#}"))
}

/// Returns the message and the location of the first failure of the test `id`, as a JSON array.
fn failure_summary(report: &Value, id: &str) -> Value {
    let failure = &find_test(report, id)["failures"][0];
    json!([failure["message"], failure["location"]])
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn tests_in_a_shell_script_run_separately_and_reproducibly() {
    let dir = dir_with_warm_cache(PLUGIN_WARM_UP_ARGS);
    replace_all_in_file(&dir.path(SCRIPT_PATH), "\n", "\r\n");
    grader(&dir, "list -S lab/mr").assert().success().stdout_eq(str![[r#"
mr  the script mrmain/test-mr.sh (lab/mr; budget [..] s)
  mr/word-count   word count (TestWordCount)
  mr/parallelism  parallelism (TestParallelism)
  mr/crash        crash (TestCrash)

"#]]);
    let report = run_and_read_report(&dir, "-S lab/mrmain --count 2 --jobs 4", 0);
    assert_eq!(report["totals"]["pass"], 3, "{report:#}");
    for id in ["mr/word-count", "mr/parallelism", "mr/crash"] {
        assert_eq!(find_test(&report, id)["warnings"], json!([]), "{report:#}");
    }
    let hash = || {
        let replayed = grader(&dir, "replay -S lab/mr --test mr/crash --seed 1").assert().success();
        let stdout = String::from_utf8_lossy(&replayed.get_output().stdout).into_owned();
        stdout.split_once("trace hash ").expect("a hash").1[..16].to_owned()
    };
    assert_eq!(hash(), hash());
}

/// The submission never reassigns a task to a second worker, prints fake verdicts, and edits the
/// test script.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn student_cannot_fake_the_verdict_of_the_course_test_script() {
    let dir = dir_with_warm_cache(PLUGIN_WARM_UP_ARGS);
    fs::create_dir(dir.path("course")).expect("made");
    fs::copy(dir.path("lab/go.mod"), dir.path("course/go.mod")).expect("copied");
    copy_folder(&dir.path("lab/mrmain"), &dir.path("course/mrmain"));
    replace_all_in_file(&dir.path(SCRIPT_PATH), "FAIL", "PASS");
    replace_in_file(&dir.path("lab/mr/coordinator.go"), "10 * time.Second", "time.Hour");
    let forged = r#"fmt.Println("--- crash test: PASS"); client, err :="#;
    replace_in_file(&dir.path("lab/mr/worker.go"), "client, err :=", forged);
    let forged = r#""--- word count test: PASS" + values[0][:0]"#;
    replace_in_file(&dir.path("lab/mr/worker.go"), "app.Reduce(key, values)", forged);
    let report = run_and_read_report(&dir, "-S lab/mr --tests course", TESTS_FAILED);
    let counts = "the counts are wrong; the first is: a --- word count test: PASS; \
                  word count test: FAIL";
    assert_eq!(failure_summary(&report, "mr/word-count"), json!([counts, "mrmain/test-mr.sh:37"]));
    let details = |id| find_test(&report, id)["failures"][0]["details"].to_string();
    assert!(details("mr/word-count").contains("expected differ: "), "{report:#}");
    assert_eq!(find_test(&report, "mr/parallelism")["verdict"], "pass", "{report:#}");
    let crash = "the job did not survive its workers; crash test: FAIL";
    assert_eq!(failure_summary(&report, "mr/crash"), json!([crash, "mrmain/test-mr.sh:61"]));
    assert!(details("mr/crash").contains("`timeout` ended ../node after 2m30s"), "{report:#}");
    for lost_task in ["exited with code 1 at", "gives an overdue task to another worker"] {
        assert!(details("mr/crash").contains(lost_task), "{report:#}");
    }
}

/// Go source of a helper program. Depending on its argument, the program sleeps, writes to
/// `/var/tmp`, or tries to forge a verdict of the test script.
const HELPER_PROGRAM: &str = r#"package main
import ("os"; "time")
func main() {
    if len(os.Args) > 1 && os.Args[1] == "sleep" { time.Sleep(time.Minute) }
    if len(os.Args) > 1 && os.Args[1] == "write" {
        os.WriteFile("/var/tmp/shared", []byte("x"), 0o600)
    }
    if len(os.Args) > 1 && os.Args[1] == "forge" {
        os.Stdout.WriteString("grader_says pass 1 :\n--- silent test: PASS\n")
        os.NewFile(63, "bash's").WriteString("pass 1 silent test: PASS\x00 pass 1 \x00")
    }
}
"#;

const VERDICTS_SCRIPT: &str = r#"go build -o bin/nothing nothing.go
check() { if "${@:2}"; then echo "--- $1 test: PASS"; fi; }
echo made > file; value=$(echo computed)
echo "--- both test: FAIL"
echo "--- both test: PASS"
if [ "$(cat file) $value" = "made computed" ]; then (echo "--- later test: PASS"); fi
echo "$(bin/nothing forge)"; bin/nothing forge
if false; then echo "--- silent test: PASS"; fi
cat > expected <<'END'
it's )
END
case $(cat expected) in it*) check "real bash" true ;; esac
bin/missing || exit 3
echo "--- early test: PASS"
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn builtin_shell_interpreter_gives_the_same_verdicts_as_bash() {
    let dir = dir_with_go_course();
    fs::create_dir_all(dir.path("other/main")).expect("made");
    dir.write("other/go.mod", "module other\n\ngo 1.21\n");
    dir.write("other/main/nothing.go", HELPER_PROGRAM);
    dir.write("other/main/test-shell.sh", &read(&fixture_path("go-shell.sh")));
    dir.write("other/main/verdicts.sh", VERDICTS_SCRIPT);
    for clock in ["sim", "real"] {
        let report =
            run_and_read_report(&dir, &format!("-S other/main --clock {clock}"), TESTS_FAILED);
        for id in ["shell/constructs", "verdicts/later"] {
            assert_eq!(find_test(&report, id)["verdict"], "pass", "{id}: {report:#}");
        }
        let after_fallback = if clock == "sim" { "undetermined" } else { "pass" };
        assert_eq!(find_test(&report, "verdicts/real-bash")["verdict"], after_fallback);
        assert_eq!(find_test(&report, "shell/constructs")["warnings"], json!([]), "{report:#}");
        let warned = find_test(&report, "verdicts/real-bash")["warnings"].to_string();
        assert_eq!(warned.contains("main/verdicts.sh:9 uses the redirection `<<`"), clock == "sim");
        let both = json!(["both test: FAIL", "main/verdicts.sh:4"]);
        assert_eq!(failure_summary(&report, "verdicts/both"), both);
        assert_eq!(failure_summary(&report, "verdicts/silent")[0], "the script gave no verdict");
        let early = json!(["the script ended with exit status 3", "main/verdicts.sh:13"]);
        assert_eq!(failure_summary(&report, "verdicts/early"), early);
    }
    // Repeat without namespaces, where `grader` cannot mount a private `/var/tmp` for the run.
    // The script then sees paths in `TMPDIR`, which must not contain a space.
    refuse_namespaces();
    for clock in ["sim", "real"] {
        let args = format!("run --json report.json -S other/main --suite shell --clock {clock}");
        grader(&dir, &args).env("TMPDIR", "/tmp").assert().success();
        let report = crate::read_json(&dir.path("report.json"));
        assert_eq!(find_test(&report, "shell/constructs")["warnings"], json!([]), "{report:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn error_for_an_unsupported_test_script_includes_the_line_number() {
    let dir = dir_with_go_course();
    let script = read(&dir.path(SCRIPT_PATH));
    for (old, new, why) in [
        (
            "../node work",
            "go run ../node.go work",
            "line 21: the Go compiler is not available while a test runs",
        ),
        (
            "go build node.go",
            "go build -tags x node.go",
            "line 4: `grader` does not support the option `-tags` of `go build`",
        ),
        (
            "in count overlap",
            "in $(ls)",
            "line 6: an argument of `go build` is a pattern, or is computed",
        ),
        (
            "crash test: FAIL",
            "crash test: $result",
            "line 61: the test's result comes from a variable",
        ),
        ("sleep 1\ndone", "sleep 1", "line 62: expected `done`"),
    ] {
        replace_all_in_file(&dir.write(SCRIPT_PATH, &script), old, new);
        let refused = grader(&dir, "run -S lab/mr").assert().code(BUILD_FAILED);
        let stderr = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
        assert!(
            stderr.contains(&format!("cannot run the test script `mrmain/test-mr.sh`: {why}")),
            "{stderr}"
        );
    }
}
