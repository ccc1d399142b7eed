//! Adds the current download to the ledger's list of downloads.

use class_import_export::member::Member;
use class_ledger::ledger::Ledger;
use jiff::Timestamp;
use protocol::harmless;

use crate::plan::ClassPlan;
use crate::terminal;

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
