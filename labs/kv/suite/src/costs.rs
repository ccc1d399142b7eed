//! Tests the memory usage and the latency of the key/value service.

use kv_api::object::Call;
use labkit::{Limit, PropertyCheck, Result, Test, expect};
use labrt::thread;
use labrt::time::{Duration, Instant};

use crate::DEFAULT_TEST;
use crate::service::{Service, Setup, run_on_service};

pub(crate) const MAX_MEAN_LATENCY: Limit = Limit::new(
    "latency-ms",
    33.0,
    "maximum average duration of a client call in milliseconds, if each message takes 2 ms",
);
pub(crate) const MAX_STORAGE_GROWTH: Limit = Limit::new(
    "growth-bytes",
    250.0,
    "maximum growth of a server's persisted state over 200 client calls, in bytes",
);
pub(crate) const MAX_THREADS: Limit = Limit::new(
    "threads",
    50.0,
    "maximum number of threads in an idle server or client after 240 client calls",
);

const SETUP: Setup = Setup { servers: 3, clients: 1, snapshot_every: None };
const CLIENT: usize = 3;

pub(crate) const LATENCY_TEST: Test = Test {
    id: "latency",
    course_name: "TestLatencyKv",
    description: "Client calls are fast: a call does not wait for a heartbeat, and does not search \
                  for the leader again",
    steps: &[
        "1. Let a client find the leader",
        "2. Measure the average duration of the client's calls",
        "3. Restart the leader",
    ],
    run: |ctx| run_on_service(ctx, SETUP, latency),
    ..DEFAULT_TEST
};

fn latency(service: &Service) -> Result {
    const CALLS: u32 = 20;
    // Restart the leader after each round to get a different leader, because a client may always
    // try the same server first and find the leader by luck.
    service.run_rounds(3, |_| {
        service.cluster.step(1);
        service.read_all(CLIENT)?;

        service.cluster.step(2);
        let started_at = Instant::now();
        service.run_calls(CLIENT, (0..CALLS).map(|_| service.append_call("x")).collect())?;
        let mean_ms = (started_at.elapsed() / CALLS).as_secs_f64() * 1e3;
        service.cluster.ctx().record_measurement(
            "mean ms per call",
            mean_ms,
            MAX_MEAN_LATENCY.value(),
        );
        expect::check(mean_ms <= MAX_MEAN_LATENCY.value(), || {
            format!(
                "a client call took {mean_ms:.0} ms on average, but the limit is {} ms. Check \
                 whether your code sleeps, polls, or waits for the next heartbeat during a call. \
                 Also check that a client remembers the leader",
                MAX_MEAN_LATENCY.value()
            )
        })?;

        service.cluster.step(3);
        service.cluster.restart(service.wait_for_leader()?)
    })
}

pub(crate) const BOUNDED_MEMORY: Test = Test {
    id: "bounded-memory",
    course_name: "TestBoundedMemoryKv",
    description: "The log, the snapshot and the number of threads do not grow with the number of \
                  client calls",
    steps: &[
        "1. Make Put and Get calls, and measure the smallest size of each server's persisted state",
        "2. Make 200 more client calls",
        "3. Measure each server's persisted state again, and count the threads",
    ],
    run: |ctx| run_on_service(ctx, Setup { snapshot_every: Some(5), ..SETUP }, bounded_memory),
    ..DEFAULT_TEST
};

fn bounded_memory(service: &Service) -> Result {
    let cluster = &service.cluster;
    let call = |number: usize| match number % 2 {
        0 => Call::Put("x".into(), format!("{:0>8}", service.unique_value())),
        _ => Call::Get("x".into()),
    };
    // A server stores the fewest bytes directly after a snapshot. To find that size, measure after
    // each of several calls and take the minimum.
    let min_stored_bytes = || {
        let mut min_sizes = vec![usize::MAX; cluster.size()];
        for number in 0..20 {
            service.run_calls(CLIENT, vec![call(number)])?;
            thread::sleep(Duration::from_millis(250));
            if number >= 10 {
                for (server, min_size) in min_sizes.iter_mut().enumerate() {
                    *min_size = cluster.stored_bytes(server).min(*min_size);
                }
            }
        }
        Result::<_>::Ok(min_sizes)
    };
    cluster.step(1);
    let before = min_stored_bytes()?;
    cluster.step(2);
    service.run_calls(CLIENT, (0..200).map(call).collect())?;
    cluster.step(3);
    for (server, (before, after)) in before.into_iter().zip(min_stored_bytes()?).enumerate() {
        let growth = after.saturating_sub(before);
        cluster.ctx().record_measurement(
            "growth in bytes",
            growth as f64,
            MAX_STORAGE_GROWTH.value(),
        );
        expect::check(growth as u64 <= MAX_STORAGE_GROWTH.count(), || {
            format!(
                "the persisted state of server {server} grew from {before} to {after} bytes, \
                 although the test uses only one key and one client. Either the server takes no \
                 snapshots, or its snapshots keep data for every call"
            )
        })?;
    }
    cluster.servers().chain(cluster.clients()).try_for_each(|node| {
        let threads = cluster.instance(node).and_then(|(instance, _)| instance.threads());
        if let Some(threads) = &threads {
            cluster.ctx().record_measurement("threads", threads.len() as f64, MAX_THREADS.value());
        }
        let unobserved_reason = threads
            .is_none()
            .then(|| "the servers do not report which threads they are running".to_owned());
        cluster.ctx().record_check(PropertyCheck::new("threads end", 1, unobserved_reason));
        let (threads, name) = (threads.map_or(0, |threads| threads.len()), cluster.name(node));
        expect::check(threads as u64 <= MAX_THREADS.count(), || {
            format!(
                "{name} still has {threads} threads after 240 calls. Make sure that each thread \
                 that is started for a call also exits"
            )
        })
    })
}
