//! Measures the time that a run [loses](protocol::lost_time) to the machine's load.
//!
//! The kernel reports how long each thread has waited for a CPU, but not who used the CPU
//! meanwhile. A run with many threads mostly waits for itself, and must not gain time from that.
//! Waiting therefore counts only up to the CPU time that other programs have used on the run's
//! cores, unless a CPU quota was used up.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use protocol::lost_time::LostTime;

use crate::schedule_file::ScheduleFile;
use crate::usage::UsageMeter;
use crate::{cores, cpu_supply, shares};

/// Minimum time between two regular measurements. The kernel reports idle time in units of 10 ms,
/// which is too coarse for a shorter interval.
const MIN_INTERVAL: Duration = Duration::from_millis(200);

/// If other programs use less than this fraction of one core, the machine is considered idle. The
/// margin covers rounding errors, the kernel's own work, and the work of measuring the run.
const MAX_IDLE_MACHINE_USAGE: f64 = 0.25;

/// The use of the CPUs between two measurements. All times are in seconds.
#[derive(Clone, Copy, Debug)]
struct IntervalUsage {
    length: f64,
    /// Number of cores that the run could have used on an idle machine.
    cores: f64,
    /// CPU time of the run, summed over its threads.
    worked: f64,
    /// Time for which the run's threads waited for a CPU, summed over the threads.
    waited: f64,
    /// CPU time that other programs used on the run's cores. It is infinite if it is unknown, or if
    /// a quota kept the run from using idle cores.
    used_by_others: f64,
}

impl IntervalUsage {
    /// Returns how much sooner the run would have done the same work on an idle machine.
    fn lost_time(self) -> Duration {
        let Self { length, cores, worked, waited, used_by_others } = self;
        let denied = waited.min(used_by_others).min(length * cores - worked);
        if denied <= 0.0 || used_by_others < length * MAX_IDLE_MACHINE_USAGE {
            return Duration::ZERO;
        }
        let runnable_time = length.min(worked + waited);
        Duration::from_secs_f64(runnable_time * denied / (worked + denied))
    }
}

/// The kernel's counters for the cores that a run may use.
#[derive(Debug)]
struct MachineCounters {
    cores: Vec<u32>,
    idle_time: Option<Duration>,
    throttle_count: u64,
}

impl MachineCounters {
    fn read(meter: &UsageMeter<'_>) -> Self {
        let cores: Vec<u32> = cores::usable_cores(Some(meter.leader())).collect();
        let idle_time = cpu_supply::idle_time(&cores);
        Self { cores, idle_time, throttle_count: cpu_supply::throttle_count() }
    }

    /// Returns the seconds of CPU time that all programs have used in the `length` seconds since
    /// `before`. Returns `None` if that is unknown, or if a quota was used up.
    fn busy_time_since(&self, before: &Self, length: f64) -> Option<f64> {
        let idle_time = self.idle_time?.saturating_sub(before.idle_time?).as_secs_f64();
        (self.cores == before.cores && self.throttle_count == before.throttle_count)
            .then_some(length * self.cores.len() as f64 - idle_time)
    }
}

/// Measures the total time by which the machine's load delays one run.
#[derive(Debug)]
pub(crate) struct LoadMeter<'a> {
    meter: &'a UsageMeter<'a>,
    /// The file through which the run's judge receives the lost time, if the judge needs it.
    schedule_file: Option<&'a ScheduleFile>,
    interval_start: Instant,
    /// The nanoseconds that each thread had worked and waited at `interval_start`, by thread ID.
    thread_times: HashMap<u32, (u64, u64)>,
    /// The run's CPU time at `interval_start`, including that of threads that have exited.
    cpu_time: Duration,
    /// The machine's counters at `interval_start`, if they were read.
    machine: Option<MachineCounters>,
    lost: LostTime,
}

impl<'a> LoadMeter<'a> {
    /// Starts measuring the run that `meter` observes.
    pub(crate) fn start(
        meter: &'a UsageMeter<'a>,
        schedule_file: Option<&'a ScheduleFile>,
    ) -> Self {
        let lost = LostTime::default();
        if let Some(file) = schedule_file {
            file.write_lost_time(lost);
        }
        Self {
            meter,
            schedule_file,
            interval_start: Instant::now(),
            thread_times: HashMap::new(),
            cpu_time: Duration::ZERO,
            // Do not read the kernel's CPU counters for a simulated run, which usually ends within
            // milliseconds.
            machine: schedule_file.is_some().then(|| MachineCounters::read(meter)),
            lost,
        }
    }

    /// Returns how long the machine's load has delayed the run, up to the latest measurement.
    pub(crate) fn total(&self) -> Duration {
        self.lost.total
    }

    /// Returns the CPU time that the run has used up to the latest measurement.
    pub(crate) fn cpu_time(&self) -> Duration {
        self.cpu_time
    }

    /// Returns whether the run has been measured at least once.
    pub(crate) fn has_measured(&self) -> bool {
        self.lost.measurements > 0
    }

    /// Returns whether it is time for the next regular measurement.
    pub(crate) fn is_due(&self) -> bool {
        self.machine.is_none() || self.interval_start.elapsed() >= MIN_INTERVAL
    }

    /// Measures how long the machine's load has delayed the run, and writes the new total to a file
    /// that the run's judge reads. Returns the delay since the previous measurement.
    pub(crate) fn measure(&mut self) -> Duration {
        let threads = self.meter.threads().into_iter();
        let times: HashMap<_, _> =
            threads.map(|thread| (thread.id, (thread.worked_ns, thread.waited_ns))).collect();
        // The kernel counts a thread's wait for a CPU only when the wait ends. If no thread has
        // run, do not start a new interval. Otherwise a long wait would be counted in an interval
        // that is shorter than the wait.
        let lost =
            if times == self.thread_times { Duration::ZERO } else { self.end_interval(times) };
        self.lost.total += lost;
        self.lost.measurements += 1;
        if let Some(file) = self.schedule_file {
            file.write_lost_time(self.lost);
        }
        lost
    }

    /// Starts a new measuring interval. Returns how long the machine's load delayed the run in the
    /// previous interval.
    fn end_interval(&mut self, thread_times: HashMap<u32, (u64, u64)>) -> Duration {
        let mut worked = Duration::ZERO;
        let mut waited = Duration::ZERO;
        for (id, (worked_ns, waited_ns)) in &thread_times {
            let before = self.thread_times.get(id).copied().unwrap_or_default();
            worked += Duration::from_nanos(worked_ns.saturating_sub(before.0));
            waited += Duration::from_nanos(waited_ns.saturating_sub(before.1));
        }
        let cpu_time = self.meter.cpu_time();
        let worked = worked.max(cpu_time.saturating_sub(self.cpu_time)).as_secs_f64();
        let machine = MachineCounters::read(self.meter);
        let now = Instant::now();
        let length = (now - self.interval_start).as_secs_f64();
        let busy_time =
            self.machine.as_ref().and_then(|before| machine.busy_time_since(before, length));
        let usage = IntervalUsage {
            length,
            cores: machine.cores.len().clamp(1, shares::cores()) as f64,
            worked,
            waited: waited.as_secs_f64(),
            used_by_others: busy_time.map_or(f64::INFINITY, |busy_time| busy_time - worked),
        };
        self.interval_start = now;
        self.thread_times = thread_times;
        self.cpu_time = cpu_time;
        self.machine = Some(machine);
        usage.lost_time()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the milliseconds that a run loses in one second.
    fn lost_ms(cores: f64, worked: f64, waited: f64, used_by_others: f64) -> u128 {
        let usage = IntervalUsage { length: 1.0, cores, worked, waited, used_by_others };
        (usage.lost_time().as_micros() + 500) / 1000
    }

    #[test]
    fn lost_time_includes_delays_from_other_programs_and_cpu_quotas() {
        assert_eq!(lost_ms(1.0, 0.2, 0.8, 0.8), 800, "one thread and four busy loops");
        assert_eq!(lost_ms(1.0, 0.01, 0.04, 0.99), 40, "a thread that mostly sleeps");
        assert_eq!(lost_ms(4.0, 2.0, 98.0, 2.0), 500, "many threads on half of the machine");
        assert_eq!(lost_ms(1.0, 0.5, 99.5, f64::INFINITY), 500, "a quota of half a core");
    }

    #[test]
    fn lost_time_excludes_sleeping_and_cpu_contention_within_the_run() {
        assert_eq!(lost_ms(1.0, 0.0, 0.0, 1.0), 0, "a deadlock on a busy machine");
        assert_eq!(lost_ms(2.0, 1.9, 98.0, 0.1), 0, "many threads that spin");
        assert_eq!(lost_ms(2.0, 0.05, 3.0, 0.02), 0, "many threads that wake up together");
        assert_eq!(lost_ms(2.0, 2.0, 98.0, f64::INFINITY), 0, "a run that uses its whole quota");
    }
}
