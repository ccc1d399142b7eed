//! Runs one test function without `grader`.

use std::sync::{Arc, OnceLock};

use labapi::Submission;
use labrpc::Network;
use labrt::time::Duration;
use labrt::world::{self, Config, End};

use crate::{Context, Failure, Result, Test};

/// Runs `test` once on the simulated clock, in this process. Use this function in the unit tests of
/// a suite.
///
/// `seed` determines every random choice, and `submission` returns the solution to test. The run
/// uses the default network, the default values of all [`Limit`](crate::Limit)s, and a time limit
/// of 120 simulated seconds. A panic or a deadlock is also returned as a failure.
///
/// To test the `submission` function of a package, pass `|| reference::submission().into()`.
///
/// ```
/// # use labkit::doctest::submission as reference;
/// use labkit::{FailureKind, simulate};
///
/// assert_eq!(simulate(1, reference, |_ctx| Ok(())), Ok(()));
///
/// let endless = |_: &_| loop {
///     labrt::thread::sleep(labrt::time::Duration::from_secs(1));
/// };
/// assert_eq!(simulate(1, reference, endless).unwrap_err().kind, FailureKind::TimeLimit);
/// ```
pub fn simulate(
    seed: u64,
    submission: fn() -> Submission,
    test: impl FnOnce(&Context) -> Result + Send + 'static,
) -> Result {
    simulate_boxed(seed, submission, Box::new(test))
}

type BoxedTest = Box<dyn FnOnce(&Context) -> Result + Send>;

/// Implements `simulate`. This function is not generic, so that the simulation code is not compiled
/// again for each caller.
fn simulate_boxed(seed: u64, submission: fn() -> Submission, test: BoxedTest) -> Result {
    let time_limit = Some(Duration::from_secs_f64(Test::DEFAULT.time_limit_s));
    let context = Arc::new(OnceLock::new());
    let shared_context = Arc::clone(&context);
    let outcome = world::run(Config { time_limit, ..Config::sim(seed) }, move || {
        let ctx = shared_context.get_or_init(|| Context::new(submission(), Network::new()));
        test(ctx).and_then(|()| ctx.conduct().expect_no_clients())
    });
    let mut failure = match outcome.end {
        End::Returned(Ok(())) => return Ok(()),
        End::Returned(Err(failure)) => failure,
        End::Ended(payload) => payload.downcast().map_or_else(
            |_| {
                Failure::check(
                    "the run was stopped by a call to `world::end` that did not come from the test",
                )
            },
            |failure| *failure,
        ),
        End::Verdict(verdict) => verdict.into_failure(),
    };
    let tally = context.get().map_or_default(Context::tally);
    failure.step = failure.step.or(tally.step);
    failure.details.splice(..0, tally.account);
    Err(failure)
}
