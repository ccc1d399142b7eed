//! Queues the events that a node receives from the judge, and the outputs that it sends to the
//! judge.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use labrpc::Carrier;
use labrt::guest;
use labrt::sync::Slot;
use protocol::node::frame::{FrameError, Sender};
use protocol::node::{Answer, CONSTRUCTOR_CALL, Event, Output, Report};
use rand::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::answer;
use crate::pipe::Pipe;
use crate::template::exit_node;
use crate::verdict;

/// A node ends its time slice early after one in this many messages to other servers, chosen at
/// random. The other servers can then reply, or the test can crash this server, before this server
/// continues.
const EARLY_YIELD_ONE_IN: u64 = 8;

/// The incoming events, the outgoing messages and the pending RPCs of one server incarnation.
pub(crate) struct Mailbox {
    inbox: Mutex<VecDeque<Event>>,
    delivery: Delivery,
    /// The outgoing RPCs that are waiting for a reply, keyed by call ID.
    pending_calls: Mutex<BTreeMap<u32, PendingRpc>>,
    next_call_id: AtomicU32,
}

/// A thread that waits for the reply to an RPC.
struct PendingRpc {
    reply: Slot<labrpc::Answer>,
    /// The ordinal number of the waiting thread.
    thread: u32,
}

/// Determines when a node's outputs are sent to the judge.
enum Delivery {
    /// Outputs are buffered, and sent at the end of the node's time slice.
    Buffered {
        outputs: Mutex<OutputBuffer>,
        /// A separate random number generator, so that using it does not change the other random
        /// choices of the run.
        rng: Mutex<Xoshiro256PlusPlus>,
    },
    /// Each output is sent to the judge immediately.
    Immediate {
        sender: Mutex<Sender<Pipe>>,
        /// Condition variable that wakes the thread that is waiting for an event from the judge.
        event_arrived: Condvar,
    },
}

/// Returns the next random number from `rng`. If a diagnostic replay has branched from the original
/// run, uses the runtime's generator instead.
fn next_random(rng: &Mutex<Xoshiro256PlusPlus>) -> u64 {
    if labrt::diagnosis::has_branched() {
        labrt::rand::rng().next_u64()
    } else {
        lock(rng).next_u64()
    }
}

/// The outputs that a node has produced during its current time slice.
#[derive(Default)]
struct OutputBuffer {
    entries: Vec<Output>,
    /// Number of upcoming `Save` outputs that must not be replaced by a later `Save`.
    separate_saves: u32,
    /// Number of outputs at the start of the buffer that are final. Only a `Save` after these
    /// outputs may be replaced.
    final_len: usize,
}

impl OutputBuffer {
    /// Appends an output. A `Save` replaces the previous `Save`, unless an output that others can
    /// observe, such as an RPC, lies between them. The server may crash right after that output,
    /// and the earlier state must then be on disk.
    fn push(&mut self, output: Output) {
        match output {
            Output::Save(_) => self.push_save(output),
            Output::Log { .. } | Output::Note(_) | Output::Busy { .. } => self.entries.push(output),
            _ => {
                self.entries.push(output);
                self.final_len = self.entries.len();
            }
        }
    }

    fn push_save(&mut self, save: Output) {
        let is_save = |output: &mut Output| matches!(output, Output::Save(_));
        self.entries.extract_if(self.final_len.., is_save).for_each(drop);
        self.entries.push(save);
        if self.separate_saves > 0 {
            self.separate_saves -= 1;
            self.final_len = self.entries.len();
        }
    }

    fn take(&mut self) -> Vec<Output> {
        self.final_len = 0;
        std::mem::take(&mut self.entries)
    }
}

impl Mailbox {
    /// Creates a mailbox for the simulated clock, which buffers outputs until the end of each time
    /// slice.
    pub(crate) fn buffered(seed: u64) -> Self {
        let rng = Mutex::new(Xoshiro256PlusPlus::seed_from_u64(seed));
        Self::new(Delivery::Buffered { outputs: Mutex::default(), rng })
    }

    /// Creates a mailbox for the real clock, which sends each output immediately.
    pub(crate) fn immediate(sender: Sender<Pipe>) -> Self {
        Self::new(Delivery::Immediate { sender: Mutex::new(sender), event_arrived: Condvar::new() })
    }

    fn new(delivery: Delivery) -> Self {
        Self {
            inbox: Mutex::default(),
            delivery,
            pending_calls: Mutex::default(),
            next_call_id: AtomicU32::default(),
        }
    }

    /// Adds events that were received from the judge to the queue.
    pub(crate) fn deliver(&self, events: Vec<Event>) {
        lock(&self.inbox).extend(events);
        if let Delivery::Immediate { event_arrived, .. } = &self.delivery {
            event_arrived.notify_one();
        }
    }

    /// Blocks until an event from the judge is available, and returns it. Only one thread may wait
    /// at a time.
    pub(crate) fn next_event(&self) -> Event {
        let mut inbox = lock(&self.inbox);
        loop {
            if let Some(event) = inbox.pop_front() {
                return event;
            }
            inbox = match &self.delivery {
                Delivery::Immediate { event_arrived, .. } => {
                    event_arrived.wait(inbox).unwrap_or_else(PoisonError::into_inner)
                }
                Delivery::Buffered { .. } => {
                    drop(inbox);
                    guest::wait_for_input();
                    lock(&self.inbox)
                }
            };
        }
    }

    /// Sends `output` to the judge, either immediately or at the end of the current time slice.
    pub(crate) fn send(&self, output: Output) {
        guest::check_stack();
        let (outputs, rng) = match &self.delivery {
            Delivery::Buffered { outputs, rng } => (outputs, rng),
            Delivery::Immediate { sender, .. } => {
                let report = Report { events: vec![output], ..Report::default() };
                let mut guard = lock(sender);
                let result = match guard.send(&report) {
                    Err(FrameError::TooLong(bytes)) => {
                        guard.send(&verdict::oversize_failure_report(bytes))
                    }
                    result => result,
                };
                // Exit the node if the judge has disconnected.
                return result.unwrap_or_else(|_| exit_node());
            }
        };
        let mut buffer = lock(outputs);
        match output {
            Output::Save(_) | Output::Log { .. } | Output::Note(_) | Output::Busy { .. } => {}
            // These outputs never end the time slice early, because their receiver does not reply
            // to them.
            Output::Event(_) | Output::Returned { .. } => guest::speak(),
            _ if next_random(rng).is_multiple_of(EARLY_YIELD_ONE_IN) => {
                // `speak` is needed too. If all threads block before the time slice ends, the node
                // would otherwise skip to its next timer, and would send the message only then.
                guest::speak();
                guest::end_turn();
            }
            _ => guest::speak(),
        }
        buffer.push(output);
    }

    /// Reports each of the next `count` saves separately, instead of merging them. On the real
    /// clock, saves are never merged.
    pub(crate) fn separate_saves(&self, count: u32) {
        if let Delivery::Buffered { outputs, .. } = &self.delivery {
            lock(outputs).separate_saves = count;
        }
    }

    /// Removes and returns the outputs that were buffered during the current time slice.
    pub(crate) fn take_outputs(&self) -> Vec<Output> {
        match &self.delivery {
            Delivery::Buffered { outputs, .. } => lock(outputs).take(),
            Delivery::Immediate { .. } => Vec::new(),
        }
    }

    /// Passes the `result` of the RPC with the given `id` to the thread that is waiting for it.
    pub(crate) fn complete_call(&self, id: u32, result: Answer) {
        let reply_slot = lock(&self.pending_calls).remove(&id);
        if let Some(caller) = reply_slot {
            caller.reply.set(answer::from_protocol(result));
        }
    }

    /// Returns the IDs of the pending RPCs, keyed by the ID of the thread that waits for each RPC.
    pub(crate) fn rpcs_by_thread(&self) -> BTreeMap<u64, u32> {
        lock(&self.pending_calls).iter().map(|(id, rpc)| (rpc.thread.into(), *id)).collect()
    }

    fn call(&self, to: usize, method: &str, body: Vec<u8>) -> labrpc::Answer {
        let id = self.next_call_id.fetch_add(1, Ordering::Relaxed);
        let reply = Slot::new();
        let rpc = PendingRpc { reply: reply.clone(), thread: labrt::thread::ordinal() };
        lock(&self.pending_calls).insert(id, rpc);
        let (method, within) = (method.to_owned(), labrt::thread::works_for());
        self.send(Output::Send { id, to, method, body, within });
        // Read the replies here while the server is being constructed, because no other thread
        // reads events yet. Only replies can arrive during that time.
        while within == Some(CONSTRUCTOR_CALL) && !reply.is_set() {
            if let Event::Reply { id, result } = self.next_event() {
                self.complete_call(id, result);
            }
        }
        reply.wait()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Carries RPCs to one peer server by sending them through the judge.
pub(crate) struct PeerCarrier {
    pub(crate) mailbox: Arc<Mailbox>,
    /// Index of the peer server that receives the RPCs.
    pub(crate) peer_index: usize,
}

impl Carrier for PeerCarrier {
    fn carry(&self, method: &str, request: Vec<u8>) -> labrpc::Answer {
        self.mailbox.call(self.peer_index, method, request)
    }

    fn post(&self, method: &str, body: Vec<u8>) -> Option<Vec<u8>> {
        self.mailbox.send(Output::Post { to: self.peer_index, method: method.to_owned(), body });
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saves_around(between: Output) -> Vec<Option<u8>> {
        let mut outputs = OutputBuffer::default();
        for output in [Output::Save(vec![1]), between, Output::Save(vec![2])] {
            outputs.push(output);
        }
        let saved = |output| if let Output::Save(state) = output { Some(state[0]) } else { None };
        outputs.take().into_iter().map(saved).collect()
    }

    #[test]
    fn output_buffer_keeps_a_state_save_before_the_following_reply() {
        let answer = Output::Answer { id: 0, result: answer::to_protocol(Ok(Vec::new())) };
        assert_eq!(saves_around(answer), [Some(1), None, Some(2)]);
    }

    #[test]
    fn output_buffer_merges_state_saves_with_no_reply_in_between() {
        assert_eq!(saves_around(Output::Note("a note".into())), [None, Some(2)]);
    }
}
