//! The meanings of a table's headings, and the times in its columns.

use anyhow::{Result, anyhow, bail, ensure};
use jiff::{Span, Zoned};

use handin::time::{Calendar, Meaning, Moment};

/// The meaning of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Column {
    /// The submission's folder or archive.
    Path,
    /// An id of the course's choice, or Canvas's.
    Id,
    /// Moodle's "Participant 12", or an id of the course's choice.
    Identifier,
    /// The school's number for the student.
    Number,
    /// The student's account, at the school or at GitHub.
    Login,
    /// The student's address.
    Email,
    /// The student's whole name.
    Name,
    /// The given name.
    FirstName,
    /// The family name.
    LastName,
    /// The group with which the student hands in.
    Group,
    /// When the work was handed in.
    Submitted,
    /// When it was due for this student.
    Due,
    /// Points that are set by hand.
    Points,
    /// Points that are added by hand.
    Bonus,
    /// The reason for an exception.
    Reason,
}

/// The headings of each column, in small letters and without anything but letters. The first is the
/// standard one.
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

impl Column {
    /// The meaning of `heading`, if it is a usual one.
    pub fn of(heading: &str) -> Option<Self> {
        let letters = heading.chars().filter(|letter| letter.is_alphanumeric());
        let plain: String = letters.flat_map(char::to_lowercase).collect();
        let has = |(_, names): &&(Self, &str)| names.split(' ').any(|name| name == plain);
        HEADINGS.iter().find(has).map(|(column, _)| *column)
    }

    /// Its standard heading.
    pub fn heading(self) -> &'static str {
        let names = HEADINGS.iter().find(|(column, _)| *column == self);
        names.and_then(|(_, names)| names.split(' ').next()).unwrap_or_default()
    }

    /// Whether it says whose a line is.
    pub fn identifies(self) -> bool {
        use Column::{Bonus, Due, Group, Points, Reason, Submitted};
        !matches!(self, Group | Submitted | Due | Points | Bonus | Reason)
    }
}

/// Whether `cell` stands for no value, as Moodle's dash does.
pub fn is_blank(cell: &str) -> bool {
    matches!(&*cell.to_lowercase(), "" | "-" | "–" | "—" | "--" | "n/a" | "na" | "none" | "null")
}

/// The times in the `cells` of one column, each of which comes with the words that say where it
/// stands. A date such as `21/12/2026` settles the order of the others.
pub fn times(
    cells: &[(String, &str)],
    calendar: &Calendar,
    meaning: Meaning,
) -> Result<Vec<Option<Zoned>>> {
    let read = |(place, text): &(String, &str)| {
        let moment = (!is_blank(text)).then(|| text.parse::<Moment>()).transpose();
        moment.map_err(|why| anyhow!("{place}: {why}, not {text:?}"))
    };
    let moments = cells.iter().map(read).collect::<Result<Vec<_>>>()?;
    let mut calendar = calendar.clone();
    for ((place, text), moment) in cells.iter().zip(&moments) {
        let Some(order) = moment.as_ref().and_then(Moment::order) else { continue };
        if *calendar.order.get_or_insert(order) != order {
            bail!(
                "{place}: {text:?} has day and month in another order than an earlier date or \
                 `date-order`; write dates as `2026-03-01`"
            );
        }
    }
    let resolve = |((place, text), moment): (&(String, &str), &Option<Moment>)| {
        let time = moment.as_ref().map(|moment| calendar.resolve(moment, meaning)).transpose();
        time.map_err(|why| anyhow!("{place}, {text:?}: {why}"))
    };
    cells.iter().zip(&moments).map(resolve).collect()
}

/// Like [`times`] for a column of deadlines, in which `+2 days` extends the class's `due` time.
#[doc(hidden)]
pub fn deadlines(
    cells: &[(String, &str)],
    calendar: &Calendar,
    due: Option<&Zoned>,
) -> Result<Vec<Option<Zoned>>> {
    let spans: Vec<Option<Span>> = cells.iter().map(|(_, text)| extension(text)).collect();
    for ((place, text), span) in cells.iter().zip(&spans) {
        ensure!(
            span.is_some() || !text.starts_with('+'),
            "{place}: expected an extension such as `+2 days` or `+36 hours`, not {text:?}"
        );
    }
    let dates = cells.iter().zip(&spans);
    let dates = dates.map(|((place, text), span)| (place.clone(), span.map_or(*text, |_| "")));
    let mut times = times(&dates.collect::<Vec<_>>(), calendar, Meaning::Due)?;
    for (at, span) in spans.into_iter().enumerate() {
        let (Some(span), (place, text)) = (span, &cells[at]) else { continue };
        let Some(due) = due else {
            bail!(
                "{place}: {text:?} needs the class's deadline; set `due` in [late] of grader.toml"
            );
        };
        times[at] = Some(due.checked_add(span)?);
    }
    Ok(times)
}

/// The length of an extension such as `+2 days` or `36h`. A spreadsheet makes `2` of `+2`.
fn extension(text: &str) -> Option<Span> {
    let text = text.trim_start_matches(['\'', '=']).trim_start_matches('+').trim_start();
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let number = number.parse::<i64>().ok().filter(|number| *number < 1000)?;
    match unit.trim().to_lowercase().trim_end_matches('s') {
        "" | "d" | "day" => Some(Span::new().days(number)),
        "h" | "hr" | "hour" => Some(Span::new().hours(number)),
        "w" | "week" => Some(Span::new().weeks(number)),
        _ => None,
    }
}
