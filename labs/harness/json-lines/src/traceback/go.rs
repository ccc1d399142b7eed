//! Parses Go's panics and fatal errors. The output has the message first, followed by each
//! goroutine with its frames, innermost first.

use std::path::Path;

use super::{Exception, Frame, ParsedFrame, Traceback, student_frames, truncate_trace};
use crate::sources::{Language, Sources};

/// Prefixes of the first line of a Go crash report, each with its replacement for the failure
/// message.
const HEADINGS: [(&str, &str); 3] = [
    ("panic: ", "panicked: "),
    ("fatal error: ", "crashed with a fatal error: "),
    ("SIGQUIT: ", "was stopped: "),
];

/// Maximum length of a module path, in bytes. The path is compared with each frame.
const MAX_MODULE_BYTES: usize = 500;

pub(super) fn parse(lines: &[&str], sources: &Sources) -> Option<Traceback> {
    let (start, description) = lines.iter().enumerate().rev().find_map(|(index, line)| {
        let describe =
            |(prefix, replacement)| Some(format!("{replacement}{}", line.strip_prefix(prefix)?));
        Some((index, HEADINGS.into_iter().find_map(describe)?))
    })?;
    let manifest = sources.read_text(Path::new("go.mod"));
    let module = manifest.lines().find_map(|line| line.strip_prefix("module "));
    let module = module.and_then(|rest| rest.split_whitespace().next());
    let module = module.filter(|path| path.len() <= MAX_MODULE_BYTES).unwrap_or(".");
    let goroutines = truncate_trace(lines, start)[start..].split(|line| line.is_empty());
    let stacks: Vec<(bool, Vec<ParsedFrame>)> = goroutines
        .filter_map(|lines| lines.split_first().filter(|(head, _)| head.starts_with("goroutine ")))
        .map(|(head, calls)| {
            let calls =
                calls.windows(2).filter_map(|pair| parse_frame(pair[0], pair[1], module, sources));
            (head.contains("[running"), calls.collect())
        })
        .collect();
    // Blame the first goroutine that is running in the student's code or in the server library, or
    // that is blocked in the student's code. A goroutine that is blocked in the server library is
    // not at fault.
    let is_at_fault = |(is_running, calls): &(bool, Vec<ParsedFrame>)| {
        let innermost = calls.iter().find(|call| !matches!(call, ParsedFrame::Other));
        innermost.is_some_and(|call| *is_running || matches!(call, ParsedFrame::Student(_)))
    };
    if stacks.is_empty() {
        return None;
    }
    let frames = stacks.into_iter().find(is_at_fault).map(|(_, calls)| student_frames(calls));
    // For a stack overflow, Go prints some `runtime:` lines before the heading. Count them as part
    // of the stack trace.
    let notes = lines[..start].iter().rev().take_while(|line| line.starts_with("runtime: "));
    let start = start - notes.count();
    Some(Traceback {
        start_line: start,
        chain: vec![Exception { description, is_exit: false, frames: frames.unwrap_or_default() }],
    })
}

/// Parses a Go stack frame, which consists of two lines such as `main.(*Raft).tick(0xc0000a2000)`
/// and `\tmodule/raft.go:88 +0x1d`.
fn parse_frame(
    name: &str,
    location_line: &str,
    module: &str,
    sources: &Sources,
) -> Option<ParsedFrame> {
    let (file, rest) = location_line.strip_prefix('\t')?.rsplit_once(".go:")?;
    let (name, _arguments) = name.strip_suffix(')')?.rsplit_once('(')?;
    let (package, function) = name.rsplit('/').next()?.split_once('.')?;
    // Use the module path and the package to detect the student's files. The file name alone is
    // ambiguous, because the standard library has files such as `log/log.go`.
    let file = match [module, "."].iter().find_map(|root| Path::new(file).strip_prefix(root).ok()) {
        Some(file) => file.to_str()?,
        None if package == "main" => file.rsplit('/').next()?,
        None if name.starts_with(&format!("{module}/")) => file,
        None => return Some(ParsedFrame::Other),
    };
    let file = format!("{file}.go");
    let file = sources.find_file(&file).unwrap_or(Path::new(&file));
    if Language::Go.is_library(file) {
        return Some(ParsedFrame::Library);
    }
    let location = match rest.split(' ').next()? {
        // Omit line number 1, because the Go compiler uses it for instructions without a source
        // line, such as the jump in a loop.
        "1" => file.display().to_string(),
        number => format!("{}:{number}", file.display()),
    };
    let function = Some(function.replace("[...]", "").replace(['(', '*', ')'], ""));
    Some(ParsedFrame::Student(Frame { location, function }))
}
