//! The rule of the homework: no lock in the solution with channels, a lock in the other.
//!
//! The runtime sees every lock of its own that the aggregator's threads take. Locks of other
//! libraries go around it, so the code is looked at for those.

use std::sync::Arc;

use labkit::suite::test;
use labkit::{Context, Failure, PropertyCheck, Test};
use labrt::time::Duration;
use weather_api::{AggregatorHost, Solution};

use super::aggregation::{Aggregation, Setup};
use super::source::{self, SourceScan};
use super::stations::as_in_the_course;

const READ: &str = "Read the solution: expect no lock that bypasses the runtime";
const WATCH: &str =
    "Watch it for three batches: expect correct reports, and only locks that it may take";
const PERIOD: Duration = Duration::from_millis(800);
const OBSERVED: Duration = Duration::from_millis(2_500);
/// The property that is looked at.
const RULE: &str = "locks are taken where they may be";
/// Most findings that are shown.
const SHOWN: usize = 10;

/// The rule for the solution with channels.
pub(super) const CHANNELS: Test =
    test("channels-no-lock", "TestNoLockChannels", "Takes no lock", &[READ, WATCH], |ctx| {
        rule(ctx, Solution::Channels)
    });

/// The rule for the solution with locks.
pub(super) const MUTEX: Test = test(
    "mutex-a-lock",
    "TestALockMutex",
    "Takes a lock, and only locks of labrt::sync",
    &[READ, WATCH],
    |ctx| rule(ctx, Solution::Mutex),
);

fn rule(ctx: &Context, which: Solution) -> Result<(), Failure> {
    ctx.at(READ);
    let setup = Setup { k: 10, period: PERIOD, behaviour: as_in_the_course(PERIOD) };
    let mut looked = SourceScan::Clean;
    let look =
        |host: &dyn AggregatorHost| looked = source::look(&host.function(), which, ctx.locks());
    let mut aggregation = Aggregation::start_with(ctx, which, &setup, look);
    match looked {
        SourceScan::Clean => {}
        SourceScan::Unknown(why) => ctx.warn(format!(
            "it is not known whether it takes a lock that bypasses the runtime: {why}"
        )),
        SourceScan::Found(places) => return Err(goes_around(ctx, &places)),
    }

    ctx.at(WATCH);
    let host = Arc::clone(&aggregation.host);
    aggregation.observe_until(OBSERVED)?;
    aggregation.quit()?;
    let locked_at = host.locked_at();
    let not_observed = locked_at.is_none().then(|| "its locks are not known".to_owned());
    ctx.record_check(PropertyCheck::new(RULE, 1, not_observed));
    match (which, locked_at) {
        (Solution::Channels, Some(Some(at))) => Err(ctx.failure(format!(
            "expected the solution with channels to take no lock; it takes one at {at}"
        ))),
        (Solution::Mutex, Some(None)) => Err(ctx.failure(
            "expected the solution with locks to take a lock of labrt::sync; it took none in three \
             batches",
        )),
        _ => Ok(()),
    }
}

fn goes_around(ctx: &Context, places: &[String]) -> Failure {
    let first = places.first().map_or("", String::as_str);
    let mut failure = ctx.failure(format!(
        "it uses a lock that bypasses the runtime, {first}: the solution with locks must use those \
         of labrt::sync, the one with channels none"
    ));
    failure.details = places.iter().take(SHOWN).cloned().collect();
    failure
}
