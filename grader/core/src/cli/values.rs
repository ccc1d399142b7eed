//! Values of options, and how they are written.

use std::fmt;
use std::num::NonZeroU64;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context, Error, Result, ensure};
use scenario::MAX_SERVERS;
use serde::Deserialize;
use serde::de::{self, Deserializer};

/// How many: at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count(pub(crate) NonZeroU64);

impl Count {
    /// One.
    pub(crate) const ONE: Self = Self(NonZeroU64::MIN);

    /// As a plain number.
    pub const fn get(self) -> u64 {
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
pub struct Seed(pub u64);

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
pub struct Seconds(pub f64);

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
pub struct Span(pub Duration);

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
pub enum Extent {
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

/// A chance: above 0 and below 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Chance(pub f64);

impl FromStr for Chance {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let chance = text.parse().ok().filter(|chance| *chance > 0.0 && *chance < 1.0);
        chance.map(Self).context("expected a number above 0 and below 1")
    }
}

/// Reads the size of a cluster.
pub fn servers(text: &str) -> Result<usize> {
    let number = text.trim().parse().ok().filter(|number| (1..=MAX_SERVERS).contains(number));
    number.with_context(|| format!("expected numbers of servers from 1 to {MAX_SERVERS}: `3,5,7`"))
}

/// The optional faults of an exploration.
#[derive(Clone, Debug)]
pub struct Faults(pub Vec<scenario::OptionalFault>);

impl FromStr for Faults {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "all" => Ok(Self(scenario::OptionalFault::ALL.into())),
            "none" => Ok(Self(Vec::new())),
            _ => text.split(',').map(|it| it.trim().parse()).collect::<Result<_, _>>().map(Self),
        }
    }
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
