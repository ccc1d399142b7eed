//! Replaces this process by the program that `grader` builds of the package.

use std::convert::Infallible;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

/// The exit code of libtest after a failure.
const FAILED: u8 = 101;

/// Runs the suites of the package's labs, with the arguments of this process. Only the feature
/// `linked` needs `_submission`: `grader` finds it in the package's sources.
pub fn main<S>(_submission: fn() -> S) -> ExitCode {
    if is_debugged() {
        eprintln!("note: this code is optimized; for a debugger, build with `--features linked`");
    }
    let Err(why) = exec();
    eprintln!("error: {why}, or let cargo build the suites: add `--features labtest/linked`");
    FAILED.into()
}

/// Like [`main`], for a package with a course's own `_labs` in its folder `suite`.
pub fn main_with<L, S>(_labs: &[L], submission: fn() -> S) -> ExitCode {
    main(submission)
}

fn exec() -> Result<Infallible, String> {
    let grader = grader();
    let mut build = Command::new(&grader);
    build.arg("test-program").args(env::var_os("CARGO_MANIFEST_DIR")).stderr(Stdio::inherit());
    let built = build.output().map_err(|error| {
        format!("cannot start {}: {error}; install it and run `grader link`", grader.display())
    })?;
    if !built.status.success() {
        return Err("`grader` did not build the tests; correct what it says".to_owned());
    }
    let program = path(built.stdout.trim_ascii_end().to_vec());
    let error = Command::new(&program).args(env::args_os().skip(1)).exec();
    Err(format!("cannot start {}: {error}; run `grader doctor`", program.display()))
}

/// The command that linked the package to this toolkit, or that of a clone, or the one in `PATH`.
fn grader() -> PathBuf {
    let toolkit = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let noted = fs::read(toolkit.join("grader.path")).map(path);
    let newest_in_clone = ["target/debug/grader", "target/release/grader"]
        .map(|file| toolkit.join(file))
        .into_iter()
        .max_by_key(|file| file.metadata().and_then(|metadata| metadata.modified()).ok());
    let mut known = noted.into_iter().chain(newest_in_clone);
    known.find(|file| file.is_file()).unwrap_or_else(|| "grader".into())
}

fn path(bytes: Vec<u8>) -> PathBuf {
    OsString::from_vec(bytes).into()
}

fn is_debugged() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    status.lines().filter_map(|line| line.strip_prefix("TracerPid:")).any(|id| id.trim() != "0")
}
