//! Timeouts, intervals and size limits. Durations are measured on the `labrt` clock, which may be
//! simulated.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Duration of one disk write.
pub(crate) const DISK_WRITE_TIME: Duration = Duration::from_millis(2);

/// Range of the random election timeout (§5.2). The minimum is longer than three heartbeat
/// intervals.
pub(crate) const ELECTION_TIMEOUT: RangeInclusive<Duration> =
    Duration::from_millis(400)..=Duration::from_millis(800);

/// Time after which a leader steps down if no majority has replied (§6.2 of Ongaro's thesis).
pub(crate) const QUORUM_TIMEOUT: Duration = Duration::from_millis(800);

/// For this long after a request from the leader, a server rejects PreVote requests (§9.6 of
/// Ongaro's thesis).
pub(crate) const RECENT_LEADER_WINDOW: Duration = Duration::from_millis(400);

/// Time after which an unanswered vote request is resent (§5.1).
pub(crate) const VOTE_RESEND_INTERVAL: Duration = Duration::from_millis(150);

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

/// Maximum number of entries that the applier thread reads from the log at a time.
pub(crate) const MAX_APPLY_BATCH: usize = 64;
