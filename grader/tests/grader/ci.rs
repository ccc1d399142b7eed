//! Tests of the setup scripts and CI configuration that `grader new --ci` generates.
//!
//! Stub scripts replace system programs such as `apt-get` and `cargo`. `.ci/test-handouts` tests
//! the generated files with the real programs.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Output};

use needs::needs;

use crate::{TestDir, read};

/// Stub programs, as pairs of name and shell script, that simulate an older Linux distribution. Its
/// Rust compiler is too old and it has no `rustup` package, so the setup must download `rustup`.
/// Each stub logs its arguments.
const STUB_PROGRAMS: [(&str, &str); 8] = [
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
    // The `ln` stub copies the program to the test's `PATH` folder instead of `/usr/local/bin`.
    ("ln", r#"cp "$2" "$BIN""#),
    (
        "cargo",
        r#"case "$*" in
            build*grader*) mkdir -p target/release; cp "$PARTS/grader" target/release ;;
            tree*harness*) echo 'harness v0.1.0' ;;
            tree*) echo 'grader v0.1.0'; echo 'harness v0.1.0' ;;
        esac"#,
    ),
    // The `rm` stub ignores paths under `/var`, so that the real package lists are not deleted.
    ("rm", r#"case "$*" in *' /var/'*) ;; *) /bin/rm "$@" ;; esac"#),
    // The `rustup` stub is not on the `PATH` until the setup script has installed it.
    ("rustup", ""),
];

/// Real system programs that the generated scripts need on every machine.
const SYSTEM_PROGRAMS: &str = "bash cat cmp comm cp cut dirname gzip install mkdir mktemp mv \
                      printf sh realpath sha256sum sort tar test touch tr uname";

fn write_stub(dir: &TestDir, folder: &str, name: &str, script: &str) {
    let script = format!("#!/bin/sh\necho \"{name} $*\" >> \"${{CALLS:-/dev/null}}\"\n{script}\n");
    dir.write_program(&format!("{folder}/{name}"), &script);
}

/// Creates a test folder that simulates a machine with the programs of [`STUB_PROGRAMS`].
fn dir_with_stubs() -> TestDir {
    let dir = TestDir::new();
    for (name, script) in STUB_PROGRAMS {
        write_stub(&dir, if name == "rustup" { "parts" } else { "bin" }, name, script);
    }
    write_stub(&dir, "parts", "grader", "echo part1/election");
    for name in SYSTEM_PROGRAMS.split_whitespace() {
        let candidates = ["/usr/bin", "/bin"].map(|folder| Path::new(folder).join(name));
        let real_path =
            candidates.iter().find(|candidate| candidate.exists()).expect("a usual program");
        symlink(real_path, dir.path("bin").join(name)).expect("linked");
    }
    dir
}

/// Runs `script` with the stub programs on the `PATH`. Returns the script's output and the log of
/// its calls to the stubs.
fn run_script(dir: &TestDir, script: &str) -> (Output, String) {
    let (bin, parts, calls) = (dir.path("bin"), dir.path("parts"), dir.write("calls", ""));
    let output = Command::new("/bin/bash")
        .args([dir.path(script), dir.path("toolkit")])
        .env_clear()
        .envs([("PATH", &bin), ("BIN", &bin), ("PARTS", &parts), ("CALLS", &calls)])
        .envs([("HOME", dir.path("home")), ("AUTOGRADER_ROOT", dir.path("autograder"))])
        .output()
        .expect("a shell");
    (output, read(&calls))
}

/// Runs `script`, asserts that it succeeds, and returns the log of its calls to the stub programs.
fn run_script_ok(dir: &TestDir, script: &str) -> String {
    let (output, calls) = run_script(dir, script);
    assert!(output.status.success(), "{calls}\n{output:?}");
    calls
}

/// Generates a Gradescope autograder and runs its `setup.sh`. Returns the log of the calls to the
/// stub programs.
fn set_up_autograder(dir: &TestDir) -> String {
    dir.plain_grader("new raft mine --ci gradescope").assert().success();
    let zip = fs::File::open(dir.path("mine/autograder.zip")).expect("a file");
    let mut zip = zip::ZipArchive::new(zip).expect("a zip");
    zip.extract(dir.path("autograder/source")).expect("extracted");
    run_script_ok(dir, "autograder/source/setup.sh")
}

#[test]
#[ignore = "slow"]
fn setup_script_compiles_grader_only_if_the_bundled_binary_fails() {
    for (script, is_compiled) in [("echo came/along", false), ("exit 126", true)] {
        let dir = dir_with_stubs();
        write_stub(&dir, "autograder/toolkit/bin", "grader", script);
        let calls = set_up_autograder(&dir);
        assert_eq!(calls.contains("--package grader"), is_compiled, "{calls}");
        let tests = read(&dir.path("autograder/source/tests.txt"));
        assert_eq!(tests, if is_compiled { "part1/election\n" } else { "came/along\n" });
    }
}

#[test]
#[ignore = "slow"]
fn setup_script_downloads_rustup_when_the_system_rust_is_too_old() {
    let dir = dir_with_stubs();
    let calls = set_up_autograder(&dir);
    let commit = fs::read_to_string(dir.path("autograder/toolkit/grader/COMMIT"));
    let commit = commit.as_deref().unwrap_or("unknown commit");
    let version = format!("grader {} ({commit})\n", env!("CARGO_PKG_VERSION"));
    dir.plain_grader("--version").assert().stdout_eq(version);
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
fn setup_script_rejects_a_binary_for_another_cpu_architecture() {
    let dir = dir_with_stubs();
    let starts = || {
        let mut check = dir.process(Path::new("/bin/bash"));
        check
            .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/build/starts.sh"))
            .arg(crate::grader_path());
        check.env("PATH", dir.path("bin")).status().expect("a shell").success()
    };
    assert!(starts());
    // Change the architecture in the ELF header of `sh`, so that the machine appears to have a
    // different architecture than the `grader` binary.
    let mut header = fs::read("/bin/sh").expect("a shell");
    header[18] ^= 1;
    fs::remove_file(dir.path("bin/sh")).expect("the link is removed");
    fs::write(dir.write_program("bin/sh", ""), header).expect("written");
    assert!(!starts());
}

/// Creates a package for the `curl` stub to serve, whose `grader` prints `version`. Returns the
/// `sha256sum` output for the package.
fn publish_package(dir: &TestDir, version: &str) -> String {
    write_stub(dir, "grader-1", "grader", &format!("echo '{}'", version.trim()));
    let pack = "tar czf parts/package.tar.gz grader-1 && sha256sum parts/package.tar.gz";
    let output = dir.process(Path::new("sh")).args(["-c", pack]).output().expect("a shell");
    String::from_utf8(output.stdout).expect("a text").trim().to_owned()
}

/// Regenerates the setup files in the folder `mine`, so that they download the package and expect
/// `checksum`.
fn configure_download(dir: &TestDir, checksum: &str) {
    // The URL contains shell metacharacters, which the generated script must treat as plain text.
    let url = "http://127.0.0.1/a&b/$(exit)/it's/package.tar.gz";
    let processor = std::env::consts::ARCH;
    dir.write(
        "grader.toml",
        &format!("[download.{processor}]\nurl = {url:?}\nsha256 = {checksum:?}"),
    );
    dir.plain_grader("setup mine --config grader.toml").assert().success();
}

#[test]
#[ignore = "slow"]
fn install_script_downloads_a_prebuilt_grader_instead_of_installing_rust() {
    let dir = dir_with_stubs();
    let version = dir.plain_grader("--version").output().expect("it starts").stdout;
    let version = String::from_utf8(version).expect("a text");
    dir.plain_grader("new raft mine --language python").assert().success();
    let script = "mine/.devcontainer/install.sh";
    let refused = |expected_error: &str| {
        let (done, calls) = run_script(&dir, script);
        let stderr = String::from_utf8_lossy(&done.stderr);
        assert!(!done.status.success() && stderr.contains(expected_error), "{stderr}");
        assert!(
            stderr.contains("[download]") && !dir.path("toolkit/installed").exists(),
            "{stderr}"
        );
        calls
    };

    let checksum = publish_package(&dir, "grader 0.1.0");
    configure_download(&dir, &"0".repeat(64));
    assert!(!refused("has the checksum").contains("grader --version"));
    configure_download(&dir, &checksum);
    refused("contains grader 0.1.0, but the lab needs");

    configure_download(&dir, &publish_package(&dir, &version).to_uppercase());
    assert!(read(&dir.path("mine/.devcontainer/Dockerfile")).contains("FROM debian:"));
    // Convert the script to CRLF line endings, as git does on Windows.
    dir.write(script, &read(&dir.path(script)).replace('\n', "\r\n"));
    let calls = run_script_ok(&dir, script);
    assert!(calls.contains("/a&b/$(exit)/it's/") && calls.contains("s python3\n"), "{calls}");
    assert!(!calls.contains("cargo") && !calls.contains("rust"), "{calls}");
    assert!(dir.path("toolkit/target/release/grader").is_file());
    // A second CI job finds `grader` in the cache and does not download it again.
    assert!(!run_script_ok(&dir, script).contains("curl"));
}

#[test]
#[ignore = "slow"]
fn generated_ci_workflows_cache_the_grader_even_if_grading_fails() {
    let dir = TestDir::new();
    dir.plain_grader("new raft mine --ci github,gitlab").assert().success();
    let read = |file: &str| read(&dir.path("mine").join(file));
    let workflow = read(".github/workflows/grade.yml");
    let place = |words: &str| workflow.find(words).unwrap_or_else(|| panic!("{words}: {workflow}"));
    assert!(place("bash ci/install-grader.sh") < place("actions/cache/save@"));
    assert!(place("actions/cache/save@") < place("grader run "));
    // GitLab saves its cache at the end of a job, so the cache must also be saved if the job fails.
    assert!(read(".gitlab-ci.yml").contains("when: always"));
}

#[needs(schemas)]
#[test]
#[ignore = "slow"]
fn generated_install_scripts_pass_shellcheck() {
    let dir = TestDir::new();
    let package = format!("{{ url = 'https://127.0.0.1/a', sha256 = '{}' }}", "0".repeat(64));
    dir.write("course.toml", &format!("[download]\naarch64 = {package}"));
    dir.write("go/go.mod", "module lab");
    dir.write("go/a_test.go", "package lab");
    for words in ["new raft rust", "new kv java --language java --config course.toml", "setup go"] {
        dir.plain_grader(words).assert().success();
    }
    let scripts = ["rust", "java", "go"].map(|folder| format!("{folder}/.devcontainer/install.sh"));
    let done = dir.process(Path::new("shellcheck")).args(scripts).output().expect("it is there");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stdout));
}
