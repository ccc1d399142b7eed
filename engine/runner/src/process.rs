//! Manages the main process of a run, which is either executed or forked.

use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};
use std::time::Duration;

use confine::children::{self, Registration};
use rustix::io::retry_on_intr;
use rustix::process::{Pid, Resource, Rlimit, WaitOptions, prlimit, waitpid};

/// A child process that leads a process group, together with the pipes to its standard streams.
pub(crate) struct Process {
    registration: Registration,
    stdin: Option<PipeWriter>,
    pub(crate) stdout: PipeReader,
    pub(crate) stderr: PipeReader,
}

impl Process {
    /// Creates pipes for the three standard streams, and passes the child's ends to `start`.
    /// `start` must create and register the process.
    pub(crate) fn new(
        start: impl FnOnce([OwnedFd; 3]) -> io::Result<Registration>,
    ) -> io::Result<Self> {
        let (input, stdin) = io::pipe()?;
        let (stdout, output) = io::pipe()?;
        let (stderr, log) = io::pipe()?;
        let registration = start([input.into(), output.into(), log.into()])?;
        Ok(Self { registration, stdin: Some(stdin), stdout, stderr })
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

    /// Limits the CPU time of the process to `cpu`, and disables its core dumps. The limits are set
    /// from outside with `prlimit`, so the process cannot skip them. They also apply to a run that
    /// has no sandbox.
    pub(crate) fn apply_limits(&self, cpu: Option<Duration>) {
        let set_limit = |resource, soft, hard| {
            let limit = Rlimit { current: Some(soft), maximum: Some(hard) };
            // Ignore errors, because the process may already have exited.
            let _ = prlimit(Some(self.pid()), resource, limit);
        };
        set_limit(Resource::Core, 0, 0);
        if let Some(cpu) = cpu {
            // The soft limit sends SIGXCPU, which shows why the process died. The hard limit kills
            // a process that survives SIGXCPU.
            let cpu_s = cpu.as_secs().max(1);
            set_limit(Resource::Cpu, cpu_s, cpu_s + 2);
        }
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
