//! Provides the OS thread that executes all simulations of a worker.
//!
//! The thread waits on semaphores of the C library. The locks and channels of the standard library
//! would access statics and thread-locals, which the worker restores while the thread waits.

use std::cell::UnsafeCell;
use std::ops::Range;
use std::sync::{Mutex, OnceLock, PoisonError};

use super::arena;
use crate::os::executable::Executable;
use crate::os::interpose::parker_futex;
use crate::os::supervisor::{ThreadId, spawn_prepared_thread};

type Job = Box<dyn FnOnce() + Send>;

/// The worker's thread, until a simulation takes it. Always `None` outside a worker.
static UNUSED_THREAD: Mutex<Option<&WorkerThread>> = Mutex::new(None);

/// A handle to the thread. It is allocated outside the snapshot.
pub(in crate::os) struct WorkerThread {
    id: OnceLock<ThreadId>,
    memory: OnceLock<[Range<usize>; 2]>,
    job: Mutex<Option<Job>>,
    has_job: Semaphore,
    is_idle: Semaphore,
}

/// Takes the worker's thread for a simulation. Returns `None` if this process is not a worker, or
/// if the current run has already taken the thread.
pub(in crate::os) fn take() -> Option<&'static WorkerThread> {
    UNUSED_THREAD.lock().unwrap_or_else(PoisonError::into_inner).take()
}

impl WorkerThread {
    /// Starts the thread, and waits until it is idle.
    pub(super) fn start() -> &'static Self {
        let (id, memory, job) = Default::default();
        let has_job = Semaphore::zeroed();
        let is_idle = Semaphore::zeroed();
        let thread: &Self =
            arena::bypass(|| Box::leak(Box::new(Self { id, memory, job, has_job, is_idle })));
        thread.has_job.initialize();
        thread.is_idle.initialize();
        thread.id.get_or_init(|| spawn_prepared_thread(|| thread.execute_jobs()));
        thread.is_idle.wait();
        *UNUSED_THREAD.lock().unwrap_or_else(PoisonError::into_inner) = Some(thread);
        thread
    }

    fn execute_jobs(&self) {
        self.memory.get_or_init(|| [Executable::find().thread_locals(), parker_futex()]);
        loop {
            self.is_idle.post();
            self.has_job.wait();
            let job = self.job.lock().unwrap_or_else(PoisonError::into_inner).take();
            job.expect("the semaphore announces a job")();
        }
    }

    /// Starts `job` on the thread, and returns the thread's ID.
    pub(in crate::os) fn execute(&self, job: Job) -> ThreadId {
        *self.job.lock().unwrap_or_else(PoisonError::into_inner) = Some(job);
        self.has_job.post();
        *self.id.wait()
    }

    /// Returns the address ranges of the thread's state, which are its thread-local variables and
    /// the futex of `std::thread::park`. The standard library keeps that futex outside the arenas.
    pub(super) fn memory(&self) -> [Range<usize>; 2] {
        self.memory.wait().clone()
    }

    /// Waits until the thread has finished the job of the current run, if the run gave it a job.
    pub(super) fn wait_until_idle(&self) {
        if take().is_none() {
            self.is_idle.wait();
        }
    }
}

struct Semaphore(UnsafeCell<libc::sem_t>);

// SAFETY: Only the C library accesses the semaphore, and it synchronizes the accesses.
unsafe impl Sync for Semaphore {}

impl Semaphore {
    fn zeroed() -> Self {
        // SAFETY: `sem_t` is an array of integers.
        Self(unsafe { std::mem::zeroed() })
    }

    /// Sets the count to 0. Call this method before all others.
    fn initialize(&'static self) {
        // SAFETY: The semaphore is not in use yet, and it never moves.
        unsafe { libc::sem_init(self.0.get(), 0, 0) };
    }

    fn post(&self) {
        // SAFETY: The semaphore is initialized.
        unsafe { libc::sem_post(self.0.get()) };
    }

    fn wait(&self) {
        // SAFETY: The semaphore is initialized. The call fails only if a signal interrupts it.
        while unsafe { libc::sem_wait(self.0.get()) } != 0 {}
    }
}
