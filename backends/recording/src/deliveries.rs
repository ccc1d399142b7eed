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
        let target = |call: usize| {
            event_log
                .endpoint_targets
                .get(event_log.endpoint_names.get(&event_log.calls[call].endpoint)?)
        };
        let peer_lane = |call: &RpcCall| {
            let raft = groups.rafts.get(&call.raft?)?;
            lanes.raft_lane(raft.group, raft.peers.iter().position(|end| *end == call.endpoint)?)
        };
        let mut receivers: Vec<_> = event_log.calls.iter().map(peer_lane).collect();
        // Maps the network's name for a server to that server's trace lane.
        let mut lane_by_name = HashMap::new();
        let (mut call_by_handler, mut waiting) =
            (HashMap::new(), HashMap::<u64, Vec<usize>>::new());
        // Calls that failed before any handler ran, keyed by request hash. Only the latest such
        // call is stored for each network endpoint.
        let (mut failed, mut late_calls) = (HashMap::<u64, Vec<usize>>::new(), HashSet::new());
        // In a scenario run, the scenario player announces each request before its handler starts,
        // so the match is exact.
        let mut announced = HashMap::<_, VecDeque<_>>::new();
        let mut redeliveries = HashMap::new();
        let replies = HandlerReplies::new(event_log);
        for (event_index, event) in event_log.events.iter().enumerate() {
            match event.kind {
                EventKind::RpcSent(call) => {
                    add_candidate(waiting.entry(event_log.calls[call].hash).or_default(), call);
                }
                EventKind::RpcReturned(call) => {
                    let RpcCall { hash, endpoint: end, ref returned, .. } = event_log.calls[call];
                    let same_hash = waiting.entry(hash).or_default();
                    let is_unhandled = same_hash.contains(&call);
                    same_hash.retain(|other| *other != call);
                    if is_unhandled && matches!(returned, Some((_, None))) {
                        let same_hash = failed.entry(hash).or_default();
                        same_hash.retain(|other| event_log.calls[*other].endpoint != end);
                        add_candidate(same_hash, call);
                    }
                }
                EventKind::RequestArriving(call, delivery) => {
                    announced
                        .entry((event_log.calls[call].hash, receivers[call]))
                        .or_default()
                        .push_back((call, delivery));
                }
                EventKind::HandlerStarted(hash) => {
                    let Some(lane) =
                        lanes.node_lane(event.node).filter(|lane| *lane < lanes.server_count)
                    else {
                        continue;
                    };
                    if let Some((call, delivery)) =
                        announced.get_mut(&(hash, Some(lane))).and_then(VecDeque::pop_front)
                    {
                        call_by_handler.insert(event_index, call);
                        redeliveries.extend(
                            (delivery != TraceEvent::Handle).then_some((event_index, delivery)),
                        );
                        continue;
                    }
                    let may_target_lane = |call: &usize| {
                        let receiver =
                            receivers[*call].or_else(|| lane_by_name.get(target(*call)?).copied());
                        receiver.is_none_or(|receiver| receiver == lane)
                    };
                    let is_late = !waiting.entry(hash).or_default().iter().any(may_target_lane);
                    let same_hash =
                        if is_late { &mut failed } else { &mut waiting }.entry(hash).or_default();
                    // Among calls that fit the handler's reply equally well, prefer the call that
                    // got its reply first. If none of them got a reply, prefer the most recent.
                    let rank = |call: &usize| {
                        let order = match event_log.calls[*call].returned {
                            Some((returned_at, Some(_))) => returned_at,
                            _ => usize::MAX - call,
                        };
                        (replies.source(&event_log.calls[*call], event_index), order)
                    };
                    let candidates: Vec<usize> =
                        same_hash.iter().copied().filter(may_target_lane).collect();
                    let Some(call) = candidates.iter().copied().min_by_key(rank) else { continue };
                    if candidates.iter().all(|other| target(*other) == target(call)) {
                        lane_by_name.extend(target(call).map(|name| (name, lane)));
                    }
                    same_hash.retain(|other| *other != call);
                    receivers[call] = Some(lane);
                    call_by_handler.insert(event_index, call);
                    late_calls.extend(is_late.then_some(call));
                }
                _ => {}
            }
        }
        for (call, receiver) in receivers.iter_mut().enumerate() {
            *receiver = receiver.or_else(|| lane_by_name.get(target(call)?).copied());
        }
        Self { receivers, call_by_handler, late_calls, redeliveries }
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
