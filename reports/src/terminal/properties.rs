//! Prints a suite's results for the properties that must hold at all times. Properties that held in
//! every run share one line. The other properties are grouped by where they were violated or why
//! they were not observed.

use std::collections::BTreeMap;

use protocol::NotObserved;

use super::Page;
use super::text::TextStyle;
use crate::groups::shape;
use crate::model::SuiteReport;
use crate::units::{count, plural};
use crate::verdict::PropertyVerdict;

/// Width of the column for the labels "held", "held in part", "not observed" and "violated", in
/// characters.
const LABEL_WIDTH: usize = 14;

/// Number of test names that are listed when a long list of tests is shortened.
const TESTS_LISTED: usize = 3;
/// Maximum number of reasons that are listed for a property that was not observed.
const MAX_REASONS_LISTED: usize = 3;

/// The results for one property, summed over all tests of a suite that check it.
#[derive(Debug, Default)]
struct SuiteProperty<'a> {
    /// Number of tests that check the property.
    test_count: usize,
    held: u64,
    not_observed: u64,
    violated: u64,
    /// Short IDs of the tests in which the property was violated.
    violating_tests: Vec<&'a str>,
    /// The reasons why the property was not observed, keyed by the reason's text with its numbers
    /// masked.
    reasons: BTreeMap<String, ReasonSource<'a>>,
}

/// A reason why a property was not observed, with the number of runs and the tests that reported
/// it.
#[derive(Debug)]
struct ReasonSource<'a> {
    reason: &'a NotObserved,
    runs: u64,
    tests: Vec<&'a str>,
}

/// The text before and after the property names on an output line. Properties with the same prefix
/// and suffix share one line.
type PrefixAndSuffix = (String, String);

/// Prints the property results of `suite`. Prints nothing if the suite checks no properties.
pub(super) fn print_properties(page: &mut Page, suite: &SuiteReport) {
    let properties = aggregate_properties(suite);
    if properties.is_empty() {
        return;
    }
    page.blank_line();
    for verdict in [
        PropertyVerdict::Violated,
        PropertyVerdict::Held,
        PropertyVerdict::HeldInPart,
        PropertyVerdict::NotObserved,
    ] {
        let mut lines: Vec<(PrefixAndSuffix, Vec<&str>)> = Vec::new();
        for (name, totals) in properties.iter().filter(|(_, totals)| totals.verdict() == verdict) {
            let affixes = totals.prefix_and_suffix();
            match lines.iter_mut().find(|(other, _)| *other == affixes) {
                Some((_, names)) => names.push(name),
                None => lines.push((affixes, vec![name])),
            }
        }
        for (i, ((before, after), names)) in lines.iter().enumerate() {
            let label = if i == 0 { verdict.to_string() } else { String::new() };
            let text = format!("{before}{}{after}", names.join(", "));
            page.labelled(2, LABEL_WIDTH, (&label, property_style(verdict)), &text);
        }
    }
}

/// Returns the text style for a property's verdict.
pub(super) fn property_style(verdict: PropertyVerdict) -> TextStyle {
    match verdict {
        PropertyVerdict::Held => TextStyle::Good,
        PropertyVerdict::HeldInPart => TextStyle::Plain,
        PropertyVerdict::NotObserved => TextStyle::Doubtful,
        PropertyVerdict::Violated => TextStyle::Bad,
    }
}

/// Sums the results for each property over all tests of `suite`. The properties keep the order in
/// which the tests list them.
fn aggregate_properties(suite: &SuiteReport) -> Vec<(&str, SuiteProperty<'_>)> {
    let mut properties: Vec<(&str, SuiteProperty<'_>)> = Vec::new();
    for test in &suite.tests {
        for property in &test.properties {
            let position = properties.iter().position(|(name, _)| *name == property.property);
            let index = position.unwrap_or(properties.len());
            if position.is_none() {
                properties.push((&property.property, SuiteProperty::default()));
            }
            let totals = &mut properties[index].1;
            totals.test_count += 1;
            totals.held += property.held;
            totals.not_observed += property.not_observed;
            totals.violated += property.violated;
            if property.violated > 0 {
                totals.violating_tests.push(test.short_id());
            }
            for reason in &property.reasons {
                let source =
                    totals.reasons.entry(shape(reason.reason.stored_name())).or_insert_with(|| {
                        ReasonSource { reason: &reason.reason, runs: 0, tests: Vec::new() }
                    });
                source.runs += reason.runs;
                source.tests.push(test.short_id());
            }
        }
    }
    properties
}

impl SuiteProperty<'_> {
    fn verdict(&self) -> PropertyVerdict {
        PropertyVerdict::from_counts(self.held, self.not_observed, self.violated)
    }

    fn total_runs(&self) -> u64 {
        self.held + self.not_observed + self.violated
    }

    /// Formats `run_count` relative to the total number of runs, for example `in 3 of 150 runs: `.
    fn format_run_count(&self, run_count: u64) -> String {
        match self.total_runs() {
            1 => "in the only run: ".to_owned(),
            total if run_count == total => format!("in all {} runs: ", count(total)),
            total => format!("in {} of {}: ", count(run_count), plural(total, "run")),
        }
    }

    fn prefix_and_suffix(&self) -> PrefixAndSuffix {
        match self.verdict() {
            PropertyVerdict::Violated => (
                self.format_run_count(self.violated),
                format!(" ({})", format_test_list(&self.violating_tests)),
            ),
            PropertyVerdict::Held => (self.format_run_count(self.held), String::new()),
            PropertyVerdict::HeldInPart => (
                self.format_run_count(self.held),
                format!("; not observed in the other runs: {}", self.format_reasons()),
            ),
            PropertyVerdict::NotObserved => (String::new(), format!(": {}", self.format_reasons())),
        }
    }

    /// Formats the reasons why the property was not observed, most frequent first. Each reason is
    /// followed by its tests, unless all tests reported it.
    fn format_reasons(&self) -> String {
        let mut reasons: Vec<&ReasonSource<'_>> = self.reasons.values().collect();
        reasons.sort_by_key(|reason| std::cmp::Reverse(reason.runs));
        let format_reason = |reason: &&ReasonSource<'_>| {
            if reason.tests.len() == self.test_count {
                reason.reason.to_string()
            } else {
                format!("{} ({})", reason.reason, format_test_list(&reason.tests))
            }
        };
        let mut descriptions: Vec<String> =
            reasons.iter().take(MAX_REASONS_LISTED).map(format_reason).collect();
        if reasons.len() > MAX_REASONS_LISTED {
            descriptions.push(plural((reasons.len() - MAX_REASONS_LISTED) as u64, "other reason"));
        }
        descriptions.join("; ")
    }
}

/// Joins the test names with commas. A long list is shortened to its first names and the number of
/// remaining tests.
fn format_test_list(tests: &[&str]) -> String {
    if tests.len() <= TESTS_LISTED + 1 {
        return tests.join(", ");
    }
    let others = tests.len() - TESTS_LISTED;
    format!("{} and {others} other tests", tests[..TESTS_LISTED].join(", "))
}
