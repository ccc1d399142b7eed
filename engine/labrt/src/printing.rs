//! Passes the bytes that lab threads write to stdout and stderr to a callback.

use std::sync::OnceLock;

use crate::context;

static LISTENER: OnceLock<fn(&[u8])> = OnceLock::new();

/// Registers `listener` to receive a copy of every write to stdout or stderr in a simulation.
///
/// The listener runs on the thread that writes. It must not print or reach a scheduling point. Only
/// the first call to `listen` has an effect.
pub fn listen(listener: fn(&[u8])) {
    let _ = LISTENER.set(listener);
}

/// Passes `bytes`, which the running lab thread has printed, to the listener.
pub(crate) fn notify_listener(bytes: &[u8]) {
    if let Some(listener) = LISTENER.get().filter(|_| context::sim_in_task().is_some()) {
        listener(bytes);
    }
}
