//! The story of a run as the lines of a trace, which read like those of a lab in Rust.

use std::collections::{HashMap, HashSet};
use std::fmt::Display;
use std::io::{self, Write};

use protocol::probe::ThreadStep;
use protocol::trace::log::{Level, Target};
use protocol::trace::{self, Accepted, Lane, Line, NetworkMode, ServerName, TraceEvent};
use raft_checkers::Request;

use crate::calls::Deliveries;
use crate::groups::{Groups, Raft};
use crate::lanes::Lanes;
use crate::links::Links;
use crate::participants::{NodeId, Participants};
use crate::story::{Call, Event, Story, What};
use crate::values::shown;

/// A tester switches the ends of one change within so many nanoseconds.
const TOGETHER_NS: u64 = 1_000_000;

/// Writes the trace. The operations that begin at the `blamed` events are marked in it.
pub(crate) fn write(
    story: &Story,
    who: &Participants,
    groups: &Groups,
    blamed: &[usize],
    to: &mut dyn Write,
) -> io::Result<()> {
    let lanes = Lanes::new(story, who, groups);
    if lanes.names.is_empty() && story.steps.is_empty() {
        return Ok(());
    }
    let mut writer = Writer {
        story,
        groups,
        deliveries: Deliveries::of(story, groups, &lanes),
        lanes,
        rafts: groups.rafts.values().map(|raft| (raft.node, raft)).collect(),
        links: Links::default(),
        lives: HashMap::new(),
        started: HashSet::new(),
        fates: HashMap::new(),
        operations: HashMap::new(),
        leaders: HashSet::new(),
        is_changed: false,
        ns: 0,
        lines: Vec::new(),
    };
    for (place, event) in story.events.iter().enumerate() {
        writer.ns = event.ns;
        writer.tell(place, event);
        writer.tell_links(place);
        to.write_all(&writer.lines)?;
        writer.lines.clear();
    }
    for (node, ThreadStep { at_ns, thread, place, .. }) in &story.steps {
        let lane = node.and_then(|node| writer.lanes.of(Some(node)));
        let label = lane.map_or(thread.clone(), |lane| format!("{}/{thread}", ServerName(lane)));
        let trace::Kind { code, name: kind } = TraceEvent::ThreadStep.kind();
        Line { ns: *at_ns, thread: 0, label: &*label, code, kind, object: 0, data: 0, text: place }
            .write(&mut writer.lines);
    }
    for begun in blamed {
        if let Some(&number) = writer.operations.get(begun) {
            writer.line(TraceEvent::Blame, 0, number, "");
        }
    }
    to.write_all(&writer.lines)?;
    // A line that breaks off tells the reader that the run went on.
    to.write_all(if story.is_cut { b"{" } else { b"" })
}

struct Writer<'a> {
    story: &'a Story,
    groups: &'a Groups,
    lanes: Lanes,
    deliveries: Deliveries,
    rafts: HashMap<NodeId, &'a Raft>,
    links: Links<'a>,
    /// The node that is the present life of each server's lane, and all that have started.
    lives: HashMap<usize, Option<NodeId>>,
    started: HashSet<Option<NodeId>>,
    /// The calls that are in the trace and under way, each with its end if it gets no reply.
    fates: HashMap<usize, TraceEvent>,
    /// The number of each operation, by the event at which it began.
    operations: HashMap<usize, usize>,
    /// The lanes that the trace has shown as leading, each with its term.
    leaders: HashSet<(usize, u64)>,
    /// Whether links have changed that the trace has not told.
    is_changed: bool,
    ns: u64,
    lines: Vec<u8>,
}

impl<'a> Writer<'a> {
    fn line(&mut self, event: TraceEvent, object: usize, data: usize, text: impl Display) {
        self.line_of(None, event, (object, data), text);
    }

    /// Writes a line for a thread of `lane`, or of the test.
    fn line_of(
        &mut self,
        lane: Option<usize>,
        event: TraceEvent,
        (object, data): (usize, usize),
        text: impl Display,
    ) {
        let label = lane.map_or_else(|| "test".to_owned(), |lane| ServerName(lane).to_string());
        let (kind, object, data) = (event.kind(), object as u32, data as u64);
        let (label, name, text): (&dyn Display, &dyn Display, &dyn Display) =
            (&label, &kind.name, &text);
        let line =
            Line { ns: self.ns, thread: 0, label, code: kind.code, kind: name, object, data, text };
        line.write(&mut self.lines);
    }

    /// The lane of `node` while it lives. One without a constructor starts with its first event.
    fn lane(&mut self, node: Option<NodeId>) -> Option<usize> {
        let lane = self.lanes.of(node)?;
        let is_client = lane >= self.lanes.servers;
        if self.started.insert(node) && !(is_client && self.links.runs(lane)) {
            self.start(node, lane, is_client);
        }
        (is_client || self.lives.get(&lane) == Some(&node)).then_some(lane)
    }

    fn start(&mut self, node: Option<NodeId>, lane: usize, is_client: bool) {
        let (group, name) = self.lanes.names[lane].clone();
        self.line(TraceEvent::Start, lane, is_client.into(), Lane { group, name: &name });
        self.lives.insert(lane, node);
        let (story, lanes) = (self.story, &self.lanes);
        let ends = node.and_then(|node| self.rafts.get(&node)).into_iter().flat_map(|raft| {
            let named = |(peer, end)| {
                lanes.of_raft(raft.group, peer).zip(story.ends.get(end).map(|it: &'a String| &**it))
            };
            raft.peers.iter().enumerate().filter_map(named)
        });
        self.links.start(lane, ends.collect());
        self.is_changed = true;
    }

    fn tell(&mut self, place: usize, event: &'a Event) -> Option<()> {
        match &event.what {
            What::Line(event, object, data, text) => self.line(*event, *object, *data, text),
            What::Fails(call, fate) => *self.fates.get_mut(call)? = *fate,
            What::Arrives(..) => {}
            What::Enables(end, is_on) => {
                self.links.enable(end, *is_on);
                self.is_changed = true;
            }
            What::Sets(method, is_on) => self.line(mode(method)?.event(), 0, (*is_on).into(), ""),
            What::Prints(text) => {
                // Text after a zero byte is for the judge.
                let text =
                    text.split('\0').next().map(str::trim_end).filter(|text| !text.is_empty())?;
                // A server that was stopped prints on in its lane.
                let lane =
                    event.node.and_then(|node| self.lane(Some(node)).or(self.lanes.of(Some(node))));
                let level = (Level::Info.number().into(), 0);
                self.line_of(
                    lane,
                    TraceEvent::Log,
                    level,
                    format_args!("{} {text}", Target("print")),
                );
            }
            // The request is still on its way.
            What::Returns(call) if self.deliveries.late.contains(call) => {}
            What::Returns(call) => self.returns(*call)?,
            what => {
                let lane = self.lane(event.node)?;
                self.tell_of(lane, place, what)?;
            }
        }
        Some(())
    }

    /// Tells what a living server or client does.
    fn tell_of(&mut self, lane: usize, place: usize, what: &What) -> Option<()> {
        let is_client = lane >= self.lanes.servers;
        match what {
            What::Crashes if !is_client => {
                // Those that are not started again are stopped, if the test does nothing more.
                let rest = &self.story.events[place..];
                let goes_on = |it: &Event| {
                    it.ns > self.ns + 100 * TOGETHER_NS || matches!(it.what, What::Starts)
                };
                let event =
                    if rest.iter().any(goes_on) { TraceEvent::Crash } else { TraceEvent::Stop };
                self.line(event, lane, 0, "");
                self.lives.remove(&lane);
                self.links.crash(lane);
                self.is_changed = true;
            }
            What::Sends(call) => self.sends(lane, *call),
            What::Handles(_) => {
                let call = *self.deliveries.calls.get(&place)?;
                match self.deliveries.copies.get(&place) {
                    Some(&way) => self.line(way, self.number_of(call, place), call, ""),
                    None => *self.fates.get_mut(&call)? = TraceEvent::CutOff,
                }
            }
            What::Answers(begun, reply) => {
                let call = *self.deliveries.calls.get(begun)?;
                self.answers(lane, call, *begun, reply);
                if self.deliveries.late.contains(&call) {
                    self.returns(call);
                }
            }
            What::Leads(term) => self.leads(lane, *term),
            &What::Accepts { index, term, ref command } => {
                self.leads(lane, term);
                self.line(TraceEvent::Accept, lane, 0, Accepted { index, term, command });
            }
            What::Applies(index, command) => {
                self.line(TraceEvent::Apply, lane, 0, trace::Applied { index: *index, command });
            }
            What::Invokes(text) if is_client => {
                self.line(TraceEvent::Invoke, lane, self.operations.len(), text);
                self.operations.insert(place, self.operations.len());
            }
            What::Completes(begun, results) => {
                let What::Invokes(text) = &self.story.events[*begun].what else { return None };
                let is = if results.is_empty() { "" } else { " = " };
                let number = *self.operations.get(begun)?;
                self.line(TraceEvent::Return, lane, number, format_args!("{text}{is}{results}"));
            }
            What::Snapshot(text) => self.line(TraceEvent::Snapshot, lane, 0, text),
            What::Saves(text) => self.line(TraceEvent::Save, lane, 0, text),
            What::Tells(text) => self.line(TraceEvent::Told, lane, 0, text),
            _ => {}
        }
        Some(())
    }

    fn leads(&mut self, lane: usize, term: u64) {
        if self.leaders.insert((lane, term)) {
            self.line(TraceEvent::Leader, lane, term as usize, "");
        }
    }

    /// Tells what has changed about the links, unless the tester is still at it.
    fn tell_links(&mut self, place: usize) {
        let soon =
            self.story.events[place + 1..].iter().take_while(|it| it.ns < self.ns + TOGETHER_NS);
        if self.is_changed && !soon.take(100).any(|it| matches!(it.what, What::Enables(..))) {
            self.is_changed = false;
            for (event, object, data) in self.links.changes() {
                self.line(event, object, data, "");
            }
        }
    }

    /// The request of `call`, if a Raft has made it and the checkers can read it.
    fn of_raft(&self, call: &'a Call) -> Option<Request<'a>> {
        let raft = self.groups.rafts.get(&call.raft?)?;
        let (request, _) =
            self.story.dialect.request(&call.method, &call.arguments, raft.life.server);
        (!matches!(request, Request::Other(_) | Request::PreVote)).then_some(request)
    }

    fn sends(&mut self, lane: usize, number: usize) {
        let call = &self.story.calls[number];
        let Some(to) = self.deliveries.receivers[number] else {
            let end = match &call.returned {
                Some((_, Some(reply))) if **reply != *b"null" => format!(" = {}", shown(reply)),
                Some((_, None)) => " (no answer)".to_owned(),
                _ => String::new(),
            };
            return self.line(
                TraceEvent::Told,
                lane,
                0,
                format_args!("→ ?: {}{end}", call.words()),
            );
        };
        let message = if let Some(request) = self.of_raft(call) {
            (&request).into()
        } else {
            let dialect = call.raft.map(|_| &self.story.dialect);
            if let Some(term) =
                dialect.and_then(|dialect| dialect.leaders_term(&call.method, &call.arguments))
            {
                self.leads(lane, term);
            }
            raft_trace::Message::Other { method: call.words() }
        };
        self.line(TraceEvent::Request, lane, number, raft_trace::Request { to, message });
        let gets_through = self.is_open(call) && self.links.runs(to);
        self.fates.insert(
            number,
            if gets_through { TraceEvent::RequestLost } else { TraceEvent::Unreachable },
        );
    }

    fn is_open(&self, call: &Call) -> bool {
        self.story.ends.get(&call.end).is_none_or(|end| self.links.is_enabled(end))
    }

    /// The trace's number for `call` in the handler that has `begun` at this event. A request that
    /// was held or repeated arrives as a new call.
    fn number_of(&self, call: usize, begun: usize) -> usize {
        if self.deliveries.copies.contains_key(&begun) {
            self.story.calls.len() + begun
        } else {
            call
        }
    }

    fn answers(&mut self, lane: usize, call: usize, begun: usize, json: &[u8]) {
        let number = self.number_of(call, begun);
        let call = &self.story.calls[call];
        let read = |request: Request<'_>| {
            self.story.dialect.reply(&call.method, &(&request).into(), json).0
        };
        let known = self.of_raft(call).map(|request| raft_trace::Reply::from(&read(request)));
        let known = known.filter(|reply| *reply != raft_trace::Reply::Other);
        let reply = known.unwrap_or_else(|| raft_trace::Reply::Text(shown(json)));
        self.line(TraceEvent::Answer, lane, number, reply);
        self.fates.entry(number).and_modify(|fate| *fate = TraceEvent::ReplyLost);
    }

    fn returns(&mut self, number: usize) -> Option<()> {
        let has_reply = matches!(self.story.calls[number].returned, Some((_, Some(_))));
        let fate = self.fates.remove(&number)?;
        self.line(if has_reply { TraceEvent::Receive } else { fate }, number, 0, "");
        Some(())
    }
}

/// The mode that a network's method of this name sets.
fn mode(method: &str) -> Option<NetworkMode> {
    match method.strip_prefix("Set").unwrap_or(method) {
        "Reliable" => Some(NetworkMode::Reliable),
        "LongDelays" | "LongTimeout" => Some(NetworkMode::LongDelays),
        "LongReordering" => Some(NetworkMode::LongReordering),
        _ => None,
    }
}
