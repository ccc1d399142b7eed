//! Reads the report that Python, Java or Go prints when an error ends a program.
//!
//! Reading the runtime's own report needs no help from our libraries, so it works with each version
//! of them. A server can print what it likes, so the result only words a failure.

mod go;
mod java;
mod python;

use crate::sources::Sources;

/// An exception, a panic or a fatal error.
#[derive(Debug, Default)]
pub(super) struct Exception {
    /// The predicate of a sentence about the server: `raised IndexError: list index out of range`.
    pub(super) what: String,
    /// The student's calls that led to it, the innermost first.
    pub(super) frames: Vec<Frame>,
}

/// A call in the student's code.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Frame {
    /// `FILE:LINE`, or `FILE` where the line is not known.
    pub(super) place: String,
    /// None outside any function.
    pub(super) function: Option<String>,
}

/// The last report in a program's output.
#[derive(Debug)]
pub(super) struct Traceback {
    /// The index of the report's first line.
    pub(super) start: usize,
    /// The error that ended the program, then its cause, and so on. Never empty.
    pub(super) chain: Vec<Exception>,
}

impl Traceback {
    /// Finds the report in `lines`, which a program with these `sources` has printed.
    pub(super) fn read(lines: &[&str], sources: &Sources) -> Option<Self> {
        python::read(lines)
            .or_else(|| java::read(lines, sources))
            .or_else(|| go::read(lines, sources))
    }

    /// Returns the deepest cause that came through the student's code, or else the deepest of all.
    /// The second value is the error that it was wrapped in, if it was.
    pub(super) fn cause(&self) -> (&Exception, Option<&Exception>) {
        let own = self.chain.iter().rposition(|exception| !exception.frames.is_empty());
        let at = own.unwrap_or(self.chain.len() - 1);
        (&self.chain[at], self.chain.first().filter(|_| at > 0))
    }
}

/// Whose code a line of a report names.
#[derive(Debug)]
enum Call {
    Student(Frame),
    Library,
    /// The language's own library, or another package.
    Other,
}

/// Returns the student's frames among `calls`, the innermost first. The call that starts our
/// library's event loop is left out: it is on every stack, and never at fault.
fn students(mut calls: Vec<Call>) -> Vec<Frame> {
    calls.retain(|call| !matches!(call, Call::Other));
    let is_main = |call: &Call| match call {
        Call::Student(frame) => frame.function.as_deref().is_none_or(|name| name == "main"),
        Call::Library | Call::Other => false,
    };
    if let Some(outermost) = calls.iter().rposition(|call| matches!(call, Call::Library))
        && calls[outermost + 1..].iter().all(is_main)
    {
        calls.truncate(outermost);
    }
    let student = |call| if let Call::Student(frame) = call { Some(frame) } else { None };
    calls.into_iter().filter_map(student).collect()
}
