//! Reads from the kernel whether CPU time was left over, whether a CPU quota was used up, and how
//! many threads compete for the CPUs.

use std::fs;
use std::path::PathBuf;
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::cgroups;

/// Returns the total time for which the given CPU `cores` have been idle since the machine started.
/// Returns `None` if the kernel does not report it.
pub(crate) fn idle_time(cores: &[u32]) -> Option<Duration> {
    parse_idle_time(&fs::read_to_string("/proc/stat").ok()?, cores)
}

fn parse_idle_time(stat: &str, cores: &[u32]) -> Option<Duration> {
    let idle_ticks = |line: &str| {
        // The format is `cpuN USER NICE SYSTEM IDLE IOWAIT …`, in units of 10 ms.
        let mut fields = line.split_whitespace();
        let core = fields.next()?.strip_prefix("cpu")?.parse().ok()?;
        let ticks = fields.skip(3).take(2).filter_map(|field| field.parse::<u64>().ok());
        cores.contains(&core).then(|| ticks.sum::<u64>())
    };
    let ticks = stat.lines().filter_map(idle_ticks).reduce(|sum, ticks| sum + ticks)?;
    Some(Duration::from_millis(10 * ticks))
}

/// Returns how often the kernel has paused this process's control groups because their CPU quota
/// was used up.
pub(crate) fn throttle_count() -> u64 {
    static GROUPS: LazyLock<Vec<PathBuf>> = LazyLock::new(|| cgroups::own_folders("cpu"));
    sum_throttle_counts(&GROUPS)
}

fn sum_throttle_counts(group_folders: &[PathBuf]) -> u64 {
    let count = |folder: &PathBuf| {
        let stat = fs::read_to_string(folder.join("cpu.stat")).ok()?;
        stat.lines().find_map(|line| line.strip_prefix("nr_throttled ")?.parse::<u64>().ok())
    };
    group_folders.iter().filter_map(count).sum()
}

/// Estimates the fraction of time, from 0 to 1, that a busy thread currently spends waiting for a
/// CPU. Returns 0 if the kernel does not report its load.
pub(crate) fn cpu_contention() -> f64 {
    // Count all processors of the host, because `/proc/loadavg` describes the whole machine even in
    // a container with fewer cores.
    static PROCESSOR_COUNT: LazyLock<usize> = LazyLock::new(|| {
        let stat = fs::read_to_string("/proc/stat").unwrap_or_default();
        stat.lines().filter(|line| line.starts_with("cpu")).skip(1).count()
    });
    const MAX_ESTIMATE_AGE: Duration = Duration::from_millis(50);
    /// The most recent estimate and the time when it was computed. It is cached because short runs
    /// request it hundreds of times per second.
    static CACHED_ESTIMATE: Mutex<Option<(Instant, f64)>> = Mutex::new(None);
    let mut cached = CACHED_ESTIMATE.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, estimate)) =
        cached.filter(|(computed_at, _)| computed_at.elapsed() < MAX_ESTIMATE_AGE)
    {
        return estimate;
    }
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let runnable = load.split([' ', '/']).nth(3).and_then(|field| field.parse::<f64>().ok());
    // Subtract 1, because the number of runnable threads includes the calling thread.
    let others =
        runnable.filter(|_| *PROCESSOR_COUNT > 0).map(|runnable| (runnable - 1.0).max(1.0));
    let estimate = others.map_or(0.0, |others| (1.0 - *PROCESSOR_COUNT as f64 / others).max(0.0));
    *cached = Some((Instant::now(), estimate));
    estimate
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_time_is_summed_only_over_the_given_cores() {
        let stat = "cpu  9 9 9 330 3 9\ncpu0 9 9 9 10 1 9\ncpu1 9 9 9 320 2 9\nintr 9 9 9 9 9\n";
        assert_eq!(parse_idle_time(stat, &[0]), Some(Duration::from_millis(110)));
        assert_eq!(parse_idle_time(stat, &[0, 1]), Some(Duration::from_millis(3330)));
        assert_eq!(parse_idle_time(stat, &[2]), None);
    }

    #[test]
    fn cpu_throttling_is_detected_in_cgroup_v1_and_v2() {
        let mount = tempfile::tempdir().unwrap();
        for (folder, count) in [("jobs", 3), ("jobs/ours", 4), ("cpu", 20)] {
            let folder = mount.path().join(folder);
            fs::create_dir_all(&folder).unwrap();
            let stat = format!("nr_periods 99\nnr_throttled {count}\n");
            fs::write(folder.join("cpu.stat"), stat).unwrap();
        }
        let count = |groups| sum_throttle_counts(&cgroups::folders("cpu", groups, mount.path()));
        assert_eq!(count("0::/jobs/ours\n"), 7);
        assert_eq!(count("4:memory:/jobs\n2:cpu,cpuacct:/docker/1234\n"), 20);
        assert_eq!(count("0::/\n"), 0);
    }
}
