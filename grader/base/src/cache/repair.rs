//! Checks the cached files that this command has used, before a failure is blamed on a submission.
//!
//! Reading all these files takes time, so a command only notes their paths while nothing fails. If
//! a file turns out to be damaged, the file is removed and the command replaces itself with a new
//! copy. That copy builds the missing file like any other. No result that depends on the damaged
//! file is ever reported, whichever command is running.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::{Duration, Instant};
use std::{env, fs};

use super::checksums::{Version, has_recorded_checksum, record_checksum, record_path};
use super::{CACHE, go_entries};
use crate::exit::{MACHINE, Result, Stop};
use crate::{signals, terminal};

/// The environment variable that tells a restarted command the number of restarts, and the
/// milliseconds that the earlier attempts took.
const RESTART_VARIABLE: &str = "GRADER_RESTARTED";

/// Maximum number of restarts. One is not enough, because a command finds damage only in the files
/// that it has used so far.
const MAX_RESTARTS: u64 = 4;

/// The time at which [`enable_repair`] was called.
static START: OnceLock<Instant> = OnceLock::new();

/// The files that this command has used. A check holds the lock until the restart, so that no other
/// thread can report a failure in the meantime.
static USED_FILES: LazyLock<Mutex<UsedFiles>> = LazyLock::new(Mutex::default);

#[derive(Default)]
struct UsedFiles {
    programs: Vec<Program>,
    /// The key is a path. Strings are much faster to compare than paths with a long common prefix.
    libraries: BTreeMap<OsString, Library>,
    /// Go's build cache, if a build has used that cache since the last check.
    go_cache: Option<PathBuf>,
    checked_go_steps: BTreeSet<PathBuf>,
}

/// A file that runs are started from.
struct Program {
    file: PathBuf,
    /// The file as it was when the command began to use it.
    version: Version,
    /// Refers to the guard from [`track_program`]. Once the guard is dropped, the file may be
    /// evicted from the cache.
    guard: Weak<()>,
}

/// A file that builds read.
#[derive(Default)]
struct Library {
    is_from_cargo: bool,
    /// Another file that must be removed to make cargo build this file again.
    rebuild_trigger: Option<PathBuf>,
    /// The most recent version of the file that had the right checksum.
    checked: Option<Version>,
}

/// Allows this process to restart itself if it finds damage. Call this at the start of `main`.
pub fn enable_repair() {
    START.get_or_init(Instant::now);
}

/// Returns whether a check may lead to a restart. A command that is stopping reports no new
/// failures.
fn may_restart() -> bool {
    START.get().is_some() && !signals::is_stopping()
}

fn used_files() -> MutexGuard<'static, UsedFiles> {
    USED_FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

fn current_version(file: &Path) -> Option<Version> {
    file.metadata().ok().as_ref().map(Version::from_metadata)
}

/// Notes that runs are started from `file` until the returned guard is dropped. Ignores a file
/// outside the cache, because such a file belongs to the user.
pub fn track_program(file: &Path) -> Arc<()> {
    let guard = Arc::new(());
    let is_cached = CACHE.get().is_some_and(|(cache, _)| file.starts_with(cache.root()));
    if let Some(version) = current_version(file).filter(|_| is_cached) {
        if !record_path(file).exists() {
            let _ = record_checksum(file);
        }
        let program = Program { file: file.to_owned(), version, guard: Arc::downgrade(&guard) };
        used_files().programs.push(program);
    }
    guard
}

/// Notes that builds read `file`, which `grader` has unpacked into the cache.
pub fn track_library(file: &Path) {
    used_files().libraries.entry(file.into()).or_default();
}

/// Notes that builds read `file`, which is an output of cargo or a link to such an output. If the
/// file is damaged, `rebuild_trigger` is removed with it.
pub fn track_cargo_output(file: &Path, rebuild_trigger: Option<PathBuf>) {
    let library = Library { is_from_cargo: true, rebuild_trigger, checked: None };
    used_files().libraries.insert(file.into(), library);
}

/// Notes that a build uses Go's build cache in `folder`.
pub fn track_go_cache(folder: &Path) {
    used_files().go_cache = Some(folder.to_owned());
}

impl UsedFiles {
    /// Removes the damaged files that runs depend on. Returns the files that this command can no
    /// longer rely on.
    fn remove_damaged_programs(&mut self) -> Vec<PathBuf> {
        let mut unusable = Vec::new();
        self.programs.retain(|Program { file, version, guard }| {
            let current = current_version(file);
            // Another command may have found the damage first, and removed or replaced the file.
            let is_same_file = current.is_some_and(|current| current.inode == version.inode);
            let is_damaged = is_same_file && !has_recorded_checksum(file, false);
            let is_in_use = guard.strong_count() > 0;
            if (is_damaged && remove(file)) || (is_in_use && !is_same_file) {
                unusable.push(file.clone());
            }
            is_in_use
        });
        if let Some(folder) = self.go_cache.take() {
            let damaged = go_entries::damaged_files(&folder, &mut self.checked_go_steps);
            unusable.extend(damaged.into_iter().filter(|file| remove(file)));
        }
        unusable
    }

    /// Removes the damaged libraries. Returns these libraries, and those that are missing.
    fn remove_damaged_libraries(&mut self) -> Vec<PathBuf> {
        let mut unusable = Vec::new();
        for (file, library) in &mut self.libraries {
            let file = Path::new(file);
            let current = current_version(file);
            let is_checked = current.is_some() && current == library.checked;
            if is_checked || has_recorded_checksum(file, library.is_from_cargo) {
                library.checked = current;
                continue;
            }
            if remove(file) {
                library.rebuild_trigger.as_deref().map(remove);
            }
            unusable.push(file.to_owned());
        }
        unusable
    }
}

/// Removes `file` and its checksum. Returns `false` if the file was missing already.
fn remove(file: &Path) -> bool {
    let exists = file.exists();
    let _ = fs::remove_file(file).and_then(|()| fs::remove_file(record_path(file)));
    exists
}

/// Checks all cached files that this command has used. If one is damaged, restarts the command and
/// does not return. Call this after a failed build, and before the result of a build is cached.
pub fn restart_if_damaged() {
    let mut used = used_files();
    if may_restart() {
        let unusable = [used.remove_damaged_programs(), used.remove_damaged_libraries()].concat();
        unusable.first().inspect(|file| restart(file));
    }
}

/// Like [`restart_if_damaged`], but skips the libraries, which a run does not read. Call this after
/// a failed run, and before its result is used.
pub fn restart_if_programs_are_damaged() {
    let mut used = used_files();
    if may_restart()
        && let Some(file) = used.remove_damaged_programs().first()
    {
        used.remove_damaged_libraries();
        restart(file);
    }
}

/// Replaces this process with a new `grader` that has the same arguments. Returns only if the
/// process has been told to stop.
fn restart(damaged_file: &Path) {
    if !may_restart() {
        return;
    }
    terminal::tell(&format!(
        "note: the cached file `{}` is damaged or missing. `grader` now builds the file again, and \
         repeats this command\n",
        damaged_file.display()
    ));
    signals::abandon_work();
    let (restarts, earlier_time) = earlier_attempts();
    // Some commands do not check the number of restarts at their start.
    if let Err(stop) = check_restarts() {
        terminal::complain_of(&stop);
        process::exit(i32::from(stop.code));
    }
    let time_ms = (earlier_time + START.get().map_or_default(Instant::elapsed)).as_millis();
    let mut words = env::args_os();
    let error = Command::new("/proc/self/exe")
        .arg0(words.next().unwrap_or_default())
        .args(words)
        .env(RESTART_VARIABLE, format!("{} {time_ms}", restarts + 1))
        .exec();
    terminal::complain(&format!("cannot restart `grader`: {error}. Run the command again"));
    process::exit(i32::from(MACHINE));
}

/// Returns how often this command was restarted, and how long the earlier attempts took.
fn earlier_attempts() -> (u64, Duration) {
    let text = env::var(RESTART_VARIABLE).unwrap_or_default();
    let mut numbers = text.split(' ').map(|number| number.parse().unwrap_or(0));
    (numbers.next().unwrap_or(0), Duration::from_millis(numbers.next().unwrap_or(0)))
}

/// Returns the time that this command has used before its latest restart.
pub fn time_before_restart() -> Duration {
    earlier_attempts().1
}

/// Fails if the command was restarted so often that the cache cannot be repaired.
pub fn check_restarts() -> Result<()> {
    if earlier_attempts().0 <= MAX_RESTARTS {
        return Ok(());
    }
    let message = "`grader` cannot repair its cache, because files in the cache keep changing or \
                   cannot be replaced. The submission is not at fault. Check the disk, or set \
                   CARGO_TARGET_DIR to a folder on another disk";
    Err(Stop::new(MACHINE, message))
}
