//! Answers the map and reduce calls that one worker process forwards to the judge.

use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use labkit::Context;
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use mapreduce_api::process::wire::{Answer, Call, Function, Part};
use protocol::node::frame::{Channel, FrameError, Receiver, Sender};

use super::peer::PeerReader;
use super::probe::{CallError, Probe};
use super::process::ProcessHandle;

/// Maximum number of calls from one process that are handled concurrently. Further calls wait.
const MAX_CONCURRENT_CALLS: usize = 64;
const POLL_INTERVAL: Duration = Duration::from_millis(1);

struct Server {
    ctx: Context,
    /// Name of the worker process, for failure messages.
    name: String,
    process: ProcessHandle,
    probe: Probe,
    sender: Mutex<Sender<UnixStream>>,
    active_calls: AtomicUsize,
}

/// Spawns a thread that answers the calls of `process` until the process exits. The run fails if
/// the process sends anything other than a valid map or reduce call for this job.
pub(super) fn serve(
    ctx: &Context,
    name: &str,
    process: ProcessHandle,
    probe: Probe,
    stream: UnixStream,
) -> std::io::Result<()> {
    let peer = PeerReader { stream: stream.try_clone()?, pid: process.id() };
    let (mut receiver, sender) = Channel::new(peer, stream).split();
    let server = Arc::new(Server {
        ctx: ctx.clone(),
        name: name.to_owned(),
        process,
        probe,
        sender: Mutex::new(sender),
        active_calls: AtomicUsize::new(0),
    });
    thread::spawn(move || {
        while let Some(call) = server.receive(&mut receiver) {
            if !server.probe.may_block() {
                server.answer(call);
                continue;
            }
            let server = Arc::clone(&server);
            thread::spawn(move || server.answer(call));
        }
    });
    Ok(())
}

impl Server {
    /// Waits until fewer than `MAX_CONCURRENT_CALLS` calls are active, and then receives the next
    /// call. Returns `None` if the process has closed the connection.
    fn receive(&self, receiver: &mut Receiver<PeerReader>) -> Option<Call> {
        while self.active_calls.load(Ordering::Relaxed) >= MAX_CONCURRENT_CALLS {
            thread::sleep(POLL_INTERVAL);
        }
        self.active_calls.fetch_add(1, Ordering::Relaxed);
        match receiver.receive() {
            Ok(call) => Some(call),
            Err(FrameError::Closed) => None,
            Err(error) => {
                let violation = format!(
                    "the test program received data that is not a valid map or reduce call: {error}"
                );
                self.fail_run(&violation)
            }
        }
    }

    fn answer(&self, Call { number, function }: Call) {
        let send = |part| {
            // Ignore send errors, because a process that has exited needs no answer.
            let _ = self.sender.lock().send(&Answer { number, part });
        };
        let emit = |pairs| send(Part::Emitted(pairs));
        let result = match &function {
            Function::Map { file, contents } => {
                self.probe.map(&self.process, file, contents, emit).map(|()| String::new())
            }
            Function::Reduce { key, values } => self.probe.reduce(&self.process, key, values),
        };
        match result {
            Ok(value) => send(Part::Returned(value)),
            Err(CallError::AppError(reason)) => send(Part::Refused(reason)),
            Err(CallError::Violation(violation)) => self.fail_run(&violation),
            Err(CallError::ProcessExited) => {}
        }
        self.active_calls.fetch_sub(1, Ordering::Relaxed);
    }

    /// Ends the run with a failure, because the worker process broke a rule. `violation` describes
    /// what the process did.
    fn fail_run(&self, violation: &str) -> ! {
        self.ctx.fail(self.ctx.failure(format!("{}: {violation}", self.name)))
    }
}
