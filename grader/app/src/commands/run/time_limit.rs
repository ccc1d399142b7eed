//! Keeps `grader run` within the time limit of a grading platform, including its builds.

use std::time::Instant;

use grader_base::session_delay::DelayMeter;
use reports::Report;
use reports::remarks::Subject;

use super::RunCommand;
use crate::build;
use crate::build::backends::BuildContext;
use crate::exit::{self, Result};
use crate::session::deadline::Deadline;
use crate::signals::Interrupt;
use crate::terminal;

/// The start time of a session, and the meter for the load on the machine.
#[derive(Clone, Copy)]
pub(super) struct Timing<'a> {
    pub(super) start: Instant,
    /// Measures how much other programs delay the session. `None` unless the session has a time
    /// limit and awards points.
    pub(super) meter: Option<&'a DelayMeter>,
}

impl RunCommand<'_> {
    /// Builds and tests the submission, and returns the exit code. If a grading platform expects
    /// the result, writes a result before the time limit expires. The limit is measured from
    /// `start`.
    pub(super) fn run_within_deadline(&self, start: Instant, interrupt: &Interrupt) -> Result<u8> {
        let Self { plan, outputs, .. } = *self;
        let needs_meter =
            plan.session_time.is_some() && self.is_for_points() && plan.part_file.is_none();
        let meter = needs_meter.then(DelayMeter::start);
        let timing = Timing { start, meter: meter.as_ref() };
        let Some(deadline) = self.platform_deadline(start) else {
            return self.build_and_run(timing, interrupt);
        };
        deadline.enforce_on_process(interrupt, || {
            self.build_and_run(timing, interrupt).or_else(|stop| {
                let is_unfinished_build = interrupt.has_timed_out()
                    && !outputs.has_final_report()
                    && stop.defect().is_none();
                if is_unfinished_build {
                    self.report_unfinished_build(deadline, timing)
                } else {
                    Err(stop)
                }
            })
        })
    }

    /// Returns the deadline of the grading platform, or `None` if the result does not go to a
    /// platform or the session has no time limit.
    pub(super) fn platform_deadline(&self, start: Instant) -> Option<Deadline> {
        let time = self.plan.session_time.filter(|_| self.outputs.gives_points())?;
        Some(Deadline::for_platform(time, start))
    }

    /// Writes the result for a submission whose build had not finished at the platform's
    /// `deadline`, and returns the exit code.
    fn report_unfinished_build(&self, deadline: Deadline, timing: Timing<'_>) -> Result<u8> {
        let was_busy = timing.meter.is_some_and(|meter| !meter.read().delay().is_zero());
        let cause = if was_busy {
            "The machine was busy, so the submission may not be at fault"
        } else {
            "If the submission builds quickly on your own machine, it is not at fault"
        };
        let message = format!(
            "the build did not finish within the time limit of {}. {cause}. Submit again, or ask \
             the course staff to grade the submission again. {}",
            deadline.format_limit(),
            deadline.advice()
        );
        self.outputs.write_without_tests(&message)?;
        terminal::warn(&message);
        Ok(exit::UNDETERMINED)
    }

    /// Tests a known-good submission to check that the machine works. This happens only if `report`
    /// is used for a grade, and shows problems that a faulty machine could cause. If no time is
    /// left for the check, adds a note to `report` instead.
    pub(super) fn check_machine(&self, report: &mut Report, interrupt: &Interrupt) -> Result<()> {
        let has_passed_run = report.totals.runs > report.totals.failed_runs;
        let may_be_machine_fault =
            (report.interrupted && !has_passed_run) || build::trial::has_crash_or_exit(report);
        if !self.is_graded() || !may_be_machine_fault || interrupt.external_signal().is_some() {
            return Ok(());
        }
        let trial =
            |interrupt| BuildContext::new(self.base, interrupt).trial(&self.plan.source, "");
        if !self.outputs.gives_points() {
            // This session is a shard (one part of a split session). Its deadline may already have
            // triggered `interrupt`, so the check needs a new `Interrupt`.
            return trial(&Interrupt::listen()?);
        }
        let result = (!interrupt.cancel().is_cancelled()).then(|| trial(interrupt));
        if let Some(result) = result.filter(|_| !interrupt.has_timed_out()) {
            return result;
        }
        report.add_note(
            "no time was left to check with a known-good solution whether the machine works. If \
             the tests pass on your own machine, ask the course staff to grade the submission \
             again",
            Subject::Deadline,
        );
        Ok(())
    }
}
