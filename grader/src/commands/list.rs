//! `grader list`.

use anstyle::Style;
use go_labs::plan::course::Course;
use protocol::{Catalogue, Isolation, Limits, NamedLimit, SuiteInfo, TestInfo, harmless};
use reports::terminal::labelled;

use crate::build::prebuilt::BuildFor;
use crate::build::{self, Needs};
use crate::cli::{ListArgs, SubmissionArgs};
use crate::exit::{Defect, PASSED, Result};
use crate::files::current_folder;
use crate::intake;
use crate::plan::Base;
use crate::plan::limits::LimitRules;
use crate::plan::marking::Marking;
use crate::plan::select::Selection;
use crate::plan::submission::{self, Source};
use crate::settings::{BuildSettings, FILE};
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, Screen};

/// Shows the suites and their tests, with the limits that are in force.
pub(crate) fn list(args: ListArgs, mut base: Base) -> Result<u8> {
    let source = source(&args.submission, &base)?;
    let marking = Marking::new(&base.settings)?;
    if let Some(own) = source.as_ref().filter(|source| !marking.is_set && base.is_in(source)) {
        base.add_own_tests(own)?;
    }
    let base = &base;
    let selection = Selection { names: args.names, ..Selection::new(args.suites, None)? };
    let interrupt = &Interrupt::listen()?;
    let mut limits = LimitRules::new(Limits::default(), &base.settings);
    limits.limit_suites(base.settings.suite_time_limit);
    let check = |all: &Catalogue| marking.check(all).and(limits.check(all));
    let catalogue = match &source {
        Some(source) => {
            let needs = Needs { suites: &|_| Vec::new(), isolation: Isolation::Full };
            build::check_names(source, base, interrupt, |all| selection.check(all))?;
            let harness = build::harness_with(source, needs, &selection, base, interrupt, |all| {
                selection.is_within(all) && check(all).is_ok()
            })?;
            for note in &harness.notes {
                terminal::tell(&format!("note: {}\n", harmless::line(note)));
            }
            harness.catalogue
        }
        None => of_course(&args.submission, base, interrupt)?,
    };
    check(&catalogue)?;
    let suites = selection.apply(&catalogue)?.into_iter().map(|suite| limits.in_force(suite));
    let catalogue = Catalogue { suites: suites.collect(), ..catalogue };
    let text = if args.json {
        serde_json::to_string_pretty(&catalogue).expect("a catalogue is always JSON") + "\n"
    } else {
        for_people(&catalogue, source.is_some(), args.steps, &base.settings.build)
    };
    Screen::Stdout.print(&text)?;
    Ok(PASSED)
}

/// The submission; `None` if none is named, and the current folder is a course's or has none.
fn source(args: &SubmissionArgs, base: &Base) -> Result<Option<Source>> {
    let folder = current_folder()?;
    let is_named =
        args.reference || args.submission.is_some() || base.settings.submission.is_some();
    intake::source(args, base).map(Some).or_else(|stop| {
        let is_missing = !is_named && stop.defect() == Some(Defect::NoPackage);
        if is_missing && (folder.join(FILE).is_file() || submission::is_absent(&folder)) {
            if base.detail != Detail::Failures {
                let note = "there is no submission in this folder; name one with -S DIR";
                terminal::tell(&format!("note: {note}\n"));
            }
            return Ok(None);
        }
        Err(stop)
    })
}

/// The suites by which the course grades any submission.
fn of_course(args: &SubmissionArgs, base: &Base, interrupt: &Interrupt) -> Result<Catalogue> {
    let go = &base.settings.go;
    if let Some(tests) = args.go.tests.as_ref().or(go.tests.as_ref()) {
        return base.go(false, interrupt, true)?.suites(&Course::read(tests, go, None)?);
    }
    #[allow(clippy::redundant_closure_for_method_calls, reason = "it takes any lifetime")]
    build::with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| builder.suites())
}

const BOLD: Style = Style::new().bold();

/// Columns before the tests of a suite, and before their steps.
const TESTS: usize = 2;
const STEPS: usize = 6;

fn for_people(
    catalogue: &Catalogue,
    has_source: bool,
    steps: bool,
    settings: &BuildSettings,
) -> String {
    let mut text = String::new();
    for (i, suite) in catalogue.suites.iter().enumerate() {
        let gap = if i > 0 { "\n" } else { "" };
        let missing = if suite.implemented || !has_source { "" } else { "; not in this package" };
        let limit =
            suite.together.as_ref().map_or_else(String::new, |all| format!(", limit {all}"));
        let SuiteInfo { id, title, course, budget_s, .. } = suite;
        let about = format!("{title} ({course}; budget {budget_s} s{limit}{missing})");
        let columns = id.chars().count() + 2;
        let heading = labelled(0, columns, id, &about, Screen::Stdout.options());
        text += &heading.replacen(&**id, &format!("{gap}{BOLD}{id}{BOLD:#}"), 1);
        text += &tests(suite, steps);
        for limit in catalogue.limits.get(id).into_iter().flatten().filter(|_| steps) {
            text += &named_limit(limit, suite, settings);
        }
    }
    text
}

/// The line of `limit`: its value in `suite`, and its other values where the course sets any.
fn named_limit(limit: &NamedLimit, suite: &SuiteInfo, settings: &BuildSettings) -> String {
    let set = |id: &str| Some(settings.changes.get(id)?.limits.get(&limit.name)?.0);
    let mut about = vec![limit.about.clone()];
    about.extend(set(&suite.id).map(|_| format!("{} by default", limit.default)));
    about
        .extend(suite.tests.iter().filter_map(|it| Some(format!("{} in {}", set(&it.id)?, it.id))));
    let name = format!("limit {} = {}", limit.name, set(&suite.id).unwrap_or(limit.default));
    labelled(TESTS, 32, &name, &about.join("; "), Screen::Stdout.options())
}

fn tests(suite: &SuiteInfo, steps: bool) -> String {
    let options = Screen::Stdout.options();
    let ids = suite.tests.iter().map(|test| test.id.chars().count());
    let columns = ids.max().unwrap_or(0) + 2;
    let mut text = String::new();
    for TestInfo { id, course_name, description, steps: of_test, .. } in &suite.tests {
        let about = match course_name.as_str() {
            "" => description.clone(),
            name => format!("{description} ({name})"),
        };
        text += &labelled(TESTS, columns, id, &about, options);
        for step in of_test.iter().filter(|_| steps) {
            text += &labelled(STEPS, 0, "", step, options);
        }
    }
    text
}
