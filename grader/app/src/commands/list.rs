//! Implements `grader list`, which prints the available suites and tests.

use anstyle::Style;
use grader_go::plan::course::Course;
use protocol::{Catalogue, Isolation, Limits, NamedLimit, SuiteInfo, TestInfo, harmless};
use reports::terminal::labelled;

use crate::build::artifacts::BuildFor;
use crate::build::{self, Needs};
use crate::cli::{ListArgs, SubmissionArgs};
use crate::exit::{Defect, PASSED, Result};
use crate::files::current_folder;
use crate::intake;
use crate::plan::BaseConfig;
use crate::plan::isolation;
use crate::plan::limits::LimitRules;
use crate::plan::scoring::ScoringRules;
use crate::plan::select::{Coverage, Selection};
use crate::plan::submission::{self, Source};
use crate::settings::{BuildSettings, FILE_NAME};
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, Screen};

/// Prints the selected suites and their tests, with the limits that apply under the current
/// settings.
pub(crate) fn list_tests(args: ListArgs, mut base: BaseConfig) -> Result<u8> {
    let source = find_submission(&args.submission, &base)?;
    let scoring = ScoringRules::new(&base.settings)?;
    if let Some(own_source) = source
        .as_ref()
        .filter(|source| !scoring.has_point_settings && base.is_started_inside(source))
    {
        base.add_own_tests(own_source)?;
    }
    let base = &base;
    let selection = Selection {
        names: args.names,
        coverage: Coverage::Everything,
        unmentioned: base.tests_to_hide(),
        ..Selection::new(args.suites, &[])?
    };
    let interrupt = &Interrupt::listen()?;
    let mut limits = LimitRules::new(Limits::default(), &base.settings);
    limits.set_suite_time_limit(base.settings.suite_time_limit);
    let check = |catalogue: &Catalogue| scoring.check(catalogue).and(limits.check(catalogue));
    let catalogue = match &source {
        Some(source) => {
            // Build the programs that `grader run` needs by default.
            let is_own_code = isolation::is_own_code(source, &args.submission, &base.settings);
            let isolation = isolation::resolve(Isolation::Auto, is_own_code);
            let needs = Needs { suites: &|_| Vec::new(), isolation };
            build::check_names(source, base, interrupt, |catalogue| selection.check(catalogue))?;
            let harness =
                build::minimal_harness(source, needs, &selection, base, interrupt, |catalogue| {
                    selection.is_covered_by(catalogue) && check(catalogue).is_ok()
                })?;
            let notes = harness.notes.iter().filter(|note| !note.is_in_build_error);
            for note in notes.map(|note| &note.text).chain(&harness.ungraded_test_notes) {
                terminal::tell(&format!("note: {}\n", harmless::line(note)));
            }
            harness.catalogue
        }
        None => course_catalogue(&args.submission, base, interrupt)?,
    };
    check(&catalogue)?;
    let catalogue = Catalogue { suites: selection.apply(&catalogue)?, ..catalogue };
    let suites = selection.mentionable_suites(&catalogue);
    let suites = suites.into_iter().map(|suite| limits.apply_to_suite(suite));
    let catalogue = Catalogue { suites: suites.collect(), ..catalogue };
    let text = if args.json {
        serde_json::to_string_pretty(&catalogue).expect("a catalogue is always JSON") + "\n"
    } else {
        format_catalogue(&catalogue, source.is_some(), args.steps, &base.settings.build)
    };
    Screen::Stdout.print(&text)?;
    Ok(PASSED)
}

/// Finds the submission whose tests are listed.
///
/// Returns `None` if the user specified no submission and the current folder has none. An example
/// is a folder that contains only a course's settings.
fn find_submission(args: &SubmissionArgs, base: &BaseConfig) -> Result<Option<Source>> {
    let folder = current_folder()?;
    let is_specified =
        args.reference || args.submission.is_some() || base.settings.submission.is_some();
    intake::resolve_source(args, base).map(Some).or_else(|stop| {
        let is_missing = !is_specified && stop.defect() == Some(Defect::NoPackage);
        if is_missing
            && (folder.join(FILE_NAME).is_file() || submission::has_no_submission(&folder))
        {
            if base.detail != Detail::Failures {
                let note = "there is no submission in this folder. To select a submission, pass \
                            its folder with `-S DIR`";
                terminal::tell(&format!("note: {note}\n"));
            }
            return Ok(None);
        }
        Err(stop)
    })
}

/// Returns the catalogue of the course's suites without building a submission.
fn course_catalogue(
    args: &SubmissionArgs,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Catalogue> {
    let go = &base.settings.go;
    if let Some(tests) = args.go.tests.as_ref().or(go.tests.as_ref()) {
        return base.go_builder(false, interrupt, true)?.suites(&Course::read(tests, go, None)?);
    }
    #[allow(clippy::redundant_closure_for_method_calls, reason = "it takes any lifetime")]
    build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| builder.suites())
}

const BOLD: Style = Style::new().bold();

/// Indentation, in columns, of a test in the printed list.
const TEST_INDENT: usize = 2;
/// Indentation, in columns, of a test's step in the printed list.
const STEP_INDENT: usize = 6;

fn format_catalogue(
    catalogue: &Catalogue,
    has_source: bool,
    show_steps: bool,
    settings: &BuildSettings,
) -> String {
    let mut text = String::new();
    for (i, suite) in catalogue.suites.iter().enumerate() {
        let gap = if i > 0 { "\n" } else { "" };
        let missing = if suite.implemented || !has_source {
            ""
        } else {
            "; the submission does not implement this suite's API"
        };
        let limit =
            suite.together.as_ref().map_or_else(String::new, |limit| format!(", limit {limit}"));
        let SuiteInfo { id, title, course, budget_s, .. } = suite;
        let summary = format!("{title} ({course}; budget {budget_s} s{limit}{missing})");
        let columns = id.chars().count() + 2;
        let heading = labelled(0, columns, id, &summary, Screen::Stdout.options());
        text += &heading.replacen(&**id, &format!("{gap}{BOLD}{id}{BOLD:#}"), 1);
        text += &format_tests(suite, show_steps);
        for limit in catalogue.limits.get(id).into_iter().flatten().filter(|_| show_steps) {
            text += &format_named_limit(limit, suite, settings);
        }
    }
    text
}

/// Formats the line for `limit`, with its value in `suite`. If the course overrides the limit, the
/// line also shows the default value or the values for individual tests.
fn format_named_limit(limit: &NamedLimit, suite: &SuiteInfo, settings: &BuildSettings) -> String {
    let override_for = |id: &str| Some(settings.changes.get(id)?.limits.get(&limit.name)?.0);
    let mut summary = vec![limit.about.clone()];
    summary.extend(override_for(&suite.id).map(|_| format!("{} by default", limit.default)));
    summary.extend(
        suite
            .tests
            .iter()
            .filter_map(|test| Some(format!("{} in {}", override_for(&test.id)?, test.id))),
    );
    let name =
        format!("limit {} = {}", limit.name, override_for(&suite.id).unwrap_or(limit.default));
    labelled(TEST_INDENT, 32, &name, &summary.join("; "), Screen::Stdout.options())
}

fn format_tests(suite: &SuiteInfo, show_steps: bool) -> String {
    let options = Screen::Stdout.options();
    let id_widths = suite.tests.iter().map(|test| test.id.chars().count());
    let columns = id_widths.max().unwrap_or(0) + 2;
    let mut text = String::new();
    for TestInfo { id, course_name, description, steps: test_steps, .. } in &suite.tests {
        let summary = match course_name.as_str() {
            "" => description.clone(),
            name => format!("{description} ({name})"),
        };
        text += &labelled(TEST_INDENT, columns, id, &summary, options);
        for step in test_steps.iter().filter(|_| show_steps) {
            text += &labelled(STEP_INDENT, 0, "", step, options);
        }
    }
    text
}
