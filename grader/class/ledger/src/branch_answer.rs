//! The instructor's answer to the question of which branch of a repository is graded.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::history::local;

/// The instructor's answer to the question of what to grade in one repository: the checked-out
/// commits, the working tree, or another branch.
///
/// Other answers stop applying when the ID of their question changes. This answer still applies
/// after the student adds commits. The instructor is asked again only about work that was not among
/// the choices.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BranchAnswer {
    /// The name of the repository.
    pub repository: String,
    pub chosen: Line,
    /// Identifies the work that the instructor could choose from. Contains the hashes of the files
    /// in these versions, and the ID of the last commit on each branch.
    #[serde(rename = "weighed")]
    pub offered: BTreeSet<String>,
    /// The value of the setting `branch` when the instructor answered. Only set if there were just
    /// two choices: the configured branch, and later work on the checked-out branch. If set, the
    /// answer applies only while the setting keeps this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configured_branch: Option<String>,
}

/// The part of a Git repository that is graded, such as a branch or the working tree.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Line {
    /// The commits that are checked out.
    #[default]
    Head,
    /// The working tree, including uncommitted changes.
    Files,
    /// Another branch or a tag, with the ID of its last commit.
    Branch { name: String, commit: String },
}

impl Line {
    /// Returns whether `self` is the local or remote branch with the name `branch`.
    pub(crate) fn is_branch(&self, branch: &str) -> bool {
        matches!(self, Self::Branch { name, .. } if local(name) == local(branch))
    }
}
