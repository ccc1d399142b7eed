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
    check_threads()?;
    check_folder(&std::env::temp_dir())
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
        // `ulimit` counts descriptors one by one, and bytes in pieces of 1024.
        let unit = if *of == Resource::Nofile { 1 } else { 1024 };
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

/// Checks that as many threads can be started as are needed at a time.
fn check_threads() -> Result<()> {
    let (hold, held) = crossbeam_channel::bounded::<()>(0);
    let start = || {
        let held = held.clone();
        thread::Builder::new().spawn(move || held.recv().is_ok())
    };
    let started: io::Result<Vec<_>> = (0..THREADS).map(|_| start()).collect();
    // They live until here.
    drop(hold);
    let threads = started.map_err(|error| fault("cannot start threads", error))?;
    for thread in threads {
        let _ = thread.join();
    }
    Ok(())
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
