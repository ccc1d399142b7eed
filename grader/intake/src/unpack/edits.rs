//! Edits that a person made in a class's unpacked folders. No refill may destroy them.
//!
//! An edited folder is moved to `OUT/edits/N`, and is then unpacked again. `OUT/edits/N.json`
//! describes it until a call has dealt with it.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use confine::walk::{self, Walk};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::content;
use crate::files::Links;
use crate::stored;
use handin::clutter::is_clutter;

/// The folder for edited folders, beside the workspace.
pub(crate) const KEPT: &str = "edits";
pub(crate) const SCHEMA: &str = "lab-class-edit/1";

/// A hash of each file but clutter, by its path in a folder.
pub type Hashes = BTreeMap<String, String>;

/// The files of a folder as it was filled, each with its hash and the time of its last change.
/// It is the second value in the folder's record.
type Inventory = BTreeMap<String, (String, Time)>;
type Time = (i64, i64);

/// An unpacked folder that was edited.
#[derive(Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Edit {
    /// The place where it was unpacked. The stored path is relative to the workspace.
    pub folder: PathBuf,
    /// The place where it is kept now.
    #[serde(skip)]
    pub kept: PathBuf,
    /// The paths in it that were changed, added or removed.
    pub changed: Vec<String>,
    /// The stamp of the source that it was filled from.
    stamp: String,
    /// The folder's files before the edit, if it had an inventory.
    before: Option<Hashes>,
}

/// The hashes of the files below `path`. If it is a file itself, that has the empty name.
pub fn hashes(path: &Path) -> Hashes {
    if path.is_file() {
        return [(String::new(), content::of(path))].into();
    }
    let files = work_below(path).filter(|entry| entry.kind.is_file());
    files.map(|file| (name_of(&file), content::of(&file.path))).collect()
}

/// The paths that only one of `before` and `now` has, or that have different hashes in them.
pub fn difference(before: &Hashes, now: &Hashes) -> Vec<String> {
    let removed = before.keys().filter(|path| !now.contains_key(*path));
    let changed = now.keys().filter(|path| before.get(*path) != now.get(*path));
    changed.chain(removed).cloned().collect()
}

/// The files and folders below `folder`, without those that appear when somebody runs the code.
fn work_below(folder: &Path) -> impl Iterator<Item = walk::Entry> {
    let is_product = |entry: &walk::Entry| {
        let ending = entry.path.extension().unwrap_or_default();
        entry.kind.is_symlink()
            || entry.name() == "Cargo.lock"
            || ending == "class"
            || ending == "pyc"
    };
    let all = Walk::new(folder, Links::Refused).entering(|entry| !is_clutter(entry));
    all.flatten().filter(move |entry| !is_clutter(entry) && !is_product(entry))
}

fn name_of(entry: &walk::Entry) -> String {
    entry.relative.to_string_lossy().into_owned()
}

fn changed_at(about: &Metadata) -> Time {
    (about.ctime(), about.ctime_nsec())
}

fn written_at(about: &Metadata) -> Time {
    (about.mtime(), about.mtime_nsec())
}

/// The stamp and the inventory in the record of `folder`; none unless it was filled to the end.
fn read_record(folder: &Path) -> Option<(String, Option<Inventory>)> {
    let bytes = fs::read(record_of(folder)).ok()?;
    let mut values = serde_json::Deserializer::from_slice(&bytes);
    let (stamp, IgnoredAny) = Deserialize::deserialize(&mut values).ok()?;
    Some((stamp, Inventory::deserialize(&mut values).ok()))
}

/// The files below `folder`. A file that has not changed since it was `known` is not read.
fn inventory(folder: &Path, known: &Inventory) -> Inventory {
    let item = |file: walk::Entry| {
        let (name, time) = (name_of(&file), changed_at(&file.path.symlink_metadata().ok()?));
        let known = known.get(&name).filter(|(_, then)| *then == time).cloned();
        Some((name, known.unwrap_or_else(|| (content::of(&file.path), time))))
    };
    work_below(folder).filter(|entry| entry.kind.is_file()).filter_map(item).collect()
}

fn without_times(inventory: Inventory) -> Hashes {
    inventory.into_iter().map(|(path, (hash, _))| (path, hash)).collect()
}

/// The paths in `folder` that are newer than its record, which was written when it was filled.
fn newer_than_record(folder: &Path) -> Vec<String> {
    let Ok(record) = record_of(folder).metadata() else { return Vec::new() };
    // A file that was moved here has its old time of writing. In a copy of the class, only that
    // time says anything.
    let is_copy = changed_at(&record) != written_at(&record);
    let time = if is_copy { written_at } else { changed_at };
    let is_new = |path: &Path| path.symlink_metadata().is_ok_and(|it| time(&it) > time(&record));
    // A folder is new without a new entry if something was removed from it.
    let has_lost = |path: &Path| walk::entries(path).all(|entry| !is_new(&entry.path));
    let is_edit = |path: &Path| is_new(path) && (!path.is_dir() || has_lost(path));
    let below = work_below(folder).filter(|entry| is_edit(&entry.path));
    below.map(|entry| name_of(&entry)).chain(is_edit(folder).then(|| ".".to_owned())).collect()
}

impl Edit {
    /// The edit of the unpacked `folder`, if there is one.
    pub(crate) fn of(folder: &Path) -> Option<Self> {
        let (stamp, known) = read_record(folder).filter(|_| folder.is_dir())?;
        let now = known.as_ref().map(|known| without_times(inventory(folder, known)));
        let before = known.map(without_times);
        let changed = match before.as_ref().zip(now) {
            Some((before, now)) => difference(before, &now),
            None => newer_than_record(folder),
        };
        let (kept, folder) = (folder.to_owned(), folder.to_owned());
        (!changed.is_empty()).then_some(Self { folder, kept, changed, stamp, before })
    }

    /// Moves the folder out of the workspace at `root`.
    pub(crate) fn set_aside(mut self, root: &Path) -> io::Result<()> {
        let all = root.with_file_name(KEPT);
        fs::create_dir_all(&all)?;
        let mut number = 1_u64;
        while let Err(error) = fs::create_dir(all.join(number.to_string())) {
            if error.kind() != io::ErrorKind::AlreadyExists {
                return Err(error);
            }
            number += 1;
        }
        let place = all.join(number.to_string());
        self.folder = self.folder.strip_prefix(root).map_err(io::Error::other)?.to_owned();
        stored::write(&place.with_extension("json"), SCHEMA, &self).map_err(io::Error::other)?;
        fs::rename(&self.kept, place)
    }

    /// Whether its part `inside` had, before the edit, the files that the folder `today` has.
    /// Without an inventory, that is known only if the source has the same stamp.
    pub fn began_as(&self, inside: &Path, today: &Path) -> bool {
        let Some(before) = &self.before else {
            let has_same_source = read_record(&self.folder).is_some_and(|it| it.0 == self.stamp);
            return has_same_source && self.folder.join(inside) == today;
        };
        let within = |(path, hash): (&String, &String)| {
            Some((Path::new(path).strip_prefix(inside).ok()?.to_str()?.to_owned(), hash.clone()))
        };
        before.iter().filter_map(within).collect::<Hashes>() == hashes(today)
    }

    /// Marks it as dealt with. The kept folder is removed unless any path is still `changed`.
    pub fn close(self) {
        // Whatever cannot be removed is only looked at again.
        let _ = fs::remove_file(self.kept.with_extension("json"));
        if self.changed.is_empty() {
            let _ = fs::remove_dir_all(&self.kept);
            let _ = self.kept.parent().map(fs::remove_dir);
        }
    }
}

/// Adds an inventory to the record of `folder`, if it has none and was not edited.
pub(crate) fn take_inventory(folder: &Path) {
    if matches!(read_record(folder), Some((_, None))) && Edit::of(folder).is_none() {
        let bytes = serde_json::to_vec(&inventory(folder, &Inventory::new()));
        let record = File::options().append(true).open(record_of(folder));
        let _ = record.and_then(|mut record| record.write_all(&bytes?));
    }
}

/// The file that says from which source `folder` was filled.
pub(crate) fn record_of(folder: &Path) -> PathBuf {
    folder.with_file_name(format!(".{}.json", folder.file_name().unwrap_or_default().display()))
}
