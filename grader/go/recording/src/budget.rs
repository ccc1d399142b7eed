//! Limits the memory that the Raft checks of one run may use. The checks run in the grader's
//! process, so the run's own memory limit does not apply to them.

use std::cell::Cell;
use std::rc::Rc;

const MAX_BYTES: usize = 128 << 20;

/// The reason that is reported when the checks stop because they exceeded the memory limit.
pub(crate) const BUDGET_EXCEEDED: &str = "the checks would need more than 128 MiB of memory";

/// Counts the bytes that the checks currently use. All clones share the same counter.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryBudget(Rc<Cell<usize>>);

impl MemoryBudget {
    pub(crate) fn charge(&self, bytes: usize) -> MemoryCharge {
        self.0.set(self.0.get() + bytes);
        MemoryCharge { budget: self.clone(), bytes }
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.0.get() > MAX_BYTES
    }
}

/// A guard that counts a number of bytes against a `MemoryBudget` until it is dropped.
#[derive(Debug)]
pub(crate) struct MemoryCharge {
    budget: MemoryBudget,
    bytes: usize,
}

impl Drop for MemoryCharge {
    fn drop(&mut self) {
        self.budget.0.set(self.budget.0.get() - self.bytes);
    }
}
