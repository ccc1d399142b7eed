//! Creates repairs, which are the instructor's edited copies of submissions. A repair starts from
//! `--repair`, from a folder that the instructor created, or from an edit of an unpacked folder.
//!
//! An edit in `OUT/submissions` becomes a repair in the next invocation. If that is not possible,
//! for example because the student already has a repair, the edit is moved to `OUT/edits` and is
//! not graded. Changes to ignored files (`handin::clutter`) are not treated as edits.

use std::path::{Path, PathBuf};

use class_import_export::member::Member;
use class_import_export::unpack::edits::{Edit, hashes};
use class_ledger::decide::Decision;
use class_ledger::grade::{Counted, Grade};
use class_ledger::ledger::Ledger;
use grader_base::work::{File, Files, LeftOut, Rules};
use grader_core::plan::submission::Source as Package;
use protocol::harmless;
use reports::remarks;

use super::store::{Repair, Repairs};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, folder_name};
use crate::journal::RecordedGrades;
use crate::record::Recorder;
use crate::terminal::{self, Screen};
use crate::{copies, row_lookup, snapshot};

/// The class data that is needed to create a repair (the instructor's edited copy of a submission)
/// for any student.
pub(crate) struct RepairContext<'a> {
    pub(crate) members: &'a [Member],
    pub(crate) decision: &'a Decision,
    pub(crate) ledger: &'a Ledger,
    pub(crate) recorder: &'a Recorder,
    pub(crate) grades: &'a RecordedGrades,
}

/// The submission that is currently graded for a student, and that a new repair would copy.
struct OriginalWork<'a> {
    grade: &'a Grade,
    member: &'a Member,
    counted: &'a Counted,
    /// The package of the submission. `None` if no package could be loaded.
    package: Option<Package>,
    /// The reason why the submission's stored copy cannot be used, if that copy is needed.
    copy_error: Option<Stop>,
}

impl<'a> RepairContext<'a> {
    /// Returns the submission that `grade` is based on, or `None` if the student submitted nothing.
    fn original_work(&self, grade: &'a Grade) -> Option<OriginalWork<'a>> {
        let counted = grade.counted.as_deref().filter(|counted| !counted.work.digest.is_empty())?;
        let Counted { hand_in, assumptions, work, .. } = counted;
        let package = self.recorder.load_package(self.ledger, hand_in, assumptions, &work.digest);
        let copy_error = package.as_ref().err().filter(|_| work.copy.is_some()).cloned();
        let member = &self.members[grade.student];
        Some(OriginalWork { grade, member, counted, package: package.ok(), copy_error })
    }

    /// Reads the files of the submission `original`. If its upload could not be unpacked, returns
    /// the uploaded files themselves.
    fn read_files(&self, original: &OriginalWork<'_>) -> Files {
        if let Some(package) = &original.package {
            return copies::read_source_files(package, Rules::default());
        } else if original.root().is_dir() {
            return Files::read(original.root(), Rules::default());
        }
        let inbox = self.recorder.inboxes.get(&original.counted.hand_in.account);
        let mut files = Files::default();
        for part in inbox.into_iter().flat_map(|inbox| &inbox.upload.parts) {
            let name = PathBuf::from(part.path.file_name().unwrap_or_default());
            match files::bytes(&part.path, Rules::default().bytes, Links::Refused) {
                Ok(bytes) => drop(files.taken.insert(name, File::new(bytes))),
                Err(reason) => drop(files.left_out.insert(name, LeftOut::Unreadable(reason))),
            }
        }
        files
    }

    /// Creates the metadata for a repair of `original`. `folder` must contain the files before any
    /// edit.
    fn new_repair(&self, original: &OriginalWork<'_>, folder: &Path) -> Repair {
        let Counted { hand_in, work, handed_in, .. } = original.counted;
        let recorded_hand_in = self.ledger.hand_in(hand_in);
        let readings = recorded_hand_in.into_iter().flat_map(|hand_in| &hand_in.readings);
        let file_doubts =
            readings.flat_map(|reading| reading.doubts.iter().chain(reading.which_work.as_deref()));
        let branch_doubts =
            original.grade.doubts.iter().filter(|doubt| doubt.branch_answer.is_some());
        let mut files = hashes(folder);
        // Remove the entry with an empty path, which `hashes` returns for an upload that could not
        // be unpacked.
        files.remove("");
        Repair {
            rows: [(original.grade.row.clone(), [].into())].into(),
            upload: work.digest.clone(),
            account: hand_in.account.clone(),
            stated_time: recorded_hand_in.and_then(|hand_in| hand_in.stated_time),
            handed_in: handed_in.clone(),
            files,
            settles: file_doubts.chain(branch_doubts).map(|doubt| doubt.id.clone()).collect(),
        }
    }
}

impl OriginalWork<'_> {
    /// Returns the folder of the submission's package.
    fn folder(&self) -> &Path {
        self.counted.work.path.as_ref()
    }

    /// Returns the folder that contains all files of the submission.
    fn root(&self) -> &Path {
        self.package.as_ref().map_or(self.folder(), snapshot::root_folder)
    }
}

impl Repairs {
    /// Returns the folder and the metadata of the existing repair for the team of `member`, if
    /// there is one.
    fn team_repair(&self, member: &Member) -> Option<(PathBuf, &Repair)> {
        let mut repairs = self
            .existing_folders()
            .filter_map(|(name, repair)| Some((self.folder(&name), repair?)));
        repairs.find(|(_, repair)| member.accounts.contains(&repair.account))
    }

    /// Copies the submission of each student in `names` into a repair folder, unless the student
    /// already has a repair. Prints instructions for editing the copies.
    pub(crate) fn begin_named(
        &mut self,
        names: &[String],
        context: &RepairContext<'_>,
    ) -> Result<()> {
        let grades = &context.decision.grades;
        let rows = row_lookup::named_rows(grades, context.members);
        let ids = row_lookup::find_row_ids("--repair", names, &rows)?;
        for grade in grades.iter().filter(|grade| ids.contains(&grade.row)) {
            let id = &grade.row;
            let original = context.original_work(grade).ok_or_else(|| {
                Stop::usage(format!(
                    "cannot use `--repair`, because student `{id}` has no upload. Add the \
                     student's files to the download, or set the grade in the column `points` of \
                     the exceptions file"
                ))
            })?;
            let Counted { handed_in, work, .. } = original.counted;
            let line = match self.team_repair(original.member) {
                Some((folder, repair))
                    if handed_in.repaired.is_empty() && repair.upload != work.digest =>
                {
                    return Err(Stop::usage(format!(
                        "cannot use `--repair`, because `{}` contains your repair of an earlier \
                         submission of student `{id}`. To repair the new submission, delete or \
                         move that folder first",
                        folder.display()
                    )));
                }
                Some((folder, _)) => format!(
                    "submission `{id}` already has a repair, which you can edit in `{}`",
                    folder.display()
                ),
                None => {
                    if let Some(stop) = &original.copy_error {
                        let message = format!("cannot repair submission `{id}`: {}", stop.message);
                        return Err(Stop::new(stop.code, message));
                    }
                    let folder = self.write(&folder_name(id), &context.read_files(&original))?;
                    self.insert(folder_name(id), context.new_repair(&original, &folder));
                    self.save(context.ledger)?;
                    format!("copied submission `{id}` to `{}`", folder.display())
                }
            };
            Screen::Stdout.print(&format!("{line}\n"))?;
        }
        Screen::Stdout.print(
            "Edit the files in the repair folder, then run this command again without `--repair`.\n\
             To undo a repair, delete its folder.\n",
        )
    }

    /// Creates the repairs that were started without `--repair`. The instructor starts such a
    /// repair by creating a folder named after the ID of a student's result row, or by editing an
    /// unpacked submission. Returns whether a repair was created.
    pub(crate) fn begin_from_manual_edits(&mut self, context: &RepairContext<'_>) -> Result<bool> {
        let mut has_new = false;
        let unregistered = self.existing_folders().filter(|(_, repair)| repair.is_none());
        for name in unregistered.map(|(name, _)| name).collect::<Vec<_>>() {
            let grade =
                context.decision.grades.iter().find(|grade| folder_name(&grade.row) == name);
            let Some(original) = grade.and_then(|grade| context.original_work(grade)) else {
                return Err(Stop::usage(format!(
                    "the name of the repair folder `{}` is not the ID of an upload, so the repair \
                     cannot be graded. Move the folder away. To start a repair, add `--repair ID` \
                     to your command",
                    self.folder(&name).display()
                )));
            };
            self.insert(name, context.new_repair(&original, original.root()));
            has_new = true;
        }
        let edits = context.recorder.workspace.open_edits()?;
        let grades = context.decision.grades.iter().filter(|_| !edits.is_empty());
        let originals: Vec<OriginalWork<'_>> =
            grades.filter_map(|grade| context.original_work(grade)).collect();
        for edit in edits {
            has_new |= self.convert_edit(edit, &originals, context)?;
        }
        Ok(has_new)
    }

    /// Creates a repair for each submission that `edit` changed, unless the submission already has
    /// a repair. Returns whether a repair was created. Fails if other changes remain, and keeps
    /// those changes on disk.
    fn convert_edit(
        &mut self,
        mut edit: Edit,
        originals: &[OriginalWork<'_>],
        context: &RepairContext<'_>,
    ) -> Result<bool> {
        let mut remaining_paths = edit.changed.clone();
        let mut has_new = false;
        for original in originals.iter().filter(|original| original.copy_error.is_none()) {
            let Some((files, repair, used_paths)) = apply_edit(original, &edit, context) else {
                continue;
            };
            let id = &original.grade.row;
            if self.folder(&folder_name(id)).exists() || self.team_repair(original.member).is_some()
            {
                continue;
            }
            let folder = self.write(&folder_name(id), &files)?;
            self.insert(folder_name(id), repair);
            self.save(context.ledger)?;
            has_new = true;
            remaining_paths.retain(|path| !used_paths.contains(&path));
            terminal::warn(&format!(
                "the unpacked files of submission `{id}` were edited, so `grader` saved the edited \
                 files as a repair. Make any further changes in `{}`",
                folder.display()
            ));
        }
        let paths =
            remarks::listed(&remaining_paths.iter().map(String::as_str).collect::<Vec<_>>());
        let error = paths.map(|paths| {
            Stop::usage(format!(
                "the changes to {} in `{}` cannot be graded. The edited files were saved in `{}`. \
                 To change a submission, add `--repair ID` to your command, and edit the files in \
                 the folder that the command prints. To grade without the changes, run the command \
                 again",
                harmless::line(&paths),
                edit.folder.display(),
                edit.kept.display()
            ))
        });
        edit.changed = remaining_paths;
        edit.close();
        error.map_or(Ok(has_new), Err)
    }
}

/// Returns the edited files of `original`, the metadata for a repair with these files, and the
/// paths in `edit` that the repair uses. Returns `None` if `edit` does not change `original`.
fn apply_edit<'a>(
    original: &OriginalWork<'_>,
    edit: &'a Edit,
    context: &RepairContext<'_>,
) -> Option<(Files, Repair, Vec<&'a String>)> {
    let Some(subfolder) = edited_subfolder(original, edit, context.grades) else {
        let (files, used_paths) = apply_loose_file_edits(original, edit, context)?;
        return Some((files, context.new_repair(original, original.root()), used_paths));
    };
    let used_paths = edit.changed.iter().filter(|path| Path::new(path).starts_with(&subfolder));
    let files = Files::read(&edit.kept.join(&subfolder), Rules::default());
    Some((files, repair_from_edit(original, edit, &subfolder, context), used_paths.collect()))
}

/// Returns the subfolder of `edit` that contains the submission `original`, or `None` if no file of
/// the submission was changed. Checks the current path of the submission first. Then checks the
/// path that was recorded with its grade.
fn edited_subfolder(
    original: &OriginalWork<'_>,
    edit: &Edit,
    grades: &RecordedGrades,
) -> Option<PathBuf> {
    let depth =
        original.folder().strip_prefix(original.root()).map_or(0, |path| path.iter().count());
    let graded_path = grades.get(&original.grade.row).map(|entry| Path::new(&entry.row.path));
    let roots = [Some(original.root()), graded_path.and_then(|path| path.ancestors().nth(depth))];
    let mut subfolders = roots.into_iter().filter_map(|root| root?.strip_prefix(&edit.folder).ok());
    let is_changed = |subfolder: &&Path| {
        edit.kept.join(subfolder).is_dir()
            && edit.changed.iter().any(|path| Path::new(path).starts_with(subfolder))
    };
    subfolders.find(is_changed).map(Path::to_owned)
}

/// Applies the instructor's edits to `original` if the student uploaded individual source files
/// instead of a package. The grader has combined such files with the starter code to form a
/// package. Returns the files of the edited package, and the edited paths. Returns `None` if no
/// change in `edit` can be applied this way.
fn apply_loose_file_edits<'a>(
    original: &OriginalWork<'_>,
    edit: &'a Edit,
    context: &RepairContext<'_>,
) -> Option<(Files, Vec<&'a String>)> {
    let (package, aliases) = (original.folder(), &original.member.aliases);
    let is_from_upload = |path: &&String| {
        edit.is_of_upload(path.as_ref(), package, aliases, &context.recorder.workspace)
    };
    let mut used_paths: Vec<&String> = edit.changed.iter().filter(is_from_upload).collect();
    used_paths.first()?;
    let mut files = Files::read(original.root(), Rules::default());
    let read = |file: PathBuf| files::bytes(&file, Rules::default().bytes, Links::Refused).ok();
    used_paths.retain(|path| {
        let contents = read(edit.folder.join(path)).zip(read(edit.kept.join(path)));
        let Some((before, edited)) = contents else { return false };
        // Find the file by its content, because it may have a different name in the package.
        let mut copies = files.taken.values_mut().filter(|file| file.bytes == before);
        let only_copy = copies.next().filter(|_| copies.next().is_none());
        only_copy.map(|file| file.bytes = edited).is_some()
    });
    (!used_paths.is_empty()).then_some((files, used_paths))
}

/// Creates the metadata for a repair that is made from `subfolder` of `edit`.
///
/// The grader may be unable to confirm that `subfolder` contained `original` before the edit. In
/// that case, the metadata has no digest of the original, so the grader asks the instructor about
/// the repair.
fn repair_from_edit(
    original: &OriginalWork<'_>,
    edit: &Edit,
    subfolder: &Path,
    context: &RepairContext<'_>,
) -> Repair {
    let mut repair = context.new_repair(original, original.root());
    let entry = context.grades.get(&original.grade.row);
    if edit.matches_before_edit(subfolder, original.root())
        || entry.is_some_and(|entry| entry.digest == repair.upload)
    {
        return repair;
    }
    repair.upload.clear();
    repair.files = hashes(&edit.kept.join(subfolder));
    let changed =
        edit.changed.iter().filter_map(|path| Path::new(path).strip_prefix(subfolder).ok());
    repair.files.extend(changed.map(|path| (path.to_string_lossy().into_owned(), String::new())));
    if let Some(entry) = entry {
        repair.handed_in.clone_from(&entry.row.handed_in);
        let hand_ins = context.ledger.hand_ins([&original.counted.hand_in.account]);
        let mut graded_hand_ins = hand_ins.filter(|hand_in| hand_in.work().digest == entry.digest);
        repair.stated_time = graded_hand_ins.find_map(|hand_in| hand_in.stated_time);
    }
    repair
}
