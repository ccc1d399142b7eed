//! Selects the line of work that is graded.
//!
//! The line that the instructor chose has priority, then the branch in the setting `branch`, then
//! the checked-out branch. If the checked-out branch has only the starter, the newest branch with a
//! solution is selected.
//!
//! If the branch in the setting `branch` has a solution, the other branches are ignored. The only
//! exception is work that the checked-out branch received after that branch was merged into it.
//!
//! A chosen branch stays selected when it gets new commits. The instructor is asked again only if
//! other new work could change the choice, or if the branch is deleted.

use class_late_work::time;

use super::lines::{LineOfWork, Lines};
use super::{Commits, Repository};
use crate::branch_answer::{BranchAnswer, Line};
use crate::decide::scenario::{OrNeeds, Scenario};
use crate::doubt::Role;
use crate::history::{Commit, local, short};
use crate::penalty::When;
use crate::questions::branches::{BranchFacts, LineChoice, OfferedLine};
use crate::stored_keys;

/// The index of the checked-out branch in `Lines::all`.
const HEAD: usize = 0;

impl<'a> Scenario<'_, 'a> {
    /// Selects the branch, tag or working tree of `repository` that is graded, and returns its
    /// commits.
    pub(super) fn choose_line(&mut self, repository: &Repository<'a>) -> OrNeeds<Commits<'a>> {
        let stored = self.row.ledger.branch_answers.get(&repository.name());
        let answer = stored.filter(|answer| answer.configured_branch.is_none());
        let mut lines = self.lines(repository, answer)?;
        let committed = lines.all.iter().filter(|line| line.line != Line::Files);
        let sightings = committed.flat_map(|line| &line.candidates).copied().collect();
        let configured = self.add_configured_branch(repository, &mut lines)?;
        let selected = match configured {
            Some(index) if answer.is_none() && lines.all[index].has_solution() => {
                self.doubt_work_after_merge(repository, &lines, index, stored)
            }
            _ => self.ask_for_line(repository, &lines, configured, answer, None),
        };
        let has_changes = lines.all.iter().any(|line| line.line == Line::Files && !line.is_gone);
        let mut line = lines.all.swap_remove(selected);
        let notes = notes_on_line(repository, &line, has_changes);
        // No commit that can get points contains a solution. Add the last commit, although it is
        // too late, so that the student's report is not about the starter code.
        if let Some(tip) = line.late_tip.filter(|_| !line.has_solution()) {
            line.candidates.extend(self.commits_as_candidates(repository, &[tip], None)?);
        }
        line.candidates.retain(|candidate| {
            self.row.ledger.ignore_order(candidate.account, candidate.hand_in).is_none()
        });
        for commit in line.candidates.iter().filter(|candidate| candidate.commit().is_some()) {
            self.basis.stated_times.push((commit.id(), commit.time()));
        }
        Ok(Commits { candidates: line.candidates, sightings, notes })
    }

    /// Makes sure that `lines` contains the branch from the setting `branch`, and returns its
    /// index. Returns `None` if there is no such setting, or the repository has no such branch.
    fn add_configured_branch(
        &self,
        repository: &Repository<'a>,
        lines: &mut Lines<'a>,
    ) -> OrNeeds<Option<usize>> {
        let name = self.row.policy.branch.as_deref();
        let Some(branch) = name.and_then(|name| repository.history.branch(name)) else {
            return Ok(None);
        };
        if branch.tip == repository.head {
            return Ok(Some(HEAD));
        }
        let mut own = self.frontier(repository, branch.tip, &[]);
        if own.is_empty() {
            own.push(branch.tip);
        }
        let line = self.branch_line(repository, branch, &own)?;
        lines.all.retain(|other| other.line == Line::Head || other.answer != line.answer);
        lines.all.push(line);
        Ok(Some(lines.all.len() - 1))
    }

    /// Selects between the checked-out branch and the branch from the setting `branch`, which is at
    /// index `configured`. Returns the index of the selected branch. The instructor may be asked
    /// only if the configured branch was merged and the student then continued to work.
    fn doubt_work_after_merge(
        &mut self,
        repository: &Repository<'a>,
        lines: &Lines<'a>,
        configured: usize,
        answer: Option<&BranchAnswer>,
    ) -> usize {
        let name = self.row.policy.branch.as_deref();
        let answer = answer.filter(|answer| answer.configured_branch.as_deref() == name);
        let (head, own) = (&lines.all[HEAD], &lines.all[configured]);
        let is_head_chosen = answer.is_some_and(|answer| answer.chosen == Line::Head);
        if configured == HEAD
            || !(is_head_chosen || self.has_work_after_merge(repository, head, own))
        {
            return configured;
        }
        let pair = Lines { all: vec![head.clone(), own.clone()], has_more: false };
        match self.ask_for_line(repository, &pair, Some(HEAD + 1), answer, name) {
            HEAD => HEAD,
            _ => configured,
        }
    }

    /// Returns whether the student continued to work on `head` after merging the branch
    /// `configured` into it. The newer work must be a different solution, and early enough to get
    /// points. A tag is never treated as merged, because it marks the version that the student
    /// chose to submit.
    fn has_work_after_merge(
        &self,
        repository: &Repository<'a>,
        head: &LineOfWork<'a>,
        configured: &LineOfWork<'a>,
    ) -> bool {
        let history = repository.history;
        let Line::Branch { name, .. } = &configured.line else { return false };
        let Some(branch) = history.branch(name).filter(|branch| !branch.is_tag) else {
            return false;
        };
        let merged = branch.copied_by.unwrap_or(branch.tip);
        head.candidates.iter().any(|candidate| {
            // If commit dates are not used, the candidate is the working tree. It then stands for
            // the checked-out commit.
            let index = candidate.commit().map_or(Some(repository.head), |id| history.position(id));
            candidate.is_solution()
                && (!repository.uses_commit_dates || self.cost(candidate.when).is_accepted())
                && configured.candidates.iter().all(|own| own.digest() != candidate.digest())
                && index.is_some_and(|index| history.ancestors(index)[merged])
        })
    }

    /// Returns the index of the entry in `lines` that is graded, and records this choice as a
    /// possible question for the instructor. `merged_branch` is set if the question is about work
    /// that followed the merge of the configured branch. It is the name of that branch.
    fn ask_for_line(
        &mut self,
        repository: &Repository<'a>,
        lines: &Lines<'a>,
        configured: Option<usize>,
        answer: Option<&BranchAnswer>,
        merged_branch: Option<&str>,
    ) -> usize {
        let standing = Standing::new(&lines.all, configured, answer);
        let provisional = standing.provisional;
        if lines.all.len() == 1 && !lines.has_more {
            return provisional;
        }
        let mut offered = Vec::new();
        for (index, line) in lines.all.iter().enumerate() {
            offered.push(OfferedLine {
                line: &line.line,
                answer: &line.answer,
                description: self.describe_line(line),
                digests: &line.digests,
                role: standing.role(index),
            });
        }
        let mut typed = BranchFacts {
            path: &repository.history.path,
            lines: offered,
            provisional,
            lost_choice: standing.lost_choice.map(|index| &lines.all[index].line),
            was_answered: answer.is_some(),
            has_unexamined: lines.has_more,
            if_accepted: standing.answer_if_accepted(repository, merged_branch),
        }
        .into_doubt();
        let has_unexamined = lines.has_more && answer.is_none();
        typed.doubt.is_silent = !has_unexamined && !standing.has_alternative();
        match self.choose(typed) {
            LineChoice::Offered(index) => index,
            LineChoice::Unexamined => {
                self.suppose_untested(When::ON_TIME);
                provisional
            }
        }
    }

    fn describe_line(&self, line: &LineOfWork<'_>) -> String {
        let Some(time) = line.time else { return line.name.clone() };
        let time = time::shown(&time.to_zoned_datetime(self.row.policy.zone.clone()));
        format!("{}, as of {time}", line.name)
    }
}

/// The state of the choice between a repository's branches, tags and working tree. It takes the
/// instructor's earlier answer into account, if there is one.
struct Standing<'l, 'a> {
    lines: &'l [LineOfWork<'a>],
    answer: Option<&'l BranchAnswer>,
    /// The index of the entry in `lines` that is graded until the instructor answers.
    provisional: usize,
    /// The index in `lines` of the version that the instructor chose, if that version has since
    /// disappeared from the clone.
    lost_choice: Option<usize>,
    /// Whether the checked-out branch was passed over because it has no solution.
    is_head_empty: bool,
}

impl<'l, 'a> Standing<'l, 'a> {
    fn new(
        lines: &'l [LineOfWork<'a>],
        configured: Option<usize>,
        answer: Option<&'l BranchAnswer>,
    ) -> Self {
        let first_with_solution =
            lines.iter().position(|line| line.line != Line::Files && line.has_solution());
        let mut provisional = configured.or(first_with_solution).unwrap_or(HEAD);
        let mut lost_choice = None;
        if let Some(answer) = answer
            && let Some(chosen) = lines.iter().position(|line| is_chosen(line, answer))
        {
            let line = &lines[chosen];
            if line.is_gone && !answer.offered.contains(&deleted_branch_key(line)) {
                lost_choice = Some(chosen);
            } else {
                provisional = chosen;
            }
        }
        let is_head_empty = answer.is_none() && configured.is_none() && provisional != HEAD;
        Self { lines, answer, provisional, lost_choice, is_head_empty }
    }

    fn role(&self, index: usize) -> Role {
        if index == self.provisional {
            Role::Provisional
        } else if Some(index) == self.lost_choice {
            Role::IfDifferent
        } else if self.lost_choice.is_none()
            && self.was_offered(self.provisional)
            && self.was_offered(index)
        {
            Role::RuledOut
        } else {
            Role::IfBetter
        }
    }

    fn was_offered(&self, index: usize) -> bool {
        self.answer.is_some_and(|answer| was_offered(&self.lines[index], answer))
    }

    /// Returns whether `lines` contains a reasonable alternative to the version that is graded by
    /// default.
    fn has_alternative(&self) -> bool {
        let first = if self.is_head_empty { HEAD + 1 } else { HEAD };
        (first..self.lines.len())
            .any(|index| matches!(self.role(index), Role::IfBetter | Role::IfDifferent))
    }

    fn answer_if_accepted(
        &self,
        repository: &Repository<'_>,
        merged_branch: Option<&str>,
    ) -> BranchAnswer {
        let mut offered = self.answer.map_or_default(|answer| answer.offered.clone());
        for line in self.lines {
            offered.extend(line.digests.iter().cloned());
            if line.is_gone {
                offered.insert(deleted_branch_key(line));
            }
            if let Line::Branch { commit, .. } = &line.line {
                offered.insert(commit.clone());
            }
        }
        let chosen = self.lines[self.provisional].line.clone();
        let configured_branch = merged_branch.map(str::to_owned);
        BranchAnswer { repository: repository.name(), chosen, offered, configured_branch }
    }
}

/// Returns whether all work on `line` was among the choices when the instructor gave `answer`.
fn was_offered(line: &LineOfWork<'_>, answer: &BranchAnswer) -> bool {
    line.digests.iter().all(|digest| answer.offered.contains(digest))
}

fn is_chosen(line: &LineOfWork<'_>, answer: &BranchAnswer) -> bool {
    match (&answer.chosen, &line.line) {
        (Line::Head, Line::Head) => true,
        (Line::Files, Line::Files) => was_offered(line, answer),
        (Line::Branch { name: chosen, .. }, Line::Branch { name, .. }) => {
            local(chosen) == local(name)
        }
        _ => false,
    }
}

/// Returns a marker for the deleted branch `line`. If `BranchAnswer::offered` contains this marker,
/// the branch had already been deleted when the instructor answered.
fn deleted_branch_key(line: &LineOfWork<'_>) -> String {
    stored_keys::deleted_branch(&line.answer)
}

/// Returns the notes for the student about the graded `line`.
fn notes_on_line(
    repository: &Repository<'_>,
    line: &LineOfWork<'_>,
    has_uncommitted_changes: bool,
) -> Vec<String> {
    let mut notes = Vec::new();
    if let Line::Branch { .. } = line.line {
        notes.push(format!("the graded commit is from {}", line.name));
    }
    if let Some(tip) = line.late_tip.filter(|_| line.has_solution()) {
        let Commit { id, tree, .. } = &repository.history.commits[tip];
        // A late merge that changes no file is not worth a note.
        if line.candidates.iter().all(|commit| commit.hand_in.tree.as_ref() != Some(tree)) {
            notes.push(format!("commit {} is too late to get any points", short(id)));
        }
    }
    if has_uncommitted_changes && line.line == Line::Head {
        notes.push("the repository has uncommitted changes, which are not graded".to_owned());
    }
    notes
}
