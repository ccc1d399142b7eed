//! Adds the current download to the ledger's list of downloads.

use std::collections::BTreeMap;

use class_import_export::list::group_name;
use class_import_export::member::Member;
use class_ledger::ledger::Ledger;
use jiff::Timestamp;
use protocol::harmless;

use crate::plan::ClassPlan;
use crate::terminal;

/// Adds the list of earlier downloads and the student teams to a `ledger` from grader version 1.3,
/// which did not record them. Call this function before recording the current download.
pub(crate) fn upgrade_ledger(plan: &ClassPlan, ledger: &mut Ledger) {
    if !ledger.downloads.is_empty() {
        return;
    }
    ledger.reconstruct_downloads();
    let mut groups = BTreeMap::new();
    for row in plan.summary.iter().flat_map(|class| &class.submissions) {
        let student = row.id.split('/').next().unwrap_or_default();
        groups.extend(group_name(&row.columns).map(|group| (student, group)));
    }
    ledger.reconstruct_teams(&groups);
}

/// Records the current download. Warns if it seems to belong to another assignment, so that the
/// instructor can stop the command before the tests run.
pub(crate) fn add_current(plan: &ClassPlan, members: &[Member], ledger: &mut Ledger) {
    let teams: Vec<&[String]> = members.iter().map(|member| &member.accounts[..]).collect();
    let path = crate::files::absolute(&plan.download);
    let file_name = harmless::line(&path.file_name().unwrap_or_default().to_string_lossy());
    if ledger.add_download(&file_name, Timestamp::now(), &teams) {
        terminal::warn(&format!(
            "nearly all students have different work in `{}` than in the earlier downloads. No \
             grade is final until you confirm that the downloads belong to the same assignment",
            plan.download.display()
        ));
    }
}
