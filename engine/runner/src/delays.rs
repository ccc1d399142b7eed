//! Tracks the delays of a run that do not count toward its wall-clock limit.

use std::time::{Duration, Instant};

use crate::load::LoadMeter;
use crate::stall::{self, MOST_LOST};
use crate::usage::UsageMeter;

/// The time for which one run was suspended or waited for a CPU.
pub(crate) struct Delays<'a> {
    meter: &'a UsageMeter<'a>,
    pub(crate) load: LoadMeter<'a>,
    add_lost_time: &'a dyn Fn(Duration),
    pub(crate) start: Instant,
    last_measurement: Instant,
    /// The run's lost time, up to the time that [`stall::elapsed`] has counted for the run.
    cpu_wait: Duration,
    /// The time for which a process of the run was suspended by a signal.
    suspended_time: Duration,
}

impl<'a> Delays<'a> {
    pub(crate) fn start(meter: &'a UsageMeter<'a>, add_lost_time: &'a dyn Fn(Duration)) -> Self {
        let (load, start) = (LoadMeter::start(meter), stall::now());
        let (cpu_wait, suspended_time) = (Duration::ZERO, Duration::ZERO);
        Self {
            meter,
            load,
            add_lost_time,
            start,
            last_measurement: start,
            cpu_wait,
            suspended_time,
        }
    }

    /// Returns the time until the run exceeds `limit`, or `None` if it has exceeded the limit.
    pub(crate) fn time_left(&self, limit: Duration) -> Option<Duration> {
        let extension = (self.cpu_wait + self.suspended_time).min(limit.saturating_mul(MOST_LOST));
        limit.saturating_add(extension).checked_sub(stall::elapsed(self.start))
    }

    pub(crate) fn measure_load(&mut self) {
        let lost = self.load.measure();
        let interval = stall::elapsed(std::mem::replace(&mut self.last_measurement, stall::now()));
        self.cpu_wait = (self.cpu_wait + lost).min(stall::elapsed(self.start));
        (self.add_lost_time)(lost.min(interval));
    }

    /// Records the delays in the `interval` since the previous call.
    pub(crate) fn update(&mut self, interval: Duration) {
        if self.meter.is_stopped() {
            self.suspended_time += interval;
            (self.add_lost_time)(interval);
        } else if self.load.is_due() {
            self.measure_load();
        }
    }

    /// Returns whether the run or the whole machine was suspended. Call this before the run's
    /// processes are killed.
    pub(crate) fn was_suspended(&self) -> bool {
        // A run with many spinning threads can stall this process. That is no suspension, and the
        // run then uses CPU time during the stall.
        let stalled_time = self.start.elapsed().saturating_sub(stall::elapsed(self.start));
        let has_worked = || self.load.cpu_time().max(self.meter.cpu_time()) > stalled_time / 2;
        !self.suspended_time.is_zero() || (stall::was_suspended_since(self.start) && !has_worked())
    }
}
