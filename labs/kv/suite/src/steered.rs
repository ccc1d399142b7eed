//! Clusters steered into stale reads and repeated requests.

use kv_api::object::Call;
use labkit::cluster::{Sent, ServerId};
use labkit::{Result, Test};
use labrt::thread;
use labrt::time::Duration;

use crate::DEFAULT;
use crate::service::{Service, Setup, on_service};

const SETUP: Setup = Setup { servers: 3, clients: 3, snapshot_every: None };
/// The clients of that setup.
const A: ServerId = 3;
const B: ServerId = 4;
const C: ServerId = 5;

const SECOND: Duration = Duration::from_secs(1);

pub(crate) const DEPOSED_LEADER: Test = Test {
    id: "deposed-leader",
    course_name: "TestDeposedLeaderKv",
    description: "A leader that is cut off from the majority answers neither reads nor writes",
    steps: &[
        "1. Let three clients find the leader",
        "2. Cut it off with two of them, one of which appends",
        "3. Let the third append at the new leader",
        "4. Let the other client of the old leader read",
        "5. Heal the partition, and wait for both",
    ],
    run: |ctx| on_service(ctx, SETUP, deposed_leader),
    ..DEFAULT
};

fn deposed_leader(service: &Service) -> Result {
    let cluster = &service.cluster;
    service.rounds(3, |_| {
        cluster.step(1);
        [A, B, C].into_iter().try_for_each(|client| service.read_all(client))?;
        let old = service.leader()?;
        service.check()?;

        cluster.step(2);
        cluster
            .partition(&[vec![old, A, B], vec![cluster.after(old, 1), cluster.after(old, 2), C]]);
        let append = service.begin(A, vec![service.append("y")]);

        cluster.step(3);
        // Enough entries to replace all that the old leader appends meanwhile.
        service.run(C, (0..12).map(|_| service.append("x")).collect())?;

        cluster.step(4);
        let read = service.begin(B, vec![Call::Get("x".into())]);
        thread::sleep(SECOND);
        if read.is_done() || append.is_done() {
            service.run(C, vec![Call::Get("y".into())])?;
            service.check_with(&format!("server {old} answered as a deposed leader"))?;
        }

        cluster.step(5);
        cluster.heal_links();
        service.finish([append, read])?;
        service.run(C, vec![Call::Get("y".into())])?;
        service.check_with("an answer is wrong after a deposed leader's entries were replaced")
    })
}

pub(crate) const REPEATED_REQUESTS: Test = Test {
    id: "repeated-requests",
    course_name: "TestRepeatedRequestsKv",
    description: "Requests that arrive again, also after later ones, have no second effect",
    steps: &[
        "1. Let a client put and append, and keep its requests",
        "2. Deliver them again",
        "3. Restart all servers, and deliver them again",
    ],
    run: |ctx| on_service(ctx, SETUP, repeated_requests),
    ..DEFAULT
};

fn repeated_requests(service: &Service) -> Result {
    let requests = writes(service)?;
    service.cluster.step(3);
    service.restart_all()?;
    repeat(service, &requests, "a request came again after a restart")
}

/// Steps 1 and 2: returns requests whose repetition would show, and has none so far.
fn writes(service: &Service) -> Result<Vec<Sent>> {
    service.cluster.step(1);
    service.read_all(A)?;
    let put = Call::Put("y".into(), service.fresh());
    let calls = vec![put, service.append("x"), service.append("x")];
    let requests = service.cluster.record_requests(|| service.run(A, calls))?;
    service.run(B, vec![service.append("y")])?;
    service.read_all(C)?;
    service.check()?;

    service.cluster.step(2);
    let latest = &requests[requests.len().saturating_sub(1)..];
    repeat(service, latest, "a client's latest request came again")?;
    repeat(service, &requests, "a client's older requests came again")?;
    Ok(requests)
}

/// Delivers `requests` to the leader once more, and checks that nothing has changed.
fn repeat(service: &Service, requests: &[Sent], cause: &str) -> Result {
    let to = service.leader()?;
    for sent in requests {
        service.cluster.repeat(Sent { to, ..sent.clone() });
        thread::sleep(SECOND / 4);
    }
    service.read_all(C)?;
    service.check_with(cause)
}

pub(crate) const DUPLICATES_IN_SNAPSHOTS: Test = Test {
    id: "duplicates-in-snapshots",
    course_name: "TestDuplicatesInSnapshotsKv",
    description: "A snapshot has all values, and knows which requests have taken effect",
    steps: &[
        "1. Cut a server off; let a client put and append, and keep its requests",
        "2. Deliver them again",
        "3. Let the server catch up by a snapshot, and restart leaders until it leads",
        "4. Deliver the requests again",
        "5. Restart all servers from their snapshots, and deliver them again",
    ],
    run: |ctx| on_service(ctx, Setup { snapshot_every: Some(5), ..SETUP }, duplicates_in_snapshots),
    ..DEFAULT
};

fn duplicates_in_snapshots(service: &Service) -> Result {
    const LOST: &str = "a snapshot lacks the duplicate table, since a request that came again took \
                        effect again";
    let cluster = &service.cluster;
    // Enough entries to move all that came before them into a snapshot.
    let compact = || service.run(B, (0..10).map(|_| service.append("z")).collect());
    let restored = || {
        service.read_all(C)?;
        service.check_with("values are wrong after a server has restored a snapshot")
    };
    let behind = cluster.random_server();
    service.read_all(C)?;
    thread::sleep(SECOND / 4);
    cluster.disconnect(behind);
    let requests = writes(service)?;

    cluster.step(3);
    compact()?;
    cluster.connect(behind);
    for _ in 0..8 {
        service.read_all(C)?;
        thread::sleep(SECOND / 2);
        match service.leader()? {
            leader if leader == behind => break,
            leader => cluster.restart(leader)?,
        }
    }
    restored()?;

    cluster.step(4);
    repeat(service, &requests, LOST)?;

    cluster.step(5);
    compact()?;
    service.restart_all()?;
    restored()?;
    repeat(service, &requests, LOST)
}
