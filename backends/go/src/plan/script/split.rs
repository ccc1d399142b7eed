//! Splits a test script into one script per test, so that each test can run separately.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::ops::Range;

use super::survey::{BuildCommand, ScriptAnalyzer, StatementEffects};
use super::syntax::{ParseResult, parse};

/// The command that is inserted before each `go build`, and before each command that prints a
/// verdict or another `---` line. See `backends/go/shell/run.go`.
const MARKER_COMMAND: &str = "grader_says";

/// One test of a script.
#[derive(Debug)]
pub(crate) struct Test {
    /// The test names that appear in the verdict lines of this test.
    pub(crate) names: Vec<String>,
    /// The script without the other tests. All remaining lines keep their line numbers.
    pub(crate) text: String,
    /// The syntax tree of `text`, serialized as JSON.
    pub(crate) tree: String,
    /// Total duration of the `timeout` and `sleep` commands in `text`, in seconds.
    pub(crate) wait_seconds: f64,
}

/// Splits the script `text` into its tests. Also returns the script's `go build` commands.
pub(super) fn split(text: &str) -> ParseResult<(Vec<BuildCommand>, Vec<Test>)> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    let statements = parse(&text)?.parts;
    let mut analyzer = ScriptAnalyzer::default();
    let findings = statements
        .iter()
        .map(|statement| analyzer.analyze_statement(statement))
        .collect::<ParseResult<Vec<_>>>()?;
    let sections = find_sections(&findings);
    let mut tests = Vec::new();
    for (number, section) in sections.iter().enumerate().skip(1) {
        let included = required_statements(&findings, &sections[..=number]);
        let (mut out, mut offset) = (String::new(), 0);
        for &index in &included {
            let statement = &statements[index];
            out.extend(text[offset..statement.byte_range.start].matches('\n'));
            offset = statement.byte_range.start;
            if index == section.start {
                let _ = write!(out, "{MARKER_COMMAND} begin {} :; ", statement.line);
            }
            for (&mark_offset, (kind, line)) in analyzer.marks.range(statement.byte_range.clone()) {
                let _ =
                    write!(out, "{}{MARKER_COMMAND} {kind} {line} ", &text[offset..mark_offset]);
                offset = mark_offset;
            }
            out += &text[offset..statement.byte_range.end];
            offset = statement.byte_range.end;
        }
        let test_findings = &findings[section.clone()];
        // End the script with `wait` or `:`, because the exit code of the test's last command must
        // not decide the verdict.
        out += if test_findings.iter().any(|finding| finding.has_background_verdict) {
            "\nwait\n"
        } else {
            "\n:\n"
        };
        let mut seen = BTreeSet::new();
        let names = test_findings
            .iter()
            .flat_map(|finding| &finding.test_names)
            .filter(|name| seen.insert(*name));
        let wait_seconds = included.iter().map(|&index| findings[index].wait_seconds).sum();
        let tree = serde_json::to_string(&parse(&out)?).expect("always JSON");
        tests.push(Test { names: names.cloned().collect(), text: out, tree, wait_seconds });
    }
    Ok((findings.into_iter().flat_map(|finding| finding.builds).collect(), tests))
}

/// Divides a script's statements into index ranges, first for the setup and then for each test.
///
/// A *verdict* is a statement that prints the result of a test. The setup ends with the last
/// `go build` or `cd` before the first verdict. A test ends with the last verdict for any of its
/// names.
fn find_sections(findings: &[StatementEffects]) -> Vec<Range<usize>> {
    let first = findings
        .iter()
        .position(|finding| !finding.test_names.is_empty())
        .unwrap_or(findings.len());
    let last_setup = findings[..first]
        .iter()
        .rposition(|finding| !finding.builds.is_empty() || finding.changes_directory);
    let mut start = last_setup.map_or(0, |last| last + 1);
    let mut sections = vec![Range { start: 0, end: start }];
    for end in first + 1..=findings.len() {
        let mut names = findings[start..end].iter().flat_map(|finding| &finding.test_names);
        let has_later_verdict =
            |name| findings[end..].iter().any(|later| later.test_names.contains(name));
        if !findings[end - 1].test_names.is_empty() && !names.any(has_later_verdict) {
            sections.push(start..end);
            start = end;
        }
    }
    sections
}

/// Returns the indices of the statements that must run for the last of `sections`. These are the
/// script's setup, the test itself, and the statements of earlier tests that only configure the
/// shell.
///
/// An earlier test is included completely if it changes the working directory. It is also included
/// if a later required statement reads a variable or a file that this test was the last to write.
fn required_statements(
    findings: &[StatementEffects],
    sections: &[Range<usize>],
) -> BTreeSet<usize> {
    let (mut required, mut needed_names) = (BTreeSet::new(), BTreeSet::<&String>::new());
    for (number, section) in sections.iter().enumerate().rev() {
        let section_findings = || section.clone().map(|index| &findings[index]);
        let mut written_names = section_findings()
            .filter(|finding| finding.does_work)
            .flat_map(|finding| &finding.writes);
        let include_all = number == 0
            || number == sections.len() - 1
            || section_findings().any(|finding| finding.changes_directory)
            || written_names.any(|name| needed_names.iter().any(|word| may_match(word, name)));
        let included: Vec<usize> =
            section.clone().filter(|&index| include_all || !findings[index].does_work).collect();
        needed_names.extend(included.iter().flat_map(|&index| &findings[index].reads));
        for written in included.iter().flat_map(|&index| &findings[index].writes) {
            needed_names.remove(written);
        }
        required.extend(included);
    }
    required
}

/// Returns whether the shell word `word` may refer to `name`. The word may contain one `*`, but
/// does not match if it starts with `*`.
fn may_match(word: &str, name: &str) -> bool {
    match word.split_once('*') {
        Some((start, end)) => !start.is_empty() && name.starts_with(start) && name.ends_with(end),
        None => word == name,
    }
}
