//! A machine that cannot do the work is blamed, in words, and no submission is.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use snapbox::cmd::Command;

use crate::toolkit::{dir_with_toolkit, grader, library, variables, write_submission};
use crate::{TestDir, profile_folder, program, read, read_json};

/// The errors of a command that ends with `code`.
fn said(command: Command, code: i32) -> String {
    let done = command.assert().code(code);
    String::from_utf8_lossy(&done.get_output().stderr).into_owned()
}

/// `grader WORDS` of a shell that was told `first`.
fn after(dir: &TestDir, first: &str, words: &str) -> Command {
    let line = format!("{first} && exec {} {words}", program().display());
    Command::new("sh")
        .args(["-c", &line])
        .current_dir(dir.path(""))
        .env("TMPDIR", dir.path(""))
        .env("GRADER_HISTORY", dir.path("history"))
        .env("GRADER_HARNESS", dir.path("fake-harness"))
        .env("GRADER_SANDBOX", "off")
}

#[test]
fn limits_that_are_too_low_are_named_and_how_to_raise_them() {
    for (limit, what) in [
        ("ulimit -n 20", "20 open files, but grading needs 256; raise the limit (`ulimit -n`"),
        ("ulimit -v 3000000", "3000000 KiB of memory, but grading needs 8388608"),
        ("ulimit -f 1000", "KiB in a file, but grading needs"),
    ] {
        for command in ["run", "replay --test steady/first --seed 1", "list", "class ."] {
            let dir = TestDir::new();
            let said = said(after(&dir, limit, command), 97);
            assert!(said.starts_with("error: this machine allows a process "), "{said}");
            assert!(said.contains(what), "{command}: {said}");
            assert!(dir.no_run_was_started());
        }
    }
    // What may be raised is raised.
    let dir = TestDir::new();
    let run = after(&dir, "ulimit -S -n 20", "run --suite steady --seed 1");
    run.assert().success();
}

#[test]
fn without_a_folder_for_temporary_files_nothing_is_graded() {
    let dir = TestDir::new();
    let gone = dir.path("gone");
    let said = said(dir.grader("run").env("TMPDIR", &gone), 97);
    let expected = format!("there is no folder {} for temporary files; make it", gone.display());
    assert!(said.contains(&expected), "{said}");
    assert!(dir.no_run_was_started());
}

#[test]
fn a_result_that_is_not_known_is_not_found() {
    let dir = TestDir::new();
    dir.write("results.json", "{\"score\": 0}");
    let run = after(&dir, "ulimit -n 20", "run --gradescope results.json --github");
    let done = run.assert().code(97);
    let printed = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(printed.starts_with("::error title=not graded::No test was run: this"), "{printed}");
    assert!(!dir.path("results.json").exists());
}

/// A folder with a toolkit whose libraries are built, and a submission.
fn ready(way: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &library(way));
    write_submission(&dir.path("class/ann"), "ann", &library("good"));
    grader(&dir, "list --reference").assert().success();
    dir
}

/// A folder for PATH with these programs: a name, and a script or the place of the real one.
fn path_with(dir: &TestDir, programs: &[(&str, &str)]) -> PathBuf {
    for (name, script) in programs {
        dir.write_program(&format!("bin/{name}"), &format!("#!/bin/sh\n{script}\n"));
    }
    dir.path("bin")
}

/// A script that becomes the real program of that name.
fn real(name: &str) -> String {
    let found = std::env::split_paths(&std::env::var_os("PATH").expect("a path"))
        .map(|folder| folder.join(name))
        .find(|file| file.is_file())
        .unwrap_or_else(|| panic!("no {name}"));
    format!("PATH=/usr/bin:/bin exec '{}' \"$@\"", found.display())
}

/// Neither a run nor a class gives points, and both say `what`.
fn nobody_is_graded(dir: &TestDir, path: &Path, what: &[&str]) {
    let with = |words: &str| grader(dir, words).env("PATH", path);
    let run = said(with("run -S mine --gradescope results.json"), 97);
    assert!(what.iter().all(|what| run.contains(what)), "{run}");
    assert!(!dir.path("results.json").exists());
    let class = with("class class").assert();
    let code = class.get_output().status.code();
    assert!(matches!(code, Some(97 | 124)), "{code:?}");
    let summary = fs::read_to_string(dir.path("class-grades/summary.csv")).unwrap_or_default();
    assert!(!summary.contains("ann"), "{summary}");
}

#[test]
fn a_compiler_that_is_none_is_to_blame() {
    let dir = ready("good");
    let advice = "install a stable Rust toolchain (https://rustup.rs)";
    let nothing = path_with(&dir, &[]);
    nobody_is_graded(&dir, &nothing, &["cannot run rustc: No such file or directory", advice]);
    let nonsense = path_with(&dir, &[("rustc", "echo nonsense")]);
    nobody_is_graded(&dir, &nonsense, &["cannot run rustc: it did not name a toolchain", advice]);
    let broken = path_with(&dir, &[("rustc", "echo no such thing >&2; exit 1")]);
    let why = "cannot run rustc: it ended with exit status: 1: no such thing";
    nobody_is_graded(&dir, &broken, &[why, advice]);
    let only_rustc = path_with(&dir, &[("rustc", &real("rustc"))]);
    nobody_is_graded(&dir, &only_rustc, &["cannot run cargo: No such file", advice]);
}

#[test]
#[ignore = "slow"]
fn a_linker_that_is_none_is_to_blame() {
    let dir = ready("good");
    let (rustc, cargo) = (real("rustc"), real("cargo"));
    let advice = "install a C compiler, which links programs";
    let without = path_with(&dir, &[("rustc", &rustc), ("cargo", &cargo)]);
    nobody_is_graded(&dir, &without, &["linker `cc` not found", advice]);
    let broken = path_with(&dir, &[("cc", "echo no memory for you >&2; exit 1")]);
    nobody_is_graded(&dir, &broken, &["the toolkit's suites do not link", advice]);
}

/// The summary of the class in the folder `class`.
fn summary(dir: &TestDir) -> String {
    read(&dir.path("class-grades/summary.csv"))
}

#[test]
#[ignore = "slow"]
fn cargo_may_build_in_any_folder_and_layout() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &library("good"));
    grader(&dir, "run --reference")
        .env("CARGO_BUILD_BUILD_DIR", dir.path("spread"))
        .env("RUSTC_BOOTSTRAP", "1")
        .env("CARGO_UNSTABLE_BUILD_DIR_NEW_LAYOUT", "true")
        .assert()
        .success();
    let spread = dir.path("spread").join(profile_folder());
    assert!(spread.join("build").is_dir() && !spread.join("deps").exists());

    fs::create_dir(dir.path(".cargo")).expect("a folder");
    dir.write(".cargo/config.toml", "[build]\nbuild-dir = 'apart'\n");
    grader(&dir, "class class").assert().success();
    assert!(dir.path("apart").join(profile_folder()).is_dir());
    assert!(summary(&dir).contains("\nann,,graded,4,4,"), "{}", summary(&dir));
}

#[test]
#[ignore = "slow"]
fn a_zero_needs_a_trial_and_nothing_else_does() {
    let dir = ready("good");
    write_submission(&dir.path("class/bob"), "bob", "fn wrong(");
    let (calls, broken) = (dir.path("calls"), dir.path("broken"));
    let (calls_text, broken_text) = (calls.display(), broken.display());
    let cc = format!("echo >> {calls_text}; test ! -e {broken_text} || exit 1; {}", real("cc"));
    let bin = path_with(&dir, &[("cc", &cc)]);
    let path = format!("{}:{}", bin.display(), std::env::var("PATH").expect("a path"));
    let with = |words: &str| grader(&dir, words).env("PATH", &path).env("GRADER_SANDBOX", "off");
    with("class class --no-run").assert().success();

    // One link for the submission that builds, and none after a student's compiler error.
    dir.write("calls", "");
    with("class class --only ann").assert().success();
    with("run -S class/bob").assert().code(101);
    assert_eq!(read(&calls).lines().count(), 1);

    dir.write("broken", "");
    let fault = "even a known-good submission in Rust fails on this machine";
    for words in ["--gradescope results.json", "--shard 1/2 --seed 1"] {
        let run = said(with(&format!("run -S class/bob {words}")), 97);
        assert!(run.contains(fault), "{run}");
    }
    assert!(!dir.path("results.json").exists());
    let class = said(with("class class"), 124);
    assert!(class.contains(fault) && !summary(&dir).contains("bob"), "{class}");
    let doctor = with("doctor").env("GRADER_GO", "none").env("PATH", only_rust(&dir));
    let doctor =
        String::from_utf8_lossy(&doctor.assert().code(97).get_output().stdout).into_owned();
    assert!(doctor.contains(&format!("missing  rust      {fault}")), "{doctor}");
    assert!(doctor.contains("lacking  python    even a known-good python server"), "{doctor}");

    fs::remove_file(broken).expect("removed");
    with("class class").assert().success();
    assert!(summary(&dir).contains("\nbob,,does not build,0,"), "{}", summary(&dir));
}

/// A folder for PATH that has the Rust toolchain and no other language.
fn only_rust(dir: &TestDir) -> PathBuf {
    path_with(dir, &[("rustc", &real("rustc")), ("cargo", &real("cargo"))])
}

#[test]
fn a_missing_interpreter_gives_no_row_and_no_result() {
    let dir = ready("good");
    let cases = [
        ("go", "build = 'go build -o raft .'\ncommand = './raft'", "have `go` in PATH"),
        ("python", "command = 'python3 raft.py'", "have `python3` in PATH"),
        ("java", "build = 'javac Raft.java'\ncommand = 'java Raft'", "`java` and `javac` in PATH"),
        ("ruby", "command = 'ruby raft.rb'", "install `ruby`"),
        ("script", "build = '/bin/sh -c g++'\ncommand = './raft'", "install `g++`"),
    ];
    for (name, manifest, _) in cases {
        fs::create_dir_all(dir.path("class").join(name)).expect("a folder");
        dir.write(&format!("class/{name}/node.toml"), manifest);
    }
    fs::remove_dir_all(dir.path("class/ann")).expect("removed");
    grader(&dir, "class class --no-run").assert().success();
    let path = only_rust(&dir);
    let with = |words: &str| grader(&dir, words).env("PATH", &path);
    let class = said(with("class class"), 124);
    for (name, _, advice) in cases {
        let start = format!("not graded: {name}: even a known-good ");
        let is_told = |line: &str| line.contains(&start) && line.contains(advice);
        assert!(class.lines().any(is_told), "{name}: {class}");
    }
    assert_eq!(summary(&dir).lines().count(), 1, "{}", summary(&dir));
    for words in ["-S class/go", "--node python3"] {
        let run = said(with(&format!("run {words} --gradescope results.json")), 97);
        assert!(run.contains("in PATH") && !dir.path("results.json").exists(), "{run}");
    }
}

/// Rewrites the journal as an earlier version would have left it, with a zero for each of `ids`.
fn with_earlier_zeros(dir: &TestDir, ids: &[&str]) {
    let file = dir.path("class-grades/journal.jsonl");
    let line = |line: &str| {
        let mut done: serde_json::Value = serde_json::from_str(line).expect("JSON");
        done.as_object_mut().expect("an object").remove("is_verified");
        if ids.iter().any(|id| done["row"]["id"] == *id) {
            done["counts"] = serde_json::json!([]);
            done["row"]["status"] = "does-not-build".into();
            done["row"]["runs"] = 0.into();
            done["row"]["score"]["points"] = 0.into();
        }
        done.to_string() + "\n"
    };
    fs::write(&file, read(&file).lines().map(line).collect::<String>()).expect("written");
}

#[test]
#[ignore = "slow"]
fn a_zero_of_an_earlier_version_counts_only_if_the_submission_fails_again() {
    let dir = ready("good");
    write_submission(&dir.path("class/bob"), "bob", "fn wrong(");
    write_submission(&dir.path("class/cy"), "ann", &library("good"));
    grader(&dir, "class class").assert().success();
    let has_right_rows = || {
        let rows = ["\nann,,graded,4,", "\nbob,,does not build,0,", "\ncy,,graded,4,"];
        assert!(rows.iter().all(|row| summary(&dir).contains(row)), "{}", summary(&dir));
    };

    with_earlier_zeros(&dir, &["ann", "bob"]);
    let done = grader(&dir, "class class").assert().success();
    let warned = String::from_utf8_lossy(&done.get_output().stderr);
    assert!(warned.contains("withdrawn: 1 zero that an earlier version gave"), "{warned}");
    assert!(done.get_output().stdout.starts_with(b"3 submissions, 2 of them graded before"));
    has_right_rows();

    // A class of nothing but such zeros is begun anew, even on other terms.
    with_earlier_zeros(&dir, &["ann", "bob", "cy"]);
    grader(&dir, "class class --count 2").assert().success();
    has_right_rows();
}

#[test]
#[ignore = "slow"]
fn building_the_toolkit_takes_nothing_of_a_sessions_time() {
    let dir = ready("good");
    grader(&dir, "list -S mine").assert().success();
    let slow =
        dir.write_program("slow-cargo", &format!("#!/bin/sh\nsleep 15; {}\n", real("cargo")));
    grader(&dir, "run -S mine --session-time 15s").env("CARGO", slow).assert().success();
}

#[test]
fn a_strict_umask_costs_no_points_and_keeps_grades_private() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &library("good"));
    let mut shell = dir.process(Path::new("sh"));
    shell.args(["-c", "umask 077 && exec \"$0\" class class"]).arg(program()).envs(variables(&dir));
    Command::from_std(shell).assert().success();
    assert!(summary(&dir).contains("\nann,,graded,4,4,"), "{}", summary(&dir));
    let grades = dir.path("class-grades").metadata().expect("a folder");
    assert_eq!(grades.permissions().mode() & 0o777, 0o700);
}

#[test]
fn a_linker_in_a_folder_of_its_own_is_passed_over() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &library("good"));
    let wrapper = "exec /usr/bin/cc \"$@\"";
    let path = path_with(&dir, &[("cc", wrapper)]);
    let path = format!("{}:{}", path.display(), std::env::var("PATH").expect("a path"));
    grader(&dir, "run -S mine").env("PATH", path).assert().success();
}

#[test]
fn a_source_that_blames_the_machine_does_not_build() {
    let dir = dir_with_toolkit();
    let words = "linker `cc` not found: No space left on device, Too many open files";
    let lib = format!("compile_error!(\"{words}\");\n{}", library("good"));
    write_submission(&dir.path("mine"), "mine", &lib);
    let said = said(grader(&dir, "run -S mine --gradescope results.json"), 101);
    assert!(said.contains("does not build: linker `cc` not found"), "{said}");
    assert_eq!(read_json(&dir.path("results.json"))["score"], 0.0);
}

#[test]
#[ignore = "slow"]
fn a_test_of_which_nothing_is_known_gives_no_result() {
    let dir = ready("internal");
    write_submission(&dir.path("class/bob"), "bob", &library("internal"));
    dir.write("results.json", "{\"score\": 0}");
    let run = grader(&dir, "run -S mine --gradescope results.json --json report.json");
    let run = said(run, 122);
    assert!(run.contains("not graded: the grader itself failed in 1 test"), "{run}");
    assert!(!dir.path("results.json").exists() && dir.path("report.json").exists());

    let class = said(grader(&dir, "class class"), 124);
    assert!(class.contains("bob: 3 of 4 points, under review"), "{class}");
    let summary = || fs::read_to_string(dir.path("class-grades/summary.csv")).expect("a summary");
    assert!(summary().contains("\nbob,,review,3,4,"), "{}", summary());
    // The fault may have passed, so the row is run again until its score is accepted.
    assert!(said(grader(&dir, "class class"), 124).contains("bob: 3 of 4 points, under review"));
    said(grader(&dir, "class class --answer all=accept"), 0);
    assert!(summary().contains("\nbob,,graded,3,4,"), "{}", summary());
}

#[test]
#[ignore = "slow"]
fn gradescope_finds_no_result_where_the_machine_failed() {
    let dir = ready("good");
    let bin = path_with(&dir, &[("rustc", "echo nonsense")]);
    dir.bare("new raft scaffold --ci gradescope").assert().success();
    let script = fs::read_to_string(dir.path("scaffold/run_autograder"));
    let script = script.unwrap_or_else(|_| {
        let zip = fs::File::open(dir.path("scaffold/autograder.zip")).expect("a file");
        let mut zip = zip::ZipArchive::new(zip).expect("a zip");
        zip.extract(dir.path("scaffold/source")).expect("extracted");
        fs::read_to_string(dir.path("scaffold/source/run_autograder")).expect("a script")
    });
    let root = dir.path("autograder");
    for folder in ["source", "toolkit/target/release"] {
        fs::create_dir_all(root.join(folder)).expect("a folder");
    }
    fs::rename(dir.path("mine"), root.join("submission")).expect("moved");
    let release = root.join("toolkit/target/release/grader");
    std::os::unix::fs::symlink(program(), release).expect("linked");
    let path = format!("{}:/usr/bin:/bin", bin.display());
    let ended = std::process::Command::new("bash")
        .args(["-c", &script])
        .env("AUTOGRADER_ROOT", &root)
        .envs(variables(&dir))
        .env("PATH", path)
        .output()
        .expect("a shell");
    assert_eq!(ended.status.code(), Some(97), "{ended:?}");
    assert!(!root.join("results/results.json").exists());
}

#[test]
fn a_doctor_says_what_is_missing_and_how_to_get_it() {
    let dir = TestDir::new();
    let done = after(&dir, "PATH=/nowhere", "doctor").assert().code(97);
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let line = |what: &str| said.lines().find(|line| line.contains(what)).expect("a line");
    assert!(line(" compiler ").starts_with("missing"), "{said}");
    assert!(line(" compiler ").contains("https://rustup.rs"), "{said}");
    assert!(line(" linker ").contains("apt-get install gcc"), "{said}");
    assert!(line(" machine ").starts_with("ok"), "{said}");
}
