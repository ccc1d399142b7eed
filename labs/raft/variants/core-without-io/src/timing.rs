//! Timeouts, intervals and size limits of this Raft implementation.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Range of the random election timeout (§5.2). A server starts an election if no leader contacts
/// it within the timeout.
pub(crate) const ELECTION_TIMEOUT: RangeInclusive<Duration> =
    Duration::from_millis(350)..=Duration::from_millis(750);

/// Maximum time between two requests from the leader to a follower.
pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(105);

/// Time after which unacknowledged entries are considered lost.
pub(crate) const ACK_TIMEOUT: Duration = Duration::from_millis(250);

/// Maximum number of entries in one AppendEntries request.
pub(crate) const MAX_ENTRIES_PER_MESSAGE: usize = 2_000;

/// Maximum number of entries in one batch for the state machine.
pub(crate) const MAX_APPLY_BATCH: usize = 100;

/// Maximum number of unanswered calls to one server. A call can block for 7 s, which is about 67
/// heartbeat intervals.
pub(crate) const MAX_OUTSTANDING_CALLS: usize = 100;
