//! Unit tests of the Raft checkers. Each test reports a sequence of events to the checkers, which
//! must detect violations and accept behaviour that only looks wrong.

mod blanks;
mod commits;
mod elections;
mod explanations;
mod extremes;
mod forwarding;
mod liberties;
mod logs;
mod misreadings;
mod narrowing;
mod opaque;
mod snapshots;

use proptest::prelude::*;
use protocol::cluster::Incarnation;
use raft_trace::Property::{self, *};
use std::time::Duration;

use super::held_log::HeldLog;
use super::server::{Leader, ObservedLog, StorageProof};
use super::violation::SafetyResult;
use crate::hashes::{int_hash, text_hash};
use crate::traffic::{Append, EntrySeen, Placement, Position, Request};
use crate::{
    AppendEntriesReply, Checkers, Command, Inner, LogIndex, RequestVoteArgs, RequestVoteReply,
    ServerId, Term,
};

/// A test helper that reports the events of an imaginary cluster to `Checkers`. By default, the
/// cluster has three servers, and the command of each log entry is the entry's index.
struct Cluster(Checkers);

/// The position before the first log entry, which is also the end of an empty log.
const EMPTY_LOG: Position = Position { index: 0, term: 0 };

fn text_command(text: &'static &'static str) -> Command<'static> {
    Command { hash: text_hash(text), shown: Box::leak(Box::new(format!("{text:?}"))) }
}

fn position(index: LogIndex, term: Term) -> Position {
    Position { index, term }
}

/// Builds an AppendEntries request from `leader` in `term`. The request has one entry for each
/// element of `terms`, starting after `prev`.
fn append_request(
    term: Term,
    leader: ServerId,
    prev: Position,
    terms: &[Term],
    commit: LogIndex,
) -> Append {
    let commands = (prev.index + 1..).map(|index| int_hash(index.cast_signed()));
    let entries = terms.iter().zip(commands).map(|(&term, command)| EntrySeen { term, command });
    Append { term, leader, prev, entries: entries.collect(), commit, placement: Placement::Defined }
}

impl Cluster {
    fn new() -> Self {
        Self::with_servers(3)
    }

    fn with_servers(servers: usize) -> Self {
        let mut cluster = Self(Checkers::new(servers, true, false));
        (0..servers).for_each(|server| cluster.0.starts(Incarnation { server, number: 1 }));
        cluster.0.submitted_commands.extend((1..10).map(int_hash));
        cluster
    }

    fn incarnation(&self, server: ServerId) -> Incarnation {
        Incarnation { server, number: self.0.servers[server].incarnation }
    }

    fn restart(&mut self, server: ServerId) {
        let previous = self.incarnation(server);
        self.0.crashes(previous);
        self.0.starts(Incarnation { number: previous.number + 1, ..previous });
    }

    /// Reports that `candidate`, whose log ends at `last`, requests votes from servers 0 to 2.
    fn request_votes(&mut self, candidate: ServerId, term: Term, last: Position) -> SafetyResult {
        let args = vote_request(candidate, term, last);
        self.0.check_vote_request(self.incarnation(candidate), &args)?;
        (0..3).for_each(|voter| self.0.record_asked_voter(candidate, voter, term));
        Ok(())
    }

    fn grant_vote(
        &mut self,
        voter: ServerId,
        candidate: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        let terms_before = self.0.servers[voter].terms;
        let reply = RequestVoteReply { term, vote_granted: true };
        self.0.check_vote_reply(
            self.incarnation(voter),
            terms_before,
            &vote_request(candidate, term, last),
            &reply,
        )
    }

    /// Reports that `candidate` becomes the leader of `term`, with its own vote and the vote of
    /// `voter`.
    fn elect(
        &mut self,
        candidate: ServerId,
        voter: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        self.request_votes(candidate, term, last)?;
        self.grant_vote(voter, candidate, term, last)?;
        self.0.record_vote_received(candidate, voter, term);
        self.0.record_leader(candidate, term)
    }

    /// Reports a complete AppendEntries call. The leader sends `append`, server `to` replies with
    /// `success`, and the leader receives the reply.
    fn deliver(&mut self, to: ServerId, append: &Append, success: bool) -> SafetyResult {
        self.deliver_and_lose_reply(to, append, success)?;
        if success {
            self.0.record_ack_received(append.leader, to, append.term, append.last().index);
        }
        Ok(())
    }

    /// Reports an AppendEntries call that server `to` handles, but whose reply never reaches the
    /// leader.
    fn deliver_and_lose_reply(
        &mut self,
        to: ServerId,
        append: &Append,
        success: bool,
    ) -> SafetyResult {
        self.0.check_sent_append(append.leader, append)?;
        self.0.record_sent_append(to, append);
        let ticket = self.0.begin_append(to, append);
        self.finish_append(to, ticket, append, success)
    }

    /// Reports that `server` replies to `append`, whose arrival was reported with `ticket`.
    fn finish_append(
        &mut self,
        server: ServerId,
        ticket: u64,
        append: &Append,
        success: bool,
    ) -> SafetyResult {
        let term = append.term.max(self.0.servers[server].terms.highest);
        let reply = AppendEntriesReply { term, success, next_index: 0 };
        self.0.end_append(server, ticket, append, &reply)
    }

    /// Asserts that there is exactly one new warning, and that it contains `expected`.
    #[track_caller]
    fn assert_warning(&mut self, expected: &str) {
        let warnings = self.0.take_warnings();
        assert!(
            matches!(&warnings[..], [warning] if warning.message.contains(expected)),
            "{expected:?}: {warnings:?}"
        );
    }

    #[track_caller]
    fn assert_no_warnings(&mut self) {
        assert_eq!(self.0.take_warnings(), []);
    }

    fn apply(&mut self, server: ServerId, index: LogIndex) -> SafetyResult {
        self.0.check_apply(
            server,
            index,
            Command { hash: int_hash(index.cast_signed()), shown: &index },
        )
    }
}

fn vote_request(candidate_id: ServerId, term: Term, last: Position) -> RequestVoteArgs {
    let Position { index: last_log_index, term: last_log_term } = last;
    RequestVoteArgs { term, candidate_id, last_log_index, last_log_term }
}

/// Returns a cluster of three servers in which server 0 leads term 1. Servers 1 and 2 have
/// acknowledged two entries.
fn replicated_cluster() -> Cluster {
    replicated_cluster_of_size(3)
}

/// Returns a cluster of `servers` servers (at most five) in which server 0 leads term 1. Servers 1
/// and 2 have acknowledged two entries.
fn replicated_cluster_of_size(servers: usize) -> Cluster {
    let mut cluster = Cluster::with_servers(servers);
    if servers > 3 {
        cluster.grant_vote(2, 0, 1, EMPTY_LOG).unwrap();
        cluster.0.record_vote_received(0, 2, 1);
    }
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    for to in [1, 2] {
        cluster.deliver(to, &append_request(1, 0, EMPTY_LOG, &[1, 1], 0), true).unwrap();
    }
    cluster
}

#[track_caller]
fn assert_violation(verdict: SafetyResult, property: Property, expected: &str) {
    let violation = verdict.expect_err("it is wrong");
    assert_eq!(violation.property, property, "{}", violation.message);
    assert_eq!(violation.rule, None, "{}", violation.message);
    assert!(violation.message.contains(expected), "{expected:?} is not in {:?}", violation.message);
}
