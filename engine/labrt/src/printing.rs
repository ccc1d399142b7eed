//! Shows a listener the bytes that lab threads write to standard output and standard error.

use std::sync::OnceLock;

use crate::context;

static LISTENER: OnceLock<fn(&[u8])> = OnceLock::new();

/// Gives `listener` a copy of each such write in a simulated world, on the thread that makes it.
/// The listener must neither print nor reach a point of choice. Only the first call counts.
pub fn listen(listener: fn(&[u8])) {
    let _ = LISTENER.set(listener);
}

/// Reports that the running thread has printed `bytes`.
pub(crate) fn report(bytes: &[u8]) {
    if let Some(listener) = LISTENER.get().filter(|_| context::sim_in_task().is_some()) {
        listener(bytes);
    }
}
