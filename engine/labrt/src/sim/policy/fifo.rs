//! Implements the FIFO policy, which runs threads in the order in which they became runnable.

use std::collections::VecDeque;

use super::Policy;
use crate::sim::task::Slot;

/// A first-in, first-out scheduling policy. At every scheduling point, the running thread moves to
/// the back of the queue.
#[derive(Default)]
pub(crate) struct Fifo {
    ready: VecDeque<Slot>,
}

impl Policy for Fifo {
    fn mark_ready(&mut self, slot: Slot) {
        self.ready.push_back(slot);
    }

    fn any_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    fn next_thread(&mut self) -> Option<Slot> {
        self.ready.pop_front()
    }
}
