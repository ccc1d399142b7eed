//! Detects violations that involve a restart. Such a violation suggests a bug in how a server
//! persists its state.

use protocol::clue::Clue;
use protocol::hint::{Hint, Part};
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, LeaderAppendOnly,
    LeaderCompleteness, LogMatching, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety,
    TermsNeverGoBack,
};

use crate::{Checkers, ServerId, Term, Violation};

impl Checkers {
    /// Records that `server` restarts with empty storage. Returns a debugging hint if the server
    /// had state to persist, because it had voted for another server, been leader, or acknowledged
    /// an entry.
    #[doc(hidden)]
    pub fn restores_nothing(&mut self, server: ServerId) -> Option<Clue> {
        (self.servers[server].terms.binding > 0).then(|| {
            self.unsaved_servers.insert(server);
            Clue::with_hint(describe_never_saved(server), &Part::Saving.into())
        })
    }

    /// Describes a server that has never persisted its state, preferably a server of `violation`.
    pub(crate) fn describe_unsaved_server(&self, violation: &Violation) -> Option<String> {
        let mut servers = violation.servers.iter().chain(&self.unsaved_servers);
        servers
            .find(|server| self.unsaved_servers.contains(server))
            .copied()
            .map(describe_never_saved)
    }

    /// Returns the hint for `violation` if a restart may have caused the violation. The restart may
    /// also be a coincidence, so the hint also names the code that normally ensures the property.
    pub(crate) fn restart_hint(&self, violation: &Violation) -> Option<Hint> {
        let server = self.find_restarted_server(violation)?;
        let hint = Hint::at(violation.property.parts()).or_at([Part::Saving]);
        Some(hint.advise(format!("Server {server} restarted between the conflicting events")))
    }

    /// Returns the server that restarted between the two conflicting events of `violation`, if any.
    fn find_restarted_server(&self, violation: &Violation) -> Option<ServerId> {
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
                (had_acknowledged || had_accepted).then_some(first)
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
