//! Passes the recorded events of one Raft cluster (a group) to the checkers.
//!
//! The checkers allow more for a Raft in Go than for a Raft in Rust. A request may arrive twice, or
//! after its call has failed. A server may skip no-op entries when it applies its log, may resume
//! applying where it stopped before a restart, and may install a snapshot after it has replied.
//!
//! A Raft in Go does not have to implement the toolkit's Raft interface, so behaviour that breaks
//! the checkers' assumptions is not a violation. Such behaviour is ignored if possible. Otherwise
//! the checks for the cluster stop.
//!
//! | module | purpose |
//! | --- | --- |
//! | `incarnations` | tracks the starts and crashes of the servers |
//! | `calls` | tracks the RPCs, and the calls of `Start`, `GetState` and `Snapshot` |
//! | `message` | parses RPC requests |
//! | `applies` | checks the messages on the apply channels |

mod applies;
mod calls;
mod incarnations;
mod message;

use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use protocol::cluster::Incarnation;
use protocol::{Failure, Warning};
use raft_checkers::{AppliedLog, Checkers, Property, ServerId, Situations, Violation, Watched};

use self::applies::SkipPermission;
use self::calls::{InFlightRequest, PendingCall};
use crate::budget::{BUDGET_EXCEEDED, MemoryBudget, MemoryCharge};
use crate::claim::LeaderClaim;
use crate::connectivity::{Connectivity, TEARDOWN_NS};
use crate::dialect::Dialect;
use crate::groups::RaftInstance;
use crate::method_names::MethodNames;
use crate::played::Played;
use crate::record::{Hook, Record, RecordKind};
use crate::senders::Senders;
use crate::stalls::FinalGroupState;
use crate::values::{Command, strip_service};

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

const UNREADABLE_APPLIES: &str =
    "the messages on the apply channel have no fields like `Command` and `CommandIndex`";
const UNSEEN_SNAPSHOT: &str = "a server skipped log entries after it received a leader's snapshot, \
    but did not send that snapshot on its apply channel";
const LOG_TOO_LONG: &str = "a server used a log index above 500 000";
const UNMATCHED_OBJECT: &str = "the Raft's RPC handlers run on an object that `grader` cannot \
    match to a server that a constructor returned";
const NO_MESSAGES: &str = "`grader` saw no server send a request or run an RPC handler. It \
    recognizes a handler like `RequestVote(args, *reply)`, and a call like \
    `peers[i].Call(method, args, reply)`";

/// One Raft cluster, with its checkers and its calls in progress.
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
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
    /// The warnings about deviations from Figure 2 of the Raft paper.
    pub(crate) warnings: Vec<Warning>,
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
    /// Describes the first message that makes a later violation doubtful. This is a reply that no
    /// running server was seen to give, or a crashed server's request with content that the server
    /// may not have persisted.
    taint: Option<String>,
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
    /// Whether an RPC handler of a Raft has run on an object that belongs to no constructed server.
    pub(crate) has_unmatched_handler: bool,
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

impl Group {
    pub(crate) fn new(
        name: String,
        servers: usize,
        dialect: &Rc<Dialect>,
        budget: &MemoryBudget,
    ) -> Self {
        let mut checkers = Checkers::new(servers, true, true);
        checkers.allow_custom_messages();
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
            warnings: Vec::new(),
            in_flight: HashMap::new(),
            past_senders: Senders::default(),
            crashed_senders: Senders::default(),
            unsaved_senders: Senders::default(),
            taint: None,
            is_numbering_known: false,
            stopped_at: [None, None],
            situations: None,
            pending: HashMap::new(),
            unobservable: None,
            last_alive_ns: 0,
            live_rpc_count: 0,
            has_unmatched_handler: false,
            shares_apply_channel: false,
            has_unreadable_applies: false,
            unchecked_skip_reason: None,
            rpc_count: 0,
        }
    }

    pub(crate) fn size(&self) -> usize {
        self.servers.len()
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
        let method = finished_message.as_ref().map(|message| &*message.original_name);
        let method = || method.unwrap_or_else(|| record.request().0);
        let describe = || describe_record(record, raft.incarnation.server, method());
        for mut warning in self.checkers.take_warnings() {
            warning.message = self.method_names.substitute(&warning.message, Some(method()));
            self.warnings.push(warning);
        }
        for (stopped_at, is_stopped) in
            self.stopped_at.iter_mut().zip(self.checkers.stopped_checks())
        {
            if is_stopped {
                stopped_at.get_or_insert_with(describe);
            }
        }
        let reason = match (result.err()?, &self.taint) {
            // The servers may communicate in a way that is not recorded.
            (StopReason::Violated(_), _) if self.lacks_requests() => {
                format!("{NO_MESSAGES} ({})", describe())
            }
            (StopReason::Violated(violation), None) => {
                return Some(self.failure(&violation, Some(method())));
            }
            (StopReason::Violated(_), Some(taint)) => taint.clone(),
            (StopReason::Unobservable(reason), _) => format!("{reason} ({})", describe()),
        };
        self.unobservable = Some((reason, record.ns));
        (self.in_flight, self.past_senders, self.pending) = Default::default();
        self.charge = self.budget.charge(self.memory_bytes());
        None
    }

    /// Returns whether the cluster has several servers, but none was seen to send a request.
    fn lacks_requests(&self) -> bool {
        self.rpc_count == 0 && self.size() > 1
    }

    /// Converts `violation` to a failure that uses the submission's names for its RPCs. `method` is
    /// the method of the request or reply that revealed the violation.
    fn failure(&self, violation: &Violation, method: Option<&str>) -> Failure {
        let failure = self.checkers.failure(violation);
        let names = &self.method_names;
        Failure {
            message: names.substitute(&failure.message, method),
            details: failure.details.iter().map(|line| names.substitute(line, None)).collect(),
            hint: failure.hint.map(|hint| Box::new(names.substitute_in_hint(&hint))),
            ..failure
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

    /// Returns the reason why the checkers could no longer follow this cluster. Returns `None` if
    /// that never happened, or happened only while the test was shutting the cluster down.
    fn unobservable_reason(&self) -> Option<&str> {
        let is_before_teardown =
            |(_, ns): &&(_, u64)| *ns == 0 || self.last_alive_ns > ns.saturating_add(TEARDOWN_NS);
        self.unobservable.as_ref().filter(is_before_teardown).map(|(reason, _)| &**reason)
    }

    pub(crate) fn property_checks(&self) -> Vec<Watched> {
        let is_unmatched = self.has_unmatched_handler && self.lacks_requests();
        let unobservable = is_unmatched.then_some(UNMATCHED_OBJECT).or(self.unobservable_reason());
        let mut properties = self.checkers.watched();
        for watched in &mut properties {
            let is_about_applies =
                matches!(watched.property, Property::NoGaps | Property::StateMachineSafety);
            let shared = (self.shares_apply_channel && is_about_applies)
                .then(|| "several Raft servers seem to share one apply channel".into());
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
                format!("{reason} ({})", description.unwrap_or("since the start of the run"))
            });
            watched.hidden = hidden
                .or(unobservable.map(str::to_owned))
                .or(shared)
                .or(unreadable)
                .or(unchecked_skip.map(str::to_owned));
        }
        properties
    }
}

/// Describes a record of `server` for the user, for example "server 2 receives AppendEntries at
/// 3.210 s". `method` is the RPC method of the record's request or reply.
fn describe_record(record: &Record<'_>, server: ServerId, method: &str) -> String {
    let method = strip_service(method);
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
