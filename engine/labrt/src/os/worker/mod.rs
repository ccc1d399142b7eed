//! Lets one process, a *worker*, execute run after run as if each run had a new process.
//!
//! A new process for each run would take about as long as a short run. A worker instead takes a
//! snapshot of its memory, and restores the snapshot after each run. The snapshot is small, because
//! all allocations come from arenas. An arena is emptied by resetting a few pointers.
//!
//! The snapshot does not cover the C library or the kernel. If a run may have changed anything
//! there, the worker *retires*: it exits after the run, and the next run gets a new worker.
//!
//! | module | purpose |
//! | --- | --- |
//! | `arena` | the global allocator |
//! | `snapshot` | saves and restores the statics, the thread-locals and the heap |
//! | `sim_thread` | the OS thread that executes all simulations of a worker |
//! | `process_state` | the state outside the snapshot that safe Rust can change |

pub(crate) mod arena;
mod process_state;
pub(super) mod sim_thread;
mod snapshot;

use std::sync::atomic::{AtomicBool, Ordering};

use process_state::ProcessState;
use sim_thread::WorkerThread;
use snapshot::Snapshot;

pub use arena::Allocator;
pub(super) use snapshot::kept_between_runs;

static MUST_RETIRE: AtomicBool = AtomicBool::new(false);

/// Makes the current run the last run of this process, because the run has changed something that
/// the snapshot cannot restore. This function may be called from a signal handler.
pub(super) fn retire() {
    MUST_RETIRE.store(true, Ordering::Release);
}

/// The ability of a worker to execute another run after the current run.
pub struct Reuse(Option<(Snapshot, ProcessState)>);

impl Reuse {
    /// Returns whether the process can be restored for another run. Call this method after the
    /// run's simulation has ended.
    pub fn is_possible(&self) -> bool {
        let is_unchanged = self.0.as_ref().is_some_and(|(_, state)| state.is_unchanged());
        is_unchanged && !MUST_RETIRE.load(Ordering::Acquire)
    }
}

/// Calls `run` again and again, and restores this process after each call. `run` may execute one
/// simulation. It must exit the process unless [`Reuse::is_possible`] returns `true`, and must not
/// start any other work after that check.
///
/// The process must be single-threaded, and must have called [`prepare_memory`]. Reuse is never
/// possible unless [`Allocator`] is the global allocator and the C library is linked dynamically.
///
/// `run` is `Copy`, so that it cannot keep an allocation from one call to the next.
///
/// [`prepare_memory`]: crate::host::prepare_memory
pub fn repeat(run: impl Fn(&Reuse) + Copy + 'static) -> ! {
    let thread = WorkerThread::start();
    let state = ProcessState::read();
    MUST_RETIRE.store(false, Ordering::Release);
    let reuse = Reuse(Snapshot::take(thread.memory()).zip(state));
    loop {
        run(&reuse);
        let (snapshot, _) = reuse.0.as_ref().expect("a run exits unless reuse is possible");
        thread.wait_until_idle();
        // SAFETY: The only other thread is idle, because starting a thread retires the worker. The
        // values on this thread's stack were all created before the snapshot.
        unsafe { snapshot.restore() };
    }
}
