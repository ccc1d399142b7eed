//! Everything that can be seen of a cluster, told to those who watch the whole run.
//!
//! Observers run on the thread on which something happens, and never wait: they are no point of
//! choice. What they find wrong ends the test at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use labapi::Persister;
use labkit::PropertyCheck;
use labkit::bookkeeping::Lock;
use labkit::cluster::{Incarnation, Sent};
use labrt::sync::Slot;
use raft_api::{Command, INSTALL_SNAPSHOT, LogIndex, ServerId, Started, Term};
use raft_checkers::{PendingRequest, Position, Unread, Violation, opaque};
use scenario::Trigger;

use super::demands::Watcher;
use super::hashes::command_hash;
use super::held_ballots::Ballot;
use super::safety::{Inspector, Safety};
use super::situations::Situations;
use super::traffic::{Reply, Request, encoded};

/// The most InstallSnapshot requests that are kept for a test to repeat.
const KEPT: usize = 32;

/// Those who watch.
#[derive(Debug)]
pub(super) struct Observers {
    /// Also knows why there is no leader, and what keeps a command from being applied.
    pub(super) safety: Arc<Safety>,
    /// Whether they see the traffic, too.
    tapped: bool,
    /// Whether they write the messages into the trace; under another lab, its cluster does.
    pub(super) writes_remarks: bool,
    demands: Option<Watcher>,
    /// Where somebody looks for new ones.
    situations: Option<Situations>,
    /// The senders of requests that are under way and have unread parts, by call.
    senders: Lock<BTreeMap<u32, ServerId>>,
    /// InstallSnapshot requests that have left.
    pub(super) snapshots: Lock<Vec<Sent>>,
    /// The latest ballot of each candidate.
    pub(super) ballots: Lock<BTreeMap<ServerId, Ballot>>,
}

impl Observers {
    /// `demands` and `situations` need the traffic.
    pub(super) fn new(
        safety: Arc<Safety>,
        tapped: bool,
        demands: Option<Watcher>,
        situations: Option<Situations>,
    ) -> Self {
        Self {
            safety,
            tapped,
            writes_remarks: true,
            demands,
            situations,
            senders: Lock::default(),
            snapshots: Lock::default(),
            ballots: Lock::default(),
        }
    }

    /// Only the checkers, for the Raft under another lab.
    pub(super) fn under_another_lab(safety: Arc<Safety>, tapped: bool) -> Self {
        Self { writes_remarks: false, ..Self::new(safety, tapped, None, None) }
    }

    /// Whether a server has sent the request of `call`, which has an unread part.
    pub(super) fn is_of_a_server(&self, call: u32) -> bool {
        self.senders.lock().contains_key(&call)
    }

    /// Reads a request. Where nobody takes snapshots, InstallSnapshot is a submission's own method.
    pub(super) fn read<'a>(&self, method: &'a str, message: &[u8]) -> (Request<'a>, Unread) {
        if method == INSTALL_SNAPSHOT && !self.safety.compacts() {
            return (Request::Other(method), opaque(encoded(message)));
        }
        Request::read(method, encoded(message))
    }

    /// Keeps an InstallSnapshot that leaves.
    pub(super) fn keep(&self, sent: Sent) {
        let mut snapshots = self.snapshots.lock();
        if snapshots.len() < KEPT {
            snapshots.push(sent);
        }
    }

    /// Keeps a request for a vote in `term` that leaves.
    pub(super) fn keep_ballot(&self, term: Term, sent: Sent) {
        let mut ballots = self.ballots.lock();
        let fresh = || Ballot { term, requests: Vec::new() };
        let ballot = ballots.entry(sent.from.server).or_insert_with(fresh);
        if ballot.term != term {
            *ballot = fresh();
        }
        ballot.requests.retain(|earlier| earlier.to != sent.to);
        ballot.requests.push(sent);
    }

    /// Whether the traffic is wanted: by those who watch it, or to write it down.
    pub(super) fn tapped(&self) -> bool {
        self.tapped || labrt::trace::is_full()
    }

    /// How closely the run was watched so far.
    pub(super) fn watched(&self) -> Vec<PropertyCheck> {
        let mut watched = self.safety.watched();
        watched.extend(self.demands.iter().flat_map(Watcher::watched));
        watched
    }

    /// The situations that servers got into; none where nobody looks for new ones.
    pub(super) fn situations(&self) -> Vec<u32> {
        self.situations
            .as_ref()
            .map(|situations| situations.known.lock().seen())
            .unwrap_or_default()
    }

    /// A place for the next server that does this; none where nobody looks for situations.
    pub(super) fn next(&self, trigger: Trigger) -> Option<Slot<ServerId>> {
        self.situations.as_ref().map(|situations| situations.next(trigger))
    }

    /// A server was connected, or disconnected.
    pub(super) fn connects(&self, server: ServerId, connected: bool) {
        if let Some(demands) = &self.demands {
            demands.connects(server, connected);
        }
    }

    /// The network was made reliable, or unreliable.
    pub(super) fn reliable(&self, reliable: bool) {
        if let Some(demands) = &self.demands {
            demands.reliable(reliable);
        }
    }

    /// The network began, or ceased, to make replies late.
    pub(super) fn reordering(&self, reordering: bool) {
        if let Some(demands) = &self.demands {
            demands.reordering(reordering);
        }
    }

    /// The current thread is about to make a call into an instance, which must return at once.
    pub(super) fn calls(&self, server: ServerId, call: &'static str) {
        if let Some(demands) = &self.demands {
            demands.calls(server, call);
        }
    }

    /// The call has returned. Answers whether somebody was told that it takes too long.
    pub(super) fn returned(&self) -> bool {
        self.demands.as_ref().is_some_and(Watcher::returned)
    }

    /// An instance is about to be made.
    pub(super) fn starts(&self, life: Incarnation) {
        self.safety.note(|it| it.starts(life));
        if let Some(demands) = &self.demands {
            demands.starts(life);
        }
        if let Some(situations) = &self.situations {
            situations.known.lock().starts(life.server);
        }
    }

    /// The instance that is about to be made gets this `storage`.
    pub(super) fn restores(&self, life: Incarnation, storage: &Persister) {
        if life.number > 1
            && !storage.began_with_state()
            && let Some(clue) = self.safety.note(|checkers| checkers.restores_nothing(life.server))
        {
            labrt::diagnosis::add_clue(clue);
        }
    }

    /// The instance lets us look inside.
    pub(super) fn opens(&self, life: Incarnation) {
        self.safety.note(|it| it.set_open(life, true));
    }

    /// The instance has applied `index`, which is a violation: ends the test.
    pub(super) fn applied_wrongly(
        &self,
        server: ServerId,
        index: LogIndex,
        violation: &Violation,
    ) -> ! {
        self.safety.note(|it| it.applied_wrongly(server, index));
        self.safety.fail(violation)
    }

    /// A life is over. Comes before its storage is copied: what was seen of it before is in the
    /// copy.
    pub(super) fn crashes(&self, life: Incarnation) {
        self.safety.note(|it| it.crashes(life));
        if let Some(demands) = &self.demands {
            demands.crashes(life);
        }
    }

    /// A request leaves; it may reach nobody.
    pub(super) fn sent(&self, from: Incarnation, to: ServerId, request: &Request<'_>) {
        if self.tapped {
            self.safety.with(|it| it.sent(from, to, request));
        }
        if let Some(demands) = &self.demands {
            demands.sent(from, to, request);
        }
        if let Some(situations) = &self.situations {
            situations.happens(from.server, |known| known.sent(from.server, request));
        }
    }

    /// The request of the current thread is over, with a reply or without.
    pub(super) fn request_ends(&self, has_reply: bool) {
        if let Some(demands) = &self.demands {
            demands.request_ends(has_reply);
        }
    }

    /// Notes the part of a leaving request that could not be read.
    pub(super) fn unread_leaves(&self, from: ServerId, call: u32, method: &str, unread: &Unread) {
        if let Unread::Unreadable(why) = unread {
            self.safety.note(|it| it.unreadable(method, "request of", why));
        }
        if *unread != Unread::Nothing {
            self.senders.lock().insert(call, from);
        }
    }

    /// Notes the unread part of a request whose handler is about to run.
    pub(super) fn unread_request_comes(
        &self,
        to: ServerId,
        call: u32,
        method: &str,
        unread: &Unread,
    ) {
        if *unread != Unread::Nothing
            && let Some(from) = self.senders.lock().remove(&call)
        {
            self.safety.note(|it| it.unread_comes(from, to, method, unread));
        }
    }

    /// The `reply` of the server `from` is about to be given to the life that `asked` for it.
    pub(super) fn returned_to(
        &self,
        to: Incarnation,
        from: ServerId,
        asked: &PendingRequest,
        reply: &Reply,
        unread: &Unread,
    ) {
        self.safety.note(|checkers| {
            checkers.unread_comes(from, to.server, asked.method(), unread);
            if self.tapped {
                checkers.returned(to, from, asked, reply);
            }
        });
        if let PendingRequest::Append(term, last) | PendingRequest::Install(term, last) = *asked
            && let (Reply::Append(reply), Some(demands)) = (reply, &self.demands)
        {
            demands.answer_comes(to, from, term, reply.success.then_some(last.index));
        }
        if let Some(situations) = &self.situations {
            situations.known.lock().returned(to.server, from, asked, reply);
        }
    }

    /// A handler is about to run. What is returned comes back when it has ended.
    pub(super) fn begins(&self, at: Incarnation, request: &Request<'_>) -> u64 {
        if self.tapped { self.safety.note(|it| it.begins(at, request)) } else { 0 }
    }

    /// A handler has ended, and nobody has seen its answer yet.
    pub(super) fn handled(
        &self,
        at: Incarnation,
        ticket: u64,
        request: &Request<'_>,
        reply: &Reply,
    ) {
        if self.tapped {
            self.safety.with(|it| it.handled(at, ticket, request, reply));
        }
        if let Some(demands) = &self.demands {
            demands.handled(at, request, reply);
        }
        if let Some(situations) = &self.situations {
            situations.happens(at.server, |known| known.handled(at.server, request, reply));
        }
    }

    /// A handler of an open instance has ended: a moment to look inside.
    pub(super) fn look(&self, at: Incarnation, inspector: &Inspector) {
        if self.tapped {
            self.safety.look(at, inspector);
        }
    }

    /// A call into the instance is about to be made, whose answer will show a term. What is
    /// returned goes into [`state`](Self::state) or [`accepted`](Self::accepted).
    pub(super) fn asks(&self, life: Incarnation) -> Term {
        self.safety.note(|it| it.term_of(life.server))
    }

    /// The instance has said its term and whether it leads it.
    pub(super) fn state(&self, life: Incarnation, asked: Term, term: Term, leads: bool) {
        self.safety.with(|it| it.state(life, asked, term, leads));
        if let Some(demands) = &self.demands {
            demands.state(life, term, leads);
        }
    }

    /// The instance has accepted a command as leader.
    pub(super) fn accepted(
        &self,
        life: Incarnation,
        asked: Term,
        command: &Command,
        started: Started,
    ) {
        let place = Position { index: started.index, term: started.term };
        self.safety.with(|it| it.accepted(life, asked, place, command_hash(command)));
        if let Some(demands) = &self.demands {
            demands.accepted(life, started);
        }
    }

    /// The instance has applied a command.
    pub(super) fn applied(&self, life: Incarnation, index: LogIndex, command: &Command) {
        let command = raft_checkers::Command { hash: command_hash(command), shown: command };
        self.safety.with(|it| it.applied(life, index, command));
        if let Some(demands) = &self.demands {
            demands.applied();
        }
    }
}
