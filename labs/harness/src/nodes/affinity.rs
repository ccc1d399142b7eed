//! Pins a judge and its nodes to one CPU core.
//!
//! The processes run one at a time, never in parallel. Handing control to a process on another core
//! costs three times as much as on the same core.

/// Pins this thread to `core`, together with all threads and processes that it spawns later. Errors
/// are ignored, because they only make the run slower.
pub(crate) fn pin_to_core(core: u32) {
    let mut cpu_set = rustix::thread::CpuSet::new();
    cpu_set.set(core as usize);
    let _ = rustix::thread::sched_setaffinity(None, &cpu_set);
}

/// Like [`pin_to_core`], for the core on which this thread is running.
pub(crate) fn pin_to_current_core() {
    pin_to_core(rustix::thread::sched_getcpu() as u32);
}
