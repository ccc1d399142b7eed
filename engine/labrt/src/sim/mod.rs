//! The simulated world: lab threads as coroutines on one OS thread, under a virtual clock.
//!
//! *World*: one run of one program, from its main thread's first step to its end. *Lab thread*: a
//! coroutine that runs the program's code. *Step*: what a thread does between two points of choice;
//! each costs a fixed virtual time. *Point of choice*: a call into labrt at which another thread
//! may be chosen to run.
//!
//! | module | what |
//! | --- | --- |
//! | [`state`] | all that changes: threads, clock, timers, and who runs next |
//! | [`scheduler`] | the main loop, and how threads step, block and wake |
//! | [`policy`] | who runs next |
//! | [`task`] | the table of lab threads |
//! | [`coroutine`] | the stacks they run on |
//! | [`timers`] | who is to be woken when |
//! | [`locks`] | who holds and who waits for which lock |
//! | [`sync`] | taking locks and letting go of them, condition variables |
//! | [`deadlock`] | cycles of waits, found when they close |
//! | [`findings`] | problems that are found, as verdicts and notes |
//! | [`futex`] | waits of the standard library's own locks |
//! | [`busy`] | threads that look again and again instead of waiting |
//! | [`clues`] | mistakes that may explain a failure, such as a sleep under a lock |
//! | [`probe`] | branches and watched steps, for `grader replay --why` |
//! | [`machines`] | servers that are paused, and clocks that drift |
//! | [`outside`] | a world beside others: its host, and standing still |

mod busy;
mod clues;
pub(crate) mod coroutine;
mod deadlock;
mod findings;
pub(crate) mod futex;
pub(crate) mod locks;
mod machines;
mod outside;
pub(crate) mod policy;
mod probe;
mod scheduler;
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

use rand::rngs::ChaCha8Rng;
use rand::{Rng, RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::group::Group;
use crate::guest::Host;
use crate::os::{self, Frames};
use crate::time::nanos;
use crate::trace::{self, Kind, Recorder};
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{self, Call};
use crate::world::{Config, Ending};

use coroutine::RESERVE_BYTES;
pub(crate) use state::Core;
pub(crate) use sync::ObjectKind;
use task::{Job, TaskRef, ThreadIdentity, Waiter};

/// Virtual nanoseconds that a step costs.
pub(crate) const STEP_NS: u64 = 1_000;
/// The most lab threads that may live at once: each takes two of the 65 530 memory mappings that a
/// Linux process has by default, and some are left for everything else.
const MAX_THREADS: usize = 30_000;

/// Threads wait and objects are numbered per world, so an object must know its own.
static NEXT_WORLD: AtomicU64 = AtomicU64::new(1);

/// How far a world has come, for its supervisor on another OS thread or in another process.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    steps: AtomicU64,
    now_ns: AtomicU64,
    /// The world stands still, and its OS thread waits for somebody else.
    stands_still: AtomicBool,
}

impl Progress {
    #[inline]
    fn store(&self, steps: u64, now_ns: u64) {
        self.steps.store(steps, Ordering::Relaxed);
        self.now_ns.store(now_ns, Ordering::Relaxed);
    }

    /// Steps so far.
    pub(crate) fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }

    /// Whether the world waits for somebody else, who gives it time or takes it.
    pub(crate) fn stands_still(&self) -> bool {
        self.stands_still.load(Ordering::Relaxed)
    }

    /// The world takes no further step, and that is all right.
    pub(crate) fn stand_still(&self) {
        self.stands_still.store(true, Ordering::Relaxed);
    }

    /// Virtual nanoseconds so far.
    pub(crate) fn now_ns(&self) -> u64 {
        self.now_ns.load(Ordering::Relaxed)
    }
}

/// A simulated world.
pub(crate) struct Sim {
    /// The world's number within the process; at least 1.
    id: u64,
    core: RefCell<Core>,
    in_task: Cell<bool>,
    /// Where the runtime's part of the running thread's stack begins.
    reserve: Cell<usize>,
    progress: &'static Progress,
    /// Gives a guest its time; none in any other world.
    host: RefCell<Option<Box<dyn Host>>>,
}

impl Sim {
    pub(crate) fn new(
        config: &Config,
        host: Option<Box<dyn Host>>,
        trace: Option<File>,
        progress: &'static Progress,
    ) -> Self {
        // Independent streams, each from the world's seed, so that drawing from one does not shift
        // another.
        let mut seeds = ChaCha8Rng::seed_from_u64(config.seed);
        let policy = policy::make(config.policy, seeds.next_u64());
        let choices = Xoshiro256PlusPlus::seed_from_u64(seeds.next_u64());
        let user = ChaCha8Rng::from_rng(&mut seeds);
        let system = ChaCha8Rng::from_rng(&mut seeds);
        let limit = config.time_limit.map_or(u64::MAX, nanos);
        let recorder = Recorder::new(trace);
        let mut core = Core::new(policy, choices, user, system, limit, recorder, progress);
        if host.is_some() {
            core.horizon = 0;
        }
        Self {
            id: NEXT_WORLD.fetch_add(1, Ordering::Relaxed),
            core: RefCell::new(core),
            in_task: Cell::new(false),
            reserve: Cell::new(0),
            progress,
            host: RefCell::new(host),
        }
    }

    /// The world's number within the process; at least 1.
    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    /// Whether one of its lab threads is running, rather than the scheduler between two steps.
    #[inline]
    pub(crate) fn in_task(&self) -> bool {
        self.in_task.get()
    }

    /// Whether the runtime is using the world's state, so that nobody else may change it.
    #[inline]
    pub(crate) fn is_at_work(&self) -> bool {
        self.core.try_borrow_mut().is_err()
    }

    /// Virtual nanoseconds since the world began. No point of choice.
    pub(crate) fn now(&self) -> u64 {
        self.core.borrow().now
    }

    /// The running thread's name for people.
    pub(crate) fn label(&self) -> String {
        let core = self.core.borrow();
        core.tasks.get(core.slot).label()
    }

    /// The running thread's number.
    pub(crate) fn ordinal(&self) -> u32 {
        let core = self.core.borrow();
        core.tasks.get(core.slot).ordinal
    }

    /// Whom the running thread works for, if somebody was named.
    pub(crate) fn works_for(&self) -> Option<u32> {
        let core = self.core.borrow();
        core.tasks.get(core.slot).works_for
    }

    /// Writes the running thread's name for people, without allocating.
    pub(crate) fn write_label(&self, to: &mut dyn fmt::Write) -> fmt::Result {
        let core = self.core.borrow();
        write!(to, "{}", core.tasks.get(core.slot).name())
    }

    /// Changes the server that the running thread belongs to; returns the one before.
    pub(crate) fn set_server(&self, server: Option<Arc<str>>) -> Option<Arc<str>> {
        let before = {
            let core = &mut *self.core.borrow_mut();
            let task = core.tasks.get_mut(core.slot);
            task.is_crashed = false;
            let before = std::mem::replace(&mut task.server, server);
            core.show_to_debugger();
            before
        };
        self.wait_while_paused();
        before
    }

    /// Changes the call that the running thread is in; returns the one before.
    pub(crate) fn set_call(&self, call: Option<Call>) -> Option<Call> {
        let mut core = self.core.borrow_mut();
        if let Some(at) = call.and_then(|call| call.at) {
            core.watch_arrival(at);
        }
        let slot = core.slot;
        std::mem::replace(&mut core.tasks.get_mut(slot).call, call)
    }

    /// Starts a thread. The thread's server and group are those of the running thread unless
    /// `identity` names them; `at` is the place where it was started.
    pub(crate) fn spawn(
        &'static self,
        mut identity: ThreadIdentity,
        at: &'static Location<'static>,
        job: Job,
    ) -> TaskRef {
        let is_crashed = {
            let core = self.core.borrow();
            let starter = core.tasks.get(core.slot);
            identity.server = identity.server.or_else(|| starter.server.clone());
            identity.group = identity.group.or_else(|| starter.group.clone());
            starter.is_crashed && identity.server == starter.server
        };
        match self.add_thread(identity, at, job) {
            Ok(task) => {
                self.core.borrow_mut().tasks.get_mut(task.slot).is_crashed = is_crashed;
                self.point(trace::SPAWN, task.ordinal, 0, at);
                task
            }
            Err(verdict) => self.end(Ending::Verdict(verdict.at(at))),
        }
    }

    /// The threads and what each is doing, in order of creation; only those of `group`, if given.
    pub(crate) fn threads(&self, group: Option<&Group>) -> Vec<waits::Thread> {
        self.core.borrow().threads(group)
    }

    /// One line for each thread of `group`, in order of creation.
    pub(crate) fn describe(&self, group: &Group) -> Vec<String> {
        let core = self.core.borrow();
        core.members(Some(group)).map(|task| core.describe(task)).collect()
    }

    /// Steps of all threads so far.
    pub(crate) fn steps(&self) -> u64 {
        self.core.borrow().steps
    }

    /// A number for a new object, in order of creation.
    pub(crate) fn new_object(&self) -> u32 {
        let mut core = self.core.borrow_mut();
        core.objects += 1;
        core.objects
    }

    /// Adds a note to what the run leaves behind.
    pub(crate) fn note(&self, note: String) {
        self.core.borrow_mut().note(note);
    }

    /// Adds an event to the trace.
    pub(crate) fn emit(&self, kind: Kind, object: u32, data: u64, text: fmt::Arguments<'_>) {
        self.core.borrow_mut().record(kind, object, data, text);
    }

    /// Adds a line to the full trace, and nothing to the hash.
    pub(crate) fn remark(&self, kind: Kind, object: u32, data: u64, text: fmt::Arguments<'_>) {
        self.core.borrow_mut().remark(kind, object, data, text);
    }

    /// Adds a line to the full trace, with another time and another thread than the running one's.
    pub(crate) fn relay(
        &self,
        at: u64,
        thread: &str,
        kind: Kind,
        object: u32,
        text: fmt::Arguments<'_>,
    ) {
        self.core.borrow_mut().relay(at, thread, kind, object, text);
    }

    /// Whether the full trace is written.
    pub(crate) fn writes_full_trace(&self) -> bool {
        self.core.borrow().writes_full_trace()
    }

    /// Chooses one of `count` things that are equally possible; 0 when there are none.
    pub(crate) fn choose(&self, count: usize) -> usize {
        if count < 2 {
            return 0;
        }
        self.core.borrow_mut().choices.random_range(0..count)
    }

    /// Draws from the generator that programs see.
    pub(crate) fn random(&self) -> u64 {
        let mut core = self.core.borrow_mut();
        let drawn = core.user_random.next_u64();
        core.record(trace::RANDOM, 0, drawn, format_args!(""));
        drawn
    }

    /// Answers a request for the system's randomness. `None` while the scheduler itself is at work.
    pub(crate) fn system_random(&self, buffer: &mut [u8]) -> Option<()> {
        self.core.try_borrow_mut().ok()?.system_random.fill_bytes(buffer);
        Some(())
    }

    /// Ends the world from one of its threads.
    pub(crate) fn end(&self, ending: Ending) -> ! {
        self.core.borrow_mut().ending.get_or_insert(ending);
        loop {
            coroutine::suspend();
        }
    }

    /// Ends the world with a verdict on the running thread, which called from `frames`.
    #[cold]
    pub(crate) fn verdict(&self, kind: VerdictKind, text: &str, frames: &Frames) -> ! {
        let verdict = RuntimeFailure::new(kind, format!("{} {text}", self.label()));
        self.end(Ending::Verdict(verdict.on_stack(frames)))
    }

    /// A waiter for the wait that the running thread is about to begin.
    pub(crate) fn waiter(&self) -> Waiter {
        let core = self.core.borrow();
        Waiter { slot: core.slot, wait: core.tasks.get(core.slot).wait }
    }

    /// Ends the world if the running thread has used up its stack, but for the runtime's part.
    #[inline]
    pub(crate) fn check_stack(&self) {
        let here = (&raw const self).addr();
        if here.wrapping_sub(self.reserve.get()) < RESERVE_BYTES {
            self.stack_overflow(&Frames::capture());
        }
    }

    /// Ends the world: the running thread, which called from `frames`, has used up its stack.
    #[cold]
    pub(crate) fn stack_overflow(&self, frames: &Frames) -> ! {
        self.verdict(VerdictKind::StackOverflow, &os::overflow::used_up(), frames)
    }

    /// The running thread's name and the place where it last called into labrt, for a handler that
    /// interrupted it; `None` when the scheduler was at work.
    pub(crate) fn try_describe(&self) -> Option<(String, &'static Location<'static>)> {
        let core = self.core.try_borrow().ok()?;
        let task = core.tasks.get(core.slot);
        Some((task.label(), task.at))
    }
}
