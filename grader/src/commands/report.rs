//! `grader report`.

use std::path::Path;

use grader_intake::answers::Answers;
use grader_intake::facts::Facts;
use reports::Report;
use reports::class::Topic;
use reports::class::{self, Class};

use super::history::find;
use crate::class::export::Exports;
use crate::class::folders::ReportFolders;
use crate::class::lock::FolderLock;
use crate::class::plan::importers;
use crate::class::summary::print_explanations;
use crate::cli::{ExportArgs, ReportArgs};
use crate::exit::{CLASS_UNFINISHED, PASSED, Result, SETUP, Stop};
use crate::outputs::Outputs;
use crate::plan::Base;
use crate::plan::marking::Marking;
use crate::terminal;

/// Shows an old report, or writes it in other formats.
pub(crate) fn report(args: ReportArgs, base: &Base) -> Result<u8> {
    let folder = Path::new(&args.report);
    if folder.is_dir() {
        let outputs = Outputs::typed(args.outputs, &base.settings)?;
        return class(folder, &outputs, args.export, &args.explain, base);
    }
    if !args.export.export.is_empty() || !args.explain.is_empty() {
        let flag = if args.explain.is_empty() { "--export" } else { "--explain" };
        return Err(Stop::usage(format!(
            "{flag} is for a class; name the folder into which `grader class` wrote its reports"
        )));
    }
    let report = find(&args.report, base)?;
    let outputs = Outputs::typed(args.outputs, &base.settings)?;
    write(&report, &outputs, base)
}

/// Shows the class whose reports are in `folder`, or exports its grades.
fn class(
    folder: &Path,
    outputs: &Outputs,
    export: ExportArgs,
    explain: &[String],
    base: &Base,
) -> Result<u8> {
    let shown = folder.display();
    let _lock = (!export.export.is_empty()).then(|| FolderLock::take(folder)).transpose()?;
    let mut class = Class::read(folder).map_err(|why| {
        let what = "name a report, or the folder into which `grader class` wrote its reports";
        Stop::new(SETUP, format!("{why}; {what}"))
    })?;
    if !outputs.is_empty() {
        return Err(Stop::usage(format!(
            "{shown} has the reports on a whole class, which can only be shown; to convert that on \
             one submission, name {shown}/reports/NAME/report.json"
        )));
    }
    if !export.export.is_empty() {
        let set = base.settings.class.assignment.clone();
        class.assignment = export.assignment.or(class.assignment).or(set);
        let folders = ReportFolders::prepare(folder)?;
        let mut facts = Facts::read(folder, &[] as &[&Path])?;
        let answers = Answers::read(folder, &[] as &[&Path], &[])?;
        let wanted = importers(&export.export);
        let exports = Exports::of(&wanted, &mut class, &folders, &facts, &answers)?;
        folders.write_summary(class::FILE, &class.to_json())?;
        exports.write(&folders, &mut facts)?;
        let is_held = class.questions().iter().any(|(asked, _)| asked.topic != Topic::Gradebook);
        return Ok(if is_held || exports.has_questions() { CLASS_UNFINISHED } else { PASSED });
    }
    if !explain.is_empty() {
        return print_explanations(&class, explain).map(|()| PASSED);
    }
    let screen = outputs.screen();
    screen.print(&class::to_text(&class, screen.options()))?;
    Ok(PASSED)
}

/// A report from a file, or from standard input.
pub(super) fn read(file: &Path) -> Result<Report> {
    let stdin = file == Path::new("-");
    let file = if stdin { Path::new("/dev/stdin") } else { file };
    Report::read(file).map_err(|error| Stop::new(SETUP, error.to_string()))
}

/// Writes a report that is not of this moment; without any place for it, it is shown.
pub(super) fn write(report: &Report, outputs: &Outputs, base: &Base) -> Result<u8> {
    let marking = Marking::new(&base.settings)?;
    let report = marked(report, outputs, &marking)?;
    if outputs.is_empty() {
        let screen = outputs.screen();
        screen.print(&screen.render(&report, base.detail))?;
    } else {
        outputs.write(&report, &marking)?;
    }
    Ok(PASSED)
}

/// `report` with points, where they are asked for.
pub(super) fn marked(report: &Report, outputs: &Outputs, marking: &Marking) -> Result<Report> {
    let mut report = report.clone();
    // What was given stands, unless points are to be given now.
    if outputs.gives_points() || (marking.is_set && report.score.is_none()) {
        outputs.mark(&mut report, marking);
    }
    if outputs.gives_points() {
        let planned = report.tests().map(|test| test.planned).max().unwrap_or(0);
        marking.check_count(planned.max(1))?;
        // The report may be of a part of the tests, so this need not be a mistake.
        let tests: Vec<&str> = report.tests().map(|test| test.id.as_str()).collect();
        let suites: Vec<&str> = report.suites.iter().map(|suite| suite.id.as_str()).collect();
        if let Some((table, id)) = marking.unknown(&suites, &tests) {
            terminal::warn(&format!("[{table}] in grader.toml: this report has no `{id}`"));
        }
        if let Some((key, pattern)) = marking.unmatched(&tests) {
            let what = format!("`{key}` in grader.toml: no test of this report matches");
            terminal::warn(&format!("{what} {pattern:?}"));
        }
    }
    Ok(report)
}
