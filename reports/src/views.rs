//! Decides whether a report can recommend the log of a failed run, and which part of that log.

use protocol::{Clock, FailureKind};

use crate::model::{FailureGroup, Report, SuiteReport, TestReport};

/// Returns `true` if a replay of a failed run of `test` repeats that run and records its events.
pub(crate) fn has_trace(report: &Report, suite: &SuiteReport, test: &TestReport) -> bool {
    let uses_race_detector = |failure: &FailureGroup| {
        failure.kind == FailureKind::DataRace || failure.replay.contains(" --race")
    };
    suite.has_runs()
        && suite.clock.unwrap_or(report.clock) == Clock::Sim
        && test.real_clock_failures == 0
        && !test.failures.iter().any(uses_race_detector)
}

/// Returns the command that prints only the relevant part of the log of `failure`. `replay` is the
/// failure's replay command. Returns `None` if no such part is known.
pub(crate) fn narrowed_log_command(failure: &FailureGroup, replay: &str) -> Option<String> {
    let is_known = failure.log_filter.is_some() && failure.trace_hash.is_some();
    is_known.then(|| format!("{replay} {}", failure.log_options()))
}
