//! Connects [Raft's checkers](raft_checkers) to a running test. The checkers use the test's clock,
//! and a violation ends the test.

mod inspections;

use std::fmt;
use std::ops::{DerefMut, Range, RangeInclusive};

use inspections::Inspections;
use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labkit::{Context, PropertyCheck};
use labrt::{stall, world};
use protocol::Warning;
use protocol::hint::Explanation;
use protocol::trace::TraceEvent;
use raft_api::{Command, Compacted, LogIndex, Role, ServerId, Term};
pub use raft_checkers::Property;
use raft_checkers::{Checkers, EntrySeen, Inner, KnownState, Position, SafetyResult, Violation};

use crate::hashes::command_hash;

/// A callback that reads the internal state of a server. Returns `None` if the server does not
/// expose its state.
pub(super) type Inspector = Box<dyn Fn() -> Option<Compacted> + Send + Sync>;

/// Checks Raft's safety properties for one cluster.
pub struct Safety {
    ctx: Context,
    checkers: Lock<Checkers>,
    inspections: Inspections,
    /// Name and server IDs of this Raft group. `None` if the group is the whole cluster.
    pub(super) group: Option<(String, Range<ServerId>)>,
}

impl fmt::Debug for Safety {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Safety").finish_non_exhaustive()
    }
}

impl Safety {
    /// Creates the checkers for a cluster of `servers` servers that has not started yet. `compacts`
    /// specifies whether the servers take snapshots.
    pub fn new(ctx: &Context, servers: usize, compacts: bool) -> Self {
        let checkers = Lock::new(Checkers::new(servers, ctx.checkers(), compacts));
        Self { ctx: ctx.clone(), checkers, inspections: Inspections::new(servers), group: None }
    }

    /// Converts the ID of `server` within this Raft group to the server's ID in the trace.
    pub(super) fn trace_id(&self, server: ServerId) -> u32 {
        (server + self.group.as_ref().map_or(0, |(_, servers)| servers.start)) as u32
    }

    /// Locks the checkers, and sets their clock to the current time.
    fn lock(&self) -> impl DerefMut<Target = Checkers> {
        let mut checkers = self.checkers.lock();
        checkers.set_time(world::elapsed());
        checkers
    }

    /// Calls `f` with the checkers, either to query them or to record an event that cannot violate
    /// a property.
    #[doc(hidden)]
    pub fn with_checkers<T>(&self, f: impl FnOnce(&mut Checkers) -> T) -> T {
        f(&mut self.lock())
    }

    /// Records an event in the checkers by calling `f`, and ends the test if `f` returns a
    /// violation. Also reports new warnings, and adds newly elected leaders to the trace.
    pub(super) fn check_event(&self, f: impl FnOnce(&mut Checkers) -> SafetyResult) {
        let (verdict, news) = self.with_checkers(|checkers| {
            let verdict = f(checkers);
            let news =
                checkers.has_news().then(|| (checkers.take_elected(), checkers.take_warnings()));
            (verdict, news)
        });
        if let Some((elected, warnings)) = news {
            self.report_news(elected, warnings);
        }
        verdict.unwrap_or_else(|violation| self.fail(&violation));
    }

    /// Reports the checkers' `warnings`, and writes the newly `elected` leaders to the trace.
    #[cold]
    #[inline(never)]
    fn report_news(&self, elected: Vec<(ServerId, Term)>, warnings: Vec<Warning>) {
        for warning in warnings {
            self.warn(warning);
            for lead in self.with_checkers(|checkers| checkers.leads_so_far()) {
                self.ctx.add_lead(lead);
            }
        }
        for (server, term) in elected {
            let text = format_args!("server {server} is the leader of term {term}");
            labrt::trace::emit(TraceEvent::Leader, self.trace_id(server), term, text);
        }
    }

    /// Fails the test with `violation` and the events that led to the violation.
    #[cold]
    pub(super) fn fail(&self, violation: &Violation) -> ! {
        let mut failure = self.lock().failure(violation);
        failure.message = self.prefix_with_group(failure.message);
        self.ctx.fail(failure)
    }

    #[cold]
    pub(super) fn warn(&self, warning: impl Into<Warning>) {
        let Warning { message, kind } = warning.into();
        self.ctx.warn(Warning { message: self.prefix_with_group(message), kind });
    }

    /// Prefixes `message` with the name of this Raft group, unless the group is the whole cluster.
    fn prefix_with_group(&self, message: String) -> String {
        let Some((name, servers)) = &self.group else { return message };
        let (first, last) = (servers.start, servers.end - 1);
        let id_mapping = format!(
            "this group's servers 0 to {} appear as servers {first} to {last} in the test's output",
            last - first
        );
        format!("in group {name} ({id_mapping}), {message}")
    }

    pub(super) fn compacts(&self) -> bool {
        self.checkers.lock().compacts()
    }

    /// Returns, for each property, the number of checks so far. If a property could not be
    /// observed, its entry gives the reason.
    pub fn watched(&self) -> Vec<PropertyCheck> {
        let to_property_check = |raft_checkers::Watched { property, checks, hidden }| {
            if !self.ctx.checkers() && (property.needs_votes() || property.needs_entries()) {
                let reason = "the test did not monitor the servers' RPCs".to_owned();
                return PropertyCheck::new(property.name(), checks, Some(reason));
            }
            PropertyCheck::unless_hidden(property.name(), checks, hidden)
        };
        let properties =
            self.checkers.try_lock().map_or_else(Vec::new, |checkers| checkers.watched());
        properties.into_iter().map(to_property_check).collect()
    }

    /// Counts the terms in the range `terms` in which `server` has requested votes. Returns `None`
    /// if that cannot be determined.
    pub(super) fn count_candidacies(
        &self,
        server: ServerId,
        terms: RangeInclusive<Term>,
    ) -> Option<u64> {
        self.lock().count_candidacies(server, terms)
    }

    /// Returns the most recently elected leader and its term. Returns `None` if that server has
    /// since crashed or moved to a later term.
    pub(super) fn latest_winner(&self) -> Option<(ServerId, Term)> {
        self.lock().latest_winner()
    }

    /// Explains why `server`, the current leader, started its election. Returns `None` if the
    /// reason is unknown.
    pub(super) fn explain_candidacy(&self, server: ServerId) -> Option<Explanation> {
        self.lock().why_it_stood(server)
    }

    /// Describes a server that rejected an AppendEntries from the leader of its own term, although
    /// the server's log contained the request's `prev` entry. Returns `None` if no such server is
    /// known.
    #[doc(hidden)]
    pub fn describe_refused_leader(&self) -> Option<Explanation> {
        self.lock().refused_leader(0)
    }

    /// Describes how long the leader of `term` has sent no AppendEntries. Returns `None` unless the
    /// silence is unusually long.
    pub(super) fn describe_leader_silence(&self, term: Term) -> Option<Explanation> {
        self.lock().silence_of_leader(term)
    }

    /// Describes the outcome of the elections that were held since the last successful election.
    pub(super) fn describe_failed_elections(&self) -> Option<Explanation> {
        self.lock().elections_since_the_last_leader()
    }

    /// Returns whether any server has sent a pre-vote request, which asks whether the server would
    /// win an election.
    pub(super) fn uses_pre_votes(&self) -> bool {
        self.lock().pre_votes()
    }

    /// Describes the current leader if it has received a later term in a reply but keeps leading.
    /// Otherwise returns `None`.
    pub(super) fn describe_ignored_term(&self) -> Option<Explanation> {
        self.lock().ignores_a_later_term()
    }

    /// Returns the reason why the checkers cannot observe votes, and how to fix that. Returns
    /// `None` if votes are observed.
    #[doc(hidden)]
    pub fn hidden_votes_reason(&self) -> Option<String> {
        self.lock().hidden_votes().map(str::to_owned)
    }

    /// Returns the number of requests so far that were not recognized as one of the contract's
    /// RPCs.
    #[doc(hidden)]
    pub fn unrecognized_requests(&self) -> u64 {
        self.lock().other_requests()
    }

    /// Returns whether `command` belongs to a blank (no-op) entry, which means that no client has
    /// submitted it.
    pub(super) fn is_blank(&self, command: &Command) -> bool {
        self.lock().is_blank(command_hash(command))
    }

    /// Returns whether the entry that can be committed at `index` is a blank (no-op) entry.
    pub(super) fn is_blank_at(&self, index: LogIndex) -> bool {
        self.lock().is_blank_at(index)
    }

    /// Runs `start`, which submits `command` to `server`. Notifies the checkers before and after
    /// the call.
    pub(super) fn track_submission<T>(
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

    /// Waits until all inspections of the state of `server` have finished. Call this when the
    /// server's incarnation ends.
    pub(super) fn await_inspections(&self, server: ServerId) {
        self.inspections.wait(server);
    }

    /// Reads and checks the internal state of a server. Does nothing unless the server exposes its
    /// state, is still running, and is due for an inspection.
    pub(super) fn inspect_if_due(&self, incarnation: Incarnation, inspector: &Inspector) {
        let state_if_due = self.with_checkers(|checkers| {
            checkers
                .lives(incarnation)
                .then(|| checkers.state_if_inspection_is_due(incarnation.server))
                .flatten()
        });
        if let Some(known_state) = state_if_due {
            self.inspect(incarnation, inspector, known_state);
        }
    }

    #[inline(never)]
    fn inspect(&self, incarnation: Incarnation, inspector: &Inspector, known_state: KnownState) {
        let inspection = self.inspections.begin(incarnation.server);
        if !self.lock().lives(incarnation) {
            return;
        }
        let internal_state = stall::exempt(inspector);
        drop(inspection);
        self.check_event(|checkers| match internal_state {
            Some(Compacted { last_included_index: index, last_included_term: term, state })
                if checkers.lives(incarnation) =>
            {
                checkers.inspected(
                    incarnation,
                    known_state,
                    Position { index, term },
                    &to_checker_state(&state),
                )
            }
            _ => {
                checkers.set_open(incarnation, false);
                Ok(())
            }
        });
    }
}

/// Converts a server's state to the form that the checkers use, with each command replaced by its
/// hash.
fn to_checker_state(state: &raft_api::State) -> Inner {
    let hash_entry = |entry: &raft_api::Entry| EntrySeen {
        term: entry.term,
        command: command_hash(&entry.command),
    };
    Inner {
        leads: state.role == Role::Leader,
        current_term: state.current_term,
        voted_for: state.voted_for,
        log: state.log.iter().map(hash_entry).collect(),
        commit_index: state.commit_index,
        last_applied: state.last_applied,
        followers: state
            .followers
            .iter()
            .map(|follower| (follower.id, follower.match_index))
            .collect(),
    }
}
