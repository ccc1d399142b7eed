//! Stored identifiers. **The strings in this module are no messages, and must never change.**
//!
//! Graded classes contain these strings as keys, as folder names or in hashes. See
//! `class_ledger::stored_keys`.

use class_ledger::stored_keys::name_list;
use reports::Report;
use reports::model::TestReport;

/// Part of the ID of the question about a submission that does not build or start.
pub(crate) const DOES_NOT_START: &str = "does not start";

/// Name of the setting in the journal that identifies the course's own tests.
pub(crate) const COURSE_TESTS_SETTING: &str = "the course's tests";

pub(crate) fn repair_folder(name: &str) -> String {
    format!("repair of {name}")
}

pub(crate) fn attempt_folder(account: &str, number: u64) -> String {
    format!("{account} attempt {number}")
}

/// Returns the text from which the ID of a question for the instructor is hashed, exactly as in
/// grader version 1.0. The question is about tests in `report` that failed with the simulated
/// clock, but were not seen to fail with the real clock. Returns `None` if there is no such test.
pub(crate) fn dispute(report: &Report) -> Option<String> {
    let list = |is_selected: fn(&TestReport) -> bool, label: &str| {
        let tests = report.tests().filter(|test| is_selected(test)).map(|test| test.id.as_str());
        Some(format!("{label}: {}", name_list(&tests.collect::<Vec<_>>())?))
    };
    let lists = [
        list(TestReport::is_disputed, "disputed, since only the simulated runs fail"),
        list(TestReport::is_unconfirmed, "not confirmed on the real clock, for lack of a run"),
    ];
    let lists = lists.into_iter().flatten().reduce(|first, second| format!("{first}; {second}"))?;
    let key = format!("Some failures are {lists}: which clock counts?");
    Some(protocol::harmless::line(&protocol::cut(&key)))
}
