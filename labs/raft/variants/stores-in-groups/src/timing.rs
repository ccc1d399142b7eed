//! Periods and bounds. Periods are on the world's clock.

use std::ops::RangeInclusive;

use labrt::time::Duration;

/// Duration of a write to the disk.
pub(crate) const DISK: Duration = Duration::from_millis(2);

/// A server that hears of no leader for a time drawn from here stands for election (§5.2). The
/// shortest outlasts three heartbeats.
pub(crate) const ELECTION_TIMEOUT: RangeInclusive<Duration> =
    Duration::from_millis(400)..=Duration::from_millis(800);

/// A leader that no majority has answered for this long steps down (§6.2 of the thesis).
pub(crate) const QUORUM: Duration = Duration::from_millis(800);

/// Who has heard of a leader within this time would vote for nobody else (§9.6 of the thesis).
pub(crate) const FAITHFUL: Duration = Duration::from_millis(400);

/// Who does not answer a ballot is asked again after this time (§5.1).
pub(crate) const ASK_AGAIN: Duration = Duration::from_millis(150);

/// A follower hears of its leader at least this often: some eight times a second.
pub(crate) const HEARTBEAT: Duration = Duration::from_millis(120);

/// Entries that have not been acknowledged for this long are taken for lost.
pub(crate) const STALL: Duration = Duration::from_millis(300);

/// The most entries in one message.
pub(crate) const MAX_ENTRIES: usize = 500;

/// The most entries on their way to one follower.
pub(crate) const WINDOW: u64 = 2_000;

/// The most calls to one server that wait for an answer. A call may hang for 7 s, which are 59
/// heartbeats.
pub(crate) const MAX_CALLS: usize = 100;

/// The most entries that the applier takes at once.
pub(crate) const MAX_APPLY: usize = 64;
