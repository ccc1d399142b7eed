//! Clients at work while messages are lost, and servers are cut off or crash.
//!
//! Clients work in bursts, so that their calls overlap and each fault meets calls in flight.

use kv_api::object::Call;
use labkit::cluster::ServerId;
use labkit::{Result, Test};
use rand::RngExt;
use rand::seq::SliceRandom;

use crate::DEFAULT;
use crate::service::{Service, Setup, on_service, pause};

const THREE: Setup = Setup { servers: 3, clients: 4, snapshot_every: None };
const FIVE: Setup = Setup { servers: 5, ..THREE };

pub(crate) const BASIC: Test = Test {
    id: "basic",
    course_name: "TestBasicKv",
    description: "One client gets, puts and appends",
    steps: &["1. Read, put and append, also with empty, long and unusual texts"],
    run: |ctx| on_service(ctx, Setup { clients: 1, ..THREE }, basic),
    ..DEFAULT
};

fn basic(service: &Service) -> Result {
    service.cluster.step(1);
    let long = "long".repeat(2000);
    let texts = [
        ("x", "a"),
        ("x", ""),
        ("", "no key"),
        ("a b:c", "\"\\\n\0;"),
        ("é", "東京"),
        ("y", &long),
    ];
    for (key, value) in texts {
        let get = || Call::Get(key.into());
        let (put, append) =
            (Call::Put(key.into(), value.into()), Call::Append(key.into(), value.into()));
        service.run(3, vec![get(), append.clone(), get(), put, get(), append, get()])?;
        pause(1000);
    }
    Ok(())
}

pub(crate) const MANY_CLIENTS: Test = Test {
    id: "many-clients",
    course_name: "TestManyClientsKv",
    description: "Twelve clients use three keys at once",
    steps: &["1. Let all clients call at once"],
    run: |ctx| on_service(ctx, Setup { clients: 12, ..THREE }, bursts),
    ..DEFAULT
};

fn bursts(service: &Service) -> Result {
    service.rounds(4, |_| {
        service.cluster.step(1);
        service.finish(service.begin_all(3))?;
        pause(2000);
        Ok(())
    })
}

pub(crate) const LOST_REPLIES: Test = Test {
    id: "lost-replies",
    course_name: "TestLostRepliesKv",
    description: "A call takes effect once, although requests and replies are lost",
    steps: &["1. Let all clients call at once, on an unreliable network"],
    run: |ctx| {
        on_service(ctx, THREE, |service| {
            service.cluster.reliable(false);
            bursts(service)
        })
    },
    ..DEFAULT
};

pub(crate) const PARTITIONS: Test = Test {
    id: "partitions",
    course_name: "TestPartitionsKv",
    description: "Servers and clients are partitioned while calls are in flight",
    steps: STEPS,
    run: |ctx| on_service(ctx, FIVE, |service| under(service, 6, partition)),
    ..DEFAULT
};

pub(crate) const CRASHES: Test = Test {
    id: "crashes",
    course_name: "TestCrashesKv",
    description: "The leader, or all servers, crash while calls are in flight",
    steps: STEPS,
    run: |ctx| on_service(ctx, THREE, |service| under(service, 6, crash)),
    ..DEFAULT
};

pub(crate) const EVERYTHING: Test = Test {
    id: "everything",
    course_name: "TestEverythingKv",
    description: "Crashes, partitions and an unreliable network, with frequent snapshots",
    steps: STEPS,
    run: |ctx| {
        on_service(ctx, Setup { snapshot_every: Some(5), ..FIVE }, |service| {
            service.cluster.reliable(false);
            under(service, 6, |service, leader| {
                crash(service, leader)?;
                partition(service, leader)
            })
        })
    },
    ..DEFAULT
};

const STEPS: &[&str] = &[
    "1. Let all clients call at once",
    "2. Bring on the fault while they wait",
    "3. Heal everything, and wait for the calls",
];

/// Meets each of so many bursts with a `fault`, which is told the leader.
fn under(service: &Service, rounds: u32, fault: fn(&Service, ServerId) -> Result) -> Result {
    let cluster = &service.cluster;
    service.rounds(rounds, |_| {
        cluster.step(1);
        let leader = service.leader()?;
        let work = service.begin_all(3);
        pause(20);

        cluster.step(2);
        fault(service, leader)?;
        pause(3000);

        cluster.step(3);
        cluster.heal_links();
        for server in cluster.servers().filter(|server| !cluster.is_running(*server)) {
            cluster.restart(server)?;
        }
        service.finish(work)
    })
}

/// Cuts off two servers, most often with the leader, and puts each client on one side or both.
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
