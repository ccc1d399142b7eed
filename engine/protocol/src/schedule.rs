//! Describes how much CPU time the kernel's scheduler gave to the processes of a run.
//!
//! CPU time alone is misleading on a busy machine, where a spinning thread may get no more CPU time
//! than a thread that rarely wakes up. The judge is not allowed to inspect the machine's processes,
//! so the process that started the run writes these statistics to a file.

use std::path::Path;

use serde::{Deserialize, Serialize};

/// A snapshot of the scheduler statistics for all threads in the processes of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    /// The time of the snapshot, in nanoseconds since the start of the run.
    pub at_ns: u64,
    /// The scheduler statistics of each thread.
    pub threads: Vec<Thread>,
}

/// The kernel's scheduler statistics for one OS thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// The ID of the process that the thread belongs to.
    pub process: u32,
    /// The thread ID.
    pub id: u32,
    /// Total time that the thread has run on a CPU core, in nanoseconds.
    pub worked_ns: u64,
    /// Total time that the thread has waited for a free CPU core, in nanoseconds.
    pub waited_ns: u64,
}

impl Schedule {
    /// Reads the schedule file that a [`Request`](crate::Request) specifies. Returns `None` if the
    /// file does not exist yet or cannot be parsed.
    pub fn read(file: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(file).ok()?).ok()
    }

    /// Returns whether no thread has any recorded CPU time, which means that the system does not
    /// provide these statistics.
    pub fn is_blank(&self) -> bool {
        self.threads.iter().all(|thread| thread.worked_ns == 0)
    }

    /// Returns the CPU usage since the snapshot `before`. A process is counted only if
    /// `is_selected` returns `true` for its ID.
    pub fn used(&self, before: &Self, is_selected: impl Fn(u32) -> bool) -> Used {
        let interval_ns = self.at_ns.saturating_sub(before.at_ns).max(1) as f64;
        let (mut worked, mut waited) = (0.0, 0.0);
        for current in self.threads.iter().filter(|thread| is_selected(thread.process)) {
            let previous = before.threads.iter().find(|previous| previous.id == current.id);
            let (old_worked_ns, old_waited_ns) =
                previous.map_or((0, 0), |previous| (previous.worked_ns, previous.waited_ns));
            worked += current.worked_ns.saturating_sub(old_worked_ns) as f64 / interval_ns;
            waited += current.waited_ns.saturating_sub(old_waited_ns) as f64 / interval_ns;
        }
        // Time spent waiting for a core does not count as sleep. While one thread waits for a core,
        // the other selected threads may be sleeping only because they wait for that thread.
        let slept = (1.0 - worked - waited).max(0.0);
        let wanted = if worked > 0.0 { worked / (worked + slept) } else { 0.0 };
        Used { worked, wanted }
    }
}

/// The CPU usage of a set of processes during a time interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Used {
    /// Average number of CPU cores that the processes used.
    pub worked: f64,
    /// Fraction of the time, from 0 to 1, during which at least one of the processes would have run
    /// if the machine had been otherwise idle.
    pub wanted: f64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spinning_process_has_full_cpu_demand_even_on_a_busy_machine() {
        let thread = |process, worked_ms: u64, waited_ms: u64| Thread {
            process,
            id: 10 * process,
            worked_ns: worked_ms * 1_000_000,
            waited_ns: waited_ms * 1_000_000,
        };
        let before = Schedule { at_ns: 0, threads: vec![thread(1, 5, 5), thread(2, 0, 0)] };
        let after = Schedule {
            at_ns: 3_000_000_000,
            // Process 1 spins, process 2 wakes up occasionally, and processes 3 and 4 send requests
            // to each other.
            threads: vec![
                thread(1, 105, 2905),
                thread(2, 20, 1000),
                thread(3, 150, 1200),
                thread(4, 150, 1500),
            ],
        };
        let used =
            |process_ids: &[u32]| after.used(&before, |process| process_ids.contains(&process));
        assert!(used(&[1]).wanted > 0.99, "{:?}", used(&[1]));
        assert!(used(&[2]).wanted < 0.02, "{:?}", used(&[2]));
        assert!(used(&[3, 4]).wanted > 0.99, "{:?}", used(&[3, 4]));
        assert!((0.09..0.11).contains(&used(&[3, 4]).worked), "{:?}", used(&[3, 4]));
        assert_eq!(used(&[5]), Used { worked: 0.0, wanted: 0.0 });
        assert!(!after.is_blank() && Schedule::default().is_blank());
    }
}
