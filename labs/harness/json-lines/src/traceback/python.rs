//! Parses Python's tracebacks. The output has the frames first (outermost first), followed by the
//! exception.

use std::path::Path;

use super::{Exception, Frame, ParsedFrame, Traceback, student_frames};
use crate::sources::Language;

const TRACEBACK_HEADING: &str = "Traceback (most recent call last):";
/// Start of the line that Python prints between a cause and the exception that was raised from it
/// with `raise … from`.
const CAUSE_SEPARATOR: &str = "The above exception was the direct cause";
/// Start of the line that Python prints between a caught exception and a second exception that its
/// handler raised.
const CONTEXT_SEPARATOR: &str = "During handling of the above exception";

pub(super) fn parse(lines: &[&str]) -> Option<Traceback> {
    let (mut start, exception) = last_exception(lines)?;
    let (mut chain, mut is_cause) = (vec![exception], true);
    while let Some(link) = lines[..start].iter().rposition(|line| !line.is_empty())
        && (lines[link].starts_with(CAUSE_SEPARATOR) || lines[link].starts_with(CONTEXT_SEPARATOR))
        && let Some((earlier, exception)) = last_exception(&lines[..link])
    {
        start = earlier;
        // Follow only explicit causes. If an exception was caught and its handler failed, the bug
        // is in the handler.
        is_cause &= lines[link].starts_with(CAUSE_SEPARATOR);
        chain.extend(is_cause.then_some(exception));
    }
    Some(Traceback { start_line: start, chain })
}

/// Returns the index of the first line of the last exception in `lines`, and the parsed exception.
fn last_exception(lines: &[&str]) -> Option<(usize, Exception)> {
    let innermost = lines.iter().rposition(|line| parse_frame(line).is_some())?;
    // The exception message is the first unindented line after the last frame. Also skip the `^`
    // and `~` markers below the source code, which may be unindented.
    let message = lines[innermost..].iter().find(|line| !line.starts_with([' ', '^', '~']))?;
    // The heading is optional, because Python prints none for a syntax error in the main file.
    let heading = lines[..innermost].iter().rposition(|line| !line.starts_with(' '));
    let start =
        heading.filter(|index| lines[*index].ends_with(TRACEBACK_HEADING)).unwrap_or(innermost);
    let calls = lines[start..=innermost].iter().rev().filter_map(|line| parse_frame(line));
    Some((
        start,
        Exception {
            description: format!("raised {message}"),
            is_exit: message.starts_with("SystemExit"),
            frames: student_frames(calls.collect()),
        },
    ))
}

/// Parses a Python stack frame such as `  File "raft.py", line 88, in on_timer`. The frame of a
/// syntax error has no function name.
fn parse_frame(line: &str) -> Option<ParsedFrame> {
    let (file, rest) = line.strip_prefix("  File \"")?.rsplit_once("\", line ")?;
    let (number, function) = rest.split_once(", in ").unwrap_or((rest, "<module>"));
    let number: u32 = number.parse().ok()?;
    let is_installed =
        ["/lib/python", "/lib64/python", "-packages/"].iter().any(|folder| file.contains(folder));
    Some(if Language::Python.is_library(Path::new(file)) {
        ParsedFrame::Library
    } else if is_installed || file.starts_with('<') {
        ParsedFrame::Other
    } else {
        let location = format!("{}:{number}", file.trim_start_matches("./"));
        ParsedFrame::Student(Frame {
            location,
            function: (function != "<module>").then(|| function.into()),
        })
    })
}
