//! Checks the precondition of race tests: the scheduler must be able to provoke races.
//!
//! The simulated scheduler switches threads only at the locks, channels and atomics of `labrt`. If
//! a bank uses other primitives, each operation runs without interruption, and a broken bank would
//! pass.

use bank_api::object::Accounts;
use labapi::Contract;
use labkit::{Context, Result};

use super::scale::by_clock;

/// Runs `test`, in which several threads use one bank concurrently. On the simulated clock, fails
/// without running the test if the bank uses a lock that the scheduler cannot see.
pub(super) fn run_race_test(ctx: &Context, test: fn(&Context) -> Result) -> Result {
    let foreign_lock = ctx.locks().and_then(|locks| locks.foreign.get(Accounts::KIND));
    // On the real clock any lock is fine, because the operating system can switch threads anywhere.
    match by_clock(None, foreign_lock) {
        Some(lock) => Err(ctx.failure(format!(
            "the bank uses a lock or an atomic that is not from `labrt::sync`. The simulator \
             cannot switch threads there, so this test cannot find race conditions. Found: {lock}"
        ))),
        None => test(ctx),
    }
}
