//! Decides what counts where a test fails in simulation and might pass on the real clock.
//!
//! A simulation differs from the machine in ways that nobody knows yet. Such a difference fails
//! most runs of a test, while a rare failure is what simulation is for, and stands unless it is the
//! course's own race. A submission can also fail on purpose, so a pass that replaces a simulated
//! failure is always a dispute.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use go_labs::settings::Disputes;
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

/// Real runs that each test gets before any test gets more.
const FIRST_RUNS: u64 = 3;

/// Real runs of a test after which more would tell little, however quick they are.
const MOST_RUNS: u64 = 1000;

/// The opinions so far, by the place of the test in the session.
type Opinions = BTreeMap<usize, SecondOpinion>;

/// The limits on the real runs of one submission.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// Time for all of them.
    time: Duration,
    /// Most runs of one test.
    runs: u64,
}

impl Budget {
    /// A few runs within `time`, since a person decides in the end.
    pub fn for_review(time: Duration) -> Self {
        Self { time, runs: FIRST_RUNS }
    }

    /// As many runs as fit into `time`, since a platform gives the points at once.
    pub fn for_platform(time: Duration) -> Self {
        Self { time, runs: MOST_RUNS }
    }
}

/// Runs the tests of a session on the real clock.
#[derive(Clone, Copy)]
pub struct RealClock<'a> {
    pub session: &'a Session,
    /// The submission's part of the machine, which also measures its time.
    pub holder: &'a Holder<'a>,
    /// Ends the runs before the budget does.
    pub cancel: &'a CancelToken,
    /// The limits on the runs; none where no second opinion is wanted.
    pub budget: Option<Budget>,
}

impl RealClock<'_> {
    /// Lets the simulated failures in `report` stand, or disputes them, as `disputes` says.
    pub fn settle(self, report: &mut Report, disputes: Disputes, to: &mut dyn Reporter) {
        if disputes == Disputes::Simulated {
            if report.tests().any(|test| test.replaced_runs > 0) {
                let note = "runs that passed only in a second attempt count as failed, since \
                            `disputes` in [go] is `simulated`";
                report.add_note(note, Subject::Session);
            }
            return report.fail_replaced_runs(|_| true);
        }
        let Some(budget) = self.budget else { return };
        let mut opinions = self.opinions(report, budget, to);
        let is_excused = |test: &&TestReport| {
            let opinion = self.place(test).and_then(|place| opinions.get(&place));
            fails_rarely(test) && opinion.is_some_and(SecondOpinion::passes)
        };
        let raced: Vec<_> = report.tests().filter(is_excused).map(|test| &*test.id).collect();
        let note = reports::remarks::listed(&raced).map(|tests| {
            format!(
                "the course's own code seems to have a race, since runs fail only if goroutines \
                 are interrupted there: {tests}"
            )
        });
        let raced = Subject::Tests(raced.into_iter().map(str::to_owned).collect());
        if let Some(note) = note {
            report.add_note(&note, raced);
        }
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.second_opinion = self.place(test).and_then(|place| opinions.remove(&place));
        }
        report.fail_replaced_runs(|test| {
            test.second_opinion.as_ref().is_some_and(|opinion| opinion.failure.is_some())
        });
        report.dispute_replaced_runs();
    }

    /// The place of `test` in the session; none if it has no real clock to compare with.
    fn place(self, test: &TestReport) -> Option<usize> {
        self.session.on_real_clock.iter().position(|planned| planned.id == test.id)
    }

    /// Tries the tests of `report` that need it. A test that got no turn has an empty opinion.
    fn opinions(self, report: &Report, budget: Budget, reporter: &mut dyn Reporter) -> Opinions {
        let excusable = || {
            let tests = report.tests().filter(|test| is_excusable(test));
            tests.filter_map(|test| Some((test, self.place(test)?)))
        };
        let mut by_failure = BTreeMap::<_, Vec<_>>::new();
        for (test, place) in excusable().filter(|(test, _)| fails_often(test)) {
            by_failure.entry(test.failure_key()).or_default().push((test, place));
        }
        // The shortest test speaks for all that fail in the same way, if it fails here, too.
        let time = |test: &TestReport| test.virtual_s.map_or(f64::MAX, |spread| spread.median);
        for tests in by_failure.values_mut() {
            tests.sort_by(|a, b| time(a.0).total_cmp(&time(b.0)));
        }
        let end = self.holder.used().saturating_add(budget.time);
        let mut ask = |opinions: &mut Opinions, runs: Range<u64>| {
            let tests =
                opinions.values().filter(|opinion| opinion.failure.is_none()).count() as u64;
            if tests > 0 && !runs.is_empty() && !self.is_over(end) {
                reporter.see(&Event::Confirming { tests, run: runs.start + 1, of: budget.runs });
                self.run(opinions, runs, end);
            }
        };
        let mut first_runs = |places: BTreeSet<usize>| {
            let mut opinions =
                places.into_iter().map(|at| (at, SecondOpinion::default())).collect();
            (0..FIRST_RUNS).for_each(|run| ask(&mut opinions, run..run + 1));
            opinions
        };
        let mut all = first_runs(by_failure.values().map(|tests| tests[0].1).collect());
        let open = by_failure.values().filter(|tests| all[&tests[0].1].failure.is_none());
        let mut rest: BTreeSet<_> = open.flat_map(|tests| &tests[1..]).map(|(_, at)| *at).collect();
        // Runs that hang or crawl only in simulation keep other tests from their turn.
        let catches_up = all.values().any(SecondOpinion::passes) && !self.session.fail_fast;
        let needs_runs = |test: &TestReport| match test.not_made() {
            0 => test.replaced_runs > 0,
            _ => catches_up,
        };
        let unfailed = excusable().filter(|(test, _)| test.failed == 0 && needs_runs(test));
        rest.extend(unfailed.map(|(_, place)| place));
        all.extend(first_runs(rest));
        let is_over = || self.is_over(end);
        let rare = excusable().filter(|(test, _)| fails_rarely(test));
        let raced = rare.filter(|test| !is_over() && self.blames_course(*test, &is_over));
        all.extend(first_runs(raced.map(|(_, place)| place).collect()));
        ask(&mut all, FIRST_RUNS..budget.runs);
        all
    }

    /// Whether no more runs are made, where the holder's time may go up to `end`.
    fn is_over(self, end: Duration) -> bool {
        self.cancel.is_cancelled() || self.holder.used() >= end
    }

    /// Makes these `iterations` of each test in `opinions` that has not failed there yet.
    fn run(self, opinions: &mut Opinions, iterations: Range<u64>, end: Duration) {
        let Ok(cancel) = CancelToken::new() else { return };
        let open = opinions.iter().filter(|(_, opinion)| opinion.failure.is_none());
        let open: Vec<usize> = open.map(|(test, _)| *test).collect();
        let jobs = |iteration| open.iter().map(move |test| Job { test: *test, iteration });
        let jobs: Vec<Job> = iterations.flat_map(jobs).collect();
        let workers = jobs.len().min(self.session.workers()) as u64;
        let failed = self.session.tests.iter().map(|_| AtomicBool::new(false)).collect();
        let round = Round { session: self.session, jobs, next: AtomicUsize::new(0), failed };
        pool::run_all(&round, workers, self.holder, &cancel, |message| {
            if self.is_over(end) {
                cancel.cancel();
            }
            let Message::Finished(job, result) = message else { return };
            let opinion = opinions.entry(job.test).or_default();
            match result.failure() {
                None => opinion.passed += 1,
                Some(failure) if failure.kind.says_nothing() => {}
                Some(failure) => opinion.failure = Some(protocol::cut(&failure.message)),
            }
        });
    }
}

/// Whether the real clock may speak for `test`: it has not failed there, and the checkers, which
/// do not see real runs, have found no violation.
fn is_excusable(test: &TestReport) -> bool {
    let mut failures = test.failures.iter();
    let violates = test.properties.iter().any(|property| property.violated > 0)
        || failures
            .any(|failure| failure.property.is_some() || failure.kind == FailureKind::Safety);
    !violates && test.real_clock_failures == 0
}

/// Whether at least half of the runs of `test` failed.
fn fails_often(test: &TestReport) -> bool {
    matches!(test.verdict, TestVerdict::Fail | TestVerdict::Flaky) && test.failed * 2 >= test.runs
}

/// Whether some of the runs of `test` failed, and fewer than half.
fn fails_rarely(test: &TestReport) -> bool {
    test.verdict == TestVerdict::Flaky && !fails_often(test)
}

/// Runs of some tests on the real clock. They mostly sleep, so several share a core.
struct Round<'a> {
    session: &'a Session,
    jobs: Vec<Job>,
    next: AtomicUsize,
    /// For each test of the session, whether a run of this round has not passed.
    failed: Vec<AtomicBool>,
}

impl pool::Work for Round<'_> {
    type Job = Job;

    fn take(&self) -> Option<Job> {
        let next = || self.jobs.get(self.next.fetch_add(1, Ordering::Relaxed)).copied();
        std::iter::from_fn(next).find(|job| !self.failed[job.test].load(Ordering::Relaxed))
    }

    fn share(&self, job: &Job) -> usize {
        self.session.jobs.share(self.session.on_real_clock[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_of(job.test)
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        Request { clock: Clock::Real, ..self.session.request(*job, nonce) }
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.on_real_clock[job.test].allowance.clone()
    }

    fn ended(&self, job: &Job, result: &RunResult, _: &CancelToken) {
        self.failed[job.test].fetch_or(!result.passed(), Ordering::Relaxed);
    }
}
