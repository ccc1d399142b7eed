//! Reads that do not go through the log: under a lease, or confirmed by a round of messages.
//!
//! Most tests here end in one race. A new leader is elected, a write returns there, and at that
//! moment a client reads at the old leader. They differ in why the old one may think that it leads.

use kv_api::object::Call;
use labkit::cluster::{Messages, ServerId};
use labkit::{Context, Result, Test};
use labrpc::Knobs;
use labrt::thread;
use labrt::time::{Duration, Instant, MAX_DRIFT_PERCENT};
use rand::RngExt;

use crate::service::{PROGRESS, Service, Setup, Work, on_service};
use crate::{KNOBS, UNWEIGHTED};

const SETUP: Setup = Setup { servers: 3, clients: 4, snapshot_every: None };

/// A call to the other side of a partition fails at once, so that a write can beat a lease.
const QUICK: Test =
    Test { knobs: Some(Knobs { unreachable: Duration::from_millis(5), ..KNOBS }), ..UNWEIGHTED };

/// Long enough for a message to arrive and be handled.
const DELIVERY: Duration = Duration::from_millis(5);
/// Long enough for a leader to send a heartbeat.
const HEARTBEAT: Duration = Duration::from_millis(150);
/// Long enough for a follower to start an election.
const ELECTION: Duration = Duration::from_secs(2);

/// A leader that all clients know, and the two sides into which its cluster will be split.
struct Split<'a> {
    service: &'a Service,
    leader: ServerId,
    /// The leader and the most followers that are no majority with it.
    minority: Vec<ServerId>,
    majority: Vec<ServerId>,
    /// Clients on the side of the leader.
    readers: [ServerId; 2],
    /// Clients on the side of the majority.
    writers: [ServerId; 2],
}

/// When the old leader is disturbed, relative to the read that is sent to it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Moment {
    BeforeRead,
    DuringRead,
}

impl<'a> Split<'a> {
    /// Lets the leader commit an entry of its term, and all clients and followers learn of it.
    fn prepare(service: &'a Service) -> Result<Self> {
        let cluster = &service.cluster;
        let first = cluster.clients().start;
        service.run(first, vec![service.append("x")])?;
        service
            .finish(cluster.clients().map(|it| service.begin(it, read())).collect::<Vec<_>>())?;
        thread::sleep(HEARTBEAT);
        service.check()?;
        let leader = service.leader()?;
        let mut minority: Vec<_> = cluster.servers().map(|it| cluster.after(leader, it)).collect();
        let majority = minority.split_off(cluster.size() / 2);
        let (readers, writers) = ([first, first + 1], [first + 2, first + 3]);
        Ok(Self { service, leader, minority, majority, readers, writers })
    }

    fn partition(&self) {
        let sides = [(&self.minority, self.readers), (&self.majority, self.writers)];
        self.service.cluster.partition(&sides.map(|(it, clients)| [&it[..], &clients].concat()));
    }

    /// Returns as soon as a write has returned on the side of the majority.
    fn write_at_the_new_leader(&self) -> [Work; 2] {
        let service = self.service;
        let write = |client| service.begin(client, vec![service.append("x")]);
        let early = write(self.writers[0]);
        poll(DELIVERY, || service.current_leader().is_some_and(|it| self.majority.contains(&it)));
        // The early one may be in a pause between two tries.
        let writes = [early, write(self.writers[1])];
        poll(DELIVERY / 2, || writes.iter().any(Work::is_done));
        writes
    }

    /// Runs the race in a partitioned cluster, with `disturb` at its `moment`, and heals the
    /// cluster. One stale read does not show that the `setting` is its cause, so that is told only
    /// in the details.
    fn race(&self, moment: Moment, disturb: impl Fn(), setting: &str) -> Result {
        let service = self.service;
        let writes = self.write_at_the_new_leader();
        if moment == Moment::BeforeRead {
            disturb();
            thread::sleep(DELIVERY);
        }
        let read = service.begin(self.readers[0], read());
        thread::sleep(DELIVERY);
        if moment == Moment::DuringRead {
            disturb();
        }
        thread::sleep(HEARTBEAT);
        if read.is_done() {
            let seen = format!("server {} answers a read after another was elected", self.leader);
            service.check_with(&seen).map_err(|mut failure| {
                failure.details.push(format!("in this round, {setting}"));
                failure
            })?;
        }
        service.cluster.heal();
        service.finish(writes.into_iter().chain([read]))
    }
}

fn read() -> Vec<Call> {
    vec![Call::Get("x".into())]
}

/// Waits for `condition`, at most as long as a call may take. If it never holds, a later call fails
/// the test.
fn poll(period: Duration, condition: impl Fn() -> bool) {
    let began = Instant::now();
    while !condition() && began.elapsed() < PROGRESS.time() {
        thread::sleep(period);
    }
}

pub(crate) const LEASE_AND_VOTES: Test = Test {
    id: "lease-and-votes",
    course_name: "TestLeaseAndVotesKv",
    description: "No follower votes while a leader reads on its word, also after a restart",
    steps: &[
        "1. Cut one follower's link to the leader; in round 2, keep restarting the other",
        "2. Cut the leader off once the other has answered a vote request",
        "3. Write at the new leader, and read at the old one",
    ],
    run: |ctx| on_service(ctx, SETUP, lease_and_votes),
    ..QUICK
};

fn lease_and_votes(service: &Service) -> Result {
    let cluster = &service.cluster;
    service.rounds(2, |round| {
        cluster.step(1);
        let split = Split::prepare(service)?;
        let (voter, candidate) = (split.majority[0], split.majority[1]);
        cluster.cut_both_ways(split.leader, candidate);
        let votes = cluster.hold(Messages::replies().from(voter).method("RequestVote"));
        let setting = if round == 1 {
            votes.wait_for(1, ELECTION);
            "a follower was asked for its vote just after it had heard the old leader"
        } else {
            // Each life of the voter answers one heartbeat, which the next knows nothing of.
            let answers = cluster.hold(Messages::replies().from(voter).to(split.leader));
            let began = Instant::now();
            while !votes.wait_for(1, DELIVERY) && began.elapsed() < ELECTION {
                if answers.count() > 0 {
                    cluster.restart(voter)?;
                    while answers.release_oldest() {}
                }
            }
            answers.discard();
            "a follower was restarted and asked for its vote just after it had heard the old leader"
        };

        cluster.step(2);
        split.partition();
        votes.release();

        cluster.step(3);
        split.race(Moment::BeforeRead, || {}, setting)
    })
}

pub(crate) const LEASE_AND_CLOCKS: Test = Test {
    id: "lease-and-clocks",
    course_name: "TestLeaseAndClocksKv",
    description: "A lease ends in time, although clocks drift by 10 % or the leader is paused",
    steps: &[
        "1. Slow the leader's clock and speed up the others; in round 1, pause the leader instead",
        "2. Cut it off, write at the new leader, and read at the old one",
    ],
    run: |ctx| on_service(ctx, SETUP, lease_and_clocks),
    ..QUICK
};

fn lease_and_clocks(service: &Service) -> Result {
    let cluster = &service.cluster;
    // A lease that is a little too long shows only if a follower draws a short timeout.
    service.rounds(5, |round| {
        cluster.step(1);
        let split = Split::prepare(service)?;
        let leader = split.leader;
        if round == 1 {
            cluster.pause(leader);
        } else {
            let drift = MAX_DRIFT_PERCENT.cast_signed();
            split.majority.iter().for_each(|server| cluster.drift(*server, drift));
            cluster.drift(leader, -drift);
            // A read renews a lease that heartbeats do not.
            service.run(split.readers[1], read())?;
            thread::sleep(HEARTBEAT);
        }

        cluster.step(2);
        split.partition();
        if round == 1 {
            let setting = "the old leader was paused during the election";
            return split.race(Moment::DuringRead, || cluster.resume(leader), setting);
        }
        let setting = format!(
            "the old leader's clock ran {MAX_DRIFT_PERCENT} % slow, and the others' \
             {MAX_DRIFT_PERCENT} % fast"
        );
        split.race(Moment::BeforeRead, || {}, &setting)
    })
}

pub(crate) const OLD_REPLIES: Test = Test {
    id: "reads-and-old-replies",
    course_name: "TestReadsAndOldRepliesKv",
    description: "Replies from before an election confirm no read, and renew no lease",
    steps: &[
        "1. Hold all replies to the leader, while a client reads",
        "2. Cut the leader off with a minority, and write at the new leader",
        "3. Deliver the replies just before another read at the old leader, or during it",
    ],
    run: old_replies,
    ..QUICK
};

fn old_replies(ctx: &Context) -> Result {
    // Of five servers, one follower stays with the leader, and its replies must count once.
    let servers = if labrt::rand::rng().random_bool(0.5) { 3 } else { 5 };
    on_service(ctx, Setup { servers, ..SETUP }, |service| {
        let cluster = &service.cluster;
        service.rounds(2, |round| {
            cluster.step(1);
            let split = Split::prepare(service)?;
            let replies = cluster.hold(Messages::replies().to(split.leader));
            let early = service.begin(split.readers[1], read());
            thread::sleep(HEARTBEAT);

            cluster.step(2);
            split.partition();
            let moment = if round == 1 { Moment::BeforeRead } else { Moment::DuringRead };
            let deliver = || {
                cluster.step(3);
                replies.release();
            };
            let setting = "the old leader got replies that were sent before the election";
            split.race(moment, deliver, setting)?;
            service.finish([early])
        })
    })
}

pub(crate) const NEW_LEADER: Test = Test {
    id: "reads-at-a-new-leader",
    course_name: "TestReadsAtANewLeaderKv",
    description: "A read sees the last write of the leader before, whose commit nobody was told",
    steps: &[
        "1. Let a write return, and cut its leader off before it tells the followers",
        "2. Read at the others",
    ],
    run: |ctx| on_service(ctx, SETUP, new_leader),
    ..QUICK
};

fn new_leader(service: &Service) -> Result {
    let cluster = &service.cluster;
    cluster.step(1);
    let split = Split::prepare(service)?;
    let replies = cluster.hold(Messages::replies().to(split.leader));
    let write = service.begin(split.readers[0], vec![service.append("x")]);
    thread::sleep(4 * DELIVERY);
    split.partition();
    replies.release();
    thread::sleep(HEARTBEAT);

    cluster.step(2);
    service.finish(split.writers.map(|client| service.begin(client, read())))?;
    service.check_with("a read misses the last write of the leader before")?;
    cluster.heal();
    service.finish([write])
}

pub(crate) const STALE_LOG: Test = Test {
    id: "reads-beside-a-stale-log",
    course_name: "TestReadsBesideAStaleLogKv",
    description: "The messages that confirm a read commit none of a deposed leader's entries",
    steps: &[
        "1. Cut the leader off with two writes, and write at the new leader",
        "2. Heal the partition, hold back AppendEntries to the old leader, and read",
    ],
    run: |ctx| on_service(ctx, SETUP, stale_log),
    ..QUICK
};

fn stale_log(service: &Service) -> Result {
    let cluster = &service.cluster;
    cluster.step(1);
    let split = Split::prepare(service)?;
    split.partition();
    let lost = split.readers.map(|client| service.begin(client, vec![service.append("x")]));
    service.finish(split.write_at_the_new_leader())?;

    cluster.step(2);
    let repairs = cluster.hold(Messages::requests().to(split.leader).method("AppendEntries"));
    cluster.heal_links();
    for _ in 0..3 {
        service.run(split.writers[0], read())?;
        thread::sleep(HEARTBEAT / 3);
    }
    repairs.discard();
    service.finish(lost)
}
