//! Withdraws test results that must not be used. Each withdrawal is written to the journal, so the
//! next invocation tests the submission again even if this invocation is interrupted.

use std::time::Duration;

use reports::class::{Status, Topic};
use reports::units::plural;

use crate::class::{DecidedClass, record_result};
use crate::examiner::Examiner;
use crate::exit::Result;
use crate::journal::{Journal, JournalEntry};
use crate::selection::RowSelection;
use crate::signals::Interrupt;
use crate::terminal;

/// Discards stored test results, so that the submissions are tested again. A result is discarded in
/// four cases:
/// - The instructor requested a new test with `--again`.
/// - A failure may not be the submission's fault, for example because a test ended without a
///   verdict. The instructor has not yet answered the question about this failure.
/// - The submission ran out of time, and `time_limit` is higher than the limit that it had.
/// - An earlier version of the grader gave 0 points, but the submission now builds and starts.
pub(crate) fn withdraw_results(
    class: &mut DecidedClass,
    selection: &RowSelection,
    examiner: &dyn Examiner,
    interrupt: &Interrupt,
    time_limit: Duration,
    journal: &mut Journal,
) -> Result<()> {
    let is_other_version = journal.other_grader().is_some();
    let initial_length = journal.length();
    let mut withdrawn_zeros = 0;
    let DecidedClass { plan, state, recorder, policy, decision, .. } = &mut *class;
    let ledger = &mut state.ledger;
    for grade in decision.grades.iter().filter(|grade| selection.includes(grade)) {
        let Some(counted) = grade.package() else { continue };
        let result = |account| {
            Some((account, journal.grades.result(account, &counted.work.digest)?.clone()))
        };
        let mut accounts = policy.students[grade.student].all_accounts().map(String::as_str);
        let Some((account, entry)) = accounts.find_map(result) else { continue };

        let is_undetermined =
            grade.questions.iter().any(|question| question.topic == Topic::Undetermined);
        let has_more_time = entry.exceeded_limit_s.is_some_and(|old| old < time_limit.as_secs());
        let may_finish_now = (is_undetermined || has_more_time) && !is_other_version;
        if selection.retest_ids.contains(&grade.row) || may_finish_now {
            ledger.account_mut(account).results.clear();
            let row = journal.grades.get(&grade.row).filter(|row| row.is_same_result(&entry));
            journal.add(JournalEntry { digest: String::new(), ..row.unwrap_or(&entry).clone() })?;
            continue;
        }

        // If another version of the grader could not build the submission, try again. The failure
        // may have been the grader's fault: versions up to 1.1 could not handle some symlinks and
        // some names of interpreters.
        let may_be_wrong = entry.is_unverified_zero()
            || (is_other_version && entry.row.status == Status::DoesNotBuild);
        let read =
            || recorder.load_package(ledger, &counted.hand_in, &counted.assumptions, &entry.digest);
        let source = may_be_wrong.then(read).and_then(Result::ok);
        let Some(source) =
            source.filter(|source| entry.is_unverified_zero() || source.servers().is_some())
        else {
            continue;
        };
        let is_verified = match examiner.try_start(&source, &plan.tests) {
            _ if interrupt.signal().is_some() => break,
            Ok(()) => false,
            Err(stop) if entry.is_verified || stop.defect().is_some() => true,
            Err(stop) => {
                terminal::warn(&format!(
                    "an earlier version of `grader` gave submission `{}` 0 points. That grade is \
                     not used, because the submission could not be checked again: {}",
                    grade.row, stop.message
                ));
                continue;
            }
        };
        withdrawn_zeros += u64::from(!is_verified);
        if is_verified != entry.is_verified {
            let entry = JournalEntry { is_verified, ..entry };
            ledger.account_mut(account).results.remove(&entry.digest);
            record_result(ledger, &entry);
            journal.add(entry)?;
        }
    }
    if withdrawn_zeros > 0 {
        terminal::warn(&format!(
            "discarded {} of 0 points from an earlier version of `grader`. That version could not \
             build or start the code, but this version can",
            plural(withdrawn_zeros, "grade")
        ));
    }
    if journal.length() == initial_length { Ok(()) } else { class.decide_again() }
}
