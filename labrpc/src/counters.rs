//! Calls and bytes in total. Incoming calls are counted per server by the routing table.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

/// Numbers of calls and bytes that the network has carried. Readable at any time from any thread.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    calls: AtomicU64,
    bytes: AtomicU64,
    copies: AtomicU32,
    one_way: AtomicU64,
}

impl Counters {
    /// Counts a call with a request of `bytes` bytes; returns the call's number, from 0.
    pub(crate) fn sent(&self, bytes: usize) -> u32 {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        self.calls.fetch_add(1, Ordering::Relaxed) as u32
    }

    /// Returns a call's number for a request that was held or duplicated. These count down from the
    /// highest number: their sender has not made another call.
    pub(crate) fn copied(&self) -> u32 {
        u32::MAX - self.copies.fetch_add(1, Ordering::Relaxed)
    }

    /// Counts the body of a reply that reached its caller.
    pub(crate) fn replied(&self, bytes: usize) {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Counts a one-way message that has reached a server.
    pub(crate) fn arrived_one_way(&self) {
        self.one_way.fetch_add(1, Ordering::Relaxed);
    }

    /// One-way messages that have reached a server.
    pub(crate) fn one_way(&self) -> u64 {
        self.one_way.load(Ordering::Relaxed)
    }

    /// Calls sent.
    pub(crate) fn calls(&self) -> u64 {
        self.calls.load(Ordering::Relaxed)
    }

    /// Bytes of requests sent and of replies delivered.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }
}
