//! Generates the faults that a lab must opt in to. A solution is tested only with the faults that
//! the lab requires solutions to tolerate.

use std::fmt;
use std::str::FromStr;

use super::Timeline;
use crate::event::{Action, Back, Holds, MAX_DRIFT_PERCENT, Messages, Millis, Victim};
use crate::network::Network;

/// A kind of fault that is generated only if a lab enables it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionalFault {
    /// Messages are held back and delivered up to several seconds later.
    Hold,
    /// Requests between servers arrive twice.
    Duplicate,
    /// A single link drops all messages, in one direction or in both.
    Link,
    /// A server is paused.
    Pause,
    /// The servers' clocks run fast or slow.
    Clock,
    /// Threads stall at one place in the submission's code.
    Stall,
}

impl OptionalFault {
    /// All optional faults.
    pub const ALL: &[Self] =
        &[Self::Hold, Self::Duplicate, Self::Link, Self::Pause, Self::Clock, Self::Stall];
}

impl fmt::Display for OptionalFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Hold => "hold",
            Self::Duplicate => "duplicate",
            Self::Link => "link",
            Self::Pause => "pause",
            Self::Clock => "clock",
            Self::Stall => "stall",
        })
    }
}

impl FromStr for OptionalFault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let faults = Self::ALL.iter().copied();
        faults.clone().find(|fault| fault.to_string() == text).ok_or_else(|| {
            let all = faults.map(|fault| fault.to_string()).collect::<Vec<_>>().join(", ");
            format!(
                "there is no optional fault `{}`. The optional faults are: {all}",
                text.escape_debug()
            )
        })
    }
}

/// Probability in percent that `add_faults` enables an allowed kind of optional fault. Each kind is
/// drawn separately.
const FAULT_PERCENT: u32 = 35;
/// The earliest time in milliseconds for a message hold, a link cut or a pause. These faults need
/// an elected leader.
const FIRST_FAULT_MS: u32 = 400;

/// Adds faults for a random subset of the `allowed` kinds.
pub(super) fn add_faults(
    timeline: &mut Timeline,
    network: &mut Network,
    allowed: &[OptionalFault],
) {
    for &fault in OptionalFault::ALL {
        // `Scenario::draw` adds stalls to scenarios of every kind.
        if fault == OptionalFault::Stall
            || !timeline.rng.chance(FAULT_PERCENT)
            || !allowed.contains(&fault)
        {
            continue;
        }
        let add_fault = match fault {
            OptionalFault::Duplicate => {
                network.duplicate = timeline.rng.log_uniform(5, 60);
                continue;
            }
            OptionalFault::Clock => {
                add_clock_drift(timeline);
                continue;
            }
            OptionalFault::Stall => continue,
            OptionalFault::Hold => add_hold,
            OptionalFault::Link => add_link_cut,
            OptionalFault::Pause => add_pause,
        };
        let gap_ms = timeline.rng.log_uniform(300, 1500);
        for at in timeline.random_times(FIRST_FAULT_MS, gap_ms) {
            add_fault(timeline, at);
        }
    }
}

/// Chooses either the leader or a random server as the target of a fault.
fn leader_or_random_server(timeline: &mut Timeline) -> Victim {
    if timeline.rng.chance(50) { Victim::Leader } else { Victim::Server(timeline.random_server()) }
}

/// Holds back the messages that one server sends or receives, for a while. The leader has often
/// changed by the time that the messages are released.
fn add_hold(timeline: &mut Timeline, at: u32) {
    let (endpoint, during) =
        (Some(leader_or_random_server(timeline)), timeline.rng.log_uniform(30, 600));
    let (from, to) = if timeline.rng.chance(50) { (endpoint, None) } else { (None, endpoint) };
    let are_replies = timeline.rng.chance(50);
    let messages = Messages { are_replies, method: None, from, to, during: Some(Millis(during)) };
    timeline.schedule(at, Action::Hold(messages));
    let count = timeline.rng.log_uniform(1, 8);
    timeline.schedule(at, Action::Submit { to: Victim::Leader, count });
    if timeline.rng.chance(40) {
        timeline.schedule(at + during, Action::Restart(Victim::Leader));
    }
    let release = at + during + timeline.rng.log_uniform(20, 2500);
    timeline.schedule(release, Action::Release(Holds::Oldest));
}

fn add_link_cut(timeline: &mut Timeline, at: u32) {
    let (first, second) =
        (leader_or_random_server(timeline), Victim::Server(timeline.random_server()));
    let cut = match timeline.rng.in_range(0..3) {
        0 => Action::CutWithReplies { from: first, to: second },
        1 => Action::CutWithReplies { from: second, to: first },
        _ => Action::CutBothWays(first, second),
    };
    timeline.schedule(at, cut);
    let repair = at + timeline.rng.log_uniform(100, 2000);
    timeline.schedule(repair, Action::Heal);
}

/// Pauses a server, often while the cluster is agreeing on a command.
fn add_pause(timeline: &mut Timeline, at: u32) {
    timeline.schedule(at, Action::Submit { to: Victim::Leader, count: 1 });
    let (victim, at) =
        (leader_or_random_server(timeline), at + timeline.rng.log_uniform(1, 30) - 1);
    timeline.schedule(at, Action::Pause(victim));
    let resume = at + timeline.rng.log_uniform(50, 2000);
    timeline.schedule(resume, Action::Resume(Back::Longest));
}

/// Makes each server's clock as fast or as slow as allowed, because leases are most likely to break
/// at these extremes.
fn add_clock_drift(timeline: &mut Timeline) {
    for server in 0..timeline.servers {
        let percent = timeline.rng.choose(&[-MAX_DRIFT_PERCENT, MAX_DRIFT_PERCENT]);
        timeline.schedule(0, Action::Drift(Victim::Server(server), percent));
    }
}
