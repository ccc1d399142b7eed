//! Entries that followers acknowledge and refuse (§5.3).

use crate::{AppendEntriesReply, ServerId, Term};
use raft_trace::Property::{
    AcknowledgedEntriesStay, LeadersAreFollowed, LogMatching, StaleTermsAreRefused,
};

use super::Checkers;
use super::chain::Chain;
use super::history::EventKind;
use super::server::{Handling, Held};
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};

impl Checkers {
    /// An AppendEntries has come to `server`, which will now handle it. Returns the handling's
    /// number.
    pub(crate) fn append_comes(&mut self, server: ServerId, append: &Append) -> u64 {
        let ticket = self.next_ticket;
        self.next_ticket += 1;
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
        let held = seen.held.end;
        if let Some(left) = cut {
            seen.disturb(left);
        }
        // Entries of two leaders may conflict, and either may come first.
        let disturbed = seen.handling.iter().any(|other| other.leader_term != append.term);
        if disturbed {
            seen.handling.iter_mut().for_each(|other| other.disturbed = true);
        }
        let term = seen.term;
        seen.handling.push(Handling { ticket, leader_term: append.term, term, held, disturbed });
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
        // Some leave the term out of a success, where nobody reads it.
        if reply.term != 0 {
            self.says_term(server, handling.term, reply.term)?;
        }
        let can_compare = !self.may_have_discarded(server, append.prev.index);
        if let Some(leader) = self.leaders.get_mut(&append.term) {
            leader.told[server].answered(reply.success);
            let must_accept = append.prev.index == 0 && reply.term == append.term && can_compare;
            leader.told[server].refused_the_start |= must_accept && !reply.success;
        }
        if reply.success {
            self.accepts(server, handling, append)
        } else {
            self.refuses(server, handling, append, reply)
        }
    }

    fn is_not_stale(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
    ) -> SafetyResult {
        self.coverage.count(StaleTermsAreRefused);
        let Append { term, leader, .. } = *append;
        if term >= handling.term {
            return Ok(());
        }
        let message = format!(
            "server {server} accepts an AppendEntries of server {leader} for term {term}, although \
             it was already in term {}",
            handling.term
        );
        Err(Violation::new(StaleTermsAreRefused, message)
            .servers([server, leader])
            .terms([term, handling.term]))
    }

    fn accepts(&mut self, server: ServerId, handling: Handling, append: &Append) -> SafetyResult {
        let Append { term, leader, .. } = *append;
        self.servers[server].shows(term);
        self.holds_prev(server, handling, append)?;
        let last = append.last();
        self.acknowledged(server, term, last);
        let seen = &mut self.servers[server];
        if handling.disturbed {
            return Ok(());
        }
        let end = seen.held.end;
        if last.index > end.index {
            let life = seen.life;
            seen.held = Held { end: last, acknowledged_in: term, life, ..seen.held };
            self.history.add(server, EventKind::Acknowledges { term, leader, last });
        } else {
            seen.held.acknowledged_in = seen.held.acknowledged_in.max(term);
        }
        Ok(())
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

    /// A server may refuse a request of its own term only when it does not hold what the entries
    /// follow.
    fn refuses(
        &mut self,
        server: ServerId,
        handling: Handling,
        append: &Append,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let Append { term, leader, prev, .. } = *append;
        self.history.add(server, EventKind::Refuses { term, leader, prev });
        let held = handling.held;
        let same_term = reply.term == term && handling.term <= term;
        if !self.sees_entries() || !same_term || handling.disturbed || prev.index > held.index {
            return Ok(());
        }
        self.coverage.count(AcknowledgedEntriesStay);
        let is_excused = prev.index == 0 || self.may_have_discarded(server, prev.index);
        if is_excused || self.chain.agree(held, prev) != Some(true) {
            return Ok(());
        }
        // After a restart a lost entry is more likely, unless the server's own words show it.
        let stood = self.candidates.get(&(term, server));
        let shows_it = reply.next_index > prev.index
            || stood.is_some_and(|stood| stood.last.index >= prev.index);
        if (shows_it || self.servers[server].before_restart().is_empty())
            && let Some(refusal) = self.never_followed(server, term)
        {
            let message =
                format!("{refusal}, whose entries follow {prev}, which it has acknowledged");
            let violation = Violation::new(LeadersAreFollowed, message);
            return Err(violation.servers([server, leader]).terms([term]));
        }
        let message = format!(
            "server {server} refuses an AppendEntries of server {leader} in term {term}, as if it \
             lacked {prev}, which it had acknowledged{}; no conflicting entry has come since",
            self.servers[server].before_restart()
        );
        Err(Violation::new(AcknowledgedEntriesStay, message)
            .servers([server, leader])
            .terms([term, prev.term])
            .index(prev.index))
    }

    /// Names a server that has refused a leader of `term` or later where no entry can be missing.
    pub fn refused_leader(&self, term: Term) -> Option<String> {
        self.leaders.range(term..).rev().find_map(|(term, leader)| {
            let refusers = leader.told.iter().enumerate().filter(|(_, to)| to.refused_the_start);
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
