//! Detects violations that involve a restart. Such a violation suggests a bug in how a server
//! persists its state.

use protocol::clue::Clue;
use protocol::hint::Part;
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, LeaderAppendOnly,
    LeaderCompleteness, LogMatching, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety,
    TermsNeverGoBack,
};

use crate::server::Leader;
use crate::{Checkers, ServerId, Term, Violation};

impl Checkers {
    /// Records that `server` restarts with empty storage. Returns a debugging hint if the server
    /// had state to persist, because it had voted for another server, been leader, or acknowledged
    /// an entry.
    pub fn restores_nothing(&mut self, server: ServerId) -> Option<Clue> {
        (self.servers[server].terms.binding > 0).then(|| {
            self.unsaved_servers.insert(server);
            Clue::with_hint(describe_never_saved(server), &Part::Saving.into())
        })
    }

    /// Returns whether any server has restarted or has received a snapshot.
    pub fn may_have_restored(&self) -> bool {
        self.servers.iter().any(|state| state.incarnation > 1 || state.received_snapshot.is_some())
    }

    /// Describes a server that has never persisted its state, preferably a server of `violation`.
    pub(crate) fn describe_unsaved_server(&self, violation: &Violation) -> Option<String> {
        let mut servers = violation.servers.iter().chain(&self.unsaved_servers);
        servers
            .find(|server| self.unsaved_servers.contains(server))
            .copied()
            .map(describe_never_saved)
    }

    /// Returns whether `server` has restarted, and has neither led nor followed a leader since
    /// then. The server then knows only what it has restored.
    pub(crate) fn has_only_restored_state(&self, server: ServerId) -> bool {
        let state = &self.servers[server];
        let is_in_touch = |(term, leader): (&Term, &Leader)| {
            leader.sent_to[server].followed_at > state.started_at
                || leader.server == server && *term > state.terms_at_start.highest
        };
        state.incarnation > 1 && !self.leaders.iter().any(is_in_touch)
    }

    /// Returns the server that restarted between the two conflicting events of `violation`, if any.
    pub(crate) fn find_restarted_server(&self, violation: &Violation) -> Option<ServerId> {
        // Skip invalid IDs, because a faulty message may refer to a server that does not exist.
        let mut servers = violation.servers.iter().copied().filter(|id| *id < self.servers.len());
        let first = servers.clone().next()?;
        let had_reached = |server: ServerId, term: Term| {
            (1..=self.servers[server].terms_at_start.highest).contains(&term)
        };
        match violation.property {
            AcknowledgedEntriesStay
            | ElectionRestriction
            | LeaderCompleteness
            | StateMachineSafety => {
                let state = &self.servers[first];
                let index = violation.index?;
                let had_acknowledged = state.held_log.incarnation < state.incarnation
                    && state.held_log.end.index >= index;
                let mut promises = self.promises.range((index, 0)..=(index, Term::MAX));
                let had_accepted = violation.property != StateMachineSafety
                    && promises.any(|((_, term), (leader, _))| {
                        *leader == first && had_reached(first, *term)
                    });
                // A server of the majority that stored the entry may have lost it.
                let mut holders = self.commits.majority_of(index).iter();
                let restarted_holder = holders
                    .find(|event| self.servers[event.server].started_at > event.time)
                    .filter(|_| violation.property == LeaderCompleteness);
                let holder = restarted_holder.map(|event| event.server);
                (had_acknowledged || had_accepted).then_some(first).or(holder)
            }
            OneVoteATerm | TermsNeverGoBack | StaleTermsAreRefused => {
                had_reached(first, *violation.terms.iter().max()?).then_some(first)
            }
            // After a restart, a server must not become a candidate in a term that it had already
            // reached before the restart.
            ElectionSafety | LeaderAppendOnly | LogMatching => servers.find(|&server| {
                violation.terms.iter().any(|&term| {
                    let incarnation =
                        self.candidates.get(&(term, server)).map(|candidacy| candidacy.incarnation);
                    incarnation == Some(self.servers[server].incarnation)
                        && had_reached(server, term)
                })
            }),
            _ => None,
        }
    }
}

fn describe_never_saved(server: ServerId) -> String {
    format!("server {server} had not persisted any state before it restarted")
}
