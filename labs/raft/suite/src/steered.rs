//! Workloads that drive a cluster into situations in which known Raft bugs cause visible damage.
//!
//! The checkers detect these bugs in the messages, but only if the messages can be decoded. These
//! workloads make the bugs visible for any message format, because they lead to wrong applied
//! entries or wrong leaders.
//!
//! The workloads themselves only check that the cluster makes progress. Every test already fails
//! automatically if two commands are applied at one index, or if two servers lead one term.

use labkit::Result;
use labrt::thread;
use raft_api::ServerId;

use super::agree::random_command;
use super::{Cluster, election_time, filters};
pub use crate::rival_candidates::{SECOND_CANDIDATE_STEPS, second_candidate};
use crate::steering::{BACKLOG_ENTRIES, DELIVERY_TIME, SHORT_WAIT};

/// Number of rounds of each workload. Several rounds are needed, because both correct and faulty
/// implementations may deviate from the planned sequence of events.
const ROUNDS: u32 = 3;

/// Descriptions of the steps of the [`figure8`] workload.
pub const FIGURE8_STEPS: &[&str] = &[
    "1. Commit a command on three servers. Call the leader A",
    "2. Disconnect leader A, and submit a command to A",
    "3. Wait for a new leader (server B), disconnect B, and submit a different command to B",
    "4. Reconnect server A, which is elected again and replicates its old entry to server C. \
     Server A must not commit that entry",
    "5. Disconnect server A, and reconnect server B, which is elected and overwrites A's old \
     entry. Commit a command on servers B and C",
    "6. Reconnect server A, and commit a command on three servers",
];

/// Drives three servers through Figure 8 of the Raft paper. A faulty leader commits an entry of an
/// earlier term by counting the entry's replicas. That leader then applies a command that the next
/// leader overwrites (§5.4.2).
pub fn figure8(cluster: &Cluster) -> Result {
    cluster.run_until_reached("replicas of an earlier term's entry do not count", ROUNDS, |round| {
        cluster.step(1);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;
        cluster.ctx().assign_letters(&[a]);
        if round > ROUNDS {
            cluster.ctx().at(
                "Restart leader A while its log contains many entries that no other server has",
            );
            return figure8_with_long_log(cluster, a);
        }

        cluster.step(2);
        cluster.disconnect(a);
        let old_entry = cluster.submit(a, &random_command());

        cluster.step(3);
        let b = cluster.one_leader()?;
        cluster.ctx().assign_letters(&[a, b, cluster.third_server(a, b)]);
        cluster.disconnect(b);
        cluster.submit(b, &random_command());

        cluster.step(4);
        let term = cluster.term_of(b);
        cluster.connect(a);
        let is_elected = cluster.leader_after(term)? == a;
        thread::sleep(election_time());
        let is_uncommitted =
            old_entry.is_some_and(|entry| cluster.committed(entry.index).command.is_none());

        cluster.step(5);
        cluster.disconnect(a);
        cluster.connect(b);
        cluster.agree_on_connected()?;

        cluster.step(6);
        cluster.connect(a);
        cluster.agree_on_any(3)?;
        Ok(is_elected && is_uncommitted)
    })
}

/// Lets `leader` win another election while it has many unreplicated entries of an earlier term.
/// Returns whether the leader sends some of these entries without its no-op entry, which is the
/// blank entry that a new leader may append.
///
/// The log must be long, because with a short log the no-op entry prevents the Figure 8 situation.
fn figure8_with_long_log(cluster: &Cluster, leader: ServerId) -> Result<bool> {
    cluster.disconnect_all([leader, cluster.after(leader, 1)]);
    cluster.submit_any(leader, BACKLOG_ENTRIES);
    thread::sleep(DELIVERY_TIME);
    let old_entries = cluster.hold(filters::append_requests(|append| {
        !append.entries.is_empty() && append.last().term < append.term
    }));
    cluster.restart(leader)?;
    let is_reached = old_entries.wait_for(1, 4 * election_time());
    old_entries.discard();
    cluster.agree_on_connected()?;
    cluster.recover_cluster().map(|()| is_reached)
}

/// Descriptions of the steps of the [`deposed_leader`] workload.
pub const DEPOSED_LEADER_STEPS: &[&str] = &[
    "1. Let a former leader with a longer log accept a heartbeat from the new leader, and delay \
     the reply",
    "2. Disconnect the new leader, submit a command to it, and deliver the delayed reply. The \
     command must not be committed",
    "3. Commit a command on three servers. Call the leader A",
    "4. Delay an entry from leader A, disconnect A, wait for a new leader (server B), and commit a \
     command on servers B and C",
    "5. Disconnect leader B, and reconnect the old leader A. Server C must reject the entries that \
     A sends",
    "6. Reconnect server B, and commit a command on three servers",
];

/// Checks that a deposed leader cannot commit entries by replicating them to a follower of the new
/// leader (§5.1). The test uses three servers. If the follower accepts the stale entries, or the
/// deposed leader counts a rejection as a success, two different commands are committed at one
/// index.
pub fn deposed_leader(cluster: &Cluster) -> Result {
    // Run two rounds. The new leader's log is empty in the first round, and has entries in the
    // second.
    cluster.run_until_reached("a reply counts only for its request", 2, |_| {
        delay_heartbeat_reply(cluster)
    })?;
    cluster.run_until_reached("a deposed leader's entries are refused", ROUNDS, |round| {
        cluster.step(3);
        cluster.agree_on_any(3)?;
        let a = cluster.one_leader()?;
        cluster.ctx().assign_letters(&[a]);

        cluster.step(4);
        let term = cluster.term_of(a);
        // Hold back the entries that leader A sends now, and deliver them later. Once A is
        // disconnected, it may step down before it can send anything to a follower.
        let held_entries = cluster.hold(filters::nonempty_appends().from(a));
        if round > 1 {
            cluster.submit(a, &random_command());
            held_entries.wait_for(2, election_time() / 4);
        }
        cluster.disconnect(a);
        // Poll often for the new leader, so that A is disconnected only briefly. Leader A may stop
        // sending entries to servers that have not replied for a long time.
        let b = cluster.leader_after(term)?;
        cluster.ctx().assign_letters(&[a, b, cluster.third_server(a, b)]);
        cluster.agree_on_any(2)?;

        cluster.step(5);
        cluster.disconnect(b);
        // Submit the command before reconnecting leader A, so that the first message that arrives
        // from A contains the entry.
        let is_reached = cluster.submit(a, &random_command()).is_some() || held_entries.count() > 0;
        held_entries.release();
        cluster.connect(a);
        thread::sleep(election_time());

        cluster.step(6);
        cluster.connect(b);
        cluster.agree_on_any(3).map(|_| is_reached)
    })
}

/// Delays a follower's reply to a heartbeat. The reply acknowledges a prefix of the log. It is
/// delivered when the logs of both the leader and the follower are longer than that prefix. Returns
/// whether the cluster reached this situation.
fn delay_heartbeat_reply(cluster: &Cluster) -> Result<bool> {
    cluster.step(1);
    let old_leader = cluster.one_leader()?;
    cluster.disconnect(old_leader);
    cluster.submit_any(old_leader, 3);
    let leader = cluster.leader_after(cluster.term_of(old_leader))?;
    let held_reply = cluster.hold(filters::acknowledgements(0).from(old_leader).to(leader));
    cluster.connect(old_leader);
    let is_held = held_reply.wait_for(1, election_time());

    cluster.step(2);
    cluster.disconnect(leader);
    let started = cluster.submit(leader, &random_command());
    held_reply.release();
    thread::sleep(SHORT_WAIT);
    cluster.recover_cluster().map(|()| is_held && started.is_some())
}
