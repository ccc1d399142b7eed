//! Scenarios for a service that follow a change of leader, from the calls that are under way
//! before it to the repair of the old leader's log.
//!
//! Among random calls, most clients are stuck in one when a leader is lost. Here each has a part:
//! one *writes* at the successor, some are *stranded* with the old leader and retry there, and the
//! others come *late*, knowing only the old leader.

use super::absence::ELECTED_MS;
use super::service::{REGULARS, call};
use super::{OptionalFault, Timeline};
use crate::event::{Access, Action, Back, Holds, Victim};

/// The share of these scenarios in which the old leader gets to lead again.
const COMEBACK_PERCENT: u32 = 25;

/// Adds all events, and returns the millisecond of the last.
pub(super) fn add(timeline: &mut Timeline, snapshots: u32, allowed: &[OptionalFault]) -> u32 {
    let writer = Victim::Client(0);
    let others: Vec<Victim> = (1..timeline.clients.min(REGULARS)).map(Victim::Client).collect();
    let (stranded, late) =
        others.split_at(timeline.draw.within(1..others.len().max(2)).min(others.len()));

    // Every client learns who leads.
    timeline.at(ELECTED_MS, call(Victim::Clients, Access::Write, 1));
    let begins = ELECTED_MS + timeline.draw.within(200..400);
    if timeline.draw.percent(COMEBACK_PERCENT) {
        return comeback(timeline, begins, writer, stranded, allowed);
    }
    let during = timeline.draw.log(30, 500);
    let holds = timeline.draw.percent(80) && allowed.contains(&OptionalFault::Hold);
    if holds {
        timeline.hold_replies_to_leader(begins, during);
    }
    let lost = begins + during;
    timeline.at(lost, Action::Partition(vec![[&[Victim::Leader], stranded].concat()]));
    timeline.at(lost, Action::Cut { from: writer, to: Victim::Leader });
    for client in stranded {
        let access = if timeline.draw.percent(70) { Access::Read } else { Access::Write };
        let at = if holds { timeline.draw.within(begins..lost) } else { lost };
        timeline.at(at, call(*client, access, 1));
    }
    let count = timeline.draw.log(1, 3 + snapshots);
    timeline.at(lost, call(writer, Access::Write, count));

    // The old replies meet calls that have begun after the successor's first writes.
    let release = lost + ELECTED_MS + timeline.draw.within(200..1000);
    for client in late {
        let at = release - timeline.draw.within(0..400);
        timeline.at(at, call(*client, Access::Read, 1));
    }
    if holds {
        timeline.at(release, Action::Release(Holds::Oldest));
    }
    let back = release + timeline.draw.log(20, 200);
    timeline.at(back, Action::Heal);
    if timeline.draw.percent(50) {
        return back;
    }
    let (repaired, count) =
        (back + timeline.draw.within(100..300), timeline.draw.log(1, 2 + snapshots));
    timeline.at(repaired, call(writer, Access::Write, count));
    timeline.restart_soon(repaired)
}

/// The successor crashes before anybody learns that its entry is committed. So the old leader may
/// lead again, and apply that entry where a stranded client waits. Returns the last millisecond.
fn comeback(
    timeline: &mut Timeline,
    lost: u32,
    writer: Victim,
    stranded: &[Victim],
    allowed: &[OptionalFault],
) -> u32 {
    timeline.at(lost, Action::Partition(vec![[&[Victim::Leader], stranded].concat()]));
    let back = lost + ELECTED_MS;
    for client in stranded {
        let access = if timeline.draw.percent(30) { Access::Read } else { Access::Write };
        let at = back - timeline.draw.log(1, ELECTED_MS);
        timeline.at(at, call(*client, access, 1));
    }
    timeline.at(back, Action::Heal);
    let deposed = back + timeline.draw.within(100..200);
    if timeline.draw.percent(70) && allowed.contains(&OptionalFault::Hold) {
        timeline.hold_replies_to_leader(deposed, 150);
    }
    timeline.at(deposed, call(writer, Access::Write, 1));
    let crash = deposed + timeline.draw.log(5, 150);
    timeline.at(crash, Action::Crash(Victim::Leader));
    timeline.at(crash + ELECTED_MS, Action::Start(Back::Longest));
    crash + ELECTED_MS
}
