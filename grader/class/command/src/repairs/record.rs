//! Records each repair (a submission edited by the instructor) as a `HandIn` in the ledger.

use class_import_export::member::Member;
use class_import_export::names;
use class_import_export::unpack::edits::{difference, hashes};
use class_ledger::doubt::Doubt;
use class_ledger::hand_in::{Assumptions, HandIn, Source};
use class_ledger::ledger::Ledger;
use protocol::harmless;
use reports::class::{HandedIn, Topic};

use super::store::{Repair, Repairs};
use crate::exit::Result;
use crate::old_classes;
use crate::plan::ClassPlan;
use crate::record::{REPAIRS_FOLDER, Recorder};

impl Repairs {
    /// Records each repair (a submission edited by the instructor) that has a changed file. The
    /// ledger stores the repair under the same account as the original submission. Returns the
    /// account and the folder name of each repair that has no changed file.
    pub(crate) fn record(
        &mut self,
        members: &[Member],
        recorder: &Recorder,
        plan: &ClassPlan,
        ledger: &mut Ledger,
    ) -> Result<Vec<(String, String)>> {
        let mut unedited = Vec::new();
        for (name, repair) in self.repairs_mut() {
            let folder = recorder.out_folder.join(REPAIRS_FOLDER).join(name);
            let changed = difference(&repair.files, &hashes(&folder));
            let Some(account) = account_of(repair, members, ledger) else { continue };
            repair.account.clone_from(&account);
            if changed.is_empty() {
                unedited.push((account, name.clone()));
                continue;
            }
            let settles = repair.settles.iter().cloned().collect();
            let listed_time =
                || repair.rows.values().find_map(|cells| old_classes::listed_time(cells, plan));
            let mut hand_in = HandIn {
                source: Source::Repair {
                    name: name.clone(),
                    original: repair.upload.clone(),
                    settles,
                },
                handed_in: HandedIn {
                    repaired: changed.iter().map(|path| harmless::line(path)).collect(),
                    notes: Vec::new(),
                    ..repair.handed_in.clone()
                },
                stated_time: repair.stated_time.or_else(listed_time),
                ..HandIn::default()
            };
            let mut reading =
                recorder.read_hand_in(&account, &hand_in, &Assumptions::new(), ledger)?;
            // Keep only the review questions that ask which package to grade, because the
            // instructor has already reviewed the files of a repair.
            reading
                .doubts
                .retain(|doubt| doubt.topic == Topic::Upload && doubt.question().answers.len() > 1);
            hand_in.readings.push(reading);
            ledger.record(&account, hand_in);
        }
        Ok(unedited)
    }

    /// Returns the question about the repair `name`, in which no file has been edited. The
    /// instructor may have forgotten to save the fix, or may have edited another copy.
    pub(crate) fn unedited_doubt(&self, name: &str) -> Doubt {
        let text = format!(
            "You have started a repair in `{}`, but no file in that folder has been edited. Should \
             the upload be graded without a repair? If not, edit the files.",
            self.folder(name).display()
        );
        Doubt::new(Topic::Upload, &["unedited repair", name], &text)
            .with_accept("no-repair", "yes, grade the original upload")
    }
}

/// Returns the ledger account to which `repair` belongs, or `None` if it belongs to none of
/// `members`.
fn account_of(repair: &Repair, members: &[Member], ledger: &Ledger) -> Option<String> {
    let mut accounts = members.iter().flat_map(|member| &member.accounts);
    let is_of_row = |member: &&Member| repair.rows.keys().any(|row| names::is_in(row, &member.id));
    let has_work = |name: &&String| {
        ledger.hand_ins([name]).any(|hand_in| hand_in.work().digest == repair.upload)
    };
    let recorded_account = accounts.clone().find(|account| **account == repair.account);
    let row_account = || members.iter().find(is_of_row)?.accounts.first();
    // As a last resort, search by the digest of the original submission. A repair from version 1.2
    // refers to the student by the ID of a result row. An answer from the instructor may have
    // changed that ID since then.
    recorded_account
        .or_else(row_account)
        .or_else(|| accounts.find(has_work).filter(|_| repair.account.is_empty()))
        .cloned()
}
