//! Estimates which runs a session with a deadline would have finished on an idle machine.
//!
//! The deadline is never extended. If a busy machine leaves too little time, the missing runs are
//! instead *excused*, so that they count as passed. This applies only to the tests that an idle
//! machine would have finished in time, so a slow submission gets no more points on a busy machine.

use std::time::Duration;

use grader_base::session_delay::{DelayMeter, Reading};
use protocol::{Cause, Clock};
use reports::Report;
use reports::model::TestReport;
use reports::remarks::Subject;
use reports::units::plural;
use runner::RunResult;

use super::Session;
use super::deadline::Deadline;
use super::pool::FinishedRun;
use super::queue::{Job, Priority, RunOrder};
use super::usual_time::UsualTime;
use crate::build::exploration::TEST_ID as EXPLORATION_ID;
use crate::cli::values::ExploreLimit;

/// Safety factor for the measured delay, which is the time that was lost because the machine was
/// busy. The factor is applied when deciding whether an idle machine would have finished all runs.
///
/// The real loss is larger than the measured delay. On a busy machine, programs evict each other's
/// data from the processor's caches, so the same work needs more CPU time.
const DELAY_TOLERANCE: f64 = 1.4;

/// On a busy machine, at most this fraction of the time limit is reserved for the exploration.
const MAX_EXPLORATION_RESERVE: f64 = 0.25;

/// The runs of one test, and their cost.
#[derive(Clone, Debug, Default)]
struct TestCost {
    id: String,
    planned_runs: u64,
    finished_runs: u64,
    /// Number of finished runs that have no verdict, because they may have failed only due to the
    /// load on the machine.
    disturbed_runs: u64,
    /// Sum of `run_weight` over the finished runs, which measures how much of the machine's time
    /// they needed.
    weight: f64,
    usual_time: UsualTime,
    /// The iterations of the cancelled runs that had taken far longer than the finished runs.
    suspected_hangs: Vec<u64>,
}

/// The time that all planned runs of a test need on an idle machine.
#[derive(Clone, Debug, PartialEq)]
struct Work {
    id: String,
    seconds: f64,
    progress: Progress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// No run has finished, so the test cannot be judged and its time is only a guess.
    NotRun,
    Partial,
    Finished,
}

/// Tracks the cost of a session's runs and the load on the machine.
#[derive(Debug)]
pub(crate) struct Forecast<'a> {
    session: &'a Session,
    deadline: Deadline,
    meter: &'a DelayMeter,
    /// The meter's reading before the first run.
    start: Reading,
    /// The time that an idle machine would have needed for the runs that have finished. It includes
    /// retries and the grader's own work.
    finished_time: Duration,
    /// The costs of the tests, by their index in the session.
    tests: Vec<TestCost>,
    /// The exploration that follows the tests, if there is one.
    exploration: Option<Exploration>,
    /// Whether the tests were stopped before the deadline, to leave time for the exploration.
    has_stopped_for_exploration: bool,
}

/// The progress of the search for bugs with random faults, which follows the tests. The search is
/// limited either by a number of runs or by a time.
#[derive(Debug)]
struct Exploration {
    cost: TestCost,
    max_time: Option<Duration>,
    is_finished: bool,
    /// Whether a cancelled run is suspected of hanging, which would fail the whole exploration.
    may_hang: bool,
}

impl<'a> Forecast<'a> {
    /// Creates a forecast for `session`, whose first run is about to start.
    pub(crate) fn new(
        session: &'a Session,
        exploration_limit: Option<ExploreLimit>,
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
        let exploration = exploration_limit.map(|limit| Exploration {
            cost: cost(EXPLORATION_ID, limit.runs().unwrap_or(0)),
            max_time: limit.time(),
            is_finished: false,
            may_hang: false,
        });
        Self {
            session,
            deadline,
            meter,
            start: meter.read(),
            finished_time: Duration::ZERO,
            tests: tests.collect(),
            exploration,
            has_stopped_for_exploration: false,
        }
    }

    /// Records a finished run of the test with index `test`.
    pub(crate) fn record_run(&mut self, test: usize, run: &FinishedRun) {
        let result = &run.result;
        let shares = self.session.jobs.shares_per_run(self.session.tests[test].load);
        let is_disturbed = result.cause == Some(Cause::Machine)
            && result.record.as_ref().is_some_and(|record| record.cause == Some(Cause::Timing));
        self.tests[test].finished_runs += 1;
        self.tests[test].disturbed_runs += u64::from(is_disturbed);
        self.tests[test].weight += run_weight(result, shares);
        self.tests[test].usual_time.record(run);
        self.finished_time = self.used_time();
    }

    /// Records that the run `job` was cancelled. If the run is suspected of hanging, it will not be
    /// excused.
    pub(crate) fn record_cancelled(&mut self, job: Job, run: &FinishedRun) {
        let cost = &mut self.tests[job.test];
        if cost.usual_time.suggests_hang(run) {
            cost.suspected_hangs.push(job.iteration);
        }
    }

    /// Records that a cancelled run of the exploration is suspected of hanging.
    pub(crate) fn record_explored_hang(&mut self) {
        if let Some(exploration) = &mut self.exploration {
            exploration.may_hang = true;
        }
    }

    /// Records a finished run of the exploration.
    pub(crate) fn record_explored_run(&mut self, result: &RunResult) {
        let shares = self.session.jobs.shares_per_run(runner::shares::Load::Core);
        if let Some(Exploration { cost, .. }) = &mut self.exploration {
            cost.finished_runs += 1;
            cost.weight += run_weight(result, shares);
        }
        self.finished_time = self.used_time();
    }

    /// Returns the time that an idle machine would have needed for all work since the first run.
    fn used_time(&self) -> Duration {
        self.meter.read().since(self.start).undelayed_time()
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
        self.has_stopped_for_exploration || self.deadline.is_expired()
    }

    /// Returns the best order for the remaining runs, or `None` if no further run of a test should
    /// start.
    ///
    /// On an idle machine, the tests are finished one after another. On a busy machine, each test
    /// first gets one run, so that every test can be judged. If an idle machine would have met the
    /// deadline, the remaining runs are then spread evenly over the tests, and some time is
    /// reserved for the exploration.
    pub(crate) fn choose_order(&mut self) -> Option<RunOrder> {
        if self.has_stopped_for_exploration {
            return None;
        }
        let delay = self.meter.read().delay();
        let remaining = self.deadline.remaining();
        if delay.is_zero() {
            let is_for_platform = self.deadline.is_for_platform();
            return Some(if is_for_platform { RunOrder::Sequential } else { self.session.order });
        }
        let needed_s: f64 = self.planned_work().iter().map(|work| work.seconds).sum();
        let available = self.used_time() + remaining + delay.mul_f64(DELAY_TOLERANCE);
        if needed_s > available.as_secs_f64() {
            return Some(RunOrder::TestByTest);
        }
        let max_reserve = self.deadline.time_limit().mul_f64(MAX_EXPLORATION_RESERVE);
        let reserve = self.exploration.as_ref().map(|exploration| {
            exploration.max_time.map_or(max_reserve, |time| time.min(max_reserve))
        });
        self.has_stopped_for_exploration = reserve.is_some_and(|reserve| remaining <= reserve)
            && self.tests.iter().all(|cost| cost.finished_runs > 0);
        (!self.has_stopped_for_exploration).then_some(RunOrder::RoundRobin)
    }

    /// Returns the estimated time and the progress of each test, in the order in which an idle
    /// machine would have run the tests.
    fn planned_work(&self) -> Vec<Work> {
        let exploration = self.exploration.as_ref();
        let costs = || self.tests.iter().chain(exploration.map(|exploration| &exploration.cost));
        let total_weight: f64 = costs().map(|cost| cost.weight).sum();
        let total_runs: u64 = costs().map(|cost| cost.finished_runs).sum();
        let total_s = self.finished_time.as_secs_f64();
        let work = |cost: &TestCost, planned_runs: u64| {
            let run_s = match cost.finished_runs {
                0 => total_s / total_runs.max(1) as f64,
                runs => total_s * (cost.weight / total_weight) / runs as f64,
            };
            let progress = match cost.finished_runs {
                runs if runs >= planned_runs => Progress::Finished,
                0 => Progress::NotRun,
                _ => Progress::Partial,
            };
            Work { id: cost.id.clone(), seconds: run_s * planned_runs as f64, progress }
        };
        let tests = |priority| {
            let tests = self.tests.iter().enumerate();
            tests.filter(move |(index, _)| self.session.hang_tracker.priority(*index) == priority)
        };
        // List the postponed and skipped tests first, and count only their finished runs. These
        // runs have already used up time, whereas the remaining runs come last, if at all.
        let postponed = [Priority::Skip, Priority::Hanging, Priority::Lost].map(tests);
        let postponed = postponed.into_iter().flatten();
        let postponed = postponed.map(|(_, cost)| work(cost, cost.finished_runs));
        let normal = tests(Priority::Normal).map(|(_, cost)| work(cost, cost.planned_runs));
        let exploration_work =
            exploration.map(|Exploration { cost, max_time, is_finished, .. }| {
                let planned_runs =
                    if *is_finished { cost.finished_runs } else { cost.planned_runs };
                match max_time.filter(|_| !is_finished) {
                    Some(time) => Work { seconds: time.as_secs_f64(), ..work(cost, u64::MAX) },
                    None => work(cost, planned_runs),
                }
            });
        postponed.chain(normal).chain(exploration_work).collect()
    }

    /// Removes from `report` the real-clock runs that have no verdict because the machine was too
    /// busy. This is done only if the report goes to a grading platform, because the platform would
    /// otherwise get no result at all.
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
            "These runs cost no points if another run of their test passed"
        } else {
            "A test without other runs gives no points, so the score may be too low. Submit again, \
             or ask the course staff to grade the submission again"
        };
        report.discard_undetermined_runs(has_only_disturbed_errors);
        let runs = plural(runs, "run");
        let note = format!("the machine was too busy to judge {runs}. {consequence}");
        report.add_note(&note, Subject::Deadline);
    }

    /// Adds a note to `report` for each test with a cancelled run that is suspected of hanging.
    pub(crate) fn report_suspected_hangs(&self, report: &mut Report) {
        if self.exploration.as_ref().is_some_and(|exploration| exploration.may_hang) {
            let note = "a run of the exploration may hang. When time ran out, it had taken far \
                        longer than the other runs. To check, run `grader explore`";
            report.add_note(note, Subject::Tests(vec![EXPLORATION_ID.to_owned()]));
        }
        for TestCost { id, suspected_hangs, .. } in &self.tests {
            let Some(iteration) = suspected_hangs.iter().min() else { continue };
            let note = format!(
                "a run of {id} may hang. When time ran out, it had taken far longer than the \
                 test's other runs, so it does not count as passed. To check, run `grader run \
                 {id} --count {} --seed {}`",
                iteration + 1,
                self.session.seed
            );
            report.add_note(&note, Subject::Tests(vec![id.clone()]));
        }
    }

    /// Changes `report` so that runs that are missing because of a busy machine cost no points.
    /// This applies only to the tests that an idle machine would have finished in time. A run that
    /// is suspected of hanging is not excused.
    ///
    /// Also adds a note that explains the change. Does nothing if the machine was not busy.
    pub(crate) fn excuse_missing_runs(&self, report: &mut Report) {
        let delay = self.meter.read().delay();
        let work = self.planned_work();
        let count = |progress| work.iter().filter(|work| work.progress == progress).count();
        if delay.is_zero() || report.tests().all(|test| test.missing_runs() == 0) {
            return;
        }
        let unused_time = if self.has_stopped_for_exploration {
            self.deadline.remaining()
        } else {
            Duration::ZERO
        };
        let available = self.used_time() + delay + unused_time;
        let tolerance = delay.mul_f64(DELAY_TOLERANCE - 1.0);
        let excused = excused_tests(&work, available.as_secs_f64(), tolerance.as_secs_f64());
        let too_slow = count(Progress::Partial) - excused.len();
        let (mut with_excuse, mut undecided) = (0, count(Progress::NotRun));
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            let index = self.tests.iter().position(|cost| cost.id == test.id);
            let priority = index.map(|index| self.session.hang_tracker.priority(index));
            if excused.contains(&test.id.as_str()) {
                test.excuse_runs(test.missing_runs().saturating_sub(self.unexcused_runs(index)));
                with_excuse += usize::from(test.excused_runs > 0);
            } else if priority != Some(Priority::Hanging) {
                continue;
            }
            // No run has passed, but the rule for flaky tests still allows points.
            let is_open = index.is_some_and(|index| !self.session.hang_tracker.is_lost(index));
            undecided +=
                usize::from(is_open && test.scored_as_passed() == 0 && test.missing_runs() > 0);
        }
        // Mention the slow tests and the tests without runs only if time has run out. In an interim
        // report, these tests may still finish.
        let [too_slow, undecided] =
            if self.is_out_of_time() { [too_slow, undecided] } else { [0, 0] };
        let mut note = busy_note(delay, with_excuse, too_slow, undecided);
        let is_flaky = |index: usize| {
            let test = report.tests().find(|test| test.id == self.tests[index].id);
            test.is_some_and(|test| test.excused_runs > 0 && test.failed > 0)
                && !self.session.hang_tracker.is_lost(index)
        };
        if (0..self.tests.len()).any(is_flaky) {
            note +=
                ". The missing runs of a flaky test count as passed, so the score may be too high";
        }
        report.add_note(&note, Subject::Deadline);
    }

    /// Returns how many missing runs of the test with index `test` count as failed because of a
    /// suspected hang. `None` stands for the exploration.
    fn unexcused_runs(&self, test: Option<usize>) -> u64 {
        match (test, &self.exploration) {
            (Some(test), _) => self.tests[test].suspected_hangs.len() as u64,
            (None, Some(exploration)) if exploration.may_hang => u64::MAX,
            (None, _) => 0,
        }
    }
}

/// Estimates the cost of a run, as its duration on an idle machine multiplied by `shares`. `shares`
/// says how much of the machine's capacity the run reserves. The result is used only to compare
/// runs with each other.
fn run_weight(result: &RunResult, shares: usize) -> f64 {
    /// Minimum duration of a run. It keeps every weight positive, so that dividing by the sum of
    /// the weights is safe.
    const MIN_SECONDS: f64 = 1e-6;
    // Prefer the CPU time of a simulated run, because it does not depend on the machine's load.
    let record = result.record.as_ref().filter(|_| result.clock == Clock::Sim);
    record.map_or(result.wall_s, |record| record.cpu_s).max(MIN_SECONDS) * shares as f64
}

/// Returns the IDs of the partly finished tests that an idle machine would have finished within
/// `available_s` seconds. If the total time of `work` exceeds `available_s` by at most
/// `tolerance_s`, all partly finished tests are returned.
fn excused_tests(work: &[Work], available_s: f64, tolerance_s: f64) -> Vec<&str> {
    let total_s: f64 = work.iter().map(|work| work.seconds).sum();
    let mut left_s = if total_s <= available_s + tolerance_s { f64::INFINITY } else { available_s };
    let fitting = work.iter().take_while(|work| {
        left_s -= work.seconds;
        left_s >= 0.0
    });
    fitting.filter(|work| work.progress == Progress::Partial).map(|work| work.id.as_str()).collect()
}

/// Returns a note that explains how a busy machine affected the result.
///
/// The counts are numbers of unfinished tests. `excused` tests lose no points for their missing
/// runs, `too_slow` tests would not have finished on an idle machine either, and `undecided` tests
/// have no passed run, but might have earned points with more runs.
fn busy_note(delay: Duration, excused: usize, too_slow: usize, undecided: usize) -> String {
    let delay = grader_base::duration::format(Duration::from_secs(delay.as_secs().max(1)));
    let tests = |count: usize| plural(count as u64, "test");
    let mut sentences =
        vec![format!("the machine was busy, which delayed the grader by about {delay}")];
    if excused > 0 {
        let tests = tests(excused);
        sentences.push(format!("Missing runs therefore cost no points in {tests}"));
    }
    if too_slow > 0 {
        sentences.push(format!(
            "Even an idle machine would probably not have finished {} in time",
            tests(too_slow)
        ));
    }
    if undecided > 0 {
        sentences.push(format!(
            "Too little time was left to judge {}, so the score may be too low. Submit again, or \
             ask the course staff to grade the submission again",
            tests(undecided)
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
        #[test]
        fn same_tests_earn_points_on_a_busy_and_an_idle_machine(
            costs in proptest::collection::vec(0.1..2.0, 8),
            count in 2..30_u64,
            limit_s in 80.0..200.0,
            speed in 0.2..0.9,
        ) {
            let fits = costs.iter().sum::<f64>() * count as f64 <= limit_s;
            let order = if fits { RunOrder::RoundRobin } else { RunOrder::TestByTest };
            let idle = finished_runs(&costs, count, RunOrder::Sequential, limit_s);
            let busy = finished_runs(&costs, count, order, limit_s * speed);
            let work = |test: usize| Work {
                id: test.to_string(),
                seconds: count as f64 * costs[test],
                progress: if busy[test] < count { Progress::Partial } else { Progress::Finished },
            };
            let work: Vec<_> = (0..8).map(work).collect();
            let excused = excused_tests(&work, limit_s, 0.0);
            for test in 0..8 {
                let is_credited = busy[test] == count || excused.contains(&&*test.to_string());
                prop_assert_eq!(is_credited, idle[test] == count);
            }
        }
    }

    #[test]
    fn time_tolerance_applies_only_if_all_tests_would_then_finish() {
        let work = |id: &str, progress| Work { id: id.to_owned(), seconds: 1.0, progress };
        let work = [
            work("a", Progress::Partial),
            work("b", Progress::Partial),
            work("c", Progress::NotRun),
        ];
        assert_eq!(excused_tests(&work, 1.5, 1.0), ["a"]);
        assert_eq!(excused_tests(&work, 1.5, 1.6), ["a", "b"]);
    }

    #[test]
    fn busy_machine_note_explains_each_kind_of_unfinished_test() {
        assert_eq!(
            busy_note(Duration::from_secs(200), 5, 2, 1),
            "the machine was busy, which delayed the grader by about 3m 20s. Missing runs \
             therefore cost no points in 5 tests. Even an idle machine would probably not have \
             finished 2 tests in time. Too little time was left to judge 1 test, so the score may \
             be too low. Submit again, or ask the course staff to grade the submission again"
        );
    }
}
