//! Isolates the processes of one confined program from each other.
//!
//! A program that runs untrusted code in several processes starts as one job, with the combined
//! permissions of all its processes. Each process then *seals* itself. A sealed process keeps its
//! open file descriptors, and loses every other way to communicate.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::protection::Kind;
use crate::{Error, Mode, Rules, Sandbox, linux};

/// Specifies which kernel mechanisms a process uses to isolate itself from other processes. The
/// process uses the same mechanisms as the sandbox in which it runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seal {
    /// Whether to restrict file access with landlock.
    pub files: bool,
    /// Whether to restrict system calls with seccomp.
    pub calls: bool,
}

impl Seal {
    /// Returns a `Seal` that uses the protections that `sandbox` enforces.
    pub fn from_sandbox(sandbox: &Sandbox) -> Self {
        let protections = sandbox.protections();
        let is_enforced =
            |kind| protections.iter().any(|entry| entry.kind == kind && entry.in_force());
        let is_enabled = sandbox.mode() != Mode::Off;
        Self {
            files: is_enabled && is_enforced(Kind::Files),
            calls: is_enabled && is_enforced(Kind::SystemCalls),
        }
    }

    /// Permanently isolates this process and any process that it starts. The process must be
    /// single-threaded. It can still compute, use its open file descriptors, and read its own
    /// executable and memory map.
    ///
    /// # Errors
    /// Fails if the kernel rejects a restriction.
    pub fn enforce(self) -> Result<(), Error> {
        let executable = std::env::current_exe().map_err(Error::Executable)?;
        linux::seal(self, &Rules { read: vec![executable], ..Rules::default() }, false)
    }

    /// Prepares the seal for processes that run on the simulated clock. Call this method before
    /// forking such processes, so that they do not repeat the work.
    ///
    /// # Errors
    /// Fails if no seccomp filter can be built for this architecture.
    pub fn for_guests(self) -> Result<GuestSeal, Error> {
        let filter = self.calls.then(linux::ComputeOnlyFilter::build).transpose()?;
        Ok(GuestSeal { seal: self, filter })
    }

    /// Permanently isolates a process that is about to execute `program`. The process may still
    /// read `program` and the system's libraries.
    ///
    /// # Errors
    /// Fails if the kernel rejects a restriction.
    pub fn enforce_before(self, program: &Path) -> Result<(), Error> {
        linux::seal(self, &Rules::minimal_for_program(program), false)
    }

    /// Permanently isolates a process that is about to execute a server written in any language.
    /// The server may read and execute the files in `folders`.
    ///
    /// The server may also call `stat` on paths, because interpreters need that. This lets the
    /// server find out how many open files and threads another process has.
    ///
    /// # Errors
    /// Fails if the kernel rejects a restriction.
    pub fn enforce_before_server(self, folders: &[PathBuf]) -> Result<(), Error> {
        linux::seal(self, &Rules::for_server(folders), true)
    }
}

/// A [`Seal`] for processes that run on the simulated clock.
#[derive(Debug)]
pub struct GuestSeal {
    seal: Seal,
    /// `None` if the seal does not restrict system calls.
    filter: Option<linux::ComputeOnlyFilter>,
}

impl GuestSeal {
    /// Permanently isolates this process. Afterwards, the process can only compute and use its open
    /// file descriptors. It cannot open files, start threads, sleep, or ask the kernel for the
    /// time. If [`Seal::calls`] is false, this method only does the same as [`Seal::enforce`].
    ///
    /// # Errors
    /// Fails if the kernel rejects a restriction.
    pub fn enforce(&self) -> Result<(), Error> {
        match &self.filter {
            Some(filter) => filter.enforce(),
            None => self.seal.enforce(),
        }
    }
}
