//! Whole clusters: what no suite asks of a Raft. To what they ask, `raft-suite` holds this one.

mod common;

use std::sync::Arc;

use common::{Cluster, MS, eventually, in_both_worlds, in_simulation, within};
use contracts::raft::{Command, Config, Persister, Raft};
use labrpc::Network;
use labrt::channel::{bounded, unbounded};
use labrt::thread;
use labrt::time::Duration;
use raft::Server;

/// Simulated runs of each body.
const SEEDS: u64 = 30;

fn int(value: i64) -> Command {
    Command::Int(value)
}

/// Calls to the lost follower hang for seconds; when it is back, the next heartbeat finds it.
#[test]
fn a_follower_far_behind_catches_up_soon() {
    in_simulation(SEEDS, || {
        let mut cluster = Cluster::new(3);
        cluster.network.long_delays(true);
        let leader = cluster.leader();
        let lost = (leader + 1) % 3;
        cluster.disconnect(lost);
        for value in 1..=3000 {
            cluster.server(leader).start(int(value)).expect("the leader");
        }
        eventually("a majority", || (cluster.count(3000, &int(3000)) == 2).then_some(()));
        thread::sleep(MS * 5000);
        let bytes = cluster.network.total_bytes();
        thread::sleep(MS * 1000);
        let probes = cluster.network.total_bytes() - bytes;
        assert!(probes < 1500, "{probes} bytes in an idle second with an unreachable follower");

        cluster.connect(lost);
        // The follower's own term may have grown; the cluster then elects anew.
        eventually("a leader", || cluster.leader_now());
        cluster.agree(0, 3);
        assert_eq!(cluster.applied(lost)[..3000], (1..=3000).map(int).collect::<Vec<_>>());
    });
}

#[test]
fn a_long_log_of_a_healthy_leader_reaches_a_follower_within_a_second() {
    in_simulation(SEEDS, || {
        let mut cluster = Cluster::new(3);
        let leader = cluster.leader();
        let late = (leader + 1) % 3;
        cluster.crash(late);
        for value in 1..=3000 {
            cluster.server(leader).start(int(value)).expect("the leader");
        }
        eventually("a majority", || (cluster.count(3000, &int(3000)) == 2).then_some(()));
        cluster.start(late);
        cluster.connect(late);
        let caught_up = || (cluster.applied(late).len() == 3000).then_some(());
        within(MS * 1000, caught_up).expect("three messages of 1000 entries are quick");
    });
}

/// A server of one, which commits alone.
fn alone(apply: labrt::channel::Sender<contracts::raft::ApplyMsg>) -> Arc<Server> {
    let peers = vec![Network::new().make_end("unused")];
    let server = Server::make(Config { peers, me: 0, persister: Persister::new(), apply });
    eventually("a leader", || server.state().1.then_some(()));
    server
}

#[test]
fn a_killed_server_closes_its_apply_channel() {
    in_both_worlds(SEEDS, || {
        let (apply, messages) = unbounded();
        let server = alone(apply);
        server.start(int(7)).expect("the leader");
        assert_eq!(messages.recv().map(|m| (m.index, m.command)), Ok((1, int(7))));
        server.kill();
        assert!(messages.recv().is_err(), "the last sender is gone");
        assert!(!server.state().1, "a killed server leads nobody");
    });
}

#[test]
fn a_killed_server_that_was_blocked_on_a_full_channel_ends_once_it_is_drained() {
    in_both_worlds(SEEDS, || {
        let (apply, messages) = bounded(0);
        let server = alone(apply);
        for value in 1..=500 {
            server.start(int(value)).expect("a slow state machine holds up nobody");
        }
        thread::sleep(Duration::from_millis(20));
        server.kill();
        let drained = messages.iter().count();
        assert!(drained <= 256, "{drained} messages after the kill");
    });
}
