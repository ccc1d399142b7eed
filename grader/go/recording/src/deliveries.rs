//! Matches each invocation of an RPC handler to the call that sent the request.
//!
//! Requests pass through the course's network, so a call and its handler can be matched only by the
//! content of the request and of the reply. Mixing up two calls that agree in both is harmless,
//! because neither side can observe the difference.

use std::collections::{HashMap, HashSet, VecDeque};

use protocol::trace::TraceEvent;

use crate::event_log::{EventKind, EventLog, RpcCall};
use crate::groups::Groups;
use crate::lanes::Lanes;

/// Maximum number of calls with identical requests that are candidates for a handler. Each handler
/// searches all candidates, so an unlimited number would take quadratic time.
const MAX_CANDIDATES: usize = 1000;

/// The result of matching RPC calls to handler invocations. Calls are identified by their index in
/// `EventLog::calls`.
#[derive(Default)]
pub(crate) struct Deliveries {
    /// For each RPC call, the trace lane of the receiving server, if known.
    pub(crate) receivers: Vec<Option<usize>>,
    /// Maps the index of the event that starts a handler to the index of the matching RPC call.
    pub(crate) call_by_handler: HashMap<usize, usize>,
    /// The indices of the RPC calls that had already failed when their handler started.
    pub(crate) late_calls: HashSet<usize>,
    /// The requests that the network held back or duplicated. The key is the index of the event
    /// that starts the handler. The value says how the request was delivered.
    pub(crate) redeliveries: HashMap<usize, TraceEvent>,
}

impl Deliveries {
    pub(crate) fn from_event_log(event_log: &EventLog, groups: &Groups, lanes: &Lanes) -> Self {
        let peer_lane = |call: &RpcCall| {
            let raft = groups.rafts.get(&call.raft?)?;
            lanes.raft_lane(raft.group, raft.peers.iter().position(|end| *end == call.endpoint)?)
        };
        let mut matcher = Matcher::new(event_log, event_log.calls.iter().map(peer_lane).collect());
        for (event_index, event) in event_log.events.iter().enumerate() {
            match event.kind {
                EventKind::RpcSent(call) => matcher.on_rpc_sent(call),
                EventKind::RpcReturned(call) => matcher.on_rpc_returned(call),
                EventKind::RequestArriving(call, delivery) => matcher.on_announced(call, delivery),
                EventKind::HandlerStarted(hash) => {
                    if let Some(lane) =
                        lanes.node_lane(event.node).filter(|lane| *lane < lanes.server_count)
                    {
                        matcher.on_handler_start(event_index, hash, lane);
                    }
                }
                _ => {}
            }
        }
        matcher.finish()
    }
}

/// A call that the scenario player has announced, and how its request is delivered.
type Announcement = (usize, TraceEvent);

/// Matches calls to handlers while it is given the events of a run in order.
struct Matcher<'a> {
    event_log: &'a EventLog,
    replies: HandlerReplies<'a>,
    deliveries: Deliveries,
    /// Maps the network's name for a server to that server's trace lane.
    lane_by_name: HashMap<&'a str, usize>,
    /// Calls in progress for which no handler has run, keyed by request hash.
    waiting: HashMap<u64, Vec<usize>>,
    /// Calls that failed before any handler ran, keyed by request hash. Only the latest such call
    /// is stored for each network endpoint.
    failed: HashMap<u64, Vec<usize>>,
    /// The announced calls, keyed by request hash and receiver. In a scenario run, the scenario
    /// player announces each request before its handler starts, so the match is exact.
    announced: HashMap<(u64, Option<usize>), VecDeque<Announcement>>,
}

impl<'a> Matcher<'a> {
    /// Creates a matcher. `receivers` has the receiver's lane for each call, if already known.
    fn new(event_log: &'a EventLog, receivers: Vec<Option<usize>>) -> Self {
        Self {
            event_log,
            replies: HandlerReplies::new(event_log),
            deliveries: Deliveries { receivers, ..Deliveries::default() },
            lane_by_name: HashMap::new(),
            waiting: HashMap::new(),
            failed: HashMap::new(),
            announced: HashMap::new(),
        }
    }

    fn on_rpc_sent(&mut self, call: usize) {
        add_candidate(self.waiting.entry(self.event_log.calls[call].hash).or_default(), call);
    }

    fn on_rpc_returned(&mut self, call: usize) {
        let RpcCall { hash, endpoint, ref returned, .. } = self.event_log.calls[call];
        let same_hash = self.waiting.entry(hash).or_default();
        let is_unhandled = same_hash.contains(&call);
        same_hash.retain(|other| *other != call);
        if is_unhandled && matches!(returned, Some((_, None))) {
            let same_hash = self.failed.entry(hash).or_default();
            same_hash.retain(|other| self.event_log.calls[*other].endpoint != endpoint);
            add_candidate(same_hash, call);
        }
    }

    fn on_announced(&mut self, call: usize, delivery: TraceEvent) {
        let key = (self.event_log.calls[call].hash, self.deliveries.receivers[call]);
        self.announced.entry(key).or_default().push_back((call, delivery));
    }

    /// Finds the call for the handler that starts at `start_event` on the server in `lane`. `hash`
    /// is the hash of the handler's request.
    fn on_handler_start(&mut self, start_event: usize, hash: u64, lane: usize) {
        if let Some((call, delivery)) =
            self.announced.get_mut(&(hash, Some(lane))).and_then(VecDeque::pop_front)
        {
            self.deliveries.call_by_handler.insert(start_event, call);
            if delivery != TraceEvent::Handle {
                self.deliveries.redeliveries.insert(start_event, delivery);
            }
            return;
        }
        let may_target_lane =
            |call: &usize| self.receiver(*call).is_none_or(|receiver| receiver == lane);
        let is_late = !self.waiting.get(&hash).into_iter().flatten().any(may_target_lane);
        let same_hash = if is_late { &self.failed } else { &self.waiting }.get(&hash);
        let candidates: Vec<usize> =
            same_hash.into_iter().flatten().copied().filter(may_target_lane).collect();
        // Among calls that fit the handler's reply equally well, prefer the call that got its reply
        // first. If none of them got a reply, prefer the most recent.
        let rank = |call: &usize| {
            let order = match self.event_log.calls[*call].returned {
                Some((returned_at, Some(_))) => returned_at,
                _ => usize::MAX - call,
            };
            (self.replies.source(&self.event_log.calls[*call], start_event), order)
        };
        let Some(call) = candidates.iter().copied().min_by_key(rank) else { return };
        let target = self.target_name(call);
        if candidates.iter().all(|other| self.target_name(*other) == target) {
            self.lane_by_name.extend(target.map(|name| (name, lane)));
        }
        let unhandled = if is_late { &mut self.failed } else { &mut self.waiting };
        unhandled.entry(hash).or_default().retain(|other| *other != call);
        self.deliveries.receivers[call] = Some(lane);
        self.deliveries.call_by_handler.insert(start_event, call);
        self.deliveries.late_calls.extend(is_late.then_some(call));
    }

    /// Returns the network's name for the server to which `call` was sent.
    fn target_name(&self, call: usize) -> Option<&'a str> {
        let endpoint = self.event_log.endpoint_names.get(&self.event_log.calls[call].endpoint)?;
        self.event_log.endpoint_targets.get(endpoint).map(String::as_str)
    }

    /// Returns the trace lane of the server to which `call` was sent, if it is known so far.
    fn receiver(&self, call: usize) -> Option<usize> {
        self.deliveries.receivers[call]
            .or_else(|| self.lane_by_name.get(self.target_name(call)?).copied())
    }

    fn finish(self) -> Deliveries {
        let receivers = (0..self.event_log.calls.len()).map(|call| self.receiver(call)).collect();
        Deliveries { receivers, ..self.deliveries }
    }
}

/// The handler that the reply of a call came from. The best match for a handler sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum ReplySource {
    ThisHandler,
    /// The call got no reply, or the encoding has changed the reply on its way.
    Unknown,
    OtherHandler,
}

/// The replies that the handlers of a run have sent.
#[derive(Default)]
struct HandlerReplies<'a> {
    by_start_event: HashMap<usize, &'a [u8]>,
    /// Each reply, with the hash of its request.
    all: HashSet<(u64, &'a [u8])>,
}

impl<'a> HandlerReplies<'a> {
    fn new(event_log: &'a EventLog) -> Self {
        let mut replies = Self::default();
        for event in &event_log.events {
            if let EventKind::HandlerReplied(start_event, reply) = &event.kind
                && let EventKind::HandlerStarted(hash) = event_log.events[*start_event].kind
            {
                replies.by_start_event.insert(*start_event, reply);
                replies.all.insert((hash, reply));
            }
        }
        replies
    }

    /// Compares the reply of `call` with the reply of the handler that starts at `start_event`.
    fn source(&self, call: &RpcCall, start_event: usize) -> ReplySource {
        match call.reply() {
            Some(reply) if self.by_start_event.get(&start_event) == Some(&reply) => {
                ReplySource::ThisHandler
            }
            Some(reply) if self.all.contains(&(call.hash, reply)) => ReplySource::OtherHandler,
            _ => ReplySource::Unknown,
        }
    }
}

/// Appends `call` to `candidates`. If the list is full, removes the oldest candidate.
fn add_candidate(candidates: &mut Vec<usize>, call: usize) {
    if candidates.len() == MAX_CANDIDATES {
        candidates.remove(0);
    }
    candidates.push(call);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_list_of_candidates_drops_its_oldest_call() {
        let mut candidates = Vec::new();
        (0..=MAX_CANDIDATES).for_each(|call| add_candidate(&mut candidates, call));
        assert_eq!(candidates, (1..=MAX_CANDIDATES).collect::<Vec<_>>());
    }
}
