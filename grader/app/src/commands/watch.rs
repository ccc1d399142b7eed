//! Implements `grader watch`, which reruns the tests whenever the submission changes.
//!
//! Each round starts `grader run` as a new process. This way, no state remains from the previous
//! round, and the settings are read again.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::{Duration, SystemTime};
use std::{env, fs};

use confine::files::Links;
use confine::walk::{self, Walk};
use jiff::ZonedDateTime;
use rustix::process::{Pid, Signal, kill_process};

use crate::cli::{self, RunArgs};
use crate::exit::{self, BUILD_FAILED, FLAKY, NO_TESTS, Result, TESTS_FAILED, USAGE};
use crate::history::WATCH_VARIABLE;
use crate::machine;
use crate::plan::BaseConfig;
use crate::signals::Interrupt;
use crate::terminal;

/// Interval at which the submission's files are polled for changes. File system notifications would
/// save nothing for so few files, and they do not work on network folders.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// Interval at which a round is polled for its exit status.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Maximum number of files that are polled for changes.
const MAX_WATCHED_FILES: usize = 20_000;

/// The modification time and the size in bytes of each watched file.
type FileSnapshot = BTreeMap<PathBuf, (Option<SystemTime>, u64)>;

/// Runs the tests after each change to the submission. After a failure, the failed tests run first,
/// and the other tests run only when those pass.
pub(crate) fn watch_submission(args: &RunArgs, base: &BaseConfig) -> Result<u8> {
    let source = base.find_source(&args.submission)?;
    let settings = base.settings.file.as_ref().map(|file| file.path.clone());
    let words = replace_watch_with_run(env::args_os().collect());
    let saves_history = !args.no_history.unwrap_or(base.settings.history.off);
    let interrupt = Interrupt::listen()?;
    let mut is_failing = false;
    let take_snapshot = || snapshot_files(source.path(), settings.as_deref());
    let mut previous = take_snapshot();
    if previous.len() == MAX_WATCHED_FILES {
        terminal::warn(&format!(
            "only the first {MAX_WATCHED_FILES} files of the submission are watched. Move large \
             folders that are not part of your code out of the submission"
        ));
    }
    let mut is_first = true;
    loop {
        if is_failing {
            let mut rerun_words = words.clone();
            rerun_words.push("--rerun-failed".into());
            let status = spawn_grader(&rerun_words, &interrupt)?;
            // Count a build error as a test failure, so that the full run below does not repeat the
            // failed build.
            is_failing = has_failures(status) || status.code() == Some(i32::from(BUILD_FAILED));
        }
        if !is_failing && interrupt.signal().is_none() {
            let status = spawn_grader(&words, &interrupt)?;
            // Exit if the first run rejects the command line, because no change to the submission
            // can fix that.
            if let Some(code) = status.code().filter(|_| is_first)
                && [USAGE, NO_TESTS].map(i32::from).contains(&code)
            {
                return Ok(code as u8);
            }
            is_failing = has_failures(status) && saves_history && !args.rerun_failed;
        }
        is_first = false;
        if let Some(signal) = interrupt.signal() {
            return Ok(exit::interrupted(signal));
        }
        terminal::tell("waiting for a file to change. Press Ctrl-C to quit\n");
        let Some(snapshot) = wait_for_change(&previous, take_snapshot, &interrupt) else {
            return Ok(exit::interrupted(interrupt.signal().unwrap_or_default()));
        };
        previous = snapshot;
        terminal::tell(&format!(
            "\n{}: a file changed, so the tests run again\n",
            ZonedDateTime::now().strftime("%H:%M:%S")
        ));
    }
}

/// Waits until the files differ from `previous`, and returns their new snapshot. Returns `None` if
/// a signal arrives.
///
/// The files must be the same in two consecutive polls, because an editor empties a file before
/// writing it, and a checkout takes time.
fn wait_for_change(
    previous: &FileSnapshot,
    take_snapshot: impl Fn() -> FileSnapshot,
    interrupt: &Interrupt,
) -> Option<FileSnapshot> {
    let mut last = previous.clone();
    loop {
        let _ = interrupt.receiver().recv_timeout(POLL_INTERVAL);
        if interrupt.signal().is_some() {
            return None;
        }
        let current = take_snapshot();
        if current == last && current != *previous {
            return Some(current);
        }
        last = current;
    }
}

/// Returns the command line `words` with the subcommand `watch` replaced by `run`.
fn replace_watch_with_run(words: Vec<OsString>) -> Vec<OsString> {
    let is_run = |words: &Vec<OsString>| {
        cli::parse(words).is_ok_and(|cli| matches!(cli.command, cli::Command::Run(_)))
    };
    let candidates = (1..words.len()).filter(|index| words[*index] == "watch").map(|index| {
        let mut words = words.clone();
        words[index] = "run".into();
        words
    });
    candidates.into_iter().find(is_run).expect("the line was read with `watch` in it")
}

/// Runs one round, and returns its exit status. Stops the round if a signal arrives.
fn spawn_grader(words: &[OsString], interrupt: &Interrupt) -> Result<ExitStatus> {
    let to_error = |error| machine::fault("cannot start `grader run` to run the tests", error);
    let mut command = Command::new(env::current_exe().unwrap_or_else(|_| words[0].clone().into()));
    // Pass on the program name that the user typed, because the printed replay commands use it.
    command.arg0(&words[0]).args(&words[1..]).env(WATCH_VARIABLE, "1");
    let mut round = command.spawn().map_err(to_error)?;
    while interrupt.signal().is_none() {
        if let Some(status) = round.try_wait().map_err(to_error)? {
            return Ok(status);
        }
        let _ = interrupt.receiver().recv_timeout(EXIT_POLL_INTERVAL);
    }
    // The signal may have reached only this process. Always send SIGTERM, because a second Ctrl-C
    // would end the round before it has written its reports.
    let _ = kill_process(Pid::from_child(&round), Signal::TERM);
    round.wait().map_err(to_error)
}

fn has_failures(status: ExitStatus) -> bool {
    status.code().is_some_and(|code| code == i32::from(TESTS_FAILED) || code == i32::from(FLAKY))
}

/// Returns a snapshot of the files in `folder` and of the file `settings`. Hidden files and cargo's
/// `target` folder are skipped.
fn snapshot_files(folder: &Path, settings: Option<&Path>) -> FileSnapshot {
    let is_watched = |entry: &walk::Entry| entry.name() != "target" && !entry.is_hidden();
    let entries =
        Walk::new(folder, Links::Refused).entering(is_watched).flatten().filter(is_watched);
    let explicit_paths = settings.into_iter().chain([folder]).map(Path::to_owned);
    let stamp = |path: PathBuf| {
        let metadata = fs::symlink_metadata(&path).ok().filter(|metadata| !metadata.is_dir())?;
        Some((path, (metadata.modified().ok(), metadata.len())))
    };
    explicit_paths
        .chain(entries.map(|entry| entry.path))
        .filter_map(stamp)
        .take(MAX_WATCHED_FILES)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(Into::into).collect()
    }

    #[test]
    fn watch_converts_the_command_line_into_a_run_command() {
        let replaced = |line| replace_watch_with_run(words(line));
        assert_eq!(replaced("grader watch part1"), words("grader run part1"));
        let line = "grader --config watch watch --test watch";
        assert_eq!(replaced(line), words("grader --config watch run --test watch"));
    }

    #[test]
    fn watch_detects_source_changes_but_ignores_target_and_git_folders() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |file: &str, text: &str| {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a parent")).expect("made");
            fs::write(path, text).expect("written");
        };
        write("src/lib.rs", "one");
        let before = snapshot_files(folder.path(), None);
        assert_eq!(before.len(), 1);
        write("target/debug/x", "built");
        write(".git/index", "staged");
        assert_eq!(snapshot_files(folder.path(), None), before);
        write("src/lib.rs", "longer");
        assert_ne!(snapshot_files(folder.path(), None), before);
    }
}
