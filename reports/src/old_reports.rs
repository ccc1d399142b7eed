//! Converts the reports, part files and timelines of earlier releases to today's form. The
//! functions that read these files call this module, so no other code needs to know the old forms.
//!
//! An old file lacks some fields, whose values are recovered from the file's messages. The strings
//! in this module and in its submodules are therefore the messages of earlier releases. They must
//! not change when today's messages change.

mod failures;
mod notes;
mod warnings;

use protocol::{FailureKind, RunOutcome};

pub(crate) use self::notes::UNKNOWN_SUBJECT;
use crate::model::Report;
use crate::part::Plan;
use crate::timeline::Timeline;

const DISTURBED_PREFIX: &str = "the machine may have disturbed the run: ";

/// Converts a report that was read from a file, or that was merged from part files.
pub(crate) fn upgrade_report(report: &mut Report) {
    notes::add_subjects(report);
    failures::convert_report(report);
    if report.tool.version.starts_with("0.") || report.tool.version.starts_with("1.") {
        let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
        tests.flat_map(|test| &mut test.warnings).for_each(warnings::add_kind);
    }
}

/// Converts the plan of a part file. Before version 2.0, a plan could also list the suites of the
/// labs that the submission does not implement, although these suites were not selected.
pub(crate) fn upgrade_plan(mut plan: Plan) -> Plan {
    plan.suites.retain(|suite| plan.has_only_selected_suites || suite.implemented);
    Plan { has_only_selected_suites: true, ..plan }
}

/// Converts a run of a part file. Up to version 1.1, only the failure's message said that the
/// machine may have disturbed the run.
pub(crate) fn upgrade_run(run: &mut RunOutcome) {
    run.is_disturbed |= run.failure.as_ref().is_some_and(|failure| {
        failure.kind == FailureKind::Undetermined && failure.message.starts_with(DISTURBED_PREFIX)
    });
    failures::convert_run(run);
}

/// Converts a timeline. The first releases did not store the topics of log messages.
pub(crate) fn upgrade_timeline(timeline: &mut Timeline) {
    let events = &mut timeline.events;
    if events.topic.is_empty() {
        events.topic = vec![-1; events.len()];
    }
}

#[cfg(test)]
mod tests {
    use crate::part::Line;

    #[test]
    fn disturbed_run_in_an_old_part_file_is_recognized_by_its_message() {
        for (kind, is_disturbed) in [("undetermined", true), ("crash", false)] {
            let failure = format!(
                r#"{{"kind":"{kind}","message":"the machine may have disturbed the run: killed"}}"#
            );
            let run = r#""test":"a/b","iteration":0,"seed":1,"wall_s":0,"output":[],"replay":"""#;
            let line = format!(r#"{{"run":{{{run},"failure":{failure}}}}}"#);
            let parsed = Line::from_json(line.as_bytes());
            assert!(matches!(parsed, Ok(Line::Run(run)) if run.is_disturbed == is_disturbed));
        }
    }
}
