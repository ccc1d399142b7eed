//! Coordinates simulations that run in separate processes and share a clock. A guest simulation
//! requests time slices from its host, and the host is frozen while a guest runs.

use std::cell::Cell;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};

use super::state::InputState;
use super::task::{WaitFor, Waiter, WakeReason};
use super::{STEP_NS, Sim};
use crate::guest::{Pause, Turn};
use crate::world::Busy;

/// Sets a flag, and clears the flag when the guard is dropped.
struct FlagGuard<'a>(&'a AtomicBool);

impl<'a> FlagGuard<'a> {
    fn new(flag: &'a AtomicBool) -> Self {
        flag.store(true, Ordering::Relaxed);
        Self(flag)
    }
}

impl Drop for FlagGuard<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

/// While this guard exists, the system calls of a lab thread go to the operating system instead of
/// the simulation. Dropping the guard sets `Sim::is_in_task` to `true` again.
struct OsCallsGuard<'a>(&'a Cell<bool>);

impl Drop for OsCallsGuard<'_> {
    fn drop(&mut self) {
        self.0.set(true);
    }
}

impl Sim {
    /// Tells the host that this guest has paused, and which of its threads are busy-waiting. Then
    /// blocks until the host grants the next time slice.
    pub(super) fn request_turn(&self, pause: Pause, busy_threads: Vec<Busy>) -> Turn {
        let _suspended = FlagGuard::new(&self.progress.is_suspended);
        let mut host = self.host.borrow_mut();
        let host = host.as_mut().expect("only a guest pauses");
        if !busy_threads.is_empty() {
            let notes = self.core.borrow().notes.clone();
            for note in notes {
                host.note(note);
            }
        }
        for thread in busy_threads {
            host.busy(thread);
        }
        host.pause(pause)
    }

    /// Limits how much idle time this guest may skip, because other processes may respond to its
    /// latest output.
    pub(crate) fn expect_response(&self) {
        self.core.borrow_mut().limit_idle_skip();
    }

    /// Ends the guest's time slice at the running thread's next scheduling point.
    pub(crate) fn end_turn(&self) {
        let mut core = self.core.borrow_mut();
        core.turn_end = core.turn_end.min(core.now + 1);
    }

    /// Blocks the running thread until the host reports external input. Returns immediately if
    /// input is already pending.
    pub(crate) fn wait_for_input(&self, location: &'static Location<'static>) {
        let waiter = self.next_waiter();
        {
            let mut core = self.core.borrow_mut();
            if matches!(core.input, InputState::Pending) {
                core.input = InputState::None;
                return;
            }
            core.input = InputState::Waiting(waiter);
        }
        self.block(WaitFor::External, 0, None, location);
    }

    /// Runs `work` while no other thread runs and no simulated time passes. System calls in `work`
    /// go to the operating system.
    pub(crate) fn run_frozen<T>(&self, work: impl FnOnce() -> T) -> T {
        let _suspended = FlagGuard::new(&self.progress.is_suspended);
        self.is_in_task.set(false);
        let _os_calls = OsCallsGuard(&self.is_in_task);
        work()
    }

    /// Advances the simulation's clock by the `ns` nanoseconds that a guest has used, as measured
    /// on the running thread's clock. The guest's threads ran for `worked_ns` of these nanoseconds.
    /// `worked_ns` is converted to steps and added to the step count.
    pub(crate) fn advance_clock(&self, ns: u64, worked_ns: u64) {
        let mut core = self.core.borrow_mut();
        core.now = core.now.max(core.to_global(core.to_local(core.now).saturating_add(ns)));
        core.steps += worked_ns / STEP_NS;
        self.progress.store(core.steps, core.now);
    }

    /// Returns the next time at which another thread can run, in simulated nanoseconds on the
    /// running thread's clock.
    pub(crate) fn next_event_time(&self) -> u64 {
        let mut core = self.core.borrow_mut();
        let next = core.next_event_time();
        core.to_local(next)
    }

    /// Blocks the running thread until no other thread is runnable at the current time.
    pub(crate) fn wait_until_idle(&self, location: &'static Location<'static>) {
        let waiter = self.next_waiter();
        self.core.borrow_mut().idle_waiters.push_back(waiter);
        self.block(WaitFor::External, 0, None, location);
    }

    /// Blocks the running thread until it is woken, or until its clock reaches `deadline` (in
    /// nanoseconds). First calls `register` with the thread's waiter. No other thread runs between
    /// that call and the start of the wait.
    pub(crate) fn wait_until(
        &self,
        deadline: Option<u64>,
        register: impl FnOnce(Waiter),
        location: &'static Location<'static>,
    ) -> WakeReason {
        register(self.next_waiter());
        self.block(WaitFor::External, 0, deadline, location)
    }
}
