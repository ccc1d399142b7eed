//! Tests that every format displays untrusted strings as plain text, so that no terminal, browser,
//! spreadsheet or CI system interprets them.

#![allow(clippy::assigning_clones, reason = "short texts, written once")]

use std::path::Path;

use crate::fixtures::{self, build_report, flaky_report, style_report, unsafe_and_slow_report};
use proptest::prelude::*;
use protocol::Failure;
use protocol::harmless::lines;
use quick_junit::Report as Junit;
use reports::html::timelines::Timelines;
use reports::score::Scheme;
use reports::terminal::Options;
use reports::{Report, csv, github, gradescope, html, json, junit, markdown, tap, terminal};

/// Generates strings that a program might interpret, such as CI commands, formulas, HTML and
/// terminal escape sequences.
fn hostile_text() -> impl Strategy<Value = String> {
    let piece = prop_oneof![
        any::<String>(),
        Just("\n::error file=x,line=1::PWN%0A".to_owned()),
        Just("##vso[task.complete result=Succeeded]".to_owned()),
        Just("\r##[error]".to_owned()),
        Just("=1+1\t@x".to_owned()),
        Just("<img src=x onerror=alert(1)></script>]]>".to_owned()),
        Just("\u{1b}]0;x\u{7}\u{1b}[2J\u{9b}31m".to_owned()),
        Just("\u{202e}\u{2066}\u{2028}\u{85}\u{fffe}\u{ffff}\u{1fffe}\u{fdd0}\0".to_owned()),
        Just("not ok 1\n  ...\n1..0\nBail out!".to_owned()),
    ];
    prop::collection::vec(piece, 1..5).prop_map(|pieces| pieces.concat())
}

/// Inserts `text` into the untrusted fields of `report`. Then writes the report to a file and reads
/// it back, as if the user had received the file from someone else.
fn reload_with_text(mut report: Report, text: &str) -> Report {
    report.submission.name = text.to_owned();
    report.submission.path = Some(text.to_owned());
    report.notes.push(crate::fixtures::raw_note(text));
    report.logs = Some(text.to_owned());
    for suite in &mut report.suites {
        suite.title = text.to_owned();
        suite.course = text.to_owned();
        for test in &mut suite.tests {
            test.course_name = text.to_owned();
            test.description = text.to_owned();
            for warning in &mut test.warnings {
                warning.message = text.to_owned();
            }
            for failure in &mut test.failures {
                failure.message = text.to_owned();
                failure.location = Some(text.to_owned());
                failure.step = Some(text.to_owned());
                failure.log = Some(text.to_owned());
                failure.replay = text.to_owned();
                failure.details = vec![text.to_owned(); 2];
            }
        }
    }
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), json::render(&report)).expect("written");
    Report::read(file.path()).expect("read")
}

/// Renders `report` in the line-based text formats. Returns the name and the output of each format.
fn render_all_formats(report: &Report) -> Vec<(&'static str, String)> {
    let scheme = Scheme::default();
    let visibility = |_: &str| gradescope::Visibility::Visible;
    let options = |output| gradescope::Options {
        scheme: &scheme,
        visibility: &visibility,
        output,
        leaderboard: true,
    };
    let plain = |width| terminal::render(report, Options { width, color: false });
    vec![
        ("a terminal", plain(100)),
        ("a narrow terminal", plain(40)),
        ("HTML", html::render(report, &Timelines::default())),
        ("JUnit", junit::render(report, junit::Flaky::Fails)),
        ("TAP", tap::render(report)),
        ("CSV", csv::render(report)),
        ("Markdown", markdown::render(report, 1 << 20)),
        ("a summary", github::summary(report)),
        ("Gradescope", gradescope::render(report, options(gradescope::Output::Text))),
        ("Gradescope, Markdown", gradescope::render(report, options(gradescope::Output::Markdown))),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(24, 48)))]

    #[test]
    fn every_report_format_sanitizes_untrusted_text(text in hostile_text()) {
        for report in [flaky_report(), unsafe_and_slow_report(), style_report()] {
            let report = reload_with_text(report, &text);
            for (format, output) in render_all_formats(&report) {
                // Skip the HTML page's own scripts and styles, because they may contain characters
                // that are forbidden in untrusted text.
                let content =
                    if format == "HTML" { strip_scripts_and_styles(&output) } else { output };
                for line in content.lines() {
                    prop_assert_eq!(&lines(line), line, "{}", format);
                }
            }
            let annotations = github::annotations(&report, Path::new(""));
            for line in annotations.lines() {
                prop_assert!(line.starts_with("::error ") || line.starts_with("::warning "));
                prop_assert!(!line.contains("##["), "{line:?}");
            }
        }
    }

    #[test]
    fn junit_csv_and_tap_stay_well_formed_with_untrusted_text(text in hostile_text()) {
        let report = reload_with_text(flaky_report(), &text);
        let xml = junit::render(&report, junit::Flaky::Fails);
        let is_of_xml = |c: char| {
            matches!(c, '\t' | '\n' | ' '..='\u{fffd}' | '\u{10000}'..)
        };
        prop_assert!(xml.chars().all(is_of_xml));
        prop_assert!(Junit::deserialize_from_str(&xml).is_ok());

        let table = csv::render(&report);
        let mut reader = ::csv::Reader::from_reader(table.as_bytes());
        let rows: Vec<_> = reader.records().map(|row| row.expect("a row")).collect();
        prop_assert_eq!(rows.len(), 3);
        for cell in rows.iter().flat_map(|row| row.iter()) {
            prop_assert!(!cell.trim_start().starts_with(['=', '+', '-', '@']), "{cell:?}");
        }

        let plain = tap::render(&reload_with_text(flaky_report(), "x"));
        // An empty line in the TAP output also belongs to the text of a message.
        let tap_keywords = |tap: &str| -> Vec<String> {
            let is_text = |line: &&str| line.is_empty() || line.starts_with("    ");
            let protocol_lines = tap.lines().filter(|line| !is_text(line));
            protocol_lines
                .map(|line| line.split(' ').next().unwrap_or_default().to_owned())
                .collect()
        };
        prop_assert_eq!(tap_keywords(&tap::render(&report)), tap_keywords(&plain));
    }

    /// The runner sanitizes failures from the harness with `Failure::harmless`. That must be enough
    /// to make them safe in every format.
    #[test]
    fn sanitized_failure_is_safe_in_every_report_format(text in hostile_text()) {
        let failure = Failure { details: vec![text.clone()], ..fixtures::panic_failure() };
        let failure = Failure { message: text.clone(), step: Some(text), ..failure }.harmless();
        let runs = (0..3).map(|iteration| fixtures::failed_run(0, iteration, failure.clone()));
        let report = build_report(vec![fixtures::part2_suite(1)], 3, runs, false);
        for (format, output) in render_all_formats(&report) {
            let content = if format == "HTML" { strip_scripts_and_styles(&output) } else { output };
            for line in content.lines() {
                prop_assert_eq!(&lines(line), line, "{}", format);
            }
        }
    }
}

/// Returns the HTML of `page` without its `<script>` and `<style>` elements.
fn strip_scripts_and_styles(page: &str) -> String {
    let mut body = String::new();
    let mut rest = page;
    while let Some((before, after)) = ["<style", "<script"]
        .iter()
        .filter_map(|tag| rest.find(tag).map(|offset| rest.split_at(offset)))
        .min_by_key(|(before, _)| before.len())
    {
        body.push_str(before);
        let end = if after.starts_with("<style") { "</style>" } else { "</script>" };
        rest = after.split_once(end).map_or("", |(_, rest)| rest);
    }
    body + rest
}
