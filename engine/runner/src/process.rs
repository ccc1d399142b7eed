//! Manages the main process of a run, which is either executed or forked.

use std::cell::Cell;
use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};
use std::time::Duration;

use confine::children::{self, Registration};
use rustix::io::{ioctl_fionbio, retry_on_intr};
use rustix::process::{
    Pid, PidfdFlags, Resource, Rlimit, WaitId, WaitIdOptions, WaitOptions, pidfd_open, prlimit,
    waitid, waitpid,
};

/// A child process that leads a process group, together with the pipes to its standard streams.
#[derive(Debug)]
pub(crate) struct Process {
    registration: Registration,
    stdin: Option<PipeWriter>,
    /// The standard output, which can be read without blocking.
    pub(crate) stdout: PipeReader,
    /// The standard error, which can be read without blocking.
    pub(crate) stderr: PipeReader,
    /// A file descriptor that becomes readable when the process exits, or `None` if the kernel does
    /// not support `pidfd`.
    pub(crate) pidfd: Option<OwnedFd>,
    /// Whether the process is a [worker](crate::worker), which may outlive its run.
    pub(crate) is_worker: bool,
    is_reaped: Cell<bool>,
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
        [&stdout, &stderr].into_iter().try_for_each(|pipe| ioctl_fionbio(pipe, true))?;
        let registration = start([input.into(), output.into(), log.into()])?;
        Ok(Self {
            pidfd: pidfd_open(registration.pid(), PidfdFlags::empty()).ok(),
            registration,
            stdin: Some(stdin),
            stdout,
            stderr,
            is_worker: false,
            is_reaped: Cell::new(false),
        })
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

    /// Writes `request` to the child's stdin, and closes the pipe unless the child is a worker. The
    /// request fits in the pipe's buffer, so the write does not block. Write errors are ignored,
    /// because `watch` detects a process that has already exited.
    pub(crate) fn send_request(&mut self, request: &[u8]) {
        if let Some(stdin) = &mut self.stdin {
            let _ = stdin.write_all(request);
        }
        self.stdin.take_if(|_| !self.is_worker);
    }

    /// Returns whether the process has exited, without reaping it.
    pub(crate) fn has_exited(&self) -> bool {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        matches!(waitid(WaitId::Pid(self.pid()), options), Ok(Some(_)))
    }

    /// Returns whether [`wait`](Self::wait) was called. The kernel may then reuse the process ID.
    pub(crate) fn is_reaped(&self) -> bool {
        self.is_reaped.get()
    }

    /// Waits for the process to exit, and returns its exit status.
    pub(crate) fn wait(&self) -> io::Result<ExitStatus> {
        self.is_reaped.set(true);
        let wait_result = retry_on_intr(|| waitpid(Some(self.pid()), WaitOptions::empty()))?;
        let (_, status) = wait_result.expect("the wait blocks");
        Ok(ExitStatus::from_raw(status.as_raw()))
    }
}
