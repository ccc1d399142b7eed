//! Splits a script into its tests, each of which runs alone.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::ops::Range;

use super::survey::{Build, Findings, Survey};
use super::syntax::{Parsed, parse};

/// The command that is put before each verdict, remark and `go build`; see
/// `backends/go/shell/run.go`.
const MARKER: &str = "grader_says";

/// One test of a script.
#[derive(Debug)]
pub(crate) struct Test {
    /// The names in its verdicts.
    pub(crate) names: Vec<String>,
    /// The script without the other tests, with all lines in their places.
    pub(crate) text: String,
    /// The syntax tree of that text, in JSON.
    pub(crate) tree: String,
    /// Seconds of all its `timeout` and `sleep`.
    pub(crate) seconds: f64,
}

/// The builds and the tests of the script with this `text`.
pub(super) fn split(text: &str) -> Parsed<(Vec<Build>, Vec<Test>)> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    let statements = parse(&text)?.parts;
    let mut survey = Survey::default();
    let found = statements.iter().map(|one| survey.statement(one)).collect::<Parsed<Vec<_>>>()?;
    let sections = sections(&found);
    let mut tests = Vec::new();
    for (number, own) in sections.iter().enumerate().skip(1) {
        let kept = kept(&found, &sections[..=number]);
        let (mut out, mut at) = (String::new(), 0);
        for &index in &kept {
            let statement = &statements[index];
            out.extend(text[at..statement.at.start].matches('\n'));
            at = statement.at.start;
            if index == own.start {
                let _ = write!(out, "{MARKER} begin {} :; ", statement.line);
            }
            for (&place, (kind, line)) in survey.marks.range(statement.at.clone()) {
                let _ = write!(out, "{}{MARKER} {kind} {line} ", &text[at..place]);
                at = place;
            }
            out += &text[at..statement.at.end];
            at = statement.at.end;
        }
        let own = &found[own.clone()];
        // The status of a test's last command is no verdict.
        out += if own.iter().any(|one| one.is_in_background) { "\nwait\n" } else { "\n:\n" };
        let mut seen = BTreeSet::new();
        let names = own.iter().flat_map(|one| &one.names).filter(|name| seen.insert(*name));
        let seconds = kept.iter().map(|&index| found[index].seconds).sum();
        let tree = serde_json::to_string(&parse(&out)?).expect("always JSON");
        tests.push(Test { names: names.cloned().collect(), text: out, tree, seconds });
    }
    Ok((found.into_iter().flat_map(|one| one.builds).collect(), tests))
}

/// The statements of the preamble, and then those of each test. A test ends with the last verdict
/// on any of its names. The preamble ends with the last `go build` or `cd` before the first result
/// line.
fn sections(found: &[Findings]) -> Vec<Range<usize>> {
    let first = found.iter().position(|one| !one.names.is_empty()).unwrap_or(found.len());
    let built = found[..first].iter().rposition(|one| !one.builds.is_empty() || one.moves);
    let mut start = built.map_or(0, |last| last + 1);
    let mut sections = vec![Range { start: 0, end: start }];
    for end in first + 1..=found.len() {
        let mut names = found[start..end].iter().flat_map(|one| &one.names);
        let is_open = |name| found[end..].iter().any(|later| later.names.contains(name));
        if !found[end - 1].names.is_empty() && !names.any(is_open) {
            sections.push(start..end);
            start = end;
        }
    }
    sections
}

/// The statements that the last of `sections` runs: the preamble, its own, and those of earlier
/// tests that set up the shell. An earlier test runs first, as a whole, if it changes the folder or
/// makes a variable or file that is read later and not made again.
fn kept(found: &[Findings], sections: &[Range<usize>]) -> BTreeSet<usize> {
    let (mut kept, mut needed) = (BTreeSet::new(), BTreeSet::<&String>::new());
    for (number, section) in sections.iter().enumerate().rev() {
        let all = || section.clone().map(|index| &found[index]);
        let mut made = all().filter(|one| one.acts).flat_map(|one| &one.writes);
        let is_whole = number == 0
            || number == sections.len() - 1
            || all().any(|one| one.moves)
            || made.any(|name| needed.iter().any(|word| may_mean(word, name)));
        let taken: Vec<usize> = section.clone().filter(|&it| is_whole || !found[it].acts).collect();
        needed.extend(taken.iter().flat_map(|&index| &found[index].reads));
        for written in taken.iter().flat_map(|&index| &found[index].writes) {
            needed.remove(written);
        }
        kept.extend(taken);
    }
    kept
}

/// Whether `word`, which may have a `*` after some text, may stand for `name`.
fn may_mean(word: &str, name: &str) -> bool {
    match word.split_once('*') {
        Some((start, end)) => !start.is_empty() && name.starts_with(start) && name.ends_with(end),
        None => word == name,
    }
}
