//! Parses Java's stack traces. The output has the exception first, followed by its frames
//! (innermost first) and then its causes.

use super::{Exception, Frame, ParsedFrame, Traceback, student_frames, truncate_trace};
use crate::sources::{Language, Sources};

const EXCEPTION_HEADING: &str = "Exception in thread \"";
/// The heading of the thread dump that Java prints when it receives `SIGQUIT`.
const THREAD_DUMP_HEADING: &str = "Full thread dump ";

pub(super) fn parse(lines: &[&str], sources: &Sources) -> Option<Traceback> {
    let frames = |lines: &[&str]| {
        let calls = lines.iter().take_while(|line| !line.starts_with("Caused by: "));
        student_frames(calls.filter_map(|line| parse_frame(line, sources)).collect())
    };
    let Some(start) = lines.iter().rposition(|line| line.contains(EXCEPTION_HEADING)) else {
        let start = lines.iter().rposition(|line| line.starts_with(THREAD_DUMP_HEADING))?;
        let mut threads = truncate_trace(lines, start)[start..].split(|line| line.is_empty());
        let main = threads
            .find(|thread| thread.first().is_some_and(|line| line.starts_with("\"main\"")))?;
        let exception =
            Exception { description: "was stopped".into(), is_exit: false, frames: frames(main) };
        // The thread dump starts one line before its heading, with the date.
        return Some(Traceback { start_line: start.saturating_sub(1), chain: vec![exception] });
    };
    let lines = truncate_trace(lines, start);
    let (_, message) = lines[start].split_once(EXCEPTION_HEADING)?.1.split_once("\" ")?;
    let causes = (start..).zip(&lines[start..]);
    let causes =
        causes.filter_map(|(index, line)| Some((index, line.strip_prefix("Caused by: ")?)));
    let chain = [(start, message)].into_iter().chain(causes).map(|(index, message)| Exception {
        description: format!("threw {}", without_package(message)),
        is_exit: false,
        frames: frames(&lines[index + 1..]),
    });
    Some(Traceback { start_line: start, chain: chain.collect() })
}

/// Shortens `java.lang.IllegalStateException: no log` to `IllegalStateException: no log`.
fn without_package(message: &str) -> &str {
    let class = message.split(':').next().unwrap_or_default();
    &message[class.rfind('.').map_or(0, |dot| dot + 1)..]
}

/// Parses a Java stack frame such as `\tat mine.Raft.lambda$onBegin$0(Raft.java:88)`.
fn parse_frame(line: &str, sources: &Sources) -> Option<ParsedFrame> {
    let (name, location) = line.strip_prefix("\tat ")?.strip_suffix(')')?.split_once('(')?;
    let (file, number) = location.rsplit_once(':')?;
    let (class, method) = name.rsplit_once('.')?;
    let (package, class) = class.rsplit_once('.').unwrap_or(("", class));
    let path = package.split('.').filter(|part| !part.is_empty()).chain([file]);
    let Some(file) = sources.find_file(&path.collect::<Vec<_>>().join("/")) else {
        return Some(ParsedFrame::Other);
    };
    if package == "lab" && Language::Java.is_library(file) {
        return Some(ParsedFrame::Library);
    }
    let function = match method.strip_prefix("lambda$").and_then(|rest| rest.split('$').next()) {
        Some(outer) => format!("a lambda in {outer}"),
        None if method == "<init>" => format!("the constructor of {class}"),
        None if method == "<clinit>" => format!("the static initializer of {class}"),
        None => method.to_owned(),
    };
    let location = format!("{}:{number}", file.display());
    Some(ParsedFrame::Student(Frame { location, function: Some(function) }))
}
