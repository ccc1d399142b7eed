//! Labs that depend on other modules, and find their way through the course's folders.

use std::fs;
use std::io::Write;
use std::process;

use needs::needs;
use snapbox::cmd::Command;
use zip::write::SimpleFileOptions;

use super::gradescope::{autograder_of, graded};
use super::written::write;
use super::{BUILD_FAILED, MACHINE, TESTS_FAILED, USAGE, dir, grader, reported};
use crate::{TestDir, read};

const REQUIRES: &str = "module lab\n\ngo 1.21\n\nrequire example.org/vclock v1.0.0\n";

/// Serves the fixture's module from the folder `proxy`, and makes the lab require it from there.
fn publish(dir: &TestDir) {
    let source = |file: &str| read(&dir.path("lab/modules/vclock").join(file));
    let about = [("v1.0.0.info", r#"{"Version":"v1.0.0"}"#), ("v1.0.0.mod", &source("go.mod"))];
    write(dir, "proxy/example.org/vclock/@v", &about);
    let file = fs::File::create(dir.path("proxy/example.org/vclock/@v/v1.0.0.zip"));
    let mut zip = zip::ZipWriter::new(file.expect("a file"));
    for name in ["go.mod", "vclock.go"] {
        let path = format!("example.org/vclock@v1.0.0/{name}");
        zip.start_file(path, SimpleFileOptions::default()).expect("begun");
        zip.write_all(source(name).as_bytes()).expect("written");
    }
    zip.finish().expect("written");
    dir.write("lab/go.mod", REQUIRES);
    let mut go = process::Command::new("go");
    go.args(["mod", "download", "example.org/vclock"]).current_dir(dir.path("lab"));
    with_proxy(Command::from_std(go), dir, "proxy", "author").assert().success();
}

/// `command` with the folder `proxy` as its only source of modules, and the module cache `cache`.
fn with_proxy(command: Command, dir: &TestDir, proxy: &str, cache: &str) -> Command {
    command
        .env("GOPROXY", format!("file://{}", dir.path(proxy).display()))
        .env("GOMODCACHE", dir.path(cache))
        .envs([("GOSUMDB", "off"), ("GOFLAGS", "-modcacherw"), ("GOENV", "off")])
}

/// The standard error of `grader WORDS` with the modules in `proxy`, which must end with `code`.
fn said(dir: &TestDir, words: &str, proxy: &str, code: i32) -> String {
    let done = with_proxy(grader(dir, words), dir, proxy, "cache").assert().code(code);
    String::from_utf8_lossy(&done.get_output().stderr).into_owned()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_module_may_be_a_folder_of_the_lab() {
    let dir = dir();
    reported(&dir, "-S lab/causal", 0);
    // The last executable is not taken for that of other sources.
    let file = "lab/modules/vclock/vclock.go";
    dir.write(file, &read(&dir.path(file)).replace("return false", "return true"));
    reported(&dir, "-S lab/causal", TESTS_FAILED);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn required_modules_are_downloaded_once_and_checked() {
    let dir = dir();
    publish(&dir);
    let offline = said(&dir, "run -S lab/causal", "nowhere", MACHINE);
    assert!(offline.contains("run `go mod download` in "), "{offline}");
    let sums = read(&dir.path("lab/go.sum"));
    let other = format!("example.org/vclock v1.0.0 h1:{}=\n", "A".repeat(43));
    dir.write("lab/go.sum", &(other + sums.lines().nth(1).expect("a line") + "\n"));
    let wrong = said(&dir, "run -S lab/causal", "proxy", BUILD_FAILED);
    assert!(wrong.contains("checksum mismatch"), "{wrong}");
    dir.write("lab/go.sum", &sums);
    said(&dir, "run -S lab/causal", "proxy", 0);
    dir.write("lab/causal/more.go", "package causal\n");
    said(&dir, "run -S lab/causal", "nowhere", 0);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn only_the_courses_modules_count_and_gradescope_gets_them() {
    let dir = dir();
    publish(&dir);
    let copy = |from: &str, to: &str, file: &str| {
        write(&dir, to, &[(file, &read(&dir.path(from).join(file)))]);
    };
    copy("lab", "course", "go.mod");
    copy("lab", "course", "causal/causal_test.go");
    dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
    let unchecked = said(&dir, "go gradescope", "proxy", USAGE);
    assert!(unchecked.contains("missing go.sum entry"), "{unchecked}");
    copy("lab", "course", "go.sum");
    autograder_of(&dir, with_proxy(grader(&dir, "go gradescope"), &dir, "proxy", "cache"));
    fs::remove_dir_all(dir.path("proxy")).expect("removed");

    // Neither of this student's copies of the module would compile.
    let mine = "autograder/submission";
    let own = format!(
        "{REQUIRES}toolchain go1.99.0\nreplace example.org/vclock => ./mine\n\
         require example.org/other v1.0.0\n"
    );
    let files = [
        ("go.mod", &*own),
        ("mine/go.mod", "module example.org/vclock\n"),
        ("mine/vclock.go", "package vclock\n"),
        ("vendor/example.org/vclock/vclock.go", "package vclock\n"),
    ];
    write(&dir, mine, &files);
    copy("lab", mine, "causal/causal.go");
    let (ended, results) = graded(&dir);
    assert_eq!(results["score"], 1.0, "{ended:?} {results}");
    write(&dir, mine, &[("causal/more.go", "package causal\nimport _ \"example.org/other\"\n")]);
    let refused = said(&dir, &format!("run -S {mine}"), "nowhere", BUILD_FAILED);
    assert!(refused.contains("only modules that the course's go.mod requires"), "{refused}");
}

/// A test in the manner of MIT's, with a Go version whose timers keep no stale value.
const FINDS_ITS_WAY: &str = r#"package lab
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
fn tests_find_the_labs_data_and_the_programs_that_they_name() {
    let dir = dir();
    let show = "package main\nimport \"os\"\n\
                func main() { text, _ := os.ReadFile(os.Args[1]); os.Stdout.Write(text) }\n";
    let files = [
        ("src/go.mod", "module 6.5840\r\ngo 1.23\r\n"),
        ("src/lab/lab_test.go", FINDS_ITS_WAY),
        ("src/main/show.go", show),
        ("src/main/old.go", "package main\nimport \"6.5840/gone\"\nfunc main() { gone.Run() }\n"),
        ("src/main/book.txt", "a book"),
        ("data/more.txt", " and more"),
    ];
    write(&dir, "mit", &files);
    reported(&dir, "-S mit/src/lab --count 2", 0);
    dir.write("mit/src/main/show.go", &show.replace("Stdout", "Out"));
    let broken = said(&dir, "run -S mit/src/lab", "nowhere", BUILD_FAILED);
    assert!(broken.contains("../main/show.go:3:"), "{broken}");
}
