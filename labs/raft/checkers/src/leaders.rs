//! Leaders, and what they do to their logs (§5.2, §5.3, §5.4).

use std::collections::BTreeMap;

use crate::{CourseRule, LogIndex, ServerId, Term};
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionSafety, LeaderAppendOnly, LeaderCompleteness, LogMatching,
};

use super::Checkers;
use super::history::EventKind;
use super::server::Leader;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};
use protocol::cluster::name_servers;

impl Checkers {
    /// Something shows that `server` leads `term`.
    pub(crate) fn leads(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.coverage.count(ElectionSafety);
        match self.leaders.get(&term) {
            Some(leader) if leader.server == server => Ok(()),
            Some(leader) => {
                let other = leader.server;
                let message = format!(
                    "expected at most one leader a term; servers {other} and {server} both claim \
                     to lead term {term}"
                );
                Err(Violation::new(ElectionSafety, message).servers([other, server]).terms([term]))
            }
            None => self.new_leader(server, term),
        }
    }

    fn new_leader(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.history.add(server, EventKind::Leads { term });
        self.servers[server].transfer = None;
        self.servers[server].terms.bind(term);
        self.elected.push((server, term));
        let elected_with = self.candidates.get(&(term, server)).map(|stood| stood.last);
        let leader = Leader::new(server, self.servers.len(), elected_with, self.history.now);
        self.leaders.insert(term, leader);
        self.has_a_majority(server, term)?;
        self.is_complete(term)
    }

    /// Every vote was seen before the candidate got it.
    fn has_a_majority(&mut self, server: ServerId, term: Term) -> SafetyResult {
        if !self.sees_votes() {
            return Ok(());
        }
        let voters = self.voters(server, term);
        if voters.len() >= self.majority() {
            return self.has_heard_of_it(server, term);
        }
        if self.excuses_votes(server) {
            return Ok(());
        }
        let voted = match &*voters {
            [] => "no server voted for it".to_owned(),
            voters => format!(
                "of {} servers, only {} voted for it",
                self.servers.len(),
                name_servers(voters)
            ),
        };
        let message = format!("server {server} leads term {term} without a majority: {voted}");
        Err(Violation::new(ElectionSafety, message).servers([server]).terms([term]))
    }

    /// The servers that voted for `candidate` in `term`.
    fn voters(&self, candidate: ServerId, term: Term) -> Vec<ServerId> {
        let voted = |voter: &ServerId| {
            let vote = self.servers[*voter].votes.get(&term);
            vote.is_some_and(|vote| vote.candidate == candidate)
        };
        (0..self.servers.len()).filter(voted).collect()
    }

    /// What a server does that wrongly claims to lead `term`, where it leads, or wants to lead,
    /// another one: "server 2 leads term 1".
    fn acts_in_another_term(&self, server: ServerId, term: Term) -> Option<String> {
        let stood = self.candidates.keys().filter(|(_, candidate)| *candidate == server);
        let own = stood.map(|(term, _)| *term).max()?;
        if own == term || self.candidates.contains_key(&(term, server)) {
            return None;
        }
        let is_elected = self.voters(server, own).len() >= self.majority();
        let does = if is_elected { "leads" } else { "asks for votes in" };
        Some(format!("server {server} {does} term {own}"))
    }

    /// A server says, when it is asked, that it leads `term`.
    pub(crate) fn says_it_leads(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.leads(server, term).map_err(|wrong| match self.acts_in_another_term(server, term) {
            Some(acts) => {
                let message = format!(
                    "{acts}, but says that it leads term {term}: it reads its role and its term at \
                     two moments"
                );
                Violation { message, ..wrong }
            }
            None => wrong,
        })
    }

    /// A leader sends entries or a heartbeat.
    pub(crate) fn leader_sends(&mut self, server: ServerId, append: &Append) -> SafetyResult {
        let term = append.term;
        // Nobody leads term 0, and nobody follows a message in which nothing was filled in.
        if term == 0 && append.entries.is_empty() && append.commit == 0 {
            let message = format!("server {server} sends an AppendEntries that carries term 0");
            return self.finds(Violation::new(ElectionSafety, message).servers([server]), false);
        }
        let claim = self.acts_in_term(server, term).and_then(|()| self.leads(server, term));
        claim.map_err(|wrong| match self.acts_in_another_term(server, term) {
            Some(acts) => {
                let message = format!("{acts}, but its AppendEntries carries term {term}");
                Violation { message, ..wrong }
            }
            None => wrong,
        })?;
        self.has_seen_appends = true;
        // Indices of a log that cannot be read in full need not be the contract's.
        if !self.coverage.sees_entries() {
            return Ok(());
        }
        self.learns(server, append.prev, &append.entries)?;
        if !append.entries.is_empty() {
            self.coverage.count(LogMatching);
        }
        self.shows_log(term, append.last())?;
        self.held_as_leader(server, term, append.last())?;
        self.passes_on(server, append)?;
        self.servers[server].delivered.extend(append);
        self.is_complete(term)?;
        self.claims(server, append)
    }

    /// The leader of `term` has a log that ends in, or goes through, `last`.
    pub(crate) fn shows_log(&mut self, term: Term, last: Position) -> SafetyResult {
        let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
        if leader.log.end.index > 0 {
            self.coverage.count(LeaderAppendOnly);
        }
        if self.chain.agree(leader.log.end, last) == Some(false) {
            let (server, log) = (leader.server, leader.log.end);
            let message = format!(
                "server {server}, leader of term {term}, has {last} in its log; earlier in that \
                 term it had {log}, which conflicts with it"
            );
            return Err(Violation::new(LeaderAppendOnly, message)
                .servers([server])
                .terms([term])
                .index(last.index.min(log.index)));
        }
        leader.log.grow(last, self.history.now);
        Ok(())
    }

    /// A leader that shows a part of its log, up to `last`, has in it what it acknowledged before.
    fn held_as_leader(&mut self, server: ServerId, term: Term, last: Position) -> SafetyResult {
        match self.servers[server].held_before(term) {
            Some(held) if held.index <= last.index => self.still_holds(server, term, last),
            _ => Ok(()),
        }
    }

    /// A leader has told a client where its command will stand.
    pub(crate) fn leader_accepts(
        &mut self,
        server: ServerId,
        place: Position,
        command: u64,
    ) -> SafetyResult {
        let Position { index, term } = place;
        self.leads(server, term)?;
        if index == 0 {
            let message = format!("server {server} accepts a command at index 0; the first is 1");
            let violation = Violation::new(LeaderAppendOnly, message).servers([server]);
            return Err(violation.of_rule(CourseRule::Numbering));
        }
        self.history.add(server, EventKind::Accepts { term, index });
        if let Some(leader) = self.leaders.get_mut(&term) {
            leader.accepted.push((index, self.history.now));
            leader.declined = None;
        }
        self.coverage.count(LeaderAppendOnly);
        self.servers[server].delivered.add(place);
        self.appends(server, place, command)?;
        match self.servers[server].held_before(term) {
            Some(held) if self.sees_entries() && self.shares_indices(held) => {
                let lost = self.lost(server, held, |_, held| index <= held.index);
                let Some(held) = lost else { return Ok(()) };
                let message = format!(
                    "server {server} has acknowledged {held}; as leader of term {term} it puts a \
                     new command at index {index}"
                );
                Err(Violation::new(AcknowledgedEntriesStay, message)
                    .servers([server])
                    .terms([held.term, term])
                    .index(index))
            }
            _ => Ok(()),
        }
    }

    /// A leader puts a new command at `place`: nothing may stand there.
    ///
    /// Whose messages are not understood may count client commands only, and have other indices on
    /// its log than those that clients are told: what the messages showed of the log says nothing
    /// then.
    fn appends(&mut self, server: ServerId, place: Position, command: u64) -> SafetyResult {
        let Position { index, term } = place;
        let overwrites = |what: String| {
            let message = format!("server {server}, leader of term {term}, {what}");
            Err(Violation::new(LeaderAppendOnly, message)
                .servers([server])
                .terms([term])
                .index(index))
        };
        if self.sees_all()
            && let Some(log) = self.leaders.get(&term).and_then(|leader| leader.elected_with)
            && index <= log.index
            && !self.excuses_indices()
            && self.shares_indices(log)
        {
            return overwrites(format!(
                "puts a new command at index {index}, although its log ended with {log} when it \
                 was elected"
            ));
        }
        let sent = self.chain.command(place).is_some_and(|sent| sent != command)
            && self.shares_indices(place);
        let promised = self.promises.insert((index, term), (server, command));
        if sent || promised.is_some_and(|(_, promised)| promised != command) {
            return overwrites(format!("gives index {index} to two commands"));
        }
        Ok(())
    }

    /// The leader of `term` has everything that was committed in earlier terms.
    pub(crate) fn is_complete(&mut self, term: Term) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
        let committed = self.commits.before(term);
        if committed.index <= leader.complete_to {
            return Ok(());
        }
        self.coverage.count(LeaderCompleteness);
        let lacks = leader.elected_with.is_some() && leader.log.end.index < committed.index;
        match self.chain.agree(leader.log.end, committed) {
            Some(true) if !lacks => {
                leader.complete_to = committed.index;
                return Ok(());
            }
            None if !lacks => return Ok(()),
            Some(_) | None => {}
        }
        let (server, log) = (leader.server, leader.log.end);
        let message = format!(
            "server {server} leads term {term} without {committed}, which was committed in an \
             earlier term; its log ends with {log}"
        );
        Err(Violation::new(LeaderCompleteness, message)
            .servers([server])
            .terms([term, committed.term])
            .index(committed.index))
    }
}

/// Checks that a log has at `place` what the leader of its term told the client.
pub(crate) fn keeps_promise(
    promises: &BTreeMap<(LogIndex, Term), (ServerId, u64)>,
    place: Position,
    command: u64,
) -> SafetyResult {
    let Position { index, term } = place;
    match promises.get(&(index, term)) {
        Some((server, promised)) if *promised != command => {
            let message = format!(
                "server {server}, leader of term {term}, told a client that its command is at \
                 index {index}, but has another one there"
            );
            Err(Violation::new(LeaderAppendOnly, message)
                .servers([*server])
                .terms([term])
                .index(index))
        }
        _ => Ok(()),
    }
}
