//! Checks how followers accept and refuse AppendEntries requests (§5.3).
//!
//! The checks conclude that a follower has stored entries only if it accepts a request that
//! contains entries, or a heartbeat that directly follows the snapshot that it has restored. Other
//! replies prove nothing: a follower may refuse for any reason, and many implementations accept a
//! heartbeat without checking their log.

use protocol::hint::{Explanation, Part};

use crate::{AppendEntriesReply, LogIndex, ServerId, Term};
use raft_trace::Property::{
    AcknowledgedEntriesStay, LeadersAreFollowed, LogMatching, StaleTermsAreRefused,
};

use super::Checkers;
use super::entry_tree::EntryTree;
use super::held_log::HeldLog;
use super::history::EventKind;
use super::server::{ActiveAppend, SentToFollower, StorageProof, TimerRestart};
use super::terms::Terms;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};

impl Checkers {
    /// Records that `server` starts to handle an AppendEntries request. Returns the ticket, which
    /// is the ID of this handler call.
    pub(crate) fn begin_append(&mut self, server: ServerId, append: &Append) -> u64 {
        let ticket = self.next_ticket();
        let tree = &self.entry_tree;
        let state = &mut self.servers[server];
        let safe_prefix = safe_prefix_after(tree, state.held_log.end, append);
        // The new request may overtake requests that are still being handled, and truncate the log
        // that those requests started with.
        for other in &mut state.active_appends {
            other.may_be_truncated |= safe_prefix_after(tree, other.held_end, append).is_some();
        }
        state.last_append_at = Some(self.history.now);
        state.possible_entries.extend(append);
        state.known_commit = state.known_commit.max(append.commit);
        let last = append.last();
        if last.term == append.term
            && append.term >= state.terms.binding
            && (last.term, last.index)
                > (state.newest_from_leader.term, state.newest_from_leader.index)
        {
            state.newest_from_leader = last;
        }
        let held = state.held_log.end;
        if let Some(prefix_end) = safe_prefix {
            state.allow_truncation(prefix_end);
        }
        // Entries from two different leaders may conflict. Only the request with the later term may
        // truncate the entries of the other request, whichever request takes effect first.
        let may_be_truncated =
            state.active_appends.iter().any(|other| other.leader_term > append.term);
        for other in &mut state.active_appends {
            other.may_be_truncated |= other.leader_term < append.term;
        }
        let terms = state.terms;
        state.active_appends.push(ActiveAppend {
            ticket,
            leader_term: append.term,
            last,
            terms,
            held_end: held,
            may_be_truncated,
        });
        ticket
    }

    /// Checks the `reply` of `server` to the AppendEntries request with this `ticket`.
    pub(crate) fn end_append(
        &mut self,
        server: ServerId,
        ticket: u64,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let state = &mut self.servers[server];
        let Some(slot) = state.active_appends.iter().position(|call| call.ticket == ticket) else {
            return Ok(());
        };
        let call = state.active_appends.swap_remove(slot);
        if reply.success {
            self.check_not_stale(server, call, append)?;
        }
        self.check_reply_term(server, call.terms.highest, reply.term)?;
        if let Some(leader) = self.leaders.get_mut(&append.term) {
            let state = &mut self.servers[server];
            let applied = state.last_applied.map_or(LogIndex::MAX, |(index, _)| index);
            leader.sent_to[server].record_reply(append, reply.success, applied);
            if state.terms.highest <= append.term {
                leader.sent_to[server].followed_at = self.history.now;
                state.timer_restart = Some((TimerRestart::Append, self.history.now));
            }
        }
        if reply.success {
            return self.check_acceptance(server, call, append, reply);
        }
        self.check_refusal(server, call, append, reply);
        Ok(())
    }

    fn check_not_stale(
        &mut self,
        server: ServerId,
        call: ActiveAppend,
        append: &Append,
    ) -> SafetyResult {
        self.coverage.count_check(StaleTermsAreRefused);
        let Append { term, leader, .. } = *append;
        let Terms { highest, binding } = call.terms;
        if term >= highest {
            return Ok(());
        }
        let message = format!(
            "server {server} accepted an AppendEntries for the old term {term} from server \
             {leader}, although server {server} was already in term {highest}"
        );
        let finding = Violation::new(StaleTermsAreRefused, message).servers([server, leader]).hint(
            Part::StoringEntries.advise("the AppendEntries handler, which must refuse an old term"),
        );
        let stored =
            self.leaders.get(&term).map_or(0, |leader| leader.sent_to[server].stored_index);
        let is_new = !append.entries.is_empty() && append.last().index > stored;
        self.fail_or_warn(finding.terms([term, highest]), is_new && term < binding)
    }

    fn check_acceptance(
        &mut self,
        server: ServerId,
        call: ActiveAppend,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let Append { term, leader, .. } = *append;
        self.servers[server].terms.observe(term);
        // Some implementations report success, and signal a log mismatch only through `next_index`.
        let is_refusal = (1..=append.prev.index).contains(&reply.next_index);
        if let Err(violation) = self.check_has_prev_entry(server, call, append) {
            if is_refusal {
                return Ok(());
            }
            return self.fail_or_warn(violation, !append.entries.is_empty());
        }
        let claimed_end = self.claimed_end_beyond_request(server, append, reply);
        let last = last_stored_entry(append, reply);
        let is_complete = !is_refusal && last == append.last();
        let proof = if is_complete { StorageProof::Acknowledged } else { StorageProof::Received };
        self.record_ack(server, term, claimed_end.unwrap_or(append.last()), proof);
        if is_refusal {
            return Ok(());
        }
        let mut is_claimed =
            !append.entries.is_empty() || self.servers[server].restored_index == Some(last.index);
        if let Some(SentToFollower { stored_index, .. }) =
            self.leaders.get_mut(&term).map(|leader| &mut leader.sent_to[server])
        {
            *stored_index = if is_claimed { last.index.max(*stored_index) } else { *stored_index };
            is_claimed |= last.index <= *stored_index;
        }
        let state = &mut self.servers[server];
        if is_claimed {
            state.terms.bind(last.term);
        }
        if call.may_be_truncated || term < call.terms.binding {
            return Ok(());
        }
        state.held_log.record_acceptance(last);
        if is_claimed && last.index > state.held_log.end.index {
            let incarnation = state.incarnation;
            state.held_log =
                HeldLog { end: last, acknowledged_term: term, incarnation, ..state.held_log };
            self.history.add(server, EventKind::Acknowledges { term, leader, last });
        } else {
            state.held_log.acknowledged_term = state.held_log.acknowledged_term.max(term);
        }
        Ok(())
    }

    /// Handles a successful `reply` whose `next_index` acknowledges more entries than `append`
    /// contains. The extra entries may come from another request that has not been answered yet.
    ///
    /// Returns the position of the entry at `next_index - 1`. Returns `None` if the reply
    /// acknowledges no extra entries, or if `server` cannot have that entry.
    fn claimed_end_beyond_request(
        &self,
        server: ServerId,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> Option<Position> {
        let index = reply.next_index.checked_sub(1).filter(|index| *index > append.last().index)?;
        let term = self.entry_tree.term_at(self.leaders.get(&append.term)?.log.end, index)?;
        Some(Position { index, term })
            .filter(|end| self.servers[server].possible_entries.may_contain(*end))
    }

    /// Checks that `server` has the entry at `append.prev`, because it has accepted `append`.
    fn check_has_prev_entry(
        &mut self,
        server: ServerId,
        call: ActiveAppend,
        append: &Append,
    ) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        let Append { term, leader, prev, .. } = *append;
        let held = call.held_end;
        if prev.index > 0 {
            self.coverage.count_check(LogMatching);
        }
        let reason = if !self.servers[server].possible_entries.may_contain(prev) {
            if self.opaque_explains_entry(server, prev) {
                return Ok(());
            }
            format!("server {server} was never sent an entry with that index and term")
        } else if !call.may_be_truncated
            && prev.index <= held.index
            && self.entry_tree.logs_agree(held, prev) == Some(false)
        {
            format!(
                "the log of server {server}, which ends with {held}, contains a different entry at \
                 that index"
            )
        } else {
            return Ok(());
        };
        let message = format!(
            "server {server} accepted an AppendEntries with prevLogIndex {} and prevLogTerm {} \
             from server {leader}, the leader of term {term}. However, {reason}",
            prev.index, prev.term
        );
        Err(Violation::new(LogMatching, message)
            .servers([server, leader])
            .terms([term, prev.term])
            .index(prev.index))
    }

    /// Examines a refused AppendEntries request.
    ///
    /// By Figure 2, a server refuses a request of its current term only if it lacks the entry at
    /// `prev`. A refusal for another reason may cause a warning, but is never a violation.
    fn check_refusal(
        &mut self,
        server: ServerId,
        call: ActiveAppend,
        append: &Append,
        reply: &AppendEntriesReply,
    ) {
        let Append { term, leader, prev, .. } = *append;
        self.history.add(server, EventKind::RefusesAppend { term, leader, prev });
        let is_current = reply.term == term && call.terms.highest <= term;
        let state = &mut self.servers[server];
        state.refusals_in_snapshot +=
            u32::from(reply.term <= term && prev.index < state.snapshot_index);
        if !is_current || self.may_have_discarded(server, prev.index) {
            return;
        }
        let is_held = self.sees_entries()
            && !call.may_be_truncated
            && prev.index <= call.held_end.index
            && self.entry_tree.logs_agree(call.held_end, prev) == Some(true);
        let candidacy = self.candidates.get(&(term, server));
        let is_known_to_have_prev = prev.index == 0
            || is_held && reply.next_index > prev.index
            || is_held && candidacy.is_some_and(|candidacy| candidacy.log_end.index >= prev.index);
        // Do not warn about a delayed request that starts within the server's committed entries,
        // because many implementations refuse such requests.
        let is_late = prev.index < self.servers[server].known_commit
            && !(1..=prev.index).contains(&reply.next_index);
        if is_late {
            return;
        }
        if is_known_to_have_prev {
            let Some(refusal) = self.describe_non_follower(server, term) else { return };
            self.leaders
                .entry(term)
                .and_modify(|leader| leader.sent_to[server].refused_without_cause = true);
            self.record_departure(Violation::new(LeadersAreFollowed, refusal).servers([server]));
        } else if is_held && prev.index <= self.committable_prefix(call.held_end).index {
            let state = &mut self.servers[server];
            state.held_log.refused_prev = Some(prev);
            let cut_note =
                state.held_log.describe_truncation(prev.index).map(|cut| format!(". {cut}"));
            let message = format!(
                "server {server} rejected an AppendEntries from server {leader} in term {term}, as \
                 if the entry at {prev} were missing. However, server {server} had acknowledged \
                 that entry{}{}",
                state.restart_suffix(),
                cut_note.unwrap_or_default()
            );
            self.record_departure(
                Violation::new(AcknowledgedEntriesStay, message).servers([server]),
            );
        }
    }

    /// Describes a server that refused an AppendEntries from a leader of `term` or a later term,
    /// although the server was known to have the request's `prev` entry. Returns `None` if there is
    /// no such server.
    pub fn refused_leader(&self, term: Term) -> Option<Explanation> {
        self.explain_refused_leader(term)
    }

    pub(crate) fn explain_refused_leader(&self, term: Term) -> Option<Explanation> {
        self.leaders.range(term..).rev().find_map(|(term, leader)| {
            let refusers =
                leader.sent_to.iter().enumerate().filter(|(_, sent)| sent.refused_without_cause);
            let mut refusals = refusers.filter_map(|(id, _)| self.describe_non_follower(id, *term));
            let facts = format!("{} (§5.2)", refusals.next()?);
            Some(Explanation::new(facts, Part::StoringEntries))
        })
    }

    /// Describes how `server` refuses to follow the leader of `term`. Returns `None` if `server`
    /// has voted for that leader or accepted any of its messages, or if votes cannot be observed.
    fn describe_non_follower(&self, server: ServerId, term: Term) -> Option<String> {
        let leader = self.leaders.get(&term).filter(|_| self.sees_votes())?;
        let vote = match self.servers[server].votes.get(&term).map(|vote| vote.candidate) {
            _ if leader.sent_to[server].has_accepted => return None,
            Some(candidate) if candidate == leader.server => return None,
            Some(candidate) if candidate == server => "started its own election".to_owned(),
            Some(candidate) => format!("voted for server {candidate}"),
            None => "did not vote".to_owned(),
        };
        Some(format!(
            "server {server} rejected an AppendEntries from server {}, the leader of its current \
             term {term}. Server {server} {vote} in that term, but must still follow the winner of \
             the election",
            leader.server
        ))
    }
}

/// Returns the last entry of `append` that a successful `reply` acknowledges. The reply's
/// `next_index` may show that the follower has stored only some of the entries.
fn last_stored_entry(append: &Append, reply: &AppendEntriesReply) -> Position {
    let count = reply.next_index.checked_sub(append.prev.index + 1);
    match count.filter(|count| *count < append.entries.len() as u64) {
        None => append.last(),
        Some(0) => append.prev,
        Some(count) => {
            let term = append.entries[count as usize - 1].term;
            Position { index: append.prev.index + count, term }
        }
    }
}

/// Returns the position up to which a server's log certainly survives the request `append`. `held`
/// is the end of that log before the request. Returns `None` if `append` cannot truncate the log.
fn safe_prefix_after(tree: &EntryTree, held: Position, append: &Append) -> Option<Position> {
    if held.index == 0 || tree.logs_agree(held, append.last()) == Some(true) {
        return None;
    }
    let prev = append.prev;
    let prev_matches = if prev.index <= held.index { tree.logs_agree(held, prev) } else { None };
    // A heartbeat can also truncate the log, if the server's entry at `prev` conflicts with the
    // leader's log. Such an entry is not committed, so the server may drop it and all later
    // entries.
    if append.entries.is_empty() && prev_matches != Some(false) {
        return None;
    }
    Some(if prev_matches == Some(true) { prev } else { Position::default() })
}
