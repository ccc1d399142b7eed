//! The methods that pass the events of a cluster to the checkers, in the order in which the events
//! are observed.
//!
//! Most events of an incarnation that has crashed are ignored. The exceptions have a comment in
//! their method.

use std::fmt::Display;

use std::time::Duration;

use protocol::cluster::Incarnation;

use crate::history::EventKind;
use crate::messages::Unread;
use crate::server::InspectionCounters;
use crate::traffic::{PendingRequest, Position, Reply, Request};
use crate::violation::SafetyResult;
use crate::{Checkers, Command, LogIndex, ServerId, Term, hashes, range};

impl Checkers {
    /// Sets the current time of the run. All following events get this timestamp.
    pub fn set_time(&mut self, now: Duration) {
        self.history.now = now;
    }

    /// Records that an incarnation of a server starts.
    pub fn starts(&mut self, incarnation: Incarnation) {
        let state = &mut self.servers[incarnation.server];
        state.incarnation = incarnation.number;
        state.is_alive = true;
        state.terms_at_start = state.terms;
        state.started_at = self.history.now;
        state.interrupted_appends.append(&mut state.active_appends);
        state.interrupted_appends.retain(|request| request.leader_term >= state.terms.binding);
        state.active_vote_requests.clear();
        state.inspection = None;
        state.restored_index = None;
        (state.unanswered_request, state.timer_restart) = (None, None);
        state.last_applied = Some((0, self.history.now));
        self.history.add(incarnation.server, EventKind::Starts { incarnation: incarnation.number });
    }

    /// Records that an incarnation of a server crashes. Call this before the server's storage is
    /// copied for the next incarnation.
    pub fn crashes(&mut self, incarnation: Incarnation) {
        if self.lives(incarnation) {
            self.servers[incarnation.server].is_alive = false;
            self.history.add(incarnation.server, EventKind::Crashes);
        }
    }

    /// Returns whether `incarnation` has started and has not crashed.
    pub fn lives(&self, incarnation: Incarnation) -> bool {
        let state = &self.servers[incarnation.server];
        state.is_alive && state.incarnation == incarnation.number
    }

    /// Sets whether `incarnation` exposes its internal state to the test.
    pub fn set_open(&mut self, incarnation: Incarnation, is_open: bool) {
        if self.lives(incarnation) {
            self.servers[incarnation.server].inspection = is_open.then(InspectionCounters::default);
        }
    }

    /// Checks a request that `from` sends to `to`. The request may never be delivered.
    pub fn sent(&mut self, from: Incarnation, to: ServerId, request: &Request<'_>) -> SafetyResult {
        if !self.lives(from) {
            return Ok(());
        }
        range::check_request(from.server, request)?;
        self.vote_requests_sent += u64::from(matches!(request, Request::Vote(_)));
        self.append_requests_sent += u64::from(matches!(request, Request::Append(_)));
        if self.is_forwarded(from.server, request) {
            return self.check_forwarded_request(from.server, to, request);
        }
        match request {
            Request::Vote(args) => {
                self.check_vote_request(from, args)?;
                self.record_asked_voter(from.server, to, args.term);
            }
            Request::Append(append) => {
                self.check_sent_append(from.server, append)?;
                self.record_sent_append(to, append);
            }
            Request::Install(install) => {
                self.check_leader_term(from.server, install.term, "InstallSnapshot")?;
                self.check_sent_snapshot(from.server, to, *install)?;
            }
            Request::PreVote => self.has_seen_pre_vote = true,
            Request::Other(_) => self.other_requests += 1,
        }
        Ok(())
    }

    /// Disables the checks that depend on `method`, because one of its messages cannot be parsed.
    /// `message` specifies which message, such as "reply to Raft.RequestVote".
    #[cold]
    pub fn unreadable(&mut self, method: &str, message: &str, reason: impl Display) {
        self.coverage.record_unreadable(method, message, &reason.to_string());
    }

    /// Records that `to` receives a message of `method` from `from`. `unread` is the part of the
    /// message that could not be parsed.
    pub fn unread_comes(&mut self, from: ServerId, to: ServerId, method: &str, unread: &Unread) {
        if from == to || *unread == Unread::Nothing {
            return;
        }
        if let Unread::Opaque(hash) = *unread {
            self.coverage.record_opaque_method(method);
            self.record_opaque_message(from, to, hash ^ hashes::text_hash(method));
        }
        self.propagate_knowledge(from, to);
    }

    /// Records that `server` has finished handling an opaque (unparsed) request. The request may
    /// have taken effect as late as this moment.
    pub fn opaque_request_ends(&mut self, server: ServerId) {
        self.allow_opaque_truncation(server);
    }

    /// Records that `receiver` is about to handle `request`. Returns the ticket (the ID of this
    /// handler call) to pass to [`handled`](Self::handled). The result is 0 for a request that is
    /// not tracked.
    pub fn begins(&mut self, receiver: Incarnation, request: &Request<'_>) -> u64 {
        let received_term = &mut self.servers[receiver.server].received_term;
        *received_term = request.term().unwrap_or(0).max(*received_term);
        let method = match request {
            Request::Vote(_) => Some("RequestVote"),
            Request::Append(_) => Some("AppendEntries"),
            Request::Install(_) => Some("InstallSnapshot"),
            Request::PreVote | Request::Other(_) => None,
        };
        if let Some(method) = method.filter(|_| self.lives(receiver)) {
            self.servers[receiver.server]
                .unanswered_request
                .get_or_insert((method, self.history.now));
        }
        match request {
            // Ignore a request with an out-of-range term or index here. `sent` reports it as the
            // sender's fault, unless the sender has crashed.
            _ if range::check_request(receiver.server, request).is_err() => 0,
            // Track these requests even if the receiver has crashed. The receiver may still persist
            // a request until its storage is copied for the next incarnation.
            Request::Append(append)
                if self.servers[receiver.server].incarnation == receiver.number =>
            {
                self.begin_append(receiver.server, append)
            }
            Request::Install(install)
                if self.servers[receiver.server].incarnation == receiver.number =>
            {
                self.begin_install(receiver.server, *install)
            }
            Request::Vote(_) if self.lives(receiver) => {
                let ticket = self.next_ticket();
                let state = &mut self.servers[receiver.server];
                state.active_vote_requests.insert(ticket, state.terms);
                ticket
            }
            _ => 0,
        }
    }

    /// Returns a new ticket, which is the ID of one call of an RPC handler. A ticket is never 0.
    pub(crate) fn next_ticket(&mut self) -> u64 {
        self.last_ticket += 1;
        self.last_ticket
    }

    /// Checks the `reply` of a handler that has finished. Call this before the sender of the
    /// request receives the reply.
    pub fn handled(
        &mut self,
        receiver: Incarnation,
        ticket: u64,
        request: &Request<'_>,
        reply: &Reply,
    ) -> SafetyResult {
        if self.lives(receiver) {
            self.servers[receiver.server].unanswered_request = None;
            self.count_refusal(receiver.server, request, reply);
        }
        match (request, reply) {
            _ if !self.lives(receiver)
                || range::check_request(receiver.server, request).is_err() =>
            {
                Ok(())
            }
            (Request::Vote(args), _) => {
                let terms_before = self.servers[receiver.server]
                    .active_vote_requests
                    .remove(&ticket)
                    .unwrap_or_default();
                let Reply::Vote(reply) = reply else { return Ok(()) };
                self.check_vote_reply(receiver, terms_before, args, reply)
            }
            (Request::Append(append), Reply::Append(reply)) => {
                self.end_append(receiver.server, ticket, append, reply)?;
                self.update_transfer(receiver.server, append, reply);
                Ok(())
            }
            (Request::Install(install), Reply::Append(reply)) => {
                self.end_install(receiver.server, ticket, *install, reply)
            }
            (Request::Append(_) | Request::Install(_), _) => {
                self.servers[receiver.server].active_appends.retain(|call| call.ticket != ticket);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Records that `to` is about to receive `reply`. The server `from` sent this reply in response
    /// to `request`.
    pub fn returned(
        &mut self,
        to: Incarnation,
        from: ServerId,
        request: &PendingRequest,
        reply: &Reply,
    ) {
        match (request, reply) {
            (&PendingRequest::Vote(term), Reply::Vote(reply))
                if reply.vote_granted && self.lives(to) =>
            {
                self.record_vote_received(self.vote_recipient(to.server, from, term), from, term);
            }
            (
                &(PendingRequest::Append(term, last) | PendingRequest::Install(term, last)),
                Reply::Append(reply),
            ) => {
                let known_term = self.servers[to.server]
                    .later_term_reply
                    .map_or(0, |(known_term, ..)| known_term);
                // If `to` is not the leader, it has forwarded the request, and may pass the reply
                // on to the leader.
                let leader = self.leaders.get(&term).map_or(to.server, |leader| leader.server);
                if reply.term > term.max(known_term) && leader == to.server && self.lives(to) {
                    self.servers[to.server].later_term_reply =
                        Some((reply.term, from, self.history.now));
                }
                // Count the acknowledgement even if the leader has crashed. The crashed incarnation
                // may still commit entries and take a snapshot, until its storage is copied for the
                // next incarnation.
                if reply.success && self.servers[to.server].incarnation == to.number {
                    // Some leaders trust the reply's `next_index` even if it is beyond the entries
                    // that they sent.
                    let index = last.index.max(reply.next_index.saturating_sub(1));
                    self.record_ack_received(leader, from, term, index);
                }
            }
            _ => {}
        }
    }

    /// Returns the highest term that was observed for `server`.
    ///
    /// Call this before calling into the server, and pass the result as `term_before` to
    /// [`state`](Self::state) or [`accepted`](Self::accepted).
    pub fn term_of(&self, server: ServerId) -> Term {
        self.servers[server].terms.highest
    }

    /// Checks the `term` and the role that `incarnation` has reported to the test. `term_before` is
    /// the result of [`term_of`](Self::term_of) from before the test asked the server.
    pub fn state(
        &mut self,
        incarnation: Incarnation,
        term_before: Term,
        term: Term,
        is_leader: bool,
    ) -> SafetyResult {
        if !self.lives(incarnation) {
            return Ok(());
        }
        self.check_reported_term(incarnation.server, term_before, term)?;
        let now = self.history.now;
        if let Some(leader) = self.latest_leader_mut(incarnation.server) {
            leader.denies_leading_since =
                if is_leader { None } else { leader.denies_leading_since.or(Some(now)) };
        }
        if is_leader { self.check_reported_leader(incarnation.server, term) } else { Ok(()) }
    }

    /// Declares that the commands submitted to servers are not observed, for example because a
    /// service calls Raft directly. A leader may then have any number of entries that it has not
    /// sent yet.
    pub fn submissions_are_unseen(&mut self) {
        self.sees_submissions = false;
    }

    /// Records that a client is about to submit the command with this hash to `server`.
    pub fn submission_begins(&mut self, server: ServerId, command: u64) {
        self.submitted_commands.insert(command);
        self.servers[server].pending_starts += 1;
        let now = self.history.now;
        if let Some(leader) = self.latest_leader_mut(server) {
            leader.declined_commands.get_or_insert((0, now)).0 += 1;
        }
    }

    /// Records that the call which submitted a command to `server` has returned.
    pub fn submission_ends(&mut self, server: ServerId) {
        self.servers[server].pending_starts -= 1;
    }

    /// Checks a leader that has accepted a command. `command` is the command's hash, and `position`
    /// is the log position that the leader returned. `term_before` is the result of
    /// [`term_of`](Self::term_of) from before the command was submitted.
    pub fn accepted(
        &mut self,
        incarnation: Incarnation,
        term_before: Term,
        position: Position,
        command: u64,
    ) -> SafetyResult {
        // Count the command even after a crash, because the server may have persisted the entry.
        self.command_counts.record_acceptance(command);
        if !self.lives(incarnation) {
            return Ok(());
        }
        self.check_reported_term(incarnation.server, term_before, position.term)?;
        range::check_index(incarnation.server, position.index)?;
        self.check_accepted_command(incarnation.server, position, command)
    }

    /// Checks that `incarnation` is allowed to apply `command` at `index`. Call this after an
    /// [`AppliedLog`](crate::AppliedLog) has recorded the command.
    pub fn applied(
        &mut self,
        incarnation: Incarnation,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        self.has_applied_up_to(incarnation, Some(index));
        if self.lives(incarnation) {
            self.check_apply(incarnation.server, index, command)
        } else {
            Ok(())
        }
    }

    /// Records the last index that `incarnation` has applied, without any check. Pass `None` if the
    /// index is unknown. A [`Stall`](crate::Stall) does not mention a server whose index is
    /// unknown.
    pub fn has_applied_up_to(&mut self, incarnation: Incarnation, index: Option<LogIndex>) {
        if self.lives(incarnation) {
            let state = &mut self.servers[incarnation.server];
            state.refusals_in_snapshot = 0;
            state.last_applied = index.map(|index| (index, self.history.now));
            state.max_applied = state.max_applied.max(index.unwrap_or(0));
        }
    }

    /// Adds to the event history that `server` has applied `index`. Call this if applying that
    /// index was a violation.
    pub fn applied_wrongly(&mut self, server: ServerId, index: LogIndex) {
        self.history.add(server, EventKind::Applies { index });
    }

    /// Like [`applied_wrongly`](Self::applied_wrongly), for a snapshot that ends at `index`.
    pub fn restored_wrongly(&mut self, server: ServerId, index: LogIndex) {
        self.history.add(server, EventKind::RestoresSnapshot { index });
    }

    /// Checks that `incarnation` is allowed to restore a snapshot that ends at `index`.
    pub fn restored(&mut self, incarnation: Incarnation, index: LogIndex) -> SafetyResult {
        self.has_applied_up_to(incarnation, Some(index));
        if self.lives(incarnation) { self.check_restore(incarnation.server, index) } else { Ok(()) }
    }
}
