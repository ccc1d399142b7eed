//! Records each repair as a hand-in in the ledger.

use grader_intake::member::Member;
use grader_intake::names;
use grader_intake::unpack::edits::{difference, hashes};
use grader_ledger::hand_in::{Assumptions, HandIn, Source};
use grader_ledger::ledger::Ledger;
use protocol::harmless;
use reports::class::HandedIn;

use super::store::{Repair, Repairs};
use crate::exit::Result;
use crate::plan::ClassPlan;
use crate::record::{REPAIRS, Recorder};
use crate::{terminal, upgrade};

impl Repairs {
    /// Records each repair in which a file was changed, in the account of its work.
    pub(crate) fn record(
        &mut self,
        members: &[Member],
        recorder: &Recorder,
        plan: &ClassPlan,
        ledger: &mut Ledger,
    ) -> Result<()> {
        let mut unused = Vec::new();
        for (name, repair) in self.each() {
            let changed =
                difference(&repair.files, &hashes(&recorder.out.join(REPAIRS).join(name)));
            let Some(account) = account_of(repair, members, ledger) else {
                unused.push((name.clone(), "no row is left for it"));
                continue;
            };
            repair.account.clone_from(&account);
            if changed.is_empty() {
                unused.push((name.clone(), "no file was changed"));
                continue;
            }
            let settles = repair.settles.iter().cloned().collect();
            let listed =
                || repair.rows.values().find_map(|cells| upgrade::listed_time(cells, plan));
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
                stated_time: repair.stated_time.or_else(listed),
                ..HandIn::default()
            };
            let mut reading = recorder.read(&account, &hand_in, &Assumptions::new(), ledger)?;
            // The instructor has looked at these files, and only has to say which package is meant.
            reading.doubts.retain(|doubt| {
                doubt.topic == reports::class::Topic::Upload && doubt.question().answers.len() > 1
            });
            hand_in.readings.push(reading);
            ledger.record(&account, hand_in);
        }
        for (name, why) in unused {
            if self.warned.insert(name.clone()) {
                terminal::warn(&format!(
                    "the repair in {} does not count: {why}",
                    self.folder(&name).display()
                ));
            }
        }
        Ok(())
    }
}

/// The account of a member to which `repair` belongs.
fn account_of(repair: &Repair, members: &[Member], ledger: &Ledger) -> Option<String> {
    let mut accounts = members.iter().flat_map(|member| &member.accounts);
    let is_of_row = |member: &&Member| repair.rows.keys().any(|row| names::is_in(row, &member.id));
    let has_work =
        |name: &&String| ledger.hand_ins([name]).any(|one| one.work().digest == repair.upload);
    let named = accounts.clone().find(|account| **account == repair.account);
    let of_row = || members.iter().find(is_of_row)?.accounts.first();
    // An answer may have given the row another id since version 1.2 noted it.
    named
        .or_else(of_row)
        .or_else(|| accounts.find(has_work).filter(|_| repair.account.is_empty()))
        .cloned()
}
