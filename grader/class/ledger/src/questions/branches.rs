//! The doubt about which line of work in a repository is graded.

use protocol::harmless;
use reports::class::Topic;

use super::TypedDoubt;
use crate::branch_answer::{BranchAnswer, Line};
use crate::doubt::{Doubt, ForMany, Role, accept_answer, answer};
use crate::history::local;
use crate::stored_keys;

/// The name of the answer that keeps grading the same branch.
const KEEP_VERSION: &str = "keep-version";

/// The branch, tag or working tree to grade.
#[derive(Clone, Copy)]
pub(crate) enum LineChoice {
    /// The entry with this index in [`BranchFacts::lines`].
    Offered(usize),
    /// One of the branches that were not examined, because the repository has too many.
    Unexamined,
}

/// A branch, tag or working tree that the question offers to the instructor.
pub(crate) struct OfferedLine<'a> {
    pub(crate) line: &'a Line,
    /// The word with which the instructor selects this version in `--answer`.
    pub(crate) answer: &'a str,
    /// A phrase such as "the branch `lab3`, as of 2026-02-27 10:00 EST".
    pub(crate) description: String,
    /// The digests of this version's commits that can be graded.
    pub(crate) digests: &'a [String],
    pub(crate) role: Role,
}

/// The data for the question about which branch, tag or working tree of a repository to grade.
pub(crate) struct BranchFacts<'a> {
    /// The path of the clone.
    pub(crate) path: &'a str,
    /// The versions to choose from, starting with the checked-out branch.
    pub(crate) lines: Vec<OfferedLine<'a>>,
    /// The index of the entry in `lines` that is graded until the instructor answers.
    pub(crate) provisional: usize,
    /// The version that the instructor chose earlier, if the clone no longer contains it.
    pub(crate) lost_choice: Option<&'a Line>,
    pub(crate) was_answered: bool,
    pub(crate) has_unexamined: bool,
    /// The answer to store if the instructor accepts the version at index `provisional`.
    pub(crate) if_accepted: BranchAnswer,
}

impl BranchFacts<'_> {
    pub(crate) fn into_doubt(self) -> TypedDoubt<LineChoice> {
        let mut doubt = self.doubt_without_choices();
        doubt.files = vec![self.path.to_owned()];
        let shared_branch = self.only_other_branch();
        doubt.for_many = shared_branch.map(for_many);
        let mut typed = TypedDoubt::new(doubt);
        for (index, offered) in self.lines.iter().enumerate() {
            if index != self.provisional {
                let value = LineChoice::Offered(index);
                let meaning = format!("grade {}", offered.description);
                typed = typed.with_answer(value, offered.answer, &meaning, offered.role);
                typed.last_choice().line = Some(offered.line.clone());
                typed.last_choice().alias = shared_branch.map(str::to_owned);
            }
        }
        let provisional = &self.lines[self.provisional];
        let meaning = format!("keep grading {}", provisional.description);
        typed = typed.with_accept(LineChoice::Offered(self.provisional), KEEP_VERSION, &meaning);
        typed.last_choice().line = Some(provisional.line.clone());
        if self.has_unexamined && !self.was_answered {
            typed = typed.with_possibility(LineChoice::Unexamined, Role::IfBetter);
        }
        typed.doubt.branch_answer = Some(Box::new(self.if_accepted));
        typed
    }

    fn doubt_without_choices(&self) -> Doubt {
        let mut digests: Vec<String> =
            self.lines.iter().map(|offered| offered.digests.concat()).collect();
        digests[1..].sort();
        let lost = match self.lost_choice {
            Some(Line::Branch { name, .. }) => stored_keys::deleted_branch(name),
            Some(_) => stored_keys::deleted_branch(""),
            None => String::new(),
        };
        let kind = match &self.if_accepted.configured_branch {
            Some(name) => format!("merged {name}"),
            None => "lines".to_owned(),
        };
        let facts = [&*self.if_accepted.repository, &kind, &digests.join(" "), &lost];
        Doubt::new(Topic::Commit, &facts, &self.text())
    }

    /// Returns the name of the other branch, if the choice is between the checked-out branch and
    /// one other branch. Students with the same branch name can then share the question.
    fn only_other_branch(&self) -> Option<&str> {
        match self.lines[..] {
            [_, OfferedLine { line: Line::Branch { name, .. }, .. }]
                if self.provisional == 0 && !self.was_answered =>
            {
                Some(local(name))
            }
            _ => None,
        }
    }

    fn text(&self) -> String {
        if let Some(name) =
            self.if_accepted.configured_branch.as_ref().filter(|_| !self.was_answered)
        {
            return format!(
                "The setting `branch` selects `{name}`. That branch was merged into the \
                 checked-out branch, which has newer work. Which version should be graded?"
            );
        }
        let has_only_uncommitted_files =
            matches!(self.lines[..], [_, OfferedLine { line: Line::Files, .. }]);
        let text = match (self.lost_choice, self.lines[self.provisional].line) {
            (Some(Line::Branch { name, .. }), _) => {
                return format!(
                    "You chose to grade the branch `{name}`, but that branch no longer exists. \
                     Which version should be graded now?"
                );
            }
            (Some(_), _) => {
                "You chose to grade the repository's uncommitted files, but those files have \
                 changed since then. Which version should be graded now?"
            }
            (None, Line::Head) if has_only_uncommitted_files => {
                "The repository has uncommitted changes. Should the commits or the uncommitted \
                 files be graded?"
            }
            (None, Line::Head) => {
                "The repository has a branch or tag whose work differs from the checked-out \
                 branch. Which version should be graded?"
            }
            _ if self.was_answered => {
                "The repository contains new work that was added after you chose a version to \
                 grade. Which version should be graded now?"
            }
            _ => {
                "The repository contains several versions of the student's work. Which version \
                 should be graded? To choose one branch for all students, set `branch` in the \
                 `[class]` table of `grader.toml`."
            }
        };
        text.to_owned()
    }
}

/// Returns one question for all students whose branch `name` differs from their checked-out branch.
fn for_many(name: &str) -> ForMany {
    let name = &harmless::line(name);
    ForMany {
        key: vec!["branch".to_owned(), name.clone()],
        text: format!(
            "{{}} students have work on the branch `{name}` that differs from the checked-out \
             branch. Which branch should be graded? To choose a branch permanently, set `branch` \
             in the `[class]` table of `grader.toml`."
        ),
        answers: vec![
            answer(name, &format!("grade the branch `{name}`")),
            accept_answer(KEEP_VERSION, "keep grading the branch that is checked out"),
        ],
    }
}
