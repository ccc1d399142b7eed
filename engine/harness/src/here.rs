//! A run in the calling process, for the toolkit's own tests, which make thousands of them.

use contracts::Submission;
use labkit::{Context, Tally};
use labrt::world::{Config, End, Stats};
use protocol::Failure;

use crate::work::Work;
use crate::{once, outcome};

/// How such a run ended, and what it left.
#[derive(Debug)]
pub struct Run {
    /// Whether it passed.
    pub result: Result<(), Failure>,
    /// Whether the runtime has ended it, and not the test.
    pub is_verdict: bool,
    /// The test's own account.
    pub tally: Tally,
    /// The world's figures.
    pub stats: Stats,
}

/// Does `work` as the judge does, in a context that `adapt` may change. The memory of a world is
/// never freed, so a process makes a few thousand runs at most.
pub fn run(
    work: Work,
    submission: Submission,
    config: Config,
    adapt: fn(Context) -> Context,
) -> Run {
    let (outcome, context) = once::in_world(config, move || submission.into(), work, adapt);
    Run {
        is_verdict: matches!(outcome.end, End::Verdict(_)),
        result: outcome::failure(outcome.end).map_or(Ok(()), Err),
        tally: context.map(Context::tally).unwrap_or_default(),
        stats: outcome.stats,
    }
}
