//! Writes interim reports while a session is running. If the session is killed, the latest interim
//! report remains on disk.

use std::time::{Duration, Instant};

use reports::remarks::Subject;
use reports::{Aggregate, Report};

use super::forecast::Forecast;

/// A callback that writes an interim report. Each report replaces the previous report.
pub(crate) type WriteReport<'a> = &'a dyn Fn(&Report);

/// Minimum time between two interim reports.
const MIN_INTERVAL: Duration = Duration::from_secs(2);

/// The interval between two interim reports is at least this many times the time it took to write
/// the previous report. Writing therefore takes at most 1/`INTERVAL_FACTOR` of the session's time.
const INTERVAL_FACTOR: u32 = 20;

/// Periodically writes a report on the runs that have finished so far.
pub(crate) struct InterimReporter<'a> {
    write_report: WriteReport<'a>,
    /// The report section that describes the session as a whole.
    session_info: reports::Session,
    /// The time at which the session started.
    start: Instant,
    /// The earliest time at which the next report may be written.
    next_due: Instant,
    /// Whether there are results that no written report contains yet.
    is_stale: bool,
}

impl<'a> InterimReporter<'a> {
    /// Creates a reporter for a session that starts at this moment. The first report is due
    /// immediately.
    pub(crate) fn new(write_report: WriteReport<'a>, session_info: &reports::Session) -> Self {
        let now = Instant::now();
        Self {
            write_report,
            session_info: session_info.clone(),
            start: now,
            next_due: now,
            is_stale: true,
        }
    }

    /// Records that a run has finished, so that the last written report is out of date.
    pub(crate) fn mark_stale(&mut self) {
        self.is_stale = true;
    }

    /// Writes a report on `aggregate`, unless nothing has changed or the next report is not yet
    /// due.
    pub(crate) fn write_if_due(&mut self, aggregate: &Aggregate, forecast: Option<&Forecast<'_>>) {
        let write_start = Instant::now();
        if !self.is_stale || write_start < self.next_due {
            return;
        }
        let mut report = self.build_report(aggregate);
        if let Some(forecast) = forecast {
            forecast.discard_disturbed_runs(&mut report);
            forecast.excuse_missing_runs(&mut report);
        }
        (self.write_report)(&report);
        self.is_stale = false;
        self.next_due =
            write_start + MIN_INTERVAL.max(write_start.elapsed().saturating_mul(INTERVAL_FACTOR));
    }

    fn build_report(&self, aggregate: &Aggregate) -> Report {
        let mut report = aggregate.report(&self.session_info, self.start.elapsed(), true);
        let note = "this report is incomplete, because it was written while the tests were still \
                    running. If the grader is no longer running, it was stopped from outside, \
                    probably by a time limit or a memory limit";
        report.add_note(note, Subject::Session);
        report
    }
}
