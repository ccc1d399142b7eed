//! Builds and tests one entry of an audit, and evaluates the result. An entry is a solution that is
//! known to be faulty or known to be correct.

use std::path::Path;
use std::time::{Duration, Instant};

use protocol::{Catalogue, Clock, SuiteInfo};
use reports::Report;
use reports::audit::{Bug, BugDescription, Explored, Variant, VariantDescription};
use reports::units::rounded;
use runner::shares::Shares;

use super::packages::{AnyEntry, PackagedEntry};
use super::plan::AuditPlan;
use crate::build::Needs;
use crate::exit::{Result, SETUP, Stop};
use crate::explore::exploration::explore_runs;
use crate::explore::plan::SearchConfig;
use crate::explore::runs::ExploreWorkers;
use crate::lab::Lab;
use crate::plan::TestPlan;
use crate::plan::submission::Source;
use crate::session::early_stop::StopCondition;
use crate::terminal::Progress;
use crate::workers::TaskContext;
use crate::workers::environment::{Environment, GradeOptions};

/// The reason that is reported if the time limit for one audited solution expired before all its
/// runs had finished.
const TIMEOUT_REASON: &str = "the tests of this solution did not finish within the audit's time \
    limit. The limit grows with the higher of `--count` and `--variants-count`";

/// Builds and tests the entries of an audit. An entry is a solution that is known to be faulty or
/// known to be correct.
pub(crate) struct EntryAuditor<'a> {
    /// The options of the audit, resolved from the flags and the settings.
    pub(crate) plan: &'a AuditPlan,
    /// The environment in which the entries are built and run.
    pub(crate) environment: Environment<'a>,
    /// The catalogue of all available suites.
    pub(crate) catalogue: &'a Catalogue,
    /// The temporary folder for the logs of the runs.
    pub(crate) logs: &'a Path,
}

/// The result of auditing one solution.
#[derive(Debug)]
pub(crate) enum Finding {
    /// The result of a faulty solution.
    Bug(Box<Bug>),
    /// The result of a correct solution.
    Variant(Box<Variant>),
}

impl EntryAuditor<'_> {
    /// Builds one audited solution, and runs the suites of its lab.
    ///
    /// # Errors
    /// Returns an error only for a failure that the solution did not cause.
    pub(crate) fn audit_entry(
        &self,
        packaged: &AnyEntry,
        task: TaskContext<'_>,
    ) -> Result<Finding> {
        let start = Instant::now();
        let mut finding = match packaged {
            AnyEntry::Bug(packaged) => Finding::Bug(self.audit_bug(packaged, task)?.into()),
            AnyEntry::Variant(packaged) => {
                Finding::Variant(self.audit_variant(packaged, task)?.into())
            }
        };
        let wall_s = rounded(start.elapsed().as_secs_f64(), 3);
        match &mut finding {
            Finding::Bug(bug) => bug.wall_s = wall_s,
            Finding::Variant(variant) => variant.wall_s = wall_s,
        }
        Ok(finding)
    }

    fn audit_bug(
        &self,
        packaged: &PackagedEntry<BugDescription>,
        task: TaskContext<'_>,
    ) -> Result<Bug> {
        let about = packaged.description.clone();
        let count = self.iteration_count(packaged.lab, self.plan.count);
        let is_settled =
            |report: &Report| Bug::judged(about.clone(), report, count).is_settled(count);
        let early_stop: Option<StopCondition<'_>> =
            if self.plan.exhaustive { None } else { Some(&is_settled) };
        let options = GradeOptions { early_stop, ..GradeOptions::default() };
        let mut tests = self.test_plan(packaged.lab, count);
        tests.environment.limits.denies_warnings |= packaged.description.warns;
        Ok(match self.run(packaged, &tests, options, task) {
            Ok(report) => {
                let mut bug = Bug::judged(about, &report, count);
                bug.reason = task.cancel.is_cancelled().then(|| TIMEOUT_REASON.to_owned());
                bug
            }
            Err(stop) => Bug::broken(about, entry_fault_message(stop)?),
        })
    }

    fn audit_variant(
        &self,
        packaged: &PackagedEntry<VariantDescription>,
        task: TaskContext<'_>,
    ) -> Result<Variant> {
        let about = packaged.description.clone();
        let count = self.iteration_count(packaged.lab, self.plan.variants_count);
        let tests = self.test_plan(packaged.lab, count);
        Ok(match self.run(packaged, &tests, GradeOptions::default(), task) {
            Ok(report) => Variant::judged(about, &report),
            Err(stop) => Variant::broken(about, entry_fault_message(stop)?),
        })
    }

    /// Returns the number of iterations for each suite of `lab`. `count` is the number for the
    /// simulated clock. The result may be lower if the lab runs on the real clock.
    pub(crate) fn iteration_count(&self, lab: &Lab, count: u64) -> u64 {
        self.plan.count_for_clock(count, self.clock(lab))
    }

    /// Returns the plan that runs each test of `lab` `count` times.
    fn test_plan(&self, lab: &Lab, count: u64) -> TestPlan {
        self.plan.test_plan(self.suites(lab).map(|suite| suite.id.clone()).collect(), count)
    }

    /// Returns the suites that belong to `lab`.
    pub(super) fn suites(&self, lab: &Lab) -> impl Iterator<Item = &SuiteInfo> {
        self.catalogue.suites.iter().filter(|suite| lab.has_suite(suite))
    }

    /// Returns `Clock::Real` if any suite of `lab` runs only on the real clock, and `Clock::Sim`
    /// otherwise.
    pub(crate) fn clock(&self, lab: &Lab) -> Clock {
        let mut clocks = self.suites(lab).map(|suite| suite.clock(Clock::Sim));
        if clocks.any(|clock| clock == Clock::Real) { Clock::Real } else { Clock::Sim }
    }

    /// Builds the entry `packaged`, and runs `tests` on it.
    fn run<A>(
        &self,
        packaged: &PackagedEntry<A>,
        tests: &TestPlan,
        options: GradeOptions<'_>,
        task: TaskContext<'_>,
    ) -> Result<Report> {
        let logs = self.logs.join(packaged.lab.name).join(&packaged.package.name);
        let source = Source::Package(packaged.package.clone());
        self.environment.grade(&source, tests, options, logs, task)
    }

    /// Runs random scenarios against the faulty solution `packaged` for at most `time`, with as
    /// many parallel runs as the plan allows. Stops when a run fails or produces a warning. Returns
    /// `None` if the exploration was interrupted.
    pub(crate) fn explore(
        &self,
        packaged: &PackagedEntry<BugDescription>,
        time: Duration,
    ) -> Result<Option<Explored>> {
        let harness = self.environment.build(
            &Source::Package(packaged.package.clone()),
            Needs::all(self.plan.run_environment.isolation),
        )?;
        let seed = self.plan.seed;
        let search =
            SearchConfig { max_time: Some(time), seed, ..SearchConfig::for_lab(packaged.lab) };
        let shares = Shares::new(self.plan.jobs.total_shares());
        let jobs = self.plan.jobs;
        let holder = shares.join();
        let mut workers = ExploreWorkers::new(&harness, jobs, &holder);
        // The reference solutions produce no warnings, so a warning reveals the bug just as a
        // failure does.
        workers.denies_warnings = true;
        let interrupt = self.environment.interrupt;
        let findings = explore_runs(&search, &workers, interrupt.cancel(), &Progress::quiet());
        if interrupt.signal().is_some() {
            return Ok(None);
        }
        if let Some(message) = findings.not_implemented {
            let name = &packaged.package.name;
            return Err(Stop::new(
                SETUP,
                format!("cannot explore the faulty solution `{name}`: {message}"),
            ));
        }
        let violations = findings.violations.into_values();
        let failed = violations
            .map(|violation| (violation.first_run, violation.first_failure.failure.full_message()));
        let (found, message) = failed.min().unzip();
        let (runs, wall_s) = (findings.runs, findings.wall_time.as_secs_f64());
        Ok(Some(Explored { runs, wall_s, found, message }))
    }
}

/// Returns the message of `stop` if the entry itself caused that error, for example by not
/// compiling.
///
/// # Errors
/// Returns `stop` unchanged if the entry did not cause it.
fn entry_fault_message(stop: Stop) -> Result<String> {
    if stop.defect().is_some() { Ok(stop.message) } else { Err(stop) }
}
