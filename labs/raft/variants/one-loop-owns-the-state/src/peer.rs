//! The leader's replication state for one follower.
//!
//! While the leader does not know up to which index the follower's log matches, it *probes* with
//! empty requests. After the follower accepts a probe, the leader *streams*: it sends each new
//! entry once, without waiting for earlier replies. If entries are lost, the leader returns to
//! probing.

use contracts::raft::LogIndex;
use labrt::time::Instant;

use crate::event::SentAppend;
use crate::timing::{
    HEARTBEAT_INTERVAL, MAX_ENTRIES_PER_MESSAGE, MAX_IN_FLIGHT_ENTRIES, STALL_TIMEOUT,
};

/// The leader's replication state for one follower.
#[derive(Debug)]
pub(crate) struct Peer {
    next_index: LogIndex,
    match_index: LogIndex,
    is_streaming: bool,
    /// Whether the next request is due immediately, without waiting for the heartbeat interval.
    send_immediately: bool,
    /// Time at which the last request was sent to the follower.
    last_sent_at: Instant,
    /// Time at which the follower last acknowledged new entries. The value is also reset when a
    /// request is sent while no entries are in flight.
    last_progress_at: Instant,
}

impl Peer {
    /// Creates the initial replication state for a follower. `last_index` is the leader's last log
    /// index. The first request is due immediately (§5.2).
    pub(crate) fn new(last_index: LogIndex, now: Instant) -> Self {
        Self {
            next_index: last_index + 1,
            match_index: 0,
            is_streaming: false,
            send_immediately: true,
            last_sent_at: now,
            last_progress_at: now,
        }
    }

    /// Returns the index of the next entry to send to the follower.
    pub(crate) fn next_index(&self) -> LogIndex {
        self.next_index
    }

    /// Returns the highest log index that is known to be replicated on the follower.
    pub(crate) fn match_index(&self) -> LogIndex {
        self.match_index
    }

    /// Returns the time at which the next request is due, or `None` if it is due immediately.
    /// `last_index` is the leader's last log index.
    pub(crate) fn due_at(&self, last_index: LogIndex) -> Option<Instant> {
        let can_stream = self.is_streaming
            && self.next_index <= last_index
            && self.in_flight_count() < MAX_IN_FLIGHT_ENTRIES;
        let is_due_now = self.send_immediately || can_stream;
        (!is_due_now).then(|| self.last_sent_at + HEARTBEAT_INTERVAL)
    }

    /// Returns the maximum number of entries that the next request may contain.
    pub(crate) fn max_entries_to_send(&self) -> usize {
        if self.is_streaming && self.in_flight_count() < MAX_IN_FLIGHT_ENTRIES {
            MAX_ENTRIES_PER_MESSAGE
        } else {
            0
        }
    }

    /// Records that a request with `count` entries is being sent.
    pub(crate) fn record_send(&mut self, count: LogIndex, now: Instant) {
        if self.in_flight_count() == 0 {
            self.last_progress_at = now;
        }
        self.next_index += count;
        self.last_sent_at = now;
        self.send_immediately = false;
    }

    /// Switches back to probing if entries are in flight and the follower has acknowledged no new
    /// entries for `STALL_TIMEOUT`.
    pub(crate) fn check_for_stall(&mut self, now: Instant) {
        if self.in_flight_count() > 0
            && now.saturating_duration_since(self.last_progress_at) > STALL_TIMEOUT
        {
            self.start_probing(self.match_index + 1);
        }
    }

    /// Records that the follower has stored the entries of `request`.
    pub(crate) fn record_match(&mut self, request: SentAppend, now: Instant) {
        if request.last_index > self.match_index {
            self.match_index = request.last_index;
            self.last_progress_at = now;
        }
        if !self.is_streaming {
            self.is_streaming = true;
            self.next_index = self.match_index + 1;
        }
        self.next_index = self.next_index.max(self.match_index + 1);
    }

    /// Records that the follower rejected `request` because its log does not match. `hint` is the
    /// follower's suggestion for the next index (§5.3). The rejection is ignored if it answers an
    /// earlier probe, or if the follower has acknowledged the rejected index in the meantime.
    pub(crate) fn record_rejection(&mut self, request: SentAppend, hint: LogIndex) {
        let is_current = self.is_streaming || request.prev_index == self.next_index - 1;
        if is_current && request.prev_index > self.match_index {
            self.start_probing(hint.clamp(self.match_index + 1, request.prev_index));
            self.send_immediately = true;
        }
    }

    /// Records that `request` received no reply. If the request contained unacknowledged entries,
    /// the follower may be missing them, so the leader returns to probing.
    pub(crate) fn record_no_reply(&mut self, request: SentAppend) {
        if self.is_streaming
            && request.last_index > request.prev_index
            && request.last_index > self.match_index
        {
            self.start_probing(self.match_index + 1);
            self.send_immediately = true;
        }
    }

    fn start_probing(&mut self, next_index: LogIndex) {
        self.is_streaming = false;
        self.next_index = next_index;
    }

    /// Returns the number of entries that were sent but not yet acknowledged. The number is 0 while
    /// probing, because probes contain no entries.
    fn in_flight_count(&self) -> LogIndex {
        if self.is_streaming { self.next_index - 1 - self.match_index } else { 0 }
    }
}
