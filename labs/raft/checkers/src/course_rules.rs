//! The rules that courses add to Raft. A safe Raft implementation can break these rules, so such a
//! failure is reported under the rule's name and is not a safety violation.

use protocol::{Failure, FailureKind};

/// A rule that courses require in addition to Raft's safety properties.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CourseRule {
    /// Client commands get the indices 1, 2, 3 and so on, without blank (no-op) entries between
    /// them.
    NoBlankEntries,
    /// After each start, a server applies every index, beginning at index 1 or after its snapshot.
    EveryIndexIsApplied,
    /// A state machine never goes back to an older snapshot.
    IndicesOnlyRise,
    /// The first index is 1, and no term or index is negative.
    Numbering,
    /// The number of RPCs must stay within the limit of the test.
    FewRpcs,
    /// The number of bytes sent in RPCs must stay within the limit of the test.
    FewBytes,
}

impl CourseRule {
    /// Returns the name of the rule. A failure shows this name instead of a property name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoBlankEntries => "course rule: no blank entries",
            Self::EveryIndexIsApplied => "course rule: every index is applied",
            Self::IndicesOnlyRise => "course rule: indices only rise",
            Self::Numbering => "course rule: numbering",
            Self::FewRpcs => "course rule: few RPCs",
            Self::FewBytes => "course rule: few bytes",
        }
    }

    /// Returns `failure`, changed to a failed check that has the name of this rule.
    pub fn broken(self, failure: Failure) -> Failure {
        Failure { kind: FailureKind::Check, property: Some(self.name().into()), ..failure }
    }
}
