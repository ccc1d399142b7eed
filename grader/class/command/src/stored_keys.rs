//! Stored identifiers. **The strings in this module are no messages, and must never change.**
//!
//! Graded classes contain these strings as keys, as folder names or in hashes. See
//! `class_ledger::stored_keys`.

use class_ledger::stored_keys::name_list;
use reports::Report;
use reports::model::TestReport;

/// Part of the ID of the question about a submission that does not build or start.
pub(crate) const DOES_NOT_START: &str = "does not start";

/// Takes the place of the folder in the key of a commit that an earlier version graded.
pub(crate) const AS_GRADED: &str = "as graded";

/// The key of the course's tests among the settings in the journal.
pub(crate) const COURSE_TESTS_SETTING: &str = "the course's tests";

pub(crate) fn repair_folder(name: &str) -> String {
    format!("repair of {name}")
}

pub(crate) fn attempt_folder(account: &str, number: u64) -> String {
    format!("{account} attempt {number}")
}

/// Returns the string that version 1.0 hashed for the question about the disputed tests of
/// `report`. Returns `None` if there is no such question.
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
