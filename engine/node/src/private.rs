//! Hides the pipes of a process from the submission's code, and hides its memory from other
//! processes.
//!
//! The submission's output goes to standard error, which is the log. Its standard input is empty.
//! The pipe for the run's record is moved to a file descriptor that child processes do not inherit.
//! A submission that finds this pipe in `/proc` can corrupt the record. It cannot forge a record,
//! because it does not know the nonce.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;

use rustix::fs::{Mode, OFlags};
use rustix::io::fcntl_dupfd_cloexec;
use rustix::process::{
    DumpableBehavior, Signal, set_dumpable_behavior, set_parent_process_death_signal,
};
use rustix::stdio::{dup2_stdin, dup2_stdout, stderr, stdin, stdout};

/// Lowest file descriptor number for the hidden pipes. It is higher than the descriptors that
/// programs normally use.
const MIN_PRIVATE_FD: i32 = 64;

/// A private handle to the original standard output of this process.
pub struct PrivateOutput(OwnedFd);

impl PrivateOutput {
    /// Moves standard output to a private file descriptor, and redirects stdout to stderr. Call
    /// this function before any code of the submission runs.
    ///
    /// # Errors
    /// Fails if no file descriptor is available.
    pub fn take() -> io::Result<Self> {
        let output = fcntl_dupfd_cloexec(stdout(), MIN_PRIVATE_FD)?;
        dup2_stdout(stderr())?;
        Ok(Self(output))
    }

    /// Converts the private output into a `File`, for callers that exchange several messages.
    pub fn into_file(self) -> File {
        self.0.into()
    }

    /// Writes all of `bytes` to the original standard output.
    ///
    /// # Errors
    /// Fails if the `write` system call fails.
    pub fn write(&self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            match rustix::io::write(&self.0, bytes) {
                Ok(written) => bytes = &bytes[written..],
                Err(rustix::io::Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }
}

/// Moves standard input to a private file descriptor, which is returned. The rest of the process
/// then sees an empty standard input.
///
/// # Errors
/// Fails if no file descriptor is available, or if `/dev/null` cannot be opened.
pub fn take_input() -> io::Result<OwnedFd> {
    let input = fcntl_dupfd_cloexec(stdin(), MIN_PRIVATE_FD)?;
    close_input()?;
    Ok(input)
}

/// Permanently replaces standard input with `/dev/null`.
///
/// # Errors
/// Fails if `/dev/null` cannot be opened.
pub fn close_input() -> io::Result<()> {
    let dev_null = rustix::fs::open("/dev/null", OFlags::RDWR | OFlags::CLOEXEC, Mode::empty())?;
    Ok(dup2_stdin(&dev_null)?)
}

/// Makes this process exit when its parent exits, and makes this process non-dumpable. The memory
/// of this process, which contains the nonce, then cannot be read through `/proc`. Errors are
/// ignored, because they do not affect the run.
pub fn harden() {
    exit_with_parent();
    let _ = set_dumpable_behavior(DumpableBehavior::NotDumpable);
}

/// Makes the kernel kill this process when its parent exits. A forked process does not inherit this
/// setting, and must call this function again.
pub(crate) fn exit_with_parent() {
    let _ = set_parent_process_death_signal(Some(Signal::KILL));
}

/// Keeps `/proc/self` open, so that it stays readable inside the sandbox. A template process (from
/// which nodes are forked) must not call this function, because all its forks would share the open
/// file.
pub fn keep_proc_self_open() {
    let _ = confine::entry::hold("/proc/self");
}
