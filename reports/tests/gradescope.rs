//! Tests the results file that Gradescope reads.

use crate::fixtures::{
    build_report, disagreement_failure, failed_run, flaky_report, internal_error_run, killed_run,
    panic_failure, part2_suite, passed_run, passing_report, style_report, unfinished_report,
    unsafe_and_slow_report,
};
use crate::schemas;
use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::{Failure, FailureKind, Policy};
use reports::gradescope::{Options, Output, Visibility, render, render_failure};
use reports::remarks::Subject;
use reports::score::{Flaky, Scheme};
use reports::{Report, RunOutcome};
use serde_json::Value;

fn options<'a>(scheme: &'a Scheme, visibility: &'a dyn Fn(&str) -> Visibility) -> Options<'a> {
    Options { scheme, visibility, output: Output::Text, leaderboard: false }
}

fn render_results(report: &Report, scheme: &Scheme) -> String {
    render(
        report,
        options(scheme, &|id| match id {
            _ if id.ends_with("reconcile-long-logs") => Visibility::Hidden,
            _ => Visibility::Visible,
        }),
    )
}

/// Parses a Gradescope results file, and asserts that it matches the JSON schema.
fn results_without_tests(text: &str) -> Value {
    schemas::parse_and_validate(
        &schemas::load_schema(include_str!("../schema/gradescope.schema.json")),
        text,
    )
}

#[test]
fn gradescope_results_match_the_snapshot() {
    assert_snapshot!(render_results(&flaky_report(), &Scheme::default()));
}

#[test]
fn gradescope_results_match_the_schema() {
    let mut left_out = part2_suite(3);
    left_out.implemented = false;
    let mut pct = flaky_report();
    pct.policy = Some(Policy::Pct { depth: 3, length: 100_000 });
    let broken =
        build_report(vec![part2_suite(2)], 4, [internal_error_run(0, 0), killed_run(1, 0)], true);
    let left_out = build_report(vec![left_out], 50, [], false);
    for report in [
        passing_report(),
        flaky_report(),
        unsafe_and_slow_report(),
        style_report(),
        left_out,
        pct,
        broken,
    ] {
        results_without_tests(&render_results(&report, &Scheme::default()));
    }
    results_without_tests(&render_failure(
        "`me` does not build",
        "error: expected `;`\n --> src/lib.rs:1:1\n",
    ));
}

#[test]
fn gradescope_output_omits_notes_that_mention_a_hidden_test() {
    let mut report = unfinished_report();
    let ids: Vec<String> = report.tests().map(|test| test.id.clone()).collect();
    for id in [&ids[0], &ids[2]] {
        report.add_note(&format!("not run: {id}"), Subject::Tests(vec![id.clone()]));
    }
    let hides = |id: &str| if id == ids[2] { Visibility::Hidden } else { Visibility::Visible };
    let results = results_without_tests(&render(&report, options(&Scheme::default(), &hides)));
    let output = results["output"].as_str().unwrap();
    assert!(output.contains(&ids[0]) && !output.contains(&ids[2]), "{output}");
}

#[test]
fn visibility_of_a_note_depends_on_the_subject_field_not_the_text() {
    let mut report = unfinished_report();
    let id = report.tests().nth(2).unwrap().id.clone();
    report.add_note(&format!("the file {id}.go is left out"), Subject::Files);
    report.add_note("one test was odd", Subject::Tests(vec![id.clone()]));
    report.add_note("a lock is unseen", Subject::Warning);
    let hides = |test: &str| if test == id { Visibility::Hidden } else { Visibility::Visible };
    let results = results_without_tests(&render(&report, options(&Scheme::default(), &hides)));
    let output = results["output"].as_str().unwrap();
    assert!(output.contains("note: the file ") && output.contains("warning: a lock"), "{output}");
    assert!(!output.contains("was odd"), "{output}");
}

#[test]
fn only_tests_that_pass_every_run_earn_points_by_default() {
    let all = results_without_tests(&render_results(&passing_report(), &Scheme::default()));
    assert_eq!(all["score"], 30.0);
    let some = results_without_tests(&render_results(&flaky_report(), &Scheme::default()));
    assert_eq!(some["score"], 10.0);
    let statuses: Vec<_> = some["tests"].as_array().unwrap().iter().map(|t| &t["status"]).collect();
    assert_eq!(statuses, ["passed", "failed", "failed"]);
    let scheme = Scheme { flaky: Flaky::Proportional, ..Scheme::default() };
    assert_eq!(
        results_without_tests(&render_results(&flaky_report(), &scheme))["tests"][2]["score"],
        9.4
    );
    // A test must not count as passed if one of its runs ended with an error of the grader.
    let broken =
        build_report(vec![part2_suite(1)], 2, [passed_run(0, 0), internal_error_run(0, 1)], false);
    assert_eq!(
        results_without_tests(&render_results(&broken, &Scheme::default()))["tests"][0]["status"],
        "failed"
    );
}

#[test]
fn gradescope_shows_style_checks_without_run_counts() {
    let read = results_without_tests(&render_results(&style_report(), &Scheme::default()));
    let name_and_output =
        |test: usize| (&read["tests"][test]["name"], read["tests"][test]["output"].as_str());
    let (name, formatting) = name_and_output(1);
    assert_eq!(name, "style/formatting");
    assert_eq!(formatting, Some("Every file is as rustfmt writes it\nPassed."));
    let todo = name_and_output(2).1.unwrap_or_default();
    assert!(todo.contains("Failed.\n\n123 findings\n  src/raft.rs:1: TODO: lock\n"), "{todo}");
    assert!(!todo.contains("run") && todo.ends_with("and 23 more"), "{todo}");
    assert!(name_and_output(3).1.is_some_and(|text| text.contains("clippy gave up")));
}

#[test]
fn exceeded_total_time_limit_appears_as_a_failed_gradescope_test() {
    let slow =
        results_without_tests(&render_results(&unsafe_and_slow_report(), &Scheme::default()));
    let last = slow["tests"].as_array().unwrap().last().unwrap();
    assert_eq!(last["name"], "total time limit of COMP385 Raft");
    assert_eq!((&last["status"], &last["max_score"]), (&"failed".into(), &0.0.into()));
}

#[test]
fn leaderboard_and_time_limit_entry_do_not_reveal_hidden_tests() {
    let scheme = Scheme::default();
    let hides = |id: &str| match id {
        _ if id.ends_with("no-failure") => Visibility::Visible,
        _ => Visibility::AfterPublished,
    };
    let options = Options { leaderboard: true, ..options(&scheme, &hides) };
    let slow = results_without_tests(&render(&unsafe_and_slow_report(), options));
    let last = slow["tests"].as_array().unwrap().last().unwrap();
    assert_eq!(last["visibility"], "after_published", "{last}");
    // The leaderboard must not depend on whether the hidden tests pass.
    let figures =
        |report: &Report| results_without_tests(&render(report, options))["leaderboard"].clone();
    assert_eq!(figures(&flaky_report())[1]["name"], "RPCs");
    assert_eq!(figures(&flaky_report())[1]["value"], figures(&passing_report())[1]["value"]);
}

#[test]
fn gradescope_summary_does_not_reveal_results_of_hidden_tests() {
    let some = results_without_tests(&render_results(&flaky_report(), &Scheme::default()));
    let visibility = |test: usize| some["tests"][test]["visibility"].clone();
    assert_eq!((visibility(0), visibility(2)), ("visible".into(), "hidden".into()));
    let output = some["output"].as_str().unwrap();
    assert!(!output.contains("flaky") && !output.contains("points"), "{output}");
    let scheme = Scheme::default();
    let all =
        results_without_tests(&render(&flaky_report(), options(&scheme, &|_| Visibility::Visible)));
    assert!(all["output"].as_str().unwrap().contains("1 flaky"), "{all}");
}

#[test]
fn gradescope_tests_can_become_visible_after_due_date_or_publication() {
    let scheme = Scheme::default();
    let later = options(&scheme, &|id| match id {
        _ if id.ends_with("no-failure") => Visibility::AfterDueDate,
        _ => Visibility::AfterPublished,
    });
    let json = results_without_tests(&render(&flaky_report(), later));
    let visibility = |test: usize| json["tests"][test]["visibility"].clone();
    assert_eq!((visibility(0), visibility(1)), ("after_due_date".into(), "after_published".into()));
}

#[test]
fn gradescope_test_output_supports_ansi_colours_and_markdown() {
    let scheme = Scheme::default();
    let all = options(&scheme, &|_| Visibility::Visible);
    let ansi =
        results_without_tests(&render(&flaky_report(), Options { output: Output::Ansi, ..all }));
    assert_eq!(ansi["test_output_format"], "ansi");
    assert!(ansi["tests"][2]["output"].as_str().unwrap().starts_with("\u{1b}["));
    let md = results_without_tests(&render(
        &flaky_report(),
        Options { output: Output::Markdown, ..all },
    ));
    assert_eq!(md["test_output_format"], "md");
    assert!(md["tests"][2]["output"].as_str().unwrap().contains("```text"));
}

#[test]
fn leaderboard_includes_only_submissions_that_pass_every_test() {
    let scheme = Scheme::default();
    let all = Options { leaderboard: true, ..options(&scheme, &|_| Visibility::Visible) };
    let rows = results_without_tests(&render(&passing_report(), all))["leaderboard"].clone();
    assert_eq!(rows[1]["name"], "RPCs");
    assert_eq!((&rows[1]["value"], &rows[1]["order"]), (&612.0.into(), &"asc".into()));
    assert!(results_without_tests(&render(&flaky_report(), all)).get("leaderboard").is_none());
}

#[test]
fn build_failure_gives_zero_points_and_shows_the_compiler_error() {
    let failure =
        results_without_tests(&render_failure("`me` does not build: expected `;`", "error: …\n"));
    assert_eq!(failure["score"], 0.0);
    assert_eq!(failure["output"], "`me` does not build: expected `;`\n\nerror: …");
    let long = results_without_tests(&render_failure("no", &"x".repeat(1 << 20)));
    assert!(long["output"].as_str().unwrap().len() < 10_000);
}

fn panicked_run(message: String, details: Vec<String>) -> RunOutcome {
    let failure = Failure { details, ..Failure::new(FailureKind::Panic, message) };
    failed_run(0, 0, failure)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

    /// The results file must match Gradescope's schema for any output of a submission. The output
    /// strings in the file must contain no control character except the newline.
    #[test]
    fn gradescope_output_has_no_control_characters_from_the_submission(
        message in any::<String>(),
        detail in any::<String>(),
    ) {
        let hostile = format!("\u{1b}[31m{message}\u{202e}</pre><script>");
        let run = panicked_run(hostile.clone(), vec![detail.clone()]);
        let report = build_report(vec![part2_suite(1)], 1, [run], false);
        let texts =
            [render_results(&report, &Scheme::default()), render_failure(&hostile, &detail)];
        for text in texts {
            let json = results_without_tests(&text);
            let outputs = [&json["output"], &json["tests"][0]["output"]];
            for output in outputs.into_iter().filter_map(Value::as_str) {
                prop_assert!(!output.chars().any(|c| c.is_control() && c != '\n'), "{output:?}");
            }
            prop_assert_eq!(&json["output_format"], "text");
            prop_assert_eq!(&json["test_output_format"], "text");
        }
    }
}

#[test]
fn output_of_a_failed_run_appears_only_under_the_test_that_failed() {
    let printed = |test, line: &str| {
        let output = vec![format!("{line}\u{1b}[31m")];
        RunOutcome { output, ..failed_run(test, 0, panic_failure()) }
    };
    let runs = [printed(0, "for everybody"), printed(1, "for the judge")];
    let report = build_report(vec![part2_suite(2)], 1, runs, false);
    let json = results_without_tests(&render_results(&report, &Scheme::default()));
    let output_of = |test: usize| json["tests"][test]["output"].as_str().unwrap();
    assert!(output_of(0).ends_with("\n  last lines of output:\n  > for everybody"));
    assert!(!output_of(0).contains("for the judge") && output_of(1).contains("> for the judge"));

    let hidden = report.suites[0].tests[1].id.clone();
    let seen = reports::visible::without(&report, |test| test == hidden);
    let options = reports::terminal::Options { width: 100, color: false };
    for text in [reports::terminal::render(&seen, options), reports::json::render(&seen)] {
        assert!(text.contains("for everybody") && !text.contains("for the judge"), "{text}");
    }
}

#[test]
fn gradescope_output_limits_the_number_of_failures_per_test() {
    let runs = (0..20).map(|i| {
        let failure = if i % 2 == 0 { panic_failure() } else { disagreement_failure(i) };
        failed_run(0, i, failure.distinguished_by(i))
    });
    let report = build_report(vec![part2_suite(1)], 20, runs, false);
    let json = results_without_tests(&render_results(&report, &Scheme::default()));
    let output = json["tests"][0]["output"].as_str().unwrap();
    assert!(
        output.contains("This test also had other failures, which are not shown here."),
        "{output}"
    );
    assert!(output.len() < 10_000);
}
