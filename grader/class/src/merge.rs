//! Grades that are taken over: from other machines, and from a partner in a group.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use confine::files::Links;
use confine::walk;
use reports::Report;

use super::folders::ReportFolders;
use super::journal::{Done, Journal, Terms, graded};
use super::plan::ClassPlan;
use super::state::{self, GradingState, is_grade};
use super::upgrade;
use super::writer::{JSON, ReportWriter};
use super::{Entry, Roster};
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::terminal;
use classroom::entry::reports_of;

/// The results of one other machine.
pub(crate) struct OtherResults {
    /// The folder of its reports.
    folder: PathBuf,
    done: Vec<Done>,
}

impl OtherResults {
    /// Reads what was graded into `folder`. Unless a seed was given, `terms` get the one from
    /// there.
    ///
    /// # Errors
    /// When nothing was, or on other terms.
    pub(crate) fn read(folder: &Path, terms: &mut Terms, seed_given: bool) -> Result<Self> {
        Ok(Self { folder: folder.to_owned(), done: graded(folder, terms, seed_given)? })
    }

    /// Takes over whoever was graded there and has no submission any more: a journal keeps those.
    ///
    /// # Errors
    /// When hardly any of those who were graded there are in the class, or reports cannot be
    /// copied.
    pub(crate) fn keep_gone(
        &self,
        roster: &Roster,
        plan: &ClassPlan,
        folders: &ReportFolders,
        journal: &mut Journal,
    ) -> Result<()> {
        if plan.accept_missing {
            return Ok(());
        }
        state::check_found(roster, &self.done, &self.folder, &plan.intake.path)?;
        let there = roster.entries.iter().filter(|entry| entry.package.is_ok());
        let there: BTreeSet<&str> = there.map(|entry| entry.id.as_str()).collect();
        for done in self.done.iter().filter(|done| is_grade(done)) {
            if !there.contains(&*done.row.id) && journal.get(&done.row.id).is_none() {
                self.copy_reports(folders, &done.row.id)?;
                journal.add(done.clone())?;
            }
        }
        Ok(())
    }

    /// Takes over each of `entries` that was graded there as it is now, and not here.
    ///
    /// # Errors
    /// When reports cannot be copied.
    pub(crate) fn take_over(
        mut self,
        entries: &[Entry],
        writer: &ReportWriter<'_>,
        journal: &mut Journal,
    ) -> Result<()> {
        let entries: BTreeMap<&str, &Entry> =
            entries.iter().map(|entry| (entry.id.as_str(), entry)).collect();
        for done in &mut self.done {
            if let Some(entry) = entries.get(&*done.row.id) {
                upgrade::renew_digest(done, entry);
            }
        }
        for done in &self.done {
            let id = &done.row.id;
            let entry = entries.get(&**id).filter(|entry| entry.digest == done.digest);
            let Some(entry) = entry.filter(|one| GradingState::of(one, journal, false).is_open())
            else {
                continue;
            };
            let report = self.folder.join(reports_of(id)).join(JSON);
            if done.row.status.has_report()
                && let Err(why) = Report::read(&report)
            {
                terminal::warn(&format!("{id} is graded anew: {why}"));
                continue;
            }
            if done.is_exception && !writer.rules.adjustment(id, &entry.handed_in).is_exception {
                let shard = self.folder.display();
                let remedy = "name the file with --exceptions in this call, too";
                terminal::warn(&format!(
                    "the exception for {id} in {shard} does not count; {remedy}"
                ));
            }
            self.copy_reports(writer.folders, id)?;
            let mut done = done.clone();
            if entry.later.is_empty() {
                done.row.path = entry.blank(0.0).path;
            }
            entry.describe(&mut done.row);
            writer.print_again(&mut done)?;
            journal.add(done)?;
        }
        Ok(())
    }

    fn copy_reports(&self, to: &ReportFolders, id: &str) -> Result<()> {
        copy_reports(&self.folder.join(reports_of(id)), to, id)
    }
}

/// Gives each of `entries` that is still to be graded the runs of a partner who is. So a group has
/// one result, on the real clock, too.
pub(crate) fn share_with_partners(
    entries: &[Entry],
    writer: &ReportWriter<'_>,
    journal: &mut Journal,
) -> Result<()> {
    let graded = |entry| match GradingState::of(entry, journal, false) {
        GradingState::Graded(done) => Some((Entry::work(entry)?, done.row.id.clone())),
        _ => None,
    };
    let graded: BTreeMap<_, String> = entries.iter().filter_map(graded).collect();
    for entry in entries {
        let is_open = GradingState::of(entry, journal, false).is_open();
        let partner = entry.work().filter(|_| is_open).and_then(|work| graded.get(&work));
        let Some(mut done) = partner.and_then(|id| journal.get(id)).cloned() else { continue };
        let folders = writer.folders;
        copy_reports(&folders.folder().join(reports_of(&done.row.id)), folders, &entry.id)?;
        done.row.id.clone_from(&entry.id);
        done.row.reports = reports_of(&entry.id);
        entry.describe(&mut done.row);
        writer.print_again(&mut done)?;
        journal.add(done)?;
    }
    Ok(())
}

/// Makes the reports in the folder `from` those on the submission `id`.
fn copy_reports(from: &Path, to: &ReportFolders, id: &str) -> Result<()> {
    try_copy_reports(from, to, id).map_err(|error| {
        let from = from.display();
        Stop::new(WRITE_FAILED, format!("cannot copy the reports on {id} from {from}: {error}"))
    })
}

fn try_copy_reports(from: &Path, to: &ReportFolders, id: &str) -> io::Result<()> {
    let logs = to.logs(id);
    to.clear(id).map_err(|stop| io::Error::other(stop.message))?;
    copy_files(from, logs.parent().unwrap_or(&logs))?;
    copy_files(&from.join("logs"), &logs)?;
    let report = to.file(id, JSON);
    if let Ok(mut found) = Report::read(&report) {
        found.move_logs(&logs);
        fs::write(report, reports::json::render(&found))?;
    }
    Ok(())
}

/// Copies the files in `from`, if it is there, but no folders.
fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(to)?;
    for entry in walk::list(from, Links::Refused) {
        let entry = entry?;
        if entry.kind.is_file() {
            fs::copy(entry.path, to.join(entry.relative))?;
        }
    }
    Ok(())
}
