//! Spawns and controls lab threads, which are the threads that this runtime manages.
//!
//! In a simulation, a lab thread is a coroutine with a 256 KiB stack, and up to 30 000 can be alive
//! at once. All lab threads share one OS thread, so they also share all thread-local variables. On
//! the real clock, OS threads are reused, so a thread-local variable may still contain a value from
//! an earlier lab thread.

use std::fmt;
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::Arc;

use crate::context::{self, Runtime};
use crate::group::Group;
use crate::real::pool;
use crate::sim::task::{TaskRef, ThreadIdentity, WaitFor};
use crate::sync::Slot;
use crate::time::{Duration, to_nanos};
use crate::trace;

/// The result of joining a thread. This is an alias of [`std::thread::Result`].
pub type Result<T> = std::thread::Result<T>;

/// A handle to a spawned thread. Dropping the handle detaches the thread.
///
/// ```
/// let ask = |peer: u32| labrt::thread::spawn(move || peer != 3);
/// // Ask all peers first, and then wait for their answers.
/// let asked: Vec<_> = (0..5).map(ask).collect();
/// let votes = asked.into_iter().map(|answer| answer.join().unwrap());
/// assert_eq!(votes.filter(|granted| *granted).count(), 4);
/// ```
#[derive(Debug)]
pub struct JoinHandle<T> {
    result: Slot<Result<T>>,
    task: Option<TaskRef>,
}

impl<T> JoinHandle<T> {
    /// Waits for the thread to finish, and returns its value.
    ///
    /// # Errors
    /// Returns the panic payload if the thread was spawned outside a run and panicked. Inside a
    /// run, this method never returns an error, because a panic ends the whole run. The return type
    /// matches the standard library.
    #[track_caller]
    pub fn join(self) -> Result<T> {
        let location = Location::caller();
        if let Runtime::Sim(sim) = context::runtime() {
            sim.scheduling_point(
                trace::JOIN,
                self.task.map_or(0, |task| task.ordinal),
                0,
                location,
            );
        }
        self.result.wait_for(self.task.map_or(WaitFor::Reply(None), WaitFor::Join), location)
    }

    /// Returns whether the thread has finished. In a simulation, this is a scheduling point.
    #[track_caller]
    pub fn is_finished(&self) -> bool {
        if let Runtime::Sim(sim) = context::runtime() {
            sim.scheduling_point(
                trace::JOIN,
                self.task.map_or(0, |task| task.ordinal),
                1,
                Location::caller(),
            );
        }
        self.result.is_set()
    }
}

/// Identifies a thread that cannot be joined. See [`Slot::wait_for_thread`].
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Detached(pub(crate) Option<TaskRef>);

/// Spawns a thread. The new thread belongs to the same server as the calling thread.
///
/// ```
/// use labrt::time::Duration;
/// use labrt::world::{Config, run};
/// use labrt::{channel, thread};
///
/// // A leader's ticker runs for a minute.
/// let outcome = run(Config::sim(1), || {
///     let (ticker, heartbeats) = channel::unbounded();
///     thread::spawn(move || {
///         while ticker.send("heartbeat").is_ok() {
///             thread::sleep(Duration::from_millis(100));
///         }
///     });
///     heartbeats.iter().take(601).count()
/// });
/// assert!(outcome.stats.time >= Duration::from_mins(1));
/// ```
#[track_caller]
pub fn spawn<T: Send + 'static>(body: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    Builder::new().spawn(body)
}

/// Configures the name and the server of a thread before the thread is spawned.
///
/// ```
/// use labrt::thread::{self, Builder};
///
/// let ticker = Builder::new().server("server 2").name("ticker").spawn(thread::label);
/// assert_eq!(ticker.join().unwrap(), "server 2/ticker");
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Builder(ThreadIdentity);

impl Builder {
    /// Creates a builder for an unnamed thread.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the name of the thread, such as `ticker`.
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.0.name = Some(name.into());
        self
    }

    /// Sets the server that the thread belongs to, such as `server 2`. Threads that it spawns
    /// inherit the server. The default is the server of the spawning thread.
    pub fn server(mut self, server: impl Into<Arc<str>>) -> Self {
        self.0.server = Some(server.into());
        self
    }

    /// Sets the group that the thread belongs to. Threads that it spawns inherit the group. The
    /// default is the group of the spawning thread.
    #[doc(hidden)]
    pub fn group(mut self, group: &Group) -> Self {
        self.0.group = Some(group.clone());
        self
    }

    /// Sets the ID of the caller on whose behalf the thread works. labrt does not interpret the ID,
    /// and [`works_for`] returns it. Threads that the new thread spawns do not inherit the ID.
    #[doc(hidden)]
    pub fn works_for(mut self, caller_id: u32) -> Self {
        self.0.caller_id = Some(caller_id);
        self
    }

    /// Spawns the thread. In a simulation, this is a scheduling point.
    ///
    /// A simulation fails with [`TooManyThreads`](crate::world::VerdictKind::TooManyThreads) if
    /// more than 30 000 threads would be alive. On the real clock, at most 8 000 threads run at
    /// once, and further threads wait in a queue.
    #[track_caller]
    pub fn spawn<T: Send + 'static>(
        self,
        body: impl FnOnce() -> T + Send + 'static,
    ) -> JoinHandle<T> {
        let result = Slot::new();
        let result_slot = result.clone();
        let is_in_world = context::is_lab_thread();
        let job = Box::new(move || {
            result_slot.set(run_body(is_in_world, body));
        });
        JoinHandle { result, task: self.spawn_job(job, Location::caller()) }
    }

    /// Like [`spawn`](Self::spawn), but faster, because the thread cannot be joined.
    #[doc(hidden)]
    #[track_caller]
    pub fn spawn_detached(self, body: impl FnOnce() + Send + 'static) -> Detached {
        let is_in_world = context::is_lab_thread();
        let job = Box::new(move || drop(run_body(is_in_world, body)));
        Detached(self.spawn_job(job, Location::caller()))
    }

    /// Starts a thread that runs `job`. Returns `None` on the real clock.
    fn spawn_job(
        self,
        job: Box<dyn FnOnce() + Send>,
        location: &'static Location<'static>,
    ) -> Option<TaskRef> {
        match context::runtime() {
            Runtime::Sim(sim) => Some(sim.spawn(self.0, location, job)),
            Runtime::Real => {
                pool::spawn(context::current_real_world(), self.0, job);
                None
            }
        }
    }
}

/// Runs the `body` of a thread. A panic is caught and becomes the thread's result only outside a
/// run. Inside a run, a panic must end the whole run.
#[inline]
fn run_body<T>(is_in_world: bool, body: impl FnOnce() -> T) -> Result<T> {
    if is_in_world { Ok(body()) } else { panic::catch_unwind(AssertUnwindSafe(body)) }
}

/// Returns the display name of the current thread, such as `server 2/ticker`. This is not a
/// scheduling point.
pub fn label() -> String {
    match context::sim_in_task() {
        Some(sim) => sim.label(),
        None => pool::current_label(),
    }
}

/// Returns the number of the current thread. Threads are numbered in order of creation, so no two
/// live threads of a run have the same number. This is not a scheduling point.
pub fn ordinal() -> u32 {
    match context::sim_in_task() {
        Some(sim) => sim.ordinal(),
        None => pool::current_ordinal(),
    }
}

/// Returns the ID of the caller on whose behalf the current thread works, if one was set on its
/// [`Builder`]. This is not a scheduling point.
///
/// ```
/// use labrt::thread::{Builder, works_for};
///
/// assert_eq!(Builder::new().works_for(7).spawn(works_for).join().unwrap(), Some(7));
/// assert_eq!(works_for(), None);
/// ```
#[doc(hidden)]
pub fn works_for() -> Option<u32> {
    match context::sim_in_task() {
        Some(sim) => sim.caller_id(),
        None => pool::current_caller_id(),
    }
}

/// Writes the current thread's [`label`] to `writer`. This function does not allocate and is not a
/// scheduling point, because logging must not change the run.
///
/// # Errors
/// Returns any error from `writer`.
#[doc(hidden)]
pub fn write_label(writer: &mut dyn fmt::Write) -> fmt::Result {
    match context::sim_in_task() {
        Some(sim) => sim.write_label(writer),
        None => pool::write_current_label(writer),
    }
}

/// Sleeps for `duration`. In a simulation, the duration is simulated time, and a duration of zero
/// is the same as [`yield_now`].
///
/// ```
/// use labrt::time::{Duration, Instant};
/// use labrt::world::{Config, run};
///
/// // Sleeping for a simulated hour takes almost no wall-clock time.
/// let hour = Duration::from_secs(3600);
/// let slept = run(Config::sim(1), move || {
///     let start = Instant::now();
///     labrt::thread::sleep(hour);
///     start.elapsed()
/// });
/// assert!(slept.returned().unwrap() >= hour);
/// ```
#[track_caller]
pub fn sleep(duration: Duration) {
    let location = Location::caller();
    match context::runtime() {
        Runtime::Sim(sim) if duration.is_zero() => sim.yield_now(location),
        Runtime::Sim(sim) => sim.sleep(to_nanos(duration), location),
        Runtime::Real => std::thread::sleep(duration),
    }
}

/// Gives other threads a chance to run. In a simulation, this is a scheduling point.
#[track_caller]
pub fn yield_now() {
    match context::runtime() {
        Runtime::Sim(sim) => sim.yield_now(Location::caller()),
        Runtime::Real => std::thread::yield_now(),
    }
}

/// Runs `body` with the current thread assigned to `server`. Threads that `body` spawns belong to
/// that server.
///
/// ```
/// use labrt::thread::{Builder, label, with_server};
///
/// let applier = with_server("server 1", || Builder::new().name("applier").spawn(label));
/// assert_eq!(applier.join().unwrap(), "server 1/applier");
/// ```
pub fn with_server<T>(server: impl Into<Arc<str>>, body: impl FnOnce() -> T) -> T {
    let previous = set_server(Some(server.into()), true);
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    set_server(previous, false);
    result.unwrap_or_else(|panic| panic::resume_unwind(panic))
}

fn set_server(server: Option<Arc<str>>, is_entering: bool) -> Option<Arc<str>> {
    match context::runtime() {
        Runtime::Sim(sim) => sim.set_server(server, is_entering),
        Runtime::Real => pool::set_current_server(server),
    }
}
