//! Measures a run's memory usage, disk usage and CPU waiting time from outside the run.
//!
//! The kernel limits only the address space of each process and the size of each file. The total
//! usage of a run must therefore be polled.

use std::collections::HashMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytesize::ByteSize;
use confine::children::adopts_orphans;
use confine::process_stat::ProcessStat;
use confine::process_tree::{all_processes, own_tree};
use protocol::schedule::Thread;
use rustix::process::Pid;

use crate::Allowance;

/// A resource limit that a run has exceeded, with the measured usage. All values are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excess {
    /// The run exceeded its memory limit.
    Memory {
        /// The memory in use.
        used: u64,
        /// The memory limit.
        limit: u64,
    },
    /// The run exceeded its disk limit.
    Disk {
        /// A lower bound on the bytes in use, or `None` if the files could not be measured.
        used: Option<u64>,
        /// The disk limit.
        limit: u64,
    },
}

/// Interval between two checks of the memory usage of a single-process run. This is short enough
/// because a process can fill at most a few gigabytes per second.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Interval between two checks of the memory usage of a run that has several processes.
const GROUP_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Measures the resource usage of one run.
#[derive(Debug)]
pub struct UsageMeter<'a> {
    leader: Pid,
    allowance: &'a Allowance,
    scratch: Option<&'a Path>,
}

impl<'a> UsageMeter<'a> {
    /// Creates a meter for the process group of `leader`. `scratch` is the run's temporary folder.
    pub fn new(leader: Pid, allowance: &'a Allowance, scratch: Option<&'a Path>) -> Self {
        Self { leader, allowance, scratch }
    }

    /// Returns the interval at which the run's resource usage should be checked.
    pub(crate) fn poll_interval(&self) -> Duration {
        if self.allowance.is_multi_process() { GROUP_POLL_INTERVAL } else { POLL_INTERVAL }
    }

    /// Returns the memory or disk limit that the run currently exceeds, if any.
    pub fn exceeded_limit(&self) -> Option<Excess> {
        let Allowance { memory_bytes, disk_bytes, .. } = *self.allowance;
        if let Some(limit) = memory_bytes {
            let used = self.memory_bytes();
            if used > limit {
                return Some(Excess::Memory { used, limit });
            }
        }
        if let (Some(limit), Some(folder)) = (disk_bytes, self.scratch) {
            match disk_usage(folder, limit) {
                Ok(used) if used <= limit => {}
                used => return Some(Excess::Disk { used: used.ok(), limit }),
            }
        }
        None
    }

    /// Returns the total memory usage of the run's processes, in bytes.
    fn memory_bytes(&self) -> u64 {
        self.process_ids().into_iter().map(process_memory_bytes).sum()
    }

    /// Returns the ID of the run's main process.
    pub fn leader(&self) -> Pid {
        self.leader
    }

    /// Returns the CPU time and the CPU waiting time of each thread of the run.
    pub(crate) fn threads(&self) -> Vec<Thread> {
        self.process_ids().into_iter().flat_map(thread_stats).collect()
    }

    /// Returns whether any process of the run is currently suspended by a signal.
    pub(crate) fn is_stopped(&self) -> bool {
        self.process_stats().any(|process| process.state == 'T')
    }

    /// Returns whether all threads of the run are sleeping, so that no thread is runnable, waiting
    /// for a disk or suspended.
    pub fn is_asleep(&self) -> bool {
        let mut threads = self.process_ids().into_iter().flat_map(ProcessStat::for_threads);
        threads.all(|thread| !matches!(thread.state, 'R' | 'D' | 'T' | 't'))
    }

    /// Returns the CPU time of the run's processes, including the exited children that they have
    /// waited for.
    pub fn cpu_time(&self) -> Duration {
        self.process_stats().map(|process| process.total_cpu_time()).sum()
    }

    fn process_stats(&self) -> impl Iterator<Item = ProcessStat> {
        self.process_ids().into_iter().filter_map(ProcessStat::for_process)
    }

    /// Returns the IDs of the run's processes.
    fn process_ids(&self) -> Vec<Pid> {
        if !self.allowance.is_multi_process() {
            return vec![self.leader];
        }
        GROUP_CACHE.members(self.leader, scan_process_groups)
    }
}

/// Maps each process group ID to the IDs of the processes in that group.
type ProcessGroups = HashMap<Pid, Vec<Pid>>;

/// All runs share this cache, because a scan covers all runs, and many real-clock runs need the
/// result at once.
static GROUP_CACHE: LazyLock<GroupCache> = LazyLock::new(GroupCache::default);

/// Maximum age of the cached process groups before they are scanned again.
const MAX_GROUP_CACHE_AGE: Duration = Duration::from_millis(100);

/// The result of the most recent scan of the process groups.
#[derive(Default)]
struct GroupCache {
    groups: Mutex<ProcessGroups>,
    /// The time at which the most recent scan ended. A thread holds this lock while it scans.
    scan_end: Mutex<Option<Instant>>,
}

impl GroupCache {
    /// Returns the processes in the group of `leader`. Calls `scan` if the cached groups are old.
    ///
    /// This function never waits for the scan of another thread. A scan is slow on a busy machine,
    /// and a waiting thread could not enforce the limits of its run.
    fn members(&self, leader: Pid, scan: impl FnOnce() -> ProcessGroups) -> Vec<Pid> {
        let groups = || self.groups.lock().unwrap_or_else(PoisonError::into_inner);
        if let Ok(mut scan_end) = self.scan_end.try_lock()
            && scan_end.is_none_or(|end| end.elapsed() > MAX_GROUP_CACHE_AGE)
        {
            let scanned = scan();
            *groups() = scanned;
            *scan_end = Some(Instant::now());
        }
        // A group is missing if its run started after the scan.
        groups().get(&leader).cloned().unwrap_or_else(|| vec![leader])
    }
}

fn scan_process_groups() -> ProcessGroups {
    // `grader` adopts orphans, so no process of a run can leave its tree. In other programs, a
    // process of a run leaves the tree when the parent of that process exits.
    let candidates = if adopts_orphans() { own_tree() } else { all_processes() };
    let mut groups = ProcessGroups::new();
    for pid in candidates {
        if let Some(group) = ProcessStat::for_process(pid).and_then(|stat| stat.group) {
            groups.entry(group).or_default().push(pid);
        }
    }
    groups
}

/// Returns the CPU time and the CPU waiting time of each thread of the process `pid`. The list is
/// empty if the kernel does not report these times.
fn thread_stats(pid: Pid) -> Vec<Thread> {
    let entries = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let thread = |entry: fs::DirEntry| {
        // `schedstat` contains the nanoseconds spent on a CPU, the nanoseconds spent waiting for a
        // CPU, and the number of time slices.
        let text = fs::read_to_string(entry.path().join("schedstat")).ok()?;
        let mut numbers = text.split_whitespace().map(str::parse);
        Some(Thread {
            process: pid.as_raw_nonzero().get().cast_unsigned(),
            id: entry.file_name().to_str()?.parse().ok()?,
            worked_ns: numbers.next()?.ok()?,
            waited_ns: numbers.next()?.ok()?,
        })
    };
    entries.filter_map(thread).collect()
}

/// Returns the memory usage of the process `pid` in bytes, including swap but excluding mapped
/// files. Returns 0 if the process has exited or the kernel does not report its usage.
fn process_memory_bytes(pid: Pid) -> u64 {
    let status = fs::read(format!("/proc/{pid}/status")).unwrap_or_default();
    // A process chooses its own name, so the file may not be valid UTF-8.
    let status = String::from_utf8_lossy(&status);
    let kilobytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    ["RssAnon:", "RssShmem:", "VmSwap:"].into_iter().filter_map(kilobytes).sum::<u64>() * 1024
}

/// Minimum number of bytes that are counted for each file. Even an empty file needs space for its
/// name and metadata.
const MIN_BYTES_PER_FILE: u64 = 4096;

/// The unit in which the kernel reports the space that a file occupies, in bytes.
const BLOCK_BYTES: u64 = 512;

/// Returns the disk usage of `folder` in bytes. Stops counting as soon as the total exceeds
/// `limit`.
fn disk_usage(folder: &Path, limit: u64) -> io::Result<u64> {
    let mut folders = vec![folder.to_owned()];
    let mut bytes = 0;
    while let Some(folder) = folders.pop() {
        // Skip entries that have disappeared, because the run may delete files during the scan.
        let Some(entries) = ignore_not_found(fs::read_dir(&folder))? else { continue };
        for entry in entries {
            let Some(entry) = ignore_not_found(entry)? else { continue };
            let Some(metadata) = ignore_not_found(entry.metadata())? else { continue };
            bytes += (metadata.blocks() * BLOCK_BYTES).max(MIN_BYTES_PER_FILE);
            if bytes > limit {
                return Ok(bytes);
            }
            if metadata.is_dir() {
                folders.push(entry.path());
            }
        }
    }
    Ok(bytes)
}

fn ignore_not_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Formats a number of bytes for users, such as `2 GiB` or `2.01 GiB`.
pub fn format_bytes(bytes: u64) -> String {
    format!("{:.2}", ByteSize::b(bytes).display().iec()).replace(".00 ", " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_time_includes_exited_child_processes() {
        // The kernel kills the child process after one second of CPU time.
        let script = "(ulimit -c 0; ulimit -t 1; while :; do :; done) 2>/dev/null & wait";
        let allowance = Allowance::for_test(protocol::Clock::Sim, 0.0);
        let meter = UsageMeter::new(rustix::process::getpid(), &allowance, None);
        let before = meter.cpu_time();
        std::process::Command::new("sh").args(["-c", script]).output().unwrap();
        assert!(meter.cpu_time() >= before + Duration::from_millis(500));
        assert!(!meter.is_asleep());
    }

    #[test]
    fn memory_is_measured_for_a_process_with_a_non_utf8_name() {
        use std::io::Read;
        use std::process::{Command, Stdio};

        let mut shell = Command::new("sh");
        shell.args(["-c", r"printf '\377' >/proc/$$/comm && echo && read line"]);
        let mut child = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
        let pid = Pid::from_child(&child);
        assert!(process_memory_bytes(pid) > 0);
        assert!(scan_process_groups().values().any(|group| group.contains(&pid)));
        child.wait().unwrap();
    }

    #[test]
    fn process_groups_can_be_read_while_another_scan_is_in_progress() {
        let (cache, [leader, child]) =
            (GroupCache::default(), [7, 8].map(|id| Pid::from_raw(id).unwrap()));
        let members = cache.members(leader, || {
            assert_eq!(cache.members(leader, || panic!("a second scan")), [leader]);
            [(leader, vec![leader, child])].into()
        });
        assert_eq!(members, [leader, child]);
    }

    #[test]
    fn format_bytes_prints_large_sizes_in_gib() {
        assert_eq!(format_bytes(2 << 30), "2 GiB");
        assert_eq!(format_bytes((2 << 30) + (20 << 20)), "2.02 GiB");
    }

    #[test]
    fn disk_usage_includes_nested_and_empty_files() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir_all(folder.path().join("a/b")).unwrap();
        fs::write(folder.path().join("a/b/file"), vec![1; 1 << 20]).unwrap();
        fs::write(folder.path().join("empty"), "").unwrap();
        let total = disk_usage(folder.path(), u64::MAX).unwrap();
        assert!(((1 << 20) + 3 * MIN_BYTES_PER_FILE..2 << 20).contains(&total), "{total}");
        assert!(disk_usage(folder.path(), MIN_BYTES_PER_FILE).unwrap() > MIN_BYTES_PER_FILE);
    }

    #[test]
    fn memory_usage_excludes_reserved_but_untouched_pages() {
        let (reserved, used) = (4 << 30, 64 << 20);
        let mut bytes: Vec<u8> = Vec::with_capacity(reserved);
        bytes.resize(used, 1);
        // Check only a range, because other tests in this process use an unknown amount of memory.
        let counted = process_memory_bytes(rustix::process::getpid());
        assert!((used as u64..reserved as u64).contains(&counted), "{counted}");
        assert_eq!(bytes.len(), used);
        let no_process = Pid::from_raw(i32::MAX).unwrap();
        assert_eq!(process_memory_bytes(no_process), 0);
    }
}
