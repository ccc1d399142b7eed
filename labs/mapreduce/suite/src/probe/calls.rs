//! Combines the events of a journal into whole calls.

use std::collections::{BTreeMap, VecDeque};

use labrt::time::Duration;

use super::journal::{EventKind, JournalEntry, Phase};

/// One map or reduce call. All times are measured from the start of the run.
#[derive(Clone, Debug)]
pub(crate) struct RecordedCall {
    pub(crate) phase: Phase,
    /// ID of the worker process that made the call.
    pub(crate) pid: u32,
    /// For a map call, the name of the input file without its folder. For a reduce call, the key.
    pub(crate) name: String,
    pub(crate) began: Duration,
    /// When the call returned its result, if it did.
    pub(crate) returned: Option<Duration>,
    /// When the call returned an error, if it did.
    pub(crate) failed: Option<Duration>,
    /// Number of pairs that a finished map call has emitted.
    pub(crate) pair_count: usize,
}

impl RecordedCall {
    pub(crate) fn is_for(&self, phase: Phase, name: &str) -> bool {
        self.phase == phase && self.name == name
    }

    /// Returns whether the call had returned its result at `time`.
    pub(crate) fn had_returned(&self, time: Duration) -> bool {
        self.returned.is_some_and(|returned| returned <= time)
    }

    /// Creates a call for a unit test. The times are in milliseconds.
    #[cfg(test)]
    pub(crate) fn example(
        phase: Phase,
        pid: u32,
        name: &str,
        began: u64,
        end: Option<u64>,
    ) -> Self {
        let (began, returned) = (Duration::from_millis(began), end.map(Duration::from_millis));
        Self { phase, pid, name: name.into(), began, returned, failed: None, pair_count: 0 }
    }
}

/// Returns the calls in the order in which they began. A call keeps its index if the journal grows.
pub(super) fn from_entries(entries: &[JournalEntry]) -> Vec<RecordedCall> {
    let mut calls = Vec::new();
    let mut running = BTreeMap::<(u32, Phase, &str), VecDeque<usize>>::new();
    for JournalEntry { phase, kind, pid, name, at, pair_count } in entries {
        let attempts = running.entry((*pid, *phase, name)).or_default();
        match kind {
            EventKind::Begin => {
                attempts.push_back(calls.len());
                calls.push(RecordedCall {
                    phase: *phase,
                    pid: *pid,
                    name: name.clone(),
                    began: *at,
                    returned: None,
                    failed: None,
                    pair_count: 0,
                });
            }
            EventKind::End | EventKind::Error => {
                let Some(index) = attempts.pop_front() else { continue };
                let call = &mut calls[index];
                let end =
                    if *kind == EventKind::End { &mut call.returned } else { &mut call.failed };
                *end = Some(*at);
                call.pair_count = *pair_count;
            }
            EventKind::RendezvousTimeout => {}
        }
    }
    calls
}
