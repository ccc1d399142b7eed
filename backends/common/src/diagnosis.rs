//! The compiler's errors in one build.
//!
//! They quote the source, which may contain commands for whatever shows it, and may cause thousands
//! of errors of megabytes each: what is kept is harmless, and bounded.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;

use protocol::{cut, harmless};
use reports::github::Mistake;
pub use style::rustc::Diagnostic;
use style::rustc::Span;

/// The errors of one build.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The first one in short.
    first: Option<String>,
    /// The first ones, by their places.
    mistakes: Vec<Mistake>,
    /// The codes of all.
    codes: BTreeSet<String>,
    /// The first ones, as the compiler shows them.
    rendered: String,
    /// How many are not among those.
    hidden: usize,
    count: usize,
    /// Bytes that were heard.
    bytes: usize,
}

/// The compiler's closing word, which says nothing new.
const ABORTING: &str = "aborting due to ";

/// Bytes of one error, and of all, that are shown. Nobody reads more.
const ERROR_BYTES: usize = 16 << 10;
const SHOWN_BYTES: usize = 256 << 10;

/// Errors whose places are kept: more than anybody shows one by one.
const PLACES: usize = 20;

/// Errors, and bytes of them, after which the compiler need not go on.
const ENOUGH_ERRORS: usize = 1_000;
const ENOUGH_BYTES: usize = 32 << 20;

impl Diagnosis {
    /// Takes in what the compiler said, if it is an error.
    pub fn hear(&mut self, diagnostic: Diagnostic) {
        let Diagnostic { level, message, code, rendered, spans } = diagnostic;
        if !level.starts_with("error") || message.starts_with(ABORTING) {
            return;
        }
        let rendered = rendered.unwrap_or_default();
        self.count += 1;
        self.bytes += message.len() + rendered.len();
        self.codes.extend(code.map(|code| code.code));
        if self.mistakes.len() < PLACES {
            self.mistakes.extend(mistake(&message, spans));
        }
        self.first.get_or_insert_with(|| cut(&harmless::line(&cut(&message))));
        if self.hidden == 0 && self.rendered.len() < SHOWN_BYTES {
            self.rendered += &shown(&rendered);
        } else {
            self.hidden += 1;
        }
    }

    /// Whether so much is wrong already that nobody needs to hear the rest.
    pub fn is_enough(&self) -> ControlFlow<()> {
        if self.count >= ENOUGH_ERRORS || self.bytes >= ENOUGH_BYTES {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    /// Whether there was no error.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// How many were heard.
    pub fn count(&self) -> usize {
        self.count
    }

    /// As many of them as somebody reads, as the compiler shows them.
    pub fn rendered(&self) -> String {
        match self.hidden {
            0 => self.rendered.clone(),
            hidden => format!("{}… {hidden} more errors are not shown\n", self.rendered),
        }
    }

    /// The first one in short.
    pub fn first(&self) -> Option<&str> {
        self.first.as_deref()
    }

    /// The first ones, by their places in the package that lies in `folder`.
    pub fn mistakes_in(&self, folder: &Path) -> Vec<Mistake> {
        let inside =
            |mistake: &Mistake| Mistake { file: folder.join(&mistake.file), ..mistake.clone() };
        self.mistakes.iter().map(inside).collect()
    }

    /// Whether some error is that of this lint, or has this code.
    pub fn has(&self, code: &str) -> bool {
        self.codes.contains(code)
    }
}

/// The reason why a source does not build.
pub enum CompileError {
    /// The compiler's errors in the source.
    Errors(Diagnosis),
    /// Another reason, such as how the compiler ended and what it said last.
    Other(String),
}

impl CompileError {
    /// The first error in short, and all of them as the compiler shows them.
    pub fn told(&self) -> (String, String) {
        match self {
            Self::Other(why) => (why.clone(), String::new()),
            Self::Errors(diagnosis) => {
                let first = diagnosis.first().unwrap_or_default();
                let short = match diagnosis.count() {
                    0 | 1 => first.to_owned(),
                    many if diagnosis.is_enough().is_break() => {
                        format!("{first} (and at least {} more)", many - 1)
                    }
                    many => format!("{first} (and {} more)", many - 1),
                };
                // The file may well be there, in the folder from which the sources were copied.
                let is_unread =
                    first.starts_with("couldn't read") && first.contains("No such file");
                let why = "; only the package's `.rs` files are compiled, so put its text into one";
                (short + if is_unread { why } else { "" }, diagnosis.rendered())
            }
        }
    }
}

/// An error in a line, at the first place that it points to.
fn mistake(message: &str, spans: Vec<Span>) -> Option<Mistake> {
    let Span { file_name, line_start, label, .. } =
        spans.into_iter().find(|span| span.is_primary)?;
    let label = label.map_or_else(String::new, |label| format!(": {}", cut(&label)));
    let what = cut(&harmless::line(&format!("{}{label}", cut(message))));
    Some(Mistake { file: file_name.into(), line: Some(line_start), what })
}

/// An error as the compiler shows it, harmless and not too long.
fn shown(rendered: &str) -> String {
    let kept = &rendered[..rendered.floor_char_boundary(ERROR_BYTES)];
    let mut shown = harmless::colored_lines(kept);
    if kept.len() < rendered.len() {
        let reset = if kept.contains('\u{1b}') { "\u{1b}[0m" } else { "" };
        shown += reset;
        shown += "\n… (cut)\n\n";
    }
    shown
}

#[cfg(test)]
mod tests {
    use style::rustc::Code;

    use super::*;

    fn error(message: &str, rendered: &str) -> Diagnostic {
        let (level, code) = ("error".to_owned(), Some(Code { code: "E0425".to_owned() }));
        let (message, rendered) = (message.to_owned(), Some(rendered.to_owned()));
        Diagnostic { level, message, code, rendered, spans: Vec::new() }
    }

    #[test]
    fn thousands_of_huge_errors_take_no_memory_and_end_soon() {
        let huge = "x\u{1b}[2J".repeat(100_000);
        let mut diagnosis = Diagnosis::default();
        let mut heard = 0;
        while diagnosis.is_enough().is_continue() {
            diagnosis.hear(error(&huge, &huge));
            heard += 1;
        }
        assert!(heard < 100, "{heard}");
        assert!(diagnosis.rendered().len() < 2 * SHOWN_BYTES);
        assert!(diagnosis.first().is_some_and(|first| first.chars().count() <= 2_000));
        assert!(diagnosis.rendered().ends_with(" more errors are not shown\n"));
        assert_eq!((diagnosis.count(), diagnosis.has("E0425")), (heard, true));

        let mut diagnosis = Diagnosis::default();
        (0..ENOUGH_ERRORS).for_each(|_| diagnosis.hear(error("short", "short\n")));
        assert!(diagnosis.is_enough().is_break());
    }

    #[test]
    fn what_a_source_says_in_an_error_is_harmless() {
        let mut diagnosis = Diagnosis::default();
        let said = "a\n::error::b";
        diagnosis.hear(error(said, &format!("\u{1b}[0m\u{1b}[1merror\u{1b}[0m: {said}\u{9b}2J\n")));
        assert_eq!(diagnosis.first(), Some("a\\n::error::b"));
        let expected = "\u{1b}[0m\u{1b}[1merror\u{1b}[0m: a\n: :error::b\\u{9b}2J\n";
        assert_eq!(diagnosis.rendered(), expected);
    }
}
