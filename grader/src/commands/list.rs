//! `grader list`.

use anstyle::Style;
use protocol::{Catalogue, SuiteInfo, TestInfo, harmless};
use reports::terminal::labelled;

use crate::build;
use crate::cli::ListArgs;
use crate::exit::{PASSED, Result};
use crate::intake;
use crate::plan::Base;
use crate::plan::marking::Marking;
use crate::plan::select::Selection;
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};

/// Shows the suites and their tests.
pub(crate) fn list(args: ListArgs, base: &Base) -> Result<u8> {
    let source = intake::source(&args.submission, base)?;
    let selection = Selection { names: args.names, ..Selection::new(args.suites, None)? };
    let harness = build::harness_for(
        &source,
        build::Needs { suites: &|_| Vec::new(), isolation: protocol::Isolation::Full },
        base,
        &Interrupt::listen()?,
    )?;
    Marking::new(&base.settings)?.check(&harness.catalogue)?;
    harness
        .notes
        .iter()
        .for_each(|note| terminal::tell(&format!("note: {}\n", harmless::line(note))));
    let suites = selection.apply(&harness.catalogue)?;
    let catalogue = Catalogue { suites, ..harness.catalogue };
    let text = if args.json {
        serde_json::to_string_pretty(&catalogue).expect("a catalogue is always JSON") + "\n"
    } else {
        for_people(&catalogue, args.steps)
    };
    Screen::Stdout.print(&text)?;
    Ok(PASSED)
}

const BOLD: Style = Style::new().bold();

/// Columns before the tests of a suite, and before their steps.
const TESTS: usize = 2;
const STEPS: usize = 6;

fn for_people(catalogue: &Catalogue, steps: bool) -> String {
    let mut text = String::new();
    for (i, suite) in catalogue.suites.iter().enumerate() {
        let gap = if i > 0 { "\n" } else { "" };
        let missing = if suite.implemented { "" } else { "; not in this package" };
        let limit =
            suite.together.as_ref().map_or_else(String::new, |all| format!(", limit {all}"));
        let SuiteInfo { id, title, course, budget_s, .. } = suite;
        let about = format!("{title} ({course}; budget {budget_s} s{limit}{missing})");
        let columns = id.chars().count() + 2;
        let heading = labelled(0, columns, id, &about, Screen::Stdout.options());
        text += &heading.replacen(&**id, &format!("{gap}{BOLD}{id}{BOLD:#}"), 1);
        text += &tests(suite, steps);
        for limit in catalogue.limits.get(id).into_iter().flatten().filter(|_| steps) {
            let name = format!("limit {} = {}", limit.name, limit.default);
            text += &labelled(TESTS, 32, &name, &limit.about, Screen::Stdout.options());
        }
    }
    text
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
