//! Tests the homework's lock rule. The solution with channels must take no lock, and the solution
//! with locks must take a lock.
//!
//! The runtime records every `labrt` lock that the aggregator's threads take. Locks from other
//! libraries bypass the runtime, so `grader` also searches the compiled code for them.

use std::sync::Arc;

use labkit::suite::test;
use labkit::{Context, Failure, PropertyCheck, Test};
use labrt::time::Duration;
use protocol::{FailureKind, Locks};
use weather_api::{AggregatorHost, Solution};

use super::aggregation::{Aggregation, Setup};
use super::stations::course_behaviour;

const READ_STEP: &str =
    "Search the aggregator's code, and expect no lock that is not from `labrt::sync`";
const WATCH_STEP: &str =
    "Run the aggregator for three batches. Check its reports, and check whether it takes a lock";
const PERIOD: Duration = Duration::from_millis(800);
const OBSERVATION_TIME: Duration = Duration::from_millis(2_500);
/// Name of the property that the lock rule tests check.
const LOCK_PROPERTY: &str = "locks are taken where they may be";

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
    let mut symbol = None;
    let inspect = |host: &dyn AggregatorHost| symbol = host.symbol();
    let mut aggregation = Aggregation::start_with(ctx, solution, &setup, inspect);
    let foreign_lock = find_foreign_lock(ctx.locks(), symbol.as_deref(), solution);
    if let Ok(Some(lock)) = foreign_lock {
        return Err(ctx.failure(format!(
            "the aggregator uses a lock that is not from `labrt::sync` ({lock}). In the lock-based \
             aggregator, use only locks from `labrt::sync`. In the channel-based aggregator, use \
             no lock at all"
        )));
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
        _ => foreign_lock.map(drop).map_err(|reason| {
            let message = format!(
                "cannot check whether the aggregator uses a lock that is not from `labrt::sync`, \
                 because {reason}"
            );
            Failure::new(FailureKind::Internal, message)
        }),
    }
}

/// Looks up a function's `symbol` in `locks`, the result of the search in the compiled code.
/// Returns the location and the name of a lock that the function can reach, or the reason why this
/// is unknown.
///
/// A lock that is built from atomics is reported only for `Solution::Channels`. Such a lock is
/// harmless in the lock-based solution, because that solution must also take a `labrt` lock.
fn find_foreign_lock<'a>(
    locks: Option<&'a Locks>,
    symbol: Option<&str>,
    solution: Solution,
) -> Result<Option<&'a String>, &'static str> {
    let Locks { foreign, atomic } = locks.ok_or(
        "`grader` has not built this test program. Run `grader run` in the folder of the package",
    )?;
    let atomic = atomic.iter().filter(|_| solution == Solution::Channels);
    let candidates: Vec<_> = foreign.iter().chain(atomic).collect();
    if candidates.is_empty() {
        return Ok(None);
    }
    let path = symbol.and_then(function_path).ok_or(
        "the program's debug information does not contain the aggregator's symbol. Build the \
         package with `debug = true`",
    )?;
    let is_aggregator = |symbol: &str| function_path(symbol).is_some_and(|other| other == path);
    Ok(candidates.into_iter().find(|(symbol, _)| is_aggregator(symbol)).map(|(_, lock)| lock))
}

/// Returns the path of the function with the mangled name `symbol`, such as
/// `mine::channels::aggregator`. Unlike the symbol, the path is the same whether `grader` or cargo
/// has compiled the function.
fn function_path(symbol: &str) -> Option<String> {
    rustc_demangle::try_demangle(symbol).ok().map(|name| format!("{name:#}"))
}
