//! Recognizes requests that a server forwards for another server.
//!
//! A server that forwards a request makes no claim of its own. The request is a claim of its
//! *author*, which is the candidate or leader that the request specifies. A request counts as
//! forwarded only if the run confirms two facts:
//!
//! - The author is a candidate of the request's term, or has won that term's election.
//! - The sender may have received the content of the request, possibly in an opaque message.
//!
//! Any other request is a claim of its sender, whichever ID it contains. A forwarded request is
//! checked against the author's log and commit index, so a harmful change is still a violation.

use crate::traffic::{Position, Request};
use crate::violation::{SafetyResult, Violation};
use crate::{Checkers, LogIndex, ServerId, Term};

impl Checkers {
    /// Returns whether `sender` only forwards `request` for another server.
    pub fn is_forwarded(&self, sender: ServerId, request: &Request<'_>) -> bool {
        match request {
            _ if self.has_unreliable_ids => false,
            Request::Vote(args) if args.candidate_id != sender => {
                let last = Position { index: args.last_log_index, term: args.last_log_term };
                let candidacy = self.candidates.get(&(args.term, args.candidate_id));
                candidacy.is_some_and(|candidacy| candidacy.log_end == last)
                    && self.may_have_received(sender, args.term, None, 0)
            }
            Request::Append(append) if append.leader != sender => {
                let last_entry = append.entries.last().map(|_| append.last());
                self.confirms_leader(sender, append.leader, append.term)
                    && self.may_have_received(sender, append.term, last_entry, append.commit)
            }
            Request::Install(install) if install.leader != sender => {
                self.confirms_leader(sender, install.leader, install.term)
                    && self.may_have_received(sender, install.term, None, install.last.index)
            }
            _ => false,
        }
    }

    /// Returns whether the run confirms that `author`, and not `sender`, has won the election for
    /// `term`.
    fn confirms_leader(&self, sender: ServerId, author: ServerId, term: Term) -> bool {
        if let Some(leader) = self.leaders.get(&term) {
            return leader.server == author;
        }
        // The winner has sent only opaque messages so far. Its votes may have been opaque too.
        let was_candidate = |server| self.candidates.contains_key(&(term, server));
        term <= self.servers[sender].opaque_input.term
            && was_candidate(author)
            && (!was_candidate(sender) || self.voters(author, term).len() >= self.majority())
    }

    /// Returns whether `server` may have received a request of `term` that ends with `last_entry`
    /// and has the commit index `commit`.
    fn may_have_received(
        &self,
        server: ServerId,
        term: Term,
        last_entry: Option<Position>,
        commit: LogIndex,
    ) -> bool {
        let state = &self.servers[server];
        let has_parsed_source = term <= state.received_term
            && commit <= state.known_commit
            && last_entry.is_none_or(|entry| state.possible_entries.may_contain(entry));
        has_parsed_source || term <= state.opaque_input.term
    }

    /// Checks a `request` that `sender` forwards to `to`, as a claim of the request's author.
    ///
    /// The term is not compared with the author's earlier terms, because the author may have
    /// restarted since it created the request.
    #[cold]
    pub(crate) fn check_forwarded_request(
        &mut self,
        sender: ServerId,
        to: ServerId,
        request: &Request<'_>,
    ) -> SafetyResult {
        let (author, result) = match request {
            Request::Vote(args) => {
                self.record_asked_voter(args.candidate_id, to, args.term);
                self.servers[sender].forwarded_candidates.insert((args.term, args.candidate_id));
                return Ok(());
            }
            Request::Append(append) => {
                self.record_leader(append.leader, append.term)?;
                let result = self.check_leader_claims(append.leader, append);
                self.record_sent_append(to, append);
                (append.leader, result)
            }
            Request::Install(install) => {
                self.record_leader(install.leader, install.term)?;
                (install.leader, self.check_sent_snapshot(install.leader, to, *install))
            }
            Request::PreVote | Request::Other(_) => return Ok(()),
        };
        result.map_err(|mut violation| {
            violation.servers.push(sender);
            let message = format!(
                "server {sender} forwarded a request in the name of server {author}, and may have \
                 changed it. According to that request, {}",
                violation.message
            );
            Violation { message, ..violation }
        })
    }

    /// Returns the candidate that gets the vote of `voter` in `term`, when the reply reaches
    /// `caller`. If `caller` has forwarded the request, it may pass the reply on to the candidate.
    pub(crate) fn vote_recipient(&self, caller: ServerId, voter: ServerId, term: Term) -> ServerId {
        let forwarded = &self.servers[caller].forwarded_candidates;
        let candidate = self.vote_in(voter, term);
        candidate.filter(|candidate| forwarded.contains(&(term, *candidate))).unwrap_or(caller)
    }

    /// Call this if `server` leads `term` without enough votes. Returns whether the vote requests
    /// that the server seemed to forward may have been its own requests with a wrong candidate ID.
    /// If so, the checks of votes are disabled.
    pub(crate) fn wrong_id_explains_votes(&mut self, server: ServerId, term: Term) -> bool {
        let forwarded = &self.servers[server].forwarded_candidates;
        let is_explained = forwarded.range((term, 0)..=(term, ServerId::MAX)).next().is_some()
            && self.candidates.keys().all(|(_, candidate)| *candidate != server);
        if is_explained {
            self.has_wrong_candidate_id = true;
            self.coverage.record_wrong_candidate_id();
        }
        is_explained
    }
}
