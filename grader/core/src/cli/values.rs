//! Types and parsers for the values of command-line options and settings.

use std::fmt;
use std::num::NonZeroU64;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context, Error, Result, ensure};
use bytesize::ByteSize;
use clap::builder::{StringValueParser, TypedValueParser};
use scenario::MAX_SERVERS;
use serde::Deserialize;
use serde::de::{self, Deserializer};

/// Returns a parser that removes the spaces around a value, such as `part2` in `part1, part2`.
pub(crate) fn trimmed() -> impl TypedValueParser<Value = String> {
    StringValueParser::new().map(|text| text.trim().to_owned())
}

/// A count that is at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count(pub(crate) NonZeroU64);

impl Count {
    /// A count of 1.
    pub(crate) const ONE: Self = Self(NonZeroU64::MIN);

    /// Returns the count as a `u64`.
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

/// A random seed. It is parsed from decimal, or from hexadecimal with the prefix `0x`. It is
/// printed in decimal, as in reports.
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
        let message = "expected a whole number below 2^64, such as `42` or `0x2a`";
        number.map(Self).context(message)
    }
}

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Parses a non-negative integer, such as a limit on RPCs or bytes. Underscores are ignored.
pub(crate) fn parse_amount(text: &str) -> Result<u64> {
    text.replace('_', "").parse().ok().context("expected a whole number, 0 or more")
}

/// A number of seconds that is greater than 0 and at most one year.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Seconds(pub f64);

impl Seconds {
    /// Maximum number of seconds (one year).
    const MAX: f64 = 31_536_000.0;

    fn new(seconds: f64) -> Result<Self> {
        ensure!(
            seconds > 0.0,
            "expected a positive number of seconds without a unit, such as `10`"
        );
        let max = Self::MAX;
        ensure!(seconds <= max, "expected at most {max} seconds (one year)");
        Ok(Self(seconds))
    }
}

impl FromStr for Seconds {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        // Treat unparsable text as NaN, so that it gets the same error message as "nan" and "-1".
        Self::new(text.parse().unwrap_or(f64::NAN))
    }
}

/// A positive wall-clock duration. It is parsed from a number of seconds, or from a value with
/// units such as `10m`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeSpan(pub Duration);

impl FromStr for TimeSpan {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let seconds = text.parse().ok().and_then(|s| Duration::try_from_secs_f64(s).ok());
        let span = seconds.or_else(|| grader_base::duration::parse(text));
        span.filter(|span| !span.is_zero())
            .map(Self)
            .context("expected a positive duration, such as `60s`, `10m` or a number of seconds")
    }
}

/// The size limit of the cache, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CacheSize(pub u64);

impl Default for CacheSize {
    fn default() -> Self {
        Self(ByteSize::gb(2).as_u64())
    }
}

impl FromStr for CacheSize {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        // Require a unit, because somebody who writes `2` does not mean two bytes.
        let has_unit = text == "0" || text.ends_with(char::is_alphabetic);
        let size = text.parse::<ByteSize>().ok().filter(|_| has_unit);
        size.map(|size| Self(size.as_u64()))
            .context("expected a size with a unit, such as `500MB` or `2GB`")
    }
}

/// The limit of an exploration, given as a duration or as a number of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExploreLimit {
    /// Stop after this much wall-clock time.
    Time(Duration),
    /// Stop after this number of runs.
    Runs(u64),
}

impl ExploreLimit {
    /// The limit of the exploration test if no limit is configured.
    pub(crate) const DEFAULT: Self = Self::Time(Duration::from_secs(10));

    /// Returns the maximum number of runs, or `None` if the limit is a time.
    pub(crate) fn runs(self) -> Option<u64> {
        if let Self::Runs(runs) = self { Some(runs) } else { None }
    }

    /// Returns the maximum time, or `None` if the limit is a number of runs.
    pub fn time(self) -> Option<Duration> {
        if let Self::Time(time) = self { Some(time) } else { None }
    }
}

impl FromStr for ExploreLimit {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let runs = text.strip_suffix("runs").or(text.strip_suffix("run"));
        let limit = match runs {
            Some(number) => number.trim().parse().ok().map(|count: Count| Self::Runs(count.get())),
            // Reject a number without a unit, because it could mean either seconds or runs.
            None if text.parse::<f64>().is_ok() => None,
            None => text.parse().ok().map(|TimeSpan(time)| Self::Time(time)),
        };
        limit.context("expected a duration such as `10s`, or a number of runs such as `500runs`")
    }
}

impl fmt::Display for ExploreLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Time(time) => grader_base::duration::format(*time).fmt(f),
            Self::Runs(runs) => write!(f, "{runs}runs"),
        }
    }
}

/// A probability that is greater than 0 and less than 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Probability(pub f64);

impl FromStr for Probability {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let chance = text.parse().ok().filter(|chance| *chance > 0.0 && *chance < 1.0);
        chance.map(Self).context("expected a probability greater than 0 and less than 1")
    }
}

/// Parses the number of servers in a cluster.
pub(crate) fn parse_server_count(text: &str) -> Result<usize> {
    let number = text.trim().parse().ok().filter(|number| (1..=MAX_SERVERS).contains(number));
    number.with_context(|| format!("expected cluster sizes from 1 to {MAX_SERVERS}, such as `3,5`"))
}

/// The optional kinds of faults that an exploration injects, as given by `--faults`.
#[derive(Clone, Debug)]
pub struct Faults(pub Vec<scenario::OptionalFault>);

impl FromStr for Faults {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "all" => Ok(Self(scenario::OptionalFault::ALL.into())),
            "none" => Ok(Self(Vec::new())),
            _ => {
                text.split(',').map(|name| name.trim().parse()).collect::<Result<_, _>>().map(Self)
            }
        }
    }
}

/// A settings file may also give the seed as a string. This allows hexadecimal seeds, and seeds of
/// 2^63 or more, which do not fit into a TOML integer.
impl<'de> Deserialize<'de> for Seed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "expected a whole number below 2^64, with or without quotes")]
        enum RawSeed {
            Number(u64),
            Text(String),
        }
        match RawSeed::deserialize(deserializer)? {
            RawSeed::Number(seed) => Ok(Self(seed)),
            RawSeed::Text(text) => text.parse().map_err(de::Error::custom),
        }
    }
}

impl<'de> Deserialize<'de> for Count {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = i64::deserialize(deserializer)?;
        number.to_string().parse().map_err(de::Error::custom)
    }
}

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::new(f64::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn explore_limit_parses_as_a_duration_or_a_number_of_runs() {
        for (text, limit) in [
            ("10s", ExploreLimit::Time(Duration::from_secs(10))),
            ("500runs", ExploreLimit::Runs(500)),
            ("1 run", ExploreLimit::Runs(1)),
        ] {
            assert_eq!(text.parse().ok(), Some(limit));
            assert_eq!(limit.to_string().parse().ok(), Some(limit));
        }
        for invalid in ["", "10", "0s", "0runs", "runs", "-1s", "nan"] {
            assert!(invalid.parse::<ExploreLimit>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn seed_parser_accepts_decimal_and_hexadecimal() {
        assert_eq!("17".parse().ok(), Some(Seed(17)));
        assert_eq!("0xff".parse().ok(), Some(Seed(255)));
        for invalid in ["", "-1", "0x", "0x+1", "ff", "1.5", "18446744073709551616"] {
            assert!(invalid.parse::<Seed>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn seconds_parser_accepts_only_positive_values_up_to_one_year() {
        assert_eq!("1.5".parse().ok(), Some(Seconds(1.5)));
        assert_eq!("31536000".parse().ok(), Some(Seconds(31_536_000.0)));
        for invalid in ["nan", "inf", "1e300", "31536001", "-1", "0", "-0", "", "1s"] {
            assert!(invalid.parse::<Seconds>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn time_span_parser_accepts_units_or_plain_seconds() {
        for (text, seconds) in [("60s", 60), ("10m", 600), ("90", 90), ("1m 5s", 65)] {
            assert_eq!(text.parse().ok(), Some(TimeSpan(Duration::from_secs(seconds))));
        }
        for invalid in ["", "0", "0s", "-1", "nan", "inf", "1e999", "soon", "10 parsecs"] {
            assert!(invalid.parse::<TimeSpan>().is_err(), "{invalid}");
        }
    }

    #[test]
    fn count_parser_accepts_only_positive_integers() {
        assert_eq!("1_000".parse::<Count>().map(Count::get).ok(), Some(1000));
        for invalid in ["0", "-1", "", "x", "1e3"] {
            assert!(invalid.parse::<Count>().is_err(), "{invalid}");
        }
    }

    proptest! {
        #[test]
        fn any_seed_round_trips_through_decimal_and_hexadecimal_text(seed: u64) {
            prop_assert_eq!(Seed(seed).to_string().parse().ok(), Some(Seed(seed)));
            prop_assert_eq!(format!("{seed:#x}").parse().ok(), Some(Seed(seed)));
        }
    }
}
