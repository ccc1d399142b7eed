//! Tests a retry that arrives after the service may have removed the client from its duplicate
//! table.

use kv_api::object::Call;
use labkit::cluster::{Messages, Sent};
use labkit::{Result, Test};
use labrt::time::Duration;
use labrt::{Clock, thread, world};
use protocol::hint::Part;
use rand::RngExt;

use crate::UNWEIGHTED_TEST;
use crate::service::{Service, Setup, run_on_service};

pub(crate) const AFTER_MANY_CLIENTS: Test = Test {
    id: "retry-after-many-clients",
    course_name: "TestRetryAfterManyClientsKv",
    description: "A retried request is not applied twice, even after a minute and after up to 140 \
                  other clients have written",
    steps: &[
        "1. Let two clients append. Drop the reply to the first client, and record the second \
         client's request",
        "2. Pause all servers for a minute, and then let many new clients write",
        "3. Let the first client retry, and deliver the second client's recorded request again",
    ],
    run: |ctx| {
        let setup = Setup { servers: 3, clients: 3, snapshot_every: Some(20) };
        run_on_service(ctx, setup, after_many_clients)
    },
    ..UNWEIGHTED_TEST
};

fn after_many_clients(service: &Service) -> Result {
    let cluster = &service.cluster;
    let (waiting_client, answered_client, other_client) = (3, 4, 5);
    cluster.step(1);
    cluster
        .clients()
        .try_for_each(|client| service.run_calls(client, vec![Call::Get("x".into())]))?;
    let requests = cluster
        .record_requests(|| service.run_calls(answered_client, vec![service.append_call("y")]))?;
    let reply = cluster.hold(Messages::replies().to(waiting_client));
    let append = service.start_calls(waiting_client, vec![service.append_call("x")]);
    reply.wait_for(1, Duration::from_secs(1));
    // Disconnect the waiting client. Otherwise the client would time out and retry, and the retries
    // would keep its entry in the duplicate table.
    cluster.servers().for_each(|server| cluster.cut(waiting_client, server));

    cluster.step(2);
    if world::clock() == Clock::Sim {
        cluster.servers().for_each(|server| cluster.pause(server));
        thread::sleep(Duration::from_secs(61));
        cluster.servers().for_each(|server| cluster.resume(server));
    }
    // Use fewer clients in half of the runs, because each new client costs a process in an isolated
    // run.
    let clients = if labrt::rand::rng().random_bool(0.5) { 40 } else { 140 };
    for _ in 0..clients {
        cluster.restart(other_client)?;
        service.run_calls(other_client, vec![Call::Put("z".into(), service.unique_value())])?;
    }
    service.check_history()?;

    cluster.step(3);
    cluster.heal_links();
    reply.discard();
    service.wait_for_calls([append])?;
    let to = service.wait_for_leader()?;
    for request in requests {
        cluster.repeat(Sent { to, ..request });
    }
    thread::sleep(Duration::from_millis(250));
    service.read_all(other_client)?;
    let situation = format!(
        "a result was wrong after a request arrived again, when {clients} other clients had written"
    );
    service.check_history_after(&situation, Part::DetectingDuplicates)
}
