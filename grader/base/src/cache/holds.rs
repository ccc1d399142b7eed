//! Protects the cache entries that a running command uses.
//!
//! Each entry has a lock file below the cache's folder `locks`. A process that uses the entry has a
//! shared lock on that file, and a process that removes the entry has an exclusive lock. The lock
//! file is not inside the entry, so an entry can be protected before it is built.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use confine::process_stat::ProcessStat;
use confine::walk;
use tempfile::TempDir;

use super::ROOT_NAME;
use super::checksums::record_path;
use super::programs::executables;
use super::repair::{restart_if_programs_are_damaged, track_program};
use crate::signals::wait_for_lock;

/// Name of the cache's subfolder for lock files.
const LOCKS_FOLDER: &str = "locks";
/// Name of the cache's subfolder for the files that [`lend_to_parent`] writes.
const LEASES_FOLDER: &str = "leases";

/// A substring in the name of every temporary folder. Folders whose names are equal up to this
/// substring share one lock file. A process therefore needs only a few open files to lock all of
/// its temporary folders.
pub(super) const TEMP_MARKER: &str = ".tmp.";

/// The entries that this process uses until it exits.
static PROCESS_HOLDS: Mutex<BTreeMap<PathBuf, Hold>> = Mutex::new(BTreeMap::new());

/// Prevents every `grader` process from removing one cache entry, until this value is dropped.
#[derive(Debug)]
#[must_use = "the entry may be removed as soon as this value is dropped"]
pub struct Hold {
    entry: PathBuf,
    lock: Option<File>,
}

impl Hold {
    /// Returns the locked file, which protects the entry until it is closed.
    pub fn into_lock(mut self) -> Option<File> {
        self.lock.take()
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        let is_missing = mark_used(&self.entry).is_err() && !self.entry.exists();
        // If the entry was never created and nobody else has locked it, delete its lock file.
        if is_missing && self.lock.as_ref().is_some_and(|lock| lock.try_lock().is_ok()) {
            remove_if_current(self.lock.as_ref(), &lock_path(&self.entry));
        }
        // Closing the file is not enough. A process that another thread is spawning has a copy of
        // the file until it calls `exec`, and would keep the lock.
        if let Some(lock) = &self.lock {
            let _ = lock.unlock();
        }
    }
}

/// Marks the cache entry at the path `entry` as used, and protects it from removal. Call this
/// before checking whether the entry exists.
///
/// Errors are ignored, because a read-only cache can still provide the entries that it contains.
pub fn hold(entry: &Path) -> Hold {
    super::note_use();
    let path = lock_path(entry);
    let lock = loop {
        let lock = open_lock(&path).ok();
        let lock = lock.filter(|lock| wait_for_lock(|| lock.try_lock_shared()).is_ok());
        // Try again if another process removed the entry and its lock file while we waited.
        if lock.as_ref().is_none_or(|lock| is_current(lock, &path)) {
            break lock;
        }
    };
    let _ = mark_used(entry);
    Hold { entry: entry.to_owned(), lock }
}

/// Like [`hold`], but protects `entry` until the command ends. Each entry needs an open file, so
/// use this only for entries that all submissions share.
pub fn hold_until_exit(entry: &Path) {
    process_holds().entry(entry.to_owned()).or_insert_with(|| hold(entry));
}

/// Creates a temporary folder in the cache's subfolder `parent`. Other processes remove the folder
/// only if this process is killed and leaves it behind.
pub fn temp_folder(parent: &Path, prefix: &str) -> io::Result<TempDir> {
    // Include the time, because processes in different containers can have the same ID.
    static OWNER: LazyLock<String> = LazyLock::new(|| {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        format!("{}-{:x}", std::process::id(), now.subsec_nanos())
    });
    let name = format!("{prefix}-{}", *OWNER);
    fs::create_dir_all(parent)?;
    hold_until_exit(&parent.join(&name));
    tempfile::Builder::new().prefix(&(name + TEMP_MARKER)).tempdir_in(parent)
}

/// Protects the entries that were passed to [`hold_until_exit`] until the parent process exits. The
/// entries are listed in a file, which is called a lease. This is needed when a student runs
/// `cargo test` in the starter code, because the tests run the cached programs after `grader` has
/// exited.
pub fn lend_to_parent(root: &Path) {
    // The parent cannot check the programs after a failure, so check them now.
    let entries: Vec<PathBuf> = process_holds().keys().cloned().collect();
    let programs = entries.iter().flat_map(|entry| executables(entry));
    let _guards: Vec<_> = programs
        .filter(|file| record_path(file).exists())
        .map(|file| track_program(&file))
        .collect();
    restart_if_programs_are_damaged();
    let parent = std::os::unix::process::parent_id().to_string();
    let Some(name) = lease_name(&parent) else { return };
    let folder = root.join(LEASES_FOLDER);
    for lease in walk::entries(&folder).filter(|lease| !is_active(lease)) {
        let _ = fs::remove_file(lease.path);
    }
    let locks: Vec<_> = process_holds().keys().map(|entry| lease_line(entry)).collect();
    // Append, because one parent can request several programs.
    let _ = fs::create_dir_all(&folder)
        .and_then(|()| File::options().append(true).create(true).open(folder.join(name)))
        .and_then(|mut lease| io::Write::write_all(&mut lease, &locks.concat()));
}

/// Returns whether [`lend_to_parent`] protects `entry` for a process that is still running. `entry`
/// is either an entry of the cache folder `root`, or the target directory of another version of the
/// toolkit. A target directory is protected if any entry in it is protected.
pub(super) fn is_lent(entry: &Path, root: &Path) -> bool {
    let active_leases = |root: &Path| walk::entries(root.join(LEASES_FOLDER)).filter(is_active);
    let line = lease_line(entry);
    let lists_entry = |lease: walk::Entry| {
        let text = fs::read(lease.path).unwrap_or_default();
        text.split_inclusive(|byte| *byte == b'\n').any(|listed| listed == line)
    };
    active_leases(root).any(lists_entry) || active_leases(&entry.join(ROOT_NAME)).next().is_some()
}

/// Returns the line that identifies `entry` in a lease file (see [`lend_to_parent`]). The line
/// contains a relative path, because processes may reach the cache through different symlinks.
fn lease_line(entry: &Path) -> Vec<u8> {
    [split_at_root(entry).1.as_os_str().as_bytes(), b"\n"].concat()
}

/// Returns the ID and the start time of the process `pid`, or `None` if it does not exist. The
/// start time distinguishes the process from a later one with the same ID.
fn lease_name(pid: &str) -> Option<String> {
    Some(format!("{pid}-{}", ProcessStat::for_process(pid)?.start_ticks))
}

fn is_active(lease: &walk::Entry) -> bool {
    let name = lease.name().to_string_lossy();
    name.split_once('-').and_then(|(pid, _)| lease_name(pid)).is_some_and(|active| active == name)
}

/// The result of trying to get exclusive access to an entry.
pub(super) enum Claim {
    /// No process uses the entry, and none can start to use it while this value exists.
    Exclusive(#[expect(dead_code, reason = "it acts when it is dropped")] ExclusiveLock),
    InUse,
    /// The lock file cannot be created, or the file system does not support locks.
    Unknown,
}

/// An exclusive lock. Dropping it deletes the lock file.
pub(super) struct ExclusiveLock(File, PathBuf);

impl Drop for ExclusiveLock {
    fn drop(&mut self) {
        remove_if_current(Some(&self.0), &self.1);
    }
}

/// Tries to get exclusive access to `entry`, without waiting.
pub(super) fn claim(entry: &Path) -> Claim {
    let path = lock_path(entry);
    let Ok(lock) = open_lock(&path) else { return Claim::Unknown };
    match lock.try_lock() {
        Ok(()) if is_current(&lock, &path) => Claim::Exclusive(ExclusiveLock(lock, path)),
        Ok(()) | Err(TryLockError::WouldBlock) => Claim::InUse,
        Err(TryLockError::Error(_)) => Claim::Unknown,
    }
}

/// Makes other processes wait before they build the same cache entry, until this value is dropped.
#[must_use = "another process may start to build as soon as this value is dropped"]
pub struct BuildLock {
    _claim: Claim,
}

/// Waits until no other process or thread is building `entry`, and calls `on_wait` if it has to.
/// The caller must then check again whether the entry exists.
///
/// Errors are ignored, because two builds of one entry only waste time.
pub fn lock_build(entry: &Path, on_wait: impl FnOnce()) -> BuildLock {
    // The entry's own lock cannot be used, because each waiting process shares that lock.
    let name = entry.with_added_extension("building");
    let (mut result, mut on_wait) = (Claim::Unknown, Some(on_wait));
    let _ = wait_for_lock(|| {
        result = claim(&name);
        if matches!(result, Claim::InUse) {
            if let Some(on_wait) = on_wait.take() {
                on_wait();
            }
            return Err(TryLockError::WouldBlock);
        }
        Ok(())
    });
    BuildLock { _claim: result }
}

/// Deletes each lock file whose entry does not exist in `folder`. A process leaves such lock files
/// behind if it is killed.
pub(super) fn remove_stale_locks(folder: &Path) {
    let locks = walk::entries(lock_path(&folder.join("entry")).with_file_name(""));
    let entries = locks.filter(|lock| lock.kind.is_file()).map(|lock| folder.join(lock.name()));
    entries.filter(|entry| !entry.exists()).for_each(|entry| drop(claim(&entry)));
}

/// Releases the entries that were passed to [`hold_until_exit`].
pub(super) fn release_all() {
    process_holds().clear();
}

/// Returns the path of the lock file that protects `entry`.
pub(super) fn lock_path(entry: &Path) -> PathBuf {
    let (root, relative) = split_at_root(entry);
    let name = entry.file_name().unwrap_or_default().to_string_lossy();
    let name = name.split(TEMP_MARKER).next().unwrap_or_default();
    root.join(LOCKS_FOLDER).join(relative).with_file_name(name)
}

/// Returns the cache folder that contains `entry`, and the path of `entry` within that folder.
fn split_at_root(entry: &Path) -> (&Path, &Path) {
    let root = entry.ancestors().skip(1).take(2).find(|folder| folder.ends_with(ROOT_NAME));
    let root = root.or(entry.parent()).unwrap_or(entry);
    (root, entry.trim_prefix(root))
}

fn open_lock(path: &Path) -> io::Result<File> {
    let create = || File::options().read(true).append(true).create(true).open(path);
    create()
        .or_else(|_| fs::create_dir_all(path.with_file_name("")).and_then(|()| create()))
        // The lock file may belong to another user.
        .or_else(|_| File::open(path))
}

/// Returns whether `lock` is still the file at `path`.
fn is_current(lock: &File, path: &Path) -> bool {
    let inode = |metadata: io::Result<fs::Metadata>| metadata.ok().map(|metadata| metadata.ino());
    inode(lock.metadata()) == inode(path.metadata())
}

fn remove_if_current(lock: Option<&File>, path: &Path) {
    if lock.is_some_and(|lock| is_current(lock, path)) {
        let _ = fs::remove_file(path);
    }
}

/// Records the time of the last use as the modification time of `entry`.
fn mark_used(entry: &Path) -> io::Result<()> {
    File::open(entry)?.set_modified(SystemTime::now())
}

fn process_holds() -> MutexGuard<'static, BTreeMap<PathBuf, Hold>> {
    PROCESS_HOLDS.lock().unwrap_or_else(PoisonError::into_inner)
}
