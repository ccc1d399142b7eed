//! Episodes that test what a server has stored.
//!
//! A leader soon sends again what a follower has lost, and with pre-votes that follower never
//! stands. So a minority misses the last entries here, and the leader leaves after the restart. The
//! next election then depends on the restarted server's log.

use super::Timeline;
use super::absence::ELECTED_MS;
use crate::event::{Action, Back, Holds, Messages, Trigger, Victim};

/// Commands that come at once while a long log is written.
const BURST: u32 = 10;
/// Between two such bursts, in milliseconds.
const BURST_GAP_MS: u32 = 20;

impl Timeline {
    fn submit(&mut self, at: u32, count: u32) {
        self.at(at, Action::Submit { to: Victim::Leader, count });
    }

    /// Leaves the leader just enough followers, first those that were disconnected before.
    fn bare_majority(&mut self, at: u32) {
        self.at(at, Action::Disconnect(Victim::Others));
        (0..self.servers / 2).for_each(|_| self.at(at, Action::Connect(Back::Longest)));
    }

    /// Brings the minority back, in exchange for the leader.
    fn replace_leader(&mut self, at: u32) {
        self.at(at, Action::Connect(Back::All));
        self.at(at, Action::Disconnect(Victim::Leader));
    }
}

/// Adds several hundred commands. Returns the millisecond after the last.
pub(super) fn long_log(timeline: &mut Timeline, mut at: u32) -> u32 {
    for _ in 0..timeline.draw.log(140, 560) / BURST {
        timeline.submit(at, BURST);
        at += BURST_GAP_MS;
    }
    at
}

/// Servers crash in a rush of commands, when a save may be under way or still to come. Returns the
/// millisecond of the last event.
pub(super) fn interrupted_saves(timeline: &mut Timeline, mut at: u32) -> u32 {
    for round in 0..timeline.draw.within(1..=3) {
        if round > 0 {
            timeline.at(at + ELECTED_MS, Action::Connect(Back::All));
            at += ELECTED_MS + 200;
        }
        timeline.bare_majority(at);
        let count = timeline.draw.within(1..=6);
        timeline.submit(at, count);
        match timeline.draw.within(0..6) {
            0..3 => timeline.at(at, Action::Restart(Victim::Next(Trigger::Follows))),
            3 => {
                let nth = timeline.draw.within(1..=count);
                timeline.at(at, Action::CrashAfterSave { nth, restarts: true });
            }
            4 => {
                at += timeline.draw.log(1, 30);
                timeline.at(at, Action::Restart(Victim::Others));
            }
            _ => {
                // The election depends on the leader's own copy instead.
                at += timeline.draw.log(1, 30);
                timeline.bare_majority(at);
                timeline.at(at, Action::Restart(Victim::Leader));
                continue;
            }
        }
        timeline.replace_leader(at);
    }
    at
}

/// A leader that is cut off after `agreed` commands gathers entries, which its successor replaces.
/// Soon after that, and mostly right after a snapshot, it restarts: a later save would hide what
/// this one has got wrong. Returns the millisecond of the last event.
pub(super) fn repaired_log(
    timeline: &mut Timeline,
    mut at: u32,
    agreed: u32,
    snapshots: u32,
) -> u32 {
    timeline.at(at, Action::Disconnect(Victim::Leader));
    let lost = timeline.draw.within(1..=6 + 2 * snapshots);
    timeline.submit(at, lost);
    at += ELECTED_MS;
    // After few the log is repaired by entries, after many by a snapshot.
    let missed = timeline.draw.log(1, 3 + snapshots);
    timeline.submit(at, missed);
    at += timeline.draw.log(5, 100);
    if timeline.draw.percent(25) {
        // Nobody knows any more how far the logs are committed, or where they part.
        timeline.at(at, Action::Restart(Victim::All));
        at += ELECTED_MS;
    } else {
        timeline.bare_majority(at);
    }
    at += timeline.draw.within(100..300);
    if snapshots > 0 && timeline.draw.percent(70) {
        let interval = snapshots + timeline.server() as u32;
        timeline.submit(at, interval - (agreed + missed) % interval);
        // A follower may learn of the commit only with the next heartbeat.
        at += 150;
    } else if timeline.draw.percent(70) {
        let count = timeline.draw.within(1..=2 + snapshots);
        timeline.submit(at, count);
    }
    at = timeline.restart_soon(at);
    timeline.replace_leader(at);
    at
}

/// Two servers stand in the first term, and the others restart between their requests. Holding the
/// replies lets both pass a pre-vote. Returns the millisecond of the last event.
pub(super) fn rivals(timeline: &mut Timeline, latency_ms: u32) -> u32 {
    let candidates = [0, 1].map(Victim::Server);
    let voters: Vec<Victim> = (2..timeline.servers).map(Victim::Server).collect();
    let hold =
        |to| Action::Hold(Messages { are_replies: true, to: Some(to), ..Messages::default() });
    for (from, to) in candidates.into_iter().zip(candidates.into_iter().rev()) {
        timeline.at(0, Action::Cut { from, to });
        timeline.at(0, hold(from));
    }
    let first = timeline.draw.within(500..1200);
    let second = first + latency_ms + timeline.draw.log(5, 60);
    // The first must not win, or its blank entry would outdate its rival.
    timeline.at(first, hold(candidates[0]));
    timeline.at(first, Action::Release(Holds::Oldest));
    let gap_ms = timeline.draw.within(150..300);
    for at in (gap_ms..first).step_by(gap_ms as usize).chain([second]) {
        for voter in &voters {
            timeline.at(at, Action::Restart(*voter));
        }
    }
    timeline.at(second, Action::Release(Holds::Oldest));
    second + 100
}
