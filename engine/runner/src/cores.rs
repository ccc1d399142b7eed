//! Assigns a CPU core to a run whose processes execute one at a time.
//!
//! Such processes never run in parallel, and switching between them is three times slower across
//! cores. All processes of the run therefore use one core. This module spreads concurrent runs over
//! the available cores.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::process::Pid;
use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu};

/// Number of active runs on each CPU core, keyed by the core's number.
static RUNS_PER_CORE: Mutex<BTreeMap<u32, usize>> = Mutex::new(BTreeMap::new());

fn lock_runs_per_core() -> MutexGuard<'static, BTreeMap<u32, usize>> {
    RUNS_PER_CORE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A CPU core that is assigned to a run until this value is dropped.
#[derive(Debug)]
pub(crate) struct AssignedCore(u32);

impl AssignedCore {
    /// Assigns the CPU core that has the fewest runs. Returns `None` if the kernel does not report
    /// the usable cores.
    ///
    /// If several cores have equally few runs, the core of the calling thread is preferred. The
    /// kernel has usually placed that thread on an idle core. This keeps several graders on one
    /// host from all choosing the first core.
    pub(crate) fn least_busy() -> Option<Self> {
        let mut runs = lock_runs_per_core();
        let own_core = sched_getcpu() as u32;
        let rank = |core: &u32| (runs.get(core).copied().unwrap_or(0), *core != own_core);
        let core = usable_cores(None).min_by_key(rank)?;
        *runs.entry(core).or_default() += 1;
        Some(Self(core))
    }

    /// Returns the operating system's number for this core.
    pub(crate) fn number(&self) -> u32 {
        self.0
    }
}

impl Drop for AssignedCore {
    fn drop(&mut self) {
        lock_runs_per_core().entry(self.0).and_modify(|runs| *runs -= 1);
    }
}

/// Returns the numbers of the CPU cores that `process` may use. `None` means this process.
pub(crate) fn usable_cores(process: Option<Pid>) -> impl Iterator<Item = u32> {
    let cpu_set = sched_getaffinity(process).unwrap_or_default();
    (0..CpuSet::MAX_CPU).filter(move |&core| cpu_set.is_set(core)).map(|core| core as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_are_distributed_over_all_cpu_cores() {
        let core_count = crate::shares::cores();
        let assigned: Vec<_> =
            (0..2 * core_count).map(|_| AssignedCore::least_busy().unwrap()).collect();
        let mut numbers: Vec<_> = assigned.iter().map(AssignedCore::number).collect();
        numbers.sort_unstable();
        numbers.dedup();
        assert_eq!(numbers.len(), core_count);
        drop(assigned);
        assert!(lock_runs_per_core().values().all(|&runs| runs == 0));
    }
}
