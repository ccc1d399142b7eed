//! Suggests a next step to the user, if the report of a session does not show one.

use std::ffi::OsStr;
use std::path::Path;

use protocol::{Catalogue, FailureKind, SuiteKind};
use reports::model::Report;
use reports::replay;

/// Suggests the first missing code, if the runs of `report` have failed only at missing code. The
/// tests are in the order in which a student implements the lab.
pub(super) fn suggest_missing_code(report: &Report) -> Option<String> {
    let mut failures = report.tests().flat_map(|test| &test.failures);
    let is_unfinished = failures.clone().all(|failure| failure.kind == FailureKind::NotImplemented);
    let location = failures.find_map(|failure| failure.location.as_ref())?;
    is_unfinished.then(|| {
        format!("next: implement the missing code at {location}, then run this command again\n")
    })
}

/// Suggests `grader explore` for a Go implementation of Raft, if all tests have passed and the
/// session included no exploration. `folder` is the submission's path for the `-S` flag.
///
/// The course's tests miss many bugs, so this suggestion is printed even if the output is not a
/// terminal.
pub(super) fn suggest_go_exploration(
    report: &Report,
    catalogue: &Catalogue,
    folder: &Path,
) -> Option<String> {
    catalogue.explorers.as_ref()?.first()?;
    let explore_suite = catalogue.suites.iter().find(|suite| suite.kind == SuiteKind::Explores)?;
    let is_explored = report.suites.iter().any(|suite| suite.id == explore_suite.id);
    let has_raft = report.tests().any(|test| !test.properties.is_empty());
    let current_dir = std::env::current_dir().unwrap_or_default();
    let folder = folder.trim_prefix(current_dir).as_os_str();
    let folder_args = ["-S".as_ref(), folder].into_iter().filter(|_| !folder.is_empty());
    let command =
        replay::line(["grader", "explore"].map(OsStr::new).into_iter().chain(folder_args));
    (has_raft && !is_explored && report.totals.pass == report.totals.tests).then(|| {
        format!(
            "next: run `{command}` to test your code with random faults that these tests do not \
             cover\n"
        )
    })
}
