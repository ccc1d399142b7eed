//! Remembers which servers sent a request, even after the RPC call has returned.

use std::collections::HashMap;

use raft_checkers::ServerId;

/// Number of distinct requests in one generation of the table. `Senders` remembers at least this
/// many recent requests, and at most twice as many.
const REQUESTS_PER_GENERATION: usize = 1 << 14;

/// Identifies a request by its receiver and its hash.
type RequestKey = (ServerId, u64);

/// Maps recent requests to a bit set of the servers that sent them.
#[derive(Default)]
pub(crate) struct Senders {
    newer: HashMap<RequestKey, u64>,
    older: HashMap<RequestKey, u64>,
}

impl Senders {
    pub(crate) fn add(&mut self, request: RequestKey, sender: ServerId) {
        if self.newer.len() >= REQUESTS_PER_GENERATION {
            self.older = std::mem::take(&mut self.newer);
        }
        *self.newer.entry(request).or_default() |= 1 << sender;
    }

    pub(crate) fn senders_of(&self, request: RequestKey) -> impl Iterator<Item = ServerId> + use<> {
        let tables = [&self.newer, &self.older].into_iter();
        let mask = tables.filter_map(|table| table.get(&request)).fold(0, |mask, bits| mask | bits);
        (0..mask.bit_width() as usize).filter(move |sender| mask >> sender & 1 == 1)
    }

    /// Returns the approximate memory use of the table, in bytes.
    pub(crate) fn memory_bytes(&self) -> usize {
        2 * size_of::<(RequestKey, u64)>() * (self.newer.len() + self.older.len())
    }
}
