//! Checks that the machine has the required resources before grading starts, and tells the user how
//! to fix a shortage.
//!
//! A missing compiler, a full disk or a lack of file descriptors is not the fault of a submission.
//! In these cases the command exits with [`MACHINE`], and no student loses points.

pub mod tools;

use std::fmt::Display;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::sync::Mutex;
use std::thread;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::exit::{MACHINE, Result, Stop};

/// Minimum resource limits for a process. Lower limits would cause failures that are wrongly blamed
/// on a submission.
const REQUIRED_LIMITS: &[RequiredLimit] = &[
    RequiredLimit { resource: Resource::Nofile, minimum: 256, label: "open files", flag: "-n" },
    RequiredLimit {
        resource: Resource::As,
        minimum: 8 << 30,
        label: "bytes of memory",
        flag: "-v",
    },
    RequiredLimit {
        resource: Resource::Data,
        minimum: 4 << 30,
        label: "bytes of memory",
        flag: "-d",
    },
    RequiredLimit {
        resource: Resource::Fsize,
        minimum: 1 << 30,
        label: "bytes per file",
        flag: "-f",
    },
];

struct RequiredLimit {
    resource: Resource,
    minimum: u64,
    /// Description of the resource for error messages, such as "open files".
    label: &'static str,
    /// The `ulimit` option that sets this limit.
    flag: &'static str,
}

/// Minimum number of threads that the machine must be able to run at the same time.
const MIN_THREADS: usize = 16;

/// Number of threads and processes to reserve for a build and for `grader` itself.
const BUILD_THREADS: usize = 32;
/// Number of threads and processes to reserve for each concurrent run. A run of a Go lab consists
/// of two programs with several threads each.
const THREADS_PER_JOB: usize = 16;

/// Number of files that `grader` keeps open for each concurrent run.
const OPEN_FILES_PER_JOB: u64 = 8;

/// Error messages that compilers print when they cannot create a thread or a process.
const THREAD_ERROR_PATTERNS: &[&str] = &[
    "failed to create new OS thread",
    "pthread_create failed",
    ": resource temporarily unavailable",
    "failed to spawn thread",
    "Resource temporarily unavailable (os error",
    "unable to create native thread",
];

const THREAD_ADVICE: &str = "Raise the limit on processes (`ulimit -u`, or the limit of the \
    container or service), or lower --jobs";

const INSTALL_RUST_ADVICE: &str =
    "Install a stable Rust toolchain from https://rustup.rs, and add `cargo` and `rustc` to PATH";

/// Minimum free disk space, in bytes, for temporary files and programs.
pub(crate) const MIN_FREE_BYTES: u64 = 64 << 20;

/// Error messages that tools print if the machine has a problem, each with advice for the user. A
/// submission's source code may contain the same strings. If a submission has failed, the caller
/// must therefore confirm the problem by [building a known-good submission](crate::trial).
const ADVICE_BY_PATTERN: &[(&[&str], &str)] = &[
    (
        &["Too many open files"],
        "Raise the limit on open files with `ulimit -n 4096`. For a container, pass `--ulimit \
         nofile=4096`",
    ),
    (
        &["No space left on device", "Disk quota exceeded", "disk is full"],
        "Free some disk space, or set CARGO_TARGET_DIR and TMPDIR to folders on another disk",
    ),
    (
        &["Read-only file system", "Permission denied"],
        "Give the current user permission to write files and run programs in that folder, or set \
         CARGO_TARGET_DIR and TMPDIR to other folders",
    ),
    (
        &[
            "linker `",
            "could not exec the linker",
            "linking with `",
            "cannot find crti.o",
            "unable to find library -l",
        ],
        "Linking needs a C compiler in PATH. On Debian or Ubuntu, install the compiler with \
         `apt-get install gcc libc6-dev`",
    ),
    (THREAD_ERROR_PATTERNS, THREAD_ADVICE),
    (
        &["Cannot allocate memory", "Resource temporarily unavailable", "memory allocation of"],
        "Allow `grader` to use more memory and more processes. Check `ulimit -v`, `ulimit -u` and \
         the limits of the container",
    ),
    (
        &["`rustc -vV`", "E0514", "incompatible version of rustc", "requires rustc"],
        INSTALL_RUST_ADVICE,
    ),
    (
        &[
            "only metadata stub found",
            "can't find crate for",
            "extern location for",
            "found invalid metadata files",
            "found possibly newer version of crate",
            "multiple candidates for",
            "required to be available in rlib format",
        ],
        concat!(
            "The compiler cannot read the libraries that cargo built for `grader`. If your Rust is \
             newer than `grader`, update `grader` or use Rust ",
            env!("CARGO_PKG_RUST_VERSION"),
            ". Otherwise delete the build folder (`~/.cache/grader`, or `target` in a clone)"
        ),
    ),
];

/// Returns advice for the user if a tool's `output` matches a known problem with the machine.
pub fn advice(output: &str) -> Option<&'static str> {
    let is_match =
        |(patterns, _): &&(&[&str], &str)| patterns.iter().any(|pattern| output.contains(pattern));
    ADVICE_BY_PATTERN.iter().find(is_match).map(|(_, advice)| *advice)
}

/// Creates an error that blames the machine. The message contains the `action` that failed, the
/// `reason`, and advice if the problem is a known one.
pub fn fault(action: impl Display, reason: impl Display) -> Stop {
    let mut message = format!("{action}: {reason:#}");
    if let Some(advice) = advice(&message) {
        message = crate::exit::append_sentence(&message, advice);
    }
    Stop::new(MACHINE, message)
}

/// Creates an error that blames the machine, because the `tool` of the Rust toolchain could not be
/// run. The message contains the `reason` and advice.
pub fn cannot_run_rust_tool(tool: &str, reason: impl Display) -> Stop {
    let reason = format!("{reason:#}");
    let advice = if reason.starts_with("Permission denied") {
        "The Rust toolchain in PATH belongs to another user. Install Rust for the current user \
         from https://rustup.rs"
    } else {
        advice(&reason).unwrap_or(INSTALL_RUST_ADVICE)
    };
    Stop::new(MACHINE, format!("cannot run {tool}: {reason}. {advice}"))
}

/// Checks the machine's resource limits, available threads and temporary folder. First raises the
/// soft resource limits as far as permitted, and removes the temporary files of killed commands.
///
/// # Errors
/// Returns an error that describes the missing resource and how to provide it.
pub fn check() -> Result<()> {
    crate::cache::check_restarts()?;
    REQUIRED_LIMITS.iter().try_for_each(RequiredLimit::check)?;
    check_threads(MIN_THREADS)?;
    crate::leftovers::remove_abandoned();
    check_folder(&std::env::temp_dir())
}

/// Checks that the machine allows enough open files and threads for a build and `jobs` concurrent
/// runs.
///
/// # Errors
/// Returns an error that describes the missing resource and how to provide it.
pub fn check_jobs(jobs: usize) -> Result<()> {
    check_files(OPEN_FILES_PER_JOB * jobs as u64)?;
    check_threads(BUILD_THREADS + THREADS_PER_JOB * jobs)
}

/// Checks that a process may have at least `minimum` open files.
///
/// # Errors
/// Returns an error that states the current limit and how to raise it.
pub fn check_files(minimum: u64) -> Result<()> {
    RequiredLimit { resource: Resource::Nofile, minimum, label: "open files", flag: "-n" }.check()
}

/// Checks that this process can currently open more files and start `threads` additional threads.
///
/// # Errors
/// Returns an error that describes the missing resource and how to provide it.
pub fn check_room(threads: usize) -> Result<()> {
    // Run only one check at a time, because concurrent checks would compete for the same threads
    // and files.
    static CHECK_LOCK: Mutex<()> = Mutex::new(());
    let _guard = CHECK_LOCK.lock();
    io::pipe().map_err(|error| fault("cannot open a file", error))?;
    check_threads(threads)
}

/// Returns the number of concurrent runs that the process limit allows, at least 1. Half of the
/// available processes are left for other programs.
pub fn room_for_jobs() -> usize {
    let process_limit =
        getrlimit(Resource::Nproc).maximum.map_or(usize::MAX, |limit| limit as usize);
    (process_limit.saturating_sub(BUILD_THREADS) / (2 * THREADS_PER_JOB)).max(1)
}

impl RequiredLimit {
    fn check(&self) -> Result<()> {
        let Self { resource, minimum, label, flag } = self;
        let Rlimit { current, maximum } = getrlimit(*resource);
        // Try to raise the soft limit to the hard limit. If that fails, check the unchanged soft
        // limit.
        let is_raised = setrlimit(*resource, Rlimit { current: maximum, maximum }).is_ok();
        let granted = if is_raised { maximum } else { current }.unwrap_or(u64::MAX);
        if granted >= *minimum {
            return Ok(());
        }
        // `ulimit` expects sizes in KiB, so convert byte counts for the message.
        let unit = if matches!(resource, Resource::Nofile | Resource::Nproc) { 1 } else { 1024 };
        let (granted, minimum) = (granted / unit, minimum / unit);
        let label = if unit == 1 { (*label).to_owned() } else { label.replace("bytes", "KiB") };
        Err(Stop::new(
            MACHINE,
            format!(
                "this machine allows each process only {granted} {label}, but grading needs \
                 {minimum}. Raise the limit with `ulimit {flag}`, or in the settings of the \
                 container or service"
            ),
        ))
    }
}

/// Checks that `count` additional threads can exist at the same time, by starting them.
fn check_threads(count: usize) -> Result<()> {
    // Also check the process limit explicitly. The limit does not apply to root. But if `grader`
    // runs as root, its test runs switch to other users, and the limit applies to those users.
    RequiredLimit {
        resource: Resource::Nproc,
        minimum: count as u64,
        label: "threads",
        flag: "-u",
    }
    .check()?;
    let (sender, receiver) = crossbeam_channel::bounded::<()>(0);
    let spawn_thread = || {
        let receiver = receiver.clone();
        thread::Builder::new().stack_size(128 << 10).spawn(move || receiver.recv().is_ok())
    };
    let spawn_result: io::Result<Vec<_>> = (0..count).map(|_| spawn_thread()).collect();
    // The spawned threads block on the channel, so dropping the sender lets them exit.
    drop(sender);
    let threads =
        spawn_result.map_err(|error| fault(format_args!("cannot start {count} threads"), error))?;
    for thread in threads {
        let _ = thread.join();
    }
    Ok(())
}

/// Calls `work` on all `items` in parallel, with one thread per item, and returns the results in
/// order.
///
/// # Errors
/// Returns an error if a thread cannot be started.
pub fn map_on_threads<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> Result<Vec<R>> {
    thread::scope(|scope| {
        let spawn_thread = |item| thread::Builder::new().spawn_scoped(scope, || work(item));
        let spawn_result: io::Result<Vec<_>> = items.into_iter().map(spawn_thread).collect();
        let threads = spawn_result.map_err(|error| fault("cannot start a thread", error))?;
        let results = threads.into_iter().map(thread::ScopedJoinHandle::join);
        Ok(results
            .map(|result| result.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect())
    })
}

/// Checks that temporary files can be created in `folder`, and that its file system has enough free
/// space.
pub fn check_folder(folder: &Path) -> Result<()> {
    let folder_display = folder.display();
    let write = || -> io::Result<()> {
        let mut file: File = tempfile::tempfile_in(folder)?;
        file.write_all(&[0; 4096])
    };
    write().map_err(|error| match error.kind() {
        ErrorKind::NotFound => Stop::new(
            MACHINE,
            format!(
                "the folder `{folder_display}` for temporary files does not exist. Create the \
                 folder, or set TMPDIR to an existing folder"
            ),
        ),
        _ => fault(format_args!("cannot write temporary files to `{folder_display}`"), error),
    })?;
    match free_bytes(folder) {
        Some(free) if free < MIN_FREE_BYTES => {
            let reason = format!("the disk is full (only {} MiB are free)", free >> 20);
            Err(fault(format_args!("not enough free space in `{folder_display}`"), reason))
        }
        _ => Ok(()),
    }
}

/// Returns the available space, in bytes, on the file system that contains `folder`. Returns `None`
/// if the query fails.
pub(crate) fn free_bytes(folder: &Path) -> Option<u64> {
    let stats = rustix::fs::statvfs(folder).ok()?;
    Some(stats.f_bavail.saturating_mul(stats.f_frsize))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_error_message_suggests_a_fix() {
        let error = io::Error::from_raw_os_error(24);
        let stop = fault("cannot run cargo", error);
        assert_eq!(stop.code, MACHINE);
        assert!(stop.message.starts_with("cannot run cargo: Too many open files"));
        assert!(stop.message.contains("ulimit -n"), "{}", stop.message);
        assert!(advice("linker `cc` not found").is_some_and(|advice| advice.contains("gcc")));
        assert_eq!(advice("expected `;`"), None);
    }

    #[test]
    fn machine_check_accepts_this_machine_but_rejects_a_missing_temp_folder() {
        assert!(check().is_ok(), "{:?}", check());
        let missing_folder = tempfile::tempdir().expect("a folder").path().join("gone");
        let stop = check_folder(&missing_folder).expect_err("it is not there");
        assert!(stop.message.contains("set TMPDIR"), "{}", stop.message);
    }
}
