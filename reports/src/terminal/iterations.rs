//! How long the iterations took of suites that have a limit as a whole.

use protocol::Clock;

use super::Page;
use super::text::{TextStyle, plain};
use crate::model::{IterationReport, Report};
use crate::units::{Scaled, count, duration, plural};

/// A line for each group of suites that is within its limit, more for one that is not.
pub(super) fn section(page: &mut Page, report: &Report) {
    let timed = |all: &&IterationReport| all.over > 0 || all.iteration_s.is_some();
    for all in report.iterations.iter().filter(timed) {
        page.blank();
        let took = took(all, report.clock);
        if all.over == 0 {
            let limit = duration(all.limit_s);
            page.wrapped(0, &format!("{}: {took}; the limit is {limit}", all.name));
        } else {
            over(page, all);
            page.wrapped(2, &took);
        }
    }
}

/// `one iteration of part1, part2 takes 45.2 s of simulated time (43.1–48.8)`; nothing of what was
/// not measured.
pub(crate) fn took(all: &IterationReport, clock: Clock) -> String {
    let Some(spread) = all.iteration_s else { return String::new() };
    let kind = if clock == Clock::Sim { " of simulated time" } else { "" };
    let unmeasured = match all.unmeasured {
        0 => String::new(),
        some => format!(" ({} could not be measured)", plural(some, "iteration")),
    };
    let times = Scaled::durations(spread);
    let range = if times.is_constant() { String::new() } else { format!(" ({})", times.range()) };
    let (suites, takes) = (all.suites.join(", "), times.middle());
    format!("one iteration of {suites} takes {takes}{kind}{range}{unmeasured}")
}

/// The groups of suites that are over their limit.
pub(super) fn over_limit(page: &mut Page, report: &Report) {
    for all in report.iterations.iter().filter(|all| all.over > 0) {
        page.blank();
        over(page, all);
        page.wrapped(2, &took(all, report.clock));
    }
}

fn over(page: &mut Page, all: &IterationReport) {
    let name = page.painter.paint(TextStyle::Bold, &plain(&all.name));
    let verdict = page.painter.paint(TextStyle::Bad, "over its time limit");
    page.line(&format!("{name}: {verdict}"));
    let (over, limit) = (count(all.over), duration(all.limit_s));
    let iterations = plural(all.ended.max(all.over), "iteration");
    let suites = all.suites.join(", ");
    page.wrapped(
        2,
        &format!("{over} of {iterations} of {suites} took longer than the {limit} allowed"),
    );
    let earliest: Vec<String> = all
        .earliest_over
        .iter()
        .map(|over| format!("iteration {}: {}", count(over.iteration + 1), duration(over.time_s)))
        .collect();
    let unlisted = all.over.saturating_sub(earliest.len() as u64);
    let more = if unlisted > 0 { format!(" and {} more", count(unlisted)) } else { String::new() };
    page.wrapped(2, &format!("{}{more}", earliest.join(", ")));
}
