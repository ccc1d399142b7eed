//! Values of options, and how they are written.

use std::fmt;
use std::num::NonZeroU64;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context, Error, Result, ensure};
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, Unit, Zoned};
use scenario::MAX_SERVERS;
use serde::Deserialize;
use serde::de::{self, Deserializer};

/// How many: at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Count(pub(crate) NonZeroU64);

impl Count {
    /// One.
    pub(crate) const ONE: Self = Self(NonZeroU64::MIN);

    /// As a plain number.
    pub(crate) const fn get(self) -> u64 {
        self.0.get()
    }
}

impl FromStr for Count {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let number = text.replace('_', "").parse().ok();
        number.map(Self).context("expected a whole number, 1 or more")
    }
}

/// A seed: read as decimal, or as `0x` and hexadecimal; written as decimal, as reports write it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seed(pub(crate) u64);

impl FromStr for Seed {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let hexadecimal = text.strip_prefix("0x").or(text.strip_prefix("0X"));
        let number = match hexadecimal {
            Some(digits) if !digits.starts_with('+') => u64::from_str_radix(digits, 16).ok(),
            _ => text.parse().ok(),
        };
        number.map(Self).context("expected a number below 2^64, decimal or 0x and hexadecimal")
    }
}

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Reads a whole number, of RPCs or of bytes.
pub(crate) fn amount(text: &str) -> Result<u64> {
    text.replace('_', "").parse().ok().context("expected a whole number")
}

/// Seconds: above 0, and a year at most.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Seconds(pub(crate) f64);

impl Seconds {
    /// A year.
    const MOST: f64 = 31_536_000.0;

    fn new(seconds: f64) -> Result<Self> {
        ensure!(seconds > 0.0, "expected seconds without a unit, above 0, such as 10");
        let most = Self::MOST;
        ensure!(seconds <= most, "expected at most {most} seconds, which is a year");
        Ok(Self(seconds))
    }
}

impl FromStr for Seconds {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        // "nan" parses, so that it gets the same answer as "-1".
        Self::new(text.parse().unwrap_or(f64::NAN))
    }
}

/// A span of wall time above zero: a number of seconds, or with units.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span(pub(crate) Duration);

impl FromStr for Span {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let seconds = text.parse().ok().and_then(|s| Duration::try_from_secs_f64(s).ok());
        let span = seconds.or_else(|| humantime::parse_duration(text).ok());
        span.filter(|span| !span.is_zero())
            .map(Self)
            .context("expected a time above 0: `60s`, `10m`, or a number of seconds")
    }
}

/// How long something goes on: for a time, or for a number of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// For this wall time.
    Time(Duration),
    /// For so many runs.
    Runs(u64),
}

impl FromStr for Extent {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let runs = text.strip_suffix("runs").or(text.strip_suffix("run"));
        let extent = match runs {
            Some(number) => number.trim().parse().ok().map(|count: Count| Self::Runs(count.get())),
            // A number alone might be either.
            None if text.parse::<f64>().is_ok() => None,
            None => text.parse().ok().map(|Span(time)| Self::Time(time)),
        };
        extent.context("expected a time (`10s`) or a number of runs (`500runs`)")
    }
}

impl fmt::Display for Extent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Time(time) => humantime::format_duration(*time).fmt(f),
            Self::Runs(runs) => write!(f, "{runs}runs"),
        }
    }
}

/// A moment, as people and course platforms write it, in the time zone that they meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Moment {
    time: Zoned,
    /// Whether it was written without a time zone, and so read in this machine's.
    pub(crate) is_local: bool,
}

impl Moment {
    /// The instant, whatever the time zone.
    pub(crate) fn timestamp(&self) -> Timestamp {
        self.time.timestamp()
    }

    /// Days from `due` until this moment, one that has begun included. They are those of the
    /// calendar where it was due: on some, clocks change. What is due at 23:59 may come until that
    /// minute is over, as course platforms have it.
    pub(crate) fn days_after(&self, due: &Self) -> u64 {
        let rest = if due.time.second() == 0 { 59 } else { 0 };
        let due = &due.time.saturating_add(rest.seconds());
        let time = self.time.with_time_zone(due.time_zone().clone());
        let time = time.saturating_sub(time.subsec_nanosecond().nanoseconds());
        let whole = due.until((Unit::Day, &time)).map_or(0, |span| span.get_days());
        let is_begun = due.checked_add(whole.days()).is_ok_and(|day| day < time);
        u64::try_from(whole).unwrap_or(0) + u64::from(is_begun && time > *due)
    }
}

/// The beginning of the year 2000, in seconds since 1970. Nothing was handed in before.
const YEAR_2000: i64 = 946_684_800;

impl FromStr for Moment {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let universal = || Some(text.parse::<Timestamp>().ok()?.to_zoned(TimeZone::UTC));
        // As git and Gradescope write it.
        let spaced = || Zoned::strptime("%Y-%m-%d %H:%M:%S %z", text).ok();
        // A date alone would mean its first moment, which nobody expects of a day when work is due.
        let has_time = text.contains(':');
        let local = || {
            let parsed = text.parse::<DateTime>().ok().filter(|_| has_time);
            let time = parsed.or_else(|| slashed(text))?;
            time.to_zoned(TimeZone::system()).ok()
        };
        let zoned: Option<Zoned> = text.parse().ok().or_else(universal).or_else(spaced);
        let is_local = zoned.is_none();
        let moment = zoned.or_else(local).map(|time| Self { time, is_local });
        // `3/5/26` is a day of this century to whoever wrote it, and of the year 3 to us.
        moment.filter(|moment| moment.timestamp().as_second() > YEAR_2000).context(
            "expected a date and a time: `2026-03-01 23:59`, or with a time zone \
             `2026-03-01T23:59-05:00`",
        )
    }
}

/// A date and a time as spreadsheets write them where the year comes first, which can mean nothing
/// else: `2026/3/1 9:05`.
fn slashed(text: &str) -> Option<DateTime> {
    ["%Y/%m/%d %H:%M", "%Y/%m/%d %H:%M:%S"]
        .iter()
        .find_map(|format| DateTime::strptime(format, text).ok())
}

/// A chance: above 0 and below 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Chance(pub(crate) f64);

impl FromStr for Chance {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let chance = text.parse().ok().filter(|chance| *chance > 0.0 && *chance < 1.0);
        chance.map(Self).context("expected a number above 0 and below 1")
    }
}

/// Reads the size of a cluster.
pub(crate) fn servers(text: &str) -> Result<usize> {
    let number = text.trim().parse().ok().filter(|number| (1..=MAX_SERVERS).contains(number));
    number.with_context(|| format!("expected numbers of servers from 1 to {MAX_SERVERS}: `3,5,7`"))
}

/// In a settings file a seed may also be a string, for the sake of hexadecimal and of 2^63.
impl<'de> Deserialize<'de> for Seed {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "expected a number below 2^64, or text with one")]
        enum Written {
            Number(u64),
            Text(String),
        }
        match Written::deserialize(from)? {
            Written::Number(seed) => Ok(Self(seed)),
            Written::Text(text) => text.parse().map_err(de::Error::custom),
        }
    }
}

impl<'de> Deserialize<'de> for Count {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let number = i64::deserialize(from)?;
        number.to_string().parse().map_err(de::Error::custom)
    }
}

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        Self::new(f64::deserialize(from)?).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_extent_is_a_time_or_a_number_of_runs() {
        for (text, extent) in [
            ("10s", Extent::Time(Duration::from_secs(10))),
            ("500runs", Extent::Runs(500)),
            ("1 run", Extent::Runs(1)),
        ] {
            assert_eq!(text.parse().ok(), Some(extent));
            assert_eq!(extent.to_string().parse().ok(), Some(extent));
        }
        for wrong in ["", "10", "0s", "0runs", "runs", "-1s", "nan"] {
            assert!(wrong.parse::<Extent>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn seeds_are_decimal_or_hexadecimal() {
        assert_eq!("17".parse().ok(), Some(Seed(17)));
        assert_eq!("0xff".parse().ok(), Some(Seed(255)));
        for wrong in ["", "-1", "0x", "0x+1", "ff", "1.5", "18446744073709551616"] {
            assert!(wrong.parse::<Seed>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn seconds_are_positive_and_a_year_at_most() {
        assert_eq!("1.5".parse().ok(), Some(Seconds(1.5)));
        assert_eq!("31536000".parse().ok(), Some(Seconds(31_536_000.0)));
        for wrong in ["nan", "inf", "1e300", "31536001", "-1", "0", "-0", "", "1s"] {
            assert!(wrong.parse::<Seconds>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn spans_have_units_or_are_seconds() {
        for (text, seconds) in [("60s", 60), ("10m", 600), ("90", 90), ("1m 5s", 65)] {
            assert_eq!(text.parse().ok(), Some(Span(Duration::from_secs(seconds))));
        }
        for wrong in ["", "0", "0s", "-1", "nan", "inf", "1e999", "soon", "10 parsecs"] {
            assert!(wrong.parse::<Span>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn moments_are_read_as_platforms_write_them() {
        let moment = |text: &str| text.parse::<Moment>().ok();
        let due = moment("2026-03-01T23:59:00Z").expect("a time");
        for same in [
            "2026-03-01T18:59-05:00",
            "2026-03-01 18:59:00 -0500",
            "2026-03-01T18:59[America/New_York]",
        ] {
            assert_eq!(moment(same).as_ref(), Some(&due), "{same}");
        }
        assert!(moment("2026-03-01 23:59").is_some());
        assert_eq!(moment("2026/3/1 9:05"), moment("2026-03-01 09:05:00"));
        assert!(moment("3/1/2026 9:05").is_none(), "March or January?");
        assert!(moment("3/5/26 9:05").is_none(), "the year 3?");
        for wrong in ["", "2026-03-01", "tomorrow", "23:59", "2026-13-01 10:00"] {
            assert!(moment(wrong).is_none(), "{wrong}");
        }
        for (time, days) in [
            ("2026-02-20T00:00Z", 0),
            ("2026-03-01T23:59:59Z", 0),
            ("2026-03-02T00:00:00Z", 1),
            ("2026-03-02T23:59:59Z", 1),
            ("2026-03-03T00:00:00Z", 2),
        ] {
            assert_eq!(moment(time).expect("a time").days_after(&due), days, "{time}");
        }
    }

    #[test]
    fn a_day_late_is_a_day_of_the_calendar() {
        for (due, time, days) in [
            // Clocks go back: the day has 25 hours.
            ("2026-10-31T23:59[America/New_York]", "2026-11-01T23:30[America/New_York]", 1),
            ("2026-10-31T23:59[America/New_York]", "2026-11-02T00:00-05:00", 2),
            // Clocks go forward: the day has 23 hours.
            ("2026-03-28T23:59[Europe/Berlin]", "2026-03-30T00:30[Europe/Berlin]", 2),
            ("2026-03-28T23:59[Europe/Berlin]", "2026-03-28T23:58[Europe/Berlin]", 0),
        ] {
            let moment = |text: &str| text.parse::<Moment>().expect(text);
            assert_eq!(moment(time).days_after(&moment(due)), days, "{time}");
        }
    }

    #[test]
    fn counts_start_at_one() {
        assert_eq!("1_000".parse::<Count>().map(Count::get).ok(), Some(1000));
        for wrong in ["0", "-1", "", "x", "1e3"] {
            assert!(wrong.parse::<Count>().is_err(), "{wrong}");
        }
    }

    proptest! {
        #[test]
        fn a_seed_that_is_written_reads_back(seed: u64) {
            prop_assert_eq!(Seed(seed).to_string().parse().ok(), Some(Seed(seed)));
            prop_assert_eq!(format!("{seed:#x}").parse().ok(), Some(Seed(seed)));
        }
    }
}
