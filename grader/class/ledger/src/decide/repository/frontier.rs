//! Finds the *frontier* of a line of work: the last commit before the deadline, and the last commit
//! of each late day that can still get points.

use super::Repository;
use crate::decide::scenario::Scenario;
use crate::history::Branch;
use crate::penalty::Cost;

/// Maximum number of commits with the same late penalty that are tested for one branch or tag.
/// There are several such commits only if branches were merged later. The newest have priority.
const MAX_COMMITS: usize = 11;

impl Scenario<'_, '_> {
    /// Returns the indices of the commits that could be graded among `tip` and its ancestors. These
    /// are the last commit before the deadline and the last commit of each late day, with the
    /// lowest late penalty first. If two branches were merged after the deadline, each can
    /// contribute an on-time commit.
    ///
    /// `joins` lists branches that were merged without a merge commit, for example by squashing.
    /// The search treats the tip of such a branch as another parent of the commit that copied it.
    pub(super) fn frontier(
        &self,
        repository: &Repository<'_>,
        tip: usize,
        joins: &[&Branch],
    ) -> Vec<usize> {
        let mut found = self.walk(repository, tip, joins);
        // A branch may have been squash-merged after the deadline. Its commits must not hide the
        // last on-time commit of the target branch, so search again without `joins`.
        if !joins.is_empty() {
            let mut without_joins = self.walk(repository, tip, &[]);
            without_joins.retain(|index| !found.contains(index));
            found.extend(without_joins);
        }
        let cost = |index: &usize| self.commit_cost(repository, *index);
        found.sort_by(|a, b| cost(a).compare(cost(b)));
        let same_cost = found.chunk_by(|a, b| cost(a) == cost(b));
        same_cost.flat_map(|commits| commits.iter().take(MAX_COMMITS)).copied().collect()
    }

    /// Walks from `tip` to its ancestors. Returns each commit that has a lower late penalty than
    /// all of its descendants. Skips the commits that the instructor has excluded from grading.
    fn walk(&self, repository: &Repository<'_>, tip: usize, joins: &[&Branch]) -> Vec<usize> {
        let commits = &repository.history.commits;
        // For each visited commit, the lowest late penalty among its descendants.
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
            let joined = joins.iter().filter(|branch| branch.copied_by == Some(index));
            for parent in commit.parents.iter().copied().chain(joined.map(|branch| branch.tip)) {
                if lowest_after[parent].is_none_or(|known| lowest <= known) {
                    lowest_after[parent] = Some(lowest);
                }
            }
        }
        found
    }
}
