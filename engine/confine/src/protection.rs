//! Describes each protection of the sandbox, and whether it is enforced.

use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// A kind of protection that the sandbox can provide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// A program can read, execute and modify only the paths that its rules list.
    Files,
    /// A program cannot open or accept network connections, unless its rules allow that.
    Network,
    /// A program cannot leave its process group, inspect other processes, or use kernel features
    /// that it does not need. It can start or signal other processes only if its rules allow that.
    SystemCalls,
    /// A process that [runs on the simulated clock](crate::Seal::for_guests) cannot read the
    /// machine's time.
    Clocks,
    /// Each job runs under a separate user ID. This protection applies only if the current user is
    /// root.
    UserId,
    /// The kernel limits a program's address space, processes, CPU time and files.
    Limits,
    /// A program gets only the environment variables that its rules list. It inherits no file
    /// descriptors except stdin, stdout and stderr.
    CleanStart,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Files => "files",
            Self::Network => "network",
            Self::SystemCalls => "system calls",
            Self::Clocks => "clocks",
            Self::UserId => "user id of its own",
            Self::Limits => "limits of the process",
            Self::CleanStart => "clean environment",
        })
    }
}

/// One protection of the sandbox, together with its status on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protection {
    /// The kind of protection, such as file access or network access.
    pub kind: Kind,
    /// The mechanism that enforces the protection, such as `landlock, ABI 7`, or the reason why the
    /// protection is not enforced.
    pub status: Result<String, NotInForce>,
}

/// The reason why a protection is not enforced.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum NotInForce {
    /// The sandbox is disabled with [`Mode::Off`](crate::Mode::Off).
    #[error("the sandbox is disabled")]
    SwitchedOff,
    /// This binary has not called `launch_if_asked`, so it cannot start confined programs.
    #[error(
        "this binary cannot start sandboxed programs, because its `main` function does not call \
         `confine::launch_if_asked()` first"
    )]
    NoLauncher,
    /// The subprocess that tests the machine's sandbox features did not return a result.
    #[error("cannot detect whether this machine supports the protection: {0}")]
    Untested(String),
    /// The kernel refused the protection. The string is the message of the [`Error`](crate::Error).
    #[error("{0}")]
    Refused(String),
    /// Only TCP connections can be blocked, because seccomp is unavailable. The value is the reason
    /// why seccomp is unavailable.
    #[error("{0}. Without seccomp, landlock can block only TCP connections")]
    OnlyTcp(Box<NotInForce>),
    /// No folder for temporary files is accessible to other users, so a job cannot use a separate
    /// user ID.
    #[error("this machine has no temporary folder that other users can access")]
    NoOpenFolder,
    /// Programs keep running as root, and some resource limits do not apply to root.
    #[error("programs run as root, and the kernel does not limit the number of processes for root")]
    StaysRoot,
    /// The kernel has the first version of Landlock, which cannot confine a program that moves
    /// files.
    #[error(
        "builds, and runs that write files, are not protected by landlock, because that needs \
         Linux 5.19 or later"
    )]
    OldLandlock,
}

impl Protection {
    /// Returns whether this protection is enforced.
    pub fn in_force(&self) -> bool {
        self.status.is_ok()
    }
}
