//! What `[late]` takes off a submission on Gradescope, whose `submission_metadata.json` says when
//! it was handed in and when it was due.

use std::path::Path;

use jiff::Zoned;
use jiff::tz::TimeZone;
use reports::score::{Adjusted, Marks, Score};
use serde::{Deserialize, Deserializer, de};

use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, absolute};
use crate::plan::late::Late;
use crate::settings::LateSettings;
use crate::terminal;
use crate::time::{self, Calendar, Meaning, Moment};

/// The file, which lies beside the folder `results`.
const METADATA: &str = "submission_metadata.json";
/// Bytes that it may have; it includes the results of an earlier submission.
const METADATA_CAP: u64 = 256 << 20;

/// The cost of a late submission.
#[derive(Debug)]
pub(super) struct Lateness {
    /// The part of its points that is taken off, from 0 to 1.
    off: f64,
    /// Why, in one line.
    why: String,
}

impl Lateness {
    /// The cost for the submission whose result goes to the file `results` (none for another
    /// platform than Gradescope). Returns none if it is on time, or if that is unknown.
    ///
    /// # Errors
    /// When `[late]` is set, and the metadata is damaged or nothing says when the work is due.
    pub(super) fn find(results: Option<&Path>, settings: &LateSettings) -> Result<Option<Self>> {
        if matches!(settings, LateSettings { due: None, days: None, penalty: None, .. }) {
            return Ok(None);
        }
        let file = results.and_then(|file| Some(absolute(file).parent()?.parent()?.join(METADATA)));
        let Some(file) = file.filter(|file| file.exists()) else {
            terminal::warn(&format!(
                "[late] in grader.toml takes no points off here: it needs `grader class`, or \
                 Gradescope's {METADATA} beside the folder of the results"
            ));
            return Ok(None);
        };
        let metadata = Metadata::read(&file)?;
        let zone = settings.time_zone.clone().map(|zone| zone.0);
        let is_local = zone.is_none() && settings.due.as_ref().is_some_and(Moment::is_local);
        let calendar =
            Calendar { zone: zone.unwrap_or_else(TimeZone::system), order: settings.date_order };
        let due = metadata.due(settings.due(&calendar)?.as_ref(), is_local);
        let Some(late) = Late::due_at(due, settings)? else { return Ok(None) };
        let (off, why) = late.cost(time::days_after(metadata.created_at.0.timestamp(), &late.due));
        Ok(why.map(|why| Self { off, why }))
    }

    /// Takes the cost off `marks`.
    pub(super) fn apply(&self, marks: &mut Marks) {
        let left = Score { points: marks.score.points * (1.0 - self.off), ..marks.score };
        let points = Some(left.rounded().points);
        marks.adjusted = Some(Adjusted { points, why: self.why.clone() });
    }
}

/// The parts of Gradescope's file that are about time.
#[derive(Deserialize)]
struct Metadata {
    /// When the submission was handed in; a regrade does not change it.
    created_at: Time,
    assignment: Option<Assignment>,
    /// The students who handed it in; none when an instructor tests the autograder.
    users: Option<Vec<User>>,
}

#[derive(Deserialize)]
struct User {
    /// The dates for this student, extensions included.
    assignment: Option<Assignment>,
}

#[derive(Deserialize)]
struct Assignment {
    due_date: Option<Time>,
}

struct Time(Zoned);

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let calendar = Calendar { zone: TimeZone::system(), order: None };
        let moment = String::deserialize(from)?.parse();
        let time = moment.and_then(|moment| calendar.resolve(&moment, Meaning::Submitted));
        time.map(Self).map_err(de::Error::custom)
    }
}

impl Assignment {
    fn due(&self) -> Option<&Zoned> {
        self.due_date.as_ref().map(|time| &time.0)
    }
}

impl Metadata {
    fn read(file: &Path) -> Result<Self> {
        let text = files::text(file, METADATA_CAP, Links::Followed).map_err(|why| why.to_string());
        let read = text.and_then(|text| {
            serde_json::from_str(&text).map_err(|why| format!("is not Gradescope's format: {why}"))
        });
        read.map_err(|why| {
            let remedy = "repair it, or take [late] out of grader.toml";
            Stop::new(SETUP, format!("{} {why}; {remedy}", file.display()))
        })
    }

    /// When this submission was due: at the time that the course `set`, or else at the assignment's
    /// due date; later if a student has an extension. In a group the longest extension counts.
    fn due(&self, set: Option<&Zoned>, is_local: bool) -> Option<Zoned> {
        let general = self.assignment.as_ref().and_then(Assignment::due);
        let due = match set {
            // The container's time zone is UTC, which the course hardly means.
            Some(_) if is_local && general.is_some() => {
                terminal::warn(
                    "`due` in [late] has no time zone, so the assignment's due date on Gradescope \
                     counts; add one, as in \"2026-03-01T23:59-05:00\", or leave `due` out",
                );
                general
            }
            _ => set.or(general),
        };
        let own = self.users.iter().flatten().filter_map(|user| user.assignment.as_ref()?.due());
        let extensions = own.filter(|own| Some(own.timestamp()) > general.map(Zoned::timestamp));
        extensions.chain(due).max_by_key(|due| due.timestamp()).cloned()
    }
}
