//! The facts and remarks about a whole session. The header of a page contains only the remarks that
//! explain the verdict or the score, so that the first failure is visible without scrolling.

use protocol::Clock;

use super::head::Remark;
use crate::model::{IterationReport, Report};
use crate::plain_text::sanitize_line;
use crate::remarks::{Note, Subject};
use crate::sandbox::Sandbox;
use crate::score;
use crate::terminal::iterations::describe_iteration_time;
use crate::terminal::run_statistics;
use crate::units::{clocks, count, duration, plural};

pub(super) fn score_fact(report: &Report) -> Option<(&'static str, String)> {
    score::explain_points(report).into_iter().next().map(|points| ("score", points))
}

/// Returns the settings and paths of the session, each with its name.
pub(super) fn facts(report: &Report) -> Vec<(&'static str, String)> {
    let present_suites = report.suites.iter().filter(|suite| !suite.is_absent());
    let clocks =
        clocks(present_suites.map(|suite| suite.clock.unwrap_or(report.clock)), report.clock);
    let mut facts = vec![("seed", report.seed.to_string()), ("clock", clocks.to_owned())];
    facts.extend(report.policy.map(|policy| ("policy", policy.to_string())));
    facts.push(("started", report.started.to_string()));
    facts.push(("runs", run_statistics(report)));
    facts.extend(report.submission.path.as_ref().map(|path| ("submission", sanitize_line(path))));
    facts.extend(report.logs.as_ref().map(|logs| ("logs", sanitize_line(logs))));
    facts
}

/// Returns the remarks that explain the verdict or the score.
pub(super) fn verdict_remarks(report: &Report) -> Vec<Remark> {
    let mut remarks = Vec::new();
    if report.interrupted {
        remarks.push(Remark::new(true, "Stopped early: some planned runs were not completed."));
    }
    let over_limit = report.iterations.iter().filter(|group| group.over > 0);
    remarks.extend(over_limit.filter_map(|group| time_limit_remark(group, report.clock)));
    let denied = report.denied_session_warnings().into_iter();
    remarks.extend(denied.map(|warning| Remark::new(true, &warning.text)));
    remarks
        .extend(score::explain_points(report).iter().skip(1).map(|text| Remark::new(false, text)));
    remarks
}

/// Returns the notes on how the tests were run.
pub(super) fn notes(report: &Report) -> Vec<Remark> {
    let within_limit = report.iterations.iter().filter(|group| group.over == 0);
    let mut notes: Vec<_> =
        within_limit.filter_map(|group| time_limit_remark(group, report.clock)).collect();
    let mut add = |is_bad, text: String| notes.push(Remark::new(is_bad, &text));
    if let Some(sandbox) = &report.sandbox {
        // A remark below already reports that the servers shared a process.
        let isolation = sandbox.isolation.filter(|_| sandbox.shared_process().is_none());
        add(!sandbox.is_whole(), Sandbox { isolation, ..sandbox.clone() }.words());
    }
    let warned_tests = report.tests().filter(|test| !test.warnings.is_empty()).count();
    if warned_tests > 0 {
        add(
            false,
            format!(
                "{} produced warnings. A warning fails a test only if warnings are denied.",
                plural(warned_tests as u64, "test")
            ),
        );
    }
    // The page shows a denied warning above these notes.
    let is_denied = |note: &Note| report.denies_warnings && note.subject == Subject::Warning;
    report.remarks().filter(|note| !is_denied(note)).for_each(|note| add(false, note.text));
    notes
}

fn time_limit_remark(group: &IterationReport, clock: Clock) -> Option<Remark> {
    let (name, limit) = (&group.name, duration(group.limit_s));
    if group.over == 0 {
        group.iteration_s?;
        let time = describe_iteration_time(group, clock);
        return Some(Remark::new(false, &format!("{name}: {time}. The time limit is {limit}")));
    }
    let iterations = plural(group.ended.max(group.over), "iteration");
    let (over, suites) = (count(group.over), group.suites.join(", "));
    let text = format!(
        "{name}: running all tests of {suites} once took longer than the limit of {limit} in \
         {over} of {iterations}"
    );
    Some(Remark::new(true, &text))
}
