//! Defines the JSON diagnostics of rustc and clippy. Both the `style` suite and the grader's build
//! step use these types.
//!
//! The crate `cargo_metadata` has equivalent types. It is not used, because it would add three
//! crates to the first build, and only a few fields are needed.

use serde::Deserialize;
use serde::de::IgnoredAny;

/// A diagnostic from one line of rustc's `--error-format=json` output.
///
/// Macro expansions are deserialized as `E`. By default they are skipped, because the expansions of
/// recursive macros can exceed the nesting limit of `serde_json`.
#[derive(Clone, Debug, Deserialize)]
pub struct Diagnostic<E = IgnoredAny> {
    /// The severity, such as `error` or `warning`.
    pub level: String,
    /// The main message, without a source location.
    pub message: String,
    /// The lint name or the error code, or `None` if the diagnostic has neither.
    pub code: Option<Code>,
    /// The complete diagnostic as the compiler would print it.
    pub rendered: Option<String>,
    /// The source locations that the diagnostic refers to.
    #[serde(default = "Vec::new")]
    pub spans: Vec<Span<E>>,
}

/// The identifier of a kind of diagnostic.
#[derive(Clone, Debug, Deserialize)]
pub struct Code {
    /// A lint name such as `clippy::len_zero`, or an error code such as `E0425`.
    pub code: String,
}

/// A source location that a diagnostic refers to.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Span<E = IgnoredAny> {
    /// The path of the file, as it was passed to the compiler.
    pub file_name: String,
    /// The first line of the span, counted from 1.
    pub line_start: usize,
    /// The first column of the span, counted from 1. `None` if only the line is known.
    pub column_start: Option<usize>,
    /// Whether this span is the location of the problem. The other spans provide context.
    pub is_primary: bool,
    /// The note that the compiler attaches to this span.
    pub label: Option<String>,
    /// The macro call that generated this code, or `None` if the code does not come from a macro.
    pub expansion: Option<E>,
}

/// The location of the macro call that generated some code.
#[derive(Debug, Deserialize)]
pub(crate) struct Expansion {
    pub(crate) span: Box<Span<Self>>,
}

impl Diagnostic {
    /// Creates an error diagnostic without a source location. `rendered` is the text that is shown
    /// to the user.
    pub fn error(message: &str, rendered: &str) -> Self {
        Self {
            level: "error".to_owned(),
            message: message.to_owned(),
            code: None,
            rendered: Some(format!("{rendered}\n")),
            spans: Vec::new(),
        }
    }

    /// Adds the line `line_start` of `file` as the primary location of the diagnostic.
    #[must_use]
    pub fn at(mut self, file: &str, line_start: usize) -> Self {
        let file_name = file.to_owned();
        self.spans.push(Span { file_name, line_start, is_primary: true, ..Span::default() });
        self
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn parser_accepts_a_diagnostic_with_deeply_nested_macro_expansions() {
        let span = (0..128).fold(Value::Null, |call, _| {
            let call = json!({ "span": call });
            json!({ "file_name": "a.rs", "line_start": 3, "is_primary": true, "expansion": call })
        });
        let line = json!({ "level": "error", "message": "m", "spans": [span] }).to_string();
        assert_eq!(serde_json::from_str::<Diagnostic>(&line).unwrap().spans[0].line_start, 3);
    }
}
