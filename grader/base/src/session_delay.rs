//! Measures how much a busy machine delays this process and its descendants.
//!
//! A background thread regularly counts the cores on which the processes have a runnable thread.
//! That count is the CPU capacity that the processes want. The delay follows from comparing it with
//! the CPU time that they get.
//!
//! A submission cannot increase the delay. A sleeping thread wants no CPU, and the time that a
//! spinning thread takes from the other threads is still CPU time of the same processes.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::thread;
use std::time::{Duration, Instant};

use confine::process_stat::ProcessStat;
use confine::process_tree::own_tree;
use runner::stall;
use rustix::thread::gettid;
use rustix::time::{ClockId, clock_gettime};

/// Time between two samples.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

/// A delay below this fraction of the elapsed time is treated as a measurement error.
const MIN_DELAY_FRACTION: f64 = 0.1;

/// Measures how much a busy machine delays this process and its descendants. Measuring stops when
/// this value and all its clones are dropped.
#[derive(Clone, Debug)]
pub struct DelayMeter(Arc<Mutex<Samples>>);

/// The totals up to the latest sample, and the time of that sample.
#[derive(Debug)]
struct Samples {
    totals: Reading,
    last_time: Instant,
}

/// The totals that a [`DelayMeter`] has measured over a period of time.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reading {
    /// Wall-clock time.
    elapsed: Duration,
    /// Time in which the whole process was suspended.
    suspended: Duration,
    /// Time in which at least one thread was runnable.
    runnable: Duration,
    /// CPU time that the processes would have used on an idle machine.
    wanted_cpu: Duration,
    /// CPU time that the processes used.
    used_cpu: Duration,
}

impl DelayMeter {
    /// Starts measuring. If no thread can be spawned, the readings stay zero.
    pub fn start() -> Self {
        let totals =
            Arc::new(Mutex::new(Samples { totals: Reading::default(), last_time: stall::now() }));
        let weak_totals = Arc::downgrade(&totals);
        let sampler = thread::Builder::new().name("delay meter".into());
        let _ = sampler.spawn(move || sample_until_dropped(&weak_totals));
        Self(totals)
    }

    /// Returns the totals since the meter was started.
    pub fn read(&self) -> Reading {
        let Samples { mut totals, last_time } =
            *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // After a suspension, the caller may run before the thread that takes the samples.
        let (elapsed, awake) = period_since(last_time);
        if awake < elapsed {
            totals.add(elapsed, awake, 0, Duration::ZERO);
        }
        totals
    }
}

impl Reading {
    /// Returns the totals for the period between the reading `earlier` and this reading.
    #[must_use]
    pub fn since(self, earlier: Self) -> Self {
        Self {
            elapsed: self.elapsed.saturating_sub(earlier.elapsed),
            suspended: self.suspended.saturating_sub(earlier.suspended),
            runnable: self.runnable.saturating_sub(earlier.runnable),
            wanted_cpu: self.wanted_cpu.saturating_sub(earlier.wanted_cpu),
            used_cpu: self.used_cpu.saturating_sub(earlier.used_cpu),
        }
    }

    /// Returns how much less time the same work would have taken on an idle machine.
    pub fn delay(self) -> Duration {
        self.suspended + self.cpu_delay()
    }

    /// Returns how long the same work would have taken on an idle machine. The result is at least
    /// `SAMPLE_INTERVAL`. Otherwise, work that starts and ends between two samples would appear to
    /// take no time.
    pub fn undelayed_time(self) -> Duration {
        self.elapsed.saturating_sub(self.delay()).max(SAMPLE_INTERVAL)
    }

    /// Returns the fraction of the time that was lost in waiting for a CPU, from 0 to 1. Time in
    /// which this process was suspended is left out.
    pub fn waiting_fraction(self) -> f64 {
        ratio(self.cpu_delay(), self.elapsed.saturating_sub(self.suspended))
    }

    fn cpu_delay(self) -> Duration {
        let missing_cpu = self.wanted_cpu.saturating_sub(self.used_cpu);
        let delay = self.runnable.mul_f64(ratio(missing_cpu, self.wanted_cpu));
        if ratio(delay, self.elapsed) < MIN_DELAY_FRACTION { Duration::ZERO } else { delay }
    }

    /// Adds one sampling period to the totals. `elapsed` is the length of the period, and `awake`
    /// is the part of it in which this process was not suspended. `cores` is the number of cores
    /// with a runnable thread, and `cpu` is the CPU time that the processes used.
    fn add(&mut self, elapsed: Duration, awake: Duration, cores: u32, cpu: Duration) {
        self.elapsed += elapsed;
        self.suspended += elapsed.saturating_sub(awake);
        self.runnable += awake * cores.min(1);
        self.wanted_cpu += awake * cores;
        self.used_cpu += cpu;
    }
}

fn ratio(part: Duration, whole: Duration) -> f64 {
    if whole.is_zero() { 0.0 } else { part.div_duration_f64(whole).min(1.0) }
}

/// Returns the time since `start`, and the part of it in which this process was not suspended.
fn period_since(start: Instant) -> (Duration, Duration) {
    let awake = stall::elapsed(start);
    let elapsed = start.elapsed();
    // `stall::elapsed` also subtracts short pauses in which this process only waited for a CPU.
    // Count the subtracted time as a suspension only if it is longer than a second.
    let was_suspended = elapsed.saturating_sub(awake) > Duration::from_secs(1);
    (elapsed, if was_suspended { awake } else { elapsed })
}

fn sample_until_dropped(samples: &Weak<Mutex<Samples>>) {
    let mut last_cpu = total_cpu(&process_tree());
    loop {
        thread::sleep(SAMPLE_INTERVAL);
        let (cores, cpu) = take_sample();
        let Some(samples) = samples.upgrade() else { return };
        let mut samples = samples.lock().unwrap_or_else(PoisonError::into_inner);
        let (elapsed, awake) = period_since(samples.last_time);
        // The total CPU time decreases if a process outlives its parent and leaves the tree.
        samples.totals.add(elapsed, awake, cores, cpu.saturating_sub(last_cpu));
        samples.last_time += elapsed;
        last_cpu = cpu;
    }
}

/// Looks at this process and its descendants. Returns the number of cores on which they have a
/// runnable thread, and their total CPU time.
fn take_sample() -> (u32, Duration) {
    const MAX_ATTEMPTS: u32 = 4;
    let thread_cpu_time = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime));
    let mut attempts = 0;
    loop {
        let start = Instant::now();
        let cpu_before = thread_cpu_time().unwrap_or_default();
        let processes = process_tree();
        let cores = cores_in_demand(&processes);
        let scan_cpu = thread_cpu_time().unwrap_or_default().saturating_sub(cpu_before);
        attempts += 1;
        // If this thread loses its CPU during the scan, it may see each process at a moment when
        // that process sleeps, although some process was always runnable. Scan again in that case.
        let was_interrupted = start.elapsed() > scan_cpu + Duration::from_millis(1);
        if cores > 0 || !was_interrupted || attempts == MAX_ATTEMPTS {
            return (cores, total_cpu(&processes));
        }
    }
}

/// Returns this process and all its descendants.
fn process_tree() -> Vec<ProcessStat> {
    own_tree().into_iter().filter_map(ProcessStat::for_process).collect()
}

fn total_cpu(processes: &[ProcessStat]) -> Duration {
    processes.iter().map(ProcessStat::total_cpu_time).sum()
}

/// Returns the number of cores on which `processes` have a runnable thread, apart from the calling
/// thread.
fn cores_in_demand(processes: &[ProcessStat]) -> u32 {
    let own_thread = gettid();
    let threads = processes.iter().flat_map(|process| ProcessStat::for_threads(process.id));
    let runnable = threads.filter(|thread| thread.state == 'R' && thread.id != own_thread);
    runnable.map(|thread| thread.core).collect::<BTreeSet<_>>().len() as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Returns the delay in seconds. Each period is one second long, and is given as (cores with
    /// runnable threads, CPU seconds used).
    fn delay_s(periods: &[(u32, f64)]) -> f64 {
        let mut reading = Reading::default();
        for &(cores, cpu_s) in periods {
            reading.add(SECOND, SECOND, cores, Duration::from_secs_f64(cpu_s));
        }
        reading.delay().as_secs_f64()
    }

    #[test]
    fn delay_includes_only_cpu_waits_caused_by_other_programs() {
        let cases: [(&[(u32, f64)], f64); 6] = [
            (&[(1, 1.0), (2, 2.0)], 0.0),
            (&[(0, 0.0), (0, 0.0)], 0.0),
            (&[(1, 1.0), (0, 0.0)], 0.0),
            (&[(1, 0.95), (1, 0.95)], 0.0),
            (&[(1, 0.25), (0, 0.0)], 0.75),
            (&[(4, 2.0), (4, 2.0)], 1.0),
        ];
        for (periods, expected_s) in cases {
            assert!((delay_s(periods) - expected_s).abs() < 1e-6, "{periods:?}");
        }
    }

    #[test]
    fn suspended_time_is_measured_as_delay_but_not_as_cpu_wait() {
        let mut reading = Reading::default();
        reading.add(10 * SECOND, SECOND, 1, SECOND);
        assert_eq!((reading.delay(), reading.undelayed_time()), (9 * SECOND, SECOND));
        assert!(reading.waiting_fraction() < 1e-9);
    }

    #[test]
    fn process_tree_contains_children_but_not_the_parent() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let ids: Vec<u32> =
            process_tree().iter().map(|process| process.id.as_raw_nonzero().get() as u32).collect();
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(ids.contains(&child.id()) && !ids.contains(&std::os::unix::process::parent_id()));
    }
}
