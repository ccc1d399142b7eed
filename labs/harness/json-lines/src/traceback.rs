//! Parses the stack trace that Python, Java or Go prints when an error terminates a program.
//!
//! Parsing the language runtime's own output needs no support from the toolkit's server libraries,
//! so it works with every version of them. A server can print a fake stack trace, so the result is
//! used only for the text of a failure.

mod go;
mod java;
mod python;

use crate::sources::Sources;

/// Maximum number of lines of a stack trace in Go or Java that are parsed. Each frame needs a
/// search through the submission's files.
const MAX_TRACE_LINES: usize = 20_000;

/// An exception, a panic or a fatal error.
#[derive(Debug, Default)]
pub(super) struct Exception {
    /// A phrase that follows the server's name in the failure message, such as `raised IndexError:
    /// list index out of range`.
    pub(super) description: String,
    /// Whether the exception is a request to exit, like Python's `SystemExit`.
    pub(super) is_exit: bool,
    /// The stack frames of the exception that are in the student's code, innermost first.
    pub(super) frames: Vec<Frame>,
}

/// A stack frame in the student's code.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Frame {
    /// The source location as `FILE:LINE`, or `FILE` if the line is unknown.
    pub(super) location: String,
    /// The name of the function, or `None` for code outside of any function.
    pub(super) function: Option<String>,
}

/// The last stack trace in a program's output.
#[derive(Debug)]
pub(super) struct Traceback {
    /// The index of the output line on which the stack trace starts.
    pub(super) start_line: usize,
    /// The exception that terminated the program, followed by its chain of causes. Never empty.
    pub(super) chain: Vec<Exception>,
}

impl Traceback {
    /// Finds and parses the last stack trace in `lines`, the output of the program with the given
    /// `sources`.
    pub(super) fn parse(lines: &[&str], sources: &Sources) -> Option<Self> {
        python::parse(lines)
            .or_else(|| java::parse(lines, sources))
            .or_else(|| go::parse(lines, sources))
    }

    /// Returns the deepest cause that has a frame in the student's code, or the deepest cause
    /// overall if none has such a frame. The second value is the outermost exception, if it wraps
    /// the returned cause.
    pub(super) fn root_cause(&self) -> (&Exception, Option<&Exception>) {
        let in_student_code = self.chain.iter().rposition(|exception| !exception.frames.is_empty());
        let index = in_student_code.unwrap_or(self.chain.len() - 1);
        (&self.chain[index], self.chain.first().filter(|_| index > 0))
    }
}

/// A stack frame, classified by whether it is in the student's code, the toolkit's server library
/// or other code.
#[derive(Debug)]
enum ParsedFrame {
    Student(Frame),
    Library,
    /// A frame in the language's standard library or in a third-party package.
    Other,
}

/// Returns `lines` without the end of an overlong stack trace that begins at the index `start`.
fn truncate_trace<'a, 'b>(lines: &'a [&'b str], start: usize) -> &'a [&'b str] {
    &lines[..lines.len().min(start + MAX_TRACE_LINES)]
}

/// Returns the frames that are in the student's code, innermost first. Omits the call that starts
/// the server library's event loop, because it is on every stack and is never the cause.
fn student_frames(mut calls: Vec<ParsedFrame>) -> Vec<Frame> {
    calls.retain(|call| !matches!(call, ParsedFrame::Other));
    let is_main = |call: &ParsedFrame| match call {
        ParsedFrame::Student(frame) => frame.function.as_deref().is_none_or(|name| name == "main"),
        ParsedFrame::Library | ParsedFrame::Other => false,
    };
    if let Some(outermost) = calls.iter().rposition(|call| matches!(call, ParsedFrame::Library))
        && calls[outermost + 1..].iter().all(is_main)
    {
        calls.truncate(outermost);
    }
    let student = |call| if let ParsedFrame::Student(frame) = call { Some(frame) } else { None };
    calls.into_iter().filter_map(student).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_after_the_line_limit_of_a_go_stack_trace_are_ignored() {
        let mut lines = vec!["printed text", "panic: a", "", "goroutine 1 [running]:"];
        lines.extend(["main.f()", "\ta.go:2"].repeat(MAX_TRACE_LINES));
        let sources = Sources::read("/nonexistent".as_ref());
        let traceback = Traceback::parse(&lines, &sources).expect("the lines contain a panic");
        assert_eq!(traceback.start_line, 1);
        assert_eq!(traceback.chain[0].frames.len(), (MAX_TRACE_LINES - 3) / 2);
    }
}
