//! Tracks how much of the log one follower has, and decides when the leader sends to it.
//!
//! A message is due if the leader has sent nothing for one heartbeat interval. A message is also
//! due if there are entries to send and no earlier entries are waiting for an acknowledgement. In
//! both cases, the message carries the entries from the follower's next index onwards. An
//! unresponsive follower is an exception, and gets only empty heartbeats. These rules have the
//! following effects:
//!
//! - Commands that are started while entries are in flight are batched into the next message.
//! - Entries are sent once, unless a heartbeat interval passes without an acknowledgement.
//! - The next heartbeat resends the entries of a lost message. It does not wait for any reply.
//! - A new commit index is sent with the next message. It never causes an extra message.

use contracts::raft::{Follower, LogIndex, ServerId};
use labrt::time::{Duration, Instant};

use crate::timing::{HEARTBEAT, SILENCE};

/// The replication state that a leader keeps for one follower.
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    pub(crate) id: ServerId,
    /// Index of the next entry to send (Figure 2). It changes when a reply arrives, not when a
    /// request is sent.
    pub(crate) next_index: LogIndex,
    /// Index of the highest entry that is known to be replicated on the follower (Figure 2).
    pub(crate) match_index: LogIndex,
    /// Index of the last entry in the latest message, while the leader waits for its
    /// acknowledgement. `None` if the leader is not waiting, or if that message had no entries.
    unacknowledged: Option<LogIndex>,
    /// Time at which the latest message was sent, or `None` before the first message.
    last_sent_at: Option<Instant>,
    /// Time of the follower's latest reply. The initial value is the time at which the leader was
    /// elected.
    last_reply_at: Instant,
}

impl Progress {
    /// Creates the record for a follower that has not been sent any message in this term.
    pub(crate) fn new(id: ServerId, next: LogIndex, matched: LogIndex, now: Instant) -> Self {
        Self {
            id,
            next_index: next,
            match_index: matched,
            unacknowledged: None,
            last_sent_at: None,
            last_reply_at: now,
        }
    }

    /// Returns the time until the next message to this follower is due, or zero if it is due now.
    /// `last_index` is the index of the leader's last log entry.
    pub(crate) fn time_until_due(&self, last_index: LogIndex, now: Instant) -> Duration {
        let has_new_entries = self.next_index <= last_index && self.unacknowledged.is_none();
        match self.last_sent_at {
            None => Duration::ZERO,
            Some(_) if has_new_entries && !self.is_silent(now) => Duration::ZERO,
            Some(sent_at) => (sent_at + HEARTBEAT).saturating_duration_since(now),
        }
    }

    /// Returns `true` if the follower has not replied for longer than `SILENCE`. The leader sends
    /// no entries to such a follower, because they would probably be wasted.
    pub(crate) fn is_silent(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.last_reply_at) > SILENCE
    }

    /// Records that a message with `count` entries was sent to the follower.
    pub(crate) fn record_send(&mut self, count: usize, now: Instant) {
        self.last_sent_at = Some(now);
        self.unacknowledged = (count > 0).then(|| self.next_index + count as LogIndex - 1);
    }

    /// Records that a reply from the follower was received at time `now`.
    pub(crate) fn record_reply(&mut self, now: Instant) {
        self.last_reply_at = now;
    }

    /// Records that the follower's log matches the leader's log up to `index`. The caller computes
    /// `index` from the request that it sent.
    ///
    /// The indices never decrease here, because replies may arrive late and out of order. An entry
    /// that matched once still matches for the rest of the term.
    pub(crate) fn record_match(&mut self, index: LogIndex) {
        self.match_index = self.match_index.max(index);
        self.next_index = self.next_index.max(self.match_index + 1);
        if self.unacknowledged.is_some_and(|last| last <= self.match_index) {
            self.unacknowledged = None;
        }
    }

    /// Records that the follower refused a request, because it has no matching entry at index
    /// `prev`. `hint` is the index from which the follower wants the leader to retry (§5.3).
    ///
    /// The refusal is ignored as stale if the entry at `prev` is already known to match. It is also
    /// ignored if it would not lower `next_index`, because the message in flight already starts
    /// early enough.
    pub(crate) fn record_rejection(&mut self, prev: LogIndex, hint: LogIndex) {
        if prev <= self.match_index {
            return;
        }
        let next = hint.min(prev).max(self.match_index + 1);
        if next < self.next_index {
            self.next_index = next;
            self.unacknowledged = None;
        }
    }
}

impl From<&Progress> for Follower {
    fn from(progress: &Progress) -> Self {
        Self { id: progress.id, next_index: progress.next_index, match_index: progress.match_index }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn indices(progress: &Progress) -> (LogIndex, LogIndex) {
        (progress.next_index, progress.match_index)
    }

    #[test]
    fn first_message_of_a_new_leader_is_due_immediately() {
        let now = Instant::now();
        assert_eq!(Progress::new(1, 5, 0, now).time_until_due(4, now), Duration::ZERO);
    }

    #[test]
    fn idle_follower_gets_one_message_per_heartbeat_interval() {
        let now = Instant::now();
        let mut follower = Progress::new(1, 5, 4, now);
        follower.record_send(0, now);
        assert_eq!(follower.time_until_due(4, now), HEARTBEAT);
        assert_eq!(follower.time_until_due(4, now + MS * 40), MS * 60);
        assert_eq!(follower.time_until_due(4, now + HEARTBEAT), Duration::ZERO);
    }

    #[test]
    fn leader_batches_new_entries_while_waiting_for_a_reply() {
        let now = Instant::now();
        let mut follower = Progress::new(1, 5, 4, now);
        follower.record_send(0, now);
        assert_eq!(follower.time_until_due(5, now), Duration::ZERO, "entry 5 was started");
        follower.record_send(1, now);
        assert_eq!(
            follower.time_until_due(8, now),
            HEARTBEAT,
            "entries 6 to 8 wait for the reply to 5"
        );
        follower.record_match(5);
        assert_eq!(follower.time_until_due(8, now), Duration::ZERO);
        assert_eq!(indices(&follower), (6, 5));
    }

    #[test]
    fn heartbeat_is_due_even_if_a_reply_is_outstanding() {
        let now = Instant::now();
        let mut follower = Progress::new(1, 5, 4, now);
        follower.record_send(3, now);
        assert_eq!(follower.time_until_due(7, now + HEARTBEAT), Duration::ZERO);
        assert_eq!(indices(&follower), (5, 4), "sending moves neither index");
    }

    #[test]
    fn out_of_order_replies_never_decrease_the_match_index() {
        let mut follower = Progress::new(1, 5, 4, Instant::now());
        for (matched, expected) in [(7, (8, 7)), (5, (8, 7)), (4, (8, 7)), (9, (10, 9))] {
            follower.record_match(matched);
            assert_eq!(indices(&follower), expected, "after a match at {matched}");
        }
    }

    #[test]
    fn next_index_stays_above_match_index_after_a_rejection() {
        let table = [
            // Each row has `prev`, `hint` and the expected `next_index`. The follower starts with
            // `next_index` 9 and `match_index` 3.
            (8, 6, 6),
            (8, 2, 4),
            (8, 0, 4),
            (8, 20, 8),
            (3, 1, 9),
            (2, 1, 9),
        ];
        for (prev, hint, expected) in table {
            let mut follower = Progress::new(1, 9, 3, Instant::now());
            follower.record_rejection(prev, hint);
            assert_eq!(indices(&follower), (expected, 3), "prev {prev}, hint {hint}");
        }
    }

    #[test]
    fn duplicate_rejection_does_not_trigger_a_resend() {
        let now = Instant::now();
        let mut follower = Progress::new(1, 9, 3, now);
        follower.record_rejection(8, 6);
        follower.record_send(3, now);
        follower.record_rejection(8, 6);
        assert_eq!(follower.time_until_due(8, now), HEARTBEAT);
    }

    #[test]
    fn unresponsive_follower_gets_only_heartbeats_until_a_reply_arrives() {
        let now = Instant::now();
        let mut follower = Progress::new(1, 5, 4, now);
        let later = now + SILENCE + MS;
        follower.record_send(0, later);
        assert!(follower.is_silent(later));
        assert_eq!(follower.time_until_due(8, later), HEARTBEAT);
        follower.record_reply(later);
        assert_eq!(follower.time_until_due(8, later), Duration::ZERO);
    }
}
