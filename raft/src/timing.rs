//! Defines the timeouts and limits of the reference Raft, and explains their values. Durations are
//! measured on the `labrt` clock, which may be simulated.
//!
//! The tests at the end of this file check the relations that the comments state. They are not
//! compile-time assertions, because some correct variants in the audit corpus use other values.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Range from which a random election timeout is chosen each time the timer restarts (§5.2, §9.3).
///
/// The minimum is longer than three heartbeat intervals, so two consecutive lost heartbeats do not
/// cause an election. The range is many times wider than a round trip on a reliable network, so
/// votes rarely split. The maximum leaves time for several failed elections within the 5 s that a
/// course allows for electing a new leader.
///
/// `cargo run --release --example split_votes` measures how often the votes split.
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
/// Heartbeats do not wait for earlier replies, and a call to an unreachable server blocks for
/// several seconds. The limit is higher than the number of heartbeats, RequestVote retries and
/// elections in that time. The limit is therefore only reached if a peer accepts calls and never
/// replies.
pub const MAX_OUTSTANDING: u32 = 100;

/// Maximum number of entries that the applier thread copies from the log each time it holds the
/// lock.
pub const MAX_APPLY: usize = 256;

#[cfg(test)]
mod tests {
    use labrpc::knobs::Knobs;

    use super::*;

    const MIN_ELECTION_TIMEOUT: Duration = *ELECTION_TIMEOUT.start();
    const MAX_ELECTION_TIMEOUT: Duration = *ELECTION_TIMEOUT.end();

    /// Time that a course allows for electing a new leader.
    const COURSE_ELECTION_LIMIT: Duration = Duration::from_secs(5);

    /// A generous estimate of a round trip on a reliable network, including thread scheduling.
    const ROUND_TRIP: Duration = Duration::from_millis(10);

    #[test]
    fn two_lost_heartbeats_do_not_cause_an_election() {
        assert!(MIN_ELECTION_TIMEOUT > 3 * HEARTBEAT);
    }

    #[test]
    fn election_timeout_range_is_many_round_trips_wide() {
        assert!(MAX_ELECTION_TIMEOUT >= MIN_ELECTION_TIMEOUT + 20 * ROUND_TRIP);
    }

    #[test]
    fn several_elections_fit_into_the_time_that_a_course_allows() {
        assert!(5 * MAX_ELECTION_TIMEOUT <= COURSE_ELECTION_LIMIT);
    }

    #[test]
    fn leader_sends_at_most_ten_heartbeats_per_second() {
        assert!(10 * HEARTBEAT >= Duration::from_secs(1));
    }

    #[test]
    fn vote_requests_are_resent_after_many_round_trips_and_before_the_next_election() {
        assert!(BALLOT >= 5 * ROUND_TRIP);
        assert!(2 * BALLOT < MIN_ELECTION_TIMEOUT);
    }

    #[test]
    fn calls_to_an_unreachable_server_stay_below_the_limit_on_outstanding_calls() {
        for network in [Knobs::comp385(), Knobs::cs350()] {
            let calls_per_block =
                |interval| network.unreachable_long.div_duration_f64(interval).ceil();
            let calls =
                calls_per_block(HEARTBEAT.min(BALLOT)) + calls_per_block(MIN_ELECTION_TIMEOUT);
            assert!(calls < f64::from(MAX_OUTSTANDING), "{calls} calls");
        }
    }
}
