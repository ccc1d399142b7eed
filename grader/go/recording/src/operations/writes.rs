//! Finds a write whose result contradicts the Raft logs, although no read shows a wrong value.

use super::check::{Finding, Symptom};
use super::history::{Method, Operation};
use super::logs::Logs;
use crate::event_log::EventLog;

/// Maximum number of writes that are compared with the logs. The latest writes are chosen.
const MAX_EXAMINED_WRITES: usize = 500;
/// A write is reported as stuck only if it has not returned this many nanoseconds after it was
/// first applied. This is longer than the time for which tests disconnect a client.
const MIN_WAIT_NS: u64 = 10_000_000_000;

/// Returns the earliest write that succeeded without being committed. If there is no such write,
/// returns the earliest write that was committed but never returned.
pub(super) fn find_mishandled_write(
    operations: &[Operation<'_>],
    logs: &Logs<'_>,
    event_log: &EventLog,
) -> Option<Finding> {
    let writes = operations.iter().enumerate().filter(|(_, write)| write.method != Method::Get);
    let latest: Vec<_> = writes.rev().take(MAX_EXAMINED_WRITES).collect();
    let was_never_applied = |write: &Operation<'_>| {
        (write.has_code("") || write.has_code("OK"))
            && logs.acceptance_of(write).is_some_and(|entry| logs.is_replaced(&entry))
            && logs.entries_of(write, operations).is_some_and(|entries| entries.is_empty())
    };
    let end_ns = event_log.events.last()?.ns;
    let is_stuck = |write: &Operation<'_>| {
        let is_pending = write.outcome.is_none()
            && (event_log.client_calls.iter())
                .any(|call| call.start_event == write.start_event && call.end_event.is_none());
        let first_entry = || logs.entries_of(write, operations)?.first().copied();
        is_pending
            && first_entry().is_some_and(|entry| {
                end_ns.saturating_sub(event_log.events[entry.event].ns) >= MIN_WAIT_NS
            })
    };
    let find = |has_symptom: &dyn Fn(&Operation<'_>) -> bool, symptom| {
        let (index, _) = latest.iter().rfind(|(_, write)| has_symptom(write))?;
        Some(Finding::new(*index, symptom))
    };
    find(&was_never_applied, Symptom::NeverApplied)
        .or_else(|| find(&is_stuck, Symptom::NeverReturned))
}
