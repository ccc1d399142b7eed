//! Installs signal handlers, and reads the context of an interrupted thread.

use std::ffi::{c_int, c_void};

/// A signal handler. Its arguments are the signal number, the signal information, and the context
/// (registers) of the interrupted thread.
pub(super) type Handler = extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void);

/// Installs `handler` for `signal`, and returns the previous action. `flags` are used in addition
/// to `SA_SIGINFO`. The handler runs on the thread that receives the signal.
pub(super) fn set_handler(signal: c_int, handler: Handler, flags: c_int) -> libc::sigaction {
    // SAFETY: zeroed memory is a valid `sigaction`, and the handler has the signature that
    // SA_SIGINFO requires.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = handler as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | flags;
        libc::sigemptyset(&raw mut action.sa_mask);
        let mut previous: libc::sigaction = std::mem::zeroed();
        libc::sigaction(signal, &raw const action, &raw mut previous);
        previous
    }
}

/// Returns the address of the instruction that a signal interrupted. Returns `None` on processors
/// other than x86-64 and ARM64.
///
/// # Safety
/// `context` must be the context that the kernel passes to a handler with `SA_SIGINFO`.
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
#[allow(clippy::unnecessary_wraps, reason = "the function for other processors returns `None`")]
pub(super) unsafe fn program_counter(context: *mut c_void) -> Option<usize> {
    // SAFETY: the caller guarantees that `context` is the `ucontext_t` that the kernel passed to
    // the signal handler.
    let state = unsafe { &(*context.cast::<libc::ucontext_t>()).uc_mcontext };
    #[cfg(target_arch = "x86_64")]
    let counter = state.gregs[libc::REG_RIP as usize] as usize;
    #[cfg(target_arch = "aarch64")]
    let counter = state.pc as usize;
    Some(counter)
}

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
pub(super) unsafe fn program_counter(_context: *mut c_void) -> Option<usize> {
    None
}
