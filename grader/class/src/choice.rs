//! Which rows of a class one call grades.

use std::collections::{BTreeMap, BTreeSet};

use grader_ledger::grade::Grade;
use reports::Shard;

use crate::class::DecidedClass;
use crate::exit::Result;
use crate::naming::{named, rows};

/// The rows that were named.
#[derive(Clone, Debug)]
pub(crate) struct Choice {
    /// The only ones that are graded; none for all.
    only: Option<BTreeSet<String>>,
    /// Those that are graded although they are done.
    pub(crate) again: BTreeSet<String>,
    /// The rows whose hand-ins are all run and shown.
    pub(crate) explained: BTreeSet<String>,
}

impl Choice {
    /// Reads `--only`, `--again`, `--explain` and `--shard`. Fails if no row has a name in them.
    pub(crate) fn new(class: &DecidedClass) -> Result<Self> {
        let DecidedClass { plan, policy, roster, decision, .. } = class;
        let grades = &decision.grades;
        let rows = &rows(grades, &roster.members);
        let again = named("--again", &plan.again, rows)?;
        let explained = named("--explain", &plan.explain, rows)?;
        let mut only = named("--only", &plan.only, rows)?;
        let only = match plan.shard {
            Shard::ALL if only.is_empty() => None,
            Shard::ALL => {
                only.extend(again.iter().chain(&explained).cloned());
                Some(only)
            }
            shard => {
                let costs: Vec<_> =
                    rows.iter().map(|row| plan.costs.get(row.id).copied()).collect();
                let is_own = shard.share(&costs);
                // A team is graded on the machine of its first member.
                let mut first = BTreeMap::new();
                let is_chosen = |(at, grade): &(usize, &Grade)| {
                    let team = policy.students[grade.student].accounts.iter().min();
                    is_own[team.map_or(*at, |team| *first.entry(team).or_insert(*at))]
                };
                let chosen = grades.iter().enumerate().filter(is_chosen);
                Some(chosen.map(|(_, grade)| grade.row.clone()).collect())
            }
        };
        Ok(Self { only, again, explained })
    }

    /// Whether this call may grade the row of `grade`.
    pub(crate) fn has(&self, grade: &Grade) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains(&grade.row))
    }
}
