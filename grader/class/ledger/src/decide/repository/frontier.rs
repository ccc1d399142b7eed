//! Finds the *frontier* of a line of work: the last commit before the deadline, and the last commit
//! of each late day that can still get points.

use super::Repository;
use crate::decide::scenario::Scenario;
use crate::penalty::Cost;

/// Maximum number of commits that are tested for one line of work. If there are more, the least
/// late commits and the last commit are kept.
const MAX_COMMITS: usize = 11;

/// A branch that was merged without a merge commit, for example by squashing. The search treats
/// the branch's `tip` as another parent of `merge`.
#[derive(Clone, Copy)]
pub(super) struct Join {
    /// The index of the first commit that contains all changes of the branch.
    pub(super) merge: usize,
    pub(super) tip: usize,
}

impl Scenario<'_, '_> {
    /// Returns the indices of the frontier commits among `tip` and its ancestors, least late first.
    /// After a late merge, several of them can be on time.
    pub(super) fn frontier(
        &self,
        repository: &Repository<'_>,
        tip: usize,
        joins: &[Join],
    ) -> Vec<usize> {
        let mut found = self.walk(repository, tip, joins);
        // A branch that was squashed late must not hide the commit that was checked out at the
        // deadline, so also search without the joins.
        if !joins.is_empty() {
            for index in self.walk(repository, tip, &[]) {
                if !found.contains(&index) {
                    found.push(index);
                }
            }
        }
        found.sort_by(|a, b| {
            self.commit_cost(repository, *a).compare(self.commit_cost(repository, *b))
        });
        if found.len() > MAX_COMMITS {
            found.drain(MAX_COMMITS - 1..found.len() - 1);
        }
        found
    }

    /// Returns the commits that cost less than all of their descendants up to `tip`. Skips the
    /// commits that the instructor has ignored.
    fn walk(&self, repository: &Repository<'_>, tip: usize, joins: &[Join]) -> Vec<usize> {
        let commits = &repository.history.commits;
        // For each commit that has been reached, the lowest cost among its descendants.
        let mut lowest_after: Vec<Option<Cost>> = vec![None; commits.len()];
        lowest_after[tip] = Some(Cost::TOO_LATE);
        let mut found = Vec::new();
        for (index, commit) in commits.iter().enumerate() {
            let Some(mut lowest) = lowest_after[index] else { continue };
            if lowest.is_late
                && !self.row.ledger.ignores_commit(repository.files.account, &commit.id)
            {
                let cost = self.commit_cost(repository, index);
                if cost < lowest {
                    found.push(index);
                    lowest = cost;
                }
            }
            let joined = joins.iter().filter(|join| join.merge == index).map(|join| join.tip);
            for parent in commit.parents.iter().copied().chain(joined) {
                if lowest_after[parent].is_none_or(|known| lowest <= known) {
                    lowest_after[parent] = Some(lowest);
                }
            }
        }
        found
    }
}
