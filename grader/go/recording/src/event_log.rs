//! Collects the events for a run's trace. The trace is written only at the end of the run, when all
//! participants and the outcome of each call are known.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use protocol::Failure;
use protocol::probe::ThreadStep;
use protocol::trace::{Step, TraceEvent};
use serde_json::Value;

use crate::dialect::Dialect;
use crate::exit::Exit;
use crate::participants::{NodeId, Participants};
use crate::record::{Class, Hook, ObjectId, Record, RecordKind};
use crate::values::{
    ApplyMessage, Command, Pointer, format_value, is_stop_method, parse_json, request_hash,
    strip_service,
};

/// Approximate maximum memory for the collected events, in bytes. This is enough for more events
/// than any trace viewer shows.
const MAX_TOTAL_BYTES: usize = 256 << 20;
/// Estimated memory use of an event in bytes, not counting the fields of its record.
const EVENT_OVERHEAD_BYTES: usize = 200;
/// Maximum time, in nanoseconds, within which separate prints are joined into one output line.
const LINE_JOIN_WINDOW_NS: u64 = 1_000_000;

#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) ns: u64,
    /// The node at which the event happens, or `None` for the test itself.
    pub(crate) node: Option<NodeId>,
    pub(crate) kind: EventKind,
}

#[derive(Debug)]
pub(crate) enum EventKind {
    NodeStarted,
    NodeCrashed,
    ProcessEnded(Exit),
    /// An RPC request is sent. The value is the index in `EventLog::calls`.
    RpcSent(usize),
    RpcReturned(usize),
    /// An RPC handler starts. The value is the hash of the request.
    HandlerStarted(u64),
    /// An RPC handler returns. The values are the index of its start event and the JSON reply.
    HandlerReplied(usize, Box<[u8]>),
    CommandAccepted {
        index: u64,
        term: u64,
        command: Command,
    },
    CommandApplied(u64, Command),
    /// A server reports that it is the leader in the given term.
    LeaderReported(u64),
    /// A client method is called. The string describes the call and its arguments.
    ClientCall(String),
    /// A client method returns. The values are the index of its start event and the results as
    /// text.
    ClientReturn(usize, String),
    Snapshot(SnapshotEvent),
    StateSaved(String),
    ChannelMessage(String),
    PrintedLine(String),
    /// The network endpoint with the given name is enabled (`true`) or disabled (`false`).
    EndpointSwitched(String, bool),
    /// The network method with the given name turns a network mode on or off.
    NetworkModeSet(String, bool),
    /// The scenario player announces that the request of the call with this index is about to be
    /// handled. The `TraceEvent` specifies the kind of delivery.
    RequestArriving(usize, TraceEvent),
    /// The scenario player reports why the call with this index fails.
    RpcFailed(usize, TraceEvent),
    /// A ready-made trace line, with its event type and its `object`, `data` and `text` fields.
    TraceLine(TraceEvent, usize, usize, String),
}

/// A server takes or restores a snapshot.
#[derive(Debug)]
pub(crate) struct SnapshotEvent {
    /// The last log index that the snapshot contains, if the record shows that index.
    pub(crate) index: Option<u64>,
    pub(crate) is_restored: bool,
    pub(crate) text: String,
}

/// A call of a client's method.
#[derive(Debug)]
pub(crate) struct ClientCall {
    pub(crate) call_id: u64,
    pub(crate) method: String,
    /// The arguments that are strings, as the trace shows them.
    pub(crate) texts: Vec<String>,
    pub(crate) start_event: usize,
    /// The index of the event at which the call returned, or `None` if it never returned.
    pub(crate) end_event: Option<usize>,
}

#[derive(Debug)]
pub(crate) struct RpcCall {
    pub(crate) node: Option<NodeId>,
    /// The ID of the calling Raft (the call ID of its constructor), or `None` if the caller is not
    /// a Raft.
    pub(crate) raft: Option<u64>,
    /// The network endpoint through which the RPC is sent.
    pub(crate) endpoint: ObjectId,
    pub(crate) method: String,
    pub(crate) arguments: Box<[u8]>,
    pub(crate) hash: u64,
    /// The index of the return event, followed by the reply. The field is `None` until the RPC
    /// returns. The reply is `None` if the call failed.
    pub(crate) returned: Option<(usize, Option<Box<[u8]>>)>,
}

/// A function call in progress, with the data that is needed to process its end record.
#[derive(Debug)]
enum PendingCall {
    Call(usize),
    Handler {
        /// The index of the event at which the handler started. A wrapper is a node that only
        /// forwards requests to a Raft. If a wrapper forwarded this request, the index is that of
        /// the wrapper's start event.
        start_event: usize,
        /// The hash of the handler's arguments.
        args_hash: u64,
        /// Whether the handler was called by a wrapper that forwards its own request.
        is_inner: bool,
    },
    Start(Command),
    GetState,
    /// A call of a client's method. The value is the index in `EventLog::client_calls`.
    Operation(usize),
    /// A call that creates the network endpoint with the given name.
    MakeEndpoint(String),
}

/// The events of a run in chronological order, from which the trace is written.
#[derive(Debug, Default)]
pub(crate) struct EventLog {
    pub(crate) dialect: Rc<Dialect>,
    pub(crate) events: Vec<Event>,
    pub(crate) calls: Vec<RpcCall>,
    pub(crate) client_calls: Vec<ClientCall>,
    /// The name of each network endpoint.
    pub(crate) endpoint_names: HashMap<ObjectId, String>,
    /// Maps the name of a network endpoint to the name of the server that it is connected to.
    pub(crate) endpoint_targets: HashMap<String, String>,
    /// The recorded lock and wait steps of goroutines, each with the node that the goroutine
    /// belongs to.
    pub(crate) steps: Vec<(Option<NodeId>, ThreadStep)>,
    pub(crate) is_truncated: bool,
    /// The nodes that only forward requests to a Raft, and are therefore not shown as servers.
    pub(crate) wrappers: HashSet<NodeId>,
    /// Whether the run executes an exploration scenario.
    is_scenario: bool,
    pending: HashMap<u64, PendingCall>,
    /// The start events of the handlers in progress, keyed by the handling object and the hash of
    /// the arguments.
    running_handlers: HashMap<(ObjectId, u64), BTreeSet<usize>>,
    /// Maps each storage object that was passed to a constructor to the node that the constructor
    /// created.
    node_by_storage: HashMap<ObjectId, NodeId>,
    /// For each node, the index of the event for a printed line that has no newline yet.
    unfinished_lines: HashMap<Option<NodeId>, usize>,
    bytes: usize,
}

/// Converts a `Step` record to a `ThreadStep`. Goroutines have no names, so the name of the
/// function is used as the thread name.
fn to_thread_step(record: &Record<'_>) -> ThreadStep {
    let function = record.name().rsplit('/').next().unwrap_or_default();
    let function = function.split_once(").").map_or(function, |(_, method)| method);
    let path = String::from_utf8_lossy(record.field(1));
    let file = path.rmatch_indices('/').nth(1).map_or(&*path, |(offset, _)| &path[offset + 1..]);
    ThreadStep::new(record.ns, function.to_owned(), format!("{file}:{}", record.call_id), 0)
}

impl EventLog {
    /// Adds the event for `record` to the log. `violation` is the run's first violation if this
    /// record revealed it, and is logged as well.
    pub(crate) fn process_record(
        &mut self,
        record: &Record<'_>,
        participants: &Participants,
        violation: Option<&Failure>,
    ) {
        self.bytes += EVENT_OVERHEAD_BYTES + record.fields().map(<[u8]>::len).sum::<usize>();
        self.is_truncated |= self.bytes > MAX_TOTAL_BYTES;
        if self.is_truncated {
            return;
        }
        self.is_scenario |= record.kind == RecordKind::Note;
        if record.kind == RecordKind::Print {
            // In a scenario run, skip the test's own output, because it prints `PASS` even if the
            // checkers find a violation.
            let node = participants.node(record.caller);
            if node.is_some() || !self.is_scenario {
                self.on_print(record, node);
            }
            return;
        }
        if let Some((node, kind)) = self.event_from_record(record, participants) {
            self.events.push(Event { ns: record.ns, node, kind });
        }
        if let Some(violation) = violation {
            self.add_step(
                record.ns,
                &format!("{}: {}", violation.title(), violation.full_message()),
            );
        }
    }

    /// Formats the time of `event`, rounded to milliseconds.
    pub(crate) fn time(&self, event: usize) -> String {
        let ms = self.events[event].ns.saturating_add(500_000) / 1_000_000;
        format!("{}.{:03} s", ms / 1000, ms % 1000)
    }

    pub(crate) fn add_step(&mut self, ns: u64, text: &str) {
        let kind = EventKind::TraceLine(TraceEvent::Step, 0, 0, Step(text).to_string());
        self.events.push(Event { ns, node: None, kind });
    }

    /// Converts a note from the scenario player to an event. Returns `None` unless the note's kind
    /// is the name of a `TraceEvent`.
    fn event_from_note(&self, note: &Record<'_>) -> Option<EventKind> {
        use TraceEvent::{Duplicate, Handle, Released, RequestHeld, RequestLost, Unreachable};
        let (name, text) = note.note();
        let event = *TraceEvent::ALL.iter().find(|event| event.kind().name == name)?;
        let object = parse_json(note.field(1))?;
        let call = Some(object).filter(|call| *call < self.calls.len());
        Some(match event {
            Handle | Released | Duplicate => EventKind::RequestArriving(call?, event),
            Unreachable | RequestLost | RequestHeld => EventKind::RpcFailed(call?, event),
            TraceEvent::Step => EventKind::TraceLine(event, 0, 0, Step(text).to_string()),
            _ => EventKind::TraceLine(
                event,
                u16::try_from(object).ok()?.into(),
                parse_json(note.field(2))?,
                text.to_owned(),
            ),
        })
    }

    fn event_from_record(
        &mut self,
        record: &Record<'_>,
        participants: &Participants,
    ) -> Option<(Option<NodeId>, EventKind)> {
        let (caller, object) = (participants.node(record.caller), participants.node(record.object));
        let raft_of = |object| participants.get(object).and_then(|participant| participant.raft);
        Some(match record.kind {
            RecordKind::Program => (caller, EventKind::NodeStarted),
            RecordKind::Exit => (
                Some(participants.process_node(record.object.address as u32)?),
                EventKind::ProcessEnded(Exit::decode(record.call_id)),
            ),
            RecordKind::Begin(Hook::Constructor) => {
                let storages = record.fields().filter_map(parse_json::<Pointer>);
                self.node_by_storage
                    .extend(storages.map(|pointer| record.object_at(pointer.at)).zip(object));
                (object, EventKind::NodeStarted)
            }
            RecordKind::Begin(Hook::Copy) => {
                (Some(self.node_by_storage.remove(&record.object)?), EventKind::NodeCrashed)
            }
            RecordKind::Begin(Hook::Call) => {
                let (method, arguments) = record.request();
                self.pending.insert(record.call_id, PendingCall::Call(self.calls.len()));
                self.calls.push(RpcCall {
                    node: caller,
                    raft: raft_of(record.caller),
                    endpoint: record.object,
                    method: method.to_owned(),
                    arguments: arguments.into(),
                    hash: request_hash(method, arguments),
                    returned: None,
                });
                (caller, EventKind::RpcSent(self.calls.len() - 1))
            }
            RecordKind::Begin(Hook::Handler) => (object, self.on_handler_start(record, object)?),
            RecordKind::Begin(Hook::Method) => (object, self.on_method_call(record)?),
            RecordKind::Begin(Hook::Network) => (None, self.on_network_call(record)?),
            RecordKind::Begin(Hook::Save) => (
                Some(participants.get(record.caller)?.node),
                EventKind::StateSaved(format_saved_sizes(record)),
            ),
            RecordKind::Receive => {
                (Some(caller?), event_from_receive(record, raft_of(record.caller).is_some()))
            }
            RecordKind::End(hook) => match self.on_call_end(record)? {
                EventKind::HandlerReplied(start_event, reply) => {
                    (self.events[start_event].node, EventKind::HandlerReplied(start_event, reply))
                }
                kind => (if hook == Hook::Call { caller } else { object }, kind),
            },
            RecordKind::Note => match self.event_from_note(record)? {
                stall @ EventKind::TraceLine(TraceEvent::Stall, ..) => (caller, stall),
                kind => (None, kind),
            },
            RecordKind::Step => {
                self.steps.push((caller, to_thread_step(record)));
                return None;
            }
            RecordKind::Print | RecordKind::Attempt | RecordKind::WholeValues => return None,
        })
    }

    /// Processes the start of an RPC handler on `node`. If a wrapper has forwarded its own request
    /// to a Raft, the wrapper's event is reassigned to the Raft, and no new event is returned.
    fn on_handler_start(&mut self, record: &Record<'_>, node: Option<NodeId>) -> Option<EventKind> {
        let (method, arguments) = record.request();
        let args_hash = request_hash("", arguments);
        let is_raft_handler = record.class == Class::Raft;
        let outer =
            self.running_handlers.get_mut(&(record.caller, args_hash)).filter(|_| is_raft_handler);
        let outer = outer.and_then(BTreeSet::pop_first);
        let start_event = outer.unwrap_or(self.events.len());
        self.running_handlers.entry((record.object, args_hash)).or_default().insert(start_event);
        self.pending.insert(
            record.call_id,
            PendingCall::Handler { start_event, args_hash, is_inner: outer.is_some() },
        );
        let Some(outer) = outer else {
            return Some(EventKind::HandlerStarted(request_hash(method, arguments)));
        };
        let wrapper = std::mem::replace(&mut self.events[outer].node, node);
        self.wrappers.extend(wrapper.filter(|_| wrapper != node));
        None
    }

    fn on_method_call(&mut self, record: &Record<'_>) -> Option<EventKind> {
        let name = record.name();
        match (record.class, name) {
            (_, name) if is_stop_method(name) => Some(EventKind::NodeCrashed),
            (Class::Raft, "GetState") => {
                self.pending.insert(record.call_id, PendingCall::GetState);
                None
            }
            (Class::Raft, name) if name == self.dialect.start_signature.method => {
                let command = Command::parse(record.field(1))?;
                self.pending.insert(record.call_id, PendingCall::Start(command));
                None
            }
            (Class::Raft, "Snapshot") => Some(EventKind::Snapshot(SnapshotEvent {
                index: parse_json(record.field(1)),
                is_restored: false,
                text: format!("taken at index {}", format_value(record.field(1))),
            })),
            (Class::Client, _) => {
                self.pending
                    .insert(record.call_id, PendingCall::Operation(self.client_calls.len()));
                self.client_calls.push(ClientCall {
                    call_id: record.call_id,
                    method: name.to_owned(),
                    texts: record.fields().skip(1).filter_map(parse_json).collect(),
                    start_event: self.events.len(),
                    end_event: None,
                });
                Some(EventKind::ClientCall(format!(
                    "{name}({})",
                    format_value_list(record.fields().skip(1))
                )))
            }
            _ => None,
        }
    }

    fn on_network_call(&mut self, record: &Record<'_>) -> Option<EventKind> {
        let name = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let values: Vec<Value> = record.fields().skip(1).filter_map(parse_json).collect();
        match (record.name(), &*values) {
            (method, [Value::Bool(on)]) => {
                return Some(EventKind::NetworkModeSet(method.to_owned(), *on));
            }
            ("Enable", [end, Value::Bool(on)]) => {
                // Some networks identify an endpoint by a pointer instead of a name. In that case,
                // use the pointer's text as the endpoint's name.
                self.endpoint_names.extend(
                    end["at"].as_u64().map(|address| (record.object_at(address), name(end))),
                );
                return Some(EventKind::EndpointSwitched(name(end), *on));
            }
            ("Connect", [end, server]) => _ = self.endpoint_targets.insert(name(end), name(server)),
            (_, [end]) => {
                _ = self.pending.insert(record.call_id, PendingCall::MakeEndpoint(name(end)));
            }
            _ => {}
        }
        None
    }

    fn on_call_end(&mut self, record: &Record<'_>) -> Option<EventKind> {
        Some(match self.pending.remove(&record.call_id)? {
            PendingCall::Call(call) => {
                self.calls[call].returned =
                    Some((self.events.len(), record.reply().map(Box::from)));
                EventKind::RpcReturned(call)
            }
            PendingCall::Handler { start_event, args_hash, is_inner } => {
                if let Entry::Occupied(mut handlers) =
                    self.running_handlers.entry((record.object, args_hash))
                {
                    handlers.get_mut().remove(&start_event);
                    if handlers.get().is_empty() {
                        handlers.remove();
                    }
                }
                (!is_inner)
                    .then(|| EventKind::HandlerReplied(start_event, record.field(0).into()))?
            }
            PendingCall::Start(command) => {
                let position = self.dialect.parse_start_result(record)?;
                EventKind::CommandAccepted { index: position.index, term: position.term, command }
            }
            PendingCall::GetState => {
                let (term, is_leader) = self.dialect.parse_state_result(record)?;
                is_leader.then_some(EventKind::LeaderReported(term))?
            }
            PendingCall::Operation(call) => {
                let call = &mut self.client_calls[call];
                call.end_event = Some(self.events.len());
                EventKind::ClientReturn(call.start_event, format_value_list(record.fields()))
            }
            PendingCall::MakeEndpoint(name) => {
                self.endpoint_names
                    .insert(record.object_at(parse_json::<Pointer>(record.field(0))?.at), name);
                return None;
            }
        })
    }

    /// Adds the text that `node` prints to the log. A line gets its position in the log when it
    /// starts, so it appears even if it never gets a newline.
    fn on_print(&mut self, record: &Record<'_>, node: Option<NodeId>) {
        for piece in record.field(0).split_inclusive(|byte| *byte == b'\n') {
            let is_recent = |event_index: &usize| {
                record.ns.saturating_sub(self.events[*event_index].ns) <= LINE_JOIN_WINDOW_NS
            };
            let event_index =
                self.unfinished_lines.remove(&node).filter(is_recent).unwrap_or_else(|| {
                    self.bytes += EVENT_OVERHEAD_BYTES;
                    self.events.push(Event {
                        ns: record.ns,
                        node,
                        kind: EventKind::PrintedLine(String::new()),
                    });
                    self.events.len() - 1
                });
            if let EventKind::PrintedLine(line) = &mut self.events[event_index].kind {
                line.push_str(&String::from_utf8_lossy(piece));
            }
            if !piece.ends_with(b"\n") {
                self.unfinished_lines.insert(node, event_index);
            }
        }
    }
}

impl RpcCall {
    /// Returns the reply that the caller has received, if any.
    pub(crate) fn reply(&self) -> Option<&[u8]> {
        self.returned.as_ref()?.1.as_deref()
    }

    /// Formats the method and the arguments of the request, for example `Put {Key:"a" Value:"b"}`.
    pub(crate) fn describe(&self) -> String {
        format!("{} {}", strip_service(&self.method), format_value(&self.arguments))
    }
}

fn format_value_list<'a>(values: impl Iterator<Item = &'a [u8]>) -> String {
    values.map(format_value).collect::<Vec<_>>().join(", ")
}

/// Formats the sizes of the data in a `Save` record, for example `310 + 52 bytes`.
fn format_saved_sizes(record: &Record<'_>) -> String {
    let sizes =
        record.fields().skip(1).enumerate().filter(|(index, size)| *index == 0 || *size != b"0");
    sizes.map(|(_, size)| format_value(size)).collect::<Vec<_>>().join(" + ") + " bytes"
}

/// Converts the record of a value that was received from a server's channel to an event. If
/// `is_raft` is true, the value is parsed as an apply message.
fn event_from_receive(record: &Record<'_>, is_raft: bool) -> EventKind {
    match is_raft.then(|| ApplyMessage::parse(record.field(0))) {
        Some(ApplyMessage::Command(index, command)) => EventKind::CommandApplied(index, command),
        Some(ApplyMessage::Snapshot(Some(index))) => {
            let text = format!("restored at index {index}");
            EventKind::Snapshot(SnapshotEvent { index: Some(index), is_restored: true, text })
        }
        _ => EventKind::ChannelMessage(format!("delivers {}", format_value(record.field(0)))),
    }
}
