//! Limits the number of RPCs to each peer that are waiting for a reply. Each waiting RPC occupies a
//! thread, so an unresponsive peer would otherwise accumulate threads.

use contracts::raft::ServerId;

use crate::timing::MAX_OUTSTANDING;

/// The number of outstanding RPCs to each server.
#[derive(Debug)]
pub(crate) struct OutstandingCalls {
    outstanding: Vec<u32>,
}

impl OutstandingCalls {
    /// Creates zeroed counters for a cluster of `servers` servers.
    pub(crate) fn new(servers: usize) -> Self {
        Self { outstanding: vec![0; servers] }
    }

    /// Returns `true` if fewer than `MAX_OUTSTANDING` calls to `peer` are outstanding.
    pub(crate) fn may_begin(&self, peer: ServerId) -> bool {
        self.outstanding[peer] < MAX_OUTSTANDING
    }

    /// Records that a call to `peer` has started.
    pub(crate) fn begin(&mut self, peer: ServerId) {
        self.outstanding[peer] += 1;
    }

    /// Records that a call to `peer` has finished, with or without a reply. Returns `true` if the
    /// limit had been reached, in which case a thread may be waiting to start another call.
    pub(crate) fn end(&mut self, peer: ServerId) -> bool {
        let was_full = !self.may_begin(peer);
        self.outstanding[peer] -= 1;
        was_full
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outstanding_calls_are_limited_per_server() {
        let mut calls = OutstandingCalls::new(2);
        for _ in 0..MAX_OUTSTANDING {
            assert!(calls.may_begin(1));
            calls.begin(1);
        }
        assert!(!calls.may_begin(1));
        assert!(calls.may_begin(0), "each server has its own count");
        assert!(calls.end(1), "a thread may wait for this call to end");
        assert!(calls.may_begin(1));
        assert!(!calls.end(1));
    }
}
