//! Cluster tests of the reference Raft, for behaviour that the course suites do not cover. The
//! course suites are in `raft-suite`.

mod common;

use std::sync::Arc;

use common::{Cluster, MS, eventually, in_simulation, on_both_clocks, poll_with_timeout};
use labrpc::Network;
use labrt::channel::{bounded, unbounded};
use labrt::thread;
use labrt::time::Duration;
use raft::{ApplyMsg, Command, Config, Persister, Raft, Server, Snapshot, Snapshots};

/// Number of seeds with which each test runs on the simulated clock.
const SEED_COUNT: u64 = 30;

fn int_command(value: i64) -> Command {
    Command::Int(value)
}

/// Calls to a disconnected follower hang for several seconds. After the follower reconnects, the
/// next heartbeat must still reach it.
#[test]
fn lagging_follower_catches_up_after_reconnecting() {
    in_simulation(SEED_COUNT, || {
        let cluster = Cluster::new(3);
        cluster.network.long_delays(true);
        let leader = cluster.wait_for_leader();
        let lost = (leader + 1) % 3;
        cluster.mesh.disconnect(lost);
        for value in 1..=3000 {
            cluster.server(leader).start(int_command(value)).expect("the leader");
        }
        eventually("a majority", || {
            (cluster.count_applied(3000, &int_command(3000)) == 2).then_some(())
        });
        thread::sleep(MS * 5000);
        let bytes = cluster.network.total_bytes();
        thread::sleep(MS * 1000);
        let probes = cluster.network.total_bytes() - bytes;
        assert!(probes < 1500, "{probes} bytes in an idle second with an unreachable follower");

        cluster.mesh.connect(lost);
        // The follower may have increased its term while disconnected, which causes a new election.
        eventually("a leader", || cluster.current_leader());
        cluster.agree(0, 3);
        assert_eq!(
            cluster.applied_commands(lost)[..3000],
            (1..=3000).map(int_command).collect::<Vec<_>>()
        );
    });
}

#[test]
fn restarted_follower_catches_up_on_a_long_log_within_a_second() {
    in_simulation(SEED_COUNT, || {
        let mut cluster = Cluster::new(3);
        let leader = cluster.wait_for_leader();
        let late = (leader + 1) % 3;
        cluster.crash(late);
        for value in 1..=3000 {
            cluster.server(leader).start(int_command(value)).expect("the leader");
        }
        eventually("a majority", || {
            (cluster.count_applied(3000, &int_command(3000)) == 2).then_some(())
        });
        cluster.start(late);
        let caught_up = || (cluster.applied_commands(late).len() == 3000).then_some(());
        poll_with_timeout(MS * 1000, caught_up).expect("three messages of 1000 entries are quick");
    });
}

/// Starts a cluster of a single server, and returns the server once it is the leader.
fn start_single_server(apply: labrt::channel::Sender<ApplyMsg>) -> Arc<Server> {
    let peers = Network::new().mesh(1).ends(0);
    let server = Server::make(Config { peers, me: 0, persister: Persister::new(), apply });
    eventually("a leader", || server.state().1.then_some(()));
    server
}

#[test]
fn killed_server_closes_the_apply_channel() {
    on_both_clocks(SEED_COUNT, || {
        let (apply, messages) = unbounded();
        let server = start_single_server(apply);
        server.start(int_command(7)).expect("the leader");
        assert_eq!(messages.recv().map(|m| (m.index, m.command)), Ok((1, int_command(7))));
        server.kill();
        assert!(messages.recv().is_err(), "the last sender is gone");
        assert!(!server.state().1, "a killed server leads nobody");
    });
}

#[test]
fn killed_server_stops_applying_after_a_full_channel_is_drained() {
    on_both_clocks(SEED_COUNT, || {
        let (apply, messages) = bounded(0);
        let server = start_single_server(apply);
        for value in 1..=500 {
            server.start(int_command(value)).expect("a slow state machine holds up nobody");
        }
        thread::sleep(Duration::from_millis(20));
        server.kill();
        let drained = messages.iter().count();
        assert!(drained <= 256, "{drained} messages after the kill");
    });
}

/// Starts server `me` of a mesh with one server, calls `misuse` with it, and returns the message of
/// the resulting failure.
fn failure_message(me: usize, misuse: fn(&Server)) -> String {
    let outcome = labrt::world::run(labrt::world::Config::sim(1), move || {
        let (apply, _applied) = unbounded();
        let peers = Network::new().mesh(1).ends(0);
        misuse(&Server::make(Config { me, peers, persister: Persister::new(), apply }));
    });
    let failure: Box<dyn std::error::Error> = outcome.returned().expect_err("a panic").into();
    failure.to_string()
}

#[test]
fn server_rejects_an_id_that_is_not_an_index_of_its_peers() {
    let message = failure_message(1, |_| {});
    assert!(message.contains("`me` is 1, but it must be an index of the 1 `peers`"), "{message}");
}

#[test]
fn server_rejects_a_snapshot_beyond_the_end_of_its_log() {
    let message =
        failure_message(0, |server| server.snapshot(Snapshot { index: 2, data: [].into() }));
    assert!(message.contains("index 2, but this server has not applied that index"), "{message}");
}
