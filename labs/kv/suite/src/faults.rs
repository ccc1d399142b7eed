//! Tests in which clients make calls while messages are lost, and while servers are partitioned or
//! crash.
//!
//! Clients make their calls in bursts, so that the calls overlap and each fault happens while calls
//! are in flight.

use kv_api::object::Call;
use labkit::cluster::ServerId;
use labkit::{Result, Test};
use rand::RngExt;
use rand::seq::SliceRandom;

use crate::DEFAULT_TEST;
use crate::service::{Service, Setup, run_on_service, sleep_random};

const THREE_SERVERS: Setup = Setup { servers: 3, clients: 4, snapshot_every: None };
const FIVE_SERVERS: Setup = Setup { servers: 5, ..THREE_SERVERS };

pub(crate) const BASIC: Test = Test {
    id: "basic",
    course_name: "TestBasicKv",
    description: "Get, Put and Append work correctly for a single client",
    steps: &["1. Call Get, Put and Append, including with empty, long and unusual strings"],
    run: |ctx| run_on_service(ctx, Setup { clients: 1, ..THREE_SERVERS }, basic),
    ..DEFAULT_TEST
};

fn basic(service: &Service) -> Result {
    service.cluster.step(1);
    let long = "long".repeat(2000);
    let pairs = [
        ("x", "a"),
        ("x", ""),
        ("", "no key"),
        ("a b:c", "\"\\\n\0;"),
        ("é", "東京"),
        ("y", &long),
    ];
    for (key, value) in pairs {
        let get = || Call::Get(key.into());
        let (put, append) =
            (Call::Put(key.into(), value.into()), Call::Append(key.into(), value.into()));
        service.run_calls(3, vec![get(), append.clone(), get(), put, get(), append, get()])?;
        sleep_random(1000);
    }
    Ok(())
}

pub(crate) const MANY_CLIENTS: Test = Test {
    id: "many-clients",
    course_name: "TestManyClientsKv",
    description: "The results are correct when twelve clients use three keys concurrently",
    steps: &["1. Let all clients make calls concurrently"],
    run: |ctx| run_on_service(ctx, Setup { clients: 12, ..THREE_SERVERS }, run_bursts),
    ..DEFAULT_TEST
};

fn run_bursts(service: &Service) -> Result {
    service.run_rounds(4, |_| {
        service.cluster.step(1);
        service.wait_for_calls(service.start_random_calls(3))?;
        sleep_random(2000);
        Ok(())
    })
}

pub(crate) const LOST_REPLIES: Test = Test {
    id: "lost-replies",
    course_name: "TestLostRepliesKv",
    description: "Each call takes effect exactly once, even if the network loses requests and \
                  replies",
    steps: &["1. Let all clients make calls concurrently on an unreliable network"],
    run: |ctx| {
        run_on_service(ctx, THREE_SERVERS, |service| {
            service.cluster.reliable(false);
            run_bursts(service)
        })
    },
    ..DEFAULT_TEST
};

pub(crate) const PARTITIONS: Test = Test {
    id: "partitions",
    course_name: "TestPartitionsKv",
    description: "The results are correct when the network is partitioned during client calls",
    steps: FAULT_STEPS,
    run: |ctx| run_on_service(ctx, FIVE_SERVERS, |service| run_with_fault(service, 6, partition)),
    ..DEFAULT_TEST
};

pub(crate) const CRASHES: Test = Test {
    id: "crashes",
    course_name: "TestCrashesKv",
    description: "The results are correct when the leader or all servers crash during client calls",
    steps: FAULT_STEPS,
    run: |ctx| run_on_service(ctx, THREE_SERVERS, |service| run_with_fault(service, 6, crash)),
    ..DEFAULT_TEST
};

pub(crate) const ALL_FAULTS: Test = Test {
    id: "everything",
    course_name: "TestEverythingKv",
    description: "The results are correct under crashes, partitions, an unreliable network and \
                  frequent snapshots",
    steps: FAULT_STEPS,
    run: |ctx| {
        run_on_service(ctx, Setup { snapshot_every: Some(5), ..FIVE_SERVERS }, |service| {
            service.cluster.reliable(false);
            run_with_fault(service, 6, |service, leader| {
                crash(service, leader)?;
                partition(service, leader)
            })
        })
    },
    ..DEFAULT_TEST
};

const FAULT_STEPS: &[&str] = &[
    "1. Let all clients make calls concurrently",
    "2. Inject the test's fault (a crash or a partition) while the clients wait for replies",
    "3. Repair the network, restart any crashed server, and wait for all calls to return",
];

/// Runs `rounds` bursts of client calls, and injects `fault` during each burst. `fault` receives
/// the ID of the current leader.
fn run_with_fault(
    service: &Service,
    rounds: u32,
    fault: fn(&Service, ServerId) -> Result,
) -> Result {
    let cluster = &service.cluster;
    service.run_rounds(rounds, |_| {
        cluster.step(1);
        let leader = service.wait_for_leader()?;
        let batches = service.start_random_calls(3);
        sleep_random(20);

        cluster.step(2);
        fault(service, leader)?;
        sleep_random(3000);

        cluster.step(3);
        cluster.heal_links();
        for server in cluster.servers().filter(|server| !cluster.is_running(*server)) {
            cluster.restart(server)?;
        }
        service.wait_for_calls(batches)
    })
}

/// Partitions two servers from the other servers. The leader is usually one of these two. Each
/// client can reach either one side or both sides.
#[expect(clippy::unnecessary_wraps, reason = "other faults can fail")]
fn partition(service: &Service, leader: ServerId) -> Result {
    let (cluster, mut rng) = (&service.cluster, labrt::rand::rng());
    let mut servers: Vec<ServerId> = cluster.servers().collect();
    servers.shuffle(&mut rng);
    if rng.random_bool(0.5) {
        servers.sort_by_key(|server| *server != leader);
    }
    let mut sides = [servers[..2].to_vec(), servers[2..].to_vec()];
    for client in cluster.clients() {
        if let Some(side) = sides.get_mut(rng.random_range(0..3)) {
            side.push(client);
        }
    }
    cluster.partition(&sides);
    Ok(())
}

fn crash(service: &Service, leader: ServerId) -> Result {
    match labrt::rand::rng().random_range(0..3) {
        0 => service.restart_all()?,
        1 => service.cluster.restart(leader)?,
        _ => service.cluster.crash(leader),
    }
    Ok(())
}
