//! Checks that the term of a server never decreases (§5.1).
//!
//! Forgetting a term is unsafe only if the term is *binding* for the server. A term is binding if
//! the server has voted for another server in it, has been its leader, or has acknowledged an entry
//! of it. Other servers rely on these actions. A term is not binding if the server has only learned
//! of it, or was a candidate in it without winning.

use raft_trace::Property::TermsNeverGoBack;

use super::Checkers;
use super::violation::{SafetyResult, Violation};
use crate::{ServerId, Term, range};

/// The highest observed term and the highest binding term of a server. A term is binding if other
/// servers rely on what the server did in it, such as a vote. The server must not forget a binding
/// term.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Terms {
    /// The highest term that was observed for the server.
    pub(crate) highest: Term,
    /// The highest term that the server must not forget. The server voted for another server in
    /// this term, was its leader, or acknowledged an entry from it.
    pub(crate) binding: Term,
}

impl Terms {
    pub(crate) fn observe(&mut self, term: Term) {
        self.highest = self.highest.max(term);
    }

    pub(crate) fn bind(&mut self, term: Term) {
        self.observe(term);
        self.binding = self.binding.max(term);
    }
}

impl Checkers {
    /// Checks the `term` that `server` has reported to the test. `term_before` is the highest term
    /// that was observed for the server before the call.
    ///
    /// A lower term is a violation only if the server has forgotten a binding term in a restart.
    /// Within one incarnation, the reported term may lag behind the real state.
    pub(crate) fn check_reported_term(
        &mut self,
        server: ServerId,
        term_before: Term,
        term: Term,
    ) -> SafetyResult {
        let is_unsafe = term < self.servers[server].terms_at_start.binding;
        self.record_term(server, term_before, term)?
            .map_or(Ok(()), |finding| self.fail_or_warn(finding, is_unsafe))
    }

    /// Checks the `term` in a reply of `server`. A term lower than `term_before` causes only a
    /// warning, because the term in a reply only tells the caller to step down. Term 0 is ignored,
    /// because some implementations never set the field.
    pub(crate) fn check_reply_term(
        &mut self,
        server: ServerId,
        term_before: Term,
        term: Term,
    ) -> SafetyResult {
        if term != 0
            && let Some(finding) = self.record_term(server, term_before, term)?
        {
            self.record_departure(finding);
        }
        Ok(())
    }

    /// Records that `server` is in `term`. Returns a description of the problem if `term` is lower
    /// than `term_before`, and leaves it to the caller whether that is a violation or a warning.
    fn record_term(
        &mut self,
        server: ServerId,
        term_before: Term,
        term: Term,
    ) -> SafetyResult<Option<Violation>> {
        range::check_term(server, term)?;
        self.coverage.count_check(TermsNeverGoBack);
        let state = &mut self.servers[server];
        state.terms.observe(term);
        if term >= term_before {
            return Ok(None);
        }
        let terms_at_start = state.terms_at_start;
        let (old_term, restarted) = match terms_at_start {
            Terms { binding, .. } if binding > term => (binding, " before its last restart"),
            Terms { highest, .. } if highest >= term_before => {
                (term_before, " before its last restart")
            }
            _ => (term_before, ""),
        };
        let message = format!(
            "server {server} reported term {term}, but it had already reached term \
             {old_term}{restarted}"
        );
        Ok(Some(
            Violation::new(TermsNeverGoBack, message).servers([server]).terms([term, old_term]),
        ))
    }

    /// Checks the `term` of a request that `server` sends as candidate or leader.
    ///
    /// The term is compared only with the terms from before the last restart. Within one
    /// incarnation a request may be sent late, but no pending request survives a restart.
    pub(crate) fn check_request_term(&mut self, server: ServerId, term: Term) -> SafetyResult {
        self.coverage.count_check(TermsNeverGoBack);
        let state = &mut self.servers[server];
        state.terms.observe(term);
        let Terms { highest, binding } = state.terms_at_start;
        if term >= highest {
            return Ok(());
        }
        let old_term = if term < binding { binding } else { highest };
        let message = format!(
            "server {server} sent a request with term {term} after a restart, but it had already \
             reached term {old_term} before the restart"
        );
        let finding = Violation::new(TermsNeverGoBack, message).servers([server]);
        self.fail_or_warn(finding.terms([term, old_term]), term < binding)
    }
}
