//! Checks the internal state of servers that expose it.
//!
//! An inspection takes the server's lock and copies its log, so it is done only occasionally. The
//! number of messages between two inspections is proportional to the length of the log. The
//! inspected state may not be persisted yet, so it is not expected to survive a crash.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::leaders::EntrySource;
use crate::{LogIndex, ServerId, Term};
use protocol::cluster::Incarnation;
use protocol::hint::Part;
use raft_trace::Property::{
    AcknowledgedEntriesStay, CommitRule, LeaderAppendOnly, LogMatching, MatchIndex, OneVoteATerm,
};

use super::Checkers;
use super::held_log::HeldLog;
use super::server::Vote;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{EntrySeen, Position};

/// Number of log entries that may be inspected for each handled message. Longer logs are therefore
/// inspected less often.
const ENTRIES_PER_MESSAGE: usize = 4;
/// Minimum number of handled messages between two inspections of a server. Each inspection costs
/// one extra message to the server's process.
const MIN_INSPECTION_INTERVAL: usize = 4;

/// The internal state that a server exposes for inspection.
#[derive(Clone, Debug, Default)]
pub struct Inner {
    /// Whether the server is the leader of its current term.
    pub leads: bool,
    /// The server's current term.
    pub current_term: Term,
    /// The candidate that the server has voted for in its current term.
    pub voted_for: Option<ServerId>,
    /// The log entries after the server's snapshot.
    pub log: Vec<EntrySeen>,
    /// The highest index that the server knows to be committed.
    pub commit_index: LogIndex,
    /// The last index that the server has applied.
    pub last_applied: LogIndex,
    /// The ID and the match index of each other server.
    pub followers: Vec<(ServerId, LogIndex)>,
}

/// What the checkers knew about a server when an inspection started. The inspected state must be at
/// least as new as this state.
#[derive(Clone, Debug)]
pub struct KnownState {
    term: Term,
    voted_for: Option<ServerId>,
    held_log: HeldLog,
    /// The end of the server's log, if the server is the leader of [`term`](Self::term).
    leader_log_end: Option<Position>,
    /// The highest match index of each follower in earlier inspections of this leader.
    match_indices: BTreeMap<ServerId, LogIndex>,
}

impl Checkers {
    /// Counts one handled message, and returns the known state of `server` if an inspection of its
    /// internal state is due. Otherwise returns `None`.
    pub fn state_if_inspection_is_due(&mut self, server: ServerId) -> Option<KnownState> {
        let state = &mut self.servers[server];
        let inspection = state.inspection.as_mut()?;
        inspection.handled_messages += 1;
        if inspection.handled_messages
            < MIN_INSPECTION_INTERVAL.max(inspection.log_len / ENTRIES_PER_MESSAGE)
        {
            return None;
        }
        inspection.handled_messages = 0;
        Some(self.known_state(server))
    }

    /// Returns what the checkers currently know about the state of `server`.
    pub(crate) fn known_state(&self, server: ServerId) -> KnownState {
        let state = &self.servers[server];
        let term = state.terms.highest;
        let leadership = self.leaders.get(&term).filter(|leader| leader.server == server);
        KnownState {
            term,
            voted_for: state.votes.get(&term).map(|vote| vote.candidate),
            held_log: state.held_log,
            leader_log_end: leadership.map(|leader| leader.log.end),
            match_indices: leadership.map_or_default(|leader| leader.match_indices.clone()),
        }
    }

    /// Checks the internal state `inner` of `incarnation`. The state was read at some moment after
    /// `before` was taken. The log in `inner` starts after the entry `base`.
    pub fn inspected(
        &mut self,
        incarnation: Incarnation,
        before: KnownState,
        base: Position,
        inner: &Inner,
    ) -> SafetyResult {
        let server = incarnation.server;
        crate::range::check_index(server, base.index)?;
        if let Some(inspection) = &mut self.servers[server].inspection {
            inspection.log_len = inner.log.len();
        }
        let term = inner.log.last().map_or(base.term, |entry| entry.term);
        let end = Position { index: base.index + inner.log.len() as LogIndex, term };
        self.check_reported_term(server, before.term, inner.current_term)?;
        self.check_inner_vote(server, &before, inner)?;
        self.check_snapshot_end(server, base, false)?;
        self.check_inner_log(server, &before, base..=end, inner)?;
        if inner.leads {
            self.check_inner_leader(server, &before, inner.current_term, end)?;
            self.check_inner_match_indices(server, &before, inner)?;
        }
        self.check_inner_commit_index(server, end, inner)
    }

    fn check_inner_vote(
        &mut self,
        server: ServerId,
        before: &KnownState,
        inner: &Inner,
    ) -> SafetyResult {
        self.coverage.count_check(OneVoteATerm);
        let term = inner.current_term;
        let state = &self.servers[server];
        let vote = state.votes.get(&term);
        let known_vote = match inner.voted_for {
            Some(_) => vote.map(|vote| vote.candidate),
            // Compare only with a vote from before the inspection, because the server may have
            // voted after its state was read.
            None => before.voted_for.filter(|_| term == before.term),
        };
        let Some(known_vote) = known_vote.filter(|known_vote| inner.voted_for != Some(*known_vote))
        else {
            return Ok(());
        };
        let inner_vote = match inner.voted_for {
            Some(other) => format!("a vote for server {other}"),
            None => "no vote in that term".to_owned(),
        };
        let since = vote.map_or("", |vote| self.describe_since_vote(server, term, *vote));
        let message = format!(
            "server {server} voted for server {known_vote} in term {term}, but the internal state \
             of server {server} now shows {inner_vote}{since}"
        );
        // A server does not need to persist its vote if each term belongs to one candidate.
        let may_forget = |vote: &Vote| {
            inner.voted_for.is_none()
                && vote.incarnation < state.incarnation
                && !self.has_rival_candidates()
        };
        let is_unsafe = vote.is_some_and(|vote| {
            !may_forget(vote) && self.is_unsafe_vote_change(server, term, *vote, inner.voted_for)
        });
        let finding = Violation::new(OneVoteATerm, message).servers([server]).terms([term]);
        let hint = finding
            .hint_of_check()
            .prefer(inner.voted_for.is_none().then_some(Part::ChangingTerms));
        self.fail_or_warn(finding.hint(hint), is_unsafe)
    }

    fn check_inner_log(
        &mut self,
        server: ServerId,
        before: &KnownState,
        log: RangeInclusive<Position>,
        inner: &Inner,
    ) -> SafetyResult {
        let (base, end) = log.into_inner();
        if !inner.log.is_empty() {
            self.coverage.count_check(LogMatching);
        }
        self.record_entries(server, base, &inner.log, EntrySource::State)?;

        let held = before.held_log.end;
        let undisturbed = self.servers[server].held_log.possible_truncations
            == before.held_log.possible_truncations;
        if !undisturbed || held.index == 0 || !self.coverage.sees_entries() {
            return Ok(());
        }
        self.coverage.count_check(AcknowledgedEntriesStay);
        let lacks = |checkers: &Self, held: Position| match held.index.checked_sub(base.index + 1) {
            Some(slot) => inner.log.get(slot as usize).is_none_or(|entry| entry.term != held.term),
            None => checkers.entry_tree.logs_agree(base, held) == Some(false),
        };
        let Some(held) = self.find_lost_entry(server, held, lacks) else { return Ok(()) };
        let message = format!(
            "server {server} acknowledged the entry at {held}, but its log no longer contains that \
             entry. The log now {}",
            end.as_end()
        );
        Err(Violation::new(AcknowledgedEntriesStay, message)
            .servers([server])
            .terms([held.term])
            .index(held.index))
    }

    fn check_inner_leader(
        &mut self,
        server: ServerId,
        before: &KnownState,
        term: Term,
        end: Position,
    ) -> SafetyResult {
        self.record_leader(server, term)?;
        if let Some(old_end) =
            before.leader_log_end.filter(|old_end| term == before.term && end.index < old_end.index)
        {
            let message = format!(
                "server {server}, the leader of term {term}, removed entries from its log. The log \
                 now {}, but earlier in the same term it contained {old_end}",
                end.as_end()
            );
            return Err(Violation::new(LeaderAppendOnly, message)
                .servers([server])
                .terms([term])
                .index(old_end.index));
        }
        self.record_leader_log(term, end)?;
        self.check_completeness(term)
    }

    /// Checks the match indices in the internal state of a leader.
    fn check_inner_match_indices(
        &mut self,
        server: ServerId,
        before: &KnownState,
        inner: &Inner,
    ) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        self.coverage.count_check(MatchIndex);
        let term = inner.current_term;
        for (id, match_index) in &inner.followers {
            let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
            let acked = leader.received_acks.get(*id).copied().unwrap_or_default();
            let earlier = before.match_indices.get(id).filter(|_| term == before.term);
            let reason = if *match_index > acked {
                match acked {
                    0 => format!("server {id} has not acknowledged any entry to this leader"),
                    acked => {
                        format!(
                            "server {id} has acknowledged only the entries up to index {acked} to \
                             this leader"
                        )
                    }
                }
            } else if let Some(earlier) = earlier.filter(|earlier| *earlier > match_index) {
                format!(
                    "that matchIndex was previously {earlier}. A matchIndex must never decrease \
                     within a term"
                )
            } else {
                let max_match_index = leader.match_indices.entry(*id).or_default();
                *max_match_index = (*max_match_index).max(*match_index);
                continue;
            };
            let message = format!(
                "server {server}, the leader of term {term}, has matchIndex {match_index} for \
                 server {id}, but {reason}"
            );
            // A match index that is too high is unsafe only if it covers an uncommitted entry of
            // the leader's own term. A leader counts replicas only for such entries.
            let inherited = leader.log_at_election.map_or(LogIndex::MAX, |log| log.index);
            let is_unsafe = *match_index > acked.max(inherited).max(inner.commit_index);
            let finding = Violation::new(MatchIndex, message).servers([server, *id]).terms([term]);
            self.fail_or_warn(finding, is_unsafe)?;
        }
        Ok(())
    }

    fn check_inner_commit_index(
        &mut self,
        server: ServerId,
        end: Position,
        inner: &Inner,
    ) -> SafetyResult {
        let (commit, applied) = (inner.commit_index, inner.last_applied);
        self.allow_early_commit(server, commit);
        if !self.sees_entries() || commit.max(applied) == 0 || self.is_hidden_commit(commit) {
            return Ok(());
        }
        self.coverage.count_check(CommitRule);
        if commit > self.commits.last_committable() {
            let claim = format!("server {server} treats index {commit} as committed");
            return Err(self.uncommitted_violation(claim, server, commit));
        }
        let reason = if commit > end.index {
            format!("the server's log {}", end.as_end())
        } else if applied > commit {
            format!("the server has already applied the entries up to index {applied}")
        } else {
            return Ok(());
        };
        let message = format!("the commit index of server {server} is {commit}, but {reason}");
        // An inconsistent commit index causes only a warning, because the applied commands are
        // checked separately.
        self.fail_or_warn(
            Violation::new(CommitRule, message).servers([server]).index(commit),
            false,
        )
    }
}
