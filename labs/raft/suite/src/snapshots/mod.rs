//! Log compaction (§7). Each state machine takes a snapshot after every few commands, and each
//! snapshot that it gets is checked against what was applied.
//!
//! | module | what |
//! | --- | --- |
//! | `late` | snapshots and their replies arrive late, or meet a log that conflicts |
//! | `big` | snapshots of tens of kilobytes, whose transfer is disturbed |

mod big;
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

use crate::agree::random_command;
use crate::limits::STORED_BYTES;
use crate::steering::wait_until;
use crate::{Cluster, Demands, Setup, election_time, on_cluster};

/// Commands between two snapshots.
const EVERY: usize = 10;

/// The suite.
pub const SUITE: Suite = Suite {
    id: "snapshots",
    title: "Log compaction and InstallSnapshot",
    course: "the toolkit",
    budget_s: 900.0,
    needs: Some(Compacting::KIND),
    knobs: Knobs { latency: Duration::from_millis(2), ..Knobs::comp385() },
    tests: &[
        Test {
            id: "log-stays-bounded",
            course_name: "TestLogStaysBoundedSnapshots",
            description: "What a server saves does not grow with the number of commands",
            steps: &["1. Agree on ten long commands", "2. Look at what each server has saved"],
            run: |ctx| on_cluster(ctx, setup(3, EVERY), log_stays_bounded),
            ..Test::DEFAULT
        },
        Test {
            id: "follower-catches-up",
            course_name: "TestFollowerCatchesUpSnapshots",
            description: "A server that was cut off goes on from the leader's snapshot",
            steps: ABSENCE_STEPS,
            run: |ctx| on_cluster(ctx, setup(3, EVERY), |it| absences(it, Absence::Disconnected)),
            ..Test::DEFAULT
        },
        Test {
            id: "crashes",
            course_name: "TestCrashesSnapshots",
            description: "A server that was down restores its own snapshot, and gets a later one",
            steps: ABSENCE_STEPS,
            run: |ctx| on_cluster(ctx, setup(3, EVERY), |it| absences(it, Absence::Crashed)),
            ..Test::DEFAULT
        },
        Test {
            id: "partitions",
            course_name: "TestPartitionsSnapshots",
            description: "Snapshots replace what leaders of minorities have appended",
            steps: PARTITION_STEPS,
            run: |ctx| on_cluster(ctx, setup(5, 4), partitions),
            ..Test::DEFAULT
        },
        Test {
            id: "unreliable",
            course_name: "TestUnreliableSnapshots",
            description: "Snapshots are lost and delayed, while servers crash and are cut off",
            steps: PARTITION_STEPS,
            run: |ctx| on_cluster(ctx, setup(5, 4).unreliable(), unreliable),
            ..Test::DEFAULT
        },
        Test {
            id: "saved-together",
            course_name: "TestSavedTogetherSnapshots",
            description: "A server that crashes between two saves has a log that fits its snapshot",
            steps: &[
                "1. Crash a follower, and let the other two take a snapshot",
                "2. Let a server take or install a snapshot, and crash it after one of its saves",
                "3. Restart it, and agree on three servers",
            ],
            run: |ctx| on_cluster(ctx, setup(3, 2), saved_together),
            ..Test::DEFAULT
        },
        Test {
            id: "old-and-repeated",
            course_name: "TestOldAndRepeatedSnapshots",
            description: "Snapshots that are old or come twice change nothing",
            steps: &[
                "1. Let a follower catch up by a snapshot",
                "2. Agree on more commands, while each InstallSnapshot arrives again and again",
                "3. Restart the follower, and agree on three servers",
            ],
            run: old_and_repeated,
            ..Test::DEFAULT
        },
        Test {
            id: "restart-all",
            course_name: "TestRestartAllSnapshots",
            description: "All servers restart from their snapshots at once",
            steps: &["1. Agree on some commands", "2. Crash all servers, restart them, and agree"],
            run: |ctx| on_cluster(ctx, setup(3, EVERY), restart_all),
            ..Test::DEFAULT
        },
        late::LATE_SNAPSHOTS,
        late::CONFLICTING_LOGS,
        late::OLD_TERMS,
        late::LATE_REPLIES,
        big::BIG_SNAPSHOTS,
        crate::explore::DRAWN_WITH_SNAPSHOTS,
    ],
    ..crate::DEFAULT
};

/// A test that is worth no points unless a course gives it some, so that a suite's total stays.
const UNWEIGHTED: Test = Test { points: 0, ..Test::DEFAULT };

const fn setup(servers: usize, every: usize) -> Setup {
    Setup {
        long_delays: false,
        demands: Demands::NONE,
        compaction: Some(Compaction { every: every as u64, repeats: false }),
        ..Setup::comp385(servers)
    }
}

/// Plays `round` so many times, with its number from 1.
fn rounds(cluster: &Cluster, count: u32, mut round: impl FnMut(u32) -> Result) -> Result {
    for number in 1..=count {
        cluster.ctx().round(number, count);
        round(number)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

impl Cluster {
    /// Starts about `count` commands at once, and agrees on one more on all connected servers.
    fn advance(&self, count: usize) -> Result {
        self.submit_any(self.one_leader()?, count);
        self.agree_on_any(self.connected().len()).map(drop)
    }

    /// Waits until the state machine of `server` has reached `index`. Returns whether it did within
    /// `timeout`.
    fn reaches(&self, server: ServerId, index: LogIndex, timeout: Duration) -> bool {
        wait_until(timeout, || self.applied().progress()[server] >= index)
    }

    /// The first InstallSnapshot requests that have left since the last call.
    fn take_sent_snapshots(&self) -> Vec<Sent> {
        std::mem::take(&mut *self.lab().observers.snapshots.lock())
    }
}

/// The first index after `index` at which state machines take a snapshot.
fn next_snapshot(index: LogIndex) -> LogIndex {
    (index + 1).next_multiple_of(EVERY as LogIndex)
}

fn log_stays_bounded(cluster: &Cluster) -> Result {
    const LENGTH: usize = 500;
    rounds(cluster, 15, |round| {
        cluster.step(1);
        let leader = cluster.one_leader()?;
        for number in 0..EVERY {
            let text = format!("{:x<LENGTH$}", format!("{round}.{number}"));
            cluster.submit(leader, &Command::from(text.as_str()));
        }
        let index = cluster.agree_on_any(3)?;

        cluster.step(2);
        cluster.servers().try_for_each(|server| {
            let (bytes, most) = (cluster.stored_bytes(server), STORED_BYTES.count());
            expect::check(bytes as u64 <= most, || {
                format!(
                    "server {server} does not discard its log: it has saved {bytes} bytes at index \
                     {index}, more than {most}, with a snapshot every {EVERY} commands (§7)"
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
    "1. Take a follower away, or the leader with commands that nobody else has",
    "2. Agree on enough commands for two snapshots",
    "3. Bring the server back, and agree on three",
    "4. Disconnect another server, and agree on the two that are left",
];

fn absences(cluster: &Cluster, absence: Absence) -> Result {
    rounds(cluster, 4, |round| {
        cluster.step(1);
        cluster.advance(EVERY)?;
        let away = cluster.after(cluster.one_leader()?, round as usize % 2);
        cluster.disconnect(away);
        // A leader's log then goes beyond the snapshot that it will get.
        cluster.submit_any(away, 4 * EVERY);
        if absence == Absence::Crashed {
            cluster.crash(away);
        }

        cluster.step(2);
        cluster.advance(labrt::rand::rng().random_range(2 * EVERY..3 * EVERY))?;

        cluster.step(3);
        if absence == Absence::Crashed {
            cluster.start(away)?;
        }
        cluster.connect(away);
        cluster.agree_on_any(3)?;

        cluster.step(4);
        let other = cluster.after(away, labrt::rand::rng().random_range(1..3));
        cluster.disconnect(other);
        cluster.agree_on_any(2)?;
        cluster.connect(other);
        Ok(())
    })
}

const PARTITION_STEPS: &[&str] = &[
    "1. Partition the servers at random, and start commands on all of them",
    "2. Heal everything, and agree on five servers",
];

fn partitions(cluster: &Cluster) -> Result {
    churn(cluster, |_| Ok(()))
}

fn unreliable(cluster: &Cluster) -> Result {
    churn(cluster, |round| {
        cluster.long_reordering(round % 4 == 0);
        cluster.restart(cluster.random_server())
    })
}

/// Partitions the cluster again and again, after a further `fault` each time.
fn churn(cluster: &Cluster, fault: impl Fn(u32) -> Result) -> Result {
    let mut rng = labrt::rand::rng();
    rounds(cluster, 12, |round| {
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

fn saved_together(cluster: &Cluster) -> Result {
    rounds(cluster, 8, |round| {
        let (installs, nth) = (round % 2 == 0, round.div_ceil(2));
        cluster.step(1);
        let behind = cluster.after(cluster.one_leader()?, 1);
        cluster.crash(behind);
        cluster.advance(3)?;

        cluster.step(2);
        let leader = cluster.one_leader()?;
        let victim = if installs { behind } else { cluster.third(leader, behind) };
        cluster.start(behind)?;
        cluster.crash_after_save(&[victim], nth, election_time(), || {
            if installs { cluster.connect(behind) } else { cluster.submit_any(leader, 2) }
        });

        cluster.step(3);
        cluster.restart_and_ask(victim)?;
        cluster.connect(behind);
        cluster.agree_on_any(3).map(drop)
    })
}

fn old_and_repeated(ctx: &Context) -> Result {
    let compaction = Some(Compaction { every: EVERY as u64, repeats: true });
    on_cluster(ctx, Setup { compaction, ..setup(3, EVERY) }, |cluster| {
        rounds(cluster, 2, |_| {
            cluster.step(1);
            let behind = cluster.after(cluster.one_leader()?, 1);
            cluster.crash(behind);
            cluster.advance(2 * EVERY)?;
            cluster.restart(behind)?;
            cluster.agree_on_any(3)?;

            cluster.step(2);
            let snapshots = cluster.take_sent_snapshots();
            // First with entries after the snapshot, and then with a later snapshot.
            for count in [1, 2, EVERY] {
                cluster.advance(count)?;
                for sent in &snapshots {
                    cluster.repeat(sent.clone());
                }
            }
            cluster.advance(1)?;

            cluster.step(3);
            cluster.restart(behind)?;
            cluster.agree_on_any(3).map(drop)
        })
    })
}

fn restart_all(cluster: &Cluster) -> Result {
    rounds(cluster, 6, |_| {
        cluster.step(1);
        cluster.advance(labrt::rand::rng().random_range(EVERY / 2..2 * EVERY))?;

        cluster.step(2);
        cluster.servers().for_each(|server| cluster.crash(server));
        cluster.servers().try_for_each(|server| cluster.restart(server))?;
        cluster.agree_on_any(3).map(drop)
    })
}
