//! Observations of one server, and of one leader.

use std::collections::{BTreeMap, BTreeSet};

use labrt::time::Duration;
use labrt::world;
use raft_api::{LogIndex, ServerId, Term};

use super::opaque::Brought;
use crate::traffic::{Append, Position};

/// Observations of one server, over all its lives.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// The number of its last life.
    pub(super) life: u32,
    /// Whether that life goes on.
    pub(super) alive: bool,
    /// The highest term that it has shown: its current term is at least this.
    pub(super) term: Term,
    /// [`term`](Self::term) when its life began.
    pub(super) term_at_start: Term,
    /// Whom it has voted for in each term.
    pub(super) votes: BTreeMap<Term, Vote>,
    /// The log that it certainly holds.
    pub(super) held: Held,
    /// Entries that may have come into its log at all.
    pub(super) delivered: Delivered,
    /// What may have come to it out of sight.
    pub(super) brought: Brought,
    /// Calls of `start` that have not returned; each may have added an entry already.
    pub(super) starting: LogIndex,
    /// The latest term that came back to it as leader of an earlier one, from whom, and when first.
    pub(super) later_term: Option<(Term, ServerId, Duration)>,
    /// The servers whose votes have come back to it, by the term in which it asked for them.
    pub(super) votes_heard: BTreeMap<Term, BTreeSet<ServerId>>,
    /// The last index that it may know to be committed: a leader has told it so, or it has heard it
    /// itself, as leader, from a majority.
    pub(super) commit_heard: LogIndex,
    /// The index up to which a leader has told it that the log is committed, or it has told others.
    pub(super) commit_told: LogIndex,
    /// AppendEntries that it is handling now.
    pub(super) handling: Vec<Handling>,
    /// The counts that decide when it is looked into next; none when it is closed.
    pub(super) inside: Option<LastInspection>,
}

/// A vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Vote {
    pub(super) candidate: ServerId,
    /// The life in which it was given.
    pub(super) life: u32,
}

/// A log that a server has acknowledged and that nothing has come for since which could have cut
/// it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Held {
    /// The end of that log; the sentinel when nothing is known.
    pub(super) end: Position,
    /// The term of the leader to whom it was acknowledged last.
    pub(super) acknowledged_in: Term,
    /// The life in which it came to be that long.
    pub(super) life: u32,
    /// How often something came that could have cut a log.
    pub(super) disturbances: u32,
}

/// An AppendEntries that is being handled.
#[derive(Clone, Copy, Debug)]
pub(super) struct Handling {
    pub(super) ticket: u64,
    /// The term of its leader.
    pub(super) leader_term: Term,
    /// The server's highest term seen when it came.
    pub(super) term: Term,
    /// The end of the log that the server held when it came.
    pub(super) held: Position,
    /// Whether something else came meanwhile that could have cut the log.
    pub(super) disturbed: bool,
}

/// How an open server is looked into.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct LastInspection {
    /// Messages handled since the last look.
    pub(super) messages: usize,
    /// Entries in its log at the last look.
    pub(super) entries: usize,
}

/// The places in logs that a server was sent or has made itself.
#[derive(Debug, Default)]
pub(super) struct Delivered {
    /// The term that came last, by index; the first has index 1.
    recent: Vec<Term>,
    others: BTreeSet<Position>,
    /// The most up-to-date of them, as voters compare it (§5.4.1): term, then index.
    newest: (Term, LogIndex),
}

impl Delivered {
    pub(super) fn add(&mut self, place: Position) {
        let Some(slot) = place.index.checked_sub(1) else { return };
        self.newest = self.newest.max((place.term, place.index));
        let (slot, end) = (slot as usize, self.recent.len());
        match self.recent.get_mut(slot) {
            Some(recent) if *recent == place.term => {}
            Some(recent) => {
                self.others.insert(Position { index: place.index, term: *recent });
                *recent = place.term;
            }
            None if slot == end => self.recent.push(place.term),
            None => {
                self.others.insert(place);
            }
        }
    }

    /// Adds everything that `append` brings, or has been made of.
    pub(super) fn extend(&mut self, append: &Append) {
        for (index, entry) in (append.prev.index + 1..).zip(&append.entries) {
            self.add(Position { index, term: entry.term });
        }
    }

    /// The terms of the entries that the server may hold at `index`.
    pub(super) fn terms_at(&self, index: LogIndex) -> impl Iterator<Item = Term> {
        let slot = (index as usize).checked_sub(1);
        let recent = slot.and_then(|slot| self.recent.get(slot)).copied();
        let place = |term| Position { index, term };
        let others = self.others.range(place(0)..=place(Term::MAX)).map(|place| place.term);
        recent.into_iter().chain(others)
    }

    /// The term and the index of the most up-to-date entry.
    pub(super) fn newest(&self) -> (Term, LogIndex) {
        self.newest
    }

    /// The length of the longest log that the server may hold.
    pub(super) fn len(&self) -> LogIndex {
        self.recent.len() as LogIndex
    }

    /// Whether no log that the server can have is more up to date than one that ends in `last`.
    pub(super) fn is_no_newer_than(&self, last: Position) -> bool {
        self.newest <= (last.term, last.index)
    }

    /// Whether the server may hold an entry there.
    pub(super) fn may_hold(&self, place: Position) -> bool {
        place.index == 0
            || self.recent.get(place.index as usize - 1) == Some(&place.term)
            || self.others.contains(&place)
    }
}

impl Seen {
    /// It has shown `term`.
    pub(super) fn shows(&mut self, term: Term) {
        self.term = self.term.max(term);
    }

    /// Something has come that may cut its log back to `left`.
    pub(super) fn disturb(&mut self, left: Position) {
        if left.index < self.held.end.index {
            self.held.end = left;
        }
        self.held.disturbances += 1;
        for handling in &mut self.handling {
            handling.disturbed = true;
        }
    }

    /// " before its restart", said of what it holds, if there was one since.
    pub(super) fn before_restart(&self) -> &'static str {
        if self.held.life < self.life { " before its restart" } else { "" }
    }

    /// The last index that it certainly holds because of what it acknowledged before `term`.
    pub(super) fn held_before(&self, term: Term) -> Option<Position> {
        (self.held.end.index > 0 && self.held.acknowledged_in < term).then_some(self.held.end)
    }
}

/// A log, by its end, and when it was seen first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Shown {
    pub(super) end: Position,
    pub(super) at: Duration,
}

impl Shown {
    /// The log that ends in `end`, seen now.
    pub(super) fn now(end: Position) -> Self {
        Self { end, at: world::elapsed() }
    }

    /// Takes in a log that was seen now, if it is longer.
    pub(super) fn grow(&mut self, end: Position) {
        if end.index > self.end.index {
            *self = Self::now(end);
        }
    }
}

/// A server that has stood for election in a term.
#[derive(Debug)]
pub(super) struct Candidate {
    /// The end of its log.
    pub(super) last: Position,
    /// How long before that the leader of the time had last sent it anything, if there was one.
    pub(super) unheard: Option<(ServerId, Duration)>,
    /// Whom it has asked for a vote.
    pub(super) asked: BTreeSet<ServerId>,
    /// A server that refused it, for no reason that the traffic tells.
    pub(super) refused_by: Option<ServerId>,
    /// Whether a server has answered it without entering its term.
    pub(super) left_alone: bool,
}

impl Candidate {
    pub(super) fn new(last: Position, unheard: Option<(ServerId, Duration)>) -> Self {
        Self { last, unheard, asked: BTreeSet::new(), refused_by: None, left_alone: false }
    }
}

/// The messages of a leader to one of its followers.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SentToFollower {
    /// When its latest message left; before the first, when the leadership began.
    pub(super) at: Duration,
    /// Where the log ended that this message showed; none before the first.
    pub(super) end: Option<LogIndex>,
    /// How many messages the follower has refused since it accepted one.
    pub(super) refused: u32,
    /// Whether the follower has accepted any message of this leader.
    pub(super) has_accepted: bool,
    /// Whether it has refused one that starts the log, which every log matches.
    pub(super) refused_the_start: bool,
}

impl SentToFollower {
    /// The follower has answered a message.
    pub(super) fn answered(&mut self, success: bool) {
        self.refused = if success { 0 } else { self.refused + 1 };
        self.has_accepted |= success;
    }
}

/// A leader, by its term.
#[derive(Debug)]
pub(super) struct Leader {
    pub(super) server: ServerId,
    /// The end of its log when it asked for votes, if that was seen.
    pub(super) elected_with: Option<Position>,
    /// The longest log that it has shown.
    pub(super) log: Shown,
    /// The messages that it has sent to each server.
    pub(super) told: Vec<SentToFollower>,
    /// The longest log that each server has acknowledged to it.
    pub(super) acknowledged: Vec<Shown>,
    /// The same as far as the answers have come back.
    pub(super) heard: Vec<LogIndex>,
    /// How far it said inside, last, that each follower's log matches its own.
    pub(super) matched: BTreeMap<ServerId, LogIndex>,
    /// The index up to which it is known to have what was committed before its term.
    pub(super) complete_to: LogIndex,
}

impl Leader {
    /// One of a cluster of so many servers, whose log ended in `elected_with` when it asked for
    /// votes.
    pub(super) fn new(server: ServerId, servers: usize, elected_with: Option<Position>) -> Self {
        Self {
            server,
            elected_with,
            log: Shown::now(elected_with.unwrap_or_default()),
            told: vec![
                SentToFollower { at: world::elapsed(), ..SentToFollower::default() };
                servers
            ],
            acknowledged: vec![Shown::default(); servers],
            heard: vec![0; servers],
            matched: BTreeMap::new(),
            complete_to: 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_delivered_may_be_held() {
        let mut delivered = Delivered::default();
        let at = |index, term| Position { index, term };
        for place in [at(1, 1), at(2, 1), at(2, 3), at(7, 3)] {
            delivered.add(place);
        }
        for place in [at(0, 0), at(1, 1), at(2, 1), at(2, 3), at(7, 3)] {
            assert!(delivered.may_hold(place), "{place}");
        }
        assert_eq!(delivered.terms_at(2).collect::<Vec<_>>(), [3, 1]);
        assert_eq!(delivered.terms_at(7).collect::<Vec<_>>(), [3]);
        assert_eq!(delivered.terms_at(0).count() + delivered.terms_at(3).count(), 0);
        for place in [at(1, 2), at(3, 3), at(7, 1)] {
            assert!(!delivered.may_hold(place), "{place}");
        }
    }
}
