//! `grader watch`.
//!
//! Each time it runs this program again, as `grader run`, so that nothing is left of the time
//! before and the settings are read anew.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::{Duration, SystemTime};
use std::{env, fs};

use confine::files::Links;
use confine::walk::{self, Walk};
use jiff::Zoned;

use crate::cli::{self, RunArgs};
use crate::exit::{self, BUILD_FAILED, FLAKY, NO_TESTS, Result, TESTS_FAILED, USAGE};
use crate::machine;
use crate::plan::Base;
use crate::signals::Interrupt;
use crate::terminal;

/// How often the files are looked at. A submission has few, so asking the system for notice would
/// save nothing, and network folders give none.
const EVERY: Duration = Duration::from_millis(150);

/// Most files and folders that are looked at.
const MOST_FILES: usize = 20_000;

/// When each file of a submission was changed, and how long it is.
type State = BTreeMap<PathBuf, (Option<SystemTime>, u64)>;

/// Runs the tests after each change. After a failure, the tests that failed come first: the others
/// follow when those pass.
pub(crate) fn watch(args: &RunArgs, base: &Base) -> Result<u8> {
    let source = base.source(&args.submission)?;
    let settings = base.settings.file.as_ref().map(|file| file.path.clone());
    let words = run_words(env::args_os().collect());
    let keeps = !args.no_history.unwrap_or(base.settings.history.off);
    let interrupt = Interrupt::listen()?;
    let mut is_failing = false;
    let look = || state(source.path(), settings.as_deref());
    let mut before = look();
    let mut is_first = true;
    loop {
        if is_failing {
            let mut again = words.clone();
            again.push("--rerun-failed".into());
            let end = run(&again)?;
            // What does not build can be tried no more than once.
            is_failing = has_failures(end) || end.code() == Some(i32::from(BUILD_FAILED));
        }
        if !is_failing && interrupt.signal().is_none() {
            let end = run(&words)?;
            // No change to the submission mends what was typed.
            if let Some(code) = end.code().filter(|_| is_first)
                && [USAGE, NO_TESTS].map(i32::from).contains(&code)
            {
                return Ok(code as u8);
            }
            is_failing = has_failures(end) && keeps && !args.rerun_failed;
        }
        is_first = false;
        if let Some(signal) = interrupt.signal() {
            return Ok(exit::interrupted(signal));
        }
        terminal::tell("waiting for a change; Ctrl-C ends this\n");
        let Some(changed) = change(&before, look, &interrupt) else {
            return Ok(exit::interrupted(interrupt.signal().unwrap_or_default()));
        };
        before = changed;
        terminal::tell(&format!(
            "\n{}: something has changed\n",
            Zoned::now().strftime("%H:%M:%S")
        ));
    }
}

/// Waits until there is something else than `before` and it is the same at two looks: an editor
/// empties a file before it writes it, and a checkout takes its time. `None` after a signal.
fn change(before: &State, look: impl Fn() -> State, interrupt: &Interrupt) -> Option<State> {
    let mut last = before.clone();
    loop {
        let _ = interrupt.receiver().recv_timeout(EVERY);
        if interrupt.signal().is_some() {
            return None;
        }
        let now = look();
        if now == last && now != *before {
            return Some(now);
        }
        last = now;
    }
}

/// The command line `words` with `run` in the place of `watch`.
fn run_words(words: Vec<OsString>) -> Vec<OsString> {
    let is_run = |words: &Vec<OsString>| {
        cli::parse(words).is_ok_and(|cli| matches!(cli.command, cli::Command::Run(_)))
    };
    let replaced = (1..words.len()).filter(|at| words[*at] == "watch").map(|at| {
        let mut words = words.clone();
        words[at] = "run".into();
        words
    });
    replaced.into_iter().find(is_run).expect("the line was read with `watch` in it")
}

fn run(words: &[OsString]) -> Result<ExitStatus> {
    let program = env::current_exe().unwrap_or_else(|_| words[0].clone().into());
    // Replay lines have the name that was typed.
    let ended = Command::new(program).arg0(&words[0]).args(&words[1..]).status();
    ended.map_err(|error| machine::fault("cannot start the grader again", error))
}

fn has_failures(end: ExitStatus) -> bool {
    end.code().is_some_and(|code| code == i32::from(TESTS_FAILED) || code == i32::from(FLAKY))
}

/// The state of the files in `folder`, except hidden ones and what cargo builds, and of `settings`.
fn state(folder: &Path, settings: Option<&Path>) -> State {
    let counts = |entry: &walk::Entry| entry.name() != "target" && !entry.is_hidden();
    let entries = Walk::new(folder, Links::Refused).entering(counts).flatten().filter(counts);
    let named = settings.into_iter().chain([folder]).map(Path::to_owned);
    let stamp = |path: PathBuf| {
        let found = fs::symlink_metadata(&path).ok().filter(|found| !found.is_dir())?;
        Some((path, (found.modified().ok(), found.len())))
    };
    named.chain(entries.map(|entry| entry.path)).filter_map(stamp).take(MOST_FILES).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(Into::into).collect()
    }

    #[test]
    fn the_command_is_replaced_and_nothing_else() {
        let replaced = |line| run_words(words(line));
        assert_eq!(replaced("grader watch part1"), words("grader run part1"));
        let line = "grader --config watch watch --test watch";
        assert_eq!(replaced(line), words("grader --config watch run --test watch"));
    }

    #[test]
    fn changes_are_seen_where_a_person_makes_them() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |file: &str, text: &str| {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a parent")).expect("made");
            fs::write(path, text).expect("written");
        };
        write("src/lib.rs", "one");
        let before = state(folder.path(), None);
        assert_eq!(before.len(), 1);
        write("target/debug/x", "built");
        write(".git/index", "staged");
        assert_eq!(state(folder.path(), None), before);
        write("src/lib.rs", "longer");
        assert_ne!(state(folder.path(), None), before);
    }
}
