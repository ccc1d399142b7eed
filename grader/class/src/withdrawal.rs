//! Withdraws results that must not stand. Each withdrawal is written to the journal, so whatever
//! ends this call, the next one runs the work again.

use reports::class::{Status, Topic};
use reports::units::plural;

use crate::choice::Choice;
use crate::class::{DecidedClass, record_result};
use crate::examiner::Examiner;
use crate::exit::Result;
use crate::journal::{Done, Journal};
use crate::signals::Interrupt;
use crate::terminal;

/// Withdraws the results that `--again` names, those without a verdict, and the zeros of earlier
/// versions that the machine has caused.
pub(crate) fn withdraw_results(
    class: &mut DecidedClass,
    choice: &Choice,
    examiner: &dyn Examiner,
    interrupt: &Interrupt,
    journal: &mut Journal,
) -> Result<()> {
    let is_closed = journal.other_grader().is_some();
    let length = journal.length();
    let mut zeros = 0;
    let DecidedClass { plan, books, recorder, policy, decision, .. } = &mut *class;
    let ledger = &mut books.ledger;
    for grade in decision.grades.iter().filter(|grade| choice.has(grade)) {
        let Some(counted) = grade.package() else { continue };
        let result = |account| {
            Some((account, journal.grades.result(account, &counted.work.digest)?.clone()))
        };
        let mut accounts = policy.students[grade.student].accounts.iter().map(String::as_str);
        let Some((account, done)) = accounts.find_map(result) else { continue };

        let is_undetermined = grade.questions.iter().any(|one| one.topic == Topic::Undetermined);
        if choice.again.contains(&grade.row) || (is_undetermined && !is_closed) {
            ledger.account_mut(account).results.clear();
            let row = journal.grades.get(&grade.row).filter(|row| row.is_same_result(&done));
            journal.add(Done { digest: String::new(), ..row.unwrap_or(&done).clone() })?;
            continue;
        }

        // Up to version 1.1, servers could fail by a link or by the name of an interpreter.
        let may_be_wrong =
            done.is_doubtful() || (is_closed && done.row.status == Status::DoesNotBuild);
        let read =
            || recorder.package(ledger, &counted.hand_in, &counted.assumptions, &done.digest);
        let source = may_be_wrong.then(read).and_then(Result::ok);
        let Some(source) = source.filter(|source| done.is_doubtful() || source.servers().is_some())
        else {
            continue;
        };
        let is_verified = match examiner.start(&source, &plan.tests) {
            _ if interrupt.signal().is_some() => break,
            Ok(()) => false,
            Err(stop) if done.is_verified || stop.defect().is_some() => true,
            Err(stop) => {
                terminal::warn(&format!(
                    "the zero that an earlier version gave {} does not count: {}",
                    grade.row, stop.message
                ));
                continue;
            }
        };
        zeros += u64::from(!is_verified);
        if is_verified != done.is_verified {
            let done = Done { is_verified, ..done };
            ledger.account_mut(account).results.remove(&done.digest);
            record_result(ledger, &done);
            journal.add(done)?;
        }
    }
    if zeros > 0 {
        terminal::warn(&format!(
            "withdrawn: {} that an earlier version gave to work that builds and starts now",
            plural(zeros, "zero")
        ));
    }
    if journal.length() == length { Ok(()) } else { class.decide_again() }
}
