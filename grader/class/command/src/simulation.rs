//! The parts that the simulators of this crate share: the loop over the seeds, and the files and
//! commands in the current directory. [`testkit::class`] lists all simulators of classes.

use std::fmt::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

use reports::class::Class;

use crate::exit::{CLASS_UNFINISHED, PASSED, Result};
use crate::histories::course::MANIFEST;
use crate::histories::fake_examiner::{self, library_source};

/// The variable that tells a worker process its number, starting at 0.
const WORKER_VAR: &str = "LAB_CLASS_WORKER";

/// Calls `check` for each of the [seeds](testkit::class::seeds), in an empty current directory.
///
/// The seeds are divided among worker processes, each of which runs the calling `test` again. In a
/// worker, returns the results for that worker's seeds. In the parent process, returns no results.
pub(crate) fn check_seeds<T>(test: &str, default_count: u64, check: impl Fn(u64) -> T) -> Vec<T> {
    let Ok(worker) = env::var(WORKER_VAR) else {
        run_in_subprocesses(test);
        return Vec::new();
    };
    let check_in_folder = |seed: u64| {
        let folder = seed.to_string();
        fs::create_dir(&folder).and_then(|()| env::set_current_dir(&folder)).expect("a folder");
        let result = check(seed);
        env::set_current_dir("..").and_then(|()| fs::remove_dir_all(folder)).expect("removed");
        result
    };
    let seeds = testkit::class::seeds(default_count).skip(worker.parse().expect("a number"));
    seeds.step_by(runner::shares::cores()).map(check_in_folder).collect()
}

/// Runs `test` in one subprocess per CPU core. Separate processes are needed because `grader class`
/// prints output and uses the current directory.
fn run_in_subprocesses(test: &str) {
    let cores = runner::shares::cores() as u64;
    let start = |worker: u64| {
        // Prefer a folder in memory, because each invocation waits for its writes to reach the
        // disk.
        let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
        let folder = folder.expect("a folder");
        let output = fs::File::create(folder.path().join("output")).expect("a file");
        let mut command = Command::new(env::current_exe().expect("this test"));
        command.args(["--include-ignored", "--exact", test]);
        command.env(WORKER_VAR, worker.to_string()).current_dir(folder.path());
        (command.stdout(output).stderr(Stdio::null()).spawn().expect("started"), folder)
    };
    for (mut process, folder) in (0..cores).map(start).collect::<Vec<_>>() {
        let has_passed = process.wait().expect("ended").success();
        let output = fs::read_to_string(folder.path().join("output")).expect("its output");
        let failure = output.split_once("\nfailures:").map_or("", |(_, failure)| failure);
        assert!(has_passed && output.contains("test result: ok. 1 passed"), "{failure}");
    }
}

/// Runs `grader class` with the additional `args`, and appends the command and its outcome to
/// `log`.
pub(crate) fn try_run_class(args: &str, log: &mut String) -> Result<u8> {
    let command_line = format!("class s --count 1 --seed 1 {args}");
    let outcome = fake_examiner::run_class(&command_line);
    let _ = writeln!(log, "  {command_line}: {:?}", outcome.as_ref().map_err(|stop| &stop.message));
    outcome
}

/// Grades the class into the folder `out`, and returns the summary. Panics with `log` if the
/// command fails.
pub(crate) fn run_class(out: &str, args: &str, log: &mut String) -> Class {
    let outcome = try_run_class(&format!("--out {out} {args}"), log);
    assert!(matches!(outcome, Ok(PASSED | CLASS_UNFINISHED)), "{log}");
    Class::read(out.as_ref()).expect("a summary")
}

/// Writes `file`, and creates its parent folders if needed.
pub(crate) fn write(file: impl AsRef<Path>, text: &str) {
    let file = file.as_ref();
    fs::create_dir_all(file.parent().expect("a folder")).expect("created");
    fs::write(file, text).expect("written");
}

/// Writes a Rust package that passes `passes` tests. Packages with different `version`s have
/// different digests.
pub(crate) fn write_package(folder: impl AsRef<Path>, passes: usize, version: usize) {
    write(folder.as_ref().join("Cargo.toml"), MANIFEST);
    write(folder.as_ref().join("src/lib.rs"), &library_source(passes, version));
}

/// Replaces the content of the folder `to` with a copy of the content of the folder `from`.
pub(crate) fn replace_files(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for old in fs::read_dir(to).expect("a folder").flatten().map(|entry| entry.path()) {
        fs::remove_file(&old).or_else(|_| fs::remove_dir_all(&old)).expect("removed");
    }
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let from = entry.path();
        let to = to.join(entry.file_name());
        if from.is_dir() {
            replace_files(&from, &to);
        } else {
            fs::copy(from, to).expect("copied");
        }
    }
}

/// Returns a git command for the repository `folder` that ignores this machine's git settings.
pub(crate) fn git(folder: &str, args: &str) -> Command {
    let mut git = Command::new("git");
    git.current_dir(folder).args(args.split_whitespace());
    git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", "/dev/null");
    git
}
