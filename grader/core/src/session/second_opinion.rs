//! Reruns tests on the real clock after they failed in simulation, and decides which result is
//! used.
//!
//! The simulation may differ from a real machine in unknown ways. Such a difference makes most runs
//! of a test fail. Rare failures are exactly the bugs that simulation should find, so they are kept
//! unless a race in the course's own code causes them.
//!
//! A submission could also fail on purpose in simulation. A pass that replaces a simulated failure
//! is therefore always marked as disputed.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use grader_go::settings::Disputes;
use protocol::{Clock, FailureKind, Request};
use reports::model::TestReport;
use reports::remarks::Subject;
use reports::{Report, SecondOpinion, TestVerdict};
use runner::shares::Holder;
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::event::{Event, Reporter};
use super::pool::{self, Message};
use super::queue::Job;

/// Number of real-clock runs that each test gets before any test gets more.
const INITIAL_RUNS: u64 = 3;

/// Maximum number of real-clock runs of one test. More runs would add little information, even if
/// they are fast.
const MAX_RUNS: u64 = 1000;

/// The results of the real-clock runs so far, by the index of the test in the session.
type Opinions = BTreeMap<usize, SecondOpinion>;

/// The limits on the real-clock runs of one submission.
#[derive(Clone, Copy, Debug)]
pub struct RealClockBudget {
    /// Time limit for all real-clock runs together.
    time: Duration,
    /// Maximum number of real-clock runs of one test.
    max_runs: u64,
}

impl RealClockBudget {
    /// Creates a budget that allows `INITIAL_RUNS` runs per test and `time` in total. These few
    /// runs are enough if a person reviews the result.
    pub fn for_review(time: Duration) -> Self {
        Self { time, max_runs: INITIAL_RUNS }
    }

    /// Creates a budget that allows as many runs as fit into `time`, up to `MAX_RUNS` per test. Use
    /// it for a grading platform that awards the points immediately.
    pub fn for_platform(time: Duration) -> Self {
        Self { time, max_runs: MAX_RUNS }
    }
}

/// Reruns the tests of a session on the real clock.
#[derive(Clone, Copy)]
pub struct RealClockRunner<'a> {
    pub session: &'a Session,
    /// Holds the submission's share of the CPU, and measures how much time the submission has used.
    pub holder: &'a Holder<'a>,
    /// Stops the real-clock runs before the budget is used up.
    pub cancel: &'a CancelToken,
    /// The limits on the real-clock runs. `None` disables these runs.
    pub budget: Option<RealClockBudget>,
}

impl RealClockRunner<'_> {
    /// Handles the runs in `report` that failed in simulation. With `Disputes::Simulated`, the
    /// failures count as they are. Otherwise, tests are rerun on the real clock if there is a
    /// `budget`. A pass that replaces a simulated failure is marked as disputed.
    pub fn resolve_disputes(
        self,
        report: &mut Report,
        disputes: Disputes,
        reporter: &mut dyn Reporter,
    ) {
        if disputes == Disputes::Simulated {
            if report.tests().any(|test| test.replaced_runs > 0) {
                let note = "runs that passed only in a second attempt are graded as failed, \
                            because the `[go]` settings contain `disputes = \"simulated\"`";
                report.add_note(note, Subject::Session);
            }
            return report.fail_replaced_runs(|_| true);
        }
        let Some(budget) = self.budget else { return };
        let start = Instant::now();
        let earlier_cpu_time = self.holder.cpu_time();
        let mut opinions = self.collect_opinions(report, budget, reporter);
        report.add_time(start.elapsed(), self.holder.cpu_time().saturating_sub(earlier_cpu_time));
        let is_excused = |test: &&TestReport| {
            let opinion = self.test_index(test).and_then(|index| opinions.get(&index));
            fails_rarely(test) && opinion.is_some_and(SecondOpinion::passes)
        };
        let raced_ids: Vec<_> = report.tests().filter(is_excused).map(|test| &*test.id).collect();
        let note = reports::remarks::listed(&raced_ids).map(|tests| {
            format!(
                "the course's own code seems to have a race condition. These tests fail only if \
                 the simulation interrupts goroutines inside the course's code: {tests}"
            )
        });
        let subject = Subject::Tests(raced_ids.into_iter().map(str::to_owned).collect());
        if let Some(note) = note {
            report.add_note(&note, subject);
        }
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.second_opinion = self.test_index(test).and_then(|index| opinions.remove(&index));
        }
        add_note_on_unchecked_tests(report);
        report.fail_replaced_runs(|test| {
            test.second_opinion.as_ref().is_some_and(|opinion| opinion.failure.is_some())
        });
        report.dispute_replaced_runs();
    }

    /// Returns the index of `test` in the session, or `None` if the test cannot be rerun on the
    /// real clock.
    fn test_index(self, test: &TestReport) -> Option<usize> {
        self.session.real_clock_tests.iter().position(|planned| planned.id == test.id)
    }

    /// Reruns the tests of `report` that need a check on the real clock, and returns the results. A
    /// test for which no time was left gets an empty result.
    fn collect_opinions(
        self,
        report: &Report,
        budget: RealClockBudget,
        reporter: &mut dyn Reporter,
    ) -> Opinions {
        let eligible = || {
            let tests = report.tests().filter(|test| can_be_overruled(test));
            tests.filter_map(|test| Some((test, self.test_index(test)?)))
        };
        let mut by_failure = BTreeMap::<_, Vec<_>>::new();
        for (test, index) in eligible().filter(|(test, _)| fails_often(test)) {
            by_failure.entry(test.failure_key()).or_default().push((test, index));
        }
        // Among tests that fail in the same way, rerun the shortest test first. If that test also
        // fails on the real clock, the other tests are not rerun.
        let median_time =
            |test: &TestReport| test.virtual_s.map_or(f64::MAX, |spread| spread.median);
        for tests in by_failure.values_mut() {
            tests.sort_by(|a, b| median_time(a.0).total_cmp(&median_time(b.0)));
        }
        let end = self.holder.used().saturating_add(budget.time);
        let mut run_round = |opinions: &mut Opinions, runs: Range<u64>| {
            let tests =
                opinions.values().filter(|opinion| opinion.failure.is_none()).count() as u64;
            if tests > 0 && !runs.is_empty() && !self.should_stop(end) {
                reporter.on_event(&Event::Confirming {
                    tests,
                    run: runs.start + 1,
                    max_runs: budget.max_runs,
                });
                self.run_iterations(opinions, runs, end);
            }
        };
        let mut first_runs = |indices: BTreeSet<usize>| {
            let mut opinions =
                indices.into_iter().map(|index| (index, SecondOpinion::default())).collect();
            (0..INITIAL_RUNS).for_each(|run| run_round(&mut opinions, run..run + 1));
            opinions
        };
        let mut results = first_runs(by_failure.values().map(|tests| tests[0].1).collect());
        let unconfirmed =
            by_failure.values().filter(|tests| results[&tests[0].1].failure.is_none());
        let mut rest: BTreeSet<_> =
            unconfirmed.flat_map(|tests| &tests[1..]).map(|(_, index)| *index).collect();
        // Runs that hang or are very slow only in simulation can prevent other tests from running.
        // If a test passes on the real clock, the tests with missing runs are rerun too.
        let should_catch_up =
            results.values().any(SecondOpinion::passes) && !self.session.fail_fast;
        let needs_runs = |test: &TestReport| match test.missing_runs() {
            0 => test.replaced_runs > 0,
            _ => should_catch_up,
        };
        let unfailed = eligible().filter(|(test, _)| test.failed == 0 && needs_runs(test));
        rest.extend(unfailed.map(|(_, index)| index));
        results.extend(first_runs(rest));
        let is_over = || self.should_stop(end);
        let rarely_failing = eligible().filter(|(test, _)| fails_rarely(test));
        let raced_tests =
            rarely_failing.filter(|test| !is_over() && self.is_course_race(*test, &is_over));
        results.extend(first_runs(raced_tests.map(|(_, index)| index).collect()));
        run_round(&mut results, INITIAL_RUNS..budget.max_runs);
        results
    }

    /// Returns whether the real-clock runs must stop, because they were cancelled or the
    /// submission's used time has reached `end`.
    fn should_stop(self, end: Duration) -> bool {
        self.cancel.is_cancelled() || self.holder.used() >= end
    }

    /// Executes `iterations` on the real clock for each test in `opinions` that has not yet failed
    /// on that clock.
    fn run_iterations(self, opinions: &mut Opinions, iterations: Range<u64>, end: Duration) {
        let Ok(cancel) = CancelToken::new() else { return };
        let unfailed = opinions.iter().filter(|(_, opinion)| opinion.failure.is_none());
        let unfailed: Vec<usize> = unfailed.map(|(test, _)| *test).collect();
        let jobs = |iteration| unfailed.iter().map(move |test| Job { test: *test, iteration });
        let jobs: Vec<Job> = iterations.flat_map(jobs).collect();
        let workers = jobs.len().min(self.session.worker_count()) as u64;
        let failed = self.session.tests.iter().map(|_| AtomicBool::new(false)).collect();
        let round =
            RealClockBatch { session: self.session, jobs, next: AtomicUsize::new(0), failed };
        pool::run_all(&round, workers, self.holder, &cancel, |message| {
            if self.should_stop(end) {
                cancel.cancel();
            }
            let Message::Finished(job, run) = message else { return };
            let opinion = opinions.entry(job.test).or_default();
            match run.result.failure() {
                None => opinion.passed += 1,
                Some(failure) if failure.kind.says_nothing() => {}
                Some(failure) => opinion.failure = Some(protocol::cut(&failure.full_message())),
            }
        });
    }
}

/// Adds a note that lists the tests that were not rerun, because the real clock has confirmed the
/// same failure in another test.
fn add_note_on_unchecked_tests(report: &mut Report) {
    let is_unchecked = |test: &&TestReport| {
        let confirms = |other: &TestReport| {
            other.second_opinion.is_some() && other.failure_key() == test.failure_key()
        };
        let needs_opinion = can_be_overruled(test) && fails_often(test);
        needs_opinion && test.second_opinion.is_none() && report.tests().any(confirms)
    };
    let ids: Vec<_> = report.tests().filter(is_unchecked).map(|test| &*test.id).collect();
    let Some(tests) = reports::remarks::listed(&ids) else { return };
    let note = format!(
        "these tests were not rerun on the real clock, because another test has the same failure \
         on both clocks: {tests}"
    );
    report.add_note(&note, Subject::Runs);
}

/// Returns whether real-clock runs may overrule the simulated result of `test`.
///
/// This requires that the test has not failed on the real clock. It also requires that the checkers
/// found no violation and no denied warning, because the checkers do not observe real-clock runs.
fn can_be_overruled(test: &TestReport) -> bool {
    let mut failures = test.failures.iter();
    let has_violation = test.properties.iter().any(|property| property.violated > 0)
        || failures
            .any(|failure| failure.property.is_some() || failure.kind == FailureKind::Safety);
    !has_violation && !test.has_denied_warning() && test.real_clock_failures == 0
}

/// Returns whether at least half of the runs of `test` failed.
fn fails_often(test: &TestReport) -> bool {
    matches!(test.verdict, TestVerdict::Fail | TestVerdict::Flaky) && test.failed * 2 >= test.runs
}

/// Returns whether some runs of `test` failed, but fewer than half.
fn fails_rarely(test: &TestReport) -> bool {
    test.verdict == TestVerdict::Flaky && !fails_often(test)
}

/// A batch of runs on the real clock. These runs mostly sleep, so several of them share one CPU
/// core.
struct RealClockBatch<'a> {
    session: &'a Session,
    jobs: Vec<Job>,
    next: AtomicUsize,
    /// For each test of the session, whether any of its runs in this batch did not pass.
    failed: Vec<AtomicBool>,
}

impl pool::RunSource for RealClockBatch<'_> {
    type Job = Job;

    fn next_job(&self) -> Option<Job> {
        let next = || self.jobs.get(self.next.fetch_add(1, Ordering::Relaxed)).copied();
        std::iter::from_fn(next).find(|job| !self.failed[job.test].load(Ordering::Relaxed))
    }

    fn required_shares(&self, job: &Job) -> usize {
        self.session.jobs.shares_per_run(self.session.real_clock_tests[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_for_test(job.test)
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        Request { clock: Clock::Real, ..self.session.request(*job, nonce) }
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.real_clock_tests[job.test].allowance.clone()
    }

    fn on_finished(&self, job: &Job, result: &RunResult, _: &CancelToken) {
        self.failed[job.test].fetch_or(!result.passed(), Ordering::Relaxed);
    }
}
