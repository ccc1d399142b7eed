//! Reads a download (the folder or archive with the uploads of a class), and matches the uploads
//! with the students on the student list.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use class_late_work::time::Calendar;
use reports::class::Topic;

use super::enrolment::Roster;
use super::{by_names, by_paths};
use crate::answers::{Answers, confirmation};
use crate::download::{Download, DownloadHints};
use crate::list::List;
use crate::member::Member;
use crate::package::finder::Finder;
use crate::platforms::pattern::NamePattern;
use crate::unpack::content;
use crate::unpack::workspace::Workspace;
use crate::{Error, Result, lookup, platform};

/// Name of the folder into which uploads are unpacked. The folder is in the output folder of the
/// class.
pub const UNPACKED: &str = "submissions";

/// The paths and settings that are needed to read a [`Roster`].
#[derive(Debug)]
pub struct RosterReader<'a, F> {
    /// The path of the download, as the user specified it.
    pub path: &'a Path,
    /// The output folder of the class. The path is canonical if the folder exists.
    pub out_folder: &'a Path,
    /// The canonical paths of the course's files and folders, which may be located among the
    /// submissions.
    pub course_paths: &'a [PathBuf],
    pub finder: &'a F,
    pub workspace: &'a Workspace,
    /// The file name pattern that the course configured, if any.
    pub pattern: Option<&'a NamePattern>,
    pub calendar: &'a Calendar,
    pub answers: &'a Answers,
}

impl<F: Finder> RosterReader<'_, F> {
    /// Reads the download and matches its uploads with the students on `list`.
    pub fn read(&self, list: Option<&List>) -> Result<Roster> {
        let ids = |list: &List| list.table.rows.iter().filter_map(|row| list.id(row)).collect();
        let user_ids = list.map_or_default(ids);
        let list_hints = platform::ListHints { user_ids, table: list.map(|list| &list.table) };
        let hints = DownloadHints {
            course_paths: self.course_paths,
            pattern: self.pattern,
            calendar: self.calendar,
            list: list_hints,
        };
        let download = Download::read(self.path, self.workspace, self.finder, &hints)?;
        let mut class = match list {
            Some(list) if list.has_paths() => {
                by_paths::enrol_with_list(&download, list, self.answers)?
            }
            _ => {
                self.check_folder(&download)?;
                match list {
                    Some(list) => by_names::enrol_with_list(&download.uploads, list, self.answers),
                    None => by_names::enrol_without_list(&download.uploads, self.answers),
                }
            }
        };
        if class.members.is_empty() {
            let advice = "Pass a course platform's download, or a folder that contains one folder \
                          or archive for each student";
            let path = self.path.display();
            return Err(Error::input(format!("there are no submissions in `{path}`. {advice}")));
        }
        class.disambiguate_ids();
        for member in &mut class.members {
            let unpacked = member.accounts.first().map(|account| self.workspace.part(account));
            member.upload_paths.extend(unpacked.map(|workspace| workspace.path().to_owned()));
        }
        self.ask_about_skipped_files(&download, &mut class.members);
        let student = |index: &usize| class.members[*index].id.clone();
        Ok(Roster {
            list: list.map(|list| list.to_stored(class.member_indices.iter().map(student))),
            members: class.members,
            inboxes: class.inboxes,
            unlisted: class.unlisted,
            download,
        })
    }

    /// Looks for students who have no upload, but whose name or ID occurs in the name of a skipped
    /// file. Adds a question for the instructor about each such student.
    fn ask_about_skipped_files(&self, download: &Download, members: &mut [Member]) {
        for file in &download.skipped_files {
            let stem = file.rsplit_once('.').map_or(&**file, |(stem, _)| stem);
            let words = stem.split(['_', '-', ' ', '.']).chain([stem]).map(lookup::key);
            let keys: BTreeSet<String> = words.collect();
            let letters = lookup::letters_key(stem);
            for member in members.iter_mut().filter(|member| member.accounts.is_empty()) {
                let is_within = |alias: &String| alias.len() > 3 && letters.contains(alias);
                let has_word = keys.iter().any(|key| key.len() > 2 && member.aliases.contains(key));
                if has_word || member.aliases.iter().any(is_within) {
                    let text = format!(
                        "No submission was found for this student. The file `{file}` matches the \
                         student's name or ID, but was skipped because it does not look like an \
                         upload. Should this upload get 0 points?"
                    );
                    let question = confirmation(
                        Topic::Upload,
                        &[&member.id, file],
                        &text,
                        "keep-score",
                        "keep the current score",
                    );
                    let content = content::hash(&download.folder.join(file));
                    let question = self.answers.extend_id(question, &[&content]);
                    self.answers.choice_or_add_to_open(question, &mut member.questions);
                }
            }
        }
    }

    /// Returns an error if the folder with the class's uploads is itself a single submission, or is
    /// also the output folder.
    fn check_folder(&self, download: &Download) -> Result<()> {
        let folder = &*download.folder;
        // A download from a platform such as Canvas may look like one submission. If each student
        // uploads a single Go file, the platform puts all these files into one folder.
        let has_platform =
            download.uploads.iter().any(|upload| upload.handed_in.platform.is_some());
        let is_archive = self.path.is_file();
        let path = if is_archive { self.path.display() } else { folder.display() };
        if self.finder.is_submission(folder) && !has_platform {
            let advice = "Pass the folder that contains all students' uploads, or test this one \
                          submission with `grader run -S`";
            return Err(Error::input(format!(
                "`{path}` is a single submission, not a whole class. {advice}"
            )));
        }
        if self.out_folder == folder {
            let advice =
                "The reports would be mixed with the uploads. Choose a different folder with --out";
            return Err(Error::input(format!(
                "the output folder `{path}` is also the folder with the students' uploads. {advice}"
            )));
        }
        Ok(())
    }
}
