//! The command as people and scripts use it: what it prints, its exit codes, and that it leaves no
//! process behind. A fixture stands in for the harness.

#![allow(clippy::disallowed_methods, reason = "the tests of the grader live outside every world")]
#![allow(clippy::needless_raw_string_hashes, reason = "snapbox writes its snapshots so")]

mod audit;
mod build;
mod ci;
mod class;
mod classroom50;
mod cluster;
mod debugger;
mod explore;
mod go;
mod gradescope;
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

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process;
use std::time::Duration;

use snapbox::cmd::Command;
use testkit::{Folder, names as files, read};

/// A folder of its own for one test, and the grader started in it.
struct TestDir(Folder);
testkit::deref_to_folder!(TestDir, 0);

impl TestDir {
    /// A folder with the fixture for a harness.
    fn new() -> Self {
        let dir = Self(Folder::default());
        dir.write("catalogue.json", &versioned(&read(&fixture("catalogue.json"))));
        dir.write_program("fake-harness", &versioned(&read(&fixture("fake-harness"))));
        fs::create_dir(dir.path("pids")).expect("a folder");
        dir.fake("FAKE_PIDS", dir.path("pids"));
        dir
    }

    /// Sets a variable of the fixture.
    fn fake(&self, name: &str, value: impl AsRef<Path>) {
        let file = self.path("fake-harness.env");
        let mut file = File::options().create(true).append(true).open(file).expect("a file");
        writeln!(file, "{name}='{}'", value.as_ref().display()).expect("written");
    }

    /// Waits until so many runs have been started.
    fn wait_for_runs(&self, many: usize) {
        while files(&self.path("pids")).len() < many {
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// Whether no run was started.
    fn no_run_was_started(&self) -> bool {
        files(&self.path("pids")).is_empty()
    }

    /// `program` here, with an environment that neither a developer's own settings nor those of a
    /// CI service reach.
    fn process(&self, program: &Path) -> process::Command {
        let mut command = process::Command::new(program);
        command
            .current_dir(self.root())
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default())
            .env("TMPDIR", self.root())
            .env("CARGO_TARGET_DIR", self.path("target"))
            .env("GRADER_HISTORY", self.path("history"))
            .env("XDG_DATA_HOME", self.path("data"));
        command
    }

    /// The same, with the fixture for a harness. It starts programs and writes files, as no
    /// submission may.
    fn process_with_harness(&self, program: &Path) -> process::Command {
        let mut command = self.process(program);
        command.env("GRADER_HARNESS", self.path("fake-harness")).env("GRADER_SANDBOX", "off");
        command
    }

    /// `grader WORDS`, run to its end.
    fn bare(&self, words: &str) -> Command {
        Command::from_std(self.process(program())).args(words.split_whitespace())
    }

    /// The same, with the fixture for a harness.
    fn grader(&self, words: &str) -> Command {
        Command::from_std(self.process_with_harness(program())).args(words.split_whitespace())
    }

    /// Runs `grader WORDS --json FILE` and reads the report; it must end with `code`.
    fn report(&self, words: &str, code: i32) -> serde_json::Value {
        self.grader(words).args(["--json", "report.json"]).assert().code(code);
        read_json(&self.path("report.json"))
    }
}

fn program() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_grader"))
}

/// The name of the folder in which `grader` builds a toolkit: `debug` or `release`.
fn profile_folder() -> &'static str {
    if program().ends_with("release/grader") { "release" } else { "debug" }
}

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

/// A fixture that speaks today's protocol.
fn versioned(fixture: &str) -> String {
    fixture.replace("PROTOCOL", &protocol::PROTOCOL.to_string())
}

fn read_json(file: &Path) -> serde_json::Value {
    serde_json::from_slice(&fs::read(file).expect("a file")).expect("JSON")
}

/// The JSON in `file`, which must obey our schema of `format`.
fn read_valid(file: &Path, format: &str) -> serde_json::Value {
    let schemas = Path::new(env!("CARGO_MANIFEST_DIR")).join("../reports/schema");
    let schema = read_json(&schemas.join(format!("{format}.schema.json")));
    let schema = jsonschema::draft202012::new(&schema).expect("a schema");
    let json = read_json(file);
    let faults: Vec<String> = schema.iter_errors(&json).map(|error| error.to_string()).collect();
    assert_eq!(faults, [""; 0], "{json}");
    json
}
