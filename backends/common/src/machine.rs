//! Checks, before the work begins, that the machine has what it needs, and says what to do where
//! something is missing.
//!
//! A machine that has no compiler, no room or no descriptors left says nothing about a submission.
//! A command that finds this ends with [`MACHINE`], and nobody's points depend on it.

pub mod tools;

use std::fmt::Display;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::sync::Mutex;
use std::thread;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::exit::{MACHINE, Result, Stop};

/// Resources that a process must be granted. With less, a submission would be blamed for it.
const LIMITS: &[Limit] = &[
    Limit { of: Resource::Nofile, least: 256, what: "open files", flag: "-n" },
    Limit { of: Resource::As, least: 8 << 30, what: "bytes of memory", flag: "-v" },
    Limit { of: Resource::Data, least: 4 << 30, what: "bytes of memory", flag: "-d" },
    Limit { of: Resource::Fsize, least: 1 << 30, what: "bytes in a file", flag: "-f" },
];

struct Limit {
    of: Resource,
    least: u64,
    what: &'static str,
    /// Option of `ulimit` for it.
    flag: &'static str,
}

/// Threads that must be able to live at a time.
const THREADS: usize = 16;

/// Threads and processes of a build and of `grader`, and those of each run beside them. A run in
/// Go is two programs with several threads each.
const BUILD_THREADS: usize = 32;
const JOB_THREADS: usize = 16;

/// Files that `grader` has open for each run.
const JOB_FILES: u64 = 8;

/// Compilers print these words when they get no thread or no process.
const NO_THREAD: &[&str] = &[
    "failed to create new OS thread",
    "pthread_create failed",
    ": resource temporarily unavailable",
    "failed to spawn thread",
    "Resource temporarily unavailable (os error",
    "unable to create native thread",
];

const MORE_THREADS: &str = "allow more processes (`ulimit -u`, or the limit of the container or \
                            the service), or lower --jobs";

/// Bytes that must be free where temporary files and programs go.
const FREE_BYTES: u64 = 64 << 20;

/// Messages of tools about the machine, and advice for each. Sources may contain the same words: a
/// caller that asks because of a submission makes sure by a [trial](crate::trial).
const ADVICE: &[(&[&str], &str)] = &[
    (
        &["Too many open files"],
        "let a process open more files: `ulimit -n 4096`, or `--ulimit nofile=4096` of a container",
    ),
    (
        &["No space left on device", "Disk quota exceeded", "disk is full"],
        "free some disk space, or name another folder with CARGO_TARGET_DIR and TMPDIR",
    ),
    (
        &["cannot run rustc: Permission denied", "cannot run cargo: Permission denied"],
        "the Rust in PATH belongs to another user; install one for this user (https://rustup.rs)",
    ),
    (
        &["Read-only file system", "Permission denied"],
        "let this user write and start programs there, or name another folder with \
         CARGO_TARGET_DIR and TMPDIR",
    ),
    (
        &[
            "linker `",
            "could not exec the linker",
            "linking with `",
            "cannot find crti.o",
            "unable to find library -l",
        ],
        "install a C compiler, which links programs (Debian and Ubuntu: `apt-get install gcc \
         libc6-dev`), and have it in PATH",
    ),
    (NO_THREAD, MORE_THREADS),
    (
        &["Cannot allocate memory", "Resource temporarily unavailable", "memory allocation of"],
        "give it more memory and more processes: see `ulimit -v`, `ulimit -u` and the limits of \
         the container",
    ),
    (
        &[
            "cannot run rustc",
            "cannot run cargo",
            "`rustc -vV`",
            "E0514",
            "incompatible version of rustc",
            "requires rustc",
        ],
        "install a stable Rust toolchain (https://rustup.rs) and have its `cargo` and `rustc` in \
         PATH",
    ),
];

/// Advice for what a tool said, if there is any.
pub fn advice(said: &str) -> Option<&'static str> {
    let fits = |(words, _): &&(&[&str], &str)| words.iter().any(|word| said.contains(word));
    ADVICE.iter().find(fits).map(|(_, advice)| *advice)
}

/// The machine's fault, if a line of a failed build says that it got no thread.
#[deprecated = "a submission can print such a line; use `check_room`"]
pub fn lack_of_threads<'a>(output: impl IntoIterator<Item = &'a str>) -> Option<Stop> {
    let has_place =
        |line: &str| line.split(':').skip(1).any(|rest| rest.starts_with(char::is_numeric));
    let tells = |line: &&str| NO_THREAD.iter().any(|words| line.contains(words));
    let line = output.into_iter().filter(tells).find(|line| !has_place(line))?;
    Some(fault("a build got no thread", protocol::harmless::line(line.trim())))
}

/// The end of a command because of the machine: what could not be done, why, and what helps.
pub fn fault(what: impl Display, why: impl Display) -> Stop {
    let mut message = format!("{what}: {why:#}");
    if let Some(advice) = advice(&message) {
        message += "; ";
        message += advice;
    }
    Stop::new(MACHINE, message)
}

/// Checks that the machine can do the work. Limits that may be raised are raised.
///
/// # Errors
/// With what is missing, and what to do.
pub fn check() -> Result<()> {
    LIMITS.iter().try_for_each(Limit::check)?;
    check_threads(THREADS)?;
    check_folder(&std::env::temp_dir())
}

/// Checks that the machine has room for a build and for `jobs` runs at a time.
///
/// # Errors
/// With what is missing, and what to do.
pub fn check_jobs(jobs: usize) -> Result<()> {
    check_files(JOB_FILES * jobs as u64)?;
    check_threads(BUILD_THREADS + JOB_THREADS * jobs)
}

/// Checks that a process may open `least` files.
///
/// # Errors
/// With the limit, and how to raise it.
pub fn check_files(least: u64) -> Result<()> {
    Limit { of: Resource::Nofile, least, what: "open files", flag: "-n" }.check()
}

/// Checks that the machine has files and `threads` more threads to give at this moment.
///
/// # Errors
/// With what is missing, and what to do.
pub fn check_room(threads: usize) -> Result<()> {
    // Checks at the same time would take each other's room.
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock();
    io::pipe().map_err(|error| fault("cannot open a file", error))?;
    check_threads(threads)
}

/// Runs at a time that the limit on processes has room for, with as much left for others.
pub fn room_for_jobs() -> usize {
    let granted = getrlimit(Resource::Nproc).maximum.map_or(usize::MAX, |most| most as usize);
    (granted.saturating_sub(BUILD_THREADS) / (2 * JOB_THREADS)).max(1)
}

impl Limit {
    fn check(&self) -> Result<()> {
        let Self { of, least, what, flag } = self;
        let Rlimit { current, maximum } = getrlimit(*of);
        // What may not be raised stays, and is looked at then.
        let raised = setrlimit(*of, Rlimit { current: maximum, maximum }).is_ok();
        let granted = if raised { maximum } else { current }.unwrap_or(u64::MAX);
        if granted >= *least {
            return Ok(());
        }
        // `ulimit` counts bytes in pieces of 1024.
        let unit = if matches!(of, Resource::Nofile | Resource::Nproc) { 1 } else { 1024 };
        let (granted, least) = (granted / unit, least / unit);
        let what = if unit == 1 { (*what).to_owned() } else { what.replace("bytes", "KiB") };
        Err(Stop::new(
            MACHINE,
            format!(
                "this machine allows a process only {granted} {what}, but grading needs {least}; \
                 raise the limit (`ulimit {flag}`, or that of the container or the service)"
            ),
        ))
    }
}

/// Checks that `count` more threads can live at a time.
fn check_threads(count: usize) -> Result<()> {
    // The limit does not bind root, but it binds the users that root's runs become.
    Limit { of: Resource::Nproc, least: count as u64, what: "threads", flag: "-u" }.check()?;
    let (hold, held) = crossbeam_channel::bounded::<()>(0);
    let start = || {
        let held = held.clone();
        thread::Builder::new().stack_size(128 << 10).spawn(move || held.recv().is_ok())
    };
    let started: io::Result<Vec<_>> = (0..count).map(|_| start()).collect();
    // They live until here.
    drop(hold);
    let threads =
        started.map_err(|error| fault(format_args!("cannot start {count} threads"), error))?;
    for thread in threads {
        let _ = thread.join();
    }
    Ok(())
}

/// Does `work` on each of `all` at the same time.
///
/// # Errors
/// When the machine refuses a thread.
pub fn at_once<T: Send, R: Send>(
    all: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> Result<Vec<R>> {
    thread::scope(|scope| {
        let start = |one| thread::Builder::new().spawn_scoped(scope, || work(one));
        let started: io::Result<Vec<_>> = all.into_iter().map(start).collect();
        let threads = started.map_err(|error| fault("cannot start a thread", error))?;
        let ends = threads.into_iter().map(thread::ScopedJoinHandle::join);
        Ok(ends.map(|end| end.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect())
    })
}

/// Checks that files can be made in the folder for temporary files, and that there is room for
/// them.
pub fn check_folder(folder: &Path) -> Result<()> {
    let shown = folder.display();
    let write = || -> io::Result<()> {
        let mut file: File = tempfile::tempfile_in(folder)?;
        file.write_all(&[0; 4096])
    };
    write().map_err(|error| match error.kind() {
        ErrorKind::NotFound => Stop::new(
            MACHINE,
            format!("there is no folder {shown} for temporary files; make it, or set TMPDIR"),
        ),
        _ => fault(format_args!("cannot write temporary files to {shown}"), error),
    })?;
    match free_bytes(folder) {
        Some(free) if free < FREE_BYTES => {
            let why = format!("the disk is full, it has {} MiB left", free >> 20);
            Err(fault(format_args!("no room in {shown}"), why))
        }
        _ => Ok(()),
    }
}

/// Bytes that may still be written where `folder` is.
fn free_bytes(folder: &Path) -> Option<u64> {
    let found = rustix::fs::statvfs(folder).ok()?;
    Some(found.f_bavail.saturating_mul(found.f_frsize))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_says_what_helps() {
        let error = io::Error::from_raw_os_error(24);
        let stop = fault("cannot run cargo", error);
        assert_eq!(stop.code, MACHINE);
        assert!(stop.message.starts_with("cannot run cargo: Too many open files"));
        assert!(stop.message.contains("ulimit -n"), "{}", stop.message);
        assert!(advice("linker `cc` not found").is_some_and(|advice| advice.contains("gcc")));
        assert_eq!(advice("expected `;`"), None);
    }

    #[test]
    fn this_machine_will_do() {
        assert!(check().is_ok(), "{:?}", check());
        let gone = tempfile::tempdir().expect("a folder").path().join("gone");
        let stop = check_folder(&gone).expect_err("it is not there");
        assert!(stop.message.contains("set TMPDIR"), "{}", stop.message);
    }
}
