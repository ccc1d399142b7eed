//! Tracks the delays of a run that do not count toward its wall-clock limit.

use std::time::{Duration, Instant};

use crate::cancel::TrackedRun;
use crate::load::LoadMeter;
use crate::schedule_file::ScheduleFile;
use crate::stall::{self, max_lost_time};
use crate::usage::UsageMeter;
use crate::{CancelToken, cpu_supply};

/// The time for which one run was suspended or waited for a CPU.
pub(crate) struct Delays<'a> {
    meter: &'a UsageMeter<'a>,
    pub(crate) load: LoadMeter<'a>,
    tracked_run: TrackedRun<'a>,
    pub(crate) start: Instant,
    last_measurement: Instant,
    /// The time by which waiting for a CPU has delayed the run. It is capped at the run's duration
    /// as measured by [`stall::elapsed`].
    cpu_wait: Duration,
    /// The time for which a process of the run was suspended by a signal.
    suspended_time: Duration,
    /// The time for which both this process and the run made no progress, so that the whole machine
    /// was probably suspended. The run must be idle too, because a run with many busy threads can
    /// keep this process from getting a CPU.
    frozen_time: Duration,
}

impl<'a> Delays<'a> {
    pub(crate) fn start(
        meter: &'a UsageMeter<'a>,
        schedule_file: Option<&'a ScheduleFile>,
        cancel: &'a CancelToken,
    ) -> Self {
        let load = LoadMeter::start(meter, schedule_file);
        let start = stall::now();
        Self {
            meter,
            load,
            tracked_run: cancel.track_run(meter.leader()),
            start,
            last_measurement: start,
            cpu_wait: Duration::ZERO,
            suspended_time: Duration::ZERO,
            frozen_time: Duration::ZERO,
        }
    }

    /// Returns the time until the run exceeds `limit`, or `None` if it has exceeded the limit.
    pub(crate) fn time_left(&self, limit: Duration) -> Option<Duration> {
        let extension = (self.cpu_wait + self.suspended_time).min(max_lost_time(limit));
        limit.saturating_add(extension).checked_sub(stall::elapsed(self.start))
    }

    /// Returns the run's wall time so far, without the delays that have been measured.
    pub(crate) fn net_wall(&self) -> Duration {
        stall::elapsed(self.start).saturating_sub(self.cpu_wait + self.suspended_time)
    }

    pub(crate) fn measure_load(&mut self) {
        let cpu_before = self.load.cpu_time();
        let lost = self.load.measure();
        let previous = std::mem::replace(&mut self.last_measurement, stall::now());
        let interval = stall::elapsed(previous);
        let stalled_time = previous.elapsed().saturating_sub(interval);
        // This process did not run for `stalled_time`. If the run was computing or waiting for a
        // CPU for at least half of that time, the machine was only busy, and not suspended.
        if self.load.cpu_time().saturating_sub(cpu_before) + lost < stalled_time / 2 {
            self.frozen_time += stalled_time;
        }
        self.cpu_wait = (self.cpu_wait + lost).min(stall::elapsed(self.start));
        self.tracked_run.add_lost_time(lost.min(interval));
    }

    /// Records the delays in the `interval` since the previous call.
    pub(crate) fn update(&mut self, interval: Duration) {
        if self.meter.is_stopped() {
            self.suspended_time += interval;
            self.tracked_run.add_lost_time(interval);
        } else if self.load.is_due() {
            self.measure_load();
        }
    }

    /// Estimates the CPU waiting time of a run that ended before the first measurement. The run is
    /// assumed to have been busy for the whole `interval`.
    pub(crate) fn estimate_if_unmeasured(&self, interval: Duration) {
        if !self.load.has_measured() {
            self.tracked_run.add_lost_time(interval.mul_f64(cpu_supply::cpu_contention()));
        }
    }

    /// Returns whether the run or the whole machine was suspended. Call this when the run has
    /// ended, before its processes are killed.
    pub(crate) fn was_suspended(&mut self) -> bool {
        if stall::elapsed(self.last_measurement) + stall::MIN_SUSPENSION
            < self.last_measurement.elapsed()
        {
            self.measure_load();
        }
        !self.suspended_time.is_zero() || self.frozen_time > stall::MIN_SUSPENSION
    }
}
