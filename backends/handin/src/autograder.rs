//! The times in `submission_metadata.json`, which Gradescope gives to an autograder.

use std::path::Path;

use confine::files::{self, Links};
use jiff::Zoned;
use jiff::tz::TimeZone;
use serde::{Deserialize, Deserializer, de};

use crate::time::{Calendar, Meaning};

/// The file, which lies beside the folder `results`.
pub const METADATA: &str = "submission_metadata.json";
/// Bytes that it may have; it includes the results of an earlier submission.
const METADATA_CAP: u64 = 256 << 20;

/// The parts of the file that are about time.
#[derive(Debug, Deserialize)]
pub struct Metadata {
    /// When the submission was handed in; a regrade does not change it.
    created_at: Time,
    assignment: Option<Assignment>,
    /// The students who handed it in; none when an instructor tests the autograder.
    users: Option<Vec<User>>,
}

#[derive(Debug, Deserialize)]
struct User {
    /// The dates for this student, extensions included.
    assignment: Option<Assignment>,
}

#[derive(Debug, Deserialize)]
struct Assignment {
    due_date: Option<Time>,
}

#[derive(Debug)]
struct Time(Zoned);

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let calendar = Calendar { zone: TimeZone::system(), order: None };
        let moment = String::deserialize(from)?.parse();
        let time = moment.and_then(|moment| calendar.resolve(&moment, Meaning::Submitted));
        time.map(Self).map_err(de::Error::custom)
    }
}

impl Metadata {
    /// Reads `file`. The error is a clause about it.
    pub fn read(file: &Path) -> Result<Self, String> {
        let text = files::text(file, METADATA_CAP, Links::Followed).map_err(|it| it.to_string())?;
        serde_json::from_str(&text).map_err(|why| format!("is not Gradescope's format: {why}"))
    }

    /// When the submission was handed in.
    pub fn submitted(&self) -> jiff::Timestamp {
        self.created_at.0.timestamp()
    }

    /// The assignment's due date.
    pub fn due(&self) -> Option<&Zoned> {
        Some(&self.assignment.as_ref()?.due_date.as_ref()?.0)
    }

    /// The due date of each student who handed it in.
    pub(crate) fn students_dues(&self) -> impl Iterator<Item = &Zoned> {
        let users = self.users.iter().flatten();
        users.filter_map(|user| Some(&user.assignment.as_ref()?.due_date.as_ref()?.0))
    }
}
