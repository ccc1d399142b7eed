//! The memory that the checks of one run may take. It is the grader's own, so the run's limit does
//! not cover it.

use std::cell::Cell;
use std::rc::Rc;

const ROOM: usize = 128 << 20;

/// Why the checks end when it is spent.
pub(crate) const SPENT: &str =
    "the checks would take more than 128 MiB, as they do where calls never return";

/// The bytes that are in use. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Budget(Rc<Cell<usize>>);

impl Budget {
    pub(crate) fn charge(&self, bytes: usize) -> Charge {
        self.0.set(self.0.get() + bytes);
        Charge { budget: self.clone(), bytes }
    }

    pub(crate) fn is_spent(&self) -> bool {
        self.0.get() > ROOM
    }
}

/// Bytes that count against a budget until this is dropped.
#[derive(Debug)]
pub(crate) struct Charge {
    budget: Budget,
    bytes: usize,
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.budget.0.set(self.budget.0.get() - self.bytes);
    }
}
