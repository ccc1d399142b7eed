//! Simulates the machine that a server runs on. A machine can be paused or crash, and its clock can
//! drift.
//!
//! A thread runs on the machine of the [server](crate::thread::Builder::server) that it belongs to.
//! A thread without a server uses the simulation's global clock and is never paused. Machines exist
//! only in a simulation. In a run on the real clock, these functions have no effect.
//!
//! ```
//! use labrt::thread::{Builder, sleep};
//! use labrt::time::Duration;
//! use labrt::{machine, world};
//!
//! let outcome = world::run(world::Config::sim(1), || {
//!     machine::set_drift("server 0", -10);
//!     let sleeper = Builder::new().server("server 0").spawn(|| sleep(Duration::from_secs(90)));
//!     sleeper.join().unwrap();
//!     world::elapsed().as_secs()
//! });
//! assert_eq!(outcome.returned().unwrap(), 100);
//! ```

use crate::context::{self, Runtime};
use crate::time::{Duration, MAX_DRIFT_PERCENT};
use crate::world;

/// Suspends all threads of `server` until [`resume`] is called, including threads that are spawned
/// later.
///
/// The threads keep their locks, and the server's clock keeps running. The pause does not count
/// towards the time that the threads have waited. This is not a scheduling point.
pub fn pause(server: &str) {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.pause_machine(server);
    }
}

/// Resumes the paused threads of `server`. This is not a scheduling point.
pub fn resume(server: &str) {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.resume_machine(server);
    }
}

/// Marks the current threads of `server` as crashed, together with any threads that they spawn
/// later.
///
/// The threads keep running, but warnings do not mention them. The list of the simulation's threads
/// omits them, unless a thread that has not crashed is waiting for one of their locks. A `Group`
/// still lists them. This is not a scheduling point.
pub fn crash(server: &str) {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.crash_machine(server);
    }
}

/// Marks the current thread as crashed, like [`crash`]. A test calls this function before it blocks
/// a thread of a crashed or stopped server forever.
pub fn crash_current_thread() {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.crash_current_thread();
    }
}

/// Makes the clock of `server` run `percent` percent faster than the global clock, or slower if
/// `percent` is negative. The clock does not jump. Sleeps and timeouts that are already in progress
/// follow the new rate.
///
/// # Panics
/// Panics if the absolute value of `percent` exceeds [`MAX_DRIFT_PERCENT`].
#[track_caller]
pub fn set_drift(server: &str, percent: i32) {
    assert!(
        percent.unsigned_abs() <= MAX_DRIFT_PERCENT,
        "the clock drift is {percent} %, but it must be between -{MAX_DRIFT_PERCENT} % and \
         {MAX_DRIFT_PERCENT} %"
    );
    if let Runtime::Sim(sim) = context::runtime() {
        sim.set_drift(server, percent);
    }
}

/// Like [`world::elapsed`], but uses the clock of the current thread's server, which may drift.
pub fn elapsed() -> Duration {
    match context::runtime() {
        Runtime::Sim(sim) => Duration::from_nanos(sim.local_now()),
        Runtime::Real => world::elapsed(),
    }
}

/// Runs `work` as if the current thread belonged to no server. `work` uses the global clock, and
/// keeps running while the server is paused. The simulated network delivers messages in this way.
///
/// If the server is paused when `work` finishes, this function blocks until the server is resumed.
pub fn outside<T>(work: impl FnOnce() -> T) -> T {
    let Runtime::Sim(sim) = context::runtime() else { return work() };
    let was_off_machine = sim.set_off_machine(true);
    let result = work();
    sim.set_off_machine(was_off_machine);
    result
}
