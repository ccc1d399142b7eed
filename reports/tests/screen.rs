//! Tests the short terminal report, which must fit on one screen and show each cause of failure
//! only once.

use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::{Failure, FailureKind};
use protocol::{Warning, WarningKind};
use reports::Report;
use reports::remarks::Subject;
use reports::terminal::summary::{self, Layout};
use reports::terminal::{Options, render};
use unicode_width::UnicodeWidthStr;

use crate::fixtures::{
    build_report, disagreement_failure, failed_run, flaky_report, panic_failure, part2_suite,
    passed_run, safety_violation,
};

const WINDOW: Options = Options { width: 80, color: false };
const ROWS: usize = 23;

fn render_screen(report: &Report, fail_fast: bool) -> String {
    let layout = Layout { rows: Some(ROWS), fail_fast, is_latest: true, ..Layout::default() };
    summary::render(report, WINDOW, &layout)
}

fn render_log(report: &Report) -> String {
    summary::render(report, Options { width: 300, ..WINDOW }, &Layout::default())
}

/// Returns the rows of `text` that remain visible in the window.
fn last_rows(text: &str) -> String {
    let mut lines: Vec<&str> = text.lines().collect();
    while count_rows(&lines.join("\n")) > ROWS {
        lines.remove(0);
    }
    lines.join("\n")
}

fn count_rows(text: &str) -> usize {
    text.lines().map(|line| line.width().div_ceil(WINDOW.width).max(1)).sum()
}

#[test]
fn short_report_of_a_stopped_session_shows_the_failure_and_one_replay_command() {
    let runs = [passed_run(0, 0), failed_run(1, 0, safety_violation("log matching", 0))];
    let mut report = build_report(vec![part2_suite(3)], 50, runs, true);
    let not_run = report.tests().last().unwrap().id.clone();
    report.add_note(&format!("not run: {not_run}"), Subject::Tests(vec![not_run]));
    assert_snapshot!(render_screen(&report, true));
}

#[test]
fn short_report_shows_fewer_details_for_later_failures() {
    assert_snapshot!(render_screen(&flaky_report(), false));
}

#[test]
fn short_report_does_not_repeat_a_failure_shared_by_several_tests() {
    let at_one_line = |message: &str| Failure { message: message.to_owned(), ..panic_failure() };
    let runs = ["no entry", "no entry at all", "empty"].into_iter().enumerate();
    let runs = runs.map(|(test, message)| failed_run(test, 0, at_one_line(message)));
    let report = build_report(vec![part2_suite(3)], 1, runs, false);
    for text in [render_screen(&report, false), render_log(&report)] {
        assert_eq!(text.matches("src/replication.rs:120").count(), 1, "{text}");
        let (_, others) = text.split_once("also in").unwrap();
        assert!(report.tests().skip(1).all(|test| others.contains(&test.id)), "{text}");
    }
    assert_eq!(render(&report, WINDOW).matches("src/replication.rs:120").count(), 3);
}

#[test]
fn report_of_a_single_run_shows_no_failure_rates() {
    let report = build_report(
        vec![part2_suite(2)],
        1,
        [passed_run(0, 0), failed_run(1, 0, disagreement_failure(0))],
        false,
    );
    for text in
        [render_screen(&report, false), render_screen(&report, true), render(&report, WINDOW)]
    {
        assert!(!text.contains('%'), "{text}");
    }
}

/// Generates failures whose messages and details vary in length and in the number of lines.
fn arbitrary_failure() -> impl Strategy<Value = Failure> {
    use FailureKind::{Check, Deadlock, Liveness, Panic, Safety};
    let kind = prop::sample::select(vec![Check, Safety, Liveness, Panic, Deadlock]);
    let text = || "[a-z日 ]{1,400}";
    (kind, "[a-z][a-z ]{0,400}", prop::collection::vec(text(), 0..12))
        .prop_map(|(kind, message, details)| Failure { kind, message, details, ..panic_failure() })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn screen_shows_the_first_failure_with_its_replay_command_and_names_every_location(
        failures in prop::collection::vec(arbitrary_failure(), 1..30),
        output in prop::collection::vec("[a-z ]{0,300}", 0..20),
        notes in prop::collection::vec("[a-z ]{1,300}", 0..4),
        fail_fast: bool,
    ) {
        let has_panic = failures.iter().any(|failure| failure.kind == FailureKind::Panic);
        let runs = failures.into_iter().enumerate().map(|(number, failure)| {
            let location = Some(format!("src/file{number}.rs:7:9"));
            let failure = Failure { location, ..failure };
            let mut run = failed_run(number % 3, number as u64 / 3, failure);
            run.output.clone_from(&output);
            run
        });
        let mut report = build_report(vec![part2_suite(3)], 50, runs, true);
        for note in &notes {
            report.add_note(note, Subject::Session);
        }
        let text = render_screen(&report, fail_fast);
        let screen = last_rows(&text);
        let (test, first) = report.replayable().next().unwrap();
        prop_assert_eq!(first.kind == FailureKind::Panic, has_panic);
        for part in [&test.id, first.location.as_ref().unwrap()] {
            prop_assert!(screen.contains(part), "{part}: {text}");
        }
        prop_assert_eq!(screen.matches("grader replay").count(), 1, "{}", text);
        prop_assert!(text.lines().all(|line| line.width() <= WINDOW.width), "{text}");
        let panics = report.replayable().filter(|(_, failure)| failure.kind == FailureKind::Panic);
        for (index, (_, panic)) in panics.enumerate() {
            let location = panic.location.as_ref().unwrap();
            let number = format!("\n{}. ", index + 1);
            let numbered = text.split_once(&number).map_or(&*text, |(_, rest)| rest);
            let (_, named) = numbered.split_once("src/file").unwrap();
            prop_assert!(location.ends_with(&named[..named.find(":9").unwrap() + 2]), "{text}");
        }
    }
}

/// Returns a report in which the first test has a violation in `violations` runs, and the second
/// test panics in two runs.
fn report_with_a_panic(violations: u64) -> Report {
    let violations = (0..violations).map(|run| failed_run(0, run, safety_violation("no gaps", 0)));
    let panics = (0..2).map(|run| failed_run(1, run, panic_failure()));
    build_report(vec![part2_suite(2)], 5, violations.chain(panics), false)
}

#[test]
fn panic_is_listed_before_the_safety_violation_of_an_earlier_test() {
    let report = report_with_a_panic(5);
    assert_eq!(report.replayable().next().unwrap().1.kind, FailureKind::Panic);
    let markdown = reports::markdown::render(&report, usize::MAX);
    let texts = [render_screen(&report, false), render_log(&report), render(&report, WINDOW)];
    for text in texts.into_iter().chain([markdown]) {
        let position = |part| text.find(part).expect(part);
        assert!(position("src/replication.rs:120") < position("both led term"), "{text}");
    }
}

#[test]
fn screen_omits_the_hint_of_a_failure_that_a_more_frequent_panic_explains() {
    let has_hint =
        |violations| render_screen(&report_with_a_panic(violations), false).contains("look at");
    assert!(!has_hint(2) && has_hint(3));
}

#[test]
fn replay_command_selects_the_failure_that_is_more_frequent_than_a_panic() {
    for (violations, command) in
        [(2, "grader replay --failure 1"), (3, "grader replay --failure 2")]
    {
        let screen = last_rows(&render_screen(&report_with_a_panic(violations), false));
        assert!(screen.contains(command) && screen.contains("src/replication.rs:120"), "{screen}");
    }
}

#[test]
fn shortened_history_keeps_its_message_and_only_whole_events() {
    let event = |number| format!("  {number}.0 s  server 1 {}", "votes ".repeat(14));
    let message = "earlier in this run, ".repeat(9);
    let details = [message].into_iter().chain((0..9).map(event)).collect();
    let failure = Failure { details, ..safety_violation("no gaps", 0) };
    let report = build_report(vec![part2_suite(1)], 1, [failed_run(0, 0, failure)], false);
    let text = render_screen(&report, false);
    assert!(text.contains("  │ earlier in this run"), "{text}");
    assert!(text.contains("  │ … 14 earlier lines\n  │   7.0 s  server 1"), "{text}");
}

#[test]
fn warning_of_a_failed_run_is_printed_once_as_part_of_its_failure() {
    let mut run = failed_run(0, 0, Failure::check("no agreement"));
    let kind = WarningKind::Departure("one vote a term".to_owned());
    run.record.as_mut().unwrap().warnings =
        vec![Warning::new(kind, "server 1 votes twice"), "many heartbeats".into()];
    let report = build_report(vec![part2_suite(1)], 1, [run], false);
    for text in [render_screen(&report, false), render_log(&report)] {
        let (overview, failure) = text.split_once("no agreement").unwrap();
        assert!(failure.starts_with("\n  warning server 1 votes twice\n"), "{text}");
        assert!(!overview.contains("votes twice") && overview.contains("heartbeats"), "{text}");
    }
}

#[test]
fn screen_shows_the_whole_replay_command_if_the_history_cannot_supply_an_option() {
    let mut run = failed_run(0, 0, panic_failure());
    run.replay = "grader replay --harness ./judge --test a/b --seed 7".to_owned();
    let text = render_screen(&build_report(vec![part2_suite(1)], 1, [run], false), false);
    assert!(
        text.contains("  replay  grader replay --harness ./judge --test a/b --seed 7\n"),
        "{text}"
    );
}

#[test]
fn passed_session_has_one_line_for_each_test_and_three_closing_lines() {
    let runs = (0..3).flat_map(|test| (0..50).map(move |run| passed_run(test, run)));
    let mut report = build_report(vec![part2_suite(3)], 50, runs, false);
    report.suites[0].slow = false;
    let sandbox = crate::fixtures::sandbox("auto", [None; 3]);
    let isolation = Some(protocol::Isolation::None);
    report.sandbox = Some(reports::Sandbox { isolation, ..sandbox });
    let text = render_screen(&report, true);
    assert_eq!(count_rows(&text), 3 + 3, "{text}");
    assert!(text.ends_with("in up to 5.8 % of its runs (95 % confidence)\n"), "{text}");
}

/// Returns a failure of a run that exceeded its time limit.
fn timeout() -> Failure {
    Failure::new(FailureKind::TimeLimit, "the test did not finish")
}

#[test]
fn safety_violation_is_listed_before_more_frequent_and_earlier_timeouts() {
    let timeouts = (0..2).flat_map(|test| (0..3).map(move |run| failed_run(test, run, timeout())));
    let violation = failed_run(1, 3, safety_violation("log matching", 3));
    let report = build_report(vec![part2_suite(2)], 4, timeouts.chain([violation]), false);
    assert_eq!(report.suites[0].tests[1].failures[0].kind, FailureKind::Safety);
    assert_eq!(report.replayable().next().unwrap().1.kind, FailureKind::Safety);
    let markdown = reports::markdown::render(&report, usize::MAX);
    for text in [render_log(&report), render(&report, WINDOW), markdown] {
        let position = |part| text.find(part).expect(part);
        assert!(position("both led term") < position("did not finish"), "{text}");
    }
}

#[test]
fn warnings_of_the_same_kind_are_printed_once_with_the_number_of_tests() {
    let runs = ["votes twice", "forgets its vote", "votes again"].iter().enumerate();
    let runs = runs.map(|(test, fact)| {
        let mut run = passed_run(test, 0);
        let warning = format!("departure (one vote a term): server {test} {fact}");
        let kind = WarningKind::Departure("one vote a term".to_owned());
        run.record.as_mut().unwrap().warnings = vec![Warning::new(kind, warning)];
        run
    });
    let report = build_report(vec![part2_suite(3)], 1, runs, false);
    let text = render_log(&report);
    assert_eq!(text.matches("departure").count(), 1, "{text}");
    assert!(text.contains("in 3 runs of 3 tests, for example part2/"), "{text}");
}

#[test]
fn warnings_are_printed_separately_if_their_kinds_or_their_words_differ() {
    let warnings = [
        vec![Warning::at("src/a.rs:1:1", "a thread spins"), "server 1 is slow".into()],
        vec![Warning::at("src/a.rs:2:1", "a thread spins"), "server 2 is slow".into()],
        vec!["server 1 is noisy".into()],
    ];
    let runs = warnings.into_iter().enumerate().map(|(test, warnings)| {
        let mut run = passed_run(test, 0);
        run.record.as_mut().unwrap().warnings = warnings;
        run
    });
    let report = build_report(vec![part2_suite(3)], 1, runs, false);
    let text = render_log(&report);
    let counts = ["spins", "is slow", "is noisy"].map(|words| text.matches(words).count());
    assert_eq!(counts, [2, 1, 1], "{text}");
}

#[test]
fn note_about_a_shared_process_is_shown_only_if_a_run_shared_a_process() {
    use protocol::Isolation;
    let has_note = |isolation, runs| {
        let runs = (0..runs).map(|iteration| passed_run(0, iteration));
        let mut report = build_report(vec![part2_suite(1)], 2, runs, false);
        let sandbox = crate::fixtures::sandbox("auto", [None; 3]);
        report.sandbox = Some(reports::Sandbox { isolation: Some(isolation), ..sandbox });
        render(&report, WINDOW).contains("in one process")
    };
    assert!(has_note(Isolation::None, 1) && has_note(Isolation::Auto, 2));
    assert!(!has_note(Isolation::None, 0) && !has_note(Isolation::Auto, 1));
}

#[test]
fn failures_come_with_the_note_about_static_variables_only_if_the_code_may_share_state() {
    use protocol::Isolation;
    let screen_for = |isolation| {
        let runs = [failed_run(0, 0, Failure::check("no leader")), passed_run(0, 1)];
        let mut report = build_report(vec![part2_suite(1)], 2, runs, false);
        let sandbox = crate::fixtures::sandbox("auto", [None; 3]);
        report.sandbox = Some(reports::Sandbox { isolation: Some(isolation), ..sandbox });
        render_screen(&report, false)
    };
    let (auto, none) = (screen_for(Isolation::Auto), screen_for(Isolation::None));
    assert!(auto.contains("static") && !none.contains("--isolation full"), "{auto}\n{none}");
}

#[test]
fn stopped_session_counts_the_planned_runs_of_an_unimplemented_test() {
    let todo = Failure::new(FailureKind::NotImplemented, "not yet implemented");
    let report = build_report(vec![part2_suite(3)], 50, [failed_run(0, 0, todo)], true);
    let text = render_screen(&report, true);
    assert!(text.contains("stopped early: 1 of 150 runs done"), "{text}");
}
