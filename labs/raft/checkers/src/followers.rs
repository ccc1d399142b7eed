//! Entries that followers acknowledge and refuse (§5.3).
//!
//! Only the success of a request with entries is a claim to hold a log. A refusal may have any
//! reason, and many Rafts answer a heartbeat without a look at their log.

use crate::{AppendEntriesReply, LogIndex, ServerId, Term};
use raft_trace::Property::{
    AcknowledgedEntriesStay, LeadersAreFollowed, LogMatching, StaleTermsAreRefused,
};

use super::Checkers;
use super::chain::Chain;
use super::held::Held;
use super::history::EventKind;
use super::server::{Handling, SentToFollower, TimerRestart};
use super::terms::Terms;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};

impl Checkers {
    /// An AppendEntries has come to `server`, which will now handle it. Returns the handling's
    /// number.
    pub(crate) fn append_comes(&mut self, server: ServerId, append: &Append) -> u64 {
        let ticket = self.ticket();
        let chain = &self.chain;
        let seen = &mut self.servers[server];
        let cut = may_cut(chain, seen.held.end, append);
        // Messages overtake each other: one that is being handled counted on what it found.
        for other in &mut seen.handling {
            other.disturbed |= may_cut(chain, other.held, append).is_some();
        }
        seen.delivered.extend(append);
        seen.commit_heard = seen.commit_heard.max(append.commit);
        seen.commit_told = seen.commit_told.max(append.commit);
        let last = append.last();
        if last.term == append.term
            && (last.term, last.index) > (seen.offered.term, seen.offered.index)
        {
            seen.offered = last;
        }
        let held = seen.held.end;
        if let Some(left) = cut {
            seen.disturb(left);
        }
        // Entries of two leaders may conflict, and either may come first.
        let disturbed = seen.handling.iter().any(|other| other.leader_term != append.term);
        if disturbed {
            seen.handling.iter_mut().for_each(|other| other.disturbed = true);
        }
        let terms = seen.terms;
        seen.handling.push(Handling {
            ticket,
            leader_term: append.term,
            last,
            terms,
            held,
            disturbed,
        });
        ticket
    }

    /// The server has answered.
    pub(crate) fn append_ends(
        &mut self,
        server: ServerId,
        ticket: u64,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let seen = &mut self.servers[server];
        let Some(at) = seen.handling.iter().position(|handling| handling.ticket == ticket) else {
            return Ok(());
        };
        let handling = seen.handling.swap_remove(at);
        if reply.success {
            self.is_not_stale(server, handling, append)?;
        }
        self.replies_in(server, handling.terms.shown, reply.term)?;
        if let Some(leader) = self.leaders.get_mut(&append.term) {
            let seen = &mut self.servers[server];
            let applied = seen.applied.map_or(LogIndex::MAX, |(index, _)| index);
            leader.told[server].answered(append, reply.success, applied);
            if seen.terms.shown <= append.term {
                leader.told[server].followed_at = self.history.now;
                seen.timer_restart = Some((TimerRestart::Append, self.history.now));
            }
        }
        if reply.success {
            return self.accepts(server, handling, append, reply);
        }
        self.refuses(server, handling, append, reply);
        Ok(())
    }

    fn is_not_stale(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
    ) -> SafetyResult {
        self.coverage.count(StaleTermsAreRefused);
        let Append { term, leader, .. } = *append;
        let Terms { shown, bound } = handling.terms;
        if term >= shown {
            return Ok(());
        }
        let message = format!(
            "server {server} accepts an AppendEntries of server {leader} for term {term}, although \
             it was already in term {shown}"
        );
        let finding = Violation::new(StaleTermsAreRefused, message).servers([server, leader]);
        let stored = self.leaders.get(&term).map_or(0, |leader| leader.told[server].stored);
        let is_new = !append.entries.is_empty() && append.last().index > stored;
        self.finds(finding.terms([term, shown]), is_new && term < bound)
    }

    fn accepts(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let Append { term, leader, .. } = *append;
        self.servers[server].terms.show(term);
        // Some say by the index alone that the entries do not fit.
        let is_refusal = (1..=append.prev.index).contains(&reply.next_index);
        if let Err(lack) = self.holds_prev(server, handling, append) {
            if is_refusal {
                return Ok(());
            }
            return self.finds(lack, !append.entries.is_empty());
        }
        let further = self.claimed_beyond(server, append, reply);
        self.acknowledged(server, term, further.unwrap_or(append.last()));
        if is_refusal {
            return Ok(());
        }
        let last = stored_part(append, reply);
        let mut is_claimed = !append.entries.is_empty();
        if let Some(SentToFollower { stored, .. }) =
            self.leaders.get_mut(&term).map(|leader| &mut leader.told[server])
        {
            *stored = if is_claimed { last.index.max(*stored) } else { *stored };
            is_claimed |= last.index <= *stored;
        }
        let seen = &mut self.servers[server];
        if is_claimed {
            seen.terms.bind(last.term);
        }
        if handling.disturbed || term < handling.terms.bound {
            return Ok(());
        }
        seen.held.accepts(last);
        if is_claimed && last.index > seen.held.end.index {
            let life = seen.life;
            seen.held = Held { end: last, acknowledged_in: term, life, ..seen.held };
            self.history.add(server, EventKind::Acknowledges { term, leader, last });
        } else {
            seen.held.acknowledged_in = seen.held.acknowledged_in.max(term);
        }
        Ok(())
    }

    /// The entry before a success's `next_index`, if that lies beyond `append` and `server` may
    /// hold it. The request that brought it may not be answered yet.
    fn claimed_beyond(
        &self,
        server: ServerId,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> Option<Position> {
        let index = reply.next_index.checked_sub(1).filter(|index| *index > append.last().index)?;
        let term = self.chain.term_at(self.leaders.get(&append.term)?.log.end, index)?;
        Some(Position { index, term }).filter(|end| self.servers[server].delivered.may_hold(*end))
    }

    /// A server that accepts entries after `prev` must hold that.
    fn holds_prev(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
    ) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        let Append { term, leader, prev, .. } = *append;
        let held = handling.held;
        if prev.index > 0 {
            self.coverage.count(LogMatching);
        }
        let wrong = if !self.servers[server].delivered.may_hold(prev) {
            if self.excuses_entry(server, prev) {
                return Ok(());
            }
            "although it was never sent that entry".to_owned()
        } else if !handling.disturbed
            && prev.index <= held.index
            && self.chain.agree(held, prev) == Some(false)
        {
            format!("although its log, which goes to {held}, has another entry there")
        } else {
            return Ok(());
        };
        let message = format!(
            "server {server} accepts what follows {prev} from server {leader}, leader of term \
             {term}, {wrong}"
        );
        Err(Violation::new(LogMatching, message)
            .servers([server, leader])
            .terms([term, prev.term])
            .index(prev.index))
    }

    /// By Figure 2, a server refuses a request of its own term only if it lacks what the entries
    /// follow. Any other refusal is a departure at most.
    fn refuses(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
        reply: &AppendEntriesReply,
    ) {
        let Append { term, leader, prev, .. } = *append;
        self.history.add(server, EventKind::Refuses { term, leader, prev });
        let is_current = reply.term == term && handling.terms.shown <= term;
        let seen = &mut self.servers[server];
        seen.refused_in_snapshot += u32::from(reply.term <= term && prev.index < seen.snapshot_at);
        if !is_current || self.may_have_discarded(server, prev.index) {
            return;
        }
        let is_held = self.sees_entries()
            && !handling.disturbed
            && prev.index <= handling.held.index
            && self.chain.agree(handling.held, prev) == Some(true);
        let stood = self.candidates.get(&(term, server));
        let shows_it = prev.index == 0
            || is_held && reply.next_index > prev.index
            || is_held && stood.is_some_and(|stood| stood.last.index >= prev.index);
        // Many decline a late request that begins among their committed entries.
        let is_late = prev.index < self.servers[server].commit_heard
            && !(1..=prev.index).contains(&reply.next_index);
        if is_late {
            return;
        }
        if shows_it {
            let Some(refusal) = self.never_followed(server, term) else { return };
            self.leaders.entry(term).and_modify(|it| it.told[server].refused_for_nothing = true);
            self.departs(Violation::new(LeadersAreFollowed, refusal).servers([server]));
        } else if is_held && prev.index <= self.committable_part(handling.held).index {
            let seen = &mut self.servers[server];
            seen.held.refused = Some(prev);
            let since = seen.held.cut_before(prev.index).map(|cut| format!("; {cut}"));
            let message = format!(
                "server {server} refuses an AppendEntries of server {leader} in term {term}, as if \
                 it lacked {prev}, which it had acknowledged{}{}",
                seen.before_restart(),
                since.unwrap_or_default()
            );
            self.departs(Violation::new(AcknowledgedEntriesStay, message).servers([server]));
        }
    }

    /// Names a server that has refused a leader of `term` or later where no entry can be missing.
    pub fn refused_leader(&self, term: Term) -> Option<String> {
        self.leaders.range(term..).rev().find_map(|(term, leader)| {
            let refusers = leader.told.iter().enumerate().filter(|(_, to)| to.refused_for_nothing);
            let mut refusals = refusers.filter_map(|(id, _)| self.never_followed(id, *term));
            refusals.next().map(|refusal| format!("{refusal} (§5.2)"))
        })
    }

    /// Describes `server` if it has neither voted for the leader of `term` nor accepted any of its
    /// messages.
    fn never_followed(&self, server: ServerId, term: Term) -> Option<String> {
        let leader = self.leaders.get(&term).filter(|_| self.sees_votes())?;
        let vote = match self.servers[server].votes.get(&term).map(|vote| vote.candidate) {
            _ if leader.told[server].has_accepted => return None,
            Some(candidate) if candidate == leader.server => return None,
            Some(candidate) if candidate == server => "stood for election itself".to_owned(),
            Some(candidate) => format!("voted for server {candidate}"),
            None => "did not vote".to_owned(),
        };
        Some(format!(
            "server {server} refuses the leader of its own term, server {} in term {term}; it \
             {vote}, but must follow the winner",
            leader.server
        ))
    }
}

/// The end of the part of `append` that a success stands for: its `next_index` may say that the
/// follower has stored only some of the entries.
fn stored_part(append: &Append, reply: &AppendEntriesReply) -> Position {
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

/// The end of what certainly remains of a log that is `held` when its server takes in `append`;
/// `None` when that cannot cut anything.
fn may_cut(chain: &Chain, held: Position, append: &Append) -> Option<Position> {
    if held.index == 0 || chain.agree(held, append.last()) == Some(true) {
        return None;
    }
    let prev = append.prev;
    let agree = if prev.index <= held.index { chain.agree(held, prev) } else { None };
    // A heartbeat says what is wrong, too: an entry in the place of `prev` that conflicts with the
    // leader's log is not committed, and the server may drop it with all that follows.
    if append.entries.is_empty() && agree != Some(false) {
        return None;
    }
    Some(if agree == Some(true) { prev } else { Position::default() })
}
