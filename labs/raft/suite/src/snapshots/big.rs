//! Tests interrupted transfers of snapshots of tens of kilobytes.
//!
//! If the Raft sends snapshots in chunks (Figure 13), the transfer is paused between two chunks.
//! Otherwise it is paused between the snapshot and its reply.

use labkit::cluster::{Hold, Messages};
use labkit::{Result, Test};
use labrt::thread;
use labrt::time::Duration;
use raft_api::compacting::Digest;
use raft_api::{INSTALL_SNAPSHOT, ServerId};
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::lag::SnapshotLag;
use super::{
    SNAPSHOT_INTERVAL, UNWEIGHTED_TEST, next_snapshot_index, run_rounds, snapshot_setup,
    take_sent_snapshots, wait_until_applied,
};
use crate::agree::random_command;
use crate::limits::AGREE_TIMEOUT;
use crate::{Cluster, election_time, on_cluster};

pub(super) const BIG_SNAPSHOTS: Test = Test {
    id: "big-snapshots",
    course_name: "TestBigSnapshotsSnapshots",
    description: "A follower receives a complete snapshot of 20 to 100 kB, even if the transfer is \
                  interrupted",
    steps: &[
        "1. Let a follower fall behind, and pause the transfer of the leader's snapshot to the \
         follower",
        "2. Restart the follower or the leader, take a newer snapshot, or deliver a chunk of the \
         snapshot late",
        "3. Resume the snapshot transfer, and commit a command on all three servers",
    ],
    time_limit_s: 300.0,
    run: |ctx| on_cluster(ctx, snapshot_setup(3, SNAPSHOT_INTERVAL), big_snapshots),
    ..UNWEIGHTED_TEST
};

/// Time that is long enough for a message to arrive and be handled.
const DELIVERY_TIME: Duration = Duration::from_millis(10);

/// A snapshot transfer that is paused, because the test holds back the follower's replies.
struct PausedTransfer<'a> {
    cluster: &'a Cluster,
    leader: ServerId,
    follower: ServerId,
    replies: Hold,
}

type Disturbance = fn(&PausedTransfer<'_>) -> Result;

fn big_snapshots(cluster: &Cluster) -> Result {
    let disturbances: [Disturbance; 5] = [
        |transfer| transfer.cluster.restart(transfer.follower),
        |transfer| transfer.take_newer_snapshot(),
        |transfer| transfer.deliver_outdated_chunk(),
        |transfer| transfer.repeat_a_chunk(),
        |transfer| {
            transfer.take_newer_snapshot().and_then(|()| transfer.cluster.restart(transfer.leader))
        },
    ];
    // The smaller snapshot size keeps the test fast. The larger size needs two chunks even if a
    // chunk has 64 KiB.
    let bytes = if labrt::rand::rng().random_bool(0.5) { 20_000 } else { 70_000 };
    cluster.agree(Digest::resize(bytes), 3)?;
    let mut lag = SnapshotLag::new(cluster);
    run_rounds(cluster, disturbances.len() as u32, |round| {
        let disturb = disturbances[round as usize - 1];
        let has_begun =
            lag.until_sent(|extra_lag| disturb_transfer(cluster, extra_lag, disturb))?;
        cluster.record_reached("big snapshots arrive whole", has_begun);
        Ok(())
    })
}

/// Lets a follower fall behind so that it needs a snapshot. Pauses the snapshot's transfer by
/// holding back the follower's replies, and calls `disturb`. Returns whether the transfer had begun
/// before `disturb` was called.
fn disturb_transfer(cluster: &Cluster, extra_lag: usize, disturb: Disturbance) -> Result<bool> {
    cluster.step(1);
    let leader = cluster.one_leader()?;
    let follower = cluster.after(leader, 1);
    cluster.crash(follower);
    cluster.submit_any(leader, SNAPSHOT_INTERVAL + extra_lag);
    cluster.agree_on_any(2)?;
    take_sent_snapshots(cluster);
    let replies = cluster.hold(Messages::replies().from(follower).method(INSTALL_SNAPSHOT));
    cluster.restart(follower)?;
    let has_begun = replies.wait_for(1, election_time());

    cluster.step(2);
    let transfer = PausedTransfer { cluster, leader, follower, replies };
    disturb(&transfer)?;

    cluster.step(3);
    transfer.replies.release();
    // Allow extra time, because a Raft may send only one small chunk per heartbeat.
    cluster.agree_within(random_command(), 3, 5 * AGREE_TIMEOUT.time()).map(|_| has_begun)
}

impl PausedTransfer<'_> {
    /// Makes the leader take its next snapshot, quickly enough that no server starts an election.
    #[expect(clippy::unnecessary_wraps, reason = "other disturbances can fail")]
    fn take_newer_snapshot(&self) -> Result {
        let Self { cluster, leader, follower, .. } = *self;
        let snapshot_index = next_snapshot_index(cluster.applied().progress()[leader]);
        cluster.cut(leader, follower);
        cluster.submit_any(leader, SNAPSHOT_INTERVAL);
        wait_until_applied(cluster, leader, snapshot_index, election_time());
        thread::sleep(DELIVERY_TIME);
        cluster.heal_links();
        Ok(())
    }

    /// Delays the second chunk of the snapshot until the first chunk of a newer snapshot has
    /// arrived.
    fn deliver_outdated_chunk(&self) -> Result {
        let requests = Messages::requests().to(self.follower).method(INSTALL_SNAPSHOT);
        let late_chunk = self.cluster.hold(requests.at_most(1));
        self.replies.release_oldest();
        late_chunk.wait_for(1, election_time() / 4);
        late_chunk.stop();
        self.take_newer_snapshot()?;
        self.replies.wait_for(self.replies.count() + 1, election_time() / 4);
        late_chunk.release();
        thread::sleep(DELIVERY_TIME);
        Ok(())
    }

    /// Lets a second chunk of the snapshot arrive, and then delivers one of the last two chunks
    /// again.
    #[expect(clippy::unnecessary_wraps, reason = "other disturbances can fail")]
    fn repeat_a_chunk(&self) -> Result {
        self.replies.release_oldest();
        self.replies.wait_for(1, election_time() / 4);
        let requests = take_sent_snapshots(self.cluster);
        let latest = &requests[requests.len().saturating_sub(2)..];
        if let Some(request) = latest.choose(&mut labrt::rand::rng()) {
            self.cluster.repeat(request.clone());
        }
        thread::sleep(DELIVERY_TIME);
        Ok(())
    }
}
