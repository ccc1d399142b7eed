//! A fork server whose runs use its memory, one after the other.
//!
//! A fork gets each page by a fault and gives it back at its end, which is a third of a short run.
//! Here a run is still a process, with its own threads, descriptors and limits, but it shares the
//! server's address space. The server puts that back before each run.
//!
//! Unsound code in a run could change the server, and so gain its rights. So this is only for a
//! person's own code.

use std::ffi::{c_int, c_void};
use std::os::fd::{AsRawFd, IntoRawFd, RawFd};
use std::os::unix::net::UnixStream;

use labrt::exit_now;

use super::snapshot::{Snapshot, map_far_away};

/// The stack of a run's first thread, which is as large as a program's usually is.
const STACK_BYTES: usize = 8 << 20;

/// The arguments of a new process. They lie on the server's stack, which no run changes.
struct Start<'a> {
    streams: [RawFd; 3],
    control: RawFd,
    run: &'a dyn Fn(),
}

/// Like [`fork_runs`](super::fork_runs), but each process calls `run`, which must end it. This
/// returns only if the system does not support it, before it has taken an order.
#[doc(hidden)]
pub fn serve_in_own_memory(control: &UnixStream, run: &dyn Fn()) {
    // A huge page would have to be put back as a whole.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let Some(stack) = map_far_away(STACK_BYTES) else { return };
    let stack = stack.wrapping_add(STACK_BYTES).cast();
    // Safe Rust cannot read what a stack held, so these are not cleared, as within one run.
    let stacks = labrt::host::open_reserved_stacks();
    let Some(mut snapshot) = Snapshot::take(stacks) else { return };

    // While a run lasts, the C library's memory is the run's. So the server calls only the kernel.
    let mut start = Start { streams: [0; 3], control: control.as_raw_fd(), run };
    while let Ok(Some(streams)) = confine::streams::receive(control, &mut [0]) {
        // SAFETY: the grader has waited for the last run's end before it asks for another.
        if unsafe { snapshot.restore() }.is_none() {
            break;
        }
        start.streams = streams.map(IntoRawFd::into_raw_fd);
        let mut clone = |memory| {
            let flags = memory | libc::CLONE_PARENT | libc::SIGCHLD;
            // SAFETY: the stack is the run's alone, and `start` stays until the next order.
            unsafe { libc::clone(begin, stack, flags, (&raw mut start).cast()) }
        };
        // Emulators cannot share memory between processes, and make a copy.
        let id = Some(clone(libc::CLONE_VM)).filter(|&id| id > 0).unwrap_or_else(|| clone(0));
        for stream in start.streams {
            // SAFETY: the descriptor is ours, and the run has its own.
            unsafe { rustix::io::close(stream) };
        }
        if rustix::io::write(control, &id.to_le_bytes()).is_err() {
            break;
        }
    }
    exit_now(0)
}

/// The first function of a run's process.
extern "C" fn begin(start: *mut c_void) -> c_int {
    // SAFETY: the server has passed a `Start`, and leaves it alone while this process lasts.
    let Start { streams, control, run } = unsafe { &*start.cast::<Start<'_>>() };
    for (standard, stream) in (0..).zip(*streams) {
        // SAFETY: no value owns the stream, and the standard ones are meant to be replaced.
        if unsafe { libc::dup2(stream, standard) < 0 || libc::close(stream) < 0 } {
            return super::NOT_STARTED;
        }
    }
    // SAFETY: its owner is on the server's stack, where this process never goes.
    unsafe { libc::close(*control) };
    run();
    super::NOT_STARTED
}
