//! Compares a replayed run with the original run, and decides the exit code of the replay.

use protocol::mark::Mark;
use runner::RunResult;
use scenario::Scenario;

use super::recorded_failure::RecordedFailure;
use super::summary;
use crate::exit::{self, Result};
use crate::lab::Labs;
use crate::plan::submission::Source;
use crate::session::replay_line::{ReplayLine, ReplayTarget};
use crate::terminal::{self, Screen};

/// A replayed run, together with what is known about the original run.
pub(super) struct Comparison<'a> {
    pub(super) result: &'a RunResult,
    /// The command that repeats the replayed run.
    pub(super) line: &'a ReplayLine<'a>,
    /// The original failure, if the replay was selected from a report.
    pub(super) recorded: Option<&'a RecordedFailure>,
    /// Whether the replay was selected from the remembered failures. Its exit code then has the
    /// same meaning as for a failure from a report.
    pub(super) is_remembered: bool,
    /// Number of runs that the test must still pass before its remembered failure is forgotten.
    pub(super) missing_passes: u64,
    /// The fingerprint of the original run, from `--was`. It is empty if the flag is absent.
    pub(super) previous_mark: Mark,
    /// A warning if the debugger has changed the run.
    pub(super) debugger_warning: Option<String>,
    /// Whether `--why` has already described the failure.
    pub(super) is_explained: bool,
    /// The environment variables that only the replay has, as `NAME=VALUE`.
    pub(super) switches: &'a [String],
    pub(super) source: &'a Source,
}

impl Comparison<'_> {
    /// Prints whether the replay had the same result as the original run, and returns the exit
    /// code.
    pub(super) fn print(&self, screen: Screen) -> Result<u8> {
        let Self { result, recorded, .. } = *self;
        if let Some(warning) = &self.debugger_warning {
            terminal::warn(warning);
            return Ok(if recorded.is_some() { exit::NOT_REPRODUCED } else { exit_code(result) });
        }
        let Some(recorded) = recorded else {
            self.print_mark_comparison(screen)?;
            return Ok(match result.failure() {
                _ if !self.is_remembered => exit_code(result),
                Some(failure) if self.previous_mark.identifies(failure) => exit::PASSED,
                _ => exit::NOT_REPRODUCED,
            });
        };
        let env_note = describe_added_switches(self.switches);
        let change_reason = env_note.as_deref().unwrap_or(possible_change_reason(self.source));
        let (verdict, code) =
            summary::compare_with_report(recorded, result, self.line.clock, change_reason);
        if !self.is_explained || code != exit::PASSED {
            screen.print(&summary::wrap_on_terminal(verdict + "\n", screen))?;
        }
        if result.passed() {
            self.print_mark_comparison(screen)?;
        }
        if let Some(env_note) = env_note.filter(|_| code == exit::NOT_REPRODUCED) {
            terminal::warn(&format!("{env_note}. This may be why the failure was not reproduced"));
        }
        Ok(code)
    }

    /// Prints the comparison of the two runs' fingerprints. After `--why`, only a difference is
    /// printed.
    fn print_mark_comparison(&self, screen: Screen) -> Result<()> {
        if self.is_explained && self.previous_mark.is_same_run(self.line.mark) != Some(false) {
            return Ok(());
        }
        screen.print(&format_comparison(self.previous_mark, self.line, self.missing_passes, screen))
    }
}

/// Describes how the replayed run differs from the earlier run that `previous_mark` identifies. If
/// one passing run does not prove a fix, adds a command that tries at least `min_runs` more seeds.
fn format_comparison(
    previous_mark: Mark,
    line: &ReplayLine<'_>,
    min_runs: u64,
    screen: Screen,
) -> String {
    let Some(comparison) = previous_mark.compare(line.mark, line.clock) else {
        return String::new();
    };
    let lab = match line.target {
        ReplayTarget::Scenario(Scenario { contract: Some(kind), .. }) => {
            Labs::explorable().find(|lab| lab.contracts.contains(kind)).map(|lab| lab.name)
        }
        _ => None,
    };
    let search =
        comparison.runs.map(|runs| format!("  {}\n", line.search_command(runs.max(min_runs), lab)));
    screen.wrapped(&comparison.text) + &search.unwrap_or_default()
}

/// Returns a note about the environment variables that only this replay has, if there are any.
fn describe_added_switches(switches: &[String]) -> Option<String> {
    let names = switches.join(" ");
    (!switches.is_empty())
        .then(|| format!("the original run did not have `{names}` in its environment"))
}

/// Returns the possible reasons why a replay with the same seed has a different trace hash.
fn possible_change_reason(source: &Source) -> &'static str {
    if source.has_contracts() {
        "the submission or the toolkit has changed since the original run"
    } else {
        "the Go version, the toolkit or the submission has changed since the original run, or the \
         run depends on the machine"
    }
}

/// Returns the exit code for a replay that is not compared with a recorded failure.
fn exit_code(result: &RunResult) -> u8 {
    match result.failure() {
        None => exit::PASSED,
        Some(failure) if failure.kind.says_nothing() => exit::UNDETERMINED,
        Some(_) => exit::TESTS_FAILED,
    }
}
