//! Timeouts, intervals and size limits. Durations are measured on the `labrt` clock, which may be
//! simulated.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Range of the random election timeout (§5.2). The minimum is longer than three heartbeat
/// intervals.
pub(crate) const ELECTION_TIMEOUT: RangeInclusive<Duration> =
    Duration::from_millis(400)..=Duration::from_millis(800);

/// Maximum time between two requests from the leader to a follower. This gives about eight
/// heartbeats per second.
pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(120);

/// Time after which unacknowledged entries are considered lost.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_millis(300);

/// Maximum number of entries in one AppendEntries request.
pub(crate) const MAX_ENTRIES_PER_MESSAGE: usize = 500;

/// Number of unacknowledged entries at which the leader stops sending more entries to a follower.
pub(crate) const MAX_IN_FLIGHT_ENTRIES: u64 = 2_000;

/// Maximum number of unanswered calls to one server. A call can block for 7 s, which is about 59
/// heartbeat intervals.
pub(crate) const MAX_OUTSTANDING_CALLS: usize = 100;

/// Maximum number of entries in one batch for the applier thread. This also limits how many entries
/// the thread still delivers after the server is killed.
pub(crate) const MAX_APPLY_BATCH: usize = 64;
