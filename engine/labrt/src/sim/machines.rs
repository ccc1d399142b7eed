//! Simulates paused servers and drifting clocks.
//!
//! *Local* time is the time on the clock of a thread's server. *Global* time is the time on the
//! simulation's own clock. Deadlines are in local time, and the timers that wake threads are in
//! global time.

use super::Sim;
use super::coroutine;
use super::state::{NEVER, SimCore};
use super::task::{Slot, Task};

/// The simulated machine of a server. It is created when the server is first paused or its clock
/// drift is set.
pub(super) struct Machine {
    server: Box<str>,
    clock: DriftingClock,
    /// The runnable threads that are held back while the machine is paused. `None` if the machine
    /// is not paused.
    parked_threads: Option<Vec<Slot>>,
    /// The global time at which the machine's latest pause started. `exclude_pauses_from_waits`
    /// moves this time forward, so that no part of a pause is excluded twice.
    paused_at: u64,
}

/// A server's clock. It showed `local` at the global time `global`, and has run at a constant rate
/// since then.
#[derive(Clone, Copy)]
struct DriftingClock {
    global: u64,
    local: u64,
    /// Number of nanoseconds that this clock advances for every 100 nanoseconds of global time.
    rate_percent: i128,
}

impl DriftingClock {
    const NO_DRIFT: Self = Self { global: 0, local: 0, rate_percent: 100 };

    fn to_local(self, global: u64) -> u64 {
        let scaled_elapsed = (i128::from(global) - i128::from(self.global)) * self.rate_percent;
        clamp_to_u64(i128::from(self.local) + scaled_elapsed.div_euclid(100))
    }

    /// Returns the earliest global time at which this clock shows `local` or later.
    fn to_global(self, local: u64) -> u64 {
        let scaled_elapsed = (i128::from(local) - i128::from(self.local)) * 100;
        clamp_to_u64(
            i128::from(self.global)
                + (scaled_elapsed + self.rate_percent - 1).div_euclid(self.rate_percent),
        )
    }
}

fn clamp_to_u64(nanos: i128) -> u64 {
    u64::try_from(nanos.max(0)).unwrap_or(NEVER)
}

/// Returns the index in `machines` of the machine that `task` runs on, if any.
#[inline]
fn machine_index(machines: &[Machine], task: &Task) -> Option<usize> {
    if machines.is_empty() || task.is_off_machine {
        return None;
    }
    std::hint::cold_path();
    let server = task.server.as_deref()?;
    machines.iter().position(|machine| *machine.server == *server)
}

impl SimCore {
    #[inline]
    fn local_clock(&self) -> Option<DriftingClock> {
        machine_index(&self.machines, self.tasks.get(self.current_slot))
            .map(|index| self.machines[index].clock)
    }

    /// Converts a global time to the time on the running thread's clock. `NEVER` is returned
    /// unchanged.
    #[inline]
    pub(super) fn to_local(&self, global: u64) -> u64 {
        self.local_clock()
            .filter(|_| global != NEVER)
            .map_or(global, |clock| clock.to_local(global))
    }

    /// Converts a time on the running thread's clock to global time. `NEVER` is returned unchanged.
    #[inline]
    pub(super) fn to_global(&self, local: u64) -> u64 {
        self.local_clock().filter(|_| local != NEVER).map_or(local, |clock| clock.to_global(local))
    }

    /// Holds back the runnable thread in `slot` if its server is paused. Returns `true` if the
    /// thread was held back.
    #[inline]
    pub(super) fn park_if_paused(&mut self, slot: Slot) -> bool {
        let machine = machine_index(&self.machines, self.tasks.get(slot));
        let parked = machine.and_then(|index| self.machines[index].parked_threads.as_mut());
        parked.map(|parked| parked.push(slot)).is_some()
    }

    /// Excludes the ongoing pauses of servers from the measured wait times of their threads.
    pub(super) fn exclude_pauses_from_waits(&mut self) {
        for machine in self.machines.iter_mut().filter(|machine| machine.parked_threads.is_some()) {
            let paused_at = std::mem::replace(&mut machine.paused_at, self.now);
            for task in self.tasks.iter_mut().filter(|task| task.belongs_to(&machine.server)) {
                task.exclude_from_wait(paused_at, self.now);
            }
        }
    }

    /// Returns the index of the machine of `server`. Adds the machine if it does not exist yet.
    fn find_or_add_machine(&mut self, server: &str) -> usize {
        let existing = self.machines.iter().position(|machine| *machine.server == *server);
        existing.unwrap_or_else(|| {
            let server = server.into();
            self.machines.push(Machine {
                server,
                clock: DriftingClock::NO_DRIFT,
                parked_threads: None,
                paused_at: 0,
            });
            self.machines.len() - 1
        })
    }
}

impl Sim {
    /// Returns the current time on the running thread's clock, in simulated nanoseconds. This is
    /// not a scheduling point.
    #[inline]
    pub(crate) fn local_now(&self) -> u64 {
        let core = self.core.borrow();
        core.to_local(core.now)
    }

    pub(crate) fn pause_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        let machine = core.find_or_add_machine(server);
        if core.machines[machine].parked_threads.is_none() {
            core.machines[machine].parked_threads = Some(Vec::new());
            core.machines[machine].paused_at = core.now;
        }
    }

    pub(crate) fn resume_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        let machine = core.find_or_add_machine(server);
        core.exclude_pauses_from_waits();
        for slot in core.machines[machine].parked_threads.take().unwrap_or_default() {
            core.policy.mark_ready(slot);
        }
    }

    pub(crate) fn crash_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        // Report long waits before marking the threads as crashed, because the crash did not cause
        // those waits.
        core.note_long_lock_waits(Some(server));
        for task in core.tasks.iter_mut().filter(|task| task.belongs_to(server)) {
            task.is_crashed = true;
        }
    }

    pub(crate) fn crash_current_thread(&self) {
        let core = &mut *self.core.borrow_mut();
        core.tasks.get_mut(core.current_slot).is_crashed = true;
    }

    pub(crate) fn set_drift(&self, server: &str, percent: i32) {
        let core = &mut *self.core.borrow_mut();
        let machine = core.find_or_add_machine(server);
        let local = core.machines[machine].clock.to_local(core.now);
        let clock = DriftingClock { global: core.now, local, rate_percent: (100 + percent).into() };
        core.machines[machine].clock = clock;
        let SimCore { tasks, machines, timers, .. } = core;
        timers.reschedule(|waiter| {
            let task = tasks.get(waiter.slot);
            let is_affected =
                tasks.is_waiting(waiter) && machine_index(machines, task) == Some(machine);
            (is_affected && task.deadline != NEVER).then(|| clock.to_global(task.deadline))
        });
    }

    /// Sets whether the running thread is exempt from the pauses and the clock drift of its server.
    /// Returns the previous setting.
    pub(crate) fn set_off_machine(&self, is_off_machine: bool) -> bool {
        let previous = {
            let core = &mut *self.core.borrow_mut();
            std::mem::replace(
                &mut core.tasks.get_mut(core.current_slot).is_off_machine,
                is_off_machine,
            )
        };
        self.wait_while_paused();
        previous
    }

    /// Suspends the running thread while its server is paused. Called after the thread has moved to
    /// a server's machine.
    pub(super) fn wait_while_paused(&self) {
        let mut core = self.core.borrow_mut();
        let slot = core.current_slot;
        if !std::thread::panicking() && core.park_if_paused(slot) {
            drop(core);
            coroutine::suspend();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn timer_fires_exactly_when_a_drifting_clock_reaches_the_deadline(
            global in 0_u64..1 << 40,
            local in 0_u64..1 << 40,
            rate in 90_i128..=110,
            wait in 1_u64..1 << 40,
        ) {
            let clock = DriftingClock { global, local, rate_percent: rate };
            let deadline = local + wait;
            let fire_time = clock.to_global(deadline);
            prop_assert!(clock.to_local(fire_time) >= deadline);
            prop_assert!(clock.to_local(fire_time - 1) < deadline);
        }
    }
}
