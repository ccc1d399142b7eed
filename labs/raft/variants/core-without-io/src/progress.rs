//! The leader's replication state for one follower.
//!
//! The leader sends entries as soon as two conditions hold: no entries are in flight to the
//! follower, and the follower has replied since entries were last lost. Otherwise the leader sends
//! only empty heartbeats. This avoids resending the same entries to an unreachable server.
//! Replication resumes with the first reply from that server.

use contracts::raft::{LogIndex, ServerId};
use labrt::time::Duration;

use crate::timing::{ACK_TIMEOUT, HEARTBEAT_INTERVAL, MAX_ENTRIES_PER_MESSAGE};

/// The leader's replication state for one follower (Figure 2, "Volatile state on leaders").
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    /// Index of the next entry to send to the follower.
    pub(crate) next: LogIndex,
    /// Highest log index that is known to be replicated on the follower.
    pub(crate) matched: LogIndex,
    /// Index of the last entry in flight to the follower, and the time at which the entries in
    /// flight are considered lost.
    in_flight: Option<(LogIndex, Duration)>,
    /// Whether the follower is considered reachable. Becomes `false` when entries in flight are
    /// lost, and `true` again when the follower replies.
    is_responsive: bool,
    /// Time at which the next heartbeat to the follower is due.
    next_heartbeat_at: Duration,
}

impl Progress {
    /// Creates the replication state for a follower. The first request is due immediately.
    pub(crate) fn create(next: LogIndex, matched: LogIndex, now: Duration) -> Self {
        Self { next, matched, in_flight: None, is_responsive: true, next_heartbeat_at: now }
    }

    /// Returns the time at which the next request to the follower is due. `last` is the leader's
    /// last log index.
    pub(crate) fn due_at(&self, last: LogIndex) -> Duration {
        if self.next <= last && self.can_send_entries() {
            Duration::ZERO
        } else {
            self.next_heartbeat_at
        }
    }

    /// Records that a request is being sent to the follower. Returns how many of the `available`
    /// entries the request may contain.
    pub(crate) fn record_send(&mut self, available: usize, now: Duration) -> usize {
        if self.in_flight.is_some_and(|(_, deadline)| now >= deadline) {
            self.mark_entries_lost();
        }
        let count =
            if self.can_send_entries() { available.min(MAX_ENTRIES_PER_MESSAGE) } else { 0 };
        if count > 0 {
            self.in_flight = Some((self.next + count as LogIndex - 1, now + ACK_TIMEOUT));
        }
        self.next_heartbeat_at = now + HEARTBEAT_INTERVAL;
        count
    }

    /// Records that the follower has stored all entries up to `index`.
    pub(crate) fn record_match(&mut self, index: LogIndex) {
        self.is_responsive = true;
        self.matched = self.matched.max(index);
        self.next = self.next.max(self.matched + 1);
        if self.in_flight.is_some_and(|(last, _)| last <= self.matched) {
            self.in_flight = None;
        }
    }

    /// Records that the follower rejected a request because its log does not match at index `prev`.
    /// `hint` is the follower's suggestion for the next index. The next index stays unchanged if
    /// the follower has acknowledged `prev` in the meantime, or if the rejection would not lower
    /// it.
    pub(crate) fn record_rejection(&mut self, prev: LogIndex, hint: LogIndex) {
        self.is_responsive = true;
        let next = hint.min(prev).max(self.matched + 1);
        if prev > self.matched && next < self.next {
            self.next = next;
            self.in_flight = None;
        }
    }

    /// Records that a request received no reply. `last` is the index of the last entry of that
    /// request.
    pub(crate) fn record_no_reply(&mut self, last: LogIndex) {
        if self.in_flight.is_some_and(|(in_flight, _)| in_flight == last) {
            self.mark_entries_lost();
        }
    }

    fn mark_entries_lost(&mut self) {
        self.in_flight = None;
        self.is_responsive = false;
    }

    fn can_send_entries(&self) -> bool {
        self.is_responsive && self.in_flight.is_none()
    }

    /// Converts this progress to the `Follower` type that the white-box suite reads.
    pub(crate) fn to_follower(&self, id: ServerId) -> contracts::raft::Follower {
        contracts::raft::Follower { id, next_index: self.next, match_index: self.matched }
    }
}
