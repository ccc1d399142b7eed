//! Makes a program accessible to the user ID of a sandboxed job.
//!
//! A job's user ID has no privileges, so it can use only files that are accessible to all users. A
//! program inside a private folder, such as root's home, is hard-linked into a public folder. If
//! linking is not possible, the program is copied.

use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustix::fs::{Access, StatVfsMountFlags, access, statvfs};
use rustix::process::{Gid, Uid, geteuid};
use rustix::thread::{set_thread_groups, set_thread_res_gid, set_thread_res_uid};
use tempfile::{Builder, TempDir};

use crate::user_ids::{JOB_USER_IDS, UserId};
use crate::{owner, walk};

/// A program at a path that sandboxed jobs can access.
#[derive(Debug)]
pub struct PlacedProgram {
    path: PathBuf,
    /// The temporary folder that contains the link or copy of the program, if any. The folder is
    /// removed on drop.
    _folder: Option<TempDir>,
    /// A reference that tells its creator that the program is still in use.
    _guard: Option<Arc<()>>,
    /// A locked file that prevents the removal of the program.
    _lock: Option<fs::File>,
}

impl PlacedProgram {
    /// Returns the path of the program.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Keeps the file `lock` open until this value is dropped, so that the program is not deleted
    /// while it is in use.
    #[must_use]
    pub fn with_lock(self, lock: Option<fs::File>) -> Self {
        Self { _lock: lock, ..self }
    }

    /// Keeps `guard` until this value is dropped.
    #[must_use]
    pub fn with_guard(self, guard: Arc<()>) -> Self {
        Self { _guard: Some(guard), ..self }
    }

    /// Uses `program` at its current path, without a link or a copy.
    pub(crate) fn at_original_path(program: &Path) -> Self {
        Self { path: program.to_owned(), _folder: None, _lock: None, _guard: None }
    }

    /// Makes `program` accessible to all users. If it is not accessible already, it is hard-linked
    /// or copied into a new folder inside `temp`. `temp` must be accessible to all users.
    pub(crate) fn make_accessible(program: &Path, temp: &Path) -> io::Result<Self> {
        if is_accessible(program) {
            return Ok(Self::at_original_path(program));
        }
        let folder = open_folder("program-", temp)?;
        let name = program.file_name().ok_or(io::ErrorKind::InvalidInput)?;
        let path = folder.path().join(name);
        if !has_mode_bits(&program.metadata()?, OTHERS_READ_EXECUTE)
            || fs::hard_link(program, &path).is_err()
        {
            copy_program(program, &path)?;
            fs::set_permissions(&path, Permissions::from_mode(0o755))?;
        }
        Ok(Self { path, _folder: Some(folder), _lock: None, _guard: None })
    }
}

/// Copies `program` to the new private file `path`, and waits until the copy can be executed.
///
/// A process that another thread is spawning inherits the open file until it calls `exec`, and a
/// file that is open for writing cannot be executed. That process also shares the file's lock, so
/// the lock becomes free when the last writer has closed the file.
fn copy_program(program: &Path, path: &Path) -> io::Result<()> {
    let mut copy = fs::File::options().write(true).create_new(true).mode(0o700).open(path)?;
    io::copy(&mut fs::File::open(program)?, &mut copy)?;
    // Ignore lock errors, because some file systems have no locks.
    let _ = copy.lock();
    drop(copy);
    let _ = fs::File::open(path)?.lock_shared();
    Ok(())
}

/// Creates a temporary folder in `temp` that every user can read, regardless of the umask.
///
/// # Errors
/// Fails if the folder cannot be created or its permissions cannot be set.
pub fn open_folder(prefix: &str, temp: &Path) -> io::Result<TempDir> {
    let folder = Builder::new().prefix(&owner::name_prefix(prefix)).tempdir_in(temp)?;
    fs::set_permissions(folder.path(), Permissions::from_mode(0o755))?;
    Ok(folder)
}

/// Returns whether every user can read `path` and everything below it. The check is recursive,
/// because a public folder may contain files that were written under a stricter umask. Symlinks are
/// not followed.
pub fn is_public(path: &Path) -> bool {
    match path.symlink_metadata() {
        Ok(metadata) if metadata.is_dir() => {
            has_mode_bits(&metadata, OTHERS_READ | OTHERS_TRAVERSE)
                && walk::entries(path).all(|entry| is_public(&entry.path))
        }
        Ok(metadata) => has_mode_bits(&metadata, OTHERS_READ),
        // The path was removed after it was listed, so no job needs it.
        Err(_) => true,
    }
}

/// Mode bit that allows other users to read a file or list a folder.
const OTHERS_READ: u32 = 0o4;
/// Mode bits that allow other users to read and execute a file.
const OTHERS_READ_EXECUTE: u32 = 0o5;
/// Mode bit that allows other users to traverse a folder.
const OTHERS_TRAVERSE: u32 = 0o1;

/// Returns whether all users can access `path`. A file must be readable and executable. A folder
/// and all ancestors of `path` must be traversable.
pub(crate) fn is_accessible(path: &Path) -> bool {
    let Ok(path) = path.canonicalize() else { return false };
    let modes_allow = path.ancestors().all(|ancestor| {
        ancestor.metadata().is_ok_and(|metadata| {
            has_mode_bits(
                &metadata,
                if metadata.is_dir() { OTHERS_TRAVERSE } else { OTHERS_READ_EXECUTE },
            )
        })
    });
    modes_allow && job_user_can_access(&path)
}

/// Checks access to `path` with the user ID of a job. The mode bits are not enough, because some
/// file systems admit only the user who mounted them, and others forbid execution. Returns `true`
/// if this process cannot switch users to run the check.
fn job_user_can_access(path: &Path) -> bool {
    // Reserve an unused user ID, so that no job can interfere with the thread that runs the check.
    let Ok(id) = UserId::reserve() else { return true };
    let (user, group) = (Uid::from_raw(id.id()), Gid::from_raw(id.id()));
    // These calls change the user of the calling thread only, not of the whole process.
    let check_access = || -> io::Result<bool> {
        set_thread_groups(&[])?;
        set_thread_res_gid(group, group, group)?;
        set_thread_res_uid(user, user, user)?;
        Ok(access(path, Access::EXEC_OK).is_ok())
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, check_access);
        !thread.is_ok_and(|thread| matches!(thread.join(), Ok(Ok(false))))
    })
}

fn has_mode_bits(metadata: &Metadata, bits: u32) -> bool {
    metadata.permissions().mode() & bits == bits
}

/// Returns the first system folder for temporary files that all users can access, and in which
/// programs can be written and executed.
pub(crate) fn find_public_temp() -> Option<PathBuf> {
    temp_folders().into_iter().find(|folder| can_host_programs(folder) && is_accessible(folder))
}

/// Returns the folders in which the current user's jobs may have temporary files, in order of
/// preference. Only root needs more than one folder, because its jobs have other user IDs.
pub fn temp_folders() -> Vec<PathBuf> {
    let public =
        ["/tmp", "/var/tmp"].map(PathBuf::from).into_iter().filter(|_| geteuid().is_root());
    [std::env::temp_dir()].into_iter().chain(public).collect()
}

/// Returns whether the user ID `user` is the current user, or the user of one of its jobs.
pub fn is_own_user(user: u32) -> bool {
    user == geteuid().as_raw() || (geteuid().is_root() && JOB_USER_IDS.contains(&user))
}

/// Returns whether the file system of `folder` is writable and allows programs to be executed.
fn can_host_programs(folder: &Path) -> bool {
    let blocking_flags = StatVfsMountFlags::NOEXEC | StatVfsMountFlags::RDONLY;
    statvfs(folder).is_ok_and(|stats| !stats.f_flag.intersects(blocking_flags))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
    }

    /// Creates a program with permissions `mode` in a folder with permissions `folder_mode`.
    /// Returns the public temporary folder that contains both, and the program's path.
    fn create_program(folder_mode: u32, mode: u32) -> (TempDir, PathBuf) {
        let root = open_folder("all-", &std::env::temp_dir()).unwrap();
        let folder = root.path().join("folder");
        fs::create_dir(&folder).unwrap();
        let program = folder.join("judge");
        fs::write(&program, "#!/bin/sh\n").unwrap();
        set_mode(&program, mode);
        set_mode(&folder, folder_mode);
        (root, program)
    }

    #[test]
    fn folder_is_public_only_if_everyone_can_read_all_entries() {
        for (folder_mode, mode, expected) in
            [(0o755, 0o644, true), (0o755, 0o600, false), (0o711, 0o644, false)]
        {
            let (root, _) = create_program(folder_mode, mode);
            assert_eq!(is_public(root.path()), expected, "{folder_mode:o} {mode:o}");
        }
    }

    #[test]
    fn make_accessible_keeps_the_path_of_a_public_program() {
        let (temp, program) = create_program(0o755, 0o755);
        assert_eq!(PlacedProgram::make_accessible(&program, temp.path()).unwrap().path(), program);
    }

    #[test]
    fn make_accessible_gives_a_private_program_a_temporary_public_path() {
        for (folder_mode, mode) in [(0o700, 0o755), (0o755, 0o700)] {
            let (temp, program) = create_program(folder_mode, mode);
            let placed = PlacedProgram::make_accessible(&program, temp.path()).unwrap();
            assert_ne!(placed.path(), program);
            assert_eq!(placed.path().file_name(), program.file_name());
            assert!(is_accessible(placed.path()));
            assert_eq!(program.metadata().unwrap().permissions().mode() & 0o777, mode);
            let link = placed.path().to_owned();
            drop(placed);
            assert!(!link.exists());
        }
    }
}
