//! Which handler has answered which call.
//!
//! A request passes through the course's network, so only its content shows that it is the same at
//! both ends. Equal requests can be swapped without changing what anybody saw.

use std::collections::{HashMap, HashSet, VecDeque};

use protocol::trace::TraceEvent;

use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::story::{Call, Story, What};

/// What is known of the calls of a run, by their places.
pub(crate) struct Deliveries {
    /// The lane of each call's receiver, where that is known.
    pub(crate) receivers: Vec<Option<usize>>,
    /// The call of each handler, by the event at which that begins.
    pub(crate) calls: HashMap<usize, usize>,
    /// The calls that had failed before their handlers began.
    pub(crate) late: HashSet<usize>,
    /// The handlers whose requests were held or repeated, by the events at which they begin.
    pub(crate) copies: HashMap<usize, TraceEvent>,
}

impl Deliveries {
    pub(crate) fn of(story: &Story, groups: &Groups, lanes: &Lanes) -> Self {
        let target = |call: usize| story.targets.get(story.ends.get(&story.calls[call].end)?);
        let peer = |call: &Call| {
            let raft = groups.rafts.get(&call.raft?)?;
            lanes.of_raft(raft.group, raft.peers.iter().position(|end| *end == call.end)?)
        };
        let mut receivers: Vec<_> = story.calls.iter().map(peer).collect();
        // The lanes of the servers, by the network's names for them.
        let mut named = HashMap::new();
        let (mut calls, mut waiting) = (HashMap::new(), HashMap::<u64, Vec<usize>>::new());
        // The last call of each request to an end that has failed without a handler.
        let (mut failed, mut late) = (HashMap::<u64, Vec<usize>>::new(), HashSet::new());
        // Our player names each request before its handler begins.
        let mut announced = HashMap::<_, VecDeque<_>>::new();
        let mut copies = HashMap::new();
        for (place, event) in story.events.iter().enumerate() {
            match event.what {
                What::Sends(call) => waiting.entry(story.calls[call].hash).or_default().push(call),
                What::Returns(call) => {
                    let Call { hash, end, ref returned, .. } = story.calls[call];
                    let equal = waiting.entry(hash).or_default();
                    let is_unhandled = equal.contains(&call);
                    equal.retain(|it| *it != call);
                    if is_unhandled && matches!(returned, Some((_, None))) {
                        let equal = failed.entry(hash).or_default();
                        equal.retain(|it| story.calls[*it].end != end);
                        equal.push(call);
                    }
                }
                What::Arrives(call, way) => {
                    announced
                        .entry((story.calls[call].hash, receivers[call]))
                        .or_default()
                        .push_back((call, way));
                }
                What::Handles(hash) => {
                    let Some(lane) = lanes.of(event.node).filter(|it| *it < lanes.servers) else {
                        continue;
                    };
                    if let Some((call, way)) =
                        announced.get_mut(&(hash, Some(lane))).and_then(VecDeque::pop_front)
                    {
                        calls.insert(place, call);
                        copies.extend((way != TraceEvent::Handle).then_some((place, way)));
                        continue;
                    }
                    let may_lead_here = |call: &usize| {
                        let known = receivers[*call].or_else(|| named.get(target(*call)?).copied());
                        known.is_none_or(|known| known == lane)
                    };
                    let is_late = !waiting.entry(hash).or_default().iter().any(may_lead_here);
                    let equal =
                        if is_late { &mut failed } else { &mut waiting }.entry(hash).or_default();
                    // The first to get a reply, or else the latest.
                    let rank = |call: &usize| match story.calls[*call].returned {
                        Some((at, Some(_))) => at,
                        _ => usize::MAX - call,
                    };
                    let fitting: Vec<usize> = equal.iter().copied().filter(may_lead_here).collect();
                    let Some(call) = fitting.iter().copied().min_by_key(rank) else { continue };
                    if fitting.iter().all(|other| target(*other) == target(call)) {
                        named.extend(target(call).map(|name| (name, lane)));
                    }
                    equal.retain(|it| *it != call);
                    receivers[call] = Some(lane);
                    calls.insert(place, call);
                    late.extend(is_late.then_some(call));
                }
                _ => {}
            }
        }
        for (call, receiver) in receivers.iter_mut().enumerate() {
            *receiver = receiver.or_else(|| named.get(target(call)?).copied());
        }
        Self { receivers, calls, late, copies }
    }
}
