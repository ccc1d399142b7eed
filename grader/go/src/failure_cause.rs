//! Adds what the recording shows about a lack of progress, or about a log that is too large, to the
//! failure of the course's test.

use std::time::Duration;

use protocol::FailureKind;
use recording::{Diagnosis, Stalls, Standstill};
use runner::{Ending, RunResult};

/// The start of the detail line that `judge/failure.go` adds if a run goes on after a failure.
const LATER_FAILURE: &str = "then: ";

/// Adds the first of the given diagnoses that fits the failure of the run, if the run failed a
/// check, a liveness requirement or the time limit. Returns the diagnosis that was added.
///
/// The lines go into the failure's details, so that the message stays that of the course's test.
pub(crate) fn add(
    result: &mut RunResult,
    largest_log: Option<Diagnosis>,
    stalls: Stalls,
    standstill: Option<Standstill>,
) -> Option<Diagnosis> {
    use FailureKind::{Check, Liveness, TimeLimit};
    let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record) else {
        return None;
    };
    let end = Duration::try_from_secs_f64(record.virtual_s).ok()?;
    if !matches!(failure.kind, Check | Liveness | TimeLimit) {
        return None;
    }
    let is_long = |standstill: &Standstill| end >= standstill.since + Standstill::MIN_DURATION;
    let largest_log = largest_log.filter(|_| is_about_log_size(&failure.message));
    // The end of the run says nothing about a failure that the test reported earlier.
    let has_failed_earlier = failure.details.iter().any(|line| line.starts_with(LATER_FAILURE));
    if has_failed_earlier && largest_log.is_none() {
        return None;
    }
    let diagnosis = largest_log.or_else(|| stalls.diagnose(end)).or_else(|| {
        let standstill = standstill.filter(is_long)?;
        record.log_focus = Some(standstill.log_focus);
        Some(standstill.diagnosis)
    })?;
    diagnosis.add_to(failure);
    record.failure = Some(failure.clone());
    Some(diagnosis)
}

/// Returns whether the `message` of a course's test says that a Raft log is too large. The size
/// limit is not part of the recording, so only the test can tell that it was exceeded.
fn is_about_log_size(message: &str) -> bool {
    let message = message.to_lowercase();
    let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| message.contains(phrase));
    has_any(&["log", "raftstate", "raft state"])
        && has_any(&["not trimmed", "not compacted", "too large", "too big", "statesize()"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_messages_about_a_large_log_get_the_log_size_diagnosis() {
        assert!(is_about_log_size("logs were not trimmed (9000 > 8*1000)"));
        assert!(is_about_log_size("Log size too large"));
        assert!(!is_about_log_size("snapshot too large (900)"));
        assert!(!is_about_log_size("the logs differ"));
    }
}
