//! Recognizes the column headings of a table, and parses columns that contain times.

use anyhow::{Result, anyhow, bail, ensure};
use jiff::{Span, ZonedDateTime};

use class_late_work::time::{Calendar, Meaning, Moment};

/// The meaning of a column in a table of students.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Column {
    /// The path of the submission's folder or archive.
    Path,
    /// An ID that the course chose, or the student's ID on Canvas.
    Id,
    /// A Moodle identifier such as "Participant 12", or an ID that the course chose.
    Identifier,
    /// The student number that the school assigned.
    Number,
    /// The student's login at the school or on GitHub.
    Login,
    /// The student's email address.
    Email,
    /// The student's full name.
    Name,
    /// The student's given name.
    FirstName,
    /// The student's family name.
    LastName,
    /// The group with which the student submits.
    Group,
    /// The time at which the work was submitted.
    Submitted,
    /// The deadline for this student.
    Due,
    /// A score that the instructor sets manually.
    Points,
    /// Points that the instructor adds manually.
    Bonus,
    /// The reason why the student was granted an exception.
    Reason,
}

/// The recognized headings for each kind of column, separated by spaces. The headings are in
/// lowercase, without spaces or punctuation. The first heading in each string is the standard
/// heading.
const HEADINGS: [(Column, &str); 15] = [
    (Column::Path, "path folder directory dir repository repo studentrepositoryname"),
    (Column::Id, "id canvasid canvasuserid userid"),
    (Column::Identifier, "identifier rosteridentifier"),
    (
        Column::Number,
        "sid studentid sisuserid sisid idnumber studentnumber studentno uin uid orgdefinedid \
         matriculationnumber matrikelnummer",
    ),
    (
        Column::Login,
        "login loginid sisloginid username user netid kerberos githubusername githublogin github",
    ),
    (Column::Email, "email emailaddress mail studentemail emailadresse"),
    (Column::Name, "name student fullname studentname"),
    (Column::FirstName, "firstname givenname first vorname"),
    (Column::LastName, "lastname surname familyname last nachname"),
    (Column::Group, "group groupname team teamname"),
    (
        Column::Submitted,
        "submitted submittedat submittedon submissiontime submissiondate submissiontimestamp \
         datesubmitted timesubmitted handedin turnedin lastmodifiedsubmission",
    ),
    (
        Column::Due,
        "due duedate dueat duetime deadline extension extensionduedate extendedduedate \
         extendeddeadline extendedto extendeduntil extensionuntil newdue newduedate newdeadline",
    ),
    (Column::Points, "points score grade mark marks override"),
    (Column::Bonus, "bonus bonuspoints extracredit extrapoints adjustment"),
    (Column::Reason, "reason why note notes comment comments"),
];

/// The standard heading of the column that gives a student more grace days (days by which work may
/// be late without a penalty). [`Column`] has no variant for this column, because its headings
/// are recognized by a rule and not by a list.
pub(crate) const EXTRA_GRACE_DAYS: &str = "extra-grace-days";

/// Returns `true` if `heading` means [`EXTRA_GRACE_DAYS`]. A plain `grace days` is not accepted,
/// because it could also mean the student's total or the days that were used.
pub(crate) fn is_extra_grace_days(heading: &str) -> bool {
    let heading = normalize_heading(heading);
    let rest = ["extra", "additional", "added", "more", "bonus"]
        .iter()
        .find_map(|word| heading.strip_prefix(word).or_else(|| heading.strip_suffix(word)));
    let kind = rest.map(|rest| rest.trim_end_matches('s'));
    matches!(kind, Some("grace" | "graceday" | "lateday" | "slipday" | "freelateday"))
}

/// The standard heading of the column with the points for the part of a lab that is graded by hand.
pub(crate) const HAND_GRADED: &str = "hand-graded";

/// Returns `true` if `heading` means [`HAND_GRADED`], as `Hand graded (20)` does.
pub(crate) fn is_hand_graded(heading: &str) -> bool {
    let heading = normalize_heading(heading);
    ["handgraded", "gradedbyhand"].iter().any(|name| heading.contains(name))
}

pub(super) fn normalize_heading(heading: &str) -> String {
    heading.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

impl Column {
    /// Returns the meaning of `heading`, or `None` if the heading is not recognized.
    pub fn from_heading(heading: &str) -> Option<Self> {
        let normalized = normalize_heading(heading);
        let has_heading =
            |(_, names): &&(Self, &str)| names.split(' ').any(|name| name == normalized);
        HEADINGS.iter().find(has_heading).map(|(column, _)| *column)
    }

    /// Returns the standard heading for this kind of column.
    pub(crate) fn heading(self) -> &'static str {
        let names = HEADINGS.iter().find(|(column, _)| *column == self);
        names.and_then(|(_, names)| names.split(' ').next()).unwrap_or_default()
    }

    /// Returns `true` if this kind of column identifies the student of a row.
    pub fn identifies(self) -> bool {
        use Column::{Bonus, Due, Group, Points, Reason, Submitted};
        !matches!(self, Group | Submitted | Due | Points | Bonus | Reason)
    }
}

/// Returns `true` if `cell` is empty or is a placeholder for a missing value, such as Moodle's
/// dash.
pub(crate) fn is_blank(cell: &str) -> bool {
    matches!(&*cell.to_lowercase(), "" | "-" | "–" | "—" | "--" | "n/a" | "na" | "none" | "null")
}

/// Parses the times in the `cells` of one column. Each cell is a pair of its location, for error
/// messages, and its text.
///
/// An unambiguous date such as `21/12/2026` determines the order of day and month for the other
/// dates.
pub(crate) fn times(
    cells: &[(String, &str)],
    calendar: &Calendar,
    meaning: Meaning,
) -> Result<Vec<Option<ZonedDateTime>>> {
    times_near(cells, calendar, meaning, None)
}

/// Parses a column like [`times`], but also accepts dates without a year. The year is chosen so
/// that the date is as close as possible to `due`, the deadline of the class.
pub(crate) fn times_near(
    cells: &[(String, &str)],
    calendar: &Calendar,
    meaning: Meaning,
    due: Option<&ZonedDateTime>,
) -> Result<Vec<Option<ZonedDateTime>>> {
    let deadline = due.map(ZonedDateTime::date);
    let parse = |(place, text): &(String, &str)| {
        let moment = (!is_blank(text)).then(|| Moment::parse_near(text, deadline)).transpose();
        moment.map_err(|error| anyhow!("{place}: {error}, but found {text:?}"))
    };
    let moments = cells.iter().map(parse).collect::<Result<Vec<_>>>()?;
    let mut calendar = calendar.clone();
    for ((place, text), moment) in cells.iter().zip(&moments) {
        let Some(order) = moment.as_ref().and_then(Moment::order) else { continue };
        if *calendar.order.get_or_insert(order) != order {
            bail!(
                "{place}: the order of day and month in {text:?} conflicts with an earlier date in \
                 the column or with the setting `date-order`. Write dates in the form `2026-03-01`"
            );
        }
    }
    let resolve = |((place, text), moment): (&(String, &str), &Option<Moment>)| {
        // The date alone determines the late days only if the deadline is the end of a day.
        ensure!(
            meaning == Meaning::Due
                || moment.as_ref().is_none_or(Moment::has_time_of_day)
                || due.is_some_and(|due| due.hour() == 23 && due.minute() == 59),
            "{place}: {text:?} is a date without a time of day, so the late days are unknown. Add \
             the time. If the file is from a platform, download the file again, and do not save \
             it from a spreadsheet program"
        );
        let time = moment.as_ref().map(|moment| calendar.resolve(moment, meaning)).transpose();
        time.map_err(|error| anyhow!("{place}, {text:?}: {error}"))
    };
    cells.iter().zip(&moments).map(resolve).collect()
}

/// Parses a column of deadlines like [`times`]. A cell may also be an extension such as `+2 days`,
/// which is added to the deadline of the class (`due`).
pub(crate) fn deadlines(
    cells: &[(String, &str)],
    calendar: &Calendar,
    due: Option<&ZonedDateTime>,
) -> Result<Vec<Option<ZonedDateTime>>> {
    let spans: Vec<Option<Span>> = cells.iter().map(|(_, text)| parse_extension(text)).collect();
    for ((place, text), span) in cells.iter().zip(&spans) {
        ensure!(
            span.is_some() || !(text.starts_with('+') || text.len() < 4 && !is_blank(text)),
            "{place}: expected an extension such as `+2 days` or `+36 hours`, but found {text:?}"
        );
    }
    let dates = cells.iter().zip(&spans);
    let dates = dates.map(|((place, text), span)| (place.clone(), span.map_or(*text, |_| "")));
    let mut times = times_near(&dates.collect::<Vec<_>>(), calendar, Meaning::Due, due)?;
    for (index, span) in spans.into_iter().enumerate() {
        let (Some(span), (place, text)) = (span, &cells[index]) else { continue };
        let Some(due) = due else {
            bail!(
                "{place}: the extension {text:?} is relative to the class's deadline, but no \
                 deadline is set. Set `due` in the [late] section of grader.toml"
            );
        };
        times[index] = Some(due.checked_add(span)?);
    }
    Ok(times)
}

/// Parses the length of a deadline extension, such as `+2 days` or `36h`. A number without a unit
/// is rejected, because it may be the decimals of the previous cell, as in `16,5`.
pub(crate) fn parse_extension(text: &str) -> Option<Span> {
    let text = text.trim_start_matches(['\'', '=']).trim_start_matches('+').trim_start();
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let number = number.parse::<i64>().ok().filter(|number| *number < 1000)?;
    match unit.trim().to_lowercase().trim_end_matches('s') {
        "d" | "day" => Some(Span::new().days(number)),
        "h" | "hr" | "hour" => Some(Span::new().hours(number)),
        "w" | "week" => Some(Span::new().weeks(number)),
        _ => None,
    }
}
