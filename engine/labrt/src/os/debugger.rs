//! Exposes the running lab thread and the simulated time to a debugger.
//!
//! The gdb script of `grader replay --debug` uses the symbols in this module. The script only reads
//! memory, because calling a function from gdb could change the run.

use std::fmt::Display;
use std::io::Write;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicUsize, Ordering};

const LABEL_BYTES: usize = 96;

static IS_ATTACHED: AtomicBool = AtomicBool::new(false);

// SAFETY: no other symbol is named `LABRT_THREAD` or `LABRT_CLOCK`.
/// The label of the running thread, as a null-terminated string.
#[unsafe(no_mangle)]
static LABRT_THREAD: [AtomicU8; LABEL_BYTES] = [const { AtomicU8::new(0) }; LABEL_BYTES];

/// The address of the simulation's current time, which is a `u64` in nanoseconds.
#[unsafe(no_mangle)]
static LABRT_CLOCK: AtomicUsize = AtomicUsize::new(0);

/// Makes this process and its forks expose the running lab thread to a debugger.
pub fn show_to_debugger() {
    IS_ATTACHED.store(true, Ordering::Relaxed);
}

#[inline]
pub(crate) fn is_attached() -> bool {
    IS_ATTACHED.load(Ordering::Relaxed)
}

/// Publishes the running thread's `label` and the address of the clock for the debugger. This
/// function does not allocate, so debugging does not change heap addresses.
#[cold]
pub(crate) fn publish_thread(label: impl Display, now_ns: &u64) {
    let mut text = [0; LABEL_BYTES];
    // Ignore the error, so that a label that does not fit is truncated.
    let _ = write!(&mut text[..LABEL_BYTES - 1], "{label}");
    for (cell, byte) in LABRT_THREAD.iter().zip(text) {
        cell.store(byte, Ordering::Relaxed);
    }
    LABRT_CLOCK.store(std::ptr::from_ref(now_ns).expose_provenance(), Ordering::Relaxed);
}
