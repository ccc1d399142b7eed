//! The line of work that counts.
//!
//! That is the one that the instructor chose, or else the branch that the course names, or else the
//! one that is checked out. If that has only the starter, it is the newest branch with work. A
//! branch that was chosen still counts when it gets new commits. The instructor is asked again only
//! if new work could change the choice, or if the branch is gone.

use class_late_work::time;
use reports::class::Topic;

use super::Commits;
use super::frontier::frontier;
use super::lines::{LineOfWork, Lines, Repository};
use crate::decide::scenario::Scenario;
use crate::doubt::{ACCEPT, BranchOffer, BranchRuling, Doubt, ForMany, Line, Role, answer};
use crate::grade::Need;
use crate::history::{Commit, local, short};
use crate::stored_keys;

impl<'a> Scenario<'_, 'a> {
    /// The commits of the line that counts in `repository`.
    pub(super) fn choose_line(
        &mut self,
        repository: &Repository<'a>,
    ) -> Result<Commits<'a>, Vec<Need>> {
        let ruling = self.row.ledger.branch_rulings.get(&repository.name());
        let mut lines = self.lines(repository, ruling)?;
        let sightings = lines.all.iter().filter(|line| line.line != Line::Files);
        let sightings = sightings.flat_map(|line| line.candidates.clone()).collect();
        let named = self.named_line(repository, &mut lines)?;
        let chosen = match named {
            Some(named) if ruling.is_none() && lines.all[named].has_solution() => named,
            _ => self.ask_which(repository, &lines, named, ruling),
        };
        let has_changes = lines.all.iter().any(|line| line.line == Line::Files && !line.is_gone);
        let mut line = lines.all.swap_remove(chosen);
        let mut notes = Vec::new();
        if let Line::Branch { .. } = line.line {
            notes.push(format!("the graded commit is from {}", line.name));
        }
        match line.late_tip {
            Some(tip) if line.has_solution() => {
                let Commit { id, tree, .. } = &repository.history.commits[tip];
                let is_merge =
                    line.candidates.iter().any(|one| one.hand_in.tree.as_ref() == Some(tree));
                if !is_merge {
                    notes.push(format!("commit {} is too late to get any points", short(id)));
                }
            }
            Some(tip) => line.candidates.extend(self.open_commits(repository, &[tip], None)?),
            None => {}
        }
        if has_changes && line.line == Line::Head {
            notes.push("the repository has uncommitted changes, which are not graded".to_owned());
        }
        let commits = line.candidates.iter().filter(|one| one.hand_in.handed_in.commit.is_some());
        self.basis.stated_times.extend(commits.map(|one| (one.id(), one.time())));
        Ok(Commits { candidates: line.candidates, sightings, notes })
    }

    /// The place among `lines` of the branch that the course names, if the repository has it.
    fn named_line(
        &self,
        repository: &Repository<'a>,
        lines: &mut Lines<'a>,
    ) -> Result<Option<usize>, Vec<Need>> {
        let Some(name) = self.row.policy.branch.as_deref().map(local) else { return Ok(None) };
        let mut branches = repository.history.branches.iter();
        let Some(branch) = branches.find(|branch| local(&branch.name) == name) else {
            return Ok(None);
        };
        if branch.tip == repository.head {
            return Ok(Some(0));
        }
        let mut own = frontier(repository.history, branch.tip, &[], |at| repository.cost(self, at));
        if own.is_empty() {
            own.push(branch.tip);
        }
        let line = self.branch_line(repository, branch, &own)?;
        lines.all.retain(|other| other.line == Line::Head || other.answer != line.answer);
        lines.all.push(line);
        Ok(Some(lines.all.len() - 1))
    }

    /// Raises the doubt which of `lines` counts, and returns its place.
    fn ask_which(
        &mut self,
        repository: &Repository<'a>,
        lines: &Lines<'a>,
        named: Option<usize>,
        ruling: Option<&BranchRuling>,
    ) -> usize {
        let all = &lines.all;
        let is_weighed = |line: &LineOfWork<'_>| {
            ruling.is_some_and(|ruling| {
                line.digests.iter().all(|digest| ruling.weighed.contains(digest))
            })
        };
        let is_chosen =
            |line: &LineOfWork<'_>| match (ruling.map(|ruling| &ruling.chosen), &line.line) {
                (Some(Line::Head), Line::Head) => true,
                (Some(Line::Files), Line::Files) => is_weighed(line),
                (Some(Line::Branch { name, .. }), Line::Branch { name: own, .. }) => {
                    local(name) == local(own)
                }
                _ => false,
            };
        let chosen = all.iter().position(is_chosen);
        let absence = |line: &LineOfWork<'_>| stored_keys::deleted_branch(&line.answer);
        let was_gone = |line| ruling.is_some_and(|ruling| ruling.weighed.contains(&absence(line)));
        let gone = chosen.filter(|at| all[*at].is_gone && !was_gone(&all[*at]));
        let has_work = |line: &LineOfWork<'_>| line.line != Line::Files && line.has_solution();
        let by_default = named.or(all.iter().position(has_work)).unwrap_or(0);
        let kept = chosen.filter(|_| gone.is_none()).unwrap_or(by_default);
        if all.len() == 1 && !lines.has_more {
            return kept;
        }
        let holds = gone.is_none() && is_weighed(&all[kept]);
        let mut doubt = doubt_about_lines(repository, all, kept, gone, ruling.is_some());
        let mut places: Vec<usize> = (0..all.len()).filter(|at| *at != kept).collect();
        for &at in &places {
            let role = match () {
                () if Some(at) == gone => Role::IfDifferent,
                () if holds && is_weighed(&all[at]) => Role::RuledOut,
                () => Role::IfBetter,
            };
            doubt = doubt.or(&all[at].answer, &format!("grade {}", self.words(&all[at])), role);
        }
        places.push(kept);
        doubt = doubt.or_accept(&format!("keep grading {}", self.words(&all[kept])));
        if lines.has_more && ruling.is_none() {
            doubt = doubt.or_else(Role::IfBetter);
        }
        let is_starter = |at: &usize| ruling.is_none() && *at == 0 && kept > 0 && named.is_none();
        let is_open = |(choice, at): (&crate::doubt::Choice, &usize)| {
            matches!(choice.role, Role::IfBetter | Role::IfDifferent) && !is_starter(at)
        };
        doubt.is_silent =
            !doubt.choices.iter().zip(places.iter().chain([&usize::MAX])).any(is_open);
        if let ([_, other], 0, None) = (&all[..], kept, ruling)
            && let Line::Branch { name, .. } = &other.line
        {
            doubt.choices[0].alias = Some(local(name).to_owned());
            doubt.for_many = Some(for_many(local(name)));
        }
        let mut weighed = ruling.map(|ruling| ruling.weighed.clone()).unwrap_or_default();
        for line in all {
            weighed.extend(line.digests.iter().cloned().chain(line.is_gone.then(|| absence(line))));
            if let Line::Branch { commit, .. } = &line.line {
                weighed.insert(commit.clone());
            }
        }
        doubt.branches = Some(BranchOffer {
            lines: places.iter().map(|at| all[*at].line.clone()).collect(),
            ruling: BranchRuling {
                repository: repository.name(),
                chosen: all[kept].line.clone(),
                weighed,
            },
        });
        match self.choose(doubt).map(|choice| places.get(choice)) {
            Some(Some(at)) => return *at,
            Some(None) => self.suppose_untested(crate::penalty::When::DaysLate(0)),
            None => {}
        }
        kept
    }

    /// "the branch lab3, of 2026-02-27 10:00 EST".
    fn words(&self, line: &LineOfWork<'_>) -> String {
        let date = line.time.map(|at| time::shown(&at.to_zoned(self.row.policy.zone.clone())));
        date.map_or_else(|| line.name.clone(), |date| format!("{}, as of {date}", line.name))
    }
}

/// The wording for students who all have other work on the branch `name`.
fn for_many(name: &str) -> ForMany {
    let name = &protocol::harmless::line(name);
    ForMany {
        key: vec!["branch".to_owned(), name.clone()],
        text: format!(
            "{{}} students have work on the branch `{name}` that differs from the checked-out \
             branch. Which branch should be graded? To choose a branch permanently, set `branch` \
             in the `[class]` table of `grader.toml`."
        ),
        answers: vec![
            answer(name, &format!("grade the branch `{name}`")),
            answer(ACCEPT, "keep grading the branch that is checked out"),
        ],
    }
}

/// The doubt about `lines`, without its choices. The one at `kept` counts so far, and the one
/// at `gone` was chosen and is no longer there.
fn doubt_about_lines(
    repository: &Repository<'_>,
    lines: &[LineOfWork<'_>],
    kept: usize,
    gone: Option<usize>,
    was_ruled: bool,
) -> Doubt {
    let gone = gone.map(|at| match &lines[at].line {
        Line::Branch { name, .. } => name.as_str(),
        _ => "",
    });
    let text = match (gone, &lines[kept].line) {
        (Some(""), _) => "You chose to grade the repository's uncommitted files, but those files \
                          have changed since then. Which version should be graded now?"
            .to_owned(),
        (Some(name), _) => format!(
            "You chose to grade the branch `{name}`, but that branch no longer exists. Which \
             version should be graded now?"
        ),
        (None, Line::Head) if lines.len() == 2 && lines[1].line == Line::Files => {
            "The repository has uncommitted changes. Should the commits or the uncommitted files \
             be graded?"
                .to_owned()
        }
        (None, Line::Head) => {
            "The repository has a branch or tag whose work differs from the checked-out branch. \
             Which version should be graded?"
                .to_owned()
        }
        _ if was_ruled => "The repository contains new work that was added after you chose a \
                           version to grade. Which version should be graded now?"
            .to_owned(),
        _ => {
            "The repository contains several versions of the student's work. Which version should \
             be graded? To choose one branch for all students, set `branch` in the `[class]` table \
             of `grader.toml`."
                .to_owned()
        }
    };
    let mut keys: Vec<String> = lines.iter().map(|line| line.digests.concat()).collect();
    keys[1..].sort();
    let gone = gone.map(stored_keys::deleted_branch).unwrap_or_default();
    let facts = [&*repository.name(), "lines", &keys.join(" "), &gone];
    let files = vec![repository.history.path.clone()];
    Doubt { files, ..Doubt::new(Topic::Commit, &facts, &text) }
}
