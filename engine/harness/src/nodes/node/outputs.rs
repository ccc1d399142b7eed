//! Outputs of a node, and their effects.

use std::io::ErrorKind;
use std::sync::Arc;

use ::node::template::order;
use ::node::{answer, prints};
use labapi::Process;
use labapi::host::Launch;
use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::trace;
use labrt::world::{self, Busy};
use labrt::{exit_by, exit_now, host, machine};
use protocol::node::frame::Broken;
use protocol::node::{Event, MAKING, Output};
use protocol::probe::ThreadStep;
use protocol::trace::TraceEvent;
use protocol::{Cause, Failure, FailureKind};

use super::{Node, Ready};
use crate::outcome;

/// The most busy threads that a run tells of.
const MOST_BUSY: usize = 20;

/// A call that fails after so long has waited for a time that the network drew at random.
const LONG_TIMEOUT: Duration = Duration::from_secs(1);
/// Such a failure waits up to so long for the node's next turn. A leader with unreachable peers
/// would otherwise get an extra turn for each heartbeat, and do nothing in it.
const TIMEOUT_SLACK: Duration = Duration::from_millis(100);

impl Node {
    /// Handles an output of the node.
    pub(super) fn take(self: &Arc<Self>, output: Output, launch: &Launch) {
        match output {
            Output::Ready { methods, features } => {
                self.inbox().calls.remove(&MAKING);
                let _ = self.ready.set(Ready { methods, features });
                self.is_made.set(true);
            }
            Output::Absent => {
                self.is_made.set(false);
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
                    caller.set(result);
                }
            }
            Output::Send { id, to, method, body, within } => {
                self.send(id, self.peer(to, launch).clone(), method, body, within);
            }
            Output::Post { to, method, body } => self.peer(to, launch).post(&method, body),
            Output::Save(state) => launch.storage.save(state),
            Output::Event(event) => {
                if !(launch.events)(event.into_vec()) {
                    self.broke("an event does not decode");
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
            Output::Note(note) => world::note(note),
            Output::Busy { thread, at } => {
                let mut busy = self.common.busy.lock();
                if busy.len() < MOST_BUSY && !busy.iter().any(|known| known.thread == thread) {
                    busy.push(Busy { thread, at });
                }
            }
            Output::Verdict { kind, message, location, details } => {
                world::end(outcome::found_by_runtime(kind, message, location, details));
            }
            // The verdict comes next; and who looks at its threads takes the answer himself.
            Output::Ends | Output::Threads(_) => {}
        }
    }

    fn peer<'a>(&self, to: usize, launch: &'a Launch) -> &'a ClientEnd {
        launch.peers.get(to).unwrap_or_else(|| {
            let servers = launch.peers.len();
            self.broke(&format!("it sends to server {to}, but the number of servers is {servers}"))
        })
    }

    /// Carries a request to a peer, and the reply back, on a thread of its own. It works for
    /// whoever made the call within which the request was sent.
    fn send(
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
            let sent = machine::elapsed();
            let result = answer::encoded(peer.exchange(&method, body));
            let now = machine::elapsed();
            if result.is_err() && now >= sent + LONG_TIMEOUT {
                node.post_by(now + TIMEOUT_SLACK, Event::Reply { id, result });
            } else {
                node.post(|_, _| Event::Reply { id, result });
            }
        });
    }

    /// Ends the run: the process has ended without a word, or does not speak the protocol.
    pub(super) fn died(&self, why: &Broken) -> ! {
        if matches!(why, Broken::Closed) {
            let how = host::stand_still(|| {
                let how = self.common.spawner.how(self.life);
                self.printed.pass_on();
                how
            });
            match how {
                Ok(order::NEVER_BEGAN) => {
                    let _ = self.common.cause.set(Cause::Refused);
                    let why = format!("the run has no process left for {}", self.name);
                    world::end(Failure::new(FailureKind::Crash, why))
                }
                Ok(status) => host::stand_still(|| follow(status)),
                Err(error) => {
                    let _ = self.common.cause.set(Cause::Killed);
                    self.broke(&error.to_string())
                }
            }
        }
        match why {
            // It is our own word.
            Broken::Pipe(error) if error.kind() == ErrorKind::QuotaExceeded => {
                self.broke(&error.to_string())
            }
            _ => self.broke(&why.to_string()),
        }
    }
}

/// The failure of a node that breaks the protocol.
pub(super) fn broken(name: &str, why: &str) -> Failure {
    let message = format!("the process of {name} broke the node protocol: {why}");
    Failure::new(FailureKind::Crash, message)
}

/// Ends the run as a node ended that said nothing: without a record, and with the same status.
/// Whoever waits for this process then sees what there is to see. The world must stand still.
fn follow(status: i32) -> ! {
    if libc::WIFEXITED(status) {
        exit_now(libc::WEXITSTATUS(status));
    }
    exit_by(libc::WTERMSIG(status))
}
