//! Detects a leader that keeps sending entries that the follower has already acknowledged.
//!
//! A correct leader sometimes repeats entries. A message may be sent late, a reply may be lost, or
//! the leader may go back too far in its log after a rejection. In each case, the next reply ends
//! the repetition.
//!
//! The check therefore counts consecutive messages that contain only acknowledged entries. A
//! message counts only if the leader has received a reply since the previous counted message. A
//! rejection resets the count.

use raft_api::{LogIndex, ServerId, Term};

use crate::traffic::Append;

/// Number of consecutive redundant messages that triggers the warning. This many repeats do not
/// happen by accident.
const REPEAT_LIMIT: u32 = 5;

/// Counts the messages in which the latest leader resends only acknowledged entries.
#[derive(Debug)]
pub(super) struct RepeatDetector {
    leader: ServerId,
    term: Term,
    followers: Vec<Follower>,
    /// Whether the warning has been reported. It is reported at most once per run.
    has_warned: bool,
}

/// The highest index that one follower has acknowledged, and the number of redundant messages that
/// the leader has sent to that follower.
#[derive(Clone, Debug)]
struct Follower {
    /// The highest log index for which the leader has received an acknowledgement from this
    /// follower.
    acknowledged_index: LogIndex,
    /// Number of consecutive messages to this follower that contained only acknowledged entries. A
    /// message is counted only if `has_replied` is true when the message is sent.
    repeat_count: u32,
    /// Whether the leader has received a successful reply from this follower since the last
    /// redundant message.
    has_replied: bool,
}

impl Follower {
    const NEW: Self = Self { acknowledged_index: 0, repeat_count: 0, has_replied: true };
}

impl RepeatDetector {
    pub(super) fn new(servers: usize) -> Self {
        Self { leader: 0, term: 0, followers: vec![Follower::NEW; servers], has_warned: false }
    }

    /// Records an AppendEntries request. Returns a warning if the leader has resent acknowledged
    /// entries too often. The warning is returned at most once per run.
    pub(super) fn on_append_sent(
        &mut self,
        from: ServerId,
        to: ServerId,
        append: &Append,
    ) -> Option<String> {
        if append.term > self.term {
            (self.leader, self.term) = (from, append.term);
            self.followers.fill(Follower::NEW);
        }
        let last = append.last().index;
        let follower = self.follower(from, to, append.term)?;
        if append.entries.is_empty() {
            return None;
        }
        if last > follower.acknowledged_index {
            follower.repeat_count = 0;
            return None;
        }
        follower.repeat_count += u32::from(std::mem::replace(&mut follower.has_replied, false));
        let is_at_limit = follower.repeat_count >= REPEAT_LIMIT;
        (is_at_limit && !std::mem::replace(&mut self.has_warned, true)).then(|| {
            format!(
                "server {from} (leader of term {}) keeps resending entries up to index {last}, \
                 which server {to} has already acknowledged. {REPEAT_LIMIT} messages in a row \
                 contained no new entry. Keep each follower's next index greater than its match \
                 index",
                append.term
            )
        })
    }

    /// Records that the leader of `term` has received an AppendEntries reply from `follower`.
    /// `last` is the last index that the follower acknowledged, or `None` if it rejected the
    /// request.
    pub(super) fn on_append_reply(
        &mut self,
        leader: ServerId,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        let Some(follower) = self.follower(leader, follower, term) else { return };
        match last {
            Some(last) => {
                follower.acknowledged_index = follower.acknowledged_index.max(last);
                follower.has_replied = true;
            }
            None => follower.repeat_count = 0,
        }
    }

    fn follower(&mut self, leader: ServerId, id: ServerId, term: Term) -> Option<&mut Follower> {
        let is_latest = (leader, term) == (self.leader, self.term);
        self.followers.get_mut(id).filter(|_| is_latest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::traffic::{EntrySeen, Position};

    /// Returns an AppendEntries request with `count` entries after index `prev`. The sender is
    /// server 0, the leader of term 2.
    fn append(prev: LogIndex, count: usize) -> Append {
        Append {
            placement: raft_checkers::Placement::Defined,
            term: 2,
            leader: 0,
            prev: Position { index: prev, term: 2 },
            entries: vec![EntrySeen { term: 2, command: 7 }; count],
            commit: 0,
        }
    }

    /// Returns a detector in which the leader has received an acknowledgement for three entries
    /// from server 1.
    fn detector_after_ack() -> RepeatDetector {
        let mut repeats = RepeatDetector::new(3);
        assert_eq!(repeats.on_append_sent(0, 1, &append(0, 3)), None);
        repeats.on_append_reply(0, 1, 2, Some(3));
        repeats
    }

    /// Sends `message` up to 20 times, and calls `between` after each send. Returns whether the
    /// detector gave a warning.
    fn causes_warning(message: &Append, mut between: impl FnMut(&mut RepeatDetector)) -> bool {
        let mut repeats = detector_after_ack();
        (0..20).any(|_| {
            let warning = repeats.on_append_sent(0, 1, message);
            between(&mut repeats);
            warning.is_some()
        })
    }

    fn acknowledge(repeats: &mut RepeatDetector) {
        repeats.on_append_reply(0, 1, 2, Some(3));
    }

    #[test]
    fn leader_that_keeps_resending_acknowledged_entries_gets_one_warning() {
        let mut repeats = detector_after_ack();
        let mut warnings = Vec::new();
        for _ in 0..20 {
            warnings.extend(repeats.on_append_sent(0, 1, &append(1, 2)));
            acknowledge(&mut repeats);
        }
        assert_eq!(warnings.len(), 1);
        assert!(warnings[0].starts_with(
            "server 0 (leader of term 2) keeps resending entries up to index 3, which server 1 has \
             already acknowledged. 5 messages in a row"
        ));
    }

    #[test]
    fn heartbeats_and_new_entries_cause_no_resend_warning() {
        assert!(causes_warning(&append(0, 3), acknowledge));
        assert!(!causes_warning(&append(3, 0), acknowledge));
        assert!(!causes_warning(&append(0, 4), acknowledge), "the fourth is new");
    }

    #[test]
    fn resending_entries_without_a_new_acknowledgement_causes_no_warning() {
        assert!(!causes_warning(&append(0, 3), |_| {}));
        assert!(!causes_warning(&append(0, 3), |repeats| repeats.on_append_reply(
            0,
            2,
            2,
            Some(3)
        )));
    }

    #[test]
    fn resending_entries_after_a_rejection_causes_no_warning() {
        assert!(!causes_warning(&append(0, 3), |repeats| {
            acknowledge(repeats);
            repeats.on_append_reply(0, 1, 2, None);
        }));
    }

    #[test]
    fn resend_detector_forgets_acknowledgements_when_the_leader_changes() {
        let mut repeats = detector_after_ack();
        let later = Append { term: 3, leader: 2, ..append(0, 3) };
        for _ in 0..20 {
            assert_eq!(repeats.on_append_sent(2, 1, &later), None);
            assert_eq!(repeats.on_append_sent(0, 1, &append(0, 3)), None, "it leads an old term");
            acknowledge(&mut repeats);
        }
    }
}
