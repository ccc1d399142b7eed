//! Tries frequent failures on the real clock, before they cost points.
//!
//! A simulation differs from the machine in ways that nobody knows yet. Such a difference fails
//! most runs of a test, while a rare failure is what simulation is for, and stands.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};

use protocol::{Clock, FailureKind, Request};
use reports::model::TestReport;
use reports::{Report, SecondOpinion, TestVerdict, replay};
use runner::shares::Holder;
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::event::{Event, Reporter};
use super::pool::{self, Message};
use super::queue::Job;

/// Runs of one test on the real clock, unless one fails before.
const RUNS: u64 = 3;

/// Adds the real clock's opinion to the tests of `report` that need one. Nothing is run where the
/// session has no real clock to compare with, or no test fails often.
pub(crate) fn add(
    report: &mut Report,
    session: &Session,
    holder: &Holder<'_>,
    cancel: &CancelToken,
    reporter: &mut dyn Reporter,
) {
    let place = |test: &TestReport| session.on_real_clock.iter().position(|it| it.id == test.id);
    let mut by_failure = BTreeMap::<String, Vec<(&TestReport, usize)>>::new();
    for test in report.tests().filter(|test| fails_often(test)) {
        if let Some((key, at)) = test.failure_key().zip(place(test)) {
            // Where a violation costs points by itself, it stands: no checker sees the real clock.
            let is_strict =
                session.program_of(at).observer.as_ref().is_some_and(|it| it.is_strict());
            if is_strict && test.failures.iter().any(|it| it.kind == FailureKind::Safety) {
                continue;
            }
            by_failure.entry(key).or_default().push((test, at));
        }
    }
    // The shortest test speaks for all that fail in the same way, as long as it fails here, too.
    let time = |test: &TestReport| test.virtual_s.map_or(f64::MAX, |it| it.median);
    for tests in by_failure.values_mut() {
        tests.sort_by(|a, b| time(a.0).total_cmp(&time(b.0)));
    }
    let mut ask = |tests| opinions(tests, session, holder, cancel, reporter);
    let mut all = ask(by_failure.values().map(|tests| tests[0].1).collect());
    let is_open = |tests: &&Vec<(&TestReport, usize)>| all[&tests[0].1].failure.is_none();
    let others = by_failure.values().filter(is_open).flat_map(|tests| &tests[1..]);
    let mut rest: BTreeSet<usize> = others.map(|(_, at)| *at).collect();
    // Runs that hang or crawl only in simulation keep other tests from their turn.
    if all.values().any(|opinion| opinion.passed > 0 && opinion.failure.is_none()) {
        let lacks_runs = |test: &&TestReport| test.failed == 0 && test.not_made() > 0;
        rest.extend(
            report.tests().filter(lacks_runs).filter_map(place).filter(|_| !session.fail_fast),
        );
    }
    all.extend(ask(rest));
    for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        test.second_opinion = place(test).and_then(|at| all.remove(&at));
    }
}

/// Whether at least half of the runs of `test` failed, and on the simulated clock.
fn fails_often(test: &TestReport) -> bool {
    let is_simulated = test.failures.first().is_some_and(|failure| {
        let words = replay::words(&failure.replay).unwrap_or_default();
        words.windows(2).any(|pair| pair[0] == "--clock" && pair[1] == *Clock::Sim.to_string())
    });
    let has_failed = matches!(test.verdict, TestVerdict::Fail | TestVerdict::Flaky);
    has_failed && is_simulated && test.failed * 2 >= test.runs
}

/// The real clock's opinion on the `tests` at these places of the session.
fn opinions(
    tests: BTreeSet<usize>,
    session: &Session,
    holder: &Holder<'_>,
    cancel: &CancelToken,
    reporter: &mut dyn Reporter,
) -> BTreeMap<usize, SecondOpinion> {
    let mut all: BTreeMap<_, SecondOpinion> =
        tests.into_iter().map(|it| (it, SecondOpinion::default())).collect();
    for iteration in 0..RUNS {
        let open = all.iter().filter(|(_, opinion)| opinion.failure.is_none());
        let jobs: Vec<Job> = open.map(|(test, _)| Job { test: *test, iteration }).collect();
        if jobs.is_empty() || cancel.is_cancelled() {
            break;
        }
        reporter.see(&Event::Confirming { tests: jobs.len() as u64, run: iteration + 1, of: RUNS });
        let workers = jobs.len().min(session.workers()) as u64;
        let round = Round { session, jobs, next: AtomicUsize::new(0) };
        pool::run_all(&round, workers, holder, cancel, |message| {
            let Message::Finished(job, result) = message else { return };
            let opinion = all.entry(job.test).or_default();
            match result.failure() {
                None => opinion.passed += 1,
                Some(failure) if failure.kind.says_nothing() => {}
                Some(failure) => opinion.failure = Some(protocol::cut(&failure.message)),
            }
        });
    }
    all
}

/// One run of each of some tests on the real clock. They mostly sleep, so several share a core.
struct Round<'a> {
    session: &'a Session,
    jobs: Vec<Job>,
    next: AtomicUsize,
}

impl pool::Work for Round<'_> {
    type Job = Job;

    fn take(&self) -> Option<Job> {
        self.jobs.get(self.next.fetch_add(1, Ordering::Relaxed)).copied()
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

    fn ended(&self, _: &Job, _: &RunResult, _: &CancelToken) {}
}
