//! Defines a single style violation (`Finding`) and the collection of all violations (`Findings`).

use std::collections::BTreeMap;
use std::fmt;

use crate::Rule;

/// A violation of a style rule at one location in the sources.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Finding {
    /// The rule that is violated.
    pub rule: Rule,
    /// The path of the file, as it appears in the [`Sources`](crate::Sources).
    pub file: String,
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1. `None` if the finding applies to the whole line.
    pub column: Option<usize>,
    /// A one-line description of the problem, with a suggested fix if that is helpful.
    pub message: String,
}

impl fmt::Display for Finding {
    /// Formats the finding with its location, such as `src/server.rs:120: unneeded return
    /// statement`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, line, message, .. } = self;
        write!(f, "{file}:{line}: {message}")
    }
}

/// All findings for a submission, and the rules that could not be checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    findings: Vec<Finding>,
    unchecked_rules: BTreeMap<Rule, String>,
}

/// Summary of the findings of one rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary<'a> {
    /// The rule that this summary is about.
    pub rule: Rule,
    /// Number of findings for the rule.
    pub findings: usize,
    /// The reason why the rule could not be checked completely, if any. In that case, there may be
    /// more violations than were found.
    pub unknown: Option<&'a str>,
}

impl Findings {
    /// Returns all findings, sorted by rule, file and line.
    pub fn findings(&self) -> &[Finding] {
        &self.findings
    }

    /// Returns the findings for `rule`.
    pub fn of(&self, rule: Rule) -> impl Iterator<Item = &Finding> + Clone {
        self.findings.iter().filter(move |finding| finding.rule == rule)
    }

    /// Returns the summary of each rule.
    pub fn summary(&self) -> impl Iterator<Item = Summary<'_>> {
        Rule::ALL.into_iter().map(|rule| Summary {
            rule,
            findings: self.of(rule).count(),
            unknown: self.unchecked_rules.get(&rule).map(String::as_str),
        })
    }

    pub(crate) fn add(&mut self, findings: impl IntoIterator<Item = Finding>) {
        self.findings.extend(findings);
    }

    /// Records that `rule` could not be checked. Only the first reason for each rule is stored.
    pub(crate) fn mark_unchecked(&mut self, rule: Rule, reason: &str) {
        self.unchecked_rules.entry(rule).or_insert_with(|| reason.to_owned());
    }

    pub(crate) fn sort(&mut self) {
        self.findings.sort();
        self.findings.dedup();
    }
}
