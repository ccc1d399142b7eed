//! Implements `grader watch`, which reruns the tests whenever the submission changes.
//!
//! Each round starts `grader run` as a new process. This way, no state remains from the previous
//! round, and the settings are read again.

mod files;
mod triggers;

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};
use std::ops::ControlFlow::{self, Break, Continue};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::{env, fs};

use jiff::ZonedDateTime;
use rustix::process::{Pid, Signal, kill_process};

use self::files::WatchedFiles;
use self::triggers::{Trigger, Triggers};
use crate::cli::{self, CommandPaths, RunArgs};
use crate::exit::{self, BUILD_FAILED, FLAKY, NO_TESTS, Result, TESTS_FAILED, UNDETERMINED, USAGE};
use crate::history::{HistoryStore, SessionSummary, WATCH_VARIABLE};
use crate::machine;
use crate::outputs::destinations;
use crate::plan::BaseConfig;
use crate::signals::Interrupt;
use crate::terminal::{self, keys};

/// Runs the tests after each change to the submission, and returns the exit code when the user
/// quits.
pub(crate) fn watch_submission(
    args: &RunArgs,
    paths: &CommandPaths,
    base: &BaseConfig,
) -> Result<u8> {
    let source = base.find_source(&args.submission)?;
    let settings = base.settings.file.as_ref().map(|file| file.path.as_path());
    let history = base.history().ok();
    let mut outputs = destinations::list(paths, settings);
    outputs.extend(history.iter().map(|store| store.folder().to_owned()));
    outputs.extend(["/dev/stdout", "/dev/stderr"].map(PathBuf::from));
    let files = WatchedFiles::new(source.path(), settings, outputs);
    let saves_history = !args.no_history.unwrap_or(base.settings.history.off);
    let watcher = Watcher {
        words: replace_watch_with_run(env::args_os().collect()),
        triggers: Triggers::new(files, Interrupt::listen()?),
        history: history.filter(|_| saves_history && !args.rerun_failed),
        submission: source.path().to_owned(),
        is_failing: false,
    };
    watcher.watch()
}

/// The exit code of tests that ran to their end, or the trigger that stopped them.
type Outcome = ControlFlow<Trigger, u8>;

struct Watcher {
    /// The command line of `grader run`.
    words: Vec<OsString>,
    triggers: Triggers,
    /// The history in which `--rerun-failed` finds the failed tests, or `None` if a round cannot
    /// add that option.
    history: Option<HistoryStore>,
    submission: PathBuf,
    /// Whether the latest session in the history has failed tests, which should run first.
    is_failing: bool,
}

impl Watcher {
    fn watch(mut self) -> Result<u8> {
        let mut previous_trigger = None;
        loop {
            clear_screen();
            match previous_trigger {
                None => self.triggers.files.warn_if_too_many(),
                Some(trigger) => announce_round(trigger),
            }
            let (trigger, code) = match self.run_round(previous_trigger == Some(Trigger::RunAll))? {
                // Exit if the first round rejects the command line, because no change to the
                // submission can fix that.
                Continue(code @ (USAGE | NO_TESTS)) if previous_trigger.is_none() => {
                    return Ok(code);
                }
                Continue(code) => (self.triggers.wait(), code),
                Break(trigger) => (trigger, UNDETERMINED),
            };
            match trigger {
                Trigger::Signal(signal) => return Ok(exit::interrupted(signal)),
                Trigger::Quit => return Ok(code),
                _ => previous_trigger = Some(trigger),
            }
        }
    }

    /// Runs the failed tests first, unless `runs_all` is set. Runs all selected tests only when the
    /// failed tests pass.
    fn run_round(&mut self, runs_all: bool) -> Result<Outcome> {
        if self.is_failing && !runs_all {
            let outcome = self.run_tests(&["--rerun-failed"])?;
            if self.is_failing || outcome.is_break() {
                return Ok(outcome);
            }
        }
        self.run_tests(&[])
    }

    /// Calls `grader run` with the additional `options`, and notes whether tests are failing.
    fn run_tests(&mut self, options: &[&str]) -> Result<Outcome> {
        let failed_session = self.is_failing.then(|| self.sessions().next()).flatten();
        let outcome = self.spawn_grader(options)?;
        match outcome {
            Continue(TESTS_FAILED | FLAKY) => self.is_failing = self.history.is_some(),
            // After a failed build, the same tests are still failing.
            Continue(BUILD_FAILED) | Break(Trigger::Signal(_) | Trigger::Quit) => {}
            Continue(_) => self.is_failing = false,
            Break(_) => {
                if let Some(failed) = failed_session {
                    self.remove_stopped_session(&failed.id);
                }
            }
        }
        Ok(outcome)
    }

    /// Returns the stored sessions of the submission, newest first.
    fn sessions(&self) -> impl Iterator<Item = SessionSummary> {
        let entries = self.history.iter().flat_map(HistoryStore::entries);
        // The sessions of the built-in reference solution have no path.
        entries.filter(|entry| entry.path.as_ref().is_none_or(|path| *path == self.submission))
    }

    /// Removes the session that a stopped round has stored after the session `failed_id`.
    ///
    /// `--rerun-failed` reads only the latest session. It would miss a flaky test that has passed
    /// its few runs before the stop.
    fn remove_stopped_session(&self, failed_id: &str) {
        let sessions: Vec<SessionSummary> = self.sessions().take(2).collect();
        if let (Some(store), [stopped, failed]) = (&self.history, &sessions[..])
            && failed.id == failed_id
            && store.read_report(stopped).is_ok_and(|report| report.interrupted)
        {
            let _ = fs::remove_dir_all(store.folder().join(&stopped.id));
        }
    }

    /// Runs `grader run` until it exits, or until a trigger stops it.
    fn spawn_grader(&mut self, options: &[&str]) -> Result<Outcome> {
        let to_error = |error| machine::fault("cannot start `grader run` to run the tests", error);
        let name = &self.words[0];
        let mut command = Command::new(env::current_exe().unwrap_or_else(|_| name.into()));
        // Pass on the program name that the user typed, because the printed replay commands use it.
        command.arg0(name).args(&self.words[1..]).args(options).env(WATCH_VARIABLE, "1");
        if io::stdin().is_terminal() {
            // Only the watcher may read keys and change the terminal's settings.
            command.stdin(Stdio::null());
        }
        let mut grader = command.spawn().map_err(to_error)?;
        loop {
            if let Some(trigger) = self.triggers.poll() {
                // A signal may have reached only this process. Always send SIGTERM, because a
                // second Ctrl-C would end the round before it has written its reports.
                let _ = kill_process(Pid::from_child(&grader), Signal::TERM);
                grader.wait().map_err(to_error)?;
                return Ok(Break(trigger));
            }
            if let Some(status) = grader.try_wait().map_err(to_error)? {
                return Ok(Continue(exit_code(status)));
            }
        }
    }
}

fn exit_code(status: ExitStatus) -> u8 {
    let signal_code = || exit::interrupted(status.signal().unwrap_or_default());
    status.code().map_or_else(signal_code, |code| code as u8)
}

/// Clears the screen, but not the scrollback buffer. Does nothing if any output goes to a file or a
/// pipe, or if this process is a background job.
fn clear_screen() {
    let is_dumb = env::var_os("TERM").is_some_and(|name| name == "dumb");
    if keys::is_in_foreground(io::stdout()) && keys::is_in_foreground(io::stderr()) && !is_dumb {
        // `terminal::tell` would remove the escape sequences if colours are turned off.
        let _ = io::stderr().write_all(b"\x1b[H\x1b[2J");
    }
}

/// Prints the time and the reason for a new round.
fn announce_round(trigger: Trigger) {
    let reason = match trigger {
        Trigger::FileChanged => "a file changed, so the tests run again",
        Trigger::RunAll => "all selected tests run again",
        _ => "the tests run again",
    };
    terminal::tell(&format!("\n{}: {reason}\n", ZonedDateTime::now().strftime("%H:%M:%S")));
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
}
