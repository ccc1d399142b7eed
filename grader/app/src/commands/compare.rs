//! Implements `grader compare`, which shows the differences between two reports.

use std::path::Path;

use reports::class::compare::Classes;
use reports::class::{Class, Row};
use reports::compare::{self, Comparison};
use reports::{Report, Writer};

use super::history::load_report;
use crate::cli::CompareArgs;
use crate::cli::values::Probability;
use crate::exit::{self, PASSED, REGRESSED, Result, SETUP, Stop};
use crate::plan::BaseConfig;
use crate::terminal::Screen;

/// Compares two reports, or two gradings of a class, and prints the improvements and regressions.
/// Returns the exit code `REGRESSED` if there is a regression.
pub(crate) fn compare_reports(args: CompareArgs, base: &BaseConfig) -> Result<u8> {
    if args.before == args.after {
        return Err(Stop::usage(format!(
            "cannot compare the report `{}` with itself. Pass two different reports, the earlier \
             report first, as in `grader compare latest~1 latest`",
            args.before
        )));
    }
    let json = args.json.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let Probability(alpha) = args.alpha;
    let screen = Screen::beside(json.as_ref());
    let folders = [Path::new(&args.before), Path::new(&args.after)];
    let (text, json_text, has_regressed) = if folders.iter().all(|folder| folder.is_dir()) {
        let comparison = compare_classes(folders, alpha)?;
        (comparison.to_text(screen.options()), comparison.to_json(), comparison.regressed())
    } else {
        let (before, after) = (load_report(&args.before, base)?, load_report(&args.after, base)?);
        let comparison = Comparison::between(&before, &after, alpha);
        let text = compare::render(&comparison, screen.options());
        (text, comparison.to_json(), comparison.regressed())
    };
    screen.print(&text)?;
    if let Some(json) = json {
        exit::unless_closed(json.write(json_text.as_bytes()))?;
    }
    Ok(if has_regressed { REGRESSED } else { PASSED })
}

/// Compares two gradings of a class. `before` and `after` are the folders that contain their
/// reports.
fn compare_classes([before, after]: [&Path; 2], alpha: f64) -> Result<Classes> {
    let read_class =
        |folder| Class::read(folder).map_err(|error| Stop::new(SETUP, error.to_string()));
    let read_report = |folder: &Path, row: &Row| {
        Report::read(&folder.join(&row.reports).join("report.json")).ok()
    };
    let read_reports = |old_row: &Row, new_row: &Row| {
        read_report(before, old_row).zip(read_report(after, new_row))
    };
    Ok(Classes::between(&read_class(before)?, &read_class(after)?, alpha, read_reports))
}
