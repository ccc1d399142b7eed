//! Violations that span a restart, and so point at what a server saves.

use protocol::clue::{Clue, LOOK_AT};
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, LeaderAppendOnly,
    LeaderCompleteness, LogMatching, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety,
    TermsNeverGoBack,
};

use crate::{Checkers, ServerId, Term, Violation};

const SAVING: &str = "where term, vote and log are saved and restored";

impl Checkers {
    /// Notes that `server` starts again with an empty storage. Returns a clue if it had voted or
    /// followed a leader, and so had something to save.
    #[doc(hidden)]
    pub fn restores_nothing(&mut self, server: ServerId) -> Option<Clue> {
        (self.servers[server].terms.bound > 0).then(|| {
            self.unsaved.insert(server);
            Clue::new(never_saved(server), SAVING)
        })
    }

    /// The end of the message of `violation`, if a restart may be its cause.
    pub(crate) fn restart_hint(&self, violation: &Violation) -> Option<String> {
        let mut servers = violation.servers.iter().chain(&self.unsaved);
        if let Some(server) = servers.find(|server| self.unsaved.contains(server)) {
            return Some(format!("; {}{LOOK_AT}{SAVING}", never_saved(*server)));
        }
        let server = self.restarted_within(violation)?;
        let other = match violation.property {
            AcknowledgedEntriesStay => "where it removes entries",
            ElectionRestriction | LeaderCompleteness => "how the RequestVote handler compares logs",
            OneVoteATerm => "where it grants and clears its vote",
            TermsNeverGoBack => "where it sets its term",
            property => property.kept_by(),
        };
        Some(format!(
            "{LOOK_AT}what server {server} saved and restored, since it restarted in between; \
             then {other}"
        ))
    }

    /// The server that has restarted between the two events of `violation`, if one has.
    fn restarted_within(&self, violation: &Violation) -> Option<ServerId> {
        // A faulty message may name a server that does not exist.
        let mut servers = violation.servers.iter().copied().filter(|id| *id < self.servers.len());
        let first = servers.clone().next()?;
        let was_in = |server: ServerId, term: Term| {
            (1..=self.servers[server].terms_at_start.shown).contains(&term)
        };
        match violation.property {
            AcknowledgedEntriesStay
            | ElectionRestriction
            | LeaderCompleteness
            | StateMachineSafety => {
                let seen = &self.servers[first];
                let index = violation.index?;
                let had_acknowledged = seen.held.life < seen.life && seen.held.end.index >= index;
                let mut accepted = self.promises.range((index, 0)..=(index, Term::MAX));
                let had_accepted = violation.property != StateMachineSafety
                    && accepted
                        .any(|((_, term), (leader, _))| *leader == first && was_in(first, *term));
                (had_acknowledged || had_accepted).then_some(first)
            }
            OneVoteATerm | TermsNeverGoBack | StaleTermsAreRefused => {
                was_in(first, *violation.terms.iter().max()?).then_some(first)
            }
            // No server may stand in a term that it had reached before its restart.
            ElectionSafety | LeaderAppendOnly | LogMatching => servers.find(|&server| {
                violation.terms.iter().any(|&term| {
                    let life = self.candidates.get(&(term, server)).map(|stood| stood.life);
                    life == Some(self.servers[server].life) && was_in(server, term)
                })
            }),
            _ => None,
        }
    }
}

fn never_saved(server: ServerId) -> String {
    format!("server {server} had saved nothing at all when it restarted")
}
