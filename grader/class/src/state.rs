//! State of each submission before anything is graded. A grade that was given is never lost because
//! a folder is not there, whether the wrong one was named or a copy failed.

use std::collections::BTreeSet;
use std::path::Path;

use reports::class::Status;

use super::Entry;
use super::Roster;
use super::grades::Grades;
use super::journal::{Done, Journal};
use super::recheck::is_doubtful;
use crate::build::manifest::Manifest;
use crate::exit::{Result, Stop};
use classroom::list::List;
use classroom::names;

/// State of a submission, according to the journal.
pub(crate) enum GradingState<'a> {
    /// It is graded as it is now.
    Graded(&'a Done),
    /// It was graded, and now there is no submission.
    Missing(&'a Done),
    /// It was graded, and other sources have been handed in since.
    Outdated(&'a Done),
    /// It was never graded, or has only a [doubtful zero](is_doubtful).
    Waiting,
}

impl<'a> GradingState<'a> {
    /// The state of `entry`. Where missing submissions are accepted, one that is not there is
    /// graded as such.
    pub(crate) fn of(entry: &Entry, grades: &'a Grades, accept_missing: bool) -> Self {
        match grades.get(&entry.id) {
            None => Self::Waiting,
            Some(done) if done.digest == entry.digest && is_doubtful(done) => Self::Waiting,
            Some(done) if done.digest == entry.digest => Self::Graded(done),
            Some(done)
                if entry.package.is_err()
                    && is_grade(done)
                    && !accept_missing
                    && !entry.is_reassigned =>
            {
                Self::Missing(done)
            }
            Some(done) => Self::Outdated(done),
        }
    }

    /// Whether it is to be graded.
    pub(crate) fn is_open(&self) -> bool {
        matches!(self, Self::Outdated(_) | Self::Waiting)
    }
}

/// The ids of those that were graded, and have handed in something else since.
pub(crate) fn outdated(entries: &[Entry], journal: &Journal) -> BTreeSet<String> {
    let is_outdated = |entry: &&Entry| {
        matches!(GradingState::of(entry, journal, true), GradingState::Outdated(_))
    };
    entries.iter().filter(is_outdated).map(|entry| entry.id.clone()).collect()
}

/// Whether something was handed in, which a missing folder must not undo.
pub(crate) fn is_grade(done: &Done) -> bool {
    done.row.status != Status::NoSubmission
}

/// Whether something is there that could be a submission, be it as it should be or not.
fn is_there(entry: &Entry) -> bool {
    let has_manifest = || entry.path.join(Manifest::FILE).symlink_metadata().is_ok();
    entry.package.is_ok() || entry.path.is_file() || has_manifest()
}

/// Of those that must be there, one in this many is; where fewer are, it is the wrong folder.
const ONE_IN: usize = 4;

/// Refuses a download without any submission, and a `list` that is hardly about the same students.
pub(crate) fn check_roster(roster: &Roster, list: Option<&List>, folder: &Path) -> Result<()> {
    let entries = &roster.entries;
    let found = entries.iter().filter(|entry| is_there(entry)).count();
    if let Some(list) = list.filter(|list| list.has_paths()) {
        let what = format!("of the submissions that {} names", list.file.display());
        return refuse_few(found, entries.len(), folder, &what);
    }
    let shown = folder.display();
    if let (0, Some(why)) = (found, entries.iter().find_map(|entry| entry.package.as_ref().err())) {
        return Err(Stop::usage(format!(
            "nobody in {shown} has a submission ({why}); name the platform's download as it came, \
             or add --accept-missing to give everybody 0 points"
        )));
    }
    let (uploads, unlisted) = (roster.download.uploads.len(), roster.unlisted.len());
    match list {
        Some(list) if uploads.saturating_sub(unlisted) * ONE_IN < uploads => {
            let remedy = roster.download.advice_on_names().unwrap_or_else(|| {
                "name a list with their ids, logins or addresses, or a column `path`".to_owned()
            });
            Err(Stop::usage(format!(
                "hardly any of those who handed in to {shown} are in {}; {remedy}, or add \
                 --accept-missing",
                list.file.display()
            )))
        }
        _ => Ok(()),
    }
}

/// Refuses a class in which hardly any of those that were graded before are found.
pub(crate) fn check_graded(roster: &Roster, journal: &Journal, folder: &Path) -> Result<()> {
    let graded: Vec<Done> = journal.all().cloned().collect();
    check_found(roster, &graded, journal.folder(), folder)
}

/// Refuses the class in `folder` if it has hardly any of the submissions that were graded into
/// `out`, which are `graded`.
pub(crate) fn check_found(
    roster: &Roster,
    graded: &[Done],
    out: &Path,
    folder: &Path,
) -> Result<()> {
    let there = roster.entries.iter().filter(|entry| is_there(entry));
    let there: names::Ids<'_> = there.map(|entry| entry.id.as_str()).collect();
    let graded: Vec<&Done> = graded.iter().filter(|done| is_grade(done)).collect();
    // An answer may have given an upload another id since, and so may another column of the list.
    let listed = roster.entries.iter().filter(|entry| is_there(entry));
    let cells: BTreeSet<&String> = listed.flat_map(|entry| entry.columns.values()).collect();
    let is_found =
        |id: &String| there.overlap(id) || roster.settled.contains(id) || cells.contains(id);
    let found = graded.iter().filter(|done| is_found(&done.row.id)).count();
    let out = out.display();
    refuse_few(found, graded.len(), folder, &format!("of the submissions graded into {out}"))
}

fn refuse_few(found: usize, of: usize, folder: &Path, what: &str) -> Result<()> {
    if of == 0 || (found > 0 && found * ONE_IN >= of) {
        return Ok(());
    }
    let few = if found == 0 { "none".to_owned() } else { format!("only {found} of {of}") };
    let folder = folder.display();
    Err(Stop::usage(format!(
        "{few} {what} is in {folder}; name the folder that holds them, or add --accept-missing \
         if the others handed in nothing"
    )))
}
