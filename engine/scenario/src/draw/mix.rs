//! Chooses the kinds of faults, their frequency, the workload and the network conditions of a
//! scenario.

use super::ScenarioRng;
use crate::network::Network;

/// A kind of fault that a generated scenario can contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// A server crashes and restarts later.
    Crash,
    /// The leader crashes. Later, the server that has been down the longest restarts.
    CrashLeader,
    /// A server crashes and restarts immediately.
    Restart,
    /// All servers, or all servers except the leader, crash and restart at the same time.
    PowerCut,
    /// A server is disconnected for a while.
    Disconnect,
    /// The leader is disconnected for a while.
    DisconnectLeader,
    /// The cluster is partitioned into groups for a while.
    Partition,
    /// The leader is isolated in a minority partition for a while.
    LeaderInMinority,
    /// The link between two servers is cut in one direction for a while.
    Cut,
    /// A server restarts right after a [trigger](crate::Trigger), and loses all state that it has
    /// not persisted.
    RestartAfterTrigger,
    /// A server crashes right after it performs a [trigger](crate::Trigger) action, such as voting.
    /// The server restarts later.
    CrashAfterTrigger,
    /// A server is disconnected for a while, right after a `Trigger` action such as voting.
    DisconnectAfterTrigger,
    /// A server restarts right after it saves its state. If one step saves several times, the
    /// restart can fall between two of these saves.
    RestartAfterSave,
}

pub(super) const ALL_FAULTS: [Fault; 13] = [
    Fault::Crash,
    Fault::CrashLeader,
    Fault::Restart,
    Fault::PowerCut,
    Fault::Disconnect,
    Fault::DisconnectLeader,
    Fault::Partition,
    Fault::LeaderInMinority,
    Fault::Cut,
    Fault::RestartAfterTrigger,
    Fault::CrashAfterTrigger,
    Fault::DisconnectAfterTrigger,
    Fault::RestartAfterSave,
];

/// The pattern in which commands are submitted to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Workload {
    /// Single commands are submitted at a steady rate.
    Steady,
    /// Many commands are submitted at once, followed by a pause.
    Bursts,
    /// The leader fails right after it has accepted a command, as in Figure 8 of the Raft paper.
    Figure8,
    /// Commands are submitted to every server while servers fail and recover.
    Churn,
    /// Very few commands are submitted.
    Idle,
    /// Very few commands are submitted, and each new leader fails, so that elections follow each
    /// other.
    Elections,
}

/// The workloads to choose from. A workload that is listed twice is twice as likely. `Figure8` is
/// listed twice because its situation rarely arises by chance.
const WEIGHTED_WORKLOADS: [Workload; 10] = [
    Workload::Steady,
    Workload::Steady,
    Workload::Bursts,
    Workload::Figure8,
    Workload::Figure8,
    Workload::Churn,
    Workload::Churn,
    Workload::Idle,
    Workload::Elections,
    Workload::Elections,
];

/// The workload and the fault settings that were chosen for one scenario.
#[derive(Clone, Debug)]
pub(super) struct FaultMix {
    pub(super) workload: Workload,
    /// The kinds of faults that occur in the scenario.
    pub(super) faults: Vec<Fault>,
    /// Mean time between two faults of any kind, in milliseconds.
    pub(super) gap_ms: u32,
    /// Maximum time until a fault is repaired, in milliseconds.
    pub(super) max_repair_ms: u32,
}

/// Probability in percent that a given kind of fault is enabled in a scenario.
const FAULT_PERCENT: u32 = 30;

impl FaultMix {
    pub(super) fn draw(rng: &mut ScenarioRng, servers: usize) -> Self {
        let workload = rng.choose(&WEIGHTED_WORKLOADS);
        let faults = ALL_FAULTS.into_iter().filter(|_| rng.chance(FAULT_PERCENT)).collect();
        let gap_ms = rng.log_uniform(80, 700);
        // Limit the repair time, because with slower repairs hardly any server would be running.
        let limit_ms = gap_ms * servers as u32;
        let max_repair_ms = rng.choose(&[100, 500, 2000]).min(limit_ms);
        Self { workload, faults, gap_ms, max_repair_ms }
    }
}

/// Chooses the time in milliseconds that state machines take to apply a command. The time is
/// usually 0, but can exceed a follower's election timeout.
pub(super) fn random_apply_ms(rng: &mut ScenarioRng) -> u32 {
    if rng.chance(15) { rng.log_uniform(10, 1500) } else { 0 }
}

/// The network latencies to choose from, in milliseconds. The largest latency is almost high enough
/// to make elections time out.
const LATENCIES_MS: [u32; 6] = [0, 1, 3, 10, 25, 50];

/// Generates random network conditions. With a probability of `percent` percent, the network has
/// latency but no other faults.
pub(super) fn mostly_reliable_network(rng: &mut ScenarioRng, percent: u32) -> Network {
    let unreliable = random_network(rng);
    let reliable = Network { latency_ms: unreliable.latency_ms, ..Network::default() };
    if rng.chance(percent) { reliable } else { unreliable }
}

pub(super) fn random_network(rng: &mut ScenarioRng) -> Network {
    let mut random_or_zero = |percent, min, max| {
        if rng.chance(percent) { rng.log_uniform(min, max) } else { 0 }
    };
    Network {
        delay_ms: random_or_zero(40, 5, 60),
        loss: random_or_zero(35, 1, 30),
        reply_loss: random_or_zero(30, 1, 30),
        late: random_or_zero(20, 5, 66),
        hangs: random_or_zero(30, 1, 1) > 0,
        latency_ms: rng.choose(&LATENCIES_MS),
        duplicate: 0,
    }
}
