//! Pins a judge and its nodes to one CPU core.
//!
//! The processes run one at a time, never in parallel. Handing control to a process on another core
//! costs three times as much as on the same core.

/// Pins this thread to `core`, together with all threads and processes that it spawns later. Errors
/// are ignored, because they only make the run slower.
#[cfg(target_os = "linux")]
pub(crate) fn pin_to_core(core: u32) {
    let mut cpu_set = rustix::thread::CpuSet::new();
    cpu_set.set(core as usize);
    let _ = rustix::thread::sched_setaffinity(None, &cpu_set);
}

/// Does nothing, because pinning to a core is supported only on Linux.
#[cfg(not(target_os = "linux"))]
pub(crate) fn pin_to_core(_core: u32) {}

/// Returns the CPU core on which this thread is running, if known.
#[cfg(target_os = "linux")]
pub(crate) fn current_core() -> Option<u32> {
    u32::try_from(rustix::thread::sched_getcpu()).ok()
}

/// Returns `None`, because the current core is known only on Linux.
#[cfg(not(target_os = "linux"))]
pub(crate) fn current_core() -> Option<u32> {
    None
}
