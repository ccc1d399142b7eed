//! What a test of races demands first: that the scheduler can provoke them.
//!
//! It switches threads only at the runtime's own locks, channels and atomics. With any others, each
//! operation would run in one piece, and a broken bank would pass.

use bank_api::object::Accounts;
use labapi::Contract;
use labkit::{Context, Result};

use super::scale::by_clock;

/// Runs `test`, whose threads use one bank at once, unless it could not find a race.
pub(super) fn racing(ctx: &Context, test: fn(&Context) -> Result) -> Result {
    let unseen = ctx.locks().and_then(|locks| locks.foreign.get(Accounts::KIND));
    // The system switches threads anywhere.
    match by_clock(None, unseen) {
        Some(lock) => Err(ctx.failure(format!(
            "this test looks for races, and cannot where the bank bypasses the runtime: {lock}"
        ))),
        None => test(ctx),
    }
}
