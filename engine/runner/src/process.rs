//! Manages the main process of a run, which is either executed or forked.

use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};

use confine::children::{self, Registration};
use rustix::io::retry_on_intr;
use rustix::process::{Pid, WaitOptions, waitpid};

/// A child process that leads a process group, together with the pipes to its standard streams.
pub(crate) struct Process {
    registration: Registration,
    stdin: Option<PipeWriter>,
    pub(crate) stdout: Option<PipeReader>,
    pub(crate) stderr: Option<PipeReader>,
}

impl Process {
    /// Creates pipes for the three standard streams, and passes the child's ends to `start`.
    /// `start` must create and register the process.
    pub(crate) fn new(
        start: impl FnOnce([OwnedFd; 3]) -> io::Result<Registration>,
    ) -> io::Result<Self> {
        let ((input, stdin), (stdout, output), (stderr, log)) =
            (io::pipe()?, io::pipe()?, io::pipe()?);
        let registration = start([input.into(), output.into(), log.into()])?;
        Ok(Self { registration, stdin: Some(stdin), stdout: Some(stdout), stderr: Some(stderr) })
    }

    /// Spawns `command` with pipes for its standard streams.
    pub(crate) fn spawn(mut command: Command) -> io::Result<Self> {
        Self::new(|[input, output, log]| {
            command.stdin(input).stdout(output).stderr(log);
            children::register(|| command.spawn().map(|child| Pid::from_child(&child)))
        })
    }

    pub(crate) fn pid(&self) -> Pid {
        self.registration.pid()
    }

    /// Writes `request` to the child's stdin and closes the pipe. The request fits in the pipe's
    /// buffer, so the write does not block. Write errors are ignored, because `watch` detects a
    /// process that has already exited.
    pub(crate) fn send_request(&mut self, request: &[u8]) {
        if let Some(mut stdin) = self.stdin.take() {
            let _ = stdin.write_all(request);
        }
    }

    /// Waits for the process to exit, and returns its exit status.
    pub(crate) fn wait(&self) -> io::Result<ExitStatus> {
        let wait_result = retry_on_intr(|| waitpid(Some(self.pid()), WaitOptions::empty()))?;
        let (_, status) = wait_result.expect("the wait blocks");
        Ok(ExitStatus::from_raw(status.as_raw()))
    }
}
