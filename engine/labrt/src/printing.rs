//! Passes the bytes that lab threads write to stdout and stderr to a callback.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::context;

static LISTENER: OnceLock<fn(&[u8])> = OnceLock::new();
static HAS_PRINTED: AtomicBool = AtomicBool::new(false);

/// Returns whether this process has printed anything. Direct system calls count only if their
/// caller has called [`note_output`].
pub fn has_printed() -> bool {
    HAS_PRINTED.load(Ordering::Relaxed)
}

/// Records that this process has written to stdout or stderr.
pub fn note_output() {
    HAS_PRINTED.store(true, Ordering::Relaxed);
}

/// Registers `listener` to receive a copy of every write to stdout or stderr in a simulation.
///
/// The listener runs on the thread that writes. It must not print or reach a scheduling point. Only
/// the first call to `listen` has an effect.
pub fn listen(listener: fn(&[u8])) {
    let _ = LISTENER.set(listener);
}

/// Passes `bytes`, which the running lab thread has printed, to the listener.
pub(crate) fn notify_listener(bytes: &[u8]) {
    note_output();
    if let Some(listener) = LISTENER.get().filter(|_| context::sim_in_task().is_some()) {
        listener(bytes);
    }
}
