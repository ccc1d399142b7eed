//! Tracks opaque messages, which are messages that the checkers cannot parse.
//!
//! An opaque message can carry only what its sender has at that moment, and only to the server that
//! receives it. All checks therefore stay enabled at first. Before a check fails, it calls this
//! module to find out whether opaque messages could have delivered the missing vote or entry. If
//! they could not, the violation is reported. If they could, the checks that need votes or entries
//! are disabled.

use crate::{LogIndex, ServerId, Term};

use super::Checkers;
use super::server::{Leader, ObservedLog, StorageProof};
use crate::traffic::Position;

/// The term and index of an entry. These tuples are ordered in the same way as voters compare logs
/// (§5.4.1).
pub(crate) type Recency = (Term, LogIndex);

/// The votes and entries that opaque (unparsed) messages may have delivered to one server.
#[derive(Debug, Default)]
pub(crate) struct OpaqueInput {
    /// The term and index of the most recent entry that opaque messages may have delivered.
    newest_entry: Recency,
    /// The highest term of a request that opaque messages may have delivered.
    pub(crate) term: Term,
    /// Whether the server has received an opaque (unparsed) message since it last became a
    /// candidate.
    pub(crate) may_have_votes: bool,
}

impl Checkers {
    /// Records that `to` receives unparsed content from `from`. The content may reveal the commit
    /// index of `from`, and which entries `from` has.
    pub(crate) fn propagate_knowledge(&mut self, from: ServerId, to: ServerId) {
        let sender = &self.servers[from];
        let committed = sender.known_commit;
        let max_index = sender.possible_entries.len().max(sender.opaque_input.newest_entry.1);
        let receiver = &mut self.servers[to];
        receiver.known_commit = receiver.known_commit.max(committed);
        let term = receiver.terms.highest;
        self.record_ack_received(to, from, term, max_index);
        // A server may report that it has entries before it has answered the request that delivered
        // them.
        let sender = &self.servers[from];
        let open_requests = sender.active_appends.iter().chain(&sender.interrupted_appends);
        let current_requests = open_requests
            .filter(|request| request.leader_term == term && request.terms.binding <= term);
        if let Some(last) = current_requests.map(|request| request.last).max() {
            self.record_ack(from, term, last, StorageProof::Received);
        }
    }

    /// Records that `to` receives an opaque (unparsed) message with this `hash` from `from`.
    #[inline(never)]
    pub(crate) fn record_opaque_message(&mut self, from: ServerId, to: ServerId, hash: u64) {
        let (newest, servers) = (self.newest_possible_entry(from), self.servers.len());
        // A repeated message cannot carry an entry that did not exist when the message first
        // arrived.
        let newest = *self.opaque_newest_entries.entry(hash).or_insert(newest);
        let sender = &self.servers[from];
        let sender_term =
            sender.terms.highest.max(sender.received_term).max(sender.opaque_input.term);
        let receiver = &mut self.servers[to];
        receiver.opaque_input.term = receiver.opaque_input.term.max(sender_term);
        receiver.opaque_input.newest_entry = receiver.opaque_input.newest_entry.max(newest);
        receiver.opaque_input.may_have_votes = true;
        let (term, index) = newest;
        // Skip a receiver whose `Terms::binding` is later than the entry's term. Such a receiver
        // has already voted, led or acknowledged an entry in a later term, so it acknowledges
        // nothing to the leader of this entry's term.
        if term >= receiver.terms.binding && index > 0 {
            let max_index =
                &mut self.opaque_max_indices.entry(term).or_insert_with(|| vec![0; servers])[to];
            *max_index = index.max(*max_index);
        }
        self.allow_opaque_truncation(to);
    }

    /// Returns the term and index of the most recent entry that `server` may have.
    fn newest_possible_entry(&self, server: ServerId) -> Recency {
        let state = &self.servers[server];
        let newest_received = state.possible_entries.newest().max(state.opaque_input.newest_entry);
        let term = state.terms.highest;
        let leadership = self.leaders.get(&term).filter(|leader| leader.server == server);
        let won_candidacy = self.candidates.get(&(term, server)).filter(|_| {
            state.votes_received.get(&term).is_some_and(|votes| votes.len() + 1 >= self.majority())
        });
        let Some(end) = leadership
            .map(|leader| leader.log.end)
            .or(won_candidacy.map(|candidacy| candidacy.log_end))
        else {
            return newest_received;
        };
        // Until the first entry has been observed, assume that the leader may have one unseen no-op
        // entry (§8). If the leader sends its entries in AppendEntries, its first request reveals
        // that entry.
        let blank_count = LogIndex::from(self.entry_tree.is_empty());
        let own_term_index = if newest_received.0 == term { newest_received.1 } else { 0 };
        let unsent_count =
            if self.sees_submissions { state.pending_starts } else { u32::MAX.into() };
        let last = own_term_index.max(end.index + blank_count) + unsent_count;
        if last > end.index || end.term == term {
            newest_received.max((term, last))
        } else {
            newest_received
        }
    }

    /// Records that an opaque (unparsed) message may have truncated the log of `server`, because
    /// the message may be from a later leader. Entries that were already committed when the server
    /// acknowledged its log cannot be truncated.
    pub(crate) fn allow_opaque_truncation(&mut self, server: ServerId) {
        let held = self.servers[server].held_log;
        if self.sees_votes() && self.latest_election() <= held.acknowledged_term {
            return;
        }
        let committed =
            self.commits.last_committed_before(held.acknowledged_term.saturating_add(1));
        let agrees = self.entry_tree.logs_agree(held.end, committed) == Some(true);
        self.servers[server].allow_truncation(if agrees { committed } else { Position::default() });
    }

    /// Returns whether opaque (unparsed) messages may have delivered the votes that `server` lacks.
    /// If so, the checks of votes are disabled.
    pub(crate) fn opaque_explains_votes(&mut self, server: ServerId) -> bool {
        let is_explained = self.servers[server].opaque_input.may_have_votes;
        if is_explained {
            self.coverage.disable_vote_checks();
        }
        is_explained
    }

    /// Returns whether opaque (unparsed) messages may have delivered the entry at `position` to
    /// `server`. If so, the checks of entries are disabled.
    pub(crate) fn opaque_explains_entry(&mut self, server: ServerId, position: Position) -> bool {
        self.disable_entry_checks_if(
            (position.term, position.index) <= self.servers[server].opaque_input.newest_entry,
        )
    }

    /// Returns whether opaque (unparsed) messages may have replicated the entries up to `index` to
    /// a majority within one leader's term. If so, the checks of entries are disabled.
    pub(crate) fn opaque_explains_commit(&mut self, index: LogIndex) -> bool {
        let has_majority = |(term, max_indices): (&Term, &Vec<LogIndex>)| {
            let leader = self.leaders.get(term);
            let is_known_holder = |server: &ServerId| match leader {
                Some(leader) => {
                    let held = leader.acked_logs[*server].end;
                    leader.server == *server || held.term == *term && held.index >= index
                }
                None => self.candidates.contains_key(&(*term, *server)),
            };
            let (known_holders, others): (Vec<_>, Vec<_>) =
                (0..max_indices.len()).partition(is_known_holder);
            let possible_holders =
                others.iter().filter(|server| max_indices[**server] >= index).count();
            possible_holders > 0 && known_holders.len() + possible_holders >= self.majority()
        };
        self.disable_entry_checks_if(
            self.opaque_max_indices.iter().any(has_majority) || self.has_unseen_entries(index),
        )
    }

    /// Returns whether `index` seems uncommittable only because the checkers have not seen some
    /// earlier entries. In that case, a majority has acknowledged `index` in its leader's term, and
    /// the earlier entries may have been sent in opaque (unparsed) messages.
    fn has_unseen_entries(&self, index: LogIndex) -> bool {
        let has_majority = |(term, leader): (&Term, &Leader)| {
            let has_index = |log: &&ObservedLog| log.end.term == *term && log.end.index >= index;
            leader.acked_logs.iter().filter(has_index).count() + 1 >= self.majority()
        };
        index > self.commits.last_committable()
            && self.servers.iter().any(|state| state.opaque_input.newest_entry.1 > 0)
            && self.leaders.iter().any(has_majority)
    }

    /// Returns whether the whole log may have been sent only in opaque (unparsed) messages. In that
    /// case, the log indices may differ from the indices that clients see, so this function
    /// disables the checks of entries.
    pub(crate) fn opaque_explains_indices(&mut self) -> bool {
        self.disable_entry_checks_if(
            self.entry_tree.is_empty() && !self.opaque_max_indices.is_empty(),
        )
    }

    /// Disables the checks of entries if `is_explained` is true, or if opaque (unparsed) messages
    /// were observed but no AppendEntries was. Returns whether one of these conditions holds.
    fn disable_entry_checks_if(&mut self, is_explained: bool) -> bool {
        let excused = is_explained || !self.has_seen_appends && self.coverage.has_opaque_methods();
        if excused {
            self.coverage.disable_entry_checks();
        }
        excused
    }
}
