//! Finds out how far a follower must fall behind before its leader sends a snapshot.
//!
//! A leader may keep some of the entries that its snapshot covers, and send those entries instead
//! of the snapshot. A test that lets a follower miss a fixed number of entries would never see an
//! InstallSnapshot from such a leader.

use labkit::Result;

use super::SNAPSHOT_INTERVAL;
use crate::Cluster;

/// How many extra entries a follower misses in each attempt to make the leader send a snapshot. If
/// all attempts fail, the leader probably never sends snapshots. The test's remaining rounds then
/// use the final 0, which keeps them short.
const EXTRA_ENTRY_COUNTS: [usize; 5] =
    [0, SNAPSHOT_INTERVAL, 3 * SNAPSHOT_INTERVAL, 10 * SNAPSHOT_INTERVAL, 0];

/// Finds out how many extra entries a follower must miss before its leader sends a snapshot. A test
/// uses one `SnapshotLag` for all of its rounds, so that the search is not repeated.
pub(super) struct SnapshotLag<'a> {
    cluster: &'a Cluster,
    /// Number of attempts in which no leader sent a snapshot. This number selects the next value
    /// from `EXTRA_ENTRY_COUNTS`, and stops growing at the last value.
    attempt: usize,
}

impl<'a> SnapshotLag<'a> {
    pub(super) fn new(cluster: &'a Cluster) -> Self {
        Self { cluster, attempt: 0 }
    }

    /// Runs `round`, and repeats it with a longer lag until a leader sends a snapshot. Returns the
    /// result of the last call.
    ///
    /// `round` receives the number of extra entries that its follower must miss.
    pub(super) fn until_sent<T>(&mut self, mut round: impl FnMut(usize) -> Result<T>) -> Result<T> {
        let sent_count = || *self.cluster.lab().observers.snapshot_request_count.lock();
        loop {
            let count_before = sent_count();
            let result = round(EXTRA_ENTRY_COUNTS[self.attempt])?;
            let is_sent = sent_count() > count_before;
            let last_attempt = EXTRA_ENTRY_COUNTS.len() - 1;
            if !is_sent {
                self.attempt = last_attempt.min(self.attempt + 1);
            }
            if is_sent || self.attempt == last_attempt {
                return Ok(result);
            }
        }
    }
}
