//! Implements `grader check`, which tests whether a server follows the JSON-lines protocol.

use std::fs;

use protocol::{CONVERSATION, Failure, harmless};
use reports::terminal::{Options, labelled};
use reports::units::plural;
use runner::RunResult;

use crate::build;
use crate::build::conversation::{self, is_event};
use crate::cli::CheckArgs;
use crate::exit::{NO_TESTS, PASSED, Result, Stop, TESTS_FAILED};
use crate::intake;
use crate::lab::RAFT;
use crate::machine;
use crate::plan::BaseConfig;
use crate::plan::command::ServerSpec;
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, Screen};
use crate::trace::TraceFile;

/// Width in columns of the printed messages between the grader and a server. `docs/languages.md`
/// shows an example.
const OUTPUT_WIDTH: usize = 100;
/// Width in columns of the sender's label (`grader` or `program`) before each printed message.
const LABEL_WIDTH: usize = 9;
/// Maximum number of lines that are shown from the end of a server's output after a failure.
const MAX_OUTPUT_LINES: usize = 20;
/// ID of an additional test that `grader check` runs for Raft servers. This test covers commands
/// and restarts, whereas the first Raft test covers only an election.
const RAFT_RESTART_TEST: &str = "part3/basic-persistence";

/// Runs the first simulated test of each contract that the submission's servers implement. For
/// Raft, also runs `RAFT_RESTART_TEST`. Reports the first protocol violation or test failure.
pub(crate) fn check_protocol(args: &CheckArgs, base: &BaseConfig) -> Result<u8> {
    let source = intake::resolve_source(&args.submission, base)?;
    let Some(ServerSpec { command, implements, .. }) = source.servers() else {
        let message = "`grader check` works only for servers that use the JSON-lines protocol. \
                       Pass the command that starts a server with `--node`, or set `command` in \
                       the submission's `node.toml`";
        return Err(Stop::usage(message));
    };
    let interrupt = Interrupt::listen()?;
    let harness = build::harness(&source, base, &interrupt)?;
    let mut tests = Vec::new();
    for kind in implements {
        tests.extend(conversation::conversation_tests(kind, &harness.catalogue).first().copied());
        tests.extend((kind == RAFT).then_some(RAFT_RESTART_TEST));
    }
    if tests.is_empty() {
        let message = "`grader check` needs a test that runs on the simulated clock, but there is \
                       no such test for these servers. Run `grader list` to see the available \
                       tests";
        return Err(Stop::new(NO_TESTS, message));
    }
    let (command, mut events) = (harmless::line(command), 0);
    for test in tests {
        let trace = TraceFile::temporary()?;
        let file = Some(trace.path().to_owned());
        let result =
            conversation::converse(&harness.program(), (CONVERSATION, test), file, &interrupt)?;
        let transcript = fs::read_to_string(trace.path()).map_err(|error| {
            machine::fault(
                "cannot read the log of the messages between the grader and the server",
                error,
            )
        })?;
        if base.detail == Detail::All {
            Screen::Stdout
                .print(&(transcript.lines().map(format_message).collect::<String>() + "\n"))?;
        }
        if let Some(failure) = result.failure() {
            Screen::Stdout.print(&format_failure(&command, failure, &result))?;
            return Ok(TESTS_FAILED);
        }
        for warning in result.record.iter().flat_map(|record| &record.warnings) {
            terminal::warn(&warning.message);
        }
        events += transcript.lines().filter(|line| is_event(line)).count() as u64;
    }
    let events = plural(events, "event");
    let line =
        format!("`{command}` follows the protocol: the server replied correctly to {events}\n");
    Screen::Stdout.print(&line)?;
    Ok(PASSED)
}

/// Formats a failure of the server that `command` starts, followed by the last lines of the
/// server's output.
fn format_failure(command: &str, failure: &Failure, result: &RunResult) -> String {
    let verb = if failure.location.is_some() { "failed a test" } else { "violates the protocol" };
    let first_line = format!("`{command}` {verb}: {}\n", failure.message);
    let indented = |line: &String| format!("  {}\n", harmless::line(line));
    let output_lines = result.log.last_lines(MAX_OUTPUT_LINES);
    let heading = if output_lines.is_empty() { "" } else { "last lines of the server's output:\n" };
    let details = failure.details.iter().map(indented);
    let lines = [first_line].into_iter().chain(details).chain([heading.to_owned()]);
    lines.chain(output_lines.iter().map(indented)).collect()
}

/// Formats one protocol message for display, with a label that shows its sender.
fn format_message(line: &str) -> String {
    let speaker = if is_event(line) { "grader" } else { "program" };
    let options = Options { width: OUTPUT_WIDTH, color: false };
    labelled(0, LABEL_WIDTH, speaker, &add_spaces_after_commas(&harmless::line(line)), options)
}

/// Adds a space after each comma outside of JSON strings, so that a long line can be wrapped there.
fn add_spaces_after_commas(json: &str) -> String {
    let (mut text, mut is_quoted, mut is_escaped) = (String::new(), false, false);
    for c in json.chars() {
        text.push(c);
        is_quoted ^= c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        if !is_quoted && c == ',' {
            text.push(' ');
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_formatter_adds_spaces_after_commas_except_in_strings() {
        let line = r#"{"a":"x,\"y:z","b":[1,2]}"#;
        assert_eq!(add_spaces_after_commas(line), r#"{"a":"x,\"y:z", "b":[1, 2]}"#);
    }
}
