//! Parses a [`Moment`] in the formats that course platforms, spreadsheets, git and TOML use.
//! Existing libraries are not used because they guess when a date is ambiguous, and a wrong guess
//! would change a grade.

use std::str::FromStr;
use std::sync::LazyLock;

use anyhow::{Context, Error, Result, ensure};
use jiff::civil::{Date, DateTime, Time, date};
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, ToSpan, ZonedDateTime};
use regex_lite::{Captures, Regex};

use super::{DateOrder, Moment, ParsedDate, ParsedZone};

/// Maximum length in bytes of a string that is parsed as a date and time.
const MAX_BYTES: usize = 100;

/// The range of plausible years. A date outside this range is rejected, because it must come from a
/// misread number.
const PLAUSIBLE_YEARS: std::ops::Range<i16> = 2001..2100;

/// Maximum distance in days from the deadline to a date that was written without a year. The
/// closest matching date is always within this limit, except for 29 February if no leap year is
/// near.
const MAX_DAYS_FROM_DEADLINE: u32 = 183;

/// A dummy deadline with which every date without a year can be parsed, including 29 February. It
/// is used to detect that a date is invalid only because its year is missing.
const MIDDLE_OF_LEAP_YEAR: Date = date(2028, 7, 1);

const MONTHS: &str = "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER \
                      NOVEMBER DECEMBER";
const WEEKDAYS: &str = "MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY";
const FILLER_WORDS: [&str; 10] = ["AT", "BY", "OF", "ON", "ST", "ND", "RD", "TH", "UM", "UHR"];

/// Time zone abbreviations that have a single fixed UTC offset, with that offset in hours.
const FIXED_OFFSET_ZONES: [(&str, i8); 11] = [
    ("Z UT UTC GMT WET", 0),
    ("CET WEST", 1),
    ("CEST EET", 2),
    ("EEST", 3),
    ("JST", 9),
    ("AEST", 10),
    ("EDT", -4),
    ("EST CDT", -5),
    ("MDT", -6),
    ("MST PDT", -7),
    ("PST", -8),
];

/// Maps time zone abbreviations to IANA names. The table contains the zones whose UTC offset
/// depends on the date, and `AOE` ("anywhere on Earth").
const NAMED_ZONES: [(&str, &str); 5] = [
    ("ET", "America/New_York"),
    ("CT", "America/Chicago"),
    ("MT", "America/Denver"),
    ("PT", "America/Los_Angeles"),
    ("AOE", "Etc/GMT+12"),
];

static TIME_PATTERN: LazyLock<Regex> = LazyLock::new(|| {
    let minutes = r":(\d\d)(?::(\d\d)(?:[.,]\d+)?)?\s*(?:([AP])\.?M\b\.?)?";
    regex(&format!(r"(?:^|[\s,]|T)(\d\d?)(?:{minutes}|\s*([AP])\.?M\b\.?)"))
});
static OFFSET_PATTERN: LazyLock<Regex> =
    LazyLock::new(|| regex(r"(?:\s|UTC|GMT)([+-])(\d\d?)(?::?(\d\d))?(?:\s+[A-Z]+|\s*\(.*\))?$"));
static ZONE_NAME_PATTERN: LazyLock<Regex> =
    LazyLock::new(|| regex(r"\s\(?([A-Z]+/[A-Z][\w/+-]+)\)?$"));
static TOKEN_PATTERN: LazyLock<Regex> = LazyLock::new(|| regex(r"\d+|[A-Z]+|[^\s,./()年月日-]"));

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

impl FromStr for Moment {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        Self::parse_near(text, None)
    }
}

impl Moment {
    /// Parses `text` like `from_str`. If there is a `deadline`, also accepts a date without a year,
    /// such as `Sep 20`. The year is chosen so that the date is as close as possible to the
    /// deadline.
    pub fn parse_near(text: &str, deadline: Option<Date>) -> Result<Self> {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let parse = |deadline| {
            let text = Some(&text).filter(|text| text.len() <= MAX_BYTES)?;
            parse_number(text)
                .or_else(|| parse_free_form(text, deadline))
                .or_else(|| parse_iso(text))
        };
        let moment = parse(deadline);
        ensure!(
            moment.is_some() || parse(Some(MIDDLE_OF_LEAP_YEAR)).is_none(),
            "expected a date that includes the year, such as `2026-03-01 23:59`"
        );
        let is_plausible = |moment: &Self| PLAUSIBLE_YEARS.contains(&moment.day.month_first.year());
        moment.filter(is_plausible).context(
            "expected a date and time such as `2026-03-01 23:59`, or `2026-03-01T23:59-05:00` with \
             a time zone",
        )
    }
}

fn moment_from_datetime(time: DateTime, zone: ParsedZone) -> Moment {
    Moment { day: ParsedDate::unambiguous(time.date(), None), time: Some(time.time()), zone }
}

fn moment_from_timestamp(time: Timestamp) -> Moment {
    moment_from_datetime(TimeZone::UTC.to_datetime(time), ParsedZone::Known(TimeZone::UTC))
}

/// Parses the less common formats of ISO 8601 and RFC 9557.
fn parse_iso(text: &str) -> Option<Moment> {
    let from_zoned = |time: ZonedDateTime| {
        moment_from_datetime(time.datetime(), ParsedZone::Known(time.time_zone().clone()))
    };
    text.parse().ok().map(from_zoned).or_else(|| text.parse().ok().map(moment_from_timestamp))
}

/// Parses a plain number as a spreadsheet's day count, as a Unix timestamp, or as a date such as
/// `20261201`.
fn parse_number(text: &str) -> Option<Moment> {
    let number: f64 = text.replace(',', ".").parse().ok()?;
    let date_only = |day| Moment { day, time: None, zone: ParsedZone::Missing };
    let day = |date| date_only(ParsedDate::unambiguous(date, None));
    let epoch = date(1899, 12, 30);
    match number {
        3e4..1e5 if number.fract() == 0.0 => {
            epoch.checked_add((number as i64).days()).ok().map(day)
        }
        3e4..1e5 => {
            let seconds = (number * 86_400.0).round() as i64;
            let time = epoch.at(0, 0, 0, 0).checked_add(seconds.seconds()).ok()?;
            Some(moment_from_datetime(time, ParsedZone::Missing))
        }
        1e7..1e8 => text.parse().ok().map(day),
        1e9..1e10 => Timestamp::from_second(number as i64).ok().map(moment_from_timestamp),
        1e12..1e13 => Timestamp::from_millisecond(number as i64).ok().map(moment_from_timestamp),
        _ => None,
    }
}

/// Parses a free-form date and time. First removes the time of day and the time zone from `text`,
/// and then parses the rest as a date.
fn parse_free_form(text: &str, deadline: Option<Date>) -> Option<Moment> {
    let mut rest = text.to_uppercase();
    let mut zone = ParsedZone::Missing;
    let find_zone = |captures: &Captures<'_>| TimeZone::get(&captures[1]).ok();
    if let Some(named_zone) = extract_match(&ZONE_NAME_PATTERN, &mut rest, find_zone) {
        zone = ParsedZone::Known(named_zone?);
    }
    let clock = extract_match(&TIME_PATTERN, &mut rest, parse_time_of_day);
    if clock.is_some()
        && let Some(offset) = extract_match(&OFFSET_PATTERN, &mut rest, parse_offset)
    {
        zone = ParsedZone::Known(TimeZone::fixed(offset?));
    }
    let (mut numbers, mut month) = (Vec::new(), None);
    for token in TOKEN_PATTERN.find_iter(&rest).map(|token| token.as_str()) {
        let position_in = |names: &str| {
            names.split(' ').position(|name| token.len() >= 3 && name.starts_with(token))
        };
        if token.bytes().all(|byte| byte.is_ascii_digit()) {
            numbers.push(token);
        } else if let (None, Some(index)) = (month, position_in(MONTHS)) {
            month = i8::try_from(index + 1).ok();
        } else if position_in(WEEKDAYS).is_none() && !FILLER_WORDS.contains(&token) {
            let is_zone = token.len() <= 4 && token.ends_with('T');
            let unknown_zone = is_zone.then(|| ParsedZone::Abbreviated(token.to_owned()));
            let named_zone = zone_from_abbreviation(token).map(ParsedZone::Known).or(unknown_zone);
            zone = named_zone.filter(|_| zone == ParsedZone::Missing)?;
        }
    }
    let mut day = match (&numbers[..], month) {
        ([day], Some(month)) => ParsedDate::unambiguous(closest_date(month, day, deadline?)?, None),
        _ => parse_date(&numbers, month, rest.contains('.') && !rest.contains('/'))?,
    };
    let time = match clock {
        None => None,
        Some(Some((24, 0, 0))) => {
            day.month_first = day.month_first.tomorrow().ok()?;
            day.day_first = day.day_first.tomorrow().ok()?;
            Some(Time::MIN)
        }
        Some(clock) => Some(clock.and_then(|(h, m, s)| Time::new(h, m, s, 0).ok())?),
    };
    Some(Moment { day, time, zone })
}

/// Replaces the first match of `pattern` in `text` with a space, and returns the result of calling
/// `parse` on that match. Returns `None` if there is no match.
fn extract_match<T>(
    pattern: &Regex,
    text: &mut String,
    parse: impl Fn(&Captures<'_>) -> T,
) -> Option<T> {
    let captures = pattern.captures(text)?;
    let (value, range) = (parse(&captures), captures.get(0)?.range());
    text.replace_range(range, " ");
    Some(value)
}

/// Parses capture group `index` as a number. A group that did not match counts as 0.
fn parse_group(captures: &Captures<'_>, index: usize) -> Option<i8> {
    captures.get(index).map_or(Some(0), |digits| digits.as_str().parse().ok())
}

/// Converts a match of `TIME_PATTERN` to (hour, minute, second) in 24-hour format.
fn parse_time_of_day(captures: &Captures<'_>) -> Option<(i8, i8, i8)> {
    let half = captures.get(4).or(captures.get(5)).map(|half| half.as_str());
    let hour = match (parse_group(captures, 1)?, half) {
        (hour @ 0..=12, Some("A")) => hour % 12,
        (hour @ 1..=12, Some("P")) => hour % 12 + 12,
        (hour, None) | (hour @ 13..=23, Some("P")) => hour,
        _ => return None,
    };
    Some((hour, parse_group(captures, 2)?, parse_group(captures, 3)?))
}

fn parse_offset(captures: &Captures<'_>) -> Option<Offset> {
    let minutes = i32::from(parse_group(captures, 2)?) * 60 + i32::from(parse_group(captures, 3)?);
    Offset::from_seconds(if &captures[1] == "-" { -60 } else { 60 } * minutes).ok()
}

/// Returns the time zone for the uppercase abbreviation `name`, or `None` if the abbreviation is
/// unknown or ambiguous.
pub(super) fn zone_from_abbreviation(name: &str) -> Option<TimeZone> {
    let has_name = |names: &str| names.split(' ').any(|abbreviation| abbreviation == name);
    match FIXED_OFFSET_ZONES.iter().find(|(names, _)| has_name(names)) {
        Some((_, hours)) => Some(TimeZone::fixed(Offset::constant(*hours))),
        None => TimeZone::get(NAMED_ZONES.iter().find(|(names, _)| has_name(names))?.1).ok(),
    }
}

/// Returns the date with this `month` and `day` that is closest to `deadline`.
fn closest_date(month: i8, day: &str, deadline: Date) -> Option<Date> {
    let day = day.parse().ok()?;
    let days_away = |date: &Date| (*date - deadline).get_days().unsigned_abs();
    let years = deadline.year() - 1..=deadline.year() + 1;
    let dates = years.filter_map(|year| Date::new(year, month, day).ok());
    dates.min_by_key(days_away).filter(|date| days_away(date) <= MAX_DAYS_FROM_DEADLINE)
}

/// Builds a date from the numeric tokens `numbers`, and from `month` if the month was written as a
/// word. If the numbers are separated by dots, an ambiguous date is read with the day first.
fn parse_date(numbers: &[&str], month: Option<i8>, has_dots: bool) -> Option<ParsedDate> {
    let date = |year: &str, month: i8, day: &str| {
        // Reject two-digit years below 20, because a date such as `1/2/03` could also start with
        // the year.
        let year = match (year.len(), year.parse::<i16>().ok()?) {
            (2, year @ 20..) => year + 2000,
            (4, year) => year,
            _ => return None,
        };
        Date::new(year, month, day.parse().ok()?).ok()
    };
    let numeric_date = |year, month: &str, day| date(year, month.parse().ok()?, day);
    let known_date = |date: Option<Date>, order| Some(ParsedDate::unambiguous(date?, order));
    match (numbers, month) {
        ([year, day], Some(month)) if year.len() == 4 => known_date(date(year, month, day), None),
        ([day, year], Some(month)) => known_date(date(year, month, day), None),
        ([year, month, day], None) if year.len() == 4 => {
            known_date(numeric_date(year, month, day), None)
        }
        ([a, b, year], None) => match (numeric_date(year, a, b), numeric_date(year, b, a)) {
            (Some(month_first), Some(day_first)) if month_first == day_first || has_dots => {
                known_date(Some(day_first), None)
            }
            (Some(month_first), Some(day_first)) => {
                Some(ParsedDate { month_first, day_first, order: None })
            }
            (month_first @ Some(_), None) => known_date(month_first, Some(DateOrder::MonthFirst)),
            (None, day_first) => known_date(day_first, Some(DateOrder::DayFirst)),
        },
        _ => None,
    }
}
