//! A retry that comes after the service may have forgotten its client.

use kv_api::object::Call;
use labkit::cluster::{Messages, Sent};
use labkit::{Result, Test};
use labrt::time::Duration;
use labrt::{Clock, thread, world};
use rand::RngExt;

use crate::UNWEIGHTED;
use crate::service::{Service, Setup, on_service};

pub(crate) const AFTER_MANY_CLIENTS: Test = Test {
    id: "retry-after-many-clients",
    course_name: "TestRetryAfterManyClientsKv",
    description: "A retry has no second effect after up to 140 other clients, and a minute",
    steps: &[
        "1. Let two clients append: one gets no reply, the other's request is kept",
        "2. Pause all servers for a minute, and let many new clients write",
        "3. Let the first client retry, and deliver the kept request again",
    ],
    run: |ctx| {
        let setup = Setup { servers: 3, clients: 3, snapshot_every: Some(20) };
        on_service(ctx, setup, after_many_clients)
    },
    ..UNWEIGHTED
};

fn after_many_clients(service: &Service) -> Result {
    let cluster = &service.cluster;
    let (waiting, answered, other) = (3, 4, 5);
    cluster.step(1);
    cluster.clients().try_for_each(|client| service.run(client, vec![Call::Get("x".into())]))?;
    let requests = cluster.record_requests(|| service.run(answered, vec![service.append("y")]))?;
    let reply = cluster.hold(Messages::replies().to(waiting));
    let append = service.begin(waiting, vec![service.append("x")]);
    reply.wait_for(1, Duration::from_secs(1));
    // A client that times out must not retry yet, which would keep it in the table.
    cluster.servers().for_each(|server| cluster.cut(waiting, server));

    cluster.step(2);
    if world::clock() == Clock::Sim {
        cluster.servers().for_each(|server| cluster.pause(server));
        thread::sleep(Duration::from_secs(61));
        cluster.servers().for_each(|server| cluster.resume(server));
    }
    // Each client is a process where runs are isolated, so half of the runs make do with fewer.
    let clients = if labrt::rand::rng().random_bool(0.5) { 40 } else { 140 };
    for _ in 0..clients {
        cluster.restart(other)?;
        service.run(other, vec![Call::Put("z".into(), service.fresh())])?;
    }
    service.check()?;

    cluster.step(3);
    cluster.heal_links();
    reply.discard();
    service.finish([append])?;
    let to = service.leader()?;
    for sent in requests {
        cluster.repeat(Sent { to, ..sent });
    }
    thread::sleep(Duration::from_millis(250));
    service.read_all(other)?;
    service.check_with(&format!(
        "the service forgets a client, whose request came again after {clients} other clients"
    ))
}
