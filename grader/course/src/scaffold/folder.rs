//! A folder that is there as a whole, or not at all.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk;
use tempfile::TempDir;

use super::draft::File;
use crate::exit::{Result, Stop, WRITE_FAILED};

/// Refuses a path at which no new folder can be made, in one line.
pub fn check(path: &Path) -> Result<()> {
    let shown = path.display();
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let parent = parent(path);
            if parent.is_dir() {
                return Ok(());
            }
            let parent = parent.display();
            Err(Stop::usage(format!("cannot create {shown}: there is no folder {parent}")))
        }
        Err(error) => Err(Stop::usage(format!("cannot create {shown}: {error}"))),
        Ok(_) => match walk::list(path, Links::Refused).next().transpose() {
            Ok(None) => Ok(()),
            Ok(Some(_)) => Err(Stop::usage(format!(
                "{shown} is not empty; name a new folder, or add CI files with `grader setup`"
            ))),
            Err(_) => {
                Err(Stop::usage(format!("{shown} exists and is not a folder; name a new one")))
            }
        },
    }
}

/// Makes the folder `path` with `files`, and with what `more` adds to it; `path` has passed
/// [`check`].
///
/// Until all is there, it stands in a temporary folder in the same place.
pub fn make(path: &Path, files: &[File], more: impl FnOnce(&Path) -> io::Result<()>) -> Result<()> {
    let make = || {
        let is_there = path.is_dir();
        let temporary = temporary(if is_there { path } else { parent(path) })?;
        files.iter().try_for_each(|file| write(temporary.path(), file))?;
        more(temporary.path())?;
        if is_there {
            return move_all(temporary.path(), path);
        }
        fs::rename(temporary.path(), path)?;
        // It has gone, so there is nothing to take away.
        let _ = temporary.keep();
        Ok(())
    };
    make().map_err(|error: io::Error| {
        Stop::new(WRITE_FAILED, format!("cannot create {}: {error}", path.display()))
    })
}

/// Adds `files` to the folder `path`, which may be there. No other file is replaced: somebody may
/// have changed it.
pub fn add(path: &Path, files: &[File]) -> Result<()> {
    for file in files {
        let place = path.join(&file.path);
        if fs::read(&place).map_or(place.exists(), |there| there != file.contents) {
            let place = place.display();
            let why = format!(
                "{place} is there with other contents; delete it first, or choose another folder \
                 with --out"
            );
            return Err(Stop::usage(why));
        }
    }
    files.iter().try_for_each(|file| write(path, file)).map_err(|error| {
        Stop::new(WRITE_FAILED, format!("cannot write to {}: {error}", path.display()))
    })
}

/// A temporary folder in `folder`, with the permissions that a new folder has.
fn temporary(folder: &Path) -> io::Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(".new-").permissions(Permissions::from_mode(0o777));
    builder.tempdir_in(folder)
}

/// Writes a file, and the folders that it stands in.
pub fn write(root: &Path, file: &File) -> io::Result<()> {
    let place = root.join(&file.path);
    fs::create_dir_all(place.parent().unwrap_or(root))?;
    fs::write(&place, &file.contents)?;
    if file.executable {
        let mode = place.metadata()?.permissions().mode();
        fs::set_permissions(&place, Permissions::from_mode(mode | 0o111))?;
    }
    Ok(())
}

/// Moves all that is in `from` to `to`; what was moved is taken away again when that fails.
fn move_all(from: &Path, to: &Path) -> io::Result<()> {
    let entries = walk::list(from, Links::Refused).collect::<Result<Vec<_>, _>>()?;
    let mut moved: Vec<PathBuf> = Vec::new();
    for entry in entries {
        let place = to.join(entry.relative);
        if let Err(error) = fs::rename(entry.path, &place) {
            for place in moved {
                let _ = fs::rename(&place, from.join(place.file_name().unwrap_or_default()));
            }
            return Err(error);
        }
        moved.push(place);
    }
    Ok(())
}

fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    }
}
