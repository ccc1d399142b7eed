//! Selects the rows of the class summary that one invocation grades.

use std::collections::{BTreeMap, BTreeSet};

use class_ledger::grade::Grade;
use reports::Shard;

use crate::class::DecidedClass;
use crate::exit::Result;
use crate::row_lookup::{find_row_ids, named_rows};

/// The rows of the class summary that were selected with `--only`, `--again`, `--explain` and
/// `--shard`.
#[derive(Clone, Debug)]
pub(crate) struct RowSelection {
    /// IDs of the rows that may be graded. `None` means all rows.
    selected_rows: Option<BTreeSet<String>>,
    /// IDs of the rows that are tested again although they already have a result (`--again`).
    pub(crate) retest_ids: BTreeSet<String>,
    /// IDs of the rows for which every submitted version is tested and listed (`--explain`).
    pub(crate) explain_ids: BTreeSet<String>,
}

impl RowSelection {
    /// Builds the selection from `--only`, `--again`, `--explain` and `--shard`. Fails if a name in
    /// one of these flags matches no row or is ambiguous.
    pub(crate) fn new(class: &DecidedClass) -> Result<Self> {
        let DecidedClass { plan, policy, roster, decision, .. } = class;
        let grades = &decision.grades;
        let rows = &named_rows(grades, &roster.members);
        let retest_ids = find_row_ids("--again", &plan.regraded_students, rows)?;
        let explain_ids = find_row_ids("--explain", &plan.explain, rows)?;
        let mut only_ids = find_row_ids("--only", &plan.only, rows)?;
        let selected_rows = match plan.shard {
            Shard::ALL if only_ids.is_empty() => None,
            Shard::ALL => {
                only_ids.extend(retest_ids.iter().chain(&explain_ids).cloned());
                Some(only_ids)
            }
            shard => {
                let costs: Vec<_> =
                    rows.iter().map(|row| plan.durations_s.get(row.id).copied()).collect();
                let is_in_shard = shard.share(&costs);
                // Assign all members of a team to the shard of the team's first member.
                let mut first_of_team = BTreeMap::new();
                let is_chosen = |(index, grade): &(usize, &Grade)| {
                    let team = policy.students[grade.student].accounts.iter().min();
                    is_in_shard
                        [team.map_or(*index, |team| *first_of_team.entry(team).or_insert(*index))]
                };
                let chosen_grades = grades.iter().enumerate().filter(is_chosen);
                Some(chosen_grades.map(|(_, grade)| grade.row.clone()).collect())
            }
        };
        Ok(Self { selected_rows, retest_ids, explain_ids })
    }

    /// Returns whether the row of `grade` is selected for grading in this invocation.
    pub(crate) fn includes(&self, grade: &Grade) -> bool {
        self.selected_rows.as_ref().is_none_or(|ids| ids.contains(&grade.row))
    }
}
