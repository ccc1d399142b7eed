//! A scenario, played to a cluster: what `grader explore` runs, each time in a process of its own.
//!
//! First the *safety phase*: servers crash and links break as the scenario says, any number at a
//! time. Nothing need be committed then, but nothing wrong may be done either: whoever watches the
//! cluster ends the run at the first violation. Then the network heals, and the cluster must make
//! progress: commit a fresh command within [`RECOVERY`]. If a minority of the servers is away at
//! that time, the others must do so without it, and then all of them. A failure to do so is of the
//! kind [`FailureKind::Liveness`]. In the end all servers are killed, and their threads must end.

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

use self::commands::Commands;
use crate::cluster::Rafts;
use crate::killed::all_ended;
use crate::name_servers;
use crate::{Cluster, Demands, Setup};

/// How a Raft is explored.
pub const EXPLORER: Explorer = Explorer {
    needs: Server::KIND,
    recovery_s: (RECOVERY.as_secs() + HANGING.as_secs()) as f64,
    play: explore,
};

/// The test of `raft-plus` that plays drawn scenarios.
pub(crate) const DRAWN: Test = Test {
    course_name: "TestDrawnScenariosPlus",
    run: |ctx| drawn::play(ctx, EXPLORER, options(), 20),
    ..drawn::TEST
};

/// The test of `snapshots` that plays drawn scenarios.
pub(crate) const DRAWN_WITH_SNAPSHOTS: Test = Test {
    course_name: "TestDrawnScenariosSnapshots",
    run: |ctx| drawn::play(ctx, EXPLORER, Options { snapshots: true, ..options() }, 30),
    ..drawn::TEST
};

/// Three servers show most bugs, and cost least. One or two take paths of their own.
fn options() -> Options {
    Options {
        servers: [&[1, 2][..], &[3; 9], &[5; 3]].concat(),
        faults: OptionalFault::ALL.into(),
        ..Options::default()
    }
}

/// Within this time after the network has healed, and again after every server is back, those that
/// can talk must commit a fresh command.
///
/// A course grants 5 s for a new leader and 2 s for a command on a network without faults; an
/// election or two may be under way when the healing begins. The reference needs less than half of
/// it.
pub const RECOVERY: Duration = Duration::from_secs(10);

/// This much longer where calls may hang: one that hangs when everything heals may hang on for 7 s,
/// and a server that waits for it is slow and not wrong.
pub const HANGING: Duration = Duration::from_secs(7);

/// Plays `scenario` to a fresh cluster. The network of `ctx` must have its [`labkit::knobs`].
///
/// # Errors
/// When the cluster makes no progress after everything has healed.
pub fn explore(ctx: &Context, scenario: &Scenario) -> Result {
    let compaction = |server| {
        scenario.snapshot_interval(server).map(|every| Compaction { every, repeats: false })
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
    let pace = Duration::from_millis(scenario.apply_ms.into());
    let mut player = Player::new(&cluster, Commands { cluster: &cluster, pace, last: 0 });
    player.workload.rejoined();
    player.play(scenario)?;
    let hanging = if scenario.network.hangs { HANGING } else { Duration::ZERO };
    let deadline = RECOVERY + hanging + scenario.catch_up_time();
    let committed = cluster.applied().commands().len();
    player.record_event(&format!("the network heals; committed so far: {committed}"));
    player.heal_network();
    if !std::mem::take(&mut player.workload.pace).is_zero() {
        cluster.slow_down(Duration::ZERO);
    }
    let majority = cluster.connected();
    if majority.len() < cluster.size() && 2 * majority.len() > cluster.size() {
        ctx.at("While a minority is away");
        let command = last_command(&mut player, &majority);
        let agreed = cluster.agree_within(command, majority.len(), deadline);
        agreed.map_err(|failure| no_progress("while a minority is away", failure))?;
    }
    ctx.at("After everything has healed");
    player.heal_all()?;
    let command = last_command(&mut player, &cluster.connected());
    let agreed = cluster.agree_within(command, cluster.size(), deadline);
    agreed.map_err(|failure| no_progress("after everything has healed", failure))?;
    ctx.add_coverage(cluster.situations());
    let threads = cluster.threads();
    cluster.stop();
    threads.map_or(Ok(()), |threads| all_ended(&cluster, &threads))
}

/// A fresh command that these servers must commit.
fn last_command(player: &mut Player<'_, Rafts, Commands<'_>>, servers: &[ServerId]) -> Command {
    let command = player.workload.fresh();
    let is_all = servers.len() == player.workload.cluster.size();
    let who = if is_all { "all servers".to_owned() } else { name_servers(servers) };
    player.record_event(&format!("{who} are to agree on command {command}"));
    command
}

fn no_progress(when: &str, failure: Failure) -> Failure {
    let message = format!("no progress {when}: {}", failure.message);
    Failure { kind: FailureKind::Liveness, message, ..failure }
}
