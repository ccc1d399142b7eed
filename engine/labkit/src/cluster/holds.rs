//! The fault that holds chosen messages, and releases them later.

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

/// Takes an encoded request, and its encoded reply if that is the message.
type Predicate = Arc<dyn Fn(&[u8], Option<&[u8]>) -> bool + Send + Sync>;

/// A choice of messages, for [`Cluster::hold`]. Begin with [`requests`](Self::requests) or
/// [`replies`](Self::replies); each other method narrows the choice.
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
    excepted: Vec<String>,
    predicate: Option<Predicate>,
    most: Option<usize>,
    during: Option<Duration>,
}

impl Messages {
    /// Chooses all requests and one-way messages. The call of a held request fails, as after a
    /// time-out. On release the request reaches the instance that then runs on its receiver, and
    /// nobody gets the reply.
    ///
    /// A one-way message that [answers](labrpc::ClientEnd::send) another is among the replies. Here
    /// only [`method`](Self::method) or [`matching`](Self::matching) chooses it.
    pub fn requests() -> Self {
        Self::default()
    }

    /// Chooses all replies and one-way answers. The caller of a held reply waits for it.
    pub fn replies() -> Self {
        Self { are_replies: true, ..Self::default() }
    }

    /// Keeps only the messages of `sender`. A reply is sent by the server that was called.
    pub fn from(self, sender: ServerId) -> Self {
        self.sent_by_any([sender])
    }

    /// Keeps only the messages that one of `senders` sends, such as the servers of a group.
    pub fn sent_by_any(self, senders: impl IntoIterator<Item = ServerId>) -> Self {
        Self { from: Some(senders.into_iter().collect()), ..self }
    }

    /// Keeps only the messages that travel to `receiver`.
    pub fn to(self, receiver: ServerId) -> Self {
        self.sent_to_any([receiver])
    }

    /// Keeps only the messages that travel to one of `receivers`.
    pub fn sent_to_any(self, receivers: impl IntoIterator<Item = ServerId>) -> Self {
        Self { to: Some(receivers.into_iter().collect()), ..self }
    }

    /// Keeps only the messages of `method`: `Raft.InstallSnapshot`, or `InstallSnapshot`.
    pub fn method(self, method: &str) -> Self {
        Self { method: Some(method.to_owned()), ..self }
    }

    /// Leaves out the messages of `methods`, which are named as for [`method`](Self::method).
    pub fn except_methods(self, methods: &[&str]) -> Self {
        Self { excepted: methods.iter().map(ToString::to_string).collect(), ..self }
    }

    /// Keeps only the messages that `predicate` accepts. It gets the encoded request, and the
    /// encoded reply if the message is one. It must not wait.
    pub fn matching(
        self,
        predicate: impl Fn(&[u8], Option<&[u8]>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self { predicate: Some(Arc::new(predicate)), ..self }
    }

    /// Keeps only the first `count` messages.
    pub fn at_most(self, count: usize) -> Self {
        Self { most: Some(count), ..self }
    }

    /// Keeps only the messages that come within `time` after the hold begins.
    pub fn during(self, time: Duration) -> Self {
        Self { during: Some(time), ..self }
    }

    fn has(&self, Message { from, to, request, reply }: &Message<'_>) -> bool {
        let method = request.method();
        let is_method = |name: &str| name == method || method.rsplit('.').next() == Some(name);
        let is_named = self.method.is_some() || self.predicate.is_some();
        self.are_replies == reply.is_some()
            && (is_named || !request.is_answer())
            && !self.excepted.iter().any(|name| is_method(name))
            && self.from.as_ref().is_none_or(|it| it.contains(from))
            && self.to.as_ref().is_none_or(|it| it.contains(to))
            && self.method.as_deref().is_none_or(is_method)
            && self.predicate.as_ref().is_none_or(|accepts| accepts(request.message(), *reply))
    }
}

/// "replies of InstallSnapshot from 2 to 0".
impl fmt::Display for Messages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.are_replies { "replies" } else { "requests" })?;
        self.method.iter().try_for_each(|method| write!(f, " of {method}"))?;
        if !self.excepted.is_empty() {
            write!(f, " other than {}", self.excepted.join(", "))?;
        }
        for (word, parties) in [(" from", &self.from), (" to", &self.to)] {
            let Some(parties) = parties else { continue };
            f.write_str(word)?;
            parties.iter().try_for_each(|party| write!(f, " {party}"))?;
        }
        Ok(())
    }
}

impl fmt::Debug for Messages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Messages({self})")
    }
}

/// A request, or the reply to it, that is about to arrive.
pub(super) struct Message<'a> {
    pub(super) from: ServerId,
    pub(super) to: ServerId,
    pub(super) request: &'a Request<'a>,
    pub(super) reply: Option<&'a [u8]>,
}

/// Messages that the network holds; [`Cluster::hold`] returns it. Clones are the same hold, and
/// dropping it releases nothing.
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
pub struct Hold(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    fault: Fault,
    messages: Messages,
    /// When it takes no more, on the world's clock.
    until: Duration,
    state: Lock<State>,
}

#[derive(Debug, Default)]
struct State {
    /// How many more it takes.
    room: usize,
    held: VecDeque<Held>,
    /// Set when it has so many.
    awaited: Option<(usize, Slot<()>)>,
    /// Whether it was released or discarded.
    is_over: bool,
}

#[derive(Debug)]
enum Held {
    Request(Packet),
    /// The thread that carries the reply waits here.
    Reply(Slot<Decision>),
}

impl Held {
    fn end(self, verdict: Decision) {
        match self {
            Self::Request(packet) if verdict == Decision::Deliver => packet.deliver(),
            Self::Request(_) => {}
            Self::Reply(carrier) => drop(carrier.set(verdict)),
        }
    }
}

impl<S: Servers> Cluster<S> {
    /// Holds the chosen messages that would arrive from now on. They stay over crashes and
    /// partitions, and on release they arrive whatever links are cut.
    pub fn hold(&self, messages: Messages) -> Hold {
        let mut faults = self.0.faults.lock();
        let fault = Fault::Hold(faults.holds_begun);
        faults.holds_begun += 1;
        fault.begins(format_args!("hold {messages}"));
        let until = world::elapsed().saturating_add(messages.during.unwrap_or(Duration::MAX));
        let room = messages.most.unwrap_or(usize::MAX);
        let state = Lock::new(State { room, ..State::default() });
        let hold = Hold(Arc::new(Shared { fault, messages, until, state }));
        faults.holds.retain(|hold| !hold.0.state.lock().is_over);
        faults.holds.push(hold.clone());
        hold
    }
}

impl Hold {
    /// Returns the number of messages that are held now.
    pub fn count(&self) -> usize {
        self.0.state.lock().held.len()
    }

    /// Waits until it has `count` messages, for at most `timeout`, and says whether it has.
    pub fn wait_for(&self, count: usize, timeout: Duration) -> bool {
        let reached = Slot::new();
        self.0.state.lock().awaited = Some((count, reached.clone()));
        self.count() >= count || reached.wait_timeout(timeout).is_some()
    }

    /// Lets later messages pass, and keeps those that it has.
    pub fn stop(&self) {
        self.0.state.lock().room = 0;
    }

    /// Ends the hold, and delivers its messages.
    pub fn release(&self) {
        self.end("release", Decision::Deliver);
    }

    /// Ends the hold, and loses its messages. The calls of held replies fail.
    pub fn discard(&self) {
        self.end("discard", Decision::Withhold);
    }

    /// Delivers the message that it has had longest, and says whether there was one.
    pub fn release_oldest(&self) -> bool {
        let oldest = self.0.state.lock().held.pop_front();
        oldest.map(|held| held.end(Decision::Deliver)).is_some()
    }

    fn end(&self, verb: &str, verdict: Decision) {
        let over = State { is_over: true, ..State::default() };
        let State { held, is_over, .. } = std::mem::replace(&mut *self.0.state.lock(), over);
        if !is_over {
            self.0.fault.ends(format_args!("{verb} {} ({} held)", self.0.messages, held.len()));
        }
        for message in held {
            message.end(verdict);
        }
    }

    /// Holds `message` if it is a chosen one, and returns its verdict: for a reply, once the hold
    /// lets it go.
    pub(super) fn take(&self, message: &Message<'_>) -> Option<Decision> {
        if world::elapsed() > self.0.until || !self.0.messages.has(message) {
            return None;
        }
        let carrier = message.reply.map(|_| Slot::new());
        {
            let mut state = self.0.state.lock();
            state.room = state.room.checked_sub(1)?;
            let request = || Held::Request(message.request.hold());
            state.held.push_back(carrier.clone().map_or_else(request, Held::Reply));
            let count = state.held.len();
            if let Some((_, reached)) = state.awaited.take_if(|(awaited, _)| *awaited <= count) {
                reached.set(());
            }
        }
        Some(carrier.map_or(Decision::Withhold, |carrier| carrier.wait()))
    }
}
