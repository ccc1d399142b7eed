//! The folder into which archives and commits are unpacked. It stays, since replay lines name it.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::edits::{self, Edit, KEPT, SCHEMA, hashes, record_of};
use crate::files::{self, Links};
use crate::{Error, Result, lookup, stored};
use confine::walk::{self, Walk};
use runner::parallel;

/// Part of every stamp. Raise it when an archive unpacks to other files than before.
const VERSION: u32 = 2;

/// A folder that is made when something is first put into it.
#[derive(Clone, Debug)]
pub struct Workspace {
    folder: PathBuf,
    /// The folder of the whole workspace, if [edits](super::edits) in it are kept.
    root: Option<PathBuf>,
}

impl Workspace {
    /// The workspace in `folder`.
    pub fn new(folder: &Path) -> Self {
        Self { folder: files::absolute(folder), root: None }
    }

    /// The workspace of a class in `folder`, in which a refill keeps what a person has edited.
    #[doc(hidden)]
    pub fn of_class(folder: &Path) -> Self {
        Self { root: Some(files::absolute(folder)), ..Self::new(folder) }
    }

    /// The part of it for the student or the archive called `name`.
    #[must_use]
    pub fn part(&self, name: &str) -> Self {
        Self { folder: self.folder.join(files::folder_name(name)), root: self.root.clone() }
    }

    /// The path of its folder.
    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// Whether the folder was last [filled](Self::fill) from a source with this `stamp`.
    pub fn has(&self, stamp: &str) -> bool {
        let begins = format!("[{},", serde_json::json!(format!("{VERSION} {stamp}")));
        fs::read(record_of(&self.folder)).is_ok_and(|record| record.starts_with(begins.as_bytes()))
    }

    /// Lets `fill` fill the empty folder, unless that was done from a source with the same
    /// `stamp`. Returns the folder and what `fill` returned.
    pub fn fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> Result<(PathBuf, T)> {
        self.try_fill(stamp, fill).map_err(|error| {
            let advice = "see that it has room and can be written, and run the command again";
            let folder = self.folder.display();
            Error::Write(format!("cannot unpack into {folder}: {error}; {advice}"))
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
        let record = record_of(&folder);
        // Shards of one run may unpack the same archive at once. Some file systems have no locks.
        let lock = File::options().append(true).create(true).open(&record)?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            lock.lock()?;
        }
        let stamp = format!("{VERSION} {stamp}");
        // An inventory may follow the first value.
        let bytes = fs::read(&record)?;
        let before = <(String, T)>::deserialize(&mut serde_json::Deserializer::from_slice(&bytes));
        let value = match before {
            Ok((before, value)) if before == stamp && folder.is_dir() => value,
            _ => {
                if let Some(root) = &self.root
                    && let Some(edit) = Edit::of(&self.folder)
                {
                    edit.set_aside(root)?;
                }
                lock.set_len(0)?;
                if folder.exists() {
                    fs::remove_dir_all(&folder)?;
                }
                fs::create_dir(&folder)?;
                let value = fill(&folder)?;
                fs::write(&record, serde_json::to_vec(&(stamp, &value))?)?;
                value
            }
        };
        // A process that another thread starts just now has the file open, too.
        let _ = lock.unlock();
        Ok((folder, value))
    }
}

/// A text that changes whenever `file` does.
pub(crate) fn stamp(file: &Path) -> String {
    let of = |it: fs::Metadata| (it.ino(), it.len(), it.mtime(), it.ctime(), it.ctime_nsec());
    format!("{:?}", file.metadata().ok().map(of))
}

impl Workspace {
    /// All edits in it, which stay where they are.
    pub fn edits(&self) -> Vec<Edit> {
        parallel::map(&self.filled(), |folder| Edit::of(folder)).into_iter().flatten().collect()
    }

    /// Moves each edited folder aside, so that it is unpacked again.
    pub fn set_edits_aside(&self) -> Result<()> {
        self.edits().into_iter().try_for_each(|edit| {
            let folder = edit.folder.display().to_string();
            edit.set_aside(self.path()).map_err(|error| {
                Error::Write(format!("cannot keep the edit in {folder}: {error}; move it away"))
            })
        })
    }

    /// Adds an inventory to each record that has none. Unlike the times of files, it still tells
    /// edits apart when the class was copied. A folder that gets none is judged by those times.
    pub fn take_inventory(&self) {
        parallel::map(&self.filled(), |folder| edits::take_inventory(folder));
    }

    /// The edits that were moved aside and not [closed](Edit::close). Call it when the folders are
    /// unpacked again: a path that is the same there does not count as changed.
    pub fn open_edits(&self) -> Result<Vec<Edit>> {
        let root = self.path().canonicalize().unwrap_or_else(|_| self.path().to_owned());
        let files = walk::entries(self.path().with_file_name(KEPT)).map(|entry| entry.path);
        let notes = files.filter(|file| file.extension().is_some_and(|ending| ending == "json"));
        let read = |note: PathBuf| {
            let mut edit: Edit = stored::read(&note, SCHEMA)
                .map_err(|why| Error::input(format!("cannot read {why}; remove it")))?;
            (edit.folder, edit.kept) = (root.join(edit.folder), note.with_extension(""));
            let differs =
                |path: &String| hashes(&edit.kept.join(path)) != hashes(&edit.folder.join(path));
            edit.changed = edit.changed.iter().filter(|path| differs(path)).cloned().collect();
            Ok(edit)
        };
        notes.map(read).collect()
    }

    /// The folders in it that were filled.
    fn filled(&self) -> Vec<PathBuf> {
        let is_filled = |entry: &walk::Entry| record_of(&entry.path).is_file();
        let all = Walk::new(self.path(), Links::Refused).entering(|entry| !is_filled(entry));
        let filled = all.flatten().filter(|entry| entry.kind.is_dir() && is_filled(entry));
        filled.map(|entry| entry.path).collect()
    }
}

/// The upload of a row, as far as an [`Edit`] has to know it.
///
/// `S` is the type parameter of `classroom`'s `Entry`, which callers of [`Edit::is_of_upload`] may
/// name.
#[doc(hidden)]
pub trait UploadPlace<S = ()> {
    /// The folder of its package.
    fn folder(&self) -> &Path;

    /// Whether one of its files has the name with this [key](lookup::key).
    fn has_file(&self, key: &str) -> bool;
}

impl Edit {
    /// Whether its file `path` belongs to the upload of `entry`, and that upload is the same as
    /// before the edit. The edited folder lies beside the row's package, or is a whole download.
    pub fn is_of_upload<S>(
        &self,
        path: &Path,
        entry: &impl UploadPlace<S>,
        workspace: &Workspace,
    ) -> bool {
        let around = self.folder.parent().unwrap_or(&self.folder);
        if workspace.path().canonicalize().is_ok_and(|root| root != around) {
            return entry.folder().starts_with(around) && self.began_as("".as_ref(), &self.folder);
        }
        path.iter().next().is_some_and(|item| {
            entry.has_file(&lookup::key(&item.to_string_lossy()))
                && self.began_as(item.as_ref(), &self.folder.join(item))
        })
    }
}
