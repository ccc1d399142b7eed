//! Each check, told what happened step by step: it finds what is wrong, and leaves alone what looks
//! wrong and is not.

mod blanks;
mod commits;
mod elections;
mod explanations;
mod extremes;
mod liberties;
mod logs;
mod opaque;
mod snapshots;

use proptest::prelude::*;
use protocol::cluster::Incarnation;
use raft_trace::Property::{self, *};
use std::time::Duration;

use super::held_log::HeldLog;
use super::server::{Leader, ObservedLog};
use super::violation::SafetyResult;
use crate::hashes::{int_hash, text_hash};
use crate::traffic::{Append, EntrySeen, Position, Request};
use crate::{
    AppendEntriesReply, Checkers, Command, Inner, LogIndex, RequestVoteArgs, RequestVoteReply,
    ServerId, Term,
};

/// A cluster of three as it is seen. Commands are their entries' indices unless said otherwise.
struct Cluster(Checkers);

const NOTHING: Position = Position { index: 0, term: 0 };

fn text(text: &'static &'static str) -> Command<'static> {
    Command { hash: text_hash(text), shown: Box::leak(Box::new(format!("{text:?}"))) }
}

fn at(index: LogIndex, term: Term) -> Position {
    Position { index, term }
}

/// AppendEntries of the leader of `term`: entries of these terms after `prev`.
fn append(
    term: Term,
    leader: ServerId,
    prev: Position,
    terms: &[Term],
    commit: LogIndex,
) -> Append {
    let commands = (prev.index + 1..).map(|index| int_hash(index.cast_signed()));
    let entries = terms.iter().zip(commands).map(|(&term, command)| EntrySeen { term, command });
    Append { term, leader, prev, entries: entries.collect(), commit }
}

impl Cluster {
    fn new() -> Self {
        Self::of(3)
    }

    fn of(servers: usize) -> Self {
        let mut cluster = Self(Checkers::new(servers, true, false));
        (0..servers).for_each(|server| cluster.0.starts(Incarnation { server, number: 1 }));
        cluster.0.submitted_commands.extend((1..10).map(int_hash));
        cluster
    }

    fn life(&self, server: ServerId) -> Incarnation {
        Incarnation { server, number: self.0.servers[server].incarnation }
    }

    fn restart(&mut self, server: ServerId) {
        let life = self.life(server);
        self.0.crashes(life);
        self.0.starts(Incarnation { number: life.number + 1, ..life });
    }

    fn asks(&mut self, candidate: ServerId, term: Term, last: Position) -> SafetyResult {
        let args = ballot(candidate, term, last);
        self.0.check_vote_request(self.life(candidate), &args)?;
        (0..3).for_each(|voter| self.0.record_asked_voter(candidate, voter, term));
        Ok(())
    }

    fn votes(
        &mut self,
        voter: ServerId,
        candidate: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        let before = self.0.servers[voter].terms;
        let reply = RequestVoteReply { term, vote_granted: true };
        self.0.check_vote_reply(self.life(voter), before, &ballot(candidate, term, last), &reply)
    }

    /// `candidate` becomes leader of `term` by the votes of itself and `voter`.
    fn elect(
        &mut self,
        candidate: ServerId,
        voter: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        self.asks(candidate, term, last)?;
        self.votes(voter, candidate, term, last)?;
        self.0.record_vote_received(self.life(candidate), voter, term);
        self.0.record_leader(candidate, term)
    }

    /// `append` is sent, and comes to `to`, which answers in its term; the leader gets the answer.
    fn answer(&mut self, to: ServerId, append: &Append, success: bool) -> SafetyResult {
        self.answer_is_lost(to, append, success)?;
        if success {
            let leader = self.life(append.leader);
            self.0.record_ack_received(leader, to, append.term, append.last().index);
        }
        Ok(())
    }

    /// The same, and the leader does not get the answer.
    fn answer_is_lost(&mut self, to: ServerId, append: &Append, success: bool) -> SafetyResult {
        self.0.check_sent_append(append.leader, append)?;
        self.0.record_sent_append(to, append);
        let ticket = self.0.begin_append(to, append);
        self.end(to, ticket, append, success)
    }

    fn end(&mut self, at: ServerId, ticket: u64, append: &Append, success: bool) -> SafetyResult {
        let term = append.term.max(self.0.servers[at].terms.highest);
        let reply = AppendEntriesReply { term, success, next_index: 0 };
        self.0.end_append(at, ticket, append, &reply)
    }

    /// Expects one new warning, which has these words.
    #[track_caller]
    fn warns(&mut self, words: &str) {
        let warnings = self.0.take_warnings();
        assert!(matches!(&warnings[..], [one] if one.contains(words)), "{words:?}: {warnings:?}");
    }

    #[track_caller]
    fn is_silent(&mut self) {
        assert_eq!(self.0.take_warnings(), [""; 0]);
    }

    fn applies(&mut self, server: ServerId, index: LogIndex) -> SafetyResult {
        self.0.check_apply(
            server,
            index,
            Command { hash: int_hash(index.cast_signed()), shown: &index },
        )
    }
}

fn ballot(candidate_id: ServerId, term: Term, last: Position) -> RequestVoteArgs {
    let Position { index: last_log_index, term: last_log_term } = last;
    RequestVoteArgs { term, candidate_id, last_log_index, last_log_term }
}

/// A cluster in which server 0 leads term 1, and 1 and 2 have acknowledged two entries.
fn replicated() -> Cluster {
    replicated_among(3)
}

/// The same with up to five servers.
fn replicated_among(servers: usize) -> Cluster {
    let mut cluster = Cluster::of(servers);
    if servers > 3 {
        cluster.votes(2, 0, 1, NOTHING).unwrap();
        cluster.0.record_vote_received(cluster.life(0), 2, 1);
    }
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    for to in [1, 2] {
        cluster.answer(to, &append(1, 0, NOTHING, &[1, 1], 0), true).unwrap();
    }
    cluster
}

#[track_caller]
fn violates(verdict: SafetyResult, property: Property, words: &str) {
    let violation = verdict.expect_err("it is wrong");
    assert_eq!(violation.property, property, "{}", violation.message);
    assert_eq!(violation.rule, None, "{}", violation.message);
    assert!(violation.message.contains(words), "{words:?} is not in {:?}", violation.message);
}
