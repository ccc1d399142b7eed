//! Whether a leader goes on sending entries of which it has heard that they are there.
//!
//! A message may leave late, an answer may get lost, and after a refusal a leader may look further
//! back than it has to: each brings entries once more, and the next answer ends it. So what counts
//! is a row of messages that bring nothing else, each of which left after an answer to those
//! before, with no refusal among the answers.

use raft_api::{LogIndex, ServerId, Term};

use crate::traffic::Append;

/// So many messages in a row are no accident.
const ROW: u32 = 5;

/// Counts what the latest leader sends in vain.
#[derive(Debug)]
pub(super) struct Repeats {
    leader: ServerId,
    term: Term,
    followers: Vec<Follower>,
    /// One finding a run is enough.
    found: bool,
}

/// A follower as its leader knows it, and the messages that it is sent in vain.
#[derive(Clone, Debug)]
struct Follower {
    /// The last entry that it has acknowledged, as far as its leader has heard.
    acknowledged: LogIndex,
    /// Messages in a row with nothing but such entries.
    row: u32,
    /// Whether it has answered since the last of them.
    answered: bool,
}

impl Follower {
    const NEW: Self = Self { acknowledged: 0, row: 0, answered: true };
}

impl Repeats {
    pub(super) fn new(servers: usize) -> Self {
        Self { leader: 0, term: 0, followers: vec![Follower::NEW; servers], found: false }
    }

    /// A leader sends entries, or none. Says that it has done so in vain too often; once a run.
    pub(super) fn sent(&mut self, from: ServerId, to: ServerId, append: &Append) -> Option<String> {
        if append.term > self.term {
            (self.leader, self.term) = (from, append.term);
            self.followers.fill(Follower::NEW);
        }
        let last = append.last().index;
        let follower = self.follower(from, to, append.term)?;
        if append.entries.is_empty() {
            return None;
        }
        if last > follower.acknowledged {
            follower.row = 0;
            return None;
        }
        follower.row += u32::from(std::mem::replace(&mut follower.answered, false));
        let is_row = follower.row >= ROW;
        (is_row && !std::mem::replace(&mut self.found, true)).then(|| {
            format!(
                "server {from}, leader of term {}, sends server {to} entries up to index {last} \
                 again and again, although {to} has acknowledged them: {ROW} messages in a row \
                 brought nothing new; the leader's next index for that server is not past its \
                 match index",
                append.term
            )
        })
    }

    /// An answer of `follower` comes back to the leader of `term`: it holds that leader's log up to
    /// `last`, or refuses.
    pub(super) fn answered(
        &mut self,
        leader: ServerId,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        let Some(follower) = self.follower(leader, follower, term) else { return };
        match last {
            Some(last) => {
                follower.acknowledged = follower.acknowledged.max(last);
                follower.answered = true;
            }
            None => follower.row = 0,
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

    /// AppendEntries of server 0, leader of term 2, with `count` entries after `prev`.
    fn append(prev: LogIndex, count: usize) -> Append {
        Append {
            term: 2,
            leader: 0,
            prev: Position { index: prev, term: 2 },
            entries: vec![EntrySeen { term: 2, command: 7 }; count],
            commit: 0,
        }
    }

    /// A leader that has heard from server 1 that it holds three entries.
    fn heard() -> Repeats {
        let mut repeats = Repeats::new(3);
        assert_eq!(repeats.sent(0, 1, &append(0, 3)), None);
        repeats.answered(0, 1, 2, Some(3));
        repeats
    }

    /// Sends what `message` says a number of times, with `between` after each; whether somebody is
    /// warned.
    fn warned(message: &Append, mut between: impl FnMut(&mut Repeats)) -> bool {
        let mut repeats = heard();
        (0..20).any(|_| {
            let warning = repeats.sent(0, 1, message);
            between(&mut repeats);
            warning.is_some()
        })
    }

    fn accepts(repeats: &mut Repeats) {
        repeats.answered(0, 1, 2, Some(3));
    }

    #[test]
    fn what_was_acknowledged_and_is_sent_for_ever_is_said_once() {
        let mut repeats = heard();
        let mut warnings = Vec::new();
        for _ in 0..20 {
            warnings.extend(repeats.sent(0, 1, &append(1, 2)));
            accepts(&mut repeats);
        }
        assert_eq!(warnings.len(), 1);
        assert!(warnings[0].starts_with(
            "server 0, leader of term 2, sends server 1 entries up to index 3 again and again, \
             although 1 has acknowledged them: 5 messages in a row"
        ));
    }

    #[test]
    fn heartbeats_and_new_entries_are_not_in_vain() {
        assert!(warned(&append(0, 3), accepts));
        assert!(!warned(&append(3, 0), accepts));
        assert!(!warned(&append(0, 4), accepts), "the fourth is new");
    }

    #[test]
    fn who_has_heard_nothing_since_cannot_know_better() {
        assert!(!warned(&append(0, 3), |_| {}));
        assert!(!warned(&append(0, 3), |repeats| repeats.answered(0, 2, 2, Some(3))));
    }

    #[test]
    fn a_refusal_is_a_reason_to_look_back() {
        assert!(!warned(&append(0, 3), |repeats| {
            accepts(repeats);
            repeats.answered(0, 1, 2, None);
        }));
    }

    #[test]
    fn only_the_latest_leader_counts_and_a_new_one_knows_nothing() {
        let mut repeats = heard();
        let later = Append { term: 3, leader: 2, ..append(0, 3) };
        for _ in 0..20 {
            assert_eq!(repeats.sent(2, 1, &later), None);
            assert_eq!(repeats.sent(0, 1, &append(0, 3)), None, "it leads an old term");
            accepts(&mut repeats);
        }
    }
}
