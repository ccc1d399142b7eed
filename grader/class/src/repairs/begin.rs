//! The ways in which a repair begins: with `--repair`, as a folder that the instructor has made,
//! or as an edit of an unpacked folder.
//!
//! An edit in `OUT/submissions` becomes a repair in the next call. If it cannot, for example
//! because the student has a repair already, it is moved to `OUT/edits` and is not graded. A change
//! to clutter is not an edit.

use std::path::{Path, PathBuf};

use backend::work::{File, Files, LeftOut, Rules};
use classroom::intake::edits::{Edit, hashes};

use super::store::{Repair, Repairs, time_cells};
use super::{listed, version_at};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, folder_name};
use crate::grades::Grades;
use crate::plan::ClassPlan;
use crate::terminal::{self, Screen};
use crate::{Entry, Roster, choice};

/// Copies the work of the rows that `--repair` names, and says what to do next.
pub(crate) fn named(plan: &ClassPlan, roster: &Roster, grades: &Grades) -> Result<()> {
    let ids = choice::named("--repair", &plan.repair, &roster.entries)?;
    let mut repairs = Repairs::read(&plan.out)?;
    for entry in roster.entries.iter().filter(|entry| ids.contains(&entry.id)) {
        let (id, name) = (&entry.id, folder_name(&entry.id));
        let line = match repairs.of(entry, plan) {
            _ if entry.content().is_empty() => {
                return Err(Stop::usage(format!(
                    "--repair: {id} has no upload; add the files to the download, or give \
                     `points` in the exceptions"
                )));
            }
            Some((folder, repair))
                if entry.handed_in.repaired.is_empty() && repair.upload != entry.content() =>
            {
                return Err(Stop::usage(format!(
                    "--repair: {} is a repair of earlier work of {id}; delete it or move it away \
                     to repair the new work",
                    folder.display()
                )));
            }
            Some((folder, _)) => format!("{id} has a repair already, in {}", folder.display()),
            None => {
                let version = counting(entry, grades);
                let folder = repairs.write(&name, &files_of(version, roster))?;
                repairs.insert(name, Repair::new(entry, version, hashes(&folder), plan));
                repairs.keep()?;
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

/// The version of `entry` that was the best when it was graded, or else its first.
fn counting<'a>(entry: &'a Entry, grades: &Grades) -> &'a Entry {
    grades.get(&entry.id).map_or(entry, |done| version_at(entry, &done.row.handed_in))
}

/// The folder with all the work of `version`. A lab in Go needs the module around its package.
fn top(version: &Entry) -> &Path {
    let root = version.package.as_ref().ok().and_then(|source| source.go()?.root.as_deref());
    root.unwrap_or(&version.path)
}

/// The work of `version`, or all files of its upload if none of them could be opened.
fn files_of(version: &Entry, roster: &Roster) -> Files {
    if version.path.is_dir() {
        let mut files = Files::read(top(version), Rules::default());
        if let Some(servers) = version.package.as_ref().ok().and_then(|source| source.servers()) {
            servers.add_packages(&mut files);
        }
        return files;
    }
    let uploads = roster.download.uploads.iter().map(|upload| &upload.parts);
    let own = uploads.filter(|parts| parts.iter().any(|part| part.path == version.path));
    let mut files = Files::default();
    for part in own.flatten() {
        let name = PathBuf::from(part.path.file_name().unwrap_or_default());
        match files::bytes(&part.path, Rules::default().bytes, Links::Refused) {
            Ok(bytes) => drop(files.taken.insert(name, File::new(bytes))),
            Err(why) => drop(files.left_out.insert(name, LeftOut::Unreadable(why))),
        }
    }
    files
}

/// Lets each folder that the instructor has made, and named after a row, rest on today's upload.
pub(super) fn by_hand(repairs: &mut Repairs, plan: &ClassPlan, entries: &[Entry], grades: &Grades) {
    let new = repairs.present().filter(|(_, repair)| repair.is_none());
    for name in new.map(|(name, _)| name).collect::<Vec<_>>() {
        let is_meant = |entry: &&Entry| folder_name(&entry.id) == name;
        if let Some(entry) = entries.iter().find(is_meant).filter(|it| !it.content().is_empty()) {
            let version = counting(entry, grades);
            repairs.insert(name, Repair::new(entry, version, hashes(top(version)), plan));
        } else {
            terminal::warn(&format!(
                "{} is not used, since no upload has that id; begin a repair with --repair ID",
                repairs.folder(&name).display()
            ));
        }
    }
}

/// Makes a repair of each edit in the unpacked work of a row that has none. Any other edit is
/// kept, and named.
pub(super) fn from_edits(
    repairs: &mut Repairs,
    plan: &ClassPlan,
    entries: &[Entry],
    grades: &Grades,
) -> Result<()> {
    for mut edit in plan.intake.workspace.open_edits()? {
        let mut left = edit.changed.clone();
        for entry in entries {
            let version = counting(entry, grades);
            let (files, repair, taken) = if let Some(inside) = edited(entry, &edit, grades) {
                let taken = edit.changed.iter().filter(|path| Path::new(path).starts_with(&inside));
                let files = Files::read(&edit.kept.join(&inside), Rules::default());
                (files, repair_of(entry, &edit, &inside, plan, grades), taken.collect())
            } else if let Some((files, taken)) = laid_over(entry, version, &edit, plan) {
                (files, Repair::new(entry, version, hashes(top(version)), plan), taken)
            } else {
                continue;
            };
            let name = folder_name(&entry.id);
            if repairs.folder(&name).exists() || repairs.of(entry, plan).is_some() {
                continue;
            }
            let folder = repairs.write(&name, &files)?;
            repairs.insert(name, repair);
            repairs.keep()?;
            left.retain(|path| !taken.contains(&path));
            terminal::warn(&format!(
                "the unpacked work of {} was edited; that is now a repair, so edit it in {}",
                entry.id,
                folder.display()
            ));
        }
        if !left.is_empty() {
            terminal::warn(&format!(
                "the edit of {} in {} does not count, and is kept in {}; a repair belongs in the \
                 folder that --repair ID names",
                listed(&left),
                edit.folder.display(),
                edit.kept.display()
            ));
        }
        edit.changed = left;
        edit.close();
    }
    Ok(())
}

/// The folder within `edit` that has the work of `entry`, if that was changed. It is where the
/// work lies today, or else where it lay when it was graded.
fn edited(entry: &Entry, edit: &Edit, grades: &Grades) -> Option<PathBuf> {
    let version = counting(entry, grades);
    let depth = version.path.strip_prefix(top(version)).map_or(0, |path| path.iter().count());
    let graded = grades.get(&entry.id).map(|done| Path::new(&done.row.path));
    let tops = [Some(top(version)), graded.and_then(|path| path.ancestors().nth(depth))];
    let mut inside = tops.into_iter().filter_map(|top| top?.strip_prefix(&edit.folder).ok());
    let is_changed = |inside: &&Path| {
        edit.kept.join(inside).is_dir()
            && edit.changed.iter().any(|path| Path::new(path).starts_with(inside))
    };
    inside.find(is_changed).map(Path::to_owned)
}

/// The package of `version` with those changes of `edit` that are in single files which were laid
/// over the starter, and the paths of these files; none if there are none.
fn laid_over<'a>(
    entry: &Entry,
    version: &Entry,
    edit: &'a Edit,
    plan: &ClassPlan,
) -> Option<(Files, Vec<&'a String>)> {
    let is_own = |path: &&String| edit.is_of_upload(path.as_ref(), entry, &plan.intake.workspace);
    let mut taken: Vec<&String> = edit.changed.iter().filter(is_own).collect();
    if taken.is_empty() {
        return None;
    }
    let mut files = Files::read(top(version), Rules::default());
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

/// The record for the part `inside` of `edit`. Unless that is known to have begun as today's work
/// of `entry`, it rests on no upload, so that the instructor is asked.
fn repair_of(
    entry: &Entry,
    edit: &Edit,
    inside: &Path,
    plan: &ClassPlan,
    grades: &Grades,
) -> Repair {
    let version = counting(entry, grades);
    let mut repair = Repair::new(entry, version, hashes(top(version)), plan);
    let done = grades.get(&entry.id);
    if edit.began_as(inside, top(version)) || done.is_some_and(|it| it.digest == entry.digest) {
        return repair;
    }
    repair.upload.clear();
    repair.files = hashes(&edit.kept.join(inside));
    let changed = edit.changed.iter().filter_map(|path| Path::new(path).strip_prefix(inside).ok());
    repair.files.extend(changed.map(|path| (path.to_string_lossy().into_owned(), String::new())));
    if let Some(done) = done {
        repair.handed_in.clone_from(&done.row.handed_in);
        repair.rows.insert(entry.id.clone(), time_cells(&done.row.columns));
    }
    repair
}
