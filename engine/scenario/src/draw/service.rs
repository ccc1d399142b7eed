//! Scenarios for a service with clients.
//!
//! A client sees a mistake only if it calls at the right place and moment. So beside random calls
//! and faults there are *episodes*: a fault together with the calls that would show its harm.

use super::mix::{self, Fault, Mix, Workload};
use super::{Draw, OptionalFault, Options, Timeline, faults, optional, succession};
use crate::event::{Access, Action, Back, Holds, MAX_DRIFT_PERCENT, Messages, Millis, Victim};
use crate::{MAX_UNTIL, Network, Scenario};

/// So many clients call all the time. Any further ones call only in crowds.
pub(super) const REGULARS: usize = 4;
/// Length of the safety phase, in milliseconds: an episode takes an election or two.
const UNTIL_MS: (u32, u32) = (1_500, 6_000);
/// About when there is a first leader, in milliseconds.
const FIRST_MS: u32 = 600;
/// The share of scenarios that follow a change of leader.
const SUCCESSION_PERCENT: u32 = 33;

/// Adds an episode that begins at this millisecond, with the optional faults that are allowed.
type Episode = fn(&mut Timeline, u32, &[OptionalFault]);

pub(super) fn scenario(mut draw: Draw, servers: usize, options: &Options) -> Scenario {
    let clients = draw.one_of(&options.clients);
    // Such a scenario has a length of its own.
    let is_succession = servers > 2 && options.until.is_none() && draw.percent(SUCCESSION_PERCENT);
    let mut network = mix::calm_network(&mut draw, if is_succession { 85 } else { 50 });
    let snapshots = if options.snapshots && draw.percent(75) { draw.log(1, 12) } else { 0 };
    let value_bytes = if snapshots > 0 && draw.percent(35) { draw.log(100, 2000) } else { 0 };
    let until = options.until.unwrap_or_else(|| Millis(draw.log(UNTIL_MS.0, UNTIL_MS.1)));
    let mut timeline = Timeline { draw, servers, clients, until, events: Vec::new() };
    if is_succession {
        timeline.until = MAX_UNTIL;
        timeline.until = Millis(succession::add(&mut timeline, snapshots, &options.faults));
    } else {
        mixed(&mut timeline, &mut network, &options.faults);
    }
    Scenario {
        contract: options.contract.clone(),
        servers,
        clients,
        value_bytes,
        network,
        apply_ms: 0,
        snapshots,
        until: timeline.until,
        events: timeline.events(),
    }
}

/// Random calls and faults, and episodes of one kind.
fn mixed(timeline: &mut Timeline, network: &mut Network, allowed: &[OptionalFault]) {
    calls(timeline);
    if timeline.draw.percent(50) {
        common_faults(timeline);
    }
    if timeline.draw.percent(50) {
        optional::add(timeline, network, allowed);
    }
    let episodes: [Episode; 5] =
        [deposed_leader, lagging_server, lagging_server, lost_reply, power_cut];
    let episode = timeline.draw.one_of(&episodes);
    for at in timeline.times(FIRST_MS, 1200) {
        episode(timeline, at, allowed);
    }
}

pub(super) fn call(client: Victim, access: Access, count: u32) -> Action {
    Action::Call { client, access, count }
}

fn regular(timeline: &mut Timeline) -> usize {
    timeline.draw.within(0..timeline.clients.min(REGULARS))
}

fn calls(timeline: &mut Timeline) {
    let (gap_ms, reads) = (timeline.draw.log(40, 600), timeline.draw.one_of(&[20, 50, 80]));
    for at in timeline.times(0, gap_ms) {
        let client = Victim::Client(regular(timeline));
        let access = if timeline.draw.percent(reads) { Access::Read } else { Access::Write };
        let count = timeline.draw.log(1, 4);
        timeline.at(at, call(client, access, count));
    }
}

/// Adds faults that every lab gets, except those that wait for a role of Raft's.
fn common_faults(timeline: &mut Timeline) {
    let waits = |fault: &Fault| {
        matches!(fault, Fault::RestartAfter | Fault::CrashAfter | Fault::DisconnectAfter)
    };
    let all = mix::FAULTS.into_iter().filter(|fault| !waits(fault));
    let faults = all.filter(|_| timeline.draw.percent(25)).collect();
    let (gap_ms, repair_ms) = (timeline.draw.log(200, 1000), timeline.draw.one_of(&[500, 2000]));
    faults::add(timeline, &Mix { workload: Workload::Idle, faults, gap_ms, repair_ms });
}

/// The leader loses its place without hearing of it. One client keeps reading there, while another
/// writes elsewhere.
fn deposed_leader(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let [reader, writer] = [0, 1].map(|client| Victim::Client(client % timeline.clients));
    let may =
        |timeline: &mut Timeline, fault| timeline.draw.percent(40) && allowed.contains(&fault);
    let end = at + timeline.draw.within(700..1500);
    if may(timeline, OptionalFault::Clock) {
        timeline.at(at - 200, Action::Drift(Victim::Others, MAX_DRIFT_PERCENT));
        timeline.at(at - 200, Action::Drift(Victim::Leader, -MAX_DRIFT_PERCENT));
    }
    if may(timeline, OptionalFault::Hold) {
        timeline.hold_replies_to_leader(at - 120, 120);
        timeline.at(end - 100, Action::Release(Holds::All));
    }
    if may(timeline, OptionalFault::Link) {
        let rival = Victim::Server(timeline.server());
        timeline.at(at, Action::CutBothWays(Victim::Leader, rival));
        timeline.at(at, Action::Cut { from: writer, to: Victim::Leader });
    } else {
        timeline.at(at, Action::Partition(vec![vec![Victim::Leader, reader]]));
        if may(timeline, OptionalFault::Pause) {
            timeline.at(at, call(reader, Access::Read, 3));
            let soon = at + timeline.draw.within(0..10);
            timeline.at(soon, Action::Pause(Victim::Leader));
            timeline.at(end - 100, Action::Resume(Back::All));
        }
    }
    timeline.at(at, call(writer, Access::Write, 2));
    for at in (at + 250..end).step_by(timeline.draw.within(25..60)) {
        timeline.at(at, call(reader, Access::Read, 1));
    }
    timeline.at(end, Action::Heal);
}

/// A server misses many writes, and is disturbed while it catches up.
fn lagging_server(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let victim =
        if timeline.draw.percent(60) { Victim::Leader } else { Victim::Server(timeline.server()) };
    // The others need an election before a leader misses anything.
    let election = if victim == Victim::Leader { FIRST_MS } else { 0 };
    let back = at + election + timeline.draw.log(200, 1200);
    // A leader that keeps some clients gathers entries that are never committed.
    let with = (1..timeline.clients.min(REGULARS)).filter(|_| victim == Victim::Leader);
    let group = std::iter::once(victim).chain(with.map(Victim::Client)).collect();
    timeline.at(at, Action::Partition(vec![group]));
    for client in 0..timeline.clients.min(REGULARS) {
        let count = timeline.draw.log(2, 12);
        timeline.at(at, call(Victim::Client(client), Access::Write, count));
    }
    timeline.at(back, Action::Heal);
    let soon = back + timeline.draw.log(20, 300);
    match timeline.draw.within(0..4) {
        0 if victim != Victim::Leader => timeline.at(soon, Action::Restart(victim)),
        1 => timeline.at(soon, Action::Restart(Victim::Leader)),
        2 if allowed.contains(&OptionalFault::Hold) => {
            let during = Some(Millis(soon - back));
            let held = Messages { from: Some(Victim::Leader), during, ..Messages::default() };
            timeline.at(back, Action::Hold(held));
            let release = soon + timeline.draw.log(100, 2000);
            timeline.at(release, Action::Release(Holds::Oldest));
        }
        _ => timeline.at(back, call(Victim::Client(0), Access::Write, 12)),
    }
}

/// All clients write at once, and servers restart from what they have saved in that rush.
fn power_cut(timeline: &mut Timeline, at: u32, _: &[OptionalFault]) {
    let count = timeline.draw.log(2, 6);
    timeline.at(at, call(Victim::Clients, Access::Write, count));
    let victim = timeline.draw.one_of(&[Victim::All, Victim::All, Victim::Others]);
    let soon = at + timeline.draw.log(20, 400);
    timeline.at(soon, Action::Restart(victim));
}

/// A write takes effect, but its client learns nothing. It tries again after all others have
/// written, perhaps at another leader.
fn lost_reply(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let client = Victim::Client(regular(timeline));
    let retry = at + timeline.draw.log(300, 1200);
    if allowed.contains(&OptionalFault::Hold) {
        // A held request arrives long after its retry was answered.
        let are_replies = timeline.draw.percent(70);
        let (from, to) = if are_replies { (None, Some(client)) } else { (Some(client), None) };
        let during = Some(Millis(150));
        timeline.at(at, Action::Hold(Messages { are_replies, method: None, from, to, during }));
        let end = if are_replies { Action::Discard } else { Action::Release };
        timeline.at(retry, end(Holds::Oldest));
    }
    timeline.at(at, call(client, Access::Write, 1));
    timeline.at(at + 100, call(Victim::Clients, Access::Write, 1));
    if timeline.draw.percent(30) {
        let victim = timeline.draw.one_of(&[Victim::Leader, Victim::All]);
        let before = timeline.draw.within(at..retry);
        timeline.at(before, Action::Restart(victim));
    }
}
