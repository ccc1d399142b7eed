//! Finds out how far a follower must fall behind before its leader sends a snapshot.
//!
//! A leader may keep some of the entries that its snapshot covers, and send those entries instead
//! of the snapshot. A test that lets a follower miss a fixed number of entries would never see an
//! InstallSnapshot from such a leader.

use labkit::Result;

use super::SNAPSHOT_INTERVAL;
use crate::Cluster;

/// The numbers of extra entries that a follower misses, in the order in which they are tried. The
/// final 0 is for a leader that never sends an InstallSnapshot, so that later rounds are short.
const EXTRA_ENTRY_COUNTS: [usize; 5] =
    [0, SNAPSHOT_INTERVAL, 3 * SNAPSHOT_INTERVAL, 10 * SNAPSHOT_INTERVAL, 0];

/// The number of extra entries that a follower must miss to get a snapshot. One test uses the same
/// `SnapshotLag` for all of its rounds.
pub(super) struct SnapshotLag<'a> {
    cluster: &'a Cluster,
    /// Index into `EXTRA_ENTRY_COUNTS`.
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
