//! Generates scenarios for a service in which a repaired server takes over as the leader.
//!
//! One server is the *laggard*. While it is absent, some clients write and get no reply. The
//! laggard learns of these writes only through a snapshot. It then becomes the leader, and must
//! recognize the retries of those clients.

use super::absence::ELECTION_TIME_MS;
use super::service::{MAX_ACTIVE_CLIENTS, client_call};
use super::{OptionalFault, Options, ScenarioRng, Timeline, mix};
use crate::event::{Access, Action, Back, Holds, Messages, Millis, Victim};
use crate::{MAX_UNTIL, Scenario};

/// Time in milliseconds within which a leader commits a few writes and all servers apply them.
const WRITE_TIME_MS: u32 = 300;
/// Time in milliseconds that is allowed for each write of a long series.
const SERIAL_WRITE_MS: u32 = 40;

/// Returns whether a service lab with these `options` supports scenarios in which a lagging server
/// catches up and becomes the leader.
pub(super) fn is_possible(options: &Options) -> bool {
    options.snapshots
        && options.faults.contains(&OptionalFault::Hold)
        && options.clients.iter().any(|clients| *clients > 1)
}

/// Generates a scenario for a cluster of at least three `servers`.
pub(super) fn generate(mut rng: ScenarioRng, servers: usize, options: &Options) -> Scenario {
    let network = mix::mostly_reliable_network(&mut rng, 90);
    let snapshots = rng.log_uniform(1, 4);
    let clients = options.clients.iter().copied().max().unwrap_or_default();
    let mut timeline = Timeline { rng, servers, clients, until: MAX_UNTIL, events: Vec::new() };
    let laggard = timeline.random_server();
    let return_ms = add_absence(&mut timeline, laggard, snapshots);
    timeline.until = Millis(add_takeover(&mut timeline, laggard, return_ms));
    timeline.into_scenario(network, snapshots, options)
}

fn hold_requests_from(server: usize) -> Action {
    Action::Hold(Messages { from: Some(Victim::Server(server)), ..Messages::default() })
}

/// Adds the first part of the scenario, in which the server `laggard` is disconnected or down and
/// misses writes. Returns the time at which that server comes back, in milliseconds.
fn add_absence(timeline: &mut Timeline, laggard: usize, snapshots: u32) -> u32 {
    // Keep the laggard from winning the first election.
    timeline.schedule(0, hold_requests_from(laggard));
    // Let every client write once, so that it finds the leader and is known to all servers.
    let mut at = ELECTION_TIME_MS;
    timeline.schedule(at, client_call(Victim::Clients, Access::Write, 1));
    at += 2 * WRITE_TIME_MS;
    timeline.schedule(at, Action::Discard(Holds::All));

    let victim = Victim::Server(laggard);
    let (fault, repair) = if timeline.rng.chance(70) {
        (Action::Disconnect(victim), Action::Connect(Back::Server(laggard)))
    } else {
        (Action::Crash(victim), Action::Start(Back::Server(laggard)))
    };
    timeline.schedule(at, fault);
    for client in (1..timeline.clients.min(MAX_ACTIVE_CLIENTS)).map(Victim::Client) {
        let replies = Messages { are_replies: true, to: Some(client), ..Messages::default() };
        timeline.schedule(at, Action::Hold(replies));
        timeline.schedule(at, client_call(client, Access::Write, 1));
    }
    // Some leaders keep the log entries that their latest snapshot covers. To force the leader to
    // send a snapshot, the laggard must miss enough commands for two snapshots.
    let missed_count = 2 * (snapshots + timeline.servers as u32);
    timeline.schedule(at, client_call(Victim::Client(0), Access::Write, missed_count));
    at += missed_count * SERIAL_WRITE_MS;
    timeline.schedule(at, repair);
    at
}

/// Adds the events that make the laggard the leader, and then make the waiting clients retry.
/// Returns the time of the last event in milliseconds.
fn add_takeover(timeline: &mut Timeline, laggard: usize, return_ms: u32) -> u32 {
    // The laggard's return may cause an election, which delays its repair.
    let repaired_ms = return_ms + ELECTION_TIME_MS + WRITE_TIME_MS;
    for server in (0..timeline.servers).filter(|server| *server != laggard) {
        timeline.schedule(repaired_ms, hold_requests_from(server));
    }
    let elected_ms = repaired_ms + 2 * ELECTION_TIME_MS;
    timeline.schedule(elected_ms, Action::Discard(Holds::All));
    elected_ms
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether `scenario` holds the replies to a client until another event discards them.
    fn is_takeover(scenario: &Scenario) -> bool {
        scenario.to_string().contains("hold replies to c1;")
    }

    #[test]
    fn leader_takeover_scenarios_require_snapshots_and_held_messages() {
        let has_takeover =
            |options| (0..200).any(|seed| is_takeover(&Scenario::draw(seed, &options)));
        let service = || Options {
            clients: vec![2, 4],
            snapshots: true,
            faults: OptionalFault::ALL.into(),
            ..Options::default()
        };
        assert!(has_takeover(service()));
        assert!(!has_takeover(Options { snapshots: false, ..service() }));
        assert!(!has_takeover(Options { faults: vec![OptionalFault::Pause], ..service() }));
        assert!(!has_takeover(Options { clients: vec![1], ..service() }));
    }
}
