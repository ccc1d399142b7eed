//! Parses the lines of a trace file into the events of a run.
//!
//! An RPC consists of several lines with the same ID: the request, the reply, and the outcome for
//! the caller. This module joins these lines, so that each request stores its delivery outcome. An
//! event with an unknown kind or unexpected text is shown as it is and causes no error, because a
//! different version of the toolkit may have written the trace.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use protocol::harmless;
use protocol::probe::ThreadStep;
use protocol::trace::{Accepted, Applied, NetworkMode, ServerName, Step, TraceEvent};

use super::actors::ActorTracker;
use super::cluster::Cluster;
use super::model::{
    Answer, Arrival, CallEnd, Event, EventKind, Failed, Fate, Lane, Level, Message, Operation,
    Reply, Request, Role, Server, TestAction, Trace,
};
use super::pings::PingDetector;
use super::roles::RoleTracker;

/// An error that occurs while reading a trace file.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The trace file cannot be opened or read.
    #[error("cannot read the trace file `{file}`: {reason}")]
    Io {
        /// Path of the trace file.
        file: String,
        /// The underlying I/O error.
        reason: io::Error,
    },
    /// A line of the trace file cannot be parsed as an event.
    #[error(
        "`{file}` is not a valid trace file: line {line} cannot be parsed as an event ({reason})"
    )]
    Line {
        /// Path of the trace file.
        file: String,
        /// The number of the invalid line, starting at 1.
        line: u64,
        /// The underlying JSON parse error.
        reason: serde_json::Error,
    },
}

/// Maximum length of a trace line, in bytes. The runtime never writes longer lines, so a longer
/// line is not a valid event.
const MAX_LINE_BYTES: u64 = 1 << 20;

/// Approximate limit on the memory that the events of one trace may use, in bytes.
const MAX_TRACE_BYTES: usize = 64 << 20;

/// Estimated memory use of one event without its text, in bytes.
const EVENT_BYTES: usize = 160;

impl Trace {
    /// Reads the trace file of a run. An incomplete last line is dropped, and so are the events
    /// beyond the memory limit (a few hundred thousand events). In both cases, `is_cut` is set.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read, or if a line is not a valid event.
    pub fn read(file: &Path) -> Result<Self, ReadError> {
        let name = file.display().to_string();
        match File::open(file) {
            Ok(handle) => Self::from_lines(BufReader::new(handle), &name),
            Err(reason) => Err(ReadError::Io { file: name, reason }),
        }
    }

    /// Reads a trace from any buffered reader. `name` identifies the source in error messages.
    ///
    /// # Errors
    /// Returns the same errors as [`read`](Self::read).
    pub fn from_lines(mut lines: impl BufRead, name: &str) -> Result<Self, ReadError> {
        let mut builder = TraceBuilder::default();
        let mut buffer = Vec::new();
        let mut remaining_bytes = MAX_TRACE_BYTES;
        for number in 1.. {
            buffer.clear();
            let read = lines.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut buffer);
            let file = || name.to_owned();
            if read.map_err(|reason| ReadError::Io { file: file(), reason })? == 0 {
                break;
            }
            let has_newline = buffer.ends_with(b"\n");
            match read_line(&buffer) {
                Ok(None) => {}
                Ok(Some(line)) => {
                    let bytes = EVENT_BYTES + line.text.len();
                    let Some(rest) = remaining_bytes.checked_sub(bytes) else {
                        builder.trace.is_cut = true;
                        break;
                    };
                    remaining_bytes = rest;
                    builder.add_line(&line);
                }
                Err(_) if !has_newline => builder.trace.is_cut = true,
                Err(reason) => return Err(ReadError::Line { file: file(), line: number, reason }),
            }
            if !has_newline {
                // A missing newline means that the file has ended, or that the line has reached the
                // length limit.
                builder.trace.is_cut |= buffer.len() as u64 == MAX_LINE_BYTES;
                break;
            }
        }
        builder.actors.finish(&mut builder.trace);
        Ok(builder.trace)
    }
}

pub(super) type Line = protocol::trace::Line<String>;

/// Parses one trace line and sanitizes its strings. Returns `None` for an internal event of the
/// `labrt` runtime.
fn read_line(bytes: &[u8]) -> Result<Option<Line>, serde_json::Error> {
    if protocol::trace::line::is_runtime_event(bytes) {
        return Ok(None);
    }
    let mut line: Line = serde_json::from_slice(bytes)?;
    for text in [&mut line.label, &mut line.kind, &mut line.text] {
        *text = harmless::line(text);
    }
    Ok(Some(line))
}

/// Upper limit for server IDs. Each server gets a column when the trace is displayed, and each
/// column needs memory. Unrealistically large IDs are therefore ignored.
const MAX_SERVERS: u32 = 1000;

/// Builds a `Trace` line by line, and stores the state that is needed to interpret later lines.
#[derive(Default)]
struct TraceBuilder {
    trace: Trace,
    actors: ActorTracker,
    cluster: Cluster,
    roles: RoleTracker,
    pings: PingDetector,
    calls: BTreeMap<u32, CallState>,
    /// The last request for each `(sender, receiver)` pair. A sender's entries are cleared when it
    /// becomes the leader.
    last_requests: BTreeMap<(Server, Server), Message>,
}

/// The state of one RPC, including the indices of its request and reply in the list of events.
struct CallState {
    sent_ns: u64,
    request_index: usize,
    answer_index: Option<usize>,
    /// The delivery outcome to use for the reply if the request is a delayed or duplicated copy.
    /// `None` for an ordinary request.
    copy_arrival: Option<Arrival>,
    is_one_way: bool,
}

impl TraceBuilder {
    fn add_line(&mut self, line: &Line) {
        if self.interpret_line(line).is_none() {
            let (kind, text) = (line.kind.clone(), line.text.clone());
            self.push(line.ns, server_from_label(&line.label), EventKind::Other { kind, text });
            self.actors.attribute_last(line, &self.trace.events);
        }
    }

    /// Interprets `line` and adds its events to the trace. Returns `None` if the line is not
    /// recognized.
    fn interpret_line(&mut self, line: &Line) -> Option<()> {
        let text = &*line.text;
        let event = TraceEvent::of(line.code)?;
        match event {
            TraceEvent::Step => {
                let Step(step) = Step::read(text);
                self.push(line.ns, None, EventKind::Step(step.to_owned()));
            }
            TraceEvent::Apply => {
                let Applied { index, command } = Applied::read(text)?;
                let command = command.to_owned();
                self.push(line.ns, line_server(line), EventKind::Applied { index, command });
            }
            TraceEvent::Accept => {
                let Accepted { index, term, command } = Accepted::read(text)?;
                let command = command.to_owned();
                self.push(line.ns, line_server(line), EventKind::Accepted { index, term, command });
            }
            TraceEvent::Save => {
                self.push(line.ns, line_server(line), EventKind::Saved(text.to_owned()));
            }
            TraceEvent::Agree => self.push(line.ns, None, EventKind::Agreed(text.to_owned())),
            TraceEvent::Leader => {
                let leader = line_server(line)?;
                let role = self.roles.on_leader_claim(leader, line.data);
                self.record_role(line.ns, leader, role);
            }
            TraceEvent::Roles => {
                self.push(line.ns, line_server(line), EventKind::NamedRoles(text.to_owned()));
            }
            TraceEvent::OneWay => self.calls.get_mut(&line.object)?.is_one_way = true,
            TraceEvent::Request => self.record_request(line)?,
            TraceEvent::Answer => self.record_answer(line)?,
            TraceEvent::Rejected => self.record_rejection(line)?,
            TraceEvent::ThreadStep => {
                let step = ThreadStep::new(line.ns, line.label.clone(), text.into(), line.object);
                self.trace.thread_steps.push(step);
            }
            TraceEvent::Log => {
                let (level, text) = (Level::of(line.object)?, text.to_owned());
                self.push(line.ns, server_from_label(&line.label), EventKind::Log { level, text });
                self.actors.attribute_last(line, &self.trace.events);
            }
            TraceEvent::Call
            | TraceEvent::CallReturn
            | TraceEvent::Action
            | TraceEvent::BlameCall => self.actors.record(event, line, &mut self.trace.events),
            TraceEvent::Told => {
                let (kind, text) = (String::new(), text.to_owned());
                self.push(line.ns, line_server(line), EventKind::Other { kind, text });
            }
            TraceEvent::Snapshot | TraceEvent::Invoke | TraceEvent::Return => {
                self.record_operation(event, line);
                let (kind, text) = (line.kind.clone(), text.to_owned());
                self.push(line.ns, line_server(line), EventKind::Other { kind, text });
            }
            TraceEvent::Blame => {
                self.trace.operations.get_mut(line.data as usize)?.is_blamed = true;
            }
            TraceEvent::Start
            | TraceEvent::Crash
            | TraceEvent::Stop
            | TraceEvent::Connect
            | TraceEvent::Disconnect
            | TraceEvent::Cut
            | TraceEvent::Mend
            | TraceEvent::Fault
            | TraceEvent::Reliable
            | TraceEvent::LongDelays
            | TraceEvent::LongReordering => self.record_test_action(event, line)?,
            TraceEvent::Released | TraceEvent::Duplicate => {
                self.record_request_copy(event, line)?;
            }
            TraceEvent::Stall => {
                let stall = EventKind::Other { kind: line.kind.clone(), text: text.to_owned() };
                self.push(line.ns, server_from_label(&line.label), stall);
            }
            _ if self.trace.servers > 0 => self.record_network_event(event, line)?,
            _ => return None,
        }
        Some(())
    }

    fn push(&mut self, at_ns: u64, server: Option<Server>, what: EventKind) {
        self.trace.events.push(Event { at_ns, server, what });
    }

    fn record_operation(&mut self, event: TraceEvent, line: &Line) {
        let operations = &mut self.trace.operations;
        match (event, operations.get_mut(line.data as usize)) {
            (TraceEvent::Invoke, _) => operations.push(Operation {
                client: line.object as Server,
                from_ns: line.ns,
                to_ns: None,
                text: line.text.clone(),
                is_blamed: false,
            }),
            (TraceEvent::Return, Some(operation)) => {
                (operation.to_ns, operation.text) = (Some(line.ns), line.text.clone());
            }
            _ => {}
        }
    }

    fn record_test_action(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
        let driven = match event {
            TraceEvent::Start => TestAction::Start(line_server(line)?),
            TraceEvent::Crash => TestAction::Crash(line_server(line)?),
            TraceEvent::Stop => TestAction::Stop(line_server(line)?),
            TraceEvent::Connect => TestAction::Connect(line_server(line)?),
            TraceEvent::Disconnect => TestAction::Disconnect(line_server(line)?),
            TraceEvent::Cut => {
                TestAction::Cut { from: line_server(line)?, to: line.data.try_into().ok()? }
            }
            TraceEvent::Mend => TestAction::Mend,
            TraceEvent::Fault => {
                let (number, begins, text) = (line.object, line.data != 0, line.text.clone());
                TestAction::Fault { number, begins, text }
            }
            _ => TestAction::Network { mode: NetworkMode::of(event)?, on: line.data != 0 },
        };
        if let TestAction::Start(server) = driven {
            let Trace { servers, clients, .. } = &mut self.trace;
            // Compute the number of clients from the total, because a client may start before the
            // last server starts.
            let total = (*servers + *clients).max(server + 1);
            if line.data == 0 {
                *servers = (*servers).max(server + 1);
            }
            *clients = total - *servers;
            if let Some(protocol::trace::Lane { group, name }) =
                protocol::trace::Lane::read(&line.text)
            {
                self.trace.lanes.insert(server, Lane { group, name: name.to_owned() });
            }
            self.roles.forget(server);
            self.pings.forget(server);
        }
        self.cluster.apply_action(&driven);
        self.push(line.ns, None, EventKind::Action(driven));
        Some(())
    }

    fn record_role(&mut self, at_ns: u64, server: Server, role: Option<Role>) {
        let Some(role) = role else { return };
        if matches!(role, Role::Leader { .. }) {
            self.last_requests.retain(|(leader, _), _| *leader != server);
        }
        self.push(at_ns, Some(server), EventKind::Role(role));
    }

    fn record_request(&mut self, line: &Line) -> Option<()> {
        let from = line_server(line)?;
        let call = u32::try_from(line.data).ok()?;
        let raft_trace::Request { to, message } = raft_trace::Request::read(&line.text)?;
        let is_forwarded = self.roles.is_unelected(from, &message)
            && self.last_requests.iter().any(|((_, to), sent)| *to == from && *sent == message);
        let role = if is_forwarded { None } else { self.roles.on_request(from, &message) };
        self.record_role(line.ns, from, role);
        let previous = self.last_requests.insert((from, to), message.clone());
        let is_idle = previous.is_some_and(|previous| is_redundant(&message, &previous));
        // Mark an unreachable request immediately. The network reports the failure up to 7 s later,
        // and the run may have ended by then.
        let fate = if self.cluster.can_reach(from, to) { Fate::Open } else { Fate::Unreachable };
        let request = Request { call, to, message, fate, is_idle };
        let event_index = self.trace.events.len();
        let state = CallState {
            sent_ns: line.ns,
            request_index: event_index,
            answer_index: None,
            copy_arrival: None,
            is_one_way: false,
        };
        self.calls.insert(call, state);
        self.push(line.ns, Some(from), EventKind::Request(request));
        Some(())
    }

    fn record_answer(&mut self, line: &Line) -> Option<()> {
        let responder = line_server(line)?;
        let call = u32::try_from(line.data).ok()?;
        let origin =
            self.sender_and_request(call).map(|(from, request)| (from, request.message.clone()));
        let reply = normalize_reply_term(
            Reply::read(&line.text)?,
            origin.as_ref().map(|(_, message)| message),
        );
        let role = origin
            .as_ref()
            .and_then(|(from, message)| self.roles.on_reply(responder, *from, message, &reply));
        self.record_role(line.ns, responder, role);
        // Mark the reply to an accepted heartbeat as idle, so that a view of the trace can hide the
        // reply. Later events show the heartbeat's effect, and a separate role event shows a new
        // leader.
        let is_idle =
            origin.as_ref().is_some_and(|(_, message)| accepts_heartbeat(message, &reply));
        let event_index = self.trace.events.len();
        let copy_arrival = self.calls.get(&call).and_then(|call| call.copy_arrival);
        let is_ping = copy_arrival.is_none()
            && origin.as_ref().is_some_and(|(from, message)| {
                self.pings.record(*from, responder, message, &reply)
            });
        let is_one_way = self.calls.get(&call).is_some_and(|call| call.is_one_way);
        let mut arrival =
            copy_arrival.unwrap_or(if is_one_way { Arrival::Unwanted } else { Arrival::Open });
        if let Some(request) = self.request_mut(call).filter(|_| copy_arrival.is_none()) {
            request.is_idle = is_ping || request.is_idle && is_idle && role.is_none();
            match request.fate {
                Fate::CutOff => arrival = Arrival::Discarded,
                _ => request.fate = Fate::Answered,
            }
        }
        if let Some(call) = self.calls.get_mut(&call) {
            call.answer_index = Some(event_index);
        }
        let (from, message) = origin.unzip();
        let answer = Answer { call, from, message, reply, arrival, is_idle: is_idle || is_ping };
        self.push(line.ns, Some(responder), EventKind::Answer(answer));
        Some(())
    }

    /// Marks a request as rejected, because no handler accepts it. Also adds an event with the
    /// reason, unless the request only repeats the sender's previous request to that server.
    fn record_rejection(&mut self, line: &Line) -> Option<()> {
        let request = self.request_mut(line.object)?;
        request.fate = Fate::Rejected;
        if let Request { to, is_idle: false, .. } = *request {
            let rejection =
                EventKind::Other { kind: "rejects".to_owned(), text: line.text.clone() };
            self.push(line.ns, Some(to), rejection);
        }
        Some(())
    }

    /// Links a delayed or duplicated request to the event at which the original request was sent.
    fn record_request_copy(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
        let original_call = u32::try_from(line.data).ok()?;
        let CallState { sent_ns, request_index, is_one_way, .. } =
            *self.calls.get(&original_call)?;
        let age_ns = line.ns.saturating_sub(sent_ns);
        let copy_arrival = if event == TraceEvent::Released {
            let held = self.request_mut(original_call)?;
            (held.call, held.fate) = (line.object, Fate::Held);
            Arrival::OfHeld(age_ns)
        } else {
            Arrival::OfDuplicate(age_ns)
        };
        self.calls.insert(
            line.object,
            CallState {
                sent_ns,
                request_index,
                answer_index: None,
                copy_arrival: Some(copy_arrival),
                is_one_way,
            },
        );
        Some(())
    }

    /// Records the outcome of an RPC that the network reports. Network events about endpoints and
    /// servers are ignored, because they add no information.
    fn record_network_event(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
        let failed = match event {
            TraceEvent::Unreachable => Some(Failed::Unreachable),
            TraceEvent::RequestLost => Some(Failed::RequestLost),
            TraceEvent::RequestHeld => Some(Failed::RequestHeld),
            TraceEvent::ReplyLost => Some(Failed::ReplyLost),
            TraceEvent::CutOff => Some(Failed::CutOff),
            TraceEvent::Receive => None,
            TraceEvent::ReplyDiscarded => {
                self.set_arrival(line.object, Arrival::Discarded);
                return Some(());
            }
            _ => return Some(()),
        };
        let (from, &Request { to, fate, .. }) = self.sender_and_request(line.object)?;
        if fate == Fate::Rejected {
            return Some(());
        }
        let call = &self.calls[&line.object];
        let took_ns = line.ns.saturating_sub(call.sent_ns);
        match failed {
            None => {
                let answer = call.answer_index.map(|answer| &self.trace.events[answer]);
                let delay_ns = answer.map_or(0, |answer| line.ns.saturating_sub(answer.at_ns));
                self.set_arrival(line.object, Arrival::After(delay_ns));
            }
            Some(Failed::ReplyLost) => self.set_arrival(line.object, Arrival::Lost),
            Some(Failed::Unreachable) => self.set_fate(line.object, Fate::Unreachable),
            Some(Failed::RequestLost) => self.set_fate(line.object, Fate::Lost),
            Some(Failed::RequestHeld) => self.set_fate(line.object, Fate::Held),
            Some(Failed::CutOff) => self.set_fate(line.object, Fate::CutOff),
        }
        let outcome = CallEnd { call: line.object, to, failed, took_ns };
        self.push(line.ns, Some(from), EventKind::CallEnd(outcome));
        Some(())
    }

    /// Returns the sender and the request of the RPC with the ID `call`.
    fn sender_and_request(&self, call: u32) -> Option<(Server, &Request)> {
        let event = &self.trace.events[self.calls.get(&call)?.request_index];
        match &event.what {
            EventKind::Request(request) => Some((event.server?, request)),
            _ => None,
        }
    }

    fn request_mut(&mut self, call: u32) -> Option<&mut Request> {
        match &mut self.trace.events[self.calls.get(&call)?.request_index].what {
            EventKind::Request(request) => Some(request),
            _ => None,
        }
    }

    fn set_fate(&mut self, call: u32, fate: Fate) {
        if let Some(request) = self.request_mut(call) {
            request.fate = fate;
        }
    }

    fn set_arrival(&mut self, call: u32, arrival: Arrival) {
        let answer = self
            .calls
            .get(&call)
            .and_then(|state| state.answer_index.filter(|_| state.copy_arrival.is_none()));
        if let Some(answer) = answer
            && let EventKind::Answer(answer) = &mut self.trace.events[answer].what
        {
            answer.arrival = arrival;
        }
    }
}

/// Returns the ID of the server that a trace line refers to, or `None` if the ID is too large.
fn line_server(line: &Line) -> Option<Server> {
    (line.object < MAX_SERVERS).then_some(line.object as Server)
}

/// Returns the ID of the server that a thread belongs to, given a thread label such as
/// `server 2/ticker`.
fn server_from_label(label: &str) -> Option<Server> {
    let ServerName(server) = ServerName::of_thread(label)?;
    (server < MAX_SERVERS as Server).then_some(server)
}

/// Returns `true` if `message` adds no information to the `previous` request. This applies to an
/// identical request, and to a heartbeat with an unchanged term and commit index.
fn is_redundant(message: &Message, previous: &Message) -> bool {
    match (message, previous) {
        (
            Message::Append { term, entries: 0, commit, .. },
            Message::Append { term: term_before, commit: commit_before, .. },
        ) => (term, commit) == (term_before, commit_before),
        _ => message == previous,
    }
}

/// Raises the term of a successful `reply` to at least the term of the request. Some
/// implementations omit the term from a successful reply, because no server reads that term. Other
/// implementations fill in the reply's term before they adopt the request's term.
fn normalize_reply_term(mut reply: Reply, request: Option<&Message>) -> Reply {
    if let Reply::Append { term, success: true, .. } | Reply::Vote { term, granted: true } =
        &mut reply
        && let Some(
            Message::Append { term: request_term, .. } | Message::Vote { term: request_term, .. },
        ) = request
    {
        *term = (*term).max(*request_term);
    }
    reply
}

/// Returns `true` if `message` is a heartbeat and `reply` accepts it in the same term.
fn accepts_heartbeat(message: &Message, reply: &Reply) -> bool {
    match (message, reply) {
        (
            Message::Append { term: request_term, entries: 0, .. },
            Reply::Append { term, success: true, .. },
        ) => request_term == term,
        _ => false,
    }
}
