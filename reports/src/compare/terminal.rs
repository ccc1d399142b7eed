//! Renders a comparison of two reports for the terminal. The most important changes come first, and
//! a summary line follows them.

use super::{Change, Compared, Comparison, CostChange, Counts, Figure};
use crate::terminal::text::{TextStyle, plain};
use crate::terminal::{Options, Page};
use crate::units::{bytes, count, duration, percent, plural};
use crate::verdict::TestVerdict;

/// Maximum number of new failures that are listed for one test.
const MAX_NEW_FAILURES_SHOWN: usize = 3;
/// Maximum number of tests listed in each of the sections "new", "gone" and "unknown". If a section
/// has more tests, only their number is printed.
const MAX_UNMATCHED_LISTED: usize = 5;

/// The sections of the output, in order. Each entry has the kind of change, the heading's style and
/// the heading's text.
const SECTIONS: [(Change, TextStyle, &str); 8] = [
    (Change::Worse, TextStyle::Bad, "worse"),
    (Change::Flakier, TextStyle::Bad, "flakier"),
    (Change::Better, TextStyle::Good, "better"),
    (Change::Steadier, TextStyle::Good, "steadier"),
    (Change::Undecided, TextStyle::Doubtful, "undecided (may be chance, more runs are needed)"),
    (Change::New, TextStyle::Plain, "new"),
    (Change::Gone, TextStyle::Doubtful, "gone"),
    (
        Change::Unknown,
        TextStyle::Doubtful,
        "unknown (the verdict is undetermined in at least one report)",
    ),
];

/// Renders the comparison as text, with a trailing newline.
pub fn render(comparison: &Comparison, options: Options) -> String {
    let mut page = Page::new(options);
    let Comparison { before, after, .. } = comparison;
    for (label, side) in [("before", before), ("after", after)] {
        let text = format!("{}, {}, seed {}", side.submission, side.started, side.seed);
        page.labelled(0, 8, (label, TextStyle::Dim), &text);
    }
    for note in &comparison.notes {
        page.wrapped(0, &format!("note: {note}"));
    }
    print_sections(&mut page, &comparison.tests, "");
    print_sections(&mut page, &comparison.limits, "time limits: ");
    print_cost_changes(&mut page, comparison);
    page.blank_line();
    print_summary(&mut page, comparison);
    page.into_text()
}

/// Prints one section for each kind of change. Each heading starts with `heading_prefix`.
fn print_sections(page: &mut Page, compared: &[Compared], heading_prefix: &str) {
    for (change, style, text) in SECTIONS {
        let entries: Vec<&Compared> =
            compared.iter().filter(|entry| entry.change == change && !is_absent(entry)).collect();
        if entries.is_empty() {
            continue;
        }
        page.blank_line();
        let has_two_sides = !matches!(change, Change::New | Change::Gone | Change::Unknown);
        if entries.len() > MAX_UNMATCHED_LISTED && !has_two_sides {
            page.styled(
                style,
                &format!("{heading_prefix}{text}: {}", plural(entries.len() as u64, "test")),
            );
            continue;
        }
        page.styled(style, &format!("{heading_prefix}{text}:"));
        for entry in entries {
            page.wrapped(2, &plain(&entry.test));
            page.wrapped(4, &format_rate_change(entry));
            print_new_failures(page, entry);
        }
    }
}

/// Returns `true` if the test has the verdict "not implemented" in every report that contains it.
fn is_absent(entry: &Compared) -> bool {
    let sides = [entry.before, entry.after].into_iter().flatten();
    entry.change != Change::Worse
        && sides.map(|side| side.verdict).all(|verdict| verdict == TestVerdict::NotImplemented)
}

/// Formats the old and new results of a test, for example `pass, 0 of 50 runs failed → flaky, 3 of
/// 50 runs failed (p = 24 %)`.
fn format_rate_change(entry: &Compared) -> String {
    let sides: Vec<String> =
        [entry.before, entry.after].into_iter().flatten().map(format_counts).collect();
    let p_value_text = entry.p_value.map_or_default(format_p_value);
    format!("{}{p_value_text}", sides.join(" → "))
}

fn format_counts(Counts { verdict, runs, failed }: Counts) -> String {
    match runs {
        0 => verdict.to_string(),
        _ => format!("{verdict}, {} of {} runs failed", count(failed), count(runs)),
    }
}

fn format_p_value(p_value: f64) -> String {
    /// The smallest p-value that is printed as a number. More digits would not help the reader.
    const MIN_PRINTED_P_VALUE: f64 = 1e-4;
    if p_value < MIN_PRINTED_P_VALUE {
        return format!(" (p < {})", percent(MIN_PRINTED_P_VALUE));
    }
    format!(" (p = {})", percent(p_value))
}

fn print_new_failures(page: &mut Page, test: &Compared) {
    if test.change == Change::New {
        return;
    }
    for failure in test.new_failures.iter().take(MAX_NEW_FAILURES_SHOWN) {
        page.wrapped(4, &format!("new failure: {failure}"));
    }
    let omitted = test.new_failures.len().saturating_sub(MAX_NEW_FAILURES_SHOWN);
    if omitted > 0 {
        page.wrapped(4, &format!("and {}", plural(omitted as u64, "more new failure")));
    }
}

fn print_cost_changes(page: &mut Page, comparison: &Comparison) {
    let costs = || {
        let tests = comparison.tests.iter();
        tests.flat_map(|test| test.costs.iter().map(move |cost| (test, cost)))
    };
    for (is_increase, style, heading) in [
        (true, TextStyle::Bad, "higher cost per run:"),
        (false, TextStyle::Good, "lower cost per run:"),
    ] {
        let changes: Vec<(&Compared, &CostChange)> =
            costs().filter(|(_, cost)| cost.is_more() == is_increase).collect();
        if changes.is_empty() {
            continue;
        }
        page.blank_line();
        page.styled(style, heading);
        for (test, cost) in changes {
            let CostChange { figure, before, after, .. } = cost;
            let (metric, format_value): (_, fn(f64) -> String) = match figure {
                Figure::VirtualTime => ("simulated time", duration),
                Figure::Rpcs => ("RPCs", |figure| count(figure as u64)),
                Figure::Bytes => ("bytes", |figure| bytes(figure as u64)),
            };
            let percentage = percent((after - before).abs() / before);
            let sign = if is_increase { '+' } else { '−' };
            let text = format!(
                "{}: {metric} {} → {} ({sign}{percentage})",
                test.test,
                format_value(*before),
                format_value(*after)
            );
            page.wrapped(2, &text);
        }
    }
}

fn print_summary(page: &mut Page, comparison: &Comparison) {
    let regressed =
        |compared: &[Compared]| compared.iter().filter(|entry| entry.regressed()).count() as u64;
    let (tests, limits) = (regressed(&comparison.tests), regressed(&comparison.limits));
    let unchanged = comparison.tests.iter().filter(|test| test.is_same()).count() as u64;
    let total = plural(comparison.tests.len() as u64, "test");
    let mut worse = Vec::new();
    if tests > 0 {
        worse.push(format!("{} of {total}", count(tests)));
    }
    if limits > 0 {
        worse.push(plural(limits, "time limit"));
    }
    let maybe_worse = comparison.tests.iter().filter(|test| may_be_worse(test)).count() as u64;
    let (style, text) = match worse.as_slice() {
        [] if maybe_worse > 0 => {
            let text = format!(
                "{} of {total} may be worse (use a higher `--count` to find out)",
                count(maybe_worse)
            );
            (TextStyle::Doubtful, text)
        }
        [] => (TextStyle::Good, "no test got significantly worse".to_owned()),
        worse => (TextStyle::Bad, format!("worse: {}", worse.join(" and "))),
    };
    page.styled(style, &format!("{text}; {} of {total} unchanged", count(unchanged)));
    let alpha = percent(comparison.alpha);
    let text = format!(
        "p is the probability of a difference this large if the failure rate did not really \
         change. If nothing really changed, the probability of reporting a change is at most \
         {alpha} for failures, and at most {alpha} for costs."
    );
    page.styled(TextStyle::Dim, &text);
}

/// Returns `true` if the test's failure rate increased, but the change is not significant.
fn may_be_worse(test: &Compared) -> bool {
    let rate = |side: Counts| side.failed as f64 / side.runs.max(1) as f64;
    let rates = test.before.map(rate).zip(test.after.map(rate));
    test.change == Change::Undecided && rates.is_some_and(|(before, after)| after > before)
}
