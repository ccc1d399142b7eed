//! Tests Go labs that depend on other modules, and Go tests that use relative paths into the
//! course's folders.

use std::fs;
use std::io::Write;
use std::process;

use needs::needs;
use snapbox::cmd::Command;
use testkit::replace_in_file;
use zip::write::SimpleFileOptions;

use super::gradescope::{install_autograder_from, run_autograder};
use super::written::write_files;
use super::{
    BUILD_FAILED, MACHINE, TESTS_FAILED, USAGE, dir_with_go_course, grader, run_and_read_report,
};
use crate::{TestDir, read};

const GO_MOD_WITH_VCLOCK: &str = "module lab\n\ngo 1.21\n\nrequire example.org/vclock v1.0.0\n";

/// Publishes the fixture's `vclock` module in the folder `proxy`, which acts as a Go module proxy.
/// Also makes the lab require the published module.
fn publish_vclock_module(dir: &TestDir) {
    let source = |file: &str| read(&dir.path("lab/modules/vclock").join(file));
    let metadata = [("v1.0.0.info", r#"{"Version":"v1.0.0"}"#), ("v1.0.0.mod", &source("go.mod"))];
    write_files(dir, "proxy/example.org/vclock/@v", &metadata);
    let file = fs::File::create(dir.path("proxy/example.org/vclock/@v/v1.0.0.zip"));
    let mut zip = zip::ZipWriter::new(file.expect("a file"));
    for name in ["go.mod", "vclock.go"] {
        let path = format!("example.org/vclock@v1.0.0/{name}");
        zip.start_file(path, SimpleFileOptions::default()).expect("begun");
        zip.write_all(source(name).as_bytes()).expect("written");
    }
    zip.finish().expect("written");
    dir.write("lab/go.mod", GO_MOD_WITH_VCLOCK);
    let mut go = process::Command::new("go");
    go.args(["mod", "download", "example.org/vclock"]).current_dir(dir.path("lab"));
    with_proxy(Command::from_std(go), dir, "proxy", "author").assert().success();
}

/// Configures `command` to download Go modules only from the folder `proxy`, and to use the folder
/// `cache` as its module cache.
fn with_proxy(command: Command, dir: &TestDir, proxy: &str, cache: &str) -> Command {
    command
        .env("GOPROXY", format!("file://{}", dir.path(proxy).display()))
        .env("GOMODCACHE", dir.path(cache))
        .envs([("GOSUMDB", "off"), ("GOFLAGS", "-modcacherw"), ("GOENV", "off")])
}

/// Runs `grader` with `args` and with the folder `proxy` as the Go module proxy. Asserts that the
/// exit code is `code`, and returns stderr.
fn run_for_stderr(dir: &TestDir, args: &str, proxy: &str, code: i32) -> String {
    let finished = with_proxy(grader(dir, args), dir, proxy, "cache").assert().code(code);
    String::from_utf8_lossy(&finished.get_output().stderr).into_owned()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn lab_can_depend_on_a_go_module_in_a_local_folder() {
    let dir = dir_with_go_course();
    run_and_read_report(&dir, "-S lab/causal", 0);
    // After the module's source changes, `grader` must not reuse the cached executable.
    let file = "lab/modules/vclock/vclock.go";
    replace_in_file(&dir.path(file), "return false", "return true");
    run_and_read_report(&dir, "-S lab/causal", TESTS_FAILED);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn required_go_modules_are_verified_and_downloaded_only_once() {
    let dir = dir_with_go_course();
    publish_vclock_module(&dir);
    let offline = run_for_stderr(&dir, "run -S lab/causal", "nowhere", MACHINE);
    assert!(offline.contains("run `go mod download` in "), "{offline}");
    let sums = read(&dir.path("lab/go.sum"));
    let other = format!("example.org/vclock v1.0.0 h1:{}=\n", "A".repeat(43));
    dir.write("lab/go.sum", &(other + sums.lines().nth(1).expect("a line") + "\n"));
    let wrong = run_for_stderr(&dir, "run -S lab/causal", "proxy", BUILD_FAILED);
    assert!(wrong.contains("checksum mismatch"), "{wrong}");
    dir.write("lab/go.sum", &sums);
    run_for_stderr(&dir, "run -S lab/causal", "proxy", 0);
    dir.write("lab/causal/more.go", "package causal\n");
    run_for_stderr(&dir, "run -S lab/causal", "nowhere", 0);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn autograder_uses_only_the_go_modules_that_the_course_requires() {
    let dir = dir_with_go_course();
    publish_vclock_module(&dir);
    let copy = |from: &str, to: &str, file: &str| {
        write_files(&dir, to, &[(file, &read(&dir.path(from).join(file)))]);
    };
    copy("lab", "course", "go.mod");
    copy("lab", "course", "causal/causal_test.go");
    dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
    let unchecked = run_for_stderr(&dir, "go gradescope", "proxy", USAGE);
    assert!(unchecked.contains("missing go.sum entry"), "{unchecked}");
    copy("lab", "course", "go.sum");
    install_autograder_from(
        &dir,
        with_proxy(grader(&dir, "go gradescope"), &dir, "proxy", "cache"),
    );
    fs::remove_dir_all(dir.path("proxy")).expect("removed");

    // The student submits two copies of the module. The build would fail if `grader` used either
    // copy.
    let mine = "autograder/submission";
    let student_go_mod = format!(
        "{GO_MOD_WITH_VCLOCK}toolchain go1.99.0\nreplace example.org/vclock => ./mine\n\
         require example.org/other v1.0.0\n"
    );
    let files = [
        ("go.mod", &*student_go_mod),
        ("mine/go.mod", "module example.org/vclock\n"),
        ("mine/vclock.go", "package vclock\n"),
        ("vendor/example.org/vclock/vclock.go", "package vclock\n"),
    ];
    write_files(&dir, mine, &files);
    copy("lab", mine, "causal/causal.go");
    let (ended, results) = run_autograder(&dir);
    assert_eq!(results["score"], 1.0, "{ended:?} {results}");
    write_files(
        &dir,
        mine,
        &[("causal/more.go", "package causal\nimport _ \"example.org/other\"\n")],
    );
    let refused = run_for_stderr(&dir, &format!("run -S {mine}"), "nowhere", BUILD_FAILED);
    assert!(refused.contains("only the modules that the course's go.mod requires"), "{refused}");
}

/// A Go test that finds data files and programs through relative paths, as MIT's tests do. The test
/// also checks that a reset timer delivers no stale value, which depends on the Go version in
/// `go.mod`.
const RELATIVE_PATHS_TEST: &str = r#"package lab
import ("os"; "os/exec"; "strings"; "testing"; "time")
func TestWay(t *testing.T) {
    if here, _ := os.Getwd(); !strings.HasSuffix(here, "/src/lab") { t.Fatal(here) }
    beside, _ := os.ReadFile("../../data/more.txt")
    out, err := exec.Command("../main/show", "../main/book.txt").Output()
    if string(out) + string(beside) != "a book and more" { t.Fatal(string(out), err) }
    timer := time.NewTimer(time.Millisecond)
    time.Sleep(time.Second)
    timer.Reset(time.Hour)
    if len(timer.C) > 0 { t.Fatal("a stale tick") }
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn go_tests_find_data_files_and_programs_by_relative_path() {
    let dir = dir_with_go_course();
    let show = "package main\nimport \"os\"\n\
                func main() { text, _ := os.ReadFile(os.Args[1]); os.Stdout.Write(text) }\n";
    let files = [
        ("src/go.mod", "module 6.5840\r\ngo 1.23\r\n"),
        ("src/lab/lab_test.go", RELATIVE_PATHS_TEST),
        ("src/main/show.go", show),
        ("src/main/old.go", "package main\nimport \"6.5840/gone\"\nfunc main() { gone.Run() }\n"),
        ("src/main/book.txt", "a book"),
        ("data/more.txt", " and more"),
    ];
    write_files(&dir, "mit", &files);
    // The many outputs of an earlier job must displace neither source files nor inputs.
    for task in 0..1100 {
        dir.write(&format!("mit/src/lab/a-{task}-0"), "x");
    }
    run_and_read_report(&dir, "-S mit/src/lab --count 2", 0);
    dir.write("mit/src/main/show.go", &show.replace("Stdout", "Out"));
    let broken = run_for_stderr(&dir, "run -S mit/src/lab", "nowhere", BUILD_FAILED);
    assert!(broken.contains("../main/show.go:3:"), "{broken}");
}
