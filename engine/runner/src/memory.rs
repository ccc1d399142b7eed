//! Computes the memory limit for runs, taking a container's memory limit into account.
//!
//! When a container reaches its limit, the kernel kills a process without warning, and that process
//! may be the grader. Runs must therefore stay below the container's limit.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use crate::cgroups;

/// Default memory limit of a run. It is many times what the reference solution needs in any test,
/// and still fits on a student's laptop.
const MAX_RUN_BYTES: u64 = 2 << 30;

/// Memory that is needed for each core that executes runs. A container may see all cores of its
/// host but have enough memory for only one core.
const BYTES_PER_CORE: u64 = 512 << 20;

/// Bytes of memory that all runs may use together. A third of the container's limit is reserved for
/// the grader, and for the memory that a run allocates between two checks.
static TOTAL_BYTES_FOR_RUNS: LazyLock<u64> = LazyLock::new(|| {
    lowest_limit(&cgroups::own_folders("memory")).map_or(u64::MAX, |bytes| bytes / 3 * 2)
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

/// Returns the lowest memory limit of the control groups in `group_folders`, in bytes.
fn lowest_limit(group_folders: &[PathBuf]) -> Option<u64> {
    /// The file that contains a group's limit, in cgroup v2 and in cgroup v1.
    const LIMIT_FILES: [&str; 2] = ["memory.max", "memory.limit_in_bytes"];
    let files = group_folders.iter().flat_map(|folder| LIMIT_FILES.map(|name| folder.join(name)));
    files.filter_map(|file| fs::read_to_string(file).ok()?.trim().parse().ok()).min()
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
        lowest_limit(&cgroups::folders("memory", groups, mount.path()))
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
