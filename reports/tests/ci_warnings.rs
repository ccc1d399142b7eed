//! Tests that the formats for CI systems show the warnings and notes that the terminal shows.

use std::path::Path;

use protocol::{Clock, Failure, FailureKind, Warning, WarningKind};
use quick_junit::TestCaseStatus;
use reports::remarks::Subject;
use reports::{Report, RunOutcome, TestVerdict, github, junit, markdown, tap, terminal, visible};

use crate::fixtures::{
    build_report, failed_run, part2_suite, passed_run, sandbox, unfinished_report,
};

const LOST_ENTRY: &str = "server 1 lost an acknowledged entry";

fn lost_entry() -> Warning {
    Warning::new(WarningKind::Departure("acknowledged entries stay".to_owned()), LOST_ENTRY)
}

fn warned_run(test: usize, warnings: Vec<Warning>) -> RunOutcome {
    let mut run = passed_run(test, 0);
    run.record.as_mut().unwrap().warnings = warnings;
    run
}

/// Returns a report with one test for each of `runs`.
fn report_with_runs(runs: Vec<RunOutcome>) -> Report {
    build_report(vec![part2_suite(runs.len())], 1, runs, false)
}

fn render_for_ci(report: &Report) -> [String; 4] {
    [
        junit::render(report, junit::Flaky::Fails),
        tap::render(report),
        github::summary(report),
        github::annotations(report, Path::new("ann")),
    ]
}

/// Returns the name and the content of each skipped test case.
fn skipped_cases(report: &Report) -> Vec<(String, String)> {
    let xml = junit::render(report, junit::Flaky::Fails);
    let suites = quick_junit::Report::deserialize_from_str(&xml).unwrap().test_suites;
    let cases = suites.into_iter().flat_map(|suite| suite.test_cases);
    let skipped = cases.filter_map(|case| match case.status {
        TestCaseStatus::Skipped { description, .. } => {
            Some((case.name.as_str().to_owned(), description?.as_str().to_owned()))
        }
        _ => None,
    });
    skipped.collect()
}

#[test]
fn every_ci_format_shows_a_warning_of_two_passed_tests_once_as_the_terminal_does() {
    let report =
        report_with_runs((0..2).map(|test| warned_run(test, vec![lost_entry()])).collect());
    let on_terminal = terminal::render(&report, terminal::Options { width: 300, color: false });
    let line = on_terminal.lines().find(|line| line.contains(LOST_ENTRY)).unwrap().trim();
    assert!(line.contains("in 2 runs of 2 tests"), "{line}");
    let [_, others @ ..] = render_for_ci(&report);
    for text in others {
        assert_eq!(text.matches(line).count(), 1, "{text}");
    }
    let name = "1. departure from Figure 2 (acknowledged entries stay)";
    assert_eq!(skipped_cases(&report), [(name.to_owned(), line.to_owned())]);
}

#[test]
fn every_ci_format_shows_a_slow_suite_and_a_warning_about_the_code() {
    let mut report = report_with_runs(vec![passed_run(0, 0)]);
    report.suites[0].slow = true;
    report.add_note("a lock is unseen", Subject::Warning);
    for text in render_for_ci(&report) {
        assert!(text.contains("part2 is slow") && text.contains("a lock is unseen"), "{text}");
    }
}

#[test]
fn denied_slow_suite_and_warning_about_the_code_fail_every_ci_format() {
    let mut report = report_with_runs(vec![passed_run(0, 0)]);
    report.suites[0].slow = true;
    report.add_note("a lock is unseen", Subject::Warning);
    report.denies_warnings = true;
    assert_eq!(report.verdict(), TestVerdict::Fail);
    let on_terminal = terminal::render(&report, terminal::Options { width: 300, color: false });
    assert!(on_terminal.contains("1 test: 1 pass; 2 warnings denied; seed"), "{on_terminal}");
    for (text, mark) in
        render_for_ci(&report).iter().zip(["<failure ", "not ok ", "❌", "::error "])
    {
        assert_eq!(text.matches(mark).count(), 2, "{text}");
        assert!(text.contains("part2 is slow") && text.contains("a lock is unseen"), "{text}");
    }
    assert_eq!(skipped_cases(&report), []);
}

#[test]
fn slow_suite_on_the_real_clock_passes_although_warnings_are_denied() {
    let mut report = report_with_runs(vec![passed_run(0, 0)]);
    report.suites[0].slow = true;
    report.clock = Clock::Real;
    report.denies_warnings = true;
    assert_eq!(report.verdict(), TestVerdict::Pass);
    assert_eq!(skipped_cases(&report).len(), 1);
}

#[test]
fn junit_tap_and_the_summary_show_notes_and_a_missing_sandbox() {
    let mut report = report_with_runs(vec![passed_run(0, 0)]);
    report.add_note("a file was ignored", Subject::Files);
    report.sandbox = Some(sandbox("off", [None; 3]));
    let [files @ .., annotations] = render_for_ci(&report);
    for text in files {
        assert!(text.contains("a file was ignored") && text.contains("sandbox off"), "{text}");
    }
    assert_eq!(annotations, "");
}

#[test]
fn no_ci_format_shows_the_warning_of_a_hidden_test() {
    let report = report_with_runs(vec![passed_run(0, 0), warned_run(1, vec![lost_entry()])]);
    let hidden_id = &report.suites[0].tests[1].id;
    for text in render_for_ci(&visible::for_public_job(&report, |id| id == hidden_id)) {
        assert!(!text.contains(LOST_ENTRY) && !text.contains(hidden_id), "{text}");
    }
}

#[test]
fn denied_warning_about_the_code_is_not_blamed_on_a_hidden_test() {
    let mut report = report_with_runs(vec![passed_run(0, 0), passed_run(1, 0)]);
    report.add_note("a lock is unseen", Subject::Warning);
    report.denies_warnings = true;
    let last_id = &report.suites[0].tests[1].id;
    for hides_all in [false, true] {
        let shown = visible::for_public_job(&report, |id| hides_all || id == last_id);
        assert_eq!(shown.verdict(), TestVerdict::Fail);
        assert!(shown.tests().all(|test| test.verdict == TestVerdict::Pass), "{shown:#?}");
    }
}

#[test]
fn denied_warning_is_shown_once_as_a_failure() {
    let warned = warned_run(0, vec![lost_entry()]);
    let report =
        report_with_runs(vec![RunOutcome { failure: lost_entry().to_failure(), ..warned }]);
    let [_, others @ ..] = render_for_ci(&report);
    for text in others {
        assert_eq!(text.matches(LOST_ENTRY).count(), 1, "{text}");
    }
    assert_eq!(skipped_cases(&report), []);
}

#[test]
fn warnings_above_the_limit_of_annotations_are_listed_in_the_summary() {
    let busy_wait = |letter| Warning::at(format!("src/{letter}.rs:7:9"), format!("{letter} spins"));
    let report = report_with_runs(vec![warned_run(0, ('a'..='l').map(busy_wait).collect())]);
    let [.., summary, annotations] = render_for_ci(&report);
    assert_eq!(annotations.lines().count(), 10, "{annotations}");
    assert!(annotations.contains(",file=ann/src/a.rs,line=7::a spins"), "{annotations}");
    assert!(annotations.contains("::3 more results not shown here"), "{annotations}");
    assert_eq!(summary.matches(" spins ").count(), 12, "{summary}");
    let short = markdown::render(&report, 900);
    assert!(short.len() <= 900 && short.contains(" warnings omitted to keep"), "{short}");
}

#[test]
fn junit_gives_the_reason_for_a_test_that_was_not_run_as_element_content() {
    let reasons: Vec<String> =
        skipped_cases(&unfinished_report()).into_iter().map(|(_, reason)| reason).collect();
    assert_eq!(reasons, ["Not run: no run of this test finished."]);
}

#[test]
fn warning_cannot_attach_a_file_to_a_junit_test_case() {
    let report = report_with_runs(vec![warned_run(0, vec!["[[ATTACHMENT|secret]]".into()])]);
    let xml = junit::render(&report, junit::Flaky::Fails);
    assert!(xml.contains("<system-out>warning: [[ ATTACHMENT|secret]]"), "{xml}");
}

#[test]
fn summary_shows_where_code_is_not_implemented() {
    let placeholder = Failure {
        location: Some("src/vote.rs:12:5".to_owned()),
        ..Failure::new(FailureKind::NotImplemented, "count the votes")
    };
    let summary = github::summary(&report_with_runs(vec![failed_run(0, 0, placeholder)]));
    assert!(summary.contains("src/vote.rs:12:5: count the votes"), "{summary}");
}
