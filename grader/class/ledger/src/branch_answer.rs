//! The instructor's answer to the question of which branch of a repository is graded.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::history::local;

/// The line of work that the instructor chose in one repository.
///
/// Other answers stop applying when the ID of their question changes. This answer survives new
/// commits. The instructor is asked again only about work that was not among the choices.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BranchAnswer {
    /// The name of the repository.
    pub repository: String,
    pub chosen: Line,
    /// The digests and the branch tips of all lines that the instructor could choose from.
    #[serde(rename = "weighed")]
    pub offered: BTreeSet<String>,
    /// The value of the setting `branch`, if the choice was only between that branch and later work
    /// on the checked-out branch. Such an answer applies only while the setting has this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configured_branch: Option<String>,
}

/// A line of work in a repository.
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
    /// Returns whether this line is the local or remote branch that is called `branch`.
    pub(crate) fn is_branch(&self, branch: &str) -> bool {
        matches!(self, Self::Branch { name, .. } if local(name) == local(branch))
    }
}
