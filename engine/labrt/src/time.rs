//! Measures time on the simulated or the real clock.
//!
//! In a simulation, time is the number of simulated nanoseconds since the start. Each step of a
//! thread, from one scheduling point to the next, takes one simulated microsecond. Apart from that,
//! time advances only while all threads are waiting. On the real clock, time is wall-clock time.
//!
//! In a test with clock faults, each server has a separate clock, which runs fast or slow by up to
//! [`MAX_DRIFT_PERCENT`]. A server may also be paused at any point and for any duration. Its clock
//! keeps running during the pause.

use std::fmt;
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::panic::Location;

pub use std::time::Duration;

use crate::context::{self, Runtime};
use crate::{real, trace};

/// Maximum drift of a server's clock, in percent. While 100 ms pass, the server's clock advances by
/// 90 to 110 ms. A clock never jumps and never goes backwards.
///
/// Sleeps and timeouts follow the server's clock. If other servers honour a lease for 300 ms, the
/// holder can therefore rely on it for 300 ms × 90 / 110 = 245 ms. That time starts when the holder
/// requests the lease.
pub const MAX_DRIFT_PERCENT: u32 = 10;

/// A point in time on the simulated or real clock, like [`std::time::Instant`].
///
/// ```
/// use labrt::thread;
/// use labrt::time::{Duration, Instant};
/// use labrt::world::{Config, run};
///
/// // A follower waits for its leader until its election timeout.
/// let waited = run(Config::sim(1), || {
///     let heard = Instant::now();
///     let deadline = heard + Duration::from_millis(500);
///     while Instant::now() < deadline {
///         thread::sleep(Duration::from_millis(10));
///     }
///     assert_eq!(heard - Instant::now(), Duration::ZERO, "no span is negative");
///     heard.elapsed()
/// });
/// assert!(waited.returned().unwrap() >= Duration::from_millis(500));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instant {
    /// Time since the origin. The origin is [`ORIGIN_OFFSET`] before the start of the simulation,
    /// or before the start of the process on the real clock.
    since_origin: Duration,
}

/// How far an `Instant` may lie before the start of the clock (one year). This lets a program
/// compute "an hour ago" during its first second.
const ORIGIN_OFFSET: Duration = Duration::from_hours(365 * 24);

impl Instant {
    /// Returns the current time. In a simulation, this is a scheduling point, so that time advances
    /// in a loop that polls the clock.
    #[track_caller]
    pub fn now() -> Self {
        let since_start = match context::runtime() {
            Runtime::Sim(sim) => {
                sim.scheduling_point(trace::CLOCK, 0, 0, Location::caller());
                Duration::from_nanos(sim.local_now())
            }
            Runtime::Real => real::process_time(),
        };
        Self { since_origin: ORIGIN_OFFSET + since_start }
    }

    /// Returns the instant that is `nanos` nanoseconds after the start of the clock.
    pub(crate) fn from_nanos(nanos: u64) -> Self {
        Self { since_origin: ORIGIN_OFFSET + Duration::from_nanos(nanos) }
    }

    /// Returns the time from `earlier` to `self`, or zero if `earlier` is later than `self`.
    pub fn duration_since(&self, earlier: Self) -> Duration {
        self.since_origin.saturating_sub(earlier.since_origin)
    }

    /// Returns the same value as [`duration_since`](Self::duration_since), which also saturates at
    /// zero.
    pub fn saturating_duration_since(&self, earlier: Self) -> Duration {
        self.duration_since(earlier)
    }

    /// Returns the time from `earlier` to `self`, or `None` if `earlier` is later than `self`.
    pub fn checked_duration_since(&self, earlier: Self) -> Option<Duration> {
        self.since_origin.checked_sub(earlier.since_origin)
    }

    /// Returns the time that has passed since this instant, or zero if the instant is in the
    /// future.
    #[track_caller]
    pub fn elapsed(&self) -> Duration {
        Self::now().duration_since(*self)
    }

    /// Returns `self + duration`, or `None` if the result cannot be represented.
    pub fn checked_add(&self, duration: Duration) -> Option<Self> {
        Some(Self { since_origin: self.since_origin.checked_add(duration)? })
    }

    /// Returns `self - duration`, or `None` if the result is more than a year before the start of
    /// the clock.
    pub fn checked_sub(&self, duration: Duration) -> Option<Self> {
        Some(Self { since_origin: self.since_origin.checked_sub(duration)? })
    }
}

/// Converts `duration` to nanoseconds. The result saturates at `u64::MAX`, which is more than 500
/// years.
pub(crate) fn to_nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

impl fmt::Debug for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Instant({:?})", self.since_origin.saturating_sub(ORIGIN_OFFSET))
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self { since_origin: self.since_origin + duration }
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        self.since_origin += duration;
    }
}

/// # Panics
/// Panics if the result is more than a year before the start of the clock.
impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        self.checked_sub(duration)
            .expect("a moment lies at most a year before the start of the clock")
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        *self = *self - duration;
    }
}

impl Sub<Instant> for Instant {
    type Output = Duration;

    fn sub(self, earlier: Instant) -> Duration {
        self.duration_since(earlier)
    }
}
