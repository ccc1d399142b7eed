//! The files that `grader new --ci` makes for a course's machines do their work there.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use crate::TestDir;

/// Programs that stand in for a machine of an older distribution: its compiler is too old, and it
/// has no package with Rust's installer, which then comes from the network. Each program notes how
/// it was called.
const MACHINE: [(&str, &str); 7] = [
    ("apt-get", r#"case "$*" in *rustup*) exit 100 ;; esac"#),
    ("rustc", "echo 'rustc 1.63.0 (4b91a6ea7 2022-08-08)'"),
    ("curl", r#"echo 'mkdir -p ~/.cargo/bin; cp "$PARTS/rustup" ~/.cargo/bin'"#),
    // To where this machine looks for programs, and not to /usr/local/bin.
    ("ln", r#"cp "$2" "$BIN""#),
    (
        "cargo",
        r#"case "$*" in
            build*) mkdir -p target/release; cp "$PARTS/grader" target/release ;;
            tree*harness*) echo 'harness v0.1.0' ;;
            tree*) echo 'grader v0.1.0'; echo 'harness v0.1.0' ;;
        esac"#,
    ),
    // Not of this machine's own lists.
    ("rm", r#"case "$*" in *' /var/'*) ;; *) /bin/rm "$@" ;; esac"#),
    // Only to be found once it was installed.
    ("rustup", ""),
];

/// Programs that the scripts need on every machine.
const COMMON: [&str; 16] = [
    "bash", "cat", "comm", "cp", "cut", "dirname", "gzip", "install", "mkdir", "mktemp", "mv",
    "printf", "sh", "sort", "tar", "test",
];

fn program(dir: &TestDir, folder: &str, name: &str, script: &str) {
    let script = format!("#!/bin/sh\necho \"{name} $*\" >> \"$CALLS\"\n{script}\n");
    dir.write_program(&format!("{folder}/{name}"), &script);
}

/// Runs the setup of an autograder on [`MACHINE`], and returns the calls that it made.
fn set_up(dir: &TestDir) -> String {
    dir.bare("new raft mine --ci gradescope").assert().success();
    let zip = fs::File::open(dir.path("mine/autograder.zip")).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    zip.extract(dir.path("autograder/source")).expect("extracted");

    let (bin, parts, calls) = (dir.path("bin"), dir.path("parts"), dir.path("calls"));
    for (name, script) in MACHINE {
        program(dir, if name == "rustup" { "parts" } else { "bin" }, name, script);
    }
    program(dir, "parts", "grader", "echo part1/election");
    for name in COMMON {
        let places = ["/usr/bin", "/bin"].map(|folder| Path::new(folder).join(name));
        let place = places.iter().find(|place| place.exists()).expect("a usual program");
        symlink(place, bin.join(name)).expect("linked");
    }
    let done = Command::new("/bin/bash")
        .arg(dir.path("autograder/source/setup.sh"))
        .env_clear()
        .envs([("PATH", &bin), ("BIN", &bin), ("PARTS", &parts), ("CALLS", &calls)])
        .envs([("HOME", dir.path("home")), ("AUTOGRADER_ROOT", dir.path("autograder"))])
        .output()
        .expect("a shell");
    let calls = fs::read_to_string(calls).expect("calls");
    assert!(done.status.success(), "{calls}\n{done:?}");
    calls
}

#[test]
#[ignore = "slow"]
fn a_command_that_came_along_is_not_compiled_unless_it_does_not_start() {
    for (script, is_compiled) in [("echo came/along", false), ("exit 126", true)] {
        let dir = TestDir::new();
        program(&dir, "autograder/toolkit/bin", "grader", script);
        let calls = set_up(&dir);
        assert_eq!(calls.contains("--package grader"), is_compiled, "{calls}");
        let tests = crate::read(&dir.path("autograder/source/tests.txt"));
        assert_eq!(tests, if is_compiled { "part1/election\n" } else { "came/along\n" });
    }
}

#[test]
fn an_autograder_is_set_up_where_rust_is_old_and_its_installer_no_package() {
    let dir = TestDir::new();
    let calls = set_up(&dir);
    let commit = fs::read_to_string(dir.path("autograder/toolkit/grader/COMMIT"));
    let commit = commit.as_deref().unwrap_or("unknown commit");
    let version = format!("grader {} ({commit})\n", env!("CARGO_PKG_VERSION"));
    dir.bare("--version").assert().stdout_eq(version);
    assert!(calls.contains("\nrustup toolchain install 1."), "{calls}");
    assert!(calls.contains("--package submission-deps --package harness"), "{calls}");
    assert!(
        calls.contains("cargo clean --release --target-dir target --package grader\n"),
        "{calls}"
    );
    let config = crate::read(&dir.path("autograder/toolkit/.cargo/config.toml"));
    assert!(config.contains("reports = { opt-level = 2 }"), "{config}");
    let tests = fs::read_to_string(dir.path("autograder/source/tests.txt")).expect("a file");
    assert_eq!(tests, "part1/election\n");
}

#[test]
fn the_grader_is_kept_before_anything_is_graded() {
    let dir = TestDir::new();
    dir.bare("new raft mine --ci github,gitlab").assert().success();
    let read = |file: &str| fs::read_to_string(dir.path("mine").join(file)).expect("a file");
    let workflow = read(".github/workflows/grade.yml");
    let place = |words: &str| workflow.find(words).unwrap_or_else(|| panic!("{words}: {workflow}"));
    assert!(place("grader/build/all.sh") < place("actions/cache/save@"));
    assert!(place("actions/cache/save@") < place("grader run "));
    // GitLab keeps things when a job ends.
    assert!(read(".gitlab-ci.yml").contains("when: always"));
}
