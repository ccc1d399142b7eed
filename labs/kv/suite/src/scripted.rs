//! Tests that use a scripted sequence of faults to provoke stale reads and repeated requests.

use kv_api::object::Call;
use labkit::cluster::{Sent, ServerId};
use labkit::{Result, Test};
use labrt::thread;
use labrt::time::Duration;
use protocol::hint::Part;

use crate::DEFAULT_TEST;
use crate::service::{Service, Setup, run_on_service};

const SETUP: Setup = Setup { servers: 3, clients: 3, snapshot_every: None };
/// The ID of the first of the three clients in `SETUP`. Client IDs follow the server IDs.
const CLIENT_A: ServerId = 3;
const CLIENT_B: ServerId = 4;
const CLIENT_C: ServerId = 5;

const SECOND: Duration = Duration::from_secs(1);

pub(crate) const DEPOSED_LEADER: Test = Test {
    id: "deposed-leader",
    course_name: "TestDeposedLeaderKv",
    description: "A leader that is disconnected from the majority does not answer reads or writes",
    steps: &[
        "1. Let three clients find the leader",
        "2. Partition the leader and two clients from the other servers, and let one of these \
         clients append",
        "3. Let the third client append through the new leader",
        "4. Let the second client in the old leader's partition read",
        "5. Heal the partition, and wait for the pending append and the pending read to return",
    ],
    run: |ctx| run_on_service(ctx, SETUP, deposed_leader),
    ..DEFAULT_TEST
};

fn deposed_leader(service: &Service) -> Result {
    let cluster = &service.cluster;
    service.run_rounds(3, |_| {
        cluster.step(1);
        [CLIENT_A, CLIENT_B, CLIENT_C]
            .into_iter()
            .try_for_each(|client| service.read_all(client))?;
        let old_leader = service.wait_for_leader()?;
        service.check_history()?;

        cluster.step(2);
        cluster.partition(&[
            vec![old_leader, CLIENT_A, CLIENT_B],
            vec![cluster.after(old_leader, 1), cluster.after(old_leader, 2), CLIENT_C],
        ]);
        let append = service.start_calls(CLIENT_A, vec![service.append_call("y")]);

        cluster.step(3);
        // Write enough entries at the new leader to replace all entries that the old leader appends
        // in the meantime.
        service.run_calls(CLIENT_C, (0..12).map(|_| service.append_call("x")).collect())?;

        cluster.step(4);
        let read = service.start_calls(CLIENT_B, vec![Call::Get("x".into())]);
        thread::sleep(SECOND);
        if read.is_done() || append.is_done() {
            service.run_calls(CLIENT_C, vec![Call::Get("y".into())])?;
            let situation = format!(
                "server {old_leader} answered a client although it had been replaced as the leader"
            );
            let target =
                if append.is_done() { Part::AnsweringWrites } else { Part::AnsweringReads };
            service.check_history_after(&situation, target)?;
        }

        cluster.step(5);
        cluster.heal_links();
        service.wait_for_calls([append, read])?;
        service.run_calls(CLIENT_C, vec![Call::Get("y".into())])?;
        service.check_history_after(
            "a client received a wrong result after the old leader's log entries were overwritten",
            Part::AnsweringWrites,
        )
    })
}

pub(crate) const REPEATED_REQUESTS: Test = Test {
    id: "repeated-requests",
    course_name: "TestRepeatedRequestsKv",
    description: "A duplicate request is not applied again, even if it arrives after newer \
                  requests",
    steps: &[
        "1. Let a client call Put and Append, and record the client's requests",
        "2. Deliver the recorded requests again",
        "3. Restart all servers, and deliver the recorded requests again",
    ],
    run: |ctx| run_on_service(ctx, SETUP, repeated_requests),
    ..DEFAULT_TEST
};

fn repeated_requests(service: &Service) -> Result {
    let requests = write_and_repeat(service)?;
    service.cluster.step(3);
    service.restart_all()?;
    repeat_requests(
        service,
        &requests,
        "a result was wrong after the test restarted all servers and delivered old requests again",
        Part::DetectingDuplicates,
    )
}

/// Runs steps 1 and 2 of a test: makes writes, repeats their requests, and checks that the
/// repetition has no effect. Returns the recorded requests. The writes are chosen so that a later
/// read detects a request that took effect twice.
fn write_and_repeat(service: &Service) -> Result<Vec<Sent>> {
    service.cluster.step(1);
    service.read_all(CLIENT_A)?;
    let put = Call::Put("y".into(), service.unique_value());
    let calls = vec![put, service.append_call("x"), service.append_call("x")];
    let requests = service.cluster.record_requests(|| service.run_calls(CLIENT_A, calls))?;
    service.run_calls(CLIENT_B, vec![service.append_call("y")])?;
    service.read_all(CLIENT_C)?;
    service.check_history()?;

    service.cluster.step(2);
    let latest_request = &requests[requests.len().saturating_sub(1)..];
    repeat_requests(
        service,
        latest_request,
        "a result was wrong after the test delivered a client's latest request again",
        Part::DetectingDuplicates,
    )?;
    repeat_requests(
        service,
        &requests,
        "a result was wrong after the test delivered a client's older requests again",
        Part::DetectingDuplicates,
    )?;
    Ok(requests)
}

/// Delivers `requests` to the leader again, and checks that they have no second effect. The other
/// arguments are those of [`Service::check_history_after`].
fn repeat_requests(service: &Service, requests: &[Sent], situation: &str, target: Part) -> Result {
    let to = service.wait_for_leader()?;
    for request in requests {
        service.cluster.repeat(Sent { to, ..request.clone() });
        thread::sleep(SECOND / 4);
    }
    service.read_all(CLIENT_C)?;
    service.check_history_after(situation, target)
}

pub(crate) const DUPLICATES_IN_SNAPSHOTS: Test = Test {
    id: "duplicates-in-snapshots",
    course_name: "TestDuplicatesInSnapshotsKv",
    description: "A snapshot contains all values, and records which requests have already been \
                  applied",
    steps: &[
        "1. Disconnect one server. Let a client call Put and Append, and record the client's \
         requests",
        "2. Deliver the recorded requests again",
        "3. Reconnect the server so that it catches up from a snapshot, and restart each leader \
         until that server is elected",
        "4. Deliver the recorded requests again",
        "5. Restart all servers from their snapshots, and deliver the recorded requests again",
    ],
    run: |ctx| {
        run_on_service(ctx, Setup { snapshot_every: Some(5), ..SETUP }, duplicates_in_snapshots)
    },
    ..DEFAULT_TEST
};

fn duplicates_in_snapshots(service: &Service) -> Result {
    const SITUATION: &str = "a result was wrong after a server restored a snapshot, and the test \
        delivered requests again";
    let cluster = &service.cluster;
    // Write enough entries to move all earlier entries into a snapshot.
    let compact =
        || service.run_calls(CLIENT_B, (0..10).map(|_| service.append_call("z")).collect());
    let check_restored = || {
        service.read_all(CLIENT_C)?;
        service.check_history_after(
            "a read returned a wrong value after a server restored its state from a snapshot",
            Part::ServiceSnapshots,
        )
    };
    let lagging_server = cluster.random_server();
    service.read_all(CLIENT_C)?;
    thread::sleep(SECOND / 4);
    cluster.disconnect(lagging_server);
    let requests = write_and_repeat(service)?;

    cluster.step(3);
    compact()?;
    cluster.connect(lagging_server);
    for _ in 0..8 {
        service.read_all(CLIENT_C)?;
        thread::sleep(SECOND / 2);
        match service.wait_for_leader()? {
            leader if leader == lagging_server => break,
            leader => cluster.restart(leader)?,
        }
    }
    check_restored()?;

    cluster.step(4);
    repeat_requests(service, &requests, SITUATION, Part::ServiceSnapshots)?;

    cluster.step(5);
    compact()?;
    service.restart_all()?;
    check_restored()?;
    repeat_requests(service, &requests, SITUATION, Part::ServiceSnapshots)
}
