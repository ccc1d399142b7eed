//! Tests the homework's lock rule. The solution with channels must take no lock, and the solution
//! with locks must take a lock.
//!
//! The runtime records every `labrt` lock that the aggregator's threads take. Locks from other
//! libraries bypass the runtime, so the tests also search the code for them.

use std::sync::Arc;

use labkit::suite::test;
use labkit::{Context, Failure, PropertyCheck, Test};
use labrt::time::Duration;
use weather_api::{AggregatorHost, Solution};

use super::aggregation::{Aggregation, Setup};
use super::source::{self, SourceScan};
use super::stations::course_behaviour;

const READ_STEP: &str = "Read the solution: expect no lock that bypasses the runtime";
const WATCH_STEP: &str =
    "Watch it for three batches: expect correct reports, and only locks that it may take";
const PERIOD: Duration = Duration::from_millis(800);
const OBSERVATION_TIME: Duration = Duration::from_millis(2_500);
/// Name of the property that the lock rule tests check.
const LOCK_PROPERTY: &str = "locks are taken where they may be";
/// Maximum number of lock locations that a failure lists.
const MAX_LISTED_LOCKS: usize = 10;

/// Checks that the solution with channels takes no lock.
pub(super) const CHANNELS: Test = test(
    "channels-no-lock",
    "TestNoLockChannels",
    "Takes no lock",
    &[READ_STEP, WATCH_STEP],
    |ctx| check_lock_rule(ctx, Solution::Channels),
);

/// Checks that the solution with locks takes a lock, and uses only locks from `labrt::sync`.
pub(super) const MUTEX: Test = test(
    "mutex-a-lock",
    "TestALockMutex",
    "Takes a lock, and only locks of labrt::sync",
    &[READ_STEP, WATCH_STEP],
    |ctx| check_lock_rule(ctx, Solution::Mutex),
);

fn check_lock_rule(ctx: &Context, solution: Solution) -> Result<(), Failure> {
    ctx.at(READ_STEP);
    let setup = Setup { station_count: 10, period: PERIOD, behaviour: course_behaviour(PERIOD) };
    let mut scan_result = SourceScan::Clean;
    let scan = |host: &dyn AggregatorHost| {
        scan_result = source::find_foreign_locks(&host.function(), solution, ctx.locks());
    };
    let mut aggregation = Aggregation::start_with(ctx, solution, &setup, scan);
    match scan_result {
        SourceScan::Clean => {}
        SourceScan::Unknown(reason) => ctx.warn(format!(
            "it is not known whether it takes a lock that bypasses the runtime: {reason}"
        )),
        SourceScan::Found(locations) => return Err(foreign_lock_failure(ctx, &locations)),
    }

    ctx.at(WATCH_STEP);
    let host = Arc::clone(&aggregation.host);
    aggregation.observe_until(OBSERVATION_TIME)?;
    aggregation.quit()?;
    let locked_at = host.locked_at();
    let not_observed = locked_at.is_none().then(|| "its locks are not known".to_owned());
    ctx.record_check(PropertyCheck::new(LOCK_PROPERTY, 1, not_observed));
    match (solution, locked_at) {
        (Solution::Channels, Some(Some(location))) => Err(ctx.failure(format!(
            "expected the solution with channels to take no lock; it takes one at {location}"
        ))),
        (Solution::Mutex, Some(None)) => Err(ctx.failure(
            "expected the solution with locks to take a lock of labrt::sync; it took none in three \
             batches",
        )),
        _ => Ok(()),
    }
}

fn foreign_lock_failure(ctx: &Context, locations: &[String]) -> Failure {
    let first = locations.first().map_or("", String::as_str);
    let mut failure = ctx.failure(format!(
        "it uses a lock that bypasses the runtime, {first}: the solution with locks must use those \
         of labrt::sync, the one with channels none"
    ));
    failure.details = locations.iter().take(MAX_LISTED_LOCKS).cloned().collect();
    failure
}
