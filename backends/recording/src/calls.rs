//! Which handler has answered which call.
//!
//! A request passes through the course's network, so only its content shows that it is the same at
//! both ends. Equal requests can be swapped without changing what anybody saw.

use std::collections::HashMap;

use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::story::{Call, Story, What};

/// What is known of the calls of a run, by their places.
pub(crate) struct Deliveries {
    /// The lane of each call's receiver, where that is known.
    pub(crate) receivers: Vec<Option<usize>>,
    /// The call of each handler, by the event at which that begins.
    pub(crate) calls: HashMap<usize, usize>,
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
        for (place, event) in story.events.iter().enumerate() {
            match event.what {
                What::Sends(call) => waiting.entry(story.calls[call].hash).or_default().push(call),
                What::Returns(call) => {
                    waiting.entry(story.calls[call].hash).or_default().retain(|it| *it != call);
                }
                What::Handles(hash) => {
                    let Some(lane) = lanes.of(event.node).filter(|it| *it < lanes.servers) else {
                        continue;
                    };
                    let equal = waiting.entry(hash).or_default();
                    let may_lead_here = |call: &usize| {
                        let known = receivers[*call].or_else(|| named.get(target(*call)?).copied());
                        known.is_none_or(|known| known == lane)
                    };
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
                }
                _ => {}
            }
        }
        for (call, receiver) in receivers.iter_mut().enumerate() {
            *receiver = receiver.or_else(|| named.get(target(call)?).copied());
        }
        Self { receivers, calls }
    }
}
