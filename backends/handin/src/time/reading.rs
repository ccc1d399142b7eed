//! Reads a [`Moment`] in the forms that platforms, spreadsheets, git and TOML write. Libraries for
//! this guess where a date is ambiguous, and a guess would change a grade.

use std::str::FromStr;
use std::sync::LazyLock;

use anyhow::{Context, Error, Result};
use jiff::civil::{Date, DateTime, Time, date};
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, ToSpan, Zoned};
use regex_lite::{Captures, Regex};

use super::{DateOrder, Day, Moment, Zone};

/// Longer text is no moment.
const MAX_BYTES: usize = 100;

/// Nothing is due outside of these years, so a number that leads there is misread.
const YEARS: std::ops::Range<i16> = 2001..2100;

const MONTHS: &str = "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER \
                      NOVEMBER DECEMBER";
const WEEKDAYS: &str = "MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY";
const FILLERS: [&str; 10] = ["AT", "BY", "OF", "ON", "ST", "ND", "RD", "TH", "UM", "UHR"];

/// Abbreviations that one offset has, with its hours.
const OFFSETS: [(&str, i8); 11] = [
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

/// Abbreviations of zones whose offset depends on the day, and "anywhere on Earth".
const ZONES: [(&str, &str); 5] = [
    ("ET", "America/New_York"),
    ("CT", "America/Chicago"),
    ("MT", "America/Denver"),
    ("PT", "America/Los_Angeles"),
    ("AOE", "Etc/GMT+12"),
];

static CLOCK: LazyLock<Regex> = LazyLock::new(|| {
    let minutes = r":(\d\d)(?::(\d\d)(?:[.,]\d+)?)?\s*(?:([AP])\.?M\b\.?)?";
    regex(&format!(r"(?:^|[\s,]|T)(\d\d?)(?:{minutes}|\s*([AP])\.?M\b\.?)"))
});
static OFFSET: LazyLock<Regex> =
    LazyLock::new(|| regex(r"(?:\s|UTC|GMT)([+-])(\d\d?)(?::?(\d\d))?(?:\s+[A-Z]+|\s*\(.*\))?$"));
static ZONE_NAME: LazyLock<Regex> = LazyLock::new(|| regex(r"\s\(?([A-Z]+/[A-Z][\w/+-]+)\)?$"));
static TOKEN: LazyLock<Regex> = LazyLock::new(|| regex(r"\d+|[A-Z]+|[^\s,./()年月日-]"));

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

impl FromStr for Moment {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let read = |text: &str| number(text).or_else(|| words(text)).or_else(|| standard(text));
        let moment = (text.len() <= MAX_BYTES).then(|| read(&text)).flatten();
        let is_likely = |moment: &Self| match moment.day {
            Day::Known(date, _) | Day::Either(date, _) => YEARS.contains(&date.year()),
        };
        moment.filter(is_likely).context(
            "expected a date and a time: `2026-03-01 23:59`, or with a time zone \
             `2026-03-01T23:59-05:00`",
        )
    }
}

fn moment(time: DateTime, zone: Zone) -> Moment {
    Moment { day: Day::Known(time.date(), None), time: Some(time.time()), zone }
}

fn universal(time: Timestamp) -> Moment {
    moment(TimeZone::UTC.to_datetime(time), Zone::Known(TimeZone::UTC))
}

/// The rarer forms of ISO 8601 and RFC 9557.
fn standard(text: &str) -> Option<Moment> {
    let zoned = |time: Zoned| moment(time.datetime(), Zone::Known(time.time_zone().clone()));
    text.parse().ok().map(zoned).or_else(|| text.parse().ok().map(universal))
}

/// A spreadsheet's count of days, Unix time, or `20261201`.
fn number(text: &str) -> Option<Moment> {
    let number: f64 = text.replace(',', ".").parse().ok()?;
    let day = |date| Moment { day: Day::Known(date, None), time: None, zone: Zone::Missing };
    let epoch = date(1899, 12, 30);
    match number {
        3e4..1e5 if number.fract() == 0.0 => {
            epoch.checked_add((number as i64).days()).ok().map(day)
        }
        3e4..1e5 => {
            let seconds = (number * 86_400.0).round() as i64;
            let time = epoch.at(0, 0, 0, 0).checked_add(seconds.seconds()).ok()?;
            Some(moment(time, Zone::Missing))
        }
        1e7..1e8 => text.parse().ok().map(day),
        1e9..1e10 => Timestamp::from_second(number as i64).ok().map(universal),
        1e12..1e13 => Timestamp::from_millisecond(number as i64).ok().map(universal),
        _ => None,
    }
}

/// Takes the clock time and the zone out of `text`; the rest must be a date.
fn words(text: &str) -> Option<Moment> {
    let mut rest = text.to_uppercase();
    let mut zone = match take(&ZONE_NAME, &mut rest, |found| TimeZone::get(&found[1]).ok()) {
        Some(named) => Zone::Known(named?),
        None => Zone::Missing,
    };
    let clock = take(&CLOCK, &mut rest, clock);
    if clock.is_some()
        && let Some(offset) = take(&OFFSET, &mut rest, offset)
    {
        zone = Zone::Known(TimeZone::fixed(offset?));
    }
    let (mut numbers, mut month) = (Vec::new(), None);
    for token in TOKEN.find_iter(&rest).map(|token| token.as_str()) {
        let among = |names: &str| {
            names.split(' ').position(|name| token.len() >= 3 && name.starts_with(token))
        };
        if token.bytes().all(|byte| byte.is_ascii_digit()) {
            numbers.push(token);
        } else if let (None, Some(at)) = (month, among(MONTHS)) {
            month = i8::try_from(at + 1).ok();
        } else if among(WEEKDAYS).is_none() && !FILLERS.contains(&token) {
            let is_zone = token.len() <= 4 && token.ends_with('T');
            let other = is_zone.then(|| Zone::Abbreviated(token.to_owned()));
            let named = abbreviated(token).map(Zone::Known).or(other);
            zone = named.filter(|_| zone == Zone::Missing)?;
        }
    }
    let mut day = day(&numbers, month, rest.contains('.') && !rest.contains('/'))?;
    let time = match clock {
        None => None,
        Some(Some((24, 0, 0))) => {
            day = match day {
                Day::Known(date, order) => Day::Known(date.tomorrow().ok()?, order),
                Day::Either(one, other) => {
                    Day::Either(one.tomorrow().ok()?, other.tomorrow().ok()?)
                }
            };
            Some(Time::MIN)
        }
        Some(clock) => Some(clock.and_then(|(h, m, s)| Time::new(h, m, s, 0).ok())?),
    };
    Some(Moment { day, time, zone })
}

/// Replaces the first match of `pattern` in `text` by a space, and returns what `read` makes of it.
fn take<T>(pattern: &Regex, text: &mut String, read: impl Fn(&Captures<'_>) -> T) -> Option<T> {
    let found = pattern.captures(text)?;
    let (value, range) = (read(&found), found.get(0)?.range());
    text.replace_range(range, " ");
    Some(value)
}

fn group(found: &Captures<'_>, at: usize) -> Option<i8> {
    found.get(at).map_or(Some(0), |digits| digits.as_str().parse().ok())
}

/// Hour, minute and second.
fn clock(found: &Captures<'_>) -> Option<(i8, i8, i8)> {
    let hour = match (group(found, 1)?, found.get(4).or(found.get(5)).map(|half| half.as_str())) {
        (hour @ 0..=12, Some("A")) => hour % 12,
        (hour @ 1..=12, Some("P")) => hour % 12 + 12,
        (hour, None) | (hour @ 13..=23, Some("P")) => hour,
        _ => return None,
    };
    Some((hour, group(found, 2)?, group(found, 3)?))
}

fn offset(found: &Captures<'_>) -> Option<Offset> {
    let minutes = i32::from(group(found, 2)?) * 60 + i32::from(group(found, 3)?);
    Offset::from_seconds(if &found[1] == "-" { -60 } else { 60 } * minutes).ok()
}

/// The zone of an abbreviation in capitals, if only one has it.
pub(super) fn abbreviated(name: &str) -> Option<TimeZone> {
    let fixed = OFFSETS.iter().find(|(names, _)| names.split(' ').any(|known| known == name));
    let named = || TimeZone::get(ZONES.iter().find(|(known, _)| *known == name)?.1).ok();
    fixed.map(|(_, hours)| TimeZone::fixed(Offset::constant(*hours))).or_else(named)
}

/// The date of these `numbers` and a `month` that was named. Between dots, the day comes first.
fn day(numbers: &[&str], month: Option<i8>, has_dots: bool) -> Option<Day> {
    let date = |year: &str, month: i8, day: &str| {
        // `1/2/03` may as well begin with the year.
        let year = match (year.len(), year.parse::<i16>().ok()?) {
            (2, year @ 20..) => year + 2000,
            (4, year) => year,
            _ => return None,
        };
        Date::new(year, month, day.parse().ok()?).ok()
    };
    let numbered = |year, month: &str, day| date(year, month.parse().ok()?, day);
    let known = |date: Option<Date>, order| Some(Day::Known(date?, order));
    match (numbers, month) {
        ([year, day], Some(month)) if year.len() == 4 => known(date(year, month, day), None),
        ([day, year], Some(month)) => known(date(year, month, day), None),
        ([year, month, day], None) if year.len() == 4 => known(numbered(year, month, day), None),
        ([a, b, year], None) => match (numbered(year, a, b), numbered(year, b, a)) {
            (Some(one), Some(other)) if one == other || has_dots => known(Some(other), None),
            (Some(one), Some(other)) => Some(Day::Either(one, other)),
            (one @ Some(_), None) => known(one, Some(DateOrder::MonthFirst)),
            (None, other) => known(other, Some(DateOrder::DayFirst)),
        },
        _ => None,
    }
}
