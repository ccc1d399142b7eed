//! The machines that are paused, or whose clocks have drifted.
//!
//! *Local* time is what the clock of a thread's machine shows. Deadlines are local, and the timers
//! that wake threads are in the world's time.

use super::Sim;
use super::coroutine;
use super::state::{Core, NEVER};
use super::task::{Slot, Task};

/// A server's machine, from its first fault on.
pub(super) struct Machine {
    server: Box<str>,
    clock: Clock,
    /// While it is paused: its threads that are ready to run.
    parked: Option<Vec<Slot>>,
    /// The world's time at which its last pause began.
    paused_at: u64,
}

/// A clock that showed `local` at the world's time `world`, and has run at one rate since.
#[derive(Clone, Copy)]
struct Clock {
    world: u64,
    local: u64,
    /// Local nanoseconds for 100 of the world's.
    rate: i128,
}

impl Clock {
    const EXACT: Self = Self { world: 0, local: 0, rate: 100 };

    fn to_local(self, world: u64) -> u64 {
        let passed = (i128::from(world) - i128::from(self.world)) * self.rate;
        saturated(i128::from(self.local) + passed.div_euclid(100))
    }

    /// The first moment of the world at which the clock shows `local` or later.
    fn to_world(self, local: u64) -> u64 {
        let passed = (i128::from(local) - i128::from(self.local)) * 100;
        saturated(i128::from(self.world) + (passed + self.rate - 1).div_euclid(self.rate))
    }
}

fn saturated(nanos: i128) -> u64 {
    u64::try_from(nanos.max(0)).unwrap_or(NEVER)
}

/// The place among `machines` of the one that `task` runs on.
#[inline]
fn machine_of(machines: &[Machine], task: &Task) -> Option<usize> {
    if machines.is_empty() || task.is_outside {
        return None;
    }
    let server = task.server.as_deref()?;
    machines.iter().position(|machine| *machine.server == *server)
}

impl Core {
    #[inline]
    fn clock(&self) -> Option<Clock> {
        machine_of(&self.machines, self.tasks.get(self.slot)).map(|it| self.machines[it].clock)
    }

    /// Converts a moment of the world to the running thread's clock. The end of time stays.
    #[inline]
    pub(super) fn to_local(&self, world: u64) -> u64 {
        self.clock().filter(|_| world != NEVER).map_or(world, |clock| clock.to_local(world))
    }

    /// Converts a moment on the running thread's clock to the world's. The end of time stays.
    #[inline]
    pub(super) fn to_world(&self, local: u64) -> u64 {
        self.clock().filter(|_| local != NEVER).map_or(local, |clock| clock.to_world(local))
    }

    /// Sets a ready thread aside if its machine is paused, and says whether it did.
    #[inline]
    pub(super) fn park(&mut self, slot: Slot) -> bool {
        let machine = machine_of(&self.machines, self.tasks.get(slot));
        let parked = machine.and_then(|it| self.machines[it].parked.as_mut());
        parked.map(|parked| parked.push(slot)).is_some()
    }

    /// Takes the pauses that still last out of the waits of their machines' threads.
    pub(super) fn discount_pauses(&mut self) {
        for machine in self.machines.iter_mut().filter(|it| it.parked.is_some()) {
            let paused_at = std::mem::replace(&mut machine.paused_at, self.now);
            for task in self.tasks.iter_mut().filter(|task| task.is_of(&machine.server)) {
                task.discount(paused_at, self.now);
            }
        }
    }

    /// The place of the machine of `server`, which is added if it is new.
    fn machine(&mut self, server: &str) -> usize {
        let known = self.machines.iter().position(|machine| *machine.server == *server);
        known.unwrap_or_else(|| {
            let server = server.into();
            self.machines.push(Machine { server, clock: Clock::EXACT, parked: None, paused_at: 0 });
            self.machines.len() - 1
        })
    }
}

impl Sim {
    /// Virtual nanoseconds on the running thread's clock. No point of choice.
    #[inline]
    pub(crate) fn local_now(&self) -> u64 {
        let core = self.core.borrow();
        core.to_local(core.now)
    }

    pub(crate) fn pause_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        let machine = core.machine(server);
        if core.machines[machine].parked.is_none() {
            core.machines[machine].parked = Some(Vec::new());
            core.machines[machine].paused_at = core.now;
        }
    }

    pub(crate) fn resume_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        let machine = core.machine(server);
        core.discount_pauses();
        for slot in core.machines[machine].parked.take().unwrap_or_default() {
            core.policy.ready(slot);
        }
    }

    pub(crate) fn crash_machine(&self, server: &str) {
        let mut core = self.core.borrow_mut();
        // A long wait before the crash is the server's own doing.
        core.note_threads_that_wait_long(Some(server));
        for task in core.tasks.iter_mut().filter(|task| task.is_of(server)) {
            task.is_crashed = true;
        }
    }

    pub(crate) fn set_drift(&self, server: &str, percent: i32) {
        let core = &mut *self.core.borrow_mut();
        let machine = core.machine(server);
        let local = core.machines[machine].clock.to_local(core.now);
        let clock = Clock { world: core.now, local, rate: (100 + percent).into() };
        core.machines[machine].clock = clock;
        let Core { tasks, machines, timers, .. } = core;
        timers.reschedule(|waiter| {
            let task = tasks.get(waiter.slot);
            let moves = tasks.is_waiting(waiter) && machine_of(machines, task) == Some(machine);
            (moves && task.deadline != NEVER).then(|| clock.to_world(task.deadline))
        });
    }

    /// Takes the running thread off its machine, or puts it back; returns whether it was off.
    pub(crate) fn set_outside(&self, is_outside: bool) -> bool {
        let before = {
            let core = &mut *self.core.borrow_mut();
            std::mem::replace(&mut core.tasks.get_mut(core.slot).is_outside, is_outside)
        };
        self.wait_while_paused();
        before
    }

    /// Stops the running thread, which has just come onto its machine, while that is paused.
    pub(super) fn wait_while_paused(&self) {
        let mut core = self.core.borrow_mut();
        let slot = core.slot;
        if !std::thread::panicking() && core.park(slot) {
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
        fn a_timer_fires_at_the_first_moment_that_its_clock_shows_the_deadline(
            world in 0_u64..1 << 40,
            local in 0_u64..1 << 40,
            rate in 90_i128..=110,
            wait in 1_u64..1 << 40,
        ) {
            let (clock, deadline) = (Clock { world, local, rate }, local + wait);
            let fires = clock.to_world(deadline);
            prop_assert!(clock.to_local(fires) >= deadline);
            prop_assert!(clock.to_local(fires - 1) < deadline);
        }
    }
}
