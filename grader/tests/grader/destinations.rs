//! Tests that writing a report destroys nothing except an old report.

use std::fs;
use std::os::unix::fs::symlink;

use snapbox::str;
use testkit::read;

use crate::TestDir;

#[test]
fn command_refuses_to_overwrite_its_input_or_source_code() {
    let dir = TestDir::new();
    dir.grader("run steady --seed 1 --json report.json").assert().success();
    for shard in 1..=2 {
        dir.grader(&format!("run steady --seed 1 --shard {shard}/2")).assert().success();
    }
    for file in ["src/lib.rs", "Cargo.lock", "README.md", "own.conf", "history.edn"] {
        dir.write(file, "count = 2\n");
    }
    symlink("src/lib.rs", dir.path("linked.html")).expect("a link");
    for (line, file) in [
        ("run --html src/lib.rs", "src/lib.rs"),
        ("run --html src/lib.rs --count many", "src/lib.rs"),
        ("run --json Cargo.lock", "Cargo.lock"),
        ("run --markdown README.md", "README.md"),
        ("run --config own.conf --json ./own.conf", "own.conf"),
        ("run --seed 1 --shard 1/2 --part report.json", "report.json"),
        ("explore --json src/lib.rs", "src/lib.rs"),
        ("replay report.json --html report.json", "report.json"),
        ("replay --trace src/lib.rs", "src/lib.rs"),
        ("report report.json --json report.json", "report.json"),
        ("report report.json --html linked.html", "src/lib.rs"),
        ("report --html report.json", "report.json"),
        ("compare report.json latest --json report.json", "report.json"),
        ("linearizable history.edn --model kv --html history.edn", "history.edn"),
        ("merge --accept-missing --html part-1-of-2.jsonl part-2-of-2.jsonl", "part-1-of-2.jsonl"),
        ("merge --accept-missing --json part-1-of-2.jsonl part-2-of-2.jsonl", "part-1-of-2.jsonl"),
        ("merge --json part-1-of-2.jsonl", "part-1-of-2.jsonl"),
    ] {
        let before = read(&dir.path(file));
        dir.grader(line).assert().code(2);
        assert_eq!(fs::read_to_string(dir.path(file)).ok(), Some(before), "{line}");
    }
    dir.grader("run --html src/lib.rs").assert().stderr_eq(str![[r#"
error: cannot use `src/lib.rs` for `--html`, because the file contains source code, settings or other work, which would be lost. Choose another file

"#]]);
}

#[test]
fn run_never_writes_through_a_link_in_the_submission() {
    let (dir, outside) = (TestDir::new(), TestDir::new());
    outside.write("notes", "precious");
    symlink(outside.path("notes"), dir.path("report.html")).expect("a link");
    symlink(outside.path("new"), dir.path("report.xml")).expect("a link");
    dir.grader("run steady --html report.html --junit report.xml").assert().success();
    assert!(read(&dir.path("report.html")).starts_with("<!doctype html>"));

    symlink(outside.path("new"), dir.path("part-1-of-2.jsonl")).expect("a link");
    dir.grader("run steady --seed 1 --shard 1/2").assert().success();

    symlink(outside.root(), dir.path("out")).expect("a link");
    fs::create_dir(dir.path("logs")).expect("a folder");
    symlink(outside.path("notes"), dir.path("logs/broken.fails-1.log")).expect("a link");
    for options in ["--html out/notes", "--html out/new", "--logs out", "--logs logs"] {
        dir.grader(&format!("run broken {options}")).assert().code(2);
    }
    assert_eq!(read(&outside.path("notes")), "precious");
    assert!(!outside.path("new").exists());
}

#[test]
fn report_follows_a_link_outside_the_submission() {
    let (dir, outside) = (TestDir::new(), TestDir::new());
    outside.write("published.json", "old");
    symlink("published.json", outside.path("latest.json")).expect("a link");
    dir.grader("run steady --json").arg(outside.path("latest.json")).assert().success();
    assert!(outside.path("latest.json").is_symlink());
    assert!(read(&outside.path("published.json")).contains("lab-report/1"));
}

#[test]
fn invalid_settings_file_does_not_leave_its_old_reports() {
    let dir = TestDir::new();
    let settings = "junit = 'junit.xml'\n[profile.night]\nhtml = 'night.html'\n";
    dir.write("grader.toml", settings);
    dir.grader("run steady --profile night").assert().success();
    assert!(dir.path("junit.xml").exists() && dir.path("night.html").exists());
    dir.write("grader.toml", &format!("{settings}<<<<<<< HEAD\n"));
    dir.grader("run steady --profile night").assert().code(2);
    assert!(!dir.path("junit.xml").exists() && !dir.path("night.html").exists());
}
