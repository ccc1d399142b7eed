//! Passes the recorded events of one Raft cluster (a group) to the checkers.
//!
//! The checkers allow more for a Raft in Go than for a Raft in Rust. A request may arrive twice, or
//! after its call has failed. A server may skip no-op entries when it applies its log, may resume
//! applying where it stopped before a restart, and may install a snapshot after it has replied.
//!
//! A Raft in Go does not have to implement the toolkit's Raft interface, so behaviour that breaks
//! the checkers' assumptions is not a violation. Such behaviour is ignored if possible. Otherwise
//! the checks for the cluster stop.

mod applies;
mod message;

use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use protocol::Failure;
use protocol::cluster::Incarnation;
use raft_checkers::{
    AppliedLog, Checkers, INSTALL_SNAPSHOT, PendingRequest, Property, Reply, Request, ServerId,
    Situations, Term, Unread, Violation, Watched,
};

use self::applies::SkipPermission;
use self::message::Message;
use crate::budget::{BUDGET_EXCEEDED, MemoryBudget, MemoryCharge};
use crate::claim::LeaderClaim;
use crate::connectivity::{Connectivity, TEARDOWN_NS};
use crate::dialect::Dialect;
use crate::groups::RaftInstance;
use crate::method_names::MethodNames;
use crate::played::Played;
use crate::record::{Hook, Record, RecordKind};
use crate::reply_hints::first_missing_index;
use crate::senders::Senders;
use crate::stalls::FinalGroupState;
use crate::values::{Command, parse_json, request_hash, strip_service};

/// Maximum length of a log that is checked. This bounds the memory of the checkers.
const MAX_LOG_ENTRIES: u64 = 500_000;
/// Bytes charged to the memory budget for each call in progress. The estimate is high on purpose,
/// because each such call also slows down the checkers.
const BYTES_PER_CALL: usize = 2 << 10;
/// Bytes charged to the memory budget for each applied log entry.
const BYTES_PER_APPLIED_ENTRY: usize = 64;

/// The reason why the checks of a Raft cluster stop.
enum StopReason {
    Violated(Violation),
    /// The checkers can no longer follow the cluster. The string explains why.
    Unobservable(&'static str),
}

impl From<Violation> for StopReason {
    fn from(violation: Violation) -> Self {
        Self::Violated(violation)
    }
}

type CheckResult = Result<(), StopReason>;

const UNKNOWN_PEER: &str =
    "a Raft server sent an RPC through an endpoint that is not in its list of peers";
const UNKNOWN_SENDER: &str = "a Raft server received a request that no running peer was seen to \
    send. This can happen if a test calls an RPC handler directly, or if the arguments are \
    modified while the RPC is being sent";
const NO_RECORDED_CALLS: &str = "a Raft server received a request, but `grader` recorded no RPC \
    calls. This can happen if a test calls an RPC handler directly, or if the network code is a \
    separate Go module outside the lab";
const RESTART_WITHOUT_STATE: &str = "all servers restarted with empty storage, so they look like a \
    new cluster. Persist the Raft state before a crash";
const RESTART_BEFORE_FIRST_SAVE: &str = "the test restarted all servers before one of them had \
    saved any state, so they look like a new cluster";
const UNREADABLE_APPLIES: &str =
    "the messages on the apply channel have no fields like `Command` and `CommandIndex`";
const UNSEEN_SNAPSHOT: &str = "a server skipped log entries after it received a leader's snapshot, \
    but did not send that snapshot on its apply channel";
const DELIVERED_AFTER_CRASH: &str = "the course's tester delivered a message from a crashed \
    server, and that message may have caused a later violation. Do not send RPCs after `Kill` is \
    called";
const LOG_TOO_LONG: &str = "the log has more than 500 000 entries";

/// One Raft cluster, with its checkers and its calls in progress.
pub(crate) struct Group {
    /// The cluster's display name, which is the service name followed by the group ID, if there is
    /// one.
    pub(crate) name: String,
    dialect: Rc<Dialect>,
    checkers: Checkers,
    applied: AppliedLog<Command>,
    servers: Vec<ServerState>,
    connectivity: Connectivity,
    method_names: MethodNames,
    /// The requests whose calls have not returned yet, keyed by receiver and request hash.
    in_flight: HashMap<(ServerId, u64), InFlightRequest>,
    /// The senders of requests whose calls have returned. The network may still deliver these
    /// requests late or a second time.
    past_senders: Senders,
    /// The senders of requests that were sent by a server after it had crashed.
    crashed_senders: Senders,
    /// The senders of requests that were sent after the sender had crashed. This table contains
    /// only the requests with a term or log entries that the sender may not have persisted.
    unsaved_senders: Senders,
    /// Describes the first time that the course's tester delivered an unsafe message from a crashed
    /// server. Every reply from a crashed server is unsafe. A request is unsafe if the server may
    /// not have persisted its content. Any later violation may be the tester's fault.
    tainted_at: Option<String>,
    /// Whether a valid `AppendEntries` request has referred to an existing entry, which confirms
    /// how the Raft numbers its log.
    is_numbering_known: bool,
    /// Descriptions of the records at which the vote checks (index 0) and the log entry checks
    /// (index 1) stopped.
    stopped_at: [Option<String>; 2],
    /// Tracks the cluster situations that guide an exploration. `None` if the run is not part of an
    /// exploration.
    pub(crate) situations: Option<Situations>,
    /// The RPC calls, handlers and method calls that are in progress, keyed by call ID.
    pending: HashMap<u64, PendingCall>,
    /// The reason why the checkers can no longer follow the cluster, and the time in nanoseconds
    /// when that happened. The time is 0 if the reason concerns how a server was started.
    unobservable: Option<(String, u64)>,
    /// The time of the latest record from a running server, in nanoseconds.
    last_alive_ns: u64,
    /// Number of requests that the servers have sent while they were running.
    live_rpc_count: u64,
    shares_apply_channel: bool,
    has_unreadable_applies: bool,
    /// The reason why the checkers could not decide whether a server was allowed to skip log
    /// entries when it applied its log. `None` if there was no such case.
    unchecked_skip_reason: Option<&'static str>,
    rpc_count: u64,
    budget: MemoryBudget,
    /// The memory budget charged for this cluster's tables. Each `Message` is charged separately.
    charge: MemoryCharge,
}

#[derive(Clone, Copy, Default)]
struct ServerState {
    incarnations: u32,
    save_count: u64,
    /// Whether the server's storage has been copied, which testers do to prepare a restart.
    is_storage_copied: bool,
    skip: SkipPermission,
    /// The highest term and log index that the server has claimed as leader while it was running. A
    /// claim comes from a request that the server sent, or from an entry that `Start` created and
    /// persisted.
    max_claim: LeaderClaim,
}

/// A set of identical requests to one server whose calls have not returned yet.
struct InFlightRequest {
    message: Rc<Message>,
    /// The sending server of each of the identical requests.
    senders: Vec<ServerId>,
    /// Whether the receiver answered one of the requests while it was running.
    is_answered: bool,
}

enum PendingCall {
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
    pub(crate) fn new(
        name: String,
        servers: usize,
        dialect: &Rc<Dialect>,
        budget: &MemoryBudget,
    ) -> Self {
        let mut checkers = Checkers::new(servers, true, true);
        checkers.have_no_contract();
        Self {
            name,
            dialect: Rc::clone(dialect),
            budget: budget.clone(),
            charge: budget.charge(size_of::<Self>() + checkers.bytes()),
            checkers,
            applied: AppliedLog::new(servers),
            servers: vec![ServerState::default(); servers],
            connectivity: Connectivity::new(servers),
            method_names: MethodNames::default(),
            in_flight: HashMap::new(),
            past_senders: Senders::default(),
            crashed_senders: Senders::default(),
            unsaved_senders: Senders::default(),
            tainted_at: None,
            is_numbering_known: false,
            stopped_at: [None, None],
            situations: None,
            pending: HashMap::new(),
            unobservable: None,
            last_alive_ns: 0,
            live_rpc_count: 0,
            shares_apply_channel: false,
            has_unreadable_applies: false,
            unchecked_skip_reason: None,
            rpc_count: 0,
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.servers.len()
    }

    fn is_running(&self, server: ServerId) -> bool {
        self.checkers.lives(Incarnation { server, number: self.servers[server].incarnations })
    }

    /// Returns whether a new Raft with empty storage can join this cluster as `server`. If not, the
    /// new Raft may be the first server of a new cluster.
    pub(crate) fn may_start_empty(&self, server: ServerId) -> bool {
        let ServerState { incarnations, save_count, .. } = self.servers[server];
        let is_cluster_running = (0..self.size()).any(|other| self.is_running(other));
        is_cluster_running && (incarnations == 0 || save_count == 0 && !self.is_running(server))
    }

    /// Starts the next incarnation of `server` and returns it. `has_state` specifies whether the
    /// server's storage contains data.
    pub(crate) fn start_server(
        &mut self,
        server: ServerId,
        has_state: bool,
        ns: u64,
    ) -> Incarnation {
        let state = &mut self.servers[server];
        // Course testers allow a Raft to persist how far it has applied its log, and to resume from
        // there after a restart.
        state.skip = if state.incarnations > 0 {
            SkipPermission::Allowed
        } else {
            SkipPermission::Forbidden
        };
        state.incarnations += 1;
        let incarnation = Incarnation { server, number: state.incarnations };
        if has_state && incarnation.number == 1 {
            self.unobservable.get_or_insert((
                "a Raft server started with a persistent state that the test itself created"
                    .to_owned(),
                0,
            ));
        }
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.starts(incarnation);
        self.connectivity.record_start(server, ns);
        self.situations.iter_mut().for_each(|situations| situations.starts(server));
        self.applied.skip_to(server, 0);
        incarnation
    }

    /// Records that `server` has started with empty storage.
    pub(crate) fn record_empty_start(&mut self, server: ServerId) {
        if self.servers[server].save_count == 0 {
            self.checkers.restores_nothing(server);
        }
    }

    pub(crate) fn crash_server(&mut self, incarnation: Incarnation, ns: u64) {
        self.checkers.set_time(Duration::from_nanos(ns));
        if self.checkers.lives(incarnation) {
            self.connectivity.record_crash(incarnation.server, ns);
        }
        self.checkers.crashes(incarnation);
    }

    /// Records that `incarnation` may apply entries in a way that does not appear in the recording.
    pub(crate) fn allow_unobserved_applies(&mut self, incarnation: Incarnation) {
        self.checkers.has_applied_up_to(incarnation, None);
    }

    /// Returns the state that is needed to diagnose a lack of progress, or `None` if the checkers
    /// could not observe enough of the cluster.
    pub(crate) fn into_final_state(self) -> Option<FinalGroupState> {
        let is_observed = self.unobservable_reason().is_none() && !self.shares_apply_channel;
        let Self { name, checkers, connectivity, method_names, .. } = self;
        is_observed.then_some(FinalGroupState { name, checkers, connectivity, method_names })
    }

    /// Records that a new Raft with empty storage has replaced `server`, and was assigned to a new
    /// cluster.
    ///
    /// The tester may have copied the storage of `server` before the server saved anything. The new
    /// Raft may then be a restart of `server`, so the checks of this cluster stop. If the
    /// cluster has sent no requests, there is nothing that a restarted server could contradict.
    pub(crate) fn record_replacement(&mut self, server: ServerId) {
        let ServerState { save_count, is_storage_copied, .. } = self.servers[server];
        if is_storage_copied && save_count == 0 && self.live_rpc_count > 0 {
            let persists = self.servers.iter().any(|other| other.save_count > 0);
            let reason = if persists { RESTART_BEFORE_FIRST_SAVE } else { RESTART_WITHOUT_STATE };
            self.unobservable.get_or_insert((reason.to_owned(), 0));
        }
    }

    pub(crate) fn record_storage_copy(&mut self, server: ServerId) {
        self.servers[server].is_storage_copied = true;
    }

    /// Marks the properties about applied entries as not observed. Several Rafts share an apply
    /// channel, so it is unknown which Raft applied an entry.
    pub(crate) fn mark_shared_apply_channel(&mut self) {
        self.shares_apply_channel = true;
    }

    /// Passes a record of `raft` to the checkers. Returns a failure if the record reveals a
    /// violation.
    pub(crate) fn process_record(
        &mut self,
        record: &Record<'_>,
        raft: &RaftInstance,
    ) -> Option<Failure> {
        if self.checkers.lives(raft.incarnation) {
            self.last_alive_ns = record.ns;
            self.live_rpc_count += u64::from(record.kind == RecordKind::Begin(Hook::Call));
            // Count a save only while the server is running, because the next incarnation may not
            // see a save that happens after the crash.
            self.servers[raft.incarnation.server].save_count +=
                u64::from(record.kind == RecordKind::Begin(Hook::Save));
        }
        if self.unobservable.is_some() {
            return None;
        }
        self.checkers.set_time(Duration::from_nanos(record.ns));
        self.charge = self.budget.charge(self.memory_bytes());
        let finished_message = self.finished_message(record);
        let result = match record.kind {
            _ if self.budget.is_exceeded() => Err(StopReason::Unobservable(BUDGET_EXCEEDED)),
            RecordKind::Begin(Hook::Call) => self.on_rpc_sent(record, raft),
            RecordKind::Begin(Hook::Handler) => self.on_handler_start(record, raft.incarnation),
            RecordKind::Begin(Hook::Method) => {
                self.on_method_call(record, raft.incarnation);
                Ok(())
            }
            RecordKind::End(_) => self.on_call_end(record, raft.incarnation),
            RecordKind::Receive => self.on_apply(record, raft.incarnation),
            _ => Ok(()),
        };
        let describe =
            || describe_record(record, raft.incarnation.server, finished_message.as_deref());
        for (stopped_at, is_stopped) in
            self.stopped_at.iter_mut().zip(self.checkers.stopped_checks())
        {
            if is_stopped {
                stopped_at.get_or_insert_with(describe);
            }
        }
        let reason = match (result.err()?, &self.tainted_at) {
            (StopReason::Violated(violation), None) => {
                return Some(self.checkers.failure(&violation));
            }
            (StopReason::Violated(_), Some(description)) => {
                format!("{DELIVERED_AFTER_CRASH} ({description})")
            }
            (StopReason::Unobservable(reason), _) => format!("{reason} ({})", describe()),
        };
        self.unobservable = Some((reason, record.ns));
        (self.in_flight, self.past_senders, self.pending) = Default::default();
        self.charge = self.budget.charge(self.memory_bytes());
        None
    }

    /// Returns the request of the RPC call or handler that `record` completes, if there is one.
    fn finished_message(&self, record: &Record<'_>) -> Option<Rc<Message>> {
        match self.pending.get(&record.call_id)? {
            PendingCall::Call(to, hash) => {
                Some(Rc::clone(&self.in_flight.get(&(*to, *hash))?.message))
            }
            PendingCall::Handler { message, .. } => Some(Rc::clone(message)),
            PendingCall::Start(..) | PendingCall::GetState(_) => None,
        }
    }

    /// Adds this cluster's statistics to `played`. `grader explore` uses the statistics to guide
    /// its search, and shows them in its report.
    pub(crate) fn add_statistics(&self, played: &mut Played) {
        let Some(situations) = &self.situations else { return };
        played.situations = situations.seen();
        played.leads.extend(self.checkers.leads_so_far());
        played.servers = self.size() as u32;
        played.rpcs = self.rpc_count;
        played.commits = self.applied.commands().count() as u64;
    }

    /// Returns the approximate memory use of this cluster's tables, in bytes.
    fn memory_bytes(&self) -> usize {
        let applied = self.applied.progress().iter().max().map_or(0, |last| *last as usize);
        let calls = self.pending.len().max(self.in_flight.len());
        size_of::<Self>()
            + self.checkers.bytes()
            + self.past_senders.memory_bytes()
            + self.crashed_senders.memory_bytes()
            + self.unsaved_senders.memory_bytes()
            + self.connectivity.memory_bytes()
            + BYTES_PER_APPLIED_ENTRY * applied
            + BYTES_PER_CALL * calls
    }

    /// Returns and clears the warnings about deviations from Figure 2 of the Raft paper.
    pub(crate) fn take_warnings(&mut self) -> Vec<String> {
        self.checkers.take_warnings()
    }

    /// Returns the reason why the checkers could no longer follow this cluster. Returns `None` if
    /// that never happened, or happened only while the test was shutting the cluster down.
    fn unobservable_reason(&self) -> Option<&str> {
        let is_before_teardown =
            |(_, ns): &&(_, u64)| *ns == 0 || self.last_alive_ns > ns.saturating_add(TEARDOWN_NS);
        self.unobservable.as_ref().filter(is_before_teardown).map(|(reason, _)| &**reason)
    }

    pub(crate) fn property_checks(&self) -> Vec<Watched> {
        let unobservable = self.unobservable_reason().map(str::to_owned);
        let mut properties = self.checkers.watched();
        for watched in &mut properties {
            let is_about_applies =
                matches!(watched.property, Property::NoGaps | Property::StateMachineSafety);
            let shared = (self.shares_apply_channel && is_about_applies)
                .then(|| "several Raft servers share one apply channel".into());
            // Report unreadable apply messages only if no check could be made at all, because a
            // Raft may have additional channels for other purposes.
            let unreadable =
                (self.has_unreadable_applies && is_about_applies && watched.checks == 0)
                    .then(|| UNREADABLE_APPLIES.to_owned());
            let unchecked_skip =
                self.unchecked_skip_reason.filter(|_| watched.property == Property::NoGaps);
            let hidden = watched.hidden.take().map(|reason| {
                let is_about_entries = self.checkers.hidden_votes() != Some(&reason);
                let description = self.stopped_at[usize::from(is_about_entries)].as_deref();
                format!(
                    "{} ({})",
                    self.method_names.substitute(&reason),
                    description.unwrap_or("since the start of the run")
                )
            });
            watched.hidden = hidden
                .or(unobservable.clone())
                .or(shared)
                .or(unreadable)
                .or(unchecked_skip.map(str::to_owned));
        }
        properties
    }

    fn on_rpc_sent(&mut self, record: &Record<'_>, raft: &RaftInstance) -> CheckResult {
        let to = raft
            .peers
            .iter()
            .position(|end| *end == record.object)
            .ok_or(StopReason::Unobservable(UNKNOWN_PEER))?;
        let ((method, json), from) = (record.request(), raft.incarnation);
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
            is_answered: false,
        };
        self.in_flight.entry((to, hash)).or_insert_with(new_request).senders.push(from.server);
        self.pending.insert(record.call_id, PendingCall::Call(to, hash));
        if let Unread::Unreadable(reason) = &message.unread {
            self.checkers.unreadable(&message.method, "request of", reason);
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
        Ok(self.checkers.sent(from, to, &request)?)
    }

    fn on_handler_start(&mut self, record: &Record<'_>, receiver: Incarnation) -> CheckResult {
        let (method, json) = record.request();
        let hash = request_hash(method, json);
        let sent = self.in_flight.get(&(receiver.server, hash));
        let mut senders = sent.map(|sent| sent.senders.clone()).unwrap_or_default();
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
                self.tainted_at
                    .get_or_insert_with(|| describe_record(record, receiver.server, None));
            }
            check_log_length(&message.request())?;
            self.checkers.sent_after_crash(senders[0], &message.request())?;
        }
        for from in senders {
            if self.checkers.lives(receiver) {
                self.connectivity.record_arrival(from, receiver.server, record.ns);
            }
            self.checkers.unread_comes(from, receiver.server, &message.method, &message.unread);
        }
        if message.method.as_ref() == INSTALL_SNAPSHOT {
            let skip = &mut self.servers[receiver.server].skip;
            *skip = SkipPermission::Unverified.max(*skip);
        }
        let ticket = self.checkers.begins(receiver, &message.request());
        self.pending.insert(record.call_id, PendingCall::Handler { hash, message, ticket });
        Ok(())
    }

    fn on_method_call(&mut self, record: &Record<'_>, receiver: Incarnation) {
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

    fn on_call_end(&mut self, record: &Record<'_>, incarnation: Incarnation) -> CheckResult {
        match self.pending.remove(&record.call_id) {
            Some(PendingCall::Call(to, hash)) => {
                self.on_rpc_returned(record, incarnation, (to, hash));
                Ok(())
            }
            Some(PendingCall::Handler { hash, message, ticket }) => {
                if let Some(sent) = self.in_flight.get_mut(&(incarnation.server, hash)) {
                    sent.is_answered |= self.checkers.lives(incarnation);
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
            self.checkers.unreadable(&message.method, "reply to", reason);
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

    fn on_rpc_returned(&mut self, record: &Record<'_>, to: Incarnation, key: (ServerId, u64)) {
        let Some(sent) = self.in_flight.get_mut(&key) else { return };
        let (message, is_answered, from) = (Rc::clone(&sent.message), sent.is_answered, key.0);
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
        if !is_answered {
            self.tainted_at
                .get_or_insert_with(|| describe_record(record, to.server, Some(&message)));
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
        self.checkers.unread_comes(from, to.server, &message.method, &unread);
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

/// Describes a record of `server` for the user, for example "server 2 receives AppendEntries at
/// 3.210 s". If the record completes a call or a handler, `finished` is the request of that call or
/// handler.
fn describe_record(record: &Record<'_>, server: ServerId, finished: Option<&Message>) -> String {
    let method =
        strip_service(finished.map_or(record.request().0, |message| &message.original_name));
    let action = match record.kind {
        RecordKind::Begin(Hook::Call) => format!("sends {method:.100}"),
        RecordKind::Begin(Hook::Handler) => format!("receives {method:.100}"),
        RecordKind::End(Hook::Handler) => format!("replies to {method:.100}"),
        RecordKind::End(Hook::Call) => format!("receives a reply to {method:.100}"),
        RecordKind::Receive => "applies an entry".to_owned(),
        _ => "receives a call from the test".to_owned(),
    };
    format!("server {server} {action} at {:.3} s", record.ns as f64 / 1e9)
}
