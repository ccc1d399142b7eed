//! Zeros that an earlier version recorded without a [trial](crate::build::trial) of the machine.
//!
//! Such a zero is no grade until the submission has failed again on a machine that works. That
//! takes a build but no run, so it is also done in a class that was begun with another toolkit.

use protocol::Isolation;
use reports::class::Status;
use reports::units::plural;

use super::Entry;
use super::journal::{Done, Journal};
use super::plan::ClassPlan;
use crate::build::Needs;
use crate::exit::Result;
use crate::grading::Grading;
use crate::terminal;
use crate::workers::environment::Environment;

/// Whether the machine may have caused this zero: no test was run, and no trial was made.
pub(crate) fn is_doubtful(done: &Done) -> bool {
    let row = &done.row;
    let is_cut = matches!(row.status, Status::DoesNotBuild | Status::NoTests | Status::OutOfTime);
    !done.is_verified && is_cut && row.runs == 0 && row.score.points <= 0.0
}

/// Whether a broken machine may have failed the whole class. Then it has no grade to keep.
pub(super) fn is_all_doubtful<'a>(all: impl Iterator<Item = &'a Done>) -> bool {
    let mut handed_in = all.filter(|done| done.row.status != Status::NoSubmission).peekable();
    handed_in.peek().is_some() && handed_in.all(is_doubtful)
}

/// Builds each of `entries` that has a doubtful zero, and confirms the zero if it fails by its own
/// fault. The others are left without a row, to be graded.
pub(crate) fn all(
    entries: &[&Entry],
    plan: &ClassPlan,
    environment: &Environment<'_>,
    journal: &mut Journal,
) -> Result<()> {
    let mut withdrawn = 0;
    for entry in entries {
        // Up to version 1.1, servers could fail by a link or by the name of an interpreter.
        let is_of_servers = |done: &Done| {
            journal.other_grader().is_some()
                && done.row.status == Status::DoesNotBuild
                && entry.package.as_ref().is_ok_and(|source| source.servers().is_some())
        };
        let is_meant = |done: &&Done| {
            done.digest == entry.digest && (is_doubtful(done) || is_of_servers(done))
        };
        let (Ok(source), Some(done)) = (&entry.package, journal.get(&entry.id).filter(is_meant))
        else {
            continue;
        };
        let built = environment.build(source, Needs::all(Isolation::Full)).and_then(|harness| {
            Grading::new(&plan.tests, source, &harness, environment.base).map(drop)
        });
        match built {
            _ if environment.interrupt.signal().is_some() => break,
            Ok(()) if done.is_verified => {
                withdrawn += 1;
                journal.add(Done { is_verified: false, ..done.clone() })?;
            }
            Ok(()) => withdrawn += 1,
            Err(_) if done.is_verified => {}
            Err(stop) if stop.defect().is_some() => {
                journal.add(Done { is_verified: true, ..done.clone() })?;
            }
            Err(stop) => terminal::warn(&format!(
                "the zero that an earlier version gave {} does not count: {}",
                entry.id, stop.message
            )),
        }
    }
    if withdrawn > 0 {
        terminal::warn(&format!(
            "withdrawn: {} that an earlier version gave to work that builds and starts now",
            plural(withdrawn, "zero")
        ));
    }
    Ok(())
}
