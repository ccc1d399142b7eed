//! Finds the branches and tags that are separate lines of work.
//!
//! A branch is not a separate line if it was merged in any way, if it has no new sources, or if all
//! of its commits are too late for any points.

use std::collections::BTreeSet;

use super::Repository;
use super::lines::{LineOfWork, Lines, has_new_doubts};
use crate::branch_answer::Line;
use crate::decide::candidate::Candidate;
use crate::decide::scenario::{OrNeeds, Scenario};
use crate::history::{Branch, History, short};

/// Maximum number of branches and tags that are examined. The newest have priority.
const MAX_BRANCHES: usize = 10;

impl<'a> Scenario<'_, 'a> {
    /// Adds the branches and tags with work of their own to `lines`. The branch that the instructor
    /// has `chosen` is added even if it has no new work.
    pub(super) fn add_branches(
        &self,
        lines: &mut Lines<'a>,
        repository: &Repository<'a>,
        is_merged: &[bool],
        chosen: Option<&Line>,
    ) -> OrNeeds<()> {
        let history = repository.history;
        let chosen_branch = chosen.and_then(|line| find_chosen_branch(history, line));
        let mut examined_tips = Vec::new();
        for (index, branch) in chosen_branch.iter().chain(&history.branches).enumerate() {
            let is_chosen = index == 0 && chosen_branch.is_some();
            // A student may tag the version to submit and then keep working, so even a merged tag
            // is considered. Unless the instructor chose the tag, this requires that tests can be
            // run, because the tagged version must be compared with the others.
            let is_usable_tag = branch.is_tag && (is_chosen || self.row.policy.takes_runs);
            let is_separate =
                branch.tip != repository.head && (!is_merged[branch.tip] || is_usable_tag);
            if !is_separate || examined_tips.contains(&branch.tip) {
                continue;
            }
            let own = self.own_commits(repository, branch, is_merged);
            if own.is_empty() {
                continue;
            }
            if examined_tips.len() == MAX_BRANCHES {
                lines.has_more = true;
                break;
            }
            examined_tips.push(branch.tip);
            let line = self.branch_line(repository, branch, &own)?;
            if is_chosen || self.has_new_work(repository, &line, &lines.all[0], is_merged)? {
                add_or_replace(lines, line, chosen);
            }
        }
        Ok(())
    }

    /// Returns the indices of the commits that could be graded on `branch`: the last commit before
    /// the deadline, and the last commit of each late day. Omits merged commits, except for the tip
    /// of `branch`.
    ///
    /// If a commit was checked out by its ID, the instructor probably picked it on purpose. Its
    /// descendants are then included only if they are on time.
    fn own_commits(
        &self,
        repository: &Repository<'a>,
        branch: &Branch,
        is_merged: &[bool],
    ) -> Vec<usize> {
        let history = repository.history;
        let mut own = self.frontier(repository, branch.tip, &[]);
        own.retain(|index| !is_merged[*index] || *index == branch.tip);
        if history.is_detached && history.ancestors(branch.tip)[repository.head] {
            own.retain(|index| {
                repository.uses_commit_dates && !self.commit_cost(repository, *index).is_late
            });
        }
        own
    }

    /// Returns whether the branch `line` contains new work. It is compared with the checked-out
    /// branch `head`, and with the commit where the two branches diverge. Work is not new if one of
    /// these has the same files with the same or a lower late penalty.
    fn has_new_work(
        &self,
        repository: &Repository<'a>,
        line: &LineOfWork<'a>,
        head: &LineOfWork<'a>,
        is_merged: &[bool],
    ) -> OrNeeds<bool> {
        let Line::Branch { commit, .. } = &line.line else { return Ok(true) };
        let fork = find_fork(repository.history, commit, is_merged);
        let mut known = head.candidates.clone();
        known.extend(self.commits_as_candidates(repository, fork.as_slice(), None)?);
        for candidate in &line.candidates {
            if !line.digests.iter().any(|digest| digest == candidate.digest()) {
                continue;
            }
            let is_known = known.iter().any(|other| {
                other.digest() == candidate.digest()
                    && (!repository.uses_commit_dates
                        || self.cost(other.when) <= self.cost(candidate.when))
            });
            if (candidate.is_solution() && !is_known) || has_new_doubts(candidate, &known) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns a `LineOfWork` for each branch that was deleted without being merged. These branches
    /// are known from earlier clones. If a deleted branch was merged, its commits are added to
    /// `head` instead.
    pub(super) fn deleted_branches(
        &self,
        repository: &Repository<'a>,
        head: &mut LineOfWork<'a>,
    ) -> Vec<LineOfWork<'a>> {
        let mut lines = Vec::new();
        for name in deleted_branch_names(repository) {
            let mut commits = self.frontier_of_deleted_branch(repository, name);
            let Some(&last) = commits.last() else { continue };
            let squash = repository
                .history
                .commits
                .iter()
                .rposition(|commit| commit.is_squash && Some(commit.time) >= last.time());
            let was_copied = head
                .candidates
                .iter()
                .any(|commit| commit.digest() == last.digest() && commit.time() >= last.time());
            if squash.is_some() || was_copied {
                // The squash commit replaces the commits of the branch. Keep only the commits that
                // have a lower late penalty than the squash commit.
                if let Some(squash) = squash {
                    let squash_cost = self.commit_cost(repository, squash);
                    commits.retain(|commit| self.cost(commit.when) < squash_cost);
                }
                if repository.uses_commit_dates {
                    head.candidates.extend(commits);
                }
                continue;
            }
            let tip = last.commit().unwrap_or_default();
            lines.push(LineOfWork {
                line: Line::Branch { name: name.to_owned(), commit: tip.to_owned() },
                answer: short(tip).to_owned(),
                name: format!("the deleted branch `{name}`"),
                time: last.time(),
                digests: commits.iter().map(|commit| commit.digest().to_owned()).collect(),
                candidates: commits,
                late_tip: None,
                is_gone: true,
            });
        }
        lines
    }

    /// Groups the recorded commits of the deleted branch `name` by their late penalty. Returns the
    /// last commit of each group, oldest first.
    fn frontier_of_deleted_branch(
        &self,
        repository: &Repository<'a>,
        name: &str,
    ) -> Vec<Candidate<'a>> {
        let mut commits = repository.gone_from(Some(name));
        if repository.uses_commit_dates {
            commits.retain(|commit| self.cost(commit.when).is_accepted());
        }
        commits.sort_by_key(Candidate::time);
        let same_cost = commits.chunk_by(|a, b| self.cost(a.when) == self.cost(b.when));
        same_cost.filter_map(|commits| commits.last().copied()).collect()
    }
}

/// Finds the branch that the instructor has `chosen`, by its name or else by its last commit.
fn find_chosen_branch(history: &History, chosen: &Line) -> Option<Branch> {
    let Line::Branch { name, commit } = chosen else { return None };
    if let Some(branch) = history.branch(name) {
        return Some(branch.clone());
    }
    Some(Branch { name: name.clone(), tip: history.position(commit)?, ..Branch::default() })
}

/// Adds `line` to `lines`. If the last gradable commit is the same on two branches, only the older
/// branch is kept, because its name describes the work better. The branch that the instructor has
/// `chosen` is never replaced.
fn add_or_replace<'a>(lines: &mut Lines<'a>, line: LineOfWork<'a>, chosen: Option<&Line>) {
    match lines.all[1..].iter_mut().find(|other| other.answer == line.answer) {
        Some(other) if Some(&other.line) == chosen => {}
        Some(other) => *other = line,
        None => lines.all.push(line),
    }
}

/// Returns the index of the newest merged ancestor of the unmerged commit `tip`.
fn find_fork(history: &History, tip: &str, is_merged: &[bool]) -> Option<usize> {
    let tip = history.position(tip).filter(|tip| !is_merged[*tip])?;
    let is_ancestor = history.ancestors(tip);
    (0..is_ancestor.len()).find(|index| is_ancestor[*index] && is_merged[*index])
}

fn deleted_branch_names<'a>(repository: &Repository<'a>) -> BTreeSet<&'a str> {
    let names = repository.gone.iter().filter_map(|commit| commit.hand_in.branch());
    names.filter(|name| repository.history.branch(name).is_none()).collect()
}
