//! Messages that the checkers cannot read, and the conclusions that they undermine.
//!
//! Such a message can carry only what its sender has at that moment, and only to the server that it
//! reaches. So every check stays on. When a check is about to fail, it asks here whether opaque
//! messages could have brought the vote or the entry that it misses. If not, the violation stands.
//! If so, votes or entries may travel out of sight, and the checks that need them stop.

use crate::{LogIndex, ServerId, Term};
use protocol::cluster::Incarnation;

use super::Checkers;
use super::server::{Leader, Shown};
use crate::traffic::Position;

/// An entry's term and index, which compare as voters compare logs (§5.4.1).
pub(crate) type Recency = (Term, LogIndex);

/// The votes and entries that opaque messages may have brought to one server.
#[derive(Debug, Default)]
pub(crate) struct Brought {
    /// The most recent entry.
    newest: Recency,
    /// Whether one has come since the server last stood for election.
    pub(crate) since_it_stood: bool,
}

impl Checkers {
    /// Unread content comes to `to`, which may now know what `from` knows and holds.
    pub(crate) fn learns_from(&mut self, from: ServerId, to: ServerId) {
        let sender = &self.servers[from];
        let committed = sender.commit_heard;
        let held = sender.delivered.len().max(sender.brought.newest.1);
        let receiver = &mut self.servers[to];
        receiver.commit_heard = receiver.commit_heard.max(committed);
        let (life, term) =
            (Incarnation { server: to, number: receiver.life }, receiver.terms.shown);
        self.acknowledgement_comes(life, from, term, held);
        // A server may report entries before it has answered the request that brought them.
        let sender = &self.servers[from];
        let unanswered = sender.handling.iter().chain(&sender.interrupted);
        let current =
            unanswered.filter(|request| request.leader_term == term && request.terms.bound <= term);
        if let Some(last) = current.map(|request| request.last).max() {
            self.acknowledged(from, term, last);
        }
    }

    /// An opaque message with this `hash` comes to `to`.
    pub(crate) fn opaque_comes(&mut self, from: ServerId, to: ServerId, hash: u64) {
        let (newest, servers) = (self.newest_at(from), self.servers.len());
        // A repeated message carries no entry that did not exist the first time.
        let newest = *self.carried.entry(hash).or_insert(newest);
        let receiver = &mut self.servers[to];
        receiver.brought.newest = receiver.brought.newest.max(newest);
        receiver.brought.since_it_stood = true;
        let (term, index) = newest;
        // A server in a later term acknowledges nothing to that leader.
        if term >= receiver.terms.bound && index > 0 {
            let reached = &mut self.reached.entry(term).or_insert_with(|| vec![0; servers])[to];
            *reached = index.max(*reached);
        }
        self.may_be_cut(to);
    }

    /// The most recent entry that `server` may have.
    fn newest_at(&self, server: ServerId) -> Recency {
        let seen = &self.servers[server];
        let known = seen.delivered.newest().max(seen.brought.newest);
        let term = seen.terms.shown;
        let leads = self.leaders.get(&term).filter(|leader| leader.server == server);
        let elected = self.candidates.get(&(term, server)).filter(|_| {
            seen.votes_heard.get(&term).is_some_and(|votes| votes.len() + 1 >= self.majority())
        });
        let Some(end) = leads.map(|leader| leader.log.end).or(elected.map(|stood| stood.last))
        else {
            return known;
        };
        // A leader's blank entry (§8) shows in its first AppendEntries, if it sends entries there.
        let blank = LogIndex::from(self.chain.is_empty());
        let own = if known.0 == term { known.1 } else { 0 };
        let unsent = if self.sees_submissions { seen.starting } else { u32::MAX.into() };
        let last = own.max(end.index + blank) + unsent;
        if last > end.index || end.term == term { known.max((term, last)) } else { known }
    }

    /// An opaque message may come from a later leader and cut the log of `server`, but not before
    /// the entries that were committed when it acknowledged that log.
    pub(crate) fn may_be_cut(&mut self, server: ServerId) {
        let held = self.servers[server].held;
        if self.sees_votes() && self.latest_election() <= held.acknowledged_in {
            return;
        }
        let committed = self.commits.before(held.acknowledged_in.saturating_add(1));
        let agrees = self.chain.agree(held.end, committed) == Some(true);
        self.servers[server].disturb(if agrees { committed } else { Position::default() });
    }

    /// Whether opaque messages may have brought `server` the votes that it lacks.
    pub(crate) fn excuses_votes(&mut self, server: ServerId) -> bool {
        let excused = self.servers[server].brought.since_it_stood;
        if excused {
            self.coverage.votes_may_be_hidden();
        }
        excused
    }

    /// Whether they may have brought `server` the entry at `place`.
    pub(crate) fn excuses_entry(&mut self, server: ServerId, place: Position) -> bool {
        self.excuses((place.term, place.index) <= self.servers[server].brought.newest)
    }

    /// Whether they may have brought the entries up to `index` to a majority, in a leader's term.
    pub(crate) fn excuses_commit(&mut self, index: LogIndex) -> bool {
        let has_majority = |(term, reached): (&Term, &Vec<LogIndex>)| {
            let leader = self.leaders.get(term);
            let is_seen = |server: &ServerId| match leader {
                Some(leader) => {
                    let held = leader.acknowledged[*server].end;
                    leader.server == *server || held.term == *term && held.index >= index
                }
                None => self.candidates.contains_key(&(*term, *server)),
            };
            let (seen, others): (Vec<_>, Vec<_>) = (0..reached.len()).partition(is_seen);
            let unseen = others.iter().filter(|server| reached[**server] >= index).count();
            unseen > 0 && seen.len() + unseen >= self.majority()
        };
        self.excuses(self.reached.iter().any(has_majority) || self.has_unseen_entries(index))
    }

    /// Whether a majority has acknowledged `index` in its leader's term, and it cannot be committed
    /// only because entries before that came in opaque messages and were never read.
    fn has_unseen_entries(&self, index: LogIndex) -> bool {
        let has_majority = |(term, leader): (&Term, &Leader)| {
            let holds = |held: &&Shown| held.end.term == *term && held.end.index >= index;
            leader.acknowledged.iter().filter(holds).count() + 1 >= self.majority()
        };
        index > self.commits.possible_to()
            && self.servers.iter().any(|seen| seen.brought.newest.1 > 0)
            && self.leaders.iter().any(has_majority)
    }

    /// Whether the log may live in opaque messages alone. Its indices need not be those that
    /// clients are told then.
    pub(crate) fn excuses_indices(&mut self) -> bool {
        self.excuses(self.chain.is_empty() && !self.reached.is_empty())
    }

    /// Stops the checks of entries if they are `excused`, or if servers have talked and none of it
    /// was an AppendEntries.
    fn excuses(&mut self, excused: bool) -> bool {
        let excused = excused || !self.has_seen_appends && self.coverage.has_opaque_methods();
        if excused {
            self.coverage.entries_may_be_hidden();
        }
        excused
    }
}
