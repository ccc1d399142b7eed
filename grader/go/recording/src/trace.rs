//! Writes the collected events of a Go run as trace lines, in the same format as for a lab in Rust.

use std::collections::{HashMap, HashSet};
use std::fmt::Display;
use std::io::{self, Write};

use protocol::probe::ThreadStep;
use protocol::trace::log::{Level, Target};
use protocol::trace::{self, Accepted, Lane, Line, NetworkMode, ServerName, TraceEvent};
use raft_checkers::Request;

use crate::deliveries::Deliveries;
use crate::event_log::{Event, EventKind, EventLog, RpcCall};
use crate::exit::Exit;
use crate::groups::{Groups, RaftInstance};
use crate::lanes::Lanes;
use crate::links::Links;
use crate::participants::{NodeId, Participants};
use crate::values::format_value;

/// A test changes the network by enabling or disabling RPC endpoints one by one. Such steps within
/// this many nanoseconds of each other are treated as one change.
const SAME_CHANGE_WINDOW_NS: u64 = 1_000_000;

/// Writes the trace of `event_log` to `output`. Client operations that start at one of the
/// `listed_start_events` are marked as part of a linearizability violation.
pub(crate) fn write(
    event_log: &EventLog,
    participants: &Participants,
    groups: &Groups,
    listed_start_events: &[usize],
    output: &mut dyn Write,
) -> io::Result<()> {
    let lanes = Lanes::new(event_log, participants, groups);
    if lanes.names.is_empty() && event_log.steps.is_empty() {
        return Ok(());
    }
    let mut writer = TraceWriter {
        event_log,
        groups,
        deliveries: Deliveries::from_event_log(event_log, groups, &lanes),
        lanes,
        rafts: groups.rafts.values().map(|raft| (raft.node, raft)).collect(),
        links: Links::default(),
        current_nodes: HashMap::new(),
        started_nodes: HashSet::new(),
        failure_events: HashMap::new(),
        operation_numbers: HashMap::new(),
        leaders: HashSet::new(),
        has_link_changes: false,
        ns: 0,
        buffer: Vec::new(),
    };
    for (event_index, event) in event_log.events.iter().enumerate() {
        writer.ns = event.ns;
        writer.write_event(event_index, event);
        writer.write_link_changes(event_index);
        output.write_all(&writer.buffer)?;
        writer.buffer.clear();
    }
    for (node, ThreadStep { at_ns, thread, place, .. }) in &event_log.steps {
        let lane = node.and_then(|node| writer.lanes.node_lane(Some(node)));
        let label = lane.map_or(thread.clone(), |lane| format!("{}/{thread}", ServerName(lane)));
        let trace::Kind { code, name: kind } = TraceEvent::ThreadStep.kind();
        Line { ns: *at_ns, thread: 0, label: &*label, code, kind, object: 0, data: 0, text: place }
            .write(&mut writer.buffer);
    }
    for start_event in listed_start_events {
        if let Some(&number) = writer.operation_numbers.get(start_event) {
            writer.write_line(TraceEvent::Blame, 0, number, "");
        }
    }
    output.write_all(&writer.buffer)?;
    // If the event log was truncated, end the trace with an incomplete line. Trace readers take
    // that as a sign that the run continued.
    output.write_all(if event_log.is_truncated { b"{" } else { b"" })
}

struct TraceWriter<'a> {
    event_log: &'a EventLog,
    groups: &'a Groups,
    lanes: Lanes,
    deliveries: Deliveries,
    rafts: HashMap<NodeId, &'a RaftInstance>,
    links: Links<'a>,
    /// Maps each trace lane (a server or a client) to the node that is its current incarnation.
    current_nodes: HashMap<usize, Option<NodeId>>,
    started_nodes: HashSet<Option<NodeId>>,
    /// Maps each unfinished RPC call in the trace to the event that is written if the call gets no
    /// reply.
    failure_events: HashMap<usize, TraceEvent>,
    /// The number of each client operation in the trace, keyed by the index of its start event.
    operation_numbers: HashMap<usize, usize>,
    /// The (lane, term) pairs for which the trace has already shown a leader.
    leaders: HashSet<(usize, u64)>,
    /// Whether there are connectivity changes that have not been written to the trace yet.
    has_link_changes: bool,
    ns: u64,
    buffer: Vec<u8>,
}

impl<'a> TraceWriter<'a> {
    fn write_line(&mut self, event: TraceEvent, object: usize, data: usize, text: impl Display) {
        self.write_lane_line(None, event, (object, data), text);
    }

    /// Writes a trace line that is attributed to `lane`, or to the test if `lane` is `None`.
    fn write_lane_line(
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
        line.write(&mut self.buffer);
    }

    /// Returns the trace lane of `node`. Returns `None` if the node has no lane, or is a server
    /// that is no longer running.
    ///
    /// On the node's first event, this method also writes a `Start` line. The node therefore
    /// appears in the trace even if its constructor call was not recorded.
    fn active_lane(&mut self, node: Option<NodeId>) -> Option<usize> {
        let lane = self.lanes.node_lane(node)?;
        let is_client = lane >= self.lanes.server_count;
        if self.started_nodes.insert(node) && !(is_client && self.links.is_running(lane)) {
            self.write_start(node, lane, is_client);
        }
        (is_client || self.current_nodes.get(&lane) == Some(&node)).then_some(lane)
    }

    fn write_start(&mut self, node: Option<NodeId>, lane: usize, is_client: bool) {
        let (group, name) = self.lanes.names[lane].clone();
        self.write_line(TraceEvent::Start, lane, is_client.into(), Lane { group, name: &name });
        self.current_nodes.insert(lane, node);
        let (event_log, lanes) = (self.event_log, &self.lanes);
        let ends = node.and_then(|node| self.rafts.get(&node)).into_iter().flat_map(|raft| {
            let named_endpoint = |(peer, end)| {
                lanes
                    .raft_lane(raft.group, peer)
                    .zip(event_log.endpoint_names.get(end).map(|name: &'a String| &**name))
            };
            raft.peers.iter().enumerate().filter_map(named_endpoint)
        });
        self.links.start(lane, ends.collect());
        self.has_link_changes = true;
    }

    fn write_event(&mut self, event_index: usize, event: &'a Event) -> Option<()> {
        match &event.kind {
            EventKind::TraceLine(TraceEvent::Stall, _, _, text) => {
                let lane = self.active_lane(event.node)?;
                self.write_lane_line(Some(lane), TraceEvent::Stall, (0, 0), text);
            }
            EventKind::TraceLine(event, object, data, text) => {
                self.write_line(*event, *object, *data, text);
            }
            EventKind::RpcFailed(call, failure_event) => {
                *self.failure_events.get_mut(call)? = *failure_event;
            }
            EventKind::RequestArriving(..) => {}
            EventKind::EndpointSwitched(end, is_on) => {
                self.links.set_enabled(end, *is_on);
                self.has_link_changes = true;
            }
            EventKind::NetworkModeSet(method, is_on) => {
                self.write_line(network_mode(method)?.event(), 0, (*is_on).into(), "");
            }
            EventKind::PrintedLine(text) => {
                // Leave out any text after a NUL byte, because that text is meant for the judge.
                let text =
                    text.split('\0').next().map(str::trim_end).filter(|text| !text.is_empty())?;
                // A server that has been stopped may keep printing. Show that output in the
                // server's lane as well.
                let lane = event.node.and_then(|node| {
                    self.active_lane(Some(node)).or(self.lanes.node_lane(Some(node)))
                });
                let level = (Level::Info.number().into(), 0);
                self.write_lane_line(
                    lane,
                    TraceEvent::Log,
                    level,
                    format_args!("{} {text}", Target("print")),
                );
            }
            // The call has failed, but its request will still be delivered. The return is written
            // after the handler has replied.
            EventKind::RpcReturned(call) if self.deliveries.late_calls.contains(call) => {}
            EventKind::RpcReturned(call) => self.write_return(*call)?,
            kind => {
                let lane = self.active_lane(event.node)?;
                self.write_lane_event(lane, event_index, kind)?;
            }
        }
        Some(())
    }

    /// Writes the trace lines for an event of the running server or client in `lane`.
    fn write_lane_event(
        &mut self,
        lane: usize,
        event_index: usize,
        kind: &EventKind,
    ) -> Option<()> {
        let is_client = lane >= self.lanes.server_count;
        match kind {
            EventKind::NodeCrashed if !is_client => self.write_end(lane, event_index, false),
            &EventKind::ProcessEnded(exit) => {
                // A test crashes a server with a signal, so the crash event says enough.
                if is_client || !matches!(exit, Exit::Signal(_)) {
                    self.write_line(TraceEvent::Told, lane, 0, format_args!("process {exit}"));
                }
                if !is_client {
                    self.write_end(lane, event_index, exit == Exit::Code(0));
                }
            }
            EventKind::RpcSent(call) => self.write_request(lane, *call),
            EventKind::HandlerStarted(_) => {
                let call = *self.deliveries.call_by_handler.get(&event_index)?;
                match self.deliveries.redeliveries.get(&event_index) {
                    Some(&delivery) => self.write_line(
                        delivery,
                        self.trace_call_number(call, event_index),
                        call,
                        "",
                    ),
                    None => *self.failure_events.get_mut(&call)? = TraceEvent::CutOff,
                }
            }
            EventKind::HandlerReplied(start_event, reply) => {
                let call = *self.deliveries.call_by_handler.get(start_event)?;
                self.write_reply(lane, call, *start_event, reply);
                if self.deliveries.late_calls.contains(&call) {
                    self.write_return(call);
                }
            }
            EventKind::LeaderReported(term) => self.write_leader(lane, *term),
            &EventKind::CommandAccepted { index, term, ref command } => {
                self.write_leader(lane, term);
                self.write_line(TraceEvent::Accept, lane, 0, Accepted { index, term, command });
            }
            EventKind::CommandApplied(index, command) => {
                self.write_line(
                    TraceEvent::Apply,
                    lane,
                    0,
                    trace::Applied { index: *index, command },
                );
            }
            EventKind::ClientCall(text) if is_client => {
                self.write_line(TraceEvent::Invoke, lane, self.operation_numbers.len(), text);
                self.operation_numbers.insert(event_index, self.operation_numbers.len());
            }
            EventKind::ClientReturn(start_event, results) => {
                let EventKind::ClientCall(text) = &self.event_log.events[*start_event].kind else {
                    return None;
                };
                let separator = if results.is_empty() { "" } else { " = " };
                let number = *self.operation_numbers.get(start_event)?;
                self.write_line(
                    TraceEvent::Return,
                    lane,
                    number,
                    format_args!("{text}{separator}{results}"),
                );
            }
            EventKind::Snapshot(snapshot) => {
                self.write_line(TraceEvent::Snapshot, lane, 0, &snapshot.text);
            }
            EventKind::StateSaved(text) => self.write_line(TraceEvent::Save, lane, 0, text),
            EventKind::ChannelMessage(text) => self.write_line(TraceEvent::Told, lane, 0, text),
            _ => {}
        }
        Some(())
    }

    /// Writes the end of the server in `lane`. The end is shown as a crash, unless the server has
    /// finished its work or the test is shutting down.
    fn write_end(&mut self, lane: usize, event_index: usize, has_finished: bool) {
        // The test is shutting down if the run ends within 100 ms and no other node starts.
        let continues_test = |event: &Event| {
            event.ns > self.ns + 100 * SAME_CHANGE_WINDOW_NS
                || matches!(event.kind, EventKind::NodeStarted)
        };
        let is_crash =
            !has_finished && self.event_log.events[event_index..].iter().any(continues_test);
        self.write_line(if is_crash { TraceEvent::Crash } else { TraceEvent::Stop }, lane, 0, "");
        self.current_nodes.remove(&lane);
        self.links.crash(lane);
        self.has_link_changes = true;
    }

    fn write_leader(&mut self, lane: usize, term: u64) {
        if self.leaders.insert((lane, term)) {
            self.write_line(TraceEvent::Leader, lane, term as usize, "");
        }
    }

    /// Writes pending connectivity changes to the trace. Postpones them if the test is about to
    /// enable or disable more RPC endpoints.
    fn write_link_changes(&mut self, event_index: usize) {
        let upcoming = self.event_log.events[event_index + 1..]
            .iter()
            .take_while(|event| event.ns < self.ns + SAME_CHANGE_WINDOW_NS);
        if self.has_link_changes
            && !upcoming
                .take(100)
                .any(|event| matches!(event.kind, EventKind::EndpointSwitched(..)))
        {
            self.has_link_changes = false;
            for (event, object, data) in self.links.take_changes() {
                self.write_line(event, object, data, "");
            }
        }
    }

    /// Returns the parsed request of `call`, if a Raft made the call and it is a `RequestVote`,
    /// `AppendEntries` or `InstallSnapshot` that the checkers can read.
    fn raft_request(&self, call: &'a RpcCall) -> Option<Request<'a>> {
        let raft = self.groups.rafts.get(&call.raft?)?;
        let (request, _) = self.event_log.dialect.parse_request(
            &call.method,
            &call.arguments,
            raft.incarnation.server,
        );
        (!matches!(request, Request::Other(_) | Request::PreVote)).then_some(request)
    }

    fn write_request(&mut self, lane: usize, number: usize) {
        let call = &self.event_log.calls[number];
        let Some(to) = self.deliveries.receivers[number] else {
            let outcome = match &call.returned {
                Some((_, Some(reply))) if **reply != *b"null" => {
                    format!(" = {}", format_value(reply))
                }
                Some((_, None)) => " (no answer)".to_owned(),
                _ => String::new(),
            };
            return self.write_line(
                TraceEvent::Told,
                lane,
                0,
                format_args!("→ ?: {}{outcome}", call.describe()),
            );
        };
        let message = if let Some(request) = self.raft_request(call) {
            (&request).into()
        } else {
            let dialect = call.raft.map(|_| &self.event_log.dialect);
            if let Some(term) =
                dialect.and_then(|dialect| dialect.leader_term(&call.method, &call.arguments))
            {
                self.write_leader(lane, term);
            }
            raft_trace::Message::Other { method: call.describe() }
        };
        self.write_line(TraceEvent::Request, lane, number, raft_trace::Request { to, message });
        let gets_through = self.is_endpoint_enabled(call) && self.links.is_running(to);
        self.failure_events.insert(
            number,
            if gets_through { TraceEvent::RequestLost } else { TraceEvent::Unreachable },
        );
    }

    fn is_endpoint_enabled(&self, call: &RpcCall) -> bool {
        self.event_log
            .endpoint_names
            .get(&call.endpoint)
            .is_none_or(|end| self.links.is_enabled(end))
    }

    /// Returns the number that the trace uses for `call` in the handler that starts at
    /// `start_event`. A request that the network held back or duplicated is shown as a new call.
    fn trace_call_number(&self, call: usize, start_event: usize) -> usize {
        if self.deliveries.redeliveries.contains_key(&start_event) {
            self.event_log.calls.len() + start_event
        } else {
            call
        }
    }

    fn write_reply(&mut self, lane: usize, call: usize, start_event: usize, json: &[u8]) {
        let number = self.trace_call_number(call, start_event);
        let call = &self.event_log.calls[call];
        let parse_reply = |request: Request<'_>| {
            self.event_log.dialect.parse_reply(&call.method, &(&request).into(), json).0
        };
        let raft_reply =
            self.raft_request(call).map(|request| raft_trace::Reply::from(&parse_reply(request)));
        let raft_reply = raft_reply.filter(|reply| *reply != raft_trace::Reply::Other);
        let reply = raft_reply.unwrap_or_else(|| raft_trace::Reply::Text(format_value(json)));
        self.write_line(TraceEvent::Answer, lane, number, reply);
        self.failure_events
            .entry(number)
            .and_modify(|failure_event| *failure_event = TraceEvent::ReplyLost);
    }

    fn write_return(&mut self, number: usize) -> Option<()> {
        let has_reply = matches!(self.event_log.calls[number].returned, Some((_, Some(_))));
        let failure_event = self.failure_events.remove(&number)?;
        self.write_line(if has_reply { TraceEvent::Receive } else { failure_event }, number, 0, "");
        Some(())
    }
}

/// Returns the network mode that the network method with the name `method` sets, if any.
fn network_mode(method: &str) -> Option<NetworkMode> {
    match method.trim_prefix("Set") {
        "Reliable" => Some(NetworkMode::Reliable),
        "LongDelays" | "LongTimeout" => Some(NetworkMode::LongDelays),
        "LongReordering" => Some(NetworkMode::LongReordering),
        _ => None,
    }
}
