//! Go's panics and fatal errors: the message, then goroutines with their calls from the inside out.

use std::path::Path;

use super::{Call, Exception, Frame, Traceback, students};
use crate::sources::{Language, Sources};

/// The beginnings of a report's first line, and the words that we put in their place.
const HEADINGS: [(&str, &str); 3] = [
    ("panic: ", "panicked: "),
    ("fatal error: ", "had a fatal error: "),
    ("SIGQUIT: ", "was stopped: "),
];

pub(super) fn read(lines: &[&str], sources: &Sources) -> Option<Traceback> {
    let (start, what) = lines.iter().enumerate().rev().find_map(|(at, line)| {
        let what = |(theirs, ours)| Some(format!("{ours}{}", line.strip_prefix(theirs)?));
        Some((at, HEADINGS.into_iter().find_map(what)?))
    })?;
    let manifest = sources.text(Path::new("go.mod"));
    let module = manifest.lines().find_map(|line| line.strip_prefix("module "));
    let module = module.and_then(|rest| rest.split_whitespace().next()).unwrap_or(".");
    let goroutines = lines[start..].split(|line| line.is_empty());
    let stacks: Vec<(bool, Vec<Call>)> = goroutines
        .filter_map(|lines| lines.split_first().filter(|(head, _)| head.starts_with("goroutine ")))
        .map(|(head, calls)| {
            let calls = calls.windows(2).filter_map(|pair| call(pair[0], pair[1], module, sources));
            (head.contains("[running"), calls.collect())
        })
        .collect();
    // Where none runs, one that waits in our library is not at fault.
    let is_at_fault = |(runs, calls): &(bool, Vec<Call>)| {
        let innermost = calls.iter().find(|call| !matches!(call, Call::Other));
        innermost.is_some_and(|call| *runs || matches!(call, Call::Student(_)))
    };
    if stacks.is_empty() {
        return None;
    }
    let frames = stacks.into_iter().find(is_at_fault).map(|(_, calls)| students(calls));
    // A stack overflow has some lines before its heading.
    let notes = lines[..start].iter().rev().take_while(|line| line.starts_with("runtime: "));
    let start = start - notes.count();
    Some(Traceback { start, chain: vec![Exception { what, frames: frames.unwrap_or_default() }] })
}

/// Reads the two lines `main.(*Raft).tick(0xc0000a2000)` and `\tmodule/raft.go:88 +0x1d`.
fn call(name: &str, place: &str, module: &str, sources: &Sources) -> Option<Call> {
    let (file, rest) = place.strip_prefix('\t')?.rsplit_once(".go:")?;
    let (name, _arguments) = name.strip_suffix(')')?.rsplit_once('(')?;
    let (package, function) = name.rsplit('/').next()?.split_once('.')?;
    // The standard library has `log/log.go`, so a file's name alone does not say whose it is.
    let file = match [module, "."].iter().find_map(|root| Path::new(file).strip_prefix(root).ok()) {
        Some(file) => file.to_str()?,
        None if package == "main" => file.rsplit('/').next()?,
        None if name.starts_with(&format!("{module}/")) => file,
        None => return Some(Call::Other),
    };
    let file = format!("{file}.go");
    let file = sources.find(&file).unwrap_or(Path::new(&file));
    if Language::Go.is_library(file) {
        return Some(Call::Library);
    }
    let place = match rest.split(' ').next()? {
        // The compiler gives this line to instructions that have none, such as a loop's jump.
        "1" => file.display().to_string(),
        number => format!("{}:{number}", file.display()),
    };
    let function = Some(function.replace("[...]", "").replace(['(', '*', ')'], ""));
    Some(Call::Student(Frame { place, function }))
}
