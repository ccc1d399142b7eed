//! Faults, and their repairs.

use super::Timeline;
use super::mix::{Fault, Mix};
use super::service::REGULARS;
use crate::event::{Action, Back, Trigger, Victim};

/// No fault comes earlier, in milliseconds.
const FIRST_MS: u32 = 100;
/// For so long a server is away that is to miss something.
const MISSES_MS: u32 = 500;
/// No repair comes sooner after its fault, in milliseconds.
const LEAST_REPAIR_MS: u32 = 10;

/// Adds the faults of `mix`. The more kinds there are, the rarer is each.
pub(super) fn add(timeline: &mut Timeline, mix: &Mix) {
    let gap_ms = mix.gap_ms * mix.faults.len() as u32;
    for fault in &mix.faults {
        for at in timeline.times(FIRST_MS, gap_ms) {
            let repair = at + timeline.draw.log(LEAST_REPAIR_MS, mix.repair_ms);
            add_one(timeline, *fault, at, repair);
        }
    }
}

fn add_one(timeline: &mut Timeline, fault: Fault, at: u32, repair: u32) {
    let server = timeline.server();
    let victim = Victim::Server(server);
    match fault {
        Fault::Crash => {
            timeline.at(at, Action::Crash(victim));
            timeline.at(repair, Action::Start(Back::Server(server)));
        }
        Fault::CrashLeader => {
            timeline.at(at, Action::Crash(Victim::Leader));
            timeline.at(repair, Action::Start(Back::Longest));
        }
        Fault::Restart => timeline.at(at, Action::Restart(victim)),
        Fault::PowerCut => {
            let victim = if timeline.draw.percent(50) { Victim::All } else { Victim::Others };
            timeline.at(at, Action::Restart(victim));
        }
        Fault::Disconnect => {
            timeline.at(at, Action::Disconnect(victim));
            timeline.at(repair, Action::Connect(Back::Server(server)));
        }
        Fault::DisconnectLeader => {
            timeline.at(at, Action::Disconnect(Victim::Leader));
            timeline.at(repair, Action::Connect(Back::Longest));
        }
        Fault::RestartAfter => {
            let victim = next(timeline, at, repair);
            timeline.at(at + 1, Action::Restart(victim));
        }
        Fault::CrashAfter => {
            let victim = next(timeline, at, repair);
            timeline.at(at + 1, Action::Crash(victim));
            timeline.at(repair, Action::Start(Back::Longest));
        }
        Fault::DisconnectAfter => {
            let victim = next(timeline, at, repair);
            timeline.at(at + 1, Action::Disconnect(victim));
            timeline.at(repair, Action::Connect(Back::Longest));
        }
        Fault::RestartAfterSave => after_save(timeline, server, at, repair),
        Fault::Partition => {
            let groups = groups(timeline);
            let groups = with_clients(timeline, groups);
            timeline.at(at, Action::Partition(groups));
            timeline.at(repair, Action::Heal);
        }
        Fault::LeaderInMinority => {
            let with = timeline.draw.within(0..timeline.servers.div_ceil(2));
            let others = (0..with).map(|_| Victim::Server(timeline.server()));
            let group = std::iter::once(Victim::Leader).chain(others).collect();
            let groups = with_clients(timeline, vec![group]);
            timeline.at(at, Action::Partition(groups));
            timeline.at(repair, Action::Heal);
        }
        Fault::Cut => {
            let to = timeline.server();
            let (one, other) = if timeline.draw.percent(50) {
                (Victim::Leader, Victim::Server(to))
            } else {
                (victim, Victim::Server(to))
            };
            let (from, to) = if timeline.draw.percent(50) { (one, other) } else { (other, one) };
            timeline.at(at, Action::Cut { from, to });
            timeline.at(repair, Action::Heal);
        }
    }
}

/// The next server that does something, to which it gets a reason at this time.
fn next(timeline: &mut Timeline, at: u32, repair: u32) -> Victim {
    let trigger = timeline.draw.one_of(&Trigger::ALL);
    let submit = Action::Submit { to: Victim::Leader, count: 1 };
    match trigger {
        Trigger::Follows => timeline.at(at, submit),
        // A server that missed a command asks for votes in vain. If it missed an election, too, it
        // refuses what the new leader sends.
        Trigger::Refuses => {
            let server = timeline.server();
            let away = at.saturating_sub(MISSES_MS);
            timeline.at(away, Action::Disconnect(Victim::Server(server)));
            timeline.at(away, submit);
            if timeline.draw.percent(50) {
                timeline.at(away + 50, Action::Restart(Victim::Leader));
            }
            timeline.at(at, Action::Connect(Back::Server(server)));
        }
        Trigger::Stands | Trigger::Votes | Trigger::Wins => {
            timeline.at(at, Action::Disconnect(Victim::Leader));
            timeline.at(repair, Action::Connect(Back::Longest));
        }
    }
    Victim::Next(trigger)
}

/// Restarts a server after a save, to which it gets a reason at this time: an entry, or a new term.
/// For a new term, `late` misses the election before, and may still stand in it afterwards.
fn after_save(timeline: &mut Timeline, late: usize, at: u32, repair: u32) {
    let restart =
        Action::CrashAfterSave { nth: timeline.draw.one_of(&[1, 1, 2, 3]), restarts: true };
    if timeline.draw.percent(30) {
        timeline.at(at, Action::Submit { to: Victim::Leader, count: 2 });
        timeline.at(at, restart);
        return;
    }
    timeline.at(at, Action::Crash(Victim::Server(late)));
    timeline.at(at, Action::Restart(Victim::Leader));
    timeline.at(at, Action::Disconnect(Victim::Next(Trigger::Wins)));
    timeline.at(at + 1, restart);
    timeline.at(at + 1, Action::Start(Back::Server(late)));
    timeline.at(repair + MISSES_MS, Action::Connect(Back::Longest));
}

/// One or two groups, and the rest.
fn groups(timeline: &mut Timeline) -> Vec<Vec<Victim>> {
    let parts = timeline.draw.within(2..=3);
    let mut groups = vec![Vec::new(); parts];
    for server in 0..timeline.servers {
        let part = timeline.draw.within(0..parts);
        groups[part].push(Victim::Server(server));
    }
    // Those in no group are a group themselves, so the last one need not be named.
    groups.pop();
    groups.retain(|group| !group.is_empty());
    if groups.is_empty() {
        groups.push(vec![Victim::Server(timeline.server())]);
    }
    groups
}

/// Puts some of the first clients into `groups`. The others reach all servers.
fn with_clients(timeline: &mut Timeline, mut groups: Vec<Vec<Victim>>) -> Vec<Vec<Victim>> {
    for client in 0..timeline.clients.min(REGULARS) {
        let part = timeline.draw.within(0..=groups.len());
        if let Some(group) = groups.get_mut(part) {
            group.push(Victim::Client(client));
        }
    }
    groups
}
