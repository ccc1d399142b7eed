//! End-to-end tests of the `grader` command. They check its output, its exit codes, and that it
//! leaves no process running. Many tests use the script `fake-harness` in place of the real
//! harness.

#![allow(clippy::disallowed_methods, reason = "the tests of the grader live outside every world")]
#![allow(clippy::needless_raw_string_hashes, reason = "snapbox writes its snapshots so")]

mod audit;
mod build;
mod cache;
mod ci;
mod class;
mod classroom50;
mod cluster;
mod course_settings;
mod daily_loop;
mod damage;
mod deadline;
mod debugger;
mod destinations;
mod explore;
mod go;
mod gradescope;
mod green;
mod history;
mod incremental;
mod intake;
mod isolation;
mod linearizable;
mod lines;
mod machine;
mod mounts;
mod new;
mod outputs;
mod own;
mod progress;
mod proof;
mod repeats;
mod replay;
mod run;
mod select;
mod setup;
mod shards;
mod signals;
mod student;
mod style;
mod toolkit;
mod usage;
mod warnings;
mod watch;
mod workflows;

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process;
use std::time::Duration;

use snapbox::cmd::Command;
use testkit::{Folder, names as files, read};

/// A temporary folder for one test, with methods that run `grader` in that folder.
struct TestDir(Folder);
testkit::deref_to_folder!(TestDir, 0);

impl TestDir {
    /// Creates a temporary folder that contains the fake harness and its test catalogue.
    fn new() -> Self {
        let dir = Self(Folder::default());
        dir.write("catalogue.json", &with_protocol_version(&read(&fixture_path("catalogue.json"))));
        dir.write_program(
            "fake-harness",
            &with_protocol_version(&read(&fixture_path("fake-harness"))),
        );
        fs::create_dir(dir.path("pids")).expect("a folder");
        dir.set_harness_var("FAKE_PIDS", dir.path("pids"));
        dir
    }

    /// Sets a shell variable that configures the fake harness.
    fn set_harness_var(&self, name: &str, value: impl AsRef<Path>) {
        let file = self.path("fake-harness.env");
        let mut file = File::options().create(true).append(true).open(file).expect("a file");
        writeln!(file, "{name}={}", shell_word(value.as_ref())).expect("written");
    }

    /// Waits until the fake harness has started at least `count` runs.
    fn wait_for_runs(&self, count: usize) {
        while files(&self.path("pids")).len() < count {
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// Returns `true` if the fake harness has not started any run.
    fn no_run_was_started(&self) -> bool {
        files(&self.path("pids")).is_empty()
    }

    /// Returns a command that runs `program` in the test folder. The environment is cleared, so
    /// that the settings of a developer or a CI service cannot affect the test.
    fn process(&self, program: &Path) -> process::Command {
        let mut command = process::Command::new(program);
        self.isolate(&mut command)
            .current_dir(self.root())
            .env("CARGO_TARGET_DIR", self.path("target"))
            .env("XDG_DATA_HOME", self.path("data"));
        command
    }

    /// Like `process`, but configures `grader` to use the fake harness. The sandbox is turned off,
    /// because the fake harness starts programs and writes files, which the sandbox forbids.
    fn process_with_harness(&self, program: &Path) -> process::Command {
        let mut command = self.process(program);
        command.env("GRADER_HARNESS", self.path("fake-harness")).env("GRADER_SANDBOX", "off");
        command
    }

    /// Returns a command that runs `grader` with the whitespace-separated `args`, without the fake
    /// harness.
    fn plain_grader(&self, args: &str) -> Command {
        Command::from_std(self.process(grader_path())).args(args.split_whitespace())
    }

    /// Returns a command that runs `grader` with the whitespace-separated `args` and the fake
    /// harness.
    fn grader(&self, args: &str) -> Command {
        Command::from_std(self.process_with_harness(grader_path())).args(args.split_whitespace())
    }

    /// Runs `grader ARGS --json report.json`, asserts that the exit code is `code`, and returns the
    /// parsed report.
    fn report(&self, args: &str, code: i32) -> serde_json::Value {
        self.grader(args).args(["--json", "report.json"]).assert().code(code);
        read_json(&self.path("report.json"))
    }
}

fn grader_path() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_grader"))
}

/// Returns the name of the folder in which `grader` builds a toolkit: `debug` or `release`.
fn profile_folder() -> &'static str {
    if grader_path().ends_with("release/grader") { "release" } else { "debug" }
}

/// Returns `path` as one word of a shell command.
fn shell_word(path: &Path) -> String {
    shlex::try_quote(path.to_str().expect("UTF-8")).expect("no NUL").into_owned()
}

fn fixture_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

/// Replaces the placeholder `PROTOCOL` in the text of a fixture with the current protocol version.
fn with_protocol_version(fixture: &str) -> String {
    fixture.replace("PROTOCOL", &protocol::PROTOCOL.to_string())
}

fn read_json(file: &Path) -> serde_json::Value {
    serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON")
}

/// Parses the JSON in `file`, and asserts that it matches the schema of the report format `format`.
fn read_validated_json(file: &Path, format: &str) -> serde_json::Value {
    let schemas = Path::new(env!("CARGO_MANIFEST_DIR")).join("../reports/schema");
    let schema = read_json(&schemas.join(format!("{format}.schema.json")));
    let schema = jsonschema::draft202012::new(&schema).expect("a schema");
    let json = read_json(file);
    let violations: Vec<String> =
        schema.iter_errors(&json).map(|error| error.to_string()).collect();
    assert_eq!(violations, [""; 0], "{json}");
    json
}
