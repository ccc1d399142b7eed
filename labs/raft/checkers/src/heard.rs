//! Servers know only what came to them in messages, or from their own clients.
//!
//! A message that is *under way* to a server counts from the moment at which its handler begins; an
//! answer, from the moment at which it is about to be given to the caller. Before that, the server
//! cannot know it.

use crate::{Command, LogIndex, ServerId, Term};
use protocol::cluster::Incarnation;
use raft_trace::Property::{self, CommitRule, ElectionSafety, NothingButMessages};

use super::Checkers;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, Position};
use protocol::cluster::name_servers;

impl Checkers {
    /// A vote comes to the candidate that asked for it.
    pub(crate) fn vote_comes(&mut self, to: Incarnation, voter: ServerId, term: Term) {
        let majority = self.majority();
        let seen = &mut self.servers[to.server];
        let voters = seen.votes_heard.entry(term).or_default();
        voters.insert(voter);
        if voters.len() + 1 >= majority
            && let Some(stood) = self.candidates.get_mut(&(term, to.server))
        {
            stood.majority_came_in.get_or_insert(seen.terms.shown);
        }
    }

    /// The leader of `term` hears that `follower` holds its log up to `index`.
    pub(crate) fn acknowledgement_comes(
        &mut self,
        to: Incarnation,
        follower: ServerId,
        term: Term,
        index: LogIndex,
    ) {
        let majority = self.majority();
        let leader = self.leaders.get_mut(&term).filter(|leader| leader.server == to.server);
        let Some(leader) = leader else { return };
        leader.heard[follower] = leader.heard[follower].max(index);
        let mut others = leader.heard.clone();
        others.swap_remove(to.server);
        others.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
        // With its own copy they are a majority.
        if let Some(known) = majority.checked_sub(2).and_then(|last| others.get(last)) {
            let heard = &mut self.servers[to.server].commit_heard;
            *heard = (*heard).max(*known);
        }
    }

    /// The votes by which `server` leads `term` have come to it; that they were given was seen.
    pub(crate) fn has_heard_of_it(&mut self, server: ServerId, term: Term) -> SafetyResult {
        let heard = self.servers[server].votes_heard.get(&term);
        let voters: Vec<ServerId> = heard.into_iter().flatten().copied().collect();
        if voters.len() + 1 >= self.majority() || self.excuses_votes(server) {
            return Ok(());
        }
        let back = match voters.as_slice() {
            [] => "none of their votes had reached it by then".to_owned(),
            [one] => format!("only the vote of server {one} had reached it by then"),
            voters => format!("only the votes of {} had reached it by then", name_servers(voters)),
        };
        let message = format!(
            "server {server} leads term {term}, and a majority has voted for it; but {back}"
        );
        Err(Violation::new(ElectionSafety, message).servers([server]).terms([term]))
    }

    /// Checks that the entries of earlier terms that a leader sends were brought to it.
    pub(crate) fn passes_on(&mut self, server: ServerId, append: &Append) -> SafetyResult {
        if !self.sees_all() {
            return Ok(());
        }
        let term = append.term;
        let mut place = append.prev;
        let mut places = vec![place];
        for entry in &append.entries {
            place = Position { index: place.index + 1, term: entry.term };
            places.push(place);
        }
        places.into_iter().filter(|place| place.term < term).try_for_each(|place| {
            self.came_by(server, place, || format!("sends {place} as leader of term {term}"))
        })
    }

    /// `server` has, as what it `does` shows, an entry at `place`: somebody sent it, or it may have
    /// made it itself, as a leader or, before that was seen, a candidate.
    pub(crate) fn came_by(
        &mut self,
        server: ServerId,
        place: Position,
        does: impl FnOnce() -> String,
    ) -> SafetyResult {
        if !self.sees_all() || place.index == 0 {
            return Ok(());
        }
        self.coverage.count(NothingButMessages);
        let own = || {
            let leads = self.leaders.get(&place.term).is_some_and(|leader| leader.server == server);
            leads || self.candidates.contains_key(&(place.term, server))
        };
        if self.servers[server].delivered.may_hold(place)
            || own()
            || self.excuses_entry(server, place)
        {
            return Ok(());
        }
        let message = format!("server {server} {}, which it was never sent", does());
        Err(Violation::new(NothingButMessages, message)
            .servers([server])
            .terms([place.term])
            .index(place.index))
    }

    /// A state machine applies `command` of the entry at `place`: it was sent to the server, or
    /// started there.
    pub(crate) fn was_brought(
        &mut self,
        server: ServerId,
        place: Position,
        command: Command<'_>,
    ) -> SafetyResult {
        let index = place.index;
        self.coverage.count(NothingButMessages);
        let hash = command.hash;
        let is_that = |term| self.chain.command(Position { index, term }) == Some(hash);
        if self.servers[server].delivered.terms_at(index).any(is_that)
            || self.excuses_entry(server, place)
        {
            return Ok(());
        }
        let message = format!(
            "server {server} applies {command} at index {index}, but no message has brought it \
             that command"
        );
        Err(Violation::new(NothingButMessages, message).servers([server]).index(index))
    }

    /// A server that applies `index` was told that it is committed, or has found out as leader.
    pub(crate) fn has_heard_of_commit(
        &mut self,
        server: ServerId,
        index: LogIndex,
    ) -> SafetyResult {
        if !self.sees_entries() || index <= self.servers[server].commit_heard {
            return Ok(());
        }
        let led = self.leaders.values().any(|leader| leader.server == server);
        let property = if led { CommitRule } else { NothingButMessages };
        let who = format!("server {server} applies index {index}");
        Err(self.unheard(who, server, property).index(index))
    }

    /// Somebody takes as committed what has not come to `server`.
    pub(crate) fn unheard(&self, who: String, server: ServerId, property: Property) -> Violation {
        let known = match self.servers[server].commit_heard {
            0 => "nothing is committed yet".to_owned(),
            index => format!("entries up to index {index} are committed"),
        };
        let message =
            format!("{who}; from the messages that have reached it, it can only know that {known}");
        Violation::new(property, message).servers([server])
    }
}
