//! The facts that a class's download and its list add to the grades.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A platform to which students hand in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Platform {
    /// Canvas.
    Canvas,
    /// Gradescope.
    Gradescope,
    /// Moodle.
    Moodle,
    /// A platform whose file names a pattern describes.
    Other,
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

/// How a submission was handed in, as far as the download says it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct HandedIn {
    /// The platform.
    pub platform: Option<Platform>,
    /// The student's number there: Canvas's user, Moodle's participant, Gradescope's student id.
    pub user: Option<String>,
    /// The student's address.
    pub email: Option<String>,
    /// The time of the upload or the commit.
    pub time: Option<Timestamp>,
    /// Whether the platform marks it as late, where it gives no time.
    pub is_late: Option<bool>,
    /// The commit.
    pub commit: Option<String>,
    /// The branch that the instructor chose, in place of the one that is checked out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// The time of a late commit that was graded and then removed from the history.
    pub not_before: Option<Timestamp>,
    /// The files that the course has changed, added or removed in a repair that counts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub repaired: Vec<String>,
    /// Sentences on what was chosen and what was left out.
    pub notes: Vec<String>,
    /// The upload's place in a download from Canvas or Moodle.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Box<Origin>>,
}

/// The facts in the name of an upload by which its platform takes feedback on it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
#[non_exhaustive]
pub struct Origin {
    /// The name of the student or the group; empty under Canvas's anonymous grading.
    pub owner: String,
    /// The id beside that name. For a group, Canvas has a member's and Moodle the group's own.
    pub owner_id: String,
    /// Canvas's id of one of the files; 0 on Moodle.
    pub file_id: u64,
    /// The name that the student gave that file.
    pub file_name: String,
    /// Whether the download has that file under other ids, too.
    pub is_shared: bool,
}

impl HandedIn {
    /// Whether nothing is known.
    pub fn is_unknown(&self) -> bool {
        *self == Self::default()
    }
}

/// The list of a class, as it was given.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct List {
    /// Its headings.
    pub headings: Vec<String>,
    /// Canvas's line "Points Possible"; empty if there is none.
    pub points_possible: Vec<String>,
    /// A line for each student.
    pub lines: Vec<Line>,
}

/// One student of a [`List`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Line {
    /// The id of the student's row, or the part before the `/` in the ids of several.
    pub id: String,
    /// A cell for each heading.
    pub cells: Vec<String>,
}
