//! Computes which entries are committed, and checks commit indices and applied commands against
//! them (§5.3, §5.4.2).
//!
//! An entry is *committable* once a majority has acknowledged a log that contains the entry and
//! ends with an entry of the leader's term. This is computed from the acknowledgements alone. The
//! leader is assumed to have the entries that it has sent. If all servers have an entry, its term
//! does not matter.
//!
//! A committable entry is *committed* once a server declares it committed, provided that the
//! server's messages justify the declaration. The leader declares a commit with its commit index.
//! Any server also declares a commit by applying the entry.
//!
//! Committable and committed differ because a leader may send an entry before storing it. A
//! majority that includes the leader therefore does not prove that the entry is committed.

use crate::{Command, LogIndex, ServerId, Term};
use protocol::hint::{Hint, Part};
use raft_trace::Property::{CommitRule, NoGaps, StateMachineSafety};

use super::Checkers;
use super::history::{Event, EventKind};
use super::server::{Leader, ObservedLog, StorageProof};
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, EntrySeen, Position};
use protocol::cluster::name_servers;

/// A log entry that enough servers have acknowledged for it to be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CommittableEntry {
    term: Term,
    command: u64,
    /// Number of entries up to and including this entry that may be blank (not submitted by a
    /// client).
    blank_count: LogIndex,
}

/// The entries that are committed, or that enough servers have acknowledged to commit them.
#[derive(Debug, Default)]
pub(crate) struct Commits {
    /// The entries that enough servers have acknowledged to commit them. The first element has log
    /// index 1.
    committable: Vec<CommittableEntry>,
    /// The term of the leader that received the acknowledgements for the last committable entry.
    acknowledged_term: Term,
    /// The majorities that have the committable entries, sorted by their last index.
    majorities: Vec<Majority>,
    /// For each committed entry, an upper bound for the term in which it was committed.
    commit_terms: Vec<Term>,
}

/// A majority of servers, all of which store the same range of committable entries.
#[derive(Debug)]
struct Majority {
    /// The last log index of the entries that this majority stores. These entries start after the
    /// `last_index` of the previous element of `Commits::majorities`.
    last_index: LogIndex,
    /// One event for each server in the majority. The event is the acknowledgement of a follower,
    /// or the moment when the leader's own log was observed.
    holder_events: Vec<Event>,
}

impl Commits {
    /// Returns the highest index that can be committed.
    pub(crate) fn last_committable(&self) -> LogIndex {
        self.committable.len() as LogIndex
    }

    /// Returns the position of the last entry that was committed before `term`.
    pub(crate) fn last_committed_before(&self, term: Term) -> Position {
        let index = match self.commit_terms.last() {
            Some(last) if *last < term => self.commit_terms.len(),
            _ => self.commit_terms.partition_point(|commit_term| *commit_term < term),
        };
        match index.checked_sub(1).and_then(|slot| self.committable.get(slot)) {
            Some(entry) => Position { index: index as LogIndex, term: entry.term },
            None => Position::default(),
        }
    }

    /// Returns the term of each entry that can be committed.
    #[cfg(test)]
    pub(crate) fn terms(&self) -> Vec<Term> {
        self.committable.iter().map(|entry| entry.term).collect()
    }

    /// Returns the hash of the command that can be committed at `index`, if any.
    pub(crate) fn command_at(&self, index: LogIndex) -> Option<u64> {
        self.entry_at(index).map(|entry| entry.command)
    }

    /// Returns how many entries up to `index` may be blank (not submitted by a client). Returns 0
    /// if `index` cannot be committed.
    pub(crate) fn blanks_up_to(&self, index: LogIndex) -> LogIndex {
        self.entry_at(index).map_or(0, |entry| entry.blank_count)
    }

    /// Returns the term of the entry that can be committed at `index`, if any.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.entry_at(index).map(|entry| entry.term)
    }

    fn entry_at(&self, index: LogIndex) -> Option<CommittableEntry> {
        self.committable.get(index.checked_sub(1)? as usize).copied()
    }

    /// Returns whether the known committable entries would change if a majority had the log up to
    /// `end`. `end` must be an entry of the leader's own term.
    ///
    /// Terms are compared before indices, because a later leader has all entries that were
    /// committed before its term (§5.4). So if the later leader lacks a committable entry, that
    /// entry was never committed, even if it was part of a longer log. Likewise, acknowledgements
    /// to an older leader cannot commit an entry that is not already known to be committable.
    fn is_new_commit(&self, end: Position) -> bool {
        (end.term, end.index) > (self.acknowledged_term, self.last_committable())
    }

    /// Appends `entries` to the committable entries up to `kept_index`. Any old entries after
    /// `kept_index` are removed, because they can no longer be committed.
    ///
    /// `entries` is in reverse order, and each flag says whether the entry may be blank (not
    /// submitted by a client). `holder_events` has one event for each server of the majority that
    /// has the new entries.
    fn replace_suffix(
        &mut self,
        kept_index: LogIndex,
        entries: Vec<(EntrySeen, bool)>,
        holder_events: Vec<Event>,
    ) {
        self.committable.truncate(kept_index as usize);
        let mut blank_count = self.blanks_up_to(kept_index);
        for (EntrySeen { term, command }, may_be_blank) in entries.into_iter().rev() {
            blank_count += LogIndex::from(may_be_blank);
            self.committable.push(CommittableEntry { term, command, blank_count });
        }
        for majority in &mut self.majorities {
            majority.last_index = majority.last_index.min(kept_index);
        }
        self.majorities.push(Majority { last_index: self.last_committable(), holder_events });
        let mut end = 0;
        self.majorities.retain(|majority| {
            majority.last_index > std::mem::replace(&mut end, majority.last_index)
        });
    }

    /// Returns one event for each server of the majority that makes `index` committable.
    pub(crate) fn majority_of(&self, index: LogIndex) -> &[Event] {
        let first = self.majorities.partition_point(|majority| majority.last_index < index);
        self.majorities.get(first).map_or(&[], |majority| &majority.holder_events)
    }

    /// Records that all entries up to `index` were committed in `term` or earlier.
    fn mark_committed(&mut self, index: LogIndex, term: Term) {
        let index = index.min(self.last_committable()) as usize;
        if self.commit_terms.len() < index {
            self.commit_terms.resize(index, term);
        }
    }
}

impl Leader {
    /// Returns the log that each server has. This is the acknowledged log for a follower, and the
    /// longest observed log for the leader.
    fn held_logs(&self) -> Vec<ObservedLog> {
        let mut logs = self.acked_logs.clone();
        logs[self.server] = self.log;
        logs
    }

    /// Returns one event for each server that has this leader's log up to `index`. The event
    /// records when that log was acknowledged or observed. `term` is the leader's term.
    fn holder_events(&self, term: Term, index: LogIndex) -> Vec<Event> {
        let to_event = |(server, ObservedLog { end, observed_at, proof })| {
            let kind = match self.server {
                leader if leader == server => EventKind::LeaderHasEntry { term, last: end },
                leader if proof == StorageProof::Received => {
                    EventKind::ReceivesEntries { term, leader, last: end }
                }
                leader => EventKind::Acknowledges { term, leader, last: end },
            };
            Event { time: observed_at, server, kind }
        };
        let logs = self.held_logs().into_iter().enumerate();
        logs.filter(|(_, log)| log.end.index >= index).map(to_event).collect()
    }
}

impl Checkers {
    /// Returns whether the checkers can observe the votes that elect leaders.
    pub(crate) fn sees_votes(&self) -> bool {
        self.sees_traffic && self.servers.len() > 1 && self.coverage.sees_votes()
    }

    /// Returns whether the checkers can observe the entries that servers store and commit.
    pub(crate) fn sees_entries(&self) -> bool {
        self.sees_traffic && self.servers.len() > 1 && self.coverage.sees_entries()
    }

    /// Returns whether the checkers can observe both votes and log entries.
    pub(crate) fn sees_votes_and_entries(&self) -> bool {
        self.sees_votes() && self.sees_entries()
    }

    /// Returns whether any server has declared `index` committed, or has applied it.
    pub(crate) fn is_committed(&self, index: LogIndex) -> bool {
        index <= self.commits.commit_terms.len() as LogIndex
    }

    /// Records that `follower` has the log of the leader of `term` up to `last`, and updates the
    /// committable entries.
    pub(crate) fn record_ack(
        &mut self,
        follower: ServerId,
        term: Term,
        last: Position,
        proof: StorageProof,
    ) {
        let majority = self.majority();
        let Some(leader) = self.leaders.get_mut(&term) else { return };
        leader.acked_logs[follower].extend_to(last, self.history.now, proof);
        if !self.commits.is_new_commit(Position { index: last.index, term }) {
            return;
        }
        let logs = leader.held_logs();
        let mut match_indices: Vec<LogIndex> = logs.iter().map(|log| log.end.index).collect();
        match_indices.sort_unstable();
        let index = match_indices[match_indices.len() - majority];
        let end = Position { index, term };
        // Check only whether the entry at `index` has the leader's term. If that entry has an older
        // term, no majority stores an entry of the leader's term, because terms never decrease
        // along a log.
        //
        // The index and the term identify the entry, because only this leader creates entries of
        // its term. The lookup therefore does not need the leader's later entries, which the leader
        // may not have sent yet.
        if self.entry_tree.command_at(end).is_some() && self.commits.is_new_commit(end) {
            let holder_events = leader.holder_events(term, index);
            self.mark_committable(term, end, holder_events);
            return;
        }
        // An entry that every server has is committable whatever its term is, because no later
        // leader can lack it (§5.4.2).
        let shortest_end = logs.iter().map(|log| log.end).min().unwrap_or_default();
        if shortest_end.index > 0
            && self.commits.term_at(shortest_end.index) != Some(shortest_end.term)
        {
            let holder_events = leader.holder_events(term, shortest_end.index);
            self.mark_committable(term, shortest_end, holder_events);
        }
    }

    /// Marks all entries up to `end` as committable, because a majority has these entries in
    /// `term`. `holder_events` has one event for each server of that majority.
    fn mark_committable(&mut self, term: Term, end: Position, holder_events: Vec<Event>) {
        let mut entries = Vec::new();
        let mut position = end;
        while position.index > 0
            && self.commits.entry_at(position.index).map(|entry| entry.term) != Some(position.term)
        {
            let (Some(command), Some(previous)) =
                (self.entry_tree.command_at(position), self.entry_tree.predecessor(position))
            else {
                return;
            };
            let entry = EntrySeen { term: position.term, command };
            entries.push((entry, self.may_be_blank(command)));
            position = previous;
        }
        // Entries that are committable but not yet committed may be overwritten. The leader may
        // have been part of the majority that had these entries, and may have lost them in a crash.
        if position.index >= self.commits.commit_terms.len() as LogIndex {
            self.commits.replace_suffix(position.index, entries, holder_events);
            self.commits.acknowledged_term = term;
        }
    }

    /// Returns `true` if `index` is not committable according to the parsed messages, but unparsed
    /// messages may have made it committable. In that case, also disables the checks of entries.
    pub(crate) fn is_hidden_commit(&mut self, index: LogIndex) -> bool {
        index > self.commits.last_committable() && self.opaque_explains_commit(index)
    }

    /// Checks the commit index in an AppendEntries request that the leader `server` sends.
    pub(crate) fn check_commit_claim(&mut self, server: ServerId, append: &Append) -> SafetyResult {
        if !self.sees_entries() || append.commit == 0 || self.is_hidden_commit(append.commit) {
            return Ok(());
        }
        self.coverage.count_check(CommitRule);
        let (commit, term) = (append.commit, append.term);
        self.allow_early_commit(server, commit);
        if commit > self.commits.commit_terms.len() as LogIndex {
            self.history.add(server, EventKind::AnnouncesCommit { term, commit });
        }
        let claim = || {
            format!(
                "server {server}, the leader of term {term}, announced that index {commit} is \
                 committed"
            )
        };
        if commit > self.commits.last_committable() {
            let violation = self.uncommitted_violation(claim(), server, commit).terms([term]);
            let advice = "leaderCommit in the AppendEntries requests";
            let hint = self.commit_hint(server).or_at([Part::SendingEntries]);
            return Err(violation.hint(hint.advise(Part::SendingEntries, advice)));
        }
        if commit > self.servers[server].known_commit {
            return Err(self
                .unknown_commit_violation(claim(), server, CommitRule)
                .index(commit)
                .terms([term]));
        }
        // A deposed leader may announce a commit that it has learned from a later leader.
        if self.commits.term_at(commit) > Some(term) {
            return Ok(());
        }
        self.commits.mark_committed(commit, term);
        if self.leaders.last_key_value().is_none_or(|(latest_term, _)| *latest_term <= term) {
            return Ok(());
        }
        let later_terms: Vec<Term> =
            self.leaders.range(term + 1..).map(|(later_term, _)| *later_term).collect();
        later_terms.into_iter().try_for_each(|later_term| self.check_completeness(later_term))
    }

    /// Checks that `server` is allowed to apply `command` at `index`.
    pub(crate) fn check_apply(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        self.coverage.count_check(NoGaps);
        self.coverage.count_check(StateMachineSafety);
        self.history.add(server, EventKind::Applies { index });
        if !self.sees_entries() {
            return Ok(());
        }
        let mut log_index = self.find_applied_entry(index, command.hash);
        if log_index.is_none() && self.try_early_commit(server, index, command.hash) {
            log_index = self.find_applied_entry(index, command.hash);
        }
        let Some(index) = log_index else {
            return self.check_unmatched_apply(server, index, command);
        };
        self.allow_early_commit(server, index);
        self.coverage.count_check(CommitRule);
        let Some(entry) = self.commits.entry_at(index) else { return Ok(()) };
        let position = Position { index, term: entry.term };
        self.check_command_origin(server, position, Command { hash: entry.command, ..command })?;
        self.check_commit_is_known(server, index)?;
        let latest_term = self.leaders.last_key_value().map_or(entry.term, |(term, _)| *term);
        self.commits.mark_committed(index, latest_term);
        Ok(())
    }

    /// Handles an applied `command` that matches no committable entry at `index`. This is a
    /// violation, unless unparsed messages may explain it.
    #[cold]
    fn check_unmatched_apply(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        if self.opaque_explains_commit(index) {
            return Ok(());
        }
        self.coverage.count_check(CommitRule);
        let Some(term) = self.commits.term_at(index) else {
            let is_follower =
                self.leaders.values().next_back().is_some_and(|leader| leader.server != server);
            let claim = if is_follower && index > self.servers[server].known_commit {
                format!(
                    "server {server}, a follower, applied index {index} before any leader \
                     announced that this index is committed"
                )
            } else {
                format!("server {server} applied the entry at index {index}")
            };
            return Err(self.uncommitted_violation(claim, server, index));
        };
        let message = format!(
            "server {server} applied command {command} at index {index}, but a majority of the \
             servers stores a different command (from term {term}) at that index"
        );
        Err(Violation::new(StateMachineSafety, message)
            .servers([server])
            .terms([term])
            .index(index))
    }

    /// Builds the violation for a `server` that treats `index` as committed, although it cannot be
    /// committed. The message starts with `claim`, and then explains which condition the latest
    /// leader has not met.
    #[cold]
    pub(crate) fn uncommitted_violation(
        &self,
        claim: String,
        server: ServerId,
        index: LogIndex,
    ) -> Violation {
        let reason = self.leaders.iter().next_back().map_or_else(
            || "No leader has been elected yet".to_owned(),
            |(term, leader)| self.explain_uncommitted(*term, leader, index),
        );
        Violation::new(CommitRule, format!("{claim}. {reason}"))
            .servers([server])
            .index(index)
            .hint(self.commit_hint(server))
    }

    /// Returns the parts that can advance the commit index of `server` too far.
    pub(crate) fn commit_hint(&self, server: ServerId) -> Hint {
        let as_leader = [Part::Committing, Part::TrackingFollowers];
        match self.leaders.iter().rfind(|(_, leader)| leader.server == server) {
            Some((term, leader)) if *term == self.servers[server].terms.highest => {
                // A wrong matchIndex cannot commit anything unless the leader has an entry of its
                // own term.
                let has_only_old_entries = self.sees_submissions
                    && self.servers[server].pending_starts == 0
                    && leader.accepted_commands.is_empty()
                    && leader.log.end.term < *term;
                if has_only_old_entries { Part::Committing.into() } else { Hint::at(as_leader) }
            }
            Some(_) => Hint::from(Part::StoringEntries).or_at(as_leader),
            None => Hint::at([Part::StoringEntries, Part::Applying]),
        }
    }

    fn explain_uncommitted(&self, term: Term, leader: &Leader, index: LogIndex) -> String {
        let as_holder =
            |(server, log): (ServerId, ObservedLog)| (log.end.index >= index).then_some(server);
        let holders: Vec<ServerId> =
            leader.held_logs().into_iter().enumerate().filter_map(as_holder).collect();
        let server = leader.server;
        if holders.len() >= self.majority() {
            return format!(
                "A majority stores that entry, but the entry is from an earlier term. It may be \
                 committed only together with an entry of term {term} (§5.4.2)"
            );
        }
        let others: Vec<ServerId> = holders.into_iter().filter(|other| *other != server).collect();
        if others.iter().any(|other| leader.acked_logs[*other].proof == StorageProof::Received) {
            return format!(
                "A commit requires a majority, but only {} may have stored index {index} for \
                 server {server}, the leader of term {term}",
                name_servers(&others)
            );
        }
        let followers = match others.as_slice() {
            [] => "no follower".to_owned(),
            others => format!("only {}", name_servers(others)),
        };
        format!(
            "A commit requires a majority, but {followers} acknowledged index {index} to server \
             {server}, the leader of term {term}"
        )
    }
}
