//! The terms that servers show (§5.1).
//!
//! A server that forgets a term is unsafe only if the term *binds* it: it has voted for another
//! server in that term, has led it, or has acknowledged an entry of it. Others count on that. A
//! term that it has only heard of, or has stood in without winning, binds it to nothing.

use raft_trace::Property::TermsNeverGoBack;

use super::Checkers;
use super::violation::{SafetyResult, Violation};
use crate::{ServerId, Term, range};

/// The terms that a server has reached.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Terms {
    /// The highest that it has shown.
    pub(crate) shown: Term,
    /// The highest that binds it.
    pub(crate) bound: Term,
}

impl Terms {
    pub(crate) fn show(&mut self, term: Term) {
        self.shown = self.shown.max(term);
    }

    pub(crate) fn bind(&mut self, term: Term) {
        self.show(term);
        self.bound = self.bound.max(term);
    }
}

impl Checkers {
    /// `server` has said that it is in `term`, when asked at a moment at which it had shown `asked`
    /// or a later one already. Within a life its answer may lag behind its state.
    pub(crate) fn says_term(&mut self, server: ServerId, asked: Term, term: Term) -> SafetyResult {
        let is_unsafe = term < self.servers[server].terms_at_start.bound;
        self.shows_term(server, asked, term)?.map_or(Ok(()), |it| self.finds(it, is_unsafe))
    }

    /// The same for the term in a reply, which only tells the caller to step down. Some leave it 0.
    pub(crate) fn replies_in(&mut self, server: ServerId, asked: Term, term: Term) -> SafetyResult {
        if term != 0
            && let Some(earlier) = self.shows_term(server, asked, term)?
        {
            self.departs(earlier);
        }
        Ok(())
    }

    /// Takes in `term`, and describes it if it is earlier than `asked`.
    fn shows_term(
        &mut self,
        server: ServerId,
        asked: Term,
        term: Term,
    ) -> SafetyResult<Option<Violation>> {
        range::term(server, term)?;
        self.coverage.count(TermsNeverGoBack);
        let seen = &mut self.servers[server];
        seen.terms.show(term);
        if term >= asked {
            return Ok(None);
        }
        let before = seen.terms_at_start;
        let (was, restarted) = match before {
            Terms { bound, .. } if bound > term => (bound, ", before its last restart"),
            Terms { shown, .. } if shown >= asked => (asked, ", before its last restart"),
            _ => (asked, ""),
        };
        let message = format!(
            "server {server} says that it is in term {term}; it was already in term \
             {was}{restarted}"
        );
        Ok(Some(Violation::new(TermsNeverGoBack, message).servers([server]).terms([term, was])))
    }

    /// `server` acts in `term`, as candidate or leader. Within a life such a message may be late;
    /// over a restart nothing survives that could be.
    pub(crate) fn acts_in_term(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.coverage.count(TermsNeverGoBack);
        let seen = &mut self.servers[server];
        seen.terms.show(term);
        let Terms { shown, bound } = seen.terms_at_start;
        if term >= shown {
            return Ok(());
        }
        let before = if term < bound { bound } else { shown };
        let message = format!(
            "server {server} acts in term {term} after a restart; before the restart it was \
             already in term {before}"
        );
        let finding = Violation::new(TermsNeverGoBack, message).servers([server]);
        self.finds(finding.terms([term, before]), term < bound)
    }
}
