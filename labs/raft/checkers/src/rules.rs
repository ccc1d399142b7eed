//! What the courses demand beyond Raft. A safe Raft can break these rules, so a failure has the
//! rule's name and is no violation of safety.

use protocol::{Failure, FailureKind};

/// A rule of the courses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CourseRule {
    /// Commands get the indices 1, 2, 3 and so on, without blank entries between them.
    NoBlankEntries,
    /// After each start, a server applies every index from 1 or from its snapshot.
    EveryIndexIsApplied,
    /// A state machine is never set back by an older snapshot.
    IndicesOnlyRise,
    /// The first index is 1, and no term or index is negative.
    Numbering,
    /// A test allows only so many RPCs.
    FewRpcs,
    /// A test allows only so many bytes in RPCs.
    FewBytes,
}

impl CourseRule {
    /// The name that a failure has in place of a property.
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

    /// Returns `failure` under the name of this rule.
    pub fn broken(self, failure: Failure) -> Failure {
        Failure { kind: FailureKind::Check, property: Some(self.name().into()), ..failure }
    }
}
