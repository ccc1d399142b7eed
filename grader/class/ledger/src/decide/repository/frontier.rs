//! The last commit of each cost on one line of work.

use crate::history::History;
use crate::penalty::Cost;

/// Commits that are tried for one line of work: the least late of them, and the last.
const MAX_TRIED: usize = 11;

/// A branch that was merged without a merge commit, as an edge of the history.
#[derive(Clone, Copy)]
pub(super) struct Join {
    /// The places of the commit that completed its changes, and of its last commit.
    pub(super) merge: usize,
    pub(super) tip: usize,
}

/// The places of the commits up to `tip` that can give points and that no commit of the same `cost`
/// descends from, the least late first. A late merge leaves several that are on time.
pub(super) fn frontier(
    history: &History,
    tip: usize,
    joins: &[Join],
    cost: impl Fn(usize) -> Cost,
) -> Vec<usize> {
    let mut found = walk(history, tip, joins, &cost);
    // A branch that was squashed late must not hide what was checked out at the due time.
    if !joins.is_empty() {
        let unjoined = walk(history, tip, &[], &cost);
        found.extend(unjoined.into_iter().filter(|at| !found.contains(at)).collect::<Vec<_>>());
    }
    found.sort_by(|a, b| cost(*a).partial_cmp(&cost(*b)).expect("costs are numbers"));
    if found.len() > MAX_TRIED {
        found.drain(MAX_TRIED - 1..found.len() - 1);
    }
    found
}

fn walk(
    history: &History,
    tip: usize,
    joins: &[Join],
    cost: &impl Fn(usize) -> Cost,
) -> Vec<usize> {
    // For each commit that was reached, the least cost of its children.
    let mut least: Vec<Option<Cost>> = vec![None; history.commits.len()];
    least[tip] = Some(Cost::TOO_LATE);
    let mut found = Vec::new();
    for (at, commit) in history.commits.iter().enumerate() {
        let Some(mut below) = least[at] else { continue };
        if below.is_late && cost(at) < below {
            found.push(at);
            below = cost(at);
        }
        let joined = joins.iter().filter(|join| join.merge == at).map(|join| join.tip);
        for parent in commit.parents.iter().copied().chain(joined) {
            least[parent] = Some(least[parent].filter(|other| *other < below).unwrap_or(below));
        }
    }
    found
}
