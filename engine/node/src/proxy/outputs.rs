//! Handles the outputs that a node reports to the judge, such as RPCs, results and log lines.

use std::io::ErrorKind;
use std::sync::Arc;

use labapi::Process;
use labapi::host::Launch;
use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::trace;
use labrt::world::{self, Busy};
use labrt::{exit_by, exit_now, host, machine};
use protocol::node::frame::FrameError;
use protocol::node::{CONSTRUCTOR_CALL, Event, Output};
use protocol::probe::ThreadStep;
use protocol::trace::TraceEvent;
use protocol::{Cause, Failure, FailureKind};

use super::{Capabilities, Node, lock};
use crate::template::order;
use crate::{answer, prints, verdict};

/// Maximum number of busy-waiting threads that a run reports.
const MAX_BUSY_THREADS: usize = 20;

/// If an RPC fails only after this time or later, the judge assumes that the RPC ran into one of
/// the network's random timeouts.
const LONG_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum extra delay before a node is told that its RPC has timed out. The delay lets the failure
/// wait until the node wakes up for another reason. Without the delay, a leader with unreachable
/// peers would be woken needlessly once for each heartbeat.
const TIMEOUT_SLACK: Duration = Duration::from_millis(100);

impl Node {
    /// Handles one output of the node.
    pub(super) fn handle_output(self: &Arc<Self>, output: Output, launch: &Launch) {
        match output {
            Output::Ready { methods, features } => {
                self.inbox().calls.remove(&CONSTRUCTOR_CALL);
                let _ = self.capabilities.set(Capabilities { methods, features });
                self.has_object.set(true);
            }
            Output::Absent => {
                self.has_object.set(false);
            }
            Output::Returned { id, value } => {
                let caller = self.inbox().calls.remove(&id);
                if let Some(caller) = caller {
                    caller.answer.set(value);
                }
            }
            Output::Answer { id, result } => {
                let caller = self.inbox().requests.remove(&id);
                if let Some(caller) = caller {
                    caller.answer.set(result);
                }
            }
            Output::Send { id, to, method, body, within } => {
                self.send_rpc(id, self.peer(to, launch).clone(), method, body, within);
            }
            Output::Post { to, method, body } => self.peer(to, launch).post(&method, body),
            Output::Save(state) => launch.storage.save(state),
            Output::Event(event) => {
                if !(launch.events)(event.into_vec()) {
                    self.broke("the test cannot decode an event as the type that the API defines");
                }
            }
            Output::Log { at, thread, severity, text } => {
                let at = Duration::from_nanos(at);
                if let Some(line) = text.strip_prefix(prints::PREFIX) {
                    return prints::record(at, &thread, line.as_bytes());
                }
                trace::relay(at, &thread, TraceEvent::Log, severity.into(), format_args!("{text}"));
            }
            Output::Step(ThreadStep { at_ns, thread, place, delay_us, .. }) => {
                let at = Duration::from_nanos(at_ns);
                trace::relay(
                    at,
                    &thread,
                    TraceEvent::ThreadStep,
                    delay_us,
                    format_args!("{place}"),
                );
            }
            Output::Clue(clue) => labrt::diagnosis::add_clue(clue),
            Output::Stall(report) => labrt::stall::add_report(report),
            Output::BlockedByRpc => self.common.end_run_if_deadlocked(),
            Output::Note(note) => world::note(note),
            Output::Busy { thread, at } => {
                let mut busy = lock(&self.common.busy_threads);
                if busy.len() < MAX_BUSY_THREADS
                    && !busy.iter().any(|reported| reported.thread == thread)
                {
                    busy.push(Busy { thread, at });
                }
            }
            output @ Output::Verdict { .. } => {
                world::end(verdict::failure_from_output(output).expect("the output is a verdict"));
            }
            // Nothing to do here. `Ends` only announces the verdict that follows, and
            // `Node::threads` reads the `Threads` output itself.
            Output::Ends | Output::Threads(_) => {}
        }
    }

    fn peer<'a>(&self, to: usize, launch: &'a Launch) -> &'a ClientEnd {
        launch.peers.get(to).unwrap_or_else(|| {
            let servers = launch.peers.len();
            self.fail_protocol(&format!(
                "the process sent an RPC to server {to}, but the cluster size is {servers}"
            ))
        })
    }

    /// Spawns a thread that sends the node's RPC to `peer` and passes the reply back to the node.
    ///
    /// The node may send the RPC while it handles a call from the judge. `within` is then the ID of
    /// that call, and the new thread is marked as working for the judge thread that made the call.
    fn send_rpc(
        self: &Arc<Self>,
        id: u32,
        peer: ClientEnd,
        method: String,
        body: Vec<u8>,
        within: Option<u32>,
    ) {
        let node = Arc::clone(self);
        let caller = within.and_then(|call| Some(self.inbox().calls.get(&call)?.thread));
        let thread = Builder::new().name("call");
        let thread = caller.into_iter().fold(thread, Builder::works_for);
        thread.spawn(move || {
            let sent_at = machine::elapsed();
            node.inbox().rpc_threads.insert(id, labrt::thread::ordinal());
            let result = answer::to_protocol(peer.exchange(&method, body));
            node.inbox().rpc_threads.remove(&id);
            let now = machine::elapsed();
            if result.is_err() && now >= sent_at + LONG_TIMEOUT {
                node.post_by(now + TIMEOUT_SLACK, Event::Reply { id, result });
            } else {
                node.post(|_, _| Event::Reply { id, result });
            }
        });
    }

    /// Ends the run because the node's process exited without a verdict or violated the protocol.
    pub(super) fn fail_run(&self, reason: &FrameError) -> ! {
        if matches!(reason, FrameError::Closed) {
            let exit_status = host::run_frozen(|| {
                let exit_status = self.common.spawner.wait_status(self.life);
                self.printed.forward_to_log();
                exit_status
            });
            match exit_status {
                Ok(order::NOT_STARTED) => {
                    let _ = self.common.loss_cause.set(Cause::Refused);
                    let message = format!(
                        "cannot create a process for {}. The run or the machine may have reached \
                         its limit on the number of processes",
                        self.name
                    );
                    world::end(Failure::new(FailureKind::Crash, message))
                }
                Ok(status) => host::run_frozen(|| exit_like_node(status)),
                Err(error) => {
                    let _ = self.common.loss_cause.set(Cause::Killed);
                    self.fail_protocol(&error.to_string())
                }
            }
        }
        match reason {
            // The judge itself creates this error if a node prints too much, so show its message
            // unchanged.
            FrameError::Pipe(error) if error.kind() == ErrorKind::QuotaExceeded => {
                self.fail_protocol(&error.to_string())
            }
            _ => self.fail_protocol(&reason.to_string()),
        }
    }

    /// Ends the run because the node violated the node protocol. A violation of the lab's contract
    /// is reported by [`Process::broke`] instead.
    fn fail_protocol(&self, reason: &str) -> ! {
        world::end(protocol_violation(&self.name, reason))
    }
}

/// Returns the failure for a node that violates the protocol.
pub(super) fn protocol_violation(name: &str, reason: &str) -> Failure {
    let message = format!(
        "the test stopped because of a problem with the process that runs {name}: {reason}"
    );
    Failure::new(FailureKind::Crash, message)
}

/// Exits this process with the exit code or signal in `status`, and writes no record of the run.
/// `status` comes from a node that exited without a verdict. The parent process then sees how the
/// node ended.
///
/// The simulation must be paused during this call.
fn exit_like_node(status: i32) -> ! {
    if libc::WIFEXITED(status) {
        exit_now(libc::WEXITSTATUS(status));
    }
    exit_by(libc::WTERMSIG(status))
}
