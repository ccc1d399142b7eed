//! Removes a folder in which untrusted code has run.
//!
//! Subfolders may deny access to their own owner. They may also be nested too deeply for a path or
//! for recursion. This module therefore moves nested folders up to the top folder, one level at a
//! time, so that no path has more than two components. Symlinks are never followed, because a
//! process may still be modifying the folder.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, Dir, Mode, OFlags, chmod, openat, renameat, unlinkat};
use rustix::io::Errno;

/// Removes `folder` and everything in it.
///
/// # Errors
/// Fails if an entry cannot be removed, for example because it was created or changed concurrently.
pub fn remove_folder(folder: &Path) -> io::Result<()> {
    let name = CString::new(folder.as_os_str().as_encoded_bytes())?;
    let top = force_open_folder(CWD, &name)?;
    let mut move_count = 0;
    loop {
        let names = entry_names(&top)?;
        if names.is_empty() {
            return Ok(unlinkat(CWD, &name, AtFlags::REMOVEDIR)?);
        }
        for name in names {
            if !remove_file(&top, &name)? {
                flatten_and_remove(&top, &name, &mut move_count)?;
            }
        }
    }
}

/// Removes the subfolder `name` of `top`. First deletes the files in the subfolder and moves its
/// own subfolders into `top`.
fn flatten_and_remove(top: &OwnedFd, name: &CStr, move_count: &mut u64) -> io::Result<()> {
    let folder = force_open_folder(top, name)?;
    for child in entry_names(&folder)? {
        if remove_file(&folder, &child)? {
            continue;
        }
        // Open the subfolder to reset its permissions, because a folder that its owner cannot
        // access cannot be moved.
        drop(force_open_folder(&folder, &child)?);
        loop {
            *move_count += 1;
            match renameat(&folder, &*child, top, format!("moved-{move_count}")) {
                // The new name is already in use, so retry with the next number.
                Err(Errno::EXIST | Errno::NOTEMPTY | Errno::NOTDIR) => {}
                result => break result?,
            }
        }
    }
    Ok(unlinkat(top, name, AtFlags::REMOVEDIR)?)
}

/// Removes the entry `name` unless it is a folder. Returns whether the entry is gone.
fn remove_file(folder: &OwnedFd, name: &CStr) -> io::Result<bool> {
    match unlinkat(folder, name, AtFlags::empty()) {
        Ok(()) | Err(Errno::NOENT) => Ok(true),
        Err(Errno::ISDIR) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Returns the names of the entries in `folder`, without `.` and `..`.
fn entry_names(folder: &OwnedFd) -> io::Result<Vec<CString>> {
    let entries = Dir::read_from(folder)?.map(|entry| Ok(entry?.file_name().to_owned()));
    let names = entries.filter(|name: &io::Result<CString>| {
        name.as_ref().map_or(true, |name| name.as_c_str() != c"." && name.as_c_str() != c"..")
    });
    names.collect()
}

/// Opens the folder `name`, after giving its owner full access. The mode is changed through a file
/// descriptor, so that a concurrent rename cannot redirect the change to another file.
fn force_open_folder(parent: impl AsFd, name: &CStr) -> io::Result<OwnedFd> {
    let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let path_fd = openat(parent, name, flags | OFlags::PATH, Mode::empty())?;
    chmod(format!("/proc/self/fd/{}", path_fd.as_raw_fd()), Mode::RWXU)?;
    Ok(openat(&path_fd, c".", flags | OFlags::RDONLY, Mode::empty())?)
}

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{PermissionsExt, symlink};

    use rustix::fs::mkdirat;

    use super::*;

    /// Number of nested folders in the test. With names of `NAME_LENGTH` bytes, the full path
    /// exceeds the maximum path length.
    const NESTING_DEPTH: usize = 30;
    const NAME_LENGTH: usize = 200;

    #[test]
    fn remove_folder_deletes_deeply_nested_and_unreadable_folders() {
        let temp = tempfile::tempdir().unwrap();
        let folder = temp.path().join("run");
        fs::create_dir_all(folder.join("a/b/c")).unwrap();
        fs::write(folder.join("a/b/file"), "text").unwrap();
        fs::create_dir(folder.join("moved-1")).unwrap();
        fs::write(folder.join("moved-2"), "text").unwrap();
        let mut deepest_folder = openat(CWD, &folder, OFlags::DIRECTORY, Mode::empty()).unwrap();
        let name = "x".repeat(NAME_LENGTH);
        for _ in 0..NESTING_DEPTH {
            mkdirat(&deepest_folder, &*name, Mode::RWXU).unwrap();
            deepest_folder =
                openat(&deepest_folder, &*name, OFlags::DIRECTORY, Mode::empty()).unwrap();
        }
        for closed in ["a/b", "a"] {
            fs::set_permissions(folder.join(closed), Permissions::from_mode(0o0)).unwrap();
        }
        remove_folder(&folder).unwrap();
        assert!(!folder.exists());
    }

    #[test]
    fn remove_folder_does_not_follow_symlinks() {
        let temp = tempfile::tempdir().unwrap();
        let (folder, other) = (temp.path().join("run"), temp.path().join("other"));
        fs::create_dir_all(folder.join("below")).unwrap();
        fs::create_dir(&other).unwrap();
        fs::write(other.join("precious"), "text").unwrap();
        symlink(&other, folder.join("link")).unwrap();
        symlink(&other, folder.join("below/link")).unwrap();
        remove_folder(&folder).unwrap();
        assert_eq!(fs::read_to_string(other.join("precious")).unwrap(), "text");
    }
}
