//! Detects threads that busy-wait, which means that they poll in a loop instead of blocking.
//!
//! Each thread counts its steps since it last *rested*. A thread rests when it blocks until it is
//! woken, or for a significant time. Waiting for a lock, a delay by the scheduling policy and a
//! very short sleep do not count as rests.
//!
//! A high count indicates busy-waiting. Real computation takes few steps, because a step is a call
//! into labrt and not a CPU instruction.

use std::panic::Location;

use protocol::Warning;

use super::Sim;
use super::findings::{busy_wait_failure, describe_closed_channel};
use super::state::SimCore;
use super::task::{Slot, Task, WaitFor, WakeReason};
use crate::os::source_paths;
use crate::world::{Busy, EndReason};

/// Number of steps without blocking after which a thread is reported as busy-waiting.
pub(super) const BUSY_WARNING_STEPS: u32 = 20_000;
/// Number of additional steps that are sampled to choose the reported source location. One
/// iteration of a polling loop usually has fewer steps than this, so the same loop yields the same
/// location.
const LOCATION_SAMPLE_STEPS: u32 = 100;
/// Maximum number of steps that a thread may take without blocking. If a thread exceeds it, the run
/// fails.
pub(super) const MAX_BUSY_STEPS: u32 = 1_000_000;
/// Minimum duration of a sleep or timeout that resets a thread's busy-wait counter, in simulated
/// nanoseconds.
const MIN_REST_NS: u64 = 100_000;
/// Waiting this many nanoseconds on a std lock or condition variable reduces the busy-wait counter
/// by one step. The counter is not reset, because the runtime cannot distinguish std's locks from
/// its condition variables.
const STD_WAIT_NS_PER_STEP: u64 = 10_000;

impl SimCore {
    /// Updates a thread's busy-wait counter after a wait has ended. `wait_start` is the start of
    /// the wait, in simulated nanoseconds.
    #[inline]
    pub(super) fn update_busy_steps(
        &mut self,
        slot: Slot,
        wait: WaitFor,
        wake_reason: WakeReason,
        wait_start: u64,
    ) {
        let waited_ns = self.now.saturating_sub(wait_start);
        let task = self.tasks.get_mut(slot);
        match wait {
            WaitFor::Delay | WaitFor::Lock(_) => {}
            WaitFor::StdLock => {
                let steps = u32::try_from(waited_ns / STD_WAIT_NS_PER_STEP).unwrap_or(u32::MAX);
                task.busy_steps = task.busy_steps.saturating_sub(steps);
            }
            _ if wake_reason == WakeReason::TimedOut && waited_ns < MIN_REST_NS => {}
            _ => task.busy_steps = 0,
        }
    }

    /// Handles a step at `location` by a thread that has taken at least [`BUSY_WARNING_STEPS`]
    /// steps without blocking. Reports the thread as busy-waiting, and ends the simulation if the
    /// thread exceeds `MAX_BUSY_STEPS`.
    #[cold]
    pub(super) fn record_busy_step(&mut self, location: &'static Location<'static>) {
        let task = self.tasks.get_mut(self.current_slot);
        let sort_key =
            |location: &Location<'static>| (location.file(), location.line(), location.column());
        let earliest = match task.busy_location {
            Some(earliest)
                if task.busy_steps > BUSY_WARNING_STEPS
                    && sort_key(earliest) <= sort_key(location) =>
            {
                earliest
            }
            _ => location,
        };
        task.busy_location = Some(earliest);
        let closed_at = closed_channel_location(task);
        if task.busy_steps == BUSY_WARNING_STEPS + LOCATION_SAMPLE_STEPS {
            let location_text = source_paths::format_call_site(closed_at.unwrap_or(earliest))
                .unwrap_or_else(|| "std::thread::yield_now".to_owned());
            let thread = task.name.as_deref().unwrap_or_default().to_owned();
            if let Some(closed_at) = closed_at {
                self.add_note(Warning::at(&location_text, describe_closed_channel(closed_at)));
            }
            if !self.busy_threads.iter().any(|reported| reported.thread == thread) {
                self.busy_threads.push(Busy { thread, at: location_text });
            }
        } else if task.busy_steps > MAX_BUSY_STEPS {
            let label = task.label();
            let failure = || busy_wait_failure(&label, location, closed_at);
            self.ending.get_or_insert_with(|| EndReason::Verdict(failure()));
        }
    }
}

impl Sim {
    /// Records that the running thread has tried to receive from a closed channel.
    pub(crate) fn record_closed_receive(&self) {
        let core = &mut *self.core.borrow_mut();
        let task = core.tasks.get_mut(core.current_slot);
        task.closed_receive = Some((task.busy_steps, task.location));
    }
}

/// Returns the location at which the loop of a busy-waiting thread receives from a closed channel.
/// Returns `None` if the thread's latest steps include no such receive.
fn closed_channel_location(task: &Task) -> Option<&'static Location<'static>> {
    let (step, location) = task.closed_receive?;
    (task.busy_steps.abs_diff(step) < LOCATION_SAMPLE_STEPS).then_some(location)
}
