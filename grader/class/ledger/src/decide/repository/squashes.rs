//! Finds commits that may be squash merges, from their committers, dates and parents.
//!
//! GitLab's squash commit has an ordinary message. Its author is the person who opened the merge
//! request, and its committer is the person who merged the request. Both dates are the time of the
//! merge. Unless the project uses fast-forward merges, a merge commit follows immediately.
//!
//! A student who fast-forwards a squash of their own request leaves none of these signs.

use jiff::SignedDuration;

use crate::history::{Commit, History};

/// The maximum difference between two dates that a platform writes during one merge.
const MAX_MERGE_DURATION: SignedDuration = SignedDuration::from_secs(30);

/// Returns whether the commit at `index` has the structure of a squash merge. An ordinary commit
/// can have the same structure, so the result is only a reason to ask.
pub(super) fn looks_like_squash(history: &History, index: usize) -> bool {
    let commit = &history.commits[index];
    // A rebase or a cherry-pick keeps the old author date. `doubt_rebase` handles such commits.
    let is_newly_written = commit.time.duration_since(commit.authored).abs() <= MAX_MERGE_DURATION;
    commit.parents.len() == 1
        && is_newly_written
        && !is_made_by_github(commit)
        && (has_other_committer(commit) || was_merged_immediately(history, index))
}

/// GitHub is the committer of every change that is made on its website, including a student's
/// ordinary edits. Its squash merges are identified by [`Commit::is_squash`] instead.
fn is_made_by_github(commit: &Commit) -> bool {
    commit.committer.starts_with("GitHub") && commit.committer_email.starts_with("noreply@")
}

fn has_other_committer(commit: &Commit) -> bool {
    !commit.committer.eq_ignore_ascii_case(&commit.author)
        && !commit.committer_email.eq_ignore_ascii_case(&commit.email)
}

/// Returns whether the commit at `index` was merged right after it was made, by a merge that adds
/// no other commit. The commit must have one parent.
fn was_merged_immediately(history: &History, index: usize) -> bool {
    let commit = &history.commits[index];
    let merges_only_this_commit = |merge: &Commit| {
        let [target, merged] = merge.parents[..] else { return false };
        merged == index
            && merge.time.duration_since(commit.time).abs() <= MAX_MERGE_DURATION
            && !is_made_by_github(merge)
            && history.ancestors(target)[commit.parents[0]]
    };
    // A squash merge creates a new commit, and leaves the source branch unchanged. So the tip of a
    // branch is not a squash commit.
    history.commits[..index].iter().any(merges_only_this_commit)
        && !history.branches.iter().any(|branch| branch.tip == index && !branch.is_tag)
}
