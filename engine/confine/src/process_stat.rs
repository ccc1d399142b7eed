//! Reads the state of a process or a thread from the file `/proc/PID/stat`.

use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::time::Duration;

use rustix::process::Pid;

/// The unit of the times in `/proc/PID/stat`, in milliseconds.
const TICK_MS: u64 = 10;

/// The state of a process or a thread, as the kernel reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessStat {
    /// ID of the process or the thread.
    pub id: Pid,
    /// The kernel's letter for the state: `R` for runnable, `S` for sleeping, `D` for waiting for a
    /// disk, `T` for suspended by a signal, `t` for stopped by a debugger, or `Z` for a zombie.
    pub state: char,
    /// ID of the parent process, or `None` if the parent is not visible to this process.
    pub(crate) parent: Option<Pid>,
    /// ID of the process group, or `None` if the group is not visible to this process.
    pub group: Option<Pid>,
    /// The CPU time that was used in user mode and in the kernel.
    pub own_cpu_time: Duration,
    /// The CPU time of the exited children that the process has waited for.
    pub(crate) children_cpu_time: Duration,
    /// The start time, in units of 10 ms since the machine was booted.
    pub start_ticks: u64,
    /// Number of the CPU core on which the thread runs or waits to run.
    pub core: u32,
}

impl ProcessStat {
    /// Reads the state of the process with the ID `pid`. Returns `None` if the process does not
    /// exist, or if its file cannot be read.
    pub fn for_process(pid: impl Display) -> Option<Self> {
        Self::read(format!("/proc/{pid}").as_ref())
    }

    /// Reads the state of each thread of the process `pid`.
    pub fn for_threads(pid: Pid) -> impl Iterator<Item = Self> {
        let folders = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
        folders.filter_map(|folder| Self::read(&folder.path()))
    }

    /// Returns the CPU time of the process, including the exited children that it has waited for.
    pub fn total_cpu_time(&self) -> Duration {
        self.own_cpu_time + self.children_cpu_time
    }

    fn read(folder: &Path) -> Option<Self> {
        Self::parse(&fs::read(folder.join("stat")).ok()?)
    }

    /// Parses a line of the form `PID (NAME) STATE PARENT …`. A process chooses its own name, so
    /// the name may contain spaces, parentheses and invalid UTF-8.
    fn parse(line: &[u8]) -> Option<Self> {
        let line = String::from_utf8_lossy(line);
        let after_name: Vec<&str> = line.rsplit_once(')')?.1.split_whitespace().collect();
        // The fields are numbered as in the manual page `proc_pid_stat(5)`, where the state is 3.
        let field = |number: usize| after_name.get(number - 3).copied();
        let ticks = |number| field(number)?.parse::<u64>().ok();
        let time = |number| Some(Duration::from_millis(TICK_MS * ticks(number)?));
        Some(Self {
            id: parse_pid(line.split_once(' ')?.0)?,
            state: field(3)?.parse().ok()?,
            parent: parse_pid(field(4)?),
            group: parse_pid(field(5)?),
            own_cpu_time: time(14)? + time(15)?,
            children_cpu_time: time(16)? + time(17)?,
            start_ticks: ticks(22)?,
            core: field(39)?.parse().ok()?,
        })
    }
}

/// Parses a process ID. Returns `None` for 0 and -1, which the kernel prints for an unknown ID.
pub(crate) fn parse_pid(text: &str) -> Option<Pid> {
    Pid::from_raw(text.parse::<i32>().ok()?.max(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proc_stat_parser_handles_spaces_parentheses_and_invalid_utf8_in_a_process_name() {
        let zeros = |count| "0 ".repeat(count);
        let fields = format!("S 5 -1 {}1 2 3 4 {}99 {}3 0\n", zeros(8), zeros(4), zeros(16));
        let expected = ProcessStat {
            id: Pid::from_raw(7).unwrap(),
            state: 'S',
            parent: Pid::from_raw(5),
            group: None,
            own_cpu_time: Duration::from_millis(30),
            children_cpu_time: Duration::from_millis(70),
            start_ticks: 99,
            core: 3,
        };
        let line = [b"7 (a) R 1 (\xff) ", fields.as_bytes()].concat();
        assert_eq!(ProcessStat::parse(&line), Some(expected));
    }
}
