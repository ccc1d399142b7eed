//! The part of a long run that its log opens on: the clients' operations around the failure, the
//! moment at which progress stopped, or a violation that the test went on after.

use reports::Trace;
use reports::trace::model::{EventKind, Operation};

/// A span of virtual time, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Window {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
}

/// How many operations before the failure a window has, as far as there is room.
const OPERATIONS: [usize; 5] = [32, 16, 8, 4, 2];

/// Lengths of the windows at one moment, in milliseconds.
const LENGTHS_MS: [u64; 7] = [4000, 2000, 1000, 500, 250, 100, 20];

/// The places at which a log can open.
pub(super) struct Opening {
    /// The widest first; none for a faultless run, or one whose log ends with what matters.
    pub(super) windows: Vec<Window>,
    /// Where they are, in words.
    pub(super) place: &'static str,
}

impl Opening {
    pub(super) fn of(trace: &Trace) -> Self {
        let lengths = LENGTHS_MS.into_iter().map(|ms| ms * 1_000_000);
        let (windows, place) = (around_operations(trace), "around the failure");
        let end_ns = trace.end.as_ref().filter(|end| end.failure.is_some()).map(|end| end.at_ns);
        match (end_ns.filter(|_| windows.is_empty()), violation_ns(trace), trace.stalled_ns) {
            (_, Some(to_ns), _) if windows.is_empty() => {
                let before = |ns: u64| Window { from_ns: to_ns.saturating_sub(ns), to_ns };
                Self { windows: lengths.map(before).collect(), place: "up to the violation" }
            }
            (Some(end_ns), None, Some(at_ns)) => {
                let around = |ns: u64| Window {
                    from_ns: at_ns.saturating_sub(ns / 8),
                    to_ns: end_ns.min(at_ns + ns),
                };
                Self { windows: lengths.map(around).collect(), place: "where progress stopped" }
            }
            _ => Self { windows, place },
        }
    }
}

/// Windows around the failure, the widest first. A run that passed or has no clients has none.
fn around_operations(trace: &Trace) -> Vec<Window> {
    let Some(end) = trace.end.as_ref().filter(|end| end.failure.is_some()) else {
        return Vec::new();
    };
    if trace.operations.is_empty() {
        return Vec::new();
    }
    let last_ns = |operation: &Operation| operation.to_ns.unwrap_or(operation.from_ns);
    let blamed = || trace.operations.iter().filter(|operation| operation.is_blamed);
    // A history is checked long after its answers contradict each other.
    let known_ns = blamed().map(last_ns).max().or_else(|| violation_ns(trace));
    let Some(failure_ns) = known_ns.or_else(|| trace.operations.iter().map(last_ns).max()) else {
        return Vec::new();
    };
    let before = trace.operations.partition_point(|operation| operation.from_ns <= failure_ns);
    let before = &trace.operations[..before];
    let recent = OPERATIONS.iter().filter_map(|n| before.get(before.len().saturating_sub(*n)));
    let mut starts: Vec<u64> = recent.chain(blamed()).map(|operation| operation.from_ns).collect();
    starts.sort_unstable();
    starts.dedup();
    // Where clients are stuck, what follows their last operation may tell why.
    let after_ns = if known_ns.is_some() { 0 } else { end.at_ns.saturating_sub(failure_ns) };
    let mut ends = [1, 4, 16, 64].map(|part| failure_ns + after_ns / part).to_vec();
    ends.dedup();
    let ends = ends.into_iter();
    ends.flat_map(|to_ns| starts.iter().map(move |&from_ns| Window { from_ns, to_ns })).collect()
}

/// When the checkers saw a violation in a lab in Go, whose test goes on after it.
pub(super) fn violation_ns(trace: &Trace) -> Option<u64> {
    let title = protocol::FailureKind::Safety.to_string();
    let is_violation =
        |what: &EventKind| matches!(what, EventKind::Step(step) if step.starts_with(&title));
    trace.events.iter().find(|event| is_violation(&event.what)).map(|event| event.at_ns)
}
