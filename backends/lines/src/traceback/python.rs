//! Python's tracebacks: the calls from the outside in, then the exception.

use std::path::Path;

use super::{Call, Exception, Frame, Traceback, students};
use crate::sources::Language;

const HEADING: &str = "Traceback (most recent call last):";
/// The beginning of the line between `raise … from` and its cause.
const CAUSE: &str = "The above exception was the direct cause";
/// The beginning of the line after an exception that was caught.
const CONTEXT: &str = "During handling of the above exception";

pub(super) fn read(lines: &[&str]) -> Option<Traceback> {
    let (mut start, exception) = last(lines)?;
    let (mut chain, mut is_cause) = (vec![exception], true);
    while let Some(link) = lines[..start].iter().rposition(|line| !line.is_empty())
        && (lines[link].starts_with(CAUSE) || lines[link].starts_with(CONTEXT))
        && let Some((earlier, exception)) = last(&lines[..link])
    {
        start = earlier;
        // An exception that was caught is not the mistake: its handler has one.
        is_cause &= lines[link].starts_with(CAUSE);
        chain.extend(is_cause.then_some(exception));
    }
    Some(Traceback { start, chain })
}

/// Returns the last exception in `lines`, and the index of its first line.
fn last(lines: &[&str]) -> Option<(usize, Exception)> {
    let innermost = lines.iter().rposition(|line| call(line).is_some())?;
    // The code of a call is indented, but the marks under it need not be.
    let what = lines[innermost..].iter().find(|line| !line.starts_with([' ', '^', '~']))?;
    // A syntax error in the main file has no heading.
    let heading = lines[..innermost].iter().rposition(|line| !line.starts_with(' '));
    let start = heading.filter(|at| lines[*at].ends_with(HEADING)).unwrap_or(innermost);
    let calls = lines[start..=innermost].iter().rev().filter_map(|line| call(line));
    Some((start, Exception { what: format!("raised {what}"), frames: students(calls.collect()) }))
}

/// Reads `  File "raft.py", line 88, in on_timer`. A syntax error has no function.
fn call(line: &str) -> Option<Call> {
    let (file, rest) = line.strip_prefix("  File \"")?.rsplit_once("\", line ")?;
    let (number, function) = rest.split_once(", in ").unwrap_or((rest, "<module>"));
    let number: u32 = number.parse().ok()?;
    let is_installed =
        ["/lib/python", "/lib64/python", "-packages/"].iter().any(|folder| file.contains(folder));
    Some(if Language::Python.is_library(Path::new(file)) {
        Call::Library
    } else if is_installed || file.starts_with('<') {
        Call::Other
    } else {
        let place = format!("{}:{number}", file.trim_start_matches("./"));
        Call::Student(Frame { place, function: (function != "<module>").then(|| function.into()) })
    })
}
