//! Puts the creating process into the name of a temporary file or folder. If that process is
//! killed, a later process can tell that nobody uses the file any more.

use std::fs;
use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher, RandomState};
use std::sync::LazyLock;

use rustix::process::{Pid, getpid};

use crate::process_stat::parse_pid;

/// Precedes the owner in a name, and distinguishes our names from the names of other programs.
const MARKER: &str = "-grader.";

/// Identifies the set of process IDs that this process can see. The value differs between machines,
/// containers and boots, which may all share one folder for temporary files.
static SYSTEM: LazyLock<u32> = LazyLock::new(|| {
    let boot = fs::read("/proc/sys/kernel/random/boot_id").ok();
    let Some(identity) = boot.zip(fs::read_link("/proc/self/ns/pid").ok()) else {
        return RandomState::new().hash_one(()) as u32;
    };
    let mut hasher = DefaultHasher::new();
    identity.hash(&mut hasher);
    hasher.finish() as u32
});

/// The process that created a temporary file or folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// A process that is visible to this process for as long as it runs.
    Local(Pid),
    /// A process on another machine, in another container, or from before the last boot.
    Foreign,
}

/// Returns the prefix for the name of a temporary file or folder of this process. `purpose` is a
/// word such as `run`.
pub fn name_prefix(purpose: &str) -> String {
    format!("{}{MARKER}{:08x}.{}.", purpose.trim_end_matches('-'), *SYSTEM, getpid())
}

impl Owner {
    /// Returns the owner in a `name` that starts with a [`name_prefix`], or `None` for any other
    /// name.
    pub fn from_name(name: &str) -> Option<Self> {
        let parts: Vec<&str> = name.split_once(MARKER)?.1.split('.').collect();
        let [system, pid, _random] = parts[..] else { return None };
        let system = u32::from_str_radix(system, 16).ok().filter(|_| system.len() == 8)?;
        let pid = parse_pid(pid)?;
        Some(if system == *SYSTEM { Self::Local(pid) } else { Self::Foreign })
    }
}
