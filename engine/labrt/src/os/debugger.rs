//! Shows a debugger which lab thread runs, and when. The script of `grader replay --debug` knows
//! the symbols here. It only reads memory, since a call from gdb could change the run.

use std::fmt::Display;
use std::io::Write;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicUsize, Ordering};

const LABEL_BYTES: usize = 96;

static IS_ATTACHED: AtomicBool = AtomicBool::new(false);

// SAFETY: no other symbol has one of these two names.
/// The label of the running thread, ended by a zero.
#[unsafe(no_mangle)]
static LABRT_THREAD: [AtomicU8; LABEL_BYTES] = [const { AtomicU8::new(0) }; LABEL_BYTES];

/// The address of the world's time: 64 bits, in nanoseconds.
#[unsafe(no_mangle)]
static LABRT_CLOCK: AtomicUsize = AtomicUsize::new(0);

/// From now on, this process and its forks show the running thread to a debugger.
pub fn show_to_debugger() {
    IS_ATTACHED.store(true, Ordering::Relaxed);
}

#[inline]
pub(crate) fn is_attached() -> bool {
    IS_ATTACHED.load(Ordering::Relaxed)
}

/// Shows that the thread `label` runs. It allocates nothing, so addresses stay as they are.
#[cold]
pub(crate) fn show(label: impl Display, now_ns: &u64) {
    let mut text = [0; LABEL_BYTES];
    // A longer label is cut.
    let _ = write!(&mut text[..LABEL_BYTES - 1], "{label}");
    for (shown, byte) in LABRT_THREAD.iter().zip(text) {
        shown.store(byte, Ordering::Relaxed);
    }
    LABRT_CLOCK.store(std::ptr::from_ref(now_ns).expose_provenance(), Ordering::Relaxed);
}
