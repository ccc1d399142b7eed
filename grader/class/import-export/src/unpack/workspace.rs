//! Manages the folder into which archives and commits are unpacked. The folder is not deleted
//! afterwards, because the replay commands in reports refer to it.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::edits::{self, EDITS_FOLDER, Edit, SCHEMA, hashes, record_path};
use super::shared::SharedFiles;
use crate::files::{self, Links};
use crate::{Error, Result, lookup, stored};
use confine::walk::{self, Walk};
use grader_base::parallel;

/// The version of the unpacking code. It is saved with each unpacked folder, together with the
/// version of the source (see [`Workspace::fill`]). Increase the number if a code change makes an
/// archive unpack to different files, so that existing folders are unpacked again.
const STAMP_VERSION: u32 = 2;

/// A folder for unpacked files. The folder is created when it is first filled.
#[derive(Clone, Debug)]
pub struct Workspace {
    folder: PathBuf,
    /// The root folder of the whole workspace, if manual [edits](super::edits) must be preserved.
    root: Option<PathBuf>,
    /// Holds a single copy of each toolkit file for the whole workspace. `None` if every upload
    /// keeps its own copies.
    pub(crate) shared_files: Option<SharedFiles>,
}

impl Workspace {
    /// Creates a workspace in `folder`.
    pub fn new(folder: &Path) -> Self {
        Self { folder: files::absolute(folder), root: None, shared_files: None }
    }

    /// Creates the workspace of a class in `folder`. In this workspace, manual edits are saved
    /// before a folder is unpacked again.
    pub fn for_class(folder: &Path) -> Self {
        Self { root: Some(files::absolute(folder)), ..Self::with_shared_toolkit(folder) }
    }

    /// Creates a workspace in `folder` that stores the toolkit's files only once.
    pub fn with_shared_toolkit(folder: &Path) -> Self {
        Self { shared_files: Some(SharedFiles::new(&files::absolute(folder))), ..Self::new(folder) }
    }

    /// Returns the workspace in the subfolder for the student or archive called `name`.
    #[must_use]
    pub fn part(&self, name: &str) -> Self {
        Self { folder: self.folder.join(files::folder_name(name)), ..self.clone() }
    }

    /// Returns the path of the workspace folder.
    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// Returns `true` if the folder was last [filled](Self::fill) from a source with this `stamp`.
    /// A stamp is a string that identifies the version of a source.
    pub fn has(&self, stamp: &str) -> bool {
        let prefix = format!("[{},", serde_json::json!(format!("{STAMP_VERSION} {stamp}")));
        fs::read(record_path(&self.folder))
            .is_ok_and(|record| record.starts_with(prefix.as_bytes()))
    }

    /// Empties the folder and calls `fill` to fill it. Returns the folder and the result of `fill`.
    ///
    /// `stamp` identifies the version of the source. If the folder was already filled from a source
    /// with the same stamp, `fill` is not called and the stored result is returned.
    pub fn fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> Result<(PathBuf, T)> {
        self.try_fill(stamp, fill).map_err(|error| {
            let advice = "Check that the folder is writable and that the disk has free space, and \
                          then run the command again";
            let folder = self.folder.display();
            Error::Write(format!("cannot unpack files into `{folder}`: {error}. {advice}"))
        })
    }

    fn try_fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> io::Result<(PathBuf, T)> {
        let (parent, name) =
            (self.folder.parent().unwrap_or(&self.folder), self.folder.file_name());
        fs::create_dir_all(parent)?;
        let folder = parent.canonicalize()?.join(name.unwrap_or_default());
        let record = record_path(&folder);
        // Lock the record file, because several shards may unpack the same archive at the same
        // time. Ignore other lock errors, because some file systems do not support locks.
        let lock = File::options().append(true).create(true).open(&record)?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            lock.lock()?;
        }
        let stamp = format!("{STAMP_VERSION} {stamp}");
        // Parse only the first JSON value of the record file, because the hashes of the unpacked
        // files may follow that value.
        let bytes = fs::read(&record)?;
        let previous =
            <(String, T)>::deserialize(&mut serde_json::Deserializer::from_slice(&bytes));
        let value = match previous {
            Ok((old_stamp, value)) if old_stamp == stamp && folder.is_dir() => value,
            _ => {
                if let Some(root) = &self.root
                    && let Some(edit) = Edit::detect(&self.folder)
                {
                    edit.set_aside(root)?;
                }
                lock.set_len(0)?;
                if folder.exists() {
                    fs::remove_dir_all(&folder)?;
                }
                fs::create_dir(&folder)?;
                let value = fill(&folder)?;
                if let Some(shared_files) = &self.shared_files {
                    shared_files.link_copies(&folder)?;
                }
                fs::write(&record, serde_json::to_vec(&(stamp, &value))?)?;
                value
            }
        };
        // Unlock explicitly. Closing the file is not enough, because a process that another thread
        // is spawning at this moment also has the file open.
        let _ = lock.unlock();
        Ok((folder, value))
    }
}

/// Returns a string that changes whenever `file` changes.
pub(crate) fn stamp(file: &Path) -> String {
    let fields = |meta: fs::Metadata| {
        (meta.ino(), meta.len(), meta.mtime(), meta.ctime(), meta.ctime_nsec())
    };
    format!("{:?}", file.metadata().ok().map(fields))
}

impl Workspace {
    /// Returns the unpacked folders in this workspace whose files were edited manually. Does not
    /// move these folders.
    pub fn edits(&self) -> Vec<Edit> {
        parallel::map(&self.filled_folders(), |folder| Edit::detect(folder))
            .into_iter()
            .flatten()
            .collect()
    }

    /// Moves each edited folder out of the workspace, so that its archive is unpacked again.
    pub fn set_edits_aside(&self) -> Result<()> {
        self.edits().into_iter().try_for_each(|edit| {
            let folder = edit.folder.display().to_string();
            edit.set_aside(self.path()).map_err(|error| {
                Error::Write(format!(
                    "cannot save the files that were edited by hand in `{folder}`: {error}. Move \
                     that folder elsewhere, and run the command again"
                ))
            })
        })
    }

    /// Records an inventory (the file hashes) for each unpacked folder that has none.
    ///
    /// Unlike file times, an inventory still detects edits after the class folder was copied. For a
    /// folder without an inventory, edits are detected by file times.
    pub fn take_inventory(&self) {
        parallel::map(&self.filled_folders(), |folder| edits::take_inventory(folder));
    }

    /// Returns the edits that were moved out of the workspace and are not yet
    /// [closed](Edit::close).
    ///
    /// Call this method after the folders have been unpacked again. A path whose content equals the
    /// newly unpacked content is not reported as changed.
    pub fn open_edits(&self) -> Result<Vec<Edit>> {
        let root = self.path().canonicalize().unwrap_or_else(|_| self.path().to_owned());
        let files = walk::entries(self.path().with_file_name(EDITS_FOLDER)).map(|entry| entry.path);
        let notes = files.filter(|file| file.extension().is_some_and(|ending| ending == "json"));
        let read = |note: PathBuf| {
            let mut edit: Edit = stored::read(&note, SCHEMA).map_err(|reason| {
                Error::input(format!(
                    "cannot read {reason}. Delete that file, and run the command again"
                ))
            })?;
            (edit.folder, edit.kept) = (root.join(edit.folder), note.with_extension(""));
            let differs =
                |path: &String| hashes(&edit.kept.join(path)) != hashes(&edit.folder.join(path));
            edit.changed = edit.changed.iter().filter(|path| differs(path)).cloned().collect();
            Ok(edit)
        };
        notes.map(read).collect()
    }

    /// Returns the folders in this workspace into which files were [unpacked](Self::fill).
    fn filled_folders(&self) -> Vec<PathBuf> {
        let is_filled = |entry: &walk::Entry| record_path(&entry.path).is_file();
        let entries = Walk::new(self.path(), Links::Refused).entering(|entry| !is_filled(entry));
        let filled = entries.flatten().filter(|entry| entry.kind.is_dir() && is_filled(entry));
        filled.map(|entry| entry.path).collect()
    }
}

impl Edit {
    /// Returns `true` if the edited file `path` belongs to the upload of a student, and that upload
    /// has not changed since the edit. `package` is the folder of the upload's package. `aliases`
    /// contains the student's IDs and file names, normalized with [`lookup::key`].
    ///
    /// The edited folder may be one student's unpacked archive, or a whole unpacked download with
    /// the uploads of all students.
    pub fn is_of_upload(
        &self,
        path: &Path,
        package: &Path,
        aliases: &BTreeSet<String>,
        workspace: &Workspace,
    ) -> bool {
        let parent = self.folder.parent().unwrap_or(&self.folder);
        if workspace.path().canonicalize().is_ok_and(|root| root != parent) {
            return package.starts_with(parent)
                && self.matches_before_edit("".as_ref(), &self.folder);
        }
        path.iter().next().is_some_and(|item| {
            aliases.contains(&lookup::key(&item.to_string_lossy()))
                && self.matches_before_edit(item.as_ref(), &self.folder.join(item))
        })
    }
}
