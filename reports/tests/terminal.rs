//! Tests the layout and the text of the terminal report.

use crate::fixtures::{
    build_report, disagreement_failure, failed_run, flaky_report, internal_error_run,
    panic_failure, part2_suite, passed_run, passing_report, sandbox, style_report,
    suite_with_time_limit, unsafe_and_slow_report,
};
use insta::assert_snapshot;
use protocol::{Clock, Failure, FailureKind};
use reports::Report;
use reports::terminal::summary::{self, Layout};
use reports::terminal::{Options, render};
use unicode_width::UnicodeWidthStr;

fn render_plain(report: &Report, width: usize) -> String {
    render(report, Options { width, color: false })
}

#[test]
fn passing_report_in_80_columns_matches_the_snapshot() {
    assert_snapshot!(render_plain(&passing_report(), 80));
}

#[test]
fn passing_report_in_120_columns_matches_the_snapshot() {
    assert_snapshot!(render_plain(&passing_report(), 120));
}

#[test]
fn passing_report_in_200_columns_matches_the_snapshot() {
    assert_snapshot!(render_plain(&passing_report(), 200));
}

#[test]
fn report_omits_a_simulated_time_of_zero() {
    let mut report = passing_report();
    assert!(render_plain(&report, 80).contains(" s simulated ("));
    report.totals.virtual_s = 0.0;
    assert!(!render_plain(&report, 80).contains(" simulated ("));
}

/// Renders a report and returns only the lines about the sandbox. `missing` has one element per
/// protection, which is `Some(reason)` if that protection is unavailable.
fn sandbox_lines(mode: &str, missing: [Option<&str>; 3]) -> String {
    let report = Report { sandbox: Some(sandbox(mode, missing)), ..passing_report() };
    let text = render_plain(&report, 80);
    let lines = text.lines().skip_while(|line| !line.contains("sandbox"));
    let lines: Vec<&str> = lines.take_while(|line| !line.starts_with("logs of")).collect();
    lines[..lines.len() - 2].join("\n")
}

#[test]
fn report_shows_which_sandbox_protections_were_active() {
    assert_snapshot!(sandbox_lines("auto", [None; 3]), @"sandbox on: 3 protections, all active");
    let old = Some("this kernel has no landlock");
    assert_snapshot!(sandbox_lines("auto", [old, None, Some("seccomp: not permitted")]), @r"
    sandbox incomplete, missing protections: files (this kernel has no landlock);
    system calls (seccomp: not permitted)
    ");
    assert_snapshot!(sandbox_lines("off", [Some("switched off"); 3]), @r"
    sandbox off: the submission ran with all permissions of the user who started
    the grader
    ");
}

fn render_summary(report: &Report) -> String {
    summary::render(report, Options { width: 80, color: false }, &Layout::default())
}

#[test]
fn summary_of_passing_tests_matches_the_snapshot() {
    assert_snapshot!(render_summary(&passing_report()));
}

#[test]
fn summary_of_flaky_tests_matches_the_snapshot() {
    assert_snapshot!(render_summary(&flaky_report()));
}

#[test]
fn summary_of_a_slow_suite_matches_the_snapshot() {
    assert_snapshot!(render_summary(&unsafe_and_slow_report()));
}

#[test]
fn quiet_output_shows_only_failures_and_one_summary_line() {
    let options = Options { width: 80, color: false };
    let layout = Layout { is_quiet: true, ..Layout::default() };
    let quiet = |report: &Report| summary::render(report, options, &layout);
    assert_eq!(quiet(&passing_report()).lines().count(), 1);
    assert_snapshot!(quiet(&flaky_report()));
}

#[test]
fn report_of_flaky_tests_in_80_columns_matches_the_snapshot() {
    assert_snapshot!(render_plain(&flaky_report(), 80));
}

#[test]
fn report_of_flaky_tests_in_colour_matches_the_snapshot() {
    assert_snapshot!(
        render(&flaky_report(), Options { width: 80, color: true }).replace('\u{1b}', "␛")
    );
}

#[test]
fn report_shows_violated_properties_and_an_exceeded_time_limit() {
    assert_snapshot!(render_plain(&unsafe_and_slow_report(), 80));
}

#[test]
fn report_shows_iterations_within_the_total_time_limit() {
    let runs = (0..3).flat_map(|iteration| [passed_run(0, iteration), passed_run(1, iteration)]);
    assert_snapshot!(render_plain(
        &build_report(vec![suite_with_time_limit(2, 600.0)], 3, runs, false),
        80
    ));
}

#[test]
fn report_with_one_run_per_test_matches_the_snapshot() {
    let report = build_report(
        vec![part2_suite(2)],
        1,
        [passed_run(0, 0), failed_run(1, 0, panic_failure())],
        false,
    );
    assert_snapshot!(render_plain(&report, 80));
}

#[test]
fn server_count_moves_next_to_the_test_name_if_the_table_is_too_wide() {
    assert_snapshot!(render_plain(
        &build_report(vec![part2_suite(1)], 1, [passed_run(0, 0)], false),
        80
    ));
}

#[test]
fn report_shows_style_check_results() {
    assert_snapshot!(render_plain(&style_report(), 80));
}

#[test]
fn report_of_an_interrupted_session_matches_the_snapshot() {
    let runs = (0..12).map(|iteration| passed_run(0, iteration)).chain([internal_error_run(1, 0)]);
    assert_snapshot!(render_plain(&build_report(vec![part2_suite(3)], 50, runs, true), 80));
}

#[test]
fn report_shows_elapsed_time_even_if_no_run_finished() {
    let text = render_plain(&build_report(vec![part2_suite(1)], 50, [], true), 80);
    assert!(text.contains("\nno run finished in ") && text.contains(" CPU\n"), "{text}");
}

#[test]
fn report_shows_the_failure_from_a_rerun_on_the_real_clock() {
    let mut report = build_report(vec![part2_suite(1)], 1, [passed_run(0, 0)], false);
    let test = &mut report.suites[0].tests[0];
    test.replaced_runs = 1;
    test.second_opinion.get_or_insert_default().failure = Some("no reply".to_owned());
    report.fail_replaced_runs(|_| true);
    let text = render_plain(&report, 80);
    assert!(text.contains("The test also failed on the real clock: no reply"), "{text}");
}

#[test]
fn report_of_an_unimplemented_suite_matches_the_snapshot() {
    let mut left_out = part2_suite(3);
    left_out.implemented = false;
    assert_snapshot!(render_plain(&build_report(vec![left_out], 50, [], false), 80));
}

#[test]
fn report_shows_each_todo_location_once() {
    let unwritten = |message: &str, location: &str| Failure {
        location: Some(location.to_owned()),
        ..Failure::new(FailureKind::NotImplemented, message)
    };
    let make = || unwritten("`todo!()` was reached: make a server", "src/raft/server.rs:35:9");
    let vote = || unwritten("`todo!()` was reached", "src/raft/election.rs:40:9");
    // The last test also panics in one run, so that it is reported as an ordinary failure.
    let runs = |iteration| {
        let other = if iteration == 0 { panic_failure() } else { vote() };
        [
            failed_run(0, iteration, make()),
            failed_run(1, iteration, make()),
            failed_run(2, iteration, other),
        ]
    };
    let some = build_report(vec![part2_suite(3)], 2, (0..2).flat_map(runs), false);
    assert_snapshot!(render_plain(&some, 80));
    let all = build_report(vec![part2_suite(1)], 1, [failed_run(0, 0, vote())], false);
    assert_snapshot!(render_plain(&all, 80));
}

#[test]
fn report_of_a_slow_suite_on_the_real_clock_matches_the_snapshot() {
    let mut suite = part2_suite(1);
    suite.budget_s = 2.0;
    let mut slow =
        build_report(vec![suite], 3, (0..3).map(|iteration| passed_run(0, iteration)), false);
    slow.clock = Clock::Real;
    slow.notes.push(crate::fixtures::raw_note(
        "address randomisation could not be switched off: operation not permitted",
    ));
    assert_snapshot!(render_plain(&slow, 80));
}

#[test]
fn report_truncates_a_long_list_of_distinct_failures() {
    let runs = (0..60).map(|iteration| {
        let name = char::from_u32(0x4e00 + iteration as u32).unwrap();
        let failure = Failure { message: format!("way {name}"), ..disagreement_failure(iteration) };
        failed_run(0, iteration, failure.distinguished_by(name))
    });
    assert_snapshot!(render_plain(&build_report(vec![part2_suite(1)], 60, runs, false), 80));
}

#[test]
fn report_sanitizes_control_characters_in_untrusted_text() {
    let failure = Failure {
        kind: FailureKind::Panic,
        message: format!("\u{1b}]0;owned\u{7} \u{202e}reversed\r\n{}", "x".repeat(10_000_000)),
        step: Some("\u{1b}[2J".to_owned()),
        location: Some("src/\u{8}.rs".to_owned()),
        details: vec!["\u{1b}[31m".to_owned(); 1_000],
        ..Failure::check("").with_hint(protocol::hint::Hint::from_words("\u{1b}[2J"))
    };
    let text = render_plain(
        &build_report(vec![part2_suite(1)], 1, [failed_run(0, 0, failure)], false),
        80,
    );
    assert!(text.len() < 10_000, "{} bytes", text.len());
    assert!(text.chars().all(|c| c == '\n' || !c.is_control()), "{text}");
    assert!(!text.contains('\u{202e}'));
}

#[test]
fn every_wrapped_line_of_captured_output_has_a_quote_prefix() {
    let mut report = flaky_report();
    let failure = report.suites[0].tests.iter_mut().find_map(|test| test.failures.first_mut());
    failure.expect("a failure").output = vec![format!("{} . replay  grader", "x".repeat(200))];
    let text = render_plain(&report, 80);
    let pieces: Vec<&str> = text.lines().filter(|line| line.contains("xx")).collect();
    assert!(pieces.len() > 2 && pieces.iter().all(|line| line.contains(" > x")), "{text}");
    assert!(text.contains("\n     > ") && text.contains(" . replay  grader"), "{text}");
}

#[test]
fn report_fits_the_width_except_for_replay_and_log_lines() {
    for (report, width) in
        [flaky_report(), passing_report(), unsafe_and_slow_report(), style_report()]
            .iter()
            .flat_map(|r| [(r, 80), (r, 100), (r, 200)])
    {
        for line in render_plain(report, width).lines() {
            let copied = line.contains("replay  ") || line.contains("log     ");
            assert!(copied || line.width() <= width, "wider than {width}: {line}");
        }
    }
}

#[test]
fn coloured_and_plain_reports_differ_only_in_colour_codes() {
    let (flaky, watched) = (flaky_report(), unsafe_and_slow_report());
    for (report, width) in [20, 80, 120, 200].into_iter().flat_map(|w| [(&flaky, w), (&watched, w)])
    {
        let coloured = render(report, Options { width, color: true });
        assert_ne!(coloured, render_plain(report, width));
        assert_eq!(
            anstream::adapter::strip_str(&coloured).to_string(),
            render_plain(report, width)
        );
    }
}
