//! Generates scenarios for a service around a change of leader. A scenario starts with calls that
//! are in progress before the change, and ends with the repair of the old leader's log.
//!
//! With random calls, most clients are blocked in a call when a leader fails. Here, each client has
//! a fixed role instead. The *writer* writes to the new leader. The *stranded* clients are
//! partitioned with the old leader and retry there. The *late* clients call later, and know only
//! the old leader.

use super::absence::ELECTION_TIME_MS;
use super::service::{MAX_ACTIVE_CLIENTS, client_call};
use super::{OptionalFault, Timeline};
use crate::event::{Access, Action, Back, Holds, Victim};

/// Percentage of leader change scenarios in which the old leader gets a chance to become leader
/// again.
const COMEBACK_PERCENT: u32 = 25;

/// Adds all events of a leader change scenario, and returns the time of the last event in
/// milliseconds.
pub(super) fn add_events(
    timeline: &mut Timeline,
    snapshots: u32,
    allowed: &[OptionalFault],
) -> u32 {
    let writer = Victim::Client(0);
    let others: Vec<Victim> =
        (1..timeline.clients.min(MAX_ACTIVE_CLIENTS)).map(Victim::Client).collect();
    let (stranded, late) =
        others.split_at(timeline.rng.in_range(1..others.len().max(2)).min(others.len()));

    // Let every client write once, so that it learns which server is the leader.
    timeline.schedule(ELECTION_TIME_MS, client_call(Victim::Clients, Access::Write, 1));
    let start_ms = ELECTION_TIME_MS + timeline.rng.in_range(200..400);
    if timeline.rng.chance(COMEBACK_PERCENT) {
        return add_leader_comeback(timeline, start_ms, writer, stranded, allowed);
    }
    let during = timeline.rng.log_uniform(30, 500);
    let holds_replies = timeline.rng.chance(80) && allowed.contains(&OptionalFault::Hold);
    if holds_replies {
        timeline.hold_replies_to_leader(start_ms, during);
    }
    let partition_ms = start_ms + during;
    timeline
        .schedule(partition_ms, Action::Partition(vec![[&[Victim::Leader], stranded].concat()]));
    timeline.schedule(partition_ms, Action::Cut { from: writer, to: Victim::Leader });
    for client in stranded {
        let access = if timeline.rng.chance(70) { Access::Read } else { Access::Write };
        let at = if holds_replies {
            timeline.rng.in_range(start_ms..partition_ms)
        } else {
            partition_ms
        };
        timeline.schedule(at, client_call(*client, access, 1));
    }
    let count = timeline.rng.log_uniform(1, 3 + snapshots);
    timeline.schedule(partition_ms, client_call(writer, Access::Write, count));

    // Release the old leader's replies late, so that they arrive during reads that started after
    // the new leader's first writes.
    let release = partition_ms + ELECTION_TIME_MS + timeline.rng.in_range(200..1000);
    for client in late {
        let at = release - timeline.rng.in_range(0..400);
        timeline.schedule(at, client_call(*client, Access::Read, 1));
    }
    if holds_replies {
        timeline.schedule(release, Action::Release(Holds::Oldest));
    }
    let heal_ms = release + timeline.rng.log_uniform(20, 200);
    timeline.schedule(heal_ms, Action::Heal);
    if timeline.rng.chance(50) {
        return heal_ms;
    }
    let (repaired_ms, count) =
        (heal_ms + timeline.rng.in_range(100..300), timeline.rng.log_uniform(1, 2 + snapshots));
    timeline.schedule(repaired_ms, client_call(writer, Access::Write, count));
    timeline.restart_soon(repaired_ms)
}

/// Adds events in which the new leader crashes soon after a client's write. The crash should happen
/// before any server knows that the write is committed. Returns the time of the last event in
/// milliseconds.
///
/// The old leader may then become leader again. It may apply the write at a log index where one of
/// the `stranded` clients expects its own operation.
fn add_leader_comeback(
    timeline: &mut Timeline,
    partition_ms: u32,
    writer: Victim,
    stranded: &[Victim],
    allowed: &[OptionalFault],
) -> u32 {
    timeline
        .schedule(partition_ms, Action::Partition(vec![[&[Victim::Leader], stranded].concat()]));
    let heal_ms = partition_ms + ELECTION_TIME_MS;
    for client in stranded {
        let access = if timeline.rng.chance(30) { Access::Read } else { Access::Write };
        let at = heal_ms - timeline.rng.log_uniform(1, ELECTION_TIME_MS);
        timeline.schedule(at, client_call(*client, access, 1));
    }
    timeline.schedule(heal_ms, Action::Heal);
    let deposed_ms = heal_ms + timeline.rng.in_range(100..200);
    if timeline.rng.chance(70) && allowed.contains(&OptionalFault::Hold) {
        timeline.hold_replies_to_leader(deposed_ms, 150);
    }
    timeline.schedule(deposed_ms, client_call(writer, Access::Write, 1));
    let crash = deposed_ms + timeline.rng.log_uniform(5, 150);
    timeline.schedule(crash, Action::Crash(Victim::Leader));
    timeline.schedule(crash + ELECTION_TIME_MS, Action::Start(Back::Longest));
    crash + ELECTION_TIME_MS
}
