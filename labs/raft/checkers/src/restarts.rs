//! Detects violations that involve a restart. Such a violation suggests a bug in how a server
//! persists its state.

use protocol::clue::{Clue, LOOK_AT};
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, LeaderAppendOnly,
    LeaderCompleteness, LogMatching, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety,
    TermsNeverGoBack,
};

use crate::{Checkers, ServerId, Term, Violation};

const PERSISTENCE_HINT: &str = "the code that persists and restores the term, the vote and the log";

impl Checkers {
    /// Records that `server` restarts with empty storage. Returns a debugging hint if the server
    /// had state to persist, because it had voted for another server, been leader, or acknowledged
    /// an entry.
    #[doc(hidden)]
    pub fn restores_nothing(&mut self, server: ServerId) -> Option<Clue> {
        (self.servers[server].terms.binding > 0).then(|| {
            self.unsaved_servers.insert(server);
            Clue::new(describe_never_saved(server), PERSISTENCE_HINT)
        })
    }

    /// Returns a hint to append to the message of `violation`, if a server has never persisted its
    /// state.
    pub(crate) fn never_saved_hint(&self, violation: &Violation) -> Option<String> {
        let mut servers = violation.servers.iter().chain(&self.unsaved_servers);
        let server = servers.find(|server| self.unsaved_servers.contains(server))?;
        Some(format!(". Note that {}{LOOK_AT}{PERSISTENCE_HINT}", describe_never_saved(*server)))
    }

    /// Returns a hint to append to the message of `violation`, if a restart may have caused the
    /// violation. The restart may also be a coincidence, so the hint points both to the persistence
    /// code and to the code that normally ensures the violated property.
    pub(crate) fn restart_hint(&self, violation: &Violation) -> Option<String> {
        let server = self.find_restarted_server(violation)?;
        let other_place = match violation.property {
            AcknowledgedEntriesStay => "all code that removes log entries",
            ElectionRestriction | LeaderCompleteness => {
                "how the RequestVote handler compares logs and finds the last entry"
            }
            OneVoteATerm => "all code that grants or clears the vote",
            TermsNeverGoBack => "all code that sets the current term",
            property => property.kept_by(),
        };
        Some(format!(
            "{LOOK_AT}{other_place}. Also check how the state is persisted and restored, because \
             server {server} restarted between the conflicting events"
        ))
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
