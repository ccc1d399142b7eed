//! Groups the tests of a Go package into suites, by the suffixes of their names or by the course's
//! custom patterns.

use std::collections::{BTreeMap, BTreeSet};

use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::{Catalogue, Limits, PROTOCOL, SuiteInfo, SuiteKind, TestInfo};
use regex_lite::Regex;

use crate::exit::{Result, Stop};

/// Regular expression for the suffix of a test name that identifies its suite, such as `4A`,
/// `Part2` or `P2Unit`.
const SUITE_SUFFIX_PATTERN: &str = r"(\d[A-Z]|Part\d+|P\d+[A-Z][a-z]+)$";

/// Regular expression for word boundaries in a camel-case name. In `NoRPCBytes`, the boundaries are
/// before `R` and `B`.
const WORD_BOUNDARY_PATTERN: &str = "([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])";

/// Creates the catalogue for the test `functions` of the package with the import path `package`.
/// `custom_suites` maps the course's suite IDs to regular expressions for test names.
///
/// # Errors
/// Fails if a pattern in `custom_suites` is invalid or matches no test.
pub(super) fn create_catalogue(
    package: &str,
    functions: &[String],
    custom_suites: &BTreeMap<String, String>,
) -> Result<Catalogue> {
    let custom_patterns = compile_patterns(functions, custom_suites)?;
    let (suite_suffix, word_boundary) = (
        Regex::new(SUITE_SUFFIX_PATTERN).expect("valid"),
        Regex::new(WORD_BOUNDARY_PATTERN).expect("valid"),
    );
    let (mut suites, mut used_ids) = (Vec::<SuiteInfo>::new(), BTreeSet::new());
    for function in functions {
        let suffix = suite_suffix.find(function).map_or("", |found| found.as_str());
        let custom_suite = custom_patterns.iter().find(|(_, pattern)| pattern.is_match(function));
        let (suite, title) = match custom_suite {
            Some((id, pattern)) => ((*id).clone(), format!("tests {pattern}")),
            None if suffix.is_empty() => ("go".to_owned(), "the package's tests".to_owned()),
            None => (suffix.to_lowercase(), format!("tests {suffix}")),
        };
        let short_name = function.trim_prefix("Test");
        let short_name = short_name.trim_suffix(suffix).trim_matches('_');
        let short_name = word_boundary.replace_all(short_name, "$1$3-$2$4").to_lowercase();
        let mut id =
            format!("{suite}/{}", if short_name.is_empty() { "test" } else { &short_name });
        if !used_ids.insert(id.clone()) {
            id = format!("{suite}/{function}");
        }
        let suite_index =
            suites.iter().position(|existing| existing.id == suite).unwrap_or_else(|| {
                suites.push(empty_suite(suite, title, package));
                suites.len() - 1
            });
        suites[suite_index].budget_s += DEFAULT_TIME_LIMIT_S;
        suites[suite_index].tests.push(TestInfo {
            description: id.split_once('/').map_or("", |(_, test)| test).replace('-', " "),
            id,
            course_name: function.clone(),
            steps: Vec::new(),
            points: 1,
            limits: Limits { time_s: Some(DEFAULT_TIME_LIMIT_S), ..Limits::default() },
        });
    }
    let submission = package.to_owned();
    Ok(Catalogue {
        limits: std::collections::BTreeMap::new(),
        without_run: Vec::new(),
        explorers: None,
        captures_state: false,
        protocol: PROTOCOL,
        submission,
        suites,
    })
}

/// Compiles the regular expression of each custom suite. Fails if a pattern is invalid or matches
/// none of the test `functions`.
pub(super) fn compile_patterns<'a>(
    functions: &[String],
    custom_suites: &'a BTreeMap<String, String>,
) -> Result<Vec<(&'a String, Regex)>> {
    let compile = |(id, pattern): (&'a String, &String)| {
        let usage_error = |reason: String| {
            Stop::usage(format!(
                "the suite `{id}` = {pattern:?} in `suites` under [go] in grader.toml is invalid: \
                 {reason}"
            ))
        };
        let regex = Regex::new(pattern).map_err(|error| {
            usage_error(format!("the pattern is not a valid regular expression: {error}"))
        })?;
        let has_test = functions.iter().any(|function| regex.is_match(function));
        if has_test {
            Ok((id, regex))
        } else {
            Err(usage_error("the pattern does not match the name of any test function".into()))
        }
    };
    custom_suites.iter().map(compile).collect()
}

/// Creates a suite that has no tests yet.
fn empty_suite(id: String, title: String, package: &str) -> SuiteInfo {
    SuiteInfo {
        id,
        title,
        course: package.to_owned(),
        kind: SuiteKind::Runs,
        processes: true,
        implemented: true,
        ..SuiteInfo::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the IDs of the test `functions`, or the error message if `custom_suites` is invalid.
    fn test_ids(functions: &[&str], custom_suites: &[(&str, &str)]) -> Result<Vec<String>, String> {
        let functions: Vec<String> = functions.iter().map(|&name| name.to_owned()).collect();
        let custom_suites =
            custom_suites.iter().map(|&(id, pattern)| (id.to_owned(), pattern.to_owned()));
        let catalogue = create_catalogue("lab/raft", &functions, &custom_suites.collect());
        let catalogue = catalogue.map_err(|stop| stop.message)?;
        let tests = catalogue.suites.into_iter().flat_map(|suite| suite.tests);
        Ok(tests.map(|test| test.id).collect())
    }

    #[test]
    fn suite_name_is_derived_from_the_suffix_of_the_test_name() {
        for (function, id) in [
            ("TestInitialElection4A", "4a/initial-election"),
            ("TestFigure84B", "4b/figure8"),
            ("TestConsensusNoFailurePart2", "part2/consensus-no-failure"),
            ("TestRPCBytes2B", "2b/rpc-bytes"),
            ("TestVoteP2Unit", "p2unit/vote"),
            ("TestSnapshotAllCrash3D", "3d/snapshot-all-crash"),
            ("TestStationsReportEveryMinute", "go/stations-report-every-minute"),
            ("Test_transfer", "go/transfer"),
            ("Test2A", "2a/test"),
        ] {
            assert_eq!(test_ids(&[function], &[]), Ok(vec![id.to_owned()]), "{function}");
        }
    }

    #[test]
    fn tests_with_similar_names_get_distinct_ids() {
        let found = test_ids(&["TestAgree2B", "Test_agree2B"], &[]).expect("valid");
        assert_eq!(found, ["2b/agree", "2b/Test_agree2B"]);
    }

    #[test]
    fn course_can_define_custom_suites_with_regular_expressions() {
        let custom_suites = [("all", "Election|Agree"), ("unit", "^TestUnit")];
        let found = test_ids(&["TestElection2A", "TestUnitVote", "TestOther"], &custom_suites)
            .expect("valid");
        assert_eq!(found, ["all/election", "unit/unit-vote", "go/other"]);
        let error_for = |pattern| test_ids(&["TestA"], &[("x", pattern)]).expect_err("wrong");
        assert!(
            error_for("B$").ends_with(
                "`x` = \"B$\" in `suites` under [go] in grader.toml is invalid: the pattern does \
                 not match the name of any test function"
            ),
            "{}",
            error_for("B$")
        );
        assert!(error_for("(").contains("is not a valid regular expression"), "{}", error_for("("));
    }
}
