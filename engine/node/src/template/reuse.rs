//! Implements a fork server that shares its memory with one run at a time.
//!
//! A normal fork takes a page fault for each page that it uses, and frees the pages when it exits.
//! That takes a third of the time of a short run. In this module, a run is still a separate process
//! with its own threads, file descriptors and limits, but it shares the server's address space. The
//! server restores its memory before each run.
//!
//! Unsound code in a run could modify the server and gain the server's permissions. This mode is
//! therefore used only for the user's own code.

use std::ffi::{c_int, c_void};
use std::os::fd::{AsRawFd, IntoRawFd, RawFd};
use std::os::unix::net::UnixStream;

use labrt::exit_now;

use super::snapshot::{Snapshot, map_far_away};

/// Stack size of a run's main thread, in bytes. It matches the usual stack size of a program.
const STACK_BYTES: usize = 8 << 20;

/// The arguments for the process of a new run. They are stored on the fork server's stack, which
/// runs do not modify.
struct RunArgs<'a> {
    streams: [RawFd; 3],
    control: RawFd,
    run: &'a dyn Fn(),
}

/// Runs a fork server like [`fork_runs`](super::fork_runs), but each new process shares the
/// server's memory and calls `run`. `run` must exit the process. This function returns only if the
/// system does not support this mode, before any request has been read.
pub fn serve_in_own_memory(control: &UnixStream, run: &dyn Fn()) {
    // Disable huge pages, because a huge page would have to be restored as a whole.
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let Some(stack) = map_far_away(STACK_BYTES) else { return };
    let stack = stack.wrapping_add(STACK_BYTES).cast();
    // The stacks of lab threads are not restored between runs, because safe Rust cannot read the
    // old contents of a stack. They are not cleared within a run either.
    let stacks = labrt::host::open_reserved_stacks();
    let Some(mut snapshot) = Snapshot::take(stacks) else { return };

    // From here on, the fork server makes only direct system calls. It shares the C library's
    // memory with the active run, which may be using that memory.
    let mut args = RunArgs { streams: [0; 3], control: control.as_raw_fd(), run };
    while let Ok(Some(streams)) = confine::streams::receive(control, &mut [0]) {
        // SAFETY: The grader waits for the previous run to exit before it requests another run.
        if unsafe { snapshot.restore() }.is_none() {
            break;
        }
        args.streams = streams.map(IntoRawFd::into_raw_fd);
        let mut clone = |memory_flag| {
            let flags = memory_flag | libc::CLONE_PARENT | libc::SIGCHLD;
            // SAFETY: Only the new process uses this stack, and `args` stays unchanged until the
            // next request.
            unsafe { libc::clone(run_entry_point, stack, flags, (&raw mut args).cast()) }
        };
        // If `CLONE_VM` fails, fall back to copying the memory, because emulators cannot share
        // memory between processes.
        let id = Some(clone(libc::CLONE_VM)).filter(|&id| id > 0).unwrap_or_else(|| clone(0));
        for stream in args.streams {
            // SAFETY: The server owns this file descriptor, and the run's process has a separate
            // copy.
            unsafe { rustix::io::close(stream) };
        }
        if rustix::io::write(control, &id.to_le_bytes()).is_err() {
            break;
        }
    }
    exit_now(0)
}

/// The entry point of a run's process. It redirects the standard streams and calls `run`.
extern "C" fn run_entry_point(args: *mut c_void) -> c_int {
    // SAFETY: The server passes a pointer to a `RunArgs`, and does not modify it while this process
    // runs.
    let RunArgs { streams, control, run } = unsafe { &*args.cast::<RunArgs<'_>>() };
    for (target_fd, stream) in (0..).zip(*streams) {
        // SAFETY: No Rust value owns `stream`, and replacing the standard file descriptors is
        // intended.
        if unsafe { libc::dup2(stream, target_fd) < 0 || libc::close(stream) < 0 } {
            return super::EXIT_NOT_STARTED;
        }
    }
    // SAFETY: The value that owns this file descriptor is on the server's stack, and this process
    // never uses or drops it.
    unsafe { libc::close(*control) };
    run();
    super::EXIT_NOT_STARTED
}
