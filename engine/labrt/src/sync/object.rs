//! Assigns IDs to locks and condition variables in a simulation.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::context;
use crate::sim::{ObjectKind, Sim};

/// The ID of a lock or condition variable in a simulation.
///
/// The ID is assigned on first use, so that the object can be created in a constant and before any
/// simulation exists. Dropping this value frees the ID.
#[derive(Debug)]
pub(crate) struct ObjectId {
    kind: ObjectKind,
    /// The simulation's ID in the upper 32 bits, and the object's ID in the lower 32 bits. It is 0
    /// if the object is not registered.
    packed_ids: AtomicU64,
}

impl ObjectId {
    pub(crate) const fn new(kind: ObjectKind) -> Self {
        Self { kind, packed_ids: AtomicU64::new(0) }
    }

    /// Returns the object's ID in `sim`. Registers the object first if it has no ID there yet.
    #[inline]
    pub(crate) fn get(&self, sim: &Sim) -> u32 {
        let packed = self.packed_ids.load(Ordering::Relaxed);
        if packed >> 32 == sim.id() { packed as u32 } else { self.register(sim) }
    }

    #[cold]
    fn register(&self, sim: &Sim) -> u32 {
        let id = sim.register(self.kind);
        self.packed_ids.store(sim.id() << 32 | u64::from(id), Ordering::Relaxed);
        id
    }
}

impl Drop for ObjectId {
    fn drop(&mut self) {
        let packed = *self.packed_ids.get_mut();
        // If the object's simulation has already ended, the ID does not need to be freed.
        if let Some(sim) = context::sim_in_task()
            && packed >> 32 == sim.id()
        {
            sim.unregister(self.kind, packed as u32);
        }
    }
}
