//! Snapshots of tens of kilobytes, whose transfer is disturbed. A Raft that sends them in chunks
//! (Figure 13) is stopped between two of these; any other, between a snapshot and its reply.

use labkit::cluster::{Hold, Messages};
use labkit::{Result, Test};
use labrt::thread;
use labrt::time::Duration;
use raft_api::compacting::Digest;
use raft_api::{INSTALL_SNAPSHOT, ServerId};
use rand::RngExt;
use rand::seq::IndexedRandom;

use super::{EVERY, UNWEIGHTED, next_snapshot, rounds, setup};
use crate::agree::random_command;
use crate::limits::AGREE;
use crate::{Cluster, election_time, on_cluster};

pub(super) const BIG_SNAPSHOTS: Test = Test {
    id: "big-snapshots",
    course_name: "TestBigSnapshotsSnapshots",
    description: "A snapshot of 20 to 100 kB arrives whole, although its transfer is disturbed",
    steps: &[
        "1. Let a follower fall behind, and stop the transfer of a snapshot to it",
        "2. Restart the follower or the leader, take a newer snapshot, or deliver a chunk late",
        "3. Let the transfer go on, and agree on three servers",
    ],
    time_limit_s: 300.0,
    run: |ctx| on_cluster(ctx, setup(3, EVERY), big_snapshots),
    ..UNWEIGHTED
};

/// Long enough for a message to arrive and be handled.
const DELIVERY: Duration = Duration::from_millis(10);

/// A transfer that stands still, since the follower's replies are held.
struct Transfer<'a> {
    cluster: &'a Cluster,
    leader: ServerId,
    follower: ServerId,
    replies: Hold,
}

fn big_snapshots(cluster: &Cluster) -> Result {
    let disturbances: [fn(&Transfer<'_>) -> Result; 5] = [
        |it| it.cluster.restart(it.follower),
        |it| it.take_newer_snapshot(),
        |it| it.deliver_a_chunk_of_the_snapshot_before(),
        |it| it.repeat_a_chunk(),
        |it| it.take_newer_snapshot().and_then(|()| it.cluster.restart(it.leader)),
    ];
    // Small enough to be quick, and large enough for two chunks of 64 KiB.
    let bytes = if labrt::rand::rng().random_bool(0.5) { 20_000 } else { 70_000 };
    cluster.agree(Digest::resize(bytes), 3)?;
    rounds(cluster, disturbances.len() as u32, |round| {
        cluster.step(1);
        let leader = cluster.one_leader()?;
        let follower = cluster.after(leader, 1);
        cluster.crash(follower);
        cluster.submit_any(leader, EVERY);
        cluster.agree_on_any(2)?;
        cluster.take_sent_snapshots();
        let replies = cluster.hold(Messages::replies().from(follower).method(INSTALL_SNAPSHOT));
        cluster.restart(follower)?;
        let has_begun = replies.wait_for(1, election_time());
        cluster.steered_into("big snapshots arrive whole", has_begun);

        cluster.step(2);
        let transfer = Transfer { cluster, leader, follower, replies };
        disturbances[round as usize - 1](&transfer)?;

        cluster.step(3);
        transfer.replies.release();
        // A Raft may send one small chunk for each heartbeat.
        cluster.agree_within(random_command(), 3, 5 * AGREE.time()).map(drop)
    })
}

impl Transfer<'_> {
    /// Lets the leader take its next snapshot, quickly enough that nobody starts an election.
    #[expect(clippy::unnecessary_wraps, reason = "other disturbances can fail")]
    fn take_newer_snapshot(&self) -> Result {
        let Self { cluster, leader, follower, .. } = *self;
        let snapshot = next_snapshot(cluster.applied().progress()[leader]);
        cluster.cut(leader, follower);
        cluster.submit_any(leader, EVERY);
        cluster.reaches(leader, snapshot, election_time());
        thread::sleep(DELIVERY);
        cluster.heal_links();
        Ok(())
    }

    /// Delays the second chunk until the first of a newer snapshot has arrived.
    fn deliver_a_chunk_of_the_snapshot_before(&self) -> Result {
        let requests = Messages::requests().to(self.follower).method(INSTALL_SNAPSHOT);
        let late = self.cluster.hold(requests.at_most(1));
        self.replies.release_oldest();
        late.wait_for(1, election_time() / 4);
        late.stop();
        self.take_newer_snapshot()?;
        self.replies.wait_for(self.replies.count() + 1, election_time() / 4);
        late.release();
        thread::sleep(DELIVERY);
        Ok(())
    }

    /// Lets a second chunk arrive, and then one of the two again.
    #[expect(clippy::unnecessary_wraps, reason = "other disturbances can fail")]
    fn repeat_a_chunk(&self) -> Result {
        self.replies.release_oldest();
        self.replies.wait_for(1, election_time() / 4);
        let requests = self.cluster.take_sent_snapshots();
        let latest = &requests[requests.len().saturating_sub(2)..];
        if let Some(sent) = latest.choose(&mut labrt::rand::rng()) {
            self.cluster.repeat(sent.clone());
        }
        thread::sleep(DELIVERY);
        Ok(())
    }
}
