//! Passes the calls in a Raft cluster to the checkers. These are the RPCs between the servers, and
//! the calls of `Start`, `GetState` and `Snapshot`.

use std::rc::Rc;

use protocol::cluster::Incarnation;
use raft_checkers::{INSTALL_SNAPSHOT, PendingRequest, Reply, Request, ServerId, Term, Unread};

use super::applies::SkipPermission;
use super::message::Message;
use super::{
    CheckResult, Group, LOG_TOO_LONG, MAX_LOG_ENTRIES, StopReason, UNMATCHED_OBJECT,
    describe_record,
};
use crate::claim::LeaderClaim;
use crate::groups::RaftInstance;
use crate::record::Record;
use crate::reply_hints::first_missing_index;
use crate::values::{Command, parse_json, request_hash, strip_service};

const UNKNOWN_PEER: &str = "a server sent a request, but not with a method of one of the peers \
    that its constructor received, so `grader` does not know the receiver";
const UNKNOWN_SENDER: &str = "a server received a request that differs from all requests that its \
    peers were seen to send. If a request contains a slice of the log, copy that slice";
const NO_RECORDED_CALLS: &str = "a server received a request, but `grader` saw no server send a \
    request. If the servers send requests with a method that `grader` does not recognize, add \
    that method to `calls` in [go] of grader.toml";
const UNSEEN_HANDLER: &str =
    "a server's RPC call succeeded, but `grader` did not see the receiver's RPC handler run";
const REQUEST_AFTER_CRASH: &str = "the course's tester delivered a request that a server sent \
    after its crash, and that request may have caused a later violation. Do not send RPCs after \
    `Kill` is called";
const REPLY_AFTER_CRASH: &str = "the course's tester delivered a reply from a crashed server, and \
    that reply may have caused a later violation";

/// A set of identical requests to one server whose calls have not returned yet.
pub(super) struct InFlightRequest {
    message: Rc<Message>,
    /// The sending server of each of the identical requests.
    senders: Vec<ServerId>,
    /// The most trustworthy answer that the receiver gave to one of the requests.
    answer: Answer,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Answer {
    Unseen,
    AfterCrash,
    WhileRunning,
}

pub(super) enum PendingCall {
    /// An RPC call, with the receiving server and the hash of the request.
    Call(ServerId, u64),
    Handler {
        hash: u64,
        message: Rc<Message>,
        ticket: u64,
    },
    /// A call of `Start`, with the server's term before the call, the command, and the number of
    /// times that the server had persisted its state before the call.
    Start(Term, Command, u64),
    /// A call of `GetState`, with the server's term before the call.
    GetState(Term),
}

impl Group {
    /// Returns the request of the RPC call or handler that `record` completes, if there is one.
    pub(super) fn finished_message(&self, record: &Record<'_>) -> Option<Rc<Message>> {
        match self.pending.get(&record.call_id)? {
            PendingCall::Call(to, hash) => {
                Some(Rc::clone(&self.in_flight.get(&(*to, *hash))?.message))
            }
            PendingCall::Handler { message, .. } => Some(Rc::clone(message)),
            PendingCall::Start(..) | PendingCall::GetState(_) => None,
        }
    }

    pub(super) fn on_rpc_sent(&mut self, record: &Record<'_>, raft: &RaftInstance) -> CheckResult {
        let to = raft
            .peers
            .iter()
            .position(|end| *end == record.object)
            .ok_or(StopReason::Unobservable(UNKNOWN_PEER))?;
        let (method, json) = record.request();
        let from = raft.incarnation;
        self.rpc_count += 1;
        let hash = request_hash(method, json);
        let message = match self.in_flight.get(&(to, hash)) {
            Some(in_flight) => Rc::clone(&in_flight.message),
            None => Rc::new(self.parse_message(method, json, from.server)),
        };
        self.method_names.record(&message.method, method);
        let request = message.request();
        if !self.checkers.lives(from) {
            self.crashed_senders.add((to, hash), from.server);
            if !self.servers[from.server].max_claim.covers(&request) {
                self.unsaved_senders.add((to, hash), from.server);
            }
            return Ok(());
        }
        let is_forwarded = self.checkers.is_forwarded(from.server, &request);
        if !is_forwarded {
            if self.needs_id_check(from.server, &request)
                && self.dialect.stated_author(method, json) != Some(from.server)
            {
                self.checkers.ids_are_unreliable();
            }
            let max_claim = &mut self.servers[from.server].max_claim;
            *max_claim = LeaderClaim::from_request(&request).unwrap_or_default().max(*max_claim);
        }
        self.connectivity.record_send(from.server, to, record.ns);
        let new_request = || InFlightRequest {
            message: Rc::clone(&message),
            senders: Vec::new(),
            answer: Answer::Unseen,
        };
        self.in_flight.entry((to, hash)).or_insert_with(new_request).senders.push(from.server);
        self.pending.insert(record.call_id, PendingCall::Call(to, hash));
        if let Unread::Unreadable(reason) = &message.unread {
            self.checkers.unreadable(&message.method, &format!("request of {method}"), reason);
        }
        if let Some(problem) = &message.invalid_value {
            let text = format!(
                "server {1} sent a request for `{0}` that {problem}",
                strip_service(method),
                from.server
            );
            self.checkers.sends_wrong_value(from.server, text);
        }
        check_log_length(&request)?;
        self.is_numbering_known |=
            matches!(&*request, Request::Append(append) if append.prev.index > 0);
        // If a Raft sends a request to itself, do not report the send to the checkers. Such a
        // request is an internal step of that server.
        if to == from.server {
            return Ok(());
        }
        if let Some(situations) = self.situations.as_mut().filter(|_| !is_forwarded) {
            situations.sent(from.server, &request);
        }
        self.checkers.sent(from, to, &request).map_err(|violation| {
            self.checkers.explain_changed_entries(&request).unwrap_or(violation).into()
        })
    }

    pub(super) fn on_handler_start(
        &mut self,
        record: &Record<'_>,
        receiver: Incarnation,
    ) -> CheckResult {
        let (method, json) = record.request();
        let hash = request_hash(method, json);
        let sent = self.in_flight.get(&(receiver.server, hash));
        let mut senders = sent.map_or_default(|sent| sent.senders.clone());
        senders.extend(self.past_senders.senders_of((receiver.server, hash)));
        let is_after_crash = senders.is_empty();
        senders.extend(
            self.crashed_senders.senders_of((receiver.server, hash)).filter(|_| is_after_crash),
        );
        let message = match (sent, senders.first()) {
            (Some(sent), _) => Rc::clone(&sent.message),
            (None, Some(from)) => Rc::new(self.parse_message(method, json, *from)),
            (None, None) if self.checkers.lives(receiver) => {
                return Err(StopReason::Unobservable(if self.rpc_count > 0 {
                    UNKNOWN_SENDER
                } else {
                    NO_RECORDED_CALLS
                }));
            }
            (None, None) => return Ok(()),
        };
        if is_after_crash {
            if self.unsaved_senders.senders_of((receiver.server, hash)).next().is_some() {
                self.add_taint(REQUEST_AFTER_CRASH, record, receiver.server, method);
            }
            check_log_length(&message.request())?;
            self.checkers.sent_after_crash(senders[0], &message.request())?;
        }
        for from in senders {
            if self.checkers.lives(receiver) {
                self.connectivity.record_arrival(from, receiver.server, record.ns);
            }
            self.checkers.unread_comes(
                from,
                receiver.server,
                &message.original_name,
                &message.unread,
            );
        }
        if message.method.as_ref() == INSTALL_SNAPSHOT {
            let skip = &mut self.servers[receiver.server].skip;
            *skip = SkipPermission::Unverified.max(*skip);
        }
        let ticket = self.checkers.begins(receiver, &message.request());
        self.pending.insert(record.call_id, PendingCall::Handler { hash, message, ticket });
        Ok(())
    }

    pub(super) fn on_method_call(&mut self, record: &Record<'_>, receiver: Incarnation) {
        let term = self.checkers.term_of(receiver.server);
        let pending = match (record.name(), Command::parse(record.field(1))) {
            ("Snapshot", _) if self.checkers.lives(receiver) => {
                return self
                    .checkers
                    .has_snapshot_at(receiver.server, parse_json(record.field(1)).unwrap_or(0));
            }
            ("GetState", _) => PendingCall::GetState(term),
            (name, Some(command)) if name == self.dialect.start_signature.method => {
                self.checkers.submission_begins(receiver.server, command.hash);
                PendingCall::Start(term, command, self.servers[receiver.server].save_count)
            }
            _ => return,
        };
        self.pending.insert(record.call_id, pending);
    }

    pub(super) fn on_call_end(
        &mut self,
        record: &Record<'_>,
        incarnation: Incarnation,
    ) -> CheckResult {
        match self.pending.remove(&record.call_id) {
            Some(PendingCall::Call(to, hash)) => {
                self.on_rpc_returned(record, incarnation, (to, hash));
                Ok(())
            }
            Some(PendingCall::Handler { hash, message, ticket }) => {
                if let Some(sent) = self.in_flight.get_mut(&(incarnation.server, hash)) {
                    let is_running = self.checkers.lives(incarnation);
                    let answer = if is_running { Answer::WhileRunning } else { Answer::AfterCrash };
                    sent.answer = sent.answer.max(answer);
                }
                self.on_handler_end(record, incarnation, &message, ticket)
            }
            Some(PendingCall::Start(term_before, command, save_count)) => {
                self.checkers.submission_ends(incarnation.server);
                let Some(position) = self.dialect.parse_start_result(record) else { return Ok(()) };
                if position.index > MAX_LOG_ENTRIES {
                    return Err(StopReason::Unobservable(LOG_TOO_LONG));
                }
                let server = &mut self.servers[incarnation.server];
                if server.save_count > save_count && self.checkers.lives(incarnation) {
                    server.max_claim = server
                        .max_claim
                        .max(LeaderClaim { term: position.term, last: position.index });
                }
                Ok(self.checkers.accepted(incarnation, term_before, position, command.hash)?)
            }
            Some(PendingCall::GetState(term_before)) => {
                let Some((term, is_leader)) = self.dialect.parse_state_result(record) else {
                    return Ok(());
                };
                Ok(self.checkers.state(incarnation, term_before, term, is_leader)?)
            }
            None => Ok(()),
        }
    }

    fn on_handler_end(
        &mut self,
        record: &Record<'_>,
        receiver: Incarnation,
        message: &Message,
        ticket: u64,
    ) -> CheckResult {
        let request = message.request();
        let (mut reply, unread) =
            self.dialect.parse_reply(&message.original_name, &(&*request).into(), record.field(0));
        if matches!(message.unread, Unread::Opaque(_)) {
            self.checkers.opaque_request_ends(receiver.server);
        }
        if let Unread::Unreadable(reason) = &unread {
            let description = format!("reply to {}", message.original_name);
            self.checkers.unreadable(&message.method, &description, reason);
        }
        // Ignore the content of an `InstallSnapshot` reply, because some courses let the service
        // install the snapshot after the handler has replied.
        if matches!(*request, Request::Install(_)) {
            reply = Reply::Other;
        }
        if let (Request::Append(append), Reply::Append(reply)) = (&*request, &mut reply)
            && reply.success
            && reply.next_index == 0
            && unread != Unread::Nothing
        {
            let offset = self.dialect.index_offset;
            reply.next_index = first_missing_index(append, record.field(0), offset).unwrap_or(0);
        }
        if let Some(situations) = &mut self.situations {
            situations.handled(receiver.server, &request, &reply);
        }
        Ok(self.checkers.handled(receiver, ticket, &request, &reply)?)
    }

    /// Records the `reason` why the message in `record` makes a later violation doubtful.
    fn add_taint(&mut self, reason: &str, record: &Record<'_>, server: ServerId, method: &str) {
        let describe = || format!("{reason} ({})", describe_record(record, server, method));
        self.taint.get_or_insert_with(describe);
    }

    fn on_rpc_returned(&mut self, record: &Record<'_>, to: Incarnation, key: (ServerId, u64)) {
        let Some(sent) = self.in_flight.get_mut(&key) else { return };
        let message = Rc::clone(&sent.message);
        let answer = sent.answer;
        let (from, _) = key;
        if let Some(index) = sent.senders.iter().position(|sender| *sender == to.server) {
            sent.senders.swap_remove(index);
        }
        if sent.senders.is_empty() {
            self.in_flight.remove(&key);
        }
        self.past_senders.add(key, to.server);
        if record.reply().is_none() || from == to.server {
            return;
        }
        let doubt = match answer {
            Answer::WhileRunning => None,
            Answer::AfterCrash => Some(REPLY_AFTER_CRASH),
            Answer::Unseen if self.has_unmatched_handler => Some(UNMATCHED_OBJECT),
            Answer::Unseen => Some(UNSEEN_HANDLER),
        };
        if let Some(reason) = doubt {
            self.add_taint(reason, record, to.server, &message.original_name);
        }
        let request = PendingRequest::from(&*message.request());
        let (reply, mut unread) =
            self.dialect.parse_reply(&message.original_name, &request, record.field(0));
        // The request is not a standard Raft RPC and has no votes or entries. An example is a
        // heartbeat with missing fields. The reply cannot carry votes or entries either, so the
        // reply must not stop any checks.
        if message.parsed.is_none() && matches!(message.unread, Unread::Nothing | Unread::Fields) {
            unread = Unread::Fields;
        }
        self.checkers.unread_comes(from, to.server, &message.original_name, &unread);
        self.checkers.returned(to, from, &request, &reply);
        if let Some(situations) = &mut self.situations {
            situations.returned(to.server, from, &request, &reply);
        }
    }
}

fn check_log_length(request: &Request<'_>) -> CheckResult {
    match request {
        Request::Append(append) if append.last().index > MAX_LOG_ENTRIES => {
            Err(StopReason::Unobservable(LOG_TOO_LONG))
        }
        _ => Ok(()),
    }
}
