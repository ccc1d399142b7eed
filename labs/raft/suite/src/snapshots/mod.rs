//! Tests log compaction (§7 of the Raft paper). Each state machine takes a snapshot every few
//! commands. Each snapshot that a state machine receives is checked against the applied commands.
//!
//! | module | tests |
//! | --- | --- |
//! | `late` | snapshots and their replies arrive late, or a snapshot conflicts with the log |
//! | `big` | the transfer of a snapshot of tens of kilobytes is interrupted |
//! | `lag` | no test; lets a follower fall behind until it really gets a snapshot |

mod big;
mod lag;
mod late;

use labapi::Contract;
use labkit::cluster::Sent;
use labkit::{Context, Result, Suite, Test, expect};
use labrpc::Knobs;
use labrt::thread;
use labrt::time::Duration;
use raft_api::compacting::{Compacting, Compaction};
use raft_api::{Command, LogIndex, ServerId};
use rand::RngExt;
use rand::seq::SliceRandom;

use self::lag::SnapshotLag;
use crate::agree::random_command;
use crate::limits::STORED_BYTES;
use crate::steering::wait_until;
use crate::{Cluster, Demands, Setup, election_time, kept_votes, on_cluster};

/// Default number of commands between two snapshots.
const SNAPSHOT_INTERVAL: usize = 10;

/// The `snapshots` suite, which tests log compaction and InstallSnapshot.
pub const SUITE: Suite = Suite {
    id: "snapshots",
    title: "Log compaction and InstallSnapshot",
    course: "the toolkit",
    budget_s: 1100.0,
    deducts_for_violations: true,
    needs: Some(Compacting::KIND),
    knobs: Knobs { latency: Duration::from_millis(2), ..Knobs::comp385() },
    tests: &[
        Test {
            id: "log-stays-bounded",
            course_name: "TestLogStaysBoundedSnapshots",
            description: "The size of a server's saved state does not grow with the number of \
                          commands",
            steps: &[
                "1. Commit ten long commands",
                "2. Check the size of each server's saved state",
            ],
            run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), log_stays_bounded),
            ..Test::DEFAULT
        },
        Test {
            id: "follower-catches-up",
            course_name: "TestFollowerCatchesUpSnapshots",
            description: "A server that was disconnected catches up from the leader's snapshot",
            steps: ABSENCE_STEPS,
            run: |ctx| {
                on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), |cluster| {
                    catch_up_after_absence(cluster, Absence::Disconnected)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "crashes",
            course_name: "TestCrashesSnapshots",
            description: "A server that crashed restores its own snapshot, and then receives a \
                          newer snapshot from the leader",
            steps: ABSENCE_STEPS,
            run: |ctx| {
                on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), |cluster| {
                    catch_up_after_absence(cluster, Absence::Crashed)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "partitions",
            course_name: "TestPartitionsSnapshots",
            description: "Snapshots replace the uncommitted entries that a leader appended while \
                          it was in a minority partition",
            steps: PARTITION_STEPS,
            run: |ctx| on_cluster(ctx, snapshot_setup(5, 4), partitions),
            ..Test::DEFAULT
        },
        Test {
            id: "unreliable",
            course_name: "TestUnreliableSnapshots",
            description: "The cluster recovers after snapshots are lost or delayed, and servers \
                          crash or are partitioned",
            steps: PARTITION_STEPS,
            run: |ctx| on_cluster(ctx, snapshot_setup(5, 4).unreliable(), partitions_with_restarts),
            ..Test::DEFAULT
        },
        Test {
            id: "saved-together",
            course_name: "TestSavedTogetherSnapshots",
            description: "If a server crashes between two saves to its storage, its saved log is \
                          still consistent with its saved snapshot",
            steps: &[
                "1. Crash a follower, and let the other two servers take a snapshot",
                "2. Let a server take or install a snapshot, and crash the server right after a \
                 save to its storage",
                "3. Restart the crashed server, and commit a command on all three servers",
            ],
            run: |ctx| on_cluster(ctx, snapshot_setup(3, 2), crash_between_saves),
            ..Test::DEFAULT
        },
        Test {
            id: "old-and-repeated",
            course_name: "TestOldAndRepeatedSnapshots",
            description: "An old or duplicate snapshot does not change a server's state",
            steps: &[
                "1. Let a follower catch up from the leader's snapshot",
                "2. Commit more commands, and deliver each old InstallSnapshot request again \
                 several times",
                "3. Restart the follower, and commit a command on all three servers",
            ],
            run: old_and_repeated_snapshots,
            ..Test::DEFAULT
        },
        Test {
            id: "restart-all",
            course_name: "TestRestartAllSnapshots",
            description: "All servers crash at the same time, and restart from their snapshots",
            steps: &[
                "1. Commit several commands",
                "2. Crash all servers, restart them, and commit a command",
            ],
            run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), restart_all),
            ..Test::DEFAULT
        },
        late::LATE_SNAPSHOTS,
        late::CONFLICTING_LOGS,
        late::OLD_TERMS,
        late::LATE_REPLIES,
        big::BIG_SNAPSHOTS,
        Test {
            course_name: "TestKeptVotesSnapshots",
            description: "A server keeps its vote when it takes or installs a snapshot",
            run: |ctx| {
                let setup = snapshot_setup(3, kept_votes::MISSED_COMMANDS - 1);
                on_cluster(ctx, setup, kept_votes::kept_votes)
            },
            ..kept_votes::TEST
        },
        crate::explore::RANDOM_SNAPSHOT_SCENARIOS,
    ],
    ..crate::DEFAULT
};

/// Default settings for a test that is worth no points unless a course assigns some. Adding such a
/// test does not change the suite's total.
const UNWEIGHTED_TEST: Test = Test { points: 0, ..Test::DEFAULT };

const fn snapshot_setup(servers: usize, interval: usize) -> Setup {
    Setup {
        long_delays: false,
        demands: Demands::NONE,
        compaction: Some(Compaction { every: interval as u64, repeats: false }),
        ..Setup::comp385(servers)
    }
}

/// Calls `round` `count` times, with the round numbers from 1 to `count`. Stops at the first
/// failure.
fn run_rounds(cluster: &Cluster, count: u32, mut round: impl FnMut(u32) -> Result) -> Result {
    for number in 1..=count {
        cluster.ctx().round(number, count);
        round(number)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Submits `count` commands to the leader without waiting. Then waits until all connected
/// servers agree on one more command.
fn advance_log(cluster: &Cluster, count: usize) -> Result {
    cluster.submit_any(cluster.one_leader()?, count);
    cluster.agree_on_any(cluster.connected().len()).map(drop)
}

/// Crashes a follower, commits commands without it, and then lets the follower catch up. The
/// follower misses enough commands for two snapshots, plus `extra_lag` commands. Returns the ID
/// of the follower.
fn let_follower_catch_up(cluster: &Cluster, extra_lag: usize) -> Result<ServerId> {
    let follower = cluster.after(cluster.one_leader()?, 1);
    cluster.crash(follower);
    advance_log(cluster, 2 * SNAPSHOT_INTERVAL + extra_lag)?;
    cluster.restart(follower)?;
    cluster.agree_on_any(3).map(|_| follower)
}

/// Waits until the state machine of `server` has reached `index`. Returns `false` if `timeout`
/// expires first.
fn wait_until_applied(
    cluster: &Cluster,
    server: ServerId,
    index: LogIndex,
    timeout: Duration,
) -> bool {
    wait_until(timeout, || cluster.applied().progress()[server] >= index)
}

/// Removes and returns the InstallSnapshot requests that were sent since the last call. If
/// there were many requests, only the earliest are recorded.
fn take_sent_snapshots(cluster: &Cluster) -> Vec<Sent> {
    std::mem::take(&mut *cluster.lab().observers.snapshot_requests.lock())
}

/// Returns the first index after `index` at which the state machines take a snapshot.
fn next_snapshot_index(index: LogIndex) -> LogIndex {
    (index + 1).next_multiple_of(SNAPSHOT_INTERVAL as LogIndex)
}

fn log_stays_bounded(cluster: &Cluster) -> Result {
    const LENGTH: usize = 500;
    run_rounds(cluster, 15, |round| {
        cluster.step(1);
        let leader = cluster.one_leader()?;
        for number in 0..SNAPSHOT_INTERVAL {
            let text = format!("{:x<LENGTH$}", format!("{round}.{number}"));
            cluster.submit(leader, &Command::from(text.as_str()));
        }
        let index = cluster.agree_on_any(3)?;

        cluster.step(2);
        cluster.servers().try_for_each(|server| {
            let (bytes, max_bytes) = (cluster.stored_bytes(server), STORED_BYTES.count());
            cluster.ctx().record_measurement("persisted bytes", bytes as f64, max_bytes as f64);
            expect::check(bytes as u64 <= max_bytes, || {
                format!(
                    "server {server} does not discard old log entries. At index {index}, its saved \
                     state has {bytes} bytes, but the limit is {max_bytes} bytes. The test takes a \
                     snapshot every {SNAPSHOT_INTERVAL} commands. Discard the entries that each \
                     snapshot covers (§7)"
                )
            })
        })
    })
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Absence {
    Disconnected,
    Crashed,
}

const ABSENCE_STEPS: &[&str] = &[
    "1. Disconnect or crash one server. If this server is the leader, give it commands that no \
     other server receives",
    "2. Commit enough commands for two snapshots",
    "3. Reconnect the missing server (restart it if it crashed), and commit a command on all three \
     servers",
    "4. Disconnect a different server, and commit a command on the two remaining servers",
];

fn catch_up_after_absence(cluster: &Cluster, absence: Absence) -> Result {
    let mut lag = SnapshotLag::new(cluster);
    run_rounds(cluster, 4, |round| {
        lag.until_sent(|extra_lag| {
            cluster.step(1);
            advance_log(cluster, SNAPSHOT_INTERVAL)?;
            let absent_server = cluster.after(cluster.one_leader()?, round as usize % 2);
            cluster.disconnect(absent_server);
            // If the absent server was the leader, it accepts these commands. Its log then extends
            // past the snapshot that it receives later.
            cluster.submit_any(absent_server, 4 * SNAPSHOT_INTERVAL + extra_lag);
            if absence == Absence::Crashed {
                cluster.crash(absent_server);
            }

            cluster.step(2);
            let missed_count =
                labrt::rand::rng().random_range(2 * SNAPSHOT_INTERVAL..3 * SNAPSHOT_INTERVAL);
            advance_log(cluster, missed_count + extra_lag)?;

            cluster.step(3);
            if absence == Absence::Crashed {
                cluster.start(absent_server)?;
            }
            cluster.connect(absent_server);
            cluster.agree_on_any(3)?;

            cluster.step(4);
            let other = cluster.after(absent_server, labrt::rand::rng().random_range(1..3));
            cluster.disconnect(other);
            cluster.agree_on_any(2)?;
            cluster.connect(other);
            Ok(())
        })
    })
}

const PARTITION_STEPS: &[&str] = &[
    "1. Partition the servers at random, and submit commands to every server",
    "2. Heal the network, and commit a command on all five servers",
];

fn partitions(cluster: &Cluster) -> Result {
    partition_repeatedly(cluster, |_| Ok(()))
}

fn partitions_with_restarts(cluster: &Cluster) -> Result {
    partition_repeatedly(cluster, |round| {
        cluster.long_reordering(round % 4 == 0);
        cluster.restart(cluster.random_server())
    })
}

/// Partitions the cluster at random in each of several rounds, and finally checks that the healed
/// cluster agrees. `fault` injects an additional fault at the start of each round.
fn partition_repeatedly(cluster: &Cluster, fault: impl Fn(u32) -> Result) -> Result {
    let mut rng = labrt::rand::rng();
    run_rounds(cluster, 12, |round| {
        cluster.step(1);
        fault(round)?;
        let mut servers: Vec<ServerId> = cluster.servers().collect();
        servers.shuffle(&mut rng);
        cluster.partition(&[servers[..rng.random_range(1..3)].to_vec()]);
        for _ in 0..3 {
            cluster.servers().for_each(|server| cluster.submit_any(server, rng.random_range(1..4)));
            thread::sleep(election_time().mul_f64(rng.random_range(0.1..0.8)));
        }
        Ok(())
    })?;
    cluster.step(2);
    cluster.heal_links();
    cluster.long_reordering(false);
    cluster.reliable(true);
    cluster.agree_within(random_command(), 5, 20 * election_time()).map(drop)
}

fn crash_between_saves(cluster: &Cluster) -> Result {
    let mut lag = SnapshotLag::new(cluster);
    run_rounds(cluster, 8, |round| {
        lag.until_sent(|extra_lag| {
            let is_install = round % 2 == 0;
            let nth = round.div_ceil(2);
            cluster.step(1);
            let lagging = cluster.after(cluster.one_leader()?, 1);
            cluster.crash(lagging);
            advance_log(cluster, 3 + extra_lag)?;

            cluster.step(2);
            let leader = cluster.one_leader()?;
            let victim = if is_install { lagging } else { cluster.third_server(leader, lagging) };
            cluster.start(lagging)?;
            cluster.crash_after_save(&[victim], nth, election_time(), || {
                if is_install { cluster.connect(lagging) } else { cluster.submit_any(leader, 2) }
            });

            cluster.step(3);
            cluster.restart_and_check_term(victim)?;
            cluster.connect(lagging);
            cluster.agree_on_any(3).map(drop)
        })
    })
}

fn old_and_repeated_snapshots(ctx: &Context) -> Result {
    let compaction = Some(Compaction { every: SNAPSHOT_INTERVAL as u64, repeats: true });
    on_cluster(ctx, Setup { compaction, ..snapshot_setup(3, SNAPSHOT_INTERVAL) }, |cluster| {
        let mut lag = SnapshotLag::new(cluster);
        run_rounds(cluster, 2, |_| {
            cluster.step(1);
            let lagging = lag.until_sent(|extra_lag| let_follower_catch_up(cluster, extra_lag))?;

            cluster.step(2);
            let snapshots = take_sent_snapshots(cluster);
            // Deliver the old snapshots to the follower again. At first, the follower's log has
            // entries after these snapshots. In the last iteration, the follower has a newer
            // snapshot.
            for count in [1, 2, SNAPSHOT_INTERVAL] {
                advance_log(cluster, count)?;
                for request in &snapshots {
                    cluster.repeat(request.clone());
                }
            }
            advance_log(cluster, 1)?;

            cluster.step(3);
            cluster.restart(lagging)?;
            cluster.agree_on_any(3).map(drop)
        })
    })
}

fn restart_all(cluster: &Cluster) -> Result {
    run_rounds(cluster, 6, |_| {
        cluster.step(1);
        advance_log(
            cluster,
            labrt::rand::rng().random_range(SNAPSHOT_INTERVAL / 2..2 * SNAPSHOT_INTERVAL),
        )?;

        cluster.step(2);
        cluster.servers().for_each(|server| cluster.crash(server));
        cluster.servers().try_for_each(|server| cluster.restart(server))?;
        cluster.agree_on_any(3).map(drop)
    })
}
