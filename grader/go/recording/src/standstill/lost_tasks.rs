//! Finds the tasks that died with their worker processes.
//!
//! Each submission has its own messages, so a *task* is simply the last reply that a process got
//! before it died. The task is lost if no process got that task afterwards.

use std::collections::{HashMap, HashSet};

use super::exchanges::{Exchange, ExchangedCall};
use crate::event_log::{EventKind, EventLog};
use crate::exit::Exit;
use crate::lanes::Lanes;

/// Different replies within this many nanoseconds are different tasks, because a coordinator waits
/// longer before it hands out a task again.
const MIN_TIMEOUT_NS: u64 = 3_000_000_000;
/// A coordinator is expected to hand out a task again after this many nanoseconds.
const USUAL_TIMEOUT_NS: u64 = 12_000_000_000;
/// Maximum number of dead processes that are examined. The latest deaths are examined first.
const MAX_DEATHS: usize = 50;
/// Maximum number of replies that count as handed out together with a task.
const MAX_NEIGHBOURS: usize = 50;

pub(super) struct LostTask<'e, 'a> {
    /// The RPC whose reply contains the task.
    pub(super) exchange: &'e Exchange<'a>,
    exit: Exit,
    pub(super) exit_event: usize,
    /// Whether a worker still called the same method when the task should have timed out. If not,
    /// the coordinator had no chance to hand out the task again.
    pub(super) was_asked_for: bool,
}

impl LostTask<'_, '_> {
    pub(super) fn describe(&self, event_log: &EventLog) -> String {
        format!(
            "{} {} at {}. Nobody got its last reply again: {}",
            self.exchange.caller,
            self.exit,
            event_log.time(self.exit_event),
            self.exchange.call_and_result()
        )
    }
}

/// Returns the lost tasks in the order in which their workers died. `exchanges` ends with the last
/// change, and `repeats` follows it. `receivers` contains the server of each RPC in `event_log`.
///
/// A test script may run several jobs, so only the coordinator of the last change is examined.
pub(super) fn find<'e, 'a>(
    event_log: &EventLog,
    (lanes, receivers): (&Lanes, &[Option<usize>]),
    exchanges: &'e [Exchange<'a>],
    repeats: &[Exchange<'_>],
) -> Vec<LostTask<'e, 'a>> {
    let Some(coordinator) = exchanges.last().and_then(Exchange::receiver) else {
        return Vec::new();
    };
    let ns = |event: usize| event_log.events[event].ns;
    let exits: HashMap<_, _> = (event_log.events.iter().enumerate())
        .filter_map(|(index, event)| match event.kind {
            EventKind::ProcessEnded(exit) => Some((event.node?, (index, exit))),
            _ => None,
        })
        .collect();
    let coordinator_end = (exits.iter())
        .filter(|(node, _)| lanes.node_lane(Some(**node)) == Some(coordinator))
        .map(|(_, (event, _))| *event)
        .max();
    // The replies that the workers get while nothing changes, such as "wait", are not tasks.
    let idle_replies: HashSet<_> = repeats.iter().map(|repeat| repeat.result).collect();
    let is_task = |exchange: &&Exchange<'_>| {
        exchange.receiver() == Some(coordinator)
            && !idle_replies.contains(exchange.result)
            && !matches!(exchange.result, b"{}" | b"null")
    };
    let tasks: Vec<_> = exchanges.iter().filter(is_task).collect();
    let mut seen: HashSet<_> = repeats.iter().map(|repeat| repeat.node).collect();
    let last_exchanges = exchanges.iter().rev().filter(|exchange| seen.insert(exchange.node));
    let deaths = last_exchanges.filter(is_task).filter_map(|exchange| {
        let &(exit_event, exit) = exits.get(&exchange.node)?;
        let ExchangedCall::Rpc { method, .. } = exchange.call else { return None };
        // Workers often exit with an error once their coordinator is gone.
        let is_death = exit != Exit::Code(0) && coordinator_end.is_none_or(|end| exit_event < end);
        is_death.then_some((exchange, method, exit_event, exit))
    });
    let mut lost = Vec::new();
    for (exchange, method, exit_event, exit) in deaths.take(MAX_DEATHS) {
        if may_have_other_worker(exchange, &tasks, event_log) {
            continue;
        }
        let timeout_ns = ns(exchange.end_event) + USUAL_TIMEOUT_NS;
        let is_alive = |node| exits.get(&node).is_none_or(|(event, _)| ns(*event) > timeout_ns);
        let was_asked_for = event_log.calls.iter().zip(receivers).any(|(call, receiver)| {
            let is_late = match &call.returned {
                Some((event, _)) => ns(*event) > timeout_ns,
                None => call.node.is_some_and(is_alive),
            };
            is_late && call.method == method && *receiver == Some(coordinator)
        });
        lost.push(LostTask { exchange, exit, exit_event, was_asked_for });
    }
    lost.sort_by_key(|task| task.exit_event);
    lost
}

/// Returns whether another reply among `tasks` may contain the same task as the reply of `task`.
///
/// A second attempt at a task can differ from the first, for example in an attempt number. A later
/// reply therefore counts as the same task, unless it is no more similar to `task` than a reply
/// that was handed out together with `task`.
fn may_have_other_worker(
    task: &Exchange<'_>,
    tasks: &[&Exchange<'_>],
    event_log: &EventLog,
) -> bool {
    let ns = |exchange: &Exchange<'_>| event_log.events[exchange.end_event].ns;
    let own_fields = fields(task.result);
    let shared_fields = |other: &Exchange<'_>| -> HashSet<usize> {
        let other_fields = fields(other.result);
        (0..own_fields.len()).filter(|index| other_fields.contains(&own_fields[*index])).collect()
    };
    let others = || tasks.iter().filter(|other| other.end_event != task.end_event);
    if others().any(|other| other.result == task.result) {
        return true;
    }
    let neighbours = others().filter(|other| ns(other).abs_diff(ns(task)) < MIN_TIMEOUT_NS);
    let neighbours: Vec<_> =
        neighbours.take(MAX_NEIGHBOURS).map(|other| shared_fields(other)).collect();
    others().filter(|other| ns(other) >= ns(task) + MIN_TIMEOUT_NS).any(|later| {
        let shared = shared_fields(later);
        !shared.is_empty() && !neighbours.iter().any(|neighbour| shared.is_subset(neighbour))
    })
}

/// Splits a JSON message into its fields, such as `"Task":2`. Nested fields are included.
fn fields(json: &[u8]) -> Vec<&[u8]> {
    /// Bounds the time for comparing two messages.
    const MAX_FIELDS: usize = 64;
    let pieces = json.split(|byte| b",{}".contains(byte));
    pieces.filter(|piece| !piece.is_empty() && !piece.ends_with(b":")).take(MAX_FIELDS).collect()
}
