//! The commits of a repository, as today's clone has them.

use jiff::{SignedDuration, Timestamp};

/// Two clocks that differ by less are both taken to be right.
pub(crate) const CLOCK_ERROR: SignedDuration = SignedDuration::from_hours(24);

/// The commits of all references.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct History {
    /// The repository's folder, relative to that of the class.
    pub name: String,
    /// The path of that folder.
    pub path: String,
    /// The commits, each before its parents.
    pub commits: Vec<Commit>,
    /// The place of the commit that is checked out; none if git cannot read it.
    pub head: Option<usize>,
    /// Whether that commit was checked out by its id, and not as a branch.
    pub is_detached: bool,
    /// The branches and tags, the newest first.
    pub branches: Vec<Branch>,
    /// Whether the clone was made without its older commits.
    pub is_shallow: bool,
    /// Whether the clone was made without the other branches.
    pub is_single_branch: bool,
    /// Whether it has more branches and tags than were read.
    pub has_more_branches: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Commit {
    pub id: String,
    /// The committer's time.
    pub time: Timestamp,
    /// The author's time, which a rebase keeps.
    pub authored: Timestamp,
    /// The author's name and address.
    pub author: String,
    pub email: String,
    /// The id of its files.
    pub tree: String,
    /// The places of its parents in the history.
    pub parents: Vec<usize>,
    /// Whether its message says that it is a squashed branch, whose commits were earlier.
    pub is_squash: bool,
}

/// A branch or a tag.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Branch {
    pub name: String,
    /// The place of its last commit.
    pub tip: usize,
    pub is_tag: bool,
    /// The place of the first checked-out commit that has all its changes, if it was squashed,
    /// rebased or picked.
    pub copied_by: Option<usize>,
}

impl History {
    /// For each commit, whether it is the one at `tip` or an ancestor of it.
    pub fn ancestors(&self, tip: usize) -> Vec<bool> {
        let mut is_ancestor = vec![false; self.commits.len()];
        is_ancestor[tip] = true;
        for (at, commit) in self.commits.iter().enumerate() {
            if is_ancestor[at] {
                commit.parents.iter().for_each(|parent| is_ancestor[*parent] = true);
            }
        }
        is_ancestor
    }

    /// The time of the commit `id`, unless that is long before the history begins.
    pub(crate) fn plausible_time(&self, id: &str) -> Option<Timestamp> {
        let time = self.commits[self.position(id)?].time;
        (time + CLOCK_ERROR >= self.commits.last()?.time).then_some(time)
    }

    /// The place of the commit `id`.
    pub fn position(&self, id: &str) -> Option<usize> {
        self.commits.iter().position(|commit| commit.id == id)
    }
}

/// A commit's id as people quote it.
pub fn short(id: &str) -> &str {
    id.get(..10).unwrap_or(id)
}

/// The name of a branch without that of the repository from which it was cloned.
pub fn local(name: &str) -> &str {
    name.strip_prefix("origin/").unwrap_or(name)
}
