//! Handles calls into labrt from foreign threads, which are OS threads that do not belong to the
//! simulation.

use std::sync::OnceLock;

use crate::os::Frames;

/// Backtrace of the first call into labrt from an OS thread outside the simulation.
static FIRST_CALL: OnceLock<Frames> = OnceLock::new();

/// Records the caller's backtrace for the supervisor, and parks the calling thread forever. The
/// simulation is about to end, and the thread must not have any further visible effect.
#[cold]
pub(crate) fn record_and_park() -> ! {
    let _ = FIRST_CALL.set(Frames::capture());
    loop {
        std::thread::park();
    }
}

/// Returns the backtrace of the first call into labrt from an OS thread outside the simulation, if
/// there was such a call.
pub(crate) fn first_call() -> Option<&'static Frames> {
    FIRST_CALL.get()
}

/// Reports that an object of a simulation, such as a channel, was used outside that simulation.
/// This can happen if the process also runs code that is not part of the simulation.
///
/// # Panics
/// Always.
#[cold]
#[track_caller]
pub(crate) fn panic_on_outside_use(object_name: &str) -> ! {
    panic!("{object_name} that was created in a simulation was used outside that simulation");
}
