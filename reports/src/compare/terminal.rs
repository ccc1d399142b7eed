//! The comparison as text for a person: what changed, most important first, and one line that says
//! it all.

use super::{Change, Compared, Comparison, CostChange, Counts, Figure};
use crate::terminal::text::{TextStyle, plain};
use crate::terminal::{Options, Page};
use crate::units::{bytes, count, duration, percent, plural};
use crate::verdict::TestVerdict;

/// Most new failures that are told of a test.
const FAILURES_TOLD: usize = 3;
/// Most tests that are named which only one of the reports can say something about.
const NAMED: usize = 5;

/// The sections, in order: the kind of change, and the style and the words of the heading.
const SECTIONS: [(Change, TextStyle, &str); 8] = [
    (Change::Worse, TextStyle::Bad, "worse"),
    (Change::Flakier, TextStyle::Bad, "flakier"),
    (Change::Better, TextStyle::Good, "better"),
    (Change::Steadier, TextStyle::Good, "steadier"),
    (Change::Undecided, TextStyle::Doubtful, "undecided, more runs would tell"),
    (Change::New, TextStyle::Plain, "new"),
    (Change::Gone, TextStyle::Doubtful, "gone"),
    (Change::Unknown, TextStyle::Doubtful, "unknown, as one of the reports has no run that counts"),
];

/// The comparison as text, ending in a newline.
pub fn render(comparison: &Comparison, options: Options) -> String {
    let mut page = Page::new(options);
    let Comparison { before, after, .. } = comparison;
    for (label, side) in [("before", before), ("after", after)] {
        let words = format!("{}, {}, seed {}", side.submission, side.started, side.seed);
        page.labelled(0, 8, (label, TextStyle::Dim), &words);
    }
    for note in &comparison.notes {
        page.wrapped(0, &format!("note: {note}"));
    }
    sections(&mut page, &comparison.tests, "");
    sections(&mut page, &comparison.limits, "time limits: ");
    costs(&mut page, comparison);
    page.blank();
    closing(&mut page, comparison);
    page.into_text()
}

/// The changes, section by section; `about` heads each.
fn sections(page: &mut Page, compared: &[Compared], about: &str) {
    for (change, style, words) in SECTIONS {
        let of: Vec<&Compared> =
            compared.iter().filter(|one| one.change == change && !is_absent(one)).collect();
        if of.is_empty() {
            continue;
        }
        page.blank();
        let has_two_sides = !matches!(change, Change::New | Change::Gone | Change::Unknown);
        if of.len() > NAMED && !has_two_sides {
            page.styled(style, &format!("{about}{words}: {}", plural(of.len() as u64, "test")));
            continue;
        }
        page.styled(style, &format!("{about}{words}:"));
        for one in of {
            page.wrapped(2, &plain(&one.test));
            page.wrapped(4, &rates(one));
            failures(page, one);
        }
    }
}

/// Whether it is a test of a lab that the submission does not have.
fn is_absent(one: &Compared) -> bool {
    let sides = [one.before, one.after].into_iter().flatten();
    one.change != Change::Worse
        && sides.map(|side| side.verdict).all(|verdict| verdict == TestVerdict::NotImplemented)
}

/// `pass, 0 of 50 failed → flaky, 3 of 50 failed (p = 24 %)`
fn rates(one: &Compared) -> String {
    let sides: Vec<String> = [one.before, one.after].into_iter().flatten().map(side).collect();
    let chance = one.p_value.map(chance).unwrap_or_default();
    format!("{}{chance}", sides.join(" → "))
}

fn side(Counts { verdict, runs, failed }: Counts) -> String {
    match runs {
        0 => verdict.to_string(),
        _ => format!("{verdict}, {} of {} failed", count(failed), count(runs)),
    }
}

fn chance(p_value: f64) -> String {
    /// More digits say nothing to anybody.
    const TINY: f64 = 1e-4;
    if p_value < TINY {
        return format!(" (p < {})", percent(TINY));
    }
    format!(" (p = {})", percent(p_value))
}

fn failures(page: &mut Page, test: &Compared) {
    if test.change == Change::New {
        return;
    }
    for failure in test.new_failures.iter().take(FAILURES_TOLD) {
        page.wrapped(4, &format!("new: {failure}"));
    }
    let more = test.new_failures.len().saturating_sub(FAILURES_TOLD);
    if more > 0 {
        page.wrapped(4, &format!("and {}", plural(more as u64, "more new failure")));
    }
}

fn costs(page: &mut Page, comparison: &Comparison) {
    let costs = || {
        let tests = comparison.tests.iter();
        tests.flat_map(|test| test.costs.iter().map(move |cost| (test, cost)))
    };
    for (more, style, words) in
        [(true, TextStyle::Bad, "costs more:"), (false, TextStyle::Good, "costs less:")]
    {
        let of: Vec<(&Compared, &CostChange)> =
            costs().filter(|(_, cost)| cost.is_more() == more).collect();
        if of.is_empty() {
            continue;
        }
        page.blank();
        page.styled(style, words);
        for (test, cost) in of {
            let CostChange { figure, before, after, .. } = cost;
            let (what, show): (_, fn(f64) -> String) = match figure {
                Figure::VirtualTime => ("simulated time", duration),
                Figure::Rpcs => ("RPCs", |figure| count(figure as u64)),
                Figure::Bytes => ("bytes", |figure| bytes(figure as u64)),
            };
            let by = percent((after - before).abs() / before);
            let sign = if more { '+' } else { '−' };
            let words =
                format!("{}: {what} {} → {} ({sign}{by})", test.test, show(*before), show(*after));
            page.wrapped(2, &words);
        }
    }
}

fn closing(page: &mut Page, comparison: &Comparison) {
    let regressed =
        |compared: &[Compared]| compared.iter().filter(|one| one.regressed()).count() as u64;
    let (tests, limits) = (regressed(&comparison.tests), regressed(&comparison.limits));
    let same = comparison.tests.iter().filter(|test| test.is_same()).count() as u64;
    let all = plural(comparison.tests.len() as u64, "test");
    let mut worse = Vec::new();
    if tests > 0 {
        worse.push(format!("{} of {all}", count(tests)));
    }
    if limits > 0 {
        worse.push(plural(limits, "time limit"));
    }
    let open = comparison.tests.iter().filter(|test| may_be_worse(test)).count() as u64;
    let (style, words) = match worse.as_slice() {
        [] if open > 0 => {
            let words = format!("{} of {all} may be worse: run them more often", count(open));
            (TextStyle::Doubtful, words)
        }
        [] => (TextStyle::Good, "nothing got worse beyond noise".to_owned()),
        worse => (TextStyle::Bad, format!("worse: {}", worse.join(" and "))),
    };
    page.styled(style, &format!("{words}; {} of {all} unchanged", count(same)));
    let alpha = percent(comparison.alpha);
    let words = format!(
        "p is how often two tests that fail equally often differ this much by chance. If nothing \
         has changed, at most {alpha} of comparisons report a change of failures, and at most \
         {alpha} a change of costs."
    );
    page.styled(TextStyle::Dim, &words);
}

/// Whether it failed more often than before, which may be noise.
fn may_be_worse(test: &Compared) -> bool {
    let rate = |side: Counts| side.failed as f64 / side.runs.max(1) as f64;
    let rates = test.before.map(rate).zip(test.after.map(rate));
    test.change == Change::Undecided && rates.is_some_and(|(before, after)| after > before)
}
