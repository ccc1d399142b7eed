//! Replaces this process with the script that `grader` writes to start the tests.

use std::convert::Infallible;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

/// The exit code that libtest uses for a failure.
const EXIT_FAILED: u8 = 101;

/// Asks `grader` for the script that starts the tests, and executes the script with the arguments
/// of this process. `variables` are added to the script's environment. Returns only after an error.
pub(crate) fn start_tests(variables: &[(&str, PathBuf)]) -> ExitCode {
    let Err(error) = exec(variables);
    eprintln!("error: {error}");
    EXIT_FAILED.into()
}

fn exec(variables: &[(&str, PathBuf)]) -> Result<Infallible, String> {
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
    let error =
        Command::new(&program).args(env::args_os().skip(1)).envs(variables.iter().cloned()).exec();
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
