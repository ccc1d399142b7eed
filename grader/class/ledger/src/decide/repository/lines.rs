//! Builds the lines of work of a repository.
//!
//! A commit that has disappeared from the clone still belongs to its line, because it proves which
//! work existed at its time.

use jiff::Timestamp;

use super::Repository;
use crate::branch_answer::{BranchAnswer, Line};
use crate::decide::candidate::Candidate;
use crate::decide::scenario::{OrNeeds, Scenario};
use crate::doubt::Doubt;
use crate::grade::Need;
use crate::hand_in::{Kind, commit_key};
use crate::history::{Branch, History, short};
use crate::penalty::When;

/// The answer that selects the working tree.
const FILES_ANSWER: &str = "files";

#[derive(Clone, Default)]
pub(super) struct LineOfWork<'a> {
    pub(super) line: Line,
    /// The word with which the instructor selects this branch, tag or working tree in `--answer`.
    pub(super) answer: String,
    /// A phrase such as "the branch `lab3`".
    pub(super) name: String,
    /// The time of the last commit that can be graded.
    pub(super) time: Option<Timestamp>,
    /// The commits, or the working tree, that can be graded if this `LineOfWork` is selected.
    pub(super) candidates: Vec<Candidate<'a>>,
    /// The digests of those `candidates` that are specific to this branch, with the lowest late
    /// penalty first.
    pub(super) digests: Vec<String>,
    /// The index of the branch's last commit, if that commit is too late for any points.
    pub(super) late_tip: Option<usize>,
    /// Whether this branch or working tree is known only from an earlier clone.
    pub(super) is_gone: bool,
}

impl LineOfWork<'_> {
    pub(super) fn has_solution(&self) -> bool {
        self.candidates.iter().any(Candidate::is_solution)
    }
}

/// The versions of the work in a repository: its branches, its tags and its working tree.
pub(super) struct Lines<'a> {
    /// All versions, starting with the checked-out branch.
    pub(super) all: Vec<LineOfWork<'a>>,
    /// Whether the repository has more branches than were examined.
    pub(super) has_more: bool,
}

impl<'a> Scenario<'_, 'a> {
    /// Returns the branches, tags and working tree of `repository` that could be graded. The result
    /// includes the version that the instructor chose in `answer`.
    pub(super) fn lines(
        &self,
        repository: &Repository<'a>,
        answer: Option<&BranchAnswer>,
    ) -> OrNeeds<Lines<'a>> {
        let history = repository.history;
        let joins = find_joins(history, answer);
        let mut head = self.checked_out_line(repository, &joins)?;
        let deleted = self.deleted_branches(repository, &mut head);
        let files = self.working_tree_line(repository, &head, answer);
        let mut lines = Lines { all: vec![head], has_more: history.has_more_branches };
        lines.all.extend(files);
        // The commits whose changes the checked-out branch has.
        let merged_tips = joins.iter().map(|branch| branch.tip).chain([repository.head]);
        let is_merged = history.ancestors_of_any(merged_tips);
        self.add_branches(&mut lines, repository, &is_merged, answer.map(|answer| &answer.chosen))?;
        lines.all.extend(deleted);
        Ok(lines)
    }

    /// Returns the commits at `indices` as candidates for grading. If the files of some commits
    /// have not been read yet, returns a request to read them instead. Those commits will be
    /// recorded as commits of `branch`.
    pub(super) fn commits_as_candidates(
        &self,
        repository: &Repository<'a>,
        indices: &[usize],
        branch: Option<&str>,
    ) -> OrNeeds<Vec<Candidate<'a>>> {
        let account = repository.files.account;
        let hand_ins = &self.row.ledger.accounts[account].hand_ins;
        let mut opened = Vec::new();
        let mut needs = Vec::new();
        for &index in indices {
            let commit = &repository.history.commits[index].id;
            match hand_ins.get_key_value(&commit_key(commit, repository.folder)) {
                Some((key, hand_in)) if hand_in.is_present => {
                    let when = When::At(repository.times[index]);
                    opened.push(Candidate { when, ..Candidate::new(account, key, hand_in) });
                }
                _ => needs.push(Need::Commit {
                    account: account.to_owned(),
                    commit: commit.clone(),
                    folder: repository.folder.to_owned(),
                    branch: branch.map(str::to_owned),
                }),
            }
        }
        if needs.is_empty() { Ok(opened) } else { Err(needs) }
    }

    fn checked_out_line(
        &self,
        repository: &Repository<'a>,
        joins: &[&Branch],
    ) -> OrNeeds<LineOfWork<'a>> {
        let head = repository.head;
        let name = "the branch that is checked out".to_owned();
        if !repository.uses_commit_dates {
            return Ok(LineOfWork {
                line: Line::Head,
                answer: short(&repository.history.commits[head].id).to_owned(),
                name,
                time: Some(repository.times[head]),
                candidates: vec![repository.files],
                digests: vec![repository.files.digest().to_owned()],
                ..LineOfWork::default()
            });
        }
        // `frontier` visits the commits from newest to oldest. It can therefore follow a merge only
        // if the merged branch's tip is older than the merge.
        let mut joins = joins.to_vec();
        joins.retain(|branch| branch.copied_by < Some(branch.tip));
        let frontier = self.frontier(repository, head, &joins);
        let own = if frontier.is_empty() { &[head][..] } else { &frontier };
        Ok(LineOfWork { name, ..self.build_line(repository, head, &frontier, own, None)? })
    }

    /// Builds the `LineOfWork` for `branch`. `own` contains the indices of the gradable commits
    /// that are specific to `branch`.
    pub(super) fn branch_line(
        &self,
        repository: &Repository<'a>,
        branch: &Branch,
        own: &[usize],
    ) -> OrNeeds<LineOfWork<'a>> {
        let frontier = self.frontier(repository, branch.tip, &[]);
        let commit = repository.history.commits[branch.tip].id.clone();
        let noun = if branch.is_tag { "tag" } else { "branch" };
        Ok(LineOfWork {
            line: Line::Branch { name: branch.name.clone(), commit },
            name: format!("the {noun} `{}`", branch.name),
            ..self.build_line(repository, branch.tip, &frontier, own, Some(&branch.name))?
        })
    }

    /// Builds the `LineOfWork` whose last commit is `tip`. The caller must set the fields `line`
    /// and `name` of the result. `own` must not be empty.
    fn build_line(
        &self,
        repository: &Repository<'a>,
        tip: usize,
        frontier: &[usize],
        own: &[usize],
        branch: Option<&str>,
    ) -> OrNeeds<LineOfWork<'a>> {
        let last = own[own.len() - 1];
        let own = self.commits_as_candidates(repository, own, branch)?;
        let mut candidates = self.commits_as_candidates(repository, frontier, None)?;
        if repository.uses_commit_dates {
            let mut gone = repository.gone_from(branch);
            gone.retain(|commit| {
                self.cost(commit.when).is_accepted() && !self.is_superseded(commit, &candidates)
            });
            candidates.extend(gone);
        }
        Ok(LineOfWork {
            answer: short(&repository.history.commits[last].id).to_owned(),
            time: Some(repository.times[last]),
            digests: own.iter().map(|commit| commit.digest().to_owned()).collect(),
            candidates,
            late_tip: (!self.commit_cost(repository, tip).is_accepted()).then_some(tip),
            ..LineOfWork::default()
        })
    }

    /// Returns whether one of `others` is at least as recent as `commit` and has no higher penalty.
    fn is_superseded(&self, commit: &Candidate<'_>, others: &[Candidate<'_>]) -> bool {
        others.iter().any(|other| {
            other.time() >= commit.time() && self.cost(other.when) <= self.cost(commit.when)
        })
    }

    /// Returns the working tree as a separate version to grade. Does so only if it has uncommitted
    /// changes, or if the instructor chose it in `answer`.
    fn working_tree_line(
        &self,
        repository: &Repository<'a>,
        head: &LineOfWork<'a>,
        answer: Option<&BranchAnswer>,
    ) -> Option<LineOfWork<'a>> {
        if !repository.uses_commit_dates {
            return None;
        }
        let current = repository.files;
        let files = if has_uncommitted_changes(repository, head) || is_chosen(&current, answer) {
            current
        } else {
            let trees = self.hand_ins(current.account, Kind::WorkingTree);
            trees.into_iter().find(|tree| is_chosen(tree, answer))?
        };
        if self.row.ledger.ignores(files.account, files.hand_in) {
            return None;
        }
        Some(LineOfWork {
            line: Line::Files,
            answer: FILES_ANSWER.to_owned(),
            name: "the uncommitted files, treated as on time".to_owned(),
            digests: vec![files.digest().to_owned()],
            is_gone: !files.hand_in.is_present,
            candidates: vec![Candidate { when: When::ON_TIME, ..files }],
            ..LineOfWork::default()
        })
    }
}

/// Returns the branches that were merged without a merge commit. Omits the branches that the
/// instructor could choose from when giving `answer`, so that they remain separate choices.
fn find_joins<'h>(history: &'h History, answer: Option<&BranchAnswer>) -> Vec<&'h Branch> {
    let was_offered = |branch: &Branch| {
        answer.is_some_and(|answer| {
            answer.offered.contains(&history.commits[branch.tip].id)
                || answer.chosen.is_branch(&branch.name)
        })
    };
    let copied = history.branches.iter().filter(|branch| branch.copied_by.is_some());
    copied.filter(|branch| !was_offered(branch)).collect()
}

/// Returns whether `answer` chose the working tree `files`.
fn is_chosen(files: &Candidate<'_>, answer: Option<&BranchAnswer>) -> bool {
    answer.is_some_and(|answer| {
        answer.chosen == Line::Files && answer.offered.contains(files.digest())
    })
}

/// Returns whether the working tree differs from the checked-out commit. Returns `false` if that
/// commit is missing from `head.candidates`. The commit is then too late for any points, and so are
/// the uncommitted changes.
fn has_uncommitted_changes(repository: &Repository<'_>, head: &LineOfWork<'_>) -> bool {
    let files = &repository.files;
    let head_id = &*repository.history.commits[repository.head].id;
    let Some(commit) = head.candidates.iter().find(|commit| commit.commit() == Some(head_id))
    else {
        return false;
    };
    files.hand_in.work().is_package()
        && (commit.digest() != files.digest() || has_new_doubts(files, &head.candidates))
}

/// Returns whether the files of `candidate` have a problem that may need a question to the
/// instructor, such as a stray source file. Ignores problems that one of `known` has too.
pub(super) fn has_new_doubts(candidate: &Candidate<'_>, known: &[Candidate<'_>]) -> bool {
    let known: Vec<&Doubt> = known.iter().flat_map(file_doubts).collect();
    file_doubts(candidate).any(|doubt| !known.iter().any(|other| other.has_same_problem(doubt)))
}

/// Returns the possible questions for the instructor about which files or which package of
/// `candidate` to grade.
fn file_doubts<'a>(candidate: &Candidate<'a>) -> impl Iterator<Item = &'a Doubt> + use<'a> {
    let reading = &candidate.hand_in.readings[0];
    reading.doubts.iter().chain(reading.which_work.as_deref()).filter(|doubt| !doubt.is_silent)
}
