//! Everything that is special about the operating system.
//!
//! | module | what |
//! | --- | --- |
//! | [`supervisor`] | watches a world from another OS thread: endless loops, waits outside labrt |
//! | [`guest`] | the same for a guest, from another process |
//! | `clocks` | takes the machine's clocks away from a process |
//! | `processor` | processor time of threads and processes |
//! | `memory` | stacks and heap, prepared once for many forks |
//! | [`overflow`] | says so when a lab thread's stack overflows |
//! | [`frames`] | where a call came from |
//! | [`symbols`] | what the program's own debugging information says of an address |
//! | `debugger` | shows a debugger which lab thread runs |
//! | `places` | how a source file is shown |
//! | `signals` | handlers of signals |
//! | `threads` | lists the OS threads of this process, and interrupts them to see where they are |
//! | [`interpose`] | answers the system calls of lab threads from the world (Linux) |

#![allow(unsafe_code, reason = "system calls, signal handlers and interposed symbols")]

pub(crate) mod clocks;
pub(crate) mod debugger;
mod frames;
pub(crate) mod guest;
#[cfg(target_os = "linux")]
mod interpose;
pub(crate) mod memory;
pub(crate) mod overflow;
pub(crate) mod places;
mod processor;
mod signals;
pub(crate) mod supervisor;
pub mod symbols;
#[cfg(target_os = "linux")]
pub(crate) mod threads;

use std::ptr;
use std::sync::atomic::{AtomicU32, Ordering};

pub(crate) use frames::{Frames, place_of};

/// Ends the process at once: no destructor and no exit handler runs, nothing is flushed. It is what
/// is left to do after a verdict, when threads of the world are still suspended.
pub fn exit_now(status: i32) -> ! {
    // SAFETY: `_exit` may be called at any time and does not return.
    unsafe { libc::_exit(status) }
}

/// Ends the process by this signal, whatever handler there is for it.
pub fn exit_by(signal: i32) -> ! {
    // SAFETY: the set is made before it is used, and all calls take numbers or what is live.
    unsafe {
        let mut set = std::mem::zeroed();
        libc::sigemptyset(&raw mut set);
        libc::sigaddset(&raw mut set, signal);
        libc::signal(signal, libc::SIG_DFL);
        libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const set, ptr::null_mut());
        libc::raise(signal);
    }
    // It was one that ends nobody.
    exit_now(libc::EXIT_FAILURE)
}

/// Writes to standard error, in one call where the system takes it whole. It avoids `write`, so the
/// text does not count as something that the submission has [printed](crate::printing).
pub(crate) fn write_stderr(text: &str) {
    let bytes = libc::iovec { iov_base: text.as_ptr().cast_mut().cast(), iov_len: text.len() };
    // SAFETY: the pointer and the length are those of a live slice. A failure is ignored: there is
    // nowhere left to report it.
    unsafe { libc::writev(libc::STDERR_FILENO, &raw const bytes, 1) };
}

/// The value of a futex that a suspended lab thread waits at.
pub(crate) fn futex_word(address: usize) -> u32 {
    let word = ptr::with_exposed_provenance::<AtomicU32>(address);
    // SAFETY: the address was given to a futex wait which has not returned, so its caller still
    // borrows the word. All access to it is atomic.
    unsafe { (*word).load(Ordering::SeqCst) }
}
