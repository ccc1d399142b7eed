//! Tests scoring. Every format must explain the points in the same way, and a report for students
//! must reveal nothing about hidden tests.

use crate::fixtures::{build_report, flaky_report, part2_suite, passed_run, passing_report};
use crate::schemas::{load_schema, parse_and_validate};
use insta::assert_snapshot;
use proptest::prelude::*;
use reports::counts::SuiteCounts;
use reports::gradescope::{self, Output, Visibility};
use reports::html::timelines::Timelines;
use reports::remarks::{Note, Subject};
use reports::score::{Flaky, Scheme, Score, explain_points};
use reports::terminal::Options;
use reports::visible::without;
use reports::{Report, RunOutcome, html, json, markdown, terminal};

fn with_scores(mut report: Report, scheme: &Scheme) -> Report {
    scheme.mark(&mut report);
    report
}

fn scheme_with_flaky_rule(flaky: Flaky) -> Scheme {
    Scheme { flaky, ..Scheme::default() }
}

/// Returns an interrupted report of three tests. Each test finished only one of its four planned
/// runs.
fn interrupted_report() -> Report {
    build_report(
        vec![part2_suite(3)],
        4,
        [passed_run(0, 0), passed_run(1, 0), passed_run(2, 0)],
        true,
    )
}

#[test]
fn score_explanation_gives_the_reason_for_missing_points() {
    let explain =
        |report: Report, scheme: &Scheme| explain_points(&with_scores(report, scheme)).join("\n");
    assert_snapshot!(explain(passing_report(), &Scheme::default()), @"30 of 30 points");
    assert_snapshot!(explain(interrupted_report(), &Scheme::default()), @"
    0 of 30 points
    3 tests passed but did not earn full points, because some planned runs were not completed (`part2/consensus-no-failure` completed 1 of 4 runs)
    ");
    assert_snapshot!(explain(flaky_report(), &Scheme::default()), @"
    10 of 30 points
    1 flaky test earned no points: a test earns points only if every run passes
    ");
    assert_snapshot!(explain(flaky_report(), &scheme_with_flaky_rule(Flaky::Proportional)), @"
    19.4 of 30 points
    1 flaky test earned only partial points: a test earns points in proportion to the runs that passed
    ");
    let one_run = build_report(vec![part2_suite(1)], 1, [passed_run(0, 0)], false);
    assert_snapshot!(explain(one_run.clone(), &scheme_with_flaky_rule(Flaky::AtLeast(5))), @"
    10 of 10 points
    the rule for flaky tests is `at-least 5`, but no test has more than 1 run, so every run must pass
    ");
    let worthless = Scheme { suites: [("part2".to_owned(), 0.0)].into(), ..Scheme::default() };
    assert_snapshot!(explain(one_run, &worthless), @"
    0 of 0 points
    1 test passed but is worth 0 points
    ");
    assert_eq!(explain_points(&passing_report()), [""; 0]);
}

#[test]
fn terminal_html_markdown_and_gradescope_explain_the_score_identically() {
    let report = with_scores(interrupted_report(), &Scheme::default());
    let lines = explain_points(&report);
    let options = Options { width: 200, color: false };
    let page = html::render(&report, &Timelines::default()).replace("&#x2f;", "/");
    let page = page.replace("<code>", "`").replace("</code>", "`");
    let scheme = Scheme::default();
    let results = gradescope::render(
        &report,
        gradescope::Options {
            scheme: &scheme,
            visibility: &|_| Visibility::Visible,
            output: Output::Text,
            leaderboard: false,
        },
    );
    let plain = |text: String| text.replace('\\', "");
    for (format, text) in [
        ("terminal", terminal::render(&report, options)),
        ("page", page),
        ("markdown", plain(markdown::render(&report, 65_000))),
        ("gradescope", results),
    ] {
        for line in &lines {
            assert!(text.contains(line), "{format}: {line:?} in {text}");
        }
    }
    let json = parse_and_validate(
        &load_schema(include_str!("../schema/report-1.schema.json")),
        &json::render(&report),
    );
    assert_eq!(json["score"]["of"], 30.0);
    assert_eq!(json["suites"][0]["tests"][0]["score"]["points"], 0.0);
}

#[test]
fn student_report_reveals_nothing_about_hidden_tests() {
    let id = "part2/reconcile-long-logs";
    let mut full = with_scores(flaky_report(), &scheme_with_flaky_rule(Flaky::Proportional));
    let plain = [Note::new("plain", Subject::Session)];
    full.add_note(&format!("{id} was odd"), Subject::Tests(vec![id.to_owned()]));
    full.notes.extend(plain.clone());
    let tests = full.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    tests.filter(|test| test.id == id).for_each(|test| test.given_up = true);
    assert_eq!(full.remarks().filter(|remark| remark.text.contains(id)).count(), 2);
    let seen = without(&full, |test| test == id);
    let on_terminal = terminal::render(&seen, Options { width: 80, color: false });
    let text = format!("{}{on_terminal}", json::render(&seen));
    assert!(!text.contains("reconcile"), "{text}");
    assert!(!text.contains("stopped early"), "{text}");
    assert_eq!(seen.notes, plain);
    assert_eq!(seen.totals.tests, 2);
    assert_eq!(
        explain_points(&seen)[0],
        "10 of 20 points for the tests shown (other tests also count toward the grade)"
    );
    assert_eq!(without(&full, |_| false), full);
    // A note must also be removed if it is about a suite whose tests are all hidden.
    full.notes[0] =
        Note::new("part2 runs on the real clock only", Subject::Suites(vec!["part2".into()]));
    assert_eq!(without(&full, |test| test.starts_with("part2/")).notes, plain);
}

#[test]
fn fractional_points_are_summed_before_rounding() {
    let scheme = Scheme { suites: [("part2".to_owned(), 10.0)].into(), ..Scheme::default() };
    let all = with_scores(passing_report(), &scheme);
    let seen = without(&all, |test| test == "part2/reconcile-long-logs");
    assert!(
        explain_points(&seen)[0].starts_with("6.67 of 6.67 points"),
        "{:?}",
        explain_points(&seen)
    );
    let sum = Score { points: 0.1 + 0.7 + 0.205, of: 1.005 };
    assert_eq!(sum.rounded(), Score { points: 1.01, of: 1.01 });
}

proptest! {
    /// Removing tests from a report must give the same totals and suites as a session that never
    /// ran those tests.
    #[test]
    fn report_totals_are_recomputed_after_hiding_tests(keep in 1..3_usize) {
        let runs = || (0..3).flat_map(|test| (0..4).map(move |run| passed_run(test, run)));
        let all = build_report(vec![part2_suite(3)], 4, runs(), false);
        let left = build_report(vec![part2_suite(keep)], 4, runs().take(4 * keep), false);
        let ids: Vec<String> = left.tests().map(|test| test.id.clone()).collect();
        let seen = without(&all, |test| !ids.iter().any(|id| id == test));
        prop_assert_eq!(&seen.totals, &left.totals);
        prop_assert_eq!(&seen.suites, &left.suites);
    }

    /// More passing runs never give fewer points, and the points never exceed the maximum.
    #[test]
    #[ignore = "slow"]
    fn more_passing_runs_never_lower_the_score(passes in 0..8_u64, asked in 1..12_u64) {
        let counts = |passed: u64| {
            let mut counts = SuiteCounts::from_report(&passing_report());
            for test in &mut counts[0].tests {
                (test.planned, test.runs, test.failed) = (8, 8, 8 - passed);
                let counts = reports::Counts {
                    runs: 8,
                    failed: 8 - passed,
                    ..Default::default()
                };
                test.verdict = reports::TestVerdict::from_counts(counts);
            }
            counts
        };
        for flaky in [Flaky::AllOrNothing, Flaky::Proportional, Flaky::AtLeast(asked)] {
            let score = |passed| scheme_with_flaky_rule(flaky).score(&counts(passed));
            let (less, more) = (score(passes), score(passes + 1));
            prop_assert!(less.points <= more.points && more.points <= more.of);
            prop_assert!((score(8).points - 30.0).abs() < 1e-9);
        }
    }
}

#[test]
fn score_explanation_warns_if_missing_runs_of_a_failed_test_could_have_earned_points() {
    let run = RunOutcome { failure: Some(protocol::Failure::check("wrong")), ..passed_run(0, 0) };
    let report = build_report(vec![part2_suite(1)], 4, [run], false);
    let warns = |flaky| {
        let lines = explain_points(&with_scores(report.clone(), &scheme_with_flaky_rule(flaky)));
        lines.iter().any(|line| line.contains("The score may be too low"))
    };
    let rules = [Flaky::AllOrNothing, Flaky::AtLeast(4), Flaky::AtLeast(3), Flaky::Proportional];
    assert_eq!(rules.map(warns), [false, false, true, true]);
}

/// Returns the points of one test with `planned` runs. `results` says whether each finished run
/// passed. With `is_excused`, the missing runs are excused.
fn points_for_runs(flaky: Flaky, planned: usize, results: &[bool], is_excused: bool) -> f64 {
    let run = |(iteration, has_passed): (u64, &bool)| RunOutcome {
        failure: (!has_passed).then(|| protocol::Failure::check("wrong")),
        ..passed_run(0, iteration)
    };
    let runs = (0..).zip(results).map(run);
    let mut report = build_report(vec![part2_suite(1)], planned as u64, runs, false);
    if is_excused {
        report.suites[0].tests[0].excuse_runs(u64::MAX);
    }
    with_scores(report, &scheme_with_flaky_rule(flaky)).score.expect("a score").score.points
}

proptest! {
    #[test]
    fn excused_runs_never_lower_a_score_and_never_restore_lost_points(
        results in proptest::collection::vec(proptest::bool::weighted(0.8), 2..20),
        finished in 1..20_usize,
        required in 1..20_u64,
    ) {
        let planned = results.len();
        let finished = &results[..finished.min(planned)];
        let mut best_case = finished.to_vec();
        best_case.resize(planned, true);
        for flaky in [Flaky::AllOrNothing, Flaky::Proportional, Flaky::AtLeast(required)] {
            let excused = points_for_runs(flaky, planned, finished, true);
            if finished.contains(&true) {
                prop_assert!(excused >= points_for_runs(flaky, planned, &results, false));
                prop_assert!(excused <= points_for_runs(flaky, planned, &best_case, false));
            } else {
                prop_assert!(excused <= 0.0, "no run has passed");
            }
        }
    }
}
