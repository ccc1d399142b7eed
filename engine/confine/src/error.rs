//! Errors that occur while a process is being confined.

use std::ffi::OsString;
use std::io;

/// An error from a dependency of this crate.
type LibraryError = Box<dyn std::error::Error + Send + Sync>;

/// An error in one of the steps that confine a process.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The `no_new_privs` flag could not be set, so the process could gain new privileges.
    #[error("cannot forgo new privileges: {0}")]
    Privileges(io::Error),
    /// The process runs as root and could not drop its capabilities.
    #[error("cannot give up root's privileges: {0}")]
    Root(io::Error),
    /// The process could not switch to another user.
    #[error("cannot become the user {id}: {error}")]
    User {
        /// The user ID that the process tried to switch to.
        id: u32,
        /// The error from the system call that changes the user or group.
        error: io::Error,
    },
    /// A resource limit could not be set.
    #[error("cannot limit {resource}: {error}")]
    Limit {
        /// Name of the rlimit resource, such as `Nofile`.
        resource: String,
        /// The error from `setrlimit`.
        error: io::Error,
    },
    /// A private network namespace could not be set up.
    #[error("this machine gives a program no network of its own: {0}")]
    Network(io::Error),
    /// A private `/tmp` could not be mounted.
    #[error("this machine gives a program no /tmp of its own: {0}")]
    Temp(io::Error),
    /// The parent-death signal could not be set, so the process could outlive its parent.
    #[error("cannot ask to end with whoever started it: {0}")]
    Parent(io::Error),
    /// The parent process has already exited.
    #[error("whoever started it has ended")]
    Orphan,
    /// The landlock rules, which restrict file access, could not be created or enforced.
    #[error("landlock: {0}")]
    Landlock(LibraryError),
    /// Landlock is unavailable in this kernel, so file access cannot be restricted.
    #[error("{0}")]
    NoLandlock(&'static str),
    /// A seccomp filter, which restricts system calls, could not be built or installed.
    #[error("seccomp: {0}")]
    Seccomp(LibraryError),
    /// The process could not be prevented from reading the machine's clocks.
    #[error("this machine cannot keep a clock from a program: {0}")]
    Clocks(io::Error),
    /// The process could not open its own memory map in `/proc`, which some runtimes need to read.
    #[error("its own entry in /proc cannot be read: {0}")]
    Entry(io::Error),
    /// The path of the current executable could not be determined.
    #[error("no executable: {0}")]
    Executable(io::Error),
    /// The launcher could not execute the target program.
    #[error("cannot start {}: {error}", program.display())]
    Program {
        /// Path of the program that could not be executed.
        program: OsString,
        /// The error from `exec`.
        error: io::Error,
    },
}
