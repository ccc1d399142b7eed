//! Defines the work that a run executes, which is either a test of a suite or a scenario.

use labapi::Submission;
use labkit::{Context, Explorer, Suite, Test};
use labrpc::{Knobs, Network};
use protocol::{Failure, Limits, Request};
use scenario::Scenario;

use crate::{Harness, declared_limits};

/// The result of the function that runs a test or a scenario.
pub(crate) type WorkResult = Result<(), WorkError>;

/// The reason why a test or a scenario did not succeed.
#[derive(Debug)]
pub(crate) enum WorkError {
    /// The test failed.
    Failed(Failure),
    /// The submission does not implement the required contract. Contains the submission's name.
    NotImplemented(String),
}

/// The reason why a request cannot be run. This error is not the submission's fault.
#[derive(Debug)]
pub(crate) struct SetupError(pub(crate) String);

/// The test or scenario that a run executes.
pub enum Work {
    /// A test of a suite.
    Test(&'static Suite, &'static Test),
    /// A scenario, together with the lab's `Explorer`, which contains the function that runs the
    /// scenario.
    Scenario(Explorer, Scenario),
}

/// Extra time in a scenario's time limit, in seconds on the run's clock. The limit also includes
/// the safety phase, in which faults are injected, and the time to recover from the faults. The
/// margin covers calls into the submission that block although they should return immediately.
const SCENARIO_MARGIN_S: f64 = 30.0;

impl Work {
    /// Finds the test or scenario that `request` specifies.
    ///
    /// # Errors
    /// Returns an error if the test is unknown, or if the scenario is invalid or has no explorer.
    pub(crate) fn find(harness: Harness, request: &Request) -> Result<Self, SetupError> {
        if let Some(scenario) = &request.scenario {
            let scenario: Scenario = scenario
                .parse()
                .map_err(|error| SetupError(format!("cannot parse the scenario: {error}")))?;
            let explorer = harness.find_explorer(&request.test, &scenario).ok_or_else(|| {
                SetupError(scenario.contract.as_ref().map_or_else(
                    || {
                        "this lab cannot run scenarios, because its `LAB` definition has no \
                         `explorer`. See docs/extending.md"
                            .into()
                    },
                    |kind| {
                        format!(
                            "cannot run a scenario for the API `{kind}`, because no `LAB` \
                             definition has an `explorer` for that API. See docs/extending.md"
                        )
                    },
                ))
            })?;
            return Ok(Self::Scenario(explorer, scenario));
        }
        let unknown_test = || {
            SetupError(format!("the test program does not contain a test named `{}`", request.test))
        };
        let (suite, test) = harness.find_test(&request.test).ok_or_else(unknown_test)?;
        Ok(Self::Test(suite, test))
    }

    /// Returns the limits that the test declares, or the time limit that the scenario needs.
    pub(crate) fn default_limits(&self) -> Limits {
        match self {
            Self::Test(_, test) => declared_limits(test),
            Self::Scenario(explorer, scenario) => {
                let safety_s = f64::from(scenario.until.0) / 1000.0;
                // Allow twice the catch-up time, because a majority of the servers catches up first
                // and the other servers follow.
                let catch_up_s = 2.0 * scenario.catch_up_time().as_secs_f64();
                let time_s = safety_s + explorer.recovery_s + catch_up_s + SCENARIO_MARGIN_S;
                Limits { time_s: Some(time_s), ..protocol::limits::DEFAULTS }
            }
        }
    }

    /// Returns whether the test spawns the submission's processes itself. In that case, the judge's
    /// process does not need the submission.
    pub(crate) fn spawns_processes(&self) -> bool {
        matches!(self, Self::Test(suite, _) if suite.processes)
    }

    /// Returns the contract that the submission must implement in this process, if any.
    pub(crate) fn required_contract(&self) -> Option<&'static str> {
        match self {
            Self::Test(suite, _) if suite.processes => None,
            Self::Test(suite, _) => suite.needs,
            Self::Scenario(explorer, _) => Some(explorer.needs),
        }
    }

    /// Returns the clock that this test requires, or `None` if it runs on both clocks. A scenario
    /// requires no particular clock.
    pub(crate) fn required_clock(&self) -> Option<labrt::Clock> {
        match self {
            Self::Test(suite, _) => suite.clock,
            Self::Scenario(..) => None,
        }
    }

    /// Returns whether the random scheduling policy may delay threads during this test or scenario.
    pub(crate) fn allows_delays(&self) -> bool {
        match self {
            Self::Test(suite, test) => suite.delays || test.delays,
            Self::Scenario(..) => true,
        }
    }

    /// Returns the network parameters for this test or scenario.
    fn network_knobs(&self) -> Knobs {
        match self {
            Self::Test(suite, test) => test.knobs_in(suite),
            Self::Scenario(_, scenario) => labkit::knobs(&scenario.network),
        }
    }

    /// Creates the `Context` in which the test or scenario runs.
    pub(crate) fn create_context(&self, submission: Submission) -> Context {
        let context = Context::new(submission, Network::with_knobs(self.network_knobs()));
        match self {
            Self::Test(_, test) => context.with_steps(test.steps),
            Self::Scenario(..) => context,
        }
    }

    /// Runs the test or plays the scenario. Call this on the main thread of a `labrt` world.
    pub(crate) fn run(&self, context: &Context) -> labkit::Result {
        match self {
            Self::Test(_, test) => {
                (test.run)(context).and_then(|()| context.conduct().expect_no_clients())
            }
            // Unlike a test, a scenario ends at a fixed time, even if its clients are still
            // running.
            Self::Scenario(explorer, scenario) => (explorer.play)(context, scenario),
        }
    }
}
