//! Computes the memory limit for runs, taking a container's memory limit into account.
//!
//! When a container reaches its limit, the kernel kills a process without warning, and that process
//! may be the grader. Runs must therefore stay below the container's limit.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

/// Default memory limit of a run. It is many times what the reference solution needs in any test,
/// and still fits on a student's laptop.
const MAX_RUN_BYTES: u64 = 2 << 30;

/// Memory that is needed for each core that executes runs. A container may see all cores of its
/// host but have enough memory for only one core.
const BYTES_PER_CORE: u64 = 512 << 20;

/// Bytes of memory that all runs may use together. A third of the container's limit is reserved for
/// the grader, and for the memory that a run allocates between two checks.
static TOTAL_BYTES_FOR_RUNS: LazyLock<u64> = LazyLock::new(|| {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    cgroup_limit(&groups, Path::new("/sys/fs/cgroup")).map_or(u64::MAX, |bytes| bytes / 3 * 2)
});

/// Returns the memory limit of one run, in bytes.
pub(crate) fn limit_per_run() -> u64 {
    MAX_RUN_BYTES.min(*TOTAL_BYTES_FOR_RUNS)
}

/// Returns how many cores can execute runs at the same time without running out of memory. The
/// result is at least 1.
pub fn room_for_cores() -> usize {
    usize::try_from(*TOTAL_BYTES_FOR_RUNS / BYTES_PER_CORE).unwrap_or(usize::MAX).max(1)
}

/// Returns the lowest memory limit, in bytes, of the listed control groups and their ancestors.
/// `groups` is the content of `/proc/self/cgroup`. In a container, `mount` sometimes contains only
/// the top-level group.
fn cgroup_limit(groups: &str, mount: &Path) -> Option<u64> {
    let limit = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let file = match controllers {
            "" => "memory.max",
            "memory" => "memory.limit_in_bytes",
            _ => return None,
        };
        let read = |group| fs::read_to_string(mount.join(controllers).join(group).join(file)).ok();
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        groups.filter_map(|group| read(group)?.trim().parse().ok()).min()
    };
    groups.lines().filter_map(limit).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(groups: &str, files: &[(&str, &str)]) -> Option<u64> {
        let mount = tempfile::tempdir().unwrap();
        for (file, text) in files {
            let file = mount.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        cgroup_limit(groups, mount.path())
    }

    #[test]
    fn cgroup_v1_memory_limit_is_found_inside_a_container() {
        let groups = "5:cpu,cpuacct:/ecs/task/id\n4:memory:/ecs/task/id\n0::/\n";
        let files = [("memory/memory.limit_in_bytes", "805306368\n")];
        assert_eq!(limit(groups, &files), Some(768 << 20));
    }

    #[test]
    fn cgroup_v2_memory_limit_is_the_minimum_over_all_parent_groups() {
        let own_group = ("job/step/memory.max", "max\n");
        let parents = [("job/memory.max", "1000\n"), ("memory.max", "2000\n")];
        assert_eq!(limit("0::/job/step\n", &[own_group, parents[0], parents[1]]), Some(1000));
        assert_eq!(limit("0::/job/step\n", &[own_group]), None);
    }
}
