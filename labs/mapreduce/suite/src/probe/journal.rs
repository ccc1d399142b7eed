//! The events in the calls of a job's map and reduce functions, whichever processes have made them,
//! in order.

use std::collections::BTreeSet;
use std::sync::Arc;

use labkit::bookkeeping::Lock;

/// One of a job's two phases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    Map,
    Reduce,
}

/// The kind of an event in a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EventKind {
    /// The call began.
    Begin,
    /// It has waited in vain for another process to begin a call of its phase.
    Alone,
    /// It is about to return.
    End,
}

/// One event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) phase: Phase,
    pub(crate) what: EventKind,
    /// The process.
    pub(crate) pid: u32,
    /// The input file's name without its folder, or the key.
    pub(crate) name: String,
}

/// The events of a test's jobs.
#[derive(Clone, Default)]
pub(crate) struct Journal(Arc<Lock<Vec<Entry>>>);

impl Journal {
    /// Adds an event of the process `pid`.
    pub(super) fn note(&self, phase: Phase, what: EventKind, pid: u32, name: &str) {
        self.0.lock().push(Entry { phase, what, pid, name: name.to_owned() });
    }

    /// All events so far.
    pub(crate) fn read(&self) -> Vec<Entry> {
        self.0.lock().clone()
    }

    /// How many there are.
    pub(super) fn len(&self) -> usize {
        self.0.lock().len()
    }
}

/// The calls of `phase` that have begun, in order.
pub(crate) fn begun(entries: &[Entry], phase: Phase) -> impl Iterator<Item = &Entry> + Clone {
    entries.iter().filter(move |entry| entry.phase == phase && entry.what == EventKind::Begin)
}

/// The processes that have begun calls of `phase`.
pub(crate) fn workers(entries: &[Entry], phase: Phase) -> BTreeSet<u32> {
    begun(entries, phase).map(|entry| entry.pid).collect()
}

/// A name for which a call of `phase` has begun twice.
pub(crate) fn twice(entries: &[Entry], phase: Phase) -> Option<&str> {
    let mut names = BTreeSet::new();
    begun(entries, phase).map(|entry| entry.name.as_str()).find(|name| !names.insert(*name))
}

/// Whether a call of `phase` for `name` has ended.
pub(crate) fn has_ended(entries: &[Entry], phase: Phase, name: &str) -> bool {
    let is =
        |entry: &Entry| entry.phase == phase && entry.what == EventKind::End && entry.name == name;
    entries.iter().any(is)
}

/// The calls that have begun and not ended, in words: each name once.
pub(crate) fn open_calls(entries: &[Entry]) -> impl Iterator<Item = String> {
    let begun = entries.iter().filter(|entry| entry.what == EventKind::Begin);
    let mut counts: Vec<(Phase, &str, usize)> = Vec::new();
    for Entry { phase, name, .. } in begun.filter(|e| !has_ended(entries, e.phase, &e.name)) {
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
        format!("the {phase} of {name} has begun {times} and never ended")
    })
}

/// How many calls of `phase` went on at the same time as one in another process.
pub(crate) fn in_company(entries: &[Entry], phase: Phase) -> usize {
    let mut open: Vec<Open<'_>> = Vec::new();
    let mut count = 0;
    for entry in entries.iter().filter(|entry| entry.phase == phase) {
        match entry.what {
            EventKind::Begin => {
                open.push(Open { entry, company: false });
                let company = open.iter().any(|call| call.entry.pid != entry.pid);
                for call in open.iter_mut().filter(|call| company && !call.company) {
                    call.company = true;
                    count += 1;
                }
            }
            EventKind::End => {
                let same = |call: &Open<'_>| {
                    (call.entry.pid, &call.entry.name) == (entry.pid, &entry.name)
                };
                if let Some(place) = open.iter().position(same) {
                    open.remove(place);
                }
            }
            EventKind::Alone => {}
        }
    }
    count
}

/// A call that goes on.
struct Open<'a> {
    entry: &'a Entry,
    /// Whether it has had company.
    company: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `B` begins, `E` ends; each with a process and a name.
    fn entries(story: &[(char, u32, &str)]) -> Vec<Entry> {
        let entry = |&(what, pid, name): &(char, u32, &str)| Entry {
            phase: Phase::Map,
            what: if what == 'B' { EventKind::Begin } else { EventKind::End },
            pid,
            name: name.into(),
        };
        story.iter().map(entry).collect()
    }

    #[test]
    fn calls_in_turn_have_no_company() {
        let story = [('B', 1, "a"), ('E', 1, "a"), ('B', 2, "b"), ('E', 2, "b")];
        assert_eq!(in_company(&entries(&story), Phase::Map), 0);
    }

    #[test]
    fn calls_of_one_process_are_no_company() {
        let story = [('B', 1, "a"), ('B', 1, "b"), ('E', 1, "a"), ('E', 1, "b")];
        assert_eq!(in_company(&entries(&story), Phase::Map), 0);
    }

    #[test]
    fn each_call_with_company_counts_once() {
        let story = [('B', 1, "a"), ('B', 2, "b"), ('E', 2, "b"), ('B', 2, "c"), ('E', 1, "a")];
        assert_eq!(in_company(&entries(&story), Phase::Map), 3);
        assert_eq!(in_company(&entries(&story), Phase::Reduce), 0);
    }
}
