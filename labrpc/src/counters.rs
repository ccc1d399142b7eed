//! Counts the calls and bytes on the whole network. The routing table counts the incoming calls of
//! each server.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

/// Total numbers of calls and bytes on a network. Any thread can read the counters at any time.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    calls: AtomicU64,
    bytes: AtomicU64,
    copies: AtomicU32,
    one_way: AtomicU64,
}

impl Counters {
    /// Counts a call whose request has `bytes` bytes. Returns the call's ID. IDs count up from 0.
    pub(crate) fn record_call(&self, bytes: usize) -> u32 {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        self.calls.fetch_add(1, Ordering::Relaxed) as u32
    }

    /// Returns a new call ID for a request that an interceptor has held back or duplicated.
    /// Delivering such a request must not count as another call by the sender. These IDs therefore
    /// come from a separate counter, and count down from `u32::MAX`.
    pub(crate) fn next_copy_id(&self) -> u32 {
        u32::MAX - self.copies.fetch_add(1, Ordering::Relaxed)
    }

    /// Adds the size of a delivered reply to the byte count.
    pub(crate) fn record_reply(&self, bytes: usize) {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Counts a one-way message that has reached a server.
    pub(crate) fn record_one_way(&self) {
        self.one_way.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the number of one-way messages that have reached a server.
    pub(crate) fn one_way_count(&self) -> u64 {
        self.one_way.load(Ordering::Relaxed)
    }

    /// Returns the number of calls that were sent.
    pub(crate) fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }

    /// Returns the total size in bytes of all sent requests and delivered replies.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}
