//! Records each repair (a submission edited by the instructor) as a `HandIn` in the ledger.

use class_import_export::member::Member;
use class_import_export::names;
use class_import_export::unpack::edits::{difference, hashes};
use class_ledger::hand_in::{Assumptions, HandIn, Source};
use class_ledger::ledger::Ledger;
use protocol::harmless;
use reports::class::HandedIn;

use super::store::{Repair, Repairs};
use crate::exit::Result;
use crate::plan::ClassPlan;
use crate::record::{REPAIRS_FOLDER, Recorder};
use crate::{old_classes, terminal};

impl Repairs {
    /// Records each repair (a submission edited by the instructor) that has a changed file. The
    /// ledger stores the repair under the same account as the original submission. Prints a warning
    /// for each repair that is not used.
    pub(crate) fn record(
        &mut self,
        members: &[Member],
        recorder: &Recorder,
        plan: &ClassPlan,
        ledger: &mut Ledger,
    ) -> Result<()> {
        let mut unused = Vec::new();
        for (name, repair) in self.repairs_mut() {
            let changed = difference(
                &repair.files,
                &hashes(&recorder.out_folder.join(REPAIRS_FOLDER).join(name)),
            );
            let Some(account) = account_of(repair, members, ledger) else {
                unused.push((
                    name.clone(),
                    "the repair belongs to no student who is still in the class",
                ));
                continue;
            };
            repair.account.clone_from(&account);
            if changed.is_empty() {
                unused.push((name.clone(), "none of the repair's files has been edited"));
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
            reading.doubts.retain(|doubt| {
                doubt.topic == reports::class::Topic::Upload && doubt.question().answers.len() > 1
            });
            hand_in.readings.push(reading);
            ledger.record(&account, hand_in);
        }
        for (name, reason) in unused {
            if self.warned_names.insert(name.clone()) {
                terminal::warn(&format!(
                    "the repair in `{}` is not graded, because {reason}",
                    self.folder(&name).display()
                ));
            }
        }
        Ok(())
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
