//! Implements `grader report`, which prints or converts a saved report.

use std::path::Path;

use reports::Report;
use reports::class::{self, Class};

use super::history::load_report;
use crate::class::summary::print_explanations;
use crate::cli::ReportArgs;
use crate::exit::{PASSED, Result, SETUP, Stop};
use crate::outputs::Outputs;
use crate::plan::BaseConfig;
use crate::plan::scoring::ScoringRules;
use crate::terminal;

/// Prints a saved report, or writes it in the requested formats. If `args.report` is a folder, it
/// is treated as the results of a class.
pub(crate) fn show_report(args: ReportArgs, base: &BaseConfig) -> Result<u8> {
    let folder = Path::new(&args.report);
    if folder.is_dir() {
        let outputs = Outputs::open_from_args(args.outputs, base)?;
        return show_class(folder, &outputs, &args.explain);
    }
    if !args.explain.is_empty() {
        return Err(Stop::usage(
            "`--explain` works only on the results of a whole class. Pass the output folder of \
             `grader class` instead of a single report",
        ));
    }
    let report = load_report(&args.report, base)?;
    let outputs = Outputs::open_from_args(args.outputs, base)?;
    output_saved_report(&report, &outputs, base)
}

/// Prints the results of the class whose reports are in `folder`. With `--explain`, explains the
/// grades instead.
fn show_class(folder: &Path, outputs: &Outputs, explain: &[String]) -> Result<u8> {
    let path = folder.display();
    let class = Class::read(folder).map_err(|error| {
        let remedy = "Pass a report file, or the output folder of `grader class`";
        Stop::new(SETUP, format!("{error}. {remedy}"))
    })?;
    if !outputs.is_empty() {
        return Err(Stop::usage(format!(
            "`{path}` contains the results of a whole class, which cannot be converted to another \
             report format. To convert the report of one submission, pass \
             `{path}/reports/NAME/report.json`"
        )));
    }
    if !explain.is_empty() {
        return print_explanations(&class, explain).map(|()| PASSED);
    }
    let screen = outputs.screen();
    screen.print(&class::to_text(&class, screen.options()))?;
    Ok(PASSED)
}

/// Reads a report from `file`, or from standard input if `file` is `-`.
pub(super) fn read_report(file: &Path) -> Result<Report> {
    let is_stdin = file == Path::new("-");
    let file = if is_stdin { Path::new("/dev/stdin") } else { file };
    Report::read(file).map_err(|error| Stop::new(SETUP, error.to_string()))
}

/// Writes a saved report to the requested output files. Prints the report if no output file is
/// requested.
pub(super) fn output_saved_report(
    report: &Report,
    outputs: &Outputs,
    base: &BaseConfig,
) -> Result<u8> {
    let scoring = ScoringRules::new(&base.settings)?;
    let report = with_points(report, outputs, &scoring, false)?;
    if outputs.is_empty() {
        let screen = outputs.screen();
        screen.print(&screen.render(&outputs.visible(&report, &scoring), base.detail))?;
    } else {
        outputs.write(&report, &scoring)?;
    }
    Ok(PASSED)
}

/// Returns a copy of `report`, with points computed if an output format or the settings require
/// them. Runs that were skipped because of other tests' failures must not cost points, unless the
/// user `accepts_missing` runs.
pub(super) fn with_points(
    report: &Report,
    outputs: &Outputs,
    scoring: &ScoringRules,
    accepts_missing: bool,
) -> Result<Report> {
    let mut report = report.clone();
    if let Some(reason) = reason_against_points(&report) {
        let message = format!("cannot award points, because {reason}");
        return if outputs.gives_points() { Err(Stop::usage(message)) } else { Ok(report) };
    }
    // Keep the points that the report already has, unless an output format awards points. In that
    // case, compute them again.
    if outputs.gives_points() || (scoring.has_point_settings && report.score.is_none()) {
        if report.score.is_none() && !accepts_missing && report.has_skipped_runs() {
            let message = "cannot award points, because runs were skipped after other runs had \
                           failed or hung. Run the tests again without `--failfast`, and with the \
                           options or settings that award points";
            if outputs.gives_points() {
                return Err(Stop::usage(message));
            }
            terminal::warn(message);
            return Ok(report);
        }
        outputs.apply_score(&mut report, scoring);
    }
    if outputs.gives_points() {
        let requested = report.tests().map(|test| test.planned.saturating_add(test.excused_runs));
        let planned = requested.max().unwrap_or(0);
        scoring.check_run_count(planned.max(1))?;
        // Only warn about unknown IDs in the settings, because the report may cover just some of
        // the tests.
        let tests: Vec<&str> = report.tests().map(|test| test.id.as_str()).collect();
        let suites: Vec<&str> = report.suites.iter().map(|suite| suite.id.as_str()).collect();
        if let Some((table, id)) = scoring.first_unknown_id(&suites, &tests) {
            terminal::warn(&format!(
                "`[{table}]` in `grader.toml` sets points for `{id}`, but this report contains no \
                 suite or test with that ID"
            ));
        }
        if let Some((key, pattern)) = scoring.first_unmatched_pattern(&tests) {
            terminal::warn(&format!(
                "the pattern {pattern:?} of the setting `{key}` in `grader.toml` matches no test \
                 in this report"
            ));
        }
    }
    Ok(report)
}

/// Returns why `report` does not show the results of the course's tests, together with the remedy.
fn reason_against_points(report: &Report) -> Option<&'static str> {
    if report.omits_hidden_tests {
        Some(
            "the report comes from a CI job and lacks the hidden tests. Run the tests again with \
             `--show-hidden`",
        )
    } else if report.uses_submitted_tests {
        Some(
            "the submission was judged by its own tests. Repeat `grader run`, and pass the \
             course's tests with `--tests DIR`",
        )
    } else {
        None
    }
}
