//! Runs a scenario on a Raft cluster. `grader explore` runs each scenario in a separate process.
//!
//! A run starts with the *safety phase*, in which servers crash and links break as the scenario
//! specifies. Any number of them can fail at the same time. The cluster does not have to commit
//! anything in this phase, but the first safety violation ends the run.
//!
//! Then the network heals, and the cluster must commit a new command within [`RECOVERY`]. Scenarios
//! with hanging RPCs or many commands get extra time. If a minority of the servers is still down or
//! disconnected, the majority must first commit a command without them. After that, all servers
//! must commit another command. A missed deadline is a failure of the kind
//! [`FailureKind::Liveness`].
//!
//! Finally, all servers are killed. If they run in separate processes, the run also checks that
//! their threads exit.

mod commands;

use labapi::Contract;
use labkit::drawn::{self, OptionalFault, Options};
use labkit::player::{Player, Workload};
use labkit::{Context, Explorer, Failure, FailureKind, Result, Test};
use labrt::time::Duration;
use raft_api::compacting::Compaction;
use raft_api::object::Server;
use raft_api::{Command, ServerId};
use scenario::Scenario;

use self::commands::CommandWorkload;
use crate::cluster::Rafts;
use crate::killed::all_ended;
use crate::name_servers;
use crate::{Cluster, Demands, Setup};

/// The `Explorer` that runs scenarios on a Raft cluster for `grader explore`.
pub const EXPLORER: Explorer = Explorer {
    needs: Server::KIND,
    recovery_s: (RECOVERY.as_secs() + HANGING.as_secs()) as f64,
    play: explore,
};

/// The test in the `raft-plus` suite that runs randomly generated scenarios.
pub(crate) const RANDOM_SCENARIOS: Test = Test {
    course_name: "TestDrawnScenariosPlus",
    run: |ctx| drawn::play(ctx, EXPLORER, scenario_options(), 36),
    time_limit_s: 2250.0,
    ..drawn::TEST
};

/// The test in the `snapshots` suite that runs randomly generated scenarios.
pub(crate) const RANDOM_SNAPSHOT_SCENARIOS: Test = Test {
    course_name: "TestDrawnScenariosSnapshots",
    run: |ctx| drawn::play(ctx, EXPLORER, Options { snapshots: true, ..scenario_options() }, 45),
    time_limit_s: 2250.0,
    ..drawn::TEST
};

/// Returns the options for generating random scenarios.
///
/// Most clusters have three servers, because that size is cheap and reveals most bugs. Clusters of
/// one or two servers are included because they take special code paths.
fn scenario_options() -> Options {
    Options {
        servers: [&[1, 2][..], &[3; 9], &[5; 3]].concat(),
        faults: OptionalFault::ALL.into(),
        ..Options::default()
    }
}

/// Time within which the connected servers must commit a new command. The limit applies after the
/// network has healed, and again after all servers have rejoined.
///
/// On a network without faults, a course allows 5 s to elect a leader and 2 s to commit a command.
/// This limit is longer, because one or two elections may be in progress when the network heals.
/// The reference solution needs less than half of this time.
pub const RECOVERY: Duration = Duration::from_secs(10);

/// Extra recovery time for scenarios in which RPCs can hang.
///
/// An RPC that is hanging when the network heals may hang for another 7 s. A server that waits for
/// that RPC is slow, but not incorrect.
pub const HANGING: Duration = Duration::from_secs(7);

/// Runs `scenario` on a new cluster. The network of `ctx` must be configured with the scenario's
/// [`labkit::knobs`].
///
/// # Errors
/// Returns a failure if, for example, the cluster makes no progress after the network has healed.
pub fn explore(ctx: &Context, scenario: &Scenario) -> Result {
    let compaction = |server| {
        scenario
            .snapshot_interval(server)
            .map(|interval| Compaction { every: interval, repeats: false })
    };
    let setup = Setup {
        servers: scenario.servers,
        unreliable: scenario.network.is_unreliable(),
        long_delays: scenario.network.hangs,
        demands: Demands::NONE,
        situations: true,
        compaction: compaction(0),
    };
    let compactions = (0..scenario.servers).map(compaction).collect();
    let cluster = Cluster::with_compactions(ctx, setup, compactions)?;
    cluster.long_reordering(scenario.network.late > 0);
    ctx.at("Safety phase");
    let apply_delay = Duration::from_millis(scenario.apply_ms.into());
    let mut player =
        Player::new(&cluster, CommandWorkload { cluster: &cluster, apply_delay, last_command: 0 });
    player.workload.rejoined();
    player.play(scenario)?;
    let extra_time = if scenario.network.hangs { HANGING } else { Duration::ZERO };
    let deadline = RECOVERY + extra_time + scenario.catch_up_time();
    let committed = cluster.applied().commands().len();
    player.record_event(&format!("the network heals. Commands committed so far: {committed}"));
    player.heal_network();
    if !std::mem::take(&mut player.workload.apply_delay).is_zero() {
        cluster.slow_down(Duration::ZERO);
    }
    let majority = cluster.connected();
    if majority.len() < cluster.size() && 2 * majority.len() > cluster.size() {
        ctx.at("Commit a command while a minority of the servers is down or disconnected");
        let command = announce_recovery_command(&mut player, &majority);
        let agreement = cluster.agree_within(command, majority.len(), deadline);
        agreement.map_err(|failure| {
            liveness_failure("while a minority of the servers is down or disconnected", failure)
        })?;
    }
    ctx.at("Commit a command after all servers are running and connected again");
    player.heal_all()?;
    let command = announce_recovery_command(&mut player, &cluster.connected());
    let agreement = cluster.agree_within(command, cluster.size(), deadline);
    agreement.map_err(|failure| {
        liveness_failure("after all servers are running and connected again", failure)
    })?;
    ctx.add_coverage(cluster.situations());
    let threads = cluster.threads();
    cluster.stop();
    threads.map_or(Ok(()), |threads| all_ended(&cluster, &threads))
}

/// Returns a new command that `servers` must commit, and records this requirement in the run's
/// history.
fn announce_recovery_command(
    player: &mut Player<'_, Rafts, CommandWorkload<'_>>,
    servers: &[ServerId],
) -> Command {
    let command = player.workload.next_command();
    let is_all = servers.len() == player.workload.cluster.size();
    let server_names = if is_all { "all servers".to_owned() } else { name_servers(servers) };
    player.record_event(&format!("{server_names} must now commit command {command}"));
    command
}

fn liveness_failure(phase: &str, failure: Failure) -> Failure {
    let message = format!("no progress {phase}: {}", failure.message);
    Failure { kind: FailureKind::Liveness, message, ..failure }
}
