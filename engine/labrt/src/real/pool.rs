//! A pool of reusable OS threads. Creating a thread takes about 80 µs, while reusing one takes a
//! few µs.
//!
//! The thread that became idle last is used first, because its CPU caches are warm. An idle thread
//! spins for a while before it sleeps, so that it can receive the next job (usually an RPC handler)
//! without a system call.
//!
//! The spin time is adaptive. It is halved whenever a thread spins without receiving a job, and
//! reset whenever a job arrives. Threads do not spin on a machine with a single CPU.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::panic::Location;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::Thread;
use std::time::{Duration, Instant};
use std::{fmt, io};

use super::{RealWorld, run_body};
use crate::context;
use crate::sim::task::{Label, ThreadIdentity};

/// A closure that a pool thread runs.
type Job = Box<dyn FnOnce() + Send>;

/// Maximum number of OS threads in the pool. Further jobs wait in a queue.
const MAX_THREADS: usize = 8_000;
/// Maximum time that an idle thread spins, in nanoseconds.
const MAX_SPIN_NS: u64 = 150_000;
/// Minimum useful spin time, in nanoseconds. If the adaptive spin time is shorter, an idle thread
/// does not spin at all.
const MIN_SPIN_NS: u64 = 2_000;
/// Stack size of a pool thread, in bytes. It is larger than in a simulation, because code that
/// calls the operating system needs more stack.
const STACK_BYTES: usize = 512 * 1024;

/// The identity and the creation number of the lab thread that an OS thread is running.
#[derive(Default)]
struct ThreadInfo {
    identity: ThreadIdentity,
    ordinal: u32,
}

impl ThreadInfo {
    fn label(&self) -> Label<'_> {
        let ThreadIdentity { name, server, .. } = &self.identity;
        Label { server: server.as_deref(), name: name.as_deref(), ordinal: self.ordinal }
    }
}

thread_local! {
    /// The identity of the lab thread that this OS thread is running.
    static CURRENT_THREAD: RefCell<ThreadInfo> = RefCell::default();
    /// Whether the last job that this thread submitted went to a pool thread that was spinning.
    static LAST_WORKER_WAS_SPINNING: Cell<bool> = const { Cell::new(false) };
}

struct Pool {
    state: Mutex<State>,
    /// How long an idle thread currently spins before it sleeps, in nanoseconds.
    spin_ns: AtomicU64,
}

#[derive(Default)]
struct State {
    idle: Vec<Arc<Mailbox>>,
    threads: usize,
    queue: VecDeque<Job>,
    created: u32,
}

static POOL: Pool = Pool {
    state: Mutex::new(State { idle: Vec::new(), threads: 0, queue: VecDeque::new(), created: 0 }),
    spin_ns: AtomicU64::new(MAX_SPIN_NS),
};

fn lock_state() -> MutexGuard<'static, State> {
    POOL.state.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The slot through which an idle pool thread receives its next job.
#[derive(Default)]
struct Mailbox {
    status: AtomicU8,
    job: Mutex<Option<Job>>,
    owner: OnceLock<Thread>,
}

/// Mailbox status: the owning thread is spinning while it waits for a job.
const SPINNING: u8 = 0;
/// Mailbox status: the owning thread is parked and must be unparked.
const PARKED: u8 = 1;
/// Mailbox status: a job has been delivered.
const HAS_JOB: u8 = 2;

/// Runs `body` on a pool thread, as a lab thread of the run `world`. The new thread inherits the
/// server and the group of the current thread, unless `identity` specifies them.
///
/// # Panics
/// Panics if the pool has no threads and the operating system cannot create one.
pub(crate) fn spawn(world: Option<&'static RealWorld>, mut identity: ThreadIdentity, body: Job) {
    CURRENT_THREAD.with_borrow(|parent| {
        identity.server = identity.server.take().or_else(|| parent.identity.server.clone());
        identity.group = identity.group.take().or_else(|| parent.identity.group.clone());
    });
    if let Some(group) = &identity.group {
        group.add_thread();
    }
    let mut pool = lock_state();
    pool.created += 1;
    let info = ThreadInfo { identity, ordinal: pool.created };
    let job: Job = Box::new(move || {
        context::enter_real(world);
        CURRENT_THREAD.set(info);
        run_body(world, body);
        if let Some(group) = CURRENT_THREAD.take().identity.group {
            group.remove_thread();
        }
        context::enter_real(None);
    });
    LAST_WORKER_WAS_SPINNING.set(false);
    if let Some(mailbox) = pool.idle.pop() {
        drop(pool);
        deliver(&mailbox, job);
        return;
    }
    pool.queue.push_back(job);
    let can_grow = pool.threads < MAX_THREADS;
    pool.threads += usize::from(can_grow);
    drop(pool);
    if can_grow && spawn_worker().is_ok() {
        return;
    }
    let mut pool = lock_state();
    pool.threads -= usize::from(can_grow);
    let threads = pool.threads;
    drop(pool);
    assert!(
        threads > 0,
        "cannot start a thread, because the operating system refused to create any threads"
    );
    if let Some(world) = world {
        let note = format!(
            "the run reached the limit of {threads} live threads. New threads had to wait until an \
             older thread exited"
        );
        world.add_note(protocol::Warning::about_environment("threads", note));
    }
}

fn deliver(mailbox: &Mailbox, job: Job) {
    *mailbox.job.lock().unwrap_or_else(PoisonError::into_inner) = Some(job);
    let previous = mailbox.status.swap(HAS_JOB, Ordering::AcqRel);
    LAST_WORKER_WAS_SPINNING.set(previous == SPINNING);
    if previous == PARKED
        && let Some(owner) = mailbox.owner.get()
    {
        owner.unpark();
    }
}

/// Adds an OS thread to the pool. The new thread takes its first job from the queue.
fn spawn_worker() -> io::Result<()> {
    std::thread::Builder::new()
        .name("lab".into())
        .stack_size(STACK_BYTES)
        .spawn(move || {
            let mailbox = Arc::new(Mailbox::default());
            let _ = mailbox.owner.set(std::thread::current());
            loop {
                next_job(&mailbox)();
            }
        })
        .map(drop)
}

fn next_job(mailbox: &Arc<Mailbox>) -> Job {
    {
        let mut pool = lock_state();
        if let Some(job) = pool.queue.pop_front() {
            return job;
        }
        mailbox.status.store(SPINNING, Ordering::Release);
        pool.idle.push(Arc::clone(mailbox));
    }
    wait_for_job(mailbox);
    let job = mailbox.job.lock().unwrap_or_else(PoisonError::into_inner).take();
    job.expect("a full mailbox holds a job")
}

fn wait_for_job(mailbox: &Mailbox) {
    let budget = POOL.spin_ns.load(Ordering::Relaxed);
    let has_job = || mailbox.status.load(Ordering::Acquire) == HAS_JOB;
    if budget >= MIN_SPIN_NS && may_spin() {
        if spin_until(Duration::from_nanos(budget), has_job) {
            POOL.spin_ns.store(MAX_SPIN_NS, Ordering::Relaxed);
            return;
        }
        POOL.spin_ns.store(budget / 2, Ordering::Relaxed);
    }
    let park_result =
        mailbox.status.compare_exchange(SPINNING, PARKED, Ordering::AcqRel, Ordering::Acquire);
    if park_result.is_ok() {
        while !has_job() {
            std::thread::park();
        }
        // A job did arrive eventually, so reset the spin time to its maximum.
        POOL.spin_ns.store(MAX_SPIN_NS, Ordering::Relaxed);
    }
}

/// Returns whether spinning is useful, which is the case if more than one CPU is available.
pub(crate) fn may_spin() -> bool {
    static PROCESSORS: OnceLock<usize> = OnceLock::new();
    *PROCESSORS.get_or_init(|| std::thread::available_parallelism().map_or(1, usize::from)) > 1
}

/// Spins until `is_done` returns `true` or `budget` has elapsed, and periodically yields the CPU.
/// Returns the last result of `is_done`.
pub(crate) fn spin_until(budget: Duration, is_done: impl Fn() -> bool) -> bool {
    const POLLS_PER_YIELD: u32 = 32;
    let start = Instant::now();
    loop {
        for _ in 0..POLLS_PER_YIELD {
            if is_done() {
                return true;
            }
            std::hint::spin_loop();
        }
        if start.elapsed() >= budget {
            return is_done();
        }
        std::thread::yield_now();
    }
}

/// Returns whether the last job that this thread submitted went to a spinning pool thread. If so,
/// the job's result is likely to arrive soon.
pub(crate) fn last_worker_was_spinning() -> bool {
    LAST_WORKER_WAS_SPINNING.get()
}

/// Returns the display name of the current thread.
pub(crate) fn current_label() -> String {
    CURRENT_THREAD.with_borrow(|info| info.label().to_string())
}

/// Returns the creation number of the current lab thread, or 0 if the thread does not belong to the
/// pool.
pub(crate) fn current_ordinal() -> u32 {
    CURRENT_THREAD.with_borrow(|info| info.ordinal)
}

/// Returns the ID of the caller on whose behalf the current thread works, if one was set.
pub(crate) fn current_caller_id() -> Option<u32> {
    CURRENT_THREAD.with_borrow(|info| info.identity.caller_id)
}

/// Writes the display name of the current thread, without allocating.
pub(crate) fn write_current_label(writer: &mut dyn fmt::Write) -> fmt::Result {
    CURRENT_THREAD.with_borrow(|info| write!(writer, "{}", info.label()))
}

/// Records in the current thread's group that the thread takes a lock at `location`.
pub(crate) fn record_lock(location: &'static Location<'static>) {
    CURRENT_THREAD.with_borrow(|info| {
        if let Some(group) = &info.identity.group {
            group.record_lock(location);
        }
    });
}

/// Sets the server that the current thread belongs to, and returns the previous server.
pub(crate) fn set_current_server(server: Option<Arc<str>>) -> Option<Arc<str>> {
    CURRENT_THREAD.with_borrow_mut(|info| std::mem::replace(&mut info.identity.server, server))
}
