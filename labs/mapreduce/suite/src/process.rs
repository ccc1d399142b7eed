//! A process of a job, started from the submission's program.

use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use labkit::{Context, Failure, FailureKind};
use labrt::sync::Mutex;
use mapreduce_api::process::{KIND, Part};
use nix::libc::{SIGKILL, SIGSEGV};
use protocol::trace::stderr::{OVERFLOW_ADVICE, Panic};
use protocol::{EXIT_NOT_IMPLEMENTED, Role, Unwritten};

use super::printed::Printed;

/// The process. It is killed when this is dropped.
pub(super) struct Process {
    /// `coordinator`, `worker 1`.
    pub(super) name: String,
    handle: Handle,
    printed: Printed,
    end: Option<End>,
}

/// A process, as those share it who may end it or must know whether it has.
#[derive(Clone)]
pub(super) struct Handle(Arc<Shared>);

struct Shared {
    id: u32,
    child: Mutex<Child>,
    /// Whether it was to crash.
    crashed: AtomicBool,
}

impl Handle {
    fn new(child: Child) -> Self {
        let id = child.id();
        Self(Arc::new(Shared { id, child: Mutex::new(child), crashed: AtomicBool::new(false) }))
    }

    pub(super) fn id(&self) -> u32 {
        self.0.id
    }

    /// How it ended, if it has.
    pub(super) fn status(&self) -> Option<ExitStatus> {
        self.0.child.lock().try_wait().ok().flatten()
    }

    /// Ends it as planned: by SIGKILL, so that it can do nothing more.
    pub(super) fn crash(&self) {
        self.0.crashed.store(true, Ordering::Relaxed);
        let _ = self.0.child.lock().kill();
    }
}

/// How a process ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    pub(super) status: ExitStatus,
    /// Whether the test wanted it to crash, and it did.
    pub(super) planned: bool,
}

impl Process {
    /// Starts it from `program`.
    pub(super) fn start(
        name: String,
        ctx: &Context,
        part: &Part,
        stdin: Stdio,
    ) -> io::Result<Self> {
        let instructions = serde_json::to_string(part)?;
        let role = Role { kind: KIND.into(), vlevel: ctx.verbosity(), instructions };
        let mut child = Command::new(ctx.program())
            .env_remove(protocol::RUN_MARKER)
            .env(protocol::ROLE_MARKER, serde_json::to_string(&role)?)
            .stdin(stdin)
            .stdout(Stdio::inherit())
            .stderr(Stdio::piped())
            .spawn()?;
        let pipe = child.stderr.take().expect("it was asked for");
        let printed = Printed::new(&name, pipe);
        Ok(Self { name, handle: Handle::new(child), printed, end: None })
    }

    pub(super) fn id(&self) -> u32 {
        self.handle.id()
    }

    pub(super) fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// How it ended, if it has.
    pub(super) fn end(&mut self) -> Option<End> {
        if self.end.is_none() {
            let status = self.handle.status()?;
            let crashed = self.handle.0.crashed.load(Ordering::Relaxed);
            let planned = crashed && status.signal() == Some(SIGKILL);
            self.end = Some(End { status, planned });
            self.printed.wait_for_rest();
            self.expect_written(status);
        }
        self.end
    }

    /// Ends the run when the process ended because it reached code that is not written: whatever
    /// the test expects of it, it will not see that.
    fn expect_written(&self, status: ExitStatus) {
        if status.code() != Some(EXIT_NOT_IMPLEMENTED) {
            return;
        }
        let said = self.last_line().unwrap_or_default();
        if let Ok(Unwritten { message, location }) = serde_json::from_str(&said) {
            let kind = FailureKind::NotImplemented;
            labrt::world::end(Failure { kind, location, ..Failure::check(message) });
        }
    }

    /// Ends it with SIGKILL.
    pub(super) fn kill(&mut self) {
        if self.end.is_none() {
            let mut child = self.handle.0.child.lock();
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// The last line that it has printed on standard error.
    pub(super) fn last_line(&self) -> Option<String> {
        self.printed.last_line()
    }

    /// How it fares, in words.
    pub(super) fn describe(&mut self) -> String {
        let how = match self.end().map(|end| end.status) {
            None => return still_running(&self.name),
            Some(status) => describe(status),
        };
        let said = match (self.printed.panic(), self.last_line()) {
            (Some(Panic { location, message, .. }), _) => {
                format!("; it panicked at {location}: {message}")
            }
            (None, Some(line)) => format!("; its last line: {line}"),
            (None, None) => String::new(),
        };
        format!("{} {how}{said}", self.name)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

pub(super) fn still_running(name: &str) -> String {
    format!("{name} is still running")
}

/// How a process ended, in words.
pub(super) fn describe(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("ended with status {code}"),
        (None, Some(SIGSEGV)) => {
            format!("died of signal 11, as when a stack overflows: {OVERFLOW_ADVICE}")
        }
        (None, Some(signal)) => format!("was killed by signal {signal}"),
        (None, None) => "ended".into(),
    }
}
