//! The files that `grader new --ci` makes for a course's machines do their work there.
//!
//! Scripts stand in for the machine's programs. `.ci/test-handouts` uses real ones.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Output};

use needs::needs;

use crate::{TestDir, read};

/// Programs that stand in for a machine of an older distribution: its compiler is too old, and it
/// has no package with Rust's installer, which then comes from the network. Each program notes how
/// it was called.
const MACHINE: [(&str, &str); 8] = [
    ("apt-get", r#"case "$*" in *rustup*) exit 100 ;; esac"#),
    ("sudo", r#"shift; "$@""#),
    ("rustc", "echo 'rustc 1.63.0 (4b91a6ea7 2022-08-08)'"),
    (
        "curl",
        r#"case "$*" in
            *rustup*) echo 'mkdir -p ~/.cargo/bin; cp "$PARTS/rustup" ~/.cargo/bin' ;;
            *) while [ "$1" != --output ]; do shift; done; cp "$PARTS/${3##*/}" "$2" ;;
        esac"#,
    ),
    // To where this machine looks for programs, and not to /usr/local/bin.
    ("ln", r#"cp "$2" "$BIN""#),
    (
        "cargo",
        r#"case "$*" in
            build*grader*) mkdir -p target/release; cp "$PARTS/grader" target/release ;;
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
const COMMON: &str = "bash cat cmp comm cp cut dirname gzip install mkdir mktemp mv printf sh \
                      realpath sha256sum sort tar test touch tr uname";

fn program(dir: &TestDir, folder: &str, name: &str, script: &str) {
    let script = format!("#!/bin/sh\necho \"{name} $*\" >> \"${{CALLS:-/dev/null}}\"\n{script}\n");
    dir.write_program(&format!("{folder}/{name}"), &script);
}

/// A folder with the programs of [`MACHINE`].
fn machine() -> TestDir {
    let dir = TestDir::new();
    for (name, script) in MACHINE {
        program(&dir, if name == "rustup" { "parts" } else { "bin" }, name, script);
    }
    program(&dir, "parts", "grader", "echo part1/election");
    for name in COMMON.split_whitespace() {
        let places = ["/usr/bin", "/bin"].map(|folder| Path::new(folder).join(name));
        let place = places.iter().find(|place| place.exists()).expect("a usual program");
        symlink(place, dir.path("bin").join(name)).expect("linked");
    }
    dir
}

/// Runs `script` there. Returns how it ended, and the calls that it made.
fn run(dir: &TestDir, script: &str) -> (Output, String) {
    let (bin, parts, calls) = (dir.path("bin"), dir.path("parts"), dir.write("calls", ""));
    let done = Command::new("/bin/bash")
        .args([dir.path(script), dir.path("toolkit")])
        .env_clear()
        .envs([("PATH", &bin), ("BIN", &bin), ("PARTS", &parts), ("CALLS", &calls)])
        .envs([("HOME", dir.path("home")), ("AUTOGRADER_ROOT", dir.path("autograder"))])
        .output()
        .expect("a shell");
    (done, read(&calls))
}

/// The calls of a `script` that succeeds.
fn calls_of(dir: &TestDir, script: &str) -> String {
    let (done, calls) = run(dir, script);
    assert!(done.status.success(), "{calls}\n{done:?}");
    calls
}

/// Runs the setup of an autograder, and returns the calls that it made.
fn set_up(dir: &TestDir) -> String {
    dir.bare("new raft mine --ci gradescope").assert().success();
    let zip = fs::File::open(dir.path("mine/autograder.zip")).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    zip.extract(dir.path("autograder/source")).expect("extracted");
    calls_of(dir, "autograder/source/setup.sh")
}

#[test]
#[ignore = "slow"]
fn a_command_that_came_along_is_not_compiled_unless_it_does_not_start() {
    for (script, is_compiled) in [("echo came/along", false), ("exit 126", true)] {
        let dir = machine();
        program(&dir, "autograder/toolkit/bin", "grader", script);
        let calls = set_up(&dir);
        assert_eq!(calls.contains("--package grader"), is_compiled, "{calls}");
        let tests = read(&dir.path("autograder/source/tests.txt"));
        assert_eq!(tests, if is_compiled { "part1/election\n" } else { "came/along\n" });
    }
}

#[test]
#[ignore = "slow"]
fn an_autograder_is_set_up_where_rust_is_old_and_its_installer_no_package() {
    let dir = machine();
    let calls = set_up(&dir);
    let commit = fs::read_to_string(dir.path("autograder/toolkit/grader/COMMIT"));
    let commit = commit.as_deref().unwrap_or("unknown commit");
    let version = format!("grader {} ({commit})\n", env!("CARGO_PKG_VERSION"));
    dir.bare("--version").assert().stdout_eq(version);
    assert!(calls.contains("\nrustup toolchain install 1."), "{calls}");
    assert!(calls.contains("--package submission-deps --package harness"), "{calls}");
    let mut builds = calls.lines().filter(|line| line.starts_with("cargo build"));
    assert!(builds.all(|line| line.contains(" --locked ")), "{calls}");
    assert!(
        calls.contains("cargo clean --release --target-dir target --package grader\n"),
        "{calls}"
    );
    let config = read(&dir.path("autograder/toolkit/.cargo/config.toml"));
    assert!(config.contains("\nopt-level = 2\n"), "{config}");
    assert_eq!(read(&dir.path("autograder/source/tests.txt")), "part1/election\n");
}

#[test]
fn a_command_for_another_processor_is_not_used_although_it_starts() {
    let dir = machine();
    let starts = || {
        let mut check = dir.process(Path::new("/bin/bash"));
        check.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/build/starts.sh")).arg(crate::program());
        check.env("PATH", dir.path("bin")).status().expect("a shell").success()
    };
    assert!(starts());
    // The machine's own programs are now for another processor than the command.
    let mut header = fs::read("/bin/sh").expect("a shell");
    header[18] ^= 1;
    fs::remove_file(dir.path("bin/sh")).expect("the link is removed");
    fs::write(dir.write_program("bin/sh", ""), header).expect("written");
    assert!(!starts());
}

/// Puts a package on the machine's server whose command prints `version`. Returns its checksum.
fn publish(dir: &TestDir, version: &str) -> String {
    program(dir, "grader-1", "grader", &format!("echo '{}'", version.trim()));
    let pack = "tar czf parts/package.tar.gz grader-1 && sha256sum parts/package.tar.gz";
    let done = dir.process(Path::new("sh")).args(["-c", pack]).output().expect("a shell");
    String::from_utf8(done.stdout).expect("a text").trim().to_owned()
}

/// Renews the files of `mine`, which are to download the package with this `checksum`.
fn name_package(dir: &TestDir, checksum: &str) {
    // A shell must take the address for text.
    let url = "http://127.0.0.1/a&b/$(exit)/it's/package.tar.gz";
    let processor = std::env::consts::ARCH;
    dir.write(
        "grader.toml",
        &format!("[download.{processor}]\nurl = {url:?}\nsha256 = {checksum:?}"),
    );
    dir.bare("setup mine --config grader.toml").assert().success();
}

#[test]
#[ignore = "slow"]
fn servers_get_no_rust_where_the_course_names_a_package() {
    let dir = machine();
    let version = dir.bare("--version").output().expect("it starts").stdout;
    let version = String::from_utf8(version).expect("a text");
    dir.bare("new raft mine --language python").assert().success();
    let script = "mine/.devcontainer/install.sh";
    let refused = |why: &str| {
        let (done, calls) = run(&dir, script);
        let said = String::from_utf8_lossy(&done.stderr);
        assert!(!done.status.success() && said.contains(why), "{said}");
        assert!(said.contains("[download]") && !dir.path("toolkit/installed").exists(), "{said}");
        calls
    };

    let checksum = publish(&dir, "grader 0.1.0");
    name_package(&dir, &"0".repeat(64));
    assert!(!refused("has the checksum").contains("grader --version"));
    name_package(&dir, &checksum);
    refused("has grader 0.1.0, but the lab needs");

    name_package(&dir, &publish(&dir, &version).to_uppercase());
    assert!(read(&dir.path("mine/.devcontainer/Dockerfile")).contains("FROM debian:"));
    // As git checks it out on Windows.
    dir.write(script, &read(&dir.path(script)).replace('\n', "\r\n"));
    let calls = calls_of(&dir, script);
    assert!(calls.contains("/a&b/$(exit)/it's/") && calls.contains("s python3\n"), "{calls}");
    assert!(!calls.contains("cargo") && !calls.contains("rust"), "{calls}");
    assert!(dir.path("toolkit/target/release/grader").is_file());
    // The next job finds it in the cache.
    assert!(!calls_of(&dir, script).contains("curl"));
}

#[test]
#[ignore = "slow"]
fn the_grader_is_kept_before_anything_is_graded() {
    let dir = TestDir::new();
    dir.bare("new raft mine --ci github,gitlab").assert().success();
    let read = |file: &str| read(&dir.path("mine").join(file));
    let workflow = read(".github/workflows/grade.yml");
    let place = |words: &str| workflow.find(words).unwrap_or_else(|| panic!("{words}: {workflow}"));
    assert!(place("bash ci/install-grader.sh") < place("actions/cache/save@"));
    assert!(place("actions/cache/save@") < place("grader run "));
    // GitLab keeps things when a job ends.
    assert!(read(".gitlab-ci.yml").contains("when: always"));
}

#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn shellcheck_accepts_each_kind_of_installer() {
    let dir = TestDir::new();
    let package = format!("{{ url = 'https://127.0.0.1/a', sha256 = '{}' }}", "0".repeat(64));
    dir.write("course.toml", &format!("[download]\naarch64 = {package}"));
    dir.write("go/go.mod", "module lab");
    dir.write("go/a_test.go", "package lab");
    for words in ["new raft rust", "new kv java --language java --config course.toml", "setup go"] {
        dir.bare(words).assert().success();
    }
    let scripts = ["rust", "java", "go"].map(|it| format!("{it}/.devcontainer/install.sh"));
    let done = dir.process(Path::new("shellcheck")).args(scripts).output().expect("it is there");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stdout));
}
