//! Assigns the calls and events of a test without a cluster to the lanes of a timeline.
//!
//! If there are few actors, each actor gets a lane. Otherwise the actors share lanes, and the text
//! of each call and event names its actor.

use crate::trace::Trace;
use crate::trace::model::{Event, EventKind, Operation};

/// Maximum number of actors (threads or processes) for which the timeline draws a separate lane for
/// each actor. With more actors, the actors share lanes.
const MAX_NAMED_LANES: usize = 16;
/// Maximum number of shared lanes. Further simultaneous calls are stored in the last lane. The
/// page's script (`calls.js`) arranges the calls again, so that they do not overlap.
const MAX_SHARED_LANES: usize = 24;

/// In a run that is shorter than this number of nanoseconds, all calls count as instantaneous.
const MAX_INSTANT_RUN_NS: u64 = 100_000_000;
/// A call is too short to be seen on a time axis if it takes less than `1 /
/// MIN_VISIBLE_DURATION_DIVISOR` of the run's duration.
const MIN_VISIBLE_DURATION_DIVISOR: u64 = 1000;

/// Returns `true` if the run, or most of its calls, are too short to be drawn on a time axis. The
/// timeline then spaces the events evenly, and shows only their order. The run ends at `end_ns`.
pub(super) fn has_instant_calls(trace: &Trace, end_ns: u64) -> bool {
    let is_visible = |operation: &&Operation| {
        let took_ns = operation.to_ns.unwrap_or(end_ns).saturating_sub(operation.from_ns);
        took_ns >= end_ns / MIN_VISIBLE_DURATION_DIVISOR
    };
    let visible_count = trace.operations.iter().filter(is_visible).count();
    end_ns < MAX_INSTANT_RUN_NS || 2 * visible_count < trace.operations.len()
}

/// Returns a copy of `trace` in which several actors (threads or processes) share each lane of the
/// timeline. In the copy, `actors` has one empty name per lane, and the text of each event and
/// operation names its actor. Returns `None` if every actor can have its own lane.
pub(super) fn share_lanes(trace: &Trace) -> Option<Trace> {
    if trace.actors.len() <= MAX_NAMED_LANES {
        return None;
    }
    let lanes = assign_lanes(trace);
    let to_shared_operation = |operation: &Operation| Operation {
        client: lanes[operation.client],
        text: format!("{} [{}]", operation.text, trace.actors[operation.client]),
        ..operation.clone()
    };
    let to_shared_event = |event: &Event| {
        let mut event = event.clone();
        if let (Some(actor), EventKind::Activity { text, .. }) = (event.server, &mut event.what) {
            *text = format!("{}: {text}", trace.actors[actor]);
        }
        Event { server: event.server.map(|actor| lanes[actor]), ..event }
    };
    Some(Trace {
        actors: vec![String::new(); lanes.iter().max().map_or(0, |last| last + 1)],
        operations: trace.operations.iter().map(to_shared_operation).collect(),
        events: trace.events.iter().map(to_shared_event).collect(),
        is_cut: trace.is_cut,
        end: trace.end.clone(),
        ..Trace::default()
    })
}

/// Returns the lane of each actor. An actor takes the first free lane, and keeps it from its first
/// event until its last event.
fn assign_lanes(trace: &Trace) -> Vec<usize> {
    let mut last_events = vec![0; trace.actors.len()];
    for (index, event) in trace.events.iter().enumerate() {
        event.server.into_iter().for_each(|actor| last_events[actor] = index);
    }
    for operation in trace.operations.iter().filter(|operation| operation.to_ns.is_none()) {
        last_events[operation.client] = usize::MAX;
    }
    let mut lanes = vec![None; trace.actors.len()];
    let mut busy_until = [None; MAX_SHARED_LANES];
    for (index, event) in trace.events.iter().enumerate() {
        let Some(actor) = event.server.filter(|actor| lanes[*actor].is_none()) else { continue };
        let free_lane = busy_until.iter().position(|until| *until < Some(index));
        let lane = free_lane.unwrap_or(MAX_SHARED_LANES - 1);
        busy_until[lane] = busy_until[lane].max(Some(last_events[actor]));
        lanes[actor] = Some(lane);
    }
    lanes.into_iter().map(Option::unwrap_or_default).collect()
}
