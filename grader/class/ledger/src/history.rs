//! The commits and branches of a student's repository, as found in the current clone.

use jiff::{SignedDuration, Timestamp};

/// The maximum difference between two clocks that are both considered correct.
pub(crate) const CLOCK_ERROR: SignedDuration = SignedDuration::from_hours(24);

/// The commits of all branches and tags. Other fields refer to a commit by its index in `commits`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct History {
    /// The repository's folder, relative to the download.
    pub name: String,
    /// The absolute path of the repository's folder.
    pub path: String,
    /// The commits, newest first. Every commit comes before its parents.
    pub commits: Vec<Commit>,
    /// The checked-out commit. `None` if git cannot read it.
    pub head: Option<usize>,
    /// Whether `head` was checked out by its ID instead of by a branch name.
    pub is_detached: bool,
    /// The branches and tags, newest first.
    pub branches: Vec<Branch>,
    /// Whether the clone was made without the older commits (`git clone --depth`).
    pub is_shallow: bool,
    /// Whether the clone was made without the other branches (`git clone --single-branch`).
    pub is_single_branch: bool,
    /// Whether the repository has more branches and tags than were read.
    pub has_more_branches: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Commit {
    pub id: String,
    /// The committer date.
    pub time: Timestamp,
    /// The author date. A rebase does not change this date.
    pub authored: Timestamp,
    /// The author's name.
    pub author: String,
    /// The author's e-mail address.
    pub email: String,
    /// The committer's name.
    pub committer: String,
    /// The committer's e-mail address.
    pub committer_email: String,
    /// The ID of the commit's git tree.
    pub tree: String,
    pub parents: Vec<usize>,
    /// Whether the commit message identifies the commit as a squash merge.
    pub is_squash: bool,
}

/// A branch or a tag.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Branch {
    pub name: String,
    /// The last commit of the branch.
    pub tip: usize,
    pub is_tag: bool,
    /// If the branch was squashed, rebased or cherry-picked onto the checked-out branch, the first
    /// commit there that contains all of its changes.
    pub copied_by: Option<usize>,
}

impl History {
    /// Returns one flag per commit, which is `true` for the commit `tip` and for its ancestors.
    pub fn ancestors(&self, tip: usize) -> Vec<bool> {
        self.ancestors_of_any([tip])
    }

    /// Returns one flag per commit, which is `true` for the `tips` and for their ancestors.
    pub(crate) fn ancestors_of_any(&self, tips: impl IntoIterator<Item = usize>) -> Vec<bool> {
        let mut is_ancestor = vec![false; self.commits.len()];
        tips.into_iter().for_each(|tip| is_ancestor[tip] = true);
        for (index, commit) in self.commits.iter().enumerate() {
            if is_ancestor[index] {
                commit.parents.iter().for_each(|parent| is_ancestor[*parent] = true);
            }
        }
        is_ancestor
    }

    /// Returns the time of the commit `id`. Returns `None` if that time is long before the first
    /// commit of the repository, because the committer's clock must have been wrong.
    pub(crate) fn plausible_time(&self, id: &str) -> Option<Timestamp> {
        let time = self.commits[self.position(id)?].time;
        (time + CLOCK_ERROR >= self.commits.last()?.time).then_some(time)
    }

    /// Returns the index of the commit `id`.
    pub fn position(&self, id: &str) -> Option<usize> {
        self.commits.iter().position(|commit| commit.id == id)
    }

    /// Returns the local or remote branch that is called `name`.
    pub(crate) fn branch(&self, name: &str) -> Option<&Branch> {
        self.branches.iter().find(|branch| local(&branch.name) == local(name))
    }

    /// Returns whether the commit at `index` is a copy of a branch that the clone still contains.
    pub(crate) fn copies_branch(&self, index: usize) -> bool {
        self.branches.iter().any(|branch| branch.copied_by == Some(index))
    }
}

/// Abbreviates a commit ID for display.
pub fn short(id: &str) -> &str {
    id.get(..10).unwrap_or(id)
}

/// Removes the prefix `origin/` from the name of a branch.
pub fn local(name: &str) -> &str {
    name.trim_prefix("origin/")
}
