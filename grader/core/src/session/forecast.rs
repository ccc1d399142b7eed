//! Estimates which runs a session with a deadline would have finished on an idle machine.
//!
//! The deadline is never extended. If a busy machine leaves too little time, a test is instead
//! judged on the runs that it had. This applies only to the tests that an idle machine would have
//! finished in time, so a slow submission gets no more points on a busy machine.

use std::time::Duration;

use protocol::{Cause, Clock};
use reports::Report;
use reports::model::TestReport;
use reports::remarks::Subject;
use reports::units::plural;
use runner::RunResult;
use runner::session_delay::{DelayMeter, Reading};

use super::Session;
use super::deadline::Deadline;
use super::queue::{Priority, RunOrder};
use crate::build::exploration::TEST_ID as EXPLORATION_ID;
use crate::explore::plan::SearchConfig;

/// The runs are spread over all tests only if their estimated time, multiplied by this factor,
/// still fits an idle machine. The factor allows for errors in the estimate.
const SAFETY_FACTOR: f64 = 1.1;

/// On a busy machine, at most this fraction of the time limit is reserved for the exploration.
const MAX_EXPLORATION_RESERVE: f64 = 0.1;

/// The runs of one test, and their cost.
#[derive(Clone, Debug, Default)]
struct TestCost {
    id: String,
    planned_runs: u64,
    finished_runs: u64,
    /// Number of finished runs that are undetermined because the load may have made them fail.
    disturbed_runs: u64,
    /// Total weight of the finished runs. See `run_weight`.
    weight: f64,
}

/// The time that a test still needs on an idle machine.
#[derive(Clone, Debug, PartialEq)]
struct MissingWork {
    id: String,
    seconds: f64,
    /// Whether any run of the test has finished. If not, the test cannot be judged.
    has_runs: bool,
}

/// Tracks the cost of a session's runs and the load on the machine.
#[derive(Debug)]
pub(crate) struct Forecast<'a> {
    session: &'a Session,
    deadline: Deadline,
    meter: &'a DelayMeter,
    /// The meter's reading before the first run.
    start: Reading,
    /// The costs of the tests, by their index in the session.
    tests: Vec<TestCost>,
    /// The exploration that follows the tests, if there is one.
    exploration: Option<Exploration>,
    /// Whether the tests were stopped before the deadline, to leave time for the exploration.
    has_yielded: bool,
}

/// The state of a session's exploration, which is limited by either runs or time.
#[derive(Debug)]
struct Exploration {
    cost: TestCost,
    max_time: Option<Duration>,
    /// The time that was left until the deadline when the exploration started.
    time_at_start: Option<Duration>,
    is_finished: bool,
}

impl<'a> Forecast<'a> {
    /// Creates a forecast for `session`, whose first run is about to start.
    pub(crate) fn new(
        session: &'a Session,
        search: Option<&SearchConfig>,
        deadline: Deadline,
        meter: &'a DelayMeter,
    ) -> Self {
        let cost = |id: &str, planned_runs| TestCost {
            id: id.to_owned(),
            planned_runs,
            ..TestCost::default()
        };
        let tests = session.tests.iter().enumerate();
        let tests = tests.map(|(index, test)| cost(&test.id, session.planned_runs(index)));
        let exploration = search.map(|search| Exploration {
            cost: cost(EXPLORATION_ID, search.max_runs.unwrap_or(0)),
            max_time: search.max_time,
            time_at_start: None,
            is_finished: false,
        });
        let start = meter.read();
        let tests = tests.collect();
        Self { session, deadline, meter, start, tests, exploration, has_yielded: false }
    }

    /// Records a finished run of the test with index `test`.
    pub(crate) fn record_run(&mut self, test: usize, result: &RunResult) {
        let shares = self.session.jobs.shares_per_run(self.session.tests[test].load);
        let is_disturbed = result.cause == Some(Cause::Machine)
            && result.record.as_ref().is_some_and(|record| record.cause == Some(Cause::Timing));
        self.tests[test].finished_runs += 1;
        self.tests[test].disturbed_runs += u64::from(is_disturbed);
        self.tests[test].weight += run_weight(result, shares);
    }

    /// Records a finished run of the exploration.
    pub(crate) fn record_explored_run(&mut self, result: &RunResult) {
        let shares = self.session.jobs.shares_per_run(runner::shares::Load::Core);
        if let Some(Exploration { cost, .. }) = &mut self.exploration {
            cost.finished_runs += 1;
            cost.weight += run_weight(result, shares);
        }
    }

    /// Records that the exploration starts now.
    pub(crate) fn start_exploration(&mut self) {
        if let Some(exploration) = &mut self.exploration {
            exploration.time_at_start = Some(self.deadline.remaining());
        }
    }

    /// Records that the exploration has ended without being cancelled.
    pub(crate) fn finish_exploration(&mut self) {
        if let Some(exploration) = &mut self.exploration {
            exploration.is_finished = true;
        }
    }

    /// Returns whether the deadline has passed, or the tests were stopped before the deadline to
    /// leave time for the exploration.
    pub(crate) fn is_out_of_time(&self) -> bool {
        self.has_yielded || self.deadline.is_expired()
    }

    /// Returns the best order for the remaining runs, or `None` if no further run of a test should
    /// start.
    ///
    /// If only the machine's load endangers the deadline, every test will be judged on the runs
    /// that it had. The runs are then spread evenly over the tests, and the exploration gets some
    /// of the time.
    pub(crate) fn choose_order(&mut self) -> Option<RunOrder> {
        let (delay, remaining) = (self.meter.read().delay(), self.deadline.remaining());
        let fits_idle_machine = || {
            let needed_s: f64 = self.missing_work().iter().map(|work| work.seconds).sum();
            needed_s * SAFETY_FACTOR <= (delay + remaining).as_secs_f64()
        };
        if delay.is_zero() || !fits_idle_machine() {
            return (!self.has_yielded).then_some(self.session.order);
        }
        let max_reserve = self.deadline.time_limit().mul_f64(MAX_EXPLORATION_RESERVE);
        self.has_yielded |= self.exploration.as_ref().is_some_and(|exploration| {
            remaining <= exploration.max_time.map_or(max_reserve, |time| time.min(max_reserve))
        });
        (!self.has_yielded).then_some(RunOrder::RoundRobin)
    }

    /// Returns the missing work, in the order in which an idle machine would have done it.
    fn missing_work(&self) -> Vec<MissingWork> {
        let exploration = self.exploration.as_ref();
        let costs = || self.tests.iter().chain(exploration.map(|exploration| &exploration.cost));
        let total_weight: f64 = costs().map(|cost| cost.weight).sum();
        let total_runs: u64 = costs().map(|cost| cost.finished_runs).sum();
        // Spread all the time so far over the finished runs. That time includes retries, cancelled
        // runs and the grader's own work.
        let total_s = self.meter.read().since(self.start).undelayed_time().as_secs_f64();
        let work = |cost: &TestCost| {
            let missing_runs = cost.planned_runs.saturating_sub(cost.finished_runs) as f64;
            let seconds = match cost.finished_runs {
                // The cost of this test is unknown, so assume that one average run is missing.
                0 => total_s / total_runs.max(1) as f64,
                runs => missing_runs * total_s * (cost.weight / total_weight) / runs as f64,
            };
            MissingWork { id: cost.id.clone(), seconds, has_runs: cost.finished_runs > 0 }
        };
        let unfinished = |priority| {
            let tests = self.tests.iter().enumerate().filter(move |(index, cost)| {
                cost.finished_runs < cost.planned_runs
                    && self.session.hang_tracker.priority(*index) == priority
            });
            tests.map(|(_, cost)| work(cost))
        };
        let unfinished_exploration = exploration.filter(|exploration| !exploration.is_finished);
        let exploration_work = unfinished_exploration.map(|exploration| {
            let by_runs = work(&exploration.cost);
            let Some(max_time) = exploration.max_time else { return by_runs };
            let spent = exploration.time_at_start.unwrap_or_default();
            let spent = spent.saturating_sub(self.deadline.remaining());
            MissingWork { seconds: max_time.saturating_sub(spent).as_secs_f64(), ..by_runs }
        });
        let tests = unfinished(Priority::Normal).chain(unfinished(Priority::Low));
        tests.chain(exploration_work).collect()
    }

    /// Removes the real-clock runs that the load left undetermined from `report`, if the report
    /// goes to a grading platform. With such runs, the platform would get no result at all.
    pub(crate) fn discard_disturbed_runs(&self, report: &mut Report) {
        let has_only_disturbed_errors = |test: &TestReport| {
            let cost = self.tests.iter().find(|cost| cost.id == test.id);
            test.errors > 0 && cost.is_some_and(|cost| cost.disturbed_runs == test.errors)
        };
        let affected = || report.tests().filter(|test| has_only_disturbed_errors(test));
        let runs: u64 = affected().map(|test| test.errors).sum();
        if runs == 0 || !self.deadline.is_for_platform() {
            return;
        }
        let consequence = if affected().all(|test| test.runs > 0) {
            "The tests were judged on their other runs"
        } else {
            "A test without other runs gives no points, so the score may be too low. Submit again, \
             or ask the course staff to grade the submission again"
        };
        report.discard_undetermined_runs(has_only_disturbed_errors);
        let runs = plural(runs, "run");
        let note = format!("the machine was too busy to judge {runs}. {consequence}");
        report.add_note(&note, Subject::Deadline);
    }

    /// Changes `report` so that the tests that an idle machine would have finished are judged on
    /// the runs that they had. Adds a note that explains this. Does nothing if the machine was not
    /// busy.
    pub(crate) fn excuse_missing_runs(&self, report: &mut Report) {
        let delay = self.meter.read().delay();
        let missing_work = self.missing_work();
        if delay.is_zero() || missing_work.is_empty() {
            return;
        }
        let unused_time = if self.has_yielded { self.deadline.remaining() } else { Duration::ZERO };
        let excused = excused_tests(&missing_work, (delay + unused_time).as_secs_f64());
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            if excused.contains(&test.id.as_str()) {
                test.planned = test.runs + test.errors;
            }
        }
        let not_run = missing_work.iter().filter(|work| !work.has_runs).count();
        let too_slow = missing_work.len() - not_run - excused.len();
        // In an interim report, the other tests may still finish.
        let [too_slow, not_run] = if self.is_out_of_time() { [too_slow, not_run] } else { [0, 0] };
        report.add_note(&busy_note(delay, excused.len(), too_slow, not_run), Subject::Deadline);
    }
}

/// Returns a number that is proportional to the time that a run occupies on an idle machine.
/// `shares` is the run's part of the machine.
fn run_weight(result: &RunResult, shares: usize) -> f64 {
    /// The weight is positive, so that the sum of all weights can be used as a divisor.
    const MIN_SECONDS: f64 = 1e-6;
    // Prefer the CPU time of a simulated run, because it does not depend on the machine's load.
    let record = result.record.as_ref().filter(|_| result.clock == Clock::Sim);
    record.map_or(result.wall_s, |record| record.cpu_s).max(MIN_SECONDS) * shares as f64
}

/// Returns the IDs of the tests whose missing runs would have fitted into `available_s` more
/// seconds. As in the queue, every test gets its first run before any test gets the rest.
fn excused_tests(missing_work: &[MissingWork], available_s: f64) -> Vec<&str> {
    let (started, not_run): (Vec<_>, Vec<_>) = missing_work.iter().partition(|work| work.has_runs);
    let mut needed_s: f64 = not_run.iter().map(|work| work.seconds).sum();
    let fitting = started.into_iter().take_while(|work| {
        needed_s += work.seconds;
        needed_s <= available_s
    });
    fitting.map(|work| work.id.as_str()).collect()
}

/// Explains how a busy machine affected the result. The counts are numbers of unfinished tests.
fn busy_note(delay: Duration, excused: usize, too_slow: usize, not_run: usize) -> String {
    let delay = humantime::format_duration(Duration::from_secs(delay.as_secs().max(1)));
    let tests = |count: usize| plural(count as u64, "test");
    let mut sentences =
        vec![format!("the machine was busy, which delayed the grader by about {delay}")];
    if excused > 0 {
        let tests = tests(excused);
        sentences.push(format!("The grader therefore judged {tests} on the runs that finished"));
    }
    if too_slow > 0 {
        sentences.push(format!(
            "Even on an idle machine, the submission would have been too slow to finish {}",
            tests(too_slow)
        ));
    }
    if not_run > 0 {
        sentences.push(format!(
            "No time was left to run {}, so the score may be too low. Submit again, or ask the \
             course staff to grade the submission again",
            tests(not_run)
        ));
    }
    sentences.join(". ")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Runs `count` iterations of tests with the given costs in `order`, until `seconds` are used
    /// up. Returns the number of finished runs of each test.
    fn finished_runs(costs: &[f64], count: u64, order: RunOrder, mut seconds: f64) -> Vec<u64> {
        let queue = crate::session::queue::Queue::new(costs.len(), 0..count, order);
        let mut runs = vec![0; costs.len()];
        while let Some(job) = queue.pop(|_| Priority::Normal) {
            seconds -= costs[job.test];
            if seconds < 0.0 {
                break;
            }
            runs[job.test] += 1;
        }
        runs
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_busy_machine_credits_the_same_tests_as_an_idle_machine(
            costs in proptest::collection::vec(0.1..2.0, 8),
            count in 2..30_u64,
            limit_s in 80.0..200.0,
            speed in 0.2..0.9,
        ) {
            let fits = costs.iter().sum::<f64>() * count as f64 <= limit_s;
            let order = if fits { RunOrder::RoundRobin } else { RunOrder::TestByTest };
            let idle = finished_runs(&costs, count, RunOrder::TestByTest, limit_s);
            let busy = finished_runs(&costs, count, order, limit_s * speed);
            let used_s: f64 = costs.iter().zip(&busy).map(|(cost, runs)| cost * *runs as f64).sum();
            let work = |test: usize| MissingWork {
                id: test.to_string(),
                seconds: (count - busy[test]) as f64 * costs[test],
                has_runs: true,
            };
            let missing: Vec<_> = (0..8).filter(|test| busy[*test] < count).map(work).collect();
            let excused = excused_tests(&missing, limit_s - used_s);
            for test in 0..8 {
                let is_credited = busy[test] == count || excused.contains(&&*test.to_string());
                prop_assert_eq!(is_credited, idle[test] == count);
            }
        }
    }

    #[test]
    fn a_test_without_runs_is_never_excused() {
        let work = |id: &str, has_runs| MissingWork { id: id.to_owned(), seconds: 1.0, has_runs };
        let missing = [work("a", true), work("b", true), work("c", false)];
        assert_eq!(excused_tests(&missing, 100.0), ["a", "b"]);
        assert_eq!(excused_tests(&missing, 2.5), ["a"]);
    }

    #[test]
    fn the_note_explains_each_kind_of_unfinished_test() {
        assert_eq!(
            busy_note(Duration::from_secs(200), 5, 2, 1),
            "the machine was busy, which delayed the grader by about 3m 20s. The grader \
             therefore judged 5 tests on the runs that finished. Even on an idle machine, the \
             submission would have been too slow to finish 2 tests. No time was left to run 1 \
             test, so the score may be too low. Submit again, or ask the course staff to grade \
             the submission again"
        );
    }
}
