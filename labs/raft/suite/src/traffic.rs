//! The cluster's traffic in the contract's types, as it really travels.
//!
//! A tap at each client end sees what its server sends and what comes back; a tap at each server
//! sees what it is asked and what it answers. The checkers' crate reads them.

use std::collections::BTreeMap;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labkit::cluster::{Incarnation, Sent};
use labrpc::tap::{HandleTap, SendTap};
use labrpc::{Answer, RpcError, describe};
use raft_api::{APPEND_ENTRIES, INSTALL_SNAPSHOT, PRE_VOTE, REQUEST_VOTE, ServerId};
pub use raft_checkers::{
    Append, AppendEntriesReply, EntrySeen, Install, Position, Reply, Request, RequestVoteArgs,
    RequestVoteReply,
};
use raft_checkers::{Encoded, PendingRequest, Unread};

use super::observe::Observers;
use super::remarks;
use super::safety::Inspector;

/// The contract's methods. A message of any other may be the answer to one of these.
pub(super) const REQUESTS: &[&str] = &[REQUEST_VOTE, PRE_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT];

/// A message of labrpc's, for the checkers to read.
pub(super) fn encoded(message: &[u8]) -> Encoded<'_> {
    Encoded { bytes: message, json: describe::split(message).1 }
}

/// Listens to what one instance sends to one server, and to what comes back.
pub(super) struct Outgoing {
    observers: Arc<Observers>,
    from: Incarnation,
    to: ServerId,
    /// The requests of the calls that are under way, by the calls' numbers.
    asked: Lock<BTreeMap<u32, PendingRequest>>,
}

impl Outgoing {
    pub(super) fn new(observers: Arc<Observers>, from: Incarnation, to: ServerId) -> Self {
        Self { observers, from, to, asked: Lock::default() }
    }
}

impl SendTap for Outgoing {
    fn sent(&self, call: u32, method: &str, message: &[u8]) {
        let (request, unread) = self.observers.read(method, message);
        let Self { from, to, .. } = *self;
        let sent = || Sent { from, to, method: method.into(), request: message.into() };
        match &request {
            Request::Install(_) => self.observers.keep(sent()),
            // A crashed server's threads may run on, but their requests never existed.
            Request::Vote(args) if self.observers.safety.note(|checkers| checkers.lives(from)) => {
                self.observers.keep_ballot(args.term, sent());
            }
            _ => {}
        }
        self.asked.lock().insert(call, (&request).into());
        self.observers.unread_leaves(self.from.server, call, method, &unread);
        if self.observers.writes_remarks {
            remarks::sent(from.server, to, call, &request, message);
        }
        self.observers.sent(from, to, &request);
    }

    fn copied(&self, call: u32, method: &str, message: &[u8]) {
        let (_, unread) = self.observers.read(method, message);
        self.observers.unread_leaves(self.from.server, call, method, &unread);
    }

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let Some(asked) = self.asked.lock().remove(&call) else { return };
        self.observers.request_ends(answer.is_ok());
        let (reply, unread) = Reply::read(&asked, answer.ok().map(encoded));
        self.observers.returned_to(self.from, self.to, &asked, &reply, &unread);
    }
}

/// Listens to what one instance is asked and answers.
pub(super) struct Incoming {
    pub(super) observers: Arc<Observers>,
    pub(super) at: Incarnation,
    /// The same instance from inside, when it is open.
    pub(super) inspector: Option<Inspector>,
}

impl HandleTap for Incoming {
    fn around(
        &self,
        call: u32,
        method: &str,
        message: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let (request, unread) = self.observers.read(method, message);
        self.observers.unread_request_comes(self.at.server, call, method, &unread);
        let ticket = self.observers.begins(self.at, &request);
        let answer = handle();
        if matches!(answer, Err(RpcError::NoMethod { .. })) && REQUESTS.contains(&method) {
            self.observers.safety.warn(format!("servers call {method}, but do not serve it"));
        }
        let (reply, unread_reply) =
            Reply::read(&(&request).into(), answer.as_deref().ok().map(encoded));
        if matches!(unread, Unread::Opaque(_)) {
            self.observers.safety.note(|it| it.opaque_request_ends(self.at.server));
        }
        if let Unread::Unreadable(why) = &unread_reply {
            self.observers.safety.note(|it| it.unreadable(method, "reply to", why));
        }
        if let Some(message) = answer.as_ref().ok().filter(|_| self.observers.writes_remarks) {
            remarks::answered(self.at.server, call, &reply, message);
        }
        self.observers.handled(self.at, ticket, &request, &reply);
        if let Some(inspector) = &self.inspector {
            self.observers.look(self.at, inspector);
        }
        answer
    }
}
