//! Generates scenarios for a service with clients.
//!
//! A client observes a bug only if it calls the right server at the right time. In addition to
//! random calls and faults, the scenarios therefore contain *episodes*. An episode is a fault
//! together with the calls that would reveal its damage.

use super::mix::{self, Fault, FaultMix, Workload};
use super::{OptionalFault, Options, ScenarioRng, Timeline, faults, leader_change, optional};
use crate::event::{Access, Action, Back, Holds, MAX_DRIFT_PERCENT, Messages, Millis, Victim};
use crate::{MAX_UNTIL, Network, Scenario};

/// Maximum number of clients that make calls throughout a scenario. Any additional clients make
/// calls only in events that involve all clients.
pub(super) const MAX_ACTIVE_CLIENTS: usize = 4;
/// Range of the length of the safety phase (the part of a scenario with faults), in milliseconds.
/// The phase must be long enough for faults that last one or two elections.
const SAFETY_PHASE_RANGE_MS: (u32, u32) = (1_500, 6_000);
/// The approximate time in milliseconds at which the first leader is elected.
const FIRST_LEADER_MS: u32 = 600;
/// Percentage of scenarios that focus on a change of leader.
const LEADER_CHANGE_PERCENT: u32 = 33;

/// A function that adds a fault and the client calls that would reveal its damage. Its arguments
/// are the timeline, the start time in milliseconds and the allowed optional faults.
type AddEpisode = fn(&mut Timeline, u32, &[OptionalFault]);

pub(super) fn generate(mut rng: ScenarioRng, servers: usize, options: &Options) -> Scenario {
    let clients = rng.choose(&options.clients);
    // A leader change scenario determines its own length, so it cannot be used with a fixed
    // `until`.
    let is_leader_change =
        servers > 2 && options.until.is_none() && rng.chance(LEADER_CHANGE_PERCENT);
    let mut network =
        mix::mostly_reliable_network(&mut rng, if is_leader_change { 85 } else { 50 });
    let snapshots = if options.snapshots && rng.chance(75) { rng.log_uniform(1, 12) } else { 0 };
    let value_bytes = if snapshots > 0 && rng.chance(35) { rng.log_uniform(100, 2000) } else { 0 };
    let until = options.until.unwrap_or_else(|| {
        Millis(rng.log_uniform(SAFETY_PHASE_RANGE_MS.0, SAFETY_PHASE_RANGE_MS.1))
    });
    let mut timeline = Timeline { rng, servers, clients, until, events: Vec::new() };
    if is_leader_change {
        timeline.until = MAX_UNTIL;
        timeline.until =
            Millis(leader_change::add_events(&mut timeline, snapshots, &options.faults));
    } else {
        add_mixed_events(&mut timeline, &mut network, &options.faults);
    }
    Scenario { value_bytes, ..timeline.into_scenario(network, snapshots, options) }
}

/// Adds random calls, random faults, and repeated episodes of one kind. An episode is a fault with
/// the calls that would reveal its damage.
fn add_mixed_events(timeline: &mut Timeline, network: &mut Network, allowed: &[OptionalFault]) {
    add_random_calls(timeline);
    if timeline.rng.chance(50) {
        add_common_faults(timeline);
    }
    if timeline.rng.chance(50) {
        optional::add_faults(timeline, network, allowed);
    }
    let episodes: [AddEpisode; 5] =
        [add_deposed_leader, add_lagging_server, add_lagging_server, add_lost_reply, add_power_cut];
    let episode = timeline.rng.choose(&episodes);
    for at in timeline.random_times(FIRST_LEADER_MS, 1200) {
        episode(timeline, at, allowed);
    }
}

pub(super) fn client_call(client: Victim, access: Access, count: u32) -> Action {
    Action::Call { client, access, count }
}

fn random_active_client(timeline: &mut Timeline) -> usize {
    timeline.rng.in_range(0..timeline.clients.min(MAX_ACTIVE_CLIENTS))
}

fn add_random_calls(timeline: &mut Timeline) {
    let (gap_ms, read_percent) =
        (timeline.rng.log_uniform(40, 600), timeline.rng.choose(&[20, 50, 80]));
    for at in timeline.random_times(0, gap_ms) {
        let client = Victim::Client(random_active_client(timeline));
        let access = if timeline.rng.chance(read_percent) { Access::Read } else { Access::Write };
        let count = timeline.rng.log_uniform(1, 4);
        timeline.schedule(at, client_call(client, access, count));
    }
}

/// Adds the faults that every lab gets, except for faults that wait for a Raft-specific trigger
/// such as a vote.
fn add_common_faults(timeline: &mut Timeline) {
    let needs_trigger = |fault: &Fault| {
        matches!(
            fault,
            Fault::RestartAfterTrigger | Fault::CrashAfterTrigger | Fault::DisconnectAfterTrigger
        )
    };
    let candidates = mix::ALL_FAULTS.into_iter().filter(|fault| !needs_trigger(fault));
    let faults = candidates.filter(|_| timeline.rng.chance(25)).collect();
    let (gap_ms, max_repair_ms) =
        (timeline.rng.log_uniform(200, 1000), timeline.rng.choose(&[500, 2000]));
    faults::add_faults(
        timeline,
        &FaultMix { workload: Workload::Idle, faults, gap_ms, max_repair_ms },
    );
}

/// Adds events in which a new leader is elected and the old leader does not notice. One client
/// keeps reading from the old leader, while another client writes to the new leader.
fn add_deposed_leader(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let [reader, writer] = [0, 1].map(|client| Victim::Client(client % timeline.clients));
    let should_use =
        |timeline: &mut Timeline, fault| timeline.rng.chance(40) && allowed.contains(&fault);
    let end = at + timeline.rng.in_range(700..1500);
    if should_use(timeline, OptionalFault::Clock) {
        timeline.schedule(at - 200, Action::Drift(Victim::Others, MAX_DRIFT_PERCENT));
        timeline.schedule(at - 200, Action::Drift(Victim::Leader, -MAX_DRIFT_PERCENT));
    }
    if should_use(timeline, OptionalFault::Hold) {
        timeline.hold_replies_to_leader(at - 120, 120);
        timeline.schedule(end - 100, Action::Release(Holds::All));
    }
    if should_use(timeline, OptionalFault::Link) {
        let rival = Victim::Server(timeline.random_server());
        timeline.schedule(at, Action::CutBothWays(Victim::Leader, rival));
        timeline.schedule(at, Action::Cut { from: writer, to: Victim::Leader });
    } else {
        timeline.schedule(at, Action::Partition(vec![vec![Victim::Leader, reader]]));
        if should_use(timeline, OptionalFault::Pause) {
            timeline.schedule(at, client_call(reader, Access::Read, 3));
            let pause_ms = at + timeline.rng.in_range(0..10);
            timeline.schedule(pause_ms, Action::Pause(Victim::Leader));
            timeline.schedule(end - 100, Action::Resume(Back::All));
        }
    }
    timeline.schedule(at, client_call(writer, Access::Write, 2));
    for at in (at + 250..end).step_by(timeline.rng.in_range(25..60)) {
        timeline.schedule(at, client_call(reader, Access::Read, 1));
    }
    timeline.schedule(end, Action::Heal);
}

/// Adds events in which a server misses many writes. The server is then disturbed while it catches
/// up, for example by a restart or by more writes.
fn add_lagging_server(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let victim = if timeline.rng.chance(60) {
        Victim::Leader
    } else {
        Victim::Server(timeline.random_server())
    };
    // If the leader is isolated, allow time for an election. The old leader misses no writes until
    // a new leader exists.
    let election = if victim == Victim::Leader { FIRST_LEADER_MS } else { 0 };
    let return_ms = at + election + timeline.rng.log_uniform(200, 1200);
    // Isolate the leader together with some clients, so that it accumulates entries that are never
    // committed.
    let isolated_clients =
        (1..timeline.clients.min(MAX_ACTIVE_CLIENTS)).filter(|_| victim == Victim::Leader);
    let group = std::iter::once(victim).chain(isolated_clients.map(Victim::Client)).collect();
    timeline.schedule(at, Action::Partition(vec![group]));
    for client in 0..timeline.clients.min(MAX_ACTIVE_CLIENTS) {
        let count = timeline.rng.log_uniform(2, 12);
        timeline.schedule(at, client_call(Victim::Client(client), Access::Write, count));
    }
    timeline.schedule(return_ms, Action::Heal);
    let fault_ms = return_ms + timeline.rng.log_uniform(20, 300);
    match timeline.rng.in_range(0..4) {
        0 if victim != Victim::Leader => timeline.schedule(fault_ms, Action::Restart(victim)),
        1 => timeline.schedule(fault_ms, Action::Restart(Victim::Leader)),
        2 if allowed.contains(&OptionalFault::Hold) => {
            let during = Some(Millis(fault_ms - return_ms));
            let held = Messages { from: Some(Victim::Leader), during, ..Messages::default() };
            timeline.schedule(return_ms, Action::Hold(held));
            let release = fault_ms + timeline.rng.log_uniform(100, 2000);
            timeline.schedule(release, Action::Release(Holds::Oldest));
        }
        _ => timeline.schedule(return_ms, client_call(Victim::Client(0), Access::Write, 12)),
    }
}

/// Adds events in which all clients write at once, and servers then restart from the state that
/// they persisted during these writes.
fn add_power_cut(timeline: &mut Timeline, at: u32, _: &[OptionalFault]) {
    let count = timeline.rng.log_uniform(2, 6);
    timeline.schedule(at, client_call(Victim::Clients, Access::Write, count));
    let victim = timeline.rng.choose(&[Victim::All, Victim::All, Victim::Others]);
    let restart_ms = at + timeline.rng.log_uniform(20, 400);
    timeline.schedule(restart_ms, Action::Restart(victim));
}

/// Adds events that aim to make a write take effect while its client receives no reply. The client
/// then retries after the other clients have written, possibly with a different leader. The reply
/// is dropped only if `OptionalFault::Hold` is allowed.
fn add_lost_reply(timeline: &mut Timeline, at: u32, allowed: &[OptionalFault]) {
    let client = Victim::Client(random_active_client(timeline));
    let retry = at + timeline.rng.log_uniform(300, 1200);
    if allowed.contains(&OptionalFault::Hold) {
        // Either drop the reply, or delay the request so that it arrives long after its retry was
        // answered.
        let are_replies = timeline.rng.chance(70);
        let (from, to) = if are_replies { (None, Some(client)) } else { (Some(client), None) };
        let during = Some(Millis(150));
        timeline
            .schedule(at, Action::Hold(Messages { are_replies, method: None, from, to, during }));
        let end = if are_replies { Action::Discard } else { Action::Release };
        timeline.schedule(retry, end(Holds::Oldest));
    }
    timeline.schedule(at, client_call(client, Access::Write, 1));
    timeline.schedule(at + 100, client_call(Victim::Clients, Access::Write, 1));
    if timeline.rng.chance(30) {
        let victim = timeline.rng.choose(&[Victim::Leader, Victim::All]);
        let restart_ms = timeline.rng.in_range(at..retry);
        timeline.schedule(restart_ms, Action::Restart(victim));
    }
}
