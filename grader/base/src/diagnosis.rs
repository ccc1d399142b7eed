//! Collects the compiler errors of one build.
//!
//! Compiler errors quote the source code, which may contain terminal escape sequences or CI
//! commands. A source file can also cause thousands of errors of several megabytes each. The stored
//! text is therefore sanitized and limited in size.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;

use protocol::{cut, harmless};
use reports::github::Mistake;
pub use style::rustc::Diagnostic;
use style::rustc::Span;

/// The compiler errors of one build.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// One-line summary of the first compiler error.
    first_summary: Option<String>,
    /// Source locations and messages of the first compiler errors, up to `MAX_ERROR_LOCATIONS`.
    mistakes: Vec<Mistake>,
    /// Error codes and lint names of all recorded compiler errors.
    codes: BTreeSet<String>,
    /// Full text of the first compiler errors, as the compiler formats them.
    rendered: String,
    /// Number of errors that were left out of `rendered` because of its size limit.
    omitted_count: usize,
    error_count: usize,
    /// Total size of all recorded errors in bytes, before truncation.
    total_bytes: usize,
}

/// Start of the compiler's final summary message. The summary is ignored, because it adds no
/// information.
const ABORTING_PREFIX: &str = "aborting due to ";

/// Maximum number of bytes that are shown of a single compiler error.
const MAX_ERROR_BYTES: usize = 16 << 10;
/// No further compiler errors are added to the displayed text once it has this many bytes.
const MAX_RENDERED_BYTES: usize = 256 << 10;

/// Maximum number of errors whose source locations are stored. No report lists more errors
/// individually.
const MAX_ERROR_LOCATIONS: usize = 20;

/// Number of errors after which the compiler can be stopped.
const MAX_ERRORS: usize = 1_000;
/// Total size of the errors, in bytes, after which the compiler can be stopped.
const MAX_TOTAL_BYTES: usize = 32 << 20;

impl Diagnosis {
    /// Records a compiler diagnostic if it is an error. Ignores warnings and the compiler's final
    /// summary.
    pub fn record_diagnostic(&mut self, diagnostic: Diagnostic) {
        let Diagnostic { level, message, code, rendered, spans } = diagnostic;
        if !level.starts_with("error") || message.starts_with(ABORTING_PREFIX) {
            return;
        }
        let rendered = rendered.unwrap_or_default();
        self.error_count += 1;
        self.total_bytes += message.len() + rendered.len();
        self.codes.extend(code.map(|code| code.code));
        if self.mistakes.len() < MAX_ERROR_LOCATIONS {
            self.mistakes.extend(to_mistake(&message, spans));
        }
        self.first_summary.get_or_insert_with(|| cut(&harmless::line(&cut(&message))));
        if self.omitted_count == 0 && self.rendered.len() < MAX_RENDERED_BYTES {
            self.rendered += &sanitize_rendered(&rendered);
        } else {
            self.omitted_count += 1;
        }
    }

    /// Returns `Break` if the errors are so many or so large that the compiler should be stopped.
    pub fn is_enough(&self) -> ControlFlow<()> {
        if self.error_count >= MAX_ERRORS || self.total_bytes >= MAX_TOTAL_BYTES {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    /// Returns whether no error has been recorded.
    pub fn is_empty(&self) -> bool {
        self.error_count == 0
    }

    /// Returns the number of recorded errors.
    pub fn count(&self) -> usize {
        self.error_count
    }

    /// Returns the errors as the compiler formats them, up to a size limit. A final line gives the
    /// number of omitted errors, if there are any.
    pub fn rendered(&self) -> String {
        match self.omitted_count {
            0 => self.rendered.clone(),
            omitted => format!("{}… {omitted} more errors are not shown\n", self.rendered),
        }
    }

    /// Returns a one-line summary of the first error, or `None` if there are no errors.
    pub fn first(&self) -> Option<&str> {
        self.first_summary.as_deref()
    }

    /// Returns the locations and messages of the first errors. Each file path is prefixed with
    /// `folder`, the folder of the package.
    pub fn mistakes_in(&self, folder: &Path) -> Vec<Mistake> {
        let with_full_path =
            |mistake: &Mistake| Mistake { file: folder.join(&mistake.file), ..mistake.clone() };
        self.mistakes.iter().map(with_full_path).collect()
    }

    /// Returns whether any recorded error has `code` as its error code or lint name.
    pub fn has(&self, code: &str) -> bool {
        self.codes.contains(code)
    }
}

/// The reason why compilation failed.
pub enum CompileError {
    /// The compiler reported errors in the source code.
    Errors(Diagnosis),
    /// Compilation failed for another reason. The string describes the failure, for example with
    /// the compiler's exit status and last output.
    Other(String),
}

impl CompileError {
    /// Returns a one-line summary of the failure, and the full text of the compiler errors. The
    /// full text is empty for `Other`.
    pub fn summary_and_errors(&self) -> (String, String) {
        match self {
            Self::Other(reason) => (reason.clone(), String::new()),
            Self::Errors(diagnosis) => {
                let first = diagnosis.first().unwrap_or_default();
                let summary = match diagnosis.count() {
                    0 | 1 => first.to_owned(),
                    count if diagnosis.is_enough().is_break() => {
                        format!("{first} (and at least {} more errors)", count - 1)
                    }
                    count => format!("{first} (and {} more)", count - 1),
                };
                // Add a hint if a file is missing, because the file may exist in the student's
                // folder. Only `.rs` files are copied from there for the build.
                let is_missing_file = first.starts_with("couldn't find file")
                    || (first.starts_with("couldn't read") && first.contains("No such file"));
                let hint = ". Only the package's `.rs` files are copied for the build. Move the \
                            content of the missing file into a `.rs` file";
                (summary + if is_missing_file { hint } else { "" }, diagnosis.rendered())
            }
        }
    }
}

/// Converts a compiler error to a one-line `Mistake` at its first primary span. Returns `None` if
/// the error has no primary span.
fn to_mistake(message: &str, spans: Vec<Span>) -> Option<Mistake> {
    let Span { file_name, line_start, label, .. } =
        spans.into_iter().find(|span| span.is_primary)?;
    let label = label.map_or_else(String::new, |label| format!(": {}", cut(&label)));
    let description = cut(&harmless::line(&format!("{}{label}", cut(message))));
    Some(Mistake { file: file_name.into(), line: Some(line_start), what: description })
}

/// Truncates the text of one compiler error to `MAX_ERROR_BYTES` and sanitizes it. Colours are
/// preserved.
fn sanitize_rendered(rendered: &str) -> String {
    let prefix = &rendered[..rendered.floor_char_boundary(MAX_ERROR_BYTES)];
    let mut sanitized = harmless::colored_lines(prefix);
    if prefix.len() < rendered.len() {
        let reset = if prefix.contains('\u{1b}') { "\u{1b}[0m" } else { "" };
        sanitized += reset;
        sanitized += "\n… (cut)\n\n";
    }
    sanitized
}

#[cfg(test)]
mod tests {
    use style::rustc::Code;

    use super::*;

    fn error_diagnostic(message: &str, rendered: &str) -> Diagnostic {
        let (level, code) = ("error".to_owned(), Some(Code { code: "E0425".to_owned() }));
        let (message, rendered) = (message.to_owned(), Some(rendered.to_owned()));
        Diagnostic { level, message, code, rendered, spans: Vec::new() }
    }

    #[test]
    fn collected_compiler_errors_are_limited_in_size_and_number() {
        let huge = "x\u{1b}[2J".repeat(100_000);
        let mut diagnosis = Diagnosis::default();
        let mut error_count = 0;
        while diagnosis.is_enough().is_continue() {
            diagnosis.record_diagnostic(error_diagnostic(&huge, &huge));
            error_count += 1;
        }
        assert!(error_count < 100, "{error_count}");
        assert!(diagnosis.rendered().len() < 2 * MAX_RENDERED_BYTES);
        assert!(diagnosis.first().is_some_and(|first| first.chars().count() <= 2_000));
        assert!(diagnosis.rendered().ends_with(" more errors are not shown\n"));
        assert_eq!((diagnosis.count(), diagnosis.has("E0425")), (error_count, true));

        let mut diagnosis = Diagnosis::default();
        (0..MAX_ERRORS)
            .for_each(|_| diagnosis.record_diagnostic(error_diagnostic("short", "short\n")));
        assert!(diagnosis.is_enough().is_break());
    }

    #[test]
    fn control_characters_and_ci_commands_in_compiler_errors_are_escaped() {
        let mut diagnosis = Diagnosis::default();
        let message = "a\n::error::b";
        diagnosis.record_diagnostic(error_diagnostic(
            message,
            &format!("\u{1b}[0m\u{1b}[1merror\u{1b}[0m: {message}\u{9b}2J\n"),
        ));
        assert_eq!(diagnosis.first(), Some("a\\n::error::b"));
        let expected = "\u{1b}[0m\u{1b}[1merror\u{1b}[0m: a\n: :error::b\\u{9b}2J\n";
        assert_eq!(diagnosis.rendered(), expected);
    }
}
