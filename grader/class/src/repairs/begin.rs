//! The ways in which a repair begins: with `--repair`, as a folder that the instructor has made,
//! or as an edit of an unpacked folder.
//!
//! An edit in `OUT/submissions` becomes a repair in the next call. If it cannot, for example
//! because the student has a repair already, it is moved to `OUT/edits` and is not graded. A change
//! to clutter is not an edit.

use std::path::{Path, PathBuf};

use backend::work::{File, Files, LeftOut, Rules};
use grader_core::plan::submission::Source as Package;
use grader_intake::member::Member;
use grader_intake::unpack::edits::{Edit, hashes};
use grader_intake::unpack::workspace::UploadPlace;
use grader_ledger::decide::Decision;
use grader_ledger::grade::{Counted, Grade};
use grader_ledger::ledger::Ledger;
use protocol::harmless;
use reports::remarks;

use super::store::{Repair, Repairs};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, folder_name};
use crate::journal::Grades;
use crate::record::Recorder;
use crate::terminal::{self, Screen};
use crate::{copies, naming};

/// The rows of a class, for which repairs can begin.
pub(crate) struct Rows<'a> {
    pub(crate) members: &'a [Member],
    pub(crate) decision: &'a Decision,
    pub(crate) ledger: &'a Ledger,
    pub(crate) recorder: &'a Recorder,
    pub(crate) grades: &'a Grades,
}

/// The work that counts for a row.
struct Original<'a> {
    grade: &'a Grade,
    member: &'a Member,
    counted: &'a Counted,
    /// Its package, unless it has none.
    package: Option<Package>,
}

impl<'a> Rows<'a> {
    /// The work of the row of `grade`, if anything was handed in.
    fn original(&self, grade: &'a Grade) -> Option<Original<'a>> {
        let counted = grade.counted.as_deref().filter(|counted| !counted.work.digest.is_empty())?;
        let Counted { hand_in, assumptions, work, .. } = counted;
        let package = self.recorder.package(self.ledger, hand_in, assumptions, &work.digest).ok();
        Some(Original { grade, member: &self.members[grade.student], counted, package })
    }

    /// The files of `original`, or all files of its upload if none of them could be opened.
    fn files(&self, original: &Original<'_>) -> Files {
        if let Some(package) = &original.package {
            return copies::files_of(package, Rules::default());
        } else if original.top().is_dir() {
            return Files::read(original.top(), Rules::default());
        }
        let inbox = self.recorder.inboxes.get(&original.counted.hand_in.account);
        let mut files = Files::default();
        for part in inbox.into_iter().flat_map(|inbox| &inbox.upload.parts) {
            let name = PathBuf::from(part.path.file_name().unwrap_or_default());
            match files::bytes(&part.path, Rules::default().bytes, Links::Refused) {
                Ok(bytes) => drop(files.taken.insert(name, File::new(bytes))),
                Err(why) => drop(files.left_out.insert(name, LeftOut::Unreadable(why))),
            }
        }
        files
    }

    /// The record of a repair of `original`, whose files before any edit are in `folder`.
    fn repair(&self, original: &Original<'_>, folder: &Path) -> Repair {
        let Counted { hand_in, work, handed_in, .. } = original.counted;
        let known = self.ledger.hand_in(hand_in);
        let readings = known.into_iter().flat_map(|hand_in| &hand_in.readings);
        let of_files =
            readings.flat_map(|reading| reading.doubts.iter().chain(reading.which_work.as_deref()));
        let of_branches = original.grade.doubts.iter().filter(|doubt| doubt.branches.is_some());
        let mut files = hashes(folder);
        // An upload that could not be opened is a file without a name.
        files.remove("");
        Repair {
            rows: [(original.grade.row.clone(), [].into())].into(),
            upload: work.digest.clone(),
            account: hand_in.account.clone(),
            stated_time: known.and_then(|hand_in| hand_in.stated_time),
            handed_in: handed_in.clone(),
            files,
            settles: of_files.chain(of_branches).map(|doubt| doubt.id.clone()).collect(),
        }
    }
}

impl Original<'_> {
    /// The folder with all its files.
    fn top(&self) -> &Path {
        self.package.as_ref().map_or(self.counted.work.path.as_ref(), copies::top)
    }
}

impl UploadPlace for Original<'_> {
    fn folder(&self) -> &Path {
        self.counted.work.path.as_ref()
    }

    fn has_file(&self, key: &str) -> bool {
        self.member.aliases.contains(key)
    }
}

impl Repairs {
    /// The folder and the record of the repair that the team of `member` has, if it has one.
    fn of_team(&self, member: &Member) -> Option<(PathBuf, &Repair)> {
        let mut all =
            self.present().filter_map(|(name, repair)| Some((self.folder(&name), repair?)));
        all.find(|(_, repair)| member.accounts.contains(&repair.account))
    }

    /// Copies the work of the rows that `names` name, and says what to do next.
    pub(crate) fn begin_named(&mut self, names: &[String], rows: &Rows<'_>) -> Result<()> {
        let grades = &rows.decision.grades;
        let ids = naming::named("--repair", names, &naming::rows(grades, rows.members))?;
        for grade in grades.iter().filter(|grade| ids.contains(&grade.row)) {
            let id = &grade.row;
            let original = rows.original(grade).ok_or_else(|| {
                Stop::usage(format!(
                    "--repair: {id} has no upload; add the files to the download, or give `points` \
                     in the exceptions"
                ))
            })?;
            let Counted { handed_in, work, .. } = original.counted;
            let line = match self.of_team(original.member) {
                Some((folder, repair))
                    if handed_in.repaired.is_empty() && repair.upload != work.digest =>
                {
                    return Err(Stop::usage(format!(
                        "--repair: {} is a repair of earlier work of {id}; delete it or move it \
                         away to repair the new work",
                        folder.display()
                    )));
                }
                Some((folder, _)) => format!("{id} has a repair already, in {}", folder.display()),
                None => {
                    let folder = self.write(&folder_name(id), &rows.files(&original))?;
                    self.insert(folder_name(id), rows.repair(&original, &folder));
                    self.keep(rows.ledger)?;
                    format!("the work of {id} was copied to {}", folder.display())
                }
            };
            Screen::Stdout.print(&format!("{line}\n"))?;
        }
        Screen::Stdout.print(
            "Edit the files there, and run this command again without --repair.\n\
             To withdraw a repair, delete its folder.\n",
        )
    }

    /// Makes a repair of each folder that the instructor has made and named after a row, and of
    /// each edit in the unpacked work of a row. Returns whether there is a new repair.
    pub(crate) fn begin_unasked(&mut self, rows: &Rows<'_>) -> Result<bool> {
        let mut has_new = false;
        let made = self.present().filter(|(_, repair)| repair.is_none());
        for name in made.map(|(name, _)| name).collect::<Vec<_>>() {
            let grade = rows.decision.grades.iter().find(|grade| folder_name(&grade.row) == name);
            if let Some(original) = grade.and_then(|grade| rows.original(grade)) {
                self.insert(name, rows.repair(&original, original.top()));
                has_new = true;
            } else {
                terminal::warn(&format!(
                    "{} is not used, since no upload has that id; begin a repair with --repair ID",
                    self.folder(&name).display()
                ));
            }
        }
        let edits = rows.recorder.workspace.open_edits()?;
        let grades = rows.decision.grades.iter().filter(|_| !edits.is_empty());
        let originals: Vec<Original<'_>> =
            grades.filter_map(|grade| rows.original(grade)).collect();
        for edit in edits {
            has_new |= self.take_edit(edit, &originals, rows)?;
        }
        Ok(has_new)
    }

    /// Makes a repair of each part of `edit` that is in the work of a row without one. The rest is
    /// kept, and named. Returns whether there is a new repair.
    fn take_edit(
        &mut self,
        mut edit: Edit,
        originals: &[Original<'_>],
        rows: &Rows<'_>,
    ) -> Result<bool> {
        let mut left = edit.changed.clone();
        let mut has_new = false;
        for original in originals {
            let (files, repair, taken) = if let Some(inside) = edited(original, &edit, rows.grades)
            {
                let taken = edit.changed.iter().filter(|path| Path::new(path).starts_with(&inside));
                let files = Files::read(&edit.kept.join(&inside), Rules::default());
                (files, repair_of(original, &edit, &inside, rows), taken.collect())
            } else if let Some((files, taken)) = laid_over(original, &edit, rows) {
                (files, rows.repair(original, original.top()), taken)
            } else {
                continue;
            };
            let id = &original.grade.row;
            if self.folder(&folder_name(id)).exists() || self.of_team(original.member).is_some() {
                continue;
            }
            let folder = self.write(&folder_name(id), &files)?;
            self.insert(folder_name(id), repair);
            self.keep(rows.ledger)?;
            has_new = true;
            left.retain(|path| !taken.contains(&path));
            terminal::warn(&format!(
                "the unpacked work of {id} was edited; that is now a repair, so edit it in {}",
                folder.display()
            ));
        }
        if let Some(paths) = remarks::listed(&left.iter().map(String::as_str).collect::<Vec<_>>()) {
            terminal::warn(&format!(
                "the edit of {} in {} does not count, and is kept in {}; a repair belongs in the \
                 folder that --repair ID names",
                harmless::line(&paths),
                edit.folder.display(),
                edit.kept.display()
            ));
        }
        edit.changed = left;
        edit.close();
        Ok(has_new)
    }
}

/// The folder within `edit` that has the work `original`, if that was changed. It is where the work
/// lies today, or else where it lay when it was graded.
fn edited(original: &Original<'_>, edit: &Edit, grades: &Grades) -> Option<PathBuf> {
    let depth =
        original.folder().strip_prefix(original.top()).map_or(0, |path| path.iter().count());
    let graded = grades.get(&original.grade.row).map(|done| Path::new(&done.row.path));
    let tops = [Some(original.top()), graded.and_then(|path| path.ancestors().nth(depth))];
    let mut inside = tops.into_iter().filter_map(|top| top?.strip_prefix(&edit.folder).ok());
    let is_changed = |inside: &&Path| {
        edit.kept.join(inside).is_dir()
            && edit.changed.iter().any(|path| Path::new(path).starts_with(inside))
    };
    inside.find(is_changed).map(Path::to_owned)
}

/// The package of `original` with those changes of `edit` that are in single files which were laid
/// over the starter, and the paths of these files; none if there are none.
fn laid_over<'a>(
    original: &Original<'_>,
    edit: &'a Edit,
    rows: &Rows<'_>,
) -> Option<(Files, Vec<&'a String>)> {
    let is_own =
        |path: &&String| edit.is_of_upload(path.as_ref(), original, &rows.recorder.workspace);
    let mut taken: Vec<&String> = edit.changed.iter().filter(is_own).collect();
    taken.first()?;
    let mut files = Files::read(original.top(), Rules::default());
    let read = |file: PathBuf| files::bytes(&file, Rules::default().bytes, Links::Refused).ok();
    taken.retain(|path| {
        let both = read(edit.folder.join(path)).zip(read(edit.kept.join(path)));
        let Some((before, edited)) = both else { return false };
        // The file may have got another name in the package.
        let mut copies = files.taken.values_mut().filter(|file| file.bytes == before);
        let only = copies.next().filter(|_| copies.next().is_none());
        only.map(|file| file.bytes = edited).is_some()
    });
    (!taken.is_empty()).then_some((files, taken))
}

/// The record for the part `inside` of `edit`. Unless that is known to have begun as the work
/// `original`, it rests on no work, so that the instructor is asked.
fn repair_of(original: &Original<'_>, edit: &Edit, inside: &Path, rows: &Rows<'_>) -> Repair {
    let mut repair = rows.repair(original, original.top());
    let done = rows.grades.get(&original.grade.row);
    if edit.began_as(inside, original.top())
        || done.is_some_and(|done| done.digest == repair.upload)
    {
        return repair;
    }
    repair.upload.clear();
    repair.files = hashes(&edit.kept.join(inside));
    let changed = edit.changed.iter().filter_map(|path| Path::new(path).strip_prefix(inside).ok());
    repair.files.extend(changed.map(|path| (path.to_string_lossy().into_owned(), String::new())));
    if let Some(done) = done {
        repair.handed_in.clone_from(&done.row.handed_in);
        let account = repair.account.clone();
        let mut graded =
            rows.ledger.hand_ins([account]).filter(|one| one.work().digest == done.digest);
        repair.stated_time = graded.find_map(|hand_in| hand_in.stated_time);
    }
    repair
}
