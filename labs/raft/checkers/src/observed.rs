//! What the checkers are told of a cluster, in the order in which it is seen.
//!
//! What is left of a life that has ended does not count, except where a function says so.

use std::time::Duration;

use protocol::cluster::Incarnation;

use crate::history::EventKind;
use crate::messages::Unread;
use crate::server::LastInspection;
use crate::traffic::{PendingRequest, Position, Reply, Request};
use crate::violation::SafetyResult;
use crate::{Checkers, Command, LogIndex, ServerId, Term, hashes, range};

impl Checkers {
    /// Sets the time of the run at which all that follows happens.
    pub fn set_time(&mut self, now: Duration) {
        self.history.now = now;
    }

    /// A life begins.
    pub fn starts(&mut self, life: Incarnation) {
        let seen = &mut self.servers[life.server];
        seen.life = life.number;
        seen.alive = true;
        seen.terms_at_start = seen.terms;
        seen.interrupted.append(&mut seen.handling);
        seen.interrupted.retain(|request| request.leader_term >= seen.terms.bound);
        seen.ballots.clear();
        seen.inside = None;
        (seen.unanswered, seen.timer_restart) = (None, None);
        seen.applied = Some((0, self.history.now));
        self.history.add(life.server, EventKind::Starts { life: life.number });
    }

    /// A life ends. This comes before its storage is copied.
    pub fn crashes(&mut self, life: Incarnation) {
        if self.lives(life) {
            self.servers[life.server].alive = false;
            self.history.add(life.server, EventKind::Crashes);
        }
    }

    /// Whether `life` has begun and not ended.
    pub fn lives(&self, life: Incarnation) -> bool {
        let seen = &self.servers[life.server];
        seen.alive && seen.life == life.number
    }

    /// Sets whether the life lets its test look inside.
    pub fn set_open(&mut self, life: Incarnation, is_open: bool) {
        if self.lives(life) {
            self.servers[life.server].inside = is_open.then(LastInspection::default);
        }
    }

    /// A request leaves; it may reach nobody.
    pub fn sent(&mut self, from: Incarnation, to: ServerId, request: &Request<'_>) -> SafetyResult {
        if !self.lives(from) {
            return Ok(());
        }
        range::request(from.server, request)?;
        match request {
            Request::Vote(args) => {
                self.votes_sent += 1;
                self.asks_for_votes(from, args)?;
                self.asks(from.server, to, args.term);
            }
            Request::Append(append) => {
                self.appends_sent += 1;
                self.leader_sends(from.server, append)?;
                self.tells(to, append);
            }
            Request::Install(install) => self.sends_snapshot(from.server, to, *install)?,
            Request::PreVote => self.pre_votes = true,
            Request::Other(_) => self.other_requests += 1,
        }
        Ok(())
    }

    /// Stops the checks that need `method`, of which a `part` ("reply to") cannot be read.
    pub fn unreadable(&mut self, method: &str, part: &str, why: &str) {
        self.coverage.unreadable(method, part, why);
    }

    /// A message of `method` with an `unread` part comes to `to`.
    pub fn unread_comes(&mut self, from: ServerId, to: ServerId, method: &str, unread: &Unread) {
        if from == to || *unread == Unread::Nothing {
            return;
        }
        if let Unread::Opaque(hash) = *unread {
            self.coverage.opaque(method);
            self.opaque_comes(from, to, hash ^ hashes::text_hash(method));
        }
        self.learns_from(from, to);
    }

    /// The handler of an opaque request has ended; it may have taken effect only now.
    pub fn opaque_request_ends(&mut self, server: ServerId) {
        self.may_be_cut(server);
    }

    /// A handler is about to run. Returns the ticket for [`handled`](Self::handled).
    pub fn begins(&mut self, at: Incarnation, request: &Request<'_>) -> u64 {
        let method = match request {
            Request::Vote(_) => Some("RequestVote"),
            Request::Append(_) => Some("AppendEntries"),
            Request::Install(_) => Some("InstallSnapshot"),
            Request::PreVote | Request::Other(_) => None,
        };
        if let Some(method) = method.filter(|_| self.lives(at)) {
            self.servers[at.server].unanswered.get_or_insert((method, self.history.now));
        }
        match request {
            // Its sender is blamed for it, unless that life has ended.
            _ if range::request(at.server, request).is_err() => 0,
            // Between the end of a life and the copy of its storage, what comes may still get into
            // it.
            Request::Append(append) if self.servers[at.server].life == at.number => {
                self.append_comes(at.server, append)
            }
            Request::Install(install) if self.servers[at.server].life == at.number => {
                self.snapshot_comes(at.server, *install)
            }
            Request::Vote(_) if self.lives(at) => {
                let ticket = self.ticket();
                let seen = &mut self.servers[at.server];
                seen.ballots.insert(ticket, seen.terms);
                ticket
            }
            _ => 0,
        }
    }

    /// The number of a handler that is about to run; never 0.
    pub(crate) fn ticket(&mut self) -> u64 {
        self.next_ticket += 1;
        self.next_ticket
    }

    /// A handler has ended, and nobody has seen its answer yet.
    pub fn handled(
        &mut self,
        at: Incarnation,
        ticket: u64,
        request: &Request<'_>,
        reply: &Reply,
    ) -> SafetyResult {
        if self.lives(at) {
            self.servers[at.server].unanswered = None;
        }
        match (request, reply) {
            _ if !self.lives(at) || range::request(at.server, request).is_err() => Ok(()),
            (Request::Vote(args), _) => {
                let before = self.servers[at.server].ballots.remove(&ticket).unwrap_or_default();
                let Reply::Vote(reply) = reply else { return Ok(()) };
                self.ballot(at, before, args, reply)
            }
            (Request::Append(append), Reply::Append(reply)) => {
                self.append_ends(at.server, ticket, append, reply)?;
                self.append_follows_snapshot(at.server, append, reply);
                Ok(())
            }
            (Request::Install(install), Reply::Append(reply)) => {
                self.snapshot_ends(at.server, ticket, *install, reply)
            }
            (Request::Append(_) | Request::Install(_), _) => {
                self.servers[at.server].handling.retain(|handling| handling.ticket != ticket);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// The `reply` of the server `from` is about to be given to the life that `asked` for it.
    pub fn returned(
        &mut self,
        to: Incarnation,
        from: ServerId,
        asked: &PendingRequest,
        reply: &Reply,
    ) {
        match (asked, reply) {
            (&PendingRequest::Vote(term), Reply::Vote(reply))
                if reply.vote_granted && self.lives(to) =>
            {
                self.vote_comes(to, from, term);
            }
            (
                &(PendingRequest::Append(term, last) | PendingRequest::Install(term, last)),
                Reply::Append(reply),
            ) => {
                let known = self.servers[to.server].later_term.map_or(0, |(known, ..)| known);
                if reply.term > term.max(known) && self.lives(to) {
                    self.servers[to.server].later_term = Some((reply.term, from, self.history.now));
                }
                // Until its storage is copied, a life that has ended may still commit and take a
                // snapshot.
                if reply.success && self.servers[to.server].life == to.number {
                    // Some believe what the reply says of the log behind the entries.
                    let index = last.index.max(reply.next_index.saturating_sub(1));
                    self.acknowledgement_comes(to, from, term, index);
                }
            }
            _ => {}
        }
    }

    /// The highest term that `server` has shown. Read before a call into the server, it is the
    /// `asked` of [`state`](Self::state) and [`accepted`](Self::accepted).
    pub fn term_of(&self, server: ServerId) -> Term {
        self.servers[server].terms.shown
    }

    /// The life has said its term and whether it leads it.
    pub fn state(
        &mut self,
        life: Incarnation,
        asked: Term,
        term: Term,
        leads: bool,
    ) -> SafetyResult {
        if !self.lives(life) {
            return Ok(());
        }
        self.says_term(life.server, asked, term)?;
        let now = self.history.now;
        if let Some(leader) = self.as_latest_leader(life.server) {
            leader.denies_since = if leads { None } else { leader.denies_since.or(Some(now)) };
        }
        if leads { self.says_it_leads(life.server, term) } else { Ok(()) }
    }

    /// Says that the commands which servers are given are not seen, as under a service that calls
    /// Raft itself. A leader may then have any number of entries that it has not sent yet.
    pub fn submissions_are_unseen(&mut self) {
        self.sees_submissions = false;
    }

    /// A client is about to give `server` the command with this hash.
    pub fn submission_begins(&mut self, server: ServerId, command: u64) {
        self.submitted.insert(command);
        self.servers[server].starting += 1;
        let now = self.history.now;
        if let Some(leader) = self.as_latest_leader(server) {
            leader.declined.get_or_insert((0, now)).0 += 1;
        }
    }

    /// The call that gave `server` a command has returned.
    pub fn submission_ends(&mut self, server: ServerId) {
        self.servers[server].starting -= 1;
    }

    /// The life has accepted, as leader, the command with this hash for `place`.
    pub fn accepted(
        &mut self,
        life: Incarnation,
        asked: Term,
        place: Position,
        command: u64,
    ) -> SafetyResult {
        if !self.lives(life) {
            return Ok(());
        }
        self.says_term(life.server, asked, place.term)?;
        range::index(life.server, place.index)?;
        self.leader_accepts(life.server, place, command)
    }

    /// The life has applied `command`, and an [`AppliedLog`](crate::AppliedLog) has taken it.
    pub fn applied(
        &mut self,
        life: Incarnation,
        index: LogIndex,
        command: Command<'_>,
    ) -> SafetyResult {
        self.has_applied_up_to(life, Some(index));
        if self.lives(life) { self.applies(life.server, index, command) } else { Ok(()) }
    }

    /// Notes how far the state machine of `life` is, without any check; `None` if that is not
    /// known. A server that is not known to be behind is not named in a [`Stall`](crate::Stall).
    pub fn has_applied_up_to(&mut self, life: Incarnation, index: Option<LogIndex>) {
        if self.lives(life) {
            self.servers[life.server].refused_in_snapshot = 0;
            self.servers[life.server].applied = index.map(|index| (index, self.history.now));
        }
    }

    /// `server` has applied `index`, and must not have.
    pub fn applied_wrongly(&mut self, server: ServerId, index: LogIndex) {
        self.history.add(server, EventKind::Applies { index });
    }

    /// A state machine skips to a snapshot at `index`.
    pub fn restored(&mut self, life: Incarnation, index: LogIndex) -> SafetyResult {
        self.has_applied_up_to(life, Some(index));
        if self.lives(life) { self.restores(life.server, index) } else { Ok(()) }
    }
}
