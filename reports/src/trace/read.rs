//! From the lines of a trace to the events of a run.
//!
//! A call is several lines with one number: the request, the answer, and how it ended for its
//! caller. They are joined here, so that a request knows its fate. What a line does not say in the
//! way that is expected is shown as it is, never an error: a trace may be from another version.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use protocol::harmless;
use protocol::probe::ThreadStep;
use protocol::trace::{Accepted, Applied, NetworkMode, ServerName, Step, TraceEvent};

use super::cluster::Cluster;
use super::model::{
    Answer, Arrival, CallEnd, Driven, Event, EventKind, Failed, Fate, Lane, Level, Message,
    Operation, Reply, Request, Role, Server, Trace,
};
use super::pings::Pings;
use super::roles::Roles;

/// Why a trace cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file cannot be read.
    #[error("cannot read the trace {file}: {reason}")]
    Io {
        /// The file.
        file: String,
        /// Why not.
        reason: io::Error,
    },
    /// A line is no event.
    #[error("{file} is not a trace: line {line} is not an event ({reason})")]
    Line {
        /// The file.
        file: String,
        /// The line's number, from 1.
        line: u64,
        /// Why not.
        reason: serde_json::Error,
    },
}

/// Bytes of a line that are read. The runtime writes no longer ones; what has no end is no event.
const MOST_LINE: u64 = 1 << 20;

/// Bytes of memory that the events of a trace may take, about.
const ROOM: usize = 64 << 20;

/// Bytes that an event takes besides its text.
const EVENT_BYTES: usize = 160;

impl Trace {
    /// Reads the trace file that a run wrote. A last line that breaks off is left out and noted; so
    /// is all that is more than a reader can look at, some hundred thousand events.
    ///
    /// # Errors
    /// When the file cannot be read, or a line of it is no event.
    pub fn read(file: &Path) -> Result<Self, ReadError> {
        let name = file.display().to_string();
        match File::open(file) {
            Ok(open) => Self::from_lines(BufReader::new(open), &name),
            Err(reason) => Err(ReadError::Io { file: name, reason }),
        }
    }

    /// The same from any source, which errors call `name`.
    ///
    /// # Errors
    /// As [`read`](Self::read).
    pub fn from_lines(mut lines: impl BufRead, name: &str) -> Result<Self, ReadError> {
        let mut reader = Reader::default();
        let mut buffer = Vec::new();
        let mut room = ROOM;
        for number in 1.. {
            buffer.clear();
            let read = lines.by_ref().take(MOST_LINE).read_until(b'\n', &mut buffer);
            let file = || name.to_owned();
            if read.map_err(|reason| ReadError::Io { file: file(), reason })? == 0 {
                break;
            }
            let is_whole = buffer.ends_with(b"\n");
            match read_line(&buffer) {
                Ok(None) => {}
                Ok(Some(line)) => {
                    let bytes = EVENT_BYTES + line.text.len();
                    let Some(left) = room.checked_sub(bytes) else {
                        reader.trace.is_cut = true;
                        break;
                    };
                    room = left;
                    reader.take(&line);
                }
                Err(_) if !is_whole => reader.trace.is_cut = true,
                Err(reason) => return Err(ReadError::Line { file: file(), line: number, reason }),
            }
            if !is_whole {
                // The end of the file, or of what a line may be.
                reader.trace.is_cut |= buffer.len() as u64 == MOST_LINE;
                break;
            }
        }
        Ok(reader.trace)
    }
}

type Line = protocol::trace::Line<String>;

/// Reads a line and makes its texts harmless; `None` for an event of the runtime.
fn read_line(bytes: &[u8]) -> Result<Option<Line>, serde_json::Error> {
    if protocol::trace::line::is_of_the_runtime(bytes) {
        return Ok(None);
    }
    let mut line: Line = serde_json::from_slice(bytes)?;
    for text in [&mut line.label, &mut line.kind, &mut line.text] {
        *text = harmless::line(text);
    }
    Ok(Some(line))
}

/// A column takes memory, so a number that no cluster has gets none.
const MOST_SERVERS: u32 = 1000;

/// The trace, as far as it is told.
#[derive(Default)]
struct Reader {
    trace: Trace,
    cluster: Cluster,
    roles: Roles,
    pings: Pings,
    calls: BTreeMap<u32, Call>,
    /// The last message that a server sent to another one, in its present role.
    asked: BTreeMap<(Server, Server), Message>,
}

/// Where the events of a call stand.
struct Call {
    sent_ns: u64,
    request: usize,
    answer: Option<usize>,
    /// For a request that arrives late or again: what becomes of its answer.
    copy: Option<Arrival>,
    is_one_way: bool,
}

impl Reader {
    fn take(&mut self, line: &Line) {
        if self.tell(line).is_none() {
            let (kind, text) = (line.kind.clone(), line.text.clone());
            self.push(line.ns, of_label(&line.label), EventKind::Other { kind, text });
        }
    }

    /// Tells what the line means; `None` when that is not known.
    fn tell(&mut self, line: &Line) -> Option<()> {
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
                self.push(line.ns, server(line), EventKind::Applied { index, command });
            }
            TraceEvent::Accept => {
                let Accepted { index, term, command } = Accepted::read(text)?;
                let command = command.to_owned();
                self.push(line.ns, server(line), EventKind::Accepted { index, term, command });
            }
            TraceEvent::Save => self.push(line.ns, server(line), EventKind::Saved(text.to_owned())),
            TraceEvent::Agree => self.push(line.ns, None, EventKind::Agreed(text.to_owned())),
            TraceEvent::Leader => {
                let leader = server(line)?;
                let role = self.roles.leads(leader, line.data);
                self.tell_role(line.ns, leader, role);
            }
            TraceEvent::Roles => {
                self.push(line.ns, server(line), EventKind::NamedRoles(text.to_owned()));
            }
            TraceEvent::OneWay => self.calls.get_mut(&line.object)?.is_one_way = true,
            TraceEvent::Request => self.tell_request(line)?,
            TraceEvent::Answer => self.tell_answer(line)?,
            TraceEvent::Rejected => self.tell_rejection(line)?,
            TraceEvent::ThreadStep => {
                let step = ThreadStep::new(line.ns, line.label.clone(), text.into(), line.object);
                self.trace.thread_steps.push(step);
            }
            TraceEvent::Log => {
                let (level, text) = (Level::of(line.object)?, text.to_owned());
                self.push(line.ns, of_label(&line.label), EventKind::Log { level, text });
            }
            TraceEvent::Told => {
                let (kind, text) = (String::new(), text.to_owned());
                self.push(line.ns, server(line), EventKind::Other { kind, text });
            }
            TraceEvent::Snapshot | TraceEvent::Invoke | TraceEvent::Return => {
                self.tell_operation(event, line);
                let (kind, text) = (line.kind.clone(), text.to_owned());
                self.push(line.ns, server(line), EventKind::Other { kind, text });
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
            | TraceEvent::LongReordering => self.tell_driven(event, line)?,
            TraceEvent::Released | TraceEvent::Duplicate => self.tell_copy(event, line)?,
            _ if self.trace.servers > 0 => self.tell_network(event, line)?,
            _ => return None,
        }
        Some(())
    }

    fn push(&mut self, at_ns: u64, server: Option<Server>, what: EventKind) {
        self.trace.events.push(Event { at_ns, server, what });
    }

    fn tell_operation(&mut self, event: TraceEvent, line: &Line) {
        let operations = &mut self.trace.operations;
        match (event, operations.get_mut(line.data as usize)) {
            (TraceEvent::Invoke, _) => operations.push(Operation {
                client: line.object as Server,
                from_ns: line.ns,
                to_ns: None,
                text: line.text.clone(),
                is_blamed: false,
            }),
            (TraceEvent::Return, Some(it)) => {
                (it.to_ns, it.text) = (Some(line.ns), line.text.clone());
            }
            _ => {}
        }
    }

    fn tell_driven(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
        let driven = match event {
            TraceEvent::Start => Driven::Start(server(line)?),
            TraceEvent::Crash => Driven::Crash(server(line)?),
            TraceEvent::Stop => Driven::Stop(server(line)?),
            TraceEvent::Connect => Driven::Connect(server(line)?),
            TraceEvent::Disconnect => Driven::Disconnect(server(line)?),
            TraceEvent::Cut => Driven::Cut { from: server(line)?, to: line.data.try_into().ok()? },
            TraceEvent::Mend => Driven::Mend,
            TraceEvent::Fault => {
                let (number, begins, text) = (line.object, line.data != 0, line.text.clone());
                Driven::Fault { number, begins, text }
            }
            _ => Driven::Network { mode: NetworkMode::of(event)?, on: line.data != 0 },
        };
        if let Driven::Start(server) = driven {
            let Trace { servers, clients, .. } = &mut self.trace;
            // A client may start before the last server does.
            let all = (*servers + *clients).max(server + 1);
            if line.data == 0 {
                *servers = (*servers).max(server + 1);
            }
            *clients = all - *servers;
            if let Some(protocol::trace::Lane { group, name }) =
                protocol::trace::Lane::read(&line.text)
            {
                self.trace.lanes.insert(server, Lane { group, name: name.to_owned() });
            }
            self.roles.forget(server);
            self.pings.forget(server);
        }
        self.cluster.drive(&driven);
        self.push(line.ns, None, EventKind::Driven(driven));
        Some(())
    }

    fn tell_role(&mut self, at_ns: u64, server: Server, role: Option<Role>) {
        let Some(role) = role else { return };
        if matches!(role, Role::Leader { .. }) {
            self.asked.retain(|(leader, _), _| *leader != server);
        }
        self.push(at_ns, Some(server), EventKind::Role(role));
    }

    fn tell_request(&mut self, line: &Line) -> Option<()> {
        let from = server(line)?;
        let call = u32::try_from(line.data).ok()?;
        let raft_trace::Request { to, message } = raft_trace::Request::read(&line.text)?;
        let role = self.roles.sends(from, &message);
        self.tell_role(line.ns, from, role);
        let before = self.asked.insert((from, to), message.clone());
        let is_idle = before.is_some_and(|before| says_nothing_new(&message, &before));
        // The network tells its caller of it up to 7 s later, when the run may be over.
        let fate = if self.cluster.reaches(from, to) { Fate::Open } else { Fate::Unreachable };
        let request = Request { call, to, message, fate, is_idle };
        let place = self.trace.events.len();
        let places =
            Call { sent_ns: line.ns, request: place, answer: None, copy: None, is_one_way: false };
        self.calls.insert(call, places);
        self.push(line.ns, Some(from), EventKind::Request(request));
        Some(())
    }

    fn tell_answer(&mut self, line: &Line) -> Option<()> {
        let at = server(line)?;
        let call = u32::try_from(line.data).ok()?;
        let asked = self.asked(call).map(|(from, request)| (from, request.message.clone()));
        let reply = with_term(Reply::read(&line.text)?, asked.as_ref().map(|(_, message)| message));
        let role = asked
            .as_ref()
            .and_then(|(from, message)| self.roles.answers(at, *from, message, &reply));
        self.tell_role(line.ns, at, role);
        // The next events show the good of it; the role shows that there is a new leader.
        let is_idle = asked.as_ref().is_some_and(|(_, message)| accepts_heartbeat(message, &reply));
        let place = self.trace.events.len();
        let copy = self.calls.get(&call).and_then(|call| call.copy);
        let is_ping = copy.is_none()
            && asked.as_ref().is_some_and(|(from, it)| self.pings.note(*from, at, it, &reply));
        let is_one_way = self.calls.get(&call).is_some_and(|call| call.is_one_way);
        let mut arrival =
            copy.unwrap_or(if is_one_way { Arrival::Unwanted } else { Arrival::Open });
        if let Some(request) = self.request_mut(call).filter(|_| copy.is_none()) {
            request.is_idle = is_ping || request.is_idle && is_idle && role.is_none();
            match request.fate {
                Fate::CutOff => arrival = Arrival::Discarded,
                _ => request.fate = Fate::Answered,
            }
        }
        if let Some(call) = self.calls.get_mut(&call) {
            call.answer = Some(place);
        }
        let (from, message) = asked.unzip();
        let answer = Answer { call, from, message, reply, arrival, is_idle: is_idle || is_ping };
        self.push(line.ns, Some(at), EventKind::Answer(answer));
        Some(())
    }

    /// Marks a request that no handler takes, and says why unless it is a repeat.
    fn tell_rejection(&mut self, line: &Line) -> Option<()> {
        let request = self.request_mut(line.object)?;
        request.fate = Fate::Rejected;
        if let Request { to, is_idle: false, .. } = *request {
            let why = EventKind::Other { kind: "rejects".to_owned(), text: line.text.clone() };
            self.push(line.ns, Some(to), why);
        }
        Some(())
    }

    /// Joins a request that arrives late or again to the event at which it was sent.
    fn tell_copy(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
        let first = u32::try_from(line.data).ok()?;
        let Call { sent_ns, request, is_one_way, .. } = *self.calls.get(&first)?;
        let age_ns = line.ns.saturating_sub(sent_ns);
        let copy = if event == TraceEvent::Released {
            let held = self.request_mut(first)?;
            (held.call, held.fate) = (line.object, Fate::Held);
            Arrival::OfHeld(age_ns)
        } else {
            Arrival::OfDuplicate(age_ns)
        };
        self.calls.insert(
            line.object,
            Call { sent_ns, request, answer: None, copy: Some(copy), is_one_way },
        );
        Some(())
    }

    /// Tells the fate of a call in the network. The network's own account of ends and servers says
    /// nothing new.
    fn tell_network(&mut self, event: TraceEvent, line: &Line) -> Option<()> {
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
        let (from, &Request { to, fate, .. }) = self.asked(line.object)?;
        if fate == Fate::Rejected {
            return Some(());
        }
        let call = &self.calls[&line.object];
        let took_ns = line.ns.saturating_sub(call.sent_ns);
        match failed {
            None => {
                let answer = call.answer.map(|answer| &self.trace.events[answer]);
                let after = answer.map_or(0, |answer| line.ns.saturating_sub(answer.at_ns));
                self.set_arrival(line.object, Arrival::After(after));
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

    /// The server that sent the request of a call, and the request.
    fn asked(&self, call: u32) -> Option<(Server, &Request)> {
        let event = &self.trace.events[self.calls.get(&call)?.request];
        match &event.what {
            EventKind::Request(request) => Some((event.server?, request)),
            _ => None,
        }
    }

    fn request_mut(&mut self, call: u32) -> Option<&mut Request> {
        match &mut self.trace.events[self.calls.get(&call)?.request].what {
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
        let answer = self.calls.get(&call).and_then(|it| it.answer.filter(|_| it.copy.is_none()));
        if let Some(answer) = answer
            && let EventKind::Answer(answer) = &mut self.trace.events[answer].what
        {
            answer.arrival = arrival;
        }
    }
}

/// The server that the line is about.
fn server(line: &Line) -> Option<Server> {
    (line.object < MOST_SERVERS).then_some(line.object as Server)
}

/// The server that a thread belongs to: `server 2/ticker`.
fn of_label(label: &str) -> Option<Server> {
    let ServerName(server) = ServerName::of_thread(label)?;
    (server < MOST_SERVERS as Server).then_some(server)
}

/// Whether a request says nothing that the one before did not say: the same once more, or a
/// heartbeat without news of the commit index.
fn says_nothing_new(message: &Message, before: &Message) -> bool {
    match (message, before) {
        (
            Message::Append { term, entries: 0, commit, .. },
            Message::Append { term: term_before, commit: commit_before, .. },
        ) => (term, commit) == (term_before, commit_before),
        _ => message == before,
    }
}

/// Some leave the term out of a success, where nobody reads it, or fill it in before they enter the
/// term of the request.
fn with_term(mut reply: Reply, asked: Option<&Message>) -> Reply {
    if let Reply::Append { term, success: true, .. } | Reply::Vote { term, granted: true } =
        &mut reply
        && let Some(Message::Append { term: asked, .. } | Message::Vote { term: asked, .. }) = asked
    {
        *term = (*term).max(*asked);
    }
    reply
}

/// Whether a follower accepts a heartbeat, as it should.
fn accepts_heartbeat(message: &Message, reply: &Reply) -> bool {
    match (message, reply) {
        (
            Message::Append { term: asked, entries: 0, .. },
            Reply::Append { term, success: true, .. },
        ) => asked == term,
        _ => false,
    }
}
