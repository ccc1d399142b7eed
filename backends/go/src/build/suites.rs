//! The suites of a Go package: its tests, grouped by what their names end with, or as a course
//! says.

use std::collections::{BTreeMap, BTreeSet};

use protocol::{Catalogue, Limits, PROTOCOL, SuiteInfo, SuiteKind, TestInfo};
use regex_lite::Regex;

use crate::exit::{Result, Stop};

/// Seconds that a test may take, on the clock in use, where nobody sets a limit.
pub(super) const LIMIT_S: f64 = 120.0;

/// The end of the names of a suite's tests: `4A`, `Part2`, `P2Unit`.
const ENDING: &str = r"(\d[A-Z]|Part\d+|P\d+[A-Z][a-z]+)$";

/// Where a word begins within a name: in `NoRPCBytes`, before R and B.
const WORD: &str = "([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])";

/// The suites for these `functions` of the package with the import path `package`. `named` are the
/// course's own: for the id of each, a regular expression for the names of its tests.
///
/// # Errors
/// When one of `named` is no regular expression, or no test matches it.
pub(super) fn catalogue(
    package: &str,
    functions: &[String],
    named: &BTreeMap<String, String>,
) -> Result<Catalogue> {
    let named = patterns(functions, named)?;
    let (ending, word) = (Regex::new(ENDING).expect("valid"), Regex::new(WORD).expect("valid"));
    let (mut suites, mut taken) = (Vec::<SuiteInfo>::new(), BTreeSet::new());
    for function in functions {
        let end = ending.find(function).map_or("", |found| found.as_str());
        let own = named.iter().find(|(_, pattern)| pattern.is_match(function));
        let (suite, title) = match own {
            Some((id, pattern)) => ((*id).clone(), format!("tests {pattern}")),
            None if end.is_empty() => ("go".to_owned(), "the package's tests".to_owned()),
            None => (end.to_lowercase(), format!("tests {end}")),
        };
        let short = function.strip_prefix("Test").unwrap_or(function);
        let short = short.strip_suffix(end).unwrap_or(short).trim_matches('_');
        let short = word.replace_all(short, "$1$3-$2$4").to_lowercase();
        let mut id = format!("{suite}/{}", if short.is_empty() { "test" } else { &short });
        if !taken.insert(id.clone()) {
            id = format!("{suite}/{function}");
        }
        let at = suites.iter().position(|one| one.id == suite).unwrap_or_else(|| {
            suites.push(empty(suite, title, package));
            suites.len() - 1
        });
        suites[at].budget_s += LIMIT_S;
        suites[at].tests.push(TestInfo {
            description: id.split_once('/').map_or("", |(_, test)| test).replace('-', " "),
            id,
            course_name: function.clone(),
            steps: Vec::new(),
            points: 1,
            limits: Limits { time_s: Some(LIMIT_S), ..Limits::default() },
        });
    }
    let submission = package.to_owned();
    Ok(Catalogue {
        limits: std::collections::BTreeMap::new(),
        without_run: Vec::new(),
        explorers: None,
        protocol: PROTOCOL,
        submission,
        sources: Vec::new(),
        suites,
    })
}

/// The course's own suites, each of which has a test.
pub(super) fn patterns<'a>(
    functions: &[String],
    named: &'a BTreeMap<String, String>,
) -> Result<Vec<(&'a String, Regex)>> {
    let read = |(id, pattern): (&'a String, &String)| {
        let wrong = |why: String| {
            Stop::usage(format!("suites in [go] of grader.toml: `{id}` = {pattern:?} {why}"))
        };
        let regex = Regex::new(pattern)
            .map_err(|error| wrong(format!("is not a regular expression: {error}")))?;
        let has_test = functions.iter().any(|function| regex.is_match(function));
        if has_test { Ok((id, regex)) } else { Err(wrong("matches the name of no test".into())) }
    };
    named.iter().map(read).collect()
}

/// A suite without tests.
fn empty(id: String, title: String, package: &str) -> SuiteInfo {
    SuiteInfo {
        id,
        title,
        course: package.to_owned(),
        budget_s: 0.0,
        together: None,
        clock: None,
        effort: protocol::Weight::Normal,
        kind: SuiteKind::Runs,
        processes: true,
        nodes: false,
        needs: None,
        implemented: true,
        tests: Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ids of these tests, or what is wrong with the suites.
    fn ids(functions: &[&str], named: &[(&str, &str)]) -> Result<Vec<String>, String> {
        let functions: Vec<String> = functions.iter().map(|&name| name.to_owned()).collect();
        let named = named.iter().map(|&(id, pattern)| (id.to_owned(), pattern.to_owned()));
        let catalogue = catalogue("lab/raft", &functions, &named.collect());
        let catalogue = catalogue.map_err(|stop| stop.message)?;
        let tests = catalogue.suites.into_iter().flat_map(|suite| suite.tests);
        Ok(tests.map(|test| test.id).collect())
    }

    #[test]
    fn a_suite_is_what_names_end_with() {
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
            assert_eq!(ids(&[function], &[]), Ok(vec![id.to_owned()]), "{function}");
        }
    }

    #[test]
    fn no_two_tests_have_one_id() {
        let found = ids(&["TestAgree2B", "Test_agree2B"], &[]).expect("valid");
        assert_eq!(found, ["2b/agree", "2b/Test_agree2B"]);
    }

    #[test]
    fn a_course_names_its_own_suites() {
        let named = [("all", "Election|Agree"), ("unit", "^TestUnit")];
        let found = ids(&["TestElection2A", "TestUnitVote", "TestOther"], &named).expect("valid");
        assert_eq!(found, ["all/election", "unit/unit-vote", "go/other"]);
        let why = |pattern| ids(&["TestA"], &[("x", pattern)]).expect_err("wrong");
        assert!(why("B$").ends_with("`x` = \"B$\" matches the name of no test"), "{}", why("B$"));
        assert!(why("(").contains("is not a regular expression"), "{}", why("("));
    }
}
