//! Records what the processes of a job do apart from their map and reduce calls: when they start,
//! what they print, and how they exit.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labrt::time::Duration;
use labrt::world;

/// The name under which the trace lists the actions of the test, as opposed to those of a worker or
/// the coordinator.
pub(super) const TEST_ACTOR: &str = "main";
/// Number of printed lines that are kept from the start of each process's output. The same number
/// is kept from the end.
const KEPT_PRINTS: usize = 100;

/// Something that a process or the test did or printed.
#[derive(Clone, Debug)]
pub(super) struct Event {
    /// Time since the start of the run.
    pub(super) at: Duration,
    pub(super) actor: String,
    pub(super) text: String,
    /// Whether `text` is a line that the process printed. Otherwise, `text` describes an action.
    pub(super) is_print: bool,
}

/// A shared log of the activity of one job.
#[derive(Clone, Default)]
pub(super) struct Activity(Arc<Lock<State>>);

#[derive(Default)]
struct State {
    names_by_pid: BTreeMap<u32, String>,
    actions: Vec<Event>,
    prints_by_actor: BTreeMap<String, Prints>,
    blamed_calls: Vec<usize>,
}

/// The first and the last lines that one process has printed.
#[derive(Default)]
struct Prints {
    first: Vec<Event>,
    last: VecDeque<Event>,
    omitted_count: usize,
}

impl Activity {
    /// Records that the process `name` has started with the ID `pid`.
    pub(super) fn record_start(&self, name: &str, pid: u32) {
        self.0.lock().names_by_pid.insert(pid, name.to_owned());
        self.record_action(name, "starts");
    }

    /// Records an action of `actor`. `text` starts with a verb.
    pub(super) fn record_action(&self, actor: &str, text: impl Into<String>) {
        let event =
            Event { at: world::elapsed(), actor: actor.into(), text: text.into(), is_print: false };
        self.0.lock().actions.push(event);
    }

    pub(super) fn record_print(&self, actor: &str, line: &str) {
        let event =
            Event { at: world::elapsed(), actor: actor.into(), text: line.into(), is_print: true };
        let mut state = self.0.lock();
        let prints = state.prints_by_actor.entry(actor.into()).or_default();
        if prints.first.len() < KEPT_PRINTS {
            return prints.first.push(event);
        }
        prints.last.push_back(event);
        if prints.last.len() > KEPT_PRINTS {
            prints.last.pop_front();
            prints.omitted_count += 1;
        }
    }

    /// Marks calls as evidence of the failure. `calls` are indices in the list of the job's calls.
    pub(super) fn blame(&self, calls: impl IntoIterator<Item = usize>) {
        self.0.lock().blamed_calls.extend(calls);
    }

    pub(super) fn blamed_calls(&self) -> Vec<usize> {
        self.0.lock().blamed_calls.clone()
    }

    /// Returns the name of each process that has started, by process ID.
    pub(super) fn process_names(&self) -> BTreeMap<u32, String> {
        self.0.lock().names_by_pid.clone()
    }

    /// Returns all actions and the kept printed lines, in no particular order.
    pub(super) fn events(&self) -> Vec<Event> {
        let state = self.0.lock();
        let mut events = state.actions.clone();
        for Prints { first, last, omitted_count } in state.prints_by_actor.values() {
            events.extend(first.iter().cloned());
            if let Some(previous) = first.last().filter(|_| *omitted_count > 0) {
                let text = format!("… {omitted_count} printed lines are omitted here");
                events.push(Event { text, ..previous.clone() });
            }
            events.extend(last.iter().cloned());
        }
        events
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn activity_log_omits_the_middle_of_long_output() {
        let activity = Activity::default();
        for number in 0..1000 {
            activity.record_print("worker 1", &number.to_string());
        }
        let texts: Vec<String> = activity.events().into_iter().map(|event| event.text).collect();
        assert_eq!(texts[99..102], ["99", "… 800 printed lines are omitted here", "900"]);
        assert_eq!(texts.len(), 201);
    }
}
