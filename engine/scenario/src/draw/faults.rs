//! Generates the faults that every lab gets, and the events that repair them.

use super::Timeline;
use super::mix::{Fault, FaultMix};
use super::service::MAX_ACTIVE_CLIENTS;
use crate::event::{Action, Back, Trigger, Victim};

/// The earliest time of a fault, in milliseconds.
const FIRST_FAULT_MS: u32 = 100;
/// The time in milliseconds for which a server is disconnected so that it misses a command or an
/// election.
const ABSENCE_MS: u32 = 500;
/// Minimum time in milliseconds between a fault and its repair.
const MIN_REPAIR_MS: u32 = 10;

/// Adds the faults that `mix` enables. If more kinds of faults are enabled, each kind occurs less
/// often.
pub(super) fn add_faults(timeline: &mut Timeline, mix: &FaultMix) {
    let gap_ms = mix.gap_ms * mix.faults.len() as u32;
    for fault in &mix.faults {
        for at in timeline.random_times(FIRST_FAULT_MS, gap_ms) {
            let repair = at + timeline.rng.log_uniform(MIN_REPAIR_MS, mix.max_repair_ms);
            add_fault(timeline, *fault, at, repair);
        }
    }
}

fn add_fault(timeline: &mut Timeline, fault: Fault, at: u32, repair: u32) {
    let server = timeline.random_server();
    let victim = Victim::Server(server);
    match fault {
        Fault::Crash => {
            timeline.schedule(at, Action::Crash(victim));
            timeline.schedule(repair, Action::Start(Back::Server(server)));
        }
        Fault::CrashLeader => {
            timeline.schedule(at, Action::Crash(Victim::Leader));
            timeline.schedule(repair, Action::Start(Back::Longest));
        }
        Fault::Restart => timeline.schedule(at, Action::Restart(victim)),
        Fault::PowerCut => {
            let victim = if timeline.rng.chance(50) { Victim::All } else { Victim::Others };
            timeline.schedule(at, Action::Restart(victim));
        }
        Fault::Disconnect => {
            timeline.schedule(at, Action::Disconnect(victim));
            timeline.schedule(repair, Action::Connect(Back::Server(server)));
        }
        Fault::DisconnectLeader => {
            timeline.schedule(at, Action::Disconnect(Victim::Leader));
            timeline.schedule(repair, Action::Connect(Back::Longest));
        }
        Fault::RestartAfterTrigger => {
            let victim = provoke_trigger(timeline, at, repair);
            timeline.schedule(at + 1, Action::Restart(victim));
        }
        Fault::CrashAfterTrigger => {
            let victim = provoke_trigger(timeline, at, repair);
            timeline.schedule(at + 1, Action::Crash(victim));
            timeline.schedule(repair, Action::Start(Back::Longest));
        }
        Fault::DisconnectAfterTrigger => {
            let victim = provoke_trigger(timeline, at, repair);
            timeline.schedule(at + 1, Action::Disconnect(victim));
            timeline.schedule(repair, Action::Connect(Back::Longest));
        }
        Fault::RestartAfterSave => add_restart_after_save(timeline, server, at, repair),
        Fault::Partition => {
            let groups = random_groups(timeline);
            let groups = with_clients(timeline, groups);
            timeline.schedule(at, Action::Partition(groups));
            timeline.schedule(repair, Action::Heal);
        }
        Fault::LeaderInMinority => {
            let companion_count = timeline.rng.in_range(0..timeline.servers.div_ceil(2));
            let others = (0..companion_count).map(|_| Victim::Server(timeline.random_server()));
            let group = std::iter::once(Victim::Leader).chain(others).collect();
            let groups = with_clients(timeline, vec![group]);
            timeline.schedule(at, Action::Partition(groups));
            timeline.schedule(repair, Action::Heal);
        }
        Fault::Cut => {
            let to = timeline.random_server();
            let (first, second) = if timeline.rng.chance(50) {
                (Victim::Leader, Victim::Server(to))
            } else {
                (victim, Victim::Server(to))
            };
            let (from, to) =
                if timeline.rng.chance(50) { (first, second) } else { (second, first) };
            timeline.schedule(at, Action::Cut { from, to });
            timeline.schedule(repair, Action::Heal);
        }
    }
}

/// Chooses a random `Trigger`, such as a server casting a vote. Schedules events that should cause
/// this trigger at the time `at`. Returns a `Victim` that selects the next server that performs the
/// trigger's action.
fn provoke_trigger(timeline: &mut Timeline, at: u32, repair: u32) -> Victim {
    let trigger = timeline.rng.choose(&Trigger::ALL);
    let submit = Action::Submit { to: Victim::Leader, count: 1 };
    match trigger {
        Trigger::Follows => timeline.schedule(at, submit),
        // Make a server miss a command, so that the other servers refuse its vote requests. If the
        // server also misses an election, it refuses the new leader's entries.
        Trigger::Refuses
        | Trigger::RefusesEntries
        | Trigger::AcknowledgesRepair
        | Trigger::InstallsSnapshot => {
            let server = timeline.random_server();
            let leave_ms = at.saturating_sub(ABSENCE_MS);
            timeline.schedule(leave_ms, Action::Disconnect(Victim::Server(server)));
            timeline.schedule(leave_ms, submit);
            if timeline.rng.chance(50) {
                timeline.schedule(leave_ms + 50, Action::Restart(Victim::Leader));
            }
            timeline.schedule(at, Action::Connect(Back::Server(server)));
        }
        Trigger::Stands | Trigger::Votes | Trigger::Wins => {
            timeline.schedule(at, Action::Disconnect(Victim::Leader));
            timeline.schedule(repair, Action::Connect(Back::Longest));
        }
    }
    Victim::Next(trigger)
}

/// Restarts a server right after it saves its state. The save is provoked at the time `at`, either
/// by new entries or by a new term.
///
/// To provoke a new term, the server `late_server` misses an election. It may still become a
/// candidate for that term afterwards.
fn add_restart_after_save(timeline: &mut Timeline, late_server: usize, at: u32, repair: u32) {
    let restart =
        Action::CrashAfterSave { nth: timeline.rng.choose(&[1, 1, 2, 3]), restarts: true };
    if timeline.rng.chance(30) {
        timeline.schedule(at, Action::Submit { to: Victim::Leader, count: 2 });
        timeline.schedule(at, restart);
        return;
    }
    timeline.schedule(at, Action::Crash(Victim::Server(late_server)));
    timeline.schedule(at, Action::Restart(Victim::Leader));
    timeline.schedule(at, Action::Disconnect(Victim::Next(Trigger::Wins)));
    timeline.schedule(at + 1, restart);
    timeline.schedule(at + 1, Action::Start(Back::Server(late_server)));
    timeline.schedule(repair + ABSENCE_MS, Action::Connect(Back::Longest));
}

/// Returns one or two random groups of servers for a partition. The remaining servers implicitly
/// form another group.
fn random_groups(timeline: &mut Timeline) -> Vec<Vec<Victim>> {
    let parts = timeline.rng.in_range(2..=3);
    let mut groups = vec![Vec::new(); parts];
    for server in 0..timeline.servers {
        let part = timeline.rng.in_range(0..parts);
        groups[part].push(Victim::Server(server));
    }
    // Drop the last group, because the servers that are not listed form a group anyway.
    groups.pop();
    groups.retain(|group| !group.is_empty());
    if groups.is_empty() {
        groups.push(vec![Victim::Server(timeline.random_server())]);
    }
    groups
}

/// Adds some of the first `MAX_ACTIVE_CLIENTS` clients to random `groups` of a partition. The
/// clients that are in no group can reach all servers.
fn with_clients(timeline: &mut Timeline, mut groups: Vec<Vec<Victim>>) -> Vec<Vec<Victim>> {
    for client in 0..timeline.clients.min(MAX_ACTIVE_CLIENTS) {
        let part = timeline.rng.in_range(0..=groups.len());
        if let Some(group) = groups.get_mut(part) {
            group.push(Victim::Client(client));
        }
    }
    groups
}
