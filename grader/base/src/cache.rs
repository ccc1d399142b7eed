//! Manages the build cache, which contains the programs, libraries and logs that `grader`
//! generates.
//!
//! The cache has one size limit, and the least recently used entries are removed first. Code that
//! uses an entry calls [`hold`] or [`hold_until_exit`], and code that adds data calls [`trim`].
//!
//! | module | purpose |
//! | --- | --- |
//! | `layout` | defines which folders belong to the cache |
//! | `holds` | protects the entries that a running command uses or builds |
//! | `eviction` | measures the cache, and removes entries |
//! | `programs` | stores a folder of built files, and detects later damage |
//! | `checksums` | records the checksum of a large file |
//! | `go_entries` | finds damaged files in Go's build cache |
//! | `repair` | checks the used files after a failure, and restarts the command if one is damaged |
//! | `health` | detects that the cache is full or read-only |

mod checksums;
mod eviction;
mod go_entries;
mod health;
mod holds;
mod layout;
mod programs;
mod repair;
#[cfg(test)]
mod tests;

use std::fs::{self, File, TryLockError};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};

use crate::exit::{Result, Stop};
use crate::signals::wait_for_lock;
pub use programs::keep;
pub use {
    checksums::{is_file_intact, record_checksum},
    health::{check_folder, storage_error},
    holds::{BuildLock, Hold, hold, hold_until_exit, lend_to_parent, lock_build, temp_folder},
    layout::Cache,
    programs::{is_intact, record_files, remove_if_damaged},
    repair::{
        check_restarts, enable_repair, restart_if_damaged, restart_if_programs_are_damaged,
        time_before_restart, track_cargo_output, track_go_cache, track_library, track_program,
    },
};

/// File name of the built program inside a cache folder.
pub const PROGRAM: &str = "submission";

/// Message to print while a build waits for the build of another `grader` process.
pub const OTHER_BUILDS: &str = "waiting for another `grader` process to finish its build";

/// Name of the cache's folder, both in cargo's target directory and in `XDG_CACHE_HOME`.
const ROOT_NAME: &str = "grader";

/// Name of the file that stores a hash of the size limit and of the list of cache entries. The hash
/// is written when the cache fits its limit, so that a later command can skip measuring an
/// unchanged cache. A process locks this file while it removes entries.
const CHECKED_STATE_FILE: &str = "checked";

/// Minimum time between two measurements of the cache while a command runs.
const MIN_TRIM_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after measuring the cache's size is at least the duration of that measurement
/// multiplied by this factor.
const TRIM_PAUSE_FACTOR: u32 = 20;

/// The cache of this process, and the earliest time at which [`trim`] measures it again.
static CACHE: OnceLock<(Cache, Mutex<Instant>)> = OnceLock::new();
/// Whether this process has used a cache entry.
static IS_USED: AtomicBool = AtomicBool::new(false);
/// Whether this process has added data since it last measured the cache.
static HAS_GROWN: AtomicBool = AtomicBool::new(false);

/// Selects the cache of this process, and removes unused entries if its disk is nearly full. Only
/// the first call has an effect.
pub fn select(cache: Cache) {
    CACHE.get_or_init(|| {
        if cache.missing_disk_space() > 0 {
            enforce_limit(&cache, true);
        }
        (cache, Mutex::new(Instant::now() + MIN_TRIM_INTERVAL))
    });
}

/// Records that this process uses the cache. If the toolkit is an installed one, also locks its
/// target directory, so that other versions of `grader` do not delete that directory.
fn note_use() {
    static TOOLKIT_HOLD: OnceLock<Hold> = OnceLock::new();
    if let Some((cache, _)) = CACHE.get()
        && !IS_USED.swap(true, Ordering::Relaxed)
        && cache.toolkits_folder().is_some()
    {
        TOOLKIT_HOLD.get_or_init(|| hold(&cache.target));
    }
}

/// Enforces the size limit after data was added to the cache. Measuring the cache takes time, so
/// the work may be postponed until a later call or until [`close`].
pub fn trim() {
    HAS_GROWN.store(true, Ordering::Relaxed);
    let Some((cache, next_trim)) = CACHE.get() else { return };
    let start = Instant::now();
    if let Some(mut next_trim) = next_trim.try_lock().ok().filter(|time| **time <= start) {
        enforce_limit(cache, false);
        *next_trim = Instant::now() + MIN_TRIM_INTERVAL.max(start.elapsed() * TRIM_PAUSE_FACTOR);
    }
}

/// Enforces the size limit at the end of a command. Then unlocks the entries that the command has
/// protected with [`hold_until_exit`].
pub fn close() {
    if let Some((cache, _)) = CACHE.get().filter(|_| IS_USED.load(Ordering::Relaxed)) {
        enforce_limit(cache, true);
    }
    holds::release_all();
}

/// Removes entries until `cache` fits its limit. Does nothing if the cache is unchanged since it
/// last fit the limit. If another process is already removing entries, this function waits for that
/// process if `waits` is true, and otherwise returns immediately.
fn enforce_limit(cache: &Cache, waits: bool) {
    let state = || {
        let mut entries = [cache.entries(), cache.other_toolkits()].concat();
        entries.sort();
        short_name(Sha256::new_with_prefix(format!("{} {entries:?}", cache.limit)))
    };
    let path = cache.root().join(CHECKED_STATE_FILE);
    let is_unchanged = || fs::read_to_string(&path).is_ok_and(|checked| checked == state());
    let missing_space = cache.missing_disk_space();
    if missing_space == 0 && !HAS_GROWN.load(Ordering::Relaxed) && is_unchanged() {
        return;
    }
    let Ok(mut file) = File::create(&path) else { return };
    let wait = || waits && wait_for_lock(|| file.try_lock()).is_ok();
    if matches!(file.try_lock(), Err(TryLockError::WouldBlock)) && !wait() {
        return;
    }
    HAS_GROWN.store(false, Ordering::Relaxed);
    if cache.evict(missing_space) {
        let _ = io::Write::write_all(&mut file, state().as_bytes());
    }
}

/// Checks that the cache of this process is writable and has free space.
pub fn check() -> Result<()> {
    CACHE.get().map_or(Ok(()), |(cache, _)| cache.check())
}

/// Returns the error for a failed step that writes to the cache. If the cache is full or read-only,
/// the result names that cause. Otherwise the result is `stop`.
pub fn explain(stop: Stop) -> Stop {
    let is_interrupt = stop.code > crate::exit::interrupted(0);
    if is_interrupt { stop } else { check().err().unwrap_or(stop) }
}

/// Returns the first 16 hexadecimal digits of `hash`, for use as the name of a cache folder.
pub fn short_name(hash: Sha256) -> String {
    let digest = hash.finalize();
    format!("{:016x}", u64::from_be_bytes(std::array::from_fn(|index| digest[index])))
}
