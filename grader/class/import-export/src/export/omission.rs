//! The reasons why an export has no grade for a student.

use std::fmt;

/// The reason why a student is left out of an export.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Omission {
    UnderReview,
    Ungraded,
    MayOwnUpload,
    MayStillSubmit,
    SeveralScores,
    TooHigh,
    Excused,
    KeepsPlatformGrade,
    Unlisted,
}

impl Omission {
    /// Returns whether the student still needs a grade from a later export.
    pub fn is_unfinished(self) -> bool {
        !matches!(self, Self::Excused | Self::KeepsPlatformGrade | Self::Unlisted)
    }
}

impl fmt::Display for Omission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::UnderReview => "the grade is under review",
            Self::Ungraded => "the current work is not graded yet",
            Self::MayOwnUpload => "an upload without an owner may belong to the student",
            Self::MayStillSubmit => {
                "the student could still submit at the time of the download. Download again after \
                 the last late day, or pass `--accept-missing` to export the grade now"
            }
            Self::SeveralScores => {
                "the student has several submissions with different scores. Set `points` in the \
                 exceptions file"
            }
            Self::TooHigh => {
                "the grade is far above the maximum. Check the exceptions file, and `maximum` \
                 under [points] in grader.toml"
            }
            Self::Excused => "the student is excused on the platform",
            Self::KeepsPlatformGrade => "the grade on the platform is kept",
            Self::Unlisted => "the student is not on the platform's list",
        })
    }
}
