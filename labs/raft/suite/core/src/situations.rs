//! Tracks the situations that the servers reach, as a measure of coverage. A situation is a
//! sequence of three events at one server.
//!
//! Also notifies a scenario when a server performs the action that the scenario waits for.

use labkit::bookkeeping::Lock;
use labrt::sync::Slot;
use raft_api::ServerId;
use scenario::Trigger;

/// A thread-safe wrapper around `raft_checkers::Situations`, which tracks the coverage of a run.
#[derive(Debug)]
pub(super) struct SituationTracker {
    pub(super) coverage: Lock<raft_checkers::Situations>,
    /// The action that a scenario is waiting for, and the slot that receives the ID of the server
    /// that performs the action.
    pending_trigger: Lock<Option<(Trigger, Slot<ServerId>)>>,
}

impl SituationTracker {
    pub(super) fn new(servers: usize) -> Self {
        Self {
            coverage: Lock::new(raft_checkers::Situations::new(servers)),
            pending_trigger: Lock::new(None),
        }
    }

    /// Returns a slot that will receive the ID of the next server that performs the action
    /// `trigger`. Replaces any trigger that was registered earlier.
    pub(super) fn register_trigger(&self, trigger: Trigger) -> Slot<ServerId> {
        let slot = Slot::new();
        *self.pending_trigger.lock() = Some((trigger, slot.clone()));
        slot
    }

    /// Calls `event` to record an event at `server`. If `event` returns the trigger that a scenario
    /// is waiting for, sends the ID of `server` to that scenario.
    pub(super) fn record_event(
        &self,
        server: ServerId,
        event: impl FnOnce(&mut raft_checkers::Situations) -> Option<Trigger>,
    ) {
        let Some(trigger) = event(&mut self.coverage.lock()) else { return };
        if let Some((_, slot)) =
            self.pending_trigger.lock().take_if(|(wanted, _)| wanted.is_fired_by(trigger))
        {
            slot.set(server);
        }
    }
}
