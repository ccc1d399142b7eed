//! Converts a class that an earlier version of the grader stored. The other modules call these
//! functions when they read the class, and otherwise work only with the current format.
//!
//! | module | versions | what is converted |
//! | --- | --- | --- |
//! | [`journal`] | 1.0 and later | the first format of the journal, and the IDs of rows |
//! | [`digests`] | up to 1.1 | the hashes that identify submissions |
//! | [`answers`] | 1.1 | answers to questions that are no longer asked |
//! | [`rows`] | up to 1.2 | rows that have no record in a ledger |
//! | [`ledger`] | 1.3 | a ledger without downloads and teams |
//! | [`copies`] | 1.3 | the stored copies of submissions |
//! | [`earlier_labs`] | up to 1.3.0 | the links to the earlier labs of a term |
//! | [`reports`] | up to 1.5 | the error details in a text report |
//!
//! The former IDs of questions are not converted here. An ID is a hash of the question's facts, and
//! a hash cannot be inverted. So only the code that asks a question can compute the ID under which
//! an earlier version stored the answer (`Doubt::with_former_id` and `Answers::add_former_id`). The
//! answer is then stored again under the current ID.

mod answers;
pub(crate) mod copies;
mod digests;
pub(crate) mod earlier_labs;
mod journal;
mod ledger;
mod reports;
mod rows;

pub(crate) use self::reports::details_from_report;
use crate::class::{Decider, LoadedClass};
use crate::exit::Result;
use crate::journal::RecordedGrades;
pub(crate) use answers::former_branch_answer;
pub(crate) use copies::{convert_and_save, old_hash, parse_old_manifest};
pub(crate) use digests::OldDigests;
pub(crate) use ledger::convert_ledger;
use rows::Conversion;
pub(crate) use rows::{listed_time, remember_maxima};

/// Converts the journal's `grades` to the current format, and gives the students of `class` the IDs
/// that their rows have in `grades`.
pub(crate) fn convert_journal(class: &mut LoadedClass, grades: &mut RecordedGrades) -> Result<()> {
    let LoadedClass { state, recorder, roster, .. } = class;
    journal::convert_version_1_rows(grades, &recorder.out_folder)?;
    journal::restore_former_ids(roster, recorder, &state.ledger, grades);
    Ok(())
}

/// Adds the rows that version 1.2 or earlier graded to the ledger, and converts the answers of
/// version 1.1. Call this function before the grades are computed.
///
/// Each of the two steps first computes provisional grades, which are then discarded. The rows need
/// the students' teams, and the commits that are read for these grades. The answers need the
/// questions that the converted rows raise.
pub(crate) fn convert_rows(decider: &mut Decider<'_>, grades: &mut RecordedGrades) -> Result<()> {
    if !rows::has_old_rows(grades) {
        return Ok(());
    }
    let (policy, _) = decider.update_and_decide(grades)?;
    let LoadedClass { plan, state, recorder, roster, .. } = &mut decider.class;
    let is_from_version_1_1 = recorder.old_digests.is_from_version_1_1();
    Conversion { plan, members: &roster.members, policy: &policy, recorder, state }
        .convert(grades)?;
    if is_from_version_1_1 {
        let (_, decision) = decider.update_and_decide(grades)?;
        let LoadedClass { plan, state, .. } = &mut decider.class;
        answers::convert_shared_answers(plan, &decision, state);
    }
    Ok(())
}
