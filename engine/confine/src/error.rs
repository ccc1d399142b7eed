//! Why a process could not be confined.

use std::ffi::OsString;
use std::io;

/// An error of a library that this crate uses.
type Foreign = Box<dyn std::error::Error + Send + Sync>;

/// A step of confining a process that the machine refuses.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The process could gain new privileges.
    #[error("cannot forgo new privileges: {0}")]
    Privileges(io::Error),
    /// Root would keep its own.
    #[error("cannot give up root's privileges: {0}")]
    Root(io::Error),
    /// It would not become another user.
    #[error("cannot become the user {id}: {error}")]
    User {
        /// The user's id.
        id: u32,
        /// Why.
        error: io::Error,
    },
    /// One of its resources would have no limit.
    #[error("cannot limit {resource}: {error}")]
    Limit {
        /// The resource, as the kernel's interface names it.
        resource: String,
        /// Why.
        error: io::Error,
    },
    /// It would have the machine's network.
    #[error("this machine gives a program no network of its own: {0}")]
    Network(io::Error),
    /// It would have the machine's `/tmp`.
    #[error("this machine gives a program no /tmp of its own: {0}")]
    Temp(io::Error),
    /// It would outlive whoever started it.
    #[error("cannot ask to end with whoever started it: {0}")]
    Parent(io::Error),
    /// It has outlived them already.
    #[error("whoever started it has ended")]
    Orphan,
    /// All files would be open to it.
    #[error("landlock: {0}")]
    Landlock(Foreign),
    /// The same, because the kernel has no such protection.
    #[error("{0}")]
    NoLandlock(&'static str),
    /// All system calls would be open to it.
    #[error("seccomp: {0}")]
    Seccomp(Foreign),
    /// It could read a clock.
    #[error("this machine cannot keep a clock from a program: {0}")]
    Clocks(io::Error),
    /// It could not read its own memory map, as some runtimes must.
    #[error("its own entry in /proc cannot be read: {0}")]
    Entry(io::Error),
    /// It does not know its own executable.
    #[error("no executable: {0}")]
    Executable(io::Error),
    /// The program that it was to become does not start.
    #[error("cannot start {}: {error}", program.display())]
    Program {
        /// The program.
        program: OsString,
        /// Why.
        error: io::Error,
    },
}
