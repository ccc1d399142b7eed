//! A run with a seed is the same wherever its files lie, and by whichever route it is made.

use std::fs;
use std::os::unix::fs::symlink;

use needs::needs;
use serde_json::Value;

use super::written::write;
use super::{TESTS_FAILED, failure, grader, target};
use crate::{TestDir, read_json};

/// A test that prints all that could tell it where it is, in two processes. It fails in the end,
/// since reports have the hashes of failures.
const LOOKS_AROUND: &str = r#"package probe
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

const TESTS: [(&str, &str); 2] = [("probe_test.go", LOOKS_AROUND), ("data.txt", "")];
const OWN: (&str, &str) = ("probe.go", "package probe\n\nvar Mine int\n");
const MODULE: (&str, &str) = ("go.mod", "module a.org/course\n\ngo 1.22\n");
const CLUTTER: [(&str, &str); 3] =
    [("README.md", ""), ("probe.go~", ""), ("other/other.go", "package other\n")];

const ODD_NAME: &str =
    "Größe 2 – the lab that Annabelle handed in, with a name that goes on and on";

/// The trace hash in a report of that test.
fn hash_in(report: &Value) -> Value {
    let failure = failure(report);
    assert_eq!(failure["message"], "[a b c d e socket]", "{failure:#}");
    assert_eq!(failure["trace_hash"].as_str().map(str::len), Some(16), "{failure:#}");
    failure["trace_hash"].clone()
}

/// The trace hash of `grader run WORDS` on `folder`, with these variables.
fn hash(dir: &TestDir, folder: &str, words: &str, variables: &[(&str, &str)]) -> Value {
    let command = grader(dir, &format!("run --seed 1 --count 1 --json report.json {words}"));
    let variables = variables.iter().map(|(name, folder)| (name, dir.path(folder)));
    command.envs(variables).arg("-S").arg(dir.path(folder)).assert().code(TESTS_FAILED);
    hash_in(&read_json(&dir.path("report.json")))
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_run_is_the_same_in_every_folder_and_by_every_route() {
    let dir = TestDir::new();
    write(&dir, "a", &[&TESTS[..], &[OWN, MODULE]].concat());
    let expected = hash(&dir, "a", "", &[]);

    // Without the sandbox, /tmp is not mounted, and root keeps its id. This TMPDIR alone is too
    // long for the path of a socket.
    let (far, temp) = (format!("deep/{ODD_NAME}"), format!("{ODD_NAME}/temporary files"));
    write(&dir, &far, &[&TESTS[..], &[OWN, MODULE], &CLUTTER].concat());
    fs::create_dir_all(dir.path(&temp)).expect("made");
    symlink(target(), dir.path("cache")).expect("linked");
    let variables = [("TMPDIR", &*temp), ("HOME", ODD_NAME), ("CARGO_TARGET_DIR", "cache")];
    assert_eq!(hash(&dir, &far, "--sandbox off --jobs 1", &variables), expected);

    // The course has a module for each assignment.
    write(&dir, "course/hw1", &[&TESTS[..], &[MODULE]].concat());
    write(&dir, "class/ann/hw1", &[OWN, MODULE]);
    dir.write("grader.toml", "[go]\ntests = 'course'\ndisputes = 'simulated'\n");
    grader(&dir, "class class --seed 1 --count 1 --out out").assert().success();
    assert_eq!(hash_in(&read_json(&dir.path("out/reports/ann/report.json"))), expected);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_package_without_a_module_may_lie_in_any_folder() {
    let dir = TestDir::new();
    let hashes = ["a", ODD_NAME].map(|folder| {
        write(&dir, folder, &[&TESTS[..], &[OWN]].concat());
        hash(&dir, folder, "", &[])
    });
    assert_eq!(hashes[0], hashes[1]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_test_still_finds_the_labs_folder_by_its_name() {
    let dir = TestDir::new();
    let test = "package a\nimport (\"os\"; \"testing\")\nfunc TestData(t *testing.T) {\n\
                if _, err := os.Stat(\"../hw1/data.txt\"); err != nil { t.Fatal(err) }\n}\n";
    write(&dir, "hw1", &[MODULE, ("a_test.go", test), ("data.txt", "")]);
    grader(&dir, "run -S hw1 --count 1").assert().success();
}
