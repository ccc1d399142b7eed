//! Reads the calls and actions of a test without a cluster. Their *actors* are the threads or
//! processes that the labels of the trace lines name.

use std::collections::BTreeMap;

use protocol::trace::TraceEvent;

use super::model::{Event, EventKind, Operation, Trace};
use super::read::Line;
use crate::units::duration;

/// Minimum duration, in nanoseconds, for which a call's duration is shown.
const MIN_SHOWN_DURATION_NS: u64 = 1_000_000;

/// Collects the actors (threads or processes) and their calls while a trace is read.
#[derive(Default)]
pub(super) struct ActorTracker {
    /// The index of each actor, keyed by its label and its thread number.
    indices: BTreeMap<(String, u32), usize>,
    /// Pairs of (event index, actor index), which say which actor performed each event.
    event_actors: Vec<(usize, usize)>,
    calls: Vec<Call>,
    /// The index in `calls` of each call ID.
    call_indices: BTreeMap<u64, usize>,
    has_activity: bool,
}

struct Call {
    operation: Operation,
    /// The indices of the events that show the call's start and its return. Both are equal if the
    /// call has only one event.
    events: [usize; 2],
}

impl ActorTracker {
    /// Records that the last event in `events` was performed by the thread that wrote `line`.
    /// Returns the actor index of that thread.
    pub(super) fn attribute_last(&mut self, line: &Line, events: &[Event]) -> usize {
        let count = self.indices.len();
        let actor = *self.indices.entry((line.label.clone(), line.thread)).or_insert(count);
        self.event_actors.push((events.len() - 1, actor));
        actor
    }

    /// Adds the event that `line` describes to `events`.
    pub(super) fn record(&mut self, event: TraceEvent, line: &Line, events: &mut Vec<Event>) {
        let call_index = self.call_indices.get(&line.data).copied();
        match (event, call_index) {
            (TraceEvent::Action, _) => {
                self.push(line, line.text.clone(), events);
            }
            // Skip a call without text. A lab's API gives a call no text to keep it out of the log.
            (TraceEvent::Call, _) if !line.text.is_empty() => self.record_call(line, events),
            (TraceEvent::CallReturn, Some(index)) => self.record_return(index, line, events),
            (TraceEvent::BlameCall, _) if line.object > 0 => {
                let actor = self.indices.get(&(line.label.clone(), line.thread)).copied();
                let operations = self.calls.iter_mut().rev().map(|call| &mut call.operation);
                let own = operations.filter(|operation| Some(operation.client) == actor);
                own.take(line.object as usize).for_each(|operation| operation.is_blamed = true);
            }
            (TraceEvent::BlameCall, Some(index)) => self.calls[index].operation.is_blamed = true,
            _ => {}
        }
    }

    fn push(&mut self, line: &Line, text: String, events: &mut Vec<Event>) -> usize {
        self.has_activity = true;
        let what = EventKind::Activity { text, is_blamed: false };
        events.push(Event { at_ns: line.ns, server: None, what });
        self.attribute_last(line, events)
    }

    fn record_call(&mut self, line: &Line, events: &mut Vec<Event>) {
        let actor = self.push(line, format!("calls {}", line.text), events);
        let operation = Operation {
            client: actor,
            from_ns: line.ns,
            to_ns: None,
            text: line.text.clone(),
            is_blamed: false,
        };
        self.call_indices.insert(line.data, self.calls.len());
        self.calls.push(Call { operation, events: [events.len() - 1; 2] });
    }

    fn record_return(&mut self, index: usize, line: &Line, events: &mut Vec<Event>) {
        let Call { operation, events: [start_event, return_event] } = &mut self.calls[index];
        if operation.to_ns.is_some() {
            return;
        }
        let mut text = format!("{} returns", operation.text);
        if !line.text.is_empty() {
            text = format!("{text} {}", line.text);
            operation.text = format!("{} = {}", operation.text, line.text);
        }
        operation.to_ns = Some(line.ns);
        let took_ns = line.ns.saturating_sub(operation.from_ns);
        if took_ns >= MIN_SHOWN_DURATION_NS {
            text = format!("{text} (after {})", duration(took_ns as f64 / 1e9));
        }
        let what = EventKind::Activity { text, is_blamed: false };
        // Show the start and the return of a quick call as one event, if no other event lies
        // between them.
        if took_ns < MIN_SHOWN_DURATION_NS && *start_event == events.len() - 1 {
            events[*start_event].what = what;
        } else {
            *return_event = events.len();
            self.event_actors.push((events.len(), operation.client));
            events.push(Event { at_ns: line.ns, server: None, what });
        }
    }

    /// Stores the actors and their calls in `trace`.
    pub(super) fn finish(self, trace: &mut Trace) {
        if !self.has_activity {
            return;
        }
        for Call { operation, events } in &self.calls {
            for index in events {
                if let EventKind::Activity { is_blamed, .. } = &mut trace.events[*index].what {
                    *is_blamed = operation.is_blamed;
                }
            }
            if let EventKind::Activity { text, .. } = &mut trace.events[events[0]].what
                && operation.to_ns.is_none()
                && !trace.is_cut
            {
                text.push_str(" (no return before the run ends)");
            }
        }
        let names = self.actor_names();
        // `Event::server` can hold either the ID of a server or client, or the index of an actor.
        // If the trace has servers or clients, put the actor's name into the event's text instead.
        if trace.servers + trace.clients > 0 || !trace.operations.is_empty() {
            for (event, actor) in self.event_actors {
                if let EventKind::Activity { text, .. } = &mut trace.events[event].what {
                    *text = format!("{}: {text}", names[actor]);
                }
            }
            return;
        }
        trace.events.iter_mut().for_each(|event| event.server = None);
        for (event, actor) in self.event_actors {
            trace.events[event].server = Some(actor);
        }
        trace.operations = self.calls.into_iter().map(|call| call.operation).collect();
        trace.actors = names;
    }

    /// Returns the name of each actor. Threads with the same label are numbered from 1.
    fn actor_names(&self) -> Vec<String> {
        let actors: Vec<_> = self.indices.iter().collect();
        let mut names = vec![String::new(); actors.len()];
        for namesakes in actors.chunk_by(|((a, _), _), ((b, _), _)| a == b) {
            for (number, ((label, _), actor)) in (1..).zip(namesakes) {
                names[**actor] =
                    if namesakes.len() == 1 { label.clone() } else { format!("{label} #{number}") };
            }
        }
        names
    }
}
