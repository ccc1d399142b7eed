//! Measures the cache, and removes the least recently used entries until it fits its size limit.

use std::collections::HashMap;
use std::fs::{self, File, Metadata, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use confine::files::Links;
use confine::walk::Walk;

use super::Cache;
use super::holds::{self, Claim, TEMP_MARKER};
use crate::machine::{MIN_FREE_BYTES, free_bytes};

/// If less space is free on the cache's disk, entries are removed even below the size limit.
const RESERVED_DISK_SPACE: u64 = 2 * MIN_FREE_BYTES;

/// If locks cannot show whether an entry is in use, it is kept for this long after its last use.
/// Some file systems have no locks, and older versions of `grader` do not lock their folders.
const UNLOCKED_GRACE_PERIOD: Duration = Duration::from_hours(1);

/// Time that is added to the last use of an entry that may contain Go's compiled standard library,
/// so that the entry is removed later. The library takes minutes to compile again, while a
/// submission takes only seconds.
const GO_LIBRARY_EXTRA_RETENTION: Duration = Duration::from_hours(1);

/// When Go uses a file of its build cache, it updates the file's modification time only if that
/// time is at least this old.
const GO_TOUCH_INTERVAL: Duration = Duration::from_hours(1);

/// Maximum duration of a `go` command. A running command may still need any file that was used
/// within this time before the latest build. These files are therefore not removed while Go's build
/// cache is in use.
const MAX_GO_BUILD_TIME: Duration = Duration::from_mins(10);

/// The device and inode number of a file.
type FileId = (u64, u64);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A file or folder that has its own lock.
    Entry,
    /// The target directory of another version of the toolkit.
    Toolkit,
    /// A file in Go's build cache.
    GoFile,
}

/// A file or folder that may be removed.
struct Candidate {
    path: PathBuf,
    kind: Kind,
    last_used: SystemTime,
    files: Vec<FileId>,
}

impl Candidate {
    /// Returns the time by which candidates are sorted. The earliest candidate is removed first.
    fn removal_order(&self) -> SystemTime {
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        let is_go_toolkit = self.path.with_file_name("").ends_with("programs")
            && ["judge-", "library-"].iter().any(|prefix| name.starts_with(prefix));
        let has_bonus = is_go_toolkit || self.kind == Kind::GoFile;
        self.last_used + if has_bonus { GO_LIBRARY_EXTRA_RETENTION } else { Duration::ZERO }
    }

    fn is_in_grace_period(&self) -> bool {
        !self.last_used.elapsed().is_ok_and(|age| age > UNLOCKED_GRACE_PERIOD)
    }
}

/// The disk space that the cache uses. A file with several hard links is counted once.
#[derive(Default)]
struct DiskUsage {
    bytes: u64,
    /// The size of each file, and the number of its links within the cache.
    files: HashMap<FileId, (u64, usize)>,
}

impl DiskUsage {
    fn add_file(&mut self, metadata: &Metadata) -> FileId {
        let id = (metadata.dev(), metadata.ino());
        let size = metadata.blocks() * 512;
        // A file system that compresses or delays writes reports too few blocks.
        let size = size.max(metadata.len());
        let (_, links) = self.files.entry(id).or_insert((size, 0));
        self.bytes += if *links == 0 { size } else { 0 };
        *links += 1;
        id
    }

    fn subtract(&mut self, removed: &[FileId]) {
        for id in removed {
            if let Some((size, links)) = self.files.get_mut(id) {
                *links -= 1;
                self.bytes -= if *links == 0 { *size } else { 0 };
            }
        }
    }

    /// Counts the file or folder at `path`. Returns `None` if it no longer exists.
    fn measure(&mut self, path: PathBuf, kind: Kind) -> Option<Candidate> {
        let metadata = path.symlink_metadata().ok()?;
        let mut last_used = metadata.modified().ok()?;
        let mut files = Vec::new();
        files.push(self.add_file(&metadata));
        if metadata.is_dir() {
            let entries = Walk::new(&path, Links::Refused).flatten();
            for metadata in entries.filter_map(|entry| entry.path.symlink_metadata().ok()) {
                files.push(self.add_file(&metadata));
                // Older versions of `grader` update the modification times of the entries that they
                // use, but not the time of the toolkit's folder itself.
                if kind == Kind::Toolkit {
                    last_used = last_used.max(metadata.modified().unwrap_or(last_used));
                }
            }
        }
        Some(Candidate { path, kind, last_used, files })
    }
}

impl Cache {
    /// Returns the current size of the cache in bytes.
    pub fn size(&self) -> u64 {
        self.scan().0.bytes
    }

    fn scan(&self) -> (DiskUsage, Vec<Candidate>) {
        let mut usage = DiskUsage::default();
        for path in self.cargo_output() {
            usage.measure(path, Kind::Entry);
        }
        let mut paths: Vec<_> =
            self.entries().into_iter().map(|path| (path, Kind::Entry)).collect();
        paths.extend(self.other_toolkits().into_iter().map(|path| (path, Kind::Toolkit)));
        if let Some(folder) = self.go_build_cache() {
            let walk = Walk::new(&folder, Links::Refused).entering(|entry| entry.depth() < 2);
            let files = walk.flatten().filter(|entry| entry.depth() == 2);
            paths.extend(files.map(|entry| (entry.path, Kind::GoFile)));
        }
        let candidates = paths.into_iter().filter_map(|(path, kind)| usage.measure(path, kind));
        let candidates = candidates.collect();
        (usage, candidates)
    }

    /// Returns how many more bytes should be free on the cache's disk.
    pub(super) fn missing_disk_space(&self) -> u64 {
        free_bytes(&self.target).map_or(0, |free| RESERVED_DISK_SPACE.saturating_sub(free))
    }

    /// Removes the least recently used entries until the cache fits its limit, and has become at
    /// least `missing_space` bytes smaller. Returns `false` if the entries that are in use prevent
    /// that.
    pub(super) fn evict(&self, missing_space: u64) -> bool {
        self.entry_folders().iter().for_each(|folder| holds::remove_stale_locks(folder));
        let (mut usage, mut candidates) = self.scan();
        let latest_go_build = estimate_go_usage(&mut candidates);
        let limit = self.limit.min(usage.bytes.saturating_sub(missing_space));
        if usage.bytes <= limit {
            return true;
        }
        let go_claim = self.go_build_cache().map(|folder| holds::claim(&folder));
        let is_go_idle = matches!(go_claim, Some(Claim::Exclusive(_)));
        candidates.sort_by_cached_key(Candidate::removal_order);
        for candidate in candidates {
            let is_removed = match candidate.kind {
                Kind::GoFile => {
                    let is_old = Some(candidate.last_used + MAX_GO_BUILD_TIME) < latest_go_build;
                    (is_go_idle || (is_old && is_still_unused_by_go(&candidate)))
                        && remove(&candidate.path)
                }
                Kind::Entry | Kind::Toolkit => self.remove_if_unused(&candidate),
            };
            if is_removed {
                usage.subtract(&candidate.files);
            }
            if usage.bytes <= limit {
                return true;
            }
        }
        false
    }

    fn remove_if_unused(&self, candidate: &Candidate) -> bool {
        let path = &candidate.path;
        let is_older_version = candidate.kind == Kind::Toolkit && !holds::lock_path(path).exists();
        if is_older_version && candidate.is_in_grace_period() {
            return false;
        }
        let claim = holds::claim(path);
        let is_unused = match claim {
            Claim::Exclusive(_) => true,
            Claim::InUse => false,
            Claim::Unknown => !candidate.is_in_grace_period(),
        };
        if !is_unused || holds::is_lent(path, &self.root()) {
            return false;
        }
        // Rename the entry first. If this process is killed, no command can then mistake the
        // remaining files for a complete entry.
        let mut trash = path.clone().into_os_string();
        trash.push(format!("{TEMP_MARKER}old"));
        remove(trash.as_ref());
        fs::rename(path, &trash).is_ok() && remove(trash.as_ref())
    }
}

/// Sets the time of last use of each file in Go's build cache, and returns the latest such time.
///
/// Go updates the modification time of a used file only if that time is at least an hour old. The
/// standard library would therefore look older than the output of every submission. This function
/// sets the time of recent files to one hour ago, so that Go updates it at the next use.
fn estimate_go_usage(candidates: &mut [Candidate]) -> Option<SystemTime> {
    let now = SystemTime::now();
    let estimate = |file: &mut Candidate| {
        file.last_used += GO_TOUCH_INTERVAL;
        if file.last_used > now {
            file.last_used = now;
            let backdate = |opened: File| opened.set_modified(now - GO_TOUCH_INTERVAL);
            let _ = (!file.path.is_symlink()).then(|| File::open(&file.path).and_then(backdate));
        }
        file.last_used
    };
    candidates.iter_mut().filter(|file| file.kind == Kind::GoFile).map(estimate).max()
}

/// Returns whether no `go` command has used `file` since the cache was measured.
fn is_still_unused_by_go(file: &Candidate) -> bool {
    let modified = file.path.symlink_metadata().and_then(|metadata| metadata.modified());
    modified.is_ok_and(|modified| modified + GO_TOUCH_INTERVAL <= file.last_used)
}

/// Removes the file, symlink or folder at `path`. Returns whether that succeeded.
fn remove(path: &Path) -> bool {
    if !path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        return fs::remove_file(path).is_ok();
    }
    fs::remove_dir_all(path).is_ok() || {
        // Go makes the folders of downloaded modules read-only.
        for folder in Walk::new(path, Links::Refused).flatten().filter(|entry| entry.kind.is_dir())
        {
            let _ = fs::set_permissions(folder.path, Permissions::from_mode(0o700));
        }
        fs::remove_dir_all(path).is_ok()
    }
}
