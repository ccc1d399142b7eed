//! Errors that occur while a process is being confined.

use std::ffi::OsString;
use std::io;

/// An error from a dependency of this crate.
type LibraryError = Box<dyn std::error::Error + Send + Sync>;

/// An error in one of the steps that confine a process.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The `no_new_privs` flag could not be set, so the process could gain new privileges.
    #[error("cannot prevent the process from gaining new privileges (`no_new_privs`): {0}")]
    Privileges(io::Error),
    /// The process runs as root and could not drop its capabilities.
    #[error("cannot drop the root privileges of the process: {0}")]
    Root(io::Error),
    /// The process could not switch to another user.
    #[error("cannot switch to user ID {id}: {error}")]
    User {
        /// The user ID that the process tried to switch to.
        id: u32,
        /// The error from the system call that changes the user or group.
        error: io::Error,
    },
    /// A resource limit could not be set.
    #[error("cannot set the resource limit `{resource}`: {error}")]
    Limit {
        /// Name of the rlimit resource, such as `Nofile`.
        resource: String,
        /// The error from `setrlimit`.
        error: io::Error,
    },
    /// A private network namespace could not be set up.
    #[error(
        "this machine does not allow a program to have a private network (a network namespace): {0}"
    )]
    Network(io::Error),
    /// A private `/tmp` could not be mounted.
    #[error("this machine does not allow a program to have a private `/tmp` folder: {0}")]
    Temp(io::Error),
    /// The parent-death signal could not be set, so the process could outlive its parent.
    #[error("cannot configure the process to exit when its parent process exits: {0}")]
    Parent(io::Error),
    /// The parent process has already exited.
    #[error("the parent process has already exited")]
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
    #[error("this machine cannot prevent a program from reading the system clock: {0}")]
    Clocks(io::Error),
    /// The process could not open its own memory map in `/proc`, which some runtimes need to read.
    #[error("the process cannot read its own memory map in `/proc`: {0}")]
    Entry(io::Error),
    /// The path of the current executable could not be determined.
    #[error("cannot find the path of the current executable: {0}")]
    Executable(io::Error),
    /// The launcher could not execute the target program.
    #[error("cannot start the program `{}`: {error}", program.display())]
    Program {
        /// Path of the program that could not be executed.
        program: OsString,
        /// The error from `exec`.
        error: io::Error,
    },
}
