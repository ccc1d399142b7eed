//! Defines the timeouts and limits of the reference Raft, and explains their values. Durations are
//! measured on the `labrt` clock, which may be simulated.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Range from which a random election timeout is chosen each time the timer restarts (§5.2, §9.3).
///
/// The minimum is longer than three heartbeat intervals, so two consecutive lost heartbeats do not
/// cause an election. The range is many times wider than a round trip on a reliable network, so
/// votes rarely split. The maximum leaves time for several failed elections within the 5 s that a
/// course allows for electing a new leader.
///
/// `cargo run --release --example split_votes` simulates 2 000 elections for each cluster size. On
/// a reliable network, the votes split once with three servers, and never with five or seven. The
/// mean time to elect a new leader was 0.46, 0.42 and 0.40 s respectively, and the maximum was 0.98
/// s.
pub const ELECTION_TIMEOUT: RangeInclusive<Duration> =
    Duration::from_millis(350)..=Duration::from_millis(700);

/// Time without a message to a follower after which the leader sends a heartbeat (§5.2).
///
/// Unacknowledged entries are also resent after this interval. On a network without message loss, a
/// follower learns of a commit within about one interval. One course allows at most ten heartbeats
/// per second to each peer.
pub const HEARTBEAT: Duration = Duration::from_millis(100);

/// Interval at which a candidate resends RequestVote to servers that have not replied (§5.1).
///
/// The interval is many times longer than a round trip on a reliable network, so a request is not
/// repeated unless a message was lost. It is a fraction of the minimum election timeout, so an
/// election can still succeed if its first requests are lost.
pub const BALLOT: Duration = Duration::from_millis(100);

/// Time without a reply after which a follower counts as unresponsive. The leader sends only empty
/// heartbeats to an unresponsive follower.
///
/// A call to an unreachable server may block for seconds. Without this rule, each blocked call
/// would hold a copy of the entries that the follower is missing. The leader sends those entries as
/// soon as the follower replies again.
pub const SILENCE: Duration = Duration::from_secs(1);

/// Maximum number of entries in one AppendEntries request. This limits the message size when a
/// follower is far behind. The leader sends the next batch as soon as a batch is acknowledged.
pub const MAX_ENTRIES: usize = 1_000;

/// Maximum number of RPCs to one server that may wait for a reply at the same time.
///
/// Heartbeats do not wait for earlier replies, and a call to an unreachable server blocks for up to
/// 7 s. In that time, a server sends up to 70 heartbeats or RequestVote retries to the peer, and
/// starts at most 20 elections. The limit is therefore only reached if a peer accepts calls and
/// never replies.
pub const MAX_OUTSTANDING: u32 = 100;

/// Maximum number of entries that the applier thread copies from the log each time it holds the
/// lock.
pub const MAX_APPLY: usize = 256;
