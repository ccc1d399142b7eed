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

const READ_STEP: &str =
    "Search the aggregator's code, and expect no lock that is not from `labrt::sync`";
const WATCH_STEP: &str =
    "Run the aggregator for three batches. Check its reports, and check whether it takes a lock";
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
    "The channel-based aggregator takes no lock",
    &[READ_STEP, WATCH_STEP],
    |ctx| check_lock_rule(ctx, Solution::Channels),
);

/// Checks that the solution with locks takes a lock, and uses only locks from `labrt::sync`.
pub(super) const MUTEX: Test = test(
    "mutex-a-lock",
    "TestALockMutex",
    "The lock-based aggregator takes a lock, and uses only locks from `labrt::sync`",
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
            "cannot check whether the aggregator uses a lock that is not from `labrt::sync`: \
             {reason}"
        )),
        SourceScan::Found(locations) => return Err(foreign_lock_failure(ctx, &locations)),
    }

    ctx.at(WATCH_STEP);
    let host = Arc::clone(&aggregation.host);
    aggregation.observe_until(OBSERVATION_TIME)?;
    aggregation.quit()?;
    let locked_at = host.locked_at();
    let not_observed = locked_at
        .is_none()
        .then(|| "the test cannot see which locks the aggregator takes in this run".to_owned());
    ctx.record_check(PropertyCheck::new(LOCK_PROPERTY, 1, not_observed));
    match (solution, locked_at) {
        (Solution::Channels, Some(Some(location))) => Err(ctx.failure(format!(
            "the channel-based aggregator takes a lock at {location}. This aggregator must not use \
             locks. Pass the data through channels instead"
        ))),
        (Solution::Mutex, Some(None)) => Err(ctx.failure(
            "the lock-based aggregator took no lock from `labrt::sync` during three batches. \
             Protect the shared data with `labrt::sync::Mutex`",
        )),
        _ => Ok(()),
    }
}

fn foreign_lock_failure(ctx: &Context, locations: &[String]) -> Failure {
    let first = locations.first().map_or("", String::as_str);
    let mut failure = ctx.failure(format!(
        "the aggregator uses a lock that is not from `labrt::sync` ({first}). In the lock-based \
         aggregator, use only locks from `labrt::sync`. In the channel-based aggregator, use no \
         lock at all"
    ));
    failure.details = locations.iter().take(MAX_LISTED_LOCKS).cloned().collect();
    failure
}
