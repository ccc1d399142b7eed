//! Prints the iteration times of groups of suites that share one time limit.

use protocol::Clock;

use super::Page;
use super::text::{TextStyle, plain};
use crate::model::{IterationReport, Report};
use crate::units::{Scaled, count, duration, plural};

/// Prints one line for each group of suites that is within its time limit, and more details for
/// each group that exceeded its limit.
pub(super) fn print_time_limits(page: &mut Page, report: &Report) {
    let is_timed = |group: &&IterationReport| group.over > 0 || group.iteration_s.is_some();
    for group in report.iterations.iter().filter(is_timed) {
        page.blank_line();
        let time_text = describe_iteration_time(group, report.clock);
        if group.over == 0 {
            let limit = duration(group.limit_s);
            page.wrapped(0, &format!("{}: {time_text}. The time limit is {limit}", group.name));
        } else {
            print_exceeded_limit(page, group);
            page.wrapped(2, &time_text);
        }
    }
}

/// Describes the duration of an iteration, for example `running all tests of part1 once takes
/// 45.2 s of simulated time (43.1–48.8)`. Returns an empty string if no iteration was measured.
pub(crate) fn describe_iteration_time(group: &IterationReport, clock: Clock) -> String {
    let Some(spread) = group.iteration_s else { return String::new() };
    let kind = if clock == Clock::Sim { " of simulated time" } else { "" };
    let unmeasured = match group.unmeasured {
        0 => String::new(),
        number => format!(" ({} could not be measured)", plural(number, "iteration")),
    };
    let times = Scaled::durations(spread);
    let range = if times.is_constant() { String::new() } else { format!(" ({})", times.range()) };
    let (suites, median) = (group.suites.join(", "), times.middle());
    format!("running all tests of {suites} once takes {median}{kind}{range}{unmeasured}")
}

/// Prints only the groups of suites that exceeded their time limit.
pub(super) fn print_exceeded_limits(page: &mut Page, report: &Report) {
    for group in report.iterations.iter().filter(|group| group.over > 0) {
        page.blank_line();
        print_exceeded_limit(page, group);
        page.wrapped(2, &describe_iteration_time(group, report.clock));
    }
}

fn print_exceeded_limit(page: &mut Page, group: &IterationReport) {
    let name = page.painter.paint(TextStyle::Bold, &plain(&group.name));
    let verdict = page.painter.paint(TextStyle::Bad, "total time limit exceeded");
    page.line(&format!("{name}: {verdict}"));
    let (exceeded, limit) = (count(group.over), duration(group.limit_s));
    let iterations = plural(group.ended.max(group.over), "iteration");
    let suites = group.suites.join(", ");
    page.wrapped(
        2,
        &format!(
            "running all tests of {suites} once took longer than the limit of {limit} in \
             {exceeded} of {iterations}"
        ),
    );
    let earliest: Vec<String> = group
        .earliest_over
        .iter()
        .map(|entry| {
            format!("iteration {}: {}", count(entry.iteration + 1), duration(entry.time_s))
        })
        .collect();
    let unlisted = group.over.saturating_sub(earliest.len() as u64);
    let more = if unlisted > 0 { format!(" and {} more", count(unlisted)) } else { String::new() };
    page.wrapped(2, &format!("{}{more}", earliest.join(", ")));
}
