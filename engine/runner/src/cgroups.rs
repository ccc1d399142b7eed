//! Finds the control groups that limit this process, such as the groups of a container.

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the folders of this process's control groups and their ancestors. The result covers
/// cgroup v2, and the given `controller` of cgroup v1.
///
/// A folder may not exist, because a container sometimes mounts only the top-level group.
pub(crate) fn own_folders(controller: &str) -> Vec<PathBuf> {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    folders(controller, &groups, Path::new("/sys/fs/cgroup"))
}

/// Like [`own_folders`], for the control groups below `mount`. `groups` is the content of
/// `/proc/self/cgroup`.
pub(crate) fn folders(controller: &str, groups: &str, mount: &Path) -> Vec<PathBuf> {
    let mut folders = Vec::new();
    // Each line has the form `ID:CONTROLLERS:GROUP`. In cgroup v2, `CONTROLLERS` is empty.
    let groups = groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
    for (controllers, group) in groups {
        let mut names = controllers.split(',');
        if let Some(name) = names.find(|name| name.is_empty() || *name == controller) {
            let ancestors = Path::new(group.trim_start_matches('/')).ancestors();
            folders.extend(ancestors.map(|group| mount.join(name).join(group)));
        }
    }
    folders
}
