//! Tests reads that bypass the log. Such reads rely on a lease, or on a round of messages that
//! confirms the leadership.
//!
//! Most of these tests end with the same race. A new leader is elected and completes a write, and
//! at that moment a client reads from the old leader. The tests differ in why the old leader may
//! believe that it still leads.

use kv_api::object::Call;
use labkit::cluster::{Messages, ServerId};
use labkit::{Context, Result, Test};
use labrpc::Knobs;
use labrt::thread;
use labrt::time::{Duration, Instant, MAX_DRIFT_PERCENT};
use protocol::hint::Part;
use rand::RngExt;

use crate::service::{CallBatch, PROGRESS_TIMEOUT, Service, Setup, run_on_service};
use crate::{KNOBS, UNWEIGHTED_TEST};

const SETUP: Setup = Setup { servers: 3, clients: 4, snapshot_every: None };

/// The defaults for tests that need an RPC across a partition to fail quickly. Quick failures let a
/// write at the new leader finish before the old leader's lease expires.
const FAST_FAILURE_TEST: Test = Test {
    knobs: Some(Knobs { unreachable: Duration::from_millis(5), ..KNOBS }),
    ..UNWEIGHTED_TEST
};

/// A time that is long enough for a message to arrive and be handled.
const DELIVERY_TIME: Duration = Duration::from_millis(5);
/// A time that is long enough for a leader to send a heartbeat.
const HEARTBEAT_TIME: Duration = Duration::from_millis(150);
/// A time that is long enough for a follower to start an election.
const ELECTION_TIME: Duration = Duration::from_secs(2);

/// A planned partition of the cluster into a minority with the current leader, and a majority. All
/// clients know that leader.
struct PartitionPlan<'a> {
    service: &'a Service,
    leader: ServerId,
    /// The leader, and as many followers as possible without forming a majority.
    minority: Vec<ServerId>,
    majority: Vec<ServerId>,
    /// The clients on the old leader's side of the partition.
    readers: [ServerId; 2],
    /// The clients on the majority's side of the partition.
    writers: [ServerId; 2],
}

/// Specifies whether a test runs its action before or during the read from the old leader.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ActionTiming {
    BeforeRead,
    DuringRead,
}

impl<'a> PartitionPlan<'a> {
    /// Plans the partition. First makes the leader commit an entry of its term, and lets all
    /// clients and followers learn about that leader and the commit.
    fn prepare(service: &'a Service) -> Result<Self> {
        let cluster = &service.cluster;
        let first_client = cluster.clients().start;
        service.run_calls(first_client, vec![service.append_call("x")])?;
        service.wait_for_calls(
            cluster
                .clients()
                .map(|client| service.start_calls(client, read_calls()))
                .collect::<Vec<_>>(),
        )?;
        thread::sleep(HEARTBEAT_TIME);
        service.check_history()?;
        let leader = service.wait_for_leader()?;
        let mut minority: Vec<_> =
            cluster.servers().map(|distance| cluster.after(leader, distance)).collect();
        let majority = minority.split_off(cluster.size() / 2);
        let (readers, writers) =
            ([first_client, first_client + 1], [first_client + 2, first_client + 3]);
        Ok(Self { service, leader, minority, majority, readers, writers })
    }

    fn partition(&self) {
        let sides = [(&self.minority, self.readers), (&self.majority, self.writers)];
        self.service
            .cluster
            .partition(&sides.map(|(servers, clients)| [&servers[..], &clients].concat()));
    }

    /// Starts two writes on the majority's side of the partition, and returns as soon as one of
    /// them has finished.
    fn write_at_the_new_leader(&self) -> [CallBatch; 2] {
        let service = self.service;
        let write = |client| service.start_calls(client, vec![service.append_call("x")]);
        let first_write = write(self.writers[0]);
        poll_until(DELIVERY_TIME, || {
            service.current_leader().is_some_and(|leader| self.majority.contains(&leader))
        });
        // Start a second write, because the first client may be sleeping between two retries.
        let writes = [first_write, write(self.writers[1])];
        poll_until(DELIVERY_TIME / 2, || writes.iter().any(CallBatch::is_done));
        writes
    }

    /// Writes at the new leader, reads from the old leader, and then heals the partition. `action`
    /// runs before or during the read, as `timing` specifies.
    ///
    /// `setting` describes the circumstances of this round. The text appears only in the details of
    /// a failure, because one stale read does not prove that these circumstances are its cause.
    fn race_read_with_write(
        &self,
        timing: ActionTiming,
        action: impl Fn(),
        setting: &str,
    ) -> Result {
        let service = self.service;
        let writes = self.write_at_the_new_leader();
        if timing == ActionTiming::BeforeRead {
            action();
            thread::sleep(DELIVERY_TIME);
        }
        let pending_read = service.start_calls(self.readers[0], read_calls());
        thread::sleep(DELIVERY_TIME);
        if timing == ActionTiming::DuringRead {
            action();
        }
        thread::sleep(HEARTBEAT_TIME);
        if pending_read.is_done() {
            let cause = format!(
                "server {} answered a read after another server had been elected leader",
                self.leader
            );
            service.check_history_after(&cause, Part::AnsweringReads).map_err(|mut failure| {
                failure.details.push(format!("in this round, {setting}"));
                failure
            })?;
        }
        service.cluster.heal();
        service.wait_for_calls(writes.into_iter().chain([pending_read]))
    }
}

fn read_calls() -> Vec<Call> {
    vec![Call::Get("x".into())]
}

/// Polls `condition` every `period`, for at most the time that a client call may take. A timeout is
/// not reported here, because a later call then fails the test.
fn poll_until(period: Duration, condition: impl Fn() -> bool) {
    let started_at = Instant::now();
    while !condition() && started_at.elapsed() < PROGRESS_TIMEOUT.time() {
        thread::sleep(period);
    }
}

pub(crate) const LEASE_AND_VOTES: Test = Test {
    id: "lease-and-votes",
    course_name: "TestLeaseAndVotesKv",
    description: "If the leader serves reads under a lease, no follower votes during that lease, \
                  even after the follower restarts",
    steps: &[
        "1. Disconnect one follower from the leader. In round 2, also restart the second follower \
         repeatedly",
        "2. Disconnect the leader as soon as its remaining follower has replied to a RequestVote",
        "3. Write through the new leader, and read from the old leader",
    ],
    run: |ctx| run_on_service(ctx, SETUP, lease_and_votes),
    ..FAST_FAILURE_TEST
};

fn lease_and_votes(service: &Service) -> Result {
    let cluster = &service.cluster;
    service.run_rounds(2, |round| {
        cluster.step(1);
        let plan = PartitionPlan::prepare(service)?;
        let (voter, candidate) = (plan.majority[0], plan.majority[1]);
        cluster.cut_both_ways(plan.leader, candidate);
        let votes = cluster.hold(Messages::replies().from(voter).method("RequestVote"));
        let setting = if round == 1 {
            votes.wait_for(1, ELECTION_TIME);
            "a follower received a RequestVote just after a message from the old leader"
        } else {
            // Restart the voter after each reply to a heartbeat, so that its next incarnation does
            // not remember that heartbeat.
            let replies = cluster.hold(Messages::replies().from(voter).to(plan.leader));
            let started_at = Instant::now();
            while !votes.wait_for(1, DELIVERY_TIME) && started_at.elapsed() < ELECTION_TIME {
                if replies.count() > 0 {
                    cluster.restart(voter)?;
                    while replies.release_oldest() {}
                }
            }
            replies.discard();
            "a follower was restarted and received a RequestVote just after a message from the old \
             leader"
        };

        cluster.step(2);
        plan.partition();
        votes.release();

        cluster.step(3);
        plan.race_read_with_write(ActionTiming::BeforeRead, || {}, setting)
    })
}

pub(crate) const LEASE_AND_CLOCKS: Test = Test {
    id: "lease-and-clocks",
    course_name: "TestLeaseAndClocksKv",
    description: "A leader's read lease expires in time, even if clocks drift by 10 % or the \
                  leader is paused",
    steps: &[
        "1. Slow down the leader's clock, and speed up the followers' clocks. In round 1, pause \
         the leader instead",
        "2. Disconnect the leader, write through the new leader, and read from the old leader",
    ],
    run: |ctx| run_on_service(ctx, SETUP, lease_and_clocks),
    ..FAST_FAILURE_TEST
};

fn lease_and_clocks(service: &Service) -> Result {
    let cluster = &service.cluster;
    // Run several rounds, because a lease that is slightly too long is detected only if a follower
    // picks a short election timeout.
    service.run_rounds(5, |round| {
        cluster.step(1);
        let plan = PartitionPlan::prepare(service)?;
        let leader = plan.leader;
        if round == 1 {
            cluster.pause(leader);
        } else {
            let drift = MAX_DRIFT_PERCENT.cast_signed();
            plan.majority.iter().for_each(|server| cluster.drift(*server, drift));
            cluster.drift(leader, -drift);
            // Read once, because some implementations renew their lease on reads and not on
            // heartbeats.
            service.run_calls(plan.readers[1], read_calls())?;
            thread::sleep(HEARTBEAT_TIME);
        }

        cluster.step(2);
        plan.partition();
        if round == 1 {
            let setting = "the old leader was paused during the election";
            return plan.race_read_with_write(
                ActionTiming::DuringRead,
                || cluster.resume(leader),
                setting,
            );
        }
        let setting = format!(
            "the old leader's clock ran {MAX_DRIFT_PERCENT} % too slow, and the other servers' \
             clocks ran {MAX_DRIFT_PERCENT} % too fast"
        );
        plan.race_read_with_write(ActionTiming::BeforeRead, || {}, &setting)
    })
}

pub(crate) const OLD_REPLIES: Test = Test {
    id: "reads-and-old-replies",
    course_name: "TestReadsAndOldRepliesKv",
    description: "A deposed leader does not use delayed replies from before the election to \
                  confirm a read or renew a lease",
    steps: &[
        "1. Delay all replies to the leader while a client reads",
        "2. Partition the leader into a minority, and write through the new leader",
        "3. Read from the old leader again, and deliver the delayed replies just before or during \
         that read",
    ],
    run: old_replies,
    ..FAST_FAILURE_TEST
};

fn old_replies(ctx: &Context) -> Result {
    // With five servers, one follower stays on the leader's side. This tests that the leader counts
    // that follower's replies only once.
    let servers = if labrt::rand::rng().random_bool(0.5) { 3 } else { 5 };
    run_on_service(ctx, Setup { servers, ..SETUP }, |service| {
        let cluster = &service.cluster;
        service.run_rounds(2, |round| {
            cluster.step(1);
            let plan = PartitionPlan::prepare(service)?;
            let replies = cluster.hold(Messages::replies().to(plan.leader));
            let early_read = service.start_calls(plan.readers[1], read_calls());
            thread::sleep(HEARTBEAT_TIME);

            cluster.step(2);
            plan.partition();
            let timing =
                if round == 1 { ActionTiming::BeforeRead } else { ActionTiming::DuringRead };
            let deliver = || {
                cluster.step(3);
                replies.release();
            };
            let setting =
                "the old leader received delayed replies that were sent before the election";
            plan.race_read_with_write(timing, deliver, setting)?;
            service.wait_for_calls([early_read])
        })
    })
}

pub(crate) const NEW_LEADER: Test = Test {
    id: "reads-at-a-new-leader",
    course_name: "TestReadsAtANewLeaderKv",
    description: "A read at a new leader returns the previous leader's last write, even if no \
                  follower learned of its commit",
    steps: &[
        "1. Let a write complete, and disconnect the leader before the followers learn of the \
         commit",
        "2. Read from the remaining servers",
    ],
    run: |ctx| run_on_service(ctx, SETUP, new_leader),
    ..FAST_FAILURE_TEST
};

fn new_leader(service: &Service) -> Result {
    let cluster = &service.cluster;
    cluster.step(1);
    let plan = PartitionPlan::prepare(service)?;
    let replies = cluster.hold(Messages::replies().to(plan.leader));
    let write = service.start_calls(plan.readers[0], vec![service.append_call("x")]);
    thread::sleep(4 * DELIVERY_TIME);
    plan.partition();
    replies.release();
    thread::sleep(HEARTBEAT_TIME);

    cluster.step(2);
    service.wait_for_calls(plan.writers.map(|client| service.start_calls(client, read_calls())))?;
    service.check_history_after(
        "a read did not return the previous leader's last write",
        Part::AnsweringReads,
    )?;
    cluster.heal();
    service.wait_for_calls([write])
}

pub(crate) const STALE_LOG: Test = Test {
    id: "reads-beside-a-stale-log",
    course_name: "TestReadsBesideAStaleLogKv",
    description: "The messages that a new leader sends to confirm a read do not make the old \
                  leader commit its stale entries",
    steps: &[
        "1. Disconnect the leader, send it two writes, and write through the new leader",
        "2. Heal the partition, block AppendEntries to the old leader, and read from the new \
         leader",
    ],
    run: |ctx| run_on_service(ctx, SETUP, stale_log),
    ..FAST_FAILURE_TEST
};

fn stale_log(service: &Service) -> Result {
    let cluster = &service.cluster;
    cluster.step(1);
    let plan = PartitionPlan::prepare(service)?;
    plan.partition();
    let lost_writes =
        plan.readers.map(|client| service.start_calls(client, vec![service.append_call("x")]));
    service.wait_for_calls(plan.write_at_the_new_leader())?;

    cluster.step(2);
    let repairs = cluster.hold(Messages::requests().to(plan.leader).method("AppendEntries"));
    cluster.heal_links();
    for _ in 0..3 {
        service.run_calls(plan.writers[0], read_calls())?;
        thread::sleep(HEARTBEAT_TIME / 3);
    }
    repairs.discard();
    service.wait_for_calls(lost_writes)
}
