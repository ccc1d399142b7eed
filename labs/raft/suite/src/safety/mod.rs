//! The properties that must hold at every moment of every run: Figure 3 of the paper, and what they
//! rest on.
//!
//! A submission is judged from what it cannot hide: the requests that it sends, what it answers,
//! what it applies, and what it says when asked. If it opens its internals
//! (`Submission::open_raft`), it is judged from its state as well.
//!
//! # Why there are no false alarms
//!
//! Servers work concurrently, so the order in which things are *seen* need not be the order in
//! which they took effect. Every check keeps to what follows all the same:
//!
//! - A handler's effect lies between its begin and its end. What is concluded from an answer is
//!   compared with what was known when the handler began, and only if nothing else has come
//!   meanwhile that could have changed it.
//! - A request may leave long after it was put together. It tells of the sender's log *as leader,
//!   or candidate, of its term*, never of the log now.
//! - An answer is seen before anybody gets it, and a crash is seen before the storage is copied.
//!   What was seen of a life before its crash is therefore in its storage. What comes between the
//!   two may be in it or not: it counts as something that may have changed the log, and never as
//!   something held.
//! - PreVote carries four numbers, and nobody's term, vote or log changes by it.
//! - A message that cannot be read may carry whatever its sender has. A check that it could explain
//!   away stops, and its property is *not observed*.
//!
//! | module | what |
//! | --- | --- |
//! | `chain` | every entry seen, with the one before it: log matching |
//! | `server` | observations of one server, and of one leader |
//! | `terms`, `votes` | the terms that servers show, and whom they vote for |
//! | `leaders` | who leads, and what leaders do to their logs |
//! | `followers` | entries that followers acknowledge and refuse |
//! | `commits` | the committed entries, by the paper's rule, and who says so |
//! | `snapshots` | a snapshot stands for the log that it replaces |
//! | `elections` | why nobody leads, or somebody else |
//! | `progress` | why a command is not applied |
//! | `heard` | servers know only what came to them in messages |
//! | `opaque` | what messages that cannot be read may have brought |
//! | `inside` | the state of open servers |
//! | `inspections` | that no server is killed while somebody looks inside |
//! | `history` | the events that led to a violation |
//! | `coverage` | how closely a run was watched |
//! | `violation` | a property that did not hold |

mod chain;
mod commits;
mod coverage;
mod elections;
mod followers;
mod heard;
mod history;
mod inside;
mod inspections;
mod leaders;
mod opaque;
mod progress;
mod server;
mod snapshots;
mod terms;
#[cfg(test)]
mod tests;
mod violation;
mod votes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::RangeInclusive;

use labkit::bookkeeping::Lock;
use labkit::cluster::Life;
use labkit::{Context, Failure, FailureKind, Watched};
use labrt::world;
use raft_api::{Command, Compacted, LogIndex, ServerId, Started, Term};

use super::messages::Unread;
use super::traffic::{Position, Reply, Request};
use crate::hashes;
use chain::Chain;
use commits::Commits;
use coverage::Coverage;
use history::{EventKind, History};
use inspections::Inspections;
use opaque::Recency;
pub use raft_trace::Property;
use server::{Candidate, LastInspection, Leader, Seen};
pub(super) use violation::{Verdict, Violation};

/// Reads the state of a server; none if it keeps that closed.
pub(super) type Inspector = Box<dyn Fn() -> Option<Compacted> + Send + Sync>;

/// Watches one cluster for the properties.
pub struct Safety {
    ctx: Context,
    state: Lock<State>,
    inspections: Inspections,
}

/// Everything seen so far.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct State {
    /// Whether the traffic is seen; if not, only answers and applies are judged.
    tapped: bool,
    /// Whether servers take snapshots.
    compacts: bool,
    servers: Vec<Seen>,
    chain: Chain,
    leaders: BTreeMap<Term, Leader>,
    /// The servers that have stood for election, by term and candidate.
    candidates: BTreeMap<(Term, ServerId), Candidate>,
    /// Promises of leaders to clients: the command at an index of a term.
    promises: BTreeMap<(LogIndex, Term), (ServerId, u64)>,
    commits: Commits,
    coverage: Coverage,
    /// Whether any server has asked before it stands for election.
    pre_votes: bool,
    /// Whether any AppendEntries was read.
    has_seen_appends: bool,
    /// How far opaque messages may have brought each server in the log of a term's leader.
    reached: BTreeMap<Term, Vec<LogIndex>>,
    /// The most recent entry that an opaque message may carry, by the hash of the message.
    carried: BTreeMap<u64, Recency>,
    /// Requests sent that were not read as RequestVote, PreVote or AppendEntries.
    other_requests: u64,
    /// Hashes of the commands that clients have started. An entry with another one is *blank*.
    submitted: BTreeSet<u64>,
    history: History,
    next_ticket: u64,
}

impl fmt::Debug for Safety {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Safety").finish_non_exhaustive()
    }
}

impl Safety {
    /// Watches a cluster of this many servers that has not started yet. If it `compacts`, they take
    /// snapshots.
    pub fn new(ctx: &Context, servers: usize, compacts: bool) -> Self {
        let state = State { compacts, ..State::new(servers, ctx.checkers()) };
        Self { ctx: ctx.clone(), state: Lock::new(state), inspections: Inspections::new(servers) }
    }

    pub(super) fn compacts(&self) -> bool {
        self.state.lock().compacts
    }

    /// How closely the run was watched so far.
    pub fn watched(&self) -> Vec<Watched> {
        let state = self.state.try_lock();
        state.map_or_else(Vec::new, |state| state.coverage.watched(state.tapped))
    }

    /// In how many of `terms` `server` has asked for votes; none where that cannot be known.
    pub(super) fn stood_in(&self, server: ServerId, terms: RangeInclusive<Term>) -> Option<u64> {
        let state = self.state.lock();
        let stood = |term: &Term| state.candidates.contains_key(&(*term, server));
        state.sees_votes().then(|| terms.filter(stood).count() as u64)
    }

    /// The latest term in which anybody has asked for votes; 0 before the first.
    pub(super) fn latest_election(&self) -> Term {
        self.state.lock().latest_election()
    }

    /// The server that was elected last, as far as that server may lead still.
    pub(super) fn latest_winner(&self) -> Option<(ServerId, Term)> {
        self.state.lock().latest_winner()
    }

    /// The outcome of the elections after that of `term`, where nobody has won one.
    pub(super) fn elections_after(&self, term: Term) -> Option<String> {
        self.state.lock().elections_after(term)
    }

    /// How `server`, which leads now, came to stand for election.
    pub(super) fn why_it_stood(&self, server: ServerId) -> Option<String> {
        self.state.lock().why_it_stood(server)
    }

    /// Names a server that has refused the leader of its own term for no reason in its log.
    pub(super) fn refused_leader(&self) -> Option<String> {
        self.state.lock().refused_leader(0)
    }

    /// How long the leader of `term` has sent nothing, if that is long.
    pub(super) fn silence_of_leader(&self, term: Term) -> Option<String> {
        self.state.lock().silence_of_leader(term)
    }

    /// The reason why those of `connected` that are not among `applied` do not apply `index`. When
    /// the wait for it began, the latest election was that of `since`.
    pub(super) fn what_keeps(
        &self,
        index: LogIndex,
        connected: &[ServerId],
        applied: &[ServerId],
        since: Term,
    ) -> Option<String> {
        self.state.lock().what_keeps(index, connected, applied, since)
    }

    /// The outcome of the elections after the last that somebody has won.
    pub(super) fn elections_since_the_last_leader(&self) -> Option<String> {
        self.state.lock().elections_since_the_last_leader()
    }

    /// Whether any server has asked whether it would be elected, before it stands.
    pub(super) fn pre_votes(&self) -> bool {
        self.state.lock().pre_votes
    }

    /// Looks at, or adds to, what was seen; a violation ends the test.
    fn with<T>(&self, f: impl FnOnce(&mut State) -> Verdict<T>) -> T {
        let verdict = f(&mut self.state.lock());
        verdict.unwrap_or_else(|violation| self.fail(&violation))
    }

    /// `server` has applied `index`, and must not have.
    pub(super) fn applied_wrongly(&self, server: ServerId, index: LogIndex) {
        self.state.lock().history.add(server, EventKind::Applies { index });
    }

    /// The leader, if it has heard of a later term and leads on.
    pub(super) fn ignores_a_later_term(&self) -> Option<String> {
        self.state.lock().ignores_a_later_term()
    }

    /// Ends the test with `violation` and the events that led to it.
    pub(super) fn fail(&self, violation: &Violation) -> ! {
        let details = self.state.lock().leading_to(violation);
        let property = Some(violation.property.name().into());
        let message = violation.property.with_source(&violation.message);
        let failure =
            Failure { kind: FailureKind::Safety, property, details, ..Failure::check(message) };
        self.ctx.fail(failure)
    }

    /// The same for what one life does; what is left of an earlier one does not count.
    fn with_living<T: Default>(&self, life: Life, f: impl FnOnce(&mut State) -> Verdict<T>) -> T {
        self.with(|state| if state.lives(life) { f(state) } else { Ok(T::default()) })
    }

    pub(super) fn starts(&self, life: Life) {
        self.with(|state| {
            state.starts(life);
            Ok(())
        });
    }

    pub(super) fn crashes(&self, life: Life) {
        self.with_living(life, |state| {
            state.crashes(life);
            Ok(())
        });
    }

    /// Waits until nobody looks into `server`, whose life is over.
    pub(super) fn await_inspections(&self, server: ServerId) {
        self.inspections.wait(server);
    }

    /// The life is open to [`look`](Self::look).
    pub(super) fn opens(&self, life: Life) {
        self.with_living(life, |state| {
            state.servers[life.server].inside = Some(LastInspection::default());
            Ok(())
        });
    }

    pub(super) fn sent(&self, from: Life, to: ServerId, request: &Request<'_>) {
        self.with_living(from, |state| match request {
            Request::Vote(args) => {
                state.asks_for_votes(from, args)?;
                state.asks(from.server, to, args.term);
                Ok(())
            }
            Request::Append(append) => {
                state.leader_sends(from.server, append)?;
                state.tells(to, append);
                Ok(())
            }
            Request::Install(install) => state.sends_snapshot(from.server, to, *install),
            Request::PreVote => {
                state.pre_votes = true;
                Ok(())
            }
            Request::Other(_) => {
                state.other_requests += 1;
                Ok(())
            }
        });
    }

    /// Stops the checks that need `method`, of which a `part` ("reply to") cannot be read.
    pub(super) fn unreadable(&self, method: &str, part: &str, why: &str) {
        self.state.lock().coverage.unreadable(method, part, why);
    }

    /// A message of `method` with an `unread` part comes to `to`.
    pub(super) fn unread_comes(&self, from: ServerId, to: ServerId, method: &str, unread: &Unread) {
        let mut state = self.state.lock();
        if from == to {
            return;
        }
        if let Unread::Opaque(hash) = *unread {
            state.coverage.opaque(method);
            state.opaque_comes(from, to, hash ^ hashes::text_hash(method));
        }
        state.learns_from(from, to);
    }

    /// The handler of an opaque request has ended; it may have taken effect only now.
    pub(super) fn opaque_request_ends(&self, server: ServerId) {
        self.state.lock().may_be_cut(server);
    }

    /// Why votes are out of sight, with the remedy; none while they are seen.
    pub(super) fn hidden_votes(&self) -> Option<String> {
        self.state.lock().coverage.hidden_votes().map(str::to_owned)
    }

    /// Counts the requests so far that were not read as those of the contract.
    pub(super) fn other_requests(&self) -> u64 {
        self.state.lock().other_requests
    }

    /// Runs `start`, the call that gives `command` to `server`.
    pub(super) fn submitting<T>(
        &self,
        server: ServerId,
        command: &Command,
        start: impl FnOnce() -> T,
    ) -> T {
        let command = hashes::command_hash(command);
        {
            let mut state = self.state.lock();
            state.submitted.insert(command);
            state.servers[server].starting += 1;
        }
        let started = start();
        self.state.lock().servers[server].starting -= 1;
        started
    }

    /// Whether `command` is a blank entry's: no client has started it.
    pub(super) fn is_blank(&self, command: &Command) -> bool {
        !self.state.lock().submitted.contains(&hashes::command_hash(command))
    }

    /// Whether the entry that can be committed at `index` is blank.
    pub(super) fn is_blank_at(&self, index: LogIndex) -> bool {
        let state = self.state.lock();
        state.commits.command_at(index).is_some_and(|command| !state.submitted.contains(&command))
    }

    pub(super) fn vote_comes(&self, to: Life, voter: ServerId, term: Term) {
        self.with_living(to, |state| {
            state.vote_comes(to, voter, term);
            Ok(())
        });
    }

    pub(super) fn later_term_comes(&self, to: Life, follower: ServerId, term: Term) {
        self.with_living(to, |state| {
            let known = &mut state.servers[to.server].later_term;
            if known.is_none_or(|(known, ..)| known < term) {
                *known = Some((term, follower, world::elapsed()));
            }
            Ok(())
        });
    }

    pub(super) fn acknowledgement_comes(
        &self,
        to: Life,
        follower: ServerId,
        term: Term,
        index: LogIndex,
    ) {
        // Until its storage is copied, a life that has ended may still commit and take a snapshot.
        let mut state = self.state.lock();
        if state.servers[to.server].life == to.number {
            state.acknowledgement_comes(to, follower, term, index);
        }
    }

    /// The ticket is the server's highest term so far for a ballot, and the number of the handling
    /// for an AppendEntries.
    pub(super) fn begins(&self, at: Life, request: &Request<'_>) -> u64 {
        self.with(|state| Ok(state.begins(at, request)))
    }

    pub(super) fn handled(&self, at: Life, ticket: u64, request: &Request<'_>, reply: &Reply) {
        self.with_living(at, |state| match (request, reply) {
            (Request::Vote(args), Reply::Vote(reply)) => state.ballot(at, ticket, args, reply),
            (Request::Append(append), Reply::Append(reply)) => {
                state.append_ends(at.server, ticket, append, reply)
            }
            (Request::Install(install), Reply::Append(reply)) => {
                state.append_ends(at.server, ticket, &state.as_append(*install), reply)
            }
            (Request::Append(_) | Request::Install(_), _) => {
                state.servers[at.server].handling.retain(|handling| handling.ticket != ticket);
                Ok(())
            }
            _ => Ok(()),
        });
    }

    pub(super) fn asks(&self, life: Life) -> Term {
        self.with(|state| Ok(state.servers[life.server].term))
    }

    pub(super) fn state(&self, life: Life, asked: Term, term: Term, leads: bool) {
        self.with_living(life, |state| {
            state.says_term(life.server, asked, term)?;
            if leads { state.says_it_leads(life.server, term) } else { Ok(()) }
        });
    }

    pub(super) fn accepted(&self, life: Life, asked: Term, command: &Command, started: Started) {
        let command = hashes::command_hash(command);
        self.with_living(life, |state| {
            state.says_term(life.server, asked, started.term)?;
            state.leader_accepts(life.server, started, command)
        });
    }

    pub(super) fn applied(&self, life: Life, index: LogIndex, command: &Command) {
        self.with_living(life, |state| state.applies(life.server, index, command));
    }

    /// A state machine skips to a snapshot at `index`.
    pub(super) fn restored(&self, life: Life, index: LogIndex) {
        self.with_living(life, |state| state.restores(life.server, index));
    }

    /// Looks into an open server, when that is due and it has not been killed.
    pub(super) fn look(&self, life: Life, inspector: &Inspector) {
        let Some(before) = self.with_living(life, |state| Ok(state.look_is_due(life.server)))
        else {
            return;
        };
        let look = self.inspections.begin(life.server);
        if !self.state.lock().lives(life) {
            return;
        }
        let inside = inspector();
        drop(look);
        self.with_living(life, |state| {
            let Some(Compacted {
                last_included_index: index,
                last_included_term: term,
                state: inner,
            }) = inside
            else {
                state.servers[life.server].inside = None;
                return Ok(());
            };
            state.inspected(life, before, Position { index, term }, &inner)
        });
    }
}

impl State {
    fn new(servers: usize, tapped: bool) -> Self {
        Self {
            tapped,
            compacts: false,
            servers: (0..servers).map(|_| Seen::default()).collect(),
            chain: Chain::default(),
            leaders: BTreeMap::new(),
            candidates: BTreeMap::new(),
            promises: BTreeMap::new(),
            commits: Commits::default(),
            coverage: Coverage::default(),
            pre_votes: false,
            has_seen_appends: false,
            reached: BTreeMap::new(),
            carried: BTreeMap::new(),
            other_requests: 0,
            submitted: BTreeSet::new(),
            history: History::default(),
            next_ticket: 0,
        }
    }

    fn starts(&mut self, life: Life) {
        let seen = &mut self.servers[life.server];
        seen.life = life.number;
        seen.alive = true;
        seen.term_at_start = seen.term;
        seen.handling.clear();
        seen.inside = None;
        self.history.add(life.server, EventKind::Starts { life: life.number });
    }

    fn crashes(&mut self, life: Life) {
        self.servers[life.server].alive = false;
        self.history.add(life.server, EventKind::Crashes);
    }

    fn lives(&self, life: Life) -> bool {
        let seen = &self.servers[life.server];
        seen.alive && seen.life == life.number
    }

    fn begins(&mut self, at: Life, request: &Request<'_>) -> u64 {
        match request {
            // Between the end of a life and the copy of its storage, what comes may still get into
            // it.
            Request::Append(append) if self.servers[at.server].life == at.number => {
                self.append_comes(at.server, append)
            }
            Request::Install(install) if self.servers[at.server].life == at.number => {
                self.append_comes(at.server, &self.as_append(*install))
            }
            Request::Vote(_) if self.lives(at) => self.servers[at.server].term,
            _ => 0,
        }
    }

    /// The events that led to `violation`, one line each.
    fn leading_to(&self, violation: &Violation) -> Vec<String> {
        let is_of_majority = matches!(
            violation.property,
            Property::StateMachineSafety | Property::LeaderCompleteness
        );
        let index = violation.index.filter(|_| is_of_majority);
        let majority = index.map(|index| self.commits.majority_of(index)).unwrap_or_default();
        self.history.leading_to(violation, majority)
    }

    fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }
}
