//! Gives a program a private `/tmp`, in a new mount namespace.
//!
//! The new mount hides the original contents of `/tmp`, which often include the program itself.
//! Each hidden path that the sandbox rules list is therefore mounted again at its original
//! location.
//!
//! Landlock's write permission for `/tmp` also applies to everything below it. These mounts are
//! therefore read-only, unless the rules allow writing to them. Their parent folders are read-only
//! too, so that the program cannot move a mount away and replace it with its own files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};

use nix::mount::{MsFlags, mount};
use nix::sched::CloneFlags;
use rustix::fs::{FileType, Mode, OFlags, StatVfsMountFlags, fstat, open, statvfs};
use rustix::process::umask;

use super::namespace;
use crate::rules::TEMP;
use crate::{Error, Rules};

/// The second system-wide folder for temporary files, besides `/tmp`.
const VAR_TEMP: &str = "/var/tmp";

const NONE: Option<&str> = None;

/// A file or folder that remains visible at its original path after the private `/tmp` is mounted.
struct PreservedPath {
    /// A file descriptor that still refers to the file after the new mount hides its path.
    handle: OwnedFd,
    is_writable: bool,
}

/// Mounts `folder` as `/tmp` and `/var/tmp` for this process. The process must be single-threaded.
pub(super) fn mount_private_temp(
    folder: &Path,
    rules: &Rules,
    switches_user: bool,
) -> Result<(), Error> {
    enter_mount_namespace(switches_user)
        .and_then(|()| mount_over_temp(folder, rules))
        .map_err(Error::Temp)
}

/// Tries each kind of mount that [`mount_private_temp`] needs. Some machines allow a mount
/// namespace but forbid mounting in it.
pub(super) fn probe_mounts(switches_user: bool) -> Result<(), Error> {
    let temp = Path::new(TEMP);
    let result = enter_mount_namespace(switches_user).and_then(|()| {
        mount_empty(temp)?;
        bind_mount(&open_path_handle(temp)?, temp)?;
        make_read_only(temp)
    });
    result.map_err(Error::Temp)
}

fn enter_mount_namespace(switches_user: bool) -> io::Result<()> {
    namespace::enter(CloneFlags::CLONE_NEWNS, switches_user)?;
    // Disable mount propagation, so that the new mounts do not appear outside this namespace.
    Ok(mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_SLAVE, NONE)?)
}

fn mount_over_temp(folder: &Path, rules: &Rules) -> io::Result<()> {
    let temp = Path::new(TEMP);
    let preserved = paths_to_preserve(folder, rules);
    bind_mount(&open_path_handle(folder)?, temp)?;
    // Set a permissive umask, because the program may run as another user who must traverse the
    // folders that are created here.
    let old_umask = umask(Mode::WGRP | Mode::WOTH);
    let top_names = preserved.keys().filter_map(|name| name.parent()?.iter().next());
    let top_folders: BTreeSet<PathBuf> = top_names.map(|name| temp.join(name)).collect();
    for top_folder in &top_folders {
        fs::create_dir(top_folder)?;
        mount_empty(top_folder)?;
    }
    for (name, entry) in &preserved {
        entry.mount_at(&temp.join(name))?;
    }
    top_folders.iter().try_for_each(|top_folder| make_read_only(top_folder))?;
    umask(old_umask);
    if Path::new(VAR_TEMP).is_dir() {
        mount(Some(TEMP), VAR_TEMP, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)?;
    }
    Ok(())
}

/// Returns the paths in `rules` that are hidden when `private_temp` is mounted. Each key is a path
/// relative to `/tmp` or `/var/tmp`.
fn paths_to_preserve(private_temp: &Path, rules: &Rules) -> BTreeMap<PathBuf, PreservedPath> {
    let hidden_folders: Vec<PathBuf> =
        [TEMP, VAR_TEMP].map(Path::new).into_iter().flat_map(with_canonical_form).collect();
    let read = rules.read.iter().chain(&rules.execute).map(|path| (path, false));
    let rule_paths = read.chain(rules.write.iter().map(|path| (path, true)));
    let mut preserved = BTreeMap::new();
    for (path, is_writable) in rule_paths.filter(|(path, _)| *path != private_temp) {
        for path in with_canonical_form(path) {
            let name = hidden_folders.iter().find_map(|folder| path.strip_prefix(folder).ok());
            if let Some(name) = name.filter(|name| !name.as_os_str().is_empty())
                && let Ok(handle) = open_path_handle(&path)
            {
                preserved.insert(name.to_owned(), PreservedPath { handle, is_writable });
            }
        }
    }
    // Skip paths inside a preserved folder, because mounting the folder also makes its contents
    // visible.
    let all_names: BTreeSet<PathBuf> = preserved.keys().cloned().collect();
    preserved.retain(|name, _| !name.ancestors().skip(1).any(|folder| all_names.contains(folder)));
    preserved
}

/// Returns `path` unchanged, followed by its canonical form without symbolic links.
fn with_canonical_form(path: &Path) -> impl Iterator<Item = PathBuf> {
    [path.to_owned()].into_iter().chain(path.canonicalize())
}

impl PreservedPath {
    fn mount_at(&self, path: &Path) -> io::Result<()> {
        if FileType::from_raw_mode(fstat(&self.handle)?.st_mode).is_dir() {
            fs::create_dir_all(path)?;
        } else {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            File::create(path)?;
        }
        bind_mount(&self.handle, path)?;
        if self.is_writable { Ok(()) } else { make_read_only(path) }
    }
}

fn open_path_handle(path: &Path) -> io::Result<OwnedFd> {
    Ok(open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?)
}

fn bind_mount(handle: &OwnedFd, mount_point: &Path) -> io::Result<()> {
    let source = format!("/proc/self/fd/{}", handle.as_raw_fd());
    Ok(mount(Some(&*source), mount_point, NONE, MsFlags::MS_BIND, NONE)?)
}

fn mount_empty(mount_point: &Path) -> io::Result<()> {
    Ok(mount(Some("tmpfs"), mount_point, Some("tmpfs"), MsFlags::empty(), Some("mode=755"))?)
}

fn make_read_only(mount_point: &Path) -> io::Result<()> {
    // Keep these existing mount flags, because a remount in a user namespace fails if it would
    // clear any of them.
    let locked_flags =
        StatVfsMountFlags::NOSUID | StatVfsMountFlags::NODEV | StatVfsMountFlags::NOEXEC;
    let locked_flags =
        MsFlags::from_bits_truncate((statvfs(mount_point)?.f_flag & locked_flags).bits());
    let flags = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY | locked_flags;
    Ok(mount(NONE, mount_point, NONE, flags, NONE)?)
}
