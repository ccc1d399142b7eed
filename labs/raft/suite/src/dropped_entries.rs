//! A workload in which a former leader must discard its conflicting entries and keep all other
//! entries (§5.3).
//!
//! With pre-votes, a server that has lost an entry never starts an election against servers that
//! have the entry. The workload therefore makes a second server lack that entry. An election
//! between these two servers then reveals the loss.

use std::sync::atomic::{AtomicU64, Ordering};

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;
use raft_api::LogIndex;

use crate::agree::random_command;
use crate::steering::{BACKLOG_ENTRIES, DELIVERY_TIME, wait_until};
use crate::{Cluster, election_time, filters};

/// Number of commands that a disconnected leader accepts and must later discard.
const DROPPED_COMMANDS: usize = 5;
/// Number of commands for which the leader never receives the followers' acknowledgements.
const UNACKNOWLEDGED_COMMANDS: usize = 4;

/// Descriptions of the steps of the [`dropped_entries`] workload.
pub const DROPPED_STEPS: &[&str] = &[
    "1. Commit a command on three servers (in round 3, submit 70 commands first). Call the leader \
     A",
    "2. Disconnect leader A while it replicates four commands, and submit a few more commands to \
     A, which A cannot commit",
    "3. Restart server A, which stays disconnected and has uncommitted commands in its log",
    "4. Commit a command on the two connected servers. In round 3, restart their leader and \
     commit another command. Call their leader B and the follower C",
    "5. Crash server C, and reconnect server A, which must replace its conflicting entries with an \
     entry that C does not have",
    "6. Crash server B, and restart servers A and C. Server A must not restore the entries that it \
     discarded",
    "7. Commit a command on servers A and C",
    "8. Restart server B",
    "9. Crash a follower, commit a command on the other two servers, and restart all servers",
    "10. Delay the AppendEntries requests of each new leader, so that the leader is replaced \
     before it commits an entry",
    "11. Commit a command on three servers",
];

/// Checks on three servers that a former leader permanently discards its conflicting entries, and
/// keeps all other entries. The former leader rejoins the cluster, and is restarted after its log
/// has been repaired.
pub fn dropped_entries(cluster: &Cluster) -> Result {
    cluster.run_until_reached("a repaired log is saved", 3, |round| {
        // Round 2 uses only two conflicting entries, so that the repair does not change the length
        // of the log.
        restart_after_log_repair(cluster, if round == 2 { 2 } else { DROPPED_COMMANDS }, round == 3)
    })?;
    cluster
        .run_until_reached("a deposed leader keeps its entries", 1, |_| depose_new_leaders(cluster))
}

/// Runs one round in which the log of the former leader A is repaired, and A then restarts. Returns
/// whether A had accepted a conflicting entry.
///
/// If `is_long` is set, the log is long, so the repair may take several requests. The first
/// requests only repeat entries that A already has. These requests must not make A commit its later
/// entries.
fn restart_after_log_repair(
    cluster: &Cluster,
    dropped_count: usize,
    is_long: bool,
) -> Result<bool> {
    cluster.step(1);
    if is_long {
        cluster.submit_any(cluster.one_leader()?, BACKLOG_ENTRIES);
    }
    cluster.agree_on_connected()?;
    let a = cluster.one_leader()?;
    cluster.ctx().assign_letters(&[a]);

    cluster.step(2);
    // Hold back the replies, so that leader A does not learn that the next commands are committed.
    // The repair of its log may then start before the index at which the logs diverge.
    let replies = cluster.hold(Messages::replies().to(a));
    cluster.submit_any(a, UNACKNOWLEDGED_COMMANDS);
    thread::sleep(DELIVERY_TIME);
    cluster.disconnect(a);
    replies.discard();
    let has_conflict = cluster.submit(a, &random_command()).is_some();
    cluster.submit_any(a, dropped_count - 1);

    cluster.step(3);
    cluster.start(a)?;

    cluster.step(4);
    cluster.agree_on_any(2)?;
    if is_long {
        // Restart the leader, so that the next leader first tries an index at which server A has a
        // different entry.
        cluster.restart(cluster.one_leader()?)?;
        cluster.agree_on_connected()?;
    }
    let b = cluster.one_leader()?;
    let c = cluster.third_server(a, b);
    cluster.ctx().assign_letters(&[a, b, c]);

    cluster.step(5);
    cluster.crash(c);
    // Submit the entry before server A reconnects, so that it arrives together with the log repair.
    // An entry that arrived later would make A save its log again.
    let started = cluster.submit(b, &random_command());
    let index = started.map_or(LogIndex::MAX, |entry| entry.index);
    let acknowledgements = cluster.hold(filters::acknowledgements(index).from(a));
    cluster.connect(a);
    let is_repaired = wait_until(2 * election_time(), || {
        acknowledgements.count() > 0 || cluster.applied().progress()[a] >= index
    });
    acknowledgements.release();
    if !is_repaired {
        cluster.agree_on_connected()?;
    }
    thread::sleep(DELIVERY_TIME);

    cluster.step(6);
    cluster.crash(b);
    cluster.restart(a)?;
    cluster.restart(c)?;

    cluster.step(7);
    cluster.agree_on_connected()?;

    cluster.step(8);
    cluster.restart(b)?;
    Ok(has_conflict)
}

/// Restarts all servers, and lets each new leader be deposed before it commits anything. Returns
/// whether the first leader was deposed.
///
/// After a restart, a leader does not know which of its entries are committed.
fn depose_new_leaders(cluster: &Cluster) -> Result<bool> {
    cluster.step(9);
    cluster.agree_on_connected()?;
    cluster.crash(cluster.after(cluster.one_leader()?, 1));
    cluster.agree_on_any(2)?;
    cluster.disconnect_all(cluster.servers());
    cluster.servers().try_for_each(|server| cluster.restart(server))?;

    cluster.step(10);
    // Hold back only the AppendEntries of the latest term. Requests from an earlier leader are
    // delivered, so that a reply deposes that leader.
    let latest_term = AtomicU64::new(0);
    let entries = cluster.hold(filters::append_requests(move |append| {
        append.term >= latest_term.fetch_max(append.term, Ordering::Relaxed)
    }));
    let first_leader = cluster.leader_after(0)?;
    let is_deposed = wait_until(3 * election_time(), || !cluster.claims_leadership(first_leader));
    thread::sleep(2 * election_time());

    cluster.step(11);
    entries.discard();
    cluster.agree_on_connected().map(|()| is_deposed)
}
