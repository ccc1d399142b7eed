//! Where a job's user id can reach a program.
//!
//! A user id of its own is nobody: it reaches only what is open to all. A program below a closed
//! folder, as root's home is, is linked to an open one, or copied where it cannot be linked.

use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crate::walk;
use tempfile::{Builder, TempDir};

#[cfg(target_os = "linux")]
use crate::ids::UserId;

/// A program where jobs reach it.
#[derive(Debug)]
pub struct Placed {
    path: PathBuf,
    /// Removes the link, where there is one.
    _folder: Option<TempDir>,
}

impl Placed {
    /// Returns the path of the program.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// A program that is reached where it is.
    pub(crate) fn here(program: &Path) -> Self {
        Self { path: program.to_owned(), _folder: None }
    }

    /// `program` itself if it is open to all; else a link to it, or a copy, in a folder of its own
    /// in `temp`, which is.
    pub(crate) fn open(program: &Path, temp: &Path) -> io::Result<Self> {
        if is_open(program) {
            return Ok(Self::here(program));
        }
        let folder = open_folder("program-", temp)?;
        let name = program.file_name().ok_or(io::ErrorKind::InvalidInput)?;
        let path = folder.path().join(name);
        if !allows(&program.metadata()?, FILE) || fs::hard_link(program, &path).is_err() {
            fs::copy(program, &path)?;
            fs::set_permissions(&path, Permissions::from_mode(0o755))?;
        }
        Ok(Self { path, _folder: Some(folder) })
    }
}

/// Creates a temporary folder in `temp` that every user can read, whatever the umask is.
///
/// # Errors
/// Those of creating it.
pub fn open_folder(prefix: &str, temp: &Path) -> io::Result<TempDir> {
    let folder = Builder::new().prefix(prefix).tempdir_in(temp)?;
    fs::set_permissions(folder.path(), Permissions::from_mode(0o755))?;
    Ok(folder)
}

/// Whether every user can read `path` and all below it. An open folder may hold files that were
/// written under a stricter umask. Links are not followed.
pub fn is_public(path: &Path) -> bool {
    match path.symlink_metadata() {
        Ok(of) if of.is_dir() => {
            allows(&of, READ | FOLDER) && walk::entries(path).all(|entry| is_public(&entry.path))
        }
        Ok(of) => allows(&of, READ),
        // It was removed meanwhile, so no job needs it.
        Err(_) => true,
    }
}

/// Permission that others need to read a file or list a folder.
const READ: u32 = 0o4;
/// Permissions that others need for a file that they are to start: to read it and to execute it.
const FILE: u32 = 0o5;
/// Permission that others need for a folder on the way to it: to pass.
const FOLDER: u32 = 0o1;

/// Whether everybody can reach the file at `path`, and read and execute it; or the folder at
/// `path`, and what is in it.
pub(crate) fn is_open(path: &Path) -> bool {
    let Ok(path) = path.canonicalize() else { return false };
    let says_so = path.ancestors().all(|part| {
        part.metadata().is_ok_and(|of| allows(&of, if of.is_dir() { FOLDER } else { FILE }))
    });
    says_so && is_reached(&path)
}

/// Whether the user of a job reaches `path` in truth. Some file systems let in only who has mounted
/// them, and some start no programs, whatever the permissions say. Who may not become another user
/// cannot try it.
#[cfg(target_os = "linux")]
fn is_reached(path: &Path) -> bool {
    use rustix::fs::{Access, access};
    use rustix::process::{Gid, Uid};
    use rustix::thread::{set_thread_groups, set_thread_res_gid, set_thread_res_uid};

    // Nobody else has this id, so no job can do anything to the thread.
    let Ok(id) = UserId::take() else { return true };
    let (user, group) = (Uid::from_raw(id.id()), Gid::from_raw(id.id()));
    // Only this thread becomes that user.
    let look = || -> io::Result<bool> {
        set_thread_groups(&[])?;
        set_thread_res_gid(group, group, group)?;
        set_thread_res_uid(user, user, user)?;
        Ok(access(path, Access::EXEC_OK).is_ok())
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, look);
        !thread.is_ok_and(|thread| matches!(thread.join(), Ok(Ok(false))))
    })
}

#[cfg(not(target_os = "linux"))]
fn is_reached(_path: &Path) -> bool {
    true
}

fn allows(of: &Metadata, what: u32) -> bool {
    of.permissions().mode() & what == what
}

/// The first folder for temporary files that is open to all and in which programs can be put and
/// started.
pub(crate) fn open_temp() -> Option<PathBuf> {
    let candidates = [std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
    candidates.into_iter().find(|folder| takes_programs(folder) && is_open(folder))
}

/// Whether the file system of `folder` lets programs be written and started.
#[cfg(target_os = "linux")]
fn takes_programs(folder: &Path) -> bool {
    use rustix::fs::{StatVfsMountFlags, statvfs};

    let refused = StatVfsMountFlags::NOEXEC | StatVfsMountFlags::RDONLY;
    statvfs(folder).is_ok_and(|of| !of.f_flag.intersects(refused))
}

#[cfg(not(target_os = "linux"))]
fn takes_programs(_folder: &Path) -> bool {
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
    }

    /// A program with this mode in a folder with that one, below a folder that is open.
    fn program(folder_mode: u32, mode: u32) -> (TempDir, PathBuf) {
        let all = open_folder("all-", &std::env::temp_dir()).unwrap();
        let folder = all.path().join("folder");
        fs::create_dir(&folder).unwrap();
        let program = folder.join("judge");
        fs::write(&program, "#!/bin/sh\n").unwrap();
        with_mode(&program, mode);
        with_mode(&folder, folder_mode);
        (all, program)
    }

    #[test]
    fn one_private_file_or_folder_makes_a_tree_private() {
        for (folder_mode, mode, expected) in
            [(0o755, 0o644, true), (0o755, 0o600, false), (0o711, 0o644, false)]
        {
            let (all, _) = program(folder_mode, mode);
            assert_eq!(is_public(all.path()), expected, "{folder_mode:o} {mode:o}");
        }
    }

    #[test]
    fn a_program_that_is_open_stays_where_it_is() {
        let (temp, program) = program(0o755, 0o755);
        assert_eq!(Placed::open(&program, temp.path()).unwrap().path(), program);
    }

    #[test]
    fn a_program_in_a_closed_folder_is_linked_and_one_that_is_closed_itself_is_copied() {
        for (folder_mode, mode) in [(0o700, 0o755), (0o755, 0o700)] {
            let (temp, program) = program(folder_mode, mode);
            let placed = Placed::open(&program, temp.path()).unwrap();
            assert_ne!(placed.path(), program);
            assert_eq!(placed.path().file_name(), program.file_name());
            assert!(is_open(placed.path()));
            assert_eq!(program.metadata().unwrap().permissions().mode() & 0o777, mode);
            let link = placed.path().to_owned();
            drop(placed);
            assert!(!link.exists());
        }
    }
}
