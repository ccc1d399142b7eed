//! Converts clippy's JSON diagnostics to findings.

use crate::lints::UNUSED_LINTS;
use crate::rustc::{self, Code, Expansion, Span};
use crate::{Finding, Rule, ToolError};

type Diagnostic = rustc::Diagnostic<Expansion>;

/// Parses clippy's output and returns the findings for the rules that clippy checks.
///
/// # Errors
/// Returns an error if clippy did not check all of the code. This is the case if the submission
/// does not compile, or if the output contains a line that is not a diagnostic.
pub(crate) fn findings(output: &str) -> Result<Vec<Finding>, ToolError> {
    let mut findings = Vec::new();
    for line in output.lines().filter(|line| !line.trim().is_empty()) {
        let diagnostic: Diagnostic = serde_json::from_str(line).map_err(|_| {
            let start: String = line.chars().take(200).collect();
            ToolError(format!("cannot parse this line of clippy's output as a diagnostic: {start}"))
        })?;
        if diagnostic.level.starts_with("error") {
            return Err(ToolError(format!(
                "clippy could not check the code because of an error: {}",
                format_diagnostic(&diagnostic)
            )));
        }
        findings.extend(diagnostic.into_finding());
    }
    Ok(findings)
}

impl Diagnostic {
    /// Converts this diagnostic to a finding. Returns `None` if it has no lint name or no location
    /// (such as the count of warnings).
    fn into_finding(self) -> Option<Finding> {
        let Code { code } = self.code.as_ref()?;
        let span = self.source_span()?;
        let (file, line, column) = (span.file_name.clone(), span.line_start, span.column_start);
        let rule = match code.as_str() {
            "missing_docs" => Rule::MissingDocs,
            lint if UNUSED_LINTS.contains(&lint) => Rule::Unused,
            _ => Rule::Lints,
        };
        let message = match rule {
            Rule::MissingDocs => self.message,
            _ => format!("{} ({code})", self.message),
        };
        let message = message.replace('\n', " ");
        Some(Finding { rule, file, line, column, message })
    }

    /// Returns the primary location of the diagnostic. For code that a macro generated, returns the
    /// location of the outermost macro call.
    fn source_span(&self) -> Option<&Span<Expansion>> {
        let mut span = self.spans.iter().find(|span| span.is_primary)?;
        while let Some(expansion) = &span.expansion {
            span = &expansion.span;
        }
        Some(span)
    }
}

/// Formats a diagnostic on one line, such as `src/lib.rs:3: cannot find value`.
fn format_diagnostic(diagnostic: &Diagnostic) -> String {
    let location =
        diagnostic.source_span().map(|span| format!("{}:{}: ", span.file_name, span.line_start));
    format!("{}{}", location.unwrap_or_default(), diagnostic.message.replace('\n', " "))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn span(file: &str, line: usize, is_primary: bool, expansion: Value) -> Value {
        json!({
            "file_name": file, "line_start": line, "column_start": 5, "is_primary": is_primary,
            "expansion": expansion, "byte_start": 0, "text": [], "label": null,
        })
    }

    fn diagnostic_line(level: &str, code: Value, message: &str, spans: Value) -> String {
        let line = json!({
            "$message_type": "diagnostic", "message": message, "code": code, "level": level,
            "spans": spans, "children": [], "rendered": "…",
        });
        format!("{line}\n")
    }

    fn warning(lint: &str, message: &str, spans: Value) -> String {
        diagnostic_line("warning", json!({ "code": lint, "explanation": null }), message, spans)
    }

    fn rules_and_messages(output: &str) -> Vec<(Rule, String)> {
        let findings = findings(output).unwrap().into_iter();
        findings.map(|finding| (finding.rule, finding.to_string())).collect()
    }

    #[test]
    fn each_lint_warning_maps_to_the_correct_style_rule() {
        let spans_at = |line| json!([span("src/a.rs", line, true, Value::Null)]);
        let lines = [
            warning("missing_docs", "missing documentation for a struct", spans_at(1)),
            warning("dead_code", "function `f` is never used", spans_at(2)),
            warning("clippy::len_zero", "length comparison\nto zero", spans_at(3)),
            warning("deprecated", "use of deprecated function", spans_at(4)),
            diagnostic_line("warning", Value::Null, "4 warnings emitted", json!([])),
        ];
        let expected = [
            (Rule::MissingDocs, "src/a.rs:1: missing documentation for a struct"),
            (Rule::Unused, "src/a.rs:2: function `f` is never used (dead_code)"),
            (Rule::Lints, "src/a.rs:3: length comparison to zero (clippy::len_zero)"),
            (Rule::Lints, "src/a.rs:4: use of deprecated function (deprecated)"),
        ];
        assert_eq!(
            rules_and_messages(&lines.concat()),
            expected.map(|(rule, text)| (rule, text.to_owned()))
        );
    }

    #[test]
    fn warning_inside_a_macro_is_reported_at_the_call_site() {
        let called =
            json!({ "span": span("src/a.rs", 7, false, Value::Null), "macro_decl_name": "m!" });
        let inner =
            json!({ "span": span("/deps/inner.rs", 2, false, called), "macro_decl_name": "n!" });
        let spans = json!([
            span("src/b.rs", 9, false, Value::Null),
            span("/deps/macros.rs", 1, true, inner),
            span("src/c.rs", 3, true, Value::Null),
        ]);
        let found = rules_and_messages(&warning("clippy::len_zero", "m", spans));
        assert_eq!(found, [(Rule::Lints, "src/a.rs:7: m (clippy::len_zero)".to_owned())]);
    }

    #[test]
    fn compile_error_or_unparsable_clippy_output_is_a_tool_error() {
        let error = diagnostic_line(
            "error",
            json!({ "code": "E0425", "explanation": null }),
            "cannot find value `x`",
            json!([span("src/a.rs", 3, true, Value::Null)]),
        );
        let aborting =
            diagnostic_line("error", Value::Null, "aborting due to 1 previous error", json!([]));
        assert_eq!(
            findings(&(error + &aborting)).unwrap_err().0,
            "clippy could not check the code because of an error: src/a.rs:3: cannot find value `x`"
        );
        let panicked = "thread 'rustc' panicked at compiler/x.rs:1:\n";
        let ToolError(reason) = findings(panicked).unwrap_err();
        assert!(
            reason.starts_with("cannot parse this line of clippy's output as a diagnostic: thread"),
            "{reason}"
        );
        assert_eq!(findings("\n"), Ok(Vec::new()));
    }
}
