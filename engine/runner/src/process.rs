//! The first process of a run, whether it was executed or forked.

use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};

use confine::children::{self, Registration};
use rustix::io::retry_on_intr;
use rustix::process::{Pid, WaitOptions, waitpid};

/// A child of ours that leads a process group, and our ends of its standard streams.
pub(crate) struct Process {
    registration: Registration,
    stdin: Option<PipeWriter>,
    pub(crate) stdout: Option<PipeReader>,
    pub(crate) stderr: Option<PipeReader>,
}

impl Process {
    /// Lets `start` make and register the process from its three standard streams.
    pub(crate) fn new(
        start: impl FnOnce([OwnedFd; 3]) -> io::Result<Registration>,
    ) -> io::Result<Self> {
        let ((input, stdin), (stdout, output), (stderr, log)) =
            (io::pipe()?, io::pipe()?, io::pipe()?);
        let registration = start([input.into(), output.into(), log.into()])?;
        Ok(Self { registration, stdin: Some(stdin), stdout: Some(stdout), stderr: Some(stderr) })
    }

    /// Executes `command`.
    pub(crate) fn spawn(mut command: Command) -> io::Result<Self> {
        Self::new(|[input, output, log]| {
            command.stdin(input).stdout(output).stderr(log);
            children::register(|| command.spawn().map(|it| Pid::from_child(&it)))
        })
    }

    pub(crate) fn pid(&self) -> Pid {
        self.registration.pid()
    }

    /// Writes the request and closes the pipe. It fits into the pipe's buffer, so this does not
    /// block. A process that is gone already is found out when it is watched.
    pub(crate) fn hand_over(&mut self, request: &[u8]) {
        if let Some(mut stdin) = self.stdin.take() {
            let _ = stdin.write_all(request);
        }
    }

    /// Waits for its end.
    pub(crate) fn wait(&self) -> io::Result<ExitStatus> {
        let ended = retry_on_intr(|| waitpid(Some(self.pid()), WaitOptions::empty()))?;
        let (_, status) = ended.expect("the wait blocks");
        Ok(ExitStatus::from_raw(status.as_raw()))
    }
}
