//! Prints the details of a failure, and shortens them without cutting a wrapped detail in two.

use protocol::FailureKind;

use super::Page;
use super::text::{TextStyle, wrap};
use crate::model::FailureGroup;
use crate::units::plural;

/// Maximum number of lines shown from a failure's details.
const MAX_DETAIL_LINES: usize = 8;
/// Maximum number of detail lines for a style failure or a deadlock. This limit is higher, because
/// each detail is a source location to look at.
pub(super) const MAX_LOCATION_LINES: usize = 20;

/// Indentation of the continuation lines of a wrapped detail.
const HANGING_INDENT: &str = "    ";

/// Prints the failure's details, shortened to about `max_lines` lines. Keeps the end of an event
/// history, and the start of any other list.
pub(super) fn print_details(
    page: &mut Page,
    indent: usize,
    failure: &FailureGroup,
    max_lines: usize,
) {
    // If the failure has a log filter, its first detail may explain the operations that the
    // filtered log shows. Print that detail even if `max_lines` is 0.
    let is_explained = failure.log_filter.is_some() && failure.detail_hint.is_some();
    if max_lines == 0 && !is_explained {
        return;
    }
    let width = page.width.saturating_sub(indent + 2);
    let details: Vec<_> = failure.details.iter().map(|detail| wrap_detail(detail, width)).collect();
    let (head, tail) = count_shown_lines(failure, &details, max_lines);
    let mut lines = details.concat();
    let omitted = lines.len() - head - tail;
    // A note about a single omitted line would take the same space as that line.
    if omitted > 1 {
        let noun = if is_history(failure) { "earlier line" } else { "more line" };
        lines.splice(head..head + omitted, [format!("… {}", plural(omitted as u64, noun))]);
    }
    let bar = page.painter.paint(TextStyle::Dim, "│");
    for line in lines {
        page.line(&format!("{:indent$}{bar} {line}", ""));
    }
}

/// Returns how many lines to show from the start and from the end of the wrapped `details`.
fn count_shown_lines(
    failure: &FailureGroup,
    details: &[Vec<String>],
    max_lines: usize,
) -> (usize, usize) {
    let cap = match failure.kind {
        FailureKind::Style | FailureKind::Deadlock => MAX_LOCATION_LINES,
        _ => MAX_DETAIL_LINES,
    };
    let Some((first, rest)) = details.split_first() else { return (0, 0) };
    // The first detail may be a diagnosis, so it is shown even if it exceeds `max_lines`.
    let first_lines = first.len().min(cap);
    let budget = max_lines.max(first_lines).min(cap);
    // The lines of a history start with a time. A first detail that starts with a letter is a
    // message, and stays above the history.
    let has_message = failure.details[0].starts_with(char::is_alphabetic);
    match (is_history(failure), has_message) {
        (false, _) => (count_fitting_lines(details.iter(), budget).max(first_lines), 0),
        (true, true) => (first_lines, count_fitting_lines(rest.iter().rev(), budget - first_lines)),
        (true, false) => (0, count_fitting_lines(details.iter().rev(), budget)),
    }
}

/// Returns the number of lines of as many leading `details` as fit into `max_lines` lines.
fn count_fitting_lines<'a>(
    details: impl Iterator<Item = &'a Vec<String>>,
    max_lines: usize,
) -> usize {
    let totals = details.scan(0, |total, lines| {
        *total += lines.len();
        Some(*total)
    });
    totals.take_while(|total| *total <= max_lines).last().unwrap_or(0)
}

/// Returns whether the details are the events that led to a violation or to a broken course rule.
fn is_history(failure: &FailureGroup) -> bool {
    failure.kind == FailureKind::Safety
        || failure.details.last().is_some_and(|line| line.contains(" s  server "))
}

fn wrap_detail(detail: &str, width: usize) -> Vec<String> {
    let lines = wrap(detail, width);
    if lines.len() <= 1 {
        return lines;
    }
    let mut lines = wrap(detail, width.saturating_sub(HANGING_INDENT.len()));
    lines[1..].iter_mut().for_each(|line| line.insert_str(0, HANGING_INDENT));
    lines
}
