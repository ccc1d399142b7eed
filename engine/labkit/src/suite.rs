//! A lab, a suite and a test, as data.

use labrpc::Knobs;
use labrt::Clock;
use protocol::Effort;
use scenario::Scenario;

use crate::{Context, Failure, Limit};

/// Suites whose time a course limits as a whole. Suites of one name belong together.
#[derive(Clone, Copy, Debug)]
pub struct Together {
    /// The name of the suites as a whole.
    pub name: &'static str,
    /// Seconds on the clock in use that one iteration of all their tests may take.
    pub limit_s: f64,
}

/// A lab: all that a judge knows of it.
#[derive(Clone, Copy, Debug)]
pub struct Lab {
    /// The lab's suites, in the order of work on them. One with the id of an earlier suite
    /// adds its tests to that.
    pub suites: &'static [Suite],
    /// How scenarios are played to its solutions; none where they are not.
    pub explorer: Option<Explorer>,
}

impl Lab {
    /// A lab that has nothing but these suites.
    pub const fn of(suites: &'static [Suite]) -> Self {
        Self { suites, explorer: None }
    }
}

/// Plays the scenarios of an exploration, and those that a course keeps as tests.
#[derive(Clone, Copy, Debug)]
pub struct Explorer {
    /// The kind of the contract that it tests.
    pub needs: &'static str,
    /// Seconds on the clock in use that a run may take after the scenario's last event.
    pub recovery_s: f64,
    /// Plays a scenario to a fresh cluster. The context has the scenario's network.
    pub play: fn(&Context, &Scenario) -> Result<(), Failure>,
}

/// A course's suite.
#[derive(Clone, Copy, Debug)]
pub struct Suite {
    /// Short id: `part2`.
    pub id: &'static str,
    /// A title.
    pub title: &'static str,
    /// The course it comes from.
    pub course: &'static str,
    /// Seconds on the clock in use within which one iteration of all its tests should end.
    pub budget_s: f64,
    /// The suites that it is timed with, and their limit; none where nothing limits them as a
    /// whole.
    pub together: Option<Together>,
    /// The kind of the contract that it tests; none where it tests the toolkit itself.
    pub needs: Option<&'static str>,
    /// The constants of its network.
    pub knobs: Knobs,
    /// The only clock that its tests run on; none where either will do.
    pub clock: Option<Clock>,
    /// Whether the simulated clock's random policy may hold threads up for milliseconds. A suite
    /// that measures time exactly does without; it still runs threads in a random order.
    pub delays: bool,
    /// How much of the machine a run takes on the real clock.
    pub effort: Effort,
    /// Whether a run starts further processes, which talk to each other. All code of the submission
    /// then runs in them.
    pub processes: bool,
    /// The limits inside its tests that a course can set.
    pub limits: &'static [Limit],
    /// The tests, in the course's order.
    pub tests: &'static [Test],
}

impl Suite {
    /// Whether what it tests of a submission lives in processes of its own.
    pub fn has_nodes(&self) -> bool {
        self.needs.is_some() && !self.processes
    }

    /// A suite without tests, to be completed by `Suite { id: …, ..Suite::USUAL }`.
    pub const USUAL: Self = Self {
        id: "",
        title: "",
        course: "",
        budget_s: 60.0,
        together: None,
        needs: None,
        knobs: Knobs::comp385(),
        clock: None,
        delays: true,
        effort: Effort::Usual,
        processes: false,
        limits: &[],
        tests: &[],
    };
}

/// One test of a suite.
#[derive(Clone, Copy, Debug)]
pub struct Test {
    /// Id within its suite: `consensus-no-failure`.
    pub id: &'static str,
    /// The course's own name: `TestConsensusNoFailurePart2`.
    pub course_name: &'static str,
    /// One line: what a correct solution shows.
    pub description: &'static str,
    /// The course's numbered steps, in the words and in the order in which the test names them by
    /// [`Context::step`].
    pub steps: &'static [&'static str],
    /// Weight in a score.
    pub points: u32,
    /// Seconds on the clock in use after which a run fails.
    pub time_limit_s: f64,
    /// RPCs sent above which a run fails; none for no limit.
    pub rpc_limit: Option<u64>,
    /// Bytes sent and received above which a run fails; none for no limit.
    pub byte_limit: Option<u64>,
    /// The constants of its network, where they are not its suite's.
    pub knobs: Option<Knobs>,
    /// Whether threads may be held up, although its suite [does without](Suite::delays).
    pub delays: bool,
    /// Whether it takes about a minute of real time. Then `cargo test` leaves it out where there is
    /// no filter.
    pub is_long: bool,
    /// The test itself. It runs on the main thread of a world of its own.
    pub run: fn(&Context) -> Result<(), Failure>,
}

impl Test {
    /// The usual weight and limits of a course's test, to be completed by
    /// `Test { id: …, run: …, ..Test::USUAL }`: one point, 120 seconds, no limit on RPCs and bytes.
    pub const USUAL: Self = Self {
        id: "",
        course_name: "",
        description: "",
        steps: &[],
        points: 1,
        time_limit_s: 120.0,
        rpc_limit: None,
        byte_limit: None,
        knobs: None,
        delays: false,
        is_long: false,
        run: missing_run,
    };

    /// Whether its `run` was set. A test without one is refused.
    pub fn has_run(&self) -> bool {
        !std::ptr::fn_addr_eq(self.run, Self::USUAL.run)
    }

    /// The constants of its network, as a test of `suite`.
    pub fn knobs_in(&self, suite: &Suite) -> Knobs {
        self.knobs.unwrap_or(suite.knobs)
    }
}

/// The `run` of a test that has none. It is not inlined, so that it has one address.
#[inline(never)]
fn missing_run(_: &Context) -> Result<(), Failure> {
    Err(Failure::of_suite("the test has no `run`; name its function", None))
}

/// A [usual](Test::USUAL) test of these words and this function.
pub const fn test(
    id: &'static str,
    course_name: &'static str,
    description: &'static str,
    steps: &'static [&'static str],
    run: fn(&Context) -> Result<(), Failure>,
) -> Test {
    Test { id, course_name, description, steps, run, ..Test::USUAL }
}
