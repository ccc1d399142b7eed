//! The diagnostics of rustc and clippy, for this suite and for builds.
//!
//! The crate `cargo_metadata` has these types, too. It would add three crates to the first build,
//! with all of cargo's other messages, for the few fields that are read here.

use serde::Deserialize;
use serde::de::IgnoredAny;

/// A line of rustc's `--error-format=json`.
///
/// Macro expansions are read as `E`. By default they are skipped, because those of recursive macros
/// can be nested more deeply than `serde_json` reads.
#[derive(Clone, Debug, Deserialize)]
pub struct Diagnostic<E = IgnoredAny> {
    /// The severity, such as `error` or `warning`.
    pub level: String,
    /// The main message, without a place.
    pub message: String,
    /// The lint or the error's number; `None` if it has neither.
    pub code: Option<Code>,
    /// The whole diagnostic, as the compiler shows it.
    pub rendered: Option<String>,
    /// The places that it points to.
    #[serde(default = "Vec::new")]
    pub spans: Vec<Span<E>>,
}

/// The name of a kind of diagnostic.
#[derive(Clone, Debug, Deserialize)]
pub struct Code {
    /// A lint, such as `clippy::len_zero`, or an error's number, such as `E0425`.
    pub code: String,
}

/// A place that a diagnostic points to.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Span<E = IgnoredAny> {
    /// The file, as the compiler was given it.
    pub file_name: String,
    /// The first line, from 1.
    pub line_start: usize,
    /// The first column, from 1; `None` where only the line is known.
    pub column_start: Option<usize>,
    /// Whether the fault is here. Other places give context.
    pub is_primary: bool,
    /// The compiler's note at this place.
    pub label: Option<String>,
    /// The call of the macro that wrote this code; `None` outside of macros.
    pub expansion: Option<E>,
}

/// The call of a macro.
#[derive(Debug, Deserialize)]
pub(crate) struct Expansion {
    pub(crate) span: Box<Span<Self>>,
}

impl Diagnostic {
    /// An error without a place, which is shown as `rendered`.
    pub fn error(message: &str, rendered: &str) -> Self {
        Self {
            level: "error".to_owned(),
            message: message.to_owned(),
            code: None,
            rendered: Some(format!("{rendered}\n")),
            spans: Vec::new(),
        }
    }

    /// Adds a line of a file as the place of the fault.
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
    fn an_error_deep_in_macros_is_read() {
        let span = (0..128).fold(Value::Null, |call, _| {
            let call = json!({ "span": call });
            json!({ "file_name": "a.rs", "line_start": 3, "is_primary": true, "expansion": call })
        });
        let line = json!({ "level": "error", "message": "m", "spans": [span] }).to_string();
        assert_eq!(serde_json::from_str::<Diagnostic>(&line).unwrap().spans[0].line_start, 3);
    }
}
