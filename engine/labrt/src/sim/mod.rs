//! Implements the simulation. Lab threads are coroutines on one OS thread, and the clock is
//! simulated.
//!
//! - A *simulation* is one run of one program, from the first step of its main thread to the end.
//! - A *lab thread*, or *task*, is a coroutine that runs the program's code.
//! - A *scheduling point* is a call into labrt at which another thread may be chosen to run.
//! - A *step* is the work of a thread between two scheduling points. Each step takes a fixed amount
//!   of simulated time.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`state`] | holds the mutable state, such as threads, clock and timers |
//! | [`scheduler`] | runs the main loop, and blocks and wakes threads |
//! | [`policy`] | decides which thread runs next |
//! | [`task`] | stores the table of lab threads |
//! | [`coroutine`] | provides the coroutines and stacks that lab threads run on |
//! | [`timers`] | stores the deadlines of blocked threads |
//! | [`locks`] | tracks the holders and waiters of each lock |
//! | [`sync`] | implements the operations on locks and condition variables |
//! | [`deadlock`] | decides when to search for a deadlock |
//! | [`snapshot`] | takes snapshots of the threads |
//! | [`findings`] | turns detected problems into failures and notes |
//! | [`futex`] | simulates the futexes that the standard library's locks use |
//! | [`busy`] | detects busy-waiting threads |
//! | [`clues`] | records mistakes that may explain a failure, such as sleeping with a lock held |
//! | [`probe`] | reseeds a run or records its steps, for `grader replay --why` |
//! | [`machines`] | simulates paused servers and drifting clocks |
//! | [`stalls`] | stalls threads at one line of the submission's code |
//! | [`hosting`] | coordinates host and guest simulations that share a clock |

mod busy;
mod clues;
pub(crate) mod coroutine;
mod deadlock;
mod findings;
pub(crate) mod futex;
mod hosting;
pub(crate) mod locks;
mod machines;
pub(crate) mod policy;
mod probe;
mod scheduler;
mod snapshot;
mod stalls;
mod state;
mod sync;
pub(crate) mod task;
mod timers;

use std::cell::{Cell, RefCell};
use std::fmt;
use std::fs::File;
use std::panic::Location;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use protocol::Warning;
use rand::rngs::ChaCha8Rng;
use rand::{Rng, RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::group::Group;
use crate::guest::Host;
use crate::os::slow_call::SlowCall;
use crate::os::{self, Frames};
use crate::time::to_nanos;
use crate::trace::{self, Kind, Recorder};
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{self, BlockingCall};
use crate::world::{Config, EndReason};

use coroutine::RESERVE_BYTES;
pub use snapshot::Snapshot;
pub(crate) use state::SimCore;
pub(crate) use sync::ObjectKind;
use task::{Job, TaskRef, ThreadIdentity, Waiter};

/// The simulated time that one step of a thread takes, in nanoseconds.
pub(crate) const STEP_NS: u64 = 1_000;
/// Maximum number of live lab threads. Each thread needs two of the 65 530 memory mappings that a
/// Linux process may have by default. The remaining mappings are left for other uses.
const MAX_THREADS: usize = 30_000;

/// The ID of the next simulation. Waiters and object IDs are valid only within one simulation, so
/// each object stores the ID of its simulation.
static NEXT_SIM_ID: AtomicU64 = AtomicU64::new(1);

/// The progress of a simulation, which a watchdog reads from another OS thread or process.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    steps: AtomicU64,
    now_ns: AtomicU64,
    /// Whether the simulation is intentionally suspended, for example while it waits for another
    /// process.
    is_suspended: AtomicBool,
    pub(crate) slow_call: SlowCall,
}

impl Progress {
    #[inline]
    fn store(&self, steps: u64, now_ns: u64) {
        self.steps.store(steps, Ordering::Relaxed);
        self.now_ns.store(now_ns, Ordering::Relaxed);
    }

    /// Returns the number of steps that all threads have taken so far.
    pub(crate) fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }

    /// Returns whether the simulation is intentionally suspended, for example while it waits for
    /// its host or for a guest. The watchdog does not treat a suspended simulation as stuck.
    pub(crate) fn is_suspended(&self) -> bool {
        self.is_suspended.load(Ordering::Relaxed)
    }

    /// Tells the watchdog that the simulation will intentionally take no further steps.
    pub(crate) fn mark_suspended(&self) {
        self.is_suspended.store(true, Ordering::Relaxed);
    }

    /// Returns the current simulated time, in nanoseconds.
    pub(crate) fn now_ns(&self) -> u64 {
        self.now_ns.load(Ordering::Relaxed)
    }
}

/// A simulation, which runs lab threads as coroutines under a simulated clock.
pub(crate) struct Sim {
    /// The ID of the simulation. It is unique within the process, and at least 1.
    id: u64,
    core: RefCell<SimCore>,
    is_in_task: Cell<bool>,
    /// The start address of the part of the running thread's stack that is reserved for the
    /// runtime.
    stack_reserve_start: Cell<usize>,
    progress: &'static Progress,
    /// The host that grants time slices to this simulation. `None` unless the simulation is a
    /// guest.
    host: RefCell<Option<Box<dyn Host>>>,
}

impl Sim {
    pub(crate) fn new(
        config: &Config,
        host: Option<Box<dyn Host>>,
        trace: Option<File>,
        progress: &'static Progress,
    ) -> Self {
        // Derive independent generators from the seed, so that using one generator does not change
        // the output of another.
        let mut seeds = ChaCha8Rng::seed_from_u64(config.seed);
        let policy = policy::from_config(config.policy, seeds.next_u64());
        let choice_rng = Xoshiro256PlusPlus::seed_from_u64(seeds.next_u64());
        let user_rng = ChaCha8Rng::from_rng(&mut seeds);
        let system_rng = ChaCha8Rng::from_rng(&mut seeds);
        let time_limit = config.time_limit.map_or(u64::MAX, to_nanos);
        let recorder = Recorder::new(trace);
        let mut core =
            SimCore::new(policy, choice_rng, user_rng, system_rng, time_limit, recorder, progress);
        if host.is_some() {
            core.turn_end = 0;
        }
        Self {
            id: NEXT_SIM_ID.fetch_add(1, Ordering::Relaxed),
            core: RefCell::new(core),
            is_in_task: Cell::new(false),
            stack_reserve_start: Cell::new(0),
            progress,
            host: RefCell::new(host),
        }
    }

    /// Returns the ID of the simulation. It is unique within the process, and at least 1.
    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    pub(crate) fn slow_call(&self) -> &SlowCall {
        &self.progress.slow_call
    }

    /// Returns `true` if a lab thread is running, and `false` if the scheduler is running.
    #[inline]
    pub(crate) fn is_in_task(&self) -> bool {
        self.is_in_task.get()
    }

    /// Returns whether the runtime is currently borrowing the simulation's state (`core`). No other
    /// code may modify the state during that time.
    #[inline]
    pub(crate) fn is_core_borrowed(&self) -> bool {
        self.core.try_borrow_mut().is_err()
    }

    /// Returns the simulated nanoseconds since the simulation started. This is not a scheduling
    /// point.
    pub(crate) fn now(&self) -> u64 {
        self.core.borrow().now
    }

    /// Returns the display name of the running thread.
    pub(crate) fn label(&self) -> String {
        let core = self.core.borrow();
        core.tasks.get(core.current_slot).label()
    }

    /// Returns the creation number of the running thread.
    pub(crate) fn ordinal(&self) -> u32 {
        let core = self.core.borrow();
        core.tasks.get(core.current_slot).ordinal
    }

    #[inline]
    pub(crate) fn running_task(&self) -> TaskRef {
        self.core.borrow().running_task()
    }

    /// Returns whether a thread has long been waiting for an RPC while it blocks another thread.
    /// Each such observation is returned only once.
    pub(crate) fn take_blocked_by_rpc(&self) -> bool {
        std::mem::take(&mut self.core.borrow_mut().deadlock_search.is_blocked_by_rpc)
    }

    /// Returns the caller ID that `Builder::works_for` set for the running thread, if any.
    pub(crate) fn caller_id(&self) -> Option<u32> {
        let core = self.core.borrow();
        core.tasks.get(core.current_slot).caller_id
    }

    /// Writes the display name of the running thread, without allocating.
    pub(crate) fn write_label(&self, writer: &mut dyn fmt::Write) -> fmt::Result {
        let core = self.core.borrow();
        write!(writer, "{}", core.tasks.get(core.current_slot).borrowed_label())
    }

    /// Sets the server that the running thread belongs to, and returns the previous server. Blocks
    /// while the new server is paused. `is_entering` is `false` if the thread returns to its
    /// earlier server.
    pub(crate) fn set_server(
        &self,
        server: Option<Arc<str>>,
        is_entering: bool,
    ) -> Option<Arc<str>> {
        let previous = {
            let core = &mut *self.core.borrow_mut();
            let task = core.tasks.get_mut(core.current_slot);
            task.is_crashed = false;
            task.server_visits =
                if is_entering { task.server_visits + 1 } else { task.server_visits - 1 };
            let previous = std::mem::replace(&mut task.server, server);
            core.show_to_debugger();
            previous
        };
        self.wait_while_paused();
        previous
    }

    /// Sets the group that the running thread passes on to new threads, and returns the previous
    /// group.
    pub(crate) fn replace_group(&self, group: Option<Group>) -> Option<Group> {
        let core = &mut *self.core.borrow_mut();
        std::mem::replace(&mut core.tasks.get_mut(core.current_slot).group, group)
    }

    /// Sets the high-level call, such as an RPC, that the running thread is executing. Returns the
    /// previous call.
    pub(crate) fn set_call(&self, call: Option<BlockingCall>) -> Option<BlockingCall> {
        let mut core = self.core.borrow_mut();
        if let Some(location) = call.and_then(|call| call.at) {
            core.watch_new_location(location);
        }
        let slot = core.current_slot;
        std::mem::replace(&mut core.tasks.get_mut(slot).call, call)
    }

    /// Spawns a thread. It inherits the server and the group of the running thread, unless
    /// `identity` specifies them. `location` is the source location of the spawn call.
    pub(crate) fn spawn(
        &'static self,
        mut identity: ThreadIdentity,
        location: &'static Location<'static>,
        job: Job,
    ) -> TaskRef {
        let is_crashed = {
            let core = self.core.borrow();
            let parent = core.tasks.get(core.current_slot);
            identity.server = identity.server.or_else(|| parent.server.clone());
            identity.group = identity.group.or_else(|| parent.group.clone());
            parent.is_crashed && identity.server == parent.server
        };
        match self.add_thread(identity, location, job) {
            Ok(task) => {
                self.core.borrow_mut().tasks.get_mut(task.slot).is_crashed = is_crashed;
                self.scheduling_point(trace::SPAWN, task.ordinal, 0, location);
                task
            }
            Err(verdict) => self.end(EndReason::Verdict(verdict.with_location(location))),
        }
    }

    /// Returns the state of each thread, in order of creation. If `group` is given, only its
    /// members are included.
    pub(crate) fn threads(&self, group: Option<&Group>) -> Vec<waits::Thread> {
        self.core.borrow().snapshot(group).resolve()
    }

    /// Returns the number of steps that all threads have taken so far.
    pub(crate) fn steps(&self) -> u64 {
        self.core.borrow().steps
    }

    /// Returns the ID for a new object, such as a channel. IDs are assigned in order of creation.
    pub(crate) fn next_object_id(&self) -> u32 {
        let mut core = self.core.borrow_mut();
        core.object_count += 1;
        core.object_count
    }

    /// Adds a note to the statistics of the run.
    pub(crate) fn add_note(&self, note: Warning) {
        self.core.borrow_mut().add_note(note);
    }

    /// Adds an event to the trace.
    pub(crate) fn emit(&self, kind: &Kind, object: u32, data: u64, text: fmt::Arguments<'_>) {
        self.core.borrow_mut().record_event(kind, object, data, text);
    }

    /// Adds a line to the full trace without changing the trace hash.
    pub(crate) fn add_trace_line(
        &self,
        kind: Kind,
        object: u32,
        data: u64,
        text: fmt::Arguments<'_>,
    ) {
        self.core.borrow_mut().add_trace_line(kind, object, data, text);
    }

    /// Adds a line to the full trace on behalf of a thread in another process, with the given time
    /// and thread name.
    pub(crate) fn relay_trace_line(
        &self,
        time: u64,
        thread: &str,
        kind: Kind,
        object: u32,
        text: fmt::Arguments<'_>,
    ) {
        self.core.borrow_mut().relay_trace_line(time, thread, kind, object, text);
    }

    /// Returns whether the full trace is being written to a file.
    pub(crate) fn writes_full_trace(&self) -> bool {
        self.core.borrow().writes_full_trace()
    }

    /// Returns a uniformly random index below `count`, or 0 if `count` is 0.
    pub(crate) fn random_index(&self, count: usize) -> usize {
        if count < 2 {
            return 0;
        }
        self.core.borrow_mut().choice_rng.random_range(0..count)
    }

    /// Returns the next number from the generator behind `labrt::rand`, and records it in the
    /// trace.
    pub(crate) fn next_random(&self) -> u64 {
        let mut core = self.core.borrow_mut();
        let value = core.user_rng.next_u64();
        core.record_event(trace::RANDOM, 0, value, format_args!(""));
        value
    }

    /// Fills `buffer` with seeded random bytes in place of the operating system's randomness.
    /// Returns `None` if the runtime has borrowed the simulation's state.
    pub(crate) fn fill_system_random(&self, buffer: &mut [u8]) -> Option<()> {
        self.core.try_borrow_mut().ok()?.system_rng.fill_bytes(buffer);
        Some(())
    }

    /// Ends the simulation from one of its lab threads. The calling thread never continues.
    #[cold]
    pub(crate) fn end(&self, ending: EndReason) -> ! {
        self.core.borrow_mut().ending.get_or_insert(ending);
        loop {
            coroutine::suspend();
        }
    }

    /// Ends the simulation with a failure of the running thread. The message is the thread's label
    /// followed by `text`, and `frames` is the thread's backtrace.
    #[cold]
    pub(crate) fn fail(&self, kind: VerdictKind, text: &str, frames: &Frames) -> ! {
        let verdict = RuntimeFailure::new(kind, format!("{} {text}", self.label()));
        self.end(EndReason::Verdict(verdict.with_backtrace(frames)))
    }

    /// Returns the handle with which the running thread can be woken from its next wait.
    pub(crate) fn next_waiter(&self) -> Waiter {
        let core = self.core.borrow();
        Waiter { slot: core.current_slot, wait_id: core.tasks.get(core.current_slot).wait_id }
    }

    /// Ends the simulation if the running thread's stack has grown into the part that is reserved
    /// for the runtime.
    #[inline]
    pub(crate) fn check_stack(&self) {
        let stack_address = (&raw const self).addr();
        if stack_address.wrapping_sub(self.stack_reserve_start.get()) < RESERVE_BYTES {
            self.fail_with_overflow(&Frames::capture());
        }
    }

    /// Ends the simulation with a stack overflow failure. `frames` is the backtrace of the running
    /// thread.
    #[cold]
    pub(crate) fn fail_with_overflow(&self, frames: &Frames) -> ! {
        self.fail(VerdictKind::StackOverflow, &os::overflow::overflow_message(), frames)
    }

    /// Returns the running thread's label and the source location of its last call into labrt, for
    /// use in a signal handler. Returns `None` if the signal interrupted the runtime while it was
    /// modifying the simulation's state.
    pub(crate) fn try_label_and_location(&self) -> Option<(String, &'static Location<'static>)> {
        let core = self.core.try_borrow().ok()?;
        let task = core.tasks.get(core.current_slot);
        Some((task.label(), task.location))
    }
}
