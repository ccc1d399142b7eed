//! A world beside others: its host, if it is a guest, and standing still while others run.

use std::cell::Cell;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};

use super::state::Incoming;
use super::task::{WaitFor, Waiter, Woken};
use super::{STEP_NS, Sim};
use crate::guest::{Pause, Turn};
use crate::world::Busy;

/// Sets a flag, and back again when it goes.
struct FlagGuard<'a>(&'a AtomicBool);

impl<'a> FlagGuard<'a> {
    fn begins(flag: &'a AtomicBool) -> Self {
        flag.store(true, Ordering::Relaxed);
        Self(flag)
    }
}

impl Drop for FlagGuard<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

/// Makes calls of the running lab thread those of an OS thread, until it goes.
struct AsOsThread<'a>(&'a Cell<bool>);

impl Drop for AsOsThread<'_> {
    fn drop(&mut self) {
        self.0.set(true);
    }
}

impl Sim {
    /// Waits until the host of this guest gives it time.
    pub(super) fn ask_host(&self, pause: Pause, busy: Vec<Busy>) -> Turn {
        let _waits = FlagGuard::begins(&self.progress.stands_still);
        let mut host = self.host.borrow_mut();
        let host = host.as_mut().expect("only a guest pauses");
        for busy in busy {
            host.busy(busy);
        }
        host.pause(pause)
    }

    /// Notes that others may answer what the guest has just done.
    pub(crate) fn speak(&self) {
        self.core.borrow_mut().linger();
    }

    /// Ends the guest's turn at the running thread's next point of choice.
    pub(crate) fn end_turn(&self) {
        let mut core = self.core.borrow_mut();
        core.horizon = core.horizon.min(core.now + 1);
    }

    /// Parks the running thread until something has come from outside.
    pub(crate) fn hear(&self, at: &'static Location<'static>) {
        let waiter = self.waiter();
        {
            let mut core = self.core.borrow_mut();
            if matches!(core.news, Incoming::Unheard) {
                core.news = Incoming::None;
                return;
            }
            core.news = Incoming::Awaited(waiter);
        }
        self.block(WaitFor::Outside, 0, None, at);
    }

    /// Does `work` while nothing of the world moves. Its system calls are answered by the system.
    pub(crate) fn stand_still<T>(&self, work: impl FnOnce() -> T) -> T {
        let _waits = FlagGuard::begins(&self.progress.stands_still);
        self.in_task.set(false);
        let _back = AsOsThread(&self.in_task);
        work()
    }

    /// Lets the time pass that somebody else took, who has worked for a part of it.
    pub(crate) fn pass(&self, ns: u64, worked: u64) {
        let mut core = self.core.borrow_mut();
        core.now = core.now.max(core.to_world(core.to_local(core.now).saturating_add(ns)));
        core.steps += worked / STEP_NS;
        self.progress.store(core.steps, core.now);
    }

    /// When another thread wants to run, in virtual nanoseconds.
    pub(crate) fn next_event(&self) -> u64 {
        let mut core = self.core.borrow_mut();
        let next = core.next_event();
        core.to_local(next)
    }

    /// Parks the running thread until no other can run before time passes.
    pub(crate) fn go_last(&self, at: &'static Location<'static>) {
        let waiter = self.waiter();
        self.core.borrow_mut().last.push_back(waiter);
        self.block(WaitFor::Outside, 0, None, at);
    }

    /// Parks the running thread until it is woken or the virtual nanosecond `until` has come;
    /// `before` is called with its waiter when nobody can come between.
    pub(crate) fn wait_until(
        &self,
        until: Option<u64>,
        before: impl FnOnce(Waiter),
        at: &'static Location<'static>,
    ) -> Woken {
        before(self.waiter());
        self.block(WaitFor::Outside, 0, until, at)
    }
}
