//! How much memory runs get, where a container limits it.
//!
//! At a container's limit the kernel kills a process without a word, and it may be the grader. So
//! runs stay below that limit.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

/// Memory of a run: many times what the reference needs in any test, and what a student's laptop
/// can spare.
const RUN_BYTES: u64 = 2 << 30;

/// Memory for each core that makes runs. A container may see all cores of its host, and have the
/// memory for one.
const CORE_BYTES: u64 = 512 << 20;

/// Bytes that all runs may hold together. A third of the container's limit is left for the grader,
/// and for what a run allocates between two checks.
static FOR_RUNS: LazyLock<u64> = LazyLock::new(|| {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    cgroup_limit(&groups, Path::new("/sys/fs/cgroup")).map_or(u64::MAX, |bytes| bytes / 3 * 2)
});

/// Bytes of memory that one run may hold.
pub(crate) fn of_run() -> u64 {
    RUN_BYTES.min(*FOR_RUNS)
}

/// The number of cores whose runs fit into memory; at least 1.
pub fn room_for_cores() -> usize {
    usize::try_from(*FOR_RUNS / CORE_BYTES).unwrap_or(usize::MAX).max(1)
}

/// The lowest memory limit, in bytes, of the control groups in `groups` (the text of
/// `/proc/self/cgroup`) and their parents. In a container, only the top one may exist in `mount`.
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
    fn cgroup_v1_limit_is_found_in_a_container_that_sees_only_its_own_group() {
        let groups = "5:cpu,cpuacct:/ecs/task/id\n4:memory:/ecs/task/id\n0::/\n";
        let files = [("memory/memory.limit_in_bytes", "805306368\n")];
        assert_eq!(limit(groups, &files), Some(768 << 20));
    }

    #[test]
    fn cgroup_v2_limit_is_the_lowest_of_the_group_and_its_parents() {
        let own = ("job/step/memory.max", "max\n");
        let parents = [("job/memory.max", "1000\n"), ("memory.max", "2000\n")];
        assert_eq!(limit("0::/job/step\n", &[own, parents[0], parents[1]]), Some(1000));
        assert_eq!(limit("0::/job/step\n", &[own]), None);
    }
}
