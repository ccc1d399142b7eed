//! Implements the fault that holds back selected messages and releases them later.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use labrpc::intercept::{Decision, Packet, Request};
use labrt::sync::Slot;
use labrt::time::Duration;
use labrt::world;

use super::faults::Fault;
use super::{Cluster, ServerId, Servers};
use crate::bookkeeping::Lock;

/// A message filter. Its arguments are the encoded request and, if the message is a reply, the
/// encoded reply.
type Predicate = Arc<dyn Fn(&[u8], Option<&[u8]>) -> bool + Send + Sync>;

/// A filter that selects messages for [`Cluster::hold`]. Start with [`requests`](Self::requests) or
/// [`replies`](Self::replies), and narrow the selection with the other methods.
///
/// ```
/// let chosen = labkit::cluster::Messages::replies().method("Write").to(0).at_most(1);
/// assert_eq!(chosen.to_string(), "replies of Write to 0");
/// ```
#[derive(Clone, Default)]
#[must_use]
pub struct Messages {
    are_replies: bool,
    from: Option<Vec<ServerId>>,
    to: Option<Vec<ServerId>>,
    method: Option<String>,
    excluded_methods: Vec<String>,
    predicate: Option<Predicate>,
    max_count: Option<usize>,
    during: Option<Duration>,
}

impl Messages {
    /// Selects all requests and one-way messages. If a request is held, the call fails as if it had
    /// timed out. On release, the request is delivered to the receiver's current instance, and the
    /// reply is discarded.
    ///
    /// A one-way message that [answers](labrpc::ClientEnd::send) another message counts as a reply.
    /// This filter selects such an answer only if you add [`method`](Self::method) or
    /// [`matching`](Self::matching).
    pub fn requests() -> Self {
        Self::default()
    }

    /// Selects all replies, and all one-way messages that answer another message. While a reply is
    /// held, the caller keeps waiting for it.
    pub fn replies() -> Self {
        Self { are_replies: true, ..Self::default() }
    }

    /// Selects only the messages sent by `sender`. The sender of a reply is the server that was
    /// called.
    pub fn from(self, sender: ServerId) -> Self {
        self.sent_by_any([sender])
    }

    /// Selects only the messages sent by any of `senders`, such as the servers of a group.
    pub fn sent_by_any(self, senders: impl IntoIterator<Item = ServerId>) -> Self {
        Self { from: Some(senders.into_iter().collect()), ..self }
    }

    /// Selects only the messages sent to `receiver`.
    pub fn to(self, receiver: ServerId) -> Self {
        self.sent_to_any([receiver])
    }

    /// Selects only the messages sent to any of `receivers`.
    pub fn sent_to_any(self, receivers: impl IntoIterator<Item = ServerId>) -> Self {
        Self { to: Some(receivers.into_iter().collect()), ..self }
    }

    /// Selects only the messages of the RPC `method`. The service name is optional, so both
    /// `Raft.InstallSnapshot` and `InstallSnapshot` work.
    pub fn method(self, method: &str) -> Self {
        Self { method: Some(method.to_owned()), ..self }
    }

    /// Excludes the messages of the RPCs in `methods`. The names have the same format as in
    /// [`method`](Self::method).
    pub fn except_methods(self, methods: &[&str]) -> Self {
        Self { excluded_methods: methods.iter().map(ToString::to_string).collect(), ..self }
    }

    /// Selects only the messages that `predicate` accepts. `predicate` receives the encoded request
    /// and, if the message is a reply, the encoded reply. `predicate` must not block.
    pub fn matching(
        self,
        predicate: impl Fn(&[u8], Option<&[u8]>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self { predicate: Some(Arc::new(predicate)), ..self }
    }

    /// Selects only the first `count` matching messages.
    pub fn at_most(self, count: usize) -> Self {
        Self { max_count: Some(count), ..self }
    }

    /// Selects only the messages that arrive within `time` after the hold starts.
    pub fn during(self, time: Duration) -> Self {
        Self { during: Some(time), ..self }
    }

    fn matches(&self, Message { from, to, request, reply }: &Message<'_>) -> bool {
        let method = request.method();
        let is_method = |name: &str| name == method || method.rsplit('.').next() == Some(name);
        let is_explicit = self.method.is_some() || self.predicate.is_some();
        self.are_replies == reply.is_some()
            && (is_explicit || !request.is_answer())
            && !self.excluded_methods.iter().any(|name| is_method(name))
            && self.from.as_ref().is_none_or(|senders| senders.contains(from))
            && self.to.as_ref().is_none_or(|receivers| receivers.contains(to))
            && self.method.as_deref().is_none_or(is_method)
            && self.predicate.as_ref().is_none_or(|accepts| accepts(request.message(), *reply))
    }
}

/// Formats the filter as text, such as "replies of InstallSnapshot from 2 to 0".
impl fmt::Display for Messages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.are_replies { "replies" } else { "requests" })?;
        self.method.iter().try_for_each(|method| write!(f, " of {method}"))?;
        if !self.excluded_methods.is_empty() {
            write!(f, " other than {}", self.excluded_methods.join(", "))?;
        }
        for (word, endpoints) in [(" from", &self.from), (" to", &self.to)] {
            let Some(ids) = endpoints else { continue };
            f.write_str(word)?;
            ids.iter().try_for_each(|id| write!(f, " {id}"))?;
        }
        Ok(())
    }
}

impl fmt::Debug for Messages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Messages({self})")
    }
}

/// A request or a reply that is about to be delivered.
pub(super) struct Message<'a> {
    pub(super) from: ServerId,
    pub(super) to: ServerId,
    pub(super) request: &'a Request<'a>,
    pub(super) reply: Option<&'a [u8]>,
}

/// A handle to the messages that the network is holding back, returned by [`Cluster::hold`]. All
/// clones refer to the same hold. Dropping the handle does not release the messages.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| { let cluster = cluster(ctx, 3)?;
/// let hold = cluster.hold(Messages::requests().to(2).at_most(1));
/// cluster.call(0, &put("x", "old"), SECOND); // its retry gets through
/// cluster.call(0, &put("x", "new"), SECOND);
/// hold.release();
/// labrt::thread::sleep(SECOND);
/// assert_eq!(cluster.call(2, &get("x"), SECOND).as_deref(), Some("old"));
/// # Ok(()) });
/// ```
#[derive(Clone, Debug)]
pub struct Hold(Arc<HoldInner>);

#[derive(Debug)]
struct HoldInner {
    fault: Fault,
    messages: Messages,
    /// The time since the start of the run after which the hold captures no more messages.
    deadline: Duration,
    state: Lock<HoldState>,
}

#[derive(Debug, Default)]
struct HoldState {
    /// Number of additional messages that the hold may capture.
    remaining_capacity: usize,
    held: VecDeque<HeldMessage>,
    /// The message count that `wait_for` is waiting for, and the slot to set when that count is
    /// reached.
    waiter: Option<(usize, Slot<()>)>,
    /// Whether the hold has been released or discarded.
    has_ended: bool,
}

#[derive(Debug)]
enum HeldMessage {
    Request(Packet),
    /// A held reply. The thread that delivers the reply blocks on this slot until the decision is
    /// set.
    Reply(Slot<Decision>),
}

impl HeldMessage {
    fn resolve(self, decision: Decision) {
        match self {
            Self::Request(packet) if decision == Decision::Deliver => packet.deliver(),
            Self::Request(_) => {}
            Self::Reply(slot) => drop(slot.set(decision)),
        }
    }
}

impl<S: Servers> Cluster<S> {
    /// Starts holding back the selected messages instead of delivering them. Held messages survive
    /// crashes and partitions. On release, they are delivered even if their link is cut.
    pub fn hold(&self, messages: Messages) -> Hold {
        let mut faults = self.0.faults.lock();
        let fault = Fault::Hold(faults.next_hold_id);
        faults.next_hold_id += 1;
        fault.trace_start(format_args!("hold {messages}"));
        let deadline = world::elapsed().saturating_add(messages.during.unwrap_or(Duration::MAX));
        let remaining_capacity = messages.max_count.unwrap_or(usize::MAX);
        let state = Lock::new(HoldState { remaining_capacity, ..HoldState::default() });
        let hold = Hold(Arc::new(HoldInner { fault, messages, deadline, state }));
        faults.holds.retain(|hold| !hold.0.state.lock().has_ended);
        faults.holds.push(hold.clone());
        hold
    }
}

impl Hold {
    /// Returns the number of messages that are held now.
    pub fn count(&self) -> usize {
        self.0.state.lock().held.len()
    }

    /// Waits up to `timeout` until at least `count` messages are held. Returns `false` on timeout.
    pub fn wait_for(&self, count: usize, timeout: Duration) -> bool {
        let reached = Slot::new();
        self.0.state.lock().waiter = Some((count, reached.clone()));
        self.count() >= count || reached.wait_timeout(timeout).is_some()
    }

    /// Stops capturing new messages. The messages that are already held stay held.
    pub fn stop(&self) {
        self.0.state.lock().remaining_capacity = 0;
    }

    /// Ends the hold, and delivers its messages.
    pub fn release(&self) {
        self.end("release", Decision::Deliver);
    }

    /// Ends the hold, and drops its messages. A call whose reply was held fails.
    pub fn discard(&self) {
        self.end("discard", Decision::Withhold);
    }

    /// Delivers the oldest held message. Returns `false` if no message is held.
    pub fn release_oldest(&self) -> bool {
        let oldest = self.0.state.lock().held.pop_front();
        oldest.map(|held| held.resolve(Decision::Deliver)).is_some()
    }

    fn end(&self, verb: &str, decision: Decision) {
        let ended_state = HoldState { has_ended: true, ..HoldState::default() };
        let HoldState { held, has_ended, .. } =
            std::mem::replace(&mut *self.0.state.lock(), ended_state);
        if !has_ended {
            self.0.fault.trace_end(format_args!(
                "{verb} {} ({} held)",
                self.0.messages,
                held.len()
            ));
        }
        for message in held {
            message.resolve(decision);
        }
    }

    /// Captures `message` if it matches the filter, and returns the delivery decision. For a reply,
    /// this blocks until the reply is released or discarded. Returns `None` if the message is not
    /// captured.
    pub(super) fn try_capture(&self, message: &Message<'_>) -> Option<Decision> {
        if world::elapsed() > self.0.deadline || !self.0.messages.matches(message) {
            return None;
        }
        let reply_slot = message.reply.map(|_| Slot::new());
        {
            let mut state = self.0.state.lock();
            state.remaining_capacity = state.remaining_capacity.checked_sub(1)?;
            let request = || HeldMessage::Request(message.request.hold());
            state.held.push_back(reply_slot.clone().map_or_else(request, HeldMessage::Reply));
            let count = state.held.len();
            if let Some((_, reached)) = state.waiter.take_if(|(target, _)| *target <= count) {
                reached.set(());
            }
        }
        Some(reply_slot.map_or(Decision::Withhold, |slot| slot.wait()))
    }
}
