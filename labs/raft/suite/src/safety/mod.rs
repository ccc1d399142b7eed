//! [Raft's checkers](raft_checkers) in a running test: they follow its clock, and a violation ends
//! it.

mod inspections;

use std::fmt;
use std::ops::{DerefMut, Range, RangeInclusive};

use inspections::Inspections;
use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labkit::{Context, PropertyCheck};
use labrt::world;
use protocol::trace::TraceEvent;
use raft_api::{Command, Compacted, LogIndex, Role, ServerId, Term};
pub use raft_checkers::Property;
use raft_checkers::{Checkers, EntrySeen, Inner, Position, SafetyResult, Violation};

use crate::hashes::command_hash;

/// Reads the state of a server; none if it keeps that closed.
pub(super) type Inspector = Box<dyn Fn() -> Option<Compacted> + Send + Sync>;

/// Watches one cluster for the properties.
pub struct Safety {
    ctx: Context,
    checkers: Lock<Checkers>,
    inspections: Inspections,
    /// The name and the servers of its group, if the cluster has other servers too.
    pub(super) group: Option<(String, Range<ServerId>)>,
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
        let checkers = Lock::new(Checkers::new(servers, ctx.checkers(), compacts));
        Self { ctx: ctx.clone(), checkers, inspections: Inspections::new(servers), group: None }
    }

    /// The number that the trace has for `server` of this Raft.
    pub(super) fn lane(&self, server: ServerId) -> u32 {
        (server + self.group.as_ref().map_or(0, |(_, servers)| servers.start)) as u32
    }

    /// The checkers, at the present time.
    fn lock(&self) -> impl DerefMut<Target = Checkers> {
        let mut checkers = self.checkers.lock();
        checkers.set_time(world::elapsed());
        checkers
    }

    /// Asks the checkers, or tells them something that violates nothing.
    pub(super) fn note<T>(&self, f: impl FnOnce(&mut Checkers) -> T) -> T {
        f(&mut self.lock())
    }

    /// Tells the checkers something; a violation ends the test.
    pub(super) fn with(&self, f: impl FnOnce(&mut Checkers) -> SafetyResult) {
        let (verdict, elected, warnings) =
            self.note(|it| (f(it), it.take_elected(), it.take_warnings()));
        for warning in warnings {
            self.warn(warning);
            for lead in self.note(|checkers| checkers.leads_so_far()) {
                self.ctx.add_lead(lead);
            }
        }
        for (server, term) in elected {
            let text = format_args!("server {server} leads term {term}");
            labrt::trace::emit(TraceEvent::Leader, self.lane(server), term, text);
        }
        verdict.unwrap_or_else(|violation| self.fail(&violation));
    }

    /// Ends the test with `violation` and the events that led to it.
    pub(super) fn fail(&self, violation: &Violation) -> ! {
        let mut failure = self.lock().failure(violation);
        failure.message = self.in_group(failure.message);
        self.ctx.fail(failure)
    }

    pub(super) fn warn(&self, warning: String) {
        self.ctx.warn(self.in_group(warning));
    }

    /// Says which group `message` is about, if the cluster has several.
    fn in_group(&self, message: String) -> String {
        let Some((name, servers)) = &self.group else { return message };
        let (first, last) = (servers.start, servers.end - 1);
        let key = format!("its servers 0 to {} are {first} to {last} in the log", last - first);
        format!("in group {name} ({key}), {message}")
    }

    pub(super) fn compacts(&self) -> bool {
        self.checkers.lock().compacts()
    }

    /// How closely the run was watched so far.
    pub fn watched(&self) -> Vec<PropertyCheck> {
        let watched = |raft_checkers::Watched { property, checks, hidden }| {
            if !self.ctx.checkers() && (property.needs_votes() || property.needs_entries()) {
                let reason = "the traffic was not watched".to_owned();
                return PropertyCheck::new(property.name(), checks, Some(reason));
            }
            PropertyCheck::unless_hidden(property.name(), checks, hidden)
        };
        let all = self.checkers.try_lock().map_or_else(Vec::new, |checkers| checkers.watched());
        all.into_iter().map(watched).collect()
    }

    /// In how many of `terms` `server` has asked for votes; none where that cannot be known.
    pub(super) fn stood_in(&self, server: ServerId, terms: RangeInclusive<Term>) -> Option<u64> {
        self.lock().stood_in(server, terms)
    }

    /// The server that was elected last, as far as that server may lead still.
    pub(super) fn latest_winner(&self) -> Option<(ServerId, Term)> {
        self.lock().latest_winner()
    }

    /// How `server`, which leads now, came to stand for election.
    pub(super) fn why_it_stood(&self, server: ServerId) -> Option<String> {
        self.lock().why_it_stood(server)
    }

    /// Names a server that has refused the leader of its own term for no reason in its log.
    pub(super) fn refused_leader(&self) -> Option<String> {
        self.lock().refused_leader(0)
    }

    /// How long the leader of `term` has sent nothing, if that is long.
    pub(super) fn silence_of_leader(&self, term: Term) -> Option<String> {
        self.lock().silence_of_leader(term)
    }

    /// The outcome of the elections after the last that somebody has won.
    pub(super) fn elections_since_the_last_leader(&self) -> Option<String> {
        self.lock().elections_since_the_last_leader()
    }

    /// Whether any server has asked whether it would be elected, before it stands.
    pub(super) fn pre_votes(&self) -> bool {
        self.lock().pre_votes()
    }

    /// The leader, if it has heard of a later term and leads on.
    pub(super) fn ignores_a_later_term(&self) -> Option<String> {
        self.lock().ignores_a_later_term()
    }

    /// Why votes are out of sight, with the remedy; none while they are seen.
    pub(super) fn hidden_votes(&self) -> Option<String> {
        self.lock().hidden_votes().map(str::to_owned)
    }

    /// Counts the requests so far that were not read as those of the contract.
    pub(super) fn other_requests(&self) -> u64 {
        self.lock().other_requests()
    }

    /// Whether `command` is a blank entry's: no client has started it.
    pub(super) fn is_blank(&self, command: &Command) -> bool {
        self.lock().is_blank(command_hash(command))
    }

    /// Whether the entry that can be committed at `index` is blank.
    pub(super) fn is_blank_at(&self, index: LogIndex) -> bool {
        self.lock().is_blank_at(index)
    }

    /// Runs `start`, the call that gives `command` to `server`.
    pub(super) fn submitting<T>(
        &self,
        server: ServerId,
        command: &Command,
        start: impl FnOnce() -> T,
    ) -> T {
        self.lock().submission_begins(server, command_hash(command));
        let started = start();
        self.lock().submission_ends(server);
        started
    }

    /// Waits until nobody looks into `server`, whose life is over.
    pub(super) fn await_inspections(&self, server: ServerId) {
        self.inspections.wait(server);
    }

    /// Looks into an open server, when that is due and it has not been killed.
    pub(super) fn look(&self, life: Incarnation, inspector: &Inspector) {
        let due = self.note(|it| it.lives(life).then(|| it.look_is_due(life.server)).flatten());
        let Some(before) = due else { return };
        let look = self.inspections.begin(life.server);
        if !self.lock().lives(life) {
            return;
        }
        let inside = inspector();
        drop(look);
        self.with(|checkers| match inside {
            Some(Compacted { last_included_index: index, last_included_term: term, state })
                if checkers.lives(life) =>
            {
                checkers.inspected(life, before, Position { index, term }, &inner(&state))
            }
            _ => {
                checkers.set_open(life, false);
                Ok(())
            }
        });
    }
}

fn inner(state: &raft_api::State) -> Inner {
    let seen = |entry: &raft_api::Entry| EntrySeen {
        term: entry.term,
        command: command_hash(&entry.command),
    };
    Inner {
        leads: state.role == Role::Leader,
        current_term: state.current_term,
        voted_for: state.voted_for,
        log: state.log.iter().map(seen).collect(),
        commit_index: state.commit_index,
        last_applied: state.last_applied,
        followers: state.followers.iter().map(|it| (it.id, it.match_index)).collect(),
    }
}
