//! The events of a trace, as they come. They wait for the end of the run, when it is known who has
//! taken part and what became of each call.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet, VecDeque};
use std::rc::Rc;

use protocol::Failure;
use protocol::probe::ThreadStep;
use protocol::trace::{Step, TraceEvent};
use serde_json::Value;

use crate::dialect::Dialect;
use crate::participants::{NodeId, Participants};
use crate::record::{Class, Hook, Kind, Object, Record};
use crate::values::{Applied, Command, Pointer, bare, read, request_hash, shown, stops};

/// Bytes of memory that the events may take, about. No reader shows as many.
const ROOM: usize = 256 << 20;
/// Bytes that an event takes besides its record.
const EVENT_BYTES: usize = 200;
/// The pieces of a printed line come within so many nanoseconds.
const SAME_LINE_NS: u64 = 1_000_000;

#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) ns: u64,
    /// None for the test itself.
    pub(crate) node: Option<NodeId>,
    pub(crate) what: What,
}

#[derive(Debug)]
pub(crate) enum What {
    Starts,
    Crashes,
    /// The call at this place among all is sent, or returns.
    Sends(usize),
    Returns(usize),
    /// A handler begins, with the hash of its request. It ends with its reply, and with the place
    /// of the event at which it began.
    Handles(u64),
    Answers(usize, Box<[u8]>),
    Accepts {
        index: u64,
        term: u64,
        command: Command,
    },
    Applies(u64, Command),
    /// A server says that it leads this term.
    Leads(u64),
    /// A client's method begins, or the one that began at this event ends; each in words.
    Invokes(String),
    Completes(usize, String),
    Snapshot(String),
    Saves(String),
    Tells(String),
    Prints(String),
    /// The end of this name is switched on or off.
    Enables(String, bool),
    /// The network's method of this name sets a mode.
    Sets(String, bool),
    /// Our player says that the request of this call is about to be handled, and in which way.
    Arrives(usize, TraceEvent),
    /// Our player says why this call fails.
    Fails(usize, TraceEvent),
    /// A line of the trace, with its object, data and text.
    Line(TraceEvent, usize, usize, String),
}

#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) node: Option<NodeId>,
    /// The Raft that makes it, by the number of its constructor's call.
    pub(crate) raft: Option<u64>,
    /// The end that it goes through.
    pub(crate) end: Object,
    pub(crate) method: String,
    pub(crate) arguments: Box<[u8]>,
    pub(crate) hash: u64,
    /// The event at which it returns, and its reply if it has one.
    pub(crate) returned: Option<(usize, Option<Box<[u8]>>)>,
}

/// A function that has begun, as far as its end matters.
#[derive(Debug)]
enum Pending {
    Call(usize),
    Handler {
        /// The event at which it began, or its wrapper did.
        begun: usize,
        /// The hash of its arguments.
        content: u64,
        /// Whether a wrapper has called it.
        is_inner: bool,
    },
    Start(Command),
    GetState,
    Operation(usize),
    /// One that makes the end of this name.
    MakeEnd(String),
}

#[derive(Debug, Default)]
pub(crate) struct Story {
    pub(crate) dialect: Rc<Dialect>,
    pub(crate) events: Vec<Event>,
    pub(crate) calls: Vec<Call>,
    /// The names of the network's ends, and those of the servers that they lead to.
    pub(crate) ends: HashMap<Object, String>,
    pub(crate) targets: HashMap<String, String>,
    /// The steps that a probe has watched, each with the node that its goroutine works for.
    pub(crate) steps: Vec<(Option<NodeId>, ThreadStep)>,
    pub(crate) is_cut: bool,
    /// The nodes that pass requests on to a Raft, and so are no servers themselves.
    pub(crate) wrappers: HashSet<NodeId>,
    /// Whether our player makes the run.
    is_played: bool,
    pending: HashMap<u64, Pending>,
    /// The events at which the running handlers began, by object and hash of the arguments.
    handling: HashMap<(Object, u64), VecDeque<usize>>,
    /// The nodes of the storages that Rafts were made with.
    storages: HashMap<Object, NodeId>,
    /// The event of each node's printed line that has not ended.
    lines: HashMap<Option<NodeId>, usize>,
    bytes: usize,
}

/// Reads a record of a step. A goroutine has no name, so its function stands for it.
fn thread_step(record: &Record<'_>) -> ThreadStep {
    let function = record.name().rsplit('/').next().unwrap_or_default();
    let function = function.split_once(").").map_or(function, |(_, method)| method);
    let path = String::from_utf8_lossy(record.field(1));
    let file = path.rmatch_indices('/').nth(1).map_or(&*path, |(at, _)| &path[at + 1..]);
    ThreadStep::new(record.ns, function.to_owned(), format!("{file}:{}", record.number), 0)
}

impl Story {
    /// Takes in a record, and the run's first `violation` if that record shows it.
    pub(crate) fn take(
        &mut self,
        record: &Record<'_>,
        who: &Participants,
        violation: Option<&Failure>,
    ) {
        self.bytes += EVENT_BYTES + record.fields().map(<[u8]>::len).sum::<usize>();
        self.is_cut |= self.bytes > ROOM;
        if self.is_cut {
            return;
        }
        self.is_played |= record.kind == Kind::Note;
        if record.kind == Kind::Print {
            // The player's test prints `PASS`, whatever the checkers find.
            let node = who.node(record.caller);
            if node.is_some() || !self.is_played {
                self.prints(record, node);
            }
            return;
        }
        if let Some((node, what)) = self.event(record, who) {
            self.events.push(Event { ns: record.ns, node, what });
        }
        if let Some(violation) = violation {
            self.add_step(record.ns, &format!("{}: {}", violation.title(), violation.message));
        }
    }

    pub(crate) fn add_step(&mut self, ns: u64, text: &str) {
        let what = What::Line(TraceEvent::Step, 0, 0, Step(text).to_string());
        self.events.push(Event { ns, node: None, what });
    }

    /// Reads a note of our player that has the name of an event of the trace.
    fn noted(&self, note: &Record<'_>) -> Option<What> {
        use TraceEvent::{Duplicate, Handle, Released, RequestHeld, RequestLost, Unreachable};
        let (name, text) = note.note();
        let event = *TraceEvent::ALL.iter().find(|event| event.kind().name == name)?;
        let object = read(note.field(1))?;
        let call = Some(object).filter(|call| *call < self.calls.len());
        Some(match event {
            Handle | Released | Duplicate => What::Arrives(call?, event),
            Unreachable | RequestLost | RequestHeld => What::Fails(call?, event),
            TraceEvent::Step => What::Line(event, 0, 0, Step(text).to_string()),
            _ => What::Line(
                event,
                u16::try_from(object).ok()?.into(),
                read(note.field(2))?,
                text.to_owned(),
            ),
        })
    }

    fn event(&mut self, record: &Record<'_>, who: &Participants) -> Option<(Option<NodeId>, What)> {
        let (caller, object) = (who.node(record.caller), who.node(record.object));
        let raft_of = |object| who.of(object).and_then(|it| it.raft);
        Some(match record.kind {
            Kind::Program => (caller, What::Starts),
            Kind::Exit => (Some(who.process(record.object.address as u32)?), What::Crashes),
            Kind::Begin(Hook::Constructor) => {
                let storages = record.fields().filter_map(read::<Pointer>);
                self.storages.extend(storages.map(|it| record.at(it.at)).zip(object));
                (object, What::Starts)
            }
            Kind::Begin(Hook::Copy) => (Some(self.storages.remove(&record.object)?), What::Crashes),
            Kind::Begin(Hook::Call) => {
                let (method, arguments) = record.request();
                self.pending.insert(record.number, Pending::Call(self.calls.len()));
                self.calls.push(Call {
                    node: caller,
                    raft: raft_of(record.caller),
                    end: record.object,
                    method: method.to_owned(),
                    arguments: arguments.into(),
                    hash: request_hash(method, arguments),
                    returned: None,
                });
                (caller, What::Sends(self.calls.len() - 1))
            }
            Kind::Begin(Hook::Handler) => (object, self.handles(record, object)?),
            Kind::Begin(Hook::Method) => (object, self.is_called(record)?),
            Kind::Begin(Hook::Network) => (None, self.arranges(record)?),
            Kind::Begin(Hook::Save) => {
                (Some(who.of(record.caller)?.node), What::Saves(saved(record)))
            }
            Kind::Receive => (Some(caller?), received(record, raft_of(record.caller).is_some())),
            Kind::End(hook) => match self.ends(record)? {
                What::Answers(begun, reply) => {
                    (self.events[begun].node, What::Answers(begun, reply))
                }
                what => (if hook == Hook::Call { caller } else { object }, what),
            },
            Kind::Note => (None, self.noted(record)?),
            Kind::Step => {
                self.steps.push((caller, thread_step(record)));
                return None;
            }
            Kind::Print | Kind::Attempt => return None,
        })
    }

    /// A handler of `node` begins. If a wrapper has passed its own request on to a Raft, that is
    /// one event, and the Raft's.
    fn handles(&mut self, record: &Record<'_>, node: Option<NodeId>) -> Option<What> {
        let (method, arguments) = record.request();
        let content = request_hash("", arguments);
        let is_of_raft = record.class == Class::Raft;
        let outer = self.handling.get_mut(&(record.caller, content)).filter(|_| is_of_raft);
        let outer = outer.and_then(VecDeque::pop_front);
        let begun = outer.unwrap_or(self.events.len());
        self.handling.entry((record.object, content)).or_default().push_back(begun);
        self.pending
            .insert(record.number, Pending::Handler { begun, content, is_inner: outer.is_some() });
        let Some(outer) = outer else {
            return Some(What::Handles(request_hash(method, arguments)));
        };
        let wrapper = std::mem::replace(&mut self.events[outer].node, node);
        self.wrappers.extend(wrapper.filter(|_| wrapper != node));
        None
    }

    fn is_called(&mut self, record: &Record<'_>) -> Option<What> {
        let name = record.name();
        match (record.class, name) {
            (_, name) if stops(name) => Some(What::Crashes),
            (Class::Raft, "GetState") => {
                self.pending.insert(record.number, Pending::GetState);
                None
            }
            (Class::Raft, name) if name == self.dialect.start.method => {
                let command = Command::read(record.field(1))?;
                self.pending.insert(record.number, Pending::Start(command));
                None
            }
            (Class::Raft, "Snapshot") => {
                Some(What::Snapshot(format!("taken at {}", shown(record.field(1)))))
            }
            (Class::Client, _) => {
                self.pending.insert(record.number, Pending::Operation(self.events.len()));
                Some(What::Invokes(format!("{name}({})", listed(record.fields().skip(1)))))
            }
            _ => None,
        }
    }

    fn arranges(&mut self, record: &Record<'_>) -> Option<What> {
        let name = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let values: Vec<Value> = record.fields().skip(1).filter_map(read).collect();
        match (record.name(), &*values) {
            (method, [Value::Bool(on)]) => return Some(What::Sets(method.to_owned(), *on)),
            ("Enable", [end, Value::Bool(on)]) => {
                // A network may take the end itself in place of a name.
                self.ends.extend(end["at"].as_u64().map(|at| (record.at(at), name(end))));
                return Some(What::Enables(name(end), *on));
            }
            ("Connect", [end, server]) => _ = self.targets.insert(name(end), name(server)),
            (_, [end]) => _ = self.pending.insert(record.number, Pending::MakeEnd(name(end))),
            _ => {}
        }
        None
    }

    fn ends(&mut self, record: &Record<'_>) -> Option<What> {
        Some(match self.pending.remove(&record.number)? {
            Pending::Call(call) => {
                self.calls[call].returned =
                    Some((self.events.len(), record.reply().map(Box::from)));
                What::Returns(call)
            }
            Pending::Handler { begun, content, is_inner } => {
                if let Entry::Occupied(mut all) = self.handling.entry((record.object, content)) {
                    all.get_mut().retain(|other| *other != begun);
                    if all.get().is_empty() {
                        all.remove();
                    }
                }
                (!is_inner).then(|| What::Answers(begun, record.field(0).into()))?
            }
            Pending::Start(command) => {
                let place = self.dialect.accepted(record)?;
                What::Accepts { index: place.index, term: place.term, command }
            }
            Pending::GetState => {
                let (term, leads) = self.dialect.state(record)?;
                leads.then_some(What::Leads(term))?
            }
            Pending::Operation(begun) => What::Completes(begun, listed(record.fields())),
            Pending::MakeEnd(name) => {
                self.ends.insert(record.at(read::<Pointer>(record.field(0))?.at), name);
                return None;
            }
        })
    }

    /// Takes in what `node` prints. A line stands where it begins, even if it never ends.
    fn prints(&mut self, record: &Record<'_>, node: Option<NodeId>) {
        for piece in record.field(0).split_inclusive(|byte| *byte == b'\n') {
            let is_recent =
                |place: &usize| record.ns.saturating_sub(self.events[*place].ns) <= SAME_LINE_NS;
            let place = self.lines.remove(&node).filter(is_recent).unwrap_or_else(|| {
                self.bytes += EVENT_BYTES;
                self.events.push(Event { ns: record.ns, node, what: What::Prints(String::new()) });
                self.events.len() - 1
            });
            if let What::Prints(line) = &mut self.events[place].what {
                line.push_str(&String::from_utf8_lossy(piece));
            }
            if !piece.ends_with(b"\n") {
                self.lines.insert(node, place);
            }
        }
    }
}

impl Call {
    /// The method and the fields of its request: `Put {Key:"a" Value:"b"}`.
    pub(crate) fn words(&self) -> String {
        format!("{} {}", bare(&self.method), shown(&self.arguments))
    }
}

fn listed<'a>(values: impl Iterator<Item = &'a [u8]>) -> String {
    values.map(shown).collect::<Vec<_>>().join(", ")
}

/// How much a call of a storage writes: `310 + 52 bytes`.
fn saved(record: &Record<'_>) -> String {
    let sizes = record.fields().skip(1).enumerate().filter(|(at, it)| *at == 0 || *it != b"0");
    sizes.map(|(_, size)| shown(size)).collect::<Vec<_>>().join(" + ") + " bytes"
}

/// What has come through a channel of a server, which `is_raft` or not.
fn received(record: &Record<'_>, is_raft: bool) -> What {
    match is_raft.then(|| Applied::read(record.field(0))) {
        Some(Applied::Command(index, command)) => What::Applies(index, command),
        Some(Applied::Snapshot(Some(index))) => What::Snapshot(format!("restored at {index}")),
        _ => What::Tells(format!("delivers {}", shown(record.field(0)))),
    }
}
