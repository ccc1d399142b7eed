//! Outputs of a node, and their effects.

use std::io::ErrorKind;
use std::sync::{Arc, PoisonError};

use ::node::answer;
use ::node::template::order;
use labrpc::ClientEnd;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::trace;
use labrt::world::{self, Busy};
use labrt::{exit_by, exit_now, host};
use node_protocol::frame::Broken;
use node_protocol::{Event, MAKING, Output, Value};
use protocol::{Failure, FailureKind};
use trace_events::TraceEvent;

use super::{Connections, Node, Ready, internal};
use crate::outcome;

impl Node {
    /// Handles an output of the node.
    pub(super) fn take(self: &Arc<Self>, output: Output, connections: &Connections) {
        match output {
            Output::Ready { methods, open } => {
                self.inbox().calls.remove(&MAKING);
                self.ready.set(Some(Ready { methods, open }));
            }
            Output::Absent => {
                self.ready.set(None);
            }
            Output::Returned { id, mut value } => {
                self.complete(&mut value);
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
                let Some(peer) = connections.peers.get(to).cloned() else {
                    let servers = connections.peers.len();
                    self.broke(&format!(
                        "it sends to server {to}, but the number of servers is {servers}"
                    ));
                };
                self.send(id, peer, method, body, within);
            }
            Output::Ask { id, station, batch } => {
                let Some(stations) = connections.stations.clone() else {
                    self.broke("it asks a weather station, but there are none");
                };
                let node = Arc::clone(self);
                Builder::new().name("station").spawn(move || {
                    let report = stations(station, batch);
                    node.post(|_, _| Event::Told { id, report });
                });
            }
            Output::Save(state) => {
                if let Some(persister) = &connections.persister {
                    persister.save(state);
                }
            }
            Output::Apply(message) => {
                if let Some(apply) = &connections.apply {
                    // Who reads them may have lost interest.
                    let _ = apply.send(message);
                }
            }
            Output::Log { at, thread, severity, text } => {
                let at = Duration::from_nanos(at);
                trace::relay(at, &thread, TraceEvent::Log, severity.into(), format_args!("{text}"));
            }
            Output::Note(note) => world::note(note),
            Output::Busy { thread, at } => self.nodes.hear_of(Busy { thread, at }),
            Output::Verdict { kind, message, location, details } => {
                world::end(outcome::found_by_runtime(kind, message, location, details));
            }
            // The verdict comes next; and who looks at its threads takes the answer himself.
            Output::Ends | Output::Threads(_) => {}
        }
    }

    /// Adds to a state the part of the log that it was told before.
    fn complete(&self, value: &mut Value) {
        let Value::State { kept, state } = value else { return };
        let mut log = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        let known = log.len();
        match usize::try_from(*kept) {
            Ok(kept) if kept <= known => log.truncate(kept),
            _ => self.broke(&format!("it refers to {kept} log entries, but has sent only {known}")),
        }
        log.append(&mut state.log);
        state.log.clone_from(&log);
        *kept = 0;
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
            let result = answer::encoded(peer.exchange(&method, body));
            node.post(|_, _| Event::Reply { id, result });
        });
    }

    /// Ends the run: the process has ended without a word, or does not speak the protocol.
    pub(super) fn died(&self, why: &Broken) -> ! {
        if matches!(why, Broken::Closed) {
            let how = host::stand_still(|| {
                let how = self.nodes.template.how(self.life);
                self.printed.pass_on();
                how
            });
            match how {
                Ok(order::NEVER_BEGAN) => internal(format!("no process is left for {}", self.name)),
                Ok(status) => host::stand_still(|| follow(status)),
                Err(error) => self.broke(&error.to_string()),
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

    /// Ends the run: the node has broken the protocol.
    pub(in super::super) fn broke(&self, why: &str) -> ! {
        world::end(broken(&self.name, why))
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
