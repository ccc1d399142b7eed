//! The terms that servers show (§5.1).

use crate::{ServerId, Term, range};
use raft_trace::Property::TermsNeverGoBack;

use super::Checkers;
use super::violation::{SafetyResult, Violation};

impl Checkers {
    /// `server` has said that it is in `term`, when asked at a moment at which it had shown `asked`
    /// or a later one already.
    pub(crate) fn says_term(&mut self, server: ServerId, asked: Term, term: Term) -> SafetyResult {
        range::term(server, term)?;
        self.coverage.count(TermsNeverGoBack);
        let seen = &mut self.servers[server];
        seen.shows(term);
        if term >= asked {
            return Ok(());
        }
        let restarted = if seen.term_at_start > term { ", before its last restart" } else { "" };
        let message = format!(
            "server {server} says that it is in term {term}; it was already in term \
             {asked}{restarted}"
        );
        Err(Violation::new(TermsNeverGoBack, message).servers([server]).terms([term, asked]))
    }

    /// `server` acts in `term`, as candidate or leader. Within a life such a message may be late;
    /// over a restart nothing survives that could be.
    pub(crate) fn acts_in_term(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.coverage.count(TermsNeverGoBack);
        let seen = &mut self.servers[server];
        seen.shows(term);
        let before = seen.term_at_start;
        if term >= before {
            return Ok(());
        }
        let message = format!(
            "server {server} acts in term {term} after a restart; before the restart it was \
             already in term {before}"
        );
        Err(Violation::new(TermsNeverGoBack, message).servers([server]).terms([term, before]))
    }
}
