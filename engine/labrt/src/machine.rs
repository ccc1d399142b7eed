//! The machine of a server: it can be paused or crash, and its clock can drift.
//!
//! A thread runs on the machine of the [server](crate::thread::Builder::server) that it belongs
//! to. A thread of no server has the world's clock and is never paused. Only a simulated world has
//! machines: in the real one nothing here has an effect.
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

use crate::context::{self, Current};
use crate::time::{Duration, MAX_DRIFT_PERCENT};
use crate::world;

/// Stops all threads of `server`, also those that start later, until [`resume`]. They keep their
/// locks, and their clock goes on. The pause is not counted in how long they have waited. It is no
/// point of choice.
pub fn pause(server: &str) {
    if let Current::Sim(sim) = context::current() {
        sim.pause_machine(server);
    }
}

/// Lets the threads of `server` go on. It is no point of choice.
pub fn resume(server: &str) {
    if let Current::Sim(sim) = context::current() {
        sim.resume_machine(server);
    }
}

/// Marks the threads that `server` has now, and those that they start, as those of a crashed
/// server. They go on, but no warning names them, and no list of threads has them unless a living
/// thread waits for one of their locks. It is no point of choice.
pub fn crash(server: &str) {
    if let Current::Sim(sim) = context::current() {
        sim.crash_machine(server);
    }
}

/// From now on the clock of `server` runs `percent` faster than the world's, or slower if that is
/// negative. The clock does not jump, and sleeps and time-outs that have begun follow it.
///
/// # Panics
/// When `percent` is further from zero than [`MAX_DRIFT_PERCENT`].
#[track_caller]
pub fn set_drift(server: &str, percent: i32) {
    assert!(
        percent.unsigned_abs() <= MAX_DRIFT_PERCENT,
        "a clock drifts by at most {MAX_DRIFT_PERCENT} %, not by {percent} %"
    );
    if let Current::Sim(sim) = context::current() {
        sim.set_drift(server, percent);
    }
}

/// Like [`world::elapsed`], on the clock of the current thread's machine.
pub fn elapsed() -> Duration {
    match context::current() {
        Current::Sim(sim) => Duration::from_nanos(sim.local_now()),
        Current::Real => world::elapsed(),
    }
}

/// Runs `work` off the current thread's machine: on the world's clock, and also during a pause. A
/// network carries messages this way. If the machine is paused by then, the return waits.
pub fn outside<T>(work: impl FnOnce() -> T) -> T {
    let Current::Sim(sim) = context::current() else { return work() };
    let before = sim.set_outside(true);
    let result = work();
    sim.set_outside(before);
    result
}
