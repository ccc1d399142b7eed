//! Replaces this process with the test program that `grader` builds from the package.

use std::convert::Infallible;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

/// The exit code that libtest uses for a failure.
const EXIT_FAILED: u8 = 101;

/// Runs the suites of the package's labs, with the arguments of this process.
///
/// `_submission` is used only with the feature `linked`. Without that feature, `grader` finds the
/// submission in the package's sources.
pub fn main<S>(_submission: fn() -> S) -> ExitCode {
    if is_debugged() {
        eprintln!(
            "note: this test program is optimized, which makes debugging difficult. For an \
             unoptimized build, add `--features linked` to the cargo command"
        );
    }
    let Err(error) = exec();
    eprintln!(
        "error: {error}.\nAlternatively, add `--features labtest/linked` to the cargo command. \
         Cargo then builds the tests without `grader`."
    );
    EXIT_FAILED.into()
}

/// Like [`main`], but for a package that has a course's own labs in its `suite` folder.
pub fn main_with<L, S>(_labs: &[L], submission: fn() -> S) -> ExitCode {
    main(submission)
}

fn exec() -> Result<Infallible, String> {
    let grader = grader();
    let mut build = Command::new(&grader);
    build.arg("test-program").args(env::var_os("CARGO_MANIFEST_DIR")).stderr(Stdio::inherit());
    let output = build.output().map_err(|error| {
        format!(
            "cannot start `{}`: {error}. Install `grader`, and then run `grader link`",
            grader.display()
        )
    })?;
    if !output.status.success() {
        return Err(
            "`grader` could not build the tests. Fix the errors that are shown above".to_owned()
        );
    }
    let program = path(output.stdout.trim_ascii_end().to_vec());
    let error = Command::new(&program).args(env::args_os().skip(1)).exec();
    Err(format!(
        "cannot start the test program `{}`: {error}. Run `grader doctor` to check your setup",
        program.display()
    ))
}

/// Returns the path of the `grader` command.
///
/// The first choice is the `grader` binary whose path is stored in the toolkit's `grader.path`
/// file. The second is the newest binary in the toolkit's `target` folder. The fallback is `grader`
/// in `PATH`.
fn grader() -> PathBuf {
    let toolkit = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let linked_grader = fs::read(toolkit.join("grader.path")).map(path);
    let newest_in_clone = ["target/debug/grader", "target/release/grader"]
        .map(|file| toolkit.join(file))
        .into_iter()
        .max_by_key(|file| file.metadata().and_then(|metadata| metadata.modified()).ok());
    let mut candidates = linked_grader.into_iter().chain(newest_in_clone);
    candidates.find(|file| file.is_file()).unwrap_or_else(|| "grader".into())
}

fn path(bytes: Vec<u8>) -> PathBuf {
    OsString::from_vec(bytes).into()
}

fn is_debugged() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    status.lines().filter_map(|line| line.strip_prefix("TracerPid:")).any(|id| id.trim() != "0")
}
