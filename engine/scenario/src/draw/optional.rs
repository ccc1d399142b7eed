//! The faults that a lab asks for. A solution that never promised to survive them does not get
//! them.

use std::fmt;
use std::str::FromStr;

use super::Timeline;
use crate::event::{Action, Back, Holds, MAX_DRIFT_PERCENT, Messages, Millis, Victim};
use crate::network::Network;

/// A kind of fault that is drawn only on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionalFault {
    /// Messages are held, and released seconds later.
    Hold,
    /// Requests between servers arrive twice.
    Duplicate,
    /// A single link loses everything, in one direction or both.
    Link,
    /// A server is paused.
    Pause,
    /// Clocks drift.
    Clock,
}

impl OptionalFault {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Hold, Self::Duplicate, Self::Link, Self::Pause, Self::Clock];
}

impl fmt::Display for OptionalFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Hold => "hold",
            Self::Duplicate => "duplicate",
            Self::Link => "link",
            Self::Pause => "pause",
            Self::Clock => "clock",
        })
    }
}

impl FromStr for OptionalFault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|fault| fault.to_string() == text).ok_or_else(|| {
            let all = Self::ALL.map(|fault| fault.to_string()).join(", ");
            format!("`{}` is no optional fault; these are {all}", text.escape_debug())
        })
    }
}

/// How likely each kind is to occur at all.
const KIND_PERCENT: u32 = 35;
/// These faults need a leader, so none comes earlier, in milliseconds.
const FIRST_MS: u32 = 400;

/// Adds some of the `allowed` kinds of faults.
pub(super) fn add(timeline: &mut Timeline, network: &mut Network, allowed: &[OptionalFault]) {
    for fault in OptionalFault::ALL {
        if !timeline.draw.percent(KIND_PERCENT) || !allowed.contains(&fault) {
            continue;
        }
        let add_one = match fault {
            OptionalFault::Duplicate => {
                network.duplicate = timeline.draw.log(5, 60);
                continue;
            }
            OptionalFault::Clock => {
                drift(timeline);
                continue;
            }
            OptionalFault::Hold => hold,
            OptionalFault::Link => link,
            OptionalFault::Pause => pause,
        };
        let gap_ms = timeline.draw.log(300, 1500);
        for at in timeline.times(FIRST_MS, gap_ms) {
            add_one(timeline, at);
        }
    }
}

/// The leader, or any server.
fn someone(timeline: &mut Timeline) -> Victim {
    if timeline.draw.percent(50) { Victim::Leader } else { Victim::Server(timeline.server()) }
}

/// Holds what one server sends or gets, for a while. By the release there is often another leader.
fn hold(timeline: &mut Timeline, at: u32) {
    let (party, during) = (Some(someone(timeline)), timeline.draw.log(30, 600));
    let (from, to) = if timeline.draw.percent(50) { (party, None) } else { (None, party) };
    let are_replies = timeline.draw.percent(50);
    let messages = Messages { are_replies, method: None, from, to, during: Some(Millis(during)) };
    timeline.at(at, Action::Hold(messages));
    let count = timeline.draw.log(1, 8);
    timeline.at(at, Action::Submit { to: Victim::Leader, count });
    if timeline.draw.percent(40) {
        timeline.at(at + during, Action::Restart(Victim::Leader));
    }
    let release = at + during + timeline.draw.log(20, 2500);
    timeline.at(release, Action::Release(Holds::Oldest));
}

fn link(timeline: &mut Timeline, at: u32) {
    let (one, other) = (someone(timeline), Victim::Server(timeline.server()));
    let cut = match timeline.draw.within(0..3) {
        0 => Action::CutWithReplies { from: one, to: other },
        1 => Action::CutWithReplies { from: other, to: one },
        _ => Action::CutBothWays(one, other),
    };
    timeline.at(at, cut);
    let repair = at + timeline.draw.log(100, 2000);
    timeline.at(repair, Action::Heal);
}

/// Pauses a server, often in the middle of an agreement.
fn pause(timeline: &mut Timeline, at: u32) {
    timeline.at(at, Action::Submit { to: Victim::Leader, count: 1 });
    let (victim, at) = (someone(timeline), at + timeline.draw.log(1, 30) - 1);
    timeline.at(at, Action::Pause(victim));
    let resume = at + timeline.draw.log(50, 2000);
    timeline.at(resume, Action::Resume(Back::Longest));
}

/// Gives each server a clock at one end of the bound, where leases break first.
fn drift(timeline: &mut Timeline) {
    for server in 0..timeline.servers {
        let percent = timeline.draw.one_of(&[-MAX_DRIFT_PERCENT, MAX_DRIFT_PERCENT]);
        timeline.at(0, Action::Drift(Victim::Server(server), percent));
    }
}
