//! Who has sent the requests whose calls are over.

use std::collections::HashMap;

use raft_checkers::ServerId;

/// So many different requests are remembered at least, and twice as many at most.
const REQUESTS: usize = 1 << 14;

/// A request by its receiver and its hash.
type Key = (ServerId, u64);

/// A bit for each sender of a request.
#[derive(Default)]
pub(crate) struct Senders {
    newer: HashMap<Key, u64>,
    older: HashMap<Key, u64>,
}

impl Senders {
    pub(crate) fn add(&mut self, request: Key, sender: ServerId) {
        if self.newer.len() >= REQUESTS {
            self.older = std::mem::take(&mut self.newer);
        }
        *self.newer.entry(request).or_default() |= 1 << sender;
    }

    pub(crate) fn of(&self, request: Key) -> impl Iterator<Item = ServerId> + use<> {
        let tables = [&self.newer, &self.older].into_iter();
        let all = tables.filter_map(|table| table.get(&request)).fold(0, |all, bits| all | bits);
        (0..(u64::BITS - all.leading_zeros()) as usize).filter(move |sender| all >> sender & 1 == 1)
    }

    /// About how much memory it holds.
    pub(crate) fn bytes(&self) -> usize {
        2 * size_of::<(Key, u64)>() * (self.newer.len() + self.older.len())
    }
}
