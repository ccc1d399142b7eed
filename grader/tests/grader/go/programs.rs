//! Tests that Go tests find the lab's executables at the paths where a Makefile would have put
//! them.

use needs::needs;

use super::written::write_files;
use super::{TESTS_FAILED, USAGE, dir_with_go_course, first_failure, grader, run_and_read_report};

const TESTS_SOURCE: &str = r#"package test
import ("fmt"; "os"; "os/exec"; "path/filepath"; "testing")
func starts(t *testing.T, command *exec.Cmd) {
	if out, err := command.CombinedOutput(); string(out) != "ready\n" { t.Fatal(err) }
}
func TestRenamed(t *testing.T) { starts(t, exec.Command("_bin/other-name")) }
func TestLiteral(t *testing.T) { starts(t, exec.Command("_bin/EchoExec")) }
func TestAnyFolder(t *testing.T) { starts(t, exec.CommandContext(t.Context(), "made/EchoExec")) }
func TestJoined(t *testing.T) { starts(t, exec.Command(filepath.Join("..", "bin", "EchoExec"))) }
func TestFormatted(t *testing.T) { starts(t, exec.Command(fmt.Sprintf("./build/%s", "EchoExec"))) }
func TestInstalled(t *testing.T) { starts(t, exec.Command("EchoExec")) }
func TestDataOfThatName(t *testing.T) {
	if text, err := os.ReadFile("testdata/EchoExec"); string(text) != "data" { t.Fatal(err) }
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_tests_find_built_executables_at_the_expected_paths() {
    let dir = dir_with_go_course();
    let files = [
        ("go.mod", "module store\n\ngo 1.24\n"),
        ("cmd/EchoExec/main.go", "package main\nfunc main() { println(\"ready\") }\n"),
        ("test/start_test.go", TESTS_SOURCE),
        ("test/testdata/EchoExec", "data"),
        ("test/_bin/EchoExec", "\x7fELF from an earlier `make test`"),
    ];
    write_files(&dir, "store", &files);
    let report = run_and_read_report(&dir, "-S store", TESTS_FAILED);
    assert_eq!(report["totals"]["pass"], 6, "{report:#}");
    let why = first_failure(&report)["details"][0].to_string();
    assert!(why.contains("does not run Makefiles") && why.contains(" _bin/EchoExec"), "{why}");

    // With `--tests`, `grader` rejects this folder layout as a usage error instead of giving the
    // student 0 points.
    write_files(&dir, "course", &[files[0], files[2]]);
    grader(&dir, "run -S store --tests course --gradescope results.json").assert().code(USAGE);
    assert!(!dir.path("results.json").exists());
}
