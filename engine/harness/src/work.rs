//! The work of a run: a test of a suite, or a scenario of an exploration.

use labapi::Submission;
use labkit::{Context, Explorer, Suite, Test};
use labrpc::{Knobs, Network};
use protocol::{Limits, Request};
use scenario::Scenario;

use crate::once::NoRun;
use crate::{Harness, own_limits};

/// The work of a run.
pub enum Work {
    /// A test of a suite.
    Test(&'static Suite, &'static Test),
    /// A scenario, and who plays it.
    Scenario(Explorer, Scenario),
}

/// Time that a scenario may take beyond its safety phase and the time for recovery, in seconds on
/// the clock in use. It is for calls into a submission that wait although they must not.
const MARGIN_S: f64 = 30.0;

impl Work {
    /// Finds the work that `request` names.
    ///
    /// # Errors
    /// When this harness does not know it.
    pub(crate) fn find(harness: Harness, request: &Request) -> Result<Self, NoRun> {
        if let Some(scenario) = &request.scenario {
            let scenario: Scenario =
                scenario.parse().map_err(|why| NoRun(format!("no scenario: {why}")))?;
            let explorer = harness.explorer(&request.test, &scenario).ok_or_else(|| {
                NoRun(scenario.contract.as_ref().map_or_else(
                    || "its `LAB` has no `explorer`".into(),
                    |kind| format!("no `LAB` has an `explorer` for the contract `{kind}`"),
                ))
            })?;
            return Ok(Self::Scenario(explorer, scenario));
        }
        let none = || NoRun(format!("this harness has no test `{}`", request.test));
        let (suite, test) = harness.find(&request.test).ok_or_else(none)?;
        Ok(Self::Test(suite, test))
    }

    /// Returns the limits that the work sets for itself.
    pub(crate) fn own_limits(&self) -> Limits {
        match self {
            Self::Test(_, test) => own_limits(test),
            Self::Scenario(explorer, scenario) => {
                let safety_s = f64::from(scenario.until.0) / 1000.0;
                // First a majority catches up, and then the rest.
                let catch_up_s = 2.0 * scenario.catch_up_time().as_secs_f64();
                let time_s = safety_s + explorer.recovery_s + catch_up_s + MARGIN_S;
                Limits { time_s: Some(time_s), ..Limits::default() }
            }
        }
    }

    /// Whether it starts processes of the submission itself, so that this one needs nothing of it.
    pub(crate) fn has_processes(&self) -> bool {
        matches!(self, Self::Test(suite, _) if suite.processes)
    }

    /// Returns the contract that the work needs of the submission in this process, if any.
    pub(crate) fn needs(&self) -> Option<&'static str> {
        match self {
            Self::Test(suite, _) if suite.processes => None,
            Self::Test(suite, _) => suite.needs,
            Self::Scenario(explorer, _) => Some(explorer.needs),
        }
    }

    /// Returns the only clock that it runs on; none where either will do.
    pub(crate) fn clock(&self) -> Option<labrt::Clock> {
        match self {
            Self::Test(suite, _) => suite.clock,
            Self::Scenario(..) => None,
        }
    }

    /// Whether the random policy may hold its threads up.
    pub(crate) fn delays(&self) -> bool {
        match self {
            Self::Test(suite, test) => suite.delays || test.delays,
            Self::Scenario(..) => true,
        }
    }

    /// The constants of its network.
    fn knobs(&self) -> Knobs {
        match self {
            Self::Test(suite, test) => test.knobs_in(suite),
            Self::Scenario(_, scenario) => labkit::knobs(&scenario.network),
        }
    }

    /// The context in which it is done.
    pub(crate) fn context(&self, submission: Submission) -> Context {
        let context = Context::new(submission, Network::with_knobs(self.knobs()));
        match self {
            Self::Test(_, test) => context.with_steps(test.steps),
            Self::Scenario(..) => context,
        }
    }

    /// Does it, on the main thread of a world.
    pub(crate) fn run(&self, context: &Context) -> labkit::Result {
        match self {
            Self::Test(_, test) => {
                (test.run)(context).and_then(|()| context.conduct().expect_no_clients())
            }
            // A scenario ends at its time, whatever its clients are doing.
            Self::Scenario(explorer, scenario) => (explorer.play)(context, scenario),
        }
    }
}
