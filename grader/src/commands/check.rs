//! `grader check`.

use std::fs;

use protocol::{CONVERSATION, Failure, harmless};
use reports::terminal::{Options, labelled};
use reports::units::plural;
use runner::RunResult;

use crate::build;
use crate::build::servers::{self, is_event};
use crate::cli::CheckArgs;
use crate::exit::{NO_TESTS, PASSED, Result, Stop, TESTS_FAILED};
use crate::intake;
use crate::lab::RAFT;
use crate::machine;
use crate::plan::Base;
use crate::plan::command::Servers;
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, Screen};
use crate::trace::TraceFile;

/// Columns of a conversation. `docs/languages.md` shows one.
const COLUMNS: usize = 100;
/// Columns before what is said.
const LABEL: usize = 9;
/// Lines of what a server has printed that are shown.
const LAST_WORDS: usize = 20;
/// Raft's first test has only an election. This one adds commands and restarts.
const RAFT_RESTARTS: &str = "part3/basic-persistence";

/// Runs the first test of each contract of the servers, and says where they break the protocol.
pub(crate) fn check(args: &CheckArgs, base: &Base) -> Result<u8> {
    let source = intake::source(&args.submission, base)?;
    let Some(Servers { command, implements, .. }) = source.servers() else {
        let why = "this is for servers that speak JSON lines: name the command that starts one \
                   with --node, or write it into the submission's node.toml";
        return Err(Stop::usage(why));
    };
    let interrupt = Interrupt::listen()?;
    let harness = build::harness(&source, base, &interrupt)?;
    let mut tests = Vec::new();
    for kind in implements {
        tests.extend(servers::tests_of(kind, &harness.catalogue).first().copied());
        tests.extend((kind == RAFT).then_some(RAFT_RESTARTS));
    }
    if tests.is_empty() {
        let why = "no test on the simulated clock is for these servers; see `grader list`";
        return Err(Stop::new(NO_TESTS, why));
    }
    let (command, mut events) = (harmless::line(command), 0);
    for test in tests {
        let trace = TraceFile::temporary()?;
        let file = Some(trace.path().to_owned());
        let result = servers::converse(&harness.program(), (CONVERSATION, test), file, &interrupt)?;
        let said = fs::read_to_string(trace.path())
            .map_err(|error| machine::fault("cannot read the conversation", error))?;
        if base.detail == Detail::All {
            Screen::Stdout.print(&(said.lines().map(spoken).collect::<String>() + "\n"))?;
        }
        if let Some(failure) = result.failure() {
            Screen::Stdout.print(&account(&command, failure, &result))?;
            return Ok(TESTS_FAILED);
        }
        for remark in result.record.iter().flat_map(|record| &record.warnings) {
            terminal::warn(remark);
        }
        events += said.lines().filter(|line| is_event(line)).count() as u64;
    }
    let events = plural(events, "event");
    let line = format!("`{command}` speaks the protocol: {events}, each answered as it must be\n");
    Screen::Stdout.print(&line)?;
    Ok(PASSED)
}

/// Says how `command` has broken the protocol.
fn account(command: &str, failure: &Failure, result: &RunResult) -> String {
    let verb = if failure.location.is_some() { "fails" } else { "breaks the protocol" };
    let first = format!("`{command}` {verb}: {}\n", failure.message);
    let indented = |line: &String| format!("  {}\n", harmless::line(line));
    let printed = result.log.last_lines(LAST_WORDS);
    let heading = if printed.is_empty() { "" } else { "it has printed:\n" };
    let details = failure.details.iter().map(indented);
    let all = [first].into_iter().chain(details).chain([heading.to_owned()]);
    all.chain(printed.iter().map(indented)).collect()
}

/// A line of the conversation, with its speaker.
fn spoken(line: &str) -> String {
    let speaker = if is_event(line) { "grader" } else { "program" };
    let options = Options { width: COLUMNS, color: false };
    labelled(0, LABEL, speaker, &spaced(&harmless::line(line)), options)
}

/// The same JSON with a space after each comma, where a line can be broken.
fn spaced(json: &str) -> String {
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
    fn only_what_is_no_text_is_spaced() {
        let line = r#"{"a":"x,\"y:z","b":[1,2]}"#;
        assert_eq!(spaced(line), r#"{"a":"x,\"y:z", "b":[1, 2]}"#);
    }
}
