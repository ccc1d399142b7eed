//! Groups related trace events into single entries. Examples are a request that is sent to all
//! peers, a series of applied commands, simultaneous test actions, and requests that change
//! nothing.

use std::collections::BTreeMap;
use std::ops::Range;

use super::model::{Event, EventKind, Fate, LogIndex, Message, Request, Server, TestAction, Trace};
use super::narrow::remaining_events;
use super::select::Selection;

/// A group of trace events that is displayed as one entry.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry<'a> {
    /// The time of the entry's first event, in nanoseconds of simulated time.
    pub(super) at_ns: u64,
    /// Number of trace events up to and including the entry's first event. For a group of test
    /// actions, the count extends to the last action.
    pub(super) event_count: usize,
    /// The events that this entry represents.
    pub(super) content: DigestEntry<'a>,
}

/// The content of a displayed entry, which is a single event or a group of related events.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum DigestEntry<'a> {
    /// A single event that is not grouped with other events.
    Single(&'a Event),
    /// A server sends the same request to one or more receivers.
    Request {
        /// ID of the server that sends the request.
        from: Server,
        /// The content of the request.
        message: &'a Message,
        /// The receivers, each with the delivery outcome of its request.
        to: Vec<(Server, Fate)>,
    },
    /// A server applies one or more consecutive log entries.
    Applies {
        /// ID of the server that applies the entries.
        server: Server,
        /// Log index of the first applied entry.
        first: LogIndex,
        /// The applied commands, in log order.
        commands: Vec<&'a str>,
    },
    /// Actions that the test performs on the cluster at about the same time, and the IDs of the
    /// cluster's clients.
    TestActions(Vec<&'a TestAction>, Range<Server>),
    /// A period without any displayed events.
    Quiet {
        /// Length of the quiet period, in nanoseconds of simulated time.
        duration_ns: u64,
        /// Counts of the requests that changed nothing during the quiet period, such as heartbeats,
        /// by sender.
        idle: BTreeMap<Server, IdleCounts>,
    },
}

/// Counts of one server's idle requests, which are requests that changed nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct IdleCounts {
    /// Number of heartbeats that carry no new information.
    pub(super) heartbeats: u64,
    /// Number of heartbeats and repeated requests that got no reply.
    pub(super) unanswered: u64,
    /// Number of requests that repeat an earlier request and get either the same reply or no reply.
    pub(super) repeats: u64,
}

/// Maximum time between the first and the last event of one entry, in nanoseconds.
const GROUPING_WINDOW_NS: u64 = 10_000_000;
/// Minimum length, in nanoseconds, of a displayed quiet period that has idle requests.
const MIN_PAUSE_NS: u64 = 100_000_000;
/// Minimum length, in nanoseconds, of a displayed quiet period that has no idle requests.
const LONG_PAUSE_NS: u64 = 1_000_000_000;

/// Groups the events of `trace` that match `selection` into entries.
pub(super) fn group_events<'a>(trace: &'a Trace, selection: &'a Selection) -> Vec<Entry<'a>> {
    let mut digest = Digest {
        events: &trace.events,
        clients: trace.servers..trace.servers + trace.clients,
        selection,
        remaining: remaining_events(trace, selection),
        is_merged: vec![false; trace.events.len()],
        entries: Vec::new(),
        pending_step: None,
        last_ns: None,
        idle: BTreeMap::new(),
        idle_in_step: Vec::new(),
    };
    for index in 0..trace.events.len() {
        if !digest.is_merged[index] && digest.is_selected(index) {
            digest.process_event(index);
        }
    }
    digest.finish(trace)
}

struct Digest<'a> {
    events: &'a [Event],
    clients: Range<Server>,
    selection: &'a Selection,
    /// For each event, whether it remains after narrowing to a key, a client or a group. `None` if
    /// the trace is not narrowed.
    remaining: Option<Vec<bool>>,
    /// For each event, whether the event has already been merged into an earlier entry.
    is_merged: Vec<bool>,
    entries: Vec<Entry<'a>>,
    /// Index of the current test step, if the step has no displayed event yet. Its entry is
    /// delayed, because a test may go through very many empty steps.
    pending_step: Option<usize>,
    /// The time of the most recent entry, in nanoseconds.
    last_ns: Option<u64>,
    idle: BTreeMap<Server, IdleCounts>,
    /// The idle requests since `pending_step` began, with their senders. These requests are counted
    /// after the step's entry has been added.
    idle_in_step: Vec<(Server, &'a Request)>,
}

impl<'a> Digest<'a> {
    fn is_selected(&self, index: usize) -> bool {
        self.remaining.as_ref().is_none_or(|remaining| remaining[index])
            && self.selection.includes(&self.events[index])
    }

    fn process_event(&mut self, index: usize) {
        let event = &self.events[index];
        match &event.what {
            EventKind::Step(_) => {
                self.count_idle();
                self.pending_step = Some(index);
            }
            EventKind::Request(request) if self.selection.is_only_counted(event) => {
                self.idle_in_step.push((event.server.unwrap_or_default(), request));
            }
            _ => {
                self.flush_pending_step();
                let (content, last) = self.group_from(index);
                let event_count =
                    if matches!(content, DigestEntry::TestActions(..)) { last } else { index } + 1;
                self.push(index, event_count, content);
            }
        }
    }

    /// Adds the entry for `pending_step`, if there is a pending step.
    fn flush_pending_step(&mut self) {
        if let Some(step) = self.pending_step.take() {
            self.push(step, step + 1, DigestEntry::Single(&self.events[step]));
        }
        self.count_idle();
    }

    fn count_idle(&mut self) {
        for (sender, request) in self.idle_in_step.drain(..) {
            let idle = self.idle.entry(sender).or_default();
            if matches!(request.message, Message::Append { entries: 0, .. }) {
                idle.heartbeats += 1;
            } else {
                idle.repeats += 1;
            }
            idle.unanswered += u64::from(request.fate != Fate::Answered);
        }
    }

    fn finish(mut self, trace: &Trace) -> Vec<Entry<'a>> {
        self.flush_pending_step();
        if let Some(end) = &trace.end {
            // End the final quiet period at the end of the selected time range. The run may have
            // more events after that time, although they are not shown.
            let until_ns = self.selection.to_ns.map_or(end.at_ns, |to_ns| to_ns.min(end.at_ns));
            self.push_pause(until_ns, self.events.len());
        }
        self.entries
    }

    fn push(&mut self, index: usize, event_count: usize, content: DigestEntry<'a>) {
        let at_ns = self.events[index].at_ns;
        self.push_pause(at_ns, index);
        // Reset the counts of idle requests, such as heartbeats. If the gap before this entry was
        // too short to be shown as a quiet period, its idle requests are not reported.
        self.idle.clear();
        self.last_ns = Some(at_ns);
        self.entries.push(Entry { at_ns, event_count, content });
    }

    /// Adds a `Quiet` entry if enough time has passed between the previous entry and `now_ns`.
    fn push_pause(&mut self, now_ns: u64, event_count: usize) {
        let Some(last_ns) = self.last_ns else { return };
        let duration_ns = now_ns.saturating_sub(last_ns);
        if duration_ns >= LONG_PAUSE_NS || duration_ns >= MIN_PAUSE_NS && !self.idle.is_empty() {
            let idle = std::mem::take(&mut self.idle);
            let content = DigestEntry::Quiet { duration_ns, idle };
            self.entries.push(Entry { at_ns: last_ns, event_count, content });
        }
    }

    /// Groups the event at `first_index` with the related events that follow it. Returns the group
    /// and the index of its last event.
    fn group_from(&mut self, first_index: usize) -> (DigestEntry<'a>, usize) {
        let event = &self.events[first_index];
        let mut last = first_index;
        let content = match (&event.what, event.server) {
            (EventKind::Action(driven), _) => {
                let mut actions = vec![driven];
                last = self.gather(first_index, |_, kind| match kind {
                    EventKind::Action(driven) => {
                        actions.push(driven);
                        MergeDecision::Merge
                    }
                    EventKind::Log { .. } => MergeDecision::Skip,
                    _ => MergeDecision::Stop,
                });
                // This entry also shows the state of the cluster after the test's actions. That
                // state must include simultaneous actions, even if the user's filter hides them.
                let is_hidden_action = |index: &usize| {
                    matches!(self.events[*index].what, EventKind::Action(_))
                        && self.events[*index].at_ns.saturating_sub(event.at_ns)
                            <= GROUPING_WINDOW_NS
                        && !self.is_selected(*index)
                };
                last += (last + 1..self.events.len()).take_while(is_hidden_action).count();
                DigestEntry::TestActions(actions, self.clients.clone())
            }
            (EventKind::Request(request), Some(from)) => {
                let mut to = vec![(request.to, request.fate)];
                last = self.gather(first_index, |server, kind| match kind {
                    _ if server != Some(from) => MergeDecision::Skip,
                    EventKind::Request(other)
                        if other.message == request.message
                            && to.iter().all(|(receiver, _)| *receiver != other.to) =>
                    {
                        to.push((other.to, other.fate));
                        MergeDecision::Merge
                    }
                    EventKind::Log { .. } => MergeDecision::Skip,
                    _ => MergeDecision::Stop,
                });
                to.sort_by_key(|(server, _)| *server);
                DigestEntry::Request { from, message: &request.message, to }
            }
            // Merge consecutive applied commands into one entry, which does not show the commands.
            // Do not merge if the user filters by key or client, because that user needs to see
            // them.
            (EventKind::Applied { index, command }, Some(applier))
                if !self.selection.follows_operations() =>
            {
                let mut commands = vec![command.as_str()];
                last = self.gather(first_index, |server, kind| match kind {
                    // A message to the applier may commit the next entry. That entry must not be
                    // shown as applied before the message.
                    EventKind::Request(request) if request.to == applier => MergeDecision::Stop,
                    EventKind::Answer(answer) if answer.from == Some(applier) => {
                        MergeDecision::Stop
                    }
                    _ if server != Some(applier) => MergeDecision::Skip,
                    EventKind::Applied { index: next_index, command }
                        if *next_index == index.saturating_add(commands.len() as u64) =>
                    {
                        commands.push(command);
                        MergeDecision::Merge
                    }
                    EventKind::Log { .. } => MergeDecision::Skip,
                    _ => MergeDecision::Stop,
                });
                DigestEntry::Applies { server: applier, first: *index, commands }
            }
            _ => DigestEntry::Single(event),
        };
        (content, last)
    }

    /// Merges later events into the entry that starts at `index`, until the grouping window ends or
    /// `classify` returns `Stop`. Returns the index of the last merged event.
    fn gather(
        &mut self,
        index: usize,
        mut classify: impl FnMut(Option<Server>, &'a EventKind) -> MergeDecision,
    ) -> usize {
        let mut last = index;
        let until_ns = self.events[index].at_ns.saturating_add(GROUPING_WINDOW_NS);
        let later_events = self.events.iter().enumerate().skip(index + 1);
        for (event_index, event) in later_events.take_while(|(_, event)| event.at_ns <= until_ns) {
            let is_count_only = self.selection.is_only_counted(event);
            if self.is_merged[event_index] || is_count_only || !self.is_selected(event_index) {
                continue;
            }
            match classify(event.server, &event.what) {
                MergeDecision::Merge => {
                    self.is_merged[event_index] = true;
                    last = event_index;
                }
                // Stop at a test action, because an event that follows a crash or a cut link must
                // not be shown before that action.
                MergeDecision::Skip if matches!(event.what, EventKind::Action(_)) => break,
                MergeDecision::Skip => {}
                MergeDecision::Stop => break,
            }
        }
        last
    }
}

/// The decision whether to merge an event into the entry that is being built.
enum MergeDecision {
    /// Merge the event into the entry.
    Merge,
    /// Leave the event out of the entry, and continue with the next event.
    Skip,
    /// Leave this event and all later events out of the entry.
    Stop,
}
