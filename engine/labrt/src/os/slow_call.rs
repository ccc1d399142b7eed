//! Interrupts a blocking system call of a simulation's thread if the call takes long.
//!
//! The call then needs no timeout of its own. A timeout would cost a second system call, such as
//! `poll`, each time. The [supervisor](super::supervisor) wakes up regularly anyway.

use std::ffi::{c_int, c_void};
use std::sync::Once;
use std::sync::atomic::{AtomicU8, Ordering::SeqCst};

use super::signals;
use crate::context;

/// A signal that Rust programs do not use, and that is ignored by default.
pub(super) const SIGNAL: c_int = libc::SIGURG;

const IDLE: u8 = 0;
const IN_CALL: u8 = 1;
/// The supervisor has decided to send the signal, and the signal has not arrived yet.
const SIGNAL_PENDING: u8 = 2;

/// Records whether a simulation's thread is in a call that may be interrupted.
#[derive(Debug, Default)]
pub(crate) struct SlowCall(AtomicU8);

impl SlowCall {
    /// Runs `call`. The signal never arrives after this method has returned, so it cannot interrupt
    /// any other system call.
    pub(crate) fn run<T>(&self, call: impl FnOnce() -> T) -> T {
        self.0.store(IN_CALL, SeqCst);
        let result = call();
        while self.0.compare_exchange(IN_CALL, IDLE, SeqCst, SeqCst).is_err() {
            std::thread::yield_now();
        }
        result
    }

    /// Returns whether a call is in progress. If so, the caller must send [`SIGNAL`] to the thread.
    pub(super) fn begin_interruption(&self) -> bool {
        static ONCE: Once = Once::new();
        let is_in_call = self.0.compare_exchange(IN_CALL, SIGNAL_PENDING, SeqCst, SeqCst).is_ok();
        if is_in_call {
            ONCE.call_once(|| {
                signals::set_handler(SIGNAL, handle_signal, libc::SA_ONSTACK);
            });
        }
        is_in_call
    }
}

/// If the signal arrives just before the system call starts, the call is not interrupted. The
/// supervisor then sends another signal at its next check.
extern "C" fn handle_signal(_signal: c_int, _info: *mut libc::siginfo_t, _context: *mut c_void) {
    if let Some(sim) = context::current_sim() {
        let _ = sim.slow_call().0.compare_exchange(SIGNAL_PENDING, IN_CALL, SeqCst, SeqCst);
    }
}
