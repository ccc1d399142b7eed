//! The situations of a cluster, and the trigger for which its scenario waits.

use labkit::bookkeeping::Lock;
use labrt::sync::Slot;
use raft_api::ServerId;
use scenario::Trigger;

/// The checkers' situations, shared between threads.
#[derive(Debug)]
pub(super) struct Situations {
    pub(super) known: Lock<raft_checkers::Situations>,
    /// The trigger for which a scenario waits, and a place for the server that does it.
    awaited: Lock<Option<(Trigger, Slot<ServerId>)>>,
}

impl Situations {
    pub(super) fn new(servers: usize) -> Self {
        Self { known: Lock::new(raft_checkers::Situations::new(servers)), awaited: Lock::new(None) }
    }

    /// A place for the next server that does this. Only one trigger is awaited at a time.
    pub(super) fn next(&self, trigger: Trigger) -> Slot<ServerId> {
        let place = Slot::new();
        *self.awaited.lock() = Some((trigger, place.clone()));
        place
    }

    /// Takes in an `event` at `server`, which returns its trigger.
    pub(super) fn happens(
        &self,
        server: ServerId,
        event: impl FnOnce(&mut raft_checkers::Situations) -> Option<Trigger>,
    ) {
        let Some(trigger) = event(&mut self.known.lock()) else { return };
        if let Some((_, place)) = self.awaited.lock().take_if(|(wanted, _)| *wanted == trigger) {
            place.set(server);
        }
    }
}
