//! Counts the calls and bytes on the whole network. The routing table counts the incoming calls of
//! each server.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use protocol::Limits;

/// Total numbers of calls and bytes on a network. Any thread can read the counters at any time.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    calls: AtomicU64,
    bytes: AtomicU64,
    copies: AtomicU32,
    one_way: AtomicU64,
    /// The limits of the run, and the calls and bytes that the run had used on other networks.
    limits: OnceLock<(Limits, u64, u64)>,
}

impl Counters {
    /// Counts a call whose request has `bytes` bytes. Returns the call's ID. IDs count up from 0.
    pub(crate) fn record_call(&self, bytes: usize) -> u32 {
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        self.calls.fetch_add(1, Ordering::Relaxed) as u32
    }

    /// Sets the limits for `end_run_if_over_limit`. Only the first call has an effect.
    pub(crate) fn set_limits(&self, limits: Limits, earlier_calls: u64, earlier_bytes: u64) {
        let _ = self.limits.set((limits, earlier_calls, earlier_bytes));
    }

    /// Ends the run with a failure if it has exceeded its limit on RPCs or bytes. The counts only
    /// grow, so the run could not pass anymore.
    pub(crate) fn end_run_if_over_limit(&self) {
        let Some((limits, calls, bytes)) = self.limits.get() else { return };
        let (calls, bytes) = (calls + self.calls(), bytes + self.bytes());
        // `Limits::exceeded` searches the table of all limits, which is too slow for every call.
        if limits.rpcs.is_none_or(|max| calls <= max) && limits.bytes.is_none_or(|max| bytes <= max)
        {
            return;
        }
        std::hint::cold_path();
        if let Some(mut failure) = limits.exceeded(0.0, calls, bytes) {
            let note = "the run was stopped at the limit, so the rest of the test was not checked";
            failure.details.insert(0, note.to_owned());
            labrt::world::end(failure);
        }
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
