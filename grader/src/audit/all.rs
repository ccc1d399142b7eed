//! All entries: tried several at a time, and then explored one after the other.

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
use crate::workers::{self, Message, Turn, WorkerPool};

/// Wall time for one entry, building included, for each so many iterations of its suites.
const ENTRY_TIME: Duration = Duration::from_mins(20);
const ITERATIONS: u64 = 50;

/// Entries at a time for one that a class would have: those whose runs sleep leave much of the
/// machine to others.
const OVERLAP: usize = 2;

/// Results of the entries, in their order.
#[derive(Default)]
pub(crate) struct Findings {
    /// Of the faulty solutions.
    pub(crate) bugs: Vec<Bug>,
    /// Of the correct ones.
    pub(crate) variants: Vec<Variant>,
    /// The exit code of the first failure that says nothing about its entry, if there was one.
    pub(crate) trouble: Option<u8>,
}

impl EntryAuditor<'_> {
    /// Makes the course's [proof](crate::proof), since a test that fails every solution would seem
    /// to catch every bug. It covers the course's own labs, and those of our suites that it grades.
    pub(crate) fn prove(&self) -> Result<()> {
        let settings = &self.environment.base.settings;
        let (mut suites, mut count) = (Vec::new(), self.plan.variants_count);
        for lab in self.plan.labs.each() {
            let is_graded = |suite: &&SuiteInfo| {
                settings.suite.contains(&suite.id) || (lab.folder.is_some() && !is_optional(suite))
            };
            for suite in self.suites(lab).filter(is_graded) {
                suites.push(suite.id.clone());
                count = self.count(lab, count);
            }
        }
        // The suites of a course in Go are others, whatever their names.
        if suites.is_empty() || settings.go.tests.is_some() {
            return Ok(());
        }
        let mut tests = self.plan.tests(suites, count);
        tests.world.limits = LimitRules::new(Limits::default(), settings);
        tests.world.limits.limit_suites(settings.suite_time_limit);
        tests.world.limits.check(self.catalogue)?;
        let (environment, catalogue) = (&self.environment, self.catalogue);
        let (scheme, time) = (&Scheme::default(), self.entry_time());
        Proof { environment, catalogue, tests: &tests, scheme, time }.check()
    }

    /// Wall time for one entry.
    fn entry_time(&self) -> Duration {
        let parts = self.plan.count.max(self.plan.variants_count).div_ceil(ITERATIONS);
        ENTRY_TIME * u32::try_from(parts).unwrap_or(u32::MAX)
    }

    /// Tries every entry, several at a time.
    pub(crate) fn try_all(&self, entries: &[AnyEntry]) -> Findings {
        let mode = self.environment.base.progress;
        let shown = Progress::new(mode, Some(entries.len() as u64), &counter("solutions"));
        let plan = self.plan;
        let shares = Shares::new(plan.jobs.shares());
        let interrupt = self.environment.interrupt;
        let workers = WorkerPool {
            interrupt,
            shares: &shares,
            time: self.entry_time(),
            at_once: OVERLAP * workers::at_once(plan.jobs),
            deadline: None,
        };
        // First those that take longest.
        let mut order: Vec<&AnyEntry> = entries.iter().collect();
        order.sort_by_key(|entry| self.clock(entry.lab()) == Clock::Sim);
        let try_one = |entry: &&AnyEntry, turn: Turn<'_>| self.try_one(entry, turn);
        let mut found: BTreeMap<_, Finding> = BTreeMap::new();
        let mut findings = Findings::default();
        workers.each(&order, try_one, |message| match message {
            Message::Started(entry) => shown.message(entry.name()),
            Message::Quiet => {}
            Message::Finished(entry, outcome) => match *outcome {
                Ok(finding) => {
                    shown.done(&progress::line(&finding));
                    found.insert(entry.key(), finding);
                }
                Err(_) if interrupt.signal().is_some() => {}
                Err(stop) => {
                    shown.problem(&format!("not audited: {}: {}", entry.name(), stop.message));
                    findings.trouble.get_or_insert(stop.code);
                }
            },
        });
        for finding in entries.iter().filter_map(|entry| found.remove(&entry.key())) {
            match finding {
                Finding::Bug(bug) => findings.bugs.push(*bug),
                Finding::Variant(variant) => findings.variants.push(*variant),
            }
        }
        findings
    }

    /// Explores the bugs of each lab that can be, one after the other, if it is wanted.
    pub(crate) fn explore_all(&self, entries: &[AnyEntry], findings: &mut Findings) -> Result<()> {
        let Some(time) = self.plan.explore else { return Ok(()) };
        for bug in &mut findings.bugs {
            let entry = entries.iter().find_map(|entry| match entry {
                AnyEntry::Bug(entry) if entry.about == bug.about => Some(entry),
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
