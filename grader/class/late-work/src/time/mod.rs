//! Parses deadlines and submission times, and resolves their time zones.

mod parsing;

use anyhow::{Context, Result, bail, ensure};
use jiff::civil::{Date, Time};
use jiff::fmt::temporal::{DateTimeParser, DateTimePrinter};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

/// A date and time as a user wrote it, possibly incomplete or ambiguous. A [`Calendar`] supplies
/// the missing information.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    day: ParsedDate,
    time: Option<Time>,
    zone: ParsedZone,
}

/// The two interpretations of a date. They differ only for an ambiguous date such as `12/1/2026`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ParsedDate {
    month_first: Date,
    day_first: Date,
    /// The order of day and month, if only one order gave a valid date.
    order: Option<DateOrder>,
}

impl ParsedDate {
    fn unambiguous(date: Date, order: Option<DateOrder>) -> Self {
        Self { month_first: date, day_first: date, order }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum ParsedZone {
    Missing,
    Known(TimeZone),
    /// A time zone abbreviation that may refer to several zones, such as `CST`.
    Abbreviated(String),
}

/// The order of day and month in a date such as `12/1/2026`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum DateOrder {
    /// The first of December.
    MonthFirst,
    /// The twelfth of January.
    DayFirst,
}

/// Selects the time of day for a date that is written without a time. The choice is always in the
/// student's favour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// The date is a deadline, so it means the last minute of the day.
    Due,
    /// The date is a submission time, so it means the first minute of the day.
    Submitted,
}

/// The default time zone and date order that are used to interpret a `Moment`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Calendar {
    /// The time zone for times that do not specify a zone.
    pub zone: TimeZone,
    /// The order of day and month for ambiguous dates such as `12/1/2026`.
    pub order: Option<DateOrder>,
}

impl Moment {
    /// Returns whether the time was written without a time zone.
    pub fn is_local(&self) -> bool {
        self.zone == ParsedZone::Missing
    }

    /// Returns whether the text had a time of day, and not only a date.
    pub fn has_time_of_day(&self) -> bool {
        self.time.is_some()
    }

    /// Returns the order of day and month, if only one order gives a valid date.
    pub fn order(&self) -> Option<DateOrder> {
        self.day.order
    }
}

impl Calendar {
    /// Converts `moment` to an exact time with a time zone.
    ///
    /// # Errors
    /// Returns an error if the order of day and month is needed but unknown. Also fails if `moment`
    /// has an ambiguous time zone abbreviation that does not match the calendar's zone.
    pub fn resolve(&self, moment: &Moment, meaning: Meaning) -> Result<ZonedDateTime> {
        let ParsedDate { month_first, day_first, .. } = moment.day;
        let date = match self.order {
            Some(DateOrder::MonthFirst) => month_first,
            Some(DateOrder::DayFirst) => day_first,
            None if month_first == day_first => day_first,
            None => bail!(
                "the date could mean {month_first} or {day_first}. Write the date as YYYY-MM-DD, \
                 or set `date-order` to \"month-first\" or \"day-first\" in the `[late]` table of \
                 `grader.toml`"
            ),
        };
        let default_time = match meaning {
            Meaning::Due => Time::constant(23, 59, 0, 0),
            Meaning::Submitted => Time::MIN,
        };
        let zone = if let ParsedZone::Known(zone) = &moment.zone { zone } else { &self.zone };
        let local_time = date.to_datetime(moment.time.unwrap_or(default_time));
        let time = local_time.to_zoned_datetime(zone.clone())?;
        if let ParsedZone::Abbreviated(name) = &moment.zone {
            ensure!(
                time.strftime("%Z").to_string() == *name,
                "the abbreviation `{name}` does not match the time zone of the class. Use an \
                 offset such as `-05:00` instead, or set `time-zone` in the `[late]` table of \
                 `grader.toml`"
            );
        }
        Ok(time)
    }
}

/// Parses a time zone such as `America/New_York` or `-05:00`, or the output of [`zone_name`].
pub fn zone(text: &str) -> Result<TimeZone> {
    let zone = DateTimeParser::new().parse_time_zone(text.trim()).ok();
    zone.or_else(|| parsing::zone_from_abbreviation(&text.trim().to_uppercase())).context(
        "expected a time zone name that is known on this machine, such as `America/New_York`, or \
         an offset such as `-05:00`",
    )
}

/// Formats a time zone as a string that [`zone`] can parse. A zone without a name, such as a copied
/// `/etc/localtime`, is written as its UTC offset at the time `around`.
pub fn zone_name(zone: &TimeZone, around: Timestamp) -> String {
    let name = |zone| DateTimePrinter::new().time_zone_to_string(zone).ok();
    let fixed = TimeZone::fixed(zone.to_offset(around));
    name(zone).filter(|_| !zone.is_unknown()).or_else(|| name(&fixed)).unwrap_or_default()
}

/// Formats a time for display, as in `2026-12-01 23:59 EST`.
pub fn shown(time: &ZonedDateTime) -> String {
    let format = if time.second() == 0 { "%Y-%m-%d %H:%M %Z" } else { "%Y-%m-%d %H:%M:%S %Z" };
    time.strftime(format).to_string()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::lateness::days_after;

    fn parse_due(text: &str, order: Option<DateOrder>) -> Result<ZonedDateTime> {
        Calendar { zone: zone("America/New_York")?, order }.resolve(&text.parse()?, Meaning::Due)
    }

    fn parse_valid(text: &str) -> ZonedDateTime {
        parse_due(text, None).expect(text)
    }

    #[test]
    fn parser_accepts_common_date_and_time_formats() {
        let inputs = "2026-12-21 23:59|2026-12-21T23:59:00|2026-12-21|2026-12-22T04:59Z\
            |2026-12-21T23:59-05:00|2026-12-21 23:59:00 -0500|2026-12-21 23:59:00 -0500 EST\
            |2026-12-22 04:59:00.000000000 Z|2026-12-22 04:59:00 UTC|2026-12-22 05:59:00+01\
            |2026-12-21T20:59[America/Los_Angeles]|2026-12-22 05:59 Europe/Berlin\
            |2026-12-21T23:59-05:00[America/New_York]|2026-12-21 16:59 AoE|20261222T045900Z\
            |2026/12/21 11:59:00 PM EST|2026/12/21 11:59:00 PM GMT-5|12/21/2026 23:59\
            |21/12/2026 23:59|12/21/26 11:59 PM|12/21/2026, 11:59\u{202f}p.m.|21.12.2026 23:59\
            |21.12.26, 23:59 Uhr|21-Dec-26|21-12-2026 23:59|Monday, 21 December 2026, 11:59 PM\
            |Dec 21, 2026 at 11:59pm|December 21st 2026 8:59pm PT|Mon Dec 21 23:59:00 2026 -0500\
            |Mon, 21 Dec 2026 23:59:00 -0500|11:59 PM 12/21/2026|46377.999305556|46377\
            |46377,999305556|1797915540|1797915540000|20261221|2026年12月21日 23:59\
            |Mon Dec 21 2026 23:59:00 GMT-0500 (Eastern Standard Time)";
        for text in inputs.split('|') {
            assert_eq!(parse_valid(text).timestamp().to_string(), "2026-12-22T04:59:00Z", "{text}");
        }
        assert_eq!(parse_valid("2026-12-20 24:00"), parse_valid("2026-12-21 12am"));
        assert_eq!(parse_valid("1.2.2026"), parse_valid("2026-02-01"));
    }

    #[test]
    fn parser_rejects_invalid_or_ambiguous_dates_and_times() {
        let inputs = "|tomorrow|23:59|2026-13-01 10:00|Dec 1|12/1|3|2 days|2026-02-30|1/2/03\
            |2026-12-01 25:00|2026-12-01 13:00 AM|2026-12-01 10:00 CST|2026-12-01 10.30\
            |2026-12-01 noon|2026-12-01 +2|2026-12-01 10:00 11:00|12/1/2026 9:05";
        for text in inputs.split('|') {
            assert!(parse_due(text, None).is_err(), "{text}");
        }
        let date_with_order =
            |order| parse_due("12/1/2026", Some(order)).expect("settled").date().to_string();
        assert_eq!(date_with_order(DateOrder::MonthFirst), "2026-12-01");
        assert_eq!(date_with_order(DateOrder::DayFirst), "2026-01-12");
    }

    #[test]
    fn date_without_a_year_gets_the_year_closest_to_the_deadline() {
        for (deadline, text, expected) in [
            ("2026-09-19", "Sep 20 at 10:14pm", Some("2026-09-20 22:14")),
            ("2026-09-19", "Oct 1 by 11pm", Some("2026-10-01 23:00")),
            ("2026-09-19", "Sun, 20 September", Some("2026-09-20 23:59")),
            ("2026-09-19", "Sep 20, 2025 at 10:14pm", Some("2025-09-20 22:14")),
            ("2026-12-30", "Jan 2 at 1am", Some("2027-01-02 01:00")),
            ("2027-01-02", "Dec 30 at 1am", Some("2026-12-30 01:00")),
            ("2026-12-30", "Dec 31 24:00", Some("2027-01-01 00:00")),
            ("2027-12-20", "Feb 29 at 1am", Some("2028-02-29 01:00")),
            ("2027-03-01", "Feb 29 at 1am", None),
            ("2026-09-19", "Sep 31", None),
            ("2026-09-19", "Sep 2026", None),
            ("2026-09-19", "9/20", None),
        ] {
            let moment = Moment::parse_near(text, Some(deadline.parse().expect("a date"))).ok();
            let calendar = Calendar { zone: TimeZone::UTC, order: None };
            let time = moment.map(|moment| calendar.resolve(&moment, Meaning::Due).expect(text));
            let time = time.map(|time| time.strftime("%F %R").to_string());
            assert_eq!(time.as_deref(), expected, "{text}");
        }
        for text in ["Jan 1", "Feb 29", "Dec 31 at 10:14pm"] {
            let error = text.parse::<Moment>().expect_err(text).to_string();
            assert!(error.contains("includes the year"), "{error}");
        }
    }

    #[test]
    fn late_days_are_counted_in_calendar_days_across_daylight_saving_changes() {
        for (due, time, days) in [
            ("2026-03-01T23:59Z", "2026-02-20T00:00Z", 0),
            ("2026-03-01T23:59Z", "2026-03-01T23:59:59Z", 0),
            ("2026-03-01T23:59Z", "2026-03-02T00:00:00Z", 1),
            ("2026-03-01T23:59Z", "2026-03-02T23:59:59Z", 1),
            ("2026-03-01T23:59Z", "2026-03-03T00:00:00Z", 2),
            // Daylight saving time ends, so this day has 25 hours.
            ("2026-10-31T23:59", "2026-11-01T23:30", 1),
            ("2026-10-31T23:59", "2026-11-02T00:00-05:00", 2),
            // Daylight saving time starts, so this day has 23 hours.
            ("2026-03-28T23:59[Europe/Berlin]", "2026-03-30T00:30[Europe/Berlin]", 2),
            ("2026-03-28T23:59[Europe/Berlin]", "2026-03-28T23:58[Europe/Berlin]", 0),
        ] {
            assert_eq!(
                days_after(parse_valid(time).timestamp(), &parse_valid(due)),
                days,
                "{time}"
            );
        }
    }

    #[test]
    fn time_zone_name_is_unchanged_after_parsing_and_formatting() {
        for text in ["America/New_York", "UTC", "-05:00", "EST5EDT,M3.2.0,M11.1.0"] {
            assert_eq!(zone_name(&zone(text).expect(text), Timestamp::UNIX_EPOCH), text);
        }
    }

    proptest! {
        #[test]
        fn formatted_time_is_parsed_correctly_or_rejected(minute in 27_000_000..37_000_000_i64) {
            let time = Timestamp::from_second(minute * 60).unwrap();
            let time = time.to_zoned_datetime(TimeZone::UTC);
            for (format, order) in [
                ("%-m/%-d/%y %-I:%M %p UTC", DateOrder::MonthFirst),
                ("%d/%m/%Y %H:%M:%S %z", DateOrder::DayFirst),
                ("%A, %-d %B %Y, %-I:%M %p GMT", DateOrder::MonthFirst),
            ] {
                let text = time.strftime(format).to_string();
                prop_assert_eq!(&parse_due(&text, Some(order)).unwrap(), &time, "{}", text);
                let parsed = parse_due(&text, None).ok();
                prop_assert!(parsed.is_none_or(|read| read == time), "{}", text);
            }
        }
    }
}
