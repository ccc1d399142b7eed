//! A lab, a suite and a test, as data.

use labrpc::Knobs;
use labrt::Clock;
pub use protocol::Weight;
use scenario::Scenario;

#[doc(hidden)]
#[expect(deprecated, reason = "it keeps its earlier path")]
pub use crate::deprecated::Together;
use crate::{Context, Failure, Limit};

/// One time limit for several suites, such as "all tests of Raft within 10 minutes". Each of them
/// names it in [`Suite::together`].
///
/// ```
/// use labkit::{SharedTimeLimit, Suite};
///
/// const ALL: SharedTimeLimit = SharedTimeLimit { name: "Lab 3", limit_s: 600.0 };
/// const PART_A: Suite = Suite { id: "3a", together: Some(ALL), ..Suite::DEFAULT };
/// const PART_B: Suite = Suite { id: "3b", together: Some(ALL), ..Suite::DEFAULT };
/// ```
#[derive(Clone, Copy, Debug)]
pub struct SharedTimeLimit {
    /// The limit's name in reports. Suites whose limits have the same name share one limit.
    pub name: &'static str,
    /// Seconds on the clock in use that one run of each of their tests may take in all.
    pub limit_s: f64,
}

/// All tests of a lab. A course's `suite` crate exports it as `LAB`.
///
/// ```
/// use labkit::{Lab, Suite};
///
/// pub const LAB: Lab = Lab::of(&[
///     Suite { id: "basics", needs: Some("store"), ..Suite::DEFAULT },
///     Suite { id: "faults", needs: Some("store"), ..Suite::DEFAULT },
/// ]);
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Lab {
    /// The lab's suites, in the order in which students work on them. A suite with the id of an
    /// earlier one, also of another lab, adds its tests to that one.
    pub suites: &'static [Suite],
    /// How `grader explore` and scenarios run on this lab; `None` if they cannot.
    pub explorer: Option<Explorer>,
}

impl Lab {
    /// Returns a lab with these `suites` and without an explorer.
    pub const fn of(suites: &'static [Suite]) -> Self {
        Self { suites, explorer: None }
    }
}

/// Runs scenarios on a lab: those that `grader explore` draws, and those that a course keeps as
/// tests.
///
/// `lab.toml` must also give the sizes of the clusters, in `explore-servers`.
///
/// ```
/// # use labkit::doctest;
/// use labkit::player::{Player, Workload};
/// use labkit::{Context, Explorer, Lab, Result, Scenario};
///
/// pub const LAB: Lab =
///     Lab { suites: &[], explorer: Some(Explorer { needs: "store", recovery_s: 30.0, play }) };
///
/// fn play(ctx: &Context, scenario: &Scenario) -> Result {
///     let cluster = doctest::cluster(ctx, scenario.servers)?;
///     Player::new(&cluster, Idle).play_and_heal(scenario)?;
///     // All faults have ended, so the test may demand progress.
///     let answer = cluster.call(0, &doctest::put("x", "1"), 10 * doctest::SECOND);
///     answer.map(drop).ok_or_else(|| ctx.overdue("the put has not returned"))
/// }
///
/// struct Idle;
/// impl Workload for Idle {
///     fn submit(&mut self, _servers: &[usize], _count: u32) -> String {
///         String::new()
///     }
/// }
/// # doctest::run(|ctx| play(ctx, &"servers 3; until 2s; 1 restart 1".parse().unwrap()));
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Explorer {
    /// The [kind](labapi::Contract::KIND) of the contract that it tests.
    pub needs: &'static str,
    /// Seconds on the clock in use that a run may take after the scenario's last event.
    pub recovery_s: f64,
    /// Starts a cluster, plays the scenario to it, and checks the result. The context's network
    /// already has the scenario's losses and delays.
    pub play: fn(&Context, &Scenario) -> Result<(), Failure>,
}

/// A group of tests of one contract. `grader run --suite ID` runs it.
///
/// Set the fields that you need, and take the others from [`Suite::DEFAULT`].
///
/// ```
/// use labkit::{Limit, Suite, Test};
///
/// const CALL: Limit = Limit::new("call-s", 5.0, "seconds for one call");
///
/// const SUITE: Suite = Suite {
///     id: "store",
///     title: "A replicated store",
///     needs: Some("store"),
///     limits: &[CALL],
///     tests: &[Test { id: "starts", run: |_ctx| Ok(()), ..Test::DEFAULT }],
///     ..Suite::DEFAULT
/// };
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Suite {
    /// The suite's name in commands and settings, such as `part2`.
    pub id: &'static str,
    /// The suite's heading in reports.
    pub title: &'static str,
    /// The name of the course that the suite comes from, for `grader list`.
    pub course: &'static str,
    /// Seconds on the clock in use that one run of each of its tests should take in all. A suite
    /// that takes longer is reported as slow.
    pub budget_s: f64,
    /// The time limit that it shares with other suites; `None` if it shares none.
    #[doc(alias = "shared_time_limit")]
    pub together: Option<SharedTimeLimit>,
    /// The [kind](labapi::Contract::KIND) of the contract that it tests. `None` is only for tests
    /// of the toolkit itself: a course's suite must name one.
    pub needs: Option<&'static str>,
    /// The delays and the rates of loss of its network. Most apply only after a test makes the
    /// network unreliable.
    pub knobs: Knobs,
    /// The only clock that its tests run on; `None` if they run on both.
    pub clock: Option<Clock>,
    /// Whether the simulated clock may hold a thread up for some milliseconds. Set it to `false` in
    /// a suite that measures time exactly; threads still run in a random order.
    pub delays: bool,
    /// How much of the machine a run takes on the real clock.
    ///
    /// ```
    /// use labkit::{Suite, Weight};
    ///
    /// const STRESS: Suite = Suite { effort: Weight::Heavy, ..Suite::DEFAULT };
    /// ```
    #[doc(alias = "weight")]
    pub effort: Weight,
    /// Whether its tests start processes of the submission themselves, as those of MapReduce do. No
    /// code of the submission then runs anywhere else.
    pub processes: bool,
    /// The limits that its tests read. A course can set those that are listed here in
    /// `grader.toml`.
    pub limits: &'static [Limit],
    /// Its tests, in the order in which reports list them.
    pub tests: &'static [Test],
}

impl Suite {
    /// Whether what it tests of a submission lives in processes of its own.
    #[doc(hidden)]
    pub fn has_nodes(&self) -> bool {
        self.needs.is_some() && !self.processes
    }

    /// The defaults for `Suite { id: …, ..Suite::DEFAULT }`: a budget of 60 s, both clocks, threads
    /// that may be held up, the network of [`Knobs::comp385`], and no tests or limits.
    pub const DEFAULT: Self = Self {
        id: "",
        title: "",
        course: "",
        budget_s: 60.0,
        together: None,
        needs: None,
        knobs: Knobs::comp385(),
        clock: None,
        delays: true,
        effort: Weight::Normal,
        processes: false,
        limits: &[],
        tests: &[],
    };
}

/// One test: a function, with its name, points and limits. `grader` runs it many times, each time
/// with another seed.
///
/// Set the fields that you need, and take the others from [`Test::DEFAULT`].
///
/// ```
/// # use labkit::doctest;
/// use labkit::{Context, Result, Test};
///
/// const RESTARTS: Test = Test {
///     id: "restarts",
///     description: "A server starts again after a crash",
///     points: 2,
///     run: restarts,
///     ..Test::DEFAULT
/// };
///
/// fn restarts(ctx: &Context) -> Result {
///     doctest::cluster(ctx, 3)?.restart(0)
/// }
/// # doctest::run(RESTARTS.run);
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Test {
    /// The test's name within its suite, such as `basic-agreement`. Commands call it `SUITE/ID`.
    pub id: &'static str,
    /// Another name that the course has for the test, such as `TestBasicAgree3B`; empty if there is
    /// none.
    pub course_name: &'static str,
    /// One line that says what a correct solution shows in this test.
    pub description: &'static str,
    /// The names of the test's steps, to which [`Context::step`] refers by number. It is empty for
    /// a test that names its steps with [`Context::at`].
    pub steps: &'static [&'static str],
    /// The points that passing the test earns, unless `grader.toml` sets others.
    pub points: u32,
    /// Seconds on the clock in use after which a run fails.
    pub time_limit_s: f64,
    /// The most RPCs that a run may send; `None` for no limit.
    pub rpc_limit: Option<u64>,
    /// The most bytes that a run's RPCs may send and receive; `None` for no limit.
    pub byte_limit: Option<u64>,
    /// The delays and the rates of loss of this test's network; `None` for those of its suite.
    pub knobs: Option<Knobs>,
    /// Whether the simulated clock may hold threads up in this test although [`Suite::delays`] is
    /// `false`.
    pub delays: bool,
    /// Whether it takes about a minute of real time. `cargo test` then runs it only if a filter
    /// names it.
    pub is_long: bool,
    /// The test function. It returns an error to fail the run.
    pub run: fn(&Context) -> Result<(), Failure>,
}

impl Test {
    /// The defaults for `Test { id: …, run: …, ..Test::DEFAULT }`: one point, a time limit of 120
    /// s, and no limit on RPCs or bytes. `grader` refuses a test that keeps the default `run`.
    pub const DEFAULT: Self = Self {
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
    #[doc(hidden)]
    pub fn has_run(&self) -> bool {
        !std::ptr::fn_addr_eq(self.run, Self::DEFAULT.run)
    }

    /// The constants of its network, as a test of `suite`.
    #[doc(hidden)]
    pub fn knobs_in(&self, suite: &Suite) -> Knobs {
        self.knobs.unwrap_or(suite.knobs)
    }
}

/// The `run` of a test that has none. It is not inlined, so that it has one address.
#[inline(never)]
fn missing_run(_: &Context) -> Result<(), Failure> {
    Err(Failure::of_suite("the test has no `run`; name its function", None))
}

/// Returns a [`Test`] with the fields of these names, and with [`Test::DEFAULT`] for the others.
///
/// ```
/// use labkit::Test;
/// use labkit::suite::test;
///
/// const IDLE: Test = test("idle", "TestIdle", "Nothing happens", &["1. Wait"], |ctx| {
///     ctx.step(1);
///     Ok(())
/// });
/// assert_eq!(IDLE.points, 1);
/// ```
pub const fn test(
    id: &'static str,
    course_name: &'static str,
    description: &'static str,
    steps: &'static [&'static str],
    run: fn(&Context) -> Result<(), Failure>,
) -> Test {
    Test { id, course_name, description, steps, run, ..Test::DEFAULT }
}
