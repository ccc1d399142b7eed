//! The state of open servers.
//!
//! A look takes the server's lock and copies its log, so it is taken only now and then: the
//! messages since the last look must be some fraction of the entries to be looked at. What is seen
//! inside may not be in the storage yet, so nothing of it is expected to survive a crash.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::{LogIndex, ServerId, Term};
use protocol::cluster::Incarnation;
use raft_trace::Property::{
    AcknowledgedEntriesStay, CommitRule, LeaderAppendOnly, LogMatching, MatchIndex, OneVoteATerm,
};

use super::Checkers;
use super::held::Held;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{EntrySeen, Position};

/// Entries that one message pays for.
const ENTRIES_A_MESSAGE: usize = 4;
/// The fewest messages between two looks: each is a message to the server's process itself.
const FEWEST_MESSAGES: usize = 4;

/// What a server shows of its state.
#[derive(Clone, Debug, Default)]
pub struct Inner {
    /// Whether it leads its term.
    pub leads: bool,
    /// Its term.
    pub current_term: Term,
    /// The candidate that has its vote in that term.
    pub voted_for: Option<ServerId>,
    /// The entries after its snapshot.
    pub log: Vec<EntrySeen>,
    /// The last index that it knows to be committed.
    pub commit_index: LogIndex,
    /// The last index that it has applied.
    pub last_applied: LogIndex,
    /// Each other server with its match index.
    pub followers: Vec<(ServerId, LogIndex)>,
}

/// The known state of a server when a look began: what is seen inside must be at least as new.
#[derive(Clone, Debug)]
pub struct KnownState {
    term: Term,
    voted_for: Option<ServerId>,
    held: Held,
    /// The end of its log as leader of [`term`](Self::term).
    led: Option<Position>,
    /// How far it said, as that leader, that each follower's log matches its own.
    matched: BTreeMap<ServerId, LogIndex>,
}

impl Checkers {
    /// The known state of `server`, if it is time to look into it.
    pub fn look_is_due(&mut self, server: ServerId) -> Option<KnownState> {
        let seen = &mut self.servers[server];
        let inside = seen.inside.as_mut()?;
        inside.messages += 1;
        if inside.messages < FEWEST_MESSAGES.max(inside.entries / ENTRIES_A_MESSAGE) {
            return None;
        }
        inside.messages = 0;
        Some(self.known(server))
    }

    /// The known state of `server` now.
    pub(crate) fn known(&self, server: ServerId) -> KnownState {
        let seen = &self.servers[server];
        let term = seen.terms.shown;
        let led = self.leaders.get(&term).filter(|leader| leader.server == server);
        KnownState {
            term,
            voted_for: seen.votes.get(&term).map(|vote| vote.candidate),
            held: seen.held,
            led: led.map(|leader| leader.log.end),
            matched: led.map(|leader| leader.matched.clone()).unwrap_or_default(),
        }
    }

    /// The life's state is `inner`, at some moment since `before`. Its log begins after `base`.
    pub fn inspected(
        &mut self,
        life: Incarnation,
        before: KnownState,
        base: Position,
        inner: &Inner,
    ) -> SafetyResult {
        let server = life.server;
        crate::range::index(server, base.index)?;
        if let Some(inside) = &mut self.servers[server].inside {
            inside.entries = inner.log.len();
        }
        let term = inner.log.last().map_or(base.term, |entry| entry.term);
        let end = Position { index: base.index + inner.log.len() as LogIndex, term };
        self.says_term(server, before.term, inner.current_term)?;
        self.vote_inside(server, &before, inner)?;
        self.has_snapshot(server, base)?;
        self.log_inside(server, &before, base..=end, inner)?;
        if inner.leads {
            self.leader_inside(server, &before, inner.current_term, end)?;
            self.followers_inside(server, &before, inner)?;
        }
        self.commits_inside(server, end, inner)
    }

    fn vote_inside(
        &mut self,
        server: ServerId,
        before: &KnownState,
        inner: &Inner,
    ) -> SafetyResult {
        self.coverage.count(OneVoteATerm);
        let term = inner.current_term;
        let seen = &self.servers[server];
        let vote = seen.votes.get(&term);
        let known = match inner.voted_for {
            Some(_) => vote.map(|vote| vote.candidate),
            // It may have voted since the look began.
            None => before.voted_for.filter(|_| term == before.term),
        };
        let Some(known) = known.filter(|known| inner.voted_for != Some(*known)) else {
            return Ok(());
        };
        let inside = match inner.voted_for {
            Some(other) => format!("that its vote is for server {other}"),
            None => "that it has not voted".to_owned(),
        };
        let since = vote.map_or("", |vote| self.since_vote(server, term, *vote));
        let message = format!(
            "server {server} has voted for server {known} in term {term}{since}; its internal \
             state says {inside}"
        );
        let is_unsafe =
            vote.is_some_and(|it| self.may_count_both(server, term, *it, inner.voted_for));
        self.finds(Violation::new(OneVoteATerm, message).servers([server]).terms([term]), is_unsafe)
    }

    fn log_inside(
        &mut self,
        server: ServerId,
        before: &KnownState,
        log: RangeInclusive<Position>,
        inner: &Inner,
    ) -> SafetyResult {
        let (base, end) = log.into_inner();
        if !inner.log.is_empty() {
            self.coverage.count(LogMatching);
        }
        self.learns(server, base, &inner.log)?;

        let held = before.held.end;
        let undisturbed = self.servers[server].held.disturbances == before.held.disturbances;
        if !undisturbed || held.index == 0 || !self.coverage.sees_entries() {
            return Ok(());
        }
        self.coverage.count(AcknowledgedEntriesStay);
        let lacks = |it: &Self, held: Position| match held.index.checked_sub(base.index + 1) {
            Some(slot) => inner.log.get(slot as usize).is_none_or(|own| own.term != held.term),
            None => it.chain.agree(base, held) == Some(false),
        };
        let Some(held) = self.lost(server, held, lacks) else { return Ok(()) };
        let message = format!(
            "server {server} has acknowledged {held}, but its log ends with {end} and does not \
             have it, and no conflicting entry has come since"
        );
        Err(Violation::new(AcknowledgedEntriesStay, message)
            .servers([server])
            .terms([held.term])
            .index(held.index))
    }

    fn leader_inside(
        &mut self,
        server: ServerId,
        before: &KnownState,
        term: Term,
        end: Position,
    ) -> SafetyResult {
        self.leads(server, term)?;
        if let Some(led) = before.led.filter(|led| term == before.term && end.index < led.index) {
            let message = format!(
                "the log of server {server}, leader of term {term}, ends with {end}; earlier in \
                 that term it had {led}"
            );
            return Err(Violation::new(LeaderAppendOnly, message)
                .servers([server])
                .terms([term])
                .index(led.index));
        }
        self.shows_log(term, end)?;
        self.is_complete(term)
    }

    /// Checks what a leader believes of its followers' logs.
    fn followers_inside(
        &mut self,
        server: ServerId,
        before: &KnownState,
        inner: &Inner,
    ) -> SafetyResult {
        if !self.sees_entries() {
            return Ok(());
        }
        self.coverage.count(MatchIndex);
        let term = inner.current_term;
        for (id, match_index) in &inner.followers {
            let Some(leader) = self.leaders.get_mut(&term) else { return Ok(()) };
            let heard = leader.heard.get(*id).copied().unwrap_or_default();
            let earlier = before.matched.get(id).filter(|_| term == before.term);
            let wrong = if *match_index > heard {
                match heard {
                    0 => format!("server {id} has acknowledged nothing to it"),
                    heard => {
                        format!("server {id} has acknowledged no more than index {heard} to it")
                    }
                }
            } else if let Some(earlier) = earlier.filter(|earlier| *earlier > match_index) {
                format!("it was {earlier} before, and a match index never goes back within a term")
            } else {
                let known = leader.matched.entry(*id).or_default();
                *known = (*known).max(*match_index);
                continue;
            };
            let message = format!(
                "server {server}, leader of term {term}: its matchIndex for server {id} is \
                 {match_index}, but {wrong}"
            );
            // A leader counts replicas only for entries of its own term that are not committed.
            let inherited = leader.elected_with.map_or(LogIndex::MAX, |log| log.index);
            let counts = *match_index > heard.max(inherited).max(inner.commit_index);
            let finding = Violation::new(MatchIndex, message).servers([server, *id]).terms([term]);
            self.finds(finding, counts)?;
        }
        Ok(())
    }

    fn commits_inside(&mut self, server: ServerId, end: Position, inner: &Inner) -> SafetyResult {
        let (commit, applied) = (inner.commit_index, inner.last_applied);
        self.may_count_itself(server, commit);
        if !self.sees_entries() || commit.max(applied) == 0 || self.is_hidden_commit(commit) {
            return Ok(());
        }
        self.coverage.count(CommitRule);
        if commit > self.commits.possible_to() {
            let who = format!("server {server} takes index {commit} as committed");
            return Err(self.uncommitted(who, commit).servers([server]));
        }
        let wrong = if commit > end.index {
            format!("its log ends with {end}")
        } else if applied > commit {
            format!("it has applied up to index {applied}")
        } else {
            return Ok(());
        };
        let message = format!("server {server} has commit index {commit}, but {wrong}");
        // What it applies is checked by itself.
        self.finds(Violation::new(CommitRule, message).servers([server]).index(commit), false)
    }
}
