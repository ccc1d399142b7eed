//! Records the events of a job's map and reduce calls, from all worker processes, in chronological
//! order.

use std::collections::BTreeSet;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labrt::load::Stopwatch;
use labrt::time::Duration;

use super::calls::{self, RecordedCall};

/// Maximum number of reduce calls with wrong values that a journal stores.
const MAX_WRONG_VALUES: usize = 20;

/// The map phase or the reduce phase of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Map,
    Reduce,
}

/// The kind of event that the journal records for a map or reduce call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EventKind {
    /// The call started.
    Begin,
    /// The call timed out while it waited for another process to start a call in the same phase.
    RendezvousTimeout,
    /// The call is about to return its result.
    End,
    /// The call is about to return an error, as the test has planned.
    Error,
}

/// A recorded event of a map or reduce call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct JournalEntry {
    pub(crate) phase: Phase,
    pub(crate) kind: EventKind,
    /// ID of the worker process that made the call.
    pub(crate) pid: u32,
    /// For a map call, the name of the input file without its folder. For a reduce call, the key.
    pub(crate) name: String,
    /// Time since the start of the run.
    pub(crate) at: Duration,
    /// For the end of a map call, the number of emitted pairs. Otherwise 0.
    pub(crate) pair_count: usize,
}

impl JournalEntry {
    /// Creates an event for a call that the process `pid` made. The journal sets the time.
    pub(crate) fn new(phase: Phase, kind: EventKind, pid: u32, name: &str) -> Self {
        Self { phase, kind, pid, name: name.to_owned(), at: Duration::ZERO, pair_count: 0 }
    }
}

/// The arguments of a reduce call that got wrong values. The values differ from those that `map`
/// emits for the key.
#[derive(Clone, Debug)]
pub(crate) struct WrongValues {
    pub(crate) key: String,
    pub(crate) values: Vec<String>,
}

/// A shared log of the call events of a test's jobs.
#[derive(Clone, Default)]
pub(crate) struct Journal {
    entries: Arc<Lock<Vec<JournalEntry>>>,
    wrong_values: Arc<Lock<Vec<WrongValues>>>,
}

impl Journal {
    /// Appends `entry` with the current time.
    pub(super) fn record(&self, entry: JournalEntry) {
        // Read the clock under the lock, so that the entries are sorted by time.
        let mut entries = self.entries.lock();
        entries.push(JournalEntry { at: labrt::world::elapsed(), ..entry });
    }

    /// Stores the arguments of a reduce call that got wrong values, unless enough are stored.
    pub(super) fn record_wrong_values(&self, key: &str, values: &[String]) {
        let mut stored = self.wrong_values.lock();
        if stored.len() < MAX_WRONG_VALUES {
            stored.push(WrongValues { key: key.to_owned(), values: values.to_vec() });
        }
    }

    /// Returns the arguments of the first reduce calls that got wrong values.
    pub(crate) fn wrong_values(&self) -> Vec<WrongValues> {
        self.wrong_values.lock().clone()
    }

    /// Returns all calls so far, in the order in which they began.
    pub(crate) fn calls(&self) -> Vec<RecordedCall> {
        calls::from_entries(&self.read())
    }

    /// Returns a copy of all events recorded so far.
    pub(crate) fn read(&self) -> Vec<JournalEntry> {
        self.entries.lock().clone()
    }

    /// Returns the number of recorded events.
    pub(super) fn len(&self) -> usize {
        self.entries.lock().len()
    }
}

/// Measures the time since the last new event in a journal. Delays caused by a busy machine are not
/// counted.
pub(crate) struct IdleTimer {
    journal: Journal,
    event_count: usize,
    since_last_event: Stopwatch,
}

impl IdleTimer {
    pub(crate) fn start(journal: &Journal) -> Self {
        Self {
            journal: journal.clone(),
            event_count: journal.len(),
            since_last_event: Stopwatch::start(),
        }
    }

    /// Returns whether no call has started or returned for `duration`. Call this method often,
    /// because the timer restarts only when the method sees a new event.
    pub(crate) fn is_idle_for(&mut self, duration: Duration) -> bool {
        if self.journal.len() > self.event_count {
            *self = Self::start(&self.journal);
            return false;
        }
        self.since_last_event.has_exceeded(duration)
    }
}

/// Returns the `Begin` events of the calls in `phase`, in chronological order.
pub(crate) fn started_calls(
    entries: &[JournalEntry],
    phase: Phase,
) -> impl Iterator<Item = &JournalEntry> + Clone {
    entries.iter().filter(move |entry| entry.phase == phase && entry.kind == EventKind::Begin)
}

/// Returns the IDs of the processes that have started a call in `phase`.
pub(crate) fn worker_pids(entries: &[JournalEntry], phase: Phase) -> BTreeSet<u32> {
    started_calls(entries, phase).map(|entry| entry.pid).collect()
}

/// Returns the first file or key for which a second call has started in `phase`, or `None` if no
/// call was repeated.
pub(crate) fn first_repeated_call(entries: &[JournalEntry], phase: Phase) -> Option<&str> {
    let mut names = BTreeSet::new();
    started_calls(entries, phase).map(|entry| entry.name.as_str()).find(|name| !names.insert(*name))
}

/// Returns whether a call in `phase` for the file or key `name` has ended.
pub(crate) fn has_ended(entries: &[JournalEntry], phase: Phase, name: &str) -> bool {
    let is_match = |entry: &JournalEntry| {
        entry.phase == phase && entry.kind == EventKind::End && entry.name == name
    };
    entries.iter().any(is_match)
}

/// Returns whether a call has started and has not returned. This includes the calls of a worker
/// that has crashed.
pub(crate) fn has_running_call(entries: &[JournalEntry]) -> bool {
    let count = |kind| entries.iter().filter(|entry| entry.kind == kind).count();
    count(EventKind::Begin) > count(EventKind::End)
}

/// Returns a description for each file or key whose calls have started but never ended.
pub(crate) fn describe_unfinished_calls(entries: &[JournalEntry]) -> impl Iterator<Item = String> {
    let of_kind = |kind| entries.iter().filter(move |entry| entry.kind == kind);
    let ended: BTreeSet<(Phase, &str)> =
        of_kind(EventKind::End).map(|entry| (entry.phase, &*entry.name)).collect();
    let mut counts: Vec<(Phase, &str, usize)> = Vec::new();
    for JournalEntry { phase, name, .. } in
        of_kind(EventKind::Begin).filter(|entry| !ended.contains(&(entry.phase, &*entry.name)))
    {
        match counts.iter_mut().find(|(p, n, _)| (*p, *n) == (*phase, name)) {
            Some((_, _, count)) => *count += 1,
            None => counts.push((*phase, name, 1)),
        }
    }
    counts.into_iter().map(|(phase, name, count)| {
        let phase = match phase {
            Phase::Map => "map",
            Phase::Reduce => "reduce",
        };
        let times = if count == 1 { "once".into() } else { format!("{count} times") };
        format!("the {phase} call for `{name}` started {times}, but never returned")
    })
}

/// Returns the number of calls in `phase` that overlapped in time with a call in another process.
pub(crate) fn count_overlapping_calls(entries: &[JournalEntry], phase: Phase) -> usize {
    let mut running_calls: Vec<RunningCall<'_>> = Vec::new();
    let mut count = 0;
    for entry in entries.iter().filter(|entry| entry.phase == phase) {
        match entry.kind {
            EventKind::Begin => {
                running_calls.push(RunningCall { entry, has_overlapped: false });
                let overlaps = running_calls.iter().any(|call| call.entry.pid != entry.pid);
                for call in running_calls.iter_mut().filter(|call| overlaps && !call.has_overlapped)
                {
                    call.has_overlapped = true;
                    count += 1;
                }
            }
            EventKind::End => {
                let is_same_call = |call: &RunningCall<'_>| {
                    (call.entry.pid, &call.entry.name) == (entry.pid, &entry.name)
                };
                if let Some(index) = running_calls.iter().position(is_same_call) {
                    running_calls.remove(index);
                }
            }
            EventKind::RendezvousTimeout | EventKind::Error => {}
        }
    }
    count
}

/// A map or reduce call that has started and has not ended yet.
struct RunningCall<'a> {
    entry: &'a JournalEntry,
    /// Whether this call has overlapped with a call in another process.
    has_overlapped: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds map-phase journal entries from `(kind, pid, name)` tuples. The kind is `B` for the
    /// beginning of a call and `E` for the end.
    fn map_entries(events: &[(char, u32, &str)]) -> Vec<JournalEntry> {
        let entry = |&(kind, pid, name): &(char, u32, &str)| {
            let kind = if kind == 'B' { EventKind::Begin } else { EventKind::End };
            JournalEntry::new(Phase::Map, kind, pid, name)
        };
        events.iter().map(entry).collect()
    }

    #[test]
    fn repeated_call_is_running_until_both_attempts_have_returned() {
        let events = [('B', 1, "a"), ('B', 2, "a"), ('E', 1, "a"), ('E', 2, "a")];
        assert!(has_running_call(&map_entries(&events[..3])));
        assert!(!has_running_call(&map_entries(&events)));
    }

    #[test]
    fn new_journal_event_restarts_the_idle_timer() {
        let journal = Journal::default();
        let mut timer = IdleTimer::start(&journal);
        journal.record(JournalEntry::new(Phase::Map, EventKind::Begin, 1, "a"));
        assert!(!timer.is_idle_for(Duration::ZERO));
        labrt::thread::sleep(Duration::from_millis(1));
        assert!(timer.is_idle_for(Duration::ZERO));
        assert!(!timer.is_idle_for(Duration::from_hours(1)));
    }

    #[test]
    fn sequential_calls_are_not_counted_as_overlapping() {
        let events = [('B', 1, "a"), ('E', 1, "a"), ('B', 2, "b"), ('E', 2, "b")];
        assert_eq!(count_overlapping_calls(&map_entries(&events), Phase::Map), 0);
    }

    #[test]
    fn calls_in_the_same_process_are_not_counted_as_overlapping() {
        let events = [('B', 1, "a"), ('B', 1, "b"), ('E', 1, "a"), ('E', 1, "b")];
        assert_eq!(count_overlapping_calls(&map_entries(&events), Phase::Map), 0);
    }

    #[test]
    fn each_overlapping_call_is_counted_once() {
        let events = [('B', 1, "a"), ('B', 2, "b"), ('E', 2, "b"), ('B', 2, "c"), ('E', 1, "a")];
        assert_eq!(count_overlapping_calls(&map_entries(&events), Phase::Map), 3);
        assert_eq!(count_overlapping_calls(&map_entries(&events), Phase::Reduce), 0);
    }
}
