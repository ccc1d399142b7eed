//! Reads from the kernel whether CPU time was left over, and whether a CPU quota was used up.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

/// The `cpu.stat` files of this process's control groups and their ancestors.
static QUOTA_FILES: LazyLock<Vec<PathBuf>> = LazyLock::new(|| {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    quota_files(&groups, Path::new("/sys/fs/cgroup"))
});

/// Returns the total time for which the given CPU `cores` have been idle since the machine started.
/// Returns `None` if the system does not report it.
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
    sum_throttle_counts(&QUOTA_FILES)
}

fn sum_throttle_counts(files: &[PathBuf]) -> u64 {
    let count = |file: &PathBuf| {
        let stat = fs::read_to_string(file).ok()?;
        stat.lines().find_map(|line| line.strip_prefix("nr_throttled ")?.parse::<u64>().ok())
    };
    files.iter().filter_map(count).sum()
}

/// Returns the existing `cpu.stat` files of the listed control groups and their ancestors. `groups`
/// is the content of `/proc/self/cgroup`. In a container, `mount` sometimes contains only the
/// top-level group.
fn quota_files(groups: &str, mount: &Path) -> Vec<PathBuf> {
    let groups = groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
    let files = groups.flat_map(|(controllers, group)| {
        let has_cpu = controllers.split(',').any(|name| name == "cpu");
        let folder = if has_cpu { mount.join("cpu") } else { mount.to_owned() };
        let ancestors = Path::new(group.trim_start_matches('/')).ancestors();
        let ancestors = ancestors.filter(move |_| has_cpu || controllers.is_empty());
        ancestors.map(move |group| folder.join(group).join("cpu.stat"))
    });
    files.filter(|file| file.exists()).collect()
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
        let count = |groups| sum_throttle_counts(&quota_files(groups, mount.path()));
        assert_eq!(count("0::/jobs/ours\n"), 7);
        assert_eq!(count("4:memory:/jobs\n2:cpu,cpuacct:/docker/1234\n"), 20);
        assert_eq!(count("0::/\n"), 0);
    }
}
