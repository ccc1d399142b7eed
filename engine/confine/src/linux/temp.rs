//! A `/tmp` of a program's own, in a mount namespace.
//!
//! The mount hides what lay in `/tmp`, which is often the program itself. So each path that the
//! rules name there is mounted at its place again. Landlock grants below a folder all that it
//! grants for the folder, so these mounts are read-only, and so are the folders that lead to them:
//! the program could otherwise move one away and put files of its own in its place.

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

/// The other folder that all programs of a machine write to.
const VAR_TEMP: &str = "/var/tmp";

const NONE: Option<&str> = None;

/// A file or a folder that stays at its path.
struct Kept {
    /// Leads to it once its path does not.
    handle: OwnedFd,
    is_written: bool,
}

/// Makes `folder` the `/tmp` and the `/var/tmp` of this process, which must have one thread.
pub(super) fn take_own(folder: &Path, rules: &Rules, changes: bool) -> Result<(), Error> {
    enter(changes).and_then(|()| cover(folder, rules)).map_err(Error::Temp)
}

/// Makes each kind of mount that [`take_own`] does. Some machines allow the namespace, and none.
pub(super) fn try_it(changes: bool) -> Result<(), Error> {
    let temp = Path::new(TEMP);
    let tried = enter(changes).and_then(|()| {
        mount_empty(temp)?;
        bind(&handle(temp)?, temp)?;
        make_read_only(temp)
    });
    tried.map_err(Error::Temp)
}

fn enter(changes: bool) -> io::Result<()> {
    namespace::enter(CloneFlags::CLONE_NEWNS, changes)?;
    // Else the machine would get our mounts, too.
    Ok(mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_SLAVE, NONE)?)
}

fn cover(folder: &Path, rules: &Rules) -> io::Result<()> {
    let temp = Path::new(TEMP);
    let kept = kept(folder, rules);
    bind(&handle(folder)?, temp)?;
    // The program may be another user's, who has to pass the folders that are made here.
    let mask = umask(Mode::WGRP | Mode::WOTH);
    let firsts = kept.keys().filter_map(|name| name.parent()?.iter().next());
    let ways: BTreeSet<PathBuf> = firsts.map(|first| temp.join(first)).collect();
    for way in &ways {
        fs::create_dir(way)?;
        mount_empty(way)?;
    }
    for (name, kept) in &kept {
        kept.mount_at(&temp.join(name))?;
    }
    ways.iter().try_for_each(|way| make_read_only(way))?;
    umask(mask);
    if Path::new(VAR_TEMP).is_dir() {
        mount(Some(TEMP), VAR_TEMP, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)?;
    }
    Ok(())
}

/// Returns all that `rules` name in the folders that `own` will hide, by its path in there.
fn kept(own: &Path, rules: &Rules) -> BTreeMap<PathBuf, Kept> {
    let hidden: Vec<PathBuf> =
        [TEMP, VAR_TEMP].map(Path::new).into_iter().flat_map(names).collect();
    let read = rules.read.iter().chain(&rules.execute).map(|path| (path, false));
    let named = read.chain(rules.write.iter().map(|path| (path, true)));
    let mut kept = BTreeMap::new();
    for (path, is_written) in named.filter(|(path, _)| *path != own) {
        for path in names(path) {
            let name = hidden.iter().find_map(|folder| path.strip_prefix(folder).ok());
            if let Some(name) = name.filter(|name| !name.as_os_str().is_empty())
                && let Ok(handle) = handle(&path)
            {
                kept.insert(name.to_owned(), Kept { handle, is_written });
            }
        }
    }
    // A folder brings all that is in it.
    let all: BTreeSet<PathBuf> = kept.keys().cloned().collect();
    kept.retain(|name, _| !name.ancestors().skip(1).any(|folder| all.contains(folder)));
    kept
}

/// Returns `path` as it is written, and as it is without symbolic links.
fn names(path: &Path) -> impl Iterator<Item = PathBuf> {
    [path.to_owned()].into_iter().chain(path.canonicalize())
}

impl Kept {
    fn mount_at(&self, path: &Path) -> io::Result<()> {
        if FileType::from_raw_mode(fstat(&self.handle)?.st_mode).is_dir() {
            fs::create_dir_all(path)?;
        } else {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            File::create(path)?;
        }
        bind(&self.handle, path)?;
        if self.is_written { Ok(()) } else { make_read_only(path) }
    }
}

fn handle(path: &Path) -> io::Result<OwnedFd> {
    Ok(open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?)
}

fn bind(handle: &OwnedFd, at: &Path) -> io::Result<()> {
    let from = format!("/proc/self/fd/{}", handle.as_raw_fd());
    Ok(mount(Some(&*from), at, NONE, MsFlags::MS_BIND, NONE)?)
}

fn mount_empty(at: &Path) -> io::Result<()> {
    Ok(mount(Some("tmpfs"), at, Some("tmpfs"), MsFlags::empty(), Some("mode=755"))?)
}

fn make_read_only(at: &Path) -> io::Result<()> {
    // A user namespace refuses a call that would lift one of these.
    let limits = StatVfsMountFlags::NOSUID | StatVfsMountFlags::NODEV | StatVfsMountFlags::NOEXEC;
    let limits = MsFlags::from_bits_truncate((statvfs(at)?.f_flag & limits).bits());
    let flags = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY | limits;
    Ok(mount(NONE, at, NONE, flags, NONE)?)
}
