//! Selects the files and the package within one hand-in, by resolving the doubts that its reader
//! has stored.

use super::candidate::Candidate;
use super::row::RowContext;
use super::scenario::{OrNeeds, Scenario};
use crate::doubt::Role;
use crate::grade::Need;
use crate::hand_in::{Assumptions, Reading, Work};
use crate::penalty::When;

/// The result of reading a submission's files, and the package in them that is graded. Both depend
/// on the answers that the scenario assumes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Read<'a> {
    pub(super) reading: &'a Reading,
    pub(super) work: &'a Work,
}

impl<'a> Scenario<'_, 'a> {
    /// Determines which files and which package of `candidate` are graded in this scenario.
    pub(super) fn read(&mut self, candidate: &Candidate<'a>) -> OrNeeds<Read<'a>> {
        let hand_in = candidate.hand_in;
        let mut reading = &hand_in.readings[0];
        while let Some(assumptions) = self.next_assumptions(reading, candidate.when) {
            match hand_in.reading(&assumptions) {
                Some(next) => reading = next,
                None if hand_in.is_present => {
                    return Err(vec![Need::Reading { hand_in: candidate.id(), assumptions }]);
                }
                // The upload is no longer in the download, so it cannot be read in another way.
                None => {
                    self.suppose_untested(candidate.when);
                    break;
                }
            }
        }
        Ok(Read { reading, work: self.choose_work(reading) })
    }

    /// Goes through the uncertainties about which files to use, and records each as a possible
    /// question. Stops at the first one for which this scenario selects other files than `reading`
    /// used. Returns the assumptions for reading those other files, or `None` if `reading` applies.
    fn next_assumptions(&mut self, reading: &Reading, when: When) -> Option<Assumptions> {
        for doubt in &reading.doubts {
            if reading.assumptions.contains_key(&doubt.id) {
                continue;
            }
            let Some(index) = self.raise(doubt.clone()) else { continue };
            let answer = &doubt.choices[index].answer;
            if answer.is_empty() {
                self.suppose_untested(when);
            } else {
                let mut assumptions = reading.assumptions.clone();
                assumptions.insert(doubt.id.clone(), answer.clone());
                return Some(assumptions);
            }
        }
        None
    }

    /// Returns the package in `reading` that is graded in this scenario. The default is the first
    /// package. If the summary has a separate row for each package, the default is the package of
    /// the current row.
    pub(super) fn choose_work(&mut self, reading: &'a Reading) -> &'a Work {
        let of_row =
            reading.works.iter().position(|work| work.folder.as_deref() == self.row.folder);
        let provisional = of_row.filter(|_| reading.has_row_each).unwrap_or(0);
        let Some(mut doubt) = reading.which_work.as_deref().cloned() else {
            return &reading.works[provisional];
        };
        doubt.choices[provisional].role = Role::Provisional;
        let chosen = self.raise(doubt).and_then(|index| reading.works.get(index));
        chosen.unwrap_or(&reading.works[provisional])
    }

    /// Returns whether the instructor has chosen one of the packages in `reading`.
    fn is_work_chosen(&self, reading: &Reading) -> bool {
        let answer = reading.which_work.as_ref().and_then(|doubt| self.answered_choice(doubt));
        answer.is_some_and(|index| index < reading.works.len())
    }
}

/// Returns the package folders that become part of the student's row IDs. The result is empty in
/// the usual case, in which the student has one row that is named after the student.
pub(super) fn row_folders<'a>(row: &RowContext<'a>) -> Vec<&'a str> {
    let mut scenario = Scenario::new(row, &[]);
    let own_account = row.student.accounts.first();
    let Some(upload) = own_account.and_then(|account| row.current_upload(account)) else {
        return Vec::new();
    };
    let is_overruled = row.chosen_hand_in().is_some_and(|chosen| !chosen.is(&upload))
        || row.ledger.ignores(upload.account, upload.hand_in);
    if is_overruled
        || upload.hand_in.readings.iter().all(|reading| reading.works[0].folder.is_none())
    {
        return Vec::new();
    }
    let Ok(Read { reading, work }) = scenario.read(&upload) else { return Vec::new() };
    let works = if reading.has_row_each && !scenario.is_work_chosen(reading) {
        &reading.works[..]
    } else {
        std::slice::from_ref(work)
    };
    works.iter().filter_map(|work| work.folder.as_deref()).collect()
}
