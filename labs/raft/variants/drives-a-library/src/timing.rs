//! Timeouts, intervals and size limits. The `raft` library measures time in ticks.

use std::ops::Range;

use labrt::time::Duration;

/// Duration of one tick. It is short enough that two servers rarely start an election in the same
/// tick.
pub(crate) const TICK_INTERVAL: Duration = Duration::from_millis(10);

/// Number of ticks between two heartbeats. This equals 100 ms, because the lab allows ten
/// heartbeats per second.
pub(crate) const HEARTBEAT_TICKS: usize = 10;

/// Range of the election timeout in ticks (350 to 700 ms). The range tolerates two lost heartbeats,
/// and leaves time for several failed elections within 5 s. A leader steps down if no majority
/// replies within the minimum timeout.
pub(crate) const ELECTION_TIMEOUT_TICKS: Range<usize> = 35..71;

/// Number of ticks after which an unanswered vote request is resent. This equals 100 ms, which is
/// several round trips on a healthy network.
pub(crate) const VOTE_RESEND_TICKS: usize = 10;

/// Maximum total size of the entries in one message, in bytes.
pub(crate) const MAX_APPEND_BYTES: u64 = 1 << 20;

/// Maximum number of append messages in flight to one follower.
pub(crate) const MAX_IN_FLIGHT_APPENDS: usize = 64;

/// Maximum number of unanswered calls to one server.
///
/// A call to an unreachable server blocks for up to 7 s. The limit allows for the 70 heartbeats in
/// that time, the append messages of two terms as leader, and the vote requests between those
/// terms.
pub(crate) const MAX_OUTSTANDING_CALLS: usize = 256;
