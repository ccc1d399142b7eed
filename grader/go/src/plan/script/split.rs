//! Splits a test script into one script per test, so that each test can run separately.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::ops::Range;

use super::budget::Budget;
use super::survey::{BuildCommand, ScriptAnalyzer, StatementEffects};
use super::syntax::{ParseResult, parse};

/// The command that is inserted before each `go build`, and before each command that prints a
/// verdict or another `---` line. See `grader/go/shell/run.go`.
const MARKER_COMMAND: &str = "grader_says";

/// Maximum total size of the text that is searched and generated for all tests of a script, in
/// bytes. Each test gets its own copy of the script's setup.
const MAX_SPLIT_BYTES: usize = 128 << 20;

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
    let mut analyzer = ScriptAnalyzer::new();
    let findings = statements
        .iter()
        .map(|statement| analyzer.analyze_statement(statement))
        .collect::<ParseResult<Vec<_>>>()?;
    let sections = find_sections(&findings);
    let (mut tests, mut budget) = (Vec::new(), Budget(MAX_SPLIT_BYTES));
    for (number, section) in sections.iter().enumerate().skip(1) {
        let line = statements[section.start].line;
        let included = required_statements(&findings, &sections[..=number], &mut budget, line)?;
        let mut test_text = String::new();
        let mut offset = 0;
        for &index in &included {
            let statement = &statements[index];
            test_text.extend(text[offset..statement.byte_range.start].matches('\n'));
            offset = statement.byte_range.start;
            if index == section.start {
                let _ = write!(test_text, "{MARKER_COMMAND} begin {} :; ", statement.line);
            }
            for (&mark_offset, (kind, line)) in analyzer.marks.range(statement.byte_range.clone()) {
                let _ = write!(
                    test_text,
                    "{}{MARKER_COMMAND} {kind} {line} ",
                    &text[offset..mark_offset]
                );
                offset = mark_offset;
            }
            test_text += &text[offset..statement.byte_range.end];
            offset = statement.byte_range.end;
        }
        let test_findings = &findings[section.clone()];
        // End the script with `wait` or `:`, because the exit code of the test's last command must
        // not decide the verdict.
        test_text += if test_findings.iter().any(|finding| finding.has_background_verdict) {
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
        let tree = serde_json::to_string(&parse(&test_text)?).expect("always JSON");
        budget.spend(text.len() + tree.len(), line)?;
        tests.push(Test { names: names.cloned().collect(), text: test_text, tree, wait_seconds });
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
    let mut last_verdicts = BTreeMap::new();
    for (index, finding) in findings.iter().enumerate() {
        last_verdicts.extend(finding.test_names.iter().map(|name| (name, index)));
    }
    let mut last_of_section = first;
    for (index, finding) in findings.iter().enumerate().skip(first) {
        let later_verdicts = finding.test_names.iter().map(|name| last_verdicts[name]);
        last_of_section = later_verdicts.fold(last_of_section, usize::max);
        if index == last_of_section {
            sections.push(start..index + 1);
            start = index + 1;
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
///
/// If the search exceeds `budget`, returns an error for `line`.
fn required_statements(
    findings: &[StatementEffects],
    sections: &[Range<usize>],
    budget: &mut Budget,
    line: usize,
) -> ParseResult<BTreeSet<usize>> {
    let (mut required, mut needed_names) = (BTreeSet::new(), BTreeSet::<&String>::new());
    for (number, section) in sections.iter().enumerate().rev() {
        let section_findings = || section.clone().map(|index| &findings[index]);
        let mut written_names = section_findings()
            .filter(|finding| finding.does_work)
            .flat_map(|finding| &finding.writes);
        // Each written name is compared with each needed name.
        let needed_bytes = || needed_names.iter().map(|word| word.len() + 1).sum();
        written_names.clone().try_for_each(|_| budget.spend(needed_bytes(), line))?;
        let include_all = number == 0
            || number == sections.len() - 1
            || section_findings().any(|finding| finding.changes_directory)
            || written_names.any(|name| needed_names.iter().any(|word| may_match(word, name)));
        let included: Vec<usize> =
            section.clone().filter(|&index| include_all || !findings[index].does_work).collect();
        let names =
            included.iter().flat_map(|&index| findings[index].reads.union(&findings[index].writes));
        budget.spend(section.len() + names.map(String::len).sum::<usize>(), line)?;
        needed_names.extend(included.iter().flat_map(|&index| &findings[index].reads));
        for written in included.iter().flat_map(|&index| &findings[index].writes) {
            needed_names.remove(written);
        }
        required.extend(included);
    }
    Ok(required)
}

/// Returns whether the shell word `word` may refer to `name`. The word may contain one `*`, but
/// does not match if it starts with `*`.
fn may_match(word: &str, name: &str) -> bool {
    match word.split_once('*') {
        Some((start, end)) => !start.is_empty() && name.starts_with(start) && name.ends_with(end),
        None => word == name,
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;
    use crate::plan::script::syntax::Node;

    const VERDICT: &str = "echo '--- a test: PASS'\n";

    /// Pieces of a bash script, separated by `~`.
    const SCRIPT_PIECES: &str = "echo '--- a test: PASS'\n~echo --- $v test: FAIL\n~go build\n~\
        cd a\n~f() { a >b; }\n~f\n~for v in a é; do f; done\n~if a; then b; else c; fi\n~\
        a <<b\n~b\n~v=~a~é~ ~\n~; ~ && ~|~&~$v~${v}~$(a)~`a`~$((1))~$[~${~(~)~\"~'~\\~#";

    fn is_too_large(text: &str) -> bool {
        split(text).is_err_and(|(_, message)| message.contains("too large"))
    }

    fn ranges_are_nested(node: &Node) -> bool {
        let Range { start, end } = node.byte_range;
        node.parts.iter().all(|part| {
            start <= part.byte_range.start && part.byte_range.end <= end && ranges_are_nested(part)
        })
    }

    #[test]
    fn split_rejects_a_script_that_expands_or_copies_a_long_value_too_often() {
        let assignment = format!("a={}\n", "x".repeat(4000));
        for (statement, count) in [("b=$a\n", 5000), ("(:)\n", 5000), ("cd $a\n", 100)] {
            assert!(is_too_large(&(assignment.clone() + &statement.repeat(count))), "{statement}");
        }
    }

    #[test]
    fn required_statements_fails_if_the_compared_names_exceed_the_budget() {
        let names = || (0..100).map(|number| number.to_string()).collect();
        let findings = [
            StatementEffects { writes: names(), does_work: true, ..Default::default() },
            StatementEffects { reads: names(), ..Default::default() },
        ];
        let fits =
            |bytes| required_statements(&findings, &[0..1, 1..2], &mut Budget(bytes), 1).is_ok();
        assert!(fits(100_000) && !fits(10_000));
    }

    #[test]
    fn here_document_does_not_start_at_a_line_break_inside_backticks() {
        let (_, tests) = split(&format!("cat <<end `\n{VERDICT}`\nend\n")).expect("valid");
        assert_eq!(tests.len(), 1);
    }

    proptest! {
        #[test]
        fn splitting_arbitrary_bash_tokens_yields_only_positions_inside_the_script(
            pieces in vec(select(SCRIPT_PIECES.split('~').collect::<Vec<_>>()), 0..12),
        ) {
            let text = pieces.concat();
            let lines = 1..=text.split('\n').count();
            match parse(&text) {
                Ok(tree) => {
                    prop_assert_eq!(&tree.byte_range, &(0..text.len()));
                    prop_assert!(ranges_are_nested(&tree));
                }
                Err((line, _)) => prop_assert!(lines.contains(&line)),
            }
            let (builds, tests) = split(&text).unwrap_or_default();
            prop_assert!(builds.iter().all(|build| lines.contains(&build.line)));
            for test in tests {
                prop_assert!(!test.names.is_empty() && test.text.contains(MARKER_COMMAND));
            }
        }
    }
}
