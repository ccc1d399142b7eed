//! Reads the submission time and the due dates from `submission_metadata.json`, which Gradescope
//! passes to an autograder.

use std::path::Path;

use confine::files::{self, Links};
use jiff::ZonedDateTime;
use jiff::tz::TimeZone;
use serde::{Deserialize, Deserializer, de};

use crate::time::{Calendar, Meaning};

/// Name of Gradescope's metadata file, which is located next to the `results` folder.
pub const METADATA: &str = "submission_metadata.json";
/// Maximum size of the metadata file in bytes. The file includes the results of an earlier
/// submission.
const MAX_METADATA_BYTES: u64 = 256 << 20;

/// The submission time and the due dates from Gradescope's metadata file.
#[derive(Debug, Deserialize)]
pub struct Metadata {
    /// The time of the submission. A regrade does not change this time.
    created_at: MetadataTime,
    assignment: Option<Assignment>,
    /// The students who made the submission. There are none when an instructor tests the
    /// autograder.
    users: Option<Vec<User>>,
}

#[derive(Debug, Deserialize)]
struct User {
    /// The assignment's dates for this student, including any extension.
    assignment: Option<Assignment>,
}

#[derive(Debug, Deserialize)]
struct Assignment {
    due_date: Option<MetadataTime>,
}

#[derive(Debug)]
struct MetadataTime(ZonedDateTime);

impl<'de> Deserialize<'de> for MetadataTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let calendar = Calendar { zone: TimeZone::system(), order: None };
        let moment = String::deserialize(deserializer)?.parse();
        let time = moment.and_then(|moment| calendar.resolve(&moment, Meaning::Submitted));
        time.map(Self).map_err(de::Error::custom)
    }
}

impl Metadata {
    /// Reads the metadata from `file`. The error message has no subject, so the caller must put the
    /// file name in front of it.
    pub fn read(file: &Path) -> Result<Self, String> {
        let text = files::text(file, MAX_METADATA_BYTES, Links::Followed)
            .map_err(|error| error.to_string())?;
        serde_json::from_str(&text)
            .map_err(|error| format!("is not a valid Gradescope metadata file: {error}"))
    }

    /// Returns the time of the submission.
    pub fn submitted(&self) -> jiff::Timestamp {
        self.created_at.0.timestamp()
    }

    /// Returns the assignment's due date, without any extensions.
    pub fn due(&self) -> Option<&ZonedDateTime> {
        Some(&self.assignment.as_ref()?.due_date.as_ref()?.0)
    }

    /// Returns the individual due date of each student who made the submission.
    pub(crate) fn student_due_dates(&self) -> impl Iterator<Item = &ZonedDateTime> {
        let users = self.users.iter().flatten();
        users.filter_map(|user| Some(&user.assignment.as_ref()?.due_date.as_ref()?.0))
    }
}
