//! Compares a file with rustfmt's output, and reports one finding for each block of consecutive
//! lines that differ.

use similar::{DiffOp, TextDiff};

use crate::{Finding, Rule, ToolError};

/// Maximum number of characters of a line that a message quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// Returns a finding for each difference between `text` and rustfmt's output `formatted`, and for
/// each attribute that disables rustfmt. If rustfmt failed, its error becomes the only finding.
pub(crate) fn findings(
    file: &str,
    text: &str,
    formatted: Result<&str, &ToolError>,
) -> Vec<Finding> {
    let finding = |line, message| Finding {
        rule: Rule::Formatting,
        file: file.to_owned(),
        line,
        column: None,
        message,
    };
    let formatted = match formatted {
        Ok(formatted) => formatted,
        Err(ToolError(error)) => {
            let reason = error
                .lines()
                .find(|line| !line.trim().is_empty())
                .unwrap_or("rustfmt printed no error message");
            return vec![finding(1, format!("rustfmt cannot format this file: {}", reason.trim()))];
        }
    };
    let (old, new): (Vec<&str>, Vec<&str>) = (split_lines(text), split_lines(formatted));
    let skip_attributes =
        (1..).zip(&old).filter(|(_, line)| has_skip_attribute(line)).map(|(line, _)| {
            finding(
                line,
                "this attribute turns off rustfmt for some code. Remove the attribute".to_owned(),
            )
        });
    let hunks = TextDiff::from_slices(&old, &new).grouped_ops(0);
    let changes = hunks.iter().filter_map(|hunk| changed_ranges(hunk)).map(|(before, after)| {
        let line = (before.start + 1).min(old.len().max(1));
        finding(line, describe_change(&old[before], &new[after]))
    });
    skip_attributes.chain(changes).collect()
}

/// Returns whether `line` contains an attribute that makes rustfmt skip the following code.
fn has_skip_attribute(line: &str) -> bool {
    let skips = ["rustfmt::skip", "rustfmt_skip"];
    line.trim_start().starts_with('#') && skips.iter().any(|skip| line.contains(skip))
}

/// Splits `text` into lines that keep their line endings.
fn split_lines(text: &str) -> Vec<&str> {
    text.split_inclusive('\n').collect()
}

type LineRange = std::ops::Range<usize>;

/// Returns the old and the new line range of the changes in `hunk`, or `None` if the hunk has no
/// changes.
fn changed_ranges(hunk: &[DiffOp]) -> Option<(LineRange, LineRange)> {
    let mut changes = hunk.iter().filter(|op| !matches!(op, DiffOp::Equal { .. }));
    let first = changes.next()?;
    let last = changes.next_back().unwrap_or(first);
    let cover = |a: LineRange, b: LineRange| a.start..b.end;
    Some((cover(first.old_range(), last.old_range()), cover(first.new_range(), last.new_range())))
}

/// Describes how rustfmt changes the lines `before` into the lines `after`.
fn describe_change(before: &[&str], after: &[&str]) -> String {
    let are_equal_after = |normalize: fn(&str) -> &str| {
        before.len() == after.len()
            && before.iter().zip(after).all(|(before, after)| normalize(before) == normalize(after))
    };
    let are_blank = |lines: &[&str]| lines.iter().all(|line| line.trim().is_empty());
    match (before, after) {
        _ if are_equal_after(|line| line.trim_end_matches(['\r', '\n'])) => {
            "rustfmt would add or change the line ending (LF or CRLF) of this line".to_owned()
        }
        _ if are_equal_after(str::trim_end) => {
            "rustfmt would remove the whitespace at the end of this line".to_owned()
        }
        ([before, ..], [after, ..]) if are_equal_after(str::trim) => {
            let indent = |line: &str| line.len() - line.trim_start().len();
            format!(
                "rustfmt would indent this line by {} characters instead of {}",
                indent(after),
                indent(before)
            )
        }
        (before, []) if are_blank(before) => {
            format!("rustfmt would remove {} here", describe_empty_lines(before.len()))
        }
        ([], after) if are_blank(after) => {
            format!("rustfmt would insert {} here", describe_empty_lines(after.len()))
        }
        (_, []) => "rustfmt would remove the code on this line".to_owned(),
        (_, after) => {
            let first = after.iter().find(|line| !line.trim().is_empty()).unwrap_or(&after[0]);
            let more = match after.len() {
                1 => "",
                _ => " …",
            };
            format!("rustfmt would format this code as `{}`{more}", truncate_line(first.trim()))
        }
    }
}

fn describe_empty_lines(count: usize) -> String {
    match count {
        1 => "an empty line".to_owned(),
        count => format!("{count} empty lines"),
    }
}

fn truncate_line(line: &str) -> String {
    match line.char_indices().nth(MAX_QUOTED_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the line number and the message of each formatting finding.
    fn lines_and_messages(text: &str, formatted: &str) -> Vec<(usize, String)> {
        let findings = findings("src/lib.rs", text, Ok(formatted));
        findings.into_iter().map(|finding| (finding.line, finding.message)).collect()
    }

    #[track_caller]
    fn assert_one_finding(text: &str, formatted: &str, line: usize, message: &str) {
        assert_eq!(lines_and_messages(text, formatted), [(line, message.to_owned())]);
    }

    #[test]
    fn rustfmt_skip_attribute_is_reported() {
        let text = "#[rustfmt::skip]\nfn a(){}\n// #[rustfmt::skip]\n";
        assert_one_finding(
            text,
            text,
            1,
            "this attribute turns off rustfmt for some code. Remove the attribute",
        );
    }

    #[test]
    fn consecutive_misformatted_lines_are_reported_once() {
        let text = "fn a(){}\n\nfn b() {}\n\n\n\nfn c()\n{\n}\n";
        let formatted = "fn a() {}\n\nfn b() {}\n\nfn c() {}\n";
        assert_eq!(
            lines_and_messages(text, formatted),
            [
                (1, "rustfmt would format this code as `fn a() {}`".to_owned()),
                (4, "rustfmt would remove an empty line here".to_owned()),
                (6, "rustfmt would format this code as `fn c() {}`".to_owned()),
            ]
        );
        assert_eq!(lines_and_messages(formatted, formatted), []);
    }

    #[test]
    fn whitespace_differences_are_described_in_words() {
        assert_one_finding(
            "a;  \nb;\n",
            "a;\nb;\n",
            1,
            "rustfmt would remove the whitespace at the end of this line",
        );
        assert_one_finding(
            "a;\n  b;\n",
            "a;\n    b;\n",
            2,
            "rustfmt would indent this line by 4 characters instead of 2",
        );
        assert_one_finding(
            "a;\n\n\n\nb;\n",
            "a;\n\nb;\n",
            3,
            "rustfmt would remove 2 empty lines here",
        );
        assert_one_finding(
            "a;\nb;",
            "a;\nb;\n",
            2,
            "rustfmt would add or change the line ending (LF or CRLF) of this line",
        );
        assert_one_finding("a;\n", "a;\n\n", 1, "rustfmt would insert an empty line here");
        assert_one_finding("", "\n", 1, "rustfmt would insert an empty line here");
    }

    #[test]
    fn formatting_message_quotes_only_the_start_of_the_corrected_code() {
        let long = "x".repeat(100);
        assert_one_finding(
            "f( a,\n b)\n",
            "f(a, b)\n",
            1,
            "rustfmt would format this code as `f(a, b)`",
        );
        assert_one_finding("f()\n", "f(\n)\n", 1, "rustfmt would format this code as `f(` …");
        let message =
            format!("rustfmt would format this code as `{}…`", "x".repeat(MAX_QUOTED_CHARS));
        assert_one_finding(&format!(" {long} y\n"), &format!("{long}\n"), 1, &message);
    }

    #[test]
    fn file_that_rustfmt_cannot_parse_is_reported() {
        let error = ToolError("\nerror: expected `;`, found `}`\n --> <stdin>:3:1\n".to_owned());
        let findings = findings("src/lib.rs", "fn a( {}", Err(&error));
        let expected = "rustfmt cannot format this file: error: expected `;`, found `}`";
        assert_eq!((findings.len(), &*findings[0].message), (1, expected));
    }
}
