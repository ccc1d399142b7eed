//! Tests that a seeded Go run does not depend on the location of its files, or on the `grader`
//! command that starts it.

use std::fs;
use std::os::unix::fs::symlink;

use needs::needs;
use serde_json::Value;

use super::written::write_files;
use super::{TESTS_FAILED, first_failure, grader, target_dir};
use crate::{TestDir, read_json};

/// A Go test that prints everything that could reveal its location, in both a parent and a child
/// process. The test fails on purpose, because reports contain trace hashes only for failures.
const LOCATION_PROBE_TEST: &str = r#"package probe
import ("fmt"; "net"; "os"; "os/exec"; "path/filepath"; "runtime"; "runtime/debug"; "testing")
func must[T any](value T, err error) T {
    if err != nil { panic(err) }
    return value
}
func TestMain(m *testing.M) {
    _, source, _, _ := runtime.Caller(0)
    built, _ := debug.ReadBuildInfo()
    fmt.Println(os.Args, source, built, &Mine, os.Getuid(), os.Getpid(), os.Getenv("PATH"))
    fmt.Println(must(os.Getwd()), must(filepath.EvalSymlinks(must(os.Executable()))))
    if os.Getenv("IS_CHILD") == "" { m.Run() }
}
func TestAround(t *testing.T) {
    fmt.Println(must(filepath.Glob("*.txt")), must(os.ReadDir("/var/tmp")))
    child := exec.Command(os.Args[0], must(os.Getwd()))
    child.Env = append(os.Environ(), "IS_CHILD=1")
    fmt.Printf("%s", must(child.Output()))
    if id := must(exec.Command("id", "-u").Output()); string(id) != fmt.Sprintln(os.Getuid()) {
        t.Fatal("a script would look for the socket of another user")
    }
    must(0, os.Chdir(t.TempDir()))
    must(exec.Command("touch", must(os.Getwd())+"/a", "b", "c", "d", "e").Output())
    fmt.Println(must(net.Listen("unix", must(os.Getwd())+"/socket")).Addr())
    t.Fatal(must(must(os.Open(".")).Readdirnames(0)))
}
"#;

const TEST_FILES: [(&str, &str); 2] = [("probe_test.go", LOCATION_PROBE_TEST), ("data.txt", "")];
const STUDENT_FILE: (&str, &str) = ("probe.go", "package probe\n\nvar Mine int\n");
const GO_MOD: (&str, &str) = ("go.mod", "module a.org/course\n\ngo 1.22\n");
const UNRELATED_FILES: [(&str, &str); 3] =
    [("README.md", ""), ("probe.go~", ""), ("other/other.go", "package other\n")];

const LONG_FOLDER_NAME: &str =
    "Größe 2 – the lab that Annabelle handed in, with a name that goes on and on";

/// Checks that `report` contains the expected failure of `LOCATION_PROBE_TEST`, and returns the
/// trace hash of that failure.
fn trace_hash_in(report: &Value) -> Value {
    let failure = first_failure(report);
    assert_eq!(failure["message"], "[a b c d e socket]", "{failure:#}");
    assert_eq!(failure["trace_hash"].as_str().map(str::len), Some(16), "{failure:#}");
    failure["trace_hash"].clone()
}

/// Runs `grader run` with `args` on the submission in `folder`, and returns the trace hash. Each
/// entry of `variables` sets an environment variable to a path inside `dir`.
fn run_for_trace_hash(
    dir: &TestDir,
    folder: &str,
    args: &str,
    variables: &[(&str, &str)],
) -> Value {
    let command = grader(dir, &format!("run --seed 1 --count 1 --json report.json {args}"));
    let variables = variables.iter().map(|(name, folder)| (name, dir.path(folder)));
    command.envs(variables).arg("-S").arg(dir.path(folder)).assert().code(TESTS_FAILED);
    trace_hash_in(&read_json(&dir.path("report.json")))
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn trace_hash_does_not_depend_on_the_folder_or_the_grader_command() {
    let dir = TestDir::new();
    write_files(&dir, "a", &[&TEST_FILES[..], &[STUDENT_FILE, GO_MOD]].concat());
    let expected = run_for_trace_hash(&dir, "a", "", &[]);

    // Without the sandbox, `/tmp` is not mounted and root keeps its user ID. The `TMPDIR` used here
    // is longer than the maximum path of a Unix socket.
    let (far, temp) =
        (format!("deep/{LONG_FOLDER_NAME}"), format!("{LONG_FOLDER_NAME}/temporary files"));
    write_files(&dir, &far, &[&TEST_FILES[..], &[STUDENT_FILE, GO_MOD], &UNRELATED_FILES].concat());
    fs::create_dir_all(dir.path(&temp)).expect("made");
    symlink(target_dir(), dir.path("cache")).expect("linked");
    let variables = [("TMPDIR", &*temp), ("HOME", LONG_FOLDER_NAME), ("CARGO_TARGET_DIR", "cache")];
    assert_eq!(run_for_trace_hash(&dir, &far, "--sandbox off --jobs 1", &variables), expected);

    // Run the same test through `grader class`, for a course that has one Go module per assignment.
    write_files(&dir, "course/hw1", &[&TEST_FILES[..], &[GO_MOD]].concat());
    write_files(&dir, "class/ann/hw1", &[STUDENT_FILE, GO_MOD]);
    dir.write("grader.toml", "[go]\ntests = 'course'\ndisputes = 'simulated'\n");
    grader(&dir, "class class --seed 1 --count 1 --out out").assert().success();
    assert_eq!(trace_hash_in(&read_json(&dir.path("out/reports/ann/report.json"))), expected);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn trace_hash_of_a_package_without_go_mod_does_not_depend_on_the_folder() {
    let dir = TestDir::new();
    let hashes = ["a", LONG_FOLDER_NAME].map(|folder| {
        write_files(&dir, folder, &[&TEST_FILES[..], &[STUDENT_FILE]].concat());
        run_for_trace_hash(&dir, folder, "", &[])
    });
    assert_eq!(hashes[0], hashes[1]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_test_can_open_a_file_through_the_name_of_the_lab_folder() {
    let dir = TestDir::new();
    let test = "package a\nimport (\"os\"; \"testing\")\nfunc TestData(t *testing.T) {\n\
                if _, err := os.Stat(\"../hw1/data.txt\"); err != nil { t.Fatal(err) }\n}\n";
    write_files(&dir, "hw1", &[GO_MOD, ("a_test.go", test), ("data.txt", "")]);
    grader(&dir, "run -S hw1 --count 1").assert().success();
}
