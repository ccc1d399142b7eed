//! Workloads in which a follower receives a stale AppendEntries, or a leader has stale information
//! about its followers.
//!
//! The next heartbeat repairs most of the damage from such bugs, and a rejected request does not
//! prove that there is damage. These workloads therefore delay the repair until the damage is
//! visible in a vote request or in a commit.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labkit::Result;
use labkit::cluster::Messages;
use labrt::thread;

use super::agree::random_command;
use super::steering::{DELIVERY_TIME, wait_until};
use super::{Cluster, election_time, filters};

/// Number of commands that a partitioned leader accepts and later loses. This is more than the
/// number of entries, including blank entries, that the other servers commit during the partition.
const LOST_ENTRIES: usize = 12;

/// Descriptions of the steps of the [`late_entries`] workload.
pub(crate) const LATE_ENTRIES_STEPS: &[&str] = &[
    "1. Commit a command on three servers, and disconnect one follower",
    "2. Delay one AppendEntries request to the connected follower, and let that follower receive a \
     newer entry first",
    "3. Disconnect the leader, deliver the delayed AppendEntries request, and commit a command on \
     the two followers",
    "4. Commit a command on three servers",
];

/// Checks on three servers that a delayed AppendEntries does not truncate a follower's log. A
/// follower that truncates its log loses a newer entry that may be committed (§5.3).
pub(crate) fn late_entries(cluster: &Cluster) -> Result {
    cluster.run_until_reached("a late AppendEntries cuts no log", 1, |_| {
        deliver_late_append(cluster, true)
    })?;
    cluster.run_until_reached("a late heartbeat cuts no log", 1, |_| {
        deliver_late_append(cluster, false)
    })
}

/// Delivers an AppendEntries to a follower after the follower has received a newer entry. The
/// delayed request is a heartbeat unless `has_entry` is set. Returns whether the cluster reached
/// this situation.
fn deliver_late_append(cluster: &Cluster, has_entry: bool) -> Result<bool> {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let leader = cluster.one_leader()?;
    let [follower, lagging] = [1, 2].map(|offset| cluster.after(leader, offset));
    cluster.disconnect(lagging);

    cluster.step(2);
    let last_index = Arc::new(AtomicU64::new(0));
    let filter_last_index = Arc::clone(&last_index);
    let requests = filters::append_requests(move |append| {
        filter_last_index.store(append.last().index, Ordering::Relaxed);
        append.entries.is_empty() != has_entry
    });
    let late_request = cluster.hold(requests.to(follower).at_most(1));
    cluster.submit_any(leader, has_entry.into());
    let is_held = late_request.wait_for(1, election_time());
    // Hold back the acknowledgements, so that the next entry is not committed yet. Otherwise, many
    // implementations would reject the delayed request, because it starts before their commit
    // index.
    let acknowledgements =
        cluster.hold(filters::acknowledgements(last_index.load(Ordering::Relaxed) + 1));
    let started = cluster.submit(leader, &random_command());
    let is_overtaken = wait_until(election_time(), || {
        acknowledgements.count() > 0
            || started.is_some_and(|entry| cluster.committed(entry.index).command.is_some())
    });

    cluster.step(3);
    cluster.disconnect(leader);
    late_request.release();
    acknowledgements.release();
    thread::sleep(DELIVERY_TIME);
    cluster.connect(lagging);
    cluster.agree_on_connected()?;

    cluster.step(4);
    cluster.recover_cluster().map(|()| is_held && is_overtaken)
}

/// Descriptions of the steps of the [`returning_leader`] workload.
pub(crate) const RETURNING_LEADER_STEPS: &[&str] = &[
    "1. Commit a command on five servers. Call the leader A, and the followers B, C, D and E",
    "2. Partition servers A and B from the other servers, submit commands to leader A, and delay \
     B's last reply",
    "3. Commit a command on servers C, D and E. Then reconnect server A, which must replace its \
     uncommitted entries, and commit again",
    "4. Let server A win an election, and disconnect servers C and D",
    "5. Submit a command to leader A, which can reach only server E. Deliver server B's delayed \
     reply, and check that the command is not committed",
    "6. Reconnect servers B, C and D, and commit a command on five servers",
];

/// Checks on five servers that a leader resets its match indices when it is elected a second time.
/// A leader that keeps the match indices from its first term commits without a majority (Figure 2,
/// "Reinitialized after election").
pub(crate) fn returning_leader(cluster: &Cluster) -> Result {
    cluster.run_until_reached("a leader counts only its own term's answers", 1, |_| {
        reelect_former_leader(cluster)
    })
}

fn reelect_former_leader(cluster: &Cluster) -> Result<bool> {
    cluster.step(1);
    cluster.agree_on_any(5)?;
    let a = cluster.one_leader()?;
    let servers = [0, 1, 2, 3, 4].map(|offset| cluster.after(a, offset));
    cluster.ctx().assign_letters(&servers);
    let [_, b, c, d, _] = servers;

    cluster.step(2);
    cluster.partition(&[vec![a, b]]);
    cluster.submit_any(a, LOST_ENTRIES);
    thread::sleep(election_time() / 4);
    let late_reply = cluster.hold(Messages::replies().from(b).to(a).at_most(1));
    cluster.submit_any(a, 1);
    late_reply.wait_for(1, election_time() / 4);
    late_reply.stop();

    cluster.step(3);
    cluster.disconnect_all([a, b]);
    cluster.heal_links();
    cluster.agree_on_any(3)?;
    // Leave server B disconnected, because its next reply would correct the match index that A has
    // stored for B.
    cluster.connect(a);
    cluster.agree_on_connected()?;

    cluster.step(4);
    let is_elected = cluster.try_elect(a);
    cluster.disconnect_all([c, d]);

    cluster.step(5);
    let started = cluster.submit(a, &random_command()).filter(|_| is_elected);
    late_reply.release();
    thread::sleep(election_time());
    started.map_or(Ok(()), |started| cluster.nobody_committed(started.index))?;

    cluster.step(6);
    cluster.connect_all([b, c, d]);
    cluster.agree_on_any(5).map(|_| started.is_some())
}
