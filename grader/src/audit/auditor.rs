//! One entry, from its package to its result.

use std::path::Path;
use std::time::{Duration, Instant};

use protocol::{Catalogue, Clock, SuiteInfo};
use reports::Report;
use reports::audit::{AboutBug, AboutVariant, Bug, Explored, Variant};
use reports::units::rounded;
use runner::shares::Shares;

use super::packages::{AnyEntry, PackagedEntry};
use super::plan::AuditPlan;
use crate::build::Needs;
use crate::exit::{Result, SETUP, Stop};
use crate::explore::drawn::ExploreWorkers;
use crate::explore::exploration::explore_runs;
use crate::explore::plan::Search;
use crate::lab::Lab;
use crate::plan::submission::Source;
use crate::session::early_stop::Enough;
use crate::terminal::Progress;
use crate::workers::Turn;
use crate::workers::environment::{Environment, GradeOptions};

/// Why not every run was made.
const OUT_OF_TIME: &str = "its tests did not finish in time";

/// All that is needed to audit entries.
pub(crate) struct EntryAuditor<'a> {
    /// The plan of the audit.
    pub(crate) plan: &'a AuditPlan,
    /// How submissions are built and run.
    pub(crate) environment: Environment<'a>,
    /// The suites.
    pub(crate) catalogue: &'a Catalogue,
    /// Where logs go, until nobody needs them.
    pub(crate) logs: &'a Path,
}

/// The result of an entry.
#[derive(Debug)]
pub(crate) enum Finding {
    /// Of a faulty solution.
    Bug(Box<Bug>),
    /// Of a correct one.
    Variant(Box<Variant>),
}

impl EntryAuditor<'_> {
    /// Builds the entry and runs its lab's suites.
    ///
    /// # Errors
    /// When something failed that says nothing about the entry.
    pub(crate) fn try_one(&self, packaged: &AnyEntry, turn: Turn<'_>) -> Result<Finding> {
        let start = Instant::now();
        let mut finding = match packaged {
            AnyEntry::Bug(packaged) => Finding::Bug(self.bug(packaged, turn)?.into()),
            AnyEntry::Variant(packaged) => Finding::Variant(self.variant(packaged, turn)?.into()),
        };
        let wall_s = rounded(start.elapsed().as_secs_f64(), 3);
        match &mut finding {
            Finding::Bug(bug) => bug.wall_s = wall_s,
            Finding::Variant(variant) => variant.wall_s = wall_s,
        }
        Ok(finding)
    }

    fn bug(&self, packaged: &PackagedEntry<AboutBug>, turn: Turn<'_>) -> Result<Bug> {
        let about = packaged.about.clone();
        let count = self.count(packaged.lab, self.plan.count);
        let settled = |report: &Report| Bug::judged(about.clone(), report, count).is_settled(count);
        let enough: Option<Enough<'_>> = if self.plan.exhaustive { None } else { Some(&settled) };
        let options =
            GradeOptions { enough, warnings_fail: packaged.about.warns, ..GradeOptions::default() };
        Ok(match self.run(packaged, count, options, turn) {
            Ok(report) => {
                let mut bug = Bug::judged(about, &report, count);
                bug.reason = turn.cancel.is_cancelled().then(|| OUT_OF_TIME.to_owned());
                bug
            }
            Err(stop) => Bug::broken(about, own_fault(stop)?),
        })
    }

    fn variant(&self, packaged: &PackagedEntry<AboutVariant>, turn: Turn<'_>) -> Result<Variant> {
        let about = packaged.about.clone();
        let count = self.count(packaged.lab, self.plan.variants_count);
        Ok(match self.run(packaged, count, GradeOptions::default(), turn) {
            Ok(report) => Variant::judged(about, &report),
            Err(stop) => Variant::broken(about, own_fault(stop)?),
        })
    }

    /// Iterations of each suite of `lab`, where the simulated clock would have `count`.
    pub(crate) fn count(&self, lab: &Lab, count: u64) -> u64 {
        self.plan.affordable(count, self.clock(lab))
    }

    /// The suites of `lab`.
    pub(super) fn suites(&self, lab: &Lab) -> impl Iterator<Item = &SuiteInfo> {
        self.catalogue.suites.iter().filter(|suite| lab.has(suite))
    }

    /// The real clock, where a suite of `lab` runs on that only.
    pub(crate) fn clock(&self, lab: &Lab) -> Clock {
        let mut clocks = self.suites(lab).map(|suite| suite.clock(Clock::Sim));
        if clocks.any(|clock| clock == Clock::Real) { Clock::Real } else { Clock::Sim }
    }

    /// Builds the entry and runs the suites of its lab.
    fn run<A>(
        &self,
        packaged: &PackagedEntry<A>,
        count: u64,
        options: GradeOptions<'_>,
        turn: Turn<'_>,
    ) -> Result<Report> {
        let suites = self.suites(packaged.lab).map(|suite| suite.id.clone()).collect();
        let tests = self.plan.tests(suites, count);
        let logs = self.logs.join(packaged.lab.name).join(&packaged.package.name);
        let source = Source::Package(packaged.package.clone());
        self.environment.grade(&source, &tests, options, logs, turn)
    }

    /// Explores a bug on all cores, for so long, or until a run fails or gives a warning. `None`
    /// when it was interrupted.
    pub(crate) fn explore(
        &self,
        packaged: &PackagedEntry<AboutBug>,
        time: Duration,
    ) -> Result<Option<Explored>> {
        let harness = self.environment.build(
            &Source::Package(packaged.package.clone()),
            Needs::all(self.plan.world.isolation),
        )?;
        // The references give no warnings, so one tells of the bug as well as a failure.
        let (seed, ends_at_warnings) = (self.plan.seed, true);
        let search =
            Search { time: Some(time), seed, ends_at_warnings, ..Search::of(packaged.lab) };
        let shares = Shares::new(self.plan.jobs.shares());
        let jobs = self.plan.jobs;
        let holder = shares.join();
        let workers = ExploreWorkers::new(&harness, jobs, &holder);
        let interrupt = self.environment.interrupt;
        let findings = explore_runs(&search, &workers, interrupt.cancel(), &Progress::quiet());
        if interrupt.signal().is_some() {
            return Ok(None);
        }
        if let Some(message) = findings.not_implemented {
            let name = &packaged.package.name;
            return Err(Stop::new(SETUP, format!("{name} cannot be explored: {message}")));
        }
        let violations = findings.violations.into_values();
        let failed = violations.map(|violation| (violation.run, violation.ended.failure.message));
        let (found, message) = failed.chain(findings.warned).min().unzip();
        let (runs, wall_s) = (findings.runs, findings.wall.as_secs_f64());
        Ok(Some(Explored { runs, wall_s, found, message }))
    }
}

/// Why an entry could not be run, if that is its own fault.
///
/// # Errors
/// With `stop` itself, where it says nothing of the entry.
fn own_fault(stop: Stop) -> Result<String> {
    if stop.defect().is_some() { Ok(stop.message) } else { Err(stop) }
}
