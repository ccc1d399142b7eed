//! The information that a class summary takes from the course platform's download and from the
//! student list.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A course platform to which students upload their work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Platform {
    /// The Canvas learning management system.
    Canvas,
    /// The Gradescope grading platform.
    Gradescope,
    /// The Moodle learning management system.
    Moodle,
    /// Any other platform. Its file names are parsed with a configured pattern.
    #[default]
    Other,
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Canvas => "Canvas",
            Self::Gradescope => "Gradescope",
            Self::Moodle => "Moodle",
            Self::Other => "Other",
        })
    }
}

/// Information about how a submission was uploaded, as far as the platform's download provides it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct HandedIn {
    /// The course platform that the submission was uploaded to.
    pub platform: Option<Platform>,
    /// The student's ID on the platform. This is the user ID on Canvas, the participant ID on
    /// Moodle, or the student ID on Gradescope.
    pub user: Option<String>,
    /// The student's email address.
    pub email: Option<String>,
    /// The time of the upload or the commit.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::DateTime>"))]
    pub time: Option<Timestamp>,
    /// Whether the platform marks the upload as late. It is used if the platform provides no upload
    /// time.
    pub is_late: Option<bool>,
    /// The Git commit that was submitted.
    pub commit: Option<String>,
    /// The Git branch that the instructor selected instead of the checked-out branch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// The time of a late commit that was graded and later removed from the Git history.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::DateTime>"))]
    pub not_before: Option<Timestamp>,
    /// The files that the course staff changed, added or removed, if a repaired version of the
    /// upload is graded.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub repaired: Vec<String>,
    /// Notes that explain which of the student's work was selected and which was ignored.
    pub notes: Vec<String>,
    /// The identifiers of the upload in a download from Canvas or Moodle.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Box<Origin>>,
}

/// The identifiers in the file name of an upload. The platform needs them to match feedback to the
/// upload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
#[non_exhaustive]
pub struct Origin {
    /// Name of the student or the group. Empty if Canvas uses anonymous grading.
    pub owner: String,
    /// The platform's ID of the student or the group. For a group, Canvas uses the ID of a member
    /// and Moodle uses the ID of the group.
    pub owner_id: String,
    /// The Canvas ID of one of the uploaded files. It is 0 on Moodle.
    pub file_id: u64,
    /// The name that the student gave to the file that `file_id` identifies.
    pub file_name: String,
    /// Whether the download also lists the same file for other students, such as the members of a
    /// group.
    pub is_shared: bool,
}

impl HandedIn {
    /// Returns whether no information about the upload is available.
    pub fn is_unknown(&self) -> bool {
        *self == Self::default()
    }
}

/// The student list of a class, as the instructor provided it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct List {
    /// The column headings of the student list.
    pub headings: Vec<String>,
    /// The cells of the "Points Possible" line in a list from Canvas. Empty if the list has no such
    /// line.
    pub points_possible: Vec<String>,
    /// One line for each student in the list.
    pub lines: Vec<Line>,
}

/// The line of one student in a student [`List`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Line {
    /// ID of the student's row in the class summary. If the student has several rows, this is the
    /// part of their IDs before the `/`.
    pub id: String,
    /// The cells of the line, one for each heading of the list.
    pub cells: Vec<String>,
}
