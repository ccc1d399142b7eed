//! Memory and disk that a run uses, and the processor that it does not get, as seen from outside.
//!
//! The kernel limits what one process reserves and how long one file becomes. What a run holds in
//! sum has to be looked at now and then.

use std::collections::HashMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytesize::ByteSize;
use protocol::Schedule;
use protocol::schedule::Thread;
use rustix::process::Pid;

use crate::Allowance;
use crate::published::Published;
use crate::shares::cores;

/// Resource of which a run used too much.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Excess {
    /// It held so many bytes of memory.
    Memory(u64),
    /// It kept so many bytes on the disk, or more; none when they cannot be counted.
    Disk(Option<u64>),
}

/// How often to look, at the memory of one process or of a group. Memory is filled at some
/// gigabytes a second at most.
const LOOK: Duration = Duration::from_millis(50);
const LOOK_AT_GROUP: Duration = Duration::from_millis(200);

/// Looks at one run.
#[derive(Debug)]
pub(crate) struct Meter<'a> {
    leader: Pid,
    allowance: &'a Allowance,
    scratch: Option<&'a Path>,
    published: Option<&'a Published>,
}

impl<'a> Meter<'a> {
    /// For the run whose process group is led by `leader`, with this folder for temporary files.
    pub(crate) fn new(
        leader: Pid,
        allowance: &'a Allowance,
        scratch: Option<&'a Path>,
        published: Option<&'a Published>,
    ) -> Self {
        Self { leader, allowance, scratch, published }
    }

    /// How often to look.
    pub(crate) fn pause(&self) -> Duration {
        if self.has_processes() { LOOK_AT_GROUP } else { LOOK }
    }

    /// Whether the run has more than one process.
    fn has_processes(&self) -> bool {
        self.allowance.is_apart()
    }

    /// Returns the resource of which the run uses too much at the moment, if any.
    pub(crate) fn excess(&self) -> Option<Excess> {
        let Allowance { memory_bytes, disk_bytes, .. } = *self.allowance;
        if let Some(limit) = memory_bytes {
            let used = self.memory();
            if used > limit {
                return Some(Excess::Memory(used));
            }
        }
        if let (Some(limit), Some(folder)) = (disk_bytes, self.scratch) {
            match disk(folder, limit) {
                Ok(used) if used <= limit => {}
                Ok(used) => return Some(Excess::Disk(Some(used))),
                Err(_) => return Some(Excess::Disk(None)),
            }
        }
        None
    }

    /// Bytes of memory that the run holds.
    fn memory(&self) -> u64 {
        self.processes().iter().map(|process| memory(process)).sum()
    }

    /// How long the run has waited for a processor core that others had, since it began so long
    /// ago. What its own processes have taken from each other does not count.
    pub(crate) fn starved(&self, elapsed: Duration) -> Duration {
        let processes = self.processes();
        let threads: Vec<Thread> = processes.iter().flat_map(|process| threads(process)).collect();
        let worked = Duration::from_nanos(threads.iter().map(|thread| thread.worked_ns).sum());
        let waited = Duration::from_nanos(threads.iter().map(|thread| thread.waited_ns).sum());
        // The nodes of a run share a core with their judge.
        let cores = if self.allowance.nodes { 1 } else { cores() as u32 };
        waited.min((elapsed * cores).saturating_sub(worked))
    }

    /// Whether a process of the run is stopped by a signal at the moment.
    pub(crate) fn is_stopped(&self) -> bool {
        self.processes().iter().any(|process| stat(process, 0).is_some_and(|state| state == "T"))
    }

    /// Whether no thread of the run wants a core, waits for a disk or is stopped at the moment.
    pub(crate) fn is_asleep(&self) -> bool {
        let processes = self.processes();
        let tasks = processes.iter().flat_map(|pid| fs::read_dir(format!("/proc/{pid}/task")));
        let ids = tasks.flatten().flatten().filter_map(|task| task.file_name().into_string().ok());
        ids.filter_map(|id| stat(&id, 0)).all(|state| !matches!(&*state, "R" | "D" | "T" | "t"))
    }

    /// Processor time of the run's processes, and of the children that they have waited for.
    pub(crate) fn cpu(&self) -> Duration {
        /// The fields `utime`, `stime`, `cutime` and `cstime`, which count hundredths of a second.
        const TIMES: [usize; 4] = [11, 12, 13, 14];
        let processes = self.processes();
        let fields = processes.iter().flat_map(|pid| TIMES.map(|field| stat(pid, field)));
        let ticks: u64 = fields.filter_map(|field| field?.parse::<u64>().ok()).sum();
        Duration::from_millis(10 * ticks)
    }

    /// Publishes what the run's processes have had so far, if its judge wants to know. It began so
    /// long ago.
    pub(crate) fn publish(&self, elapsed: Duration) {
        let Some(published) = self.published else { return };
        let threads = self.processes().iter().flat_map(|process| threads(process)).collect();
        published.write(&Schedule { at_ns: elapsed.as_nanos() as u64, threads });
    }

    /// Returns the ids of the run's processes.
    fn processes(&self) -> Vec<String> {
        let leader = self.leader.as_raw_nonzero().to_string();
        if !self.has_processes() {
            return vec![leader];
        }
        let mut known = GROUPS.lock().unwrap_or_else(PoisonError::into_inner);
        if known.as_ref().is_none_or(|(seen, _)| seen.elapsed() > KNOWN) {
            *known = Some((Instant::now(), groups()));
        }
        known.as_ref().and_then(|(_, groups)| groups.get(&leader).cloned()).unwrap_or_default()
    }
}

/// The ids of all processes of the machine, by their process groups.
type Groups = HashMap<String, Vec<String>>;

/// What all runs know of the groups, and since when. To find one, every process is looked at, and
/// on the real clock many runs at once want to know theirs.
static GROUPS: Mutex<Option<(Instant, Groups)>> = Mutex::new(None);

/// How long that will do.
const KNOWN: Duration = Duration::from_millis(100);

fn groups() -> Groups {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let mut groups = Groups::new();
    for (group, name) in names.filter_map(|name| Some((stat(&name, 2)?, name))) {
        groups.entry(group).or_default().push(name);
    }
    groups
}

/// The threads of a process, with how long each has had a core and waited for one; none where the
/// system does not tell.
fn threads(pid: &str) -> Vec<Thread> {
    let entries = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let thread = |entry: fs::DirEntry| {
        // Nanoseconds on a core, nanoseconds waiting for one, and how often it got one.
        let text = fs::read_to_string(entry.path().join("schedstat")).ok()?;
        let mut numbers = text.split_whitespace().map(str::parse);
        Some(Thread {
            process: pid.parse().ok()?,
            id: entry.file_name().to_str()?.parse().ok()?,
            worked_ns: numbers.next()?.ok()?,
            waited_ns: numbers.next()?.ok()?,
        })
    };
    entries.filter_map(thread).collect()
}

/// The field of a process's `stat` at this index after its name: 0 is its state, 2 its group.
fn stat(pid: &str, field: usize) -> Option<String> {
    pid.parse::<u32>().ok()?;
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // `PID (NAME) STATE PARENT GROUP …`, and a name may hold anything.
    let fields = stat.rsplit_once(')')?.1;
    fields.split_whitespace().nth(field).map(str::to_owned)
}

/// Bytes of memory that a process holds, also where the system has moved them to swap, but without
/// what it has only mapped from files; 0 when it is gone, or where the system does not tell.
fn memory(pid: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let kilobytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    ["RssAnon:", "RssShmem:", "VmSwap:"].into_iter().filter_map(kilobytes).sum::<u64>() * 1024
}

/// The least that a file takes, in bytes, an empty one too: its name and what belongs to it.
const SMALLEST: u64 = 4096;

/// Bytes on the disk in `folder`. The counting ends when they are more than `limit`.
fn disk(folder: &Path, limit: u64) -> io::Result<u64> {
    let mut folders = vec![folder.to_owned()];
    let mut bytes = 0;
    while let Some(folder) = folders.pop() {
        // Files come and go meanwhile.
        let Some(entries) = unless_gone(fs::read_dir(&folder))? else { continue };
        for entry in entries {
            let Some(entry) = unless_gone(entry)? else { continue };
            let Some(of) = unless_gone(entry.metadata())? else { continue };
            bytes += on_disk(&of).max(SMALLEST);
            if bytes > limit {
                return Ok(bytes);
            }
            if of.is_dir() {
                folders.push(entry.path());
            }
        }
    }
    Ok(bytes)
}

fn on_disk(of: &fs::Metadata) -> u64 {
    use std::os::unix::fs::MetadataExt;

    of.blocks() * 512
}

fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Bytes in words: `2 GiB`, `2.01 GiB`.
pub(crate) fn in_words(bytes: u64) -> String {
    format!("{:.2}", ByteSize::b(bytes).display().iec()).replace(".00 ", " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_processor_time_of_children_that_have_ended_is_counted() {
        // The kernel ends the child after a second of processor time.
        let script = "(ulimit -c 0; ulimit -t 1; while :; do :; done) 2>/dev/null & wait";
        let allowance = Allowance::for_test(protocol::Clock::Sim, 0.0);
        let meter = Meter::new(rustix::process::getpid(), &allowance, None, None);
        let before = meter.cpu();
        std::process::Command::new("sh").args(["-c", script]).output().unwrap();
        assert!(meter.cpu() >= before + Duration::from_millis(500));
        assert!(!meter.is_asleep());
    }

    #[test]
    fn bytes_are_told_in_words() {
        assert_eq!(in_words(2 << 30), "2 GiB");
        assert_eq!(in_words((2 << 30) + (20 << 20)), "2.02 GiB");
    }

    #[test]
    fn files_are_counted_wherever_they_are_until_there_are_too_many() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir_all(folder.path().join("a/b")).unwrap();
        fs::write(folder.path().join("a/b/file"), vec![1; 1 << 20]).unwrap();
        fs::write(folder.path().join("empty"), "").unwrap();
        let all = disk(folder.path(), u64::MAX).unwrap();
        assert!(((1 << 20) + 3 * SMALLEST..2 << 20).contains(&all), "{all}");
        assert!(disk(folder.path(), SMALLEST).unwrap() > SMALLEST);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn memory_is_counted_once_it_is_used() {
        let (reserved, used) = (4 << 30, 64 << 20);
        let mut bytes: Vec<u8> = Vec::with_capacity(reserved);
        bytes.resize(used, 1);
        // Other tests share this process: how much it holds beside this is not known.
        let counted = memory(&std::process::id().to_string());
        assert!((used as u64..reserved as u64).contains(&counted), "{counted}");
        assert_eq!(bytes.len(), used);
        assert_eq!(memory("no process"), 0);
    }
}
