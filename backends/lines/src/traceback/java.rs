//! Java's stack traces: the exception, the calls from the inside out, then its causes.

use super::{Call, Exception, Frame, Traceback, students};
use crate::sources::{Language, Sources};

const HEADING: &str = "Exception in thread \"";
/// The heading of the list of threads that Java prints for `SIGQUIT`.
const THREADS: &str = "Full thread dump ";

pub(super) fn read(lines: &[&str], sources: &Sources) -> Option<Traceback> {
    let frames = |lines: &[&str]| {
        let calls = lines.iter().take_while(|line| !line.starts_with("Caused by: "));
        students(calls.filter_map(|line| call(line, sources)).collect())
    };
    let Some(start) = lines.iter().rposition(|line| line.contains(HEADING)) else {
        let start = lines.iter().rposition(|line| line.starts_with(THREADS))?;
        let mut threads = lines[start..].split(|line| line.is_empty());
        let main = threads.find(|of| of.first().is_some_and(|it| it.starts_with("\"main\"")))?;
        let stopped = Exception { what: "was stopped".into(), frames: frames(main) };
        // The line before the heading has the date.
        return Some(Traceback { start: start.saturating_sub(1), chain: vec![stopped] });
    };
    let (_, thrown) = lines[start].split_once(HEADING)?.1.split_once("\" ")?;
    let causes = (start..).zip(&lines[start..]);
    let causes = causes.filter_map(|(at, line)| Some((at, line.strip_prefix("Caused by: ")?)));
    let chain = [(start, thrown)].into_iter().chain(causes).map(|(at, thrown)| Exception {
        what: format!("threw {}", without_package(thrown)),
        frames: frames(&lines[at + 1..]),
    });
    Some(Traceback { start, chain: chain.collect() })
}

/// Shortens `java.lang.IllegalStateException: no log` to `IllegalStateException: no log`.
fn without_package(thrown: &str) -> &str {
    let class = thrown.split(':').next().unwrap_or_default();
    &thrown[class.rfind('.').map_or(0, |dot| dot + 1)..]
}

/// Reads `\tat mine.Raft.lambda$onBegin$0(Raft.java:88)`.
fn call(line: &str, sources: &Sources) -> Option<Call> {
    let (name, place) = line.strip_prefix("\tat ")?.strip_suffix(')')?.split_once('(')?;
    let (file, number) = place.rsplit_once(':')?;
    let (class, method) = name.rsplit_once('.')?;
    let (package, class) = class.rsplit_once('.').unwrap_or(("", class));
    let path = package.split('.').filter(|part| !part.is_empty()).chain([file]);
    let Some(file) = sources.find(&path.collect::<Vec<_>>().join("/")) else {
        return Some(Call::Other);
    };
    if package == "lab" && Language::Java.is_library(file) {
        return Some(Call::Library);
    }
    let function = match method.strip_prefix("lambda$").and_then(|rest| rest.split('$').next()) {
        Some(outer) => format!("a lambda in {outer}"),
        None if method == "<init>" => format!("the constructor of {class}"),
        None if method == "<clinit>" => format!("the static initializer of {class}"),
        None => method.to_owned(),
    };
    let place = format!("{}:{number}", file.display());
    Some(Call::Student(Frame { place, function: Some(function) }))
}
