//! Lists the children and descendants of this process, including zombie processes.
//!
//! Most kernels list the children of each thread in `/proc/PID/task/TID/children`. With these
//! files, the cost does not depend on the number of other processes on the machine.

use std::collections::{HashMap, HashSet};
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use rustix::process::{Pid, getpid};

use crate::process_stat::{ProcessStat, parse_pid};

/// The source of the information about the children of a process.
enum ChildSource {
    /// The kernel's `children` files.
    Kernel,
    /// The children of every process on the machine, for a kernel without `children` files.
    Scan(HashMap<Pid, Vec<Pid>>),
}

impl ChildSource {
    fn new() -> Self {
        static HAS_CHILDREN_FILES: LazyLock<bool> =
            LazyLock::new(|| Path::new("/proc/thread-self/children").exists());
        if *HAS_CHILDREN_FILES { Self::Kernel } else { Self::scan() }
    }

    fn scan() -> Self {
        let mut children = HashMap::<Pid, Vec<Pid>>::new();
        for pid in all_processes() {
            if let Some(parent) = ProcessStat::for_process(pid).and_then(|stat| stat.parent) {
                children.entry(parent).or_default().push(pid);
            }
        }
        Self::Scan(children)
    }

    fn children(&self, parent: Pid) -> Vec<Pid> {
        match self {
            Self::Kernel => read_children(parent),
            Self::Scan(children) => children.get(&parent).cloned().unwrap_or_default(),
        }
    }

    fn tree(&self, root: Pid) -> Vec<Pid> {
        let mut tree = Vec::new();
        let mut seen = HashSet::new();
        let mut pending = vec![root];
        while let Some(pid) = pending.pop() {
            // A process can appear twice, if it gets a new parent during the search.
            if seen.insert(pid) {
                tree.push(pid);
                pending.extend(self.children(pid));
            }
        }
        tree
    }
}

/// Returns the children of all threads of this process.
pub(crate) fn own_children() -> Vec<Pid> {
    ChildSource::new().children(getpid())
}

/// Returns this process and all its descendants, with each parent before its children. A descendant
/// whose parent has exited is included only if this process
/// [adopts orphans](crate::children::adopt_orphans).
pub fn own_tree() -> Vec<Pid> {
    ChildSource::new().tree(getpid())
}

/// Returns all processes on the machine.
pub fn all_processes() -> Vec<Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| parse_pid(entry.file_name().to_str()?)).collect()
}

fn read_children(parent: Pid) -> Vec<Pid> {
    let mut children = Vec::new();
    for thread in fs::read_dir(format!("/proc/{parent}/task")).into_iter().flatten().flatten() {
        // The file is missing if the thread has exited since the listing.
        let list = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
        children.extend(list.split_whitespace().filter_map(parse_pid));
    }
    children
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn process_tree_includes_a_grandchild_with_both_lookup_methods() {
        let mut shell = Command::new("sh");
        shell.args(["-c", "sh -c 'echo $$; read line'; true"]);
        let mut child = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let line = BufReader::new(child.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let pid = Pid::from_child(&child);
        let grandchild = parse_pid(&line).unwrap();
        for source in [ChildSource::new(), ChildSource::scan()] {
            assert_eq!(source.tree(pid), [pid, grandchild]);
        }
        assert!(own_children().contains(&pid));
        child.wait().unwrap();
        assert!(!own_children().contains(&pid));
    }
}
