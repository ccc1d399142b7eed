//! New points for what was graded before. The journal has what the runs amount to and the reports
//! have the rest, so nothing is run.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cut;

use super::Entry;
use super::journal::{Done, Journal};
use super::upgrade;
use super::writer::ReportWriter;
use crate::exit::Result;
use crate::terminal;

/// Gives each submission in the journal the points that the settings say now, and writes its
/// reports anew. Those that are `outdated` have been handed in again, and what the list says of the
/// later submission is not true of the one that was graded: `of_earlier` is for them. Returns how
/// many changed.
pub(crate) fn all(
    writer: &ReportWriter<'_>,
    of_earlier: &ReportWriter<'_>,
    outdated: &BTreeSet<String>,
    entries: &[Entry],
    journal: &mut Journal,
) -> Result<u64> {
    let writer = |done: &Done| if outdated.contains(&done.row.id) { of_earlier } else { writer };
    let entries: BTreeMap<&str, &Entry> =
        entries.iter().map(|entry| (entry.id.as_str(), entry)).collect();
    let as_listed = |done: &Done| {
        let mut done = done.clone();
        if let Some(entry) = entries.get(done.row.id.as_str()) {
            done.row.name.clone_from(&entry.name);
            if !outdated.contains(&entry.id) {
                entry.describe(&mut done.row);
            }
        }
        done
    };
    let stale = |done: &Done| !writer(done).is_current(done);
    let stale: Vec<Done> = journal.all().map(as_listed).filter(stale).collect();
    let (mut many, mut less_late) = (0, Vec::new());
    for mut done in stale.into_iter().filter(upgrade::can_be_rescored) {
        let (score, days) = (done.row.score, done.row.days_late);
        writer(&done).print_again(&mut done)?;
        if done.row.days_late < days && done.row.score.points > score.points {
            less_late.push(done.row.id.clone());
        }
        // Another grader's hash of the settings differs even if the settings do not.
        many += u64::from(journal.other_grader().is_none() || done.row.score != score);
        journal.add(done)?;
    }
    if !less_late.is_empty() {
        let ids = cut(&less_late.join(", "));
        terminal::warn(&format!("a new time or deadline lowers the late penalty of {ids}"));
    }
    Ok(many)
}

/// Writes anew the reports on those of `entries` that are graded, where they are not current.
pub(crate) fn graded(
    writer: &ReportWriter<'_>,
    entries: &[Entry],
    journal: &mut Journal,
) -> Result<()> {
    for entry in entries {
        let done = journal.get(&entry.id).filter(|done| done.digest == entry.digest);
        let stale = done.filter(|done| !writer.is_current(done) && upgrade::can_be_rescored(done));
        if let Some(mut done) = stale.cloned() {
            writer.print_again(&mut done)?;
            journal.add(done)?;
        }
    }
    Ok(())
}
