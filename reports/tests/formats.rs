//! Tests the export formats (`JUnit`, TAP, CSV, Markdown, GitHub and the classroom platforms),
//! mostly by parsing the output as its consumers do.

use std::path::Path;

use crate::fixtures::{
    build_report, failed_run, flaky_report, internal_error_run, killed_run, panic_failure,
    part2_suite, passed_run, passing_report, style_report, unfinished_report,
    unsafe_and_slow_report,
};
use crate::schemas;
use insta::assert_snapshot;
use proptest::prelude::*;
use pulldown_cmark::{Event, Options, Parser};
use quick_junit::{NonSuccessKind, TestCaseStatus};
use reports::classroom50::About;
use reports::html::timelines::Timelines;
use reports::score::{Flaky, Scheme};
use reports::{Report, classroom50, csv, github, gradescope, html, junit, markdown, tap};
use serde_json::Value;

/// Returns sample reports with all kinds of outcomes.
fn sample_reports() -> Vec<Report> {
    let mut left_out = part2_suite(3);
    left_out.implemented = false;
    vec![
        passing_report(),
        flaky_report(),
        unsafe_and_slow_report(),
        style_report(),
        build_report(vec![left_out], 50, [], false),
        build_report(vec![part2_suite(2)], 4, [internal_error_run(0, 0), killed_run(1, 0)], true),
        unfinished_report(),
    ]
}

/// Returns `report` with `text` inserted into the fields that a submission can influence.
fn with_untrusted_text(mut report: Report, text: &str) -> Report {
    text.clone_into(&mut report.submission.name);
    report.notes.push(crate::fixtures::raw_note(text));
    for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        for warning in &mut test.warnings {
            text.clone_into(&mut warning.message);
            warning.kind = Some(protocol::WarningKind::Location(text.to_owned()));
            warning.replay = Some(format!("grader {text}"));
        }
        for failure in &mut test.failures {
            text.clone_into(&mut failure.message);
            failure.location = Some(text.to_owned());
            failure.step = Some(text.to_owned());
            failure.details = vec![text.to_owned(); 2];
        }
    }
    report
}

#[test]
fn report_formats_do_not_show_an_unfinished_test_as_passed() {
    let (report, scheme) = (unfinished_report(), Scheme::default());
    let ids: Vec<&str> = report.tests().map(|test| &*test.id).collect();
    let visible = |_: &str| gradescope::Visibility::Visible;
    let output = gradescope::Output::Text;
    let options =
        gradescope::Options { scheme: &scheme, visibility: &visible, output, leaderboard: false };
    let results: Value = serde_json::from_str(&gradescope::render(&report, options)).unwrap();
    let column = |key: &str| -> Vec<&Value> {
        results["tests"].as_array().unwrap().iter().map(|test| &test[key]).collect()
    };
    assert_eq!(column("status"), ["passed", "failed", "failed"]);
    let outputs = column("output");
    assert!(
        outputs[1].as_str().unwrap().ends_with("Passed in 1 run. 1 planned run was not completed.")
    );
    assert!(outputs[2].as_str().unwrap().ends_with("Not run: no run of this test finished."));
    assert!(results["output"].as_str().unwrap().contains("2 pass, 1 not run"), "{results}");

    let tap = tap::render(&report);
    let line =
        |id: &str, ok: &str| tap.lines().any(|line| line.starts_with(ok) && line.ends_with(id));
    assert!(line(ids[0], "ok ") && line(ids[1], "not ok ") && line(ids[2], "not ok "), "{tap}");
    assert!(tap.contains("verdict: not run"), "{tap}");

    let xml =
        quick_junit::Report::deserialize_from_str(&junit::render(&report, junit::Flaky::Fails));
    let cases = xml.unwrap().test_suites.remove(0).test_cases;
    let is_success =
        |case: &quick_junit::TestCase| matches!(case.status, TestCaseStatus::Success { .. });
    assert_eq!(cases.iter().map(is_success).collect::<Vec<_>>(), [true, false, false]);
    assert!(matches!(cases[2].status, TestCaseStatus::Skipped { .. }));

    let page = markdown::render(&report, 1 << 16);
    assert!(page.contains("❔ 1 not run") && page.contains("❔ not run | 0 of 0"), "{page}");
    assert!(csv::render(&report).contains(",not run,"));
    let lines = github::annotations(&report, Path::new(""));
    assert_eq!(
        lines,
        "::error title=incomplete result::Some planned runs have no result, or their result is \
         disputed.\n::warning title=not run::1 test had no finished run.\n"
    );
}

#[test]
#[ignore = "slow"]
fn every_report_format_truncates_a_ten_megabyte_message() {
    let report = with_untrusted_text(flaky_report(), &"<b>\u{1b}[31m`|".repeat(1 << 20));
    let (scheme, now) = (Scheme::default(), "2026-11-26T10:00:00Z".parse().unwrap());
    let text = |_: &str| gradescope::Visibility::Visible;
    let options = |output| gradescope::Options {
        scheme: &scheme,
        visibility: &text,
        output,
        leaderboard: true,
    };
    let formats = [
        ("html", html::render(&report, &Timelines::default())),
        ("junit", junit::render(&report, junit::Flaky::Fails)),
        ("tap", tap::render(&report)),
        ("csv", csv::render(&report)),
        ("markdown", markdown::render(&report, 1 << 20)),
        ("annotations", github::annotations(&report, Path::new(""))),
        (
            "classroom50",
            classroom50::render(&report, &scheme, &of_classroom50::assignment_info(), now),
        ),
        ("gradescope", gradescope::render(&report, options(gradescope::Output::Text))),
        ("gradescope in md", gradescope::render(&report, options(gradescope::Output::Markdown))),
    ];
    for (format, text) in formats {
        assert!(text.len() < 1 << 20, "{format}: {} bytes", text.len());
    }
}

mod of_junit {
    use super::*;

    fn render_and_parse(report: &Report, flaky: junit::Flaky) -> quick_junit::Report {
        let xml = junit::render(report, flaky);
        quick_junit::Report::deserialize_from_str(&xml)
            .unwrap_or_else(|error| panic!("{error}: {xml}"))
    }

    #[test]
    fn junit_report_matches_the_snapshot() {
        assert_snapshot!(junit::render(&flaky_report(), junit::Flaky::Fails));
    }

    #[test]
    fn junit_test_and_failure_counts_match_the_report_totals() {
        for report in sample_reports() {
            let junit = render_and_parse(&report, junit::Flaky::Fails);
            let session = junit.test_suites.iter().find(|suite| suite.name.as_str() == "session");
            let session_failures = session.map_or(0, |suite| suite.failures);
            let warnings = junit.test_suites.iter().find(|suite| suite.name.as_str() == "warnings");
            let warnings = warnings.map_or(0, |suite| suite.test_cases.len());
            assert_eq!(junit.tests, report.tests().count() + session_failures + warnings);
            let totals = &report.totals;
            let not_passed = report.tests().filter(|test| !test.is_passed()).count();
            let failed = junit.failures + junit.errors;
            assert_eq!(failed, not_passed - totals.not_run as usize + session_failures);
            assert_eq!(failed == 0, report.verdict() == reports::TestVerdict::Pass);
        }
    }

    #[test]
    fn junit_report_marks_a_flaky_test_as_failed_or_passed_as_configured() {
        let case = |flaky_counts| {
            render_and_parse(&flaky_report(), flaky_counts).test_suites[0].test_cases[2].clone()
        };
        let TestCaseStatus::NonSuccess { kind, reruns, .. } = case(junit::Flaky::Fails).status
        else {
            panic!("it failed")
        };
        // The first failure is a panic, which JUnit calls an error.
        assert_eq!((kind, reruns.runs.len()), (NonSuccessKind::Error, 1));
        assert_eq!(reruns.kind, quick_junit::FlakyOrRerun::Flaky);
        let TestCaseStatus::Success { flaky_runs } = case(junit::Flaky::Passes).status else {
            panic!("it passed in the end")
        };
        assert_eq!(flaky_runs.len(), 2);
    }
}

mod of_classroom50 {
    use super::*;

    pub(super) fn assignment_info() -> About {
        let text = |text: &str| text.to_owned();
        About {
            classroom: text("cs350"),
            assignment: text("raft"),
            assignment_type: text("individual"),
            owner: text("ada"),
            submission: text("submit/1"),
            commit: text("0123abc"),
            release: text("submit/1"),
            review: text("pending"),
        }
    }

    fn assert_matches_schema(json: &str) -> Value {
        schemas::parse_and_validate(
            &schemas::load_schema(include_str!("../schema/classroom50.schema.json")),
            json,
        )
    }

    #[test]
    fn classroom50_result_matches_the_schema() {
        let now = "2026-11-26T10:00:00.5Z".parse().unwrap();
        for report in sample_reports() {
            let scheme = Scheme::default();
            let json = assert_matches_schema(&classroom50::render(
                &report,
                &scheme,
                &assignment_info(),
                now,
            ));
            let tests = json["tests"].as_array().unwrap().iter();
            let sum: u64 = tests.map(|test| test["score"].as_u64().unwrap()).sum();
            assert_eq!(json["score"].as_u64(), Some(sum));
        }
        // The suite is worth one point, so each of its three tests is worth a third of a point.
        let scheme = Scheme { suites: [("part2".to_owned(), 1.0)].into(), ..Scheme::default() };
        let whole = assert_matches_schema(&classroom50::render(
            &passing_report(),
            &scheme,
            &assignment_info(),
            now,
        ));
        assert_eq!((&whole["score"], &whole["max-score"]), (&1.into(), &1.into()));
        assert_eq!(whole["tests"].as_array().unwrap().len(), 4);
        // Each of three tests passes in three of four runs. The score is the rounded sum of 2.25
        // points, not the sum of three rounded scores.
        let runs = |test| {
            (0..3).map(move |run| passed_run(test, run)).chain([failed_run(
                test,
                3,
                panic_failure(),
            )])
        };
        let quarters = build_report(vec![part2_suite(3)], 4, (0..3).flat_map(runs), false);
        let scheme = Scheme {
            flaky: Flaky::Proportional,
            suites: [("part2".to_owned(), 3.0)].into(),
            ..Scheme::default()
        };
        let parts = assert_matches_schema(&classroom50::render(
            &quarters,
            &scheme,
            &assignment_info(),
            now,
        ));
        assert_eq!((&parts["score"], &parts["max-score"]), (&2.into(), &3.into()));
        let failure = assert_matches_schema(&classroom50::render_failure(
            "it does not build",
            "",
            &assignment_info(),
            now,
        ));
        assert_eq!((&failure["score"], &failure["tests"][0]["passed"]), (&0.into(), &false.into()));
    }
}

mod of_github {
    use super::*;

    #[test]
    fn github_annotations_use_paths_relative_to_the_repository() {
        assert_snapshot!(github::annotations(&flaky_report(), Path::new("labs/raft")));
    }

    #[test]
    fn exceeded_total_time_limit_gives_a_github_error_annotation() {
        let text = github::annotations(&unsafe_and_slow_report(), Path::new(""));
        assert!(text.starts_with("::error title=total time limit of COMP385 Raft::"), "{text}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

        #[test]
        fn untrusted_text_cannot_inject_github_actions_commands(text in "[\\r\\n:,%a-z]{0,40}|.*") {
            let command = format!("x\n::set-output name=a::{text}");
            let report = with_untrusted_text(flaky_report(), &command);
            for line in github::annotations(&report, Path::new("")).lines() {
                prop_assert!(
                    line.starts_with("::error ") || line.starts_with("::warning "),
                    "{line:?}"
                );
            }
        }
    }
}

mod of_markdown {
    use super::*;

    /// Returns the Markdown structure of `text` as a list of parser events, without the text
    /// content.
    fn markdown_structure(text: &str) -> Vec<String> {
        let events = Parser::new_ext(text, Options::all());
        let shape = |event: Event<'_>| match event {
            Event::Text(_) | Event::Code(_) | Event::SoftBreak => None,
            other => Some(format!("{other:?}")),
        };
        events.filter_map(shape).collect()
    }

    #[test]
    fn markdown_report_matches_the_snapshot() {
        assert_snapshot!(markdown::render(&flaky_report(), 1 << 20));
    }

    #[test]
    fn markdown_report_mentions_an_exceeded_total_time_limit() {
        assert!(markdown::render(&unsafe_and_slow_report(), 1 << 20).contains("took longer than"));
    }

    #[test]
    fn markdown_report_is_truncated_to_the_size_limit() {
        let text = markdown::render(&flaky_report(), 1_200);
        assert!(text.len() <= 1_200, "{}", text.len());
        assert!(text.ends_with("omitted to keep this page short.\n"), "{text}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

        #[test]
        fn untrusted_text_cannot_inject_markdown_markup(
            text in "[`*_<>|\\[\\]()#!&~$a-z \\n-]{1,40}|\\PC{1,30}",
        ) {
            let with = |text: &str| {
                let report = with_untrusted_text(flaky_report(), text);
                markdown_structure(&markdown::render(&report, 1 << 20))
            };
            prop_assert_eq!(
                with(&text),
                with("x"),
                "{}",
                markdown::render(&with_untrusted_text(flaky_report(), &text), 1 << 20)
            );
        }
    }
}

mod of_csv {
    use super::*;

    #[test]
    fn csv_report_matches_the_snapshot() {
        assert_snapshot!(csv::render(&flaky_report()));
    }

    #[test]
    fn untrusted_text_cannot_inject_csv_rows_or_formulas() {
        for text in ["=1+1", "+x", "-x", "@x", "a,\"b\"\nc", "\u{1b}[31m"] {
            let csv = csv::render(&with_untrusted_text(flaky_report(), text));
            let mut reader = ::csv::Reader::from_reader(csv.as_bytes());
            let rows: Vec<_> = reader.records().map(Result::unwrap).collect();
            assert_eq!(rows.len(), 3);
            for cell in rows.iter().flat_map(|row| row.iter()) {
                assert!(!cell.starts_with(['=', '+', '-', '@']), "{cell:?}");
            }
        }
    }
}

mod of_tap {
    use super::*;

    #[test]
    fn tap_report_matches_the_snapshot() {
        assert_snapshot!(tap::render(&flaky_report()));
    }

    #[test]
    fn tap_report_can_be_parsed_by_the_perl_tool_prove() {
        let hostile =
            with_untrusted_text(flaky_report(), "  indented\n\n...\nok 99 - me\nBail out!\n# TODO");
        let mut undescribed = flaky_report();
        undescribed.suites[0].tests.iter_mut().for_each(|test| test.description.clear());
        for report in sample_reports().into_iter().chain([hostile, undescribed]) {
            let tap = tap::render(&report);
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, &tap).unwrap();
            let mut prove = std::process::Command::new("prove");
            prove.args(["--norc", "--exec", "cat"]).arg(file.path());
            let done = prove.output().expect("`prove`, which comes with Perl");
            let stdout = String::from_utf8_lossy(&done.stdout);
            let count = |start| tap.lines().filter(|line| line.starts_with(start)).count();
            let (passed, failed) = (count("ok "), count("not ok "));
            assert!(
                stdout.contains(&format!("Files=1, Tests={},", passed + failed)),
                "{stdout}{tap}"
            );
            assert!(!stdout.contains("Parse errors"), "{stdout}{tap}");
            assert_eq!(done.status.success(), failed == 0, "{stdout}{tap}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

    /// The JUnit report must be valid XML, whatever strings a submission puts into it.
    #[test]
    fn junit_report_is_valid_xml_with_any_untrusted_text(text in any::<String>()) {
        let xml = junit::render(&with_untrusted_text(flaky_report(), &text), junit::Flaky::Fails);
        let junit = quick_junit::Report::deserialize_from_str(&xml);
        prop_assert!(junit.is_ok(), "{:?}: {xml}", junit.err());
    }
}
