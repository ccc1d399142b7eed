//! Scenarios in which one server falls behind, and is disturbed while it catches up.
//!
//! Among many random faults, the next election soon repairs what a leader wrongly believes of a
//! follower. So these scenarios have one fault at a time, each aimed at the server that the one
//! before has hit, and they end while its harm lasts.

use super::{Draw, OptionalFault, Options, Timeline, mix, storage};
use crate::event::{Action, Back, Holds, Messages, Millis, Trigger, Victim};
use crate::{MAX_UNTIL, Scenario};

/// By then there is mostly a leader, in milliseconds.
pub(super) const ELECTED_MS: u32 = 800;

/// The share of scenarios with a long log. Each costs about as much as ten others.
const LONG_LOG_PERCENT: u32 = 4;

/// A way in which a server falls behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Absence {
    /// It is cut off, and so stands for ever later terms.
    Disconnected,
    /// It is down.
    Crashed,
    /// It hears the leader, but its replies are lost.
    Unheard,
    /// It stands for election, and is cut off. So it stays a candidate, also with pre-votes.
    CandidateDisconnected,
    /// It leads, and is cut off.
    LeaderDisconnected,
    /// It leads, and is paused. All that it has missed then reaches it at once.
    LeaderPaused,
}

impl Absence {
    /// Each with its share, and the optional fault that it needs.
    const SHARES: [(Self, usize, Option<OptionalFault>); 6] = [
        (Self::Disconnected, 5, None),
        (Self::Crashed, 1, None),
        (Self::Unheard, 1, Some(OptionalFault::Link)),
        (Self::CandidateDisconnected, 1, None),
        (Self::LeaderDisconnected, 1, None),
        (Self::LeaderPaused, 2, Some(OptionalFault::Pause)),
    ];

    fn draw(draw: &mut Draw, allowed: &[OptionalFault]) -> Self {
        let possible = Self::SHARES
            .into_iter()
            .filter(|(_, _, needs)| needs.is_none_or(|fault| allowed.contains(&fault)))
            .flat_map(|(absence, share, _)| std::iter::repeat_n(absence, share));
        draw.one_of(&possible.collect::<Vec<_>>())
    }

    /// The fault, and its repair. `server` is the victim unless that is known by its role.
    fn actions(self, server: usize) -> (Action, Action) {
        let (victim, back) = (Victim::Server(server), Back::Server(server));
        match self {
            Self::Disconnected => (Action::Disconnect(victim), Action::Connect(back)),
            Self::Crashed => (Action::Crash(victim), Action::Start(back)),
            Self::Unheard => {
                (Action::CutWithReplies { from: victim, to: Victim::Leader }, Action::Heal)
            }
            Self::CandidateDisconnected => {
                (Action::Disconnect(Victim::Next(Trigger::Stands)), Action::Connect(Back::Longest))
            }
            Self::LeaderDisconnected => {
                (Action::Disconnect(Victim::Leader), Action::Connect(Back::Longest))
            }
            Self::LeaderPaused => (Action::Pause(Victim::Leader), Action::Resume(Back::Longest)),
        }
    }
}

pub(super) fn scenario(mut draw: Draw, servers: usize, options: &Options) -> Scenario {
    let network = mix::calm_network(&mut draw, 85);
    let snapshots = if options.snapshots && draw.percent(75) { draw.log(1, 12) } else { 0 };
    let mut timeline = Timeline { draw, servers, clients: 0, until: MAX_UNTIL, events: Vec::new() };
    let until = Millis(add(&mut timeline, snapshots, &options.faults));
    Scenario {
        contract: options.contract.clone(),
        servers,
        clients: 0,
        value_bytes: 0,
        network,
        apply_ms: 0,
        snapshots,
        until,
        events: timeline.events(),
    }
}

/// Adds all events, and returns the millisecond of the last.
fn add(timeline: &mut Timeline, snapshots: u32, allowed: &[OptionalFault]) -> u32 {
    let count = timeline.draw.log(1, 4);
    timeline.at(ELECTED_MS, Action::Submit { to: Victim::Leader, count });
    let mut at = ELECTED_MS + timeline.draw.within(0..300);
    if timeline.draw.percent(LONG_LOG_PERCENT) {
        at = storage::long_log(timeline, at);
    }
    match timeline.draw.within(0..100) {
        0..15 => storage::interrupted_saves(timeline, at),
        15..40 => storage::repaired_log(timeline, at, count, snapshots),
        _ => absent_server(timeline, at, snapshots, allowed),
    }
}

/// A server leaves at `at` or earlier, and comes back. Returns the millisecond of the last event.
fn absent_server(
    timeline: &mut Timeline,
    mut at: u32,
    snapshots: u32,
    allowed: &[OptionalFault],
) -> u32 {
    let absence = Absence::draw(&mut timeline.draw, allowed);
    let server = timeline.server();
    let (fault, repair) = absence.actions(server);
    if matches!(absence, Absence::LeaderDisconnected | Absence::LeaderPaused) {
        return deposed_leaders(timeline, at, snapshots, [&fault, &repair], allowed);
    }

    let is_candidate = absence == Absence::CandidateDisconnected;
    let is_silent = matches!(absence, Absence::Disconnected | Absence::Crashed);
    // A server that is away from the start does not lead.
    let leaves = if is_candidate || is_silent && timeline.draw.percent(70) { 0 } else { at };
    timeline.at(leaves, fault);
    missed_commands(timeline, &mut at, snapshots);
    if timeline.draw.percent(if is_candidate { 75 } else { 10 }) {
        // No leader tells the server what it has missed, and nobody is elected without it.
        timeline.at(at, Action::Crash(Victim::Leader));
        for _ in 1..timeline.servers / 2 {
            let other = Victim::Server(timeline.server());
            timeline.at(at, Action::Crash(other));
        }
        timeline.at(at, repair);
        return at;
    }
    timeline.at(at, repair);
    if allowed.contains(&OptionalFault::Hold) && is_silent && timeline.draw.percent(75) {
        at = short_visit(timeline, server, at);
    } else if timeline.draw.percent(40) {
        at += timeline.draw.log(5, 300);
        let victim = timeline.draw.one_of(&[Victim::Server(server), Victim::Leader]);
        timeline.at(at, Action::Restart(victim));
    }
    if timeline.draw.percent(70) {
        // Nothing is committed without the server any more.
        at += timeline.draw.log(1, 100);
        timeline.at(at, Action::Crash(Victim::Others));
        timeline.at(at, Action::Start(Back::Server(server)));
        (1..timeline.servers / 2).for_each(|_| timeline.at(at, Action::Start(Back::Longest)));
    }
    at
}

/// Commands while a server is away, mostly enough for a snapshot. `at` moves on to its return.
fn missed_commands(timeline: &mut Timeline, at: &mut u32, snapshots: u32) {
    let count = timeline.draw.within(1..=6) + snapshots;
    timeline.at(*at, Action::Submit { to: Victim::All, count });
    *at += timeline.draw.within(200..800);
}

/// One leader after the other is away for an election. Commands meet each in the moment in which it
/// learns that it is deposed. Replies to the first may arrive when it leads again.
fn deposed_leaders(
    timeline: &mut Timeline,
    mut at: u32,
    snapshots: u32,
    [fault, repair]: [&Action; 2],
    allowed: &[OptionalFault],
) -> u32 {
    let holds = timeline.draw.percent(40) && allowed.contains(&OptionalFault::Hold);
    if holds {
        let during = timeline.draw.log(20, 200);
        timeline.hold_replies_to_leader(at, during);
        timeline.at(at, Action::Submit { to: Victim::Leader, count: 2 });
        at += during;
    }
    timeline.at(at, fault.clone());
    at += ELECTED_MS;
    missed_commands(timeline, &mut at, snapshots);
    for round in 0..timeline.draw.within(1..=4) {
        if round > 0 {
            timeline.at(at + 200, fault.clone());
            at += 200 + ELECTED_MS;
        }
        timeline.at(at, repair.clone());
        let count = timeline.draw.log(1, 6);
        timeline.at(at, Action::Submit { to: Victim::All, count });
    }
    if holds {
        timeline.at(at, Action::Release(Holds::Oldest));
    }
    at
}

/// `server`, which has come back at `at`, soon leaves again. The first messages of its visit are
/// held, and arrive about an election later. Returns the millisecond of its next return.
fn short_visit(timeline: &mut Timeline, server: usize, at: u32) -> u32 {
    let (party, during) = (Some(Victim::Server(server)), timeline.draw.within(80..160));
    let are_replies = timeline.draw.percent(80);
    let (from, to) = if are_replies { (party, None) } else { (None, party) };
    let messages = Messages { are_replies, method: None, from, to, during: Some(Millis(during)) };
    timeline.at(at, Action::Hold(messages));
    let leaves = at + during + timeline.draw.within(80..200);
    timeline.at(leaves, Action::Crash(Victim::Server(server)));
    let back = leaves + timeline.draw.within(ELECTED_MS..2 * ELECTED_MS);
    let release = if are_replies { back } else { back + timeline.draw.log(1, 400) };
    timeline.at(release, Action::Release(Holds::Oldest));
    timeline.at(back, Action::Start(Back::Server(server)));
    release
}
