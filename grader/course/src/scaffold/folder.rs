//! Writes generated files to disk. A new folder is created completely or not at all.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk;
use tempfile::TempDir;

use super::draft::File;
use crate::exit::{Result, Stop, WRITE_FAILED};

/// Checks that `path` is an empty folder, or that a folder can be created there. Otherwise returns
/// a one-line error.
pub fn check_available(path: &Path) -> Result<()> {
    let display_path = path.display();
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let parent = parent(path);
            if parent.is_dir() {
                return Ok(());
            }
            let parent = parent.display();
            Err(Stop::usage(format!(
                "cannot create `{display_path}`, because its parent folder `{parent}` does not \
                 exist. Create the parent folder first"
            )))
        }
        Err(error) => Err(Stop::usage(format!("cannot create `{display_path}`: {error}"))),
        Ok(_) => match walk::list(path, Links::Refused).next().transpose() {
            Ok(None) => Ok(()),
            Ok(Some(_)) => Err(Stop::usage(format!(
                "the folder `{display_path}` is not empty. Specify a new or empty folder. To add \
                 CI files to an existing package, run `grader setup`"
            ))),
            Err(_) => Err(Stop::usage(format!(
                "`{display_path}` already exists and is not a folder. Specify a different path for \
                 the new folder"
            ))),
        },
    }
}

/// Creates the folder `path` with `files`, and with any files that the callback `add_extras`
/// writes. `path` must have passed [`check_available`].
///
/// The files are first written to a temporary folder in the same location, and are moved only when
/// all of them are complete.
pub fn create(
    path: &Path,
    files: &[File],
    add_extras: impl FnOnce(&Path) -> io::Result<()>,
) -> Result<()> {
    let try_create = || {
        let folder_exists = path.is_dir();
        let temporary = create_temp_dir(if folder_exists { path } else { parent(path) })?;
        files.iter().try_for_each(|file| write(temporary.path(), file))?;
        add_extras(temporary.path())?;
        if folder_exists {
            return move_all(temporary.path(), path);
        }
        fs::rename(temporary.path(), path)?;
        // Disable the cleanup of the temporary folder, because the folder has been renamed.
        let _ = temporary.keep();
        Ok(())
    };
    try_create().map_err(|error: io::Error| {
        Stop::new(WRITE_FAILED, format!("cannot create `{}`: {error}", path.display()))
    })
}

/// Adds `files` to the folder `path`, which may already exist. Returns an error if one of the files
/// exists with different contents, because the user may have edited it.
pub fn add_files(path: &Path, files: &[File]) -> Result<()> {
    for file in files {
        let target = path.join(&file.path);
        if fs::read(&target).map_or(target.exists(), |existing| existing != file.contents) {
            let target = target.display();
            let message = format!(
                "the file `{target}` already exists with different contents. Delete the file \
                 first, or choose a different folder with `--out`"
            );
            return Err(Stop::usage(message));
        }
    }
    files.iter().try_for_each(|file| write(path, file)).map_err(|error| {
        Stop::new(WRITE_FAILED, format!("cannot write to the folder `{}`: {error}", path.display()))
    })
}

/// Creates a temporary folder in `folder`, with the default permissions of a new folder.
fn create_temp_dir(folder: &Path) -> io::Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(".new-").permissions(Permissions::from_mode(0o777));
    builder.tempdir_in(folder)
}

/// Writes `file` under `root`, and creates its parent folders.
pub(crate) fn write(root: &Path, file: &File) -> io::Result<()> {
    let target = root.join(&file.path);
    fs::create_dir_all(target.parent().unwrap_or(root))?;
    fs::write(&target, &file.contents)?;
    if file.executable {
        let mode = target.metadata()?.permissions().mode();
        fs::set_permissions(&target, Permissions::from_mode(mode | 0o111))?;
    }
    Ok(())
}

/// Moves all entries of the folder `from` into the folder `to`. If one move fails, the entries that
/// were already moved are moved back.
fn move_all(from: &Path, to: &Path) -> io::Result<()> {
    let entries = walk::list(from, Links::Refused).collect::<Result<Vec<_>, _>>()?;
    let mut moved: Vec<PathBuf> = Vec::new();
    for entry in entries {
        let target = to.join(entry.relative);
        if let Err(error) = fs::rename(entry.path, &target) {
            for target in moved {
                let _ = fs::rename(&target, from.join(target.file_name().unwrap_or_default()));
            }
            return Err(error);
        }
        moved.push(target);
    }
    Ok(())
}

fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    }
}
