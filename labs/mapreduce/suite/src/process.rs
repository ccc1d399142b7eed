//! Spawns and monitors a coordinator or worker process, which runs the submission's program.

use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::{self, Path};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use labkit::{Context, Failure, FailureKind};
use labrt::sync::Mutex;
use labrt::time::Duration;
use mapreduce_api::process::{KIND, Part};
use nix::libc::{SIGKILL, SIGSEGV};
use protocol::trace::stderr::{OVERFLOW_ADVICE, Panic};
use protocol::{EXIT_NOT_IMPLEMENTED, Role, Unwritten};

use super::activity::Activity;
use super::stderr_capture::{StderrCapture, copy_stdout};

const KILLED_BY_TEST: &str = "is killed by the test";

/// A coordinator or worker process. Dropping this value kills the process.
pub(super) struct Process {
    /// Name of the process in messages, such as `coordinator` or `worker 1`.
    pub(super) name: String,
    handle: ProcessHandle,
    stderr: StderrCapture,
    exit: Option<ProcessExit>,
    activity: Activity,
    is_coordinator: bool,
}

/// A cloneable handle through which other threads can kill a process or check whether it has
/// exited.
#[derive(Clone)]
pub(super) struct ProcessHandle(Arc<SharedProcessState>);

struct SharedProcessState {
    id: u32,
    child: Mutex<Child>,
    /// Whether the test has deliberately killed the process to simulate a crash.
    crash_requested: AtomicBool,
}

impl ProcessHandle {
    fn new(child: Child) -> Self {
        let id = child.id();
        Self(Arc::new(SharedProcessState {
            id,
            child: Mutex::new(child),
            crash_requested: AtomicBool::new(false),
        }))
    }

    pub(super) fn id(&self) -> u32 {
        self.0.id
    }

    /// Returns the exit status of the process, or `None` if the process is still running.
    pub(super) fn status(&self) -> Option<ExitStatus> {
        self.0.child.lock().try_wait().ok().flatten()
    }

    /// Simulates a crash by killing the process with SIGKILL, which the process cannot handle.
    /// Marks the crash as planned.
    pub(super) fn crash(&self) {
        self.0.crash_requested.store(true, Ordering::Relaxed);
        let _ = self.0.child.lock().kill();
    }
}

/// The exit status of a process, and whether the test caused the exit.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProcessExit {
    pub(super) status: ExitStatus,
    /// Whether the process died because the test deliberately crashed it.
    pub(super) is_planned_crash: bool,
    /// When the test noticed the exit, measured from the start of the run.
    pub(super) at: Duration,
}

impl Process {
    /// Spawns the submission's program in the role that `part` specifies, with `folder` as its
    /// current directory.
    pub(super) fn start(
        name: String,
        ctx: &Context,
        part: &Part,
        stdin: Stdio,
        folder: &Path,
        activity: &Activity,
    ) -> io::Result<Self> {
        let instructions = serde_json::to_string(part)?;
        let role = Role { kind: KIND.into(), vlevel: ctx.verbosity(), instructions };
        let mut child = Command::new(path::absolute(ctx.program())?)
            .current_dir(folder)
            .env_remove(protocol::RUN_MARKER)
            .env(protocol::ROLE_MARKER, serde_json::to_string(&role)?)
            .stdin(stdin)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        activity.record_start(&name, child.id());
        copy_stdout(&name, child.stdout.take().expect("standard output is piped"), activity);
        let pipe = child.stderr.take().expect("standard error is piped");
        Ok(Self {
            stderr: StderrCapture::new(&name, pipe, activity),
            name,
            handle: ProcessHandle::new(child),
            exit: None,
            activity: activity.clone(),
            is_coordinator: matches!(part.role, mapreduce_api::process::Role::Coordinator(_)),
        })
    }

    pub(super) fn id(&self) -> u32 {
        self.handle.id()
    }

    pub(super) fn handle(&self) -> ProcessHandle {
        self.handle.clone()
    }

    /// Returns how the process exited, or `None` if the process is still running.
    pub(super) fn poll_exit(&mut self) -> Option<ProcessExit> {
        if self.exit.is_none() {
            let status = self.handle.status()?;
            let crash_requested = self.handle.0.crash_requested.load(Ordering::Relaxed);
            let is_planned_crash = crash_requested && status.signal() == Some(SIGKILL);
            self.exit = Some(ProcessExit { status, is_planned_crash, at: labrt::world::elapsed() });
            self.stderr.wait_for_eof();
            let action = match status.code() {
                Some(0) if self.is_coordinator => "reports that the job is done, and exits".into(),
                Some(code) => format!("exits with code {code}"),
                None if is_planned_crash => KILLED_BY_TEST.into(),
                None => format!("is killed by signal {}", status.signal().unwrap_or_default()),
            };
            self.activity.record_action(&self.name, action);
            self.expect_implemented(status);
        }
        self.exit
    }

    /// Ends the run with a `NotImplemented` failure if the process exited because it reached
    /// unimplemented code. The test cannot observe the expected behaviour in that case.
    fn expect_implemented(&self, status: ExitStatus) {
        if status.code() != Some(EXIT_NOT_IMPLEMENTED) {
            return;
        }
        let last_line = self.last_line().unwrap_or_default();
        if let Ok(Unwritten { message, location }) = serde_json::from_str(&last_line) {
            let kind = FailureKind::NotImplemented;
            labrt::world::end(Failure { kind, location, ..Failure::check(message) });
        }
    }

    /// Kills the process as a step of the test, and waits for it to exit.
    pub(super) fn kill(&mut self) {
        self.activity.record_action(&self.name, KILLED_BY_TEST);
        self.terminate();
    }

    /// Kills the process with SIGKILL, and waits for it to exit.
    fn terminate(&mut self) {
        if self.exit.is_none() {
            let mut child = self.handle.0.child.lock();
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Returns the last non-blank line that the process printed to standard error.
    pub(super) fn last_line(&self) -> Option<String> {
        self.stderr.last_line()
    }

    /// Returns the submission's stack frames at the first panic of the process, innermost first.
    pub(super) fn panic_frames(&self) -> Vec<String> {
        self.stderr.panic_frames()
    }

    /// Describes the state of the process for a failure message. If the process has exited, the
    /// description includes the exit status and either a panic message or the last printed line.
    pub(super) fn describe(&mut self) -> String {
        let status_text = match self.poll_exit().map(|exit| exit.status) {
            None => return still_running_message(&self.name),
            Some(status) => describe_status(status),
        };
        let details = match (self.stderr.panic(), self.last_line()) {
            (Some(Panic { location, message, .. }), _) => {
                format!(". The process panicked at {location}: {message}")
            }
            (None, Some(line)) => {
                format!(". The process's last line on standard error was: {line}")
            }
            (None, None) => String::new(),
        };
        format!("{} {status_text}{details}", self.name)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.terminate();
    }
}

pub(super) fn still_running_message(name: &str) -> String {
    format!("{name} is still running")
}

/// Describes an exit status for a failure message.
pub(super) fn describe_status(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exited with code {code}"),
        (None, Some(SIGSEGV)) => {
            format!(
                "was killed by signal 11 (SIGSEGV), which can mean a stack overflow: \
                 {OVERFLOW_ADVICE}"
            )
        }
        (None, Some(signal)) => format!("was killed by signal {signal}"),
        (None, None) => "exited".into(),
    }
}
