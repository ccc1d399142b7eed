//! Executes a run in the calling process. The toolkit's own tests use this module, because they
//! need thousands of runs.

use contracts::Submission;
use labkit::Context;
use labkit::context::Tally;
use labrt::world::{Config, End, Stats};
use protocol::Failure;

use crate::work::Work;
use crate::{execute, outcome};

/// The result and the statistics of a run in the calling process.
#[derive(Debug)]
pub struct Run {
    /// `Ok` if the run passed, or else the failure.
    pub result: Result<(), Failure>,
    /// Whether the runtime stopped the run, for example at a deadlock. `false` if the test itself
    /// ended the run.
    pub is_verdict: bool,
    /// The data that the test recorded during the run, such as warnings and counters.
    pub tally: Tally,
    /// The runtime's statistics for the run.
    pub stats: Stats,
}

/// Executes `work` as the judge does. `adapt` can modify the test's context first.
///
/// The memory of a `labrt` world is never freed, so a process can execute at most a few thousand
/// runs.
pub fn run(
    work: Work,
    submission: Submission,
    config: Config,
    adapt: fn(Context) -> Context,
) -> Run {
    let (outcome, context) = execute::run_in_world(config, move || submission.into(), work, adapt);
    Run {
        is_verdict: matches!(outcome.end, End::Verdict(_)),
        result: outcome::failure_from_end(outcome.end).map_or(Ok(()), Err),
        tally: context.map_or_default(Context::tally),
        stats: outcome.stats,
    }
}
