//! Defines the rules of the `style` suite.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A style rule that a submission's source code must follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    /// The code is formatted as rustfmt would format it.
    Formatting,
    /// None of the enabled [lints](crate::lints) reports a warning.
    Lints,
    /// The code contains no markers of unfinished work, such as `TODO` or `todo!`.
    TodoComments,
    /// No comment contains commented-out code.
    CommentedOutCode,
    /// The code has no unused items, variables, imports or results.
    Unused,
    /// Public items are documented.
    MissingDocs,
}

impl Rule {
    /// All rules, in the order in which they are reported.
    pub const ALL: [Self; 6] = [
        Self::Formatting,
        Self::Lints,
        Self::TodoComments,
        Self::CommentedOutCode,
        Self::Unused,
        Self::MissingDocs,
    ];

    /// Returns the rule's ID within the suite, such as `missing-docs`.
    pub(crate) fn id(self) -> &'static str {
        match self {
            Self::Formatting => "formatting",
            Self::Lints => "lints",
            Self::TodoComments => "todo-comments",
            Self::CommentedOutCode => "commented-out-code",
            Self::Unused => "unused",
            Self::MissingDocs => "missing-docs",
        }
    }

    /// Returns a one-line description of the property that the rule requires.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Formatting => "Every source file is formatted with rustfmt",
            Self::Lints => "Clippy and the compiler report no warnings for the enabled lints",
            Self::TodoComments => {
                "The source code contains no TODO, FIXME, XXX or HACK comment, and no `todo!` or \
                 `unimplemented!` call"
            }
            Self::CommentedOutCode => "The source files contain no commented-out code",
            Self::Unused => "The code has no unused items, variables, imports or results",
            Self::MissingDocs => "Every public item has a documentation comment",
        }
    }

    /// Returns the points that the rule is worth unless a course overrides them.
    pub fn default_points(self) -> u32 {
        match self {
            Self::Formatting | Self::Lints | Self::Unused | Self::MissingDocs => 2,
            Self::TodoComments | Self::CommentedOutCode => 1,
        }
    }

    /// Returns the full ID of the test that represents this rule in a report, such as
    /// `style/missing-docs`.
    pub fn test(self) -> String {
        format!("{}/{}", crate::suite::ID, self.id())
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.id())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn style_rule_uses_the_same_id_in_text_and_json() {
        for rule in Rule::ALL {
            assert_eq!(rule.to_string(), rule.id());
            assert_eq!(serde_json::to_string(&rule).unwrap(), format!("{:?}", rule.id()));
        }
    }
}
