//! Chooses which part of a long log is shown by default. The excerpt shows one of these:
//!
//! - the client operations around the failure
//! - the time at which progress stopped
//! - the time before a violation, if the test kept running after the violation

use reports::Trace;
use reports::trace::model::{EventKind, Operation};

/// An interval of simulated time, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TimeWindow {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
}

/// Candidate numbers of client operations to show before the failure. The largest number that fits
/// into the log's line limit is used.
const OPERATION_COUNTS: [usize; 5] = [32, 16, 8, 4, 2];

/// Candidate lengths, in milliseconds, of the log excerpt at a violation or a stall.
const WINDOW_LENGTHS_MS: [u64; 7] = [4000, 2000, 1000, 500, 250, 100, 20];

/// The candidate time windows for the excerpt of a long log.
pub(super) struct ExcerptCandidates {
    /// The candidate time windows, widest first. Empty if the run had no failure, or if the
    /// relevant events are at the end of the log.
    pub(super) windows: Vec<TimeWindow>,
    /// A phrase for the user that describes the position of the excerpt, such as "around the time
    /// of the failure".
    pub(super) description: &'static str,
}

impl ExcerptCandidates {
    pub(super) fn from_trace(trace: &Trace) -> Self {
        let lengths = WINDOW_LENGTHS_MS.into_iter().map(|ms| ms * 1_000_000);
        let (windows, description) =
            (windows_around_operations(trace), "around the time of the failure");
        let end_ns = trace.end.as_ref().filter(|end| end.failure.is_some()).map(|end| end.at_ns);
        match (end_ns.filter(|_| windows.is_empty()), violation_ns(trace), trace.stalled_ns) {
            (_, Some(to_ns), _) if windows.is_empty() => {
                let window_before =
                    |ns: u64| TimeWindow { from_ns: to_ns.saturating_sub(ns), to_ns };
                Self {
                    windows: lengths.map(window_before).collect(),
                    description: "just before the safety violation",
                }
            }
            (Some(end_ns), None, Some(at_ns)) => {
                let window_around = |ns: u64| TimeWindow {
                    from_ns: at_ns.saturating_sub(ns / 8),
                    to_ns: end_ns.min(at_ns + ns),
                };
                Self {
                    windows: lengths.map(window_around).collect(),
                    description: "around the time when progress stopped",
                }
            }
            _ => Self { windows, description },
        }
    }
}

/// Returns time windows that cover the client operations around the failure, widest first. Returns
/// no windows if the run passed, has no client operations, or ends with repetitions.
fn windows_around_operations(trace: &Trace) -> Vec<TimeWindow> {
    let Some(end) = trace.end.as_ref().filter(|end| end.failure.is_some()) else {
        return Vec::new();
    };
    if trace.operations.is_empty() {
        return Vec::new();
    }
    let last_ns = |operation: &Operation| operation.to_ns.unwrap_or(operation.from_ns);
    let blamed = || trace.operations.iter().filter(|operation| operation.is_blamed);
    if blamed().next().is_none() && ends_with_repetitions(trace) {
        return Vec::new();
    }
    // Use the time of the offending operations and not the end of the run. The test may check the
    // client operations long after the contradictory responses occurred.
    let known_ns = blamed().map(last_ns).max().or_else(|| violation_ns(trace));
    let Some(failure_ns) = known_ns.or_else(|| trace.operations.iter().map(last_ns).max()) else {
        return Vec::new();
    };
    let earlier_count =
        trace.operations.partition_point(|operation| operation.from_ns <= failure_ns);
    let earlier_operations = &trace.operations[..earlier_count];
    let recent = OPERATION_COUNTS
        .iter()
        .filter_map(|n| earlier_operations.get(earlier_operations.len().saturating_sub(*n)));
    let mut starts: Vec<u64> = recent.chain(blamed()).map(|operation| operation.from_ns).collect();
    starts.sort_unstable();
    starts.dedup();
    // If the time of the failure is unknown, the clients may be stuck. Include the events after
    // their last operation, which may show the reason.
    let after_ns = if known_ns.is_some() { 0 } else { end.at_ns.saturating_sub(failure_ns) };
    let mut ends = [1, 4, 16, 64].map(|divisor| failure_ns + after_ns / divisor).to_vec();
    ends.dedup();
    let ends = ends.into_iter();
    ends.flat_map(|to_ns| starts.iter().map(move |&from_ns| TimeWindow { from_ns, to_ns }))
        .collect()
}

/// Returns whether the run has stalled, and its last completed operation only repeats an operation
/// from much earlier in the stall.
fn ends_with_repetitions(trace: &Trace) -> bool {
    const MIN_AGE_NS: u64 = 5_000_000_000;
    let last = trace.operations.iter().rfind(|operation| operation.to_ns.is_some());
    last.zip(trace.stalled_ns).is_some_and(|(last, stalled_ns)| {
        let early_stall = stalled_ns..last.from_ns.saturating_sub(MIN_AGE_NS);
        let mut operations = trace.operations.iter();
        operations.any(|other| early_stall.contains(&other.from_ns) && other.text == last.text)
    })
}

/// Returns the time of the first safety violation in a run of a Go test. Such a test keeps running
/// after a violation, and may end with a different failure. Returns `None` if `trace` reports a
/// different failure, or contains no violation.
pub(super) fn violation_ns(trace: &Trace) -> Option<u64> {
    let title = protocol::FailureKind::Safety.to_string();
    let headline = trace.end.as_ref().and_then(|end| end.failure.as_ref()?.first());
    if headline.is_some_and(|headline| !headline.starts_with(&title)) {
        return None;
    }
    let is_violation =
        |kind: &EventKind| matches!(kind, EventKind::Step(step) if step.starts_with(&title));
    trace.events.iter().find(|event| is_violation(&event.what)).map(|event| event.at_ns)
}
