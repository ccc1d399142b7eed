//! Contains all code that is specific to the operating system.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`supervisor`] | detects endless loops and blocking outside labrt, from a second OS thread |
//! | [`guest`] | detects the same problems in a guest simulation, from another process |
//! | [`slow_call`] | interrupts a system call of a simulation that takes long |
//! | `clocks` | disables direct access to the system's clocks |
//! | `cpu_time` | measures the CPU time of threads and processes |
//! | `memory` | prepares stacks and the heap once, for use by many forks |
//! | [`worker`] | restores a process between runs, and provides the allocator |
//! | `executable` | finds the segments of the running executable |
//! | [`overflow`] | reports a stack overflow in a lab thread |
//! | [`frames`] | captures and resolves backtraces |
//! | [`symbols`] | resolves addresses with the program's debug information |
//! | `debugger` | exposes the running lab thread to a debugger |
//! | `source_paths` | shortens and classifies the paths of source files |
//! | `signals` | installs signal handlers |
//! | `threads` | lists the OS threads of this process, and captures their backtraces |
//! | [`interpose`] | redirects the C library calls of lab threads to the simulation |

#![allow(unsafe_code, reason = "system calls, signal handlers and interposed symbols")]

pub(crate) mod clocks;
mod cpu_time;
pub(crate) mod debugger;
mod executable;
mod frames;
pub(crate) mod guest;
mod interpose;
pub(crate) mod memory;
pub(crate) mod overflow;
mod signals;
pub(crate) mod slow_call;
pub(crate) mod source_paths;
pub(crate) mod supervisor;
pub mod symbols;
pub(crate) mod threads;
pub mod worker;

use std::ptr;
use std::sync::atomic::{AtomicU32, Ordering};

pub(crate) use frames::{Frames, format_calls, format_panic_location};

/// Exits the process immediately, without running destructors or exit handlers and without flushing
/// buffers. Use it after the verdict of a run, when lab threads may still be suspended.
pub fn exit_now(status: i32) -> ! {
    // SAFETY: `_exit` may be called at any time and does not return.
    unsafe { libc::_exit(status) }
}

/// Terminates the process with `signal`, bypassing any handler that is installed for the signal.
pub fn exit_by(signal: i32) -> ! {
    // SAFETY: the signal set is initialized before it is used. All other arguments are integers or
    // null pointers that the calls accept.
    unsafe {
        let mut signal_set = std::mem::zeroed();
        libc::sigemptyset(&raw mut signal_set);
        libc::sigaddset(&raw mut signal_set, signal);
        libc::signal(signal, libc::SIG_DFL);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const signal_set, ptr::null_mut());
        libc::raise(signal);
    }
    // This line is reached only if the signal does not terminate a process by default.
    exit_now(libc::EXIT_FAILURE)
}

/// Writes `text` to stderr with a single system call. It uses `writev` instead of `write`, so that
/// the text is not reported as [printed](crate::printing) by the submission.
pub(crate) fn write_stderr(text: &str) {
    crate::printing::note_output();
    let bytes = libc::iovec { iov_base: text.as_ptr().cast_mut().cast(), iov_len: text.len() };
    // SAFETY: the pointer and the length describe a valid slice. Errors are ignored, because they
    // cannot be reported anywhere else.
    unsafe { libc::writev(libc::STDERR_FILENO, &raw const bytes, 1) };
}

/// Reads the value of the futex at `address`. A suspended lab thread must be waiting on that futex.
pub(crate) fn read_futex(address: usize) -> u32 {
    let word = ptr::with_exposed_provenance::<AtomicU32>(address);
    // SAFETY: the address was passed to a futex wait that has not returned, so the waiting thread
    // still borrows the futex. All accesses to the futex are atomic.
    unsafe { (*word).load(Ordering::SeqCst) }
}
