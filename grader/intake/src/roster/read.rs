//! Reads a download, and finds the students of a list in it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use handin::time::Calendar;
use reports::class::Topic;

use super::enrolment::Roster;
use super::{by_names, by_paths};
use crate::answers::{Answers, doubt};
use crate::download::{Download, Hints};
use crate::list::List;
use crate::member::Member;
use crate::package::finder::Finder;
use crate::platforms::pattern::NamePattern;
use crate::unpack::content;
use crate::unpack::workspace::Workspace;
use crate::{Error, Result, lookup, platform};

/// The folder for what is unpacked, in that of the class's reports.
pub const UNPACKED: &str = "submissions";

/// All that is needed to read a [`Roster`].
#[derive(Debug)]
pub struct RosterReader<'a, F> {
    /// The download, as it was named.
    pub path: &'a Path,
    /// The folder of the class's reports, canonical if it exists.
    pub out: &'a Path,
    /// The course's files and folders, canonical, which may lie among the submissions.
    pub own: &'a [PathBuf],
    pub finder: &'a F,
    pub workspace: &'a Workspace,
    /// The course's pattern for the names of files, if it has one.
    pub pattern: Option<&'a NamePattern>,
    pub calendar: &'a Calendar,
    pub answers: &'a Answers,
}

impl<F: Finder> RosterReader<'_, F> {
    /// Reads the download, and finds those on the `list` in it.
    pub fn read(&self, list: Option<&List>) -> Result<Roster> {
        let ids = |list: &List| list.table.rows.iter().filter_map(|row| list.id(row)).collect();
        let users = list.map(ids).unwrap_or_default();
        let of_list = platform::Hints { users, table: list.map(|list| &list.table) };
        let hints =
            Hints { own: self.own, pattern: self.pattern, calendar: self.calendar, list: of_list };
        let download = Download::read(self.path, self.workspace, self.finder, &hints)?;
        let mut class = match list {
            Some(list) if list.has_paths() => by_paths::with_list(&download, list, self.answers)?,
            _ => {
                self.check(&download)?;
                match list {
                    Some(list) => by_names::with_list(&download.uploads, list, self.answers),
                    None => by_names::without_list(&download.uploads, self.answers),
                }
            }
        };
        if class.members.is_empty() {
            let why = "expected a platform's download, or a folder or an archive for each student";
            let shown = self.path.display();
            return Err(Error::input(format!("there are no submissions in {shown}: {why}")));
        }
        class.tell_apart();
        for member in &mut class.members {
            let unpacked = member.accounts.first().map(|account| self.workspace.part(account));
            member.places.extend(unpacked.map(|workspace| workspace.path().to_owned()));
        }
        self.ask_about_loose_files(&download, &mut class.members);
        let student = |at: &usize| class.members[*at].id.clone();
        Ok(Roster {
            list: list.map(|list| list.stored(class.lines.iter().map(student))),
            members: class.members,
            inboxes: class.inboxes,
            matched_by: class.matched_by,
            unlisted: class.unlisted,
            download,
        })
    }

    /// Asks about each student without an upload who is named in a file that was passed over.
    fn ask_about_loose_files(&self, download: &Download, members: &mut [Member]) {
        for file in &download.loose {
            let stem = file.rsplit_once('.').map_or(&**file, |(stem, _)| stem);
            let words = stem.split(['_', '-', ' ', '.']).chain([stem]).map(lookup::key);
            let keys: BTreeSet<String> = words.collect();
            let letters = lookup::letters(stem);
            for member in members.iter_mut().filter(|member| member.accounts.is_empty()) {
                let is_within = |alias: &String| alias.len() > 3 && letters.contains(alias);
                let has_word = keys.iter().any(|key| key.len() > 2 && member.aliases.contains(key));
                if has_word || member.aliases.iter().any(is_within) {
                    let text = format!(
                        "Nothing was handed in but `{file}`, which is no archive or source file by \
                         its name: is it worth nothing?"
                    );
                    let asked =
                        doubt(Topic::Upload, &[&member.id, file], &text, "let the score stand");
                    let content = content::of(&download.folder.join(file));
                    let asked = self.answers.resting_on(asked, &[&content]);
                    self.answers.settle(asked, &mut member.questions);
                }
            }
        }
    }

    /// Refuses a folder that cannot hold a class.
    fn check(&self, download: &Download) -> Result<()> {
        let folder = &*download.folder;
        // A platform puts the single Go files of all students into one folder.
        let has_platform = download.uploads.iter().any(|it| it.handed_in.platform.is_some());
        let is_archive = self.path.is_file();
        let shown = if is_archive { self.path.display() } else { folder.display() };
        if self.finder.is_submission(folder) && !has_platform {
            let why = "name the folder that holds the class, or use `grader run -S`";
            return Err(Error::input(format!("{shown} is a submission itself; {why}")));
        }
        if self.out == folder {
            let why =
                "the reports would end up among the submissions; name another folder with --out";
            return Err(Error::input(format!("{shown} holds the class: {why}")));
        }
        Ok(())
    }
}
