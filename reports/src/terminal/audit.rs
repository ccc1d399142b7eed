//! Renders an audit of the test suites for the terminal. The output shows how often each suite
//! detects each bug, and which bugs are not caught reliably. It also shows what each test catches,
//! and whether a correct solution failed a test.

use std::collections::BTreeMap;

use super::text::{TextStyle, plain};
use super::{Options, Page};
use crate::audit::{
    Audit, Bug, BugStatus, Detection, SuiteDetection, TestCatches, Variant, VariantStatus,
    few_iterations_note, suites_run_against,
};
use crate::table::{Align, Cell, Table};
use crate::units::{count, duration, percent, plural};

/// Maximum number of other tests that are listed as having detected a bug.
const MAX_TESTS_LISTED: usize = 3;

/// Renders the audit as text, with a trailing newline.
pub fn render(audit: &Audit, options: Options) -> String {
    let mut page = Page::new(options);
    for bugs in chunk_by_lab(&audit.bugs, |bug| &bug.about.lab) {
        print_detection_table(&mut page, bugs, audit);
    }
    if !audit.bugs.is_empty() {
        page.blank_line();
        let legend = "Each suite's column shows the percentage of iterations in which the suite \
                      detected the bug. An iteration is one run of each test in the suite. A dot \
                      (·) means 0 %, and a blank means that the suite did not run. \"of\" is the \
                      number of iterations that ran. \"runs\" is the number of iterations needed \
                      to detect the bug with a probability of 99 %. \"found in\" is the average \
                      time until the bug is detected.";
        page.styled(TextStyle::Dim, legend);
    }
    print_uncaught_bugs(&mut page, audit);
    print_explorations(&mut page, audit);
    print_test_catches(&mut page, &audit.tests);
    for variants in chunk_by_lab(&audit.variants, |variant| &variant.about.lab) {
        print_variants(&mut page, variants);
    }
    print_summary(&mut page, audit);
    page.text
}

/// Splits `entries` into one slice per lab. The entries must already be ordered by lab.
fn chunk_by_lab<T>(entries: &[T], lab: impl Fn(&T) -> &str) -> impl Iterator<Item = &[T]> {
    entries.chunk_by(move |a, b| lab(a) == lab(b))
}

/// Prints the table that shows how often each suite detects each bug of one lab.
fn print_detection_table(page: &mut Page, bugs: &[Bug], audit: &Audit) {
    let suites = suites_run_against(bugs.iter());
    let lab = bugs.first().map_or("", |bug| &bug.about.lab);
    page.blank_line();
    page.styled(TextStyle::Bold, &format!("{lab}: {}", plural(bugs.len() as u64, "bug")));
    page.blank_line();
    let mut headings = vec![(String::new(), Align::Left)];
    headings.extend(suites.iter().map(|suite| (plain(suite), Align::Right)));
    headings.extend(["of", "runs", "found in"].map(|heading| (heading.to_owned(), Align::Right)));
    let mut table = Table::new(headings);
    for bug in bugs {
        let name = format!("{}: {}", plain(&bug.about.name), bug.status);
        table.push_span(Cell::new(name, status_style(bug.status)));
        if bug.status != BugStatus::Broken {
            table.push_row(bug_row(bug, &suites));
        }
    }
    for line in table.lines(page.painter) {
        page.line(&format!("  {line}"));
    }
    if let Some(note) = few_iterations_note(bugs.iter(), audit.count) {
        page.blank_line();
        page.wrapped(2, &note);
    }
}

fn bug_row(bug: &Bug, suites: &[&str]) -> Vec<Cell> {
    let find_result =
        |suite: &&str| bug.by_suite.iter().find(|result: &&SuiteDetection| result.suite == **suite);
    let cell = |suite: &&str| {
        let Some(detection) = find_result(suite).and_then(|result| result.detection) else {
            return Cell::from("");
        };
        let should_detect = bug.about.suites.iter().any(|id| id == *suite);
        match (detection_percent(detection), should_detect) {
            (None, true) => Cell::new("·", TextStyle::Bad),
            (None, false) => Cell::new("·", TextStyle::Dim),
            (Some(share), true) => Cell::new(share, TextStyle::Good),
            (Some(share), false) => Cell::from(share),
        }
    };
    let mut cells = vec![Cell::from("  ")];
    cells.extend(suites.iter().map(cell));
    let iterations = bug.together.map_or_else(String::new, |together| count(together.iterations));
    let runs = bug.together.and_then(|together| together.runs_99).map_or_else(String::new, count);
    let found_in =
        bug.together.and_then(|together| together.found_in_s).map_or_else(String::new, duration);
    cells.extend([iterations, runs, found_in].map(Cell::from));
    cells
}

/// Formats the percentage of iterations that detected the bug, for example `100`, `12` or `0.3`.
/// Returns `None` if no iteration detected the bug.
fn detection_percent(detection: Detection) -> Option<String> {
    (detection.caught > 0).then(|| crate::units::percent_number(detection.rate.point))
}

fn status_style(status: BugStatus) -> TextStyle {
    match status {
        BugStatus::Caught => TextStyle::Plain,
        BugStatus::Explored | BugStatus::NotExplored => TextStyle::Doubtful,
        _ => TextStyle::Bad,
    }
}

/// Prints the details of each bug that the tests do not catch as expected.
fn print_uncaught_bugs(page: &mut Page, audit: &Audit) {
    for bug in audit.missed_bugs() {
        page.blank_line();
        let about = &bug.about;
        page.styled(TextStyle::Bad, &format!("{}/{}: {}", about.lab, about.name, bug.status));
        page.wrapped(2, &about.title);
        page.wrapped(2, &format!("Rule violated: {}", about.breaks));
        if let Some(reason) = &bug.reason {
            page.wrapped(2, reason);
        }
        if bug.status == BugStatus::Broken {
            continue;
        }
        print_detection(page, &about.suites, bug.together);
        print_detection(page, &about.tests, bug.meant);
        let mut others: Vec<_> = bug
            .by_test
            .iter()
            .filter(|test| !about.tests.contains(&test.test))
            .filter_map(|test| {
                Some((test, test.detection.filter(|detection| detection.caught > 0)?))
            })
            .collect();
        others.sort_by(|(_, a), (_, b)| b.rate.point.total_cmp(&a.rate.point));
        for (test, detection) in others.iter().take(MAX_TESTS_LISTED) {
            let message = test.message.as_deref().unwrap_or_default();
            let rate_text = detection.rate.brief();
            page.wrapped(
                4,
                &format!("{} detected the bug in {rate_text} of its runs: {message}", test.test),
            );
        }
        if others.len() > MAX_TESTS_LISTED {
            let more = plural((others.len() - MAX_TESTS_LISTED) as u64, "other test");
            page.wrapped(4, &format!("{more} also detected the bug"));
        }
    }
}

/// Prints the combined detection rate of the suites or tests in `ids`, for example `p2unit:
/// detected the bug in 12 % (5–24 %) of 50 iterations. …`.
fn print_detection(page: &mut Page, ids: &[String], detection: Option<Detection>) {
    if ids.is_empty() {
        return;
    }
    let id_list = ids.join(", ");
    let text = match detection {
        None => format!("{id_list}: no iteration ran all of these tests"),
        Some(Detection { iterations, rate, runs_99, .. }) => {
            let iterations = plural(iterations, "iteration");
            let needed = runs_99.map_or_else(String::new, |runs| {
                format!(
                    ". Detecting the bug with 99 % probability takes {}",
                    plural(runs, "iteration")
                )
            });
            format!("{id_list}: detected the bug in {} of {iterations}{needed}", rate.brief())
        }
    };
    page.wrapped(2, &text);
}

/// Prints a summary of the explorations, and the bugs that only an exploration found. Also lists
/// the bugs that need an exploration that was not run.
fn print_explorations(page: &mut Page, audit: &Audit) {
    if let Some(summary) = audit.exploration_summary() {
        page.blank_line();
        page.wrapped(0, &summary);
    }
    let bugs_with = |status| audit.bugs.iter().filter(move |bug| bug.status == status);
    for bug in bugs_with(BugStatus::Explored) {
        let Some(explored) = &bug.explored else { continue };
        page.blank_line();
        let name = format!("{}/{}", bug.about.lab, bug.about.name);
        page.styled(
            TextStyle::Doubtful,
            &format!("{name}: this bug needs exploration (random scenarios)"),
        );
        let run = explored.found.map_or_else(String::new, |run| count(run + 1));
        let message = explored.message.as_deref().unwrap_or_default();
        page.wrapped(
            2,
            &format!(
                "Exploration found the bug in run {run}, after {}: {message}",
                duration(explored.wall_s)
            ),
        );
    }
    let unexplored: Vec<String> = bugs_with(BugStatus::NotExplored)
        .map(|bug| format!("{}/{}", bug.about.lab, bug.about.name))
        .collect();
    if !unexplored.is_empty() {
        page.blank_line();
        let text = format!(
            "These bugs need exploration (random scenarios): {}. Run the audit with `--explore \
             60s` to search for them.",
            unexplored.join(", ")
        );
        page.styled(TextStyle::Doubtful, &text);
    }
}

/// Prints the bugs that only one test catches, and the number of bugs that each remaining test
/// catches.
fn print_test_catches(page: &mut Page, tests: &[TestCatches]) {
    let only_catchers: Vec<&TestCatches> =
        tests.iter().filter(|catches| !catches.alone.is_empty()).collect();
    if !only_catchers.is_empty() {
        page.blank_line();
        page.styled(TextStyle::Bold, "Bugs that only one test catches:");
        for catches in only_catchers {
            page.wrapped(2, &format!("{}: {}", catches.test, catches.alone.join(", ")));
        }
    }
    let other_tests = tests.iter().filter(|catches| catches.alone.is_empty());
    let mut by_suite: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for catches in other_tests {
        let (suite, test) = catches.test.split_once('/').unwrap_or(("", &catches.test));
        by_suite.entry(suite).or_default().push(format!("{test} ({})", catches.caught));
    }
    if !by_suite.is_empty() {
        page.blank_line();
        let title = "Tests that only catch bugs that other tests catch too (with the number of \
                     bugs that each test catches):";
        page.styled(TextStyle::Bold, title);
        for (suite, tests) in by_suite {
            page.wrapped(2, &format!("{suite}: {}", tests.join(", ")));
        }
    }
}

/// Prints the results of a lab's correct solutions, including any false alarms.
fn print_variants(page: &mut Page, variants: &[Variant]) {
    let lab = variants.first().map_or("", |variant| &variant.about.lab);
    page.blank_line();
    let total = plural(variants.len() as u64, "correct variant");
    page.styled(TextStyle::Bold, &format!("{lab}: {total}"));
    for variant in variants {
        let name = plain(&variant.about.name);
        let runs = plural(variant.runs, "run");
        match variant.status {
            VariantStatus::LeftAlone => {
                page.wrapped(2, &format!("{name}: passed ({runs})"));
            }
            VariantStatus::FalseAlarm => {
                page.styled(TextStyle::Bad, &format!("  {name}: false alarm ({runs})"));
            }
            VariantStatus::Broken => page.styled(TextStyle::Bad, &format!("  {name}: broken")),
        }
        if let Some(reason) = &variant.reason {
            page.wrapped(4, reason);
        }
        for alarm in &variant.alarms {
            let runs = plural(alarm.runs, "run");
            let rate = percent(alarm.failed as f64 / alarm.runs.max(1) as f64);
            let seed = alarm.seed.map_or_else(String::new, |seed| format!(" (seed {seed})"));
            page.wrapped(
                4,
                &format!("{} failed in {rate} of {runs}{seed}: {}", alarm.test, alarm.message),
            );
        }
        for skipped in &variant.about.skipped {
            page.wrapped(4, &format!("skipped {}: {}", skipped.what, skipped.why));
        }
    }
}

/// Prints the summary at the end of the audit.
fn print_summary(page: &mut Page, audit: &Audit) {
    page.blank_line();
    let format_counts = |statuses: &[BugStatus]| {
        let count_with = |status| audit.bugs.iter().filter(|bug| bug.status == status).count();
        let used_statuses = statuses.iter().filter(|&&status| count_with(status) > 0);
        used_statuses
            .map(|&status| format!("{} {status}", count_with(status)))
            .collect::<Vec<_>>()
            .join("; ")
    };
    let good = format_counts(&[BugStatus::Caught, BugStatus::Explored, BugStatus::NotExplored]);
    let bad = format_counts(&[
        BugStatus::Elsewhere,
        BugStatus::Seldom,
        BugStatus::Missed,
        BugStatus::Broken,
    ]);
    if !audit.bugs.is_empty() {
        let good = if good.is_empty() { "none caught" } else { &good };
        let bugs = plural(audit.bugs.len() as u64, "bug");
        page.styled(TextStyle::Plain, &format!("{bugs}: {good}"));
    }
    if !bad.is_empty() {
        page.styled(TextStyle::Bad, &format!("needs attention: {bad}"));
    }
    if !audit.variants.is_empty() {
        let variants = plural(audit.variants.len() as u64, "correct variant");
        let false_alarms = audit.false_alarms().count();
        let (style, text) = match false_alarms {
            0 => (TextStyle::Good, "all passed".to_owned()),
            number => (TextStyle::Bad, format!("{number} did not pass")),
        };
        let text = page.painter.paint(style, &text);
        page.line(&format!("{variants}: {text}"));
    }
    let interrupted = if audit.interrupted { "stopped early; " } else { "" };
    let qualifier = if audit.exhaustive { "" } else { "at most " };
    let iterations = plural(audit.count, "iteration");
    page.wrapped(
        0,
        &format!(
            "{interrupted}{qualifier}{iterations} per suite, took {}; seed {}",
            duration(audit.wall_s),
            audit.seed
        ),
    );
}
