//! Tests all entries of an audit concurrently, and then explores the bugs one at a time.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::{Clock, Limits, SuiteInfo};
use reports::audit::{Bug, BugStatus, Variant};
use reports::score::Scheme;
use runner::shares::Shares;

use super::auditor::{EntryAuditor, Finding};
use super::packages::AnyEntry;
use super::progress;
use crate::exit::Result;
use crate::plan::limits::LimitRules;
use crate::plan::select::is_optional;
use crate::proof::Proof;
use crate::terminal::{Progress, counter};
use crate::workers::{self, Message, TaskContext, WorkerPool};

/// Wall-clock time limit for auditing one solution, per `ITERATIONS_PER_BLOCK` iterations of its
/// suites. The limit includes the build.
const TIME_PER_BLOCK: Duration = Duration::from_mins(20);
const ITERATIONS_PER_BLOCK: u64 = 50;

/// An audit tests this many times as many solutions at once as the grading of a class does. This is
/// possible because runs that sleep leave much of the machine idle.
const CONCURRENCY_FACTOR: usize = 2;

/// The results of all audited solutions, in the order of the corpus entries.
#[derive(Default)]
pub(crate) struct Findings {
    /// The results of the faulty solutions.
    pub(crate) bugs: Vec<Bug>,
    /// The results of the correct solutions.
    pub(crate) variants: Vec<Variant>,
    /// The exit code of the first error that prevented a solution from being audited, if any. The
    /// solution is not to blame for such an error.
    pub(crate) first_error_code: Option<u8>,
}

impl EntryAuditor<'_> {
    /// Checks the course's tests against its reference solution (see [proof](crate::proof)),
    /// because a test that fails every solution would seem to catch every bug. The check covers the
    /// course's own labs, and the built-in suites that the course grades.
    pub(crate) fn check_course(&self) -> Result<()> {
        let settings = &self.environment.base.settings;
        let (mut suites, mut count) = (Vec::new(), self.plan.variants_count);
        for lab in self.plan.labs.iter() {
            let is_graded = |suite: &&SuiteInfo| {
                settings.suite.contains(&suite.id) || (lab.folder.is_some() && !is_optional(suite))
            };
            for suite in self.suites(lab).filter(is_graded) {
                suites.push(suite.id.clone());
                count = self.iteration_count(lab, count);
            }
        }
        // Skip the check for a Go course. Its suites differ from the audited suites, even if they
        // have the same names.
        if suites.is_empty() || settings.go.tests.is_some() {
            return Ok(());
        }
        let mut tests = self.plan.test_plan(suites, count);
        tests.environment.limits = LimitRules::new(Limits::default(), settings);
        tests.environment.limits.set_suite_time_limit(settings.suite_time_limit);
        tests.environment.limits.check(self.catalogue)?;
        let (environment, catalogue) = (&self.environment, self.catalogue);
        let scheme = &Scheme::default();
        let time_limit = self.entry_time_limit();
        Proof { environment, catalogue, tests: &tests, scheme, time_limit }.check()
    }

    /// Returns the wall-clock time limit for auditing one solution.
    fn entry_time_limit(&self) -> Duration {
        let blocks = self.plan.count.max(self.plan.variants_count).div_ceil(ITERATIONS_PER_BLOCK);
        TIME_PER_BLOCK * u32::try_from(blocks).unwrap_or(u32::MAX)
    }

    /// Builds and tests all `entries`, several at a time.
    pub(crate) fn audit_all(&self, entries: &[AnyEntry]) -> Findings {
        let mode = self.environment.base.progress;
        let progress_bar = Progress::new(mode, Some(entries.len() as u64), &counter("solutions"));
        let plan = self.plan;
        let shares = Shares::new(plan.jobs.total_shares());
        let interrupt = self.environment.interrupt;
        let workers = WorkerPool {
            interrupt,
            shares: &shares,
            time_limit: self.entry_time_limit(),
            max_concurrent: CONCURRENCY_FACTOR * workers::concurrency(plan.jobs),
            deadline: None,
        };
        // Start the entries that run on the real clock first, because they take the longest.
        let mut order: Vec<&AnyEntry> = entries.iter().collect();
        order.sort_by_key(|entry| self.clock(entry.lab()) == Clock::Sim);
        let audit_entry = |entry: &&AnyEntry, task: TaskContext<'_>| self.audit_entry(entry, task);
        let mut by_key: BTreeMap<_, Finding> = BTreeMap::new();
        let mut findings = Findings::default();
        workers.run_each(&order, audit_entry, |message| match message {
            Message::Started(entry) => progress_bar.message(entry.name()),
            Message::Quiet => {}
            Message::Finished(entry, outcome) => match *outcome {
                Ok(finding) => {
                    progress_bar.done(&progress::line(&finding));
                    by_key.insert(entry.key(), finding);
                }
                Err(_) if interrupt.signal().is_some() => {}
                Err(stop) => {
                    progress_bar.problem(&format!(
                        "could not audit `{}`: {}",
                        entry.name(),
                        stop.message
                    ));
                    findings.first_error_code.get_or_insert(stop.code);
                }
            },
        });
        for finding in entries.iter().filter_map(|entry| by_key.remove(&entry.key())) {
            match finding {
                Finding::Bug(bug) => findings.bugs.push(*bug),
                Finding::Variant(variant) => findings.variants.push(*variant),
            }
        }
        findings
    }

    /// If the plan requests exploration, explores each bug whose lab supports it, one bug at a
    /// time.
    pub(crate) fn explore_all(&self, entries: &[AnyEntry], findings: &mut Findings) -> Result<()> {
        let Some(time) = self.plan.explore_time else { return Ok(()) };
        for bug in &mut findings.bugs {
            let entry = entries.iter().find_map(|entry| match entry {
                AnyEntry::Bug(entry) if entry.description == bug.about => Some(entry),
                _ => None,
            });
            if let Some(entry) = entry
                && entry.lab.is_explorable()
                && bug.status != BugStatus::Broken
                && let Some(explored) = self.explore(entry, time)?
            {
                *bug = bug.clone().explored(explored);
            }
        }
        Ok(())
    }
}
